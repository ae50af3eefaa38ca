// Tests that the readers of a queue's log continue after an unreadable batch.

import { expect } from 'chai'

import type { DeadJobs } from '../../../../../broker/features/queue/dead/dead-jobs.ts'
import { withCodec, type LetterTopics } from '../../../../../broker/features/queue/dead/letter-topics.ts'
import { fillInRedriven } from '../../../../../broker/features/queue/dead/redriven-read.ts'
import { redactNamedLetters } from '../../../../../broker/features/queue/redaction.ts'
import { LogAge } from '../../../../../broker/features/queue/space/log-age.ts'
import type { FetchOutcome } from '../../../../../broker/replica/fetch/partition-read.ts'
import type { Partition } from '../../../../../broker/replica/partition.ts'
import { recompressInline } from '../../../../../broker/wiring/compression-thread.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { largeUnreadableBatch, unreadableBatch } from '../../../../support/unreadable-batch.ts'

const jobAt = (baseOffset: number) =>
  buildBatch([{ key: null, value: null, headers: [], timestamp: 1 }], { baseOffset })

for (const [size, build] of [
  ['small', unreadableBatch],
  ['large', largeUnreadableBatch]
] as const) {
  describe(`a ${size} unreadable batch in a queue's log`, () => {
    it('is backed up unchanged from a named dead-letter topic', async () => {
      const batch = build()
      expect(await redactNamedLetters(recompressInline, batch, () => false)).to.equal(batch)
    })

    it('is returned whole for a redriven job in a compacted log', async () => {
      const letters = { recompress: withCodec.bind(null, recompressInline) } as unknown as LetterTopics
      const jobs = { redriven: { offsetsFrom: () => [1] } } as unknown as DeadJobs
      const read = { parts: [build(), jobAt(9)], nextOffset: 10 } as unknown as FetchOutcome
      expect(await fillInRedriven(letters, jobs, 1, read)).to.include({ fault: undefined, nextOffset: 3 })
    })

    it('does not hide the due jobs after it', async () => {
      const read = () => Promise.resolve({ bytes: Buffer.concat([build(), jobAt(3)]), nextOffset: 4 })
      const log = { isOpen: true, logStartOffset: 0, localLogStartOffset: 0, highWatermark: 4, read }
      const time = new FakeTime()
      const found = new LogAge(time, { log } as unknown as Partition).hasDueRecord(1, 4)
      await time.advance(1)
      expect(await found).to.equal(true)
    })
  })
}
