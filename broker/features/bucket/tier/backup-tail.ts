// Decides which records of a log that is not tiered move from the backup's packs into segments.

import { PART_BYTES_MAX } from '../../../../src/lib/archive/segment-writer.ts'
import { localNewestMs, type RetentionInput } from '../../../log/retention.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { DueSegment } from './upload-plan.ts'

/** Every head costs requests in each verification and restore, so a smaller tail stays in packs at any age. */
const TAIL_BYTES_MIN = 1024 * 1024

export class BackupTail {
  readonly #partition: Partition
  /** The first offset that is only in packs, and the monotonic time since which it has been stable. */
  #waiting: { readonly offset: number; readonly sinceMs: number } | undefined
  /** It only moves in `check`, so a busy log does not commit one head after another. */
  #dueEnd = 0

  constructor(partition: Partition) {
    this.#partition = partition
  }

  /** A segment is due once it is sealed. The active one is also due when its rest fills a part or has waited `periodMs`. */
  check(from: number, periodMs: number, monotonicMs: number): void {
    const { lastStableOffset: end, retention, segments } = this.#partition.log
    if (end <= from || expiresWithin(retention.input, periodMs)) return
    if (this.#waiting?.offset !== from) this.#waiting = { offset: from, sinceMs: monotonicMs }
    const bytesFrom = (offset: number) => segments.estimateBytesFrom(offset) - segments.estimateBytesFrom(end)
    if (bytesFrom(from) < Math.min(TAIL_BYTES_MIN, this.#partition.config['segment.bytes'] / 2)) return
    const bytes = bytesFrom(Math.max(from, segments.all.at(-1)!.baseOffset))
    const isActiveDue = bytes >= PART_BYTES_MAX || monotonicMs - this.#waiting.sinceMs >= periodMs
    const sealedEnd = segments.all.findLast(({ baseOffset }) => baseOffset <= end)!.baseOffset
    this.#dueEnd = isActiveDue ? end : sealedEnd
  }

  /** No range spans local segments, so retention usually deletes whole ones. */
  due(from: number): DueSegment[] {
    if (this.#dueEnd <= from) return []
    return this.#partition.log.segments.all.flatMap(({ baseOffset, newestMs, nextOffset, sizeBytes }) => {
      const endOffset = Math.min(nextOffset, this.#dueEnd)
      const offsets = endOffset - Math.max(baseOffset, from)
      if (offsets <= 0 || sizeBytes === 0) return []
      return { endOffset, newestMs, sizeBytes: Math.ceil((sizeBytes * offsets) / (nextOffset - baseOffset)) }
    })
  }
}

/** Points keep their packs for one period, so segments would store most of a shorter-lived log twice. */
function expiresWithin({ nowMs, retentionBytes, retentionMs, segments }: RetentionInput, periodMs: number): boolean {
  if (retentionMs >= 0 && retentionMs < periodMs) return true
  return retentionBytes >= 0 && nowMs - localNewestMs(segments[0]!) < periodMs
}
