// Changes the membership one node at a time, as in chapter 4 of Diego Ongaro's thesis, "Consensus: Bridging Theory and
// Practice".
//
// A membership is an entry in the log. Each node uses the latest one in its own log, committed or not, and reverts to
// the previous one if that entry is overwritten. Two rules make this safe:
// 1. A change adds or removes at most one voter, and starts only after the previous change is committed. Every majority
//    of a membership therefore overlaps every majority of the next one.
// 2. A leader changes nothing until it has committed an entry of its own term. An earlier leader may have left an
//    uncommitted change on a few nodes. That change and a new one would differ by two voters, so their majorities need
//    not overlap. Once the entry is committed, no node whose log ends with the abandoned change can win an election.
//
// The other rules protect availability:
// - A node joins as a learner, which counts toward no majority, and becomes a voter only once it has caught up.
// - A change is refused unless the live voters are a majority of the new membership.
// - A leader that removes itself leads, without counting itself, until the change is committed. It then hands over.
// - A removed node that never learns of its removal keeps asking for pre-votes. These do not change any term, and fail
//   because its log is behind. Its replies are ignored.

import { originOf } from './bootstrap.ts'
import { acceptsEntries, isRemoved, leaderStateOf } from './leader.ts'
import type { Progress } from './progress.ts'
import { majorityOf } from './quorum.ts'
import { becomeFollower, membershipOf, send, trackMembers, type RaftState } from './state.ts'
import {
  MEMBERS_MAX,
  type ChangeRefusal,
  type ChangeResult,
  type FollowerStatus,
  type Member,
  type MembershipChange
} from './types.ts'

/** Appends the membership that results from `change`, which takes effect immediately. */
export function changeMembership(state: RaftState, change: MembershipChange): ChangeResult {
  const members = leaderRefusal(state) ?? membersAfter(state, change)
  if (typeof members === 'string') return { ok: false, refusal: members }
  if (!hasLiveMajority(state, members)) return { ok: false, refusal: 'no-live-majority' }
  const { log, term } = state
  const leadership = leaderStateOf(state)
  const index = log.last + 1
  const membership = { index, origin: originOf(state), members: members.sort((left, right) => left.id - right.id) }
  log.append([{ index, term, data: new Uint8Array(), membership }])
  trackMembers(state, leadership)
  leadership.appendPending = true
  return { ok: true, index, term }
}

/** Returns the reason why this node cannot start any change right now, if there is one. */
function leaderRefusal(state: RaftState): ChangeRefusal | undefined {
  const { log } = state
  if (!acceptsEntries(state)) return 'not-leader'
  if (log.committed < leaderStateOf(state).firstIndex) return 'leader-not-ready'
  if (log.committed < membershipOf(state).index) return 'change-pending'
  return undefined
}

function membersAfter(state: RaftState, change: MembershipChange): Member[] | ChangeRefusal {
  const { members } = membershipOf(state)
  const { id } = change
  const member = members.find((one) => one.id === id)
  const others = members.filter((one) => one !== member)
  if (change.kind === 'add-learner') {
    if (member !== undefined) return 'already-member'
    if (members.some(({ address }) => address === change.address)) return 'address-in-use'
    if (members.length >= MEMBERS_MAX) return 'too-many-members'
    return [...others, { id, address: change.address, voter: false }]
  }
  if (member === undefined) return 'not-member'
  if (change.kind === 'remove') return others.some(({ voter }) => voter) ? others : 'last-voter'
  if (member.voter) return 'already-voter'
  if (!isCaughtUp(state, leaderStateOf(state).followers.get(id)!)) return 'not-caught-up'
  return [...others, { ...member, voter: true }]
}

function hasLiveMajority(state: RaftState, members: readonly Member[]): boolean {
  const { followers } = leaderStateOf(state)
  const voters = members.filter(({ voter }) => voter)
  const live = voters.filter(({ id }) => id === state.settings.id || isAvailable(state, followers.get(id)!))
  return live.length >= majorityOf(voters.length)
}

function isLive({ settings }: RaftState, follower: Progress): boolean {
  return follower.silentTicks < settings.electionTicks
}

/** True if the follower could contribute to a majority right now. */
function isAvailable(state: RaftState, follower: Progress): boolean {
  return follower.canVote && isLive(state, follower)
}

/** Under steady load a follower is always slightly behind, so it is compared with a recent commit index. */
function isCaughtUp(state: RaftState, follower: Progress): boolean {
  const needed = Math.max(leaderStateOf(state).checkedCommit, membershipOf(state).index)
  return isAvailable(state, follower) && follower.match >= needed
}

export function followerStatus(state: RaftState, follower: Progress): FollowerStatus {
  const { id, role, match, next, recentActive, canVote } = follower
  const live = isLive(state, follower)
  const caughtUp = isCaughtUp(state, follower)
  return { id, role, match, next, state: follower.state, recentActive, canVote, live, caughtUp }
}

/**
 * Steps down if this leader's removal is committed and its entire log is applied, so that no proposal is left in doubt.
 * A majority of the voters then has the entire log. The one that replied last is told to campaign immediately.
 */
export function handOverIfRemoved(state: RaftState): void {
  const { log } = state
  if (log.applied < log.last || !isRemoved(state)) return
  const [successor] = [...leaderStateOf(state).followers.values()]
    .filter(({ role, countedMatch }) => role === 'voter' && countedMatch === log.last)
    .sort((left, right) => left.silentTicks - right.silentTicks)
  if (successor !== undefined) send(state, 'timeout-now', successor.id)
  becomeFollower(state, state.term, 0)
}
