// Tests that a cluster sends job outcomes, permits and the calls of transactions on the stream for small calls.

import { expect } from 'chai'

import { LINKED_PATHS } from '../../../broker/cluster/call-link-protocol.ts'
import type { CallsRequest } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { scenario } from './scenario.ts'

describe('small call scenarios', () => {
  it('brokers that have called each other before need no gRPC for transactions and jobs', () =>
    scenario(41, 2, async ({ cluster, weir, world }) => {
      await weir.admin.createTopic({ name: 'jobs', assignment: [1, 2, 3].map((id) => [id, (id % 3) + 1]) })
      let done = 0
      const rateLimit = { max: 100, durationMs: 1_000 }
      const worker = weir.worker({ topics: ['jobs'], group: 'g', rateLimit }, () => {
        done++
      })
      const producer = weir.producer({ transactionalId: 'billing' })
      const runJobs = async (total: number) => {
        await producer.transaction(async (one) => {
          await Promise.all([0, 1, 2].map((partition) => one.send({ topic: 'jobs', partition, value: 'x' })))
        })
        await world.sleep(5_000)
        expect(done).to.equal(total)
      }
      await runJobs(3)

      const unary = new Set<string>()
      const linked = new Set<string>()
      const { onMessage } = cluster.network
      cluster.network.onMessage = (host, path, message) => {
        onMessage?.(host, path, message)
        if (LINKED_PATHS.has(path)) unary.add(path)
        if (path === methods.replica.calls.path) linked.add((message as CallsRequest).path)
      }
      await runJobs(6)
      expect([...unary]).to.deep.equal([])
      expect([...linked]).to.have.members([...LINKED_PATHS])
      await worker.close()
    }))
})
