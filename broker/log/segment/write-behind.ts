// The write-behind buffers of a broker's segment files. A file collects small appends in one such buffer, and writes
// them with a single system call. The number of buffers is limited, and a file that gets none writes immediately.

import { forEachYielding } from '../../../src/lib/base/async.ts'
import { DiskError, type Timers } from '../../../src/lib/ports.ts'

/**
 * The size of a file's buffer depends on the append that starts it. An append that is too large for both is written
 * immediately, because copying it costs as much as the system call saves.
 */
const BUFFER_SIZES = [
  { appendBytesMax: 8 * 1024, bytes: 16 * 1024, countMax: 1024 },
  { appendBytesMax: 32 * 1024, bytes: 128 * 1024, countMax: 128 }
]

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
  readonly #pools = BUFFER_SIZES.map((size) => ({ ...size, taken: 0, idle: [] as Uint8Array[] }))

  /** Returns a buffer for an append to `file`, or undefined if no suitable one is available. */
  take(file: BufferedFile, appendBytes: number): Uint8Array | undefined {
    const pool = this.#pools.find(({ appendBytesMax }) => appendBytes <= appendBytesMax)
    if (pool === undefined || pool.taken >= pool.countMax) return undefined
    pool.taken++
    this.#holders.add(file)
    return pool.idle.pop() ?? Buffer.allocUnsafeSlow(pool.bytes)
  }

  give(file: BufferedFile, buffer: Uint8Array): void {
    this.#holders.delete(file)
    const pool = this.#pools.find(({ bytes }) => bytes === buffer.length)!
    pool.taken--
    pool.idle.push(buffer)
  }

  /** Returns the buffered bytes of the file at `path`. The simulator's checkers use this. */
  peek(path: string): BufferedWrite | undefined {
    for (const file of this.#holders) if (file.path === path) return file.buffered
    return undefined
  }

  /** Writes all buffers to their files. Frees the idle buffers of any size that no file was using. */
  async writeOutAll(timers: Timers): Promise<void> {
    for (const pool of this.#pools) if (pool.taken === 0) pool.idle = []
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
