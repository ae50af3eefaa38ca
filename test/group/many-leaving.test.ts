// A LeaveGroup that names many members changes the group once, not once for each of them.

import { expect } from 'chai'

import { ErrorCode } from '../../src/base/error-code.ts'
import { ClassicTestMember, gather } from './classic-bench.ts'
import { TestMember } from './consumer-bench.ts'
import { CoordinatorBench } from './coordinator-bench.ts'

const byInstance = (groupInstanceId: string) => ({ memberId: '', groupInstanceId, reason: null })

describe('a LeaveGroup for many members', () => {
  for (const [count, idLength, writes] of [
    [50, 10, 1],
    [8, 10_000, 2]
  ] as const) {
    it(`removes ${count} members with ids of ${idLength} characters in ${writes} writes`, async () => {
      const bench = await new CoordinatorBench().start()
      bench.setTopic('t', 1)
      const names = Array.from({ length: count }, (_, index) => String(index))
      await bench.time.result(
        Promise.all(
          names.map((instanceId) => new TestMember(bench, instanceId.padEnd(idLength, '-'), { instanceId }).join())
        )
      )
      const before = bench.batches.length
      const left = bench.groups.leave('g', [...names, '0', 'unknown'].map(byInstance))
      expect(left.ok && left.value.map(({ fault }) => fault?.code ?? 0)).to.deep.equal([
        ...names.map(() => 0),
        0,
        ErrorCode.UNKNOWN_MEMBER_ID
      ])
      expect(bench.batches.length - before).to.equal(writes)
      await bench.failOver()
      expect(bench.groups.describe('g')).to.have.nested.property('value.groupState', 'Empty')
      bench.close()
    })
  }

  it('completes the rebalance of a classic group without any of them', async () => {
    const bench = await new CoordinatorBench().start()
    const members = ['a', 'b', 'c'].map((name) => new ClassicTestMember(bench, name, { groupInstanceId: name }))
    await gather(bench, members)
    const joins = members.slice(0, 2).map((member) => member.send())
    await bench.time.settle()
    bench.groups.leave('g', ['c', 'b'].map(byInstance))
    const [leader] = await bench.time.result(Promise.all(joins))
    expect(leader!.members.map(({ groupInstanceId }) => groupInstanceId)).to.deep.equal(['a'])
    bench.close()
  })
})
