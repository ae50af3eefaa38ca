// Reads one page from both sides and compares it.

import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import * as batch from '../../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../../src/lib/records/record.ts'
import { scanBatches } from '../fetch/fetched-batches.ts'
import { compareBatches, type ComparedRange } from './compare-batches.ts'
import type { PageReader } from './page-reads.ts'
import type { VerifiedPage, VerifyRequest } from './verify-page.ts'

export interface ComparedPartition extends Pick<ComparedRange, 'isCompacted'> {
  readonly source: PageReader
  readonly copy: PageReader
  /** The first leader epoch after the promotion, or Infinity. */
  readonly localEpoch: number
}

export const NOTHING = { records: 0, bytes: 0, compacted: 0, difference: undefined }

export async function comparePage(
  timers: Timers,
  { copy, isCompacted, localEpoch, source }: ComparedPartition,
  request: Pick<VerifyRequest, 'offset' | 'endOffset'>,
  onUnmatched?: ComparedRange['onUnmatched']
): Promise<VerifiedPage> {
  // The copy is asked first. Its offsets follow the source's, so they can then be lower, but never higher.
  const [copyStart, copyEnd] = await Promise.all([copy.startOffset(), copy.endOffset()])
  const [sourceStart, sourceEnd] = await Promise.all([source.startOffset(), source.endOffset()])
  let endOffset = request.endOffset < 0 ? copyEnd : Math.min(request.endOffset, copyEnd)
  const firstAtSource = Math.max(request.offset, sourceStart)
  if (copyStart > firstAtSource && localEpoch === Infinity) {
    return differs(firstAtSource, `the source starts at offset ${sourceStart}, but the copy starts at ${copyStart}`)
  }
  const offset = Math.max(firstAtSource, copyStart)
  if (offset >= endOffset) return { ...NOTHING, nextOffset: endOffset, endOffset }
  const [copied, original] = await Promise.all([
    readBatches(copy, offset, copyStart, copyEnd),
    readBatches(source, offset, sourceStart, sourceEnd)
  ])
  if (typeof copied === 'string') return differs(offset, `the copy has an invalid batch: ${copied}`)
  const local = copied.batches.find((one) => batch.partitionLeaderEpoch(one) >= localEpoch)
  if (local !== undefined) endOffset = Math.min(endOffset, batch.baseOffset(local))
  if (offset >= endOffset) return { ...NOTHING, nextOffset: endOffset, endOffset }
  if (typeof original === 'string') return differs(offset, `the source has an invalid batch: ${original}`)
  if (offset >= sourceEnd)
    return differs(offset, `the source ends at offset ${sourceEnd}, but the copy ends at ${endOffset}`)
  const nextOffset = Math.min(endOffset, copied.nextOffset, original.nextOffset)
  const range = { offset, endOffset: nextOffset, isCompacted, onUnmatched }
  const compared = await compareBatches(timers, original.batches, copied.batches, range)
  const holeOffset = isCompacted ? Infinity : contiguousEnd(original.batches, offset)
  return { ...compared, nextOffset, endOffset, ...(holeOffset < nextOffset && { holeOffset }) }
}

/** A damaged base offset can hide a batch from every fetch, so that both sides appear to have the same hole. */
function contiguousEnd(batches: readonly Uint8Array[], offset: number): number {
  return batches.reduce((end, one) => (batch.baseOffset(one) > end ? end : batch.lastOffset(one) + 1), offset)
}

/**
 * Resolves with the valid batches from `offset` on, or with the reason why there are none. Pages overlap by one batch,
 * because only the order of two neighbors reveals a damaged base offset.
 */
export async function readBatches(reader: PageReader, offset: number, startOffset: number, endOffset: number) {
  if (offset >= endOffset) return { batches: [], nextOffset: offset }
  for (const from of offset > startOffset ? [offset - 1, offset] : [offset]) {
    const { bytes, defect, nextOffset } = scanBatches(await reader.read(from), offset, true)
    if (defect?.kind === 'disorder') return `from offset ${nextOffset} on, ${defect.text}`
    const batches = Array.from(batchesIn(bytes), (at) => bytes.subarray(at, at + batch.batchBytes(bytes, at)))
    if (batches.length > 0) return { batches, nextOffset }
    if (defect !== undefined) return defect.text
  }
  throw weirError('OFFSET_NOT_AVAILABLE', `a leader returned no records at offset ${offset} of ${endOffset}`, 'retry')
}

export function differs(offset: number, reason: string): VerifiedPage {
  return { ...NOTHING, nextOffset: offset, endOffset: offset, difference: { offset, reason } }
}
