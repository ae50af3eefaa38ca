// Copies the started jobs of a queue before compaction replaces their segments, and stops deliveries until it has. Such a
// job began during the pass, or is beyond the limits of `StartedJobs`. From then on, it is read like a redriven job.

import { sleep, withTimeout } from '../../../src/base/async.ts'
import { fault, throwIf, WeirError, type Fault } from '../../../src/base/error-code.ts'
import type { Partition } from '../../replica/partition.ts'
import type { DeadRecords, DeadRecordsOwner } from '../dead/dead-records.ts'
import type { Schedule, ScheduledPartition } from './schedule.ts'

export interface CopyingQueue extends ScheduledPartition, Pick<DeadRecordsOwner, 'states'> {
  readonly dead: DeadRecords
  readonly schedule: Pick<Schedule<unknown>, 'started'>
}

const COPY_TIMEOUT_MS = 5_000
const RETRY_MS = 100
const STEP_JOBS = 2_000
const TIMED_OUT = fault('REQUEST_TIMED_OUT', `copying took more than ${COPY_TIMEOUT_MS} ms`)
const DISABLED = fault('INVALID_CONFIG', 'the queue has errors.deadletterqueue.copy.record.enable=false')

export class StartedCopies {
  readonly #queue: CopyingQueue
  readonly #compaction: Partition['log']['compaction']

  constructor(queue: CopyingQueue) {
    this.#queue = queue
    this.#compaction = queue.partition.log.compaction
    const { all, finished } = this.#compaction.replacements
    all.add(this.#hold)
    if (finished !== undefined) queue.boundary.spawn(queue.exclusively(() => finished))
  }

  /** True while a pass depends on this instance. A group with only Kafka's defaults does not protect its records. */
  get isNeeded(): boolean {
    const [queue, states] = [this.#queue, this.#queue.states()]
    if (!this.#compaction.isRunning || states === undefined || !queue.writer.pages.isEnabled) return false
    return states.isWorkerQueue || queue.settings().isDelayEnabled
  }

  /** Call this while the record states are still loaded. */
  close(): void {
    if (this.isNeeded) this.#compaction.abort()
    this.#compaction.replacements.all.delete(this.#hold)
  }

  readonly #hold = (from: number, end: number, finished: Promise<void>): Promise<boolean> => {
    const [queue, states] = [this.#queue, this.#queue.states()]
    // A queue that is still loading must not deliver either.
    if (states !== undefined && (!this.isNeeded || states.startOffset >= end)) return Promise.resolve(true)
    const copied = queue.exclusively(() => this.#tryCopy(from, end))
    // A cached batch could start a job whose record is gone.
    queue.boundary.spawn(queue.exclusively(() => finished.then(() => queue.reader.evictBefore(end))))
    return copied
  }

  async #tryCopy(from: number, end: number): Promise<boolean> {
    if (!this.isNeeded) return true
    const attempt = { isOver: false, lastError: TIMED_OUT }
    const copying = this.#copy(from, end, attempt)
    try {
      await withTimeout(this.#queue.boundary, copying, COPY_TIMEOUT_MS, () => new WeirError(attempt.lastError))
      return true
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      attempt.isOver = true
      this.#queue.warn('failed to copy the started jobs of a queue, postponing compaction', { error: error.message })
      return false
    }
  }

  async #copy(from: number, end: number, attempt: { isOver: boolean; lastError: Fault }): Promise<void> {
    const [queue, { dead, schedule, writer }] = [this.#queue, this.#queue]
    for (let next = from; !attempt.isOver && queue.states() !== undefined; ) {
      const offsets = schedule.started.uncopied(next, end, STEP_JOBS)
      if (offsets.length === 0) break
      if (!queue.settings().copiesDeadLetters) {
        // Only the jobs that `StartedJobs` waits for may postpone the pass, because that wait is limited.
        const { started } = schedule
        if (started.firstStarted(Math.max(offsets[0]!, started.evictedOffset)) < end) throw new WeirError(DISABLED)
        queue.warn('compacting the records of unfinished jobs without a copy', { reason: DISABLED.message })
        break
      }
      const error = await dead.copyUnfinished(offsets)
      attempt.lastError = error ?? TIMED_OUT
      if (error === undefined) next = offsets.at(-1)! + 1
      else await sleep(queue.boundary, RETRY_MS)
    }
    // A new leader needs a job's record until the position of its copy is stored.
    throwIf(await writer.confirm())
  }
}
