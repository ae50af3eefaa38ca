// Tests leader and ISR changes while brokers cannot reach each other.

import { expect } from 'chai'

import { cutsOf, StateCluster } from './cluster.ts'

interface DisconnectionCase {
  readonly title: string
  readonly replicas: readonly number[]
  readonly isr?: readonly number[]
  readonly minIsr: number
  /** The pairs of brokers that cannot reach each other, such as `12 13` for 1–2 and 1–3. */
  readonly cuts: string
  readonly unresponsive?: readonly number[]
  /** A broker that is being decommissioned. */
  readonly draining?: number
  readonly expected: { readonly leader: number; readonly isr: readonly number[] }
}

const CASES: readonly DisconnectionCase[] = [
  {
    title: 'the ISR does not shrink to an unresponsive leader',
    replicas: [1, 2],
    minIsr: 1,
    cuts: '12',
    unresponsive: [1],
    expected: { leader: 1, isr: [1, 2] }
  },
  {
    title: 'an unresponsive broker is not elected, even if it reaches more replicas',
    replicas: [1, 2, 3],
    isr: [1, 2],
    minIsr: 1,
    cuts: '12 13',
    unresponsive: [2],
    expected: { leader: 1, isr: [1] }
  },
  {
    title: 'an isolated leader is replaced',
    replicas: [1, 2, 3],
    minIsr: 2,
    cuts: '12 13',
    expected: { leader: 2, isr: [2, 3] }
  },
  {
    title: 'an isolated follower leaves the ISR',
    replicas: [1, 2, 3],
    minIsr: 2,
    cuts: '13 23',
    expected: { leader: 1, isr: [1, 2] }
  },
  {
    title: 'a leader that cannot reach one follower remains the leader',
    replicas: [1, 2, 3],
    minIsr: 2,
    cuts: '12',
    expected: { leader: 1, isr: [1, 3] }
  },
  {
    title: 'a disconnection between followers changes nothing',
    replicas: [1, 2, 3],
    minIsr: 2,
    cuts: '23',
    expected: { leader: 1, isr: [1, 2, 3] }
  },
  {
    title: 'a replica outside the ISR is never elected',
    replicas: [1, 2, 3],
    isr: [1],
    minIsr: 2,
    cuts: '12 13',
    expected: { leader: 1, isr: [1] }
  },
  {
    title: 'the only other ISR member becomes the leader if it can reach a replica that can catch up',
    replicas: [1, 2, 3],
    isr: [1, 3],
    minIsr: 2,
    cuts: '12 13',
    expected: { leader: 3, isr: [3] }
  },
  {
    title: 'nothing changes when no broker could commit',
    replicas: [1, 2, 3],
    minIsr: 2,
    cuts: '12 13 23',
    expected: { leader: 1, isr: [1, 2, 3] }
  },
  {
    title: 'of two replicas, the one that reaches the rest of the cluster leads',
    replicas: [1, 2],
    minIsr: 1,
    cuts: '12 13',
    expected: { leader: 2, isr: [2] }
  },
  {
    title: 'an isolated leader is replaced even if its successor needs another replica to commit',
    replicas: [1, 2],
    minIsr: 2,
    cuts: '12 13',
    expected: { leader: 2, isr: [1, 2] }
  },
  {
    title: 'the leader is chosen from the larger side of a network partition',
    replicas: [1, 2, 3, 4, 5],
    minIsr: 2,
    cuts: '13 14 15 23 24 25',
    expected: { leader: 3, isr: [3, 4, 5] }
  },
  {
    title: 'a draining broker is elected if no other ISR member could commit',
    replicas: [1, 2, 3],
    isr: [1, 2],
    minIsr: 2,
    cuts: '12 13',
    draining: 2,
    expected: { leader: 2, isr: [2] }
  },
  {
    title: 'a draining broker is not elected if an active one could commit',
    replicas: [1, 2, 3],
    minIsr: 2,
    cuts: '12 13',
    draining: 2,
    expected: { leader: 3, isr: [2, 3] }
  },
  {
    title: 'a draining broker does not replace a leader that can commit',
    replicas: [1, 2],
    minIsr: 1,
    cuts: '12 13',
    draining: 2,
    expected: { leader: 1, isr: [1] }
  },
  {
    title: 'a draining broker is not elected if it could not commit either',
    replicas: [1, 2],
    minIsr: 2,
    cuts: '12 13',
    draining: 2,
    expected: { leader: 1, isr: [1, 2] }
  },
  {
    title: 'the ISR does not shrink around a broker that reaches only a draining replica outside the ISR',
    replicas: [1, 2, 3],
    isr: [1, 2],
    minIsr: 2,
    cuts: '12 13',
    draining: 3,
    expected: { leader: 2, isr: [1, 2] }
  }
]

function avoid(cluster: StateCluster, cuts: string, unresponsive: readonly number[] = []): number {
  return cluster.reconcile('disconnection', { ...cutsOf(cuts), unresponsive })
}

describe('disconnected brokers', () => {
  for (const { title, replicas, isr = replicas, minIsr, cuts, unresponsive, draining, expected } of CASES) {
    it(title, () => {
      const cluster = new StateCluster().brokers(1, 2, 3, 4, 5)
      cluster.create('t', { assignment: [replicas], configs: [{ key: 'min.insync.replicas', value: `${minIsr}` }] })
      cluster.setIsr(isr)
      if (draining !== undefined) cluster.run({ kind: 'decommissionBroker', brokerId: draining, moves: [] })
      avoid(cluster, cuts, unresponsive)
      expect(cluster.partition()).to.deep.include({ ...expected, leaderRecovering: false })
      expect(avoid(cluster, cuts, unresponsive), 'changes by a second command').to.equal(0)
    })
  }
})
