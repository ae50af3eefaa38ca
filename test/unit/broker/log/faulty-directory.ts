// Builds a data directory with a history, keeps the earlier versions of its files, and restarts it with some of them
// damaged.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { LogManager, LogManagerOptions } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { DiskError, type DiskFile } from '../../../../src/lib/ports.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { createDataDirFixture, orders, readAll, TOPIC_ID, type DataDirFixture } from './log-fixture.ts'
import { batch } from './samples.ts'

/** The content of each file, keyed by path. */
export type Files = ReadonlyMap<string, Uint8Array>

/** A disk on which one file fails every read until it is replaced. */
class BadBlockDisk extends MemoryDisk {
  unreadable: string | undefined

  override openNow(path: string, create = false): DiskFile {
    const file = super.openNow(path, create)
    if (path !== this.unreadable) return file
    const error = new DiskError('EIO', path, `${path}: cannot read: EIO`)
    const readNow = () => {
      throw error
    }
    return Object.assign(file, { readNow, read: () => Promise.reject(error) })
  }

  override rename(from: string, to: string): Promise<void> {
    if (this.unreadable === to || this.unreadable === from) this.unreadable = undefined
    return super.rename(from, to)
  }

  override remove(path: string): Promise<void> {
    if (this.unreadable === path) this.unreadable = undefined
    return super.remove(path)
  }
}

const COMPACTION = { minDirtyRatio: 1, minLagMs: 10 ** 15, maxLagMs: Number.MAX_SAFE_INTEGER, deleteRetentionMs: 0 }
/** Partition 0 is trimmed and has transactions, partition 1 is truncated, and partition 2 is a rebuilt compacted log. */
const CONFIGS: readonly Partial<LogConfig>[] = [
  { segmentBytes: 500, fileDeleteDelayMs: 0 },
  {},
  { compaction: COMPACTION }
]

/** Shared by all processes, so that no two journals have the same id. */
const RANDOM = seededRandom(1)

interface BootOptions extends Partial<LogManagerOptions> {
  readonly level?: 2 | 3
  readonly unreadable?: string | undefined
  /** If true, an unreadable journal file becomes readable before its replay is retried. */
  readonly isTemporary?: boolean
}

export class Broker {
  readonly disk = new BadBlockDisk({ defer: queueMicrotask })
  readonly fixture: DataDirFixture = createDataDirFixture(this.disk)
  readonly logs: PartitionLog[] = []
  manager!: LogManager

  static async boot(
    files: Files = new Map(),
    { isTemporary, level = 3, unreadable, ...options }: BootOptions = {}
  ): Promise<Broker> {
    const broker = new Broker()
    for (const [path, bytes] of files) broker.disk.put(path, bytes.slice())
    broker.disk.unreadable = unreadable
    broker.manager = await broker.fixture.open({ random: RANDOM, ...options })
    broker.manager.enableJournal()
    if (level === 3) broker.manager.enableReplicaState()
    for (const partition of CONFIGS.keys()) {
      const log = await broker.open(partition).catch((error: unknown) => {
        if (!(error instanceof DiskError) || !/journal[.]\d$/.test(error.path)) throw error
        if (isTemporary === true) broker.disk.unreadable = undefined
        broker.fixture.time.advanceWithoutTimers(10_000)
        return broker.open(partition)
      })
      // A log that was loaded from its summary notices only now that its files have changed.
      await broker.wait(log.checkFiles())
      if (log.offline) await broker.open(partition)
    }
    return broker
  }

  async open(partition: number, topicId = TOPIC_ID): Promise<PartitionLog> {
    const request = orders({ flushMode: 'sync', ...CONFIGS[partition] }, topicId, partition)
    return (this.logs[partition] = await this.wait(this.manager.open(request)))
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.fixture.time.result(promise)
  }

  async append(partition: number, epoch: number, ...batches: readonly Uint8Array[]): Promise<void> {
    for (const bytes of batches) {
      expect(this.logs[partition]!.append(bytes, epoch).ok).to.equal(true)
      await this.fixture.time.settle()
    }
  }

  async commit(): Promise<void> {
    for (const log of this.logs) log.setHighWatermark(log.logEndOffset)
    await this.wait(this.manager.checkpoint())
  }

  get files(): Map<string, Uint8Array> {
    return new Map(this.disk.view().map(({ path }) => [path, this.disk.copyOf(path)]))
  }
  get conditions(): string[] {
    return this.logs.map(({ integrity }) => integrity.condition)
  }

  async stop(how: Stop, brokerEpoch = 9): Promise<Map<string, Uint8Array>> {
    if (how === 'clean stop') await this.wait(this.manager.close(brokerEpoch))
    if (how !== 'kill') this.disk.losePower()
    return this.files
  }
}

export const STOPS = ['clean stop', 'kill', 'power loss'] as const
export type Stop = (typeof STOPS)[number]

export function abortedTransaction(baseSequence: number, producerId = 3): readonly Uint8Array[] {
  const producer = { producerId, producerEpoch: 0 }
  return [
    batch(0, { ...producer, baseSequence, transactional: true }),
    buildControlBatch({ ...producer, type: 'ABORT', coordinatorEpoch: 0, timestamp: 1 })
  ]
}

/** Returns everything that replication and clients can learn from a log. */
export async function observe(log: PartitionLog) {
  return {
    logStartOffset: log.logStartOffset,
    logEndOffset: log.logEndOffset,
    highWatermark: log.highWatermark,
    purgedOffset: log.compaction.purgedOffset,
    aborted: log.producers.aborted.within(log.logStartOffset, Infinity),
    producers: log.producers.active.map(({ lastSequence, producerId }) => `${producerId}:${lastSequence}`).sort(),
    batches: Buffer.from(await readAll(log)).toString('hex')
  }
}

/** Returns a running broker, and earlier states of its files. */
export async function createHistory(options: BootOptions = {}): Promise<{ broker: Broker; earlier: Files[] }> {
  let broker = await Broker.boot(undefined, options)
  for (let sequence = 0; sequence < 4; sequence++) await broker.append(0, 0, ...abortedTransaction(sequence))
  for (const partition of [1, 2]) await broker.append(partition, 0, batch(0), batch(0))
  await broker.commit()
  const earlier = [broker.files, await broker.stop('clean stop', 1)]
  broker = await Broker.boot(earlier[1], options)
  const [trimmed, truncated, compacted] = broker.logs
  for (let sequence = 4; sequence < 10; sequence++) await broker.append(0, 1, ...abortedTransaction(sequence))
  await broker.append(1, 1, batch(0), batch(0), batch(0))
  for (const log of broker.logs) await broker.wait(log.flusher.flushNow())
  await broker.wait(broker.manager.checkpoint())
  earlier.push(broker.files)
  await broker.wait(truncated!.truncation.truncateTo(2))
  // This batch is too large for the journal, whose obsolete entries for the same position would overwrite it.
  await broker.append(1, 2, batch(0, { valueBytes: 66_000 }))
  await broker.append(1, 2, batch(0, { producerId: 5, producerEpoch: 0, baseSequence: 0 }))
  await broker.wait(compacted!.truncation.clearForRebuild(2))
  await broker.append(2, 2, batch(0), batch(0), batch(0))
  trimmed!.retention.deleteRecordsBefore(8)
  await broker.wait(trimmed!.retention.apply())
  await broker.commit()
  return { broker, earlier }
}
