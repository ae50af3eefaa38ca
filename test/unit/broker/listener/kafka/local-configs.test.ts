// Tests that a broker serves DescribeConfigs from its own metadata, without returning outdated values.

import { expect } from 'chai'

import { MetadataBarrier } from '../../../../../broker/cluster/metadata-barrier.ts'
import { errorName, type WeirError } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { describeConfigs, incrementalAlterConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const TOPIC = 2
const BROKER = 4
const SET = 0
const DELETE = 1

describe('DescribeConfigs on a broker', () => {
  let cluster: Cluster
  let client: KafkaClient

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    const { admin } = await cluster.connect()
    for (const name of ['1000', '2000']) await admin.createTopic({ name, configs: { 'retention.ms': name } })
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  async function values(resourceType: number, names: readonly string[], key: string) {
    const resources = names.map((resourceName) => ({ resourceType, resourceName, configurationKeys: [key] }))
    const { results } = await client.send(describeConfigs, 4, { resources })
    return results.map(({ configs, errorCode }) => (errorCode === 0 ? configs[0]?.value : errorName(errorCode)))
  }

  it('lists a throttle only while it is set', async () => {
    const name = 'leader.replication.throttled.rate'
    for (const configOperation of [SET, DELETE]) {
      const resources = [{ resourceType: BROKER, resourceName: '1', configs: [{ name, value: '9', configOperation }] }]
      await client.send(incrementalAlterConfigs, 1, { validateOnly: false, resources })
      expect(await values(BROKER, ['1'], name)).to.deep.equal([configOperation === SET ? '9' : undefined])
    }
  })

  it('describes thousands of resources', async () => {
    const names = Array.from({ length: 5_001 }, (_, at) => (at % 3 === 0 ? '1000' : '2000'))
    expect(await values(TOPIC, names, 'retention.ms')).to.deep.equal(names)
  })

  it('works without a controller, whose own settings are then omitted', async () => {
    expect(await values(BROKER, ['1'], 'num.partitions')).to.deep.equal(['1'])
    await cluster.controller(1).stop()
    expect(await values(TOPIC, ['1000', 'x'], 'retention.ms')).to.deep.equal(['1000', 'UNKNOWN_TOPIC_OR_PARTITION'])
    expect(await values(BROKER, ['1', '', '7'], 'broker.id')).to.deep.equal(['1', undefined, 'INVALID_REQUEST'])
    expect(await values(BROKER, ['1'], 'num.partitions')).to.deep.equal([undefined])
  })
})

describe('MetadataBarrier', () => {
  function catchUpAfter(delayMs: number) {
    const time = new FakeTime()
    const image = { offset: 6 }
    time.after(delayMs, () => {
      image.offset = 7
    })
    const calls = { describeConfigs: () => Promise.resolve({ resources: [], metadataOffset: 7 }) }
    const barrier = new MetadataBarrier({ calls, clock: time, timers: time, image: () => image })
    return time.result(
      barrier.catchUp(NODE).then(
        () => image.offset,
        (error: unknown) => errorName((error as WeirError).code)
      )
    )
  }

  it("waits for the controller's offset", async () => {
    expect(await catchUpAfter(2_000)).to.equal(7)
  })

  it('fails if the broker stays behind', async () => {
    expect(await catchUpAfter(60_000)).to.equal('REQUEST_TIMED_OUT')
  })
})
