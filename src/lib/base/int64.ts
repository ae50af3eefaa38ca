// Reads and writes big-endian integers. 64-bit integers are represented as numbers, so a value outside ±(2^53−1) either
// throws RangeError or is clamped.

const TWO_32 = 2 ** 32

/** Reads a big-endian int64. Throws RangeError if the value is outside ±(2^53−1) or `at` is out of bounds. */
export function readInt64(bytes: Uint8Array, at: number): number {
  const value = roundedInt64(bytes, at)
  if (!Number.isSafeInteger(value)) throw new RangeError(`int64 at ${at} is beyond ±(2^53−1)`)
  return value
}

/** Like `readInt64`, but clamps the value to ±(2^53−1). */
export function readClampedInt64(bytes: Uint8Array, at: number): number {
  return clampInt64(roundedInt64(bytes, at))
}

/**
 * Clamps `value` to ±(2^53−1). It is safe to pass an int64 that was rounded to a double, because rounding never turns
 * an out-of-range value into an in-range value.
 */
export function clampInt64(value: number): number {
  return Math.min(Math.max(value, Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER)
}

function roundedInt64(bytes: Uint8Array, at: number): number {
  if (at < 0 || at + 8 > bytes.length) throw outside(bytes, at)
  const high = (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!
  const low = ((bytes[at + 4]! << 24) | (bytes[at + 5]! << 16) | (bytes[at + 6]! << 8) | bytes[at + 7]!) >>> 0
  return high * TWO_32 + low
}

/** Writes a big-endian int64. Throws RangeError if `value` is not a safe integer or `at` is out of bounds. */
export function writeInt64(bytes: Uint8Array, value: number, at: number): void {
  if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not an integer within ±(2^53−1)`)
  if (at < 0 || at + 8 > bytes.length) throw outside(bytes, at)
  const high = Math.floor(value / TWO_32)
  const low = value - high * TWO_32
  bytes[at] = high >> 24
  bytes[at + 1] = high >> 16
  bytes[at + 2] = high >> 8
  bytes[at + 3] = high
  bytes[at + 4] = low >>> 24
  bytes[at + 5] = low >>> 16
  bytes[at + 6] = low >>> 8
  bytes[at + 7] = low
}

function outside(bytes: Uint8Array, at: number): RangeError {
  return new RangeError(`the int64 at position ${at} does not fit in a buffer of ${bytes.length} bytes`)
}

export function readInt32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!
}

export function readUint32(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at) >>> 0
}

export function writeInt32(bytes: Uint8Array, value: number, at: number): void {
  bytes[at] = value >>> 24
  bytes[at + 1] = value >>> 16
  bytes[at + 2] = value >>> 8
  bytes[at + 3] = value
}

export function readInt16(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) >> 16) | bytes[at + 1]!
}

export function writeInt16(bytes: Uint8Array, value: number, at: number): void {
  bytes[at] = value >>> 8
  bytes[at + 1] = value
}
