// Tests the idempotent producer under random faults. Every record must be written exactly once and in order, even when
// brokers crash, freeze, lose leadership or stop responding.

import { expect } from 'chai'

import { openConnection } from '../../../../src/client/connection.ts'
import type { ErrorName } from '../../../../src/lib/base/error-code.ts'
import { seeded } from '../../../support/numbers.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { FakeCluster } from './fake-cluster.ts'

const ROUNDS = 12
const STEPS = 100
const RETRIABLE_ERRORS: readonly ErrorName[] = [
  'NOT_ENOUGH_REPLICAS',
  'LEADER_NOT_AVAILABLE',
  'REQUEST_TIMED_OUT',
  'THROTTLING_QUOTA_EXCEEDED',
  'UNKNOWN_LEADER_EPOCH'
]

/** Injects or heals one random fault. */
function injectFault(cluster: FakeCluster, random: () => number): void {
  const below = (bound: number) => Math.floor(random() * bound)
  const broker = cluster.brokers[below(cluster.brokers.length)]!
  switch (below(7)) {
    case 0:
      cluster.kill(broker.id)
      break
    case 1:
      cluster.moveLeader('t', below(2), 1 + below(3))
      break
    case 2:
      cluster.moveLeader('t', below(2), -1)
      break
    case 3:
      broker.isMute = true
      break
    case 4:
      cluster.freeze(broker.id)
      break
    case 5:
      broker.injectedErrors.push(RETRIABLE_ERRORS[below(RETRIABLE_ERRORS.length)]!)
      break
    default:
      heal(cluster, broker.id)
  }
}

function heal(cluster: FakeCluster, id: number): void {
  const broker = cluster.broker(id)
  cluster.unfreeze(id)
  // Reset the connections of a broker that dropped responses, so that the client stops waiting for them.
  if (broker.isMute) cluster.resetConnections(id)
  broker.isMute = false
  cluster.restart(id)
  broker.injectedErrors.length = 0
}

describe('Producer under faults', () => {
  for (let round = 0; round < ROUNDS; round++) {
    it(`does not lose, duplicate or reorder records (seed ${round})`, async () => {
      const random = seeded(round)
      const time = new FakeTime()
      const cluster = new FakeCluster(time)
      cluster.create('t', 2)
      const weir = await time.result(openConnection({ bootstrap: cluster.addresses }, cluster.clientPorts(round)))
      const producer = weir.producer({ lingerMs: round % 3 })
      const sent: Promise<unknown>[] = []
      const expected: [string[], string[]] = [[], []]
      for (let step = 0; step < STEPS; step++) {
        for (let count = Math.floor(random() * 4); count > 0; count--) {
          const partition = random() < 0.5 ? 0 : 1
          const value = `${step}.${count}`
          expected[partition].push(value)
          sent.push(producer.send({ topic: 't', partition, value }))
        }
        await time.advance(random() < 0.7 ? random() * 0.4 : random() * 30)
        if (random() < 0.3) injectFault(cluster, random)
      }
      for (const { id } of cluster.brokers) heal(cluster, id)
      for (const partition of [0, 1]) cluster.moveLeader('t', partition, 2)
      await time.result(Promise.all(sent), 30_000)
      expect(cluster.topics.get('t')!.map((partition) => partition.values())).to.deep.equal(expected)
      expect(producer.stats).to.deep.include({ acknowledged: sent.length, failed: 0, bufferedBytes: 0 })
      await time.result(weir.close())
    })
  }
})
