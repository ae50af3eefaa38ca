// Tests a group member that loses its gRPC stream, rejoins, and commits offsets before the join response arrives.

import { expect } from 'chai'

import { StreamMember } from '../../broker/group/stream/stream-member.ts'
import { OPEN_ACCESS } from '../../src/access/authorizer.ts'
import { noop } from '../../src/base/async.ts'
import { ok } from '../../src/base/error-code.ts'
import { NODE } from '../../src/base/principal.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

describe('a commit right after a Join', () => {
  for (const count of [1, 1_500]) {
    it(`succeeds with a subscription to ${count} topics`, async () => {
      const fixture = await new CoordinatorFixture().start()
      const { groups, time } = fixture
      fixture.setTopic('t', 1)
      const topics = Array.from({ length: count }, (_, index) => (index === 0 ? 't' : `t${index}`))
      await time.result(new TestMember(fixture, 'm', { subscribedTopicNames: topics }).join())
      const held = { topic: 't', partition: 0 }
      const member = new StreamMember(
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
          stream: { send: () => true, end: noop },
          hasReconnected: () => false,
          caller: { principal: NODE, peer: 'h:1', signal: new AbortController().signal },
          join: {
            group: 'g',
            memberId: 'm',
            topics,
            partitions: [held],
            clientId: 'm',
            instanceId: '',
            rack: '',
            topicRegex: '',
            rebalanceTimeoutMs: 0
          }
        }
      )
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
