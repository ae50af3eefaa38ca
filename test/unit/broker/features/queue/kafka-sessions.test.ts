// Tests ShareFetch and ShareAcknowledge on a running broker: sessions, limits, locks, and invalid requests.

import { expect } from 'chai'

import { errorName, type ErrorName } from '../../../../../src/lib/base/error-code.ts'
import { AcknowledgeTypeCode, ShareAcquireMode } from '../../../../../src/lib/kafka/share-protocol.ts'
import { until } from '../../../../support/ledger.ts'
import {
  accept,
  release,
  renew,
  ShareMember,
  summaryOf,
  type AcknowledgementBatch,
  type FetchFields
} from '../../../../support/share-member.ts'
import { HOUR_MS, LOCK_MS, numbers, useQueues } from './queue-fixture.ts'

const { ACCEPT, GAP, REJECT, RELEASE } = AcknowledgeTypeCode
const LONG_POLL = { maxWaitMs: Number(HOUR_MS) }

describe('a share group on the Kafka port', () => {
  const queues = useQueues({ brokers: 1 })

  /** Creates a queue with one batch of `records`, and a member that holds the first `held` of them. */
  async function holding(held: number, records = held, settings = {}) {
    const queue = await queues.create(settings)
    await queue.write(numbers(records))
    const member = await queue.member()
    await member.take(held)
    return { queue, member }
  }

  describe('fetches', () => {
    it('give each record to one member, and never again once it is accepted', async () => {
      const queue = await queues.create()
      await queue.write(['a', 'b', 'c'])
      const first = await queue.member()
      const second = await queue.member()
      expect((await first.take(2)).map(({ value }) => value)).to.deep.equal(['a', 'b'])
      expect(summaryOf(await second.take(1))).to.equal('2#1')
      expect(await first.acknowledge([accept(0, 1)], { shareSessionEpoch: -1 })).to.equal('NONE')
      expect(summaryOf((await second.fetch()).deliveries)).to.equal('')
      await queue.untilStartOffset(2)
    })

    it('start at the latest offset by default', async () => {
      const queue = await queues.create({ 'share.auto.offset.reset': 'latest' })
      await queue.write(['old'])
      const member = await queue.member()
      await member.fetch()
      await queue.untilStartOffset(1)
      await queue.write(['new'])
      expect(await member.take(1)).to.deep.equal([{ offset: 1, count: 1, value: 'new' }])
    })

    it('round the record limit up to a batch, unless it is strict', async () => {
      const { member, queue } = await holding(1, 3)
      await queue.write(numbers(2))
      await queue.write(numbers(2))
      const batchOptimized = { maxRecords: 1, shareAcquireMode: ShareAcquireMode.BATCH_OPTIMIZED }
      expect(summaryOf((await member.fetch(batchOptimized)).deliveries)).to.equal('1#1 2#1')
      expect(summaryOf((await member.fetch({ maxRecords: 1 }, [], 1)).deliveries)).to.equal('3#1 4#1')
    })

    it('return one batch that is larger than MaxBytes, and nothing for a limit of 0', async () => {
      const { member, queue } = await holding(1)
      await queue.write(['first'])
      await queue.write(['second'])
      expect((await member.fetch({ ...LONG_POLL, maxBytes: 0 })).deliveries).to.deep.equal([])
      expect((await member.fetch({ ...LONG_POLL, maxRecords: 0 })).deliveries).to.deep.equal([])
      expect(summaryOf((await member.fetch({ maxBytes: 1 })).deliveries)).to.equal('1#1')
    })

    it('wait for a new record, and for a released one', async () => {
      const { member, queue } = await holding(1)
      const other = await queue.member()
      const [written] = await Promise.all([other.fetch(LONG_POLL), queue.write(['late'])])
      expect(summaryOf(written.deliveries)).to.equal('1#1')
      const [released] = await Promise.all([other.fetch(LONG_POLL), member.acknowledge([release(0)])])
      expect(summaryOf(released.deliveries)).to.equal('0#2')
    })

    it('carry acknowledgements, whose error is reported separately', async () => {
      const { member } = await holding(2, 4)
      const accepted = await member.fetch({ maxRecords: 1 }, [accept(1)])
      expect([accepted.acknowledgeError, summaryOf(accepted.deliveries)]).to.deep.equal(['NONE', '2#1'])
      const { acknowledgeError, deliveries, error } = await member.fetch({}, [accept(1)])
      expect([error, acknowledgeError, summaryOf(deliveries)]).to.deep.equal(['NONE', 'INVALID_RECORD_STATE', '3#1'])
    })

    it('serve the partitions of a session in turn, until one is forgotten', async () => {
      const queue = await queues.create({}, { partitions: 2 })
      for (const partition of [0, 1]) await queue.write(numbers(50), partition)
      const member = await queue.member()
      const { topicId } = queue
      const next = async (fields: FetchFields) => {
        const { response } = await member.fetch({ ...LONG_POLL, maxRecords: 1, topics: [], ...fields })
        return response.responses[0]!.partitions.find(({ acquiredRecords }) => acquiredRecords.length > 0)!
          .partitionIndex
      }
      for (const partitionIndex of [0, 1]) {
        const topics = [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches: [] }] }]
        await next({ shareSessionEpoch: 0, topics })
      }
      await member.fetch({ maxRecords: 0 })
      expect([await next({}), await next({}), await next({}), await next({})]).to.have.members([0, 0, 1, 1])
      const forgottenTopicsData = [{ topicId, partitions: [0] }]
      expect([await next({ forgottenTopicsData }), await next({}), await next({})]).to.deep.equal([1, 1, 1])
    })

    it('report an unknown topic id or partition', async () => {
      const queue = await queues.create()
      const member = await queue.member()
      const errorOf = async (topicId: string, partitionIndex: number) => {
        const topics = [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches: [] }] }]
        return (await member.fetch({ ...LONG_POLL, shareSessionEpoch: 0, topics })).error
      }
      expect(await errorOf('ab'.repeat(16), 0)).to.equal('UNKNOWN_TOPIC_ID')
      expect(await errorOf(queue.topicId, 1)).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
      expect(await errorOf(queue.topicId, -1)).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    })

    it('fail for a consumer group, and leave its offsets alone', async () => {
      const { member, queue } = await holding(1)
      const { admin } = queues.base.weir
      await admin.resetGroup('classic', 'start', { partitions: [{ topic: queue.name, partition: 0 }], execute: true })
      const { deliveries, error, partition } = await new ShareMember(member.client, 'classic', queue.topicId).fetch(
        LONG_POLL
      )
      expect([error, deliveries]).to.deep.equal(['UNKNOWN_SERVER_ERROR', []])
      expect(partition!.errorMessage).to.include('share group')
      expect((await admin.describeGroup('classic')).partitions.map(({ offset }) => offset)).to.deep.equal([0])
    })
  })

  describe('acknowledgements', () => {
    it('may have one type for each offset', async () => {
      const { member } = await holding(4)
      const acknowledgeTypes = [ACCEPT, RELEASE, REJECT, GAP]
      expect(await member.acknowledge([{ firstOffset: 0, lastOffset: 3, acknowledgeTypes }])).to.equal('NONE')
      expect(summaryOf((await member.fetch()).deliveries)).to.equal('1#2')
    })

    const typed = (...acknowledgeTypes: number[]) => ({ firstOffset: 0, lastOffset: 2, acknowledgeTypes })
    /** The member holds the offsets 0 to 3, another member holds 4, and 5 has not been delivered. */
    const INVALID: readonly (readonly [string, ErrorName, readonly AcknowledgementBatch[]])[] = [
      ["another member's record", 'INVALID_RECORD_STATE', [accept(0), accept(4)]],
      ["a range that ends in another member's record", 'INVALID_RECORD_STATE', [accept(0, 4)]],
      ['a record that has not been delivered', 'INVALID_REQUEST', [accept(0), accept(5)]],
      ['a range beyond the end of the log', 'INVALID_REQUEST', [accept(0, Number.MAX_SAFE_INTEGER)]],
      ['overlapping ranges', 'INVALID_REQUEST', [accept(0, 2), release(1, 3)]],
      ['ranges that share one offset', 'INVALID_RECORD_STATE', [accept(0, 1), release(1, 2)]],
      ['descending ranges', 'INVALID_REQUEST', [accept(2), accept(0)]],
      ['a range that ends before it starts', 'INVALID_REQUEST', [accept(2, 1)]],
      ['a negative offset', 'INVALID_REQUEST', [accept(-5, 1)]],
      ['no type', 'INVALID_REQUEST', [typed()]],
      ['too few types', 'INVALID_REQUEST', [typed(ACCEPT, ACCEPT)]],
      ['an unknown type', 'INVALID_REQUEST', [typed(ACCEPT, 5, ACCEPT)]],
      ['a renewal without IsRenewAck', 'INVALID_REQUEST', [accept(0), renew(1)]]
    ]
    for (const [what, error, batches] of INVALID) {
      it(`fail with ${error} for ${what}, and change nothing`, async () => {
        const { member, queue } = await holding(4, 6)
        const other = await queue.member()
        await other.take(1)
        expect(await member.acknowledge(batches)).to.equal(error)
        expect((await member.fetch({ maxRecords: 0 }, batches)).acknowledgeError).to.equal(error)
        expect(await member.acknowledge([release(0, 3)])).to.equal('NONE')
        expect(await other.acknowledge([accept(4)])).to.equal('NONE')
        expect(summaryOf(await other.take(5))).to.equal('0#2 1#2 2#2 3#2 5#1')
      })
    }

    it('fail for a member that has never fetched the partition', async () => {
      const { queue } = await holding(1)
      const other = await queue.member()
      await other.fetch({ topics: [] })
      expect(await other.acknowledge([accept(0)])).to.equal('INVALID_RECORD_STATE')
    })

    it('succeed below the start offset, even if the session has not read the partition', async () => {
      const { member, queue } = await holding(2)
      expect(await member.acknowledge([accept(0)])).to.equal('NONE')
      const other = await queue.member()
      await other.fetch({ topics: [] })
      expect(await other.acknowledge([accept(0)])).to.equal('NONE')
      expect(await other.acknowledge([accept(0, 1)])).to.equal('INVALID_RECORD_STATE')
    })

    it('fail after the lock has expired', async () => {
      const { member, queue } = await holding(1, 1, { [LOCK_MS]: '1000' })
      expect(summaryOf(await (await queue.member()).take(1))).to.equal('0#2')
      expect(await member.acknowledge([accept(0)])).to.equal('INVALID_RECORD_STATE')
      await queue.untilStartOffset(0)
    })

    it('restart the lock of a renewed record, and of no other', async () => {
      const { member, queue } = await holding(2)
      // A renewal with a shorter duration shows its effect without a race against the clock.
      await queue.configure({ [LOCK_MS]: '1000' })
      await until(async () =>
        (await member.fetch()).response.acquisitionLockTimeoutMs === 1000 ? undefined : 'old lock'
      )
      expect((await member.fetch({ isRenewAck: true }, [renew(1)])).error).to.equal('INVALID_REQUEST')
      const renewed = await member.fetch({ isRenewAck: true, maxBytes: 0, maxRecords: 0 }, [renew(1)])
      expect([renewed.error, renewed.acknowledgeError]).to.deep.equal(['NONE', 'NONE'])
      expect(summaryOf(await (await queue.member()).take(1))).to.equal('1#2')
      expect(await member.acknowledge([accept(0)])).to.equal('NONE')
    })

    it('cannot renew a lock if the group forbids it', async () => {
      const { member } = await holding(1, 1, { 'share.renew.acknowledge.enable': 'false' })
      expect(await member.acknowledge([renew(0)], { isRenewAck: true })).to.equal('INVALID_RECORD_STATE')
    })
  })

  describe('sessions', () => {
    it('have one epoch for both requests, and survive a wrong one', async () => {
      const { member } = await holding(2)
      for (const shareSessionEpoch of [member.epoch + 1, 2 ** 31 - 1, -2]) {
        expect((await member.fetch({ shareSessionEpoch })).error).to.equal('INVALID_SHARE_SESSION_EPOCH')
        expect(await member.acknowledge([accept(0)], { shareSessionEpoch })).to.equal('INVALID_SHARE_SESSION_EPOCH')
      }
      expect(await member.acknowledge([accept(0)], { shareSessionEpoch: 0 })).to.equal('INVALID_SHARE_SESSION_EPOCH')
      expect((await member.fetch({ shareSessionEpoch: 0 }, [accept(0)])).error).to.equal('INVALID_REQUEST')
      const { epoch } = member
      expect(await member.acknowledge([release(0)])).to.equal('NONE')
      expect((await member.fetch({ shareSessionEpoch: epoch })).error).to.equal('INVALID_SHARE_SESSION_EPOCH')
      expect(summaryOf((await member.fetch()).deliveries)).to.equal('0#2')
    })

    it('must be opened first, with valid ids', async () => {
      const member = await (await queues.create()).member()
      for (const shareSessionEpoch of [1, -1]) {
        expect((await member.fetch({ shareSessionEpoch })).error).to.equal('SHARE_SESSION_NOT_FOUND')
        expect(await member.acknowledge([], { shareSessionEpoch })).to.equal('SHARE_SESSION_NOT_FOUND')
      }
      for (const ids of [{ groupId: null }, { memberId: null }, { memberId: '' }, { memberId: 'm'.repeat(37) }]) {
        expect((await member.fetch(ids)).error, JSON.stringify(ids)).to.equal('INVALID_REQUEST')
      }
    })

    it('apply their last acknowledgements and release the other records when they close, without a backoff', async () => {
      const { member, queue } = await holding(2, 3, { 'share.retry.backoff.ms': HOUR_MS })
      const closed = await member.fetch({ shareSessionEpoch: -1 }, [accept(0)])
      expect([closed.acknowledgeError, closed.deliveries]).to.deep.equal(['NONE', []])
      expect(summaryOf(await (await queue.member()).take(2))).to.equal('1#2 2#1')
      expect((await member.fetch({ shareSessionEpoch: 1 })).error).to.equal('SHARE_SESSION_NOT_FOUND')
    })

    it('release their records when the connection closes during a long poll', async () => {
      const { member, queue } = await holding(1)
      const other = await queue.member()
      const polling = member.fetch(LONG_POLL).catch(String)
      await other.fetch()
      member.client.close()
      expect(await polling).to.include('closed')
      expect(summaryOf(await other.take(1))).to.equal('0#2')
    })

    it('keep their locks when the member opens them again on a new connection', async () => {
      const { member, queue } = await holding(1)
      const again = await queue.member({ memberId: member.memberId })
      await again.fetch()
      member.client.close()
      expect((await (await queue.member()).fetch({ maxWaitMs: 100 })).deliveries).to.deep.equal([])
      expect(await again.acknowledge([release(0)])).to.equal('NONE')
    })

    it('are limited to 10,000 partitions', async () => {
      const queue = await queues.create()
      const member = await queue.member()
      const add = async (first: number, length: number) => {
        const partitions = Array.from({ length }, (_, at) => ({
          partitionIndex: first + at,
          acknowledgementBatches: []
        }))
        const { response } = await member.fetch({ topics: [{ topicId: queue.topicId, partitions }] })
        return errorName(response.errorCode)
      }
      expect([await add(0, 10_001), await add(0, 10_000), await add(10_000, 1)]).to.deep.equal([
        'INVALID_REQUEST',
        'NONE',
        'SHARE_SESSION_LIMIT_REACHED'
      ])
    })

    it('are limited to group.share.max.share.sessions, even if 10,000 members ask for one @slow', async () => {
      const queue = await queues.create()
      const { client } = await queue.member()
      const members = Array.from({ length: 10_000 }, () => new ShareMember(client, queue.name, queue.topicId))
      const errors: ErrorName[] = []
      for (let at = 0; at < members.length; at += 100) {
        const fetched = await Promise.all(members.slice(at, at + 100).map((member) => member.fetch()))
        errors.push(...fetched.map(({ error }) => error))
      }
      const count = (name: ErrorName) => errors.filter((error) => error === name).length
      expect([count('NONE'), count('SHARE_SESSION_LIMIT_REACHED')]).to.deep.equal([2_000, 8_000])
      client.close()
      const late = await queue.member()
      await until(async () => ((await late.fetch()).error === 'NONE' ? undefined : 'the sessions are still open'))
    })
  })

  it('throttles a member that exceeds consumer_byte_rate, and loses no record', async () => {
    const queue = await queues.create()
    const { admin } = queues.base.weir
    const member = await queue.member()
    await admin.setQuota({ clientId: 'test' }, { consumer_byte_rate: 100_000 })
    const offsets: number[] = []
    let written = 0
    try {
      await until(async () => {
        await queue.write(['x'.repeat(50_000)])
        written++
        const { deliveries, response } = await member.fetch()
        offsets.push(...deliveries.map(({ offset }) => offset))
        return response.throttleTimeMs > 0 ? undefined : 'the member is not throttled'
      }, 2_000)
    } finally {
      await admin.setQuota({ clientId: 'test' }, { consumer_byte_rate: null })
    }
    offsets.push(...(await member.take(written - offsets.length)).map(({ offset }) => offset))
    expect(offsets.map(String)).to.deep.equal(numbers(written))
  })
})
