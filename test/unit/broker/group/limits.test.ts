// Tests the limits that the group coordinator checks before it does expensive work.

import { expect } from 'chai'

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { compileTopicPattern } from '../../../../broker/wiring/topic-pattern.ts'
import { ClassicTestMember, formGroup } from './classic-test-member.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

describe('max.groups', () => {
  let fixture: CoordinatorFixture
  beforeEach(async () => {
    fixture = await new CoordinatorFixture().start()
    fixture.setTopic('t', 1)
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  const commit = async (groupId: string) => {
    const committed = await fixture.groups.commit({
      groupId,
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: [{ topic: 't', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }]
    })
    return committed.ok ? 'committed' : committed.fault.message
  }

  it('rejects the first member of a new group in both protocols, until a group is deleted', async () => {
    fixture.groupsMax = 1
    await commit('other')
    expect((await new ClassicTestMember(fixture, 'a').send()).fault?.code).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED)
    expect(await new TestMember(fixture, 'b').join()).to.have.nested.property(
      'fault.code',
      ErrorCode.GROUP_MAX_SIZE_REACHED
    )
    await fixture.groups.delete('other')
    await formGroup(fixture, [new ClassicTestMember(fixture, 'a'), new ClassicTestMember(fixture, 'b')])
    expect(fixture.groups.describe('g')).to.have.nested.property('value.members.length', 2)
  })

  it('loads and serves stored groups beyond the limit', async () => {
    for (const id of ['a', 'b', 'c']) await commit(id)
    fixture.groupsMax = 1
    await fixture.failOver()
    expect(fixture.groups.list()).to.have.nested.property('value.length', 3)
    expect(await commit('c')).to.equal('committed')
    expect(await commit('d')).to.equal('this broker already coordinates 3 groups (limit: max.groups=1)')
  })
})

describe('a committed offset', () => {
  it('is written once, with its last value, when a large request repeats its partition', async () => {
    const fixture = await new CoordinatorFixture().start()
    fixture.setTopic('t', 1)
    const committed = await fixture.groups.commit({
      groupId: 'g',
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: Array.from({ length: 10_001 }, (_, offset) => ({
        topic: 't',
        partition: 0,
        offset,
        leaderEpoch: -1,
        metadata: ''
      }))
    })
    expect(committed).to.have.nested.property('value.length', 10_001)
    expect(Buffer.concat(fixture.batches).length).to.be.below(1_000)
    const fetched = await fixture.groups.fetchOffsets({
      groupId: 'g',
      memberId: null,
      memberEpoch: -1,
      requireStable: false,
      partitions: null
    })
    expect(fetched).to.have.nested.property('value[0].offset', 10_000)
    fixture.close()
  })

  it('is stored with the longest retention time that a request can have', async () => {
    const fixture = await new CoordinatorFixture().start()
    fixture.setTopic('t', 1)
    await fixture.time.advance(1_000)
    const committed = await fixture.groups.commit({
      groupId: 'g',
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: Number.MAX_SAFE_INTEGER,
      offsets: [{ topic: 't', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }]
    })
    expect(committed.ok).to.equal(true)
    fixture.close()
  })
})

describe('a stored subscription', () => {
  it('is loaded even with more topics than a Kafka request may name', async () => {
    const fixture = await new CoordinatorFixture().start()
    const subscribedTopicNames = Array.from({ length: 200_001 }, (_, index) => index.toString(36))
    const member = new TestMember(fixture, 'a', { subscribedTopicNames })
    expect((await fixture.time.result(member.join())).ok).to.equal(true)
    await fixture.failOver()
    fixture.expectNoErrors()
    expect(fixture.groups.describe('g')).to.have.nested.property(
      'value.members[0].subscribedTopicNames.length',
      200_001
    )
    fixture.close()
  })
})

describe('the cost of a regular expression', () => {
  const reasonFor = (text: string) => {
    const compiled = compileTopicPattern(text)
    return compiled.ok ? 'accepted' : compiled.fault.message
  }

  it('is estimated before the expression is compiled', () => {
    for (const text of [
      '.{0,999}'.repeat(100),
      `(${'a'.repeat(900)}){1000}`,
      `(?:[)]${'a'.repeat(900)}\\)){1000,}`,
      `(\\Q)\\E${'a'.repeat(900)}){1000}`,
      `([[:alpha:])][])]${'a'.repeat(900)}){1000}`,
      `(${'a'.repeat(900)})(?i){1000}`,
      `(${'a'.repeat(900)})\\Q\\E{1000}`
    ])
      expect(reasonFor(text), text).to.match(/expands to \d+ characters, but the limit is 20000/)
    for (const text of [
      `(?i)${'[B-\u{1e942}]'.repeat(100)}`,
      `(?i)${'[B-\\x{1e942}]'.repeat(50)}`,
      '\\PL|'.repeat(200)
    ]) {
      expect(reasonFor(text)).to.match(/Unicode classes and ranges, but the limit is 16/)
    }
  })

  it('does not reject ordinary expressions', () => {
    for (const text of [
      '^orders\\.[a-z0-9_-]{1,249}$',
      '(?i)(eu|us)-\\d{4}(\\.\\pL+)*',
      'a{990}',
      '\\x{1000}\\x{1000}{900}',
      `[${'a{1000}'.repeat(50)}]`,
      `\\Q${'a{1000}'.repeat(50)}\\E`
    ])
      expect(reasonFor(text), text).to.equal('accepted')
  })
})
