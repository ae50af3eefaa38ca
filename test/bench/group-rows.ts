// Measures what many consumer groups cost: memory of the brokers, and the time until other brokers coordinate the
// groups of one that was killed.

import { setTimeout as sleep } from 'node:timers/promises'

import { connect } from '../../src/client/index.ts'
import { writeConsumerAssignment, writeConsumerSubscription } from '../../src/kafka/consumer-protocol.ts'
import { consumerGroupHeartbeat, joinGroup, syncGroup } from '../../src/kafka/messages/group-messages.ts'
import type { KafkaClient } from '../support/kafka-client.ts'
import type { Line } from './line.ts'
import { commitFirst, ManyGroups, OFFSETS_PARTITIONS, takenOverMs } from './many-groups.ts'
import { rssMib } from './process-figures.ts'
import type { Stage } from './stage.ts'

const GROUPS = 10_000
/** Made before memory is measured: a broker at work needs more than a new one, whatever its work. */
const EARLIER_GROUPS = 1_000
const PARTITIONS = 12
const TOPIC = 'groups'
const SETTLE_MS = 3_000
/** The members send no heartbeats. */
const SESSION_MS = 1_800_000
/** A coordinator that goes may leave a member whose id nobody got. The group drops it after this time. */
const REBALANCE_MS = 1_000

const MEMBER = { protocolType: 'consumer', protocolName: 'range', groupInstanceId: null } as const

export async function groupsRow(stage: Stage): Promise<Line[]> {
  const cluster = await stage.newCluster({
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
    await earlier.make(makeGroup)
    await sleep(SETTLE_MS)
    const before = cluster.brokers.map(({ pid }) => rssMib(pid) ?? NaN)
    const seconds = await groups.make(makeGroup)
    stage.options.say(`${GROUPS} groups made in ${Math.round(seconds)} s`)
    await sleep(SETTLE_MS)
    const more = cluster.brokers.map(({ pid }, index) => (rssMib(pid) ?? NaN) - before[index]!)
    const [address, groupIds] = [...(await groups.coordinators())].sort(([, a], [, b]) => b.length - a.length)[0]!
    const killed = cluster.brokers.find(({ kafka }) => kafka === address)!
    const others = cluster.kafkaBootstrap.filter((one) => one !== address)
    const tookMs = await takenOverMs({ groupIds, topic: TOPIC, others }, () => {
      killed.kill('SIGKILL')
    })
    return [
      {
        figure: `${GROUPS} groups of one member, half of either protocol: memory of the largest broker`,
        value: Math.max(...more),
        unit: 'MiB more',
        aim: { most: 100 }
      },
      { figure: '  their members join, sync and commit', value: GROUPS / seconds, unit: 'groups/s' },
      {
        figure: '  coordinator killed: the last of its groups answers again',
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

function makeGroup(client: KafkaClient, groupId: string): Promise<boolean> {
  return Number(groupId.slice(-1)) % 2 === 0 ? makeClassic(client, groupId) : makeNew(client, groupId)
}

async function makeClassic(client: KafkaClient, groupId: string): Promise<boolean> {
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

async function makeNew(client: KafkaClient, groupId: string): Promise<boolean> {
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
