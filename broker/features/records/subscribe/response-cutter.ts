// Transcodes fetched batches into the record lists of Subscribe responses. It transcodes up to 1 MiB at once and cuts
// responses from the result, so that a small `max_records` does not decompress a batch again for each response.

import { throwIf } from '../../../../src/lib/base/error-code.ts'
import { free } from '../../../../src/lib/base/free.ts'
import type { TaskQueue } from '../../../../src/lib/base/task-queue.ts'
import type { FetchedChunk } from '../../../../src/client/consumer/chunk-queue.ts'
import { codecOf } from '../../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../../src/lib/records/record.ts'
import type { SubscribeNotice } from '../../../../src/lib/rpc/messages.ts'
import { OFFSET_TAG } from '../../../../src/lib/rpc/record-fields.ts'
import { WireReader } from '../../../../src/lib/rpc/wire-reader.ts'
import { RecordDecoder, type DecodedRecords } from '../../../replica/fetch/record-decoder.ts'
import type { RecompressBatch } from '../../../replica/produce/batch-recompression.ts'

/** This leaves room for the other fields in a response of 1 MiB. */
const LIST_BYTES_MAX = 1023 * 1024

export interface CutterDependencies {
  readonly decodings: TaskQueue
  readonly recompress: RecompressBatch
}

export interface RecordList {
  readonly encodedRecords: Uint8Array
  readonly count: number
  readonly nextOffset: number
  /** Set for an empty list that skips an unreadable batch. */
  readonly notice?: SubscribeNotice
  /** Call it with `count` once the list has been sent. The lists share a buffer, which the last call frees. */
  readonly sent?: ((count: number) => void) | undefined
}

export class ResponseCutter {
  readonly #deps: CutterDependencies
  #chunk: FetchedChunk | undefined
  #rest: RecordList | undefined
  /** The stored size of the chunk, less the payload that has been transcoded from it. */
  #storedBytesLeft = 0

  constructor(deps: CutterDependencies) {
    this.#deps = deps
  }

  get heldBytes(): number {
    return this.#rest?.encodedRecords.length ?? 0
  }

  /** Selects the chunk to cut, and discards what is left of another. Returns true if `cut` can be called. */
  select(chunk: FetchedChunk | undefined): boolean {
    if (chunk !== this.#chunk) {
      this.#chunk = chunk
      this.#rest = undefined
      this.#storedBytesLeft = chunk?.bytes.length ?? 0
    }
    return this.#rest !== undefined
  }

  /**
   * Transcodes the selected chunk from its partition's position. Resolves with the bytes that decompression has added,
   * which the leader has not charged to the quota.
   */
  async transcode(availableBytes: number): Promise<number> {
    const { bytes, nextOffset, partition } = this.#chunk!
    const maxBytes = Math.min(availableBytes, LIST_BYTES_MAX)
    const range = { from: partition.position, nextOffset, until: partition.until, maxBytes, isStrict: true }
    const { decodings, recompress } = this.#deps
    const decoder = new RecordDecoder(maxBytes, recompress)
    const steps = decoder.decode([bytes], range)
    // One append wakes every subscriber. Outside the queue, all would decompress in the same event loop iteration.
    const read = await (hasCompressedBatch(bytes)
      ? new Promise<DecodedRecords>((done, failed) => {
          decodings.add({
            steps,
            weight: () => Math.max(decoder.decompressedBytes, decoder.bytes) / LIST_BYTES_MAX,
            done,
            failed
          })
        })
      : decodings.run(steps))
    if (read.unreadable !== undefined) {
      const message = read.unreadable.describeSkip(partition.topic, partition.partition)
      const notice = { reason: 'RECORDS_UNREADABLE', message, previousOffset: read.nextOffset }
      this.#rest = { ...read, nextOffset: Math.min(read.unreadable.lastOffset + 1, range.until), notice }
      return 0
    }
    throwIf(read.fault)
    this.#rest = { ...read, sent: freeWhenSent(read) }
    const charged = Math.min(read.payloadBytes, this.#storedBytesLeft)
    this.#storedBytesLeft -= charged
    return read.payloadBytes - charged
  }

  cut(maxRecords: number): RecordList {
    const all = this.#rest!
    this.#rest = undefined
    if (all.count <= maxRecords) return all
    const { count, encodedRecords, nextOffset, sent } = all
    const reader = new WireReader(encodedRecords)
    for (let index = 0; index < maxRecords; index++) skipField(reader, reader.uint32())
    const end = reader.pos
    this.#rest = { encodedRecords: encodedRecords.subarray(end), count: count - maxRecords, nextOffset, sent }
    return { encodedRecords: encodedRecords.subarray(0, end), count: maxRecords, nextOffset: readOffset(reader), sent }
  }
}

function freeWhenSent({ count, encodedRecords }: RecordList): RecordList['sent'] {
  // A short list is a slice of the Buffer pool. Node.js protects the pool, but from version 21 by throwing an error.
  if (2 * encodedRecords.length < encodedRecords.buffer.byteLength) return undefined
  let unsent = count
  return (sentCount) => {
    unsent -= sentCount
    if (unsent === 0) free(new Uint8Array(encodedRecords.buffer))
  }
}

function hasCompressedBatch(bytes: Uint8Array): boolean {
  for (const at of batchesIn(bytes)) if (codecOf(bytes, at) !== 0) return true
  return false
}

/** Reads the offset of the next record. It is not the first of its list, so the offset is not 0 and is encoded. */
function readOffset(reader: WireReader): number {
  // Skip the record's own tag and length.
  reader.skip().skip()
  for (let tag = reader.uint32(); tag !== OFFSET_TAG; tag = reader.uint32()) skipField(reader, tag)
  return reader.int64()
}

function skipField(reader: WireReader, tag: number): void {
  reader.skipType(tag & 0b111)
}
