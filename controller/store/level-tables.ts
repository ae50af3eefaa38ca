// Verifies the checksums of LevelDB's table files before LevelDB opens them, because LevelDB does not verify them
// itself. A flipped bit would otherwise yield a wrong value, or abort the process with an unhelpful assertion failure.
//
// A table ends with a footer that points to the index and metaindex blocks, whose entries point to all other blocks.

import { ByteReader } from '../../src/lib/base/bytes.ts'
import type { Disk } from '../../src/lib/ports.ts'
import { crc32c } from '../../src/lib/records/crc32c.ts'

const FOOTER_BYTES = 48
const MAGIC = [0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb]
/** Each block is followed by its compression type and by a checksum that covers the block and the type. */
const KIND_BYTES = 1
const CRC_BYTES = 4
const PLAIN = 0

interface TableBlock {
  readonly bytes: Uint8Array
  readonly kind: number
}

/**
 * Renames the corrupt tables in `dir` to *.damaged, so that LevelDB fails to open if it needs one of them. A table that
 * was only partially written before a crash is never needed. Rejects with DiskError if the disk fails.
 */
export async function quarantineCorruptTables(disk: Disk, dir: string): Promise<void> {
  if (!(await disk.exists(dir))) return
  for (const name of await disk.list(dir)) {
    if (!name.endsWith('.ldb')) continue
    const path = `${dir}/${name}`
    if (!isIntact(await contentOf(disk, path))) await disk.rename(path, `${path}.damaged`)
  }
}

async function contentOf(disk: Disk, path: string): Promise<Uint8Array> {
  const file = await disk.open(path, { create: false })
  try {
    const bytes = new Uint8Array(file.size())
    return bytes.subarray(0, await file.read(bytes, 0))
  } finally {
    await file.close()
  }
}

function isIntact(table: Uint8Array): boolean {
  const end = table.length - MAGIC.length
  if (table.length < FOOTER_BYTES || MAGIC.some((byte, at) => table[end + at] !== byte)) return false
  const footer = new ByteReader(table, table.length - FOOTER_BYTES, end)
  return [nextBlock(table, footer), nextBlock(table, footer)].every(
    (index) => index !== undefined && (index.kind !== PLAIN || areBlocksIntact(table, index.bytes))
  )
}

/** Reads a block handle (offset and length) and returns the block, or undefined if the block is corrupt. */
function nextBlock(table: Uint8Array, handle: ByteReader): TableBlock | undefined {
  const offset = handle.uvarint()
  const reader = new ByteReader(table, offset, offset + handle.uvarint() + KIND_BYTES + CRC_BYTES)
  const covered = reader.bytes(reader.remaining - CRC_BYTES)
  const [a, b, c, d] = reader.bytes(CRC_BYTES)
  if (handle.fault !== undefined || reader.fault !== undefined) return undefined
  const stored = (a! | (b! << 8) | (c! << 16) | (d! << 24)) >>> 0
  return stored === masked(crc32c(covered))
    ? { bytes: covered.subarray(0, -KIND_BYTES), kind: covered.at(-1)! }
    : undefined
}

/** Converts a checksum to the form in which LevelDB stores it, by rotating the bits and adding a constant. */
function masked(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}

/** True if every block that the entries of `index` point to is intact. */
function areBlocksIntact(table: Uint8Array, index: Uint8Array): boolean {
  const [a, b, c, d] = index.subarray(-4)
  const restarts = (a! | (b! << 8) | (c! << 16) | (d! << 24)) >>> 0
  const entries = new ByteReader(index, 0, index.length - 4 * (restarts + 1))
  while (entries.remaining > 0) {
    entries.uvarint()
    const keyBytes = entries.uvarint()
    const handleBytes = entries.uvarint()
    entries.skip(keyBytes)
    if (nextBlock(table, new ByteReader(entries.bytes(handleBytes))) === undefined) return false
  }
  return entries.fault === undefined
}
