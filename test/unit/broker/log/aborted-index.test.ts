// Tests that a log recovers its aborted transactions when a crash or corruption affects the transaction index files.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { createDataDirFixture, orders, type DataDirFixture } from './log-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

const PRODUCER = { producerId: 3, producerEpoch: 0, leaderEpoch: 0 }
const FIRST_INDEX = `${DIR}/00000000000000000000.txnindex`

/** Returns a transactional record followed by its abort marker. */
function aborted(number: number): Uint8Array {
  return concat(
    batch(2 * number, { ...PRODUCER, baseSequence: number, transactional: true }),
    buildControlBatch({ ...PRODUCER, type: 'ABORT', coordinatorEpoch: 0, timestamp: 1, baseOffset: 2 * number + 1 })
  )
}

/** With this configuration, each segment holds one transaction. */
const LOG = orders({ segmentBytes: aborted(0).length })

async function run(fixture: DataDirFixture, ...numbers: readonly number[]): Promise<PartitionLog> {
  const manager = await fixture.open()
  const log = await manager.open(LOG)
  expect(log.appendReplicated(concat(...numbers.map(aborted))).ok).to.equal(true)
  await log.flusher.flushNow()
  log.setHighWatermark(log.logEndOffset)
  await manager.checkpoint()
  return log
}

/** Returns a fixture with a copy of the files as they would be after a crash. */
function crashed({ disk }: DataDirFixture, ...without: readonly string[]): DataDirFixture {
  const fixture = createDataDirFixture()
  disk.losePower()
  for (const { path } of disk.view()) {
    if (!without.some((suffix) => path.endsWith(suffix))) fixture.disk.put(path, disk.copyOf(path))
  }
  return fixture
}

function abortedOffsets(log: PartitionLog): readonly number[] {
  return log.producers.aborted.within(0, Infinity).map(({ firstOffset }) => firstOffset)
}

describe('aborted transaction index', () => {
  it('survives a second crash when the first occurred between a segment roll and writing its index', async () => {
    const first = createDataDirFixture()
    await run(first, 0, 1)
    const second = crashed(first, '.snapshot', '.txnindex')
    expect(abortedOffsets(await run(second, 2))).to.deep.equal([0, 2, 4])
    expect(abortedOffsets(await run(crashed(second)))).to.deep.equal([0, 2, 4])
  })

  it('outlives its segment when retention is interrupted', async () => {
    const first = createDataDirFixture()
    const log = await run(first, 0, 1, 2)
    log.retention.deleteRecordsBefore(2)
    first.disk.failNext('rename', /00000[.]log/, 'EIO')
    await log.retention.apply()
    await first.disk.syncDir(DIR)
    const recovered = await run(crashed(first, 'log-start-offset-checkpoint'))
    expect([recovered.logStartOffset, ...abortedOffsets(recovered)]).to.deep.equal([0, 0, 2, 4])
  })

  const corruptions: Record<string, (bytes: Uint8Array) => Uint8Array> = {
    'is truncated': (bytes) => bytes.subarray(0, 20),
    'is empty': (bytes) => bytes.subarray(0, 0),
    'is zeros': (bytes) => bytes.fill(0),
    'has a first offset after its marker': (bytes) => bytes.fill(9, 17, 18)
  }
  for (const [how, corrupt] of Object.entries(corruptions)) {
    it(`is rebuilt from the batches when the index file ${how}`, async () => {
      const first = createDataDirFixture()
      await run(first, 0, 1, 2)
      const second = crashed(first)
      second.disk.put(FIRST_INDEX, corrupt(first.disk.copyOf(FIRST_INDEX)))
      expect(abortedOffsets(await run(second))).to.deep.equal([0, 2, 4])
      expect(crashed(second).disk.copyOf(FIRST_INDEX)).to.deep.equal(first.disk.copyOf(FIRST_INDEX))
    })
  }

  it('is rebuilt from the batches after a clean shutdown when summaries, indexes and snapshots are deleted', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(LOG)
    expect(log.appendReplicated(concat(...[0, 1, 2].map(aborted))).ok).to.equal(true)
    log.setHighWatermark(log.logEndOffset)
    await manager.close(1)
    const next = await crashed(fixture, 'log-summaries', '.txnindex', '.snapshot').open()
    expect(abortedOffsets(await next.open(LOG))).to.deep.equal([0, 2, 4])
  })

  it('does not read a corrupt index file during a truncation', async () => {
    const fixture = createDataDirFixture()
    const log = await run(fixture, 0, 1, 2)
    fixture.disk.put(FIRST_INDEX, new Uint8Array(5))
    await log.truncation.truncateTo(4)
    expect([log.offline, ...abortedOffsets(log)]).to.deep.equal([false, 0, 2])
    expect(abortedOffsets(await run(crashed(fixture)))).to.include.members([0, 2])
  })
})
