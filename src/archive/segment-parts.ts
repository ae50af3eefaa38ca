// Reads and copies the whole parts of a remote segment. All functions reject with ObjectStoreError.

import { ObjectStoreError, type Random } from '../ports.ts'
import { encodeObject } from './envelope.ts'
import { newTierKey, partKey, type TierTarget } from './keys.ts'
import type { ManifestEntry } from './manifest-node.ts'
import { putObject, verifyBytes, type ObjectSink, type ObjectSource } from './object-ref.ts'
import { SEGMENT_INDEX, type Block, type SegmentIndex } from './segment-index.ts'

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
  const verify = (bytes: Uint8Array) => {
    for (const block of blocks) verifyBytes(bytes.subarray(block.position, block.position + block.bytes), block)
    return bytes
  }
  return source.get(key, verify, { position: 0, length })
}

/**
 * Copies a segment to new keys, one verified part at a time, and resolves with the entries that replace it. The parts from
 * the first to the last unreadable one keep an entry with the original index, because they may still return. Rejects
 * without an upload if those are all parts.
 */
export async function copySegment(
  copy: SegmentCopy,
  entry: ManifestEntry,
  index: SegmentIndex
): Promise<ManifestEntry[]> {
  const { random, sink, source, target } = copy
  const parts = partsOf(entry.ref.key, index).filter(
    ({ startOffset }) => startOffset >= entry.startOffset && startOffset < entry.endOffset
  )
  let failure: ObjectStoreError | undefined
  const tryRead = (part: Part) =>
    readPart(source, part).catch((error: unknown) => {
      if (!(error instanceof ObjectStoreError)) throw error
      failure ??= error
      return undefined
    })
  const entries: ManifestEntry[] = []
  /** Resolves with the number of parts before the first that `read` does not return. */
  const copyRun = async (run: readonly Part[], read: typeof tryRead) => {
    const { startOffset } = run[0]!
    const key = newTierKey(target, random, startOffset, 'index')
    const copied: Part[] = []
    for (const part of run) {
      const bytes = await read(part)
      if (bytes === undefined) break
      await sink.put(partKey(key, copied.length), bytes)
      copied.push(part)
    }
    if (copied.length === 0) return 0
    const blocks = copied.flatMap((one, part) => one.blocks.map((block) => ({ ...block, part })))
    // The producers are those at the original's end. Only those of a tier's last segment are used, which ends there.
    const ref = await putObject(sink, key, encodeObject(SEGMENT_INDEX, { ...index, startOffset, blocks }))
    entries.push({ ...narrowed(entry, index, copied), ref })
    return copied.length
  }
  const from = await copyRun(parts, tryRead)
  if (failure === undefined) return entries
  let to = parts.length
  while (to > from + 1 && (await tryRead(parts[to - 1]!)) !== undefined) to--
  if (to - from === parts.length) throw failure
  entries.push(narrowed(entry, index, parts.slice(from, to)))
  if (to < parts.length) await copyRun(parts.slice(to), (part) => readPart(source, part))
  return entries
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
    maxTimestamp: blocks.reduce((max, { maxTimestamp }) => Math.max(max, maxTimestamp), -1)
  }
}
