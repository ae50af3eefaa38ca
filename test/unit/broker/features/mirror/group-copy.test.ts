// Tests how a mirror copies the offsets of consumer groups and the positions of queues.

import { expect } from 'chai'

import { copyGroups } from '../../../../../broker/features/mirror/groups/group-copy-service.ts'
import { ErrorCode, valueOf } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { listGroups, offsetFetch } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { describeShareGroupOffsets } from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import type { CopyGroupsRequest } from '../../../../../src/lib/rpc/messages.ts'
import { SETTINGS, TestClient } from '../../group/coordinator-fixture.ts'
import { compactLog, positionsOf, ShareTestMember, StateCopy } from '../../group/share-test-member.ts'
import { GroupCopyFixture } from './group-copy-fixture.ts'

const { offsetsCheckIntervalMs: CHECK_MS, offsetsRetentionMs: RETENTION_MS } = SETTINGS
const QUEUE = { isQueue: true }

describe("the copying of a mirror's groups", () => {
  let fixture: GroupCopyFixture
  beforeEach(async () => {
    fixture = await new GroupCopyFixture().start()
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  const commit = async (topic: string, offset: number) => {
    const sender = { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null }
    const offsets = [{ topic, partition: 0, offset, leaderEpoch: -1, metadata: '' }]
    valueOf(await fixture.groups.commit({ ...sender, retentionTimeMs: -1, offsets }))
  }
  const reload = () => {
    compactLog(fixture)
    return fixture.failOver()
  }

  describe('offsets', () => {
    it("are stored without the source's leader epoch, for selected groups and mirrored topics only", async () => {
      fixture.atSource.set('excluded-1', { offsets: { t: 1 } })
      expect(await fixture.copy({ t: 10, local: 5 })).to.deep.include({ group: 'g', state: 'copied', topics: ['t'] })
      expect(await fixture.fetch()).to.deep.equal([
        { topic: 't', partition: 0, offset: 10, leaderEpoch: -1, metadata: 'note' }
      ])
      expect(await fixture.offsets('excluded-1')).to.deep.equal({})
    })

    it('are written only when they change, and follow a rewind after a failover', async () => {
      await fixture.copy({ t: 10 })
      await reload()
      await fixture.round()
      expect(fixture.batches).to.have.length(1)
      await fixture.copy({ t: 3 })
      expect(await fixture.offsets()).to.deep.equal({ t: 3 })
    })

    it("are lowered to the end of the copy, and count as copied once that is the source's end", async () => {
      expect(await fixture.copy({ t: 999 })).to.include({ state: 'behind' })
      expect((await fixture.fetch())[0]).to.include({ offset: 100, metadata: '' })
      fixture.copyEnd = fixture.sourceEnd
      expect(await fixture.copy({ t: 999 })).to.include({ state: 'copied' })
      expect(await fixture.offsets()).to.deep.equal({ t: 200 })
    })

    it('are held back during a transaction, and for a re-created topic', async () => {
      await fixture.copy({ t: 10 })
      const unstable = await fixture.copy({ t: -1 }, { partitionError: ErrorCode.UNSTABLE_OFFSET_COMMIT })
      expect(unstable).to.include({ state: 'behind', reason: 'the offset of t-0 is in an open transaction' })
      expect(fixture.kafka.requestsOf(offsetFetch)[0]).to.include({ requireStable: true })
      fixture.kafka.topics.set('t', { topicId: 'b'.repeat(32), leaders: [1, 1] })
      expect(await fixture.copy({ t: 50 })).to.include({ state: 'failed' })
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })
    })

    it('are not overwritten after a commit here, until the group is deleted', async () => {
      await fixture.copy({ t: 10, u: 10 })
      await commit('t', 10)
      await reload()
      expect((await fixture.copy({ t: 20, u: 20 })).reason).to.include('for topic t')
      expect(await fixture.offsets()).to.deep.equal({ t: 10, u: 20 })
      expect(await fixture.copy({ t: 20 })).to.include({ state: 'moved' })
      await fixture.groups.delete('g')
      await fixture.round()
      expect(await fixture.offsets()).to.deep.equal({ t: 20 })
    })

    it('are not overwritten while a member subscribes to the topic', async () => {
      await fixture.copy({ t: 10, u: 10 })
      const unset = { instanceId: null, rackId: null, subscribedTopicRegex: null, serverAssignor: null }
      const member = { groupId: 'g', memberId: 'a', memberEpoch: 0, rebalanceTimeoutMs: 9_000, topicPartitions: [] }
      valueOf(
        await fixture.groups.consumerHeartbeat({ ...unset, ...member, subscribedTopicNames: ['t'] }, new TestClient())
      )
      await fixture.copy({ t: 20, u: 20 })
      expect(await fixture.offsets()).to.deep.equal({ t: 10, u: 20 })
    })

    it('are rejected from an earlier round, manager or coordinator epoch, and after the promotion', async () => {
      await fixture.copy({ t: 10 })
      const old = fixture.sent[0]!
      await fixture.copy({ t: 20 })
      const resend = (change: Partial<CopyGroupsRequest>) => copyGroups(fixture.groups, { ...old, ...change })
      const later = { startedMs: old.startedMs + 1e6 }
      await resend({})
      await resend({ ...later, metadataOffset: old.metadataOffset - 1 })
      await resend({ ...later, managerEpoch: 0 })
      await resend({ ...later, groups: [{ ...old.groups[0]!, coordinatorEpoch: 0 }] })
      fixture.setState('t', 'promoted')
      await resend(later)
      expect(await fixture.offsets()).to.deep.equal({ t: 20 })
    })

    it('are withheld from a consumer after a forced promotion while the log start is unknown', async () => {
      await fixture.copy({ t: 10 })
      const topicId = fixture.topicId('t')
      const { mirror } = fixture.image.topics.get(topicId)!
      fixture.apply([{ kind: 'topicMirror', topicId, ...mirror!, state: 'promoted', wasForced: true }])
      const request = { groupId: 'g', memberId: null, memberEpoch: -1, partitions: [{ topic: 't', partition: 0 }] }
      expect(await fixture.groups.fetchOffsets(request)).to.nested.include({
        'fault.code': ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
      })
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })
      await commit('t', 11)
      expect(await fixture.groups.fetchOffsets(request)).to.include({ ok: true })
    })

    it('outlast a long outage of the source, and get a full retention period after the promotion', async () => {
      await fixture.copy({ t: 10 })
      await fixture.time.advance(2 * RETENTION_MS)
      fixture.setState('t', 'promoted')
      await fixture.time.advance(RETENTION_MS - CHECK_MS)
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })
      await fixture.time.advance(3 * CHECK_MS)
      expect(await fixture.offsets()).to.deep.equal({})
    })

    it('that the source has deleted expire although the coordinator restarts often', async () => {
      fixture.apply([{ kind: 'featureLevel', level: 5 }])
      await fixture.copy({ t: 10, u: 10 })
      for (let step = 1; step <= 5; step++) {
        expect(await fixture.offsets()).to.deep.equal({ t: 10, u: 10 })
        await fixture.time.advance(RETENTION_MS / 4 - CHECK_MS)
        await reload()
        await fixture.copy({ t: 10 })
        await fixture.time.advance(CHECK_MS)
      }
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })
    })

    it('that were committed here expire although the coordinator restarts often, unless the source has them', async () => {
      for (const topic of ['t', 'u']) await commit(topic, 10)
      for (let step = 1; step <= 5; step++) {
        expect(await fixture.offsets()).to.deep.equal({ t: 10, u: 10 })
        await fixture.time.advance(RETENTION_MS / 4 - CHECK_MS)
        await reload()
        for (let round = 0; round < 2; round++) {
          await fixture.time.advance(1)
          await fixture.copy({ t: 3 })
        }
        await fixture.time.advance(CHECK_MS)
      }
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })

      // The previous coordinator has received the group in this round.
      await reload()
      fixture.groups.completeCopyRound(fixture.sent.at(-1)!)
      await fixture.time.advance(CHECK_MS)
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })
    })

    it('expire while mirrored only if the source is known not to have them', async () => {
      await fixture.copy({ t: 10, u: 10 })
      await fixture.time.advance(2 * RETENTION_MS)
      await fixture.copy({}, { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED })
      await fixture.time.advance(CHECK_MS)
      expect(await fixture.offsets()).to.deep.equal({ t: 10, u: 10 })
      await fixture.copy({ t: 10 })
      await fixture.time.advance(CHECK_MS)
      expect(await fixture.offsets()).to.deep.equal({ t: 10 })
    })
  })

  describe('the report', () => {
    for (const [release, listVersion, fetchVersion] of [
      ['2.1', 2, 5],
      ['4', 5, 9]
    ] as const) {
      it(`covers many groups of Kafka ${release}, and says which have members`, async () => {
        fixture.kafka.limit(listGroups, listVersion)
        fixture.kafka.limit(offsetFetch, fetchVersion)
        for (let at = 0; at < 150; at++)
          fixture.atSource.set(`g${at}`, { offsets: { t: at % 100 }, state: at === 120 ? 'Stable' : 'Empty' })
        const { groups } = await fixture.round()
        expect(groups.filter(({ state }) => state === 'copied')).to.have.length(150)
        expect(groups.filter(({ isActive }) => isActive).map(({ group }) => group)).to.deep.equal(['g120'])
        expect(await fixture.offsets('g149')).to.deep.equal({ t: 49 })
      })
    }

    it('counts a group without members as active while it keeps committing', async () => {
      const isActiveAfter = async (delayMs: number, t: number) => {
        await fixture.time.advance(delayMs)
        return (await fixture.copy({ t })).isActive
      }
      expect(await isActiveAfter(0, 1)).to.equal(false)
      expect(await isActiveAfter(1_000, 2)).to.equal(true)
      expect(await isActiveAfter(1_000, 2)).to.equal(false)
      expect(await isActiveAfter(4_000, 3)).to.equal(true)
      expect(await isActiveAfter(5_000, 3)).to.equal(true)
      expect(await isActiveAfter(3_000, 3)).to.equal(false)
    })

    it('warns of a group with the Streams rebalance protocol, whose offsets are copied', async () => {
      expect((await fixture.copy({ t: 4 }, { type: 'streams' })).reason).to.include('group.protocol=classic')
      expect(await fixture.offsets()).to.deep.equal({ t: 4 })
    })

    it('keeps a group that is no longer listed, until its coordinator has no offsets', async () => {
      await fixture.copy({ t: 10 })
      expect(await fixture.copy({ t: 20 }, { isUnlisted: true })).to.include({ state: 'copied', isActive: true })
      fixture.atSource.clear()
      expect(await fixture.round()).to.deep.equal({ groups: [], fault: undefined })
    })

    it('is incomplete while a coordinator or the whole source is offline', async () => {
      await fixture.copy({ t: 10 })
      fixture.kafka.topics.set('__consumer_offsets', { leaders: [1, -1] })
      expect((await fixture.round()).fault?.message).to.include('offline')
      fixture.kafka.down.add(1)
      const { fault, groups } = await fixture.round()
      expect([fault?.code, groups[0]!.state]).to.deep.equal([ErrorCode.NETWORK_EXCEPTION, 'failed'])
    })

    it('names a limit, a failed write and a clash with another kind of group', async () => {
      fixture.groupsMax = 0
      expect((await fixture.copy({ t: 10 })).reason).to.include('max.groups')
      fixture.groupsMax = Infinity
      fixture.rejectsWrites = true
      expect(await fixture.copy({ t: 10 })).to.include({ state: 'failed' })
      fixture.rejectsWrites = false
      await commit('local', 1)
      expect((await fixture.copy({ t: 10 }, QUEUE)).reason).to.include('is a consumer group')
    })
  })

  describe('a queue', () => {
    it('follows the source even if a leader has opened its state, and warns of repeated jobs', async () => {
      await fixture.copy({ t: 10 }, QUEUE)
      const leader = new StateCopy(fixture, 1)
      expect([await leader.open(), await leader.write(1, 10)]).to.deep.equal([10, 'NONE'])
      expect((await fixture.copy({ t: 20 }, { ...QUEUE, lag: 1 })).reason).to.include('79 finished jobs')
      expect(await leader.write(2, 10)).to.equal('FENCED_STATE_EPOCH')
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 20 })
    })

    it("skips Kafka's outdated start offset only if the lag is still 0 after the copy's end was read", async () => {
      const lags = [0, 1]
      fixture.kafka.on(describeShareGroupOffsets, () => {
        const partitions = [
          { partitionIndex: 0, startOffset: 10, leaderEpoch: 0, lag: lags.shift() ?? 0, errorCode: 0 }
        ]
        return {
          groups: [
            { groupId: 'g', errorCode: 0, topics: [{ topicName: 't', topicId: fixture.topicId('t'), partitions }] }
          ]
        }
      })
      await fixture.copy({}, QUEUE)
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 10 })
      expect(await fixture.copy({}, QUEUE)).to.include({ state: 'copied', reason: '' })
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 100 })
    })

    it('is left alone once it has been consumed or reset here', async () => {
      await fixture.copy({ t: 10, u: 10 }, QUEUE)
      const member = new ShareTestMember(fixture, 'a')
      const leader = new StateCopy(fixture, 1)
      await member.join()
      await leader.open()
      await leader.write(1, 15)
      await member.leave()
      await fixture.groups.resetShareStates('g', [{ topic: 'u', partition: 0, offset: 2 }], NODE)
      await reload()
      expect(await fixture.copy({ t: 20, u: 20 }, QUEUE)).to.include({ state: 'moved' })
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 15, 'u-0': 2 })
    })

    it('has failed if its settings cannot be read', async () => {
      fixture.settingsError = ErrorCode.GROUP_AUTHORIZATION_FAILED
      expect(await fixture.copy({ t: 10 }, QUEUE)).to.include({ state: 'failed' })
    })
  })
})
