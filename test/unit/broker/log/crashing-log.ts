// Runs operations on one log of a data directory, crashes at a chosen disk call, and checks the recovered log.

import { expect } from 'chai'

import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { DiskError, type DiskFile } from '../../../../src/lib/ports.ts'
import { baseOffset, partitionLeaderEpoch, recordCount } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { createDataDirFixture, orders, readAll, split, type DataDirFixture } from './log-fixture.ts'

const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: Number.MAX_SAFE_INTEGER, deleteRetentionMs: 0 }
const REQUEST = orders({ flushMode: 'sync', segmentBytes: 300, fileDeleteDelayMs: 0, compaction: COMPACTION })
const LIMITS = { mapBytesMax: 4096, ioBytesPerSecond: Infinity, minFreeBytes: 0 }

/** With `reordered power loss`, the interrupted call is durable if it is a deletion, but earlier ones may not be. */
export const CRASHES = ['kill', 'power loss', 'reordered power loss'] as const
export type Crash = (typeof CRASHES)[number]

class CrashingDisk extends MemoryDisk {
  /** Called before each change to a directory. If it returns true, the change never completes. */
  crashes: (removed?: string) => boolean = () => false
  hasRoomForState = true

  override openNow(path: string, create = false): DiskFile {
    if (!this.hasRoomForState && path.includes('replica-state')) throw new DiskError('ENOSPC', path, 'no space')
    return super.openNow(path, create)
  }

  override rename(from: string, to: string): Promise<void> {
    return this.crashes() ? new Promise(() => {}) : super.rename(from, to)
  }

  override remove(path: string): Promise<void> {
    return this.crashes(path) ? new Promise(() => {}) : super.remove(path)
  }

  override syncDir(dir: string): Promise<void> {
    return this.crashes() ? new Promise(() => {}) : super.syncDir(dir)
  }
}

export class CrashingLog {
  readonly #random = seededRandom(1)
  /** The leader epochs of the flushed records that compaction keeps, keyed by offset. */
  readonly #flushed = new Map<number, number>()
  #fixture!: DataDirFixture
  #level: 2 | 3
  disk = new CrashingDisk({ defer: queueMicrotask })
  manager!: LogManager
  log!: PartitionLog

  constructor(level: 2 | 3) {
    this.#level = level
  }

  /** Starts a process, and checks that its log has all flushed records and reports no damage. */
  async boot(): Promise<void> {
    this.#fixture = createDataDirFixture(this.disk)
    this.manager = await this.#fixture.open({ random: this.#random, journalBytes: 0 })
    if (this.#level === 3) this.manager.enableReplicaState()
    const log = (this.log = await this.wait(this.manager.open(REQUEST)))
    expect(log.corruptRanges, 'corrupt ranges').to.deep.equal([])
    expect(log.integrity.storedDamage, 'damage').to.equal(undefined)
    const batches = split(await this.wait(readAll(log))).filter((bytes) => recordCount(bytes) > 0)
    const found = new Map(batches.map((bytes) => [baseOffset(bytes), partitionLeaderEpoch(bytes)]))
    const lost = [...this.#flushed].filter(([offset, epoch]) => found.get(offset) !== epoch)
    expect(lost.join(' '), 'lost offsets and their epochs').to.equal('')
    for (const [offset, epoch] of found) expect(log.epochs.epochAt(offset), `epoch at ${offset}`).to.equal(epoch)
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.#fixture.time.result(promise)
  }

  /** Crashes at the directory change `step` of `act`, or after `act`. Resolves with true in the first case. */
  async crashDuring(act: () => Promise<unknown>, step: number, crash: Crash): Promise<boolean> {
    const { disk } = this
    const survivor = new CrashingDisk({ defer: queueMicrotask })
    const stop = (removed?: string) => {
      disk.crashes = () => true
      if (crash !== 'kill') disk.losePower()
      for (const { path } of disk.view()) {
        if (path !== removed || crash !== 'reordered power loss') survivor.put(path, disk.copyOf(path))
      }
    }
    let steps = 0
    await this.wait(
      new Promise((resolve, reject) => {
        disk.crashes = (removed) => {
          if (steps++ < step) return false
          resolve(stop(removed))
          return true
        }
        act().then(resolve, reject)
      })
    )
    if (steps <= step) stop()
    this.disk = survivor
    await this.boot()
    return steps > step
  }

  /** Appends, flushes and commits records. Three in four share a key, so compaction leaves gaps. */
  async append(leaderEpoch: number, count: number, gap = 0): Promise<void> {
    const { log } = this
    const offsets = Array.from({ length: count }, (_, index) => log.logEndOffset + gap + index)
    for (const offset of offsets) {
      const key = Buffer.from(offset % 4 === 3 ? String(offset) : 'x')
      const bytes = buildBatch([{ key, value: key, headers: [], timestamp: 1 }], { baseOffset: offset, leaderEpoch })
      expect(log.appendReplicated(bytes).ok).to.equal(true)
    }
    await log.flusher.flushNow()
    for (const offset of offsets) {
      if (offset % 4 === 3 && offset < log.flushedOffset) this.#flushed.set(offset, leaderEpoch)
    }
    log.setHighWatermark(log.logEndOffset)
  }

  compact(): Promise<unknown> {
    return this.log.compaction.run(this.#fixture.cleaner.cleaning, LIMITS)
  }

  truncate(end: number): Promise<void> {
    this.#keepOnly(0, end)
    return this.log.truncation.truncateTo(end, { quarantine: 'test' })
  }

  trim(start: number): Promise<void> {
    this.#keepOnly(start, Infinity)
    this.log.retention.deleteRecordsBefore(start)
    return this.log.retention.apply()
  }

  clear(): Promise<void> {
    this.#flushed.clear()
    return this.log.truncation.clearForRebuild(0)
  }

  restartAt(start: number): Promise<void> {
    this.#flushed.clear()
    return this.log.truncation.truncateFullyAndStartAt(start)
  }

  finalize(): Promise<void> {
    this.#level = 3
    this.manager.enableReplicaState()
    return this.manager.checkpoint()
  }

  #keepOnly(start: number, end: number): void {
    for (const offset of this.#flushed.keys()) if (offset < start || offset >= end) this.#flushed.delete(offset)
  }
}
