// Tests that the search for delayed jobs in copied records holds up their cleanup only within limits.

import { expect } from 'chai'

import type { Cleanup } from '../../../../../broker/log/cleanup-holds.ts'
import { CorruptRangeError } from '../../../../../broker/log/segment/corruption.ts'
import { UncheckedRecords } from '../../../../../broker/share/schedule/unchecked-records.ts'
import { sleep } from '../../../../../src/base/async.ts'
import { DUE_TIME_HEADER } from '../../../../../src/base/due-time.ts'
import { BATCH_HEADER_BYTES } from '../../../../../src/records/batch.ts'
import { buildBatch } from '../../../../../src/records/builder.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const END = 100
const KEPT = 10
const CODEC_AT = 22
const plainBatch = () => buildBatch([{ timestamp: 0, key: null, value: Buffer.from(DUE_TIME_HEADER), headers: [] }])

/** The log has a segment of one byte for each offset. */
function setUp(readMs: number, batchAt: (offset: number) => Uint8Array = plainBatch) {
  const [time, logger, health] = [new FakeTime(), new FakeLogger(), { isDiskFull: false }]
  const segments = Array.from({ length: END }, (_, baseOffset) => ({ baseOffset, sizeBytes: 1, newestMs: -1 }))
  const log = {
    health,
    isOpen: true,
    logStartOffset: 0,
    logEndOffset: END,
    epochs: { entries: [] },
    retention: { holds: { startOf: () => 0 }, input: { segments } },
    read: ({ offset }: { offset: number }) =>
      sleep(time, readMs).then(() => ({ bytes: batchAt(offset), nextOffset: offset + 1 }))
  }
  const unchecked = new UncheckedRecords({
    logger,
    clock: time,
    timers: time,
    onInternalError: (error) => logger.error(String(error)),
    keptBytesMax: () => KEPT,
    image: () => ({ topics: new Map([['t', { partitions: [], mirror: { state: 'copying' } }]]) }) as never,
    replicas: {
      jobTopics: { needsMark: () => true, hasJobs: () => false } as never,
      partition: () => ({ leader: {} }) as never,
      recompress: () => Promise.reject(new Error('the batch is malformed'))
    }
  })
  const limit = (cleanup: Cleanup, waitMs = 0) =>
    time.result(unchecked.limit({ log, topicId: 't', partition: 0 } as never, cleanup, END, waitMs))
  return { health, limit, logger, time }
}

describe('the search of unchecked records', () => {
  for (const cleanup of ['retention', 'compaction'] as const) {
    it(`lets ${cleanup} have the records beyond the limits after a minute`, async () => {
      const { limit, logger, time } = setUp(25_000)
      expect(await limit(cleanup)).to.equal(0)
      await time.advance(59_000)
      expect(await limit(cleanup)).to.equal(2)
      await time.advance(1_000)
      expect(await limit(cleanup)).to.equal(END - KEPT)
      await time.advance(70_000)
      expect(await limit(cleanup)).to.equal(END - KEPT + 2)
      expect(logger.lines.map(({ fields }) => fields['unsearchedRecords'])).to.deep.equal([END - KEPT - 2])
    })
  }

  it('does not delay retention on a full disk', async () => {
    const { health, limit, time } = setUp(25_000)
    health.isDiskFull = true
    const startMs = time.monotonicMs()
    await limit('retention', 1_000)
    expect(time.monotonicMs()).to.equal(startMs)
  })

  it('passes corrupt ranges, and malformed batches of every codec', async () => {
    const { limit, logger } = setUp(1, (offset) => {
      const range = { from: { offset }, to: { offset: END - 1 } }
      if (offset === 8) throw new CorruptRangeError(range as never)
      const batch = plainBatch().fill(0xff, BATCH_HEADER_BYTES, BATCH_HEADER_BYTES + 6)
      batch[CODEC_AT] = offset % 8
      return batch
    })
    expect(await limit('retention', 1_000)).to.equal(END)
    expect(logger.lines).to.deep.equal([])
  })
})
