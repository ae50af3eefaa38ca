// Tests the server-side assignors of the consumer protocol on fixed and random groups.

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import type { AssignorMember } from '../../../../broker/group/consumer/assignor.ts'
import { ASSIGNORS } from '../../../../broker/group/consumer/assignor-registry.ts'
import { countOf, intersection, type Partitions } from '../../../../broker/group/consumer/partition-sets.ts'

function member(id: string, topicIds: readonly string[], previous: Partitions = []): AssignorMember {
  return { id, instanceId: null, topicIds, previous }
}

type Assigned = ReadonlyMap<string, Partitions>

function assign(name: string, members: readonly AssignorMember[], sizes: Readonly<Record<string, number>>): Assigned {
  return ASSIGNORS.get(name)!(members, (topicId) => sizes[topicId]!)
}

function expectComplete(
  assigned: Assigned,
  members: readonly AssignorMember[],
  sizes: Readonly<Record<string, number>>
): void {
  const owners = [...assigned].flatMap(([id, partitions]) =>
    partitions.flatMap((one) =>
      one.partitions.map((partition) => ({ id, name: `${one.topicId}-${partition}`, topicId: one.topicId }))
    )
  )
  const read = new Set(members.flatMap(({ topicIds }) => topicIds))
  const expected = [...read].flatMap((id) => Array.from({ length: sizes[id]! }, (_, index) => `${id}-${index}`))
  expect(owners.map(({ name }) => name).sort()).to.deep.equal(expected.sort())
  for (const { id, topicId } of owners) expect(members.find((one) => one.id === id)!.topicIds).to.include(topicId)
}

describe('assignors', () => {
  it('range: assigns consecutive partitions, and the same ranges for equally sized topics', () => {
    const members = [member('b', ['t', 'u']), member('a', ['t', 'u']), member('c', ['t', 'u'])]
    const assigned = assign('range', members, { t: 7, u: 7 })
    for (const [id, partitions] of [
      ['a', [0, 1, 2]],
      ['b', [3, 4]],
      ['c', [5, 6]]
    ] as const) {
      expect(assigned.get(id)).to.deep.equal([
        { topicId: 't', partitions },
        { topicId: 'u', partitions }
      ])
    }
  })

  it('uniform: moves only as many partitions as a new member needs, from the most loaded members', () => {
    const before = [
      member('a', ['t'], [{ topicId: 't', partitions: [0, 1, 2, 3] }]),
      member('b', ['t'], [{ topicId: 't', partitions: [4, 5, 6, 7, 8] }]),
      member('c', ['t'])
    ]
    const assigned = assign('uniform', before, { t: 9 })
    expect([...assigned.values()].map(countOf)).to.deep.equal([3, 3, 3])
    expect(countOf(intersection(before[0]!.previous, assigned.get('a')!))).to.equal(3)
    expect(countOf(intersection(before[1]!.previous, assigned.get('b')!))).to.equal(3)
  })

  it('uniform: tolerates previous assignments with duplicate or deleted partitions', () => {
    const both = [{ topicId: 't', partitions: [0, 1, 9] }]
    const members = [member('a', ['t'], both), member('b', ['t'], both)]
    expectComplete(assign('uniform', members, { t: 2 }), members, { t: 2 })
  })

  for (const name of ASSIGNORS.keys()) {
    it(`${name}: assigns every subscribed partition to exactly one subscriber`, () => {
      for (let seed = 1; seed <= 50; seed++) {
        const random = seededRandom(seed)
        const sizes = { t: random.below(12), u: random.below(5), v: random.below(30), w: 1 }
        let members: AssignorMember[] = []
        for (let round = 0; round < 4; round++) {
          const count = 1 + random.below(9)
          members = Array.from({ length: count }, (_, index) =>
            member(
              `m${index}`,
              Object.keys(sizes).filter(() => random.below(3) > 0),
              members[index]?.previous
            )
          )
          const assigned = assign(name, members, sizes)
          expectComplete(assigned, members, sizes)
          members = members.map((one) => ({ ...one, previous: assigned.get(one.id)! }))
        }
      }
    })
  }

  it('uniform: with any subscriptions, no move could improve the balance, and a second run changes nothing', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = seededRandom(seed)
      const sizes = { t: random.below(40), u: random.below(9), v: random.below(60), w: 1, x: random.below(20) }
      let members: AssignorMember[] = []
      for (let round = 0; round < 4; round++) {
        members = Array.from({ length: 1 + random.below(12) }, (_, index) =>
          member(
            `m${index}`,
            Object.keys(sizes).filter(() => random.below(2) > 0),
            members[index]?.previous
          )
        )
        const assigned = assign('uniform', members, sizes)
        members = members.map((one) => ({ ...one, previous: assigned.get(one.id)! }))
        const improving = members.flatMap((from) =>
          members.filter(
            (to) =>
              countOf(from.previous) > countOf(to.previous) + 1 &&
              from.previous.some(({ topicId }) => to.topicIds.includes(topicId))
          )
        )
        expect(improving, `seed ${seed}`).to.deep.equal([])
        expect(assign('uniform', members, sizes)).to.deep.equal(assigned)
      }
    }
  })

  it('uniform: a new member gets some partitions of each topic', () => {
    const all = ['t', 'u'].map((topicId) => ({ topicId, partitions: [0, 1, 2, 3] }))
    const assigned = assign('uniform', [member('a', ['t', 'u'], all), member('b', ['t', 'u'])], { t: 4, u: 4 })
    expect(assigned.get('b')).to.have.deep.members(['t', 'u'].map((topicId) => ({ topicId, partitions: [2, 3] })))
  })

  it('uniform: balances equal subscriptions to within one partition, without unnecessary moves', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = seededRandom(seed)
      const sizes = { t: random.below(40), u: random.below(9) }
      let members: AssignorMember[] = []
      for (let round = 0; round < 4; round++) {
        const count = 1 + random.below(9)
        members = Array.from({ length: count }, (_, index) => member(`m${index}`, ['t', 'u'], members[index]?.previous))
        const assigned = assign('uniform', members, sizes)
        const counts = [...assigned.values()].map(countOf)
        expect(Math.max(...counts) - Math.min(...counts)).to.be.at.most(1)
        // A member that loses a partition must not end up with fewer than its even share.
        for (const { id, previous } of members) {
          const now = assigned.get(id)!
          const lost = countOf(previous) - countOf(intersection(previous, now))
          if (lost > 0) expect(countOf(now)).to.be.at.least(Math.floor((sizes.t + sizes.u) / count))
        }
        members = members.map((one) => ({ ...one, previous: assigned.get(one.id)! }))
        expect(assign('uniform', members, sizes)).to.deep.equal(assigned)
      }
    }
  })
})
