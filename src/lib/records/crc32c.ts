// CRC-32C (Castagnoli), the checksum used by record batches and by Weir's own files.

import type * as Crc32 from '@node-rs/crc32'

import { loadNativePackage } from './native-package.ts'
import { portableCrc32c } from './portable/crc32c.ts'

const checksum = (loadNativePackage('@node-rs/crc32') as typeof Crc32 | undefined)?.crc32c ?? portableCrc32c

/** Returns the checksum as an unsigned 32-bit integer. Pass the checksum of any preceding bytes as `previous`. */
export function crc32c(bytes: Uint8Array, previous?: number): number {
  return checksum(bytes, previous)
}
