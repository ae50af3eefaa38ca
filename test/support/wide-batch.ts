// Builds and reads batches whose timestamps may be any int64, without the product's record codec.

import { BATCH_HEADER_BYTES, seal } from '../../src/lib/records/batch.ts'
import { buildBatch } from '../../src/lib/records/builder.ts'

/** A time in 2026, in nanoseconds. No double equals it. */
export const NANOSECONDS = 1_769_846_400_123_456_789n
export const INT64_MAX = 2n ** 63n - 1n
export const INT64_MIN = -(2n ** 63n)

function varlong(value: bigint | number): number[] {
  const signed = BigInt.asIntN(64, BigInt(value))
  const bytes = []
  let rest = (signed << 1n) ^ (signed >> 63n)
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
  return [...bytes, Number(rest)]
}

/** The key of a record is its index. Its value is `v`, or null with `hasTombstones`. */
export function wideBatch(timestamps: readonly bigint[], { baseOffset = 0, hasTombstones = false } = {}): Buffer {
  const blank = { key: null, value: null, headers: [], timestamp: 0 }
  const header = buildBatch(
    timestamps.map(() => blank),
    { baseOffset, leaderEpoch: 0 }
  ).subarray(0, BATCH_HEADER_BYTES)
  const records = timestamps.flatMap((timestamp, index) => {
    const value = hasTombstones ? varlong(-1) : [...varlong(1), ...Buffer.from('v')]
    const key = [...varlong(1), ...Buffer.from(String(index))]
    const body = [0, ...varlong(timestamp - timestamps[0]!), ...varlong(index), ...key, ...value, 0]
    return [...varlong(body.length), ...body]
  })
  const bytes = Buffer.concat([header, Buffer.from(records)])
  bytes.writeInt32BE(bytes.length - 12, 8)
  bytes.writeBigInt64BE(timestamps[0]!, 27)
  bytes.writeBigInt64BE(
    timestamps.reduce((largest, one) => (one > largest ? one : largest), -1n),
    35
  )
  seal(bytes, 0)
  return bytes
}

/** Reads an uncompressed batch as Kafka's Java client does. */
export function exactTimestamps(batch: Uint8Array): { largest: bigint; records: bigint[] } {
  const bytes = Buffer.from(batch)
  let at = BATCH_HEADER_BYTES
  const read = () => {
    let raw = 0n
    for (let shift = 0n, byte = 0x80; byte >= 0x80; shift += 7n) raw |= BigInt((byte = bytes[at++]!) & 0x7f) << shift
    return (raw >> 1n) ^ -(raw & 1n)
  }
  const records = Array.from({ length: bytes.readInt32BE(57) }, () => {
    const size = Number(read())
    const end = at++ + size
    const timestamp = BigInt.asIntN(64, bytes.readBigInt64BE(27) + read())
    at = end
    return timestamp
  })
  return { largest: bytes.readBigInt64BE(35), records }
}
