// Tests that a `Queues.Work` stream is never silent for long, because a proxy closes a stream that carries only pings.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { jobScenario } from './job-scenario.ts'

describe('a Work stream whose client sends no heartbeats', () => {
  for (const jobs of [0, 1]) {
    it(`gets a response at least every 5 s while it has ${jobs} running jobs`, () =>
      jobScenario(1, async ({ cluster, send, world }) => {
        await send(jobs)
        const stream = cluster.clientPorts('worker').network.dial(cluster.node('b1').address).open(methods.queues.work)
        const times: number[] = []
        let received = 0
        stream.handle({
          message: (response) => {
            times.push(world.nowMs)
            received += response.jobs.length
          },
          close: noop
        })
        const options = { clientId: '', memberId: '', heartbeats: false, maxResponseBytes: 0, claims: [] }
        stream.send({ open: { group: 'q', topics: ['jobs'], ...options }, settle: [] })
        await world.sleep(60_000)
        const gaps = times.map((atMs, index) => (times[index + 1] ?? world.nowMs) - atMs)
        expect(Math.max(...gaps)).to.be.within(1_000, 5_100)
        expect(received).to.equal(jobs)
      }))
  }
})
