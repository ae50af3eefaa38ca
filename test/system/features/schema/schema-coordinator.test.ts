// Tests the schema registry's coordinator and its topic on a running cluster. Each test builds on the previous ones.

import { expect } from 'chai'

import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { SCHEMA_ID_GAP } from '../../../../src/lib/metadata/schema-registry.ts'
import { SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { until } from '../../../support/ledger.ts'
import { outcome, record } from '../../../unit/broker/features/schema/registry-fixture.ts'

describe("the schema registry's coordinator @slow", () => {
  const fixture = useCluster({ controllers: 1, brokerConfig: { 'min.insync.replicas': '1' } })
  const register = (name: string) => fixture.weir.schemas.register(name, record(name))
  const errorOf = (request: Promise<unknown>) => request.then(() => 'ok', String)
  const untilInSync = () =>
    until(async () => {
      const { isr } = (await fixture.weir.admin.describeTopic(SCHEMAS_TOPIC)).partitions[0]!
      return isr.length === 3 ? undefined : `in sync: ${isr.join()}`
    })

  it('creates its topic at the first write, and adds replicas when brokers return', async () => {
    const { cluster, weir } = fixture
    expect(await weir.schemas.listSubjects()).to.deep.equal([])
    expect(await errorOf(weir.admin.createTopic({ name: SCHEMAS_TOPIC }))).to.contain('reserved')
    expect(await errorOf(weir.admin.describeTopic(SCHEMAS_TOPIC))).to.contain('does not exist')
    await cluster.broker(3).stop()
    expect(await register('First')).to.include({ id: 1 })
    await cluster.broker(3).start()
    await untilInSync()
  })

  it('reserves no name that a topic of an earlier release can have', async () => {
    const { weir } = fixture
    expect(SCHEMAS_TOPIC).not.to.match(/^[\w.-]+$/)
    const name = '__weir_schemas'
    await weir.admin.createTopic({ name })
    await weir.producer().send({ topic: name, key: 'k', value: 'v' })
    await weir.admin.deleteTopic(name)
  })

  it("omits its topic from Kafka's list of all topics, because kafka-configs fails on the name", async () => {
    const client = await KafkaClient.connect(fixture.cluster.kafkaBootstrap[0]!)
    try {
      const named = await client.send(metadata, 9, { topics: [{ name: SCHEMAS_TOPIC }] })
      expect(named.topics[0]!.partitions).to.have.length(1)
      const all = await client.send(metadata, 9, { topics: null })
      expect(all.topics.map(({ name }) => name)).not.to.include(SCHEMAS_TOPIC)
    } finally {
      client.close()
    }
  })

  it('protects its topic from clients', async () => {
    const { weir } = fixture
    const set = { 'cleanup.policy': 'delete' }
    expect(await errorOf(weir.producer().send({ topic: SCHEMAS_TOPIC, key: 'k', value: 'v' }))).to.contain('internal')
    expect(await errorOf(weir.admin.deleteTopic(SCHEMAS_TOPIC))).to.contain('internal')
    expect(await errorOf(weir.admin.addPartitions(SCHEMAS_TOPIC, 2))).to.contain(SCHEMAS_TOPIC)
    expect(await errorOf(weir.admin.alterConfigs({ scope: 'topic', name: SCHEMAS_TOPIC }, { set }))).to.contain(
      'not allowed'
    )
  })

  it('loses nothing and gives each schema one id when it is killed during registrations', async () => {
    const { cluster, weir } = fixture
    const largest = { schema: `{"type":"int","x":"${'x'.repeat(1024 * 1024 - 21)}"}` }
    const { id: largestId } = await weir.schemas.register('largest', largest)
    const coordinator = cluster.broker(await cluster.leaderOf(SCHEMAS_TOPIC, 0))
    const registerAll = async (writer: number) => {
      const ids = []
      for (let index = 0; index < 20; index++) {
        if (writer === 0 && index === 5) await coordinator.kill()
        ids.push((await weir.schemas.register(`s${writer}-${index}`, record(`R${index}`))).id)
      }
      return ids
    }
    const [ids, ...others] = await Promise.all([0, 1, 2].map(registerAll))
    expect(others).to.deep.equal([ids, ids])
    for (const [index, id] of ids!.entries()) expect(await weir.schemas.getSchema(id)).to.include(record(`R${index}`))
    expect(await weir.schemas.listSubjects({ subjectPrefix: 's' })).to.have.length(60)
    expect((await weir.schemas.getSchema(largestId)).schema === largest.schema).to.equal(true)
  })

  it('does not reuse an id that an unclean election has lost', async () => {
    const { cluster, weir } = fixture
    await untilInSync()
    await cluster.broker(3).stop()
    const { id } = await register('Lost')
    for (const broker of [1, 2]) await cluster.broker(broker).kill()
    await cluster.broker(3).start()
    const partitions = [{ topic: SCHEMAS_TOPIC, partition: 0 }]
    await until(async () => {
      await weir.admin.electLeaders(partitions, { unclean: true })
      const { leader } = (await weir.admin.describeTopic(SCHEMAS_TOPIC)).partitions[0]!
      return leader === 3 ? undefined : `the leader is ${leader}`
    })
    expect((await register('Next')).id - id).to.be.within(SCHEMA_ID_GAP, 10 * SCHEMA_ID_GAP)
    expect(await outcome(weir.schemas.getSchema(id))).to.match(/^40403/)
  })
})
