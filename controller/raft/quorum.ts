// Majority calculations for a set of voters.

import { assert } from '../../src/lib/base/assert.ts'

export type VoteResult = 'won' | 'lost' | 'pending'

/** Returns the smallest number that is more than half of `voters`. */
export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/**
 * Takes one number per voter, such as its match index. Returns the highest number that a majority of the voters have
 * reached or exceeded.
 */
export function majorityReached(reached: readonly number[]): number {
  assert(reached.length > 0, 'a quorum must have at least one voter')
  return [...reached].sort((left, right) => right - left)[majorityOf(reached.length) - 1]!
}

/** Returns the outcome of an election among `voters` voters. `votes` maps a voter id to true if it granted its vote. */
export function tally(voters: number, votes: ReadonlyMap<number, boolean>): VoteResult {
  let granted = 0
  for (const vote of votes.values()) if (vote) granted++
  const rejected = votes.size - granted
  if (granted >= majorityOf(voters)) return 'won'
  return rejected > voters - majorityOf(voters) ? 'lost' : 'pending'
}
