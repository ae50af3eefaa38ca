// Tests the log end offset and the producer state after a crash that follows the deletion of all segments by retention.

import { expect } from 'chai'

import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { createDataDirFixture, orders, type DataDirFixture } from './log-fixture.ts'
import { batch, concat } from './samples.ts'

const PRODUCER = { producerId: 3, producerEpoch: 0, leaderEpoch: 0 }
/** With this configuration, each batch has its own segment. */
const LOG = orders({ segmentBytes: 1 })

/** Writes a transaction whose marker is in the last segment, deletes all records, and loses power. */
async function crashAfterRetention(lostFile?: string): Promise<DataDirFixture> {
  const fixture = createDataDirFixture()
  const log = await (await fixture.open()).open(LOG)
  const record = batch(0, { ...PRODUCER, baseSequence: 0, transactional: true })
  const marker = buildControlBatch({ ...PRODUCER, type: 'COMMIT', coordinatorEpoch: 7, timestamp: 1, baseOffset: 1 })
  expect(log.appendReplicated(concat(record, marker)).ok).to.equal(true)
  await log.flusher.flushNow()
  log.setHighWatermark(2)
  log.retention.deleteRecordsBefore(2)
  await log.retention.apply()
  await log.flusher.flushNow()
  return crashed(fixture, lostFile)
}

/** Loses power, and returns a fixture with a copy of the remaining files. */
function crashed(fixture: DataDirFixture, lostFile?: string): DataDirFixture {
  fixture.disk.losePower()
  const restarted = createDataDirFixture()
  for (const { path } of fixture.disk.view()) {
    if (lostFile === undefined || !path.endsWith(lostFile)) restarted.disk.put(path, fixture.disk.copyOf(path))
  }
  return restarted
}

describe('retention that deletes all segments', () => {
  it('keeps the producer state of the deleted batches across a crash', async () => {
    const log = await (await (await crashAfterRetention()).open()).open(LOG)
    expect(log.logStartOffset).to.equal(2)
    expect(log.producers.find(3)?.coordinatorEpoch).to.equal(7)
  })

  // Swarm seeds 120041 and 130009. If only the renames survived a power loss, no file would hold the log end offset.
  it('renames the old segments only after the new segment is durable', async () => {
    const fixture = createDataDirFixture()
    const log = await (await fixture.open()).open(LOG)
    expect(log.appendReplicated(batch(0)).ok).to.equal(true)
    await log.flusher.flushNow()
    log.retention.deleteRecordsBefore(1)
    const { disk } = fixture
    const rename = disk.rename.bind(disk)
    const wasDurable: boolean[] = []
    disk.rename = (from, to) => {
      if (from.endsWith('0.log'))
        wasDurable.push(disk.view().some(({ durable, path }) => durable && path.endsWith('1.log')))
      return rename(from, to)
    }
    await log.retention.apply()
    expect(wasDurable).to.deep.equal([true])
  })

  for (const [operation, path] of [
    ['write', /txnindex/],
    ['write', /snapshot/],
    ['rename', /snapshot/],
    ['rename', /0[.]log/]
  ] as const) {
    it(`keeps the producers and aborted transactions if it stops at the ${operation} of ${path.source}`, async () => {
      const fixture = createDataDirFixture()
      const log = await (await fixture.open()).open(orders())
      const record = batch(0, { ...PRODUCER, baseSequence: 0, transactional: true })
      const marker = buildControlBatch({ ...PRODUCER, type: 'ABORT', coordinatorEpoch: 7, timestamp: 1, baseOffset: 1 })
      expect(log.appendReplicated(concat(record, marker)).ok).to.equal(true)
      await log.flusher.flushNow()
      log.retention.deleteRecordsBefore(2)
      fixture.disk.failNext(operation, path, 'EIO')
      await log.retention.apply()
      const recovered = await (await crashed(fixture, 'log-start-offset-checkpoint').open()).open(orders())
      expect(recovered.producers.find(3)?.coordinatorEpoch).to.equal(7)
      expect(recovered.producers.aborted.within(0, 2)).to.have.length(recovered.logStartOffset === 0 ? 1 : 0)
    })
  }

  it('writes the snapshot after freeing space if the disk was full', async () => {
    const fixture = createDataDirFixture()
    const log = await (await fixture.open()).open(orders())
    expect(log.appendReplicated(batch(0, { ...PRODUCER, baseSequence: 0 })).ok).to.equal(true)
    await log.flusher.flushNow()
    log.retention.deleteRecordsBefore(1)
    fixture.disk.failNext('write', /snapshot/, 'ENOSPC')
    await log.retention.apply()
    expect(fixture.disk.view().filter(({ path }) => path.includes('0.log'))).to.deep.equal([])
    const recovered = await (await crashed(fixture).open()).open(orders())
    expect(recovered.producers.find(3)?.epoch).to.equal(0)
  })

  it('keeps the log online and frees space when the disk has no room for the snapshot', async () => {
    const fixture = createDataDirFixture()
    const log = await (await fixture.open()).open(orders({ fileDeleteDelayMs: 0 }))
    expect(log.appendReplicated(batch(0, { ...PRODUCER, baseSequence: 0 })).ok).to.equal(true)
    await log.flusher.flushNow()
    log.retention.deleteRecordsBefore(1)
    for (let attempt = 0; attempt < 2; attempt++) fixture.disk.failNext('write', /snapshot/, 'ENOSPC')
    await log.retention.apply()
    await fixture.time.advance(1_000)
    const files = fixture.disk.view().map(({ path }) => path)
    expect(log.offline).to.equal(false)
    expect(files.filter((path) => /0[.]log|[.]snapshot$/.test(path))).to.deep.equal([])
  })

  it('does not reopen a completed transaction when only an older snapshot exists', async () => {
    const log = await (await (await crashAfterRetention('02.snapshot')).open()).open(LOG)
    expect(log.appendReplicated(batch(2)).ok).to.equal(true)
    log.setHighWatermark(3)
    expect(log.lastStableOffset).to.equal(3)
  })
})
