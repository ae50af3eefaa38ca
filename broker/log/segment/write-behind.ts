// The write-behind buffers of a broker's segment files. A file collects small appends in one such buffer, and writes
// them with a single system call. The number of buffers is limited, and a file that gets none writes immediately.

import { forEachYielding } from '../../../src/base/async.ts'
import { DiskError, type Timers } from '../../../src/ports.ts'

export const WRITE_BEHIND_BYTES = 16 * 1024
/** A larger append is written immediately, because copying it costs as much as the system call saves. */
export const WRITE_BEHIND_APPEND_BYTES_MAX = WRITE_BEHIND_BYTES / 2
const BUFFERS_MAX = 1024

/** Bytes that belong in a file at `position`, but have not been written yet. */
export interface BufferedWrite {
  readonly position: number
  readonly bytes: Uint8Array
}

interface BufferedFile {
  readonly path: string
  readonly buffered: BufferedWrite | undefined
  /** Writes the buffer to the file and returns it to the pool. Throws DiskError. */
  writeOut(): void
}

export class WriteBehindBuffers {
  readonly #holders = new Set<BufferedFile>()
  #idle: Uint8Array[] = []

  /** Returns a buffer for `file`, or undefined if all buffers are in use. */
  take(file: BufferedFile): Uint8Array | undefined {
    if (this.#holders.size >= BUFFERS_MAX) return undefined
    this.#holders.add(file)
    return this.#idle.pop() ?? Buffer.allocUnsafeSlow(WRITE_BEHIND_BYTES)
  }

  give(file: BufferedFile, buffer: Uint8Array): void {
    this.#holders.delete(file)
    this.#idle.push(buffer)
  }

  /** Returns the buffered bytes of the file at `path`. The simulator's checkers use this. */
  peek(path: string): BufferedWrite | undefined {
    for (const file of this.#holders) if (file.path === path) return file.buffered
    return undefined
  }

  /** Writes all buffers to their files. If no file had a buffer, frees the idle ones. */
  async writeOutAll(timers: Timers): Promise<void> {
    if (this.#holders.size === 0) this.#idle = []
    await forEachYielding(timers, [...this.#holders], 1, (file) => {
      try {
        file.writeOut()
      } catch (error) {
        // The file keeps its buffer. Its owner gets the error from the next write or sync, unless it was temporary.
        if (!(error instanceof DiskError)) throw error
      }
    })
  }
}
