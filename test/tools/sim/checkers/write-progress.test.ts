// Tests the write progress checker with valid and invalid histories.

import { expect } from 'chai'

import { WriteProgress, type PartitionState, type Topology } from './write-progress.ts'

const WITHIN_MS = 10_000
const IN_SYNC: PartitionState = { replicas: ['b1', 'b2', 'b3'], isr: ['b1', 'b2', 'b3'], minIsr: 2 }

/** Builds a topology. `b1|b2` is a cut link between two nodes, and a single name is a node that is down. */
function topologyWith(...faults: readonly string[]): Topology {
  return {
    voterSets: () => [['c1', 'c2', 'c3']],
    canCommunicate: (one, other) =>
      ![one, other, `${one}|${other}`, `${other}|${one}`].some((name) => faults.includes(name)),
    stoppedAtMs: () => -Infinity
  }
}

describe('write progress checker', () => {
  let failures: string[]
  let progress: WriteProgress

  function failWrites(fromMs: number, toMs: number, topology?: Topology, state = IN_SYNC): void {
    for (let beganMs = fromMs; beganMs < toMs; beganMs += 500) {
      progress.failed({ beganMs, endedMs: beganMs + 500 }, state, topology && { topology, withinMs: WITHIN_MS })
    }
  }

  function report(atMs: number, isHealthy: boolean): void {
    progress.reported({ beganMs: atMs, endedMs: atMs, isHealthy })
  }

  beforeEach(() => {
    failures = []
    progress = new WriteProgress('t-0', (what) => {
      failures.push(what)
    })
    progress.succeeded(IN_SYNC)
  })

  it('reports an isolated leader that is not replaced, even if it has shrunk the ISR to itself', () => {
    const topology = topologyWith('b1|b2', 'b1|b3', 'c1')
    const state = { ...IN_SYNC, isr: ['b1'] }
    failWrites(0, WITHIN_MS, topology, state)
    expect(failures).to.deep.equal([])
    failWrites(WITHIN_MS, WITHIN_MS + 500, topology, state)
    expect(failures[0]).to.match(/^L6: .* c2, c3, b2, b3 reach each other/)
  })

  it('expects no write without a majority of controllers or enough connected brokers', () => {
    for (const faults of [
      ['c1', 'c2'],
      ['b1', 'b2|b3'],
      ['b1', 'b2|c1', 'b2|c2']
    ]) {
      failWrites(0, 3 * WITHIN_MS, topologyWith(...faults))
    }
    expect(failures).to.deep.equal([])
  })

  it('restarts the deadline when an ISR member is stopped, but not for another replica', () => {
    const stopping = (stopped: string): Topology => ({
      ...topologyWith(),
      stoppedAtMs: (node) => (node === stopped ? 4_000 : -Infinity)
    })
    const state = { ...IN_SYNC, isr: ['b1', 'b2'] }
    failWrites(0, 4_000, topologyWith(), state)
    failWrites(4_000, 4_000 + WITHIN_MS, stopping('b2'), state)
    expect(failures).to.deep.equal([])
    failWrites(4_000 + WITHIN_MS, 4_500 + WITHIN_MS, stopping('b2'), state)
    expect(failures).to.have.length(1)
    progress.succeeded(state)
    failWrites(0, WITHIN_MS + 500, stopping('b3'), state)
    expect(failures).to.have.length(2)
  })

  it('expects no write from a restarted broker that has left the ISR', () => {
    const isolated = ['b1|c1', 'b1|c2', 'b1|c3']
    const both = { replicas: ['b1', 'b2'], isr: ['b1', 'b2'], minIsr: 1 }
    progress.succeeded(both)
    failWrites(0, 500, topologyWith('b2', ...isolated), both)
    failWrites(500, 3 * WITHIN_MS, topologyWith(...isolated), { ...both, isr: ['b1'] })
    expect(failures).to.deep.equal([])
    failWrites(3 * WITHIN_MS, 5 * WITHIN_MS, topologyWith(...isolated), both)
    expect(failures[0]).to.match(/^L6: .* b2 reach each other/)
  })

  it('needs a majority of every voter set that may take effect', () => {
    const voterSets = [
      ['c1', 'c2', 'c3'],
      ['c1', 'c2', 'c3', 'c4']
    ]
    failWrites(0, 3 * WITHIN_MS, { ...topologyWith('c1', 'c4'), voterSets: () => voterSets })
    expect(failures).to.deep.equal([])
    failWrites(0, 3 * WITHIN_MS, { ...topologyWith('c1', 'c2', 'c3'), voterSets: () => [['c3', 'c4', 'c5']] })
    expect(failures[0]).to.match(/^L6: .* c4, c5, b1, b2 reach each other/)
  })

  it('expects no write when only brokers that lack records are left', () => {
    progress.succeeded({ ...IN_SYNC, isr: ['b1'] })
    failWrites(0, 3 * WITHIN_MS, topologyWith('b1'))
    expect(failures).to.deep.equal([])
  })

  it('expects no write from a replica that a reassignment has deleted, until it rejoins the ISR', () => {
    const movedBack = { replicas: ['b1', 'b2'], isr: ['b1'], minIsr: 1 }
    progress.replicasChanged({ ...movedBack, replicas: ['b1'] })
    progress.replicasChanged(movedBack)
    failWrites(0, 2 * WITHIN_MS, topologyWith('b1'), movedBack)
    expect(failures).to.deep.equal([])
    failWrites(2 * WITHIN_MS, 4 * WITHIN_MS, topologyWith('b1'), { ...movedBack, isr: ['b1', 'b2'] })
    expect(failures[0]).to.match(/^L6: .* b2 reach each other/)
  })

  it('expects writes from a re-created replica that rejoined the ISR, even if the ISR shrinks again', () => {
    const isolatedLeader = { replicas: ['b1', 'b2'], isr: ['b1'], minIsr: 1 }
    progress.replicasChanged({ ...isolatedLeader, replicas: ['b1'] })
    progress.replicasChanged({ ...isolatedLeader, isr: ['b1', 'b2'] })
    failWrites(0, 2 * WITHIN_MS, topologyWith('b1'), isolatedLeader)
    expect(failures[0]).to.match(/^L6: .* b2 reach each other/)
  })

  it('fails a cluster that reports healthy after 5 s without a successful write', () => {
    failWrites(0, 5_000)
    report(5_000, true)
    failWrites(5_000, 5_500)
    report(5_500, true)
    expect(failures[0]).to.match(/^L8/)
  })

  it('accepts a healthy report early in an outage, at its end, or next to an unhealthy one', () => {
    for (const [atMs, isHealthy] of [
      [4_000, true],
      [4_500, true],
      [5_000, false],
      [5_500, true]
    ] as const) {
      failWrites(atMs === 4_000 ? 0 : atMs - 500, atMs)
      report(atMs, isHealthy)
    }
    report(5_600, true)
    progress.succeeded(IN_SYNC)
    failWrites(6_000, 6_500)
    report(6_500, true)
    expect(failures).to.deep.equal([])
  })
})
