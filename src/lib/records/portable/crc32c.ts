// CRC-32C in JavaScript, four bytes at a time, for programs that run without the native package.

/** The Castagnoli polynomial in reversed bit order. */
const POLYNOMIAL = 0x82f63b78

/** The lookup tables. Entry `256 * n + b` is the CRC remainder for the byte `b` followed by `n` zero bytes. */
let tables: Int32Array | undefined

export function portableCrc32c(bytes: Uint8Array, previous = 0): number {
  const table = (tables ??= createTables())
  let crc = ~previous
  let at = 0
  for (; at + 4 <= bytes.length; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
    crc =
      table[768 + (crc & 255)]! ^
      table[512 + ((crc >>> 8) & 255)]! ^
      table[256 + ((crc >>> 16) & 255)]! ^
      table[crc >>> 24]!
  }
  for (; at < bytes.length; at++) crc = table[(crc ^ bytes[at]!) & 255]! ^ (crc >>> 8)
  return ~crc >>> 0
}

function createTables(): Int32Array {
  const table = new Int32Array(4 * 256)
  for (let index = 0; index < table.length; index++) {
    let crc = index < 256 ? index : table[index - 256]!
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (POLYNOMIAL & -(crc & 1))
    table[index] = crc
  }
  return table
}
