// Scenarios in which a replaced leader is cut off from the controllers and keeps answering clients.

import { expect } from 'chai'

import { scenario } from './scenario.ts'

describe('a leader that does not know that it was replaced', () => {
  // Seed 901656: metadata from the stale leader replaced a newer leader hint, and the consumer found the topic empty.
  for (const down of [[], ['c1', 'c2', 'c3'], ['b3']]) {
    it(`does not hide a client's records in a re-created topic (down: ${down.join() || 'none'})`, () =>
      scenario(61, 1, async ({ cluster, leader, weir, world }) => {
        const moveTo = async (replicas: number[]) => {
          await weir.admin.movePartitions([{ topic: 't', partition: 0, replicas }])
          await weir.admin.electLeaders([{ topic: 't', partition: 0 }])
          await world.sleep(500)
          expect(leader().id).to.equal(replicas[0])
        }
        await moveTo([3, 2, 1])
        const client = await cluster.connect({ name: 'writer' })
        const producer = client.producer({ idempotent: false })
        await producer.send({ topic: 't', partition: 0, value: 'deleted' })

        await weir.admin.deleteTopic('t')
        await weir.admin.createTopic({ name: 't', partitions: 1 })
        await moveTo([1, 3, 2])
        cluster.split(['b1'], ['c1', 'c2', 'c3'], 'both')
        expect(await world.until(() => leader().id === 3, 5_000), 'failover').to.equal(true)
        await world.sleep(100)
        await producer.send({ topic: 't', partition: 0, value: 'acknowledged' })
        await world.sleep(200)
        for (const name of down) cluster.node(name).kill()

        const values: string[] = []
        for await (const { value } of client.consumer({ topics: ['t'], from: 'start', until: 'end' })) {
          values.push(Buffer.from(value!).toString())
        }
        expect(values).to.deep.equal(['acknowledged'])
      }))
  }
})
