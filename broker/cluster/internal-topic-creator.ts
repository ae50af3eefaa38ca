// The topics in which coordinators keep their state: makes one when somebody first needs its coordinator, and asks for
// more replicas when it was made before enough brokers had joined.

import { NODE } from '../../src/base/principal.ts'
import { ErrorBoundary, type BoundaryNeeds } from '../../src/error-boundary.ts'
import { coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import { isActive, type MetadataImage } from '../../src/metadata/image.ts'
import { isReassigning } from '../../src/metadata/reassignment.ts'
import type { Timer } from '../../src/ports.ts'
import { createMissingTopics, type MissingTopic, type TopicCreationNeeds } from './topic-creation.ts'

/** Time between two looks whether a topic could have more replicas. */
const CHECK_MS = 1_000

export interface InternalTopicsNeeds extends TopicCreationNeeds, BoundaryNeeds {
  readonly brokerId: number
}

export class InternalTopics {
  readonly #needs: InternalTopicsNeeds
  readonly #boundary: ErrorBoundary
  readonly #topics: ReadonlyMap<string, MissingTopic>
  readonly #underWay = new Map<string, Promise<void>>()
  #timer: Timer | undefined

  constructor(needs: InternalTopicsNeeds, topics: readonly MissingTopic[]) {
    this.#needs = needs
    this.#boundary = new ErrorBoundary(needs, { task: 'internal topics' })
    this.#topics = new Map(topics.map((topic) => [topic.name, topic]))
  }

  start(): void {
    this.#timer = this.#boundary.after(CHECK_MS, () => {
      this.start()
      for (const topic of this.#topics.values()) {
        if (this.#mayHaveMoreReplicas(topic)) this.#boundary.spawn(this.#create(topic))
      }
    })
  }

  close(): void {
    if (this.#timer !== undefined) this.#needs.timers.cancel(this.#timer)
  }

  /** Resolves when this broker knows the topic, or when it could not be made in time. */
  async ensure(name: string): Promise<void> {
    const topic = this.#topics.get(name)
    if (topic !== undefined && !this.#isThere(name)) await this.#create(topic)
  }

  #isThere(name: string): boolean {
    return coordinatorTopic(this.#needs.image(), name) !== undefined
  }

  #create(topic: MissingTopic): Promise<void> {
    const { name } = topic
    let creation = this.#underWay.get(name)
    if (creation === undefined) {
      creation = createMissingTopics(this.#needs, [topic], NODE, () => this.#isThere(name)).finally(() => {
        this.#underWay.delete(name)
      })
      this.#underWay.set(name, creation)
    }
    return creation
  }

  /** Only the leader of the first partition asks for them. */
  #mayHaveMoreReplicas({ name, replicationFactor }: MissingTopic): boolean {
    const image = this.#needs.image()
    const partitions = coordinatorTopic(image, name)?.partitions ?? []
    if (partitions[0]?.leader !== this.#needs.brokerId) return false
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
