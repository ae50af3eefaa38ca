// Tests leader changes when a broker's disk is full. The broker loses leadership only if another replica's disk has had
// free space for some time.

import { expect } from 'chai'

import { BrokerSessions } from '../../../controller/failover/broker-sessions.ts'
import { observe } from '../../../controller/failover/observations.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { startReconciler } from './reconciler.ts'
import { StateCluster } from './state/cluster.ts'

function fixture() {
  const time = new FakeTime()
  const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
  const sessions = new BrokerSessions({
    clock: time,
    timers: time,
    logger: new FakeLogger(),
    sessionTimeoutMs: 700,
    hints: false,
    graceMs: 20,
    onHeartbeat: () => {},
    expire: () => {
      /* No session expires in these tests. */
    }
  })
  startReconciler(cluster, () => observe(cluster.image, sessions), time)
  sessions.start()
  for (const id of [1, 2, 3]) sessions.ensureSession(id, 10)
  /** Sends heartbeats from all brokers for `ms` milliseconds. The brokers in `full` report a full disk. */
  const beat = async (full: readonly number[], ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) {
      for (const id of [1, 2, 3]) {
        sessions.heartbeat(id, 10, 10)
        sessions.storage(id, 10, { full: full.includes(id), replicasMax: 0, failedReplicas: 0, damaged: [] })
      }
      await time.advance(100)
    }
  }
  return { cluster, beat }
}

describe('brokers with a full disk', () => {
  it('lose leadership after two seconds when other brokers have space', async () => {
    const { cluster, beat } = fixture()
    await beat([1], 1_900)
    expect(cluster.partition().leaderEpoch).to.equal(0)
    await beat([1], 600)
    expect(cluster.partition().leader).to.equal(2)
  })

  it('keep leadership when they share a disk, in whichever order they report it full or free', async () => {
    const { cluster, beat } = fixture()
    await beat([1], 1_000)
    await beat([1, 3], 500)
    await beat([1, 2, 3], 5_000)
    await beat([1, 2], 500)
    await beat([1], 1_000)
    await beat([], 5_000)
    expect(cluster.partition().leaderEpoch).to.equal(0)
  })
})
