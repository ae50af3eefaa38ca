// Reads one page from both sides and compares it.

import { weirError } from '../../../src/base/error-code.ts'
import type { Timers } from '../../../src/ports.ts'
import * as batch from '../../../src/records/batch.ts'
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
    readBatches(copy, offset, copyEnd),
    readBatches(source, offset, sourceEnd)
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
  return { ...(await compareBatches(timers, original.batches, copied.batches, range)), nextOffset, endOffset }
}

/** Resolves with the valid batches from `offset` on, or with the reason why the first one is invalid. */
export async function readBatches(reader: PageReader, offset: number, endOffset: number) {
  const bytes = offset < endOffset ? await reader.read(offset) : new Uint8Array(0)
  const batches: Uint8Array[] = []
  let nextOffset = offset
  for (let at = 0; at < bytes.length; at += batch.batchBytes(bytes, at)) {
    const problem = batch.checkBatch(bytes, at, bytes.length)
    if (problem !== undefined && batches.length === 0) return problem
    if (problem !== undefined) break
    if (batch.lastOffset(bytes, at) < nextOffset) continue
    batches.push(bytes.subarray(at, at + batch.batchBytes(bytes, at)))
    nextOffset = batch.lastOffset(bytes, at) + 1
  }
  if (batches.length > 0 || offset >= endOffset) return { batches, nextOffset }
  throw weirError('OFFSET_NOT_AVAILABLE', `a leader returned no records at offset ${offset} of ${endOffset}`, 'retry')
}

export function differs(offset: number, reason: string): VerifiedPage {
  return { ...NOTHING, nextOffset: offset, endOffset: offset, difference: { offset, reason } }
}
