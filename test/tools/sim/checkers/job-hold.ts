// Models which records of one partition a queue protects from retention and compaction.

import type { JobLossReport } from '../../../../src/lib/metadata/job-loss.ts'
import { isCommitted, type CommittedLog, type LoggedRecord } from './committed-log.ts'

export class JobHold {
  /** The time from which the queue is known to hold the partition. */
  sinceMs = Infinity
  wasSuspended = false
  /** All losses that were ever recorded, because a restored quorum forgets those after its backup. */
  readonly #losses = new Map<string, JobLossReport & { readonly atMs: number }>()
  readonly #log: CommittedLog
  /** The log start offset when the hold began. */
  #firstOffset = 0
  /** Compaction was free to clean the log up to this offset. */
  #compactableEnd = Infinity
  /** An operator has allowed the deletion of the jobs before this offset. */
  #releasedEnd = 0

  constructor(log: CommittedLog) {
    this.#log = log
  }

  get hasBegun(): boolean {
    return this.sinceMs < Infinity
  }

  begin(nowMs: number): void {
    if (this.hasBegun) return
    this.sinceMs = nowMs
    this.#firstOffset = this.#log.startOffset
    this.#compactableEnd = this.#log.endOffset
  }

  /** Continues the hold of the partition from which this one is restored. */
  inherit(source: JobHold): void {
    const { endOffset } = this.#log
    this.sinceMs = source.sinceMs
    this.#firstOffset = Math.min(source.#firstOffset, endOffset)
    this.#compactableEnd = Math.min(source.#compactableEnd, endOffset)
  }

  trimmed(offset: number): void {
    this.#releasedEnd = Math.max(this.#releasedEnd, offset)
  }

  /** Must be called in every event of a replica whose topic has holds turned off. */
  suspended(): void {
    this.wasSuspended = true
    this.yielded(this.#log.endOffset)
  }

  yielded(end: number): void {
    this.trimmed(end)
    this.#compactableEnd = Math.max(this.#compactableEnd, end)
  }

  /** True if a replica deleted the offset before the hold began. */
  beganAfter(offset: number): boolean {
    return offset < (this.hasBegun ? this.#firstOffset : this.#log.startOffset)
  }

  mayBeCompacted(record: LoggedRecord): boolean {
    return isCompactableBefore(this.#log, record, this.#compactableEnd)
  }

  isReleased(offset: number): boolean {
    return offset < this.#releasedEnd
  }

  /** True if a replica has deleted the offset, and an operator had allowed that. */
  isGivenUp(offset: number): boolean {
    return offset < Math.min(this.#releasedEnd, this.#log.startOffset)
  }

  recorded(loss: JobLossReport, atMs: number): void {
    const key = `${loss.cause} ${loss.fromOffset} ${loss.toOffset}`
    if (!this.#losses.has(key)) this.#losses.set(key, { ...loss, atMs })
  }

  /** A loss that was recorded before `sinceMs` concerns an earlier job at the same offset. */
  isRecordedAsLost(offset: number, sinceMs = 0): boolean {
    return [...this.#losses.values()].some(
      ({ atMs, fromOffset, toOffset }) => atMs >= sinceMs && fromOffset <= offset && offset < toOffset
    )
  }
}

/** True if cleaning the log up to `end` may remove the record. */
export function isCompactableBefore(log: CommittedLog, record: LoggedRecord, end: number): boolean {
  if (!log.identity.mayBeCompacted || record.offset >= end) return false
  return record.value === null || !isCommitted(record) || isSupersededBefore(log, record, end)
}

export function isSupersededBefore(log: CommittedLog, { key, offset }: LoggedRecord, end: number): boolean {
  return log.withKey(key).some((later) => later.offset > offset && later.offset < end && isCommitted(later))
}
