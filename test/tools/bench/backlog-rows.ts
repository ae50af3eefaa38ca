// Measures whether a broker's memory depends on the backlog of a share group.

import { errorName } from '../../../src/lib/base/error-code.ts'
import type { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import type { Weir } from '../../../src/client/index.ts'
import { findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { shareGroupHeartbeat } from '../../../src/lib/kafka/messages/share-group-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { median } from '../../support/numbers.ts'
import { accept, release, ShareMember } from '../../support/share-member.ts'
import { startAll, stopAll } from './harness.ts'
import type { Measurement } from './measurement.ts'
import { rssMib } from './process-usage.ts'
import { onOneBroker } from './size-rows.ts'

const TOPIC = 'backlog'
const SMALL = 10_000
const LARGE = 10_000_000
const BATCH_RECORDS = 500
/** Both backlogs are measured after the same amount of work, because work alone makes V8's heap grow. */
const ACCEPTED = 5_000
const STARTS = 3

export function backlogRow(): Promise<Measurement[]> {
  return onOneBroker(async (cluster, weir) => {
    await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 1 })
    const { topicId } = await weir.admin.waitForTopic(TOPIC, 60_000)
    let groups = 0
    const measure = async (accepted: number) => {
      const group = `backlog-${groups++}`
      const set = { 'share.auto.offset.reset': 'earliest', 'share.retry.backoff.ms': '300000' }
      await weir.admin.alterConfigs({ scope: 'group', name: group }, { set })
      // A restart empties the cache of recent records.
      await stopAll(cluster, 'SIGTERM')
      await startAll(cluster)
      const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
      await work(new ShareMember(client, group, topicId), accepted)
      const rss = rssMib(cluster.brokers[0]!.pid) ?? NaN
      client.close()
      return rss
    }
    const medianAt = async (backlog: number) => {
      await fill(cluster, weir, backlog)
      const values: number[] = []
      while (values.length < STARTS) values.push(await measure(ACCEPTED))
      return median(values)
    }
    const small = await medianAt(SMALL)
    const large = await medianAt(LARGE)
    return [
      { figure: 'RSS of a broker whose queue has a backlog of 10,000 records', value: small, unit: 'MiB' },
      { figure: '  10 million records', value: large, unit: 'MiB' },
      { figure: '  ratio', value: large / small, unit: '×', aim: { most: 1.05 } },
      { figure: '  after 1 million are accepted', value: await measure(LARGE / 10), unit: 'MiB' },
      { figure: '  after all but the first are accepted', value: await measure(LARGE - 1), unit: 'MiB' }
    ]
  })
}

async function fill(cluster: LocalCluster, { admin }: Weir, records: number): Promise<void> {
  const record = { key: null, value: Buffer.alloc(10), headers: [], timestamp: Date.now() }
  const batch = buildBatch(Array.from({ length: BATCH_RECORDS }, () => record))
  const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  for (let end = (await admin.offsets(TOPIC, 'end'))[0]!.offset; end < records; end += BATCH_RECORDS) {
    const { responses } = await client.send(produce, 9, {
      transactionalId: null,
      acks: 1,
      timeoutMs: 30_000,
      topicData: [{ name: TOPIC, partitionData: [{ index: 0, records: batch }] }]
    })
    const { errorCode } = responses[0]!.partitionResponses[0]!
    if (errorCode !== 0) throw new Error(`failed to produce: ${errorName(errorCode)}`)
  }
  client.close()
}

/** Joins the group, releases the first record into a long backoff, and accepts the next `records`. */
async function work(member: ShareMember, records: number): Promise<void> {
  const { client, groupId, memberId } = member
  await until(async () => {
    await client.send(findCoordinator, 3, { key: groupId, keyType: 0 })
    const join = { groupId, memberId, memberEpoch: 0, rackId: null, subscribedTopicNames: [TOPIC] }
    const { errorCode } = await client.send(shareGroupHeartbeat, 1, join)
    return errorCode === 0 ? undefined : errorName(errorCode)
  })
  await member.take(1)
  await member.acknowledge([release(0)])
  for (let last = 0; last < records;) {
    const deliveries = await member.take(Math.min(records - last, 1_000))
    last = deliveries.at(-1)!.offset
    const error = await member.acknowledge([accept(deliveries[0]!.offset, last)])
    if (error !== 'NONE') throw new Error(`failed to acknowledge: ${error}`)
  }
}
