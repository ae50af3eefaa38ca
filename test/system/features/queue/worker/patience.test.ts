// Tests workers that have to wait: for room in their group, or for a handler that blocks the event loop.

import { once } from 'node:events'
import { Worker as Thread } from 'node:worker_threads'

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { useCluster } from '../../../../support/cluster-fixture.ts'
import type { BlockedWorkerData } from './blocked-worker.ts'
import { useQueues, waitFor } from './queue-fixture.ts'

describe('a worker that has to wait', () => {
  const fixture = useCluster({
    controllers: 1,
    brokers: 1,
    // No lock is stored at this level, so the stream itself must stay open.
    controllerConfig: { 'initial.feature.level': '2', 'group.share.max.record.lock.duration.ms': '120000' },
    brokerConfig: { 'group.share.max.size': '1' }
  })
  const createQueue = useQueues(() => fixture.weir)

  it('warns that its group is full, and joins when there is room', async () => {
    const queue = await createQueue({ values: ['a'] })
    const first = queue.work(noop)
    await queue.accepted(1)
    const warnings: string[] = []
    const second = queue.work(noop, { onWarning: ({ name }) => void warnings.push(name) })
    await Promise.race([second.closed, waitFor('a warning', () => warnings.includes('GROUP_MAX_SIZE_REACHED'))])
    await first.close()
    await queue.send(['b'])
    expect(await queue.accepted(2)).to.deep.equal(['a', 'b'])
  })

  it('keeps a lock of 120 s while its handler blocks for 55 s @slow', async () => {
    const { name } = await createQueue({ values: ['a'], settings: { 'share.record.lock.duration.ms': '120000' } })
    const workerData: BlockedWorkerData = { blockMs: 55_000, bootstrap: fixture.cluster.bootstrap, name }
    const thread = new Thread(new URL('blocked-worker.js', import.meta.url), { workerData })
    try {
      expect(await once(thread, 'message')).to.deep.equal([[1, undefined]])
    } finally {
      await thread.terminate()
    }
  })
})
