// Checks the invariants of a partition log (see "Log offsets" in docs/internals/partition-log.md). They hold whenever
// the log is open and no operation holds its lock.

import { assert } from '../../src/lib/base/assert.ts'
import { DiskError } from '../../src/lib/ports.ts'
import type { EpochStart } from '../../src/lib/storage/checkpoint-format.ts'
import { STALE } from './segment/pooled-file.ts'

export interface CheckedLog {
  readonly logStartOffset: number
  readonly localStartOffset: number
  readonly highWatermark: number
  readonly logEndOffset: number
  readonly durability: { readonly savedLogStart: number; readonly flushedOffset: number }
  readonly epochs: { readonly entries: readonly EpochStart[] }
  readonly segments: { readonly all: readonly { readonly baseOffset: number; readonly nextOffset: number }[] }
}

/**
 * Asserts the order of the offsets and epochs, which only a bug can break. The end of a segment is read from its file,
 * so a faulty disk can cause a gap. That throws DiskError instead, and the log is recovered.
 */
export function checkInvariants(log: CheckedLog, dir: string): void {
  const { highWatermark, localStartOffset, logEndOffset, logStartOffset } = log
  const { flushedOffset, savedLogStart } = log.durability
  const segments = log.segments.all
  for (const [index, { baseOffset, nextOffset }] of segments.entries()) {
    const end = segments[index + 1]?.baseOffset ?? logEndOffset
    if (nextOffset === end) continue
    throw new DiskError(STALE, dir, `${dir}: segment ${baseOffset} ends at offset ${nextOffset}, expected ${end}`)
  }
  const firstOffset = segments[0]!.baseOffset
  assert(
    savedLogStart <= logStartOffset &&
      Math.max(firstOffset, logStartOffset) <= localStartOffset &&
      localStartOffset <= highWatermark &&
      Math.max(highWatermark, flushedOffset) <= logEndOffset,
    () =>
      `the offsets of ${dir} must be in order: ` +
      JSON.stringify({
        firstOffset,
        savedLogStart,
        logStartOffset,
        localStartOffset,
        highWatermark,
        flushedOffset,
        logEndOffset
      })
  )
  const { entries } = log.epochs
  assert(
    entries.every(({ epoch, startOffset }, index) => {
      const next = entries[index + 1]
      return next === undefined ? startOffset <= logEndOffset : epoch < next.epoch && startOffset < next.startOffset
    }),
    () => `the leader epochs of ${dir} must increase and start by offset ${logEndOffset}: ${JSON.stringify(entries)}`
  )
}
