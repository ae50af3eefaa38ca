// Tests bit rot in a simulated cluster.

import { expect } from 'chai'

import { seededRandom } from '../../src/base/seeded-random.ts'
import { findUnrepaired, flipBit } from './disk-corruption.ts'
import { scenario } from './scenario.ts'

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
})
