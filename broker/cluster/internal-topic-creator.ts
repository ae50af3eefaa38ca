// Creates the internal topics in which coordinators store their state. A topic is created when its coordinator is first
// needed. If too few brokers were available at that time, replicas are added later.

import { assert } from '../../src/lib/base/assert.ts'
import { noop } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../src/lib/error-boundary.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { isActive, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { isReassigning } from '../../src/lib/metadata/reassignment.ts'
import { createMissingTopics, type MissingTopic, type TopicCreationDependencies } from './topic-creation.ts'

/** The interval between checks for internal topics that can be given more replicas. */
const CHECK_MS = 1_000

export interface InternalTopicsDependencies extends TopicCreationDependencies, BoundaryDependencies {
  readonly brokerId: number
}

export class InternalTopics {
  readonly #deps: InternalTopicsDependencies
  readonly #boundary: ErrorBoundary
  readonly #topics = new Map<string, MissingTopic>()
  readonly #creations = new Map<string, Promise<void>>()
  #stopChecks = noop

  constructor(deps: InternalTopicsDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'internal topics' })
  }

  add(topic: MissingTopic): void {
    assert(!this.#topics.has(topic.name), `the internal topic ${topic.name} is defined twice`)
    this.#topics.set(topic.name, topic)
  }

  start(): void {
    this.#stopChecks = every(this.#boundary, CHECK_MS, () => {
      for (const topic of this.#topics.values()) {
        if (this.#canAddReplicas(topic)) this.#boundary.spawn(this.#create(topic))
      }
    })
  }

  close(): void {
    this.#stopChecks()
  }

  /**
   * Creates the topic if necessary. Resolves once it is in this broker's metadata, or when creation fails or times out.
   */
  async ensure(name: string): Promise<void> {
    const topic = this.#topics.get(name)
    if (topic !== undefined && !this.#exists(name)) await this.#create(topic)
  }

  #exists(name: string): boolean {
    return coordinatorTopic(this.#deps.image(), name) !== undefined
  }

  #create(topic: MissingTopic): Promise<void> {
    const { name } = topic
    return getOrCreate(this.#creations, name, () =>
      createMissingTopics(this.#deps, [topic], NODE, () => this.#exists(name)).finally(() => {
        this.#creations.delete(name)
      })
    )
  }

  /**
   * Returns true if the topic is short of replicas and another broker is available. Only the leader of partition 0
   * requests more replicas.
   */
  #canAddReplicas({ name, replicationFactor }: MissingTopic): boolean {
    const image = this.#deps.image()
    const partitions = coordinatorTopic(image, name)?.partitions ?? []
    if (partitions[0]?.leader !== this.#deps.brokerId) return false
    return partitions.some(
      (state) =>
        state.replicas.length < replicationFactor && !isReassigning(state) && hasOtherBroker(image, state.replicas)
    )
  }
}

function hasOtherBroker({ brokers }: MetadataImage, replicas: readonly number[]): boolean {
  for (const broker of brokers.values()) if (isActive(broker) && !replicas.includes(broker.id)) return true
  return false
}
