// Reads, copies and trims the parts of a remote segment. All functions reject with ObjectStoreError.

import { ObjectStoreError, type Random } from '../ports.ts'
import { BATCH_HEADER_BYTES, lastOffset, maxTimestamp, recordCount } from '../records/batch.ts'
import { batchesCrc } from '../records/batches-crc.ts'
import { trimBatches, type OnUntrimmed } from '../records/filter-batch.ts'
import { batchesIn } from '../records/record.ts'
import { headerFault } from '../storage/batch-format.ts'
import { encodeObject } from './envelope.ts'
import { newTierKey, parseTierKey, partKey, type TierTarget } from './keys.ts'
import type { ManifestEntry } from './manifest-node.ts'
import { damageCodeOf } from './object-checks.ts'
import { putObject, verifyBytes, type ObjectSink, type ObjectSource } from './object-ref.ts'
import { SEGMENT_INDEX, type Block, type SegmentIndex } from './segment-index.ts'

/** A copy gives up the remaining parts after this many faults that are not damage, each of which can take a timeout. */
const FAULTS_MAX = 2

export interface Part {
  readonly key: string
  readonly startOffset: number
  readonly blocks: Block[]
  bytes: number
}

export interface SegmentCopy {
  readonly source: ObjectSource
  readonly sink: ObjectSink
  readonly random: Random
  readonly target: TierTarget
}

export function partsOf(indexKey: string, index: SegmentIndex): Part[] {
  const parts: Part[] = []
  let { startOffset } = index
  for (const block of index.blocks) {
    const part = (parts[block.part] ??= { key: partKey(indexKey, block.part), startOffset, blocks: [], bytes: 0 })
    part.blocks.push(block)
    part.bytes += block.bytes
    startOffset = block.endOffset
  }
  return parts
}

export function readPart(source: ObjectSource, { blocks, bytes: length, key }: Part): Promise<Uint8Array> {
  const { position } = blocks[0]!
  const verify = (bytes: Uint8Array) => {
    for (const block of blocks) verifyBytes(bytes.subarray(block.position - position).subarray(0, block.bytes), block)
    return bytes
  }
  return source.get(key, verify, { position, length })
}

/**
 * Copies a segment to new keys, one verified part at a time, and resolves with the entries that replace it. Each run of
 * unreadable parts keeps an entry with the original index, because they may still return. Rejects without an upload if
 * those are all parts.
 */
export async function copySegment(
  copy: SegmentCopy,
  entry: ManifestEntry,
  index: SegmentIndex
): Promise<ManifestEntry[]> {
  let failure: ObjectStoreError | undefined
  let faults = 0
  const onFailure = (error: unknown) => {
    if (!(error instanceof ObjectStoreError)) throw error
    failure ??= error
    if (damageCodeOf(error) === undefined) faults++
    return undefined
  }
  // `key` is that of the new index, and undefined for unreadable parts.
  const runs: { readonly key: string | undefined; readonly parts: Part[] }[] = []
  for (const part of partsFrom(entry, index, entry.startOffset)) {
    const bytes = faults < FAULTS_MAX ? await readPart(copy.source, part).catch(onFailure) : undefined
    if (runs.length === 0 || (runs.at(-1)!.key === undefined) !== (bytes === undefined))
      runs.push({ key: bytes && newTierKey(copy.target, copy.random, part.startOffset, 'index'), parts: [] })
    const { key, parts } = runs.at(-1)!
    if (bytes !== undefined) await copy.sink.put(partKey(key!, parts.length), bytes)
    parts.push(part)
  }
  if (failure !== undefined && runs.length === 1) throw failure
  const entries: ManifestEntry[] = []
  for (const { key, parts } of runs) {
    const ref = key === undefined ? entry.ref : await putIndex(copy.sink, key, index, parts)
    entries.push({ ...narrowed(entry, index, parts), ref })
  }
  return entries
}

/** True if the first batch has more records than offsets in the segment. Release 0.4 uploaded a trimmed batch whole. */
export function hasRecordsBeforeStart(source: ObjectSource, { ref, startOffset }: ManifestEntry): Promise<boolean> {
  if (parseTierKey(ref.key)?.startOffset !== startOffset) return Promise.resolve(false)
  const hasMore = (header: Uint8Array) => {
    const fault = headerFault(header, 0, Infinity)
    if (fault !== undefined) throw new ObjectStoreError('corrupt', fault)
    return recordCount(header) > lastOffset(header) - startOffset + 1
  }
  return source.get(partKey(ref.key, 0), hasMore, { position: 0, length: BATCH_HEADER_BYTES })
}

/** Copies a segment without the records before `startOffset`. The blocks before that offset are not read. */
export async function trimSegment(
  { random, sink, source, target }: SegmentCopy,
  entry: ManifestEntry,
  index: SegmentIndex,
  startOffset: number,
  onUntrimmed: OnUntrimmed
): Promise<ManifestEntry> {
  const key = newTierKey(target, random, startOffset, 'index')
  const parts: Part[] = []
  for (const original of partsFrom(entry, index, startOffset)) {
    const { content, part } =
      parts.length === 0
        ? await readTrimmed(source, original, startOffset, onUntrimmed)
        : { content: await readPart(source, original), part: original }
    await sink.put(partKey(key, parts.length), content)
    parts.push(part)
  }
  return { ...narrowed(entry, index, parts), ref: await putIndex(sink, key, index, parts) }
}

async function readTrimmed(source: ObjectSource, part: Part, startOffset: number, onUntrimmed: OnUntrimmed) {
  const kept = part.blocks.filter(({ endOffset }) => endOffset > startOffset)
  const first = kept[0]!
  const bytes = await readPart(source, { ...part, blocks: kept, bytes: part.bytes - first.position })
  const trimmed = trimBatches(bytes.subarray(0, first.bytes), startOffset, onUntrimmed)
  const removedBytes = first.position + first.bytes - trimmed.length
  let largest = -1
  for (const at of batchesIn(trimmed))
    if (recordCount(trimmed, at) > 0) largest = Math.max(largest, maxTimestamp(trimmed, at))
  const blocks = [
    { ...first, position: 0, bytes: trimmed.length, crc: batchesCrc(trimmed), maxTimestamp: largest },
    ...kept.slice(1).map((block) => ({ ...block, position: block.position - removedBytes }))
  ]
  return {
    content: [trimmed, bytes.subarray(first.bytes)],
    part: { ...part, startOffset, blocks, bytes: part.bytes - removedBytes }
  }
}

function partsFrom(entry: ManifestEntry, index: SegmentIndex, offset: number): Part[] {
  return partsOf(entry.ref.key, index).filter(
    ({ blocks, startOffset }) => blocks.at(-1)!.endOffset > offset && startOffset < entry.endOffset
  )
}

/** The producers are those at the original's end. Only those of a tier's last segment are used, which ends there. */
function putIndex(sink: ObjectSink, key: string, original: SegmentIndex, parts: readonly Part[]) {
  const blocks = parts.flatMap((one, part) => one.blocks.map((block) => ({ ...block, part })))
  return putObject(sink, key, encodeObject(SEGMENT_INDEX, { ...original, startOffset: parts[0]!.startOffset, blocks }))
}

/** The time for retention stays that of the whole segment. */
function narrowed(entry: ManifestEntry, { epochs }: SegmentIndex, parts: readonly Part[]): ManifestEntry {
  const blocks = parts.flatMap((part) => part.blocks)
  const { endOffset } = blocks.at(-1)!
  return {
    ...entry,
    startOffset: parts[0]!.startOffset,
    endOffset,
    lastEpoch: epochs.findLast(({ startOffset }) => startOffset < endOffset)?.epoch ?? -1,
    bytes: parts.reduce((sum, { bytes }) => sum + bytes, 0),
    maxTimestamp: blocks.reduce((max, block) => Math.max(max, block.maxTimestamp), -1)
  }
}
