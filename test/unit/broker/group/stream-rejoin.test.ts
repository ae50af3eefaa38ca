// Tests the rejoin of a gRPC group member, and offset commits that overlap with its rejoin or its leave.

import { expect } from 'chai'

import { StreamMember } from '../../../../broker/group/stream/stream-member.ts'
import type { MemberUpdate } from '../../../../broker/group/stream/stream-messages.ts'
import { OPEN_ACCESS } from '../../../../src/lib/access/authorizer.ts'
import { deferred, noop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, ok } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

type Join = ConstructorParameters<typeof StreamMember>[1]['join']

function streamMember(
  fixture: CoordinatorFixture,
  join: Partial<Join>,
  onSend: (update: MemberUpdate) => void = noop
): StreamMember {
  const { groups, time } = fixture
  return new StreamMember(
    {
      brokerId: 1,
      clock: time,
      timers: time,
      groups,
      access: OPEN_ACCESS,
      image: () => fixture.image,
      coordinatorOf: () => Promise.resolve(ok(1))
    },
    {
      memberId: 'm',
      stream: {
        send: (update) => {
          onSend(update)
          return true
        },
        end: noop
      },
      hasReconnected: () => false,
      caller: { principal: NODE, peer: 'h:1', signal: new AbortController().signal },
      join: {
        group: 'g',
        memberId: 'm',
        topics: ['t'],
        partitions: [],
        clientId: 'm',
        instanceId: '',
        rack: '',
        topicRegex: '',
        rebalanceTimeoutMs: 0,
        ...join
      }
    }
  )
}

describe('a commit right after a Join', () => {
  for (const count of [1, 1_500]) {
    it(`succeeds with a subscription to ${count} topics`, async () => {
      const fixture = await new CoordinatorFixture().start()
      const { time } = fixture
      fixture.setTopic('t', 1)
      const topics = Array.from({ length: count }, (_, index) => (index === 0 ? 't' : `t${index}`))
      await time.result(new TestMember(fixture, 'm', { subscribedTopicNames: topics }).join())
      const held = { topic: 't', partition: 0 }
      const member = streamMember(fixture, { topics, partitions: [held] })
      const ended = member.run()
      const offsets = [{ ...held, offset: 5, leaderEpoch: -1, metadata: '' }]
      const committed = await time.result(member.commit({ offsets, transaction: undefined, sequence: undefined }, NODE))
      expect(committed.ok && committed.value.map(({ fault }) => fault)).to.deep.equal([undefined])
      member.leave()
      await time.result(ended)
      fixture.close()
    })
  }
})

describe('a commit that a leave has overtaken', () => {
  // Found by the swarm. A transaction committed the offsets of a partition that the next owner had already read again.
  for (const [kind, instanceId] of Object.entries({ static: 'i', dynamic: '' })) {
    it(`is rejected for a ${kind} member`, async () => {
      const fixture = await new CoordinatorFixture().start()
      const { time } = fixture
      fixture.setTopic('t', 1)
      const assigned = deferred<void>()
      const member = streamMember(fixture, { instanceId }, () => assigned.resolve())
      const ended = member.run()
      await time.result(assigned.promise)
      const offsets = [{ topic: 't', partition: 0, offset: 5, leaderEpoch: -1, metadata: '' }]
      const commit = () => time.result(member.commit({ offsets, transaction: undefined, sequence: undefined }, NODE))
      expect(await commit()).to.deep.equal(ok([{ topic: 't', partition: 0, fault: undefined }]))
      member.leave()
      await time.result(ended)
      expect((await commit()).ok).to.equal(false)
      fixture.close()
    })
  }
})

describe('a removed member whose consumer group no longer exists', () => {
  it('is told to rejoin', async () => {
    const fixture = await new CoordinatorFixture().start()
    const { groups, time } = fixture
    fixture.setTopic('t', 1)
    const updates: MemberUpdate[] = []
    const assigned = deferred<void>()
    const member = streamMember(fixture, {}, (update) => {
      updates.push(update)
      assigned.resolve()
    })
    const ended = member.run()
    await time.result(assigned.promise)
    await time.result(Promise.all([new TestMember(fixture, 'm').leave(), groups.delete('g', NODE), ended]))
    expect(updates.at(-1)!.fault?.code).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
    fixture.close()
  })
})

describe('a rejoin with partitions', () => {
  for (const field of ['topic', 'topicId']) {
    it(`is rejected if a ${field} is too long`, async () => {
      const fixture = await new CoordinatorFixture().start()
      const first = deferred<MemberUpdate>()
      const partitions = [{ topic: 't', partition: 0, [field]: 'x'.repeat(250) }]
      const ended = streamMember(fixture, { partitions }, (update) => first.resolve(update)).run()
      const { fault } = await fixture.time.result(first.promise)
      expect(fault?.message).to.equal('a topic name or id has 250 characters, the limit is 249')
      await fixture.time.result(ended)
      fixture.close()
    })
  }
})
