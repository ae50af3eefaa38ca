// Checksums of the unsynced writes to a file whose descriptor may be closed before the next fsync.
//
// If the kernel fails to write a page back, it marks the page as clean, and may drop it later. Only a descriptor that
// was open at the time is certain to get the error. The checksums reveal dropped pages, and writing the ranges again
// makes the remaining pages dirty, so that an fsync on the new descriptor covers them.

import { DiskError, type DiskFile } from '../../../src/lib/ports.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'

const RANGE_BYTES_MAX = 64 * 1024
/** Shared by all files, for synchronous use only. */
const scratch = new Uint8Array(RANGE_BYTES_MAX)

interface WrittenRange {
  readonly from: number
  to: number
  checksum: number
}

export class UnsyncedRanges {
  /** The ranges do not overlap. */
  #ranges: WrittenRange[] = []
  #needsRewrite = false

  get sizeBytes(): number {
    return this.#ranges.reduce((sum, { from, to }) => sum + to - from, 0)
  }

  /** The ranges that `prepareSync` will read and write again. */
  get toRewrite(): readonly Readonly<WrittenRange>[] {
    return this.#needsRewrite ? this.#ranges : []
  }

  /** Records a write. Any earlier writes to these positions must have been passed to `remove`. */
  add(bytes: Uint8Array, position: number): void {
    for (let at = 0; at < bytes.length;) {
      let last = this.#ranges.at(-1)
      if (last?.to !== position + at || last.to - last.from === RANGE_BYTES_MAX) {
        last = { from: position + at, to: position + at, checksum: 0 }
        this.#ranges.push(last)
      }
      const piece = bytes.subarray(at, at + RANGE_BYTES_MAX - (last.to - last.from))
      last.checksum = crc32c(piece, last.checksum)
      last.to += piece.length
      at += piece.length
    }
  }

  /** Forgets the bytes in [from, to), which are about to be overwritten or truncated. Throws DiskError. */
  remove(file: DiskFile, path: string, from: number, to: number): void {
    const overlaps = (range: WrittenRange) => range.from < to && from < range.to
    if (!this.#ranges.some(overlaps)) return
    this.#ranges = this.#ranges.flatMap((range) => {
      if (!overlaps(range)) return [range]
      const bytes = readVerified(file, path, range)
      const part = (start: number, end: number) =>
        start < end
          ? [{ from: start, to: end, checksum: crc32c(bytes.subarray(start - range.from, end - range.from)) }]
          : []
      // The earlier part comes last, so that `add` can extend it.
      return [...part(to, range.to), ...part(range.from, from)]
    })
  }

  descriptorClosed(): void {
    this.#needsRewrite = true
  }

  /** Ensures that an fsync on `file` covers all ranges. Throws DiskError, with EIO if a write has been lost. */
  prepareSync(file: DiskFile, path: string): void {
    if (!this.#needsRewrite) return
    for (const range of this.#ranges) file.writeNow([readVerified(file, path, range)], range.from)
  }
}

/** The result is valid until the next call. */
function readVerified(file: DiskFile, path: string, { checksum, from, to }: WrittenRange): Uint8Array {
  const bytes = scratch.subarray(0, to - from)
  if (file.readNow(bytes, from) === bytes.length && crc32c(bytes) === checksum) return bytes
  throw new DiskError('EIO', path, `${path}: the disk lost an unsynced write between positions ${from} and ${to}`)
}
