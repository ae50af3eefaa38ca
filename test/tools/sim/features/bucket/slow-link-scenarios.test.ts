// Tests a bucket behind a link on which one upload takes longer than remote.storage.timeout.ms.

import { expect } from 'chai'

import { BUCKET_URL } from './bucket-scenario.ts'
import { contents, restoreScenario } from './restore-scenario.ts'

const OPTIONS = {
  brokers: 1,
  brokerConfig: { 'remote.storage.timeout.ms': '30000', 'remote.upload.interval.ms': '20000' }
}

describe('a bucket behind a link of 5 Mbit/s', () => {
  it('gets a restore point without repeating an upload, and restores it', () =>
    restoreScenario(OPTIONS, async ({ addCluster, backUp, cluster, store, until, weir, world }) => {
      await weir.admin.createTopic({ name: 'large', partitions: 1, replicationFactor: 1 })
      await backUp()
      store.bytesPerSecond = 5_000_000 / 8
      const producer = weir.producer({ compression: 'none' })
      for (let index = 0; index < 50; index++)
        await producer.send({ topic: 'large', value: String(index).padEnd(500_000) })
      await producer.close()
      const writtenMs = world.nowMs
      // The records need 40 s, and their round starts within 20 s.
      await until(async () => {
        const elapsedMs = world.nowMs - writtenMs
        const { ageMeasured, ageMs } = await weir.admin.describeBackup()
        return ageMeasured && ageMs < elapsedMs
      }, 90_000)
      for (const node of cluster.nodes) node.kill()
      const restored = await addCluster('r', OPTIONS)
      await restored.weir.admin.restoreCluster({ from: BUCKET_URL })
      await restored.weir.admin.waitForRestore({ timeoutMs: 150_000 })
      expect(await contents(restored.weir, 'large')).to.have.length(50)
    }))
})
