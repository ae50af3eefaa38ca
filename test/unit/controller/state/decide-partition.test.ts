// Tests the choice of leaders: the fault model's rows, the ranking on every path, and properties of random decisions.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'
import * as fc from 'fast-check'

import { completeReplicas } from '../../../../controller/state/eligibility.ts'
import { decidePartition, type Intent } from '../../../../controller/state/leaders/decide-partition.ts'
import { NO_FAULTS, type Observations } from '../../../../controller/state/leaders/facts.ts'
import type { ReportedLog } from '../../../../controller/state/leaders/recovery-elections.ts'
import { partitionLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { eligibleOf, withChange, type PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { repoPath } from '../../../support/paths.ts'
import { cutsOf, nameOf, StateCluster } from './cluster.ts'

/** Has one broker for each letter of `hosts`, and partition t-0 on all of them. */
function clusterOn(hosts = 'abc', level?: number): StateCluster {
  const cluster = new StateCluster(level)
  const replicas = hosts.split('').map((hostId, at) => {
    cluster.register(at + 1, { hostId })
    cluster.unfence(at + 1)
    return at + 1
  })
  cluster.create('t', { assignment: [replicas], configs: [{ key: 'min.insync.replicas', value: '2' }] })
  return cluster
}

function after(cluster: StateCluster, old: PartitionImage, intent: Intent, minIsr = 2): PartitionImage {
  const facts = {
    image: cluster.image,
    observed: { ...NO_FAULTS, ...cluster.observed },
    topicId: cluster.topicId(),
    minIsr
  }
  const { change, loss } = decidePartition(old, facts, intent)
  expect(loss).to.equal(undefined)
  return change === undefined ? old : withChange(old, { partitionEpoch: old.partitionEpoch + 1, ...change })
}

interface Outage {
  readonly hosts?: string
  readonly state?: Partial<PartitionImage>
  readonly cuts?: string
  /** Without reports, broker 2 is unfenced. */
  readonly logs?: Readonly<Record<number, Partial<ReportedLog>>>
  readonly leader: number
  readonly witnesses?: readonly number[]
}

const LONG = { endOffset: 20 }
const OPEN = { condition: 'open' } as const
/** Keyed by the first words of each row. By default, the ISR is empty and all replicas are eligible. */
const ROWS: Readonly<Record<string, readonly Outage[]>> = {
  'An ISR member': [{ state: { isr: [2], eligible: [1] }, leader: 2 }, { leader: -1 }],
  'The partition has a single replica': [
    { state: { replicas: [2], eligible: [2] }, leader: 2 },
    { state: { replicas: [2], eligible: [] }, leader: -1 }
  ],
  'A log starts after': [
    { logs: { 1: { startOffset: 5 }, 2: OPEN }, leader: 2 },
    { logs: { 1: { startOffset: 5 }, 2: {}, 3: {} }, leader: 2 },
    // One disk may have been rolled back to before a trim.
    { logs: { 1: { startOffset: 5 }, 2: {} }, leader: 1 },
    { hosts: 'abb', logs: { 1: { startOffset: 5 }, 2: {}, 3: {} }, leader: 1 }
  ],
  "The most recent log's broker": [
    { cuts: '12 13', logs: { 1: { ...OPEN, ...LONG }, 2: OPEN }, leader: 2 },
    { cuts: '12 13', logs: { 1: { ...OPEN, ...LONG }, 2: {}, 3: { condition: 'uncertain' } }, leader: 1 }
  ],
  "An eligible replica's log": [
    { logs: { 2: OPEN }, leader: 2 },
    { logs: { 2: OPEN, 3: LONG }, leader: 3 },
    { logs: { 2: {} }, leader: -1 }
  ],
  'Two eligible replicas': [
    { logs: { 1: {}, 2: LONG }, leader: 2 },
    { hosts: 'aab', logs: { 1: {}, 2: LONG }, leader: -1 },
    { hosts: 'aaa', logs: { 1: {}, 2: LONG }, leader: 2 }
  ],
  'Every eligible replica': [
    {
      state: { eligible: [1, 2] },
      logs: { 2: { condition: 'incomplete', hasTimedOut: true }, 3: { hasTimedOut: true } },
      leader: -1
    }
  ],
  'All replicas have reported': [
    { state: { eligible: [1] }, logs: { 1: {}, 2: {}, 3: LONG }, leader: 3 },
    { logs: { 1: { hasTimedOut: true } }, leader: 1, witnesses: [2, 3] },
    { hosts: 'aab', logs: { 1: { hasTimedOut: true } }, leader: 1, witnesses: [3] }
  ]
}

describe("the fault model's elections", () => {
  const page = readFileSync(repoPath('docs/internals/fault-model.md'), 'utf8')
  const observations = /^\| Elect a leader .*(\n\| \|.*)*/m
    .exec(page)![0]
    .split('\n')
    .map((row) => row.split('|')[2]!.trim())

  it('have cases for exactly the documented rows', () => {
    const starts = Object.keys(ROWS)
    expect(observations.map((text) => starts.find((start) => text.startsWith(start)) ?? text)).to.deep.equal(starts)
  })

  for (const [row, outages] of Object.entries(ROWS)) {
    it(`follow the row "${row} …"`, () => {
      for (const outage of outages) {
        const cluster = clusterOn(outage.hosts)
        cluster.observed = cutsOf(outage.cuts ?? '')
        const old = { ...cluster.partition(), leader: -1, isr: [], eligible: [1, 2, 3], ...outage.state }
        const logs = Object.entries(outage.logs ?? {}).map(([id, log]) => cluster.report(Number(id), log))
        const next = after(cluster, old, logs.length > 0 ? { kind: 'compare', logs } : { kind: 'join', brokerIds: [2] })
        expect([next.leader, next.unverified?.witnesses], JSON.stringify(outage)).to.deep.equal([
          outage.leader,
          outage.witnesses
        ])
      }
    })
  }

  it('keep a replica eligible while the ISR is on one host', () => {
    const cluster = clusterOn('aab')
    cluster.fence(3)
    expect(cluster.partition()).to.deep.include({ isr: [1, 2], eligible: [3] })
  })

  for (const [condition, losses] of [
    ['open', 0],
    ['intact', 1]
  ] as const) {
    it(`record ${losses} losses if a dead replica is decommissioned after an ${condition} log has won alone`, () => {
      const cluster = clusterOn('ab').brokers(3)
      cluster.fence(2)
      cluster.fence(1)
      cluster.brokers(1).compare(cluster.report(1, { condition, hasTimedOut: condition !== 'open' }))
      cluster.decommission(2)
      cluster.run({ kind: 'startQueuedMoves', concurrentMax: 1, full: [] })
      cluster.setIsr([1, 3])
      expect(cluster.partition().replicas).to.have.members([1, 3])
      expect(partitionLosses(cluster.image, cluster.topicId(), 0)).to.have.length(losses)
    })
  }
})

describe('the ranking of leaders', () => {
  const preferred = (cluster: StateCluster) =>
    cluster.run({ kind: 'electLeaders', unclean: false, partitions: [{ topic: 't', partition: 0 }] })[0]
  const move = (cluster: StateCluster, replicas: number[]) =>
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas }] })
  /** Each path elects broker 2 if nothing speaks against it. */
  const paths: Readonly<Record<string, (cluster: StateCluster) => unknown>> = {
    failover: (cluster) => cluster.fence(1),
    drain: (cluster) => cluster.run({ kind: 'drainBroker', brokerId: 1 }),
    'failed replica': (cluster) =>
      cluster.run({
        kind: 'failReplicas',
        brokerId: 1,
        brokerEpoch: cluster.epoch(1),
        replicas: [{ topicId: cluster.topicId(), partition: 0 }]
      }),
    move: (cluster) => move(cluster, [2, 3, 4]),
    'preferred election of all partitions': (cluster) => [
      move(cluster, [2, 1, 3, 4]),
      cluster.run({ kind: 'electLeaders', unclean: false, partitions: [] })
    ],
    rebalancing: (cluster) => [
      move(cluster, [2, 1, 3, 4]),
      cluster.run({ kind: 'rebalanceLeaders', brokers: [2], max: 1 })
    ],
    'log comparison': (cluster) => {
      for (const id of [1, 2, 3, 4])
        cluster.run({ kind: 'fenceBroker', brokerId: id, brokerEpoch: cluster.epoch(id), responsive: [] })
      for (const id of [2, 3, 4]) cluster.unfence(id)
      cluster.compare(...[2, 3, 4].map((id) => cluster.report(id)))
    }
  }
  const faults: Readonly<Record<string, Partial<Observations>>> = {
    hung: { hung: [2] },
    disconnected: cutsOf('21 23 24'),
    full: { full: [2] },
    corrupt: { corrupt: [{ brokerId: 2, topic: 't', partition: 0 }] }
  }
  for (const [name, path] of Object.entries(paths)) {
    it(`applies to a ${name}`, () => {
      const leaderWith = (observed: Partial<Observations>, ...standbys: number[]) => {
        const cluster = clusterOn('abcd').standbys(...standbys)
        cluster.observed = observed
        path(cluster)
        return cluster.partition().leader
      }
      for (const [fault, observed] of Object.entries(faults)) expect(leaderWith(observed), fault).to.be.oneOf([1, 3])
      expect(leaderWith({}, 2), 'standby').to.be.oneOf([1, 3])
      expect([leaderWith({}), leaderWith({}, 1, 2, 3, 4), leaderWith({ full: [1, 2, 3, 4] })]).to.deep.equal([2, 2, 2])
    })
  }

  it('applies to a new partition', () => {
    const cluster = new StateCluster().brokers(1, 2, 3, 4).standbys(1, 2)
    cluster.observed = { hung: [4], unresponsive: [3] }
    cluster.create('t', {
      assignment: [
        [1, 3],
        [2, 1],
        [4, 3]
      ]
    })
    expect([0, 1, 2].map((index) => cluster.partition('t', index).leader)).to.deep.equal([3, 2, 3])
    expect(cluster.partition().isr).to.deep.equal([1, 3])
  })

  it('does not apply to a preferred election that names the partition', () => {
    const cluster = new StateCluster().brokers(1, 2).standbys(1)
    cluster.create('t', { assignment: [[1, 2]] })
    cluster.observed = { full: [1] }
    expect(nameOf(preferred(cluster))).to.equal('')
    expect(cluster.reconcile('standby', {})).to.equal(0)
    expect(cluster.reconcile('disk-full', { full: [1] })).to.equal(1)
  })

  it('replaces a hung leader only with a broker whose disk was tested', () => {
    const cluster = clusterOn()
    expect(cluster.reconcile('disk-hung', { hung: [1] })).to.equal(0)
    cluster.reconcile('disk-hung', { hung: [1], tested: [3] })
    expect(cluster.partition()).to.deep.include({ leader: 3, isr: [1, 2, 3] })
    cluster.reconcile('disk-hung', { hung: [1], tested: [2, 3] })
    expect(cluster.partition()).to.deep.include({ leader: 3, isr: [2, 3] })
  })
})

describe('a displaced replica', () => {
  const cluster = clusterOn('a')
  const register = (old: PartitionImage, left: string | undefined, directoryId: string, epoch?: number, on = cluster) =>
    after(on, old, {
      kind: 'remove',
      brokerId: 1,
      diskLost: left !== undefined,
      directory: {
        left: left === undefined ? undefined : { directoryId: left, epochs: [5, 7] },
        arrived: { directoryId, epoch }
      }
    })
  const displaced = register(cluster.partition(), 'volume', 'empty', 0)
  const returned = register(displaced, 'empty', 'volume', 7)

  it('is eligible again only with the same copy of its directory', () => {
    expect(displaced.eligible).to.equal(undefined)
    expect(register(displaced, 'empty', 'another', 7)).to.equal(displaced)
    for (const epoch of [4, 6, undefined]) expect(register(displaced, 'empty', 'volume', epoch)).to.equal(displaced)
    expect(returned.eligible).to.deep.equal([1])
    expect(register(returned, undefined, 'volume', 9)).to.equal(returned)
    expect(after(cluster, returned, { kind: 'join', brokerIds: [1] }))
      .to.include({ leader: 1 })
      .and.not.have.property('displaced')
  })

  it('survives a registration that is split between entries', () => {
    expect(register(returned, 'empty', 'volume', 7)).to.equal(returned)
  })

  it('is not stored below feature level 4', () => {
    expect(register(cluster.partition(), 'volume', 'empty', 0, clusterOn('a', 3))).to.not.have.property('displaced')
  })
})

describe('any decision', () => {
  const ids = [1, 2, 3, 4]
  const some = fc.oneof(fc.constant<number[]>([]), fc.subarray(ids))
  const situations = fc.record({
    hosts: fc.constantFrom('abcd', 'aabb', 'aaaa'),
    isr: fc.shuffledSubarray(ids, { minLength: 1 }),
    minIsr: fc.integer({ min: 1, max: 3 }),
    standbys: some,
    draining: some,
    corrupt: some,
    cuts: fc.subarray(['12', '13', '14', '23', '24', '34']),
    faults: fc.record({
      unresponsive: some,
      hung: some,
      recentlyHung: some,
      tested: some,
      full: some,
      recentlyFull: some
    })
  })
  type Decide = (old: PartitionImage, intent: Intent) => PartitionImage
  const holds = (check: (old: PartitionImage, decide: Decide, minIsr: number) => void) => () => {
    const property = fc.property(situations, ({ corrupt, cuts, draining, faults, hosts, isr, minIsr, standbys }) => {
      const cluster = clusterOn(hosts).standbys(...standbys)
      const old = { ...cluster.partition(), isr, leader: isr[0]! }
      for (const brokerId of draining) cluster.run({ kind: 'drainBroker', brokerId })
      cluster.observed = {
        ...faults,
        ...cutsOf(cuts.join(' ')),
        corrupt: corrupt.map((brokerId) => ({ brokerId, topic: 't', partition: 0 }))
      }
      check(old, (state, intent) => after(cluster, state, intent, minIsr), minIsr)
    })
    fc.assert(property, { numRuns: 500 })
  }

  it(
    'elects an ISR member if one is left, and keeps enough complete replicas',
    holds((old, decide, minIsr) => {
      const intents: Intent[] = [
        { kind: 'remove', brokerId: old.leader, diskLost: false },
        { kind: 'fail', brokerId: 1, diskLost: false },
        { kind: 'handOver', brokerIds: [old.leader, 2] },
        { kind: 'preferred' },
        { kind: 'reconcile', mayResign: true }
      ]
      for (const next of intents.map((intent) => decide(old, intent))) {
        expect(next.leader).to.be.oneOf(next.isr.length === 0 ? [-1] : next.isr)
        expect(old.isr).to.include.members(completeReplicas(next))
        expect(next.isr.length + eligibleOf(next).length)
          .to.equal(completeReplicas(next).length)
          .and.be.at.least(Math.min(old.isr.length, Math.max(2, minIsr)))
      }
    })
  )

  it(
    'comes to rest while the facts stay the same',
    holds((old, decide) => {
      const reconcile = (state: PartitionImage) => decide(state, { kind: 'reconcile', mayResign: false })
      let state = old
      for (let step = 0; step < 2 * ids.length; step++) state = reconcile(state)
      expect(reconcile(state)).to.equal(state)
    })
  )
})
