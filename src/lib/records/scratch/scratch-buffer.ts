// The buffer into which the decoders in this folder decompress. Allocating and collecting a buffer for each batch costs
// about as much as decompressing it.
//
// These decoders never reject data. They return undefined for anything that is unusual, corrupt or too large, and the
// codec's library then decides. They must accept only what that library and Kafka's Java clients accept.

/** Only the pages that have been written use memory. */
export const SCRATCH_BYTES = 2 * 1024 * 1024
const COPY_STEP_BYTES = 16
/** Above this length, `copyWithin` is faster than a loop. */
const SHORT_COPY_BYTES_MAX = 128

export class ScratchBuffer {
  readonly bytes = new Uint8Array(SCRATCH_BYTES + COPY_STEP_BYTES)
  readonly view = new DataView(this.bytes.buffer)

  /**
   * Copies `length` bytes to a later position. If the ranges overlap, the bytes repeat, as in an LZ77 match. May also
   * overwrite up to 15 bytes after the target range.
   */
  copy(from: number, to: number, length: number): void {
    if (length > SHORT_COPY_BYTES_MAX || to - from < 4) return this.#repeat(from, to, to + length)
    const { view } = this
    for (let done = 0; done < length; done += COPY_STEP_BYTES) {
      const source = from + done
      const target = to + done
      view.setInt32(target, view.getInt32(source, true), true)
      view.setInt32(target + 4, view.getInt32(source + 4, true), true)
      view.setInt32(target + 8, view.getInt32(source + 8, true), true)
      view.setInt32(target + 12, view.getInt32(source + 12, true), true)
    }
  }

  #repeat(from: number, to: number, end: number): void {
    const { bytes } = this
    if (end - to <= SHORT_COPY_BYTES_MAX) for (let at = to; at < end; at++) bytes[at] = bytes[at - to + from]!
    else for (let at = to; at < end; at += at - from) bytes.copyWithin(at, from, Math.min(at, from + end - at))
  }
}

let scratch: ScratchBuffer | undefined

export function scratchBuffer(): ScratchBuffer {
  return (scratch ??= new ScratchBuffer())
}
