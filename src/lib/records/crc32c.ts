// CRC-32C (Castagnoli), the checksum used by record batches and by Weir's own files.

import type * as Crc32 from '@node-rs/crc32'

import { readUint32, writeInt32 } from '../base/int64.ts'
import { loadNativePackage } from '../os/native-package.ts'
import { portableCrc32c } from './portable/crc32c.ts'

export const CRC_BYTES = 4

const checksum = (loadNativePackage('@node-rs/crc32') as typeof Crc32 | undefined)?.crc32c ?? portableCrc32c

/** Returns the checksum as an unsigned 32-bit integer. Pass the checksum of any preceding bytes as `previous`. */
export function crc32c(bytes: Uint8Array, previous?: number): number {
  return checksum(bytes, previous)
}

/** Stores the checksum of `covered` at position `at`, big-endian, and returns `bytes`. By default it covers the rest. */
export function seal(bytes: Uint8Array, at: number, covered = bytes.subarray(at + CRC_BYTES)): Uint8Array {
  writeInt32(bytes, crc32c(covered), at)
  return bytes
}

/** True if `bytes` has the checksum that `seal` stores for the same arguments. */
export function isSealed(bytes: Uint8Array, at: number, covered = bytes.subarray(at + CRC_BYTES)): boolean {
  return at + CRC_BYTES <= bytes.length && readUint32(bytes, at) === crc32c(covered)
}
