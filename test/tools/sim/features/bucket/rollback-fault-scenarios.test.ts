// Kills each node that takes part in a rollback, at each of its stages.

import { expect } from 'chai'

import { EARLIEST, LATEST } from '../../../../../broker/replica/fetch/list-offsets.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import {
  consumerGroupHeartbeat,
  offsetCommit,
  offsetFetch
} from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { fetch, listOffsets } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { partitionOfId } from '../../../../../src/lib/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import type { SimCluster } from '../../cluster.ts'
import type { SimNode } from '../../sim-node.ts'
import { contents, restoreScenario } from './restore-scenario.ts'
import { deploy, TOPIC, write } from './rollback-scenario.ts'

const topicOf = ({ image }: SimCluster) => image && topicByName(image, 't')
const coordinatorOf = (group: string) => (cluster: SimCluster) =>
  cluster.leaderOf(OFFSETS_TOPIC, partitionOfId(group, 2))

const VICTIMS: Readonly<Record<string, (cluster: SimCluster) => SimNode>> = {
  'the active controller': (cluster) => cluster.activeController!,
  'the installer': (cluster) => cluster.brokers[0]!,
  "the group's coordinator": coordinatorOf('g'),
  "the queue's coordinator": coordinatorOf('q'),
  'a leader': (cluster) => cluster.leaderOf('t', 1)
}

/** Each condition becomes true when its stage begins. */
const STAGES: Readonly<Record<string, (cluster: SimCluster) => boolean>> = {
  'while it is planned': () => true,
  'once the topic is replaced': (cluster) => topicOf(cluster)?.rollback !== undefined,
  'while the groups are installed': (cluster) =>
    topicOf(cluster)?.rollback !== undefined &&
    cluster.brokers.some(({ broker }) => {
      const states = broker?.groups.listShareTopics((id) => id === topicOf(cluster)!.id)
      return states?.ok === true && states.value.length > 0
    }),
  'once the groups are installed': (cluster) => topicOf(cluster)?.rollback?.isPending === false,
  'once it is done': (cluster) => topicOf(cluster)?.source?.isDone === true
}

describe('a rollback with faults @slow', function () {
  this.timeout(120_000)

  let seed = 0
  for (const [victim, choose] of Object.entries(VICTIMS)) {
    for (const [stage, hasBegun] of Object.entries(STAGES)) {
      const options = { controllers: 3, seed: ++seed }
      it(`repeats what its dry run said if ${victim} is killed ${stage}`, () =>
        restoreScenario(options, async (scenario) => {
          const { cluster, until, weir, world } = scenario
          const { atMs, expectProcessed, unprocessed } = await deploy(scenario)
          const { groups } = await weir.admin.rollbackTopic('t', { atMs, validateOnly: true })
          expect(groups.map(({ repeated }) => repeated)).to.deep.equal([unprocessed.length, unprocessed.length])
          const started = weir.admin.rollbackTopic('t', { atMs })
          expect(await world.until(() => hasBegun(cluster), 60_000, 1)).to.equal(true)
          const node = choose(cluster)
          node.kill()
          await world.sleep(options.seed % 2 === 0 ? 100 : 15_000)
          node.start()
          await started
          await weir.admin.waitForRestore(TOPIC)
          await until(() => cluster.isFullyUp)
          await expectProcessed(unprocessed)
          await expectProcessed(await write(weir, 'new', 1))
          expect(await contents(weir, 't')).to.have.length(18)
          expect(await weir.admin.listDeletedTopics()).to.have.length(1)
        }))
    }
  }

  for (const isTransactional of [false, true]) {
    it(`keeps the SDK's ${isTransactional ? 'transaction' : 'consumer'} from committing an old position after a failover`, () =>
      restoreScenario({}, async ({ cluster, weir, world }) => {
        const { admin } = weir
        await admin.createTopic({ name: 't', partitions: 3 })
        await using consumer = weir.consumer({ group: 'g', topics: ['t'], from: 'start', autoCommit: false })
        await using producer = weir.producer({ transactionalId: 'x' })
        const commit = () =>
          isTransactional ? producer.transaction((one) => one.commitOffsets(consumer)) : consumer.commit()
        const pollAll = async (values: readonly string[]) => {
          const polled: string[] = []
          while (polled.length < values.length)
            polled.push(...(await consumer.poll(1_000)).map(({ value }) => Buffer.from(value!).toString()))
          expect(polled.sort()).to.deep.equal(values)
        }
        const offsets = async () => (await admin.describeGroup('g')).partitions.map(({ offset }) => offset)
        await pollAll(await write(weir, 'early', 1))
        await commit()
        const held = await write(weir, 'held', 1)
        await pollAll(held)
        const { timeMs: atMs } = await admin.backUpNow()
        await admin.rollbackTopic('t', { atMs })
        await admin.waitForRestore(TOPIC)
        coordinatorOf('g')(cluster).kill()
        await world.sleep(15_000)
        await commit().catch(noop)
        expect(await offsets()).to.deep.equal([1, 1, 1])
        await pollAll(held)
        await commit()
        expect(await offsets()).to.deep.equal([2, 2, 2])
      }))
  }

  it('survives a power loss of all nodes while it is pending', () =>
    restoreScenario({}, async (scenario) => {
      const { cluster, weir, world } = scenario
      const { atMs, expectProcessed, unprocessed } = await deploy(scenario)
      const started = weir.admin.rollbackTopic('t', { atMs })
      await world.until(() => STAGES['while the groups are installed']!(cluster), 60_000, 1)
      expect(topicOf(cluster)!.rollback!.isPending).to.equal(true)
      for (const node of cluster.nodes) node.losePower()
      for (const node of cluster.nodes) node.start()
      await started
      await weir.admin.waitForRestore(TOPIC)
      await expectProcessed(unprocessed)
    }))

  it('serves nothing while it waits for a Kafka member, and lets a broker shut down meanwhile', () =>
    restoreScenario({}, async (scenario) => {
      const { cluster, kafka, until, weir, world } = scenario
      const { admin } = weir
      const { atMs, expectProcessed, unprocessed } = await deploy(scenario)
      const later = await admin.backUpNow()
      const client = await kafka(coordinatorOf('silent')(cluster))
      const subscription = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 60_000, topicPartitions: [] }
      const join = { groupId: 'silent', memberId: 'm'.repeat(22), memberEpoch: 0, ...subscription }
      expect(await client.send(consumerGroupHeartbeat, join, 5_000)).to.include({ errorCode: 0 })
      await admin.rollbackTopic('t', { atMs })
      await expectProcessed([])
      expect((await admin.describeRestore({ topic: 't' })).problems.map(({ code }) => code)).to.deep.equal(['members'])
      expect((await admin.describeBackup()).problems.map(({ code }) => code)).to.not.include('topic-restore')
      expect(await admin.rollbackTopic('t', { atMs })).to.include({ alreadyStarted: true })
      expect(await admin.rollbackTopic('t', { atMs: later.timeMs }).catch(String)).to.include('still being restored')
      const node = cluster.brokers.find((one) => one !== coordinatorOf('silent')(cluster))!
      node.stop()
      await until(() => !node.isUp)
      await world.sleep(1_000)
      node.start()
      await admin.waitForRestore(TOPIC)
      await expectProcessed(unprocessed)
    }))

  it('gives a Kafka member no error for its commit, or for a partition that is not served yet', () =>
    restoreScenario({}, async (scenario) => {
      const { cluster, kafka, weir, world } = scenario
      const { atMs } = await deploy(scenario)
      const member = await kafka(coordinatorOf('silent')(cluster))
      const subscription = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 60_000, topicPartitions: [] }
      const join = { groupId: 'silent', memberId: 'm'.repeat(22), memberEpoch: 0, ...subscription }
      const { memberEpoch } = await member.send(consumerGroupHeartbeat, join, 5_000)
      const placement = () => topicOf(cluster)!.partitions.map(({ replicas }) => replicas)
      const before = placement()
      await weir.admin.rollbackTopic('t', { atMs })
      await world.sleep(1_000)
      expect(placement()).to.deep.equal(before)
      const offsets = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }]
      const replaced = [{ name: 't', topicId: topicOf(cluster)!.rollback!.replacedTopicId, partitions: offsets }]
      const identity = { groupId: 'silent', memberId: join.memberId, generationIdOrMemberEpoch: memberEpoch }
      const committed = await member.send(offsetCommit, { ...identity, topics: replaced }, 5_000)
      expect(committed.topics[0]!.partitions[0]!.errorCode).to.equal(0)
      const fetchFrom = async (node: SimNode) => {
        const partitions = [{ partition: 0, fetchOffset: 2, partitionMaxBytes: 1_000 }]
        const topics = [{ topic: 't', topicId: topicOf(cluster)!.id, partitions }]
        const request = { maxWaitMs: 500, minBytes: 1, sessionId: 0, topics, forgottenTopicsData: [], rackId: '' }
        const client = await kafka(node)
        const startMs = world.nowMs
        const { errorCode, highWatermark, records } = (await client.send(fetch, request, 5_000)).responses[0]!
          .partitions[0]!
        return { errorCode, highWatermark, hasRecords: records!.length > 0, hasWaited: world.nowMs - startMs > 400 }
      }
      const leader = cluster.leaderOf('t', 0)
      const waiting = { errorCode: 0, highWatermark: -1, hasRecords: false, hasWaited: true }
      for (const node of cluster.brokers) expect(await fetchFrom(node)).to.deep.equal(waiting)
      const offsetAt = async (timestamp: number) => {
        const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }]
        const listed = await (await kafka(leader)).send(listOffsets, { replicaId: -1, topics }, 5_000)
        return listed.topics[0]!.partitions[0]!.offset
      }
      expect([await offsetAt(EARLIEST), await offsetAt(LATEST)]).to.deep.equal([0, 5])
      await weir.admin.waitForRestore(TOPIC)
      expect(await fetchFrom(leader)).to.include({ errorCode: 0, highWatermark: 5, hasRecords: true })
    }))

  it("lets a group read its offsets from its next coordinator, while it waits for another shard's member", () =>
    restoreScenario({}, async (scenario) => {
      const { cluster, kafka, weir, world } = scenario
      const { atMs } = await deploy(scenario)
      const groupId = ['a', 'b', 'c', 'd'].find((id) => coordinatorOf(id)(cluster) !== coordinatorOf('g')(cluster))!
      const subscription = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 60_000, topicPartitions: [] }
      const join = { groupId, memberId: 'm'.repeat(22), memberEpoch: 0, ...subscription }
      await (await kafka(coordinatorOf(groupId)(cluster))).send(consumerGroupHeartbeat, join, 5_000)
      await weir.admin.rollbackTopic('t', { atMs })
      await world.sleep(10_000)
      const shard = { topic: OFFSETS_TOPIC, partition: partitionOfId('g', 2) }
      const next = cluster.brokers.find((one) => one !== coordinatorOf('g')(cluster))!
      await weir.admin.movePartitions([{ ...shard, replicas: [next.id] }])
      await world.sleep(10_000)
      expect([coordinatorOf('g')(cluster).id, topicOf(cluster)!.rollback!.isPending]).to.deep.equal([next.id, true])
      const topics = [{ name: 't', topicId: topicOf(cluster)!.id, partitionIndexes: [0] }]
      const request = { groups: [{ groupId: 'g', memberId: null, topics }] }
      const [fetched] = (await (await kafka(next)).send(offsetFetch, request, 5_000)).groups
      expect([fetched!.errorCode, fetched!.topics[0]?.partitions[0]!.committedOffset]).to.deep.equal([0, 2])
    }))

  it('keeps the replaced topic on a broker that was down throughout', () =>
    restoreScenario({}, async (scenario) => {
      const { cluster, until, weir, world } = scenario
      const { admin } = weir
      const { atMs, expectProcessed, unprocessed } = await deploy(scenario)
      const before = await contents(weir, 't')
      const absent = cluster.brokers[2]!
      absent.kill()
      await world.sleep(15_000)
      const { replacedTopicId: topicId } = await admin.rollbackTopic('t', { atMs })
      await admin.waitForRestore(TOPIC)
      absent.start()
      await expectProcessed(unprocessed)
      await until(() => topicOf(cluster)!.partitions.every(({ isr }) => isr.length === 3))
      await admin.deleteTopic('t')
      await admin.undeleteTopic('t', { topicId })
      expect(await contents(weir, 't')).to.deep.equal(before)
    }))
})
