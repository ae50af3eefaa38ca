// Measures the cost of many consumer groups: broker memory, and the failover time after a coordinator is killed.

import { setTimeout as sleep } from 'node:timers/promises'

import { connect } from '../../../src/client/index.ts'
import { writeConsumerAssignment, writeConsumerSubscription } from '../../../src/lib/kafka/consumer-protocol.ts'
import { consumerGroupHeartbeat, joinGroup, syncGroup } from '../../../src/lib/kafka/messages/group-messages.ts'
import type { KafkaClient } from '../../support/kafka-client.ts'
import type { Measurement } from './measurement.ts'
import { reduced } from './peers/kafka/options.ts'
import { commitFirst, ManyGroups, OFFSETS_PARTITIONS, measureFailoverMs } from './many-groups.ts'
import { rssMib } from './process-usage.ts'
import type { Harness } from './harness.ts'

const GROUPS = reduced(10_000)
/** The number of groups created before the memory baseline is taken, to exclude the one-time growth of a new broker. */
const EARLIER_GROUPS = reduced(1_000)
const PARTITIONS = 12
const TOPIC = 'groups'
const SETTLE_MS = 3_000
/** A long session timeout, because the members send no heartbeats. */
const SESSION_MS = 1_800_000
/** A short rebalance timeout. A coordinator change can leave an orphaned member, which is removed after this time. */
const REBALANCE_MS = 1_000

const MEMBER = { protocolType: 'consumer', protocolName: 'range', groupInstanceId: null } as const

export async function groupsRow(harness: Harness): Promise<Measurement[]> {
  const cluster = await harness.newCluster({
    'offsets.topic.num.partitions': String(OFFSETS_PARTITIONS),
    'group.consumer.session.timeout.ms': String(SESSION_MS)
  })
  const groups = new ManyGroups(cluster.kafkaBootstrap[0]!, GROUPS)
  const earlier = new ManyGroups(cluster.kafkaBootstrap[0]!, EARLIER_GROUPS, GROUPS)
  try {
    const weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 3 })
    await weir.close()
    await groups.coordinators()
    await earlier.create(createGroup)
    await sleep(SETTLE_MS)
    const before = cluster.brokers.map(({ pid }) => rssMib(pid) ?? NaN)
    const seconds = await groups.create(createGroup)
    harness.options.report(`${GROUPS} groups created in ${Math.round(seconds)} s`)
    await sleep(SETTLE_MS)
    const more = cluster.brokers.map(({ pid }, index) => (rssMib(pid) ?? NaN) - before[index]!)
    const [address, groupIds] = [...(await groups.coordinators())].sort(([, a], [, b]) => b.length - a.length)[0]!
    const killed = cluster.brokers.find(({ kafka }) => kafka === address)!
    const others = cluster.kafkaBootstrap.filter((one) => one !== address)
    const tookMs = await measureFailoverMs({ groupIds, topic: TOPIC, others }, () => {
      killed.kill('SIGKILL')
    })
    return [
      {
        figure: `${GROUPS} single-member groups (half classic, half consumer protocol): largest broker memory increase`,
        key: 'rss',
        value: Math.max(...more),
        unit: 'MiB',
        aim: { most: 100 }
      },
      { figure: '  rate of joining, syncing and committing', value: GROUPS / seconds, unit: 'groups/s' },
      {
        figure: '  coordinator killed: time until all its groups are served again',
        value: tookMs,
        unit: 'ms',
        aim: { most: 1_000 }
      }
    ]
  } finally {
    earlier.close()
    groups.close()
    cluster.killAll()
    await cluster.close()
  }
}

function createGroup(client: KafkaClient, groupId: string): Promise<boolean> {
  return Number(groupId.slice(-1)) % 2 === 0
    ? createClassicGroup(client, groupId)
    : createConsumerGroup(client, groupId)
}

async function createClassicGroup(client: KafkaClient, groupId: string): Promise<boolean> {
  const metadata = writeConsumerSubscription({ topics: [TOPIC], userData: null, ownedPartitions: [], rackId: null })
  const { errorCode, generationId, memberId } = await client.send(joinGroup, 3, {
    groupId,
    sessionTimeoutMs: SESSION_MS,
    rebalanceTimeoutMs: REBALANCE_MS,
    memberId: '',
    protocolType: 'consumer',
    protocols: [{ name: MEMBER.protocolName, metadata }]
  })
  if (errorCode !== 0) return false
  const assignedPartitions = [{ topic: TOPIC, partitions: Array.from({ length: PARTITIONS }, (_, index) => index) }]
  await client.send(syncGroup, 5, {
    ...MEMBER,
    groupId,
    generationId,
    memberId,
    assignments: [{ memberId, assignment: writeConsumerAssignment({ assignedPartitions, userData: null }) }]
  })
  return commitFirst(client, { groupId, topic: TOPIC, partitions: PARTITIONS, memberId, epoch: generationId })
}

async function createConsumerGroup(client: KafkaClient, groupId: string): Promise<boolean> {
  const memberId = `member-of-${groupId}`
  const { errorCode, memberEpoch } = await client.send(consumerGroupHeartbeat, 1, {
    groupId,
    memberId,
    memberEpoch: 0,
    rebalanceTimeoutMs: SESSION_MS,
    subscribedTopicNames: [TOPIC],
    topicPartitions: []
  })
  return (
    errorCode === 0 &&
    commitFirst(client, { groupId, topic: TOPIC, partitions: PARTITIONS, memberId, epoch: memberEpoch })
  )
}
