// Tests that a LeaveGroup request with many members changes the group once instead of once per member.

import { expect } from 'chai'

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { ClassicTestMember, formGroup } from './classic-test-member.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

const byInstance = (groupInstanceId: string) => ({ memberId: '', groupInstanceId, reason: null })

describe('a LeaveGroup for many members', () => {
  for (const [count, idLength, writes] of [
    [50, 10, 1],
    [8, 10_000, 2]
  ] as const) {
    it(`removes ${count} members with ids of ${idLength} characters in ${writes} writes`, async () => {
      const fixture = await new CoordinatorFixture().start()
      fixture.setTopic('t', 1)
      const names = Array.from({ length: count }, (_, index) => String(index))
      await fixture.time.result(
        Promise.all(
          names.map((instanceId) => new TestMember(fixture, instanceId.padEnd(idLength, '-'), { instanceId }).join())
        )
      )
      const before = fixture.batches.length
      const left = fixture.groups.leave('g', [...names, '0', 'unknown'].map(byInstance))
      expect(left.ok && left.value.map(({ fault }) => fault?.code ?? 0)).to.deep.equal([
        ...names.map(() => 0),
        0,
        ErrorCode.UNKNOWN_MEMBER_ID
      ])
      expect(fixture.batches.length - before).to.equal(writes)
      await fixture.failOver()
      expect(fixture.groups.describe('g')).to.have.nested.property('value.groupState', 'Empty')
      fixture.close()
    })
  }

  it('completes the rebalance of a classic group without the removed members', async () => {
    const fixture = await new CoordinatorFixture().start()
    const members = ['a', 'b', 'c'].map((name) => new ClassicTestMember(fixture, name, { groupInstanceId: name }))
    await formGroup(fixture, members)
    const joins = members.slice(0, 2).map((member) => member.send())
    await fixture.time.settle()
    fixture.groups.leave('g', ['c', 'b'].map(byInstance))
    const [leader] = await fixture.time.result(Promise.all(joins))
    expect(leader!.members.map(({ groupInstanceId }) => groupInstanceId)).to.deep.equal(['a'])
    fixture.close()
  })
})
