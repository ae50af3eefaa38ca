// Records in the metadata that a topic may have jobs. Only then do its replicas check for unfinished ones before they
// remove records, so the first delayed job of a topic is not appended until the mark is committed.

import { fault, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../../src/lib/base/features.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../../src/lib/error-boundary.ts'
import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { NetworkError, type Timer } from '../../../../src/lib/ports.ts'
import type { ProduceStage } from '../../../replica/produce/produce-stage.ts'

/** The stored ids of the topics that could not be marked. */
export interface PendingMarks {
  readonly loaded: readonly string[]
  /** A disk error is logged, and the next call tries again. */
  save(topicIds: readonly string[]): Promise<void>
}

export interface JobTopicMarkerDependencies extends BoundaryDependencies {
  image(): MetadataImage
  /** Sends the request to the active controller. It must have a timeout. */
  send(topicId: string): Promise<unknown>
  /** Notifies the topic's replicas, and resolves with true if all have responded. It must have a timeout. */
  announce(topicId: string): Promise<boolean>
  readonly pending: PendingMarks
}

type Waiter = (error: Fault | undefined) => void

const RETRY_MS = 1_000
const NOT_MARKED = fault(
  'LEADER_NOT_AVAILABLE',
  'the first delayed job of a topic needs an active controller, but none responded; nothing was written',
  'retry, and check `weir cluster health`'
)

export class JobTopicMarker {
  readonly #deps: JobTopicMarkerDependencies
  readonly #boundary: ErrorBoundary
  /** Has an entry for each topic id with a request in flight. */
  readonly #waiters = new Map<string, Waiter[]>()
  /** The topics that have jobs, and may lack the mark. */
  readonly #overdue: Set<string>
  /** The overdue topics whose replicas have been notified, or are being notified. */
  readonly #announced = new Set<string>()
  /** The overdue topics that are stored, because marking them has failed. */
  readonly #stored: Set<string>
  #retry: Timer | undefined
  #isClosed = false

  constructor(deps: JobTopicMarkerDependencies) {
    this.#deps = deps
    this.#overdue = new Set(deps.pending.loaded)
    this.#stored = new Set(deps.pending.loaded)
    this.#boundary = new ErrorBoundary(deps, { task: 'marking a topic with jobs' })
  }

  needsMark(topicId: string): boolean {
    const { featureLevel, topics } = this.#deps.image()
    const topic = topics.get(topicId)
    return (
      featureLevel >= FEATURE_LEVELS.jobTopics &&
      topic !== undefined &&
      !topic.hasJobs &&
      !isInternalTopic(this.#deps.image(), topic.name)
    )
  }

  /** True if the topic is marked, or if this broker is trying to mark it. */
  hasJobs(topicId: string): boolean {
    return this.needsMark(topicId)
      ? this.#overdue.has(topicId)
      : this.#deps.image().topics.get(topicId)?.hasJobs === true
  }

  /** Unlike `hasJobs`, it includes a mark that waits for the feature level. */
  hasSeenJobs(topicId: string): boolean {
    return this.#overdue.has(topicId) || this.hasJobs(topicId)
  }

  /** Marks the topic as soon as the feature level and a controller allow it. */
  markEventually(topicId: string): void {
    if (this.hasSeenJobs(topicId)) return
    this.#overdue.add(topicId)
    this.markOverdue()
  }

  /** Call this when the metadata has changed. */
  markOverdue(): void {
    if (this.#isClosed || !supports(this.#deps.image(), 'jobTopics')) return
    for (const topicId of this.#overdue) {
      if (this.needsMark(topicId)) this.mark(topicId)
      else this.#forget(topicId)
    }
    if (this.#overdue.size === 0) return
    this.#retry ??= this.#boundary.after(RETRY_MS, () => {
      this.#retry = undefined
      this.markOverdue()
    })
  }

  #forget(topicId: string): void {
    this.#overdue.delete(topicId)
    this.#announced.delete(topicId)
    if (this.#stored.delete(topicId)) this.#boundary.spawn(this.#deps.pending.save([...this.#stored]))
  }

  /** Lets the mark survive a restart or the loss of this broker. */
  #preserve(topicId: string): Promise<void> {
    if (!this.#announced.has(topicId)) {
      this.#announced.add(topicId)
      this.#boundary.spawn(this.#deps.announce(topicId).then((isDone) => isDone || this.#announced.delete(topicId)))
    }
    return this.#deps.pending.save([...this.#stored.add(topicId)])
  }

  close(): void {
    this.#isClosed = true
    if (this.#retry !== undefined) this.#boundary.cancel(this.#retry)
  }

  /** Holds back the first delayed jobs of a topic, and the batches after them, until the topic is marked. */
  readonly produceStage: ProduceStage = (append, suspend) => {
    const { limits, partition, request } = append
    // A dead letter keeps the header of its job.
    const isJob = limits!.foundDueTime === true && request.origin !== 'broker'
    const needsMark = isJob && this.needsMark(partition.topicId)
    if (isJob && (!needsMark || request.acks === 0)) this.markEventually(partition.topicId)
    if (!needsMark && !this.#hasWaiters(partition.topicId)) return 'next'
    const resume = suspend(append)
    // With acks=0, the producer would not retry, so rejecting the job would lose it.
    this.mark(partition.topicId, (error) => resume(needsMark && request.acks !== 0 ? error : undefined))
    return 'suspended'
  }

  #hasWaiters(topicId: string): boolean {
    return this.#waiters.size > 0 && (this.#waiters.get(topicId)?.length ?? 0) > 0
  }

  /** The waiters of a topic are called in order, and must not throw. */
  mark(topicId: string, waiter?: Waiter): void {
    if (!this.#waiters.has(topicId)) {
      this.#waiters.set(topicId, [])
      this.#boundary.spawn(this.#send(topicId))
    }
    if (waiter !== undefined) this.#waiters.get(topicId)!.push(waiter)
  }

  async #send(topicId: string): Promise<void> {
    const error = await this.#deps.send(topicId).then(
      () => undefined,
      (cause: unknown) => {
        if (!(cause instanceof WeirError || cause instanceof NetworkError)) this.#boundary.fail(cause)
        return NOT_MARKED
      }
    )
    if (error !== undefined && this.#overdue.has(topicId) && !this.#isClosed) await this.#preserve(topicId)
    // A response can let the next request in at once. Its batches join this list, so that they overtake none.
    for (const waiter of this.#waiters.get(topicId)!) waiter(error)
    this.#waiters.delete(topicId)
  }
}
