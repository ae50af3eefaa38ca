// Runs the unmodified kafka-configs tool for cluster defaults, brokers, loggers and groups.

import { expect } from 'chai'

import { startCluster } from '../../../src/testing/cluster.ts'
import { isSelected } from './clients.ts'
import { skip, tailOf } from './external-program.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'

describe('interop: kafka-configs', () => {
  if (!isSelected('configs')) return
  let tools: KafkaTools | undefined
  let cluster: Awaited<ReturnType<typeof startCluster>> | undefined

  before(async function () {
    this.timeout(400_000)
    const found = await findKafka()
    if ('missing' in found) return skip(this, found.missing)
    tools = new KafkaTools(found.classpath)
    cluster = await startCluster({ controllers: 1, brokers: 2 })
  })
  after(async () => {
    await tools?.close()
    await cluster?.close()
  })

  const attempt = (args: string, target = cluster!) =>
    tools!.run('ConfigCommand', ['--bootstrap-server', target.kafkaBootstrap[0]!, ...args.split(' ')])

  async function configs(args: string, target = cluster!): Promise<string> {
    const result = await attempt(args, target)
    expect(result.code, tailOf(result)).to.equal(0)
    return result.out
  }

  it('changes the cluster and one broker, and shows the synonyms of a topic setting', async () => {
    const all = '--entity-type brokers --entity-default'
    const one = '--entity-type brokers --entity-name 2'
    await (await cluster!.connect()).admin.createTopic({ name: 't', assignment: [[2]] })
    await configs(`${all} --alter --add-config log.retention.ms=7200000,min.insync.replicas=2`)
    await configs(`${one} --alter --add-config log.retention.ms=9000000`)
    expect(await configs(`${all} --describe`)).to.include('{DYNAMIC_DEFAULT_BROKER_CONFIG:min.insync.replicas=2}')
    const synonyms =
      'synonyms={DYNAMIC_BROKER_CONFIG:log.retention.ms=9000000, ' +
      'DYNAMIC_DEFAULT_BROKER_CONFIG:log.retention.ms=7200000, DEFAULT_CONFIG:log.retention.hours=168}'
    expect(await configs(`${one} --describe`)).to.include(synonyms)
    expect(await configs('--topic t --describe --all')).to.include(` retention.ms=9000000 sensitive=false ${synonyms}`)
    await configs(`${one} --alter --delete-config log.retention.ms`)
    expect(await configs('--topic t --describe --all')).to.include(' retention.ms=7200000 ')
    expect(tailOf(await attempt(`${one} --alter --add-config node.id=7`))).to.include('cannot be changed dynamically')
  })

  it("changes the level of one broker's logger", async () => {
    const logger = (id: number) => `--entity-type broker-loggers --entity-name ${id}`
    await configs(`${logger(2)} --alter --add-config root=FATAL`)
    expect(await configs(`${logger(2)} --describe`)).to.include('root=FATAL')
    expect(await configs(`${logger(1)} --describe`)).to.match(/root=(?!FATAL)/)
  })

  it('changes and lists the settings of a group that does not exist yet', async () => {
    const group = '--entity-type groups --entity-name billing'
    await configs(`${group} --alter --add-config consumer.session.timeout.ms=50000`)
    const described = 'DYNAMIC_GROUP_CONFIG:consumer.session.timeout.ms=50000'
    expect(await configs(`${group} --describe`)).to.include(described)
    expect(await configs('--entity-type groups --describe')).to.include(described)
    await configs(`${group} --alter --delete-config consumer.session.timeout.ms`)
    expect(await configs('--entity-type groups --describe')).not.to.include('billing')
  })

  it('shows no value for a deleted throttle', async () => {
    const broker = '--entity-type brokers --entity-name 1'
    const rate = 'leader.replication.throttled.rate'
    await configs(`${broker} --alter --add-config ${rate}=1000000`)
    expect(await configs(`${broker} --describe --all`)).to.include(` ${rate}=1000000 `)
    await configs(`${broker} --alter --delete-config ${rate}`)
    const lines = (await configs(`${broker} --describe --all`)).split('\n')
    expect(lines.filter((line) => line.includes(` ${rate}=`))).to.deep.equal([])
  })

  it('describes a topic and a broker without a controller', async () => {
    await using alone = await startCluster({
      controllers: 1,
      brokers: 1,
      topics: [{ name: 't', configs: { 'retention.ms': '1234' } }]
    })
    expect(await configs('--topic t --describe', alone)).to.include(' retention.ms=1234 ')
    await alone.controller(1).stop()
    expect(await configs('--topic t --describe', alone)).to.include(' retention.ms=1234 ')
    expect(await configs('--broker 1 --describe --all', alone)).to.include(' broker.id=1 ')
  })
})
