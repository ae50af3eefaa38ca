// Tests classic groups on virtual time. Behavior that is observable over the network is tested in
// kafka-responses.test.ts.

import { getEventListeners } from 'node:events'

import { expect } from 'chai'

import { ErrorCode, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { writeConsumerSubscription } from '../../../../src/lib/kafka/consumer-protocol.ts'
import type { ClassicJoinResponse } from '../../../../broker/group/requests.ts'
import type { GroupCoordinatorSettings } from '../../../../broker/group/group-settings.ts'
import { CoordinatorFixture, TestClient } from './coordinator-fixture.ts'
import { ClassicTestMember, formGroup } from './classic-test-member.ts'

const DAY_MS = 86_400_000
const GRACE = { connectionLossGraceMs: { kafka: 200, grpc: 200 } }

function codeOf(response: Result<unknown> | ClassicJoinResponse | Fault | undefined): number {
  if (response === undefined) return 0
  if ('ok' in response) return response.ok ? 0 : response.fault.code
  return 'fault' in response ? (response.fault?.code ?? 0) : response.code
}

describe('a classic group', () => {
  let fixture: CoordinatorFixture
  afterEach(() => {
    fixture.close()
    expect(fixture.time.pending).to.equal(0)
  })

  async function start(settings: Partial<GroupCoordinatorSettings> = {}): Promise<void> {
    fixture = await new CoordinatorFixture(settings).start()
    fixture.setTopic('t', 4)
    fixture.setTopic('other', 1)
  }

  async function joined(...members: readonly ClassicTestMember[]): Promise<void> {
    await formGroup(fixture, members)
  }
  const member = (name: string, instance: string | null = null) =>
    new ClassicTestMember(fixture, name, { groupInstanceId: instance })

  function described() {
    const found = fixture.groups.describe('g')
    if (!found.ok) throw new Error(found.fault.message)
    return found.value
  }

  /** Returns true if `promise` has already settled. */
  async function isSettled(promise: Promise<unknown>): Promise<boolean> {
    let settled = false
    void promise.finally(() => {
      settled = true
    })
    await fixture.time.settle()
    return settled
  }

  describe('in its first rebalance', () => {
    it('extends the initial delay while more members join', async () => {
      await start({ initialRebalanceDelayMs: 3_000 })
      const a = member('a')
      const b = member('b')
      const first = a.join()
      await fixture.time.advance(2_000)
      const second = b.join()
      await fixture.time.advance(3_000)
      expect(await isSettled(first)).to.equal(false)
      await fixture.time.advance(1_000)
      expect((await first).members.length + (await second).members.length).to.equal(2)
    })

    it('does not wait longer than the rebalance timeout', async () => {
      await start({ initialRebalanceDelayMs: 3_000 })
      const joins = [member('0').join({ rebalanceTimeoutMs: 7_000 })]
      for (let index = 1; index <= 3; index++) {
        await fixture.time.advance(2_000)
        joins.push(member(String(index)).join({ rebalanceTimeoutMs: 7_000 }))
      }
      await fixture.time.advance(999)
      expect(await isSettled(Promise.race(joins))).to.equal(false)
      await fixture.time.advance(1)
      expect(new Set((await Promise.all(joins)).map(({ generationId }) => generationId))).to.deep.equal(new Set([1]))
    })
  })

  it('lets existing members rejoin when it is full', async () => {
    await start({ membersMax: 2 })
    const a = member('a')
    const b = member('b')
    const c = member('c')
    await joined(a, b)
    expect(codeOf(await c.join())).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED)
    const again = a.send()
    expect(codeOf(await c.join())).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED)
    expect([codeOf(await b.send()), codeOf(await again)]).to.deep.equal([0, 0])
  })

  it('does not expire while its first member is pending', async () => {
    await start({ offsetsCheckIntervalMs: 1_000 })
    const a = member('a')
    expect(codeOf(await a.send())).to.equal(ErrorCode.MEMBER_ID_REQUIRED)
    await fixture.time.advance(2_000)
    expect(codeOf(await fixture.time.result(a.send()))).to.equal(0)
  })

  describe('with an unresponsive member', () => {
    it('removes the member when its session expires, but not while it has a pending request', async () => {
      await start()
      const a = member('a')
      const b = member('b')
      await joined(a, b)
      await fixture.time.advance(6_000)
      expect(codeOf(a.heartbeat())).to.equal(0)
      await fixture.time.advance(5_000)
      expect(codeOf(b.heartbeat())).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
      expect(codeOf(a.heartbeat())).to.equal(ErrorCode.REBALANCE_IN_PROGRESS)
      expect(described().rebalances.at(-1)).to.include({ cause: 'timed out', memberId: b.memberId, durationMs: -1 })
      expect((await a.send()).members.map(({ memberId }) => memberId)).to.deep.equal([a.memberId])
      const c = member('c')
      const joining = c.join()
      await fixture.time.advance(9_000)
      a.heartbeat()
      await fixture.time.advance(9_000)
      a.heartbeat()
      await fixture.time.advance(9_000)
      expect(await isSettled(joining)).to.equal(false)
      await a.send()
      expect(codeOf(await joining)).to.equal(0)
    })

    it('keeps the member for its whole session after a lost connection', async () => {
      await start()
      const a = member('a')
      await joined(a)
      a.client.disconnect()
      await fixture.time.advance(9_999)
      expect(described().members).to.have.length(1)
      await fixture.time.advance(1)
      expect(described().rebalances.at(-1)?.cause).to.equal('timed out')
    })

    it('removes the member after a configured grace period unless it reconnects', async () => {
      await start(GRACE)
      const a = member('a')
      const b = member('b')
      const c = member('c')
      const d = member('d', 'static')
      await joined(a, b, c, d)
      for (const one of [b, c, d]) one.client.disconnect()
      c.client.reconnect()
      await fixture.time.advance(199)
      expect(codeOf(a.heartbeat())).to.equal(0)
      await fixture.time.advance(1)
      expect(codeOf(a.heartbeat())).to.equal(ErrorCode.REBALANCE_IN_PROGRESS)
      expect(described().rebalances.at(-1)?.cause).to.equal('disconnected')
      expect(described().members.map(({ memberId }) => memberId)).to.have.members(
        [a, c, d].map(({ memberId }) => memberId)
      )
    })

    it('uses one listener per connection until the last member on it has left', async () => {
      await start(GRACE)
      const members = [member('a'), member('b'), member('c')]
      const { client } = members[0]!
      for (const one of members) one.client = client
      await joined(...members)
      expect(getEventListeners(client.signal, 'abort')).to.have.length(1)
      for (const one of members) one.leave()
      expect(getEventListeners(client.signal, 'abort')).to.have.length(0)
    })

    it('keeps the member if it sent a request on another connection', async () => {
      await start(GRACE)
      const a = member('a')
      await joined(a)
      const before = a.client
      a.client = new TestClient('a')
      a.heartbeat()
      before.disconnect()
      await fixture.time.advance(1_000)
      expect(codeOf(a.heartbeat())).to.equal(0)
    })

    it('continues without a member that does not join or sync in time, but keeps a static member', async () => {
      await start()
      const a = member('a')
      const b = member('b')
      const c = member('c', 'static')
      await joined(a, b, c)
      const again = a.send({ rebalanceTimeoutMs: 60_000 })
      for (let elapsed = 0; elapsed < 60_000; elapsed += 5_000) {
        b.heartbeat()
        c.heartbeat()
        await fixture.time.advance(5_000)
      }
      expect((await again).members.map(({ memberId }) => memberId)).to.have.members([a.memberId, c.memberId])
      expect(codeOf(b.heartbeat())).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
      const syncing = a.sync([a])
      expect(codeOf(await syncing)).to.equal(0)
    })
  })

  describe('whose static member restarts', () => {
    async function restartWith(topics: readonly string[]): Promise<{ readonly other: number; readonly join: number }> {
      await start()
      const a = member('a')
      const b = member('b', 'static')
      await joined(a, b)
      const metadata = writeConsumerSubscription({ topics, userData: Buffer.from('differs after each start') })
      const joining = member('b', 'static').join({ protocols: [{ name: 'range', metadata }] })
      const other = codeOf(a.heartbeat())
      if (other !== 0) await a.send()
      return { other, join: (await joining).generationId - b.generationId }
    }

    it('does not rebalance when its topics are the same', async () => {
      expect(await restartWith(['t'])).to.deep.equal({ other: 0, join: 0 })
    })

    for (const topics of [['t', 'other'], ['other'], []]) {
      it(`rebalances when its topics change from [t] to [${topics.join()}]`, async () => {
        expect(await restartWith(topics)).to.deep.equal({ other: ErrorCode.REBALANCE_IN_PROGRESS, join: 1 })
      })
    }
  })

  describe('with cooperative rebalancing', () => {
    it('starts another rebalance when a member rejoins after revoking partitions', async () => {
      await start()
      const a = member('a')
      const b = member('b')
      await joined(a, b)
      const owns = (text: string) => ({ protocols: [{ name: 'range', metadata: Buffer.from(text) }] })
      const changed = b.send(owns('fewer'))
      expect(codeOf(a.heartbeat())).to.equal(ErrorCode.REBALANCE_IN_PROGRESS)
      const responses = await Promise.all([a.send(owns('more')), changed])
      expect(responses[0].members.map(({ metadata }) => Buffer.from(metadata).toString())).to.have.members([
        'more',
        'fewer'
      ])
      expect(responses.map(({ generationId }) => generationId)).to.deep.equal([3, 3])
    })
  })

  describe('and its log', () => {
    it('responds only after replication', async () => {
      await start()
      const a = member('a')
      await fixture.time.result(a.join())
      fixture.holdReplicas()
      const syncing = a.sync([a])
      expect(await isSettled(syncing)).to.equal(false)
      expect(described().groupState).to.equal('CompletingRebalance')
      fixture.releaseReplicas()
      expect(codeOf(await syncing)).to.equal(0)
      fixture.holdReplicas()
      const commit = a.commit(5)
      const fetch = fixture.groups.fetchOffsets({
        groupId: 'g',
        memberId: null,
        memberEpoch: -1,
        partitions: null
      })
      expect(await isSettled(Promise.race([commit, fetch]))).to.equal(false)
      fixture.releaseReplicas()
      expect(codeOf(await commit)).to.equal(0)
      expect(await fetch).to.have.nested.property('value[0].offset', 5)
    })

    it('starts no generation after another coordinator has taken over unnoticed', async () => {
      await start()
      const a = member('a')
      await joined(a)
      fixture.isStillLeader = false
      expect(codeOf(await a.send())).to.equal(ErrorCode.NOT_COORDINATOR)
      expect(
        await fixture.groups.fetchOffsets({ groupId: 'g', memberId: null, memberEpoch: -1, partitions: null })
      ).to.have.nested.property('fault.code', ErrorCode.NOT_COORDINATOR)
    })

    it('rebalances again when an assignment cannot be written', async () => {
      await start()
      const a = member('a')
      await fixture.time.result(a.join())
      fixture.rejectsWrites = true
      expect(codeOf(await a.sync([a]))).to.equal(ErrorCode.COORDINATOR_NOT_AVAILABLE)
      expect(codeOf(a.heartbeat())).to.equal(ErrorCode.REBALANCE_IN_PROGRESS)
      fixture.rejectsWrites = false
      expect((await fixture.time.result(a.send())).generationId).to.equal(2)
      expect(codeOf(await a.sync([a]))).to.equal(0)
    })

    it('redirects pending requests to the next coordinator, where the members continue', async () => {
      await start()
      const a = member('a')
      const b = member('b')
      const c = member('c')
      await joined(a, b)
      await a.commit(7)
      const joining = c.join()
      const again = a.send()
      await fixture.time.settle()
      fixture.holdReplicas()
      const committing = a.commit(8)
      await fixture.failOver()
      expect([codeOf(await joining), codeOf(await again)]).to.deep.equal([
        ErrorCode.NOT_COORDINATOR,
        ErrorCode.NOT_COORDINATOR
      ])
      fixture.releaseReplicas()
      await committing
      expect([codeOf(a.heartbeat()), codeOf(b.heartbeat())]).to.deep.equal([0, 0])
      expect(await a.sync())
        .to.have.nested.property('value.assignment')
        .that.deep.equals(Buffer.from('a'))
      expect(codeOf(await b.commit(9))).to.equal(0)
      await fixture.time.advance(10_000)
      expect(described().groupState).to.equal('Empty')
    })
  })

  describe('expires offsets', () => {
    const committed = async (): Promise<readonly string[]> => {
      const found = await fixture.groups.fetchOffsets({
        groupId: 'g',
        memberId: null,
        memberEpoch: -1,
        partitions: null
      })
      return found.ok ? found.value.map(({ partition, topic }) => `${topic}-${partition}`) : [found.fault.message]
    }

    it('one retention period after the last member left, even across a failover', async () => {
      await start({ offsetsRetentionMs: DAY_MS, sessionTimeoutMaxMs: 10 * DAY_MS })
      const a = new ClassicTestMember(fixture, 'a', { sessionTimeoutMs: 5 * DAY_MS })
      await joined(a)
      await a.commit(1)
      await a.commit(1, 'other')
      await fixture.time.advance(2 * DAY_MS)
      // The offset of topic `other` has expired, because no member subscribes to that topic.
      expect(await committed()).to.deep.equal(['t-0'])
      a.leave()
      await fixture.time.advance(DAY_MS - 700_000)
      await fixture.failOver()
      expect(await committed()).to.deep.equal(['t-0'])
      await fixture.time.advance(1_300_000)
      expect(await committed()).to.deep.equal([])
      expect(fixture.groups.describe('g').ok).to.equal(false)
      await fixture.failOver()
      expect(fixture.groups.describe('g').ok).to.equal(false)
    })

    it('one retention period after the commit if the group never had a member', async () => {
      await start({ offsetsRetentionMs: DAY_MS })
      const a = member('a')
      await a.commit(1)
      await fixture.time.advance(DAY_MS / 2)
      await a.commit(1, 't', 1)
      await fixture.time.advance(DAY_MS / 2 + 600_000)
      expect(await committed()).to.deep.equal(['t-1'])
      await fixture.time.advance(DAY_MS / 2)
      expect(await committed()).to.deep.equal([])
      expect(fixture.groups.list()).to.deep.equal({ ok: true, value: [] })
    })

    it('after the retention time that an old client specified', async () => {
      await start({ offsetsRetentionMs: DAY_MS })
      const a = member('a')
      await a.commit(1, 't', 0, 2 * DAY_MS)
      await a.commit(1, 't', 1)
      await fixture.time.advance(DAY_MS + 600_000)
      expect(await committed()).to.deep.equal(['t-0'])
      await fixture.time.advance(DAY_MS)
      expect(await committed()).to.deep.equal([])
    })

    it('of a deleted topic, even if the deletion happened during a failover', async () => {
      await start()
      const a = member('a')
      await a.commit(5)
      await a.commit(6, 'other')
      fixture.deleteTopic('t')
      fixture.setTopic('t', 4)
      expect(await committed()).to.deep.equal(['other-0'])
      fixture.rejectsWrites = true
      fixture.deleteTopic('other')
      fixture.setTopic('other', 1)
      fixture.rejectsWrites = false
      await fixture.failOver()
      expect(await committed()).to.deep.equal([])
    })
  })
})
