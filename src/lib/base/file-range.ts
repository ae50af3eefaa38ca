// The parts of a response: bytes in memory, and ranges of files that a connection sends without copying them.

export interface FilePosition {
  /** See `FilePages.handle`. */
  readonly handle: unknown
  readonly position: number
}

/** A range holds neither a descriptor nor a buffer, so it needs no release and keeps no deleted file alive. */
export interface FileRange {
  readonly length: number
  /**
   * Returns the place of `length` bytes at index `from` of the range, which is valid until the caller yields. Returns
   * undefined if they can no longer be sent from the page cache, in which case the caller uses `read`.
   */
  locate(from: number, length: number): FilePosition | undefined
  /** Reads and verifies the whole range. Resolves with undefined if it was truncated, deleted or corrupted. */
  read(): Promise<Uint8Array | undefined>
  /** Reports bytes that were sent without a copy. */
  countSent(bytes: number): void
}

export type ResponsePart = Uint8Array | FileRange

export function isInMemory(part: ResponsePart): part is Uint8Array {
  return ArrayBuffer.isView(part)
}
