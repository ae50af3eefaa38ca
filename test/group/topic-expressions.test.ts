// Subscriptions by regular expression.

import { expect } from 'chai'

import { ErrorCode } from '../../src/base/error-code.ts'
import { CoordinatorBench } from './coordinator-bench.ts'
import { settleMembers, TestMember } from './consumer-bench.ts'

describe('a subscription by regular expression', () => {
  let bench: CoordinatorBench
  beforeEach(async () => {
    bench = await new CoordinatorBench().start()
    for (const name of ['a-1', 'a-2', 'b-1']) bench.setTopic(name, 2)
  })
  afterEach(() => {
    bench.expectNoErrors()
    bench.close()
  })

  function subscribed(id: string, subscribedTopicRegex: string): TestMember {
    return new TestMember(bench, id, { subscribedTopicNames: null, subscribedTopicRegex })
  }

  function topics({ owned }: TestMember): string[] {
    return owned.map(({ topicId }) => bench.image.topics.get(topicId)!.name).sort()
  }

  it('matches whole names, and no internal topic', async () => {
    const [a, all] = [subscribed('a', 'a-.'), subscribed('all', '.*')]
    await a.join()
    expect(topics(a)).to.deep.equal(['a-1', 'a-2'])
    await all.join()
    await settleMembers([a, all])
    expect(topics(all)).to.deep.include('b-1').and.not.include('__consumer_offsets')
  })

  it('takes in new topics, lets go deleted ones, and ignores others', async () => {
    const a = subscribed('a', 'a-.*')
    await a.join()
    const { epoch } = a
    bench.setTopic('b-2', 1)
    await bench.time.settle()
    await a.heartbeat()
    expect(a.epoch).to.equal(epoch)
    bench.setTopic('a-3', 1)
    bench.deleteTopic('a-1')
    await bench.time.settle()
    await settleMembers([a])
    expect(topics(a)).to.deep.equal(['a-2', 'a-3'])
  })

  it('knows its topics after a change of coordinator, also those that came meanwhile', async () => {
    const a = subscribed('a', 'a-.*')
    await a.join()
    const moved = bench.failOver()
    bench.setTopic('a-4', 1)
    await moved
    await bench.time.settle()
    await a.heartbeat()
    expect(topics(a)).to.deep.equal(['a-1', 'a-2', 'a-4'])
  })

  it('can be changed, and given up for names', async () => {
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
    ['nested repeats without end', '((a{999}){999}){999}']
  ] as const) {
    it(`is refused with ${what}, and makes no group`, async () => {
      const answered = await subscribed('a', expression).join()
      expect(answered.ok ? 0 : answered.fault.code).to.equal(ErrorCode.INVALID_REGULAR_EXPRESSION)
      expect(bench.groups.describe('g').ok).to.equal(false)
    })
  }

  it('is matched in slices, and ends with its coordinator', async () => {
    for (let index = 0; index < 200; index++) bench.setTopic(`a${'a'.repeat(index)}`, 1)
    const slow = subscribed('a', '(a?){200}')
    let code = -1
    const joined = slow.join().then((answered) => {
      code = answered.ok ? 0 : answered.fault.code
    })
    expect(code).to.equal(-1)
    const moved = bench.failOver()
    await joined
    expect(code).to.equal(ErrorCode.NOT_COORDINATOR)
    await moved
    const again = slow.join()
    await bench.time.settle()
    expect((await again).ok).to.equal(true)
    expect(slow.owned.length).to.equal(200)
  })
})
