// Tests the membership of share groups, and how they coexist with the other kinds of groups.

import { expect } from 'chai'

import { NOT_A_MEMBER } from '../../../../broker/group/requests.ts'
import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { ClassicTestMember, formGroup } from './classic-test-member.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture, TestClient } from './coordinator-fixture.ts'
import { codeOf, ShareTestMember, startShareCoordinator, StateCopy } from './share-test-member.ts'

describe('a share group', () => {
  let fixture: CoordinatorFixture
  let settings: { assignmentIntervalMs?: number; membersMax?: number }
  let a: ShareTestMember
  let b: ShareTestMember
  beforeEach(async () => {
    fixture = await startShareCoordinator((settings = {}))
    a = new ShareTestMember(fixture, 'a')
    b = new ShareTestMember(fixture, 'b')
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  const memberIds = () => valueOf(fixture.groups.describeShareGroup('g', NODE)).members.map(({ memberId }) => memberId)
  const joinBoth = async () => {
    await a.join()
    await b.join()
    await a.heartbeat()
  }

  describe('assignment', () => {
    it('divides the partitions among Kafka members, and gives all of them to each worker', async () => {
      const worker = new ShareTestMember(fixture, 'w', 'grpc')
      await worker.join()
      await joinBoth()
      await worker.heartbeat()
      expect([a, b, worker].map((one) => one.partitions())).to.deep.equal([
        [0, 1],
        [2, 3],
        [0, 1, 2, 3]
      ])
      await b.leave()
      await a.heartbeat()
      expect(a.partitions()).to.deep.equal([0, 1, 2, 3])
    })

    it('covers every topic when the subscriptions differ or change', async () => {
      fixture.setTopic('u', 2)
      await joinBoth()
      await b.heartbeat({ subscribedTopicNames: ['u', 'missing', 'u'] })
      await a.heartbeat()
      expect([a.partitions(), b.partitions(), b.partitions('u')]).to.deep.equal([[0, 1, 2, 3], [], [0, 1]])
      await b.heartbeat({ subscribedTopicNames: [] })
      expect(b.assignment).to.deep.equal([])
    })

    for (const protocol of ['kafka', 'grpc'] as const) {
      it(`follows a topic that is created, grows, and is created again (${protocol})`, async () => {
        settings.assignmentIntervalMs = 10_000
        const member = new ShareTestMember(fixture, 'm', protocol)
        await member.join(['u', 't'])
        for (const count of [1, 3, 0, 2]) {
          const before = member.epoch
          if (count === 0) fixture.deleteTopic('u')
          else fixture.setTopic('u', count)
          await member.heartbeat()
          expect([member.partitions('u').length, member.partitions().length]).to.deep.equal([count, 4])
          expect(member.assignment).to.have.length(count === 0 ? 1 : 2)
          expect(member.epoch).to.be.above(before)
        }
      })
    }

    it('gives a new member a partition at once, and rebalances after share.assignment.interval.ms', async () => {
      settings.assignmentIntervalMs = 1_000
      await joinBoth()
      expect([a.partitions(), b.partitions()]).to.deep.equal([[0, 1, 2, 3], [1]])
      await fixture.time.advance(1_000)
      await a.heartbeat()
      await b.heartbeat()
      expect([a.partitions().length, b.partitions().length]).to.deep.equal([2, 2])
      expect([...a.partitions(), ...b.partitions()]).to.have.members([0, 1, 2, 3])
    })

    it('is sent again until the member has it, and then costs no write', async () => {
      settings.assignmentIntervalMs = 1_000
      await joinBoth()
      await fixture.time.advance(1_000)
      await a.send()
      await a.send()
      await a.heartbeat()
      expect(a.partitions()).to.have.length(2)
      const batches = fixture.batches.length
      expect(valueOf(await a.send()).assignment).to.equal(null)
      expect(fixture.batches).to.have.length(batches)
    })
  })

  describe('members', () => {
    it('are fenced with any epoch but the current and the previous one, and may then rejoin', async () => {
      await a.join()
      const oldest = a.epoch
      await b.join()
      await a.heartbeat()
      await b.leave()
      await a.heartbeat()
      expect(await a.heartbeat({ memberEpoch: oldest })).to.equal('FENCED_MEMBER_EPOCH')
      expect(await a.heartbeat({ memberEpoch: a.epoch + 1 })).to.equal('FENCED_MEMBER_EPOCH')
      expect(await a.heartbeat({ memberEpoch: a.epoch - 1 })).to.equal('NONE')
      expect(await a.join()).to.equal('NONE')
      expect(await b.heartbeat({ memberEpoch: 1 })).to.equal('UNKNOWN_MEMBER_ID')
      expect(await b.heartbeat({ groupId: 'other', memberEpoch: 1 })).to.equal('GROUP_ID_NOT_FOUND')
    })

    it('may use the previous epoch after a heartbeat with an even older one', async () => {
      await a.join()
      const oldest = a.epoch
      await b.join()
      await a.heartbeat()
      const previous = a.epoch
      await b.leave()
      for (const memberEpoch of [oldest, oldest, previous]) {
        a.assignment = []
        expect(await a.heartbeat({ memberEpoch })).to.equal('NONE')
        expect(a.epoch).to.be.above(previous)
        expect(a.partitions()).to.have.length.above(0)
      }
      expect(await a.heartbeat({ memberEpoch: oldest })).to.equal('FENCED_MEMBER_EPOCH')
    })

    it('are removed after the session timeout, even if the first removal cannot be written', async () => {
      await joinBoth()
      await fixture.time.advance(44_000)
      await a.heartbeat()
      await fixture.time.advance(2_000)
      expect(memberIds()).to.deep.equal(['a'])
      fixture.rejectsWrites = true
      await fixture.time.advance(45_000)
      expect(memberIds()).to.deep.equal(['a'])
      fixture.rejectsWrites = false
      await fixture.time.advance(45_000)
      expect(memberIds()).to.deep.equal([])
    })

    it('survive a failover, get a complete assignment from the new coordinator, and can expire there', async () => {
      await joinBoth()
      await fixture.failOver()
      expect(memberIds()).to.deep.equal(['a', 'b'])
      expect(codeOf(await fixture.groups.delete('g'))).to.equal('NON_EMPTY_GROUP')
      expect(await a.heartbeat({ memberEpoch: a.epoch + 1 })).to.equal('FENCED_MEMBER_EPOCH')
      a.assignment = b.assignment = []
      await b.send()
      expect([await a.heartbeat(), await b.heartbeat()]).to.deep.equal(['NONE', 'NONE'])
      expect([...a.partitions(), ...b.partitions()]).to.have.members([0, 1, 2, 3])
      await fixture.failOver()
      await fixture.time.advance(45_001)
      expect(memberIds()).to.deep.equal([])
    })

    it('leave no trace if their join is invalid or cannot be written', async () => {
      const join = { memberEpoch: 0, subscribedTopicNames: ['t'] }
      const long = 'x'.repeat(32_768)
      for (const fields of [
        { memberId: ' ' },
        { memberId: long },
        { groupId: '' },
        { rackId: '' },
        { memberEpoch: -2 },
        { subscribedTopicNames: null },
        { subscribedTopicNames: [] },
        { subscribedTopicNames: [long] }
      ]) {
        expect(await a.heartbeat({ ...join, ...fields })).to.equal('INVALID_REQUEST')
      }
      fixture.rejectsWrites = true
      expect(await a.join()).to.equal('COORDINATOR_NOT_AVAILABLE')
      expect(valueOf(fixture.groups.listShareGroups(NODE))).to.deep.equal([])
    })

    it('number up to 10,000, with one write each @slow', async () => {
      Object.assign(settings, { membersMax: 10_000, assignmentIntervalMs: 1_000 })
      const members = Array.from({ length: 10_000 }, (_, index) => new ShareTestMember(fixture, `m${index}`))
      for (const member of members) await member.join()
      const rejected = await a.send({ subscribedTopicNames: ['t'] })
      expect(codeOf(rejected)).to.equal('GROUP_MAX_SIZE_REACHED')
      expect(rejected).to.have.nested.property('fault.message').that.includes('group.share.max.size=10000')
      expect(await members[0]!.join()).to.equal('NONE')
      await fixture.failOver()
      const readers = [0, 0, 0, 0]
      for (const member of members) {
        await member.heartbeat()
        for (const partition of member.partitions()) readers[partition]!++
      }
      expect(readers).to.deep.equal([2_500, 2_500, 2_500, 2_500])
      expect(fixture.batches.length).to.be.below(10_010)
    })
  })

  describe('id', () => {
    const offsets = [{ topic: 't', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }]
    const commit = (groupId = 'g', isTxnOffsetCommit = false) =>
      fixture.groups.commit(
        {
          groupId,
          memberId: '',
          groupInstanceId: null,
          generationIdOrMemberEpoch: -1,
          retentionTimeMs: -1,
          offsets,
          isTxnOffsetCommit
        },
        NODE,
        isTxnOffsetCommit ? { transactionalId: 'x', producerId: 1, producerEpoch: 0, verifyOnly: true } : undefined
      )
    beforeEach(() => {
      fixture.admission = { mustWait: () => false, run: () => Promise.resolve(), ask: () => Promise.resolve(undefined) }
    })

    it('is rejected by every request for a consumer group, even while the share group is empty', async () => {
      await a.join()
      await a.leave()
      const { groups } = fixture
      const member = { groupId: 'g', generationId: 1, memberId: 'a', groupInstanceId: null }
      const sync = { ...member, protocolType: null, protocolName: null, assignments: [] }
      const batches = fixture.batches.length
      expect(codeOf((await new ClassicTestMember(fixture, 'c').send()).fault)).to.equal('INCONSISTENT_GROUP_PROTOCOL')
      for (const outcome of [
        await groups.sync(sync, new TestClient()),
        groups.heartbeat(member, new TestClient()),
        valueOf(groups.leave('g', [{ ...member, reason: null }]))[0]!.fault
      ]) {
        expect(codeOf(outcome)).to.equal('UNKNOWN_MEMBER_ID')
      }
      for (const outcome of [
        await new TestMember(fixture, 'c').join(),
        await commit(),
        await commit('g', true),
        await groups.deleteOffsets('g', offsets, NODE),
        groups.describe('g')
      ]) {
        expect(codeOf(outcome)).to.equal('GROUP_ID_NOT_FOUND')
        expect(outcome).to.have.nested.property('fault.message').that.includes('is a queue')
      }
      expect(valueOf(await groups.fetchOffsets({ groupId: 'g', ...NOT_A_MEMBER, partitions: null }))).to.deep.equal([])
      expect(valueOf(groups.list())).to.deep.equal([])
      expect(fixture.batches).to.have.length(batches)
    })

    const others: Record<string, () => Promise<unknown>> = {
      'a classic group': () => formGroup(fixture, [new ClassicTestMember(fixture, 'c')]),
      'a consumer protocol group': () => new TestMember(fixture, 'c').join(),
      'committed offsets': () => commit(),
      'pending offsets': () => commit('g', true).then(() => fixture.failOver())
    }
    for (const [name, create] of Object.entries(others)) {
      it(`cannot be that of ${name}`, async () => {
        await create()
        const { groups } = fixture
        expect([
          await a.join(),
          await new StateCopy(fixture, 1).open(),
          codeOf(groups.describeShareGroup('g', NODE)),
          codeOf(await groups.readShareStates('g', NODE)),
          codeOf(await groups.resetShareStates('g', offsets, NODE)),
          codeOf(await groups.deleteShareStates('g', ['t'], NODE))
        ]).to.deep.equal(Array<string>(6).fill('GROUP_ID_NOT_FOUND'))
        expect(valueOf(groups.listShareGroups(NODE))).to.deep.equal([])
      })
    }

    it('can be used for another kind of group after a deletion', async () => {
      await a.join()
      await a.leave()
      await fixture.groups.delete('g')
      expect(codeOf(await commit())).to.equal('NONE')
      await fixture.failOver()
      expect(await a.join()).to.equal('GROUP_ID_NOT_FOUND')
      await fixture.groups.delete('g')
      expect(await a.join()).to.equal('NONE')
      await fixture.failOver()
      expect([valueOf(fixture.groups.list()), memberIds()]).to.deep.equal([[], ['a']])
    })

    it('counts toward max.groups', async () => {
      fixture.groupsMax = 1
      await a.join()
      expect(codeOf(await commit('other'))).to.equal('GROUP_MAX_SIZE_REACHED')
      expect(await b.heartbeat({ groupId: 'other', subscribedTopicNames: ['t'] })).to.equal('GROUP_MAX_SIZE_REACHED')
      expect(codeOf(await fixture.groups.resetShareStates('other', [], NODE))).to.equal('GROUP_MAX_SIZE_REACHED')
      expect(await b.join()).to.equal('NONE')
    })
  })

  it('cannot be created at feature level 1', async () => {
    const old = await new CoordinatorFixture().start()
    expect(await new ShareTestMember(old, 'a').join()).to.equal('UNSUPPORTED_VERSION')
    expect(codeOf(await old.groups.resetShareStates('g', [], NODE))).to.equal('UNSUPPORTED_VERSION')
    expect(old.batches).to.deep.equal([])
    old.close()
  })
})
