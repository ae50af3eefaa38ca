// Tests the local start of a tiered log: when it moves, and that no crash or disk fault turns it into the log start.

import { expect } from 'chai'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { RemoteReadError } from '../../../../broker/log/tier/remote-records.ts'
import { partitionDirs, verifyPartition } from '../../../../src/cli/log/log-verify.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { STOPS } from './faulty-directory.ts'
import { outline, readAll } from './log-fixture.ts'
import { EPOCHS, headAt, HISTORY, PRODUCER_ID, TieredLog, type Files } from './tiered-log-fixture.ts'

/** Returns a log with the offsets 0 to 9, of which those before 6 are only in the bucket. */
async function offloaded(): Promise<TieredLog> {
  const node = await TieredLog.boot()
  await node.appendTo(10)
  await node.offload(headAt(7))
  expect(node.offsets).to.deep.equal([0, 6, 10])
  return node
}

const without = (files: Files, pattern: RegExp) => new Map([...files].filter(([path]) => !pattern.test(path)))

describe('a tiered log', () => {
  it('deletes nothing without a head that it contains, whatever the retention', async () => {
    const node = await TieredLog.boot(undefined, { retentionBytes: 0 })
    await node.appendTo(4)
    await node.appendTo(10, 3)
    await node.wait(node.log.retention.apply())
    for (const end of [7, 12]) {
      await node.offload(headAt(end))
      expect([node.offsets, node.log.tier.needsRestart]).to.deep.equal([[0, 0, 10], true])
    }
  })

  it('deletes nothing until its first head is durable', async () => {
    const node = await TieredLog.boot()
    await node.appendTo(10)
    node.fixture.disk.failNext('write', /replica-state/, 'ENOSPC')
    await node.offload(headAt(7))
    expect(node.offsets).to.deep.equal([0, 0, 10])
    await node.offload(headAt(7))
    expect(node.offsets).to.deep.equal([0, 6, 10])
  })

  for (const stop of STOPS) {
    it(`keeps a start within the tier, the epochs and the head after a ${stop} (KAFKA-16146)`, async () => {
      const before = await offloaded()
      before.log.retention.deleteRecordsBefore(2)
      await before.wait(before.log.checkpoint.saveLogStart())
      expect(before.log.checkpoint.savedLogStart).to.equal(2)
      const node = await TieredLog.boot(await before.stop(stop))
      await node.expectHistory(2, 10)
      expect([node.log.localLogStartOffset, node.log.tier.head]).to.deep.equal([6, headAt(7)])
      expect(node.log.epochs.endOffsetFor(1)).to.deep.equal({ epoch: 0, endOffset: 3 })
    })
  }

  it('passes `weir log verify`, unless its first local segment is missing', async () => {
    const files = await (await offloaded()).stop('clean stop')
    const temp = makeTempDir('tiered-verify')
    const problems = () => partitionDirs(temp.path).map((dir) => verifyPartition(dir).problems)
    try {
      for (const [path, bytes] of files) {
        mkdirSync(dirname(join(temp.path, path)), { recursive: true })
        writeFileSync(join(temp.path, path), bytes)
      }
      expect(problems()).to.deep.equal([[]])
      rmSync(join(temp.path, [...files.keys()].find((path) => path.endsWith('06.log'))!))
      expect(problems().join()).to.include('first segment starts at offset 8')
    } finally {
      temp.remove()
    }
  })

  it('frees a full disk up to its stored head, without losing its start', async () => {
    const before = await offloaded()
    before.log.tier.setHead(headAt(8))
    await before.wait(before.log.tier.store())
    for (let write = 0; write < 8; write++) before.fixture.disk.failNext('write', /replica-state/, 'ENOSPC')
    await before.offload(headAt(10))
    const node = await TieredLog.boot(await before.stop('power loss'))
    expect([node.offsets, node.log.tier.head]).to.deep.equal([[0, 8, 10], headAt(8)])
    await node.expectHistory(0, 10)
  })

  it('keeps its start when it is reopened after a disk error', async () => {
    const node = await offloaded()
    node.fixture.disk.failNext('write', /leader-epoch/, 'EIO')
    await node.appendTo(11, 9)
    await node.wait(node.log.truncation.truncateTo(10))
    expect(node.log.offline).to.equal(true)
    await node.open()
    await node.expectHistory(0, 10)
  })

  it('has no epochs beyond its end if it loses its files before a new local start is saved', async () => {
    const node = await TieredLog.boot()
    await node.appendTo(10)
    await node.offload(headAt(2))
    const { disk } = node.fixture
    node.log.tier.setHead(headAt(7))
    node.log.tier.advanceLocalStart(6)
    disk.failNext('write', /leader-epoch/, 'EIO')
    await node.appendTo(11, 9)
    await node.wait(node.log.truncation.truncateTo(10))
    for (const { path } of disk.view()) if (path.includes('orders-0/')) await node.wait(disk.remove(path))
    await node.open()
    expect([node.offsets, node.log.epochs.entries]).to.deep.equal([[0, 2, 2], EPOCHS.slice(0, 1)])
  })

  it('keeps its start after the loss of its directory or of the replica state', async () => {
    const files = await (await offloaded()).stop('kill')
    const emptied = await TieredLog.boot(without(files, /orders-0/))
    expect([emptied.offsets, emptied.log.epochs.entries]).to.deep.equal([[0, 6, 6], EPOCHS.slice(0, 2)])
    const stateless = await TieredLog.boot(without(files, /replica-state/), { tierHead: headAt(7, { startOffset: 1 }) })
    expect(stateless.offsets).to.deep.equal([1, 6, 10])
  })

  it('ignores a head that is older, or that lacks its remote records', async () => {
    const node = await offloaded()
    for (const head of [headAt(6), headAt(4, { sequence: 9 }), headAt(9, { root: undefined })]) await node.offload(head)
    await node.open({ localRetention: undefined, retentionBytes: 0 })
    await node.wait(node.log.retention.apply())
    expect([node.offsets, node.log.tier.head]).to.deep.equal([[0, 6, 10], headAt(7)])
  })

  it('starts at its local start once the tier is discarded, even if it only sees the next tier', async () => {
    for (const head of [headAt(7, { root: undefined }), headAt(5, { startOffset: 4 })]) {
      const node = await offloaded()
      await node.offload({ ...head, sequence: 9, discardedOffset: 7 })
      await node.expectHistory(6, 10)
    }
  })

  it('stays online while the bucket fails', async () => {
    const node = await offloaded()
    node.remote.read = () => expect.fail('503 SlowDown')
    const error = await readAll(node.log).catch((cause: unknown) => cause)
    expect(error).to.be.instanceOf(RemoteReadError)
    expect(outline(await readAll(node.log, 8))).to.equal('8-8@4 9-9@4')
  })

  it('finds a timestamp whose segment leaves the disk during the search', async () => {
    const node = await offloaded()
    node.log.tier.setHead(headAt(10, { maxTimestamp: 5 }))
    node.remote.offsetForTimestamp = async (timestamp, _from, end) => {
      await node.log.retention.apply()
      return end > 7 ? { offset: 7, timestamp } : undefined
    }
    expect(await node.wait(node.log.timestamps.offsetForTimestamp(5))).to.include({ offset: 7, leaderEpoch: 4 })
  })
})

interface Operation {
  readonly setUp: (node: TieredLog) => Promise<void>
  readonly run: (node: TieredLog) => Promise<void>
  readonly offsets: readonly [start: number, localStart: number, end: number]
}

/** Does what an elected leader does, including the check whether anything is left to do. */
async function restartAtHead(node: TieredLog): Promise<void> {
  const producers = new ProducerState()
  for (const bytes of HISTORY.slice(0, 8)) producers.update(bytes, 0)
  node.log.tier.setHead(headAt(8))
  if (node.log.tier.needsRestart) {
    const point = { offset: 8, logStartOffset: 1, epochs: EPOCHS, producers: producers.snapshot() }
    await node.wait(node.log.truncation.restart({ ...point, quarantine: 'test' }))
  }
  if (node.log.isOpen) expect(node.log.producers.find(PRODUCER_ID), 'the producer').to.include({ epoch: 0 })
}

const diverge = (end: number) => async (node: TieredLog) => {
  await node.appendTo(4)
  await node.offload(headAt(2))
  await node.appendTo(end, 3)
}

const OPERATIONS: Readonly<Record<string, Operation>> = {
  'local retention': {
    setUp: (node) => node.appendTo(10),
    run: (node) => node.offload(headAt(7)),
    offsets: [0, 6, 10]
  },
  'the deletion of all local segments': {
    setUp: (node) => node.appendTo(8),
    run: (node) => node.offload(headAt(8)),
    offsets: [0, 8, 8]
  },
  'the restart of a new log': { setUp: () => Promise.resolve(), run: restartAtHead, offsets: [1, 8, 8] },
  'the restart of a short dead branch': { setUp: diverge(6), run: restartAtHead, offsets: [1, 8, 8] },
  'the restart of a dead branch of the same length': { setUp: diverge(8), run: restartAtHead, offsets: [1, 8, 8] },
  'the restart of a long dead branch': { setUp: diverge(11), run: restartAtHead, offsets: [1, 8, 8] },
  'a rebuild': {
    setUp: diverge(6),
    run: (node) => node.wait(node.log.truncation.clearForRebuild(0)),
    offsets: [0, 2, 2]
  }
}

describe('a tiered log after a crash @slow', function () {
  this.timeout(60_000)
  for (const [name, { offsets, run, setUp }] of Object.entries(OPERATIONS)) {
    for (const stop of ['kill', 'power loss'] as const) {
      it(`is unchanged or complete after a ${stop} at any step of ${name}`, async () => {
        const [start, , end] = offsets
        for (let step = 1, hasCrashed = true; hasCrashed; step++) {
          const first = await TieredLog.boot()
          await setUp(first)
          const before = outline(await readAll(first.log))
          hasCrashed = await first.crashDuring(step, () => run(first))
          const node = await TieredLog.boot(await first.stop(stop))
          if (!hasCrashed) expect([step > 10, node.offsets]).to.deep.equal([true, offsets])
          if (outline(await readAll(node.log)) !== before) await node.expectHistory(start, end)
          node.log.setHighWatermark(node.log.logEndOffset)
          await run(node)
          expect(node.offsets, `step ${step}`).to.deep.equal(offsets)
          await node.appendTo(12)
          await (await TieredLog.boot(await node.stop('power loss'))).expectHistory(start, 12)
        }
      })
    }
  }
})
