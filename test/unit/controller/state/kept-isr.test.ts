// Tests that fenced brokers stay in an ISR as long as all members of that ISR are unresponsive. As an exception, a
// broker is removed if its log may have changed.

import { expect } from 'chai'

import { cutsOf, nameOf, StateCluster } from './cluster.ts'

function fence(cluster: StateCluster, brokerId: number, responsive: readonly number[]): void {
  cluster.run({ kind: 'fenceBroker', brokerId, brokerEpoch: cluster.epoch(brokerId), responsive })
}

function allFenced(order = [1, 2, 3], flushMode = 'sync'): StateCluster {
  const cluster = new StateCluster(2).brokers(1, 2, 3, 4)
  cluster.create('t', { assignment: [[1, 2, 3]], configs: [{ key: 'flush.mode', value: flushMode }] })
  for (const id of order) fence(cluster, id, [4])
  return cluster
}

describe('an ISR without a responsive member (feature level 2)', () => {
  it('keeps its members, and elects the first one that returns', () => {
    const cluster = allFenced()
    expect(cluster.partition()).to.deep.include({ leader: -1, isr: [1, 2, 3] })
    cluster.unfence(2)
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [1, 2, 3], leaderRecovering: false })
  })

  it('does not stop the other ISRs of a fenced broker from shrinking', () => {
    const cluster = new StateCluster(2).brokers(1, 2, 3).topic([1, 2])
    cluster.create('other', { assignment: [[1, 3]] })
    fence(cluster, 1, [3])
    expect(cluster.partition().isr).to.deep.equal([1, 2])
    expect(cluster.partition('other')).to.deep.include({ leader: 3, isr: [3] })
  })

  it('does not shrink to a member that is responsive but fenced', () => {
    const cluster = new StateCluster(2).brokers(1, 2).topic([1, 2])
    fence(cluster, 1, [])
    fence(cluster, 2, [1])
    cluster.run({ kind: 'removeFencedPeers', brokerId: 1 })
    expect(cluster.partition().isr).to.deep.equal([1, 2])
  })

  it('loses its fenced members only when removeFencedPeers is run for an unfenced member', () => {
    const cluster = allFenced()
    cluster.unfence(2)
    cluster.unfence(3)
    cluster.run({ kind: 'removeFencedPeers', brokerId: 4 })
    expect(cluster.records).to.deep.equal([])
    cluster.run({ kind: 'removeFencedPeers', brokerId: 3 })
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [2, 3] })
  })

  for (const [what, act] of Object.entries<(cluster: StateCluster) => void>({
    restarts: () => {},
    'has lost its disk': (cluster) => {
      cluster.register(1, { directoryId: 'new' })
    },
    'was unregistered': (cluster) => {
      cluster.run({ kind: 'unregisterBroker', brokerId: 1 })
    }
  })) {
    it(`does not elect a member that ${what}`, () => {
      const cluster = allFenced()
      act(cluster)
      cluster.brokers(1)
      expect(cluster.partition()).to.deep.include({ leader: -1, isr: [2, 3] })
    })
  }

  it('elects its last leader after a restart, without waiting for the other members', () => {
    expect(allFenced([3, 2, 1]).brokers(1).partition()).to.deep.include({ leader: 1, isr: [1] })
  })

  it('shrinks to a leader that restarts while the other members are fenced', () => {
    const cluster = allFenced()
    cluster.unfence(1)
    expect(cluster.brokers(1).partition()).to.deep.include({ leader: 1, isr: [1] })
  })

  it('does not shrink to its last leader if that broker lost its disk, or if another member has returned', () => {
    const cluster = allFenced()
    cluster.register(3, { directoryId: 'new' })
    expect(cluster.partition()).to.deep.include({ leader: -1, isr: [1, 2] })
    cluster.unfence(1)
    expect(cluster.brokers(2).partition()).to.deep.include({ leader: 1, isr: [1] })
  })

  it('elects the last member to restart with flush.mode=replicated', () => {
    expect(allFenced([1, 2, 3], 'replicated').brokers(3, 1, 2).partition()).to.deep.include({ leader: 2, isr: [2] })
  })

  it('keeps a drained member, and elects it if it returns first', () => {
    const cluster = allFenced()
    cluster.run({ kind: 'drainBroker', brokerId: 1 })
    cluster.unfence(1)
    expect(cluster.partition()).to.deep.include({ leader: 1, isr: [1, 2, 3] })
  })

  it('loses a drained member that returns after another one', () => {
    const cluster = allFenced()
    cluster.run({ kind: 'drainBroker', brokerId: 1 })
    cluster.unfence(2)
    cluster.unfence(1)
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [2, 3] })
  })

  it('waits for a fenced member when the log of the leader fails', () => {
    const cluster = allFenced()
    cluster.unfence(1)
    cluster.run({
      kind: 'failReplicas',
      brokerId: 1,
      brokerEpoch: cluster.epoch(1),
      replicas: [{ topicId: cluster.topicId(), partition: 0 }]
    })
    expect(cluster.partition()).to.deep.include({ leader: -1, isr: [2, 3] })
  })

  it('does not drop a disconnected member in favor of a fenced one', () => {
    const cluster = new StateCluster(2).brokers(1, 2, 3)
    cluster.create('t', { assignment: [[1, 2, 3]], configs: [{ key: 'min.insync.replicas', value: '2' }] })
    fence(cluster, 3, [])
    cluster.reconcile('disconnection', cutsOf('12'))
    expect(cluster.partition().isr).to.deep.equal([1, 2, 3])
  })

  it('is not reduced to its fenced members by a reassignment', () => {
    const cluster = allFenced()
    cluster.unfence(1)
    const move = (replicas: readonly number[]) =>
      nameOf(cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas }] })[0])
    expect(move([2, 3])).to.equal('INVALID_REPLICA_ASSIGNMENT')
    expect(cluster.partition()).to.deep.include({ leader: 1, replicas: [1, 2, 3] })
    cluster.unfence(2)
    expect(move([2, 3])).to.equal('')
    expect(cluster.partition()).to.deep.include({ leader: 2, replicas: [2, 3] })
  })

  it('is not reduced to its fenced members by canceling a reassignment', () => {
    const cluster = new StateCluster(2).brokers(1, 2, 3).topic([1])
    const move = (replicas: readonly number[]) =>
      nameOf(cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas }] })[0])
    move([2, 3])
    cluster.setIsr([1, 2])
    fence(cluster, 1, [])
    expect(move([])).to.equal('INVALID_REPLICA_ASSIGNMENT')
    cluster.unfence(1)
    expect(move([])).to.equal('')
  })
})
