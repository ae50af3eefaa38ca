// Tests bit rot in a simulated cluster.

import { expect } from 'chai'

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { COMPACTED_TOPIC } from './checkers/keyed-history.ts'
import { findUnrepaired, flipBit } from './disk-corruption.ts'
import { scenario, type Scenario } from './scenario.ts'
import type { SimNode } from './sim-node.ts'

const topic = COMPACTED_TOPIC
const middle = { ...seededRandom(1), below: (count: number) => count >> 1 }
const replicaOn = ({ broker }: SimNode) => [...broker!.replicas.partitions()][0]!

/** Stops both followers at offset 60. The leader continues to offset 142, and purges tombstones that they lack. */
async function missPurgedTombstones({ cluster, leader, weir, world }: Scenario) {
  const configs = {
    'min.insync.replicas': '1',
    'cleanup.policy': 'compact',
    'segment.bytes': '1500',
    'max.message.bytes': '1000',
    'min.cleanable.dirty.ratio': '0.01',
    'delete.retention.ms': '100'
  }
  await weir.admin.deleteTopic('t')
  await weir.admin.createTopic({ name: topic, partitions: 1, configs })
  await weir.admin.waitForTopic(topic, 10_000)
  const producer = weir.producer()
  const send = async (prefix: string, count: number, value: string | null) => {
    for (let at = 0; at < count; at++) await producer.send({ topic, key: `${prefix}${at}`, value })
  }
  await send('kept', 60, 'x')
  const node = leader()
  const followers = cluster.brokers.filter((broker) => broker !== node)
  for (const follower of followers) follower.kill()
  await send('deleted', 2, null)
  await send('later', 40, 'x')
  // A leader keeps tombstones only for the followers of its current epoch.
  node.kill()
  node.start()
  // The election first waits for the logs of the followers.
  await world.sleep(65_000)
  // The second compaction pass purges the tombstones.
  await send('last', 40, 'x')
  await world.sleep(35_000)
  expect(replicaOn(node).log.compaction.purgedOffset).to.be.above(60)
  return { followers, node }
}

function corruptSecondSegment(node: SimNode) {
  expect(flipBit(node, replicaOn(node), { endOffset: 60 }, middle)).to.equal(true)
}

describe('corruption scenarios', () => {
  it('reopens a log after repairing a batch that recovery skipped, which does not violate S12', () =>
    scenario(1, 1, async ({ cluster, leader, weir, world }) => {
      const producer = weir.producer()
      for (let count = 0; count < 8; count++) await producer.send({ topic: 't', value: 'x' })
      const node = cluster.brokers.find((broker) => broker !== leader())!
      const [replica] = node.broker!.replicas.partitions()
      const flip = () => flipBit(node, replica!, { endOffset: 8 }, middle)
      // Wait until the recovery point has been checkpointed.
      await world.sleep(70_000)
      expect(flip()).to.equal(true)
      node.losePower()
      node.start()
      expect(await world.until(() => node.loggedProblems.has('partition log is offline'), 10_000)).to.equal(true)
      expect(await world.until(() => cluster.isFullyUp && findUnrepaired(node) === undefined, 10_000)).to.equal(true)
    }))

  it('does not rebuild the followers that have the last intact copy of corrupt records', () =>
    scenario(1, 1, async (context) => {
      const { weir, world } = context
      const { followers, node } = await missPurgedTombstones(context)
      corruptSecondSegment(node)
      for (const follower of followers) follower.start()
      await world.sleep(10_000)
      const endOffsets = () => followers.map((follower) => replicaOn(follower).log.logEndOffset)
      expect(endOffsets()).to.deep.equal([60, 60])
      expect([...node.loggedProblems]).to.include('not rebuilding a replica that may have a copy of corrupt records')
      const corruptEndOffset = replicaOn(node).log.corruptRanges[0]!.to.offset

      // A restarted leader no longer knows of the corruption.
      node.stop()
      await world.sleep(15_000)
      node.start()
      await world.sleep(15_000)
      expect(endOffsets()).to.deep.equal([60, 60])

      await weir.admin.trimPartition({ topic, partition: 0 }, corruptEndOffset)
      await world.sleep(10_000)
      expect(endOffsets()).to.deep.equal([142, 142])
    }))

  it('completes a move to a follower with a blocked rebuild only after the corrupt records are trimmed', () =>
    scenario(1, 1, async (context) => {
      const { leader, weir, world } = context
      const { followers, node } = await missPurgedTombstones(context)
      const target = followers[0]!
      corruptSecondSegment(node)
      for (const follower of followers) follower.start()
      await world.sleep(5_000)
      await weir.admin.movePartitions([{ topic, partition: 0, replicas: [target.id] }])
      await world.sleep(10_000)
      expect(await weir.admin.listMoves()).to.have.length(1)
      expect(followers.map((follower) => replicaOn(follower).log.logEndOffset)).to.deep.equal([60, 60])

      await weir.admin.trimPartition({ topic, partition: 0 }, replicaOn(node).log.corruptRanges[0]!.to.offset)
      await world.sleep(10_000)
      expect(await weir.admin.listMoves()).to.deep.equal([])
      expect([leader().id, replicaOn(target).log.logEndOffset]).to.deep.equal([target.id, 142])
    }))

  it('verifies the log again for a follower that returns later in the same leader epoch', () =>
    scenario(1, 1, async (context) => {
      const { world } = context
      const { followers, node } = await missPurgedTombstones(context)
      const [first, second] = followers
      first!.start()
      await world.sleep(10_000)
      expect(replicaOn(first!).log.logEndOffset).to.equal(142)
      first!.kill()
      await world.sleep(2_000)
      corruptSecondSegment(node)
      second!.start()
      await world.sleep(10_000)
      expect(replicaOn(second!).log.logEndOffset).to.equal(60)
    }))
})
