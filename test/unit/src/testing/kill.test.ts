// Tests that a killed node of a test cluster with a real disk has stopped changing its directory.

import { expect } from 'chai'

import { deferred } from '../../../../src/lib/base/async.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { scratch } from '../../../support/scratch.ts'

describe('killing a node with a real disk @slow', () => {
  const newDir = scratch('kill')

  it('waits for a change to its directory that is in progress, however often it is killed', async () => {
    await using cluster = await startCluster({ directory: newDir(), controllers: 1, brokers: 1 })
    const node = cluster.broker(1)
    const { disk } = node
    const makeDir = disk.makeDir.bind(disk)
    const started = deferred<undefined>()
    const events: string[] = []
    disk.makeDir = async (dir) => {
      if (!dir.includes('slow-0')) return makeDir(dir)
      started.resolve(undefined)
      await new Promise((resolve) => setTimeout(resolve, 300))
      await makeDir(dir)
      events.push('changed')
    }
    try {
      const { admin } = await cluster.connect()
      // The request may fail, because the broker is killed while it creates the replica.
      void Promise.allSettled([admin.createTopic({ name: 'slow', partitions: 1, replicationFactor: 1 })])
      await started.promise
      await Promise.all([node.kill(), node.kill()].map((killed) => killed.then(() => events.push('killed'))))
      expect(events).to.deep.equal(['changed', 'killed', 'killed'])
    } finally {
      disk.makeDir = makeDir
    }
  })
})
