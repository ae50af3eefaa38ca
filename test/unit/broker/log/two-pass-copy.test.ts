// Copies a data directory twice without deleting files, as rsync does by default. The copy has the final version of
// every file, and also those that the broker removed between the passes. It must open like the original.

import { expect } from 'chai'

import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { decodeLayout } from '../../../../src/lib/storage/log-layout.ts'
import { seeded } from '../../../support/numbers.ts'
import { abortedTransaction, observe, STOPS, type Files, type Stop } from './faulty-directory.ts'
import { createDataDirFixture, orders, TOPIC_ID } from './log-fixture.ts'

const DIR = '/data/orders-0'
const OTHER_ID = 'fedcba9876543210fedcba9876543210'
const COMPACTION = { minDirtyRatio: 1, minLagMs: 0, maxLagMs: Number.MAX_SAFE_INTEGER, deleteRetentionMs: 0 }
const CONFIG = { segmentBytes: 400, fileDeleteDelayMs: 0, flushMode: 'sync', compaction: COMPACTION } as const
const LIMITS = { mapBytesMax: 2 ** 16, ioBytesPerSecond: Infinity, minFreeBytes: 0 }
/** Shared by all processes, so that no two journals have the same id. */
const IDS = seededRandom(1)

class Broker {
  fixture = createDataDirFixture()
  manager!: LogManager
  log!: PartitionLog
  topicId = TOPIC_ID
  isFinalized = true
  epoch = 0

  get files(): Files {
    const { disk } = this.fixture
    return new Map(disk.view().map(({ path }) => [path, disk.copyOf(path)]))
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.fixture.time.result(promise)
  }

  async boot(files: Files): Promise<void> {
    this.fixture = createDataDirFixture()
    for (const [path, bytes] of files) this.fixture.disk.put(path, bytes.slice())
    this.manager = await this.fixture.open({ random: IDS, journalBytes: 2 ** 17 })
    this.manager.enableJournal()
    this.manager.enableReplicaState()
    if (this.isFinalized) this.manager.enableSegmentLists()
  }

  async start(files: Files = new Map()): Promise<this> {
    await this.boot(files)
    await this.open()
    return this
  }

  async open(): Promise<void> {
    this.epoch++
    this.log = await this.wait(this.manager.open(orders(CONFIG, this.topicId)))
  }

  async stop(how: Stop): Promise<Files> {
    if (how === 'clean stop') await this.wait(this.manager.close(this.epoch))
    if (how !== 'kill') this.fixture.disk.losePower()
    return this.files
  }

  async restart(how: Stop): Promise<void> {
    await this.start(await this.stop(how))
  }

  async #append(batches: readonly Uint8Array[]): Promise<void> {
    for (const bytes of batches) {
      expect(this.log.append(bytes, this.epoch).ok).to.equal(true)
      await this.fixture.time.settle()
    }
  }

  write(count: number, valueBytes = 20): Promise<void> {
    const record = { value: new Uint8Array(valueBytes).fill(this.epoch), headers: [], timestamp: 1 }
    return this.#append(Array.from({ length: count }, (_, n) => buildBatch([{ ...record, key: Uint8Array.of(n % 3) }])))
  }

  abort(): Promise<void> {
    return this.#append(abortedTransaction(0, ++this.epoch))
  }

  checkpoint(): Promise<void> {
    return this.wait(this.manager.checkpoint())
  }

  async compact(): Promise<void> {
    this.log.setHighWatermark(this.log.logEndOffset)
    this.log.setConfig(orders({ ...CONFIG, segmentBytes: 1500 }).config)
    await this.wait(this.log.compaction.run(this.fixture.cleaner.cleaning, LIMITS))
    this.log.setConfig(orders(CONFIG).config)
  }

  async truncate(count: number): Promise<void> {
    this.epoch++
    await this.wait(this.log.truncation.truncateTo(Math.max(this.log.highWatermark, this.log.logEndOffset - count)))
  }

  async trim(count: number): Promise<void> {
    this.log.retention.deleteRecordsBefore(Math.min(this.log.logStartOffset + count, this.log.logEndOffset))
    await this.wait(this.log.retention.apply())
  }

  async recreate(): Promise<void> {
    await this.wait(this.manager.delete(orders({}, this.topicId)))
    this.topicId = this.topicId === TOPIC_ID ? OTHER_ID : TOPIC_ID
    await this.open()
  }

  async retain(): Promise<void> {
    const topic = { topic: 'orders', topicId: TOPIC_ID, partitions: [0], isErasable: true, missedMarkers: [] }
    await this.wait(this.manager.closeDeleted(orders()))
    this.manager.retained.keep([topic], () => true)
    await this.wait(this.manager.retained.moveAll())
  }

  /** Returns the files as they were before each rename during `act`, and at its end. */
  async statesDuring(act: () => Promise<void>): Promise<Files[]> {
    const { disk } = this.fixture
    const rename = disk.rename.bind(disk)
    const states: Files[] = []
    disk.rename = (from, to) => {
      states.push(this.files)
      return rename(from, to)
    }
    await act()
    disk.rename = rename
    return [...states, this.files]
  }
}

/** Opens `files`, and observes the log at once, after a crash, and after a truncation, which loads an older snapshot. */
async function outcomeOf(files: Files, topicId: string) {
  const broker = await Object.assign(new Broker(), { topicId }).start(files)
  const seen = []
  for (const step of [() => broker.log.confirmFiles(), () => broker.restart('kill'), () => broker.truncate(3)]) {
    await step()
    const { corruptRanges, epochs, integrity, logEndOffset, offline } = broker.log
    expect({ corruptRanges, offline }).to.deep.equal({ corruptRanges: [], offline: false })
    seen.push({ ...(await observe(broker.log)), epoch: epochs.epochAt(logEndOffset - 1), damage: integrity.damage })
  }
  return seen
}

async function expectSameLog(first: Files, second: Files, topicId = TOPIC_ID): Promise<void> {
  expect(await outcomeOf(new Map([...first, ...second]), topicId)).to.deep.equal(await outcomeOf(second, topicId))
}

async function filled(): Promise<Broker> {
  const broker = await new Broker().start()
  for (let round = 0; round < 3; round++) {
    await broker.write(7)
    await broker.abort()
  }
  await broker.checkpoint()
  return broker
}

const CHANGES: Record<string, (broker: Broker) => Promise<void>> = {
  compaction: (broker) => broker.compact(),
  retention: async (broker) => {
    await broker.write(12)
    await broker.trim(36)
  },
  'a truncation': (broker) => broker.truncate(21),
  'a truncation and new segments': async (broker) => {
    await broker.truncate(21)
    await broker.write(12, 1)
  },
  'a new copy from the leader': async (broker) => {
    await broker.wait(broker.log.truncation.clearForRebuild(0))
    await broker.write(3)
  },
  'the re-creation of the topic': async (broker) => {
    await broker.recreate()
    await broker.write(7, 1)
  },
  'a restart that ends the journal': async (broker) => {
    await broker.compact()
    await broker.restart('clean stop')
  },
  'a restart that ends the epoch journal': async (broker) => {
    await broker.truncate(21)
    await broker.restart('clean stop')
    await broker.write(25)
  }
}

describe('a data directory that is copied in two passes', () => {
  for (const [name, change] of Object.entries(CHANGES)) {
    for (const how of STOPS) {
      it(`opens like the original after ${name} and a ${how}`, async () => {
        const broker = await filled()
        await broker.restart('kill')
        await broker.write(3)
        const running = broker.files
        const stopped = await broker.stop('clean stop')
        await broker.start(stopped)
        await broker.write(2)
        await change(broker)
        const second = await broker.stop(how)
        for (const first of [running, stopped]) await expectSameLog(first, second, broker.topicId)
      })
    }
  }

  it('opens like the original if either pass sees an unfinished compaction @slow', async () => {
    const broker = await filled()
    const early = await broker.statesDuring(() => broker.compact())
    await broker.write(9)
    const before = broker.files
    const late = await broker.statesDuring(() => broker.compact())
    const swapping = early.find((files) => [...files.keys()].some((path) => path.endsWith('.swap')))!
    for (const second of late) for (const first of [before, swapping]) await expectSameLog(first, second)
    const stopped = await broker.stop('clean stop')
    for (const first of early) await expectSameLog(first, stopped)
  })

  for (const how of STOPS) {
    it(`ignores the gap index and start marker of an earlier topic after a ${how}`, async () => {
      const broker = await filled()
      await broker.compact()
      const first = new Map(broker.files).set(`${DIR}/00000000000000000004.start`, new Uint8Array(0))
      await broker.recreate()
      await broker.write(9)
      await expectSameLog(first, await broker.stop(how), OTHER_ID)
    })

    it(`ignores the markers of an earlier topic in an empty log after a ${how}`, async () => {
      const broker = await filled()
      const first = new Map(broker.files)
      for (const name of ['00000000000000000004.start', 'producers.lost'])
        first.set(`${DIR}/${name}`, new Uint8Array(0))
      await broker.restart('clean stop')
      await broker.recreate()
      const { log } = await broker.start(new Map([...first, ...(await broker.stop(how))]))
      expect([log.logEndOffset, log.producers.lostBefore]).to.deep.equal([0, undefined])
    })

    for (const isStillDeleted of [true, false]) {
      it(`undeletes the later directory ${isStillDeleted ? 'after' : 'at'} the start that follows a ${how}`, async () => {
        const broker = await filled()
        const first = broker.files
        await broker.write(5)
        const expected = await observe(broker.log)
        await broker.retain()
        await broker.boot(new Map([...first, ...(await broker.stop(how))]))
        if (isStillDeleted) await broker.retain()
        await broker.open()
        expect(await observe(broker.log)).to.deep.equal(expected)
      })
    }

    it(`quarantines the revived segments after a ${how}`, async () => {
      const broker = await filled()
      const first = broker.files
      await broker.compact()
      const second = await broker.stop(how)
      await broker.start(new Map([...first, ...second]))
      await broker.log.confirmFiles()
      const revived = [...first.keys()].filter((path) => path.endsWith('.log') && !second.has(path))
      const kept = [...broker.files].filter(([path]) => /quarantine.*\.log$/.test(path))
      expect(revived).to.have.length.above(0)
      expect(kept.map(([, bytes]) => bytes)).to.deep.equal(revived.map((path) => first.get(path)))
    })
  }

  it('lists the segments of an idle log once the level is finalized', async () => {
    const broker = await Object.assign(new Broker(), { isFinalized: false }).start()
    await broker.write(20)
    const first = broker.files
    await broker.compact()
    await broker.checkpoint()
    expect(decodeLayout(broker.log.checkpoint.offsets.layout!)!.segments).to.equal(undefined)
    broker.manager.enableSegmentLists()
    await broker.fixture.time.settle()
    await expectSameLog(first, await broker.stop('kill'))
  })

  it('opens like the original after random changes @slow', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const random = seeded(seed)
      const below = (bound: number) => Math.floor(random() * bound)
      const broker = await filled()
      const steps = [
        () => broker.write(below(14), below(60)),
        () => broker.write(below(5)),
        () => broker.abort(),
        () => broker.checkpoint(),
        () => broker.compact(),
        () => broker.truncate(below(20)),
        () => broker.trim(below(15)),
        () => broker.restart(STOPS[below(3)]!),
        () => (below(3) === 0 ? broker.recreate() : broker.restart('clean stop'))
      ]
      const run = async () => {
        for (let left = below(10); left >= 0; left--) await steps[below(steps.length)]!()
      }
      await run()
      const first = broker.files
      await run()
      await expectSameLog(first, await broker.stop(STOPS[below(3)]!), broker.topicId).catch((error: Error) => {
        throw Object.assign(error, { message: `seed ${seed}: ${error.message}` })
      })
    }
  })
})

describe('the segments of an earlier replica that have not been swept yet', () => {
  /** The leftovers start at every fourth offset. The log has `batches` batches, and rolls at every fifth. */
  async function expectSameAfter(act: (broker: Broker) => Promise<void>, how: Stop, batches = 12): Promise<void> {
    const broker = await new Broker().start()
    await broker.write(40)
    await broker.checkpoint()
    const first = broker.files
    await broker.wait(broker.manager.delete(orders()))
    await broker.open()
    await broker.write(batches, 1)
    broker.log.setHighWatermark(batches)
    const second = await broker.stop('clean stop')
    const outcomes = []
    for (const files of [second, new Map([...first, ...second])]) {
      const copy = await Object.assign(new Broker(), { epoch: broker.epoch }).start(files)
      expect(copy.files.has(`${DIR}/00000000000000000012.log`)).to.equal(files !== second)
      await act(copy)
      await copy.wait(copy.log.flusher.flushNow())
      expect(copy.log.offline).to.equal(false)
      outcomes.push(await outcomeOf(await copy.stop(how), TOPIC_ID))
    }
    expect(outcomes[1]).to.deep.equal(outcomes[0])
  }

  for (const how of STOPS) {
    it(`are ignored after an append and a ${how}`, () => expectSameAfter((broker) => broker.write(1, 1), how))

    it(`do not fail an append that rolls to one of their names, before a ${how}`, () =>
      expectSameAfter((broker) => broker.write(14, 1), how))

    it(`do not fail the first append to an empty log, before a ${how}`, () =>
      expectSameAfter((broker) => broker.write(14, 1), how, 0))
  }

  it('do not fail a retention that deletes the active segment', () =>
    expectSameAfter((broker) => broker.trim(12), 'clean stop'))

  it('do not fail the roll of an idle, compacted log', () =>
    expectSameAfter(async ({ fixture, log }) => {
      log.setConfig(orders({ ...CONFIG, compaction: { ...COMPACTION, maxLagMs: 1 } }).config)
      await fixture.time.settle()
      expect(log.compaction.isActiveOverdue).to.equal(true)
      log.retention.sealOverdue()
    }, 'clean stop'))
})

describe('a flushed segment after the recovery point', () => {
  const PATH = `${DIR}/00000000000000000008.log`

  /** Returns the files after a crash, without the journal, which would restore the segment. */
  async function crashed(): Promise<Files> {
    const broker = await new Broker().start()
    await broker.write(2)
    await broker.checkpoint()
    await broker.write(24)
    await broker.wait(broker.log.flusher.flushNow())
    return new Map([...broker.files].filter(([path]) => !path.startsWith('/data/journal')))
  }

  it('keeps the later segments if its last record is corrupt', async () => {
    const files = await crashed()
    files.get(PATH)!.fill(0xff, -1)
    const { log } = await new Broker().start(files)
    expect(log.corruptRanges.map(({ from, to }) => [from.offset, to.offset])).to.deep.equal([[11, 12]])
    expect([log.logEndOffset, log.integrity.damage]).to.deep.equal([26, undefined])
  })

  it('leaves the log uncertain if it is cut short, also after a crash during recovery', async () => {
    const files = await crashed()
    const broker = new Broker()
    await broker.boot(new Map(files).set(PATH, files.get(PATH)!.slice(0, -1)))
    const { disk } = broker.fixture
    const remove = disk.remove.bind(disk)
    const states: Files[] = []
    disk.remove = (path) => {
      if (path.endsWith('.log')) states.push(broker.files)
      return remove(path)
    }
    await broker.open()
    expect(states).to.have.length.above(2)
    for (const state of states)
      expect((await new Broker().start(state)).log.integrity.damage?.condition).to.equal('uncertain')
  })

  it('is never dropped silently @slow', async () => {
    const files = await crashed()
    const bytes = files.get(PATH)!
    const cases = [new Map([...files].filter(([path]) => !path.startsWith(PATH.slice(0, -3))))]
    for (let at = 0; at < bytes.length; at += 11) {
      for (const damaged of [bytes.slice(0, at), bytes.with(at, bytes[at]! ^ 1)])
        cases.push(new Map(files).set(PATH, damaged))
    }
    for (const [index, damaged] of cases.entries()) {
      const { log } = await new Broker().start(damaged)
      expect(log.integrity.damage?.condition, `case ${index}`).to.equal(log.logEndOffset < 26 ? 'uncertain' : undefined)
    }
  })
})
