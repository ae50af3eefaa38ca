// Tests the assignor of share groups with random sequences of joins and departures.

import { expect } from 'chai'

import { assignSimply } from '../../../../broker/group/share/simple-assignor.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'

describe('the simple assignor', () => {
  it('gives each partition to ceil(members / partitions) members, evenly, and changes nothing without a reason', () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = seededRandom(seed)
      const count = 1 + random.below(12)
      let assigned: number[][] = []
      for (let step = 0; step < 12; step++) {
        const staying = assigned.filter(() => random.below(4) > 0)
        const joining = Array.from({ length: 1 + random.below(8) }, () =>
          random.below(2) ? [random.below(count)] : []
        )
        assigned = assignSimply([...staying, ...joining], count)
        const readers = Array.from({ length: count }, (_, at) => assigned.filter((one) => one.includes(at)).length)
        const sizes = assigned.map(({ length }) => length)
        const sharing = Math.ceil(assigned.length / count)
        expect(new Set(readers), `seed ${seed}`).to.deep.equal(new Set([sharing]))
        expect(assigned.flat(), `seed ${seed}`).to.have.length(sharing * count)
        expect(Math.max(...sizes) - Math.min(...sizes), `seed ${seed}`).to.be.at.most(1)
        expect(assignSimply(assigned, count), `seed ${seed}`).to.deep.equal(assigned)
      }
    }
  })

  it('moves only the partitions that a new member needs, or that a departed member had', () => {
    const joined = assignSimply([[0, 2, 4], [1, 3, 5], []], 6)
    expect(joined).to.deep.equal([
      [0, 2],
      [1, 3],
      [4, 5]
    ])
    expect(assignSimply(joined.slice(1), 6)).to.deep.equal([
      [1, 3, 0],
      [4, 5, 2]
    ])
  })

  it('assigns nothing if there are no partitions', () => {
    expect(assignSimply([[], []], 0)).to.deep.equal([[], []])
  })
})
