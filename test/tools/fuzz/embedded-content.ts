// Generates the content of bytes fields that a node parses further: record batches, subscriptions, assignments,
// delivery states and producer tokens.

import { encodeDeliveryState } from '../../../broker/group/share/delivery-state.ts'
import type { SeededRandom } from '../../../src/lib/base/seeded-random.ts'
import { writeConsumerAssignment, writeConsumerSubscription } from '../../../src/lib/kafka/consumer-protocol.ts'
import { BATCH_HEADER_BYTES, seal } from '../../../src/lib/records/batch.ts'
import { buildBatch, compressRecords } from '../../../src/lib/records/builder.ts'
import { CODECS } from '../../../src/lib/records/compression.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import type { ByteCorruption } from './step.ts'
import { corrupt } from './corruption.ts'
import type { IssuedValues } from './vocabulary.ts'

/** Slightly more than a node's limit on the decompressed size of a batch. */
const RECORD_BYTES_MAX = 65 * 1024 * 1024
const SUBSCRIPTION_BYTES_MAX = 15 * 1024 * 1024
const STRING_BYTES_MAX = 32_767
const KEY_BYTES = 32
const LENGTH_AT = 8
const CODEC_AT = 22

export interface EmbeddedContentOptions {
  readonly topic: string
  readonly issued: IssuedValues
  readonly random: SeededRandom
  /** The number of records or topic names to generate. `bytes` is the size of each record or name. */
  readonly count: number
  readonly bytes: number
  readonly corruptions: readonly ByteCorruption[]
}

export function embeddedContent(fieldName: string, content: EmbeddedContentOptions): Buffer {
  const { bytes, count, corruptions, random, topic } = content
  if (fieldName === 'records' || fieldName === 'batch') return batch(content)
  const length = Math.min(bytes, STRING_BYTES_MAX)
  const topics = () =>
    Array.from({ length: Math.min(count, SUBSCRIPTION_BYTES_MAX / (length + 20)) }, (_, index) =>
      index === 0 ? topic : String(index).padEnd(length, 'a')
    )
  if (fieldName === 'metadata') {
    const ownedPartitions = [{ topic, partitions: [0] }]
    return corrupt(writeConsumerSubscription({ topics: topics(), ownedPartitions }, random.below(4)), corruptions)
  }
  if (fieldName === 'assignment') {
    const assignedPartitions = topics().map((name) => ({ topic: name, partitions: [0] }))
    return corrupt(writeConsumerAssignment({ assignedPartitions }), corruptions)
  }
  if (fieldName === 'state') return corrupt(deliveryState(content), corruptions)
  return corrupt(Buffer.alloc(count === 1 ? KEY_BYTES : bytes, 1), corruptions)
}

/** With `isResealed`, the token keeps its length and gets a valid checksum, so that the broker uses its fields. */
export function corruptToken(token: Uint8Array, corruptions: readonly ByteCorruption[], isResealed: boolean): Buffer {
  const corrupted = corrupt(token, corruptions)
  if (!isResealed || token.length === 0) return corrupted
  const resealed = Buffer.concat([corrupted], token.length)
  resealed.writeUInt32BE(crc32c(resealed.subarray(0, -4)) >>> 0, token.length - 4)
  return resealed
}

/** Encodes a share group's delivery state with `count` ranges. Every second range is dead. */
function deliveryState({ bytes, count, random }: EmbeddedContentOptions): Uint8Array {
  const reason = 'r'.repeat(Math.min(bytes, STRING_BYTES_MAX))
  const length = Math.min(count, Math.floor(RECORD_BYTES_MAX / (reason.length + 20)))
  const unfinished = Array.from({ length }, (_, offset) => {
    const isDead = offset % 2 === 1
    return { first: offset, last: offset, deliveryCount: 1, notBeforeMs: 0, isDead, reason }
  })
  const pages = [{ kind: 0, unfinished: count, firstOffset: 0, counts: [count] }]
  const format = random.below(2) === 0 ? 0 : 1
  return encodeDeliveryState({ endOffset: length, leaderEpoch: 0, deadLetters: 0, unfinished, pages }, format)
}

/**
 * Builds a batch and corrupts it before or after compression. The length and checksum are then recomputed, because
 * otherwise the node would reject the batch before parsing it.
 */
function batch({ bytes, count, corruptions, issued, random }: EmbeddedContentOptions): Buffer {
  const codec = CODECS[random.below(CODECS.length)]!
  const producerId = Number(issued.get('producerId') ?? -1)
  const producer =
    producerId < 0
      ? {}
      : {
          producerId,
          producerEpoch: Number(issued.get('producerEpoch') ?? 0),
          // Sequence 0 repeats the producer's first batch.
          baseSequence: random.below(4) > 0 ? Number(issued.get('baseSequence') ?? 0) : 0,
          transactional: random.below(4) > 0
        }
  const headers = random.below(2) === 0 ? [] : [{ key: 'header', value: null }]
  const record = { key: Buffer.from('key'), value: Buffer.alloc(bytes), headers, timestamp: Date.now() }
  const length = Math.max(1, Math.min(count, Math.floor(RECORD_BYTES_MAX / (bytes + 20))))
  const isCorruptedFirst = random.below(2) === 0
  const plain = corrupt(
    buildBatch(
      Array.from({ length }, () => record),
      producer
    ),
    isCorruptedFirst ? corruptions : []
  )
  if (plain.length <= BATCH_HEADER_BYTES) return plain
  const compressed = compressRecords(plain, codec)
  compressed.set(plain.subarray(0, BATCH_HEADER_BYTES))
  compressed[CODEC_AT]! |= codec.id
  const result = corrupt(compressed, isCorruptedFirst ? [] : corruptions)
  if (result.length < BATCH_HEADER_BYTES) return result
  result.writeInt32BE(result.length - LENGTH_AT - 4, LENGTH_AT)
  seal(result, 0)
  return result
}
