// Tests which records a log reports as durable. A power loss or crash is injected before each disk operation of a
// scenario, and the durable records must survive.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { baseOffset, lastOffset } from '../../../../src/lib/records/batch.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { CrashingDisk, NEVER, type CrashPoint } from '../../../support/crashing-disk.ts'
import {
  createDataDirFixture,
  endsOf,
  epochEnds,
  createLogFixture,
  orders,
  outline,
  rawLog,
  readAll,
  split,
  type DataDirFixture
} from './log-fixture.ts'
import { batch, concat, type BatchShape } from './samples.ts'

function append(log: PartitionLog, count: number, shape: BatchShape = {}, epoch = 0): void {
  for (let done = 0; done < count; done++) expect(log.append(batch(0, shape), epoch).ok).to.equal(true)
}

/** Returns a disk whose fsyncs complete only when the test releases them. */
function heldDisk(): {
  readonly disk: MemoryDisk
  readonly held: (() => void)[]
  readonly release: () => Promise<void>
} {
  const held: (() => void)[] = []
  let hold = false
  const disk = new MemoryDisk({
    defer: (done) => {
      if (hold) held.push(done)
      else queueMicrotask(done)
    }
  })
  return {
    disk,
    held,
    release: async () => {
      hold = !hold
      for (let turn = 0; turn < 50; turn++) {
        for (const done of held.splice(0)) done()
        await Promise.resolve()
      }
    }
  }
}

describe('partition log, durability', () => {
  it('advances the flushed offset only over records appended before the fsync started', async () => {
    const { disk, held, release } = heldDisk()
    const fixture = await createLogFixture({}, disk)
    const log = await fixture.open()
    const reported: number[] = []
    log.onFlushed = () => {
      reported.push(log.flushedOffset)
    }
    append(log, 2)
    await release()
    const flushing = log.flusher.flushNow()
    await new Promise(setImmediate)
    expect(held.length).to.equal(1)
    append(log, 3)
    expect(log.flushedOffset).to.equal(0)
    await release()
    await flushing
    expect([log.flushedOffset, log.logEndOffset, reported]).to.deep.equal([2, 5, [2]])
    disk.losePower()
    expect(outline(rawLog(disk))).to.equal('0-0@0 1-1@0')
  })

  it('delays a truncation until the running fsync completes, then lowers the flushed offset', async () => {
    for (const cut of [0, 1, 3, 4]) {
      const { disk, release } = heldDisk()
      const fixture = await createLogFixture({}, disk)
      const log = await fixture.open()
      append(log, 2)
      await log.flusher.flushNow()
      append(log, 2)
      await release()
      const flushing = log.flusher.flushNow()
      const truncating = log.truncation.truncateTo(cut)
      await new Promise(setImmediate)
      expect(log.flushedOffset).to.equal(2)
      await release()
      await Promise.all([flushing, truncating])
      expect([log.logEndOffset, log.flushedOffset]).to.deep.equal([cut, cut])
      append(log, 2, {}, 1)
      expect(log.flushedOffset, 'the replacement records are not durable').to.equal(cut)
      await log.flusher.flushNow()
      disk.losePower()
      expect(outline(rawLog(disk))).to.equal(
        [...[0, 1, 2, 3].slice(0, cut).map((at) => `${at}-${at}@0`), `${cut}-${cut}@1`, `${cut + 1}-${cut + 1}@1`].join(
          ' '
        )
      )
      expect(log.flushedOffset).to.equal(cut + 2)
    }
  })

  it('does not resurrect segments removed by a truncation', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: 2 * batch(0).length })
    append(log, 6)
    await log.flusher.flushNow()
    await log.truncation.truncateTo(1)
    append(log, 1, { timestamp: 7 })
    await log.flusher.flushNow()
    expect(log.flushedOffset).to.equal(2)
    fixture.disk.losePower()
    expect(outline(rawLog(fixture.disk))).to.equal('0-0@0 1-1@0')
  })

  it('waits for the running flush on close, then flushes the remaining records', async () => {
    const { disk, release } = heldDisk()
    const fixture = await createLogFixture({}, disk)
    const log = await fixture.open({}, { segmentBytes: 2 * batch(0).length })
    await release()
    append(log, 3)
    const flushing = log.flusher.flushNow()
    await new Promise(setImmediate)
    append(log, 4)
    let closed = false
    const closing = log.close().then((clean) => {
      closed = true
      return clean
    })
    await new Promise(setImmediate)
    expect([closed, log.flushedOffset]).to.deep.equal([false, 0])
    await release()
    await flushing
    expect([await closing, log.flushedOffset]).to.deep.equal([true, 7])
    disk.losePower()
    expect(split(rawLog(disk)).length).to.equal(7)
  })

  it('requests a flush on every append with flush.mode=sync, and on every roll with flush.mode=replicated', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: 2 * batch(0).length })
    append(log, 2)
    await fixture.time.settle()
    expect(log.flushedOffset).to.equal(0)
    append(log, 1)
    await fixture.time.settle()
    expect(log.flushedOffset).to.equal(3)
    append(log, 1)
    await fixture.time.settle()
    expect(log.flushedOffset).to.equal(3)
    log.setConfig({ ...orders().config, flushMode: 'sync' })
    await fixture.time.settle()
    expect(log.flushedOffset).to.equal(4)
    append(log, 1)
    await fixture.time.settle()
    expect(log.flushedOffset).to.equal(5)
  })
})

// ---- crashes ----------------------------------------------------------------------------------------------

const BATCH_BYTES = batch(0, { producerId: 5, producerEpoch: 0, baseSequence: 0 }).length

/** A scenario that runs a log through several leader terms, with one idempotent producer per term. */
class Scenario {
  readonly log: PartitionLog
  readonly manager: LogManager
  readonly config: LogConfig
  #producerId = 5

  constructor(log: PartitionLog, manager: LogManager, config: LogConfig) {
    this.log = log
    this.manager = manager
    this.config = config
  }

  lead(count: number, epoch: number): void {
    this.#producerId++
    for (let baseSequence = 0; baseSequence < count; baseSequence++) {
      const bytes = batch(0, { producerId: this.#producerId, producerEpoch: 0, baseSequence })
      if (!this.log.append(bytes, epoch).ok) throw new DiskError('EIO', '', 'append rejected')
    }
  }

  follow(count: number, epoch: number): void {
    const pushed = Array.from({ length: count }, (_unset, index) =>
      batch(this.log.logEndOffset + index, {
        leaderEpoch: epoch,
        producerId: 5,
        producerEpoch: epoch,
        baseSequence: index
      })
    )
    if (!this.log.appendReplicated(concat(...pushed)).ok) throw new DiskError('EIO', '', 'append rejected')
  }
}

const CONFIG = {
  segmentBytes: 3 * BATCH_BYTES,
  indexIntervalBytes: BATCH_BYTES,
  retentionBytes: 20 * BATCH_BYTES,
  fileDeleteDelayMs: 0
}

const STEPS: readonly ((life: Scenario) => Promise<void> | void)[] = [
  ({ log }) => log.beginEpoch(1),
  (life) => {
    life.lead(2, 1)
  },
  ({ log }) => log.flusher.flushNow(),
  (life) => {
    life.lead(5, 1)
  },
  ({ manager }) => manager.checkpoint(),
  ({ log }) => log.flusher.flushNow(),
  ({ log }) => log.beginEpoch(2),
  (life) => {
    life.lead(4, 2)
  },
  ({ log }) => log.flusher.flushNow(),
  ({ manager }) => manager.checkpoint(),
  // Act as a follower. First truncate the log below the offset that was flushed and checkpointed. Then append batches
  // and roll the segment without flushing.
  ({ log }) => log.truncation.truncateTo(5),
  (life) => {
    life.follow(5, 3)
  },
  (life) => {
    life.follow(2, 4)
  },
  ({ log }) => log.flusher.flushNow(),
  (life) => {
    life.follow(6, 5)
  },
  ({ log }) => log.truncation.truncateTo(13),
  ({ manager }) => manager.checkpoint(),
  (life) => {
    life.lead(4, 7)
  },
  ({ log }) => log.flusher.flushNow(),
  ({ log }) => {
    log.setHighWatermark(log.logEndOffset)
  },
  ({ log }) => {
    log.retention.deleteRecordsBefore(7)
  },
  ({ log }) => log.checkpoint.saveLogStart(),
  ({ log }) => log.retention.apply(),
  ({ log, manager, config }) => {
    log.setConfig({ ...config, retentionMs: 0 })
    return manager.checkpoint()
  },
  (life) => {
    life.lead(3, 7)
  },
  ({ log }) => {
    log.setHighWatermark(log.logEndOffset)
    return log.retention.apply()
  },
  (life) => {
    life.follow(2, 8)
  },
  ({ log }) => log.truncation.truncateFullyAndStartAt(100),
  (life) => {
    life.follow(4, 8)
  },
  ({ log }) => log.flusher.flushNow(),
  ({ manager }) => manager.close(17)
]

const NEW_START = STEPS.length - 4

interface CrashState {
  readonly fixture: DataDirFixture
  readonly effects: number
  /** The step during which the crash occurred. */
  readonly step: number
  readonly flushedOffset: number
  readonly logStartOffset: number
  readonly savedLogStart: number
}

/** Runs the scenario, and calls the `before` callback at the start of each step. */
async function runScenario(
  flushMode: LogConfig['flushMode'],
  crashPoint: CrashPoint,
  before: (fixture: DataDirFixture) => void = () => {}
): Promise<CrashState> {
  const fixture = createDataDirFixture()
  let log: PartitionLog | undefined
  let flushedOffset = 0
  let savedLogStart = 0
  const crashing = new CrashingDisk(fixture.disk, crashPoint, () => {
    flushedOffset = log?.flushedOffset ?? 0
    savedLogStart = log?.checkpoint.savedLogStart ?? 0
  })
  let step = 0
  try {
    const manager = await fixture.open({ disk: crashing })
    const request = orders({ ...CONFIG, flushMode })
    log = await manager.open(request)
    const life = new Scenario(log, manager, request.config)
    for (; step < STEPS.length && !crashing.hasCrashed; step++) {
      before(fixture)
      await STEPS[step]!(life)
      // Let the flusher and the timers finish the work that the step started.
      await log.truncation.truncateTo(log.logEndOffset)
      if (fixture.time.pending > 2) await fixture.time.advance(0)
      if (crashing.hasCrashed) break
    }
  } catch (error) {
    if (!(error instanceof DiskError) || !crashing.hasCrashed) throw error
  }
  await crashing.releaseLocks()
  return {
    fixture,
    effects: crashing.effects,
    step,
    flushedOffset,
    savedLogStart,
    logStartOffset: log?.logStartOffset ?? 0
  }
}

/** Returns true if `found` is a contiguous run of the batches in `whole`. */
function isPartOf(found: readonly Uint8Array[], whole: readonly Uint8Array[]): boolean {
  if (found.length === 0) return true
  const from = whole.findIndex((bytes) => baseOffset(bytes) === baseOffset(found[0]!))
  return from >= 0 && found.every((bytes, index) => isEqual(bytes, whole[from + index]))
}

function isEqual(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return other !== undefined && Buffer.compare(one, other) === 0
}

/**
 * Verifies the log after a crash. All durable records must have survived. The recovered batches must be in the order in
 * which they were appended, and the derived state must match those batches.
 */
async function check(
  crashState: CrashState,
  histories: readonly (readonly Uint8Array[])[],
  why: string
): Promise<void> {
  const { fixture, step, flushedOffset, logStartOffset, savedLogStart } = crashState
  const manager = await fixture.open()
  const log = await manager.open(orders(CONFIG))
  const bytes = await readAll(log, 0)
  const found = split(bytes)
  expect([fixture.metrics.lost, log.flushedOffset], `${why}: nothing durable is lost`).to.deep.equal([
    0,
    log.logEndOffset
  ])
  expect(log.logStartOffset, `${why}: durably deleted records stay deleted`).to.be.at.least(savedLogStart)
  // A crash may completely undo a truncation that was not yet durable.
  const isPart = histories.slice(0, step + 2).some((history) => isPartOf(found, history))
  expect(isPart, `${why}: ${outline(bytes)} was once part of the log`).to.equal(true)
  if (step !== NEW_START || log.logStartOffset === 100) {
    expect(log.logEndOffset, `${why}: the durable part`).to.be.at.least(flushedOffset)
    const before = new Map(histories[step]!.map((one) => [baseOffset(one), one]))
    for (const one of histories[step + 1] ?? histories[step]!) {
      if (lastOffset(one) >= flushedOffset || baseOffset(one) < Math.max(logStartOffset, log.logStartOffset)) continue
      const same = found.find((other) => baseOffset(other) === baseOffset(one))
      expect(
        same !== undefined && (isEqual(same, one) || isEqual(same, before.get(baseOffset(one)))),
        `${why}: durable ${outline(one)}`
      ).to.equal(true)
    }
  }
  const raw = rawLog(fixture.disk)
  expect(Buffer.compare(raw, bytes), why).to.equal(0)
  if (found.length > 0) {
    expect(endsOf((epoch) => log.epochs.endOffsetFor(epoch), 9).join(), why).to.equal(epochEnds(raw, log, 9).join())
  }
  for (const one of found.slice(-5)) {
    const again = log.append(Uint8Array.from(one), 9)
    if (again.ok) expect(again.value.baseOffset, why).to.equal(baseOffset(one))
  }
  // The recovered log must accept new appends.
  const end = log.logEndOffset
  log.append(batch(0), 9)
  await log.flusher.flushNow()
  fixture.disk.losePower()
  const later = await (await fixture.open()).open(orders(CONFIG))
  expect([later.logEndOffset, later.epochs.endOffsetFor(9)], why).to.deep.equal([
    end + 1,
    { epoch: 9, endOffset: end + 1 }
  ])
}

function checkCrashes(flushMode: LogConfig['flushMode']): void {
  /** The batches that the files contained before each step, with a final entry for the state after the last step. */
  const histories: (readonly Uint8Array[])[] = []
  let effects = 0
  before(async () => {
    const crashState = await runScenario(flushMode, NEVER, ({ disk }) => {
      histories.push(split(rawLog(disk)))
    })
    histories.push(split(rawLog(crashState.fixture.disk)))
    effects = crashState.effects
  })

  it('performs many disk operations', () => {
    expect(effects).to.be.above(200)
    expect(histories.length).to.equal(STEPS.length + 1)
  })

  // Crashing after one operation is equivalent to crashing before the next.
  it('keeps durable records after a power loss before any disk operation @slow', async () => {
    for (let at = 1; at <= effects; at++) {
      const crashState = await runScenario(flushMode, { at, when: 'before' })
      crashState.fixture.disk.losePower()
      await check(crashState, histories, `effect ${at} of ${effects}`)
    }
  })

  it('keeps durable records after a kill before every second disk operation @slow', async () => {
    for (let at = 1; at <= effects; at += 2) {
      await check(await runScenario(flushMode, { at, when: 'before' }), histories, `effect ${at} of ${effects}`)
    }
  })
}

describe('partition log, crashes', () => {
  describe('flush.mode=replicated', () => {
    checkCrashes('replicated')
  })
  describe('flush.mode=sync', () => {
    checkCrashes('sync')
  })
})
