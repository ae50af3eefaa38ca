// Tests consumer protocol groups (KIP-848) on virtual time.

import { expect } from 'chai'

import { ErrorCode, type Result } from '../../../../src/lib/base/error-code.ts'
import { AUTHENTICATION_ENDED } from '../../../../src/lib/base/principal.ts'
import { SUBSCRIBER_CLIENT_ID_PREFIX } from '../../../../src/lib/base/records-service.ts'
import { CoordinatorFixture, TestClient } from './coordinator-fixture.ts'
import { settleMembers, TestMember } from './consumer-test-member.ts'

function codeOf(result: Result<unknown>): number {
  return result.ok ? 0 : result.fault.code
}

describe('a consumer protocol group', () => {
  let fixture: CoordinatorFixture
  beforeEach(async () => {
    fixture = await new CoordinatorFixture().start()
    fixture.setTopic('t', 4)
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
    expect(fixture.time.pending).to.equal(0)
  })

  async function joined(...ids: readonly string[]): Promise<readonly TestMember[]> {
    const members = ids.map((id) => new TestMember(fixture, id))
    for (const member of members) expect(codeOf(await member.join())).to.equal(0)
    await settleMembers(members)
    return members
  }

  async function joinedOverGrpc(...ids: readonly string[]): Promise<readonly TestMember[]> {
    const members = await joined(...ids)
    for (const member of members) member.client = new TestClient(member.id, 'grpc')
    await settleMembers(members)
    return members
  }

  function stateOf(group = 'g'): string {
    const found = fixture.groups.describe(group)
    return found.ok ? found.value.groupState : 'none'
  }

  describe('assignment', () => {
    it('gives the first member all partitions in its first response', async () => {
      const a = new TestMember(fixture, 'a')
      await a.join()
      expect(a.partitions()).to.deep.equal([0, 1, 2, 3])
      expect(stateOf()).to.equal('Stable')
    })

    it('reassigns a partition only after its owner has released it', async () => {
      const [a] = await joined('a')
      const b = new TestMember(fixture, 'b')
      await b.join()
      expect(b.partitions()).to.deep.equal([])
      const before = a!.owned
      // The member still owns the two partitions that it was told to revoke.
      const reported = await a!.send({ topicPartitions: before })
      expect(reported.ok && reported.value.assignment?.[0]?.partitions.length).to.equal(2)
      await b.heartbeat()
      expect(b.partitions()).to.deep.equal([])
      await a!.send({ topicPartitions: before })
      await b.heartbeat()
      expect(b.partitions()).to.deep.equal([])
      await a!.heartbeat()
      await b.heartbeat()
      expect([...a!.partitions(), ...b.partitions()].sort((x, y) => x - y)).to.deep.equal([0, 1, 2, 3])
      expect(b.partitions().length).to.equal(2)
      expect(a!.epoch).to.equal(b.epoch)
    })

    it('gives the partitions of a departing member to the others', async () => {
      const [a, b] = await joined('a', 'b')
      await a!.leave()
      await b!.heartbeat()
      expect(b!.partitions()).to.deep.equal([0, 1, 2, 3])
    })

    it('follows topic creation, partition increases and topic deletion', async () => {
      const member = new TestMember(fixture, 'a', { subscribedTopicNames: ['t', 'late'] })
      await member.join()
      fixture.setTopic('late', 2)
      fixture.setTopic('t', 5)
      await member.heartbeat()
      expect(member.partitions('late')).to.deep.equal([0, 1])
      expect(member.partitions()).to.deep.equal([0, 1, 2, 3, 4])
      fixture.deleteTopic('late')
      await settleMembers([member])
      expect(member.owned.length).to.equal(1)
      expect(stateOf()).to.equal('Stable')
    })

    it('is computed once for hundreds of members that join together', async () => {
      fixture.setTopic('t', 200)
      const members = Array.from({ length: 160 }, (_, index) => new TestMember(fixture, `m${index}`))
      for (const member of members) await member.join()
      expect(stateOf()).to.equal('Assigning')
      const epochOf = () => {
        const found = fixture.groups.describe('g')
        return found.ok ? found.value.epoch : 0
      }
      expect(epochOf()).to.be.below(120)
      await fixture.time.advance(100)
      await settleMembers(members)
      const counts = members.map((member) => member.partitions().length)
      expect([Math.min(...counts), Math.max(...counts)]).to.deep.equal([1, 2])
      // A member that joins after a quiet period gets its assignment immediately. The assignment for the next member is
      // delayed. If a failover happens during that delay, the new coordinator must complete the assignment.
      await fixture.time.advance(1_000)
      const late = new TestMember(fixture, 'late')
      await late.join()
      await settleMembers([...members, late])
      expect(late.partitions().length).to.equal(1)
      await new TestMember(fixture, 'later').join()
      expect(stateOf()).to.equal('Assigning')
      await fixture.failOver()
      await fixture.time.advance(1)
      expect(stateOf()).to.equal('Reconciling')
    })

    it('does not rebalance for topics without subscribers', async () => {
      const [a] = await joined('a')
      const { epoch } = a!
      fixture.setTopic('other', 3)
      await a!.heartbeat()
      expect(a!.epoch).to.equal(epoch)
    })

    it('applies a topic change whose first write failed', async () => {
      const [a] = await joined('a')
      fixture.rejectsWrites = true
      fixture.setTopic('t', 6)
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(4)
      fixture.rejectsWrites = false
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(6)
    })
  })

  describe('membership', () => {
    it('ends when the session expires', async () => {
      const [a, b] = await joined('a', 'b')
      await fixture.time.advance(30_000)
      await a!.heartbeat()
      await fixture.time.advance(15_100)
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(4)
      expect(codeOf(await b!.heartbeat())).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
    })

    it('of a Kafka client survives a lost connection', async () => {
      const [a] = await joined('a')
      a!.client.disconnect()
      await fixture.time.advance(44_999)
      expect(codeOf(await a!.heartbeat())).to.equal(0)
    })

    it('survives a stream that the broker closed to force reauthentication', async () => {
      const [a] = await joinedOverGrpc('a')
      a!.client.disconnect(AUTHENTICATION_ENDED)
      await fixture.time.advance(44_999)
      expect(codeOf(await a!.heartbeat())).to.equal(0)
    })

    it('of a gRPC client ends soon after its stream was lost, unless it reconnects', async () => {
      const [a, b, c] = await joinedOverGrpc('a', 'b', 'c')
      b!.client.disconnect()
      c!.client.disconnect()
      c!.client.reconnect()
      await fixture.time.advance(300)
      await settleMembers([a!, c!])
      expect(a!.partitions().length + c!.partitions().length).to.equal(4)
      expect(codeOf(await b!.heartbeat())).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
    })

    it('ends when a member does not release revoked partitions', async () => {
      const [a] = await joined('a')
      const b = new TestMember(fixture, 'b')
      await b.join()
      const before = a!.owned
      for (let at = 0; at < 31_000; at += 1_000) {
        await a!.send({ topicPartitions: before })
        await fixture.time.advance(1_000)
        await b.heartbeat()
      }
      expect(b.partitions().length).to.equal(4)
      expect(codeOf(await a!.heartbeat())).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
    })

    it('continues while the coordinator cannot write', async () => {
      const [a, b] = await joined('a', 'b')
      fixture.rejectsWrites = true
      await fixture.time.advance(50_000)
      expect(codeOf(await a!.heartbeat())).to.equal(0)
      fixture.rejectsWrites = false
      await fixture.time.advance(44_000)
      await a!.heartbeat()
      await fixture.time.advance(2_000)
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(4)
      expect(codeOf(await b!.heartbeat())).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
    })

    it('of a static member survives its restart, with its partitions', async () => {
      const first = new TestMember(fixture, 'a1', { instanceId: 'a' })
      await first.join()
      const other = new TestMember(fixture, 'b')
      await other.join()
      await settleMembers([first, other])
      const had = first.partitions()
      await first.leave(-2)
      await other.heartbeat()
      expect(other.partitions().length).to.equal(2)
      const again = new TestMember(fixture, 'a2', { instanceId: 'a' })
      await again.join()
      expect(again.partitions()).to.deep.equal(had)
      expect(again.epoch).to.equal(other.epoch)
      expect(codeOf(await first.send({ memberEpoch: other.epoch }))).to.equal(ErrorCode.FENCED_INSTANCE_ID)
    })

    it('of a static member that does not return ends when its session expires', async () => {
      const first = new TestMember(fixture, 'a1', { instanceId: 'a' })
      await first.join()
      await first.leave(-2)
      const [other] = await joined('b')
      await fixture.time.advance(40_000)
      await other!.heartbeat()
      await fixture.time.advance(6_000)
      await other!.heartbeat()
      expect(other!.partitions().length).to.equal(4)
    })

    it('rejects a second member with an instance id that is still in use', async () => {
      await new TestMember(fixture, 'a1', { instanceId: 'a' }).join()
      const thief = new TestMember(fixture, 'a2', { instanceId: 'a' })
      expect(codeOf(await thief.join())).to.equal(ErrorCode.UNRELEASED_INSTANCE_ID)
    })

    it('lets a crashed static member rejoin immediately', async () => {
      const first = new TestMember(fixture, 'a1', { instanceId: 'a' })
      await first.join()
      first.client.disconnect()
      await fixture.time.advance(1_000)
      const again = new TestMember(fixture, 'a2', { instanceId: 'a' })
      await again.join()
      expect(again.partitions()).to.deep.equal([0, 1, 2, 3])
      expect(codeOf(await first.heartbeat())).to.equal(ErrorCode.FENCED_INSTANCE_ID)
    })
  })

  describe('a new coordinator', () => {
    it('restores all members, epochs and partitions', async () => {
      const members = await joined('a', 'b')
      const describeGroup = () => {
        const found = fixture.groups.describe('g')
        return found.ok && { ...found.value, rebalances: [] }
      }
      const before = describeGroup()
      await fixture.failOver()
      expect(describeGroup()).to.deep.equal(before)
      const owned = members.map((member) => member.owned)
      await settleMembers(members)
      expect(members.map((member) => member.owned)).to.deep.equal(owned)
    })

    it('removes members that do not reconnect', async () => {
      const [a] = await joined('a', 'b')
      await fixture.failOver()
      await fixture.time.advance(40_000)
      await a!.heartbeat()
      await fixture.time.advance(6_000)
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(4)
    })

    it('waits only 10 s for the member of a Subscribe stream', async () => {
      const [a] = await joinedOverGrpc('a', `${SUBSCRIBER_CLIENT_ID_PREFIX}host`)
      await fixture.failOver()
      await fixture.time.advance(9_000)
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(2)
      await fixture.time.advance(2_000)
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(4)
    })

    it('assigns partitions that were added during the failover', async () => {
      const [a] = await joined('a')
      const moved = fixture.failOver()
      fixture.setTopic('t', 6)
      await moved
      await a!.heartbeat()
      expect(a!.partitions().length).to.equal(6)
    })
  })

  describe('member epochs', () => {
    it('are accepted once more after a lost response', async () => {
      const [a] = await joined('a')
      const { epoch, owned } = a!
      fixture.setTopic('t', 5)
      await a!.heartbeat()
      expect(a!.epoch).to.equal(epoch + 1)
      expect(codeOf(await a!.send({ memberEpoch: epoch, topicPartitions: owned }))).to.equal(0)
      expect(codeOf(await a!.send({ memberEpoch: epoch }))).to.equal(ErrorCode.FENCED_MEMBER_EPOCH)
      expect(codeOf(await a!.send({ memberEpoch: epoch + 9 }))).to.equal(ErrorCode.FENCED_MEMBER_EPOCH)
    })

    it('from an earlier assignment are valid for commits of retained partitions, as in Kafka 4.4', async () => {
      const [a] = await joined('a')
      const { epoch, owned } = a!
      await joined('b')
      await a!.heartbeat()
      await a!.heartbeat()
      expect(a!.epoch).to.equal(epoch + 1)
      const kept = a!.partitions()
      expect(kept).to.have.length(2)
      const commit = (partition: number, memberEpoch: number) =>
        fixture.groups.commit({
          groupId: 'g',
          memberId: 'a',
          groupInstanceId: null,
          generationIdOrMemberEpoch: memberEpoch,
          retentionTimeMs: -1,
          offsets: [{ topic: 't', partition, offset: 7, leaderEpoch: -1, metadata: '' }]
        })
      for (const partition of owned[0]!.partitions) {
        expect(codeOf(await commit(partition, epoch)), `partition ${partition}`).to.equal(
          kept.includes(partition) ? 0 : ErrorCode.STALE_MEMBER_EPOCH
        )
      }
      expect(codeOf(await commit(kept[0]!, epoch - 1))).to.equal(ErrorCode.STALE_MEMBER_EPOCH)
    })

    it('are checked in offset commits and offset fetches', async () => {
      const [a] = await joined('a')
      const commit = (memberId: string, epoch: number) =>
        fixture.groups.commit({
          groupId: 'g',
          memberId,
          groupInstanceId: null,
          generationIdOrMemberEpoch: epoch,
          retentionTimeMs: -1,
          offsets: [{ topic: 't', partition: 0, offset: 7, leaderEpoch: -1, metadata: '' }]
        })
      expect(codeOf(await commit('a', a!.epoch))).to.equal(0)
      expect(codeOf(await commit('a', a!.epoch - 1))).to.equal(ErrorCode.STALE_MEMBER_EPOCH)
      expect(codeOf(await commit('x', a!.epoch))).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
      expect(codeOf(await commit('', -1))).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
      const fetch = (memberId: string | null, memberEpoch: number) =>
        fixture.groups.fetchOffsets({ groupId: 'g', memberId, memberEpoch, partitions: null })
      expect(codeOf(await fetch('a', a!.epoch + 1))).to.equal(ErrorCode.STALE_MEMBER_EPOCH)
      const read = await fetch(null, -1)
      expect(read.ok && read.value[0]?.offset).to.equal(7)
    })
  })

  describe('rejects', () => {
    const cases = [
      ['INVALID_REQUEST', 'a join with partitions', { topicPartitions: null }],
      ['INVALID_REQUEST', 'a join without subscription', { subscribedTopicNames: null }],
      ['INVALID_REQUEST', 'a join without rebalance timeout', { rebalanceTimeoutMs: -1 }],
      ['INVALID_REQUEST', 'an empty instance id', { instanceId: '' }],
      ['INVALID_REQUEST', 'a name that is too long for a record', { rackId: 'é'.repeat(20_000) }],
      ['UNSUPPORTED_ASSIGNOR', 'an unknown assignor', { serverAssignor: 'mine' }],
      ['INVALID_REQUEST', 'an unknown epoch', { memberEpoch: -3 }],
      ['GROUP_ID_NOT_FOUND', 'a heartbeat for an unknown group', { memberEpoch: 3 }]
    ] as const
    for (const [code, what, fields] of cases) {
      it(`${what} with ${code}, and creates no group`, async () => {
        const response = await new TestMember(fixture, 'a').send({
          memberEpoch: 0,
          rebalanceTimeoutMs: 1_000,
          subscribedTopicNames: ['t'],
          topicPartitions: [],
          ...fields
        })
        expect(codeOf(response)).to.equal(ErrorCode[code])
        expect(stateOf()).to.equal('none')
      })
    }

    it('more members than group.max.size', async () => {
      fixture.close()
      fixture = await new CoordinatorFixture({ membersMax: 2 }).start()
      fixture.setTopic('t', 4)
      const [a] = await joined('a', 'b')
      expect(codeOf(await new TestMember(fixture, 'c').join())).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED)
      expect(codeOf(await a!.join())).to.equal(0)
    })
  })

  it('does not respond before its records are replicated', async () => {
    fixture.holdReplicas()
    let isAnswered = false
    const response = new TestMember(fixture, 'a').join().then(() => {
      isAnswered = true
    })
    await fixture.time.advance(1_000)
    expect(isAnswered).to.equal(false)
    fixture.releaseReplicas()
    await response
  })

  it('replaces an empty classic group and keeps its offsets', async () => {
    await fixture.groups.commit({
      groupId: 'g',
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: [{ topic: 't', partition: 1, offset: 5, leaderEpoch: -1, metadata: '' }]
    })
    await joined('a')
    await fixture.failOver()
    const read = await fixture.groups.fetchOffsets({ groupId: 'g', memberId: null, memberEpoch: -1, partitions: null })
    expect(read.ok && read.value.length).to.equal(1)
    expect(stateOf()).to.equal('Stable')
  })

  it('stays deleted after a failover', async () => {
    const [a] = await joined('a')
    expect((await fixture.groups.delete('g'))?.code).to.equal(ErrorCode.NON_EMPTY_GROUP)
    await a!.leave()
    expect(stateOf()).to.equal('Empty')
    expect(await fixture.groups.delete('g')).to.equal(undefined)
    await fixture.failOver()
    expect(stateOf()).to.equal('none')
  })

  describe('notifies the watchers of a member', () => {
    async function watched(member: TestMember): Promise<() => Promise<number>> {
      let calls = 0
      fixture.groups.watchMember('g', member.id, () => {
        calls++
      })
      await fixture.time.settle()
      return async () => {
        await fixture.time.settle()
        const now = calls
        calls = 0
        return now
      }
    }

    it('only when its next heartbeat would report a change', async () => {
      const [a] = await joined('a')
      const news = await watched(a!)
      expect(await news()).to.equal(0)
      const b = new TestMember(fixture, 'b')
      await b.join()
      expect(await news()).to.equal(1)
      const newsOfB = await watched(b)
      expect(await newsOfB()).to.equal(0)
      await a!.heartbeat()
      expect(await newsOfB()).to.equal(0)
      await a!.heartbeat()
      expect(await newsOfB()).to.equal(1)
      await b.heartbeat()
      expect([await news(), await newsOfB()]).to.deep.equal([0, 0])
    })

    it('when the member is removed and when the coordinator stops', async () => {
      const [a, b] = await joined('a', 'b')
      const news = [await watched(a!), await watched(b!)]
      await a!.leave()
      expect(await Promise.all(news.map((one) => one()))).to.deep.equal([1, 1])
      await b!.heartbeat()
      await fixture.failOver()
      expect(await news[1]!()).to.equal(1)
    })

    it('when the group does not exist', async () => {
      let calls = 0
      fixture.groups.watchMember('none', 'a', () => {
        calls++
      })
      fixture.groups.watchMember('none', 'a', () => {
        calls++
      })()
      await fixture.time.settle()
      expect(calls).to.equal(1)
    })
  })

  it('gives even a single member the configured heartbeat interval', async () => {
    expect(await new TestMember(fixture, 'a').join()).to.have.nested.property('value.heartbeatIntervalMs', 5_000)
  })

  it('keeps a member that follows the interval when only the session timeout was shortened', async () => {
    fixture.close()
    fixture = await new CoordinatorFixture({ consumerSessionTimeoutMs: 4_000 }).start()
    const a = new TestMember(fixture, 'a')
    let response = await a.join()
    for (let round = 0; round < 3 && response.ok; round++) {
      await fixture.time.advance(response.value.heartbeatIntervalMs)
      response = await a.heartbeat()
    }
    expect(response).to.have.nested.property('value.heartbeatIntervalMs', 1_333)
  })

  it("expires a member after the group's own session timeout", async () => {
    fixture.close()
    fixture = await new CoordinatorFixture({
      overridesOf: (groupId) => (groupId === 'g' ? { consumerSessionTimeoutMs: 60_000 } : {})
    }).start()
    const a = new TestMember(fixture, 'a')
    await a.join()
    await fixture.time.advance(59_000)
    expect(await a.heartbeat()).to.have.property('ok', true)
    await fixture.time.advance(61_000)
    expect(await a.heartbeat()).to.have.property('ok', false)
  })

  it('describes its recent rebalances', async () => {
    const [a, b] = await joinedOverGrpc('a', 'b')
    b!.client.disconnect()
    await fixture.time.advance(300)
    await a!.heartbeat()
    const found = fixture.groups.describe('g')
    expect(
      found.ok && found.value.rebalances.map(({ cause, memberId, members }) => [cause, memberId, members])
    ).to.deep.equal([
      ['joined', 'a', 1],
      ['joined', 'b', 2],
      ['disconnected', 'b', 1]
    ])
    expect(found.ok && found.value.rebalances.every(({ durationMs }) => durationMs >= 0)).to.equal(true)
    expect(new TestClient().signal.aborted).to.equal(false)
  })
})
