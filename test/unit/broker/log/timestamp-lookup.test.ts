// Tests how lookups by timestamp interact with compaction, concurrent appends and concurrent trims.

import { expect } from 'chai'

import { Segment } from '../../../../broker/log/segment/segment.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { createLogFixture } from './log-fixture.ts'
import { COMPACTION, contentOf, pass } from './purge-fixture.ts'
import { batch, concat, emptyBatch } from './samples.ts'

const DELETE_DELAY_MS = 5_000

const record = (key: string, timestamp: number) =>
  buildBatch([{ key: Buffer.from(key), value: Buffer.from('value'), headers: [], timestamp }])

/** Creates a log with one record per segment. Compaction removes the first record, which has the largest timestamp. */
async function createCompactableLog() {
  const fixture = await createLogFixture()
  const config = { compaction: COMPACTION, segmentBytes: record('a', 0).length, fileDeleteDelayMs: DELETE_DELAY_MS }
  const log = await fixture.open({}, config)
  for (const bytes of [record('a', 500), record('a', 100), record('b', 200)]) log.append(bytes, 0)
  return { fixture, log }
}

describe('timestamp lookup', () => {
  it('ignores the largest timestamp of a segment that compaction has emptied', async () => {
    const { fixture, log } = await createCompactableLog()
    expect(await log.timestamps.offsetOfMaxTimestamp()).to.include({ offset: 0, timestamp: 500 })
    await pass(log, fixture)
    expect(await contentOf(log)).to.equal('a b')
    expect(await log.timestamps.offsetOfMaxTimestamp()).to.include({ offset: 2, timestamp: 200 })
  })

  it('ignores the timestamp of an empty batch in a trimmed segment', async () => {
    const log = await (await createLogFixture()).open()
    log.appendReplicated(concat(batch(0, { timestamp: 2_000 }), emptyBatch(1, 1), batch(2, { timestamp: 100 })))
    log.retention.deleteRecordsBefore(1)
    expect(await log.timestamps.offsetOfMaxTimestamp()).to.include({ offset: 2, timestamp: 100 })
  })

  it('searches the replacement of a segment that is compacted and deleted during the lookup', async () => {
    const { fixture, log } = await createCompactableLog()
    const original = Object.getOwnPropertyDescriptor(Segment.prototype, 'offsetForTimestamp')!
    const restore = () => Object.defineProperty(Segment.prototype, 'offsetForTimestamp', original)
    Segment.prototype.offsetForTimestamp = async function (...args) {
      restore()
      await pass(log, fixture)
      await fixture.time.advance(DELETE_DELAY_MS)
      return this.offsetForTimestamp(...args)
    }
    expect(await log.timestamps.offsetForTimestamp(50).finally(restore)).to.include({ offset: 1, timestamp: 100 })
  })

  it('returns a remaining record if its first match is deleted during the lookup', async () => {
    for (let delay = 0; delay < 70; delay++) {
      const log = await (await createLogFixture()).open()
      for (const [epoch, timestamp] of [900, 500, 20].entries()) log.append(batch(0, { timestamp }), epoch)
      log.retention.deleteRecordsBefore(1)
      const lookup = log.timestamps.offsetOfMaxTimestamp()
      for (let microtask = 0; microtask < delay; microtask++) await Promise.resolve()
      log.retention.deleteRecordsBefore(2)
      expect(await lookup, `after ${delay} microtasks`).to.be.deep.oneOf([
        { offset: 1, timestamp: 500, leaderEpoch: 1 },
        { offset: 2, timestamp: 20, leaderEpoch: 2 }
      ])
    }
  })

  it('does not mistake the first record for the largest timestamp if it is appended during the lookup', async () => {
    for (let delay = 0; delay < 10; delay++) {
      const log = await (await createLogFixture()).open()
      const lookup = log.timestamps.offsetOfMaxTimestamp()
      for (let microtask = 0; microtask < delay; microtask++) await Promise.resolve()
      log.append(batch(0, { records: 3 }), 0)
      expect((await lookup)?.offset, `after ${delay} microtasks`).to.be.oneOf([undefined, 2])
    }
  })
})
