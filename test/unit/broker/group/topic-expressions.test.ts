// Tests subscriptions by regular expression in consumer protocol groups.

import { expect } from 'chai'

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'
import { settleMembers, TestMember } from './consumer-test-member.ts'

describe('a subscription by regular expression', () => {
  let fixture: CoordinatorFixture
  beforeEach(async () => {
    fixture = await new CoordinatorFixture().start()
    for (const name of ['a-1', 'a-2', 'b-1']) fixture.setTopic(name, 2)
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  function subscribed(id: string, subscribedTopicRegex: string): TestMember {
    return new TestMember(fixture, id, { subscribedTopicNames: null, subscribedTopicRegex })
  }

  function topics({ owned }: TestMember): string[] {
    return owned.map(({ topicId }) => fixture.image.topics.get(topicId)!.name).sort()
  }

  it('matches whole names, and no internal topic', async () => {
    const a = subscribed('a', 'a-.')
    const all = subscribed('all', '.*')
    await a.join()
    expect(topics(a)).to.deep.equal(['a-1', 'a-2'])
    await all.join()
    await settleMembers([a, all])
    expect(topics(all)).to.deep.include('b-1').and.not.include('__consumer_offsets')
  })

  it('adds new matching topics, drops deleted ones, and ignores other topics', async () => {
    const a = subscribed('a', 'a-.*')
    await a.join()
    const { epoch } = a
    fixture.setTopic('b-2', 1)
    await fixture.time.settle()
    await a.heartbeat()
    expect(a.epoch).to.equal(epoch)
    fixture.setTopic('a-3', 1)
    fixture.deleteTopic('a-1')
    await fixture.time.settle()
    await settleMembers([a])
    expect(topics(a)).to.deep.equal(['a-2', 'a-3'])
  })

  it('keeps its topics after a failover, and adds topics that were created during it', async () => {
    const a = subscribed('a', 'a-.*')
    await a.join()
    const moved = fixture.failOver()
    fixture.setTopic('a-4', 1)
    await moved
    await fixture.time.settle()
    await a.heartbeat()
    expect(topics(a)).to.deep.equal(['a-1', 'a-2', 'a-4'])
  })

  it('can be changed, or replaced by a list of topic names', async () => {
    const a = subscribed('a', 'a-.*')
    await a.join()
    await a.send({ subscribedTopicRegex: 'b.*', topicPartitions: a.owned })
    await settleMembers([a])
    expect(topics(a)).to.deep.equal(['b-1'])
    await a.send({ subscribedTopicRegex: '', subscribedTopicNames: ['a-1'], topicPartitions: a.owned })
    await settleMembers([a])
    expect(topics(a)).to.deep.equal(['a-1'])
  })

  for (const [what, expression] of [
    ['a syntax error', 'a('],
    ['look-ahead', 'a(?=b)'],
    ['more characters than allowed', 'a'.repeat(1_001)],
    ['more steps than allowed', '(a{0,30}){30}'],
    ['deeply nested repetition', '((a{999}){999}){999}']
  ] as const) {
    it(`is rejected with ${what}, and creates no group`, async () => {
      const response = await subscribed('a', expression).join()
      expect(response.ok ? 0 : response.fault.code).to.equal(ErrorCode.INVALID_REGULAR_EXPRESSION)
      expect(fixture.groups.describe('g').ok).to.equal(false)
    })
  }

  it('is matched in slices, and fails when its coordinator stops', async () => {
    for (let index = 0; index < 200; index++) fixture.setTopic(`a${'a'.repeat(index)}`, 1)
    const slow = subscribed('a', '(a?){200}')
    let code = -1
    const joined = slow.join().then((response) => {
      code = response.ok ? 0 : response.fault.code
    })
    expect(code).to.equal(-1)
    const moved = fixture.failOver()
    await joined
    expect(code).to.equal(ErrorCode.NOT_COORDINATOR)
    await moved
    const again = slow.join()
    await fixture.time.settle()
    expect((await again).ok).to.equal(true)
    expect(slow.owned.length).to.equal(200)
  })
})
