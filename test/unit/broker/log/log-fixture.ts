// Fixtures for a partition log or a whole data directory on an in-memory disk, and helpers to inspect the raw files.

import { FilePool } from '../../../../broker/log/segment/file-pool.ts'
import { Flusher } from '../../../../broker/log/flusher.ts'
import { LeaderEpochs } from '../../../../broker/log/leader-epochs.ts'
import type { LogConfig } from '../../../../broker/log/log-config.ts'
import { LogManager, type LogManagerOptions } from '../../../../broker/log/log-manager.ts'
import type { PartitionLogDependencies } from '../../../../broker/log/log-core.ts'
import { PartitionLog, type LogRead } from '../../../../broker/log/partition-log.ts'
import { loadLog, type LoadHints } from '../../../../broker/log/recovery.ts'
import { SegmentCleaner, type CleaningPorts } from '../../../../broker/log/compaction/segment-cleaner.ts'
import { Quarantine } from '../../../../broker/log/quarantine/quarantine.ts'
import { TailBudget } from '../../../../broker/log/tail-cache.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { baseOffset, batchBytes, lastOffset, partitionLeaderEpoch } from '../../../../src/lib/records/batch.ts'
import { EMPTY_RECORD } from '../../../../src/lib/storage/replica-state.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { FakeLogger, FakeMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { withoutPreallocation } from '../../../support/log-bytes.ts'
import { DIR } from './samples.ts'
import { EpochJournal } from '../../../../broker/log/epoch-journal.ts'

export const CONFIG: LogConfig = {
  segmentBytes: 2 ** 20,
  segmentMs: 10 ** 9,
  indexIntervalBytes: 0,
  segmentIndexBytes: 2 ** 20,
  retentionMs: -1,
  retentionBytes: -1,
  compaction: undefined,
  messageTimestampType: 'CreateTime',
  flushMode: 'replicated',
  fileDeleteDelayMs: 60_000,
  producerIdExpirationMs: 10 ** 12,
  segmentJitterMs: 0,
  flushMessages: Number.MAX_SAFE_INTEGER,
  flushMs: Number.MAX_SAFE_INTEGER
}

export const UNCLEAN: LoadHints = { ...EMPTY_RECORD, clean: false }
export const CLEAN: LoadHints = { ...UNCLEAN, clean: true }

class LogMetrics extends FakeMetrics {
  get lost(): number {
    return this.counts.get('weir_log_lost_durable_total') ?? 0
  }
  get offline(): number {
    return this.counts.get('weir_log_offline_total') ?? 0
  }
}

/** Returns a disk whose fsyncs complete in a microtask, so that one test can simulate thousands of restarts. */
export function quickDisk(): MemoryDisk {
  return new MemoryDisk({ defer: queueMicrotask })
}

const UNLIMITED_SPACE: PartitionLogDependencies['space'] = {
  isFull: false,
  isLow: false,
  admitAppend: () => true,
  recordWrite: () => {},
  lowSpaceFault: () => undefined,
  reservedBytes: 0
}

export interface LogFixture {
  readonly disk: MemoryDisk
  readonly time: FakeTime
  readonly logger: FakeLogger
  readonly metrics: LogMetrics
  readonly deps: PartitionLogDependencies
  /** Opens the log. Any previous instance must be closed or have crashed together with its disk. */
  open(hints?: Partial<LoadHints>, config?: Partial<LogConfig>): Promise<PartitionLog>
}

const quarantineLimits = { retentionMs: 604_800_000, retentionBytes: -1 }

export async function createLogFixture(
  more: Partial<PartitionLogDependencies> = {},
  disk = quickDisk()
): Promise<LogFixture> {
  await disk.makeDir(DIR)
  await disk.syncDir('/data')
  await disk.syncDir('/')
  const time = new FakeTime()
  const logger = new FakeLogger()
  const metrics = new LogMetrics()
  const deps: PartitionLogDependencies = {
    topic: 'orders',
    partition: 0,
    dir: DIR,
    disk,
    clock: time,
    timers: time,
    logger,
    metrics,
    flusher: new Flusher(1),
    journal: { isActive: false, release: () => Promise.resolve() },
    epochJournal: new EpochJournal({ disk, dir: '/data' }),
    tailBudget: new TailBudget(2 ** 20),
    space: UNLIMITED_SPACE,
    quarantine: new Quarantine(
      { dir: '/data', disk: more.disk ?? disk, clock: time, logger, metrics, quarantineLimits },
      { ...UNLIMITED_SPACE, hasSpaceForMoves: true, spareBytes: -1, measure: () => Promise.resolve() }
    ),
    files: new FilePool(more.disk ?? disk),
    listsSegments: () => false,
    onChange: () => {},
    onCorruption: () => {},
    lowerRecoveryPoint: () => Promise.resolve(),
    saveLogStart: () => Promise.resolve(),
    storedHead: () => undefined,
    saveReplicaState: () => Promise.resolve(),
    onIntegrityReset: () => {},
    saveCheckpoints: () => Promise.resolve(),
    ...more
  }
  return {
    disk,
    time,
    logger,
    metrics,
    deps,
    open: async (hints = {}, config = {}) => {
      const all = { ...CONFIG, ...config }
      return new PartitionLog(deps, all, await loadLog(deps, all, { ...UNCLEAN, ...hints }))
    }
  }
}

// ---- a data directory -----------------------------------------------------------------------------------

export const TOPIC_ID = '0123456789abcdef0123456789abcdef'

export interface DataDirFixture {
  readonly disk: MemoryDisk
  readonly time: FakeTime
  readonly logger: FakeLogger
  readonly metrics: LogMetrics
  readonly cleaner: LogManagerOptions['cleaner']
  open(more?: Partial<LogManagerOptions>): Promise<LogManager>
}

export const NO_SCRUB = { bytesPerSecond: 0, intervalMs: 10 ** 8 }

export function cleanerOf(ports: Omit<CleaningPorts, 'random'>, mapBytesMax = 2 ** 20): LogManagerOptions['cleaner'] {
  const cleaning = new SegmentCleaner({ ...ports, random: seededRandom(7) })
  return { cleaning, intervalMs: 15_000, mapBytesMax, ioBytesPerSecond: Infinity }
}

export function createDataDirFixture(disk = quickDisk()): DataDirFixture {
  const time = new FakeTime()
  const logger = new FakeLogger()
  const metrics = new LogMetrics()
  const random = seededRandom(7)
  const cleaner = cleanerOf({ disk, clock: time, timers: time })
  return {
    disk,
    time,
    logger,
    metrics,
    cleaner,
    open: (more = {}) =>
      LogManager.open({
        dir: '/data',
        nodeId: 1,
        clusterId: 'c1',
        disk,
        clock: time,
        timers: time,
        random,
        logger,
        metrics,
        flushConcurrency: 1,
        journalBytes: 2 ** 20,
        quarantineLimits,
        tailCacheBytes: 2 ** 20,
        checkpointIntervalMs: 10_000,
        retentionCheckIntervalMs: 30_000,
        minFreeBytes: 0,
        cleaner,
        scrub: NO_SCRUB,
        ...more
      })
  }
}

/** Returns a request to open a partition (by default 0) of the topic `orders`. */
export function orders(config: Partial<LogConfig> = {}, topicId = TOPIC_ID, partition = 0) {
  return { topic: 'orders', partition, topicId, config: { ...CONFIG, ...config } }
}

// ---- contents -------------------------------------------------------------------------------------------

/** Reads all batches from the offset `from` onward through `PartitionLog.read`. */
export async function readAll(log: PartitionLog, from = log.logStartOffset, maxBytes = 500): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for (let offset = from; offset < log.logEndOffset;) {
    const read: LogRead = await log.read({ offset, endOffset: log.logEndOffset, maxBytes, atLeastOneBatch: true })
    if (read.bytes.length === 0) break
    parts.push(Uint8Array.from(read.bytes))
    offset = read.nextOffset
  }
  return Uint8Array.from(Buffer.concat(parts))
}

/** Returns the concatenated .log files without their preallocated space. */
export function rawLog(disk: MemoryDisk, dir = DIR): Uint8Array {
  const paths = disk
    .view()
    .map(({ path }) => path)
    .filter((path) => path.startsWith(`${dir}/`) && path.endsWith('.log'))
  return Uint8Array.from(Buffer.concat(paths.map((path) => withoutPreallocation(disk.copyOf(path)))))
}

export function split(bytes: Uint8Array): readonly Uint8Array[] {
  const batches: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    batches.push(bytes.subarray(at, at + batchBytes(bytes, at)))
  }
  return batches
}

/** Formats the offsets and leader epoch of each batch, for example `0-4@1 5-5@2`. */
export function outline(bytes: Uint8Array): string {
  return split(bytes)
    .map((batch) => `${baseOffset(batch)}-${lastOffset(batch)}@${partitionLeaderEpoch(batch)}`)
    .join(' ')
}

/** Returns the end offset of each epoch up to `max`, computed from the batches of the whole log. */
export function epochEnds(
  bytes: Uint8Array,
  log: { readonly logStartOffset: number; readonly logEndOffset: number },
  max: number
): readonly string[] {
  const epochs = new LeaderEpochs()
  for (const batch of split(bytes)) epochs.assign(partitionLeaderEpoch(batch), baseOffset(batch))
  epochs.truncateFromStart(log.logStartOffset)
  return endsOf((epoch) => epochs.endOffsetFor(epoch, log.logEndOffset), max)
}

export function endsOf(endOffsetFor: PartitionLog['epochs']['endOffsetFor'], max: number): readonly string[] {
  return Array.from({ length: max + 1 }, (_unset, epoch) => {
    const end = endOffsetFor(epoch)
    return end === undefined ? 'none' : `${end.epoch} ends at ${end.endOffset}`
  })
}
