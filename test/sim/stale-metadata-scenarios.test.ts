// Scenarios in which a client gets its metadata from a broker that is cut off from the controllers.

import { expect } from 'chai'

import { scenario } from './scenario.ts'

describe('a broker with stale metadata', () => {
  it('does not keep a producer from finding the leader of a partition that was offline', () =>
    scenario(62, 1, async ({ cluster, weir, world }) => {
      await weir.admin.movePartitions([{ topic: 't', partition: 0, replicas: [3] }])
      await world.sleep(1_000)
      cluster.node('b3').kill()
      await world.sleep(2_000)
      const client = await cluster.connect({ name: 'writer' })
      cluster.split(['b1'], ['c1', 'c2', 'c3'], 'both')
      cluster.node('b3').start()
      const producer = client.producer({ idempotent: false, deliveryTimeoutMs: 10_000 })
      expect(await producer.send({ topic: 't', partition: 0, value: 'v' })).to.include({ offset: 0 })
    }))
})
