// Copies 3,000 topics from a real Kafka with MirrorMaker 2, which creates them all in one request.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { describeConfigs } from '../../../src/lib/kafka/messages/config-messages.ts'
import { fetch, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { blocksUnder } from '../docs/procedure.ts'
import { BulkAdmin, distinctCodes, numbered } from '../../support/admin-requests.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { scratch } from '../../support/scratch.ts'
import { Application } from './application.ts'
import { isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { findJars } from './jars.ts'
import { findRealKafka, startRealKafka } from './real-kafka.ts'
import { within } from './within.ts'

const TOPICS = numbered('topic', 3_000)
const STEP_MS = 900_000
const MONTH_MS = 30 * 86_400_000
const RETENTION_CHECK_MS = 4_000
const retentionOf = (index: number) => String(3 * MONTH_MS + index)

/** Repeats `step` with the topics that it returns, until none are left. */
function untilAll(what: () => string, step: (topics: string[]) => Promise<string[]>) {
  let left = TOPICS
  return within(STEP_MS, async () => {
    left = await step(left)
    if (left.length === 0) return undefined
    await sleep(10_000)
    return `${left.length} topics, such as ${left[0]}, ${what()}`
  })
}

/** Writes a month-old record with the topic's name to each topic, and returns the topics for which that failed. */
async function writeOldRecords(client: KafkaClient, topics: string[]): Promise<string[]> {
  const timestamp = Date.now() - MONTH_MS
  const topicData = topics.map((name) => ({
    name,
    partitionData: [
      { index: 0, records: buildBatch([{ key: null, value: Buffer.from(name), headers: [], timestamp }]) }
    ]
  }))
  const { responses } = await client.send(produce, 9, { acks: -1, timeoutMs: STEP_MS, topicData })
  return responses.filter(({ partitionResponses }) => partitionResponses[0]!.errorCode !== 0).map(({ name }) => name)
}

async function withoutRecord(client: KafkaClient, topics: string[]): Promise<string[]> {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }]
  const { responses } = await client.send(fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: topics.map((topic) => ({ topic, partitions }))
  })
  const records = new Map(responses.map((one) => [one.topic, one.partitions[0]!.records]))
  return topics.filter((topic) => !Buffer.from(records.get(topic) ?? []).includes(topic))
}

async function retentions(client: KafkaClient) {
  const resources = TOPICS.map((resourceName) => ({
    resourceType: 2,
    resourceName,
    configurationKeys: ['retention.ms']
  }))
  return (await client.send(describeConfigs, 4, { resources })).results.map(({ configs }) => configs[0]?.value)
}

describe('interop: MirrorMaker 2 with 3,000 topics', function () {
  if (!isSelected('mirror-scale')) return
  this.timeout(4 * STEP_MS)
  const closers: (() => unknown)[] = []
  after(async () => {
    for (const close of closers.toReversed()) await close()
  })
  const newDir = scratch('mirror-scale')

  it('copies and updates their settings, and keeps month-old records', async function () {
    const kafkaJars = await findRealKafka()
    if ('missing' in kafkaJars) return skip(this, kafkaJars.missing)
    const mirrorJars = await findJars('test/system/interop/clients/java-mirror/pom.xml')
    if ('missing' in mirrorJars) return skip(this, mirrorJars.missing)

    const kafka = await startRealKafka(kafkaJars.classpath, newDir(), {
      'broker.session.timeout.ms': '120000',
      'log.index.size.max.bytes': '4096'
    })
    closers.push(() => kafka.stop('SIGKILL').then(() => kafka.close()))
    const source = new BulkAdmin(await KafkaClient.connect(kafka.bootstrap))
    const configsOf = (index: number) => [{ name: 'retention.ms', value: retentionOf(index) }]
    expect(distinctCodes(await source.create(TOPICS, { configsOf }))).to.deep.equal([0])
    await untilAll(
      () => 'reject writes',
      (topics) => writeOldRecords(source.client, topics)
    )

    const weir = await startCluster({
      controllers: 1,
      brokers: 1,
      brokerConfig: { 'log.retention.check.interval.ms': String(RETENTION_CHECK_MS) }
    })
    closers.push(() => weir.close())
    const properties = join(newDir(), 'mm2.properties')
    const factors = [
      '',
      'checkpoints.topic.',
      'heartbeats.topic.',
      'offset-syncs.topic.',
      'offset.storage.',
      'status.storage.',
      'config.storage.'
    ]
    writeFileSync(
      properties,
      [
        blocksUnder('docs/mirrormaker.md', 'Starting MirrorMaker', 'properties')[0],
        `kafka.bootstrap.servers=${kafka.bootstrap}`,
        `weir.bootstrap.servers=${weir.kafkaBootstrap.join()}`,
        'sync.topic.configs.interval.seconds=20',
        ...factors.map((prefix) => `${prefix}replication.factor=1`)
      ].join('\n')
    )
    const mirror = Application.java(mirrorJars.classpath, 'org.apache.kafka.connect.mirror.MirrorMaker', [properties])
    closers.push(() => mirror.stop())

    const target = await KafkaClient.connect(weir.kafkaBootstrap[0]!)
    await untilAll(
      () => `have no record; MirrorMaker is ${mirror.state}`,
      (topics) => withoutRecord(target, topics)
    )
    expect(await retentions(target)).to.deep.equal(TOPICS.map((_, index) => retentionOf(index)))
    await sleep(2 * RETENTION_CHECK_MS)
    expect(distinctCodes(await source.alter(TOPICS, [{ name: 'retention.ms', value: '-1' }]))).to.deep.equal([0])
    await untilAll(
      () => `have the old retention; MirrorMaker is ${mirror.state}`,
      async () => {
        const values = await retentions(target)
        return TOPICS.filter((_, index) => values[index] !== '-1')
      }
    )
    expect(await withoutRecord(target, TOPICS)).to.deep.equal([])
  })
})
