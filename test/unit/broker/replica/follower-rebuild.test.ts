// Tests the decision to rebuild a follower that may have missed tombstones, which the leader has purged.

import { expect } from 'chai'

import { chooseAction } from '../../../../broker/replica/replication/follower-rebuild.ts'
import type { FollowerStream, FollowRequest } from '../../../../broker/replica/replication/follower-stream.ts'
import type { StartVerdict } from '../../../../broker/replica/partition-leader.ts'
import type { Partition } from '../../../../broker/replica/partition.ts'

interface Situation extends Partial<FollowRequest> {
  readonly isr?: readonly number[]
  readonly corruptAt?: readonly number[]
  readonly verifiedOffset?: number
  readonly hasKept?: boolean
  readonly start?: StartVerdict
  readonly eligible?: readonly number[]
}

/** Follower 2 subscribes at offset 5 to a leader that has purged up to 10. Returns the effects and the decision. */
function subscribe({ corruptAt = [], hasKept = false, isr = [1, 3], verifiedOffset, ...more }: Situation): string {
  const events: string[] = []
  const partition = {
    image: { isr, eligible: more.eligible },
    isInSync: (id: number) => isr.includes(id),
    log: {
      compaction: { purgedOffset: 10 },
      corruptRanges: corruptAt.map((offset) => ({ from: { offset } })),
      epochs: { epochAt: () => 0 }
    },
    leader: {
      followers: new Map([[2, { verifiedOffset }]]),
      judgeStart: () => more.start ?? 'complete',
      hasKeptFor: () => hasKept,
      forgetProgress: () => events.push('reset'),
      setRebuildWait: (_: number, wait?: string) => wait !== undefined && events.push(wait)
    }
  } as unknown as Partition
  const follower = { replicaId: 2, verifier: { verify: () => events.push('verify') } } as unknown as FollowerStream
  const position = { fetchOffset: 5, ackOffset: 5, lastFetchedEpoch: 0, logStartOffset: 0, purgedOffset: 0 }
  const result = chooseAction(partition, follower, { subscription: 1, leaderEpoch: 0, ...position, ...more })
  return [...events, !result.ok ? 'retry' : result.value].join(' ')
}

describe('a follower of a log with purged tombstones', () => {
  const CASES: readonly (readonly [string, Situation, string])[] = [
    ['is rebuilt if it may have missed one', {}, 'reset rebuild'],
    ['resumes if it has all of them', { fetchOffset: 10 }, 'resume'],
    ['resumes if the leader has kept them for it', { hasKept: true }, 'resume'],
    ['resumes if its release cannot rebuild', { purgedOffset: undefined }, 'resume'],
    ['resumes once it has cleared its log', { lastFetchedEpoch: -1, purgedOffset: 10 }, 'resume'],
    ['is rebuilt without verification if it is empty', { lastFetchedEpoch: -1, isr: [1] }, 'reset rebuild'],
    ['keeps its log while it can be elected', { isr: [1, 2] }, 'isr retry'],
    ['keeps records that are corrupt on the leader', { corruptAt: [4] }, 'repair retry'],
    ['is rebuilt if it lacks the corrupt records too', { corruptAt: [5] }, 'reset rebuild'],
    ['waits until the only other copy is verified', { isr: [1], verifiedOffset: 4 }, 'verification verify retry'],
    ['is rebuilt from a verified copy', { isr: [1], verifiedOffset: 5 }, 'reset rebuild']
  ]
  for (const [title, situation, expected] of CASES) {
    it(title, () => {
      expect(subscribe(situation)).to.equal(expected)
    })
  }
})

describe('a follower whose log starts too late', () => {
  const CASES: readonly (readonly [string, Situation, string])[] = [
    ['re-creates its log', {}, 'reset recreate'],
    ['waits for the check', { start: 'unchecked' }, 'retry'],
    ['keeps its log while it is in the ISR', { isr: [1, 2] }, 'isr retry'],
    ['keeps its log while it is eligible', { eligible: [2] }, 'isr retry'],
    ['keeps records that are corrupt on the leader', { corruptAt: [4] }, 'repair retry'],
    ['waits until the only other copy is verified', { isr: [1] }, 'verification verify retry'],
    ['resumes if its release cannot re-create a log', { confirmedLogStart: undefined }, 'resume']
  ]
  for (const [title, situation, expected] of CASES) {
    it(title, () => {
      const late = { start: 'incomplete', fetchOffset: 10, logStartOffset: 3, confirmedLogStart: 0 } as const
      expect(subscribe({ ...late, ...situation })).to.equal(expected)
    })
  }
})
