// Keeps the committed records of a log readable as they are now, while a backup uploads them.

import type { Hold } from './cleanup/hold.ts'
import type { LogCleanup } from './cleanup/log-cleanup.ts'
import type { LogCore } from './log-core.ts'
import type { SegmentRead } from './segment/segment-reader.ts'

export class LogPin {
  /** Later records may be missing from the backup, so compaction must not let them replace earlier ones. */
  readonly #compactionEnd: number
  /** The segments from this offset on stay on disk even if the log start passes them, unless the disk is full. */
  keptOffset: number
  readonly #core: LogCore
  readonly release: () => void

  constructor(core: LogCore, cleanup: LogCleanup) {
    this.#core = core
    this.#compactionEnd = core.lastStableOffset
    this.keptOffset = core.logStartOffset
    this.release = cleanup.add(this)
  }

  get holds(): readonly Hold[] {
    const unchanged: Hold = { kind: 'backup', name: '', offset: this.#compactionEnd, blocks: ['compaction'] }
    if (this.keptOffset === Infinity) return [unchanged]
    return [unchanged, { kind: 'backup', name: '', offset: this.keptOffset, blocks: ['files'], yields: true }]
  }

  /** The first offset that `read` can return. */
  get firstOffset(): number {
    return this.#core.segments.all[0]!.baseOffset
  }

  /** Like `PartitionLog.read` from the files, with a borrowed buffer. The result is empty before `firstOffset`. */
  async read(offset: number, endOffset: number, maxBytes: number): Promise<SegmentRead> {
    if (offset < this.firstOffset) return { bytes: new Uint8Array(0), nextOffset: offset }
    return await this.#core.reader.read({
      offset,
      endOffset,
      maxBytes,
      atLeastOneBatch: true,
      borrows: true,
      skipsCache: true
    })
  }
}
