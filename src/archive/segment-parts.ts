// Reads and copies the whole parts of a remote segment. All functions reject with ObjectStoreError.

import type { Random } from '../ports.ts'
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
  /** Collects the parts that could not be read. They are read first, so that a failing retry uploads nothing. */
  readonly suspects: Set<string>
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

/** Copies a segment to new keys, one verified part at a time. */
export async function copySegment(
  { random, sink, source, suspects, target }: SegmentCopy,
  entry: ManifestEntry,
  index: SegmentIndex
): Promise<ManifestEntry> {
  const key = newTierKey(target, random, entry.startOffset, 'index')
  const rank = (part: Part) => (suspects.has(part.key) ? 0 : 1)
  for (const part of partsOf(entry.ref.key, index).sort((a, b) => rank(a) - rank(b))) {
    suspects.add(part.key)
    const bytes = await readPart(source, part)
    suspects.delete(part.key)
    await sink.put(partKey(key, part.blocks[0]!.part), bytes)
  }
  return { ...entry, ref: await putObject(sink, key, encodeObject(SEGMENT_INDEX, index)) }
}
