// Copies the live entries of the journal back into their segment files, and syncs those files. An entry holds bytes
// that the file once had at that position, so a replay can be interrupted and repeated.

import { forEachYielding, noop } from '../../../src/lib/base/async.ts'
import { DiskError, type Disk, type Timers } from '../../../src/lib/ports.ts'
import { JOURNAL_FILES, LOG_SUFFIX, offsetFileName } from '../../../src/lib/storage/file-names.ts'
import { BLOCK_BYTES, type JournalEntry, type JournalState } from '../../../src/lib/storage/journal-format.ts'
import { scanFrames, type FrameHandler } from '../../../src/lib/storage/journal-scan.ts'
import { unlessMissing } from '../../../src/lib/storage/small-file.ts'
import { tryRead } from '../../../src/lib/storage/unreadable-file.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { PooledFile } from '../segment/pooled-file.ts'

const SYNC_CONCURRENCY = 16

export interface ReplayDependencies {
  readonly dir: string
  readonly disk: Disk
  readonly files: FilePool
  readonly timers: Timers
  logDirOf(name: string): string
}

export interface ReplayScope {
  /** The directory names of the logs to replay, or undefined for all. These logs must not be in use. */
  readonly names: ReadonlySet<string> | undefined
  /** Frames with this or a higher sequence number are ignored, because they may be written during the replay. */
  readonly endSequence: number
}

export interface ReplayResult {
  /** The logs that have live entries, keyed by directory name. The value is the error if the log's replay failed. */
  readonly logs: ReadonlyMap<string, DiskError | undefined>
  /** The number of valid live frames, and the sequence number after the last of them. */
  readonly frames: number
  readonly endSequence: number
  readonly replayedBytes: number
  /** Set if a part of the journal was unreadable. */
  readonly readError: DiskError | undefined
}

/** Skips invalid and unreadable frames. Rejects with DiskError. */
export async function replayJournal(
  deps: ReplayDependencies,
  state: JournalState,
  scope: ReplayScope
): Promise<ReplayResult> {
  const logs = new Map<string, LogReplay>()
  let frames = 0
  let endSequence = state.firstSequence
  let replayedBytes = 0
  let readError: DiskError | undefined
  const replayFrame = (sequence: number, entries: readonly JournalEntry[]) => {
    if (sequence >= scope.endSequence) return
    const followsInvalidFrame = sequence > state.firstSequence + frames
    frames++
    endSequence = Math.max(endSequence, sequence + 1)
    for (const entry of entries) {
      if (sequence < (state.fences.get(entry.name) ?? 0) || scope.names?.has(entry.name) === false) continue
      if (!logs.has(entry.name)) logs.set(entry.name, new LogReplay(deps))
      logs.get(entry.name)!.write(entry, followsInvalidFrame)
      replayedBytes += entry.bytes.length
    }
  }
  try {
    for (const index of [state.firstFile, 1 - state.firstFile]) {
      const path = `${deps.dir}/${JOURNAL_FILES[index]!}`
      readError = (await readFrames(deps.disk, path, state, replayFrame)) ?? readError
    }
    await forEachYielding(deps.timers, [...logs.values()], SYNC_CONCURRENCY, (log) => log.sync())
  } finally {
    for (const log of logs.values()) await log.close()
  }
  const errors = new Map(Array.from(logs, ([name, { error }]) => [name, error]))
  return { logs: errors, frames, endSequence, replayedBytes, readError }
}

/** Scans a journal file, unless it is missing. Resolves with the error if any of it is unreadable. */
async function readFrames(
  disk: Disk,
  path: string,
  state: JournalState,
  each: FrameHandler
): Promise<DiskError | undefined> {
  const file = await tryRead(() => Promise.resolve(unlessMissing(() => disk.openNow(path))))
  if (file === undefined || file instanceof DiskError) return file
  let error: DiskError | undefined
  const read = async (into: Uint8Array, position: number): Promise<number> => {
    const result = await tryRead(() => file.read(into, position))
    if (!(result instanceof DiskError)) return result
    const length = Math.min(into.length, file.size() - position)
    if (length <= BLOCK_BYTES) {
      error = result
      into.fill(0)
    } else {
      for (let at = 0; at < length; at += BLOCK_BYTES) await read(into.subarray(at, at + BLOCK_BYTES), position + at)
    }
    return length
  }
  try {
    await scanFrames({ size: () => file.size(), read }, state, each)
  } finally {
    await file.close()
  }
  return error
}

/** Writes the entries of one log. After the first error, it writes nothing more. */
class LogReplay {
  readonly #deps: ReplayDependencies
  /** The segment files, keyed by base offset. The value is undefined if the file no longer exists. */
  readonly #segments = new Map<number, PooledFile | undefined>()
  error: DiskError | undefined

  constructor(deps: ReplayDependencies) {
    this.#deps = deps
  }

  /**
   * An entry beyond the end of its file is written only if an invalid frame explains the gap. Otherwise the disk has
   * lost the end of the file. The log then stays short, so that recovery reports the loss instead of a corrupt range.
   */
  write({ baseOffset, bytes, name, position }: JournalEntry, mayLeaveGap: boolean): void {
    if (this.error !== undefined) return
    try {
      if (!this.#segments.has(baseOffset)) {
        // A missing file was deleted by retention or with its partition. If it was lost, log recovery reports that.
        const path = `${this.#deps.logDirOf(name)}/${offsetFileName(baseOffset, LOG_SUFFIX)}`
        this.#segments.set(
          baseOffset,
          unlessMissing(() => this.#deps.files.open(path))
        )
      }
      const file = this.#segments.get(baseOffset)
      if (file !== undefined && (mayLeaveGap || position <= file.size())) file.writeBehind(bytes, position)
    } catch (error) {
      this.#fail(error)
    }
  }

  async sync(): Promise<void> {
    try {
      for (const file of this.#segments.values()) if (this.error === undefined) await file?.sync()
    } catch (error) {
      this.#fail(error)
    }
  }

  async close(): Promise<void> {
    for (const file of this.#segments.values()) await file?.close().catch(noop)
  }

  #fail(error: unknown): void {
    if (!(error instanceof DiskError)) throw error
    this.error = error
  }
}
