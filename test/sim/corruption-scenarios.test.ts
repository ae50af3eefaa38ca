// Tests bit rot in a simulated cluster.

import { expect } from 'chai'

import { seededRandom } from '../../src/base/seeded-random.ts'
import { findUnrepaired, flipBit } from './disk-corruption.ts'
import { scenario } from './scenario.ts'
import type { SimNode } from './sim-node.ts'

describe('corruption scenarios', () => {
  it('reopens a log after repairing a batch that recovery skipped, which does not violate S12', () =>
    scenario(1, 1, async ({ cluster, leader, weir, world }) => {
      const producer = weir.producer()
      for (let count = 0; count < 8; count++) await producer.send({ topic: 't', value: 'x' })
      const node = cluster.brokers.find((broker) => broker !== leader())!
      const [replica] = node.broker!.replicas.partitions()
      const middle = { ...seededRandom(1), below: (count: number) => count >> 1 }
      const flip = () => flipBit(node, replica!, { endOffset: 8, hasGaps: false }, middle)
      // Wait until the recovery point has been checkpointed.
      await world.sleep(70_000)
      expect(flip()).to.equal(true)
      node.losePower()
      node.start()
      expect(await world.until(() => node.loggedProblems.has('partition log is offline'), 10_000)).to.equal(true)
      expect(await world.until(() => cluster.isFullyUp && findUnrepaired(node) === undefined, 10_000)).to.equal(true)
    }))

  it('does not rebuild the followers that have the last intact copy of corrupt records', () =>
    scenario(1, 1, async ({ cluster, leader, weir, world }) => {
      const set = {
        'cleanup.policy': 'compact',
        'segment.bytes': '1500',
        'max.message.bytes': '1000',
        'min.cleanable.dirty.ratio': '0.01',
        'delete.retention.ms': '100'
      }
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set })
      const producer = weir.producer()
      const send = async (prefix: string, count: number, value: string | null) => {
        for (let at = 0; at < count; at++) await producer.send({ topic: 't', key: `${prefix}${at}`, value })
      }
      const replicaOn = ({ broker }: SimNode) => [...broker!.replicas.partitions()][0]!
      await send('kept', 8, 'x')
      const node = leader()
      const followers = cluster.brokers.filter((broker) => broker !== node)
      for (const follower of followers) follower.kill()
      await send('deleted', 2, null)
      await send('later', 40, 'x')
      // A leader keeps tombstones only for the followers of its current epoch.
      node.kill()
      node.start()
      await world.sleep(35_000)
      // The second compaction pass purges the tombstones.
      await send('last', 40, 'x')
      await world.sleep(35_000)
      const { log } = replicaOn(node)
      expect(log.compaction.purgedOffset).to.be.above(8)

      const middle = { ...seededRandom(1), below: (count: number) => count >> 1 }
      expect(flipBit(node, replicaOn(node), { endOffset: 8, hasGaps: true }, middle)).to.equal(true)
      await log.repairer.scrub({ offset: 0, endOffset: 8, maxBytes: 10_000, atLeastOneBatch: true })
      expect(log.corruptRanges).to.have.length(1)
      for (const follower of followers) follower.start()
      await world.sleep(10_000)
      const endOffsets = () => followers.map((follower) => replicaOn(follower).log.logEndOffset)
      expect(endOffsets()).to.deep.equal([8, 8])

      await weir.admin.trimPartition({ topic: 't', partition: 0 }, log.corruptRanges[0]!.to.offset)
      await world.sleep(10_000)
      expect(endOffsets()).to.deep.equal([90, 90])
    }))
})
