// Tests when a swarm simulation considers the replica assignment settled.

import { expect } from 'chai'

import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { scenario } from '../scenario.ts'
import { findDueMove, findPendingMove } from './move-operations.ts'

describe('settled replica assignment', () => {
  // Swarm seeds 181472 and 183697: a backup was taken before the brokers had restored the factor, which violated B3.
  it('is not reached until an internal topic has regained its replication factor', () =>
    scenario(1, 1, async ({ cluster, weir, world }) => {
      const topic = '__consumer_offsets'
      await weir.admin.describeGroup('g').catch(() => undefined)
      const replicas = () => topicByName(cluster.image!, topic)?.partitions[0]?.replicas
      expect(await world.until(() => replicas()?.length === 3, 5_000)).to.equal(true)
      await weir.admin.movePartitions([{ topic, partition: 0, replicas: replicas()!.slice(0, 2) }])
      expect(findPendingMove(cluster.image!)).to.equal(undefined)
      expect(findDueMove(cluster, cluster.image!)).to.equal(`B5: ${topic}-0 has 2 of 3 replicas`)
      expect(await world.until(() => findDueMove(cluster, cluster.image!) === undefined, 5_000)).to.equal(true)
      expect(replicas()).to.have.length(3)
    }))
})
