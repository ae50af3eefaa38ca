// Tests which records of the filtered topics are backed up.

import { expect } from 'chai'

import { recordCodec } from '../../../../../broker/group/group-record-codec.ts'
import { encodeDeliveryState, stateStartingAt } from '../../../../../broker/group/share/delivery-state.ts'
import { JobFilter } from '../../../../../broker/features/bucket/backup/job-filter.ts'
import {
  batchOf,
  NO_CONTENT,
  sourcesOf,
  toLetter,
  toPart
} from '../../../../../broker/features/queue/dead/letter-format.ts'
import { redactLetters, redactNamedLetters, redactQueueState } from '../../../../../broker/features/queue/redaction.ts'
import { NO_HISTORY, ParkedPage, Turn, Wait } from '../../../../../broker/features/queue/schedule/parked-page.ts'
import { recompressInline } from '../../../../../broker/wiring/compression-thread.ts'
import { concat } from '../../../../../src/lib/base/bytes.ts'
import { baseOffset, headerOf, recordCount, writeBatchHeader } from '../../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { batchesIn, recordsOf } from '../../../../../src/lib/records/record.ts'

describe('the backup of dead jobs', () => {
  it('empties the compressed letters and the parts of a purged topic, and keeps the chunks of an index', async () => {
    const value = Buffer.from('secret')
    const letter = toLetter({ ...NO_CONTENT, value }, { 'topic.id': 'id', content: 'copied' })
    const batches = [
      await recompressInline(batchOf([letter], 1, 0), 'gzip'),
      batchOf([toPart('id', NO_CONTENT, value)], 1, 1),
      batchOf([{ ...NO_CONTENT, key: Buffer.from('id,0,1,q'), value: Buffer.from('[]') }], 1, 2)
    ]
    const filter = new JobFilter(
      (batch, isKept) => redactLetters(recompressInline, batch, (sources) => sources.every(isKept)),
      () => false,
      undefined
    )
    const bytes = await filter.apply(concat(batches))
    const counts = Array.from(batchesIn(bytes), (at) => `${baseOffset(bytes, at)}:${recordCount(bytes, at)}`)
    expect(counts).to.deep.equal(['0:0', '1:0', '2:1'])
  })
})

describe('the backup of a named dead-letter topic', () => {
  const record = { ...NO_CONTENT, value: Buffer.from('secret') }
  const letterOf = (topicId: string) => toLetter(record, { 'topic.id': topicId })
  const redact = (batch: Uint8Array) =>
    redactNamedLetters(recompressInline, batch, (sources) => !sources.includes('excluded'))

  it('empties a compressed batch of letters', async () => {
    const batch = await recompressInline(batchOf([letterOf('excluded'), letterOf('excluded')], 1), 'gzip')
    expect(recordCount(await redact(batch))).to.equal(0)
  })

  it('drops only the letters and parts that contain the letter of an excluded topic', async () => {
    const nested = ['other', 'excluded', 'other'].map((id) => toLetter(letterOf(id), { 'topic.id': 'letters' }))
    const redacted = await redact(await recompressInline(batchOf(nested, 1), 'gzip'))
    expect(Array.from(recordsOf(redacted, 0), ({ offset }) => offset)).to.deep.equal([0, 2])
    expect(sourcesOf(toPart('second', nested[1]!, record.value))).to.deep.equal(['second', 'letters', 'excluded'])
  })

  it('keeps every batch that a broker cannot have written', async () => {
    const forwarded = batchOf([letterOf('excluded')], 1)
    writeBatchHeader(forwarded, 0, { ...headerOf(forwarded, 0), producerId: 7 })
    const headers = [{ key: '__dlq.errors.topic.id', value: Buffer.from('excluded') }]
    for (const batch of [
      forwarded,
      batchOf([letterOf('excluded'), record], 1),
      batchOf([record, letterOf('excluded')], 1),
      batchOf([letterOf('excluded'), letterOf('other')], 1),
      batchOf([toPart('excluded', NO_CONTENT, record.value)], 1),
      buildBatch([{ key: null, value: record.value, headers, timestamp: 1 }])
    ])
      expect(await redact(batch)).to.equal(batch)
  })
})

describe('the backup of queue state', () => {
  function stateRecords(digit: string, reason: string) {
    const id = { group: 'q', topicId: digit.repeat(32), partition: 0 }
    const unfinished = [0, 1].map((at) => ({
      first: at,
      last: at,
      deliveryCount: 1,
      notBeforeMs: 5,
      isDead: at > 0,
      reason
    }))
    const state = encodeDeliveryState({ ...stateStartingAt(9), unfinished }, 1)
    const page = new ParkedPage(0)
    page.insert({ offset: 2, wait: Wait.backoff, dueMs: 70, keyHash: 3, history: { ...NO_HISTORY, reason } }, Turn.next)
    const content = page.encode({ wallMs: 1_000, monotonicMs: 50 })
    const value = { leaderEpoch: 1, owner: 2, formerOwners: [1], sequence: 3, generation: 1, state }
    return [
      recordCodec.encode({ kind: 'shareState', ...id, value }),
      recordCodec.encode({ kind: 'sharePage', ...id, pageKind: 0, page: 0, generation: 1, value: { content } }),
      recordCodec.encode({ kind: 'shareState', ...id, value: { ...value, state: new Uint8Array(0) } }),
      recordCodec.encode({ kind: 'shareState', ...id, value: null })
    ].map((record) => ({ ...record, headers: [], timestamp: 1 }))
  }

  it('omits the state of such a topic if it cannot be decoded', () => {
    const secret = Buffer.from('secret')
    const id = { group: 'q', topicId: 'b'.repeat(32), partition: 0 }
    const value = { leaderEpoch: 1, owner: 2, formerOwners: [], sequence: 3, generation: 1, state: secret }
    const state = recordCodec.encode({ kind: 'shareState', ...id, value })
    const page = { ...id, pageKind: 0, page: 0, generation: 1, value: { content: secret } }
    for (const record of [
      state,
      recordCodec.encode({ kind: 'sharePage', ...page }),
      { ...state, value: secret },
      { ...state, key: state.key.subarray(0, 3) }
    ]) {
      const batch = buildBatch([{ ...record, headers: [], timestamp: 1 }])
      expect(Buffer.from(redactQueueState(batch, () => false)).includes(secret)).to.equal(false)
    }
  })

  it('changes nothing but the errors of the topics that are not kept', () => {
    const batchWith = (reason: string) => buildBatch([...stateRecords('a', 'kept'), ...stateRecords('b', reason)])
    const redacted = redactQueueState(batchWith('secret'), (topicId) => topicId.startsWith('a'))
    expect([...redacted]).to.deep.equal([...batchWith('(not backed up)')])
  })
})
