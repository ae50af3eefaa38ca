// Preallocation of .log files: a small append also writes zeros after its batch, which the next appends overwrite.
//
// A sync that does not change the length of a file writes only the file's own blocks. One that does also waits for a
// commit of the file system's journal, which all files of the disk share. With preallocation six busy logs get 1.4 to
// 1.7 times as many syncs (ext4, NVMe). A segment that gets no more appends drops its preallocation; after a crash it
// is still there.

const BLOCK_BYTES = 4096
const AHEAD_MAX_BYTES = 64 * 1024
/** Most bytes of preallocation after the last batch of a file. */
export const PREALLOCATION_BYTES_MAX = AHEAD_MAX_BYTES + BLOCK_BYTES
const zeros = new Uint8Array(PREALLOCATION_BYTES_MAX)

/**
 * The zeros to write after an append of `length` bytes at `end` in a file of `fileBytes`. Undefined when the append
 * fits into the file, or is so large that writing zeros would cost more than the journal. They double the size of the
 * log, by 64 KiB at most, and fill the last block. Do not write to them.
 */
export function preallocation(end: number, length: number, fileBytes: number): Uint8Array | undefined {
  const newEnd = end + length
  if (newEnd <= fileBytes || length >= AHEAD_MAX_BYTES) return undefined
  const last = Math.ceil((newEnd + Math.min(newEnd, AHEAD_MAX_BYTES)) / BLOCK_BYTES) * BLOCK_BYTES
  return zeros.subarray(0, last - newEnd)
}

/**
 * `rest` is what follows the last batch of a file of `fileBytes`: all of it, or its first `PREALLOCATION_BYTES_MAX` + 1
 * bytes.
 */
export function isPreallocation(rest: Uint8Array, fileBytes: number): boolean {
  return (
    rest.length <= PREALLOCATION_BYTES_MAX &&
    fileBytes % BLOCK_BYTES === 0 &&
    Buffer.compare(rest, zeros.subarray(0, rest.length)) === 0
  )
}
