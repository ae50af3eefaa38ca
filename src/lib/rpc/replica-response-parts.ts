// Encodes a ReplicaResponse without copying its record batches. A leader sends an item for every batch and follower, so
// the usual item is written by hand. The result decodes to the same message as the output of the generated encoder.

import type { ReplicaPush, ReplicaResponse } from './messages.ts'

/** The tags of the fields, which are `(field number << 3) | wire type`. See replica.proto. */
const PARTITIONS = (1 << 3) | 2
const SUBSCRIPTION = 1 << 3
const LEADER_EPOCH = 3 << 3
const HIGH_WATERMARK = 4 << 3
const LOG_START_OFFSET = 5 << 3
const BATCHES = (6 << 3) | 2
/** The maximum size of an item without its batches: six tags, each followed by a varint of at most 53 bits. */
const HEAD_BYTES_MAX = 6 * (1 + 8)
/** Batches up to this size are cheaper to copy than to write as separate buffers. */
const COPIED_BYTES_MAX = 2 * 1024

/**
 * Returns an encoder whose parts must be written consecutively. It passes a message to `encodeAny` if an item has
 * anything other than offsets and batches.
 */
export function replicaResponseEncoder(
  encodeAny: (response: ReplicaResponse) => readonly Uint8Array[]
): (response: ReplicaResponse) => readonly Uint8Array[] {
  return (response) => (response.partitions.every(isPlain) ? encodePlain(response.partitions) : encodeAny(response))
}

function isPlain(push: ReplicaPush): boolean {
  return (
    push.status === null &&
    push.diverging === null &&
    push.rebuildPurgedOffset === undefined &&
    push.mustRecreate === undefined &&
    push.tierState === undefined &&
    push.producerSnapshot === undefined &&
    Math.min(push.subscription, push.leaderEpoch, push.highWatermark, push.logStartOffset) >= 0
  )
}

function encodePlain(pushes: readonly ReplicaPush[]): Uint8Array[] {
  let capacity = pushes.length * HEAD_BYTES_MAX
  for (const { batches } of pushes) if (batches.length <= COPIED_BYTES_MAX) capacity += batches.length
  const to = Buffer.allocUnsafe(capacity)
  const parts: Uint8Array[] = []
  let partStart = 0
  let at = 0
  for (const { batches, highWatermark, leaderEpoch, logStartOffset, subscription } of pushes) {
    const headBytes =
      fieldBytes(subscription) +
      fieldBytes(leaderEpoch) +
      fieldBytes(highWatermark) +
      fieldBytes(logStartOffset) +
      fieldBytes(batches.length)
    to[at++] = PARTITIONS
    at = writeVarint(to, at, headBytes + batches.length)
    at = writeField(to, at, SUBSCRIPTION, subscription)
    at = writeField(to, at, LEADER_EPOCH, leaderEpoch)
    at = writeField(to, at, HIGH_WATERMARK, highWatermark)
    at = writeField(to, at, LOG_START_OFFSET, logStartOffset)
    at = writeField(to, at, BATCHES, batches.length)
    if (batches.length > COPIED_BYTES_MAX) {
      parts.push(to.subarray(partStart, at), batches)
      partStart = at
    } else if (batches.length > 0) {
      to.set(batches, at)
      at += batches.length
    }
  }
  if (at > partStart) parts.push(to.subarray(partStart, at))
  return parts
}

function fieldBytes(value: number): number {
  if (value === 0) return 0
  let bytes = 2
  for (let limit = 0x80; value >= limit; limit *= 0x80) bytes++
  return bytes
}

/** Writes a field, and returns the position after it. A zero is omitted, because the decoder is slow to discard it. */
function writeField(to: Uint8Array, at: number, tag: number, value: number): number {
  if (value === 0) return at
  to[at] = tag
  return writeVarint(to, at + 1, value)
}

function writeVarint(to: Uint8Array, start: number, value: number): number {
  let at = start
  let rest = value
  // The bitwise operator truncates to 32 bits, which preserves the low 7 bits of any safe integer.
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) to[at++] = (rest & 0x7f) | 0x80
  to[at++] = rest
  return at
}
