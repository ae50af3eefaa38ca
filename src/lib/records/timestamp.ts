// Record timestamps, which may be any int64. A timestamp or delta is wide if it is outside ±(2^53−1), as a time in
// nanoseconds is. Batches keep wide values exactly. Indexes, retention and clients use the nearest safe integer.

import type { ByteWriter } from '../base/bytes.ts'
import { clampInt64, readClampedInt64, writeInt64 } from '../base/int64.ts'

/** A bigint only if it is wide, so `===` compares any two values. */
export type ExactTime = number | bigint

/** Wraps around like Java's `long`. */
function exactTimeOf(value: bigint): ExactTime {
  const wrapped = BigInt.asIntN(64, value)
  return Number.isSafeInteger(Number(wrapped)) ? Number(wrapped) : wrapped
}

export function isWide(time: ExactTime): time is bigint {
  return typeof time === 'bigint'
}

export function addTimes(a: ExactTime, b: ExactTime): ExactTime {
  return !isWide(a) && !isWide(b) && Number.isSafeInteger(a + b) ? a + b : exactTimeOf(BigInt(a) + BigInt(b))
}

export function clampTime(time: ExactTime): number {
  return isWide(time) ? clampInt64(Number(time)) : time
}

export function readExactTime(bytes: Uint8Array, at: number): ExactTime {
  const clamped = readClampedInt64(bytes, at)
  if (Math.abs(clamped) < Number.MAX_SAFE_INTEGER) return clamped
  return exactTimeOf(new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigInt64(at))
}

export function writeExactTime(bytes: Uint8Array, time: ExactTime, at: number): void {
  if (isWide(time)) new DataView(bytes.buffer, bytes.byteOffset, bytes.length).setBigInt64(at, time)
  else writeInt64(bytes, time, at)
}

/** Decodes `bytes`, which must be exactly one zig-zag varlong. */
export function decodeTimeDelta(bytes: Uint8Array): ExactTime {
  const raw = bytes.reduceRight((sum, byte) => (sum << 7n) | BigInt(byte & 0x7f), 0n)
  return exactTimeOf((raw >> 1n) ^ -(raw & 1n))
}

/** Writes a zig-zag varlong. */
export function writeTimeDelta(writer: ByteWriter, delta: ExactTime): void {
  if (!isWide(delta)) return writer.varlong(delta)
  let rest = (delta << 1n) ^ (delta >> 63n)
  for (; rest >= 0x80n; rest >>= 7n) writer.int8(Number(rest & 0x7fn) | 0x80)
  writer.int8(Number(rest))
}
