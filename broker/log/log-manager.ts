// Manages all partition logs in a broker's data directory. It opens, creates and deletes logs, writes the checkpoints,
// and runs retention, compaction and scrubbing. It also owns the directory's lock, identity and clean-shutdown file.

import { assert } from '../../src/base/assert.ts'
import { forEachYielding, noop, SerialQueue } from '../../src/base/async.ts'
import {
  DiskError,
  type Clock,
  type Disk,
  type DiskSpace,
  type DiskLock,
  type Logger,
  type Metrics,
  type Random,
  type Timers
} from '../../src/ports.ts'
import { parsePartitionDir, partitionDirName } from '../../src/storage/file-names.ts'
import { rejectKafkaDirectory } from '../../src/storage/kafka-directory.ts'
import type { LogSummary } from '../../src/storage/log-summaries.ts'
import { Checkpoints } from './directory/checkpoints.ts'
import { maxOpenSegmentFiles } from './directory/file-budget.ts'
import { FilePool } from './segment/file-pool.ts'
import { Flusher } from './flusher.ts'
import { FreeSpace } from './directory/free-space.ts'
import { LOG_CONCURRENCY, type HostedLog } from './hosted-log.ts'
import { claimDirectory, lockDirectory, readCleanShutdown, writeCleanShutdown } from './directory/identity.ts'
import { JournalFlusher } from './journal/journal-flusher.ts'
import { Journal } from './journal/journal.ts'
import { LogCleaner } from './compaction/log-cleaner.ts'
import type { LogConfig } from './log-config.ts'
import { LogScrubber, type ScrubSettings } from './repair/log-scrubber.ts'
import { LogMaintenance } from './log-maintenance.ts'
import { PartitionDirs } from './directory/partition-dirs.ts'
import type { PartitionLogDependencies } from './log-core.ts'
import { PartitionLog } from './partition-log.ts'
import { PeriodicTask } from './periodic-task.ts'
import { Quarantine, type QuarantineLimits } from './quarantine/quarantine.ts'
import { createLog, loadLog, loadLogFromSummary, type LoadedLog, type LoadHints } from './recovery.ts'
import type { SegmentCleaning } from './compaction/segment-cleaner.ts'
import { readStoredTopics, type StoredTopics } from './directory/stored-topics.ts'
import { readSummaries, writeSummaries } from './directory/summary-file.ts'
import { TailBudget } from './tail-cache.ts'

const SPACE_CHECK_MS = 1_000
/** The interval at which idle files are closed. A file is closed after one to two intervals without use. */
const IDLE_FILE_MS = 60_000

export interface LogManagerOptions {
  readonly dir: string
  readonly nodeId: number
  readonly clusterId: string
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly flushConcurrency: number
  /** The maximum size of the journal, or 0 for no journal (log.journal.bytes). */
  readonly journalBytes: number
  readonly tailCacheBytes: number
  readonly checkpointIntervalMs: number
  readonly retentionCheckIntervalMs: number
  /** The free space below which produce requests are rejected, or -1 for automatic (log.min.free.bytes). */
  readonly minFreeBytes: number
  readonly quarantineLimits: QuarantineLimits
  readonly scrub: ScrubSettings
  readonly cleaner: {
    readonly cleaning: SegmentCleaning
    /** The interval between checks for logs to compact (log.cleaner.backoff.ms). */
    readonly intervalMs: number
    /** The maximum size of the offset map (log.cleaner.dedupe.buffer.size). */
    readonly mapBytesMax: number
    /** The I/O rate limit for compaction (log.cleaner.io.max.bytes.per.second). */
    readonly ioBytesPerSecond: number
  }
}

/** Identifies the partition log to open and provides its configuration. */
interface OpenLogRequest {
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  readonly config: LogConfig
}

interface DataDirState {
  readonly lock: DiskLock
  readonly directoryId: string
  readonly previousBrokerEpoch: number
  readonly stored: StoredTopics
  readonly checkpoints: Checkpoints
  readonly space: FreeSpace
  /** The summaries of the logs that have not been opened yet, keyed by directory name. */
  readonly summaries: Map<string, LogSummary>
}

export class LogManager {
  readonly #options: LogManagerOptions
  readonly #opened: DataDirState
  /** The open logs, keyed by directory name. */
  readonly #hosted = new Map<string, HostedLog>()
  /** Logs that have changed since the last checkpoint. */
  readonly #unsaved = new Set<HostedLog>()
  readonly #journal: Journal
  readonly #flusher: JournalFlusher
  readonly #tailBudget: TailBudget
  /** Serializes writes to the checkpoint files. */
  readonly #checkpointing = new SerialQueue()
  readonly #files: FilePool
  readonly #dirs: PartitionDirs
  readonly #quarantine: Quarantine
  readonly #maintenance: LogMaintenance
  readonly #scrubber: LogScrubber
  readonly #cleaner: LogCleaner
  readonly #tasks: PeriodicTask[] = []
  /** The most recent pending open or delete operation of each partition, keyed by directory name. */
  readonly #pendingOperations = new Map<string, Promise<void>>()
  /** The directories whose log failed to open. They need recovery even if the last shutdown was clean. */
  readonly #failedDirs = new Set<string>()
  #closed = false
  /** Called when a log contains corrupt records. It may be called more than once for the same records. */
  onCorruption: ((hosted: HostedLog) => void) | undefined

  private constructor(options: LogManagerOptions, opened: DataDirState, names: ReadonlySet<string>) {
    this.#options = options
    this.#opened = opened
    this.#quarantine = new Quarantine(options, opened.space)
    const flusher = new Flusher(
      () => options.flushConcurrency,
      (run) => {
        options.timers.soon(run)
      }
    )
    this.#files = new FilePool(options.disk, maxOpenSegmentFiles(options.disk.openFilesMax()))
    const { clock, dir, disk, journalBytes: bytesMax, logger, metrics, random, timers } = options
    this.#journal = new Journal(
      { clock, dir, disk, logger, metrics, random, timers, bytesMax, files: this.#files, space: opened.space },
      names
    )
    this.#flusher = new JournalFlusher(this.#journal, flusher, timers)
    this.#dirs = new PartitionDirs(options, names)
    this.#maintenance = new LogMaintenance(options)
    this.#scrubber = new LogScrubber(options)
    this.#tailBudget = new TailBudget(options.tailCacheBytes)
    this.#cleaner = new LogCleaner({
      ...options,
      cleaning: options.cleaner.cleaning,
      intervalMs: () => options.cleaner.intervalMs,
      logs: () => this.#maintenance.compactable(),
      scrub: (hosted) => {
        this.#scrubber.add(hosted)
      },
      limits: () => ({
        mapBytesMax: options.cleaner.mapBytesMax,
        ioBytesPerSecond: options.cleaner.ioBytesPerSecond,
        minFreeBytes: opened.space.reservedBytes
      })
    })
  }

  /**
   * Locks the data directory for this node. This call does not modify existing data, because the controller may still
   * reject this broker. Rejects with WeirError if the directory is in use,
   * was written by Kafka, or belongs to another node or cluster. Rejects with DiskError on an I/O failure.
   */
  static async open(options: LogManagerOptions): Promise<LogManager> {
    const { disk, dir } = options
    await disk.makeDir(dir)
    await rejectKafkaDirectory(disk, dir)
    const lock = await lockDirectory(disk, dir)
    try {
      const { directoryId } = await claimDirectory(disk, dir, options, options.random)
      const space = new FreeSpace(options)
      // Measure the free space before writing any files. If the volume is full, the measurement deletes the reserve
      // file, which frees enough space for the broker to start.
      await space.measure()
      const previousBrokerEpoch = await readCleanShutdown(disk, dir)
      const names = new Set(await disk.list(dir))
      const summaries = await readSummaries(options, previousBrokerEpoch, names)
      const stored = await readStoredTopics(disk, dir, names, summaries)
      const checkpoints = await Checkpoints.load(disk, dir, options.logger)
      const manager = new LogManager(
        options,
        { lock, directoryId, previousBrokerEpoch, stored, checkpoints, space, summaries },
        names
      )
      manager.#runPeriodically(
        () => options.checkpointIntervalMs,
        'checkpoint failed',
        () => manager.checkpoint()
      )
      manager.#runPeriodically(
        () => options.retentionCheckIntervalMs,
        'retention check failed',
        () => manager.#maintenance.applyRetention()
      )
      manager.#runPeriodically(
        () => IDLE_FILE_MS,
        'failed to close idle log files',
        () => Promise.resolve(manager.#files.closeCold())
      )
      manager.#runPeriodically(
        () => SPACE_CHECK_MS,
        'failed to check the free disk space or the log files',
        async () => {
          await manager.#files.buffers.writeOutAll(options.timers)
          await space.measure()
          manager.#journal.tick()
          if (space.isFull) await manager.#maintenance.applyRetention()
          await manager.#maintenance.checkFiles()
        }
      )
      manager.#runPeriodically(
        () => SPACE_CHECK_MS,
        'failed to delete quarantined log data',
        () => (manager.#dirs.hasBegunChanges ? manager.#quarantine.prune() : Promise.resolve())
      )
      return manager
    } catch (error) {
      await lock.release()
      throw error
    }
  }

  get directoryId(): string {
    return this.#opened.directoryId
  }
  /** The broker epoch of the previous process if it shut down cleanly, otherwise -1. */
  get previousBrokerEpoch(): number {
    return this.#opened.previousBrokerEpoch
  }
  /** The topics that the data directory contained at startup. */
  get stored(): StoredTopics {
    return this.#opened.stored
  }

  /** The size and free space of the volume, as last measured. */
  get diskSpace(): DiskSpace {
    return this.#opened.space.measured
  }

  /** True while produce requests are rejected because of low disk space. */
  get isFull(): boolean {
    return this.#opened.space.isFull
  }
  /** See `FreeSpace.hasSpaceForMoves`. */
  get hasSpaceForMoves(): boolean {
    return this.#opened.space.hasSpaceForMoves
  }
  /** See `FreeSpace.spareBytes`. */
  get spareBytes(): number {
    return this.#opened.space.spareBytes
  }

  /**
   * Returns the log of a partition, creating it if necessary. An offline log is closed and recovered from its files, as
   * it would be after a crash. An existing directory with a different topic id is set aside. Rejects with DiskError, in
   * which case the call can be retried.
   */
  open(request: OpenLogRequest): Promise<PartitionLog> {
    const name = partitionDirName(request.topic, request.partition)
    return this.#serialize(name, () => this.#open(request, name))
  }

  async #open(request: OpenLogRequest, name: string): Promise<PartitionLog> {
    if (this.#closed) throw new DiskError('ESHUTDOWN', this.#options.dir, `${this.#options.dir} is closed`)
    await this.#beginChanges()
    const known = this.#hosted.get(name)
    assert(
      known === undefined || known.topicId === request.topicId,
      () => `${name} must be deleted before it is opened with another topic id`
    )
    if (known !== undefined && !known.log.offline) {
      await this.#lowerRecoveryPoint(known)
      return known.log
    }
    try {
      const hosted = await this.#host(request, name, known)
      // The recovered log may end before the checkpointed recovery point.
      await this.#lowerRecoveryPoint(hosted)
      this.#failedDirs.delete(name)
      return hosted.log
    } catch (error) {
      this.#failedDirs.add(name)
      throw error
    }
  }

  /** Must resolve before the first change to a log. Rejects with DiskError. */
  async #beginChanges(): Promise<void> {
    await this.#dirs.beginChanges()
    await this.#journal.recover()
  }

  /** The write-behind buffers, which the simulator's checkers read. */
  get writeBehind(): Pick<FilePool['buffers'], 'peek'> {
    return this.#files.buffers
  }

  /** See `Journal.enable`. */
  enableJournal(): void {
    this.#journal.enable()
  }

  /** Loads a log and registers it. If the log is being reopened after going offline, `failed` is the old instance. */
  async #host(request: OpenLogRequest, name: string, failed: HostedLog | undefined): Promise<HostedLog> {
    const { disk, clock, timers, logger, metrics } = this.#options
    const { partition, topic, topicId } = request
    await failed?.log.abandon()
    await this.#journal.restore(name)
    if (failed?.log.isLost === true) {
      // The replica has left the ISR, so it will copy all records from the leader again.
      this.#drop(failed)
      await this.#dirs.setAside(name, { reason: 'some log files were deleted' })
    }
    const dir = `${this.#options.dir}/${name}`
    // The log may have reported only one missing file even though its whole directory is gone. Re-create the directory
    // if necessary, so that recovery can report the data loss.
    if (failed?.log.isLost === false) await this.#dirs.claim(name, topicId, () => Promise.resolve())
    const deps: PartitionLogDependencies = {
      topic,
      partition,
      dir,
      disk,
      clock,
      timers,
      logger,
      metrics,
      flusher: this.#flusher,
      journal: this.#journal,
      quarantine: this.#quarantine,
      tailBudget: this.#tailBudget,
      space: this.#opened.space,
      files: this.#files,
      lowerRecoveryPoint: () => this.#lowerRecoveryPoint(hosted),
      saveLogStart: () => this.#saveLogStart(hosted),
      saveCheckpoints: () => this.#checkpointing.run(() => this.#writeCheckpoints()),
      onChange: () => {
        this.#changed(hosted)
      },
      onCorruption: () => {
        this.onCorruption?.(hosted)
      }
    }
    const log = new PartitionLog(
      deps,
      request.config,
      failed?.log.isLost === false
        ? await loadLog(deps, request.config, durableOffsets(failed.log))
        : await this.#load(request, name, deps)
    )
    const hosted: HostedLog = { topic, partition, topicId, name, log }
    if (failed !== undefined) this.#drop(failed)
    this.#hosted.set(name, hosted)
    this.#changed(hosted)
    this.#scrubber.add(hosted)
    if (log.corruptRanges.length > 0) deps.onCorruption()
    return hosted
  }

  async #load({ config, topicId }: OpenLogRequest, name: string, deps: PartitionLogDependencies): Promise<LoadedLog> {
    const { checkpoints, previousBrokerEpoch, summaries } = this.#opened
    const summary = summaries.get(name)
    summaries.delete(name)
    const known =
      summary?.topicId === topicId ? loadLogFromSummary(deps, config, checkpoints.get(name), summary) : undefined
    if (known !== undefined) return known
    const claimed = await this.#dirs.claim(name, topicId, () => {
      checkpoints.set(name, undefined)
      return this.#checkpointUntil(() => !checkpoints.isOnDisk(name))
    })
    if (claimed === 'new') return createLog(deps, config)
    const clean = claimed === 'owned' && previousBrokerEpoch >= 0 && !this.#failedDirs.has(name)
    return loadLog(deps, config, { clean, ...checkpoints.get(name) })
  }

  #changed(hosted: HostedLog): void {
    if (this.#hosted.get(hosted.name) !== hosted) return
    this.#unsaved.add(hosted)
    this.#maintenance.changed(hosted)
  }

  #drop(hosted: HostedLog): void {
    this.#hosted.delete(hosted.name)
    this.#unsaved.delete(hosted)
    this.#maintenance.remove(hosted)
    this.#scrubber.remove(hosted)
    this.#opened.checkpoints.set(hosted.name, undefined)
  }

  /**
   * Deletes a partition and its files. Does nothing if the partition is unknown. With `keepRecords`, a non-empty log is
   * set aside instead of deleted. Rejects with DiskError.
   */
  delete({ partition, topic, topicId }: Omit<OpenLogRequest, 'config'>, keepRecords = false): Promise<void> {
    const name = partitionDirName(topic, partition)
    return this.#serialize(name, async () => {
      const hosted = this.#hosted.get(name)
      if (hosted?.topicId !== topicId) return
      this.#drop(hosted)
      await this.#journal.syncLog(name)
      await hosted.log.abandon()
      if (!keepRecords || hosted.log.logStartOffset >= hosted.log.logEndOffset) return this.#dirs.remove(name, topicId)
      // If the log is offline, some of its records may exist only in the journal. A failed replay has been logged.
      if (hosted.log.offline) await this.#journal.restore(name).catch(ignoreDiskError)
      await this.#dirs.setAside(name, { reason: 'the topic was replaced', owner: topicId })
    })
  }

  /** Serializes the open and delete operations of one partition. */
  #serialize<T>(name: string, act: () => Promise<T>): Promise<T> {
    const result = (this.#pendingOperations.get(name) ?? Promise.resolve()).then(act)
    const settled = result.then(noop, noop)
    this.#pendingOperations.set(name, settled)
    void settled.then(() => {
      if (this.#pendingOperations.get(name) === settled) this.#pendingOperations.delete(name)
    })
    return result
  }

  /**
   * Renames the directory of every partition for which `expected` returns false. The files are kept so that an operator
   * can inspect them.
   */
  async setAsideStrays(expected: (topic: string, partition: number) => boolean): Promise<void> {
    await this.#beginChanges()
    this.#opened.checkpoints.retainOnly(expected)
    for (const name of await this.#dirs.list()) {
      const { topic, partition } = parsePartitionDir(name)!
      if (expected(topic, partition)) continue
      this.#opened.summaries.delete(name)
      await this.#dirs.setAside(name, { reason: 'the partition is not assigned to this broker' })
    }
  }

  // ---- checkpoints ----------------------------------------------------------------------------------------

  /**
   * Writes the recovery points, log start offsets and high watermarks if they have changed. Rejects with DiskError on
   * an I/O failure.
   */
  async checkpoint(): Promise<void> {
    if (!this.#dirs.hasBegunChanges) return
    const unprepared = [...this.#unsaved].filter(({ log }) => log.checkpoint.needsPreparation)
    // Prepare only two logs at a time, to leave most of the thread pool for the flushes that producers wait on.
    await forEachYielding(this.#options.timers, unprepared, 2, ({ log }) => log.checkpoint.prepare())
    if (!this.#closed) await this.#checkpointing.run(() => this.#writeCheckpoints())
  }

  /** Call this before opening any log if release 0.2 may have used the directory since this release last did. */
  distrustPurgedOffsets(): void {
    this.#opened.checkpoints.distrustPurgedOffsets()
  }

  async #writeCheckpoints(): Promise<void> {
    const { checkpoints } = this.#opened
    const logs = [...this.#unsaved]
    for (const hosted of logs) {
      const { log, name, partition, topic } = hosted
      if (!log.checkpoint.needsPreparation) this.#unsaved.delete(hosted)
      checkpoints.set(name, {
        topic,
        partition,
        ...log.checkpoint.offsets,
        logStartOffset: log.logStartOffset,
        ...log.compaction.purgeCheckpoint
      })
    }
    try {
      await checkpoints.write()
    } catch (error) {
      for (const hosted of logs) this.#changed(hosted)
      throw error
    }
    for (const { log, name } of logs) log.checkpoint.logStartSaved(checkpoints.logStartOffset(name))
  }

  /** See `DurabilityDependencies.lowerRecoveryPoint`. */
  #lowerRecoveryPoint(hosted: HostedLog): Promise<void> {
    const { log, name } = hosted
    this.#changed(hosted)
    return this.#checkpointUntil(() => this.#opened.checkpoints.recoveryPointMax(name) <= log.flushedOffset)
  }

  /** See `DurabilityDependencies.saveLogStart`. */
  #saveLogStart({ name, log }: HostedLog): Promise<void> {
    const offset = log.logStartOffset
    return this.#checkpointUntil(() => this.#opened.checkpoints.logStartOffset(name) >= offset)
  }

  /** Writes the checkpoints unless `isOnDisk` returns true. Concurrent callers share a single write. */
  async #checkpointUntil(isOnDisk: () => boolean): Promise<void> {
    if (isOnDisk()) return
    await this.#checkpointing.run(async () => {
      if (!isOnDisk()) await this.#writeCheckpoints()
    })
  }

  /** Runs `act` periodically until the manager closes. A DiskError is logged with `failureMessage`. */
  #runPeriodically(intervalMs: () => number, failureMessage: string, act: () => Promise<void>): void {
    const { logger, timers } = this.#options
    const logDiskError = (error: unknown) => {
      if (!(error instanceof DiskError)) throw error
      logger.error(failureMessage, { code: error.code, path: error.path })
    }
    this.#tasks.push(new PeriodicTask(timers, intervalMs, () => act().catch(logDiskError)))
  }

  /** Must be called when an interval, the scrub rate or the cache size in the options has changed. */
  optionsChanged(): void {
    this.#tailBudget.resize(this.#options.tailCacheBytes)
    for (const task of [...this.#tasks, this.#scrubber, this.#cleaner]) task.reschedule()
  }

  /**
   * Flushes and closes every log. The clean-shutdown file is written only if `brokerEpoch` is given and every log was
   * flushed. `brokerEpoch` is undefined if the broker never registered. In that case, checkpoints are written only if
   * the broker has already modified the data directory.
   */
  async close(brokerEpoch: number | undefined): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    for (const task of this.#tasks) task.close()
    this.#scrubber.close()
    await this.#cleaner.close()
    await Promise.all(this.#pendingOperations.values())
    let isClean = true
    await forEachYielding(this.#options.timers, [...this.#hosted.values()], LOG_CONCURRENCY, async ({ log }) => {
      if (!(await log.close())) isClean = false
    })
    if (!(await this.#journal.close())) isClean = false
    try {
      const wasRegistered = brokerEpoch !== undefined && brokerEpoch >= 0
      if (wasRegistered) await this.#dirs.beginChanges()
      if (this.#dirs.hasBegunChanges) await this.#checkpointing.run(() => this.#writeCheckpoints())
      if (wasRegistered && isClean && (await this.#areUnopenedLogsClean())) {
        await writeSummaries(this.#options, brokerEpoch, this.#hosted.values())
        await writeCleanShutdown(this.#options.disk, this.#options.dir, brokerEpoch)
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#options.logger.error('failed to record a clean shutdown, logs will be recovered at the next startup', {
        code: error.code,
        path: error.path
      })
    }
    await this.#opened.lock.release()
  }

  /** Checks the logs that this process never opened. Returns true if all of them were last shut down cleanly. */
  async #areUnopenedLogsClean(): Promise<boolean> {
    if (this.#failedDirs.size > 0) return false
    if (this.#opened.previousBrokerEpoch >= 0) return true
    return (await this.#dirs.list()).every((name) => this.#hosted.has(name))
  }
}

function ignoreDiskError(error: unknown): void {
  if (!(error instanceof DiskError)) throw error
}

function durableOffsets(log: PartitionLog): LoadHints {
  const offsets = log.checkpoint.offsets
  // Deleted records reappear after a crash unless the new log start offset was checkpointed. On a follower, those
  // records may differ from the leader's, so the checkpointed high watermark must not mark them as committed.
  const highWatermark =
    log.checkpoint.savedLogStart < log.logStartOffset ? log.checkpoint.savedLogStart : offsets.highWatermark
  return {
    clean: false,
    recoveryPoint: offsets.recoveryPoint,
    logStartOffset: log.checkpoint.savedLogStart,
    highWatermark,
    cleanedOffset: Math.min(offsets.cleanedOffset, highWatermark),
    ...log.compaction.purgeCheckpoint
  }
}
