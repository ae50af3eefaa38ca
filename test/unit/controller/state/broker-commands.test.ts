// Tests broker registration, fencing and draining, and their effects on leaders and ISRs.

import { expect } from 'chai'

import { ok } from '../../../../src/lib/base/error-code.ts'
import type { registration } from './cluster.ts'
import { nameOf, StateCluster } from './cluster.ts'

describe('register broker', () => {
  it('writes a fenced registration whose epoch is the metadata offset of its record', () => {
    const cluster = new StateCluster()
    const offset = cluster.image.offset
    expect(cluster.register(1, { rack: 'a' })).to.deep.equal(ok({ brokerEpoch: offset + 1 }))
    expect(cluster.image.offset).to.equal(offset + 1)
    expect(cluster.image.brokers.get(1)).to.deep.equal({
      id: 1,
      epoch: offset + 1,
      incarnationId: 'i1',
      address: 'h1:1',
      httpAddress: '',
      kafkaAddress: '',
      rack: 'a',
      fenced: true,
      draining: false,
      directoryId: 'd1'
    })
  })

  it('keeps the epoch when the same incarnation retries', () => {
    const cluster = new StateCluster().brokers(1)
    const epoch = cluster.epoch(1)
    const { incarnationId } = cluster.image.brokers.get(1)!
    expect(cluster.register(1, { incarnationId })).to.deep.equal(ok({ brokerEpoch: epoch }))
    expect(cluster.records).to.deep.equal([])
  })

  it('removes the previous incarnation as leader and ISR member in the same command', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    const old = cluster.epoch(1)
    expect(cluster.register(1, { incarnationId: 'next' })).to.deep.equal(ok({ brokerEpoch: cluster.image.offset }))
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['partitionChange', 'registerBroker'])
    expect(cluster.epoch(1)).to.be.greaterThan(old)
    expect(cluster.image.brokers.get(1)!.fenced).to.equal(true)
    expect(cluster.partition())
      .to.include({ leader: 2, leaderEpoch: 1 })
      .and.deep.include({ isr: [2, 3] })
  })

  it('keeps the leader epoch of partitions that the previous incarnation only followed', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    cluster.register(2, { incarnationId: 'next' })
    expect(cluster.partition())
      .to.include({ leader: 1, leaderEpoch: 0, partitionEpoch: 1 })
      .and.deep.include({ isr: [1, 3] })
  })

  it('keeps a broker that is the last member of an ISR, and lets it lead again once it is unfenced (feature level 2)', () => {
    const cluster = new StateCluster(2).brokers(1, 2).topic([1, 2], [1])
    cluster.register(1, { incarnationId: 'next' })
    expect(cluster.partition())
      .to.include({ leader: -1, leaderEpoch: 1 })
      .and.deep.include({ isr: [1] })
    cluster.unfence(1)
    expect(cluster.partition())
      .to.include({ leader: 1, leaderEpoch: 2 })
      .and.deep.include({ isr: [1] })
  })

  it('removes even the last ISR member if its disk is empty, since it has lost the records', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2], [1])
    cluster.fence(1)
    cluster.register(1, { incarnationId: 'next', directoryId: 'new disk' })
    cluster.unfence(1)
    expect(cluster.partition()).to.include({ leader: -1 }).and.deep.include({ isr: [] })
  })

  it('clears the draining state of the previous incarnation', () => {
    const cluster = new StateCluster().brokers(1)
    cluster.run({ kind: 'drainBroker', brokerId: 1 })
    cluster.register(1, { incarnationId: 'next' })
    expect(cluster.image.brokers.get(1)!.draining).to.equal(false)
  })

  const rejections: readonly [string, string, Partial<ReturnType<typeof registration>>][] = [
    ['another cluster', 'INCONSISTENT_CLUSTER_ID', { clusterId: 'x' }],
    ['a negative id', 'INVALID_REQUEST', { brokerId: -1 }],
    ['no incarnation id', 'INVALID_REQUEST', { incarnationId: '' }],
    ['no address', 'INVALID_REQUEST', { address: '' }],
    ['a rack that is too long', 'INVALID_REQUEST', { rack: 'x'.repeat(65) }],
    ['an address that is too long', 'INVALID_REQUEST', { httpAddress: 'x'.repeat(256) }],
    [
      'an active broker with a different data directory',
      'DUPLICATE_BROKER_REGISTRATION',
      { incarnationId: 'next', directoryId: 'other' }
    ],
    [
      'a different data directory only temporarily if the active broker may have exited',
      'BROKER_NOT_AVAILABLE',
      { incarnationId: 'next', directoryId: 'other', isIdInUse: false }
    ],
    ['the address of another broker', '', { brokerId: 9, address: 'h1:1' }]
  ]
  for (const [what, expected, more] of rejections) {
    it(`${expected === '' ? 'accepts' : 'rejects'} ${what}`, () => {
      const cluster = new StateCluster().brokers(1)
      expect(nameOf(cluster.register(1, more))).to.equal(expected)
      expect(cluster.records.length > 0).to.equal(expected === '')
    })
  }
})

describe('fence and unfence', () => {
  it('elects new leaders from the ISR in assignment order', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 3, 2])
    cluster.fence(1)
    expect(cluster.partition())
      .to.include({ leader: 3, leaderEpoch: 1 })
      .and.deep.include({ isr: [3, 2] })
    cluster.fence(2)
    expect(cluster.partition())
      .to.include({ leader: 3, leaderEpoch: 1 })
      .and.deep.include({ isr: [3] })
    cluster.fence(3)
    expect(cluster.partition())
      .to.include({ leader: -1, leaderEpoch: 2 })
      .and.deep.include({ isr: [], eligible: [3, 2] })
    cluster.unfence(1)
    expect(cluster.partition().leader, '1 is not in sync').to.equal(-1)
    cluster.unfence(3)
    cluster.compare(cluster.report(3, { condition: 'open' }))
    expect(cluster.partition()).to.include({ leader: 3, leaderEpoch: 3 })
  })

  it('does not change a leaderless partition that is waiting for the fenced broker', () => {
    const cluster = new StateCluster().brokers(1).topic([1])
    cluster.fence(1)
    cluster.fence(1)
    expect(cluster.records).to.deep.equal([])
  })

  it('elects outside the ISR only where the topic allows it, and starts a new ISR (feature level 2)', () => {
    const cluster = new StateCluster(2).brokers(1, 2).topic([1, 2], [1])
    cluster.run({
      kind: 'alterConfigs',
      validateOnly: false,
      resources: [
        {
          scope: 'topic',
          name: 't',
          set: [{ key: 'unclean.leader.election.enable', value: 'true' }],
          unset: []
        }
      ]
    })
    cluster.fence(1)
    expect(cluster.partition())
      .to.include({ leader: 2, leaderRecovering: true })
      .and.deep.include({ isr: [2] })
  })

  it('rejects a wrong broker epoch and unknown brokers', () => {
    const cluster = new StateCluster().brokers(1)
    for (const kind of ['fenceBroker', 'unfenceBroker', 'allocateProducerIds'] as const) {
      expect(nameOf(cluster.try({ kind, brokerId: 1, brokerEpoch: 0 }))).to.equal('STALE_BROKER_EPOCH')
      expect(nameOf(cluster.try({ kind, brokerId: 2, brokerEpoch: 0 }))).to.equal('BROKER_ID_NOT_REGISTERED')
    }
  })
})

describe('drain, resume, unregister', () => {
  it('moves leadership and leaves ISRs in one command, and reports the partitions that could not move', () => {
    const cluster = new StateCluster().brokers(1, 2)
    cluster.create('moves', { assignment: [[1, 2]] })
    cluster.create('follows', { assignment: [[2, 1]] })
    cluster.create('stays', { assignment: [[1]] })
    expect(cluster.run({ kind: 'drainBroker', brokerId: 1 })).to.deep.equal({ moved: 1, remaining: 1 })
    expect(cluster.partition('moves'))
      .to.include({ leader: 2, leaderEpoch: 1 })
      .and.deep.include({ isr: [2] })
    expect(cluster.partition('follows'))
      .to.include({ leader: 2, leaderEpoch: 0 })
      .and.deep.include({ isr: [2] })
    expect(cluster.partition('stays'))
      .to.include({ leader: 1, leaderEpoch: 0 })
      .and.deep.include({ isr: [1] })
    expect(cluster.run({ kind: 'drainBroker', brokerId: 1 })).to.deep.equal({ moved: 0, remaining: 1 })
    expect(cluster.records, 'repeated').to.deep.equal([])
  })

  it('lets a draining leader add a follower to the ISR, and then moves leadership to that follower', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2], [1])
    expect(cluster.run({ kind: 'drainBroker', brokerId: 1 })).to.deep.equal({ moved: 0, remaining: 1 })
    cluster.setIsr([1, 2])
    expect(cluster.run({ kind: 'drainBroker', brokerId: 1 })).to.deep.equal({ moved: 1, remaining: 0 })
  })

  it('lets a resumed broker lead and join ISRs again', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2])
    cluster.run({ kind: 'drainBroker', brokerId: 1 })
    cluster.run({ kind: 'resumeBroker', brokerId: 1 })
    expect(cluster.image.brokers.get(1)!.draining).to.equal(false)
    cluster.setIsr([1, 2])
    cluster.run({ kind: 'resumeBroker', brokerId: 1 })
    expect(cluster.records).to.deep.equal([])
  })

  it('unregisters fenced brokers only', () => {
    const cluster = new StateCluster().brokers(1)
    expect(nameOf(cluster.try({ kind: 'unregisterBroker', brokerId: 1 }))).to.equal('INVALID_REQUEST')
    cluster.fence(1)
    cluster.run({ kind: 'unregisterBroker', brokerId: 1 })
    expect(cluster.image.brokers.size).to.equal(0)
    for (const kind of ['unregisterBroker', 'drainBroker', 'resumeBroker'] as const) {
      expect(nameOf(cluster.try({ kind, brokerId: 1 }))).to.equal('BROKER_ID_NOT_REGISTERED')
    }
  })
})

describe('producer ids', () => {
  it('are allocated in blocks that never overlap', () => {
    const cluster = new StateCluster().brokers(1)
    const allocate = () =>
      cluster.run({
        kind: 'allocateProducerIds',
        brokerId: 1,
        brokerEpoch: cluster.epoch(1)
      })
    expect([allocate(), allocate()]).to.deep.equal([
      { first: 0, count: 1000 },
      { first: 1000, count: 1000 }
    ])
  })
})
