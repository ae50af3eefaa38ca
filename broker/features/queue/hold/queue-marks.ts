// Marks the topics of the queues that this broker coordinates. A leader does so only for a queue that it has
// loaded, which an idle queue may never be.

import { BackgroundTask } from '../../../../src/lib/base/background-task.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../../src/lib/error-boundary.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { StoredTopic } from '../../../group/share/stored-states.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { describeQueues, type ListingDependencies } from './queue-listing.ts'
import { CALLER, ignoreFault, type QueueTableDependencies } from './queue-table.ts'
import type { JobTopicMarker } from './job-topic-marker.ts'

export interface QueueMarksDependencies extends BoundaryDependencies, ListingDependencies, QueueTableDependencies {
  readonly replicas: Pick<ReplicaManager, 'partition'>
  readonly jobTopics: JobTopicMarker
  readonly brokerId: number
  /** Sends `ConfirmJobMarks` with a timeout, and resolves with false if it fails. */
  confirmMarks(partitions: readonly number[]): Promise<boolean>
}

const CHECK_MS = 10_000
/** Applies while a coordinator is loading, or has yet to confirm its marks. */
const RETRY_MS = 250

export class QueueMarks {
  readonly #deps: QueueMarksDependencies
  readonly #task: BackgroundTask
  #nextDelayMs = CHECK_MS
  #isClosed = false

  constructor(deps: QueueMarksDependencies) {
    this.#deps = deps
    const boundary = new ErrorBoundary(deps, { task: 'marking the topics of queues' })
    this.#task = new BackgroundTask(
      boundary,
      () => this.#nextDelayMs,
      () => this.#check()
    )
  }

  /** Call this when this broker may have a new queue, as by a setting, a mirror or an election. It starts the checks. */
  checkSoon(): void {
    this.#nextDelayMs = 0
    if (!this.#isClosed) this.#task.start()
  }

  /** A reset can create a hold or lower one, which the replicas must know before their next deletion. */
  async onReset(topics: readonly StoredTopic[]): Promise<void> {
    await Promise.all((await this.#jobTopics(topics)).map((topicId) => announceJobs(this.#deps, topicId)))
  }

  close(): void {
    this.#isClosed = true
    this.#task.stop()
  }

  async #check(): Promise<void> {
    this.#nextDelayMs = CHECK_MS
    const { jobTopics } = this.#deps
    const { groups } = this.#deps
    const unconfirmed = this.#unconfirmedPartitions()
    const listed = groups.listShareTopics((topicId) => jobTopics.needsMark(topicId))
    const isCommitted = unconfirmed.length > 0 && (await groups.confirmShareTopics()).ok
    const unmarked = listed.ok ? await this.#jobTopics(listed.value) : undefined
    for (const topicId of unmarked ?? []) jobTopics.markEventually(topicId)
    // This broker's metadata has the marks, so they precede the confirmation on every broker.
    const isConfirmed = isCommitted && unmarked?.length === 0 && (await this.#deps.confirmMarks(unconfirmed))
    if (!listed.ok || (unconfirmed.length > 0 && !isConfirmed))
      this.#nextDelayMs = Math.min(this.#nextDelayMs, RETRY_MS)
  }

  /** Returns the partitions that this broker coordinates, and whose marks a recovery of the metadata may have lost. */
  #unconfirmedPartitions(): readonly number[] {
    const image = this.#deps.image()
    const topic = coordinatorTopic(image, OFFSETS_TOPIC)
    if (topic === undefined || !supports(image, 'queueHolds')) return []
    return (topic.firstCheckedEpochs ?? []).flatMap((epoch, index) =>
      epoch > 0 && topic.partitions[index]?.leader === this.#deps.brokerId ? index : []
    )
  }

  async #jobTopics(topics: readonly StoredTopic[]): Promise<readonly string[]> {
    const queues = await describeQueues(this.#deps, topics)
    return queues.map(({ topicId }) => topicId)
  }
}

/** Notifies the brokers that have a replica of the topic. Resolves with true if all of them have responded. */
export async function announceJobs(
  deps: Pick<QueueTableDependencies, 'brokerCalls' | 'image'>,
  topicId: string
): Promise<boolean> {
  const brokers = new Set(
    deps
      .image()
      .topics.get(topicId)
      ?.partitions.flatMap(({ replicas }) => replicas)
  )
  const responses = await Promise.all(
    Array.from(brokers, (id) =>
      deps.brokerCalls
        .call(id, methods.replica.announceJobs, { topicId, letter: null, group: '' }, CALLER)
        .catch(ignoreFault)
    )
  )
  return !responses.includes(undefined)
}
