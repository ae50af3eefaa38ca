// Tests what a coordinator does while the rollback of a topic is pending, and after it.

import { expect } from 'chai'

import { NOT_A_MEMBER, type CommitRequest, type PartitionCommitResult } from '../../../../broker/group/requests.ts'
import { encodeDeliveryState, PageKind, stateStartingAt } from '../../../../broker/group/share/delivery-state.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, ok, valueOf, type Result } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import {
  readConsumerAssignment,
  readConsumerSubscription,
  writeConsumerAssignment,
  writeConsumerSubscription
} from '../../../../src/lib/kafka/consumer-protocol.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import type { TopicGroupEntry } from '../../../../src/lib/rpc/messages.ts'
import { ClassicTestMember, formGroup } from './classic-test-member.ts'
import { settleMembers, TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture, SETTINGS, TestClient } from './coordinator-fixture.ts'
import { ShareTestMember } from './share-test-member.ts'

const NEW_ID = 'a'.repeat(32)
const ROLLBACK = { kind: 'topicRollback', topicId: NEW_ID, formerIds: [] } as const
const codeOf = (result: Result<unknown>) => (result.ok ? 0 : result.fault.code)
const commitCodeOf = (result: Result<readonly PartitionCommitResult[]>) =>
  result.ok ? (result.value[0]!.fault?.code ?? 0) : result.fault.code

function requestOf(memberId: string, epoch: number, ...topics: string[]): CommitRequest {
  const offsets = topics.map((topic) => ({ topic, partition: 0, offset: 9, leaderEpoch: -1, metadata: '' }))
  return {
    groupId: 'g',
    memberId,
    generationIdOrMemberEpoch: epoch,
    groupInstanceId: null,
    retentionTimeMs: -1,
    offsets
  }
}

function offsetEntry(offset: number): TopicGroupEntry {
  return { group: 'g', partition: 0, offset: { offset, leaderEpoch: -1, metadata: '', retentionMs: -1 } }
}

describe('a coordinator during a rollback', () => {
  let fixture: CoordinatorFixture
  let startedAtMs: number
  let replacedTopicId: string
  beforeEach(async () => {
    fixture = await new CoordinatorFixture().start()
    startedAtMs = fixture.time.wallMs()
    fixture.setTopic('t', 1)
    fixture.setTopic('other', 1)
    replacedTopicId = fixture.topicId('t')
    fixture.apply([{ kind: 'featureLevel', level: FEATURE_LEVELS.rollback }])
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  function replaceTopic(tellsShards = true): void {
    const { id: topicId, partitions } = fixture.image.topics.get(fixture.topicId('t'))!
    const times = { deletedOffset: 1, deletedMs: startedAtMs, expiresMs: Number.MAX_SAFE_INTEGER }
    fixture.apply(
      [
        { kind: 'retainTopic', topicId, ...times, nextProducerId: 0, aclHash: '', discardedBy: [] },
        { kind: 'topic', topicId: NEW_ID, name: 't' },
        { kind: 'partition', topicId: NEW_ID, partition: 0, ...partitions[0]! },
        { ...ROLLBACK, replacedTopicId, startedAtMs, isPending: true }
      ],
      tellsShards
    )
  }
  const finish = () => fixture.apply([{ ...ROLLBACK, replacedTopicId, startedAtMs, isPending: false }])
  const install = (...entries: TopicGroupEntry[]) =>
    fixture.groups.withTopicGroups(0, (groups) => groups.install(NEW_ID, entries))
  const countStale = async () => valueOf(await install())
  const read = async (topicId = NEW_ID) =>
    valueOf(await fixture.groups.withTopicGroups(0, (groups) => Promise.resolve(ok(groups.read(topicId, 0))))).entries
  const fetch = (requireStable: boolean, topic = 't', memberId: string | null = null, memberEpoch = -1) =>
    fixture.groups.fetchOffsets({
      groupId: 'g',
      memberId,
      memberEpoch,
      requireStable,
      partitions: [{ topic, partition: 0 }]
    })
  const position = async (topic = 't') => valueOf(await fetch(true, topic))[0]!.offset
  const commit = async ({ epoch, id }: Pick<TestMember, 'epoch' | 'id'>, topic = 't') =>
    commitCodeOf(await fixture.groups.commit(requestOf(id, epoch, topic)))

  it('neither reports nor accepts positions in the topic until the end, and installs each only once', async () => {
    expect(codeOf(await install(offsetEntry(1)))).to.equal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    replaceTopic()
    expect(codeOf(await fetch(false))).to.equal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    expect(valueOf(await fetch(true))[0]!.fault?.code).to.equal(ErrorCode.UNSTABLE_OFFSET_COMMIT)
    expect(codeOf(await fetch(false, 'other'))).to.equal(0)
    const committed = await new ClassicTestMember(fixture, 'a').commit(9)
    const reset = await fixture.groups.resetShareStates('q', [{ topic: 't', partition: 0, offset: 9 }], NODE)
    for (const result of [committed, reset])
      expect(valueOf(result)[0]!.fault?.code).to.equal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    await install(offsetEntry(3))
    await fixture.failOver()
    await install(offsetEntry(4))
    finish()
    await install({ ...offsetEntry(5), group: 'late' })
    expect(await read()).to.deep.equal([
      { ...offsetEntry(3), offset: { ...offsetEntry(3).offset, isMemberless: true } }
    ])
    expect(valueOf(await fetch(true))[0]).to.include({ offset: 3 })
  })

  it('reports the positions once it has them all, so that a stale member gets to its next heartbeat', async () => {
    await formGroup(fixture, [new ClassicTestMember(fixture, 'a')])
    replaceTopic()
    await install(offsetEntry(3))
    expect(codeOf(await fetch(false))).to.equal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    const stale = await fixture.groups.withTopicGroups(0, (groups) => groups.install(NEW_ID, [], true))
    expect(valueOf(stale)).to.equal(1)
    expect(valueOf(await fetch(false))[0]).to.include({ offset: 3 })
    const reset = await fixture.groups.resetShareStates('q', [{ topic: 't', partition: 0, offset: 9 }], NODE)
    expect(valueOf(reset)[0]!.fault?.code).to.equal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
  })

  it('reports the groups in which franz-go subscribes to the topic, also without offsets and after a failover', async () => {
    const classic = new ClassicTestMember(fixture, 'classic', { groupId: 'classic' })
    const consumer = new TestMember(fixture, 'consumer', { groupId: 'consumer' })
    const elsewhere = new TestMember(fixture, 'elsewhere', { groupId: 'elsewhere', subscribedTopicNames: ['other'] })
    const share = new ShareTestMember(fixture, 'share')
    for (const { client } of [classic, consumer, elsewhere, share]) client.isFranzGo = true
    await fixture.time.result(classic.join())
    for (const member of [consumer, elsewhere, new TestMember(fixture, 'java', { groupId: 'java' })])
      valueOf(await member.join())
    valueOf(await share.send({ subscribedTopicNames: ['t'] }))
    const named = async () => (await read(replacedTopicId)).flatMap((one) => (one.hasFranzGoMember ? one.group : []))
    expect(await named()).to.have.members(['classic', 'consumer', 'g'])
    await fixture.failOver()
    valueOf(await consumer.send({ groupId: 'consumer' }))
    expect(await named()).to.include('consumer')
  })

  describe('with classic members', () => {
    const { REBALANCE_IN_PROGRESS, UNKNOWN_MEMBER_ID } = ErrorCode
    const BOTH = ['t', 'other'].map((topic) => ({ topic, partitions: [0] }))
    const owning = (ownedPartitions: typeof BOTH, name: string) => ({
      protocols: [
        {
          name,
          metadata: writeConsumerSubscription({ topics: ['t', 'other'], userData: null, ownedPartitions })
        }
      ]
    })

    /** Rejoins as the only member, and returns the topics that it is assigned. */
    async function rejoin(member: ClassicTestMember, owned: typeof BOTH, protocol = 'sticky') {
      const { fault, generationId, memberId } = await fixture.time.result(member.join(owning(owned, protocol)))
      if (fault !== undefined) return fault.code
      const assignment = writeConsumerAssignment({ assignedPartitions: BOTH, userData: Uint8Array.of(1) })
      const identity = { groupId: 'g', generationId, memberId, groupInstanceId: null }
      const request = { ...identity, protocolType: null, protocolName: null, assignments: [{ memberId, assignment }] }
      const synced = valueOf(await fixture.time.result(fixture.groups.sync(request, member.client)))
      return valueOf(readConsumerAssignment(synced.assignment)).assignedPartitions.map(({ topic }) => topic)
    }

    it('waits for each of them to rejoin, however many errors it ignores', async () => {
      const members = ['a', 'b', 'silent'].map((name) => new ClassicTestMember(fixture, name))
      await formGroup(fixture, members)
      replaceTopic()
      await fixture.failOver()
      const codes = [members[1]!.heartbeat()?.code, members[1]!.heartbeat()?.code]
      expect([codes, await countStale()]).to.deep.equal([[REBALANCE_IN_PROGRESS, REBALANCE_IN_PROGRESS], 3])
      await members[1]!.send()
      valueOf(await members[1]!.sync())
      expect(members[1]!.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
      expect((await members[1]!.send()).fault).to.equal(undefined)
      expect([members[1]!.heartbeat(), await countStale()]).to.deep.equal([undefined, 2])
      await fixture.time.advance(10_001)
      expect(await countStale()).to.equal(0)
    })

    it('withholds the topic once from an eager one too, which can keep its position in a partition that it gets back', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      expect(await rejoin(member, [])).to.deep.equal(['other'])
      expect([member.heartbeat()?.code, await countStale()]).to.deep.equal([REBALANCE_IN_PROGRESS, 1])
      expect(await rejoin(member, [])).to.deep.equal(['t', 'other'])
      expect([member.heartbeat(), await countStale()]).to.deep.equal([undefined, 0])
    })

    it('withholds the topic again if no heartbeat shows that the assignment has arrived', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      expect(member.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
      await rejoin(member, [])
      const outdated = { groupId: 'g', memberId: member.memberId, groupInstanceId: null, generationId: 0 }
      expect(fixture.groups.heartbeat(outdated, member.client)?.code).to.equal(ErrorCode.ILLEGAL_GENERATION)
      expect([await rejoin(member, []), await countStale()]).to.deep.equal([['other'], 1])
      member.heartbeat()
      expect([await rejoin(member, []), await countStale()]).to.deep.equal([['t', 'other'], 0])
    })

    it('needs no heartbeat from a cooperative one that has dropped its claim', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      await rejoin(member, BOTH)
      expect([await rejoin(member, BOTH.slice(1)), await countStale()]).to.deep.equal([['t', 'other'], 0])
    })

    it('finishes with several eager ones, although all but the first hear of it during a rebalance', async () => {
      const members = ['a', 'b', 'c'].map((name) => new ClassicTestMember(fixture, name))
      await formGroup(fixture, members)
      replaceTopic()
      /** The member `unlucky` rejoins without a heartbeat, because it has lost its last assignment. */
      const round = async (unlucky?: ClassicTestMember) => {
        const joins = members.map((member) => {
          if (member !== unlucky) expect(member.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
          return member.send()
        })
        await fixture.time.result(Promise.all(joins))
        await fixture.time.result(Promise.all(members.map((one) => one.sync(one.isLeader ? members : []))))
        return countStale()
      }
      expect(members[0]!.isLeader).to.equal(true)
      expect([await round(), await round(members[2])]).to.deep.equal([3, 1])
      members[2]!.heartbeat()
      await members[2]!.send()
      expect([members.map((member) => member.heartbeat()), await countStale()]).to.deep.equal([
        [undefined, undefined, undefined],
        0
      ])
    })

    it('logs the groups that it is waiting for, at intervals', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      const logged = async () => {
        await countStale()
        return fixture.logger.lines.filter(({ text }) => text.includes('rollback')).map(({ fields }) => fields)
      }
      const waiting = { topic: 't', members: 1, groups: 'g' }
      expect([await logged(), await logged()]).to.deep.equal([[waiting], [waiting]])
      for (let round = 0; round < 2; round++) {
        await fixture.time.advance(5_000)
        member.heartbeat()
      }
      expect(await logged()).to.deep.equal([waiting, waiting])
      await fixture.time.advance(10_001)
      expect(await logged()).to.have.length(2)
    })

    it('hides from the leader the claims to partitions that the point lacks', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      const { members } = await fixture.time.result(member.join(owning([{ topic: 't', partitions: [0, 1] }], 'sticky')))
      const { ownedPartitions } = valueOf(readConsumerSubscription(members[0]!.metadata))
      expect(ownedPartitions).to.deep.equal([{ topic: 't', partitions: [0] }])
    })

    describe('whose leader still has the partition count of the replaced topic', () => {
      const STALE = ['t', 'other'].map((topic) => ({ topic, partitions: [0, 1] }))
      let member: ClassicTestMember
      beforeEach(() => {
        member = new ClassicTestMember(fixture, 'a')
        replaceTopic()
        finish()
      })

      async function assign(assignedPartitions: typeof BOTH, protocol = 'sticky') {
        const { generationId, memberId } = await fixture.time.result(member.join(owning([], protocol)))
        const assignment = writeConsumerAssignment({ assignedPartitions, userData: Uint8Array.of(1) })
        const identity = { groupId: 'g', generationId, memberId, groupInstanceId: null }
        const request = { ...identity, protocolType: null, protocolName: null, assignments: [{ memberId, assignment }] }
        const synced = valueOf(await fixture.time.result(fixture.groups.sync(request, member.client)))
        const decoded = valueOf(readConsumerAssignment(synced.assignment))
        expect([...decoded.userData!]).to.deep.equal([1])
        return decoded.assignedPartitions
      }

      it('assigns no partition that the point lacks, and leaves other topics alone', async () => {
        expect(await assign(STALE)).to.deep.equal([BOTH[0], STALE[1]])
        expect(await assign([{ topic: 't', partitions: [1] }])).to.deep.equal([])
      })

      it('leaves the assignment of Kafka Streams alone', async () => {
        expect(await assign(STALE, 'stream')).to.deep.equal(STALE)
      })

      it('rebalances when such a partition is added again, because the leader would see no change', async () => {
        await assign(STALE)
        fixture.setTopic('other', 3)
        await fixture.failOver()
        expect(member.heartbeat()).to.equal(undefined)
        fixture.setTopic('t', 2)
        expect(member.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
        // The next coordinator loads the group as stable.
        await fixture.failOver()
        expect(member.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
        expect(await assign(STALE)).to.deep.equal(STALE)
        await fixture.failOver()
        expect(member.heartbeat()).to.equal(undefined)
      })
    })

    it('lets a cooperative one revoke only the topic, and commit everything first', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      await install(offsetEntry(3))
      expect(await rejoin(member, BOTH)).to.deep.equal(['other'])
      expect([member.heartbeat()?.code, await countStale()]).to.deep.equal([REBALANCE_IN_PROGRESS, 1])
      for (const topic of ['t', 'other']) expect(valueOf(await member.commit(9, topic))[0]!.fault).to.equal(undefined)
      expect(await rejoin(member, BOTH.slice(1))).to.deep.equal(['t', 'other'])
      expect([member.heartbeat(), await countStale()]).to.deep.equal([undefined, 0])
      finish()
      expect([await position(), await position('other')]).to.deep.equal([3, 9])
      expect((await read(replacedTopicId)).map(({ offset }) => offset?.offset)).to.deep.equal([9])
    })

    it('accepts the restored position from one that has rejoined, and makes it rejoin once more for another', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      valueOf(await fixture.groups.withTopicGroups(0, (groups) => groups.install(NEW_ID, [offsetEntry(3)], true)))
      const revoke = async () => [await rejoin(member, []), member.heartbeat(), await rejoin(member, [])]
      await revoke()
      const commitAt = async (offset: number) => [commitCodeOf(await member.commit(offset)), await countStale()]
      expect(await commitAt(3)).to.deep.equal([0, 0])
      expect(await commitAt(9)).to.deep.equal([ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 1])
      expect(await commitAt(9)).to.deep.equal([0, 1])
      await revoke()
      expect(await commitAt(9)).to.deep.equal([ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 0])
      expect(await position()).to.equal(3)
    })

    it('keeps the offset of the replaced topic if one that is marked again commits its restored position', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      await install(offsetEntry(3))
      expect(commitCodeOf(await member.commit(9))).to.equal(0)
      await rejoin(member, [])
      member.heartbeat()
      await rejoin(member, [])
      await fixture.failOver()
      expect(commitCodeOf(await member.commit(3))).to.equal(0)
      expect((await read(replacedTopicId)).map(({ offset }) => offset?.offset)).to.deep.equal([9])
    })

    it('returns the withheld partitions if the rollback is canceled', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      expect(await rejoin(member, [])).to.deep.equal(['other'])
      fixture.apply([{ kind: 'removeTopic', topicId: NEW_ID }])
      expect(member.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
    })

    it('removes one of Kafka Streams, whose assignment cannot be changed, and waits for its session timeout', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [], 'stream')
      replaceTopic()
      expect(await rejoin(member, BOTH, 'stream')).to.deep.equal(['t', 'other'])
      expect([await rejoin(member, BOTH, 'stream'), await countStale()]).to.deep.equal([UNKNOWN_MEMBER_ID, 1])
      await fixture.time.advance(10_000)
      expect(await countStale()).to.equal(0)
    })

    it('removes one that only sends heartbeats for its rebalance timeout', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await rejoin(member, [])
      replaceTopic()
      for (let ms = 0; ms <= 60_000; ms += 5_000) {
        expect(member.heartbeat()?.code).to.equal(REBALANCE_IN_PROGRESS)
        await fixture.time.advance(5_000)
      }
      expect(member.heartbeat()?.code).to.equal(UNKNOWN_MEMBER_ID)
      await fixture.time.advance(10_000)
      expect(await countStale()).to.equal(0)
    })
  })

  it('waits until a Kafka member of the consumer protocol has revoked the old partitions, and for no gRPC member', async () => {
    const kafka = new TestMember(fixture, 'kafka', { subscribedTopicNames: ['t', 'other'] })
    const grpc = new TestMember(fixture, 'grpc', { groupId: 'h' })
    grpc.client = new TestClient('grpc', 'grpc')
    for (const member of [kafka, grpc]) valueOf(await member.join())
    replaceTopic()
    await fixture.failOver()
    expect(await countStale()).to.equal(2)
    valueOf(await grpc.send({ groupId: 'h', topicPartitions: grpc.owned }))
    valueOf(await kafka.heartbeat())
    expect([kafka.partitions(), kafka.partitions('other'), await countStale()]).to.deep.equal([[], [0], 1])
    expect([await commit(kafka), await commit(kafka, 'other'), await countStale()]).to.deep.equal([0, 0, 1])
    valueOf(await kafka.heartbeat())
    expect([kafka.partitions(), await countStale()]).to.deep.equal([[0], 0])
    finish()
    expect([await position(), await position('other')]).to.deep.equal([-1, 9])
  })

  it('waits for a member that subscribes by regex, and for a classic one in the same group', async () => {
    const kafka = new TestMember(fixture, 'kafka', { subscribedTopicNames: [], subscribedTopicRegex: 't.*' })
    valueOf(await kafka.join())
    const classic = new ClassicTestMember(fixture, 'a', { groupInstanceId: 'i' })
    const rejoin = async () => [(await classic.join()).fault, codeOf(await classic.sync())]
    await rejoin()
    await settleMembers([kafka])
    replaceTopic()
    await fixture.time.settle()
    expect(await countStale()).to.equal(2)
    await settleMembers([kafka])
    expect([await rejoin(), await countStale()]).to.deep.equal([[undefined, 0], 1])
    expect(classic.heartbeat()?.code).to.equal(ErrorCode.REBALANCE_IN_PROGRESS)
    expect([await rejoin(), await countStale()]).to.deep.equal([[undefined, 0], 0])
  })

  it('does not wait for a static member of the consumer protocol that has shut down', async () => {
    const kafka = new TestMember(fixture, 'kafka', { instanceId: 'i' })
    valueOf(await kafka.join())
    replaceTopic()
    expect(await countStale()).to.equal(1)
    valueOf(await kafka.leave(-2))
    expect(await countStale()).to.equal(0)
  })

  it('treats a member as stale as soon as the image has the rollback, before the shard is told', async () => {
    const kafka = new TestMember(fixture, 'kafka')
    valueOf(await kafka.join())
    replaceTopic(false)
    expect(await commit(kafka)).to.equal(0)
  })

  it('stores an offset that names the replaced topic by id for that topic, because Java would retry an error', async () => {
    const kafka = new TestMember(fixture, 'kafka')
    valueOf(await kafka.join())
    replaceTopic()
    await install(offsetEntry(3))
    await settleMembers([kafka])
    finish()
    const request = requestOf(kafka.id, kafka.epoch, 't')
    const offsets = [{ ...request.offsets[0]!, topicId: replacedTopicId }]
    expect([commitCodeOf(await fixture.groups.commit({ ...request, offsets })), await position()]).to.deep.equal([0, 3])
    expect((await read(replacedTopicId)).map(({ offset }) => offset?.offset)).to.deep.equal([9])
    valueOf(await kafka.leave())
    const ofTool = await fixture.groups.commit({ ...requestOf('', -1), offsets })
    expect(commitCodeOf(ofTool)).to.equal(ErrorCode.UNKNOWN_TOPIC_ID)
  })

  describe('and after it', () => {
    const REJECTED = ErrorCode.UNKNOWN_MEMBER_ID
    const PRODUCER = { transactionalId: 'x', producerId: 7, producerEpoch: 0, verifyOnly: false }
    const commitInTransaction = async (memberId: string, epoch: number) =>
      commitCodeOf(
        await fixture.groups.commit({ ...requestOf(memberId, epoch, 't'), isTxnOffsetCommit: true }, NODE, PRODUCER)
      )
    const fetchAs = async ({ epoch, id }: TestMember, topic = 't') => codeOf(await fetch(true, topic, id, epoch))

    async function rollBack(whilePending: () => unknown = noop): Promise<void> {
      replaceTopic()
      await install(offsetEntry(3))
      await whilePending()
      expect(await countStale()).to.equal(0)
      finish()
    }

    /** Returns a member that has taken the new partitions without its application noticing. */
    async function rejoinedMember(): Promise<TestMember> {
      const kafka = new TestMember(fixture, 'kafka')
      valueOf(await kafka.join())
      await rollBack(async () => {
        valueOf(await fixture.groups.withTopicGroups(0, (groups) => groups.install(NEW_ID, [], true)))
        // This does not count, because the member still has the old partition.
        expect(await fetchAs(kafka)).to.equal(0)
        await settleMembers([kafka])
      })
      return kafka
    }

    it('accepts no commit from a rejoined member until it has fetched its offsets, across failovers', async () => {
      const kafka = await rejoinedMember()
      await fetchAs(kafka, 'other')
      const both = valueOf(await fixture.groups.commit(requestOf(kafka.id, kafka.epoch, 't', 'other')))
      expect([both.map(({ fault }) => fault?.code), await position('other')]).to.deep.equal([[REJECTED, undefined], 9])
      await fixture.failOver()
      expect([await commit(kafka), await position()]).to.deep.equal([REJECTED, 3])
      expect(await fetchAs(kafka)).to.equal(0)
      valueOf(await kafka.send({ subscribedTopicNames: ['t', 'other'], topicPartitions: kafka.owned }))
      await fixture.failOver()
      expect([await commit(kafka), await position()]).to.deep.equal([0, 9])
      valueOf(await kafka.join())
      expect(await commit(kafka)).to.equal(REJECTED)
    })

    it('accepts no commit from a member whose session had expired before', async () => {
      const kafka = new TestMember(fixture, 'kafka')
      valueOf(await kafka.join())
      await fixture.time.advance(SETTINGS.consumerSessionTimeoutMs + 1)
      await rollBack()
      await fixture.time.advance(3_600_000)
      expect(codeOf(await kafka.heartbeat())).to.equal(REJECTED)
      // Until it has rejoined, Java's consumer commits without an epoch, which an empty group would accept.
      const outside = await commit({ id: kafka.id, epoch: -1 })
      valueOf(await kafka.join())
      expect([outside, await commit(kafka), await position()]).to.deep.equal([REJECTED, REJECTED, 3])
      await fetchAs(kafka)
      expect(await commit(kafka)).to.equal(0)
    })

    it('counts a fetch without a member only for the client that owns the partition', async () => {
      const kafka = await rejoinedMember()
      const idle = new TestMember(fixture, 'idle')
      idle.client = kafka.client
      valueOf(await idle.join())
      const partitions = [{ topic: 't', partition: 0 }]
      const fetchFrom = (clientId: string, asked: typeof partitions | null = partitions) =>
        fixture.groups.fetchOffsets({ groupId: 'g', ...NOT_A_MEMBER, clientId, partitions: asked })
      await fetchFrom('exporter')
      await fetchFrom('kafka', null)
      expect(await commit(kafka)).to.equal(REJECTED)
      await fetchFrom('kafka')
      expect([await commit(kafka), await commit(idle)]).to.deep.equal([0, REJECTED])
    })

    describe('in a group that its members have left', () => {
      const fetchFrom = async (clientId: string, topic = 't') =>
        codeOf(
          await fixture.groups.fetchOffsets({
            groupId: 'g',
            ...NOT_A_MEMBER,
            clientId,
            partitions: [{ topic, partition: 0 }]
          })
        )
      /** With `assign`, librdkafka sends a member id that has never joined. */
      const commitFrom = async (clientId: string) =>
        commitCodeOf(await fixture.groups.commit({ ...requestOf('random', -1, 't'), clientId }))
      const joinAndExpire = async () => {
        valueOf(await new TestMember(fixture, 'java').join())
        await fetchFrom('java')
        await fixture.time.advance(SETTINGS.consumerSessionTimeoutMs + 60_000)
      }
      beforeEach(async () => {
        await joinAndExpire()
        await fetchFrom('rdkafka')
        await rollBack()
      })

      it('accepts a member id from a client that has fetched the offsets since, across failovers', async () => {
        await fetchFrom('rdkafka', 'other')
        expect(await commitFrom('rdkafka')).to.equal(REJECTED)
        expect(await fetchFrom('rdkafka')).to.equal(0)
        expect([await commitFrom('java'), await position()]).to.deep.equal([REJECTED, 3])
        await fixture.failOver()
        expect([await commitFrom('java'), await commitFrom('rdkafka')]).to.deep.equal([REJECTED, 0])
      })

      it('forgets those clients when it has members again', async () => {
        await fetchFrom('java')
        await joinAndExpire()
        expect(await commitFrom('java')).to.equal(REJECTED)
      })

      it('stores each client once, and only the first 100, without extending its retention', async () => {
        const usedMs = () => valueOf(fixture.groups.listActivity())[0]!.usedMs
        await fixture.time.advance(1_000)
        const before = { writes: fixture.batches.length, usedMs: usedMs() }
        for (let round = 0; round < 2; round++)
          for (let index = 0; index <= 100; index++) expect(await fetchFrom(`client-${index}`)).to.equal(0)
        expect({ writes: fixture.batches.length - 100, usedMs: usedMs() }).to.deep.equal(before)
        expect([await commitFrom('client-0'), await commitFrom('client-100')]).to.deep.equal([0, REJECTED])
      })

      it('fails a fetch that it cannot store', async () => {
        fixture.rejectsWrites = true
        expect(await fetchFrom('rdkafka')).to.equal(ErrorCode.COORDINATOR_NOT_AVAILABLE)
      })
    })

    it('does not let the fetch of one member count for another', async () => {
      const kafka = await rejoinedMember()
      const other = new TestMember(fixture, 'other')
      other.client = kafka.client
      valueOf(await other.join())
      await fetchAs(other)
      expect([await commit(kafka), await commit(other)]).to.deep.equal([REJECTED, 0])
    })

    it('fails a fetch that it cannot record', async () => {
      const kafka = await rejoinedMember()
      fixture.rejectsWrites = true
      expect(await fetchAs(kafka)).to.equal(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    })

    it('accepts the commits of a member that never fetches, once it must have polled', async () => {
      const kafka = await rejoinedMember()
      for (let ms = 0; ms < 30_000; ms += 5_000) {
        expect(await commit(kafka)).to.equal(REJECTED)
        await fixture.time.advance(5_000)
        valueOf(await kafka.heartbeat())
      }
      expect(await commit(kafka)).to.equal(0)
      await fixture.failOver()
      expect(await commit(kafka)).to.equal(0)
    })

    it('requires no fetch from a gRPC member or a tool, or after a day', async () => {
      const grpc = new TestMember(fixture, 'grpc')
      grpc.client = new TestClient('grpc', 'grpc')
      valueOf(await grpc.join())
      await rollBack(() => grpc.heartbeat())
      await fixture.failOver()
      const request = { ...requestOf(grpc.id, grpc.epoch, 't'), hasPositionsByTopicId: true }
      expect(commitCodeOf(await fixture.groups.commit(request))).to.equal(0)
      valueOf(await grpc.leave())
      expect(await commit({ id: '', epoch: -1 })).to.equal(0)
      await fixture.time.advance(86_400_000)
      const kafka = new TestMember(fixture, 'kafka')
      valueOf(await kafka.join())
      expect(await commit(kafka)).to.equal(0)
    })

    it('accepts no commit from a former classic member after a failover, but one from its successor', async () => {
      const member = new ClassicTestMember(fixture, 'a')
      await formGroup(fixture, [member])
      await rollBack(() => fixture.time.advance(10_001))
      await fixture.failOver()
      expect([codeOf(await member.commit(9)), await position()]).to.deep.equal([REJECTED, 3])
      const successor = new ClassicTestMember(fixture, 'b')
      await formGroup(fixture, [successor])
      expect([commitCodeOf(await successor.commit(9)), await position()]).to.deep.equal([0, 9])
    })

    it('applies the same rule to transactions, and ignores one that was open before', async () => {
      fixture.admission = { mustWait: () => false } as never
      const kafka = new TestMember(fixture, 'kafka')
      valueOf(await kafka.join())
      expect(await commitInTransaction(kafka.id, kafka.epoch)).to.equal(0)
      await rollBack(async () => {
        await kafka.heartbeat()
        valueOf(await kafka.join())
      })
      await fixture.failOver()
      expect(await commitInTransaction(kafka.id, kafka.epoch)).to.equal(REJECTED)
      fixture.batches.push(buildControlBatch({ ...PRODUCER, type: 'COMMIT', coordinatorEpoch: 0, timestamp: 0 }))
      await fixture.failOver()
      expect(await position()).to.equal(3)
      await fetchAs(kafka)
      expect(await commitInTransaction(kafka.id, kafka.epoch)).to.equal(0)
    })
  })

  it('writes the state of a queue only with all of its pages', async () => {
    replaceTopic()
    const pages = [{ kind: PageKind.parked, unfinished: 1, firstOffset: 0, counts: [] }]
    const state = new Uint8Array(encodeDeliveryState({ ...stateStartingAt(1), pages }, 1))
    const page = { group: 'q', partition: 0, page: { kind: PageKind.parked, number: 0, content: Uint8Array.of(1) } }
    const queue = { group: 'q', partition: 0, queue: { state, pageCount: 1, isForWorkers: true, isUnclaimed: false } }
    expect(codeOf(await install(queue))).to.equal(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    expect(await read()).to.deep.equal([])
    for (const entry of [page, queue]) valueOf(await install(entry))
    expect(await read()).to.deep.equal([page, queue])
    expect(codeOf(await install({ ...queue, partition: 1 }))).to.equal(ErrorCode.INVALID_REQUEST)
  })
})
