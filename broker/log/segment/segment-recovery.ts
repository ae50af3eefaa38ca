// Finds out what the files of one segment hold: from its indexes and its last batches, or by a scan that cuts a torn
// tail and rebuilds the indexes. Functions reject with DiskError.

import { assert } from '../../../src/base/assert.ts'
import { BATCH_HEADER_BYTES, batchBytes, lastOffset, maxTimestamp } from '../../../src/records/batch.ts'
import { headerFault } from '../../../src/storage/batch-format.ts'
import { scanBatches, type Boundary } from './batch-scan.ts'
import { headerAt, nextSoundBatch, placeFault, type Expected, type KnownEpochs } from './corruption.ts'
import type { SegmentContent } from './segment-content.ts'
import { Contradiction, SegmentReader } from './segment-reader.ts'

const REWRITE_BYTES = 1024 * 1024

export interface RecoveryRequest {
  /** Batches before it were durable: a bad one is damage, and stays for its repair. Default 0. */
  readonly recoveryPoint?: number
  /** Base offset of the next segment; undefined for the active one. */
  readonly nextSegment?: number | undefined
  /** Leader epochs of the batches before the recovery point. */
  readonly epochs?: KnownEpochs | undefined
  /** Begins at an index entry shortly before the recovery point, and not at the start of the file. */
  readonly skipsDurable?: boolean
  /** Gets every sound batch that is read, with bytes that are valid during the call only. */
  onBatch?(bytes: Uint8Array, at: number): void
}

export interface Recovered {
  readonly truncatedBytes: number
  /** Why the file was cut. */
  readonly reason: string | undefined
}

/** What is wrong with the entries of the indexes, seen on their own. */
export async function indexFault({ offsetIndex, timeIndex }: SegmentContent): Promise<string | undefined> {
  return (await offsetIndex.entries.check()).fault ?? (await timeIndex.entries.check()).fault
}

/** Finds the end of the segment and its timestamps behind the last index entry. Resolves with what is wrong there. */
export async function readTail(content: SegmentContent): Promise<string | undefined> {
  const { baseOffset, file, offsetIndex, sizeBytes, timeIndex } = content
  const beyond = offsetIndex.endFault(sizeBytes)
  if (beyond !== undefined) return beyond
  const entry = offsetIndex.last
  const from = new SegmentReader(content).boundaryBefore(entry.offset + 1)
  if (from.position < entry.position) {
    return `${offsetIndex.entries.file.path}: last entry says ${entry.offset}, no batch there ends with it`
  }
  readTimestamps(content)
  content.bytesSinceIndexEntry = sizeBytes - entry.position
  const { end, reason } = await scanBatches(file, baseOffset, {
    from,
    endPosition: sizeBytes,
    batch: (bytes, at) => {
      content.trackTimestamp(bytes, at)
    }
  })
  if (reason !== undefined) return `${file.path} ${reason}`
  content.nextOffset = end.offset
  return timeIndex.endFault(end.offset)
}

/** Takes the largest timestamp from the time index, and the first one from the first batch. */
function readTimestamps(content: SegmentContent): void {
  const { offset, timestamp } = content.timeIndex.last
  content.largestTimestamp = timestamp
  content.offsetOfLargestTimestamp = offset
  content.firstTimestamp = -1
  if (content.sizeBytes === 0) return
  const header = headerAt(content.file, 0)
  if (headerFault(header, 0, content.sizeBytes) === undefined) content.firstTimestamp = maxTimestamp(header)
}

/**
 * Truncates the file before the first batch from the recovery point on that is torn, damaged or out of order, and
 * rebuilds both indexes. Nothing is synced.
 *
 * Writes the batches from the recovery point on again. After a failed sync the kernel treats their pages as clean: they
 * can be read until the machine stops, and another sync would succeed without writing them.
 */
export async function recoverContent(content: SegmentContent, request: RecoveryRequest): Promise<Recovered> {
  const { epochs, nextSegment, recoveryPoint = 0, skipsDurable = false } = request
  const { file } = content
  const fileBytes = file.size()
  const durableEnd = Math.min(recoveryPoint, nextSegment ?? Infinity)
  const expected: Expected = { file, epochs, end: { position: fileBytes, offset: nextSegment ?? recoveryPoint } }
  await rewind(content, skipsDurable ? recoveryPoint : 0)
  let doubtful: number | undefined
  for (;;) {
    const { end: from, reason } = await scanBatches(file, content.baseOffset, {
      from: content.end,
      fault: (bytes, at, before) =>
        before.offset >= durableEnd
          ? undefined
          : placeFault(
              bytes,
              at,
              before,
              lastOffset(bytes, at) < durableEnd ? expected : { ...expected, epochs: undefined }
            ),
      batch: (bytes, at, position) => {
        if (lastOffset(bytes, at) >= recoveryPoint) doubtful ??= position
        content.appended(bytes, at)
        request.onBatch?.(bytes, at)
      }
    })
    assert(from.position === content.sizeBytes, () => `scan ended at ${from.position}, batches at ${content.sizeBytes}`)
    if (reason !== undefined && from.offset < durableEnd) {
      const to = await endOfDamage(from, { durableEnd, isSealed: durableEnd === nextSegment }, expected)
      content.addDamage({ from, to, reason })
      content.end = to
      continue
    }
    if (reason !== undefined) await file.truncate(from.position)
    if (doubtful !== undefined) await writeAgain(content, doubtful)
    return { truncatedBytes: fileBytes - file.size(), reason }
  }
}

/** Forgets everything behind the last place before `offset` that both indexes vouch for. */
async function rewind(content: SegmentContent, offset: number): Promise<void> {
  const { baseOffset, offsetIndex, timeIndex } = content
  const reader = new SegmentReader(content)
  content.forgetDamage(() => true)
  for (const index of [offsetIndex, timeIndex]) {
    if (index.entries.count + index.entries.file.size() === 0) continue
    await index.entries.keep(offset > baseOffset ? (await index.entries.check()).rising : 0)
    await index.truncateTo(offset)
  }
  if (timeIndex.entries.count > 0 && !reader.agreesWith(timeIndex.last)) await timeIndex.entries.keep(0)
  // A crash may have taken more from the time index than from the other one: later timestamps are not known.
  const from = reader.boundaryBefore(timeIndex.last.offset + 1)
  await offsetIndex.entries.keep(
    from.position === 0 ? 0 : offsetIndex.entries.countWhile(([, position]) => position <= from.position)
  )
  content.end = from
  content.bytesSinceIndexEntry = 0
  content.emptiedTimestamp = -1
  readTimestamps(content)
}

/** Damage ends with what was durable: no replica may have the batches behind that. */
async function endOfDamage(
  from: Boundary,
  {
    durableEnd,
    isSealed
  }: {
    readonly durableEnd: number
    readonly isSealed: boolean
  },
  expected: Expected
): Promise<Boundary> {
  const next = await nextSoundBatch(from, expected)
  if (next !== undefined && next.offset <= durableEnd) return next
  const { end, file } = expected
  if (isSealed) return end
  // Preallocation or a torn tail may follow. If the length is wrong, the repair writes the segment anew.
  const claimedEnd = from.position + Math.max(batchBytes(headerAt(file, from.position)), BATCH_HEADER_BYTES)
  // The scan must not go on at a later batch, as if compaction had removed those in between.
  return { position: Math.min(claimedEnd, next === undefined ? end.position : next.position - 1), offset: durableEnd }
}

async function writeAgain({ file, sizeBytes: end }: SegmentContent, from: number): Promise<void> {
  const chunk = new Uint8Array(Math.min(REWRITE_BYTES, end - from))
  for (let position = from; position < end; ) {
    const got = await file.read(chunk.subarray(0, end - position), position)
    if (got === 0) throw new Contradiction(file.path, position, 'the file ended early')
    file.writeNow([chunk.subarray(0, got)], position)
    position += got
  }
}
