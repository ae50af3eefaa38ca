// Scenarios in which a broker is cut off from the controllers while a partition is offline, and so never learns of the
// partition's next leader.

import { expect } from 'chai'

import type { Weir } from '../../src/client/types.ts'
import { scenario } from './scenario.ts'

/** Runs `use` with a client that prefers b1. The only replica of the partition restarts after `offlineMs`. */
function withStaleBroker(stale: string, offlineMs: number, use: (client: Weir) => Promise<void>): Promise<void> {
  return scenario(62, 1, async ({ cluster, weir, world }) => {
    await weir.admin.movePartitions([{ topic: 't', partition: 0, replicas: [3] }])
    await world.sleep(1_000)
    cluster.node('b3').kill()
    await world.sleep(2_000)
    const client = await cluster.connect({ name: 'writer' })
    cluster.split([stale], ['c1', 'c2', 'c3'], 'both')
    const restart = async () => {
      await world.sleep(offlineMs)
      cluster.node('b3').start()
    }
    await Promise.all([use(client), restart()])
  })
}

async function expectWrite(client: Weir): Promise<void> {
  const producer = client.producer({ idempotent: false, deliveryTimeoutMs: 5_500 })
  expect(await producer.send({ topic: 't', partition: 0, value: 'v' })).to.include({ offset: 0 })
}

describe('a broker with stale metadata', () => {
  it('does not keep a producer from finding the leader', () => withStaleBroker('b1', 0, expectWrite))

  for (const offlineMs of [0, 7_500]) {
    it(`does not keep an offset lookup from finding a leader that returns after ${offlineMs} ms`, () =>
      withStaleBroker('b1', offlineMs, async (client) => {
        expect((await client.admin.offsets('t', 'end')).map(({ offset }) => offset)).to.deep.equal([0])
      }))
  }

  it('does not delay a client that prefers a healthy broker', () => withStaleBroker('b2', 3_300, expectWrite))
})
