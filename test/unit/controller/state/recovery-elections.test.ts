// Tests eligible replicas, and the election rows of the recovery decision table in docs/internals/fault-model.md.

import { expect } from 'chai'

import type { MissingRecords } from '../../../../controller/state/missing-records.ts'
import type { ReportedLog } from '../../../../controller/state/leaders/recovery-elections.ts'
import { dataLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { conflictsByPartition } from '../../../../src/lib/metadata/log-conflict.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { nameOf, StateCluster } from './cluster.ts'

type Logs = Readonly<Record<number, Partial<ReportedLog>>>

const EMPTY = { endOffset: 0, epochs: [] }
/** A former leader's log, with two uncommitted records of its own epoch. */
const DIVERGED = {
  endOffset: 7,
  epochs: [
    { epoch: 0, startOffset: 0 },
    { epoch: 1, startOffset: 5 }
  ]
}

/** Stops brokers 3, 2 and 1, which leaves 1 and 2 eligible, and then starts `running`. */
function afterOutage(running: readonly number[], unclean = false): StateCluster {
  const cluster = new StateCluster().brokers(1, 2, 3)
  cluster.create('t', {
    assignment: [[1, 2, 3]],
    configs: [{ key: 'unclean.leader.election.enable', value: String(unclean) }]
  })
  for (const id of [3, 2, 1]) cluster.fence(id)
  return cluster.brokers(...running)
}

function reports(cluster: StateCluster, logs: Logs): ReportedLog[] {
  return Object.entries(logs).map(([id, log]) => cluster.report(Number(id), log))
}

function losses(cluster: StateCluster): number[][] {
  return dataLosses(cluster.image).map(({ fromOffset, toOffset }) => [fromOffset, toOffset])
}

function move(cluster: StateCluster, replicas: readonly number[]): void {
  cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas }] })
  expect(cluster.partition().replicas).to.deep.equal(replicas)
}

describe('eligible leader replicas', () => {
  it('are the last two members of an ISR, and survive restarts and snapshots', () => {
    const cluster = afterOutage([1, 2, 3])
    cluster.image = decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)
    expect(cluster.partition()).to.deep.include({ leader: -1, isr: [], eligible: [1, 2] })
  })

  it('include every replica that leaves below min.insync.replicas', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.create('t', { assignment: [[1, 2, 3]], configs: [{ key: 'min.insync.replicas', value: '3' }] })
    cluster.fence(3)
    expect(cluster.partition()).to.deep.include({ isr: [1, 2], eligible: [3] })
  })

  it('include the whole ISR if no member responds', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    cluster.register(1, { incarnationId: 'new', responsive: [] })
    for (const id of [2, 3])
      cluster.run({ kind: 'fenceBroker', brokerId: id, brokerEpoch: cluster.epoch(id), responsive: [1] })
    expect(cluster.partition().eligible).to.deep.equal([1, 2, 3])
  })

  it('are cleared when the leader asks to commit alone', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2])
    cluster.fence(2)
    expect(cluster.partition().eligible).to.deep.equal([2])
    cluster.setIsr([1])
    expect(cluster.partition()).not.to.have.property('eligible')
  })

  it('exclude a broker with a new disk, and the last one cannot be unregistered', () => {
    const cluster = afterOutage([])
    cluster.register(1, { incarnationId: 'new', directoryId: 'new' })
    expect(cluster.partition().eligible).to.deep.equal([2])
    expect(nameOf(cluster.try({ kind: 'unregisterBroker', brokerId: 2 }))).to.equal('INVALID_REQUEST')
  })

  it('need no report if the partition has only one replica', () => {
    const cluster = new StateCluster().brokers(1).topic([1]).brokers(1)
    expect(cluster.partition()).to.deep.include({ leader: 1, isr: [1] })
  })
})

describe('the election after an outage in which brokers 1 and 2 stayed eligible', () => {
  const CASES: readonly (readonly [string, Logs, isr: readonly number[]])[] = [
    ['does not trust one restarted replica', { 1: {}, 3: {} }, []],
    ['trusts it after the timeout', { 1: { hasTimedOut: true } }, [1]],
    ['does not count the wait of an ineligible replica', { 1: {}, 3: { hasTimedOut: true } }, []],
    ['trusts a log that stayed open', { 2: { condition: 'open' } }, [2]],
    ['puts equal logs in the ISR', { 1: {}, 2: {} }, [1, 2]],
    ['passes over a log that was rolled back', { 1: { endOffset: 2 }, 2: {} }, [2]],
    ['waits for all replicas if a log is uncertain', { 1: { condition: 'uncertain' }, 2: {} }, []],
    [
      'elects the longest uncertain log',
      { 1: { condition: 'uncertain', endOffset: 2 }, 2: { condition: 'uncertain' }, 3: EMPTY },
      [2]
    ],
    ['never trusts an incomplete log', { 1: { condition: 'incomplete', hasTimedOut: true }, 3: {} }, []],
    [
      'never trusts a log that lacks a known commit',
      { 1: { endOffset: 2, hasTimedOut: true }, 3: { highWatermark: 5 } },
      []
    ],
    ['elects an ineligible log that extends the eligible one', { 1: { endOffset: 2, hasTimedOut: true }, 3: {} }, [3]],
    ['does not bring back trimmed records', { 1: { startOffset: 5, hasTimedOut: true }, 3: { endOffset: 11 } }, [1]],
    ['ignores the higher epoch of an ineligible log', { 1: {}, 2: {}, 3: DIVERGED }, [1, 2]],
    ['prefers committed records to a higher epoch', { 1: DIVERGED, 2: { highWatermark: 6 } }, [2]],
    [
      'passes over a longer log whose tail nobody can repair',
      { 1: { endOffset: 12, corruptEnd: 11, condition: 'uncertain' }, 2: {}, 3: {} },
      [2]
    ],
    ['elects a longer log that can be repaired', { 1: { endOffset: 12, corruptEnd: 10 }, 2: {} }, [1]],
    [
      'passes over a longer log whose reported epochs are all older',
      { 1: DIVERGED, 2: DIVERGED, 3: { epochs: [{ epoch: 0, startOffset: 9 }] } },
      [1, 2]
    ],
    ['waits for the third log if two diverge', { 1: {}, 2: DIVERGED }, []],
    ['then prefers the higher epoch', { 1: {}, 2: DIVERGED, 3: {} }, [2]],
    [
      'compares a log that retention has emptied by offset',
      { 1: {}, 2: { ...EMPTY, startOffset: 20, endOffset: 20 } },
      [2]
    ],
    ['ignores the report of an earlier process', { 1: { brokerEpoch: 0 }, 2: {} }, []],
    ['ignores a report from an earlier leader epoch', { 1: { leaderEpoch: 0 }, 2: {} }, []]
  ]
  for (const [title, logs, isr] of CASES) {
    it(title, () => {
      const cluster = afterOutage(Object.keys(logs).map(Number))
      cluster.compare(...reports(cluster, logs))
      expect(cluster.partition()).to.deep.include({ leader: isr[0] ?? -1, isr, leaderRecovering: false })
      expect(losses(cluster)).to.deep.equal([])
    })
  }

  it('forces no unclean election if all reports are outdated', () => {
    const cluster = afterOutage([3], true)
    expect(cluster.compare(cluster.report(3, { leaderEpoch: 0, hasTimedOut: true }))).to.equal(-1)
    expect(losses(cluster)).to.deep.equal([])
  })

  it('remembers that a log was disproved', () => {
    const cluster = afterOutage([1, 3])
    const logs = reports(cluster, { 1: { endOffset: 2, hasTimedOut: true }, 3: { highWatermark: 5 } })
    expect([cluster.compare(...logs), cluster.compare(logs[0]!)]).to.deep.equal([-1, -1])
    expect(cluster.partition().eligible).to.deep.equal([2])
  })

  it('prefers two eligible logs that agree to a third with a higher epoch', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    for (const id of [1, 2, 3]) cluster.register(id, { incarnationId: 'new', responsive: [] })
    for (const id of [1, 2, 3]) cluster.unfence(id)
    expect(cluster.compare(...reports(cluster, { 1: DIVERGED, 2: {}, 3: {} }))).to.equal(2)
  })

  it('passes over an overruled log that starts after the records of the unclean leader', () => {
    for (const trimmed of [
      { startOffset: 20, epochs: [{ epoch: 0, startOffset: 20 }] },
      { startOffset: 30, epochs: [] }
    ]) {
      const cluster = afterOutage([3])
      cluster.run({ kind: 'electLeaders', partitions: [], unclean: true })
      const epochs = [{ epoch: cluster.partition().leaderEpoch, startOffset: 0 }]
      cluster.setIsr([3])
      cluster.fence(3)
      cluster.brokers(1, 3)
      const logs = {
        1: { ...trimmed, highWatermark: 30, endOffset: 30 },
        3: { epochs, highWatermark: 10, hasTimedOut: true }
      }
      expect(cluster.compare(...reports(cluster, logs))).to.equal(3)
    }
  })

  it('keeps the end offset of an unverified election if another one follows', () => {
    const cluster = afterOutage([])
    for (const endOffset of [5, 8]) {
      cluster.brokers(1).compare(cluster.report(1, { endOffset, hasTimedOut: true }))
      const { leaderEpoch, unverified } = cluster.partition()
      expect(unverified).to.deep.equal({ leaderEpoch, endOffset: 5, uncompared: [2, 3], witnesses: [2] })
      cluster.fence(1)
    }
  })

  it('prefers a log without corrupt records', () => {
    const cluster = afterOutage([1, 2])
    expect(cluster.compare(...reports(cluster, { 1: { corruptEnd: 3 }, 2: {} }))).to.equal(2)
  })

  it('compares all running replicas if the topic allows unclean elections', () => {
    const cluster = afterOutage([1, 3], true)
    const logs = reports(cluster, { 1: { ...EMPTY, condition: 'incomplete' }, 3: {} })
    expect([cluster.compare(logs[0]!), cluster.compare(...logs)]).to.deep.equal([-1, 3])
    expect(losses(cluster)).to.deep.equal([[10, -1]])
  })
})

describe('removing a replica that was absent from an election', () => {
  function electedAlone(): StateCluster {
    const cluster = afterOutage([1])
    cluster.compare(cluster.report(1, { endOffset: 5, hasTimedOut: true }))
    cluster.image = decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)
    return cluster
  }

  it('is no loss if two eligible replicas were compared', () => {
    const cluster = afterOutage([1, 2])
    cluster.compare(...reports(cluster, { 1: {}, 2: {} }))
    move(cluster, [1, 2])
    expect(losses(cluster)).to.deep.equal([])
  })

  for (const { returned, lost } of [
    { returned: 2, lost: [] },
    { returned: 3, lost: [[5, -1]] }
  ]) {
    it(`is a possible loss unless an eligible replica has returned (broker ${returned} returns)`, () => {
      const cluster = electedAlone().brokers(returned)
      cluster.setIsr([1, returned])
      move(cluster, [1])
      expect(losses(cluster)).to.deep.equal(lost)
    })
  }

  it('is no loss if the return of an eligible replica completes the move', () => {
    const cluster = electedAlone().brokers(2)
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas: [1, 2] }] })
    cluster.setIsr([1, 2])
    expect([cluster.partition().replicas, losses(cluster)]).to.deep.equal([[1, 2], []])
  })
})

describe('a requested unclean election', () => {
  function elect(logs: Logs, options: { broker?: number; validateOnly?: boolean } = {}) {
    const cluster = afterOutage(Object.keys(logs).map(Number))
    const evidence = { logsOf: () => reports(cluster, logs), leaderHighWatermarkOf: () => undefined }
    const result = cluster.try({
      kind: 'electUncleanLeader',
      topic: 't',
      partition: 0,
      validateOnly: false,
      evidence,
      ...options
    })
    return { cluster, error: nameOf(result), reply: result.ok ? result.value : undefined }
  }

  it('elects the most recent log, and records what may be lost', () => {
    const { cluster } = elect({ 1: { ...EMPTY, condition: 'incomplete' }, 3: {} })
    expect(cluster.partition()).to.deep.include({
      leader: 3,
      unclean: { leaderEpoch: cluster.partition().leaderEpoch, overruled: [1, 2] }
    })
    expect(cluster.partition()).not.to.have.property('eligible')
    expect(losses(cluster)).to.deep.equal([[10, -1]])
  })

  it('is clean if it only ends the wait of an eligible replica', () => {
    const { cluster, reply } = elect({ 2: {} })
    expect(reply).to.include({ leader: 2, loss: undefined })
    expect(cluster.partition()).not.to.have.property('unclean')
  })

  it('previews what a chosen broker would lose', () => {
    const { cluster, reply } = elect({ 1: {}, 3: DIVERGED }, { broker: 3, validateOnly: true })
    expect(reply).to.deep.include({ leader: 3, loss: { fromOffset: 5, toOffset: 10 } })
    expect(cluster.records).to.deep.equal([])
  })

  it('rejects a broker that is fenced or has no replica', () => {
    expect([2, 9].map((broker) => elect({ 1: {} }, { broker }).error)).to.deep.equal([
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      'INVALID_REQUEST'
    ])
  })
})

describe('a report of committed records that the leader lacks', () => {
  function report(cluster: StateCluster, brokerId: number, more: Partial<MissingRecords> = {}) {
    const { leaderEpoch } = cluster.partition()
    const missing = { topicId: cluster.topicId(), partition: 0, leaderEpoch, fromOffset: 4, toOffset: 10 }
    return cluster.run({
      kind: 'reportMissingRecords',
      brokerId,
      brokerEpoch: cluster.epoch(brokerId),
      reports: [{ ...missing, recordEpoch: 0, leaderHighWatermark: 6, ...more }]
    })[0]
  }
  const withLeader = (level?: number) => new StateCluster(level).brokers(1, 2, 3).topic([1, 2, 3], [1])

  it('repeats the election if the leader has committed nothing in their place', () => {
    const cluster = withLeader()
    expect(report(cluster, 2, { leaderHighWatermark: 4 })).to.equal('superseded')
    expect(cluster.partition()).to.deep.include({ leader: -1, isr: [], eligible: [2] })
  })

  it('is a conflict otherwise, and always below feature level 3', () => {
    expect([report(withLeader(), 2), report(withLeader(2), 2, { leaderHighWatermark: 4 })]).to.deep.equal([
      'conflict',
      'conflict'
    ])
  })

  it('is stored once as a conflict, and is a loss if the replica rejoins without them', () => {
    const cluster = withLeader()
    report(cluster, 2)
    const { brokers } = cluster.image.configs
    report(cluster, 2, { leaderHighWatermark: 7 })
    expect(cluster.image.configs.brokers).to.equal(brokers)
    cluster.setIsr([1, 2])
    expect([losses(cluster), conflictsByPartition(cluster.image)]).to.deep.equal([[[4, 10]], []])
  })

  it('is stored with the epoch of the election that the replica has missed, or else the current one', () => {
    const cluster = withLeader()
    const target = { topicId: cluster.topicId(), partition: 0 }
    const delta = new MetadataDelta(cluster.image)
    const { leaderEpoch, partitionEpoch } = cluster.partition()
    const unverified = { leaderEpoch, endOffset: 4, uncompared: [2], witnesses: [2] }
    delta.replay({ kind: 'partitionChange', ...target, partitionEpoch: partitionEpoch + 1, unverified })
    delta.replay({ kind: 'partitionChange', ...target, partitionEpoch: partitionEpoch + 2, leader: 1 })
    cluster.image = delta.apply(cluster.image.offset + 1)
    for (const brokerId of [2, 3]) report(cluster, brokerId)
    expect(conflictsByPartition(cluster.image)[0]!.map((one) => one.leaderEpoch)).to.deep.equal([
      leaderEpoch,
      leaderEpoch + 1
    ])
  })

  it('is a loss at the next change if release 0.3 has removed the replica', () => {
    const cluster = withLeader(2)
    const before = cluster.image
    report(cluster, 2)
    const { configs } = cluster.image
    cluster.image = before
    move(cluster, [1])
    cluster.image = { ...cluster.image, configs }
    cluster.brokers(4)
    expect([losses(cluster), conflictsByPartition(cluster.image)]).to.deep.equal([[[4, 10]], []])
  })

  it('is a loss only if they precede an unclean election', () => {
    const cluster = afterOutage([3])
    cluster.run({ kind: 'electLeaders', partitions: [], unclean: true })
    expect(report(cluster, 2, { recordEpoch: cluster.partition().leaderEpoch })).to.equal('conflict')
    expect(report(cluster, 2)).to.equal('lost')
    expect(losses(cluster)).to.deep.equal([[4, 10]])
  })

  it('is a conflict if the replica has been in sync since the unclean election', () => {
    const cluster = afterOutage([3])
    cluster.run({ kind: 'electLeaders', partitions: [], unclean: true })
    cluster.brokers(2)
    for (const isr of [[3], [3, 2], [3]]) cluster.setIsr(isr)
    cluster.image = decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)
    expect([report(cluster, 2), report(cluster, 1)]).to.deep.equal(['conflict', 'lost'])
  })

  it('is a loss after an unclean election below feature level 3', () => {
    const cluster = withLeader(2)
    cluster.fence(1)
    cluster.run({ kind: 'electLeaders', partitions: [], unclean: true })
    expect(report(cluster, 1)).to.equal('lost')
  })

  it('keeps waiting for an absent eligible replica when it repeats the election', () => {
    const cluster = afterOutage([1, 3])
    cluster.compare(cluster.report(1, { hasTimedOut: true }))
    report(cluster, 3, { leaderHighWatermark: 4 })
    expect(cluster.partition()).to.deep.include({ leader: -1, eligible: [2] })
  })

  it('is rejected if it comes from an earlier process of the broker', () => {
    const cluster = withLeader()
    const brokerEpoch = cluster.epoch(2) - 1
    const tried = cluster.try({ kind: 'reportMissingRecords', brokerId: 2, brokerEpoch, reports: [] })
    expect(nameOf(tried)).to.equal('STALE_BROKER_EPOCH')
  })

  it('is a loss with an unknown end if the replica does not know how many were committed', () => {
    const cluster = withLeader()
    expect(report(cluster, 2, { toOffset: -1 })).to.equal('lost')
    expect(losses(cluster)).to.deep.equal([[4, -1]])
  })

  it('is a loss instead of a conflict if the topic allows unclean elections', () => {
    const cluster = afterOutage([1, 2], true)
    cluster.compare(...reports(cluster, { 1: {}, 2: {} }))
    expect(losses(cluster)).to.deep.equal([])
    expect(report(cluster, 2)).to.equal('lost')
    expect(dataLosses(cluster.image)[0]).to.include({ cause: 'unclean-election', fromOffset: 4, toOffset: 10 })
  })

  it('is recorded once if the replica has discarded them, even in a later leader epoch', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    for (const leader of [1, 2]) {
      cluster.fence(leader)
      expect(report(cluster, 3, { leaderEpoch: 0, discarded: true })).to.equal('lost')
      expect(losses(cluster)).to.deep.equal([[4, 10]])
    }
  })

  it('is a loss if the leader reports it', () => {
    const cluster = withLeader()
    expect([report(cluster, 1, { leaderEpoch: 9 }), report(cluster, 1)]).to.deep.equal(['superseded', 'lost'])
    expect(losses(cluster)).to.deep.equal([[4, 10]])
  })
})
