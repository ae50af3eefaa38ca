// Measures in virtual time how quickly a mirror copies new records.

import { mirrorScenario } from './mirror-scenario.ts'

describe('simulated mirrors: lag', () => {
  it('commits a record on any of many idle partitions within half a second, also after a source failover', () =>
    mirrorScenario({}, async ({ from, source, target, until }) => {
      const { admin } = target.weir
      await source.weir.admin.createTopic({ name: 'orders', partitions: 30, replicationFactor: 3 })
      await admin.createMirror({ name: 'old', source: { bootstrap: from } })
      const producer = source.weir.producer()
      const copy = async (withinMs: number) => {
        for (const partition of [0, 7, 14, 29]) {
          const { offset } = await producer.send({ topic: 'orders', partition, value: 'x' })
          await until(async () => (await admin.offsets('orders', 'end', [partition]))[0]!.offset > offset, withinMs)
        }
      }
      await admin.waitForMirror('old')
      await copy(500)
      source.cluster.leaderOf('orders', 0).kill()
      await copy(10_000)
      await copy(500)
    })).timeout(120_000)
})
