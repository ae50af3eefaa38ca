// A tiered log in a data directory, with a fixed history in a fake bucket and a disk that can crash at any call.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import type { RemoteRecords } from '../../../../broker/log/tier/remote-records.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import type { StoredHead } from '../../../../src/lib/storage/tier-state.ts'
import { CrashingDisk } from '../../../support/crashing-disk.ts'
import { createDataDirFixture, orders, outline, quickDisk, readAll } from './log-fixture.ts'
import { batch, concat } from './samples.ts'

export const PRODUCER_ID = 3
export const EPOCHS = [0, 1, 2].map((index) => ({ epoch: 2 * index, startOffset: 3 * index }))
/** One batch for each offset. Two of them fill a segment. */
export const HISTORY = Array.from({ length: 12 }, (_, offset) =>
  batch(offset, { leaderEpoch: epochAt(offset), producerId: PRODUCER_ID, producerEpoch: 0, baseSequence: offset })
)
const RANDOM = seededRandom(1)
const TIERED: Partial<LogConfig> = {
  flushMode: 'sync',
  segmentBytes: 2 * HISTORY.at(-1)!.length,
  fileDeleteDelayMs: 0,
  localRetention: { retentionMs: -1, retentionBytes: 0 }
}

export function epochAt(offset: number): number {
  return EPOCHS.findLast(({ startOffset }) => startOffset <= offset)!.epoch
}

export function headAt(endOffset: number, fields: Partial<StoredHead> = {}): StoredHead {
  const root = { key: `archive/${endOffset}`, bytes: 10, crc: 2 ** 32 - 1 }
  const offsets = { startOffset: 0, endOffset, discardedOffset: 0 }
  return {
    sequence: endOffset,
    root,
    ...offsets,
    lastEpoch: epochAt(endOffset - 1),
    bytes: 1,
    maxTimestamp: -1,
    ...fields
  }
}

export type Files = Map<string, Uint8Array>

export class TieredLog {
  readonly fixture = createDataDirFixture(quickDisk())
  readonly #crashPoint = { at: -1, when: 'before' as const }
  readonly #disk = new CrashingDisk(this.fixture.disk, this.#crashPoint)
  readonly remote: RemoteRecords = {
    read: ({ offset }) => {
      expect(offset, 'a remote read').to.be.below(this.log.tier.endOffset)
      return { bytes: HISTORY[offset]!, nextOffset: offset + 1, aborted: [] }
    },
    offsetForTimestamp: () => Promise.resolve(undefined),
    largestTimestamp: () => Promise.resolve(-1),
    findSegment: () => Promise.resolve(undefined)
  }
  manager!: LogManager
  log!: PartitionLog

  /** Unless `config` has a head, the log knows only what it has stored. */
  static async boot(files: Files = new Map(), config: Partial<LogConfig> = {}): Promise<TieredLog> {
    const node = new TieredLog()
    for (const [path, bytes] of files) node.fixture.disk.put(path, bytes)
    node.manager = await node.fixture.open({ random: RANDOM, disk: node.#disk })
    node.manager.enableJournal()
    node.manager.enableReplicaState()
    node.manager.openRemote = () => node.remote
    await node.open(config)
    return node
  }

  async open(config: Partial<LogConfig> = {}): Promise<void> {
    const request = orders({ ...TIERED, ...config })
    this.log = await this.wait(this.manager.open(request))
    this.log.setConfig(request.config)
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.fixture.time.result(promise)
  }

  /** The log start, the local log start and the log end. */
  get offsets(): number[] {
    return [this.log.logStartOffset, this.log.localLogStartOffset, this.log.logEndOffset]
  }

  /** Appends, flushes and commits the history up to `end`, or batches of another branch. */
  async appendTo(end: number, deadEpoch?: number): Promise<void> {
    const { log } = this
    for (let offset = log.logEndOffset; offset < end; offset++) {
      const bytes = deadEpoch === undefined ? HISTORY[offset]! : batch(offset, { leaderEpoch: deadEpoch })
      expect(log.appendReplicated(bytes).ok).to.equal(true)
    }
    await this.wait(log.flusher.flushNow())
    log.setHighWatermark(end)
  }

  /** Commits a head, and applies local retention. */
  offload(head: StoredHead): Promise<void> {
    this.log.tier.setHead(head)
    return this.wait(this.log.retention.apply())
  }

  /** Fails the disk from its call number `step` on. Resolves with false if `act` needs fewer calls. */
  async crashDuring(step: number, act: () => Promise<unknown>): Promise<boolean> {
    this.#crashPoint.at = this.#disk.effects + step
    await act().catch((error: unknown) => expect(error).to.be.instanceOf(DiskError))
    return this.#disk.hasCrashed
  }

  async stop(how: 'clean stop' | 'kill' | 'power loss'): Promise<Files> {
    const { disk } = this.fixture
    if (how === 'clean stop') await this.wait(this.manager.close(1))
    if (how !== 'kill') disk.losePower()
    return new Map(disk.view().map(({ path }) => [path, disk.copyOf(path)]))
  }

  /** Checks that the log is intact, and has the batches and epochs of the history in [start, end). */
  async expectHistory(start: number, end: number): Promise<void> {
    const { log } = this
    expect([log.logStartOffset, log.logEndOffset]).to.deep.equal([start, end])
    expect([log.corruptRanges, log.integrity.storedDamage]).to.deep.equal([[], undefined])
    expect(outline(await this.wait(readAll(log)))).to.equal(outline(concat(...HISTORY.slice(start, end))))
    for (let offset = start; offset < end; offset++) expect(log.epochs.epochAt(offset)).to.equal(epochAt(offset))
  }
}
