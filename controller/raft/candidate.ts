// Leader election: runs this node's pre-vote and vote rounds, and replies to vote requests from other nodes.

import { tally } from './quorum.ts'
import {
  becomeCandidate,
  becomeFollower,
  becomeLeader,
  becomePreCandidate,
  isVoter,
  membershipOf,
  otherVoters,
  send,
  votersOf,
  type RaftState
} from './state.ts'
import { canSupport, lastEntry } from './survey.ts'
import type { Message } from './types.ts'

/**
 * The `context` value that marks a vote request as part of a leadership transfer. Such a request overrides the leader
 * lease.
 */
const TRANSFER = 1

/** Starts an election. A leadership transfer skips the pre-vote round, because the leader requested the election. */
export function campaign(state: RaftState, transfer: boolean): void {
  if (state.role === 'leader' || !canCampaign(state)) return
  if (transfer) {
    requestVotes(state, true)
    return
  }
  becomePreCandidate(state)
  const { index, logTerm } = lastPosition(state)
  for (const peer of otherVoters(state)) send(state, 'pre-vote', peer, { term: state.term + 1, index, logTerm })
  countVotes(state)
}

/**
 * Grants or rejects a vote or pre-vote. The caller has already checked the term of the message. The membership plays no
 * part, because this node may not know yet that it or the candidate has become a voter.
 */
export function handleVoteRequest(state: RaftState, message: Message): void {
  const { from, term, index, logTerm } = message
  const preVote = message.kind === 'pre-vote'
  const reply = preVote ? 'pre-vote-reply' : 'vote-reply'
  const canGrant = state.vote === from || (state.vote === 0 && state.leaderId === 0) || (preVote && term > state.term)
  if (!canGrant || !state.log.isUpToDate(index, logTerm) || !canSupport(state, term, { index, term: logTerm })) {
    send(state, reply, from, { reject: true })
    return
  }
  // A pre-vote is granted for the requested future term. It is not binding and does not reset the election timer.
  send(state, reply, from, { term })
  if (preVote) return
  state.vote = from
  state.electionElapsed = 0
}

/** Counts a reply that belongs to the current voting round. Replies to earlier rounds are ignored. */
export function handleVoteReply(state: RaftState, message: Message): void {
  const expected = message.kind === 'pre-vote-reply' ? 'pre-candidate' : 'candidate'
  if (state.role !== expected) return
  // Ignore a pre-vote that was granted in an earlier round, for a different term.
  if (expected === 'pre-candidate' && !message.reject && message.term !== state.term + 1) return
  if (!state.votes.has(message.from)) state.votes.set(message.from, !message.reject)
  countVotes(state)
}

function countVotes(state: RaftState): void {
  const voters = votersOf(membershipOf(state))
  const result = tally(voters.length, new Map([...state.votes].filter(([id]) => voters.includes(id))))
  if (result === 'lost') becomeFollower(state, state.term, 0)
  if (result !== 'won') return
  if (state.role === 'pre-candidate') requestVotes(state, false)
  else becomeLeader(state)
}

function requestVotes(state: RaftState, transfer: boolean): void {
  becomeCandidate(state)
  const context = transfer ? TRANSFER : 0
  for (const peer of otherVoters(state)) send(state, 'vote', peer, { ...lastPosition(state), context })
  countVotes(state)
}

/**
 * True if this node is a voter and has no received snapshot that still has to be persisted and restored. A voter whose
 * removal is uncommitted still campaigns, without counting its own vote, as its log may be the only one that can win.
 */
function canCampaign(state: RaftState): boolean {
  const { log, settings, voterState } = state
  if (!voterState.canVote || log.pendingSnapshot !== undefined) return false
  if (!canSupport(state, state.term + 1, lastEntry(state))) return false
  const latest = membershipOf(state)
  if (isVoter(latest, settings.id)) return true
  return latest.index > log.committed && isVoter(membershipOf(state, latest.index - 1), settings.id)
}

export function isTransferVote(message: Message): boolean {
  return message.context === TRANSFER
}

function lastPosition({ log }: RaftState) {
  return { index: log.last, logTerm: log.lastTerm }
}
