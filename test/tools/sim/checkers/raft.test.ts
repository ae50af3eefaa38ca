// Tests both Raft checkers: `RaftSafety` of the cluster simulator and `RaftOracle` of the Raft simulator. They must
// report each violation, and nothing for 1,000 valid histories.

import { expect } from 'chai'

import { plainMessage, type LogEntry } from '../../../../controller/raft/types.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import { dataOf } from '../../raft-sim/raft-oracle.ts'
import { ModelRaft, type ModelVoter } from './model-raft.ts'

interface RaftFixture {
  readonly raft: ModelRaft
  readonly voters: readonly [ModelVoter, ModelVoter, ModelVoter]
}

/** Returns a cluster led by voter 1 in term 1. Two entries are committed, and only the leader has the third. */
function settled(): RaftFixture {
  const raft = new ModelRaft()
  const [one, two, three] = raft.controllers as RaftFixture['voters']
  raft.campaign(one, [two, three])
  raft.append(one)
  for (const turn of [1, 2]) {
    for (const follower of [two, three]) raft.replicate(one, follower, turn)
    raft.commit(one)
  }
  for (const follower of [two, three]) raft.replicate(one, follower, 0)
  for (const voter of raft.controllers) raft.apply(voter)
  raft.append(one)
  expect(raft.controllers.map(({ status, last }) => `${status.applied} of ${last.index}`)).to.deep.equal([
    '2 of 3',
    '2 of 2',
    '2 of 2'
  ])
  expect(raft.violations).to.deep.equal([])
  return { raft, voters: [one, two, three] }
}

const entry = (index: number, term: number): LogEntry => ({ index, term, data: dataOf(1_000 + index, 3) })

/**
 * Each case has a function that violates an invariant, followed by the expected messages of the cluster checker and of
 * the oracle. A message is undefined if that checker does not cover the invariant.
 */
const GOLDEN: Readonly<
  Record<string, readonly [(fixture: RaftFixture) => void, RegExp | undefined, RegExp | undefined]>
> = {
  'two leaders in a term': [
    ({ voters: [, two] }) => {
      two.status = { ...two.status, role: 'leader' }
    },
    /c1 and c2 are both leader in term 1/,
    /R1: nodes 1 and 2 are both leader in term 1/
  ],
  'a leader without a majority': [
    ({ raft, voters: [, two] }) => {
      raft.follow(two, 2, 2)
      two.status = { ...two.status, role: 'leader' }
    },
    undefined,
    /R1: node 2 became leader in term 2 with votes only from 2/
  ],
  'two votes in one term': [
    ({ raft, voters: [, , three] }) => {
      raft.follow(three, 2, 2)
      raft.send(three, plainMessage('vote-reply', 3, 2, 2))
      raft.save(three, { hardState: { term: 2, vote: 1, commit: 0 } })
      raft.send(three, plainMessage('vote-reply', 3, 1, 2))
    },
    undefined,
    /R9: node 3 voted for 2 and 1 in term 2/
  ],
  'a vote that is not on disk': [
    ({ raft, voters: [, , three] }) => {
      raft.send(three, plainMessage('vote-reply', 3, 2, 2))
    },
    /c3 voted for 2 in term 2, but its durable vote is for 1 in term 1/,
    /R2: 3→2 vote-reply .* with term 1 on disk/
  ],
  'a heartbeat in a term that is not on disk': [
    ({ raft, voters: [one] }) => {
      raft.send(one, plainMessage('heartbeat', 1, 2, 2))
    },
    /c1 sent heartbeat in term 2, but its durable term is 1/,
    /R2: 1→2 heartbeat .* with term 1 on disk/
  ],
  'a rejection in a term that is not on disk': [
    ({ raft, voters: [, two] }) => {
      raft.send(two, plainMessage('pre-vote-reply', 2, 3, 2, { reject: true }))
    },
    /c2 sent pre-vote-reply in term 2, but its durable term is 1/,
    /R2: 2→3 pre-vote-reply .* with term 1 on disk/
  ],
  'an acknowledgment of an entry that is not on disk': [
    ({ raft, voters: [one, two] }) => {
      two.store([one.log[2]!])
      raft.send(two, plainMessage('append-reply', 2, 1, 1, { index: 3 }))
    },
    /c2 acknowledged entry 3, but its last durable entry is 2/,
    /R2: 2→1 append-reply .* entries up to 2/
  ],
  'a commit without a majority': [
    ({ voters: [one] }) => {
      one.status = { ...one.status, commit: 3 }
    },
    /c1 committed entry 3, which is durable only on c1/,
    /R2, R8: node 1 committed index 3 in term 1, but it is on only 1 voters/
  ],
  'a commit index that decreases': [
    ({ voters: [one] }) => {
      one.status = { ...one.status, commit: 1 }
    },
    /the commit index of c1 decreased from 2 to 1/,
    /R7: node 1 regressed from commit 2/
  ],
  'a term that decreases': [
    ({ voters: [one] }) => {
      one.status = { ...one.status, term: 0 }
    },
    /the term of c1 decreased from 1 to 0/,
    /R9: node 1 is in term 0, below its persisted term 1/
  ],
  'different committed entries': [
    ({ voters: [, , three] }) => {
      three.startCount++
      three.store([entry(1, 1), entry(2, 1)])
    },
    /c3 has entry [12] \(term 1, .*, but c1 committed/,
    undefined
  ],
  'a commit that counts a learner': [
    ({ raft, voters: [one, two] }) => {
      const members = one.membership.members.map((member) => ({ ...member, voter: member.id !== 2 }))
      one.membership = { ...one.membership, members }
      raft.check(one)
      raft.replicate(one, two, 1)
      raft.commit(one)
    },
    /c1 committed entry 3, which is durable only on c1, c2/,
    undefined
  ],
  'an overwritten committed entry': [
    ({ raft, voters: [, two] }) => {
      raft.save(two, { entries: [entry(2, 2)] })
    },
    undefined,
    /R5: node 2 overwrites 2\/1, which is committed/
  ],
  'different entries with the same index and term': [
    ({ raft, voters: [, two] }) => {
      raft.save(two, { entries: [entry(3, 1)] })
    },
    undefined,
    /R3: entry 3\/1 of node 2/
  ],
  'a leader that overwrites its own log': [
    ({ raft, voters: [one] }) => {
      raft.save(one, { entries: [entry(3, 1)] })
    },
    undefined,
    /R6: leader 1 overwrites its own log at index 3 \(last index 3\)/
  ],
  'a leader that lacks a committed entry': [
    ({ raft, voters: [one, two, three] }) => {
      raft.follow(two, 2, 2)
      for (const voter of [one, three]) {
        raft.follow(voter, 2, 2)
        raft.send(voter, plainMessage('vote-reply', voter.id, 2, 2))
      }
      two.persisted.terms.pop()
      two.status = { ...two.status, role: 'leader' }
    },
    undefined,
    /R4: leader 2 of term 2 lacks the committed entry 2\/1/
  ],
  'an entry applied twice': [
    ({ raft, voters: [one] }) => {
      raft.oracle.applied(1, one.machine, one.log[1]!)
    },
    undefined,
    /R7: node 1 applies 2 after 2/
  ],
  'a store that lost its vote': [
    ({ raft, voters: [, two] }) => {
      two.hardState = { ...two.hardState, vote: 0 }
      raft.restart(two)
    },
    undefined,
    /R2: node 2 restarted with term 1, vote 0, last 2\/1, but had persisted term 1, vote 1/
  ],
  'a store that lost an entry': [
    ({ raft, voters: [, two] }) => {
      two.log.pop()
      raft.restart(two)
    },
    undefined,
    /R2: node 2 restarted with term 1, vote 1, last 1\/1/
  ],
  'a message after a failed write': [
    ({ raft, voters: [, two] }) => {
      two.failed = true
      raft.send(two, plainMessage('append-reply', 2, 1, 1, { index: 2 }))
    },
    undefined,
    /R13/
  ],
  'an acknowledgment from a non-voting store': [
    ({ raft, voters: [, two] }) => {
      two.persisted.voterState = { ...two.persisted.voterState, canVote: false }
      raft.send(two, plainMessage('append-reply', 2, 1, 1, { index: 2 }))
    },
    undefined,
    /R14/
  ],
  'a snapshot of uncommitted entries': [
    ({ raft, voters: [, two] }) => {
      raft.save(two, { snapshot: { index: 3, term: 1, data: new Uint8Array(0) } })
    },
    undefined,
    /R10: node 2 has snapshot 3\/1/
  ],
  'a stale read': [
    ({ raft }) => {
      raft.oracle.read(1, 3, { index: 2, hash: 0 })
    },
    undefined,
    /R12/
  ],
  'different images at one offset': [
    ({ raft, voters: [one, two] }) => {
      raft.images.check(one, one.image, true)
      raft.images.check(two, { ...two.image, nextProducerId: 7 }, true)
    },
    /the metadata image of c2 at offset 2 differs from other nodes/,
    undefined
  ],
  'a metadata offset that decreases': [
    ({ raft, voters: [one] }) => {
      raft.images.check(one, { ...one.image, offset: 1 })
    },
    /the metadata offset of c1 decreased from 2 to 1/,
    undefined
  ]
}

describe('Raft checkers', () => {
  for (const [name, [breakRule, ofCluster, ofCore]] of Object.entries(GOLDEN)) {
    it(`reports ${name}`, () => {
      const fixture = settled()
      let thrown = ''
      try {
        breakRule(fixture)
        for (const voter of fixture.voters) fixture.raft.safety.check(voter)
        for (const voter of fixture.voters) fixture.raft.oracle.check(voter)
      } catch (error) {
        thrown = (error as Error).message
      }
      if (ofCluster !== undefined) {
        expect(fixture.raft.violations[0])
          .to.match(/^(raft-safety|images): /)
          .and.to.match(ofCluster)
      }
      if (ofCore !== undefined) expect(thrown).to.match(ofCore)
    })
  }

  // In swarm seed 494285, a follower with a full disk received the entry that made it the sole voter, elected itself in
  // memory, and was killed. It then voted for the previous leader in the same term.
  describe('a second leader in a term that the first leader entered before persisting it', () => {
    const TWO_LEADERS = ['raft-safety: c2 and c1 are both leader in term 2']

    function violationsAfter(between: (raft: ModelRaft, first: ModelVoter) => void, voterIds = [2]) {
      const { raft, voters } = settled()
      const [one, two] = voters
      const members = two.membership.members.map((member) => ({ ...member, voter: voterIds.includes(member.id) }))
      two.membership = { ...two.membership, members }
      two.status = { ...two.status, term: 2, role: 'leader' }
      raft.safety.check(two)
      between(raft, two)
      one.status = { ...one.status, term: 2 }
      raft.safety.check(one)
      return raft.violations
    }

    it('is accepted if the first was the sole voter and lost the term in a crash', () => {
      expect(violationsAfter((raft, first) => raft.restart(first))).to.deep.equal([])
    })

    it('is reported if the first was not the sole voter', () => {
      expect(violationsAfter((raft, first) => raft.restart(first), [1, 2])).to.deep.equal(TWO_LEADERS)
    })

    it('is reported if only another node restarted', () => {
      const violations = violationsAfter((raft, first) => {
        raft.restart(raft.controllers[2]!)
        raft.safety.check(first)
      })
      expect(violations).to.deep.equal(TWO_LEADERS)
    })

    it('is reported if the first persisted the term before the crash', () => {
      const violations = violationsAfter((raft, first) => {
        raft.save(first, { hardState: { term: 2, vote: 2, commit: 2 } })
        raft.restart(first)
      })
      expect(violations).to.deep.equal(TWO_LEADERS)
    })

    it('is accepted if the first only requested a pre-vote for the term before the crash', () => {
      const violations = violationsAfter((raft, first) => {
        raft.send(first, plainMessage('pre-vote', 2, 3, 2))
        raft.restart(first)
      })
      expect(violations).to.deep.equal([])
    })
  })

  it('reports nothing for 1,000 random valid histories', () => {
    const reached = { elections: 0, commits: 0, overwritten: 0, restarts: 0 }
    for (let seed = 0; seed < 1_000; seed++) {
      const raft = new ModelRaft()
      makeRandomMoves(raft, seededRandom(seed), reached)
      expect(raft.violations, `seed ${seed}`).to.deep.equal([])
    }
    for (const [what, times] of Object.entries(reached)) expect(times, what).to.be.above(500)
  })
})

/** Runs 300 random steps. A deposed leader keeps acting as leader until it sees a newer term. */
function makeRandomMoves(raft: ModelRaft, random: Random, reached: Record<string, number>): void {
  const note = (what: string) => {
    reached[what]!++
  }
  const { controllers } = raft
  const work: readonly ((voter: ModelVoter) => void)[] = [
    (voter) => {
      if (voter.status.role === 'leader') raft.append(voter)
    },
    (voter) => {
      const follower = controllers[random.below(3)]!
      if (voter.status.role !== 'leader' || follower === voter) return
      const before = new Set(follower.log)
      raft.replicate(voter, follower, random.below(4))
      if ([...before].some((old) => !follower.log.includes(old))) note('overwritten')
    },
    (voter) => {
      if (voter.status.role === 'leader' && raft.commit(voter)) note('commits')
    },
    (voter) => {
      raft.apply(voter)
    }
  ]
  const faults: readonly ((voter: ModelVoter) => void)[] = [
    (voter) => {
      const others = controllers.filter((other) => other !== voter && random.below(3) > 0)
      if (raft.campaign(voter, others)) note('elections')
    },
    (voter) => {
      raft.restart(voter)
      note('restarts')
    }
  ]
  for (let turn = 0; turn < 300; turn++) {
    const moves = random.below(20) === 0 ? faults : work
    moves[random.below(moves.length)]!(controllers[random.below(3)]!)
  }
}
