// Tests Kafka admin requests that are larger than one request to the controller.

import { expect } from 'chai'

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { BulkAdmin, distinctCodes, numbered } from '../../../../support/admin-requests.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const UNKNOWN = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION

describe('Kafka admin requests beyond the limits of the controller', function () {
  this.timeout(60_000)
  let cluster: Awaited<ReturnType<typeof startCluster>>
  let admin: BulkAdmin
  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1, controllerConfig: { 'num.partitions': '4000' } })
    admin = new BulkAdmin(await KafkaClient.connect(cluster.kafkaBootstrap[0]!))
  })
  after(async () => {
    admin.client.close()
    await cluster.close()
  })

  it('return the settings of each new topic', async () => {
    const names = numbered('t', 1_002)
    const configsOf = (index: number) => [{ name: 'retention.ms', value: String(index) }]
    const results = await admin.create(names, { configsOf, validateOnly: true, version: 7 })
    expect(distinctCodes(results)).to.deep.equal([0])
    expect(
      results.map(({ configs }) => `t-${configs!.find(({ name }) => name === 'retention.ms')!.value}`)
    ).to.deep.equal(names)
  })

  for (const numPartitions of [4_000, -1]) {
    it(`accept 12,000 partitions in topics with a partition count of ${numPartitions}`, async () => {
      const results = await admin.create(numbered('t', 3), { numPartitions, validateOnly: true, version: 7 })
      expect(results.map((one) => one.numPartitions)).to.deep.equal([4_000, 4_000, 4_000])
    })
  }

  it('alter, grow and delete the topics of every part', async () => {
    const names = numbered('t', 1_002)
    const existing = ['t-999', 't-1001']
    await admin.create(existing)
    const expected = names.map((name) => (existing.includes(name) ? 0 : UNKNOWN))
    for (const results of [
      await admin.alter(names, [{ name: 'retention.ms', value: '-1' }]),
      await admin.grow(names, 2),
      await admin.delete(names)
    ]) {
      expect(results.map(({ errorCode }) => errorCode)).to.deep.equal(expected)
    }
  })

  it('accept more than 200,000 settings', async () => {
    const settings = numbered('missing.topic.setting', 100).map((name) => ({ name, value: null }))
    expect(distinctCodes(await admin.alter(numbered('missing', 2_001), settings))).to.deep.equal([UNKNOWN])
  })

  it('accept more than 1,000 quotas and users', async () => {
    const users = numbered('u', 1_001)
    expect(distinctCodes(await admin.validateQuotas(users))).to.deep.equal([0])
    expect(distinctCodes(await admin.deleteUsers(users))).to.deep.equal([ErrorCode.RESOURCE_NOT_FOUND])
  })
})
