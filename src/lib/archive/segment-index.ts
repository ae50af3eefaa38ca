// The index object of a remote segment. It locates and checksums the batches in the segment's parts, and has the state
// that a log needs to continue at the segment's end.

import { decodeAborted, encodeAborted, type AbortedTransaction } from '../storage/aborted-index.ts'
import type { EpochStart } from '../storage/checkpoint-format.ts'
import { readBlob, readList, readObject, writeBlob, writeList, type ObjectFormat } from './envelope.ts'
import type { ObjectRef, ObjectSource } from './object-ref.ts'

/** Consecutive whole batches within one part. A block is the smallest unit that can be downloaded and verified. */
export interface Block {
  readonly part: number
  readonly position: number
  readonly bytes: number
  /** Unlike the checksums of the batches, this also covers their base offsets and leader epochs. */
  readonly crc: number
  /** The offset after the last batch. */
  readonly endOffset: number
  /** The largest record timestamp, or -1 if there is none. */
  readonly maxTimestamp: number
}

export interface SegmentState {
  /** Every aborted transaction that overlaps the segment, even if its marker is later, in the order of the markers. */
  readonly aborted: readonly AbortedTransaction[]
  /** The leader epochs from the log start offset to the end of the segment. */
  readonly epochs: readonly EpochStart[]
  /** The producer snapshot at the end of the segment (see `encodeProducers`). */
  readonly producers: Uint8Array
}

export interface SegmentIndex extends SegmentState {
  readonly startOffset: number
  /** At least one block. The last one ends the segment. */
  readonly blocks: readonly Block[]
}

export const SEGMENT_INDEX: ObjectFormat<SegmentIndex> = {
  kind: 'segment-index',
  version: 1,
  write(writer, index) {
    writer.int64(index.startOffset)
    writeList(writer, index.blocks, (block) => {
      for (const value of [block.part, block.position, block.bytes, block.crc]) writer.int32(value)
      writer.int64(block.endOffset)
      writer.int64(block.maxTimestamp)
    })
    writeList(writer, index.epochs, ({ epoch, startOffset }) => {
      writer.int32(epoch)
      writer.int64(startOffset)
    })
    writeBlob(writer, encodeAborted(index.aborted))
    writeBlob(writer, index.producers)
  },
  read(reader) {
    const startOffset = reader.int64()
    const blocks = readList(reader, () => ({
      part: reader.uint32(),
      position: reader.uint32(),
      bytes: reader.uint32(),
      crc: reader.uint32(),
      endOffset: reader.int64(),
      maxTimestamp: reader.int64()
    }))
    if (!areConsecutive(startOffset, blocks)) reader.fail('the blocks are not consecutive')
    const epochs = readList(reader, () => ({ epoch: reader.int32(), startOffset: reader.int64() }))
    const { entries: aborted, problem } = decodeAborted(readBlob(reader))
    if (problem !== undefined) reader.fail(`invalid aborted transactions (${problem})`)
    return { startOffset, blocks, epochs, aborted, producers: readBlob(reader) }
  }
}

function areConsecutive(startOffset: number, blocks: readonly Block[]): boolean {
  let previous = { part: -1, position: 0, bytes: 0, endOffset: startOffset }
  for (const block of blocks) {
    const isNext =
      block.position === 0
        ? block.part === previous.part + 1
        : block.part === previous.part && block.position === previous.position + previous.bytes
    if (!isNext || block.bytes === 0 || block.endOffset <= previous.endOffset) return false
    previous = block
  }
  return blocks.length > 0
}

/** Rejects with ObjectStoreError. */
export function readSegmentIndex(source: ObjectSource, ref: ObjectRef): Promise<SegmentIndex> {
  return readObject(source, ref, SEGMENT_INDEX)
}
