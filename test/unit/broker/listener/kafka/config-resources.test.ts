// Tests the settings of brokers, loggers and groups through Kafka's APIs, and the command line's view of them.

import { expect } from 'chai'

import { BrokerLoggers } from '../../../../../broker/listener/kafka/broker-loggers.ts'
import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { addConfig } from '../../../../../src/cli/commands/config.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../../../../src/lib/config/keys.ts'
import { LiveConfig } from '../../../../../src/lib/config/live-config.ts'
import { describeConfigs, incrementalAlterConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { consumerGroupHeartbeat, findCoordinator } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import { createLogger } from '../../../../../src/lib/observe/logger.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { FakeWeir, run } from '../../../src/cli/fake-process.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const TOPIC = 2
const BROKER = 4
const GROUP = 32
const APPEND = 2

describe('configuration resources', () => {
  let cluster: Awaited<ReturnType<typeof startCluster>>
  let client: KafkaClient
  let weir: Weir

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    weir = await cluster.connect()
    await weir.admin.createTopic({ name: 't' })
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  async function alter(resourceType: number, resourceName: string, name: string, value: string, configOperation = 0) {
    const { responses } = await client.send(incrementalAlterConfigs, 1, {
      validateOnly: false,
      resources: [{ resourceType, resourceName, configs: [{ name, value, configOperation }] }]
    })
    return errorName(responses[0]!.errorCode)
  }

  async function described(resourceType: number, resourceName: string, ...configurationKeys: string[]) {
    const resources = [{ resourceType, resourceName, configurationKeys }]
    const { results } = await client.send(describeConfigs, 4, { resources, includeSynonyms: true })
    return results[0]!.configs.map(({ value, configSource, synonyms }) =>
      [`${configSource}:${value}`, ...synonyms.map((one) => `${one.source}:${one.name}=${one.value}`)].join(' ')
    )
  }

  function config(args: string) {
    const admin = new FakeWeir({
      describeConfigs: (resource, options) => weir.admin.describeConfigs(resource, options),
      listConfigResources: (scope) => weir.admin.listConfigResources(scope)
    })
    return run([addConfig], ['config', ...args.split(' ')], { weir: admin })
  }

  it('list a synonym for each layer, and only what was set for the cluster', async () => {
    await alter(BROKER, '', 'log.roll.hours', '2')
    expect((await config('describe topic t')).out).to.match(/segment.ms +7200000 +all brokers \(log.roll.hours\)/)
    await alter(BROKER, '1', 'log.roll.ms', '3600000')
    const expected = ['2:3600000 2:log.roll.ms=3600000 3:log.roll.hours=2 5:log.roll.hours=168']
    expect(await described(TOPIC, 't', 'segment.ms')).to.deep.equal(expected)
    expect(await described(BROKER, '1', 'log.roll.ms')).to.deep.equal(expected)
    expect(await described(BROKER, '')).to.deep.equal(['3:2 3:log.roll.hours=2'])
  })

  it('append to the default of a broker setting', async () => {
    expect(await alter(BROKER, '1', 'log.cleanup.policy', 'compact', APPEND)).to.equal('NONE')
    expect((await described(TOPIC, 't', 'cleanup.policy'))[0]).to.match(/^2:delete,compact /)
  })

  it('give one group its own heartbeat interval, within limits that can be changed', async () => {
    const name = 'consumer.heartbeat.interval.ms'
    expect(await alter(GROUP, 'fast', name, '1s')).to.equal('INVALID_CONFIG')
    await alter(BROKER, '', 'group.consumer.min.heartbeat.interval.ms', '1s')
    expect(await alter(GROUP, 'fast', name, '1s')).to.equal('NONE')
    await alter(BROKER, '1', `group.${name}`, '2s')
    for (const [groupId, expected] of Object.entries({ fast: 1_000, other: 2_000 })) {
      await until(async () => {
        await client.send(findCoordinator, 0, { key: groupId })
        const { errorCode, heartbeatIntervalMs } = await client.send(consumerGroupHeartbeat, 1, {
          groupId,
          memberId: 'member',
          memberEpoch: 0,
          rebalanceTimeoutMs: 10_000,
          subscribedTopicNames: ['t'],
          topicPartitions: []
        })
        return heartbeatIntervalMs === expected ? undefined : `${errorName(errorCode)}, ${heartbeatIntervalMs} ms`
      }, 60_000)
    }
    expect((await config('describe group other')).out).to.match(/interval.ms +2000 +this broker \(group.consumer/)
    expect((await config('describe group')).out).to.match(/^.*\nfast +consumer.heartbeat.interval.ms +1000\n$/)
  })

  it('describes a queue of workers with their defaults', async () => {
    const worker = weir.worker({ group: 'mail', topics: ['t'] }, () => undefined)
    await until(async () => ((await weir.admin.listQueues()).length > 0 ? undefined : 'no queue'), 60_000)
    expect((await described(GROUP, 'mail', 'share.isolation.level'))[0]).to.match(/^5:read_committed /)
    expect((await described(GROUP, 'fast', 'share.isolation.level'))[0]).to.match(/^5:read_uncommitted /)
    expect((await config('describe group mail')).out).to.match(/share.delay.enable +true/)
    await worker.close()
  })
})

describe('the root logger', () => {
  it('overrides log.level until log.level changes', () => {
    const lines: string[] = []
    const logger = createLogger({ level: 'info', destination: { write: (line) => lines.push(line) } })
    const live = new LiveConfig(BROKER_KEYS, { 'log.level': 'info' } as BrokerConfig, logger)
    const loggers = new BrokerLoggers(live, logger)
    loggers.setLevel('TRACE')
    logger.debug('shown')
    expect(loggers.level).to.equal('TRACE')
    const cluster = new Map([['log.level', 'warn']])
    live.update({ ...EMPTY_IMAGE, featureLevel: 2, configs: { ...EMPTY_IMAGE.configs, cluster } }, 1)
    logger.debug('hidden')
    expect(loggers.level).to.equal('WARN')
    expect(lines.join()).to.include('shown').and.not.include('hidden')
  })
})
