// Tests delays and order by key over the Kafka port.

import { expect } from 'chai'

import { accept, release, summaryOf } from '../../../../support/share-member.ts'
import { useQueues } from './queue-fixture.ts'

describe('delays and ordering for Kafka share consumers', () => {
  const queues = useQueues({ brokers: 1 })

  /** The queue has one compressed batch with the keys a, a, b, b and c. Offset 2 is due in an hour. */
  async function memberOf(settings: Record<string, string>) {
    const queue = await queues.create(settings)
    await using producer = queues.base.weir.producer({ lingerMs: 60_000, compression: 'gzip' })
    const headers = { 'weir.deliver.at': String(Date.now() + 3_600_000) }
    const sent = ['a', 'a', 'b', 'b', 'c'].map((key, offset) =>
      producer.send({ topic: queue.name, key, value: key, ...(offset === 2 && { headers }) })
    )
    await Promise.all([...sent, producer.flush()])
    return queue.member()
  }

  it('ignores due times and keys by default', async () => {
    const member = await memberOf({})
    expect(summaryOf(await member.take(5))).to.equal('0#1 1#1 2#1 3#1 4#1')
  })

  it('withholds a record that is not due, and rejects its acknowledgement', async () => {
    const member = await memberOf({ 'share.delay.enable': 'true' })
    expect(summaryOf(await member.take(4))).to.equal('0#1 1#1 3#1 4#1')
    expect(await member.acknowledge([accept(0, 1), accept(3, 4)])).to.equal('NONE')
    expect(await member.acknowledge([accept(2)])).to.equal('INVALID_RECORD_STATE')
  })

  it('delivers one record per key, and retries it before its successor', async () => {
    const member = await memberOf({ 'share.delay.enable': 'true', 'share.ordering': 'key' })
    expect(summaryOf(await member.take(2))).to.equal('0#1 4#1')
    expect(summaryOf((await member.fetch({}, [release(0)])).deliveries)).to.equal('0#2')
    expect(summaryOf((await member.fetch({}, [accept(0)])).deliveries)).to.equal('1#1')
  })
})
