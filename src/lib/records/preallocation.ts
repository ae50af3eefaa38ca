// Preallocates space in .log files. A small append also writes zeros after its batch, which later appends overwrite.
//
// An fsync that does not change the file size writes only the file's own blocks. An fsync that does change it must also
// wait for a commit of the file system journal, which all files on the disk share. With preallocation, six busy logs
// achieve 1.4 to 1.7 times as many fsyncs (ext4, NVMe). The preallocated space is removed when a segment is sealed, but
// remains after a crash.

const BLOCK_BYTES = 4096
const AHEAD_MAX_BYTES = 64 * 1024
/** The maximum number of preallocated bytes after the last batch of a file. */
export const PREALLOCATION_BYTES_MAX = AHEAD_MAX_BYTES + BLOCK_BYTES
const zeros = new Uint8Array(PREALLOCATION_BYTES_MAX)

/**
 * Returns the zeros to write after an append of `length` bytes at offset `end`. `fileBytes` is the current file size.
 * The number of zeros equals the size of the data in the file, but is capped at 64 KiB. It is then rounded up so that
 * the file ends at a block boundary. The returned buffer is shared and must not be modified.
 *
 * Returns undefined if the append does not grow the file. Also returns undefined for a large append, where writing
 * zeros would cost more than the file system journal commit that they avoid.
 */
export function preallocation(end: number, length: number, fileBytes: number): Uint8Array | undefined {
  const newEnd = end + length
  if (newEnd <= fileBytes || length >= AHEAD_MAX_BYTES) return undefined
  const last = Math.ceil((newEnd + Math.min(newEnd, AHEAD_MAX_BYTES)) / BLOCK_BYTES) * BLOCK_BYTES
  return zeros.subarray(0, last - newEnd)
}

/**
 * Returns true if the bytes after the last batch of a file are preallocated space. `fileBytes` is the size of the file.
 * `rest` holds the trailing bytes, and may be cut off after `PREALLOCATION_BYTES_MAX` + 1 bytes.
 */
export function isPreallocation(rest: Uint8Array, fileBytes: number): boolean {
  return (
    rest.length <= PREALLOCATION_BYTES_MAX &&
    fileBytes % BLOCK_BYTES === 0 &&
    Buffer.compare(rest, zeros.subarray(0, rest.length)) === 0
  )
}
