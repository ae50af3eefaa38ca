// Tests that a queue's pause, rate limit and ordering guards also apply on the Kafka port.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { incrementalAlterConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { createPartitions } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { ShareAcquireMode } from '../../../../../src/lib/kafka/share-protocol.ts'
import { until } from '../../../../support/ledger.ts'
import { summaryOf } from '../../../../support/share-member.ts'
import { HOUR_MS, numbers, useQueues } from './queue-fixture.ts'

const GROUP_RESOURCE = 32

describe('the controls of a queue on the Kafka port', () => {
  const queues = useQueues({ brokers: 1 })

  it('deliver nothing until the queue is resumed', async () => {
    const queue = await queues.create({ 'share.paused': 'true' })
    await queue.write(numbers(2))
    const member = await queue.member()
    await member.fetch()
    await queue.untilStartOffset(0)
    expect((await member.fetch()).deliveries).to.deep.equal([])
    const taken = member.take(2)
    await queues.base.weir.admin.resumeQueue(queue.name)
    expect(summaryOf(await taken)).to.equal('0#1 1#1')
  })

  it('split a batch at the rate limit, which consumers share with workers', async () => {
    const { weir } = queues.base
    const queue = await queues.create({ 'share.rate.limit.max': '3', 'share.rate.limit.duration.ms': HOUR_MS })
    await queue.write(numbers(10))
    const member = await queue.member()
    expect(
      await member.take(1, { maxRecords: 100, shareAcquireMode: ShareAcquireMode.BATCH_OPTIMIZED })
    ).to.have.length(3)
    const worker = weir.worker({ group: queue.name, topics: [queue.name] }, () => undefined)
    await until(async () =>
      (await weir.admin.describeQueue(queue.name)).partitions[0]!.rateLimited ? undefined : 'not limited'
    )
    await worker.close()
    expect((await weir.admin.describeQueue(queue.name)).ready).to.equal(7)
  })

  it("protect the order of keys, and keep Kafka's range of delivery limits", async () => {
    const queue = await queues.create({ 'share.ordering': 'key' })
    await queue.write(numbers(1))
    const { client } = await queue.member()
    const alter = async (name: string, value: string) => {
      const resources = [
        { resourceType: GROUP_RESOURCE, resourceName: queue.name, configs: [{ name, value, configOperation: 0 }] }
      ]
      const { responses } = await client.send(incrementalAlterConfigs, 1, { resources, validateOnly: false })
      return errorName(responses[0]!.errorCode)
    }
    expect(await alter('share.ordering', 'none')).to.equal('POLICY_VIOLATION')
    expect(await alter('share.delivery.count.limit', '11')).to.equal('INVALID_CONFIG')
    const topics = [{ name: queue.name, count: 2, assignments: null }]
    const { results } = await client.send(createPartitions, 3, { topics, timeoutMs: 30_000, validateOnly: false })
    expect(errorName(results[0]!.errorCode)).to.equal('POLICY_VIOLATION')
    expect(results[0]!.errorMessage).to.include('--force')
  })
})
