// One file of the in-memory disk. It stores its content in chunks and keeps an undo log of unsynced changes.

const CHUNK_BYTES = 64 * 1024
const FIRST_BYTES = 1024

/** The information needed to undo one change: the bytes that it overwrote or truncated, and the previous size. */
interface FileUndoEntry {
  readonly position: number
  /** The previous bytes starting at `position`. Empty for a pure append. */
  readonly bytes: Uint8Array
  readonly oldSize: number
}

export class MemoryFile {
  /** The file's content, in chunks of CHUNK_BYTES. A small file has a single shorter chunk, which grows as needed. */
  readonly #chunks: Uint8Array[] = []
  #size = 0
  #undo: FileUndoEntry[] = []
  /**
   * The number of changes that have become durable since the file was created. It can be compared with the result of
   * `mark`.
   */
  #durableChanges = 0
  #lastMark = 0

  get size(): number {
    return this.#size
  }
  /** True if the whole content and the file size would survive a power loss. */
  get isDurable(): boolean {
    return this.#undo.length === 0
  }

  /** Returns the number of bytes read, which is less than `into.length` only at the end of the file. */
  read(into: Uint8Array, position: number): number {
    const length = Math.max(0, Math.min(into.length, this.#size - position))
    for (let done = 0; done < length;) {
      const at = (position + done) % CHUNK_BYTES
      const chunk = this.#chunks[Math.floor((position + done) / CHUNK_BYTES)]!
      const part = chunk.subarray(at, at + length - done)
      into.set(part, done)
      done += part.length
    }
    return length
  }

  /** Copies `bytes` to `position`. Any gap before `position` is filled with zeros. */
  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return
    this.#saveUndo(position, position + bytes.length)
    this.#put(bytes, position)
  }

  /** Shortens the file, or extends it with zeros. */
  truncate(size: number): void {
    if (size === this.#size) return
    this.#saveUndo(size, this.#size)
    this.#resize(size)
  }

  /**
   * Returns a number that identifies the current content. Pass the number to `markDurable` to make that content
   * durable.
   */
  mark(): number {
    this.#lastMark = this.#durableChanges + this.#undo.length
    return this.#lastMark
  }

  markDurable(mark: number): void {
    const changes = mark - this.#durableChanges
    if (changes <= 0) return
    this.#undo.splice(0, changes)
    this.#durableChanges = mark
  }

  /** Reverts the file to its last durable state. */
  losePower(): void {
    for (const { position, bytes, oldSize } of this.#undo.toReversed()) {
      this.#put(bytes, position)
      this.#resize(oldSize)
    }
    this.#undo = []
    this.#lastMark = this.#durableChanges
  }

  copy(): Uint8Array {
    const bytes = new Uint8Array(this.#size)
    this.read(bytes, 0)
    return bytes
  }

  /**
   * Saves an undo entry before the range [from, to) is changed. An append needs no entry if one has already been saved
   * since the last call to `mark`. Applying that earlier entry restores the file size, which also undoes the append.
   */
  #saveUndo(from: number, to: number): void {
    const kept = Math.max(0, Math.min(to, this.#size) - from)
    if (kept === 0 && this.#durableChanges + this.#undo.length > this.#lastMark) return
    const bytes = new Uint8Array(kept)
    this.read(bytes, from)
    this.#undo.push({ position: from, bytes, oldSize: this.#size })
  }

  #put(bytes: Uint8Array, position: number): void {
    if (position + bytes.length > this.#size) this.#resize(position + bytes.length)
    for (let done = 0; done < bytes.length;) {
      const at = (position + done) % CHUNK_BYTES
      const chunk = this.#chunks[Math.floor((position + done) / CHUNK_BYTES)]!
      const part = bytes.subarray(done, done + chunk.length - at)
      chunk.set(part, at)
      done += part.length
    }
  }

  /** Changes the file size, and keeps the invariant that all bytes past the end of the file are zero. */
  #resize(size: number): void {
    if (size > this.#size) this.#reserve(size)
    else {
      this.#chunks.length = Math.min(this.#chunks.length, Math.ceil(size / CHUNK_BYTES))
      if (size % CHUNK_BYTES !== 0) this.#chunks.at(-1)?.fill(0, size % CHUNK_BYTES)
    }
    this.#size = size
  }

  #reserve(size: number): void {
    const first = this.#chunks[0]
    const required = Math.min(CHUNK_BYTES, size)
    if (first === undefined || first.length < required) {
      const grown = new Uint8Array(Math.max(FIRST_BYTES, 2 ** Math.ceil(Math.log2(required))))
      if (first !== undefined) grown.set(first)
      this.#chunks[0] = grown
    }
    while (this.#chunks.length * CHUNK_BYTES < size) this.#chunks.push(new Uint8Array(CHUNK_BYTES))
  }
}
