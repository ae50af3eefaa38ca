// A broker's write-ahead journal. One write makes the appends of many logs durable. Their segment files are synced
// later, at a checkpoint, and after a crash a replay rewrites what the files have lost.
//
// Invariants (see "The journal" in docs/internals/partition-log.md):
//   J1  An entry counts as flushed only when its frame is durable.
//   J2  An entry stays live until its segment file is synced, by the log or by a replay.
//   J3  A log is truncated, rewritten, recovered or created only after its earlier entries are durably obsolete.
//   J4  An entry refers to the active segment, whose name and all earlier bytes of the log are durable.
//   J5  After an error, the journal takes no entries until it has been emptied and deleted.
//
// While the journal is absent, full or stopped, each log syncs its own segment files.

import { assert } from '../../../src/lib/base/assert.ts'
import { SerialQueue } from '../../../src/lib/base/async.ts'
import { DiskError, isOutOfSpace, type Clock, type Logger, type Metrics, type Random } from '../../../src/lib/ports.ts'
import { JOURNAL_FILES, JOURNAL_STATE_FILES, TEMPORARY_SUFFIX } from '../../../src/lib/storage/file-names.ts'
import type { JournalState } from '../../../src/lib/storage/journal-format.ts'
import { tryRead } from '../../../src/lib/storage/unreadable-file.ts'
import type { FreeSpace } from '../directory/free-space.ts'
import { fileBytes } from '../quarantine/file-copy.ts'
import type { Quarantine } from '../quarantine/quarantine.ts'
import { replayJournal, type ReplayDependencies, type ReplayResult, type ReplayScope } from './journal-replay.ts'
import { readJournalState } from './journal-state.ts'
import { JournalWriter, type JournalWriterDependencies, type SegmentRange } from './journal-writer.ts'
import { LiveEntries, needsSync, type JournaledLog, type LiveLog, type StateLocation } from './live-entries.ts'
import { runPacedSyncs } from './paced-syncs.ts'

/** The longest time between checkpoints, and the time before a failed checkpoint or journal is tried again. */
const CHECKPOINT_INTERVAL_MS = 30_000
/**
 * A checkpoint costs one fsync for each log. It is due after this many journal bytes for each log, so that a broker
 * with few busy logs keeps a small journal.
 */
const CHECKPOINT_BYTES_PER_LOG = 512 * 1024
const CHECKPOINT_BYTES_MIN = 4 * 1024 * 1024
/** A checkpoint starts before the current file is full, so that the writer never waits for the other file. */
const CHECKPOINT_FILL_MAX = 7 / 8
/** A checkpoint should have synced its logs when the current file is this full. */
const CHECKPOINT_DEADLINE_FILL = 3 / 4
/** A replay reads the whole journal. After a failed one, the next waits for this multiple of its duration. */
const REPLAY_PAUSE_FACTOR = 4
/** The files that can outlast the state file. */
const LEFTOVER_FILES = [...JOURNAL_FILES, ...JOURNAL_STATE_FILES.map((name) => name + TEMPORARY_SUFFIX)]
/** A replay gives up unreadable frames only after this long, because the error may be temporary. */
const UNREADABLE_MS_MAX = 10_000

export interface JournalDependencies extends ReplayDependencies, JournalWriterDependencies, StateLocation {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly space: Pick<FreeSpace, 'spareBytes' | 'recordWrite' | 'isFull' | 'hasSpaceForMoves'>
  readonly quarantine: Pick<Quarantine, 'keep'>
  /**
   * Returns true if the files of a deleted journal are replaced with empty ones. A copy of the data directory then
   * overwrites the frames in an earlier copy, which a replay would write over newer batches.
   */
  keepsEmptyFiles(): boolean
  /** Stores that the logs `names`, or by default all logs, may have lost entries. Rejects with DiskError. */
  markUncertain(reason: string, names?: Iterable<string>): Promise<void>
}

export class Journal {
  readonly #deps: JournalDependencies
  /** Serializes the creation, checkpoints, replays and deletion of the journal. */
  readonly #maintenance = new SerialQueue()
  #isMaintenanceQueued = false
  /** True until the journal of the previous process has been replayed. */
  #needsRecovery: boolean
  /** Defined while the journal exists. */
  #live: LiveEntries | undefined
  /** Defined while the journal takes entries. */
  #writer: JournalWriter | undefined
  #writerClosed: Promise<void> = Promise.resolve()
  #nextSequence = 0
  /** The first sequence number in the current file. Undefined if the other file has no live frames. */
  #switchSequence: number | undefined
  #nextMaintenanceMs = 0
  #nextReplayMs = 0
  #isEnabled = false
  /** The monotonic time since which every replay has met a read error. */
  #unreadableSinceMs: number | undefined

  /** `names` is the listing of the data directory. */
  constructor(deps: JournalDependencies, names: ReadonlySet<string>) {
    this.#deps = deps
    this.#needsRecovery = [...JOURNAL_STATE_FILES, ...LEFTOVER_FILES].some((name) => names.has(name))
  }

  /** Allows the journal to be created. Call it once the cluster can no longer be rolled back to release 0.2. */
  enable(): void {
    this.#isEnabled = this.#deps.bytesMax > 0
  }

  /** Call it when `isDuplicated` has changed. Rejects with DiskError. */
  async saveState(): Promise<void> {
    if (this.#live === undefined || !this.isActive) return
    this.#live.invalidate()
    await this.#save(this.#live)
  }

  // ---- write ----------------------------------------------------------------------------------------------

  /** True while the journal takes entries. */
  get isActive(): boolean {
    return this.#writer !== undefined
  }

  /** Creates the journal in the background if it is enabled and absent. An idle broker therefore has none. */
  start(): void {
    const isWanted = this.#isEnabled && !this.#needsRecovery && this.#live === undefined
    if (isWanted && this.#isTime && this.#deps.space.hasSpaceForMoves) this.#maintain(() => this.#create())
  }

  /** Returns true if the next frame has room for `length` more bytes of the log `name`. */
  fits(name: string, length: number): boolean {
    return this.#writer?.fits(name, length) === true
  }

  /** Adds an entry that `fits` to the next frame. Call `commit` in the same tick. Throws DiskError. */
  add(log: JournaledLog, range: SegmentRange): void {
    this.#writer!.add(range)
    this.#live!.add(range.name, log, this.#nextSequence)
  }

  /** Writes the next frame. Resolves with true once it is durable, or with false on an error. Calls must not overlap. */
  async commit(): Promise<boolean> {
    const { metrics } = this.#deps
    const writer = this.#writer!
    const { position } = writer
    const written = writer.write(this.#live!.state.id, this.#nextSequence++)
    metrics.count('weir_journal_writes_total')
    metrics.count('weir_journal_written_bytes_total', writer.position - position)
    if (this.#isFileDue) this.#maintain(() => this.#checkpoint())
    try {
      await written
      return true
    } catch (error) {
      this.#fail(error)
      return false
    }
  }

  async #create(): Promise<void> {
    const { logger, random } = this.#deps
    this.#postponeMaintenance()
    const state = { id: random.id(), firstSequence: this.#nextSequence, firstFile: 0, fences: new Map() }
    const live = (this.#live = new LiveEntries(this.#deps, state, false))
    const writer = await JournalWriter.create(this.#deps)
    try {
      // A state file whose journal files are missing is a sign of a disk fault.
      await this.#deps.disk.syncDir(this.#deps.dir)
      await live.save()
      if (this.#isEnabled) this.#writer = writer
    } finally {
      if (this.#writer === undefined) await writer.close(false)
    }
    logger.debug('created the journal', { directIo: writer.isDirect })
  }

  /** Stops taking entries. The next checkpoint deletes the journal. */
  #stop(): void {
    // On a full disk, the logs may need the space of the obsolete file before the rest of the journal can be deleted.
    if (this.#writer !== undefined) this.#writerClosed = this.#writer.close(this.#switchSequence === undefined)
    this.#writer = undefined
  }

  #fail(error: unknown): void {
    if (!(error instanceof DiskError)) throw error
    this.#deps.metrics.count('weir_journal_errors_total')
    this.#deps.logger.error('journal I/O failed, syncing each log separately until the journal is re-created', {
      code: error.code,
      path: error.path,
      reason: error.message
    })
    if (this.isActive) this.#nextMaintenanceMs = 0
    this.#stop()
  }

  // ---- checkpoints ----------------------------------------------------------------------------------------

  /** Starts a checkpoint if one is due. Call it about once per second. */
  tick(): void {
    const { metrics, space } = this.#deps
    if (this.#writer !== undefined) metrics.gauge('weir_journal_size_bytes', this.#writer.sizeBytes)
    if (this.isActive && space.isFull) {
      // Give the journal's disk space back.
      this.#stop()
      this.#nextMaintenanceMs = 0
    }
    const isEmpty = this.#live === undefined || (this.isActive && this.#live.logs.size === 0)
    if (!isEmpty && (this.#isTime || this.#isFileDue)) this.#maintain(() => this.#checkpoint())
  }

  get #isTime(): boolean {
    return this.#deps.clock.monotonicMs() >= this.#nextMaintenanceMs
  }
  get #isFileDue(): boolean {
    if (this.#writer === undefined || this.#switchSequence !== undefined) return false
    const { fileBytesMax, position } = this.#writer
    const amortized = Math.max(CHECKPOINT_BYTES_MIN, this.#live!.logs.size * CHECKPOINT_BYTES_PER_LOG)
    return position > 0 && position >= Math.min(amortized, fileBytesMax * CHECKPOINT_FILL_MAX)
  }

  #postponeMaintenance(): void {
    this.#nextMaintenanceMs = this.#deps.clock.monotonicMs() + CHECKPOINT_INTERVAL_MS
  }

  /** Runs `act` in the background, unless another such task is pending. */
  #maintain(act: () => Promise<void>): void {
    if (this.#isMaintenanceQueued) return
    this.#isMaintenanceQueued = true
    void this.#maintenance
      .run(act)
      .catch((error: unknown) => {
        this.#fail(error)
      })
      .finally(() => {
        this.#isMaintenanceQueued = false
        if (this.#isFileDue) this.#maintain(() => this.#checkpoint())
      })
  }

  /** Syncs the logs that have entries in the older file and recycles it. A stopped journal is deleted instead. */
  async #checkpoint(): Promise<void> {
    const live = this.#live
    const writer = this.#writer
    this.#postponeMaintenance()
    if (live === undefined) return
    if (writer === undefined) return this.#drain(live)
    if (this.#switchSequence === undefined) {
      writer.switchFile()
      this.#switchSequence = this.#nextSequence
    }
    if (!(await this.#sync(live, [...live.logs.values()], this.#switchSequence))) return
    live.advance(this.#switchSequence, writer.file)
    await live.save()
    this.#switchSequence = undefined
    this.#deps.metrics.count('weir_journal_checkpoints_total')
    await this.#checkFiles()
  }

  /** Writes to a deleted file succeed, but no replay would find them. */
  async #checkFiles(): Promise<void> {
    const { dir, disk } = this.#deps
    for (const name of JOURNAL_FILES) {
      const path = `${dir}/${name}`
      if (!(await disk.exists(path)) && this.isActive) throw new DiskError('ENOENT', path, `${path} was deleted`)
    }
  }

  /** Syncs all logs and, if that succeeds, deletes the stopped journal. */
  async #drain(live: LiveEntries): Promise<void> {
    await this.#writerClosed
    if (!(await this.#sync(live, [...live.logs.values()]))) return
    assert(!this.isActive, 'a journal that takes entries must not be deleted')
    await live.remove()
    this.#live = undefined
    this.#switchSequence = undefined
    await this.#removeFiles()
  }

  async #removeFiles(): Promise<void> {
    const { dir, disk, metrics } = this.#deps
    for (const name of LEFTOVER_FILES) await disk.remove(`${dir}/${name}`)
    metrics.gauge('weir_journal_size_bytes', 0)
    if (!this.#deps.keepsEmptyFiles()) return
    try {
      for (const name of JOURNAL_FILES) await disk.createNow(`${dir}/${name}`).close()
      await disk.syncDir(dir)
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
    }
  }

  /**
   * Makes the entries that `logs` have in frames before `sequence` durable in their segment files. A log that is
   * offline or closed is replayed. Resolves with false if that fails for any log.
   */
  async #sync(live: LiveEntries, logs: readonly LiveLog[], sequence = Infinity): Promise<boolean> {
    const unsynced = () => logs.filter((log) => needsSync(log, sequence))
    const dueFraction = () => (this.#writer?.fill ?? 0) / CHECKPOINT_DEADLINE_FILL
    await runPacedSyncs(this.#deps.timers, unsynced(), dueFraction, (log) => this.#syncLog(log))
    const failed = unsynced()
    const isPaused = this.#deps.clock.monotonicMs() < this.#nextReplayMs
    if (failed.some(({ error }) => error === undefined || !isPaused)) await this.#replayLogs(live, failed)
    return unsynced().length === 0
  }

  async #syncLog(live: LiveLog): Promise<void> {
    const sequence = this.#nextSequence
    if (await live.log?.syncSegments()) live.syncedBefore = Math.max(live.syncedBefore, sequence)
  }

  // ---- changes to a log -----------------------------------------------------------------------------------

  /**
   * Must resolve before an open log removes or replaces bytes of its segment files. `sync` must make the files durable
   * or reject. Rejects with DiskError.
   */
  async release(name: string, sync: () => Promise<void>): Promise<void> {
    const live = this.#live
    const log = live?.logs.get(name)
    if (live === undefined || log === undefined) return
    // The log may add entries while it is being synced. Those must stay live.
    const sequence = this.#nextSequence
    await sync()
    log.syncedBefore = Math.max(log.syncedBefore, sequence)
    live.fence(log)
    await this.#save(live)
  }

  async #save(live: LiveEntries): Promise<void> {
    try {
      await live.save()
    } catch (error) {
      this.#fail(error)
      throw error
    }
  }

  /** Syncs the segment files of a log that is about to be closed for good, so that its entries need no replay. */
  async syncLog(name: string): Promise<void> {
    const log = this.#live?.logs.get(name)
    if (log !== undefined && needsSync(log)) await this.#syncLog(log)
  }

  /**
   * Must resolve before the log `name` is loaded or created. Any earlier instance of it must be closed. Replays the
   * log's entries if necessary, and makes them obsolete. Rejects with DiskError.
   */
  async settle(name: string): Promise<void> {
    if (this.#live?.logs.has(name) !== true) return
    await this.#maintenance.run(async () => {
      const live = this.#live
      const log = live?.logs.get(name)
      if (live === undefined || log === undefined) return
      const closed = [...live.logs.values()].filter((other) => other.log?.isOpen !== true)
      // One replay serves all logs that need it, and one write of the state file serves all that are settled.
      await (this.isActive ? this.#sync(live, closed) : this.#drain(live))
      if (needsSync(log)) throw log.error!
      if (this.#live === undefined) return
      for (const other of closed) live.fence(other)
      await this.#save(live)
      // This log may have been the one that held up a checkpoint.
      if (this.#switchSequence !== undefined) this.#nextMaintenanceMs = 0
    })
  }

  // ---- replay ---------------------------------------------------------------------------------------------

  /**
   * Replays the journal of the previous process. Must resolve before any log is touched. A clean shutdown leaves no
   * journal, so if `wasShutdownClean`, the disk has brought back an old one. Rejects with DiskError.
   */
  async recover(wasShutdownClean: boolean): Promise<void> {
    if (!this.#needsRecovery) return
    await this.#maintenance.run(async () => {
      if (this.#needsRecovery && (await this.#isEmpty())) this.#needsRecovery = false
      if (!this.#needsRecovery) return
      const stored = wasShutdownClean ? undefined : await readJournalState(this.#deps, this.#deps.isDuplicated())
      const state = stored?.state ?? { id: this.#deps.random.id(), firstSequence: 0, firstFile: 0, fences: new Map() }
      const live = new LiveEntries(this.#deps, state, true)
      const { endSequence, logs } = await this.#replay(
        state,
        { names: undefined, endSequence: Infinity },
        stored?.problem
      )
      for (const [name, error] of logs) {
        const log = live.add(name, undefined, state.firstSequence)
        log.lastSequence = endSequence - 1
        this.#replayed(log, error)
      }
      this.#nextSequence = endSequence
      this.#live = live
      this.#needsRecovery = false
      await this.#drain(live)
    })
  }

  /** See `keepsEmptyFiles`. */
  async #isEmpty(): Promise<boolean> {
    const { dir, disk } = this.#deps
    if (!this.#deps.keepsEmptyFiles()) return false
    for (const name of JOURNAL_STATE_FILES.flatMap((one) => [one, one + TEMPORARY_SUFFIX])) {
      if (await disk.exists(`${dir}/${name}`)) return false
    }
    for (const name of JOURNAL_FILES) if ((await tryRead(() => fileBytes(disk, `${dir}/${name}`))) !== 0) return false
    return true
  }

  /** Replays logs that are not open, and notes the outcome in each. Rejects with DiskError if the journal is unreadable. */
  async #replayLogs(live: LiveEntries, logs: readonly LiveLog[]): Promise<void> {
    assert(!logs.some(({ log }) => log?.isOpen), 'an open log must not be replayed')
    const names = new Set(logs.map(({ name }) => name))
    const result = await this.#replay(live.state, { names, endSequence: this.#nextSequence })
    for (const log of logs) this.#replayed(log, result.logs.get(log.name))
  }

  async #replay(state: JournalState, scope: ReplayScope, knownProblem?: string): Promise<ReplayResult> {
    const { clock, logger } = this.#deps
    const startMs = clock.monotonicMs()
    const result = await replayJournal(this.#deps, state, scope)
    const { endSequence, frames, logs, readError, replayedBytes } = result
    const durationMs = clock.monotonicMs() - startMs
    this.#nextReplayMs = clock.monotonicMs() + REPLAY_PAUSE_FACTOR * durationMs
    // Only the last frame can be torn, because a frame is written after the previous one is durable.
    const missing = endSequence - state.firstSequence - frames
    this.#unreadableSinceMs = readError === undefined ? undefined : (this.#unreadableSinceMs ?? startMs)
    const isPermanent = startMs - (this.#unreadableSinceMs ?? startMs) >= UNREADABLE_MS_MAX
    // Below feature level 3, elections do not compare logs, so it is safer to keep the logs offline.
    if (readError !== undefined && !(isPermanent && this.#deps.isDuplicated())) throw readError
    this.#unreadableSinceMs = undefined
    const problem =
      knownProblem ?? (missing > 0 ? `${missing} of ${missing + frames} frames are invalid` : readError?.message)
    if (problem !== undefined) await this.#handleCorruption(problem, scope)
    logger.info('replayed the journal', { logs: logs.size, replayedBytes, durationMs: Math.round(durationMs) })
    return result
  }

  #replayed(log: LiveLog, error: DiskError | undefined): void {
    if (error === undefined) log.syncedBefore = log.lastSequence + 1
    else if (log.error === undefined) {
      const { code, path } = error
      this.#deps.logger.error('failed to replay the journal into a log', { log: log.name, code, path })
    }
    log.error = error
  }

  /** An invalid frame does not say which logs it held, so every log in `scope` becomes uncertain. */
  async #handleCorruption(problem: string, scope: ReplayScope): Promise<void> {
    const { dir, logger, metrics, quarantine } = this.#deps
    const reason = `the journal is corrupt: ${problem}`
    metrics.count('weir_log_lost_durable_total')
    logger.error('the journal is corrupt, so flushed records may be missing from this disk', { reason: problem })
    await this.#deps.markUncertain(reason, scope.names)
    // The quarantine links the files, which therefore must not be written again.
    if (this.isActive) this.#nextMaintenanceMs = 0
    this.#stop()
    await this.#writerClosed
    const files = [...JOURNAL_FILES, ...JOURNAL_STATE_FILES].map((name) => `${dir}/${name}`)
    await quarantine.keep({ kind: 'committed', reason, files })
  }

  /** Deletes the journal after all logs have been closed. Resolves with false if it is still needed. */
  async close(): Promise<boolean> {
    this.#isEnabled = false
    this.#stop()
    try {
      await this.#maintenance.run(() => this.#checkpoint())
    } catch (error) {
      this.#fail(error)
    }
    return this.#live === undefined && (!this.#needsRecovery || (await this.#isEmpty().catch(() => false)))
  }
}
