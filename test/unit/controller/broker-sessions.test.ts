// Tests exactly when a broker is considered failed, using virtual time.

import { expect } from 'chai'

import { BrokerSessions, type SessionsDependencies } from '../../../controller/failover/broker-sessions.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

const TIMEOUT_MS = 700
const GRACE_MS = 20
/** The maximum interval between two checks for expired sessions. */
const LOOK_MS = 50

describe('broker sessions', () => {
  let time: FakeTime
  let sessions: BrokerSessions
  let expired: string[]
  const make = (more: Partial<SessionsDependencies> = {}) => {
    time = new FakeTime()
    expired = []
    sessions = new BrokerSessions({
      clock: time,
      timers: time,
      logger: new FakeLogger(),
      sessionTimeoutMs: TIMEOUT_MS,
      hints: true,
      graceMs: GRACE_MS,
      onHeartbeat: () => {},
      expire: (id, epoch, reason) => {
        const text = `${id}/${epoch} ${reason}`
        if (!expired.includes(text)) expired.push(text)
      },
      ...more
    })
    sessions.start()
  }
  beforeEach(() => {
    make()
  })

  /** Sends a heartbeat for each of `ids` every 100 ms. */
  const beat = async (ids: readonly number[], ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) {
      for (const id of ids) sessions.heartbeat(id, 10, 10)
      await time.advance(100)
    }
  }

  it('keeps only the first 100 corrupt ranges of a heartbeat', () => {
    const damaged = Array.from({ length: 101 }, (_, partition) => ({
      topic: 'a',
      partition,
      firstOffset: 0,
      lastOffset: 0,
      noGoodCopy: false
    }))
    sessions.ensureSession(1, 10)
    sessions.storage(1, 10, { full: false, replicasMax: 0, failedReplicas: 0, damaged })
    expect(sessions.corruptRanges(1)).to.deep.equal(damaged.slice(0, 100))
  })

  it('considers a broker responsive while heartbeats and responses flow on the same stream', async () => {
    const ids = [1, 2, 3, 4, 5]
    for (const id of [...ids, 6]) sessions.ensureSession(id, 10)
    for (const id of ids) sessions.connected(id, 10)
    await beat(ids, 100)
    expect(sessions.responsive()).to.deep.equal(ids)
    await beat([1, 2, 3, 4], TIMEOUT_MS / 3)
    sessions.heartbeat(2, 10, 10, true)
    sessions.disconnected(3, 10)
    sessions.connected(4, 10)
    expect(sessions.responsive()).to.deep.equal([1])
  })

  describe('session timeout', () => {
    it('fences only the broker that sends no heartbeat within the timeout', async () => {
      for (const id of [1, 2]) {
        sessions.ensureSession(id, 10)
        sessions.connected(id, 10)
      }
      await beat([1], 600)
      expect(expired).to.deep.equal([])
      await beat([1], 200)
      expect(expired).to.deep.equal(['2/10 session timeout'])
    })

    it('fences at the first check after the timeout', async () => {
      await time.advance(30)
      sessions.ensureSession(1, 10)
      await time.advance(TIMEOUT_MS - 1)
      expect(expired).to.deep.equal([])
      await time.advance(LOOK_MS + 1)
      expect(expired).to.deep.equal(['1/10 session timeout'])
    })

    it('ignores heartbeats of an older registration', async () => {
      sessions.ensureSession(1, 20)
      for (let at = 0; at < 8; at++) {
        sessions.heartbeat(1, 10, 99)
        await time.advance(100)
      }
      expect(expired).to.deep.equal(['1/20 session timeout'])
      expect(sessions.metadataOffset(1)).to.equal(-1)
    })

    it('keeps the session for a repeated registration, and starts a new session for a new one', async () => {
      sessions.ensureSession(1, 10)
      await time.advance(600)
      sessions.ensureSession(1, 10)
      await time.advance(100)
      expect(expired).to.deep.equal(['1/10 session timeout'])
      sessions.ensureSession(1, 30)
      await time.advance(600)
      expect(expired).to.deep.equal(['1/10 session timeout'])
    })

    it('discards the session of an unregistered broker', async () => {
      sessions.ensureSession(1, 10)
      sessions.removeSession(1)
      await time.advance(2 * TIMEOUT_MS)
      expect(expired).to.deep.equal([])
    })
  })

  describe('loss of the stream', () => {
    beforeEach(() => {
      sessions.ensureSession(1, 10)
      sessions.connected(1, 10)
    })

    it('fences the broker after the grace period', async () => {
      sessions.disconnected(1, 10)
      await time.advance(GRACE_MS - 1)
      expect(expired).to.deep.equal([])
      await time.advance(1)
      expect(expired).to.deep.equal(['1/10 connection lost'])
    })

    it('does not fence an incarnation that reconnects in time', async () => {
      sessions.disconnected(1, 10)
      await time.advance(GRACE_MS - 1)
      sessions.connected(1, 10)
      await beat([1], 1_000)
      expect(expired).to.deep.equal([])
      expect(sessions.isConnected(1)).to.equal(true)
    })

    it('does not fence a broker that has another open stream', async () => {
      sessions.connected(1, 10)
      sessions.disconnected(1, 10)
      await beat([1], 1_000)
      expect(expired).to.deep.equal([])
      sessions.disconnected(1, 10)
      await time.advance(GRACE_MS)
      expect(expired).to.deep.equal(['1/10 connection lost'])
    })

    it('does not fence a new registration when the stream of an earlier one is lost', async () => {
      sessions.ensureSession(1, 30)
      sessions.disconnected(1, 10)
      await time.advance(100)
      expect(expired).to.deep.equal([])
    })

    it('does nothing when broker.fence.on.connection.loss is false', async () => {
      make({ hints: false })
      sessions.ensureSession(1, 10)
      sessions.connected(1, 10)
      sessions.disconnected(1, 10)
      sessions.unreachable(1, 2)
      sessions.unreachable(1, 3)
      await time.advance(TIMEOUT_MS - 1)
      expect(expired).to.deep.equal([])
      await time.advance(LOOK_MS)
      expect(expired).to.deep.equal(['1/10 session timeout'])
    })
  })

  describe('reports of other brokers', () => {
    beforeEach(() => {
      for (const id of [1, 2, 3]) {
        sessions.ensureSession(id, 10)
        sessions.connected(id, 10)
      }
    })

    it('ignores one report while the broker has a stream to the controller', async () => {
      sessions.unreachable(1, 2)
      await beat([2, 3], 600)
      expect(expired).to.deep.equal([])
    })

    it('fences a broker without a stream after one report and the grace period', async () => {
      make()
      sessions.ensureSession(1, 10)
      sessions.unreachable(1, 2)
      await time.advance(GRACE_MS - 1)
      expect(expired).to.deep.equal([])
      await time.advance(1)
      expect(expired).to.deep.equal(['1/10 unreachable from broker 2'])
    })

    it('fences a broker after two reports once its heartbeats stop', async () => {
      await beat([1, 2, 3], 300)
      sessions.heartbeat(1, 10, 10)
      sessions.unreachable(1, 2)
      sessions.unreachable(1, 3)
      await beat([2, 3], 200)
      expect(expired).to.deep.equal([])
      await beat([2, 3], 100)
      expect(expired).to.deep.equal(['1/10 unreachable from at least two brokers'])
    })

    it('ignores two reports if the reporters go silent along with the broker', async () => {
      sessions.heartbeat(1, 10, 10)
      sessions.unreachable(1, 2)
      sessions.unreachable(1, 3)
      await beat([2, 3], 200)
      await time.advance(TIMEOUT_MS - 200)
      expect(expired).to.deep.equal(['1/10 session timeout'])
    })

    it('ignores two reports while the broker sends heartbeats', async () => {
      for (let at = 0; at < 20; at++) {
        for (const id of [1, 2, 3]) sessions.heartbeat(id, 10, 10)
        sessions.unreachable(1, 2)
        sessions.unreachable(1, 3)
        await time.advance(100)
      }
      expect(expired).to.deep.equal([])
    })

    it('ignores a broker that reports itself', async () => {
      make()
      sessions.ensureSession(1, 10)
      sessions.unreachable(1, 1)
      await time.advance(2 * GRACE_MS)
      expect(expired).to.deep.equal([])
    })

    it('counts each reporter once', async () => {
      sessions.unreachable(1, 2)
      sessions.unreachable(1, 2)
      await beat([2, 3], 600)
      expect(expired).to.deep.equal([])
    })

    it('ignores expired reports and reports from before a reconnect', async () => {
      sessions.unreachable(1, 2)
      sessions.connected(1, 10)
      sessions.unreachable(1, 3)
      await beat([2, 3], 600)
      expect(expired).to.deep.equal([])
      make()
      for (const id of [1, 2, 3]) sessions.ensureSession(id, 10)
      sessions.connected(1, 10)
      sessions.unreachable(1, 2)
      await beat([1, 2, 3], 800)
      sessions.unreachable(1, 3)
      await beat([2, 3], 400)
      expect(expired).to.deep.equal([])
    })

    it('ignores reports about an unknown broker', async () => {
      sessions.unreachable(9, 2)
      await time.advance(100)
      expect(expired).to.deep.equal([])
    })
  })

  describe('a stall of this process', () => {
    beforeEach(() => {
      sessions.ensureSession(1, 10)
      sessions.connected(1, 10)
      sessions.heartbeat(1, 10, 10)
    })

    it('does not count toward the session timeout', async () => {
      await time.advance(100)
      time.advanceWithoutTimers(5_000)
      await time.advance(500)
      expect(expired).to.deep.equal([])
    })

    it('extends a session by exactly the length of the stall', async () => {
      await time.advance(100)
      time.advanceWithoutTimers(5_000)
      await time.advance(TIMEOUT_MS - 100 + LOOK_MS)
      expect(expired).to.deep.equal(['1/10 session timeout'])
    })

    it('does not extend the session of a broker whose heartbeat arrived at the end of the stall', async () => {
      time.advanceWithoutTimers(5_000)
      sessions.heartbeat(1, 10, 10)
      await time.advance(TIMEOUT_MS + LOOK_MS)
      expect(expired).to.deep.equal(['1/10 session timeout'])
    })

    it('makes the controller wait for brokers whose streams were lost during the stall', async () => {
      await time.advance(100)
      sessions.disconnected(1, 10)
      time.advanceWithoutTimers(400)
      await time.advance(100)
      expect(expired).to.deep.equal([])
    })

    it('defers the reports about a broker without a stream, until two brokers have repeated them', async () => {
      const report = (...reporters: number[]) => {
        for (const id of reporters) sessions.unreachable(1, id)
        return time.advance(LOOK_MS)
      }
      sessions.disconnected(1, 10)
      for (const id of [2, 3]) sessions.unreachable(1, id)
      time.advanceWithoutTimers(600)
      await time.advance(LOOK_MS)
      await report(2, 3, 2, 3)
      await report(2)
      expect(expired).to.deep.equal([])
      await report(3)
      expect(expired).to.deep.equal(['1/10 unreachable from broker 3'])
    })

    it('defers failure hints that follow it', async () => {
      await time.advance(100)
      time.advanceWithoutTimers(400)
      await time.advance(LOOK_MS)
      sessions.disconnected(1, 10)
      await time.advance(GRACE_MS + 1)
      expect(expired).to.deep.equal([])
    })
  })

  describe('waiting until brokers have applied metadata', () => {
    let done: boolean
    const wait = (offset: number, brokers: number[]) => {
      done = false
      void sessions.waitForOffset(offset, brokers, 1_000).then(() => {
        done = true
      })
    }
    beforeEach(() => {
      for (const id of [1, 2]) sessions.ensureSession(id, 10)
    })

    it('resolves when all brokers have applied the offset', async () => {
      wait(20, [1, 2])
      sessions.heartbeat(1, 10, 25)
      await time.settle()
      expect(done).to.equal(false)
      sessions.heartbeat(2, 10, 20)
      await time.settle()
      expect(done).to.equal(true)
      expect(time.pending).to.equal(1)
    })

    it('does not wait for fenced or unknown brokers', async () => {
      wait(20, [1, 2, 9])
      sessions.fenced(2)
      sessions.removeSession(1)
      await time.settle()
      expect(done).to.equal(true)
    })

    it('resolves immediately when there is no broker to wait for', async () => {
      wait(20, [])
      await time.settle()
      expect(done).to.equal(true)
    })

    it('resolves after the timeout, or when the controller stops being active', async () => {
      wait(20, [1])
      await time.advance(999)
      expect(done).to.equal(false)
      await time.advance(1)
      await time.settle()
      expect(done).to.equal(true)
      wait(20, [1])
      sessions.stop()
      await time.settle()
      expect(done).to.equal(true)
    })
  })

  it('discards all state and cancels all timers on stop', async () => {
    sessions.ensureSession(1, 10)
    sessions.connected(1, 10)
    sessions.heartbeat(1, 10, 10)
    sessions.disconnected(1, 10)
    sessions.unreachable(1, 2)
    void sessions.waitForOffset(99, [1], 1_000)
    sessions.stop()
    expect(time.pending).to.equal(0)
    sessions.ensureSession(1, 10)
    expect(sessions.metadataOffset(1)).to.equal(-1)
    await time.advance(5_000)
    expect(expired).to.deep.equal([])
  })

  it('starts with new sessions after a restart, even if a broker registered while it was stopped', async () => {
    sessions.stop()
    sessions.ensureSession(1, 10)
    await time.advance(5_000)
    sessions.start()
    sessions.ensureSession(1, 10)
    await time.advance(TIMEOUT_MS - 1)
    expect(expired).to.deep.equal([])
  })
})
