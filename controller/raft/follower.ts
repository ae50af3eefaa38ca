// Handles appends, heartbeats and snapshots from the leader. A reply is sent only after the state that it acknowledges
// is durable.

import { assert } from '../../src/base/assert.ts'
import { replyToLeader, becomeFollower, becomeVoter, type RaftState } from './state.ts'
import type { Message, SnapshotMessage } from './types.ts'

/** Makes this node a follower of `from`, the leader of the current term, regardless of its previous role. */
export function followLeader(state: RaftState, from: number): void {
  assert(state.role !== 'leader', () => `two leaders in term ${state.term}: ${state.settings.id} and ${from}`)
  assert(
    state.leaderId === 0 || state.leaderId === from,
    () => `two leaders in term ${state.term}: ${state.leaderId} and ${from}`
  )
  if (state.role !== 'follower' || state.leaderId !== from) becomeFollower(state, state.term, from)
  state.electionElapsed = 0
}

export function handleAppend(state: RaftState, message: Message): void {
  const { log } = state
  const { from, index, logTerm, entries, commit, storeId } = message
  if (!state.voterState.canVote && storeId !== 0 && storeId === state.voterState.storeId) acceptPromotion(state, from)
  if (index < log.committed) {
    // The message is stale. Reply with the local commit index, since the leader has all committed entries.
    replyToLeader(state, 'append-reply', from, { index: log.committed })
    return
  }
  if (!log.matches(index, logTerm)) {
    const hint = log.conflictHint(Math.min(index, log.last), logTerm)
    replyToLeader(state, 'append-reply', from, { index, reject: true, rejectHint: hint.index, hintTerm: hint.term })
    return
  }
  const matched = log.merge(index, entries)
  // Commit only up to the last entry that is known to match. Later local entries may come from a different leader.
  log.commitTo(Math.min(commit, matched))
  replyToLeader(state, 'append-reply', from, { index: matched })
}

/**
 * Makes this node a voter after the leader has confirmed that the node has caught up. The node records that it voted
 * for this leader in the current term.
 */
function acceptPromotion(state: RaftState, leader: number): void {
  becomeVoter(state, [])
  state.vote = leader
}

/**
 * Handles a heartbeat and replies to it. A voter adopts the leader's commit index, which is safe because the leader
 * never sends an index above the one that this node acknowledged. A non-voting node ignores the commit index, because
 * its acknowledgment may date from before its data directory was emptied.
 */
export function handleHeartbeat(state: RaftState, message: Message): void {
  if (state.voterState.canVote) state.log.commitTo(message.commit)
  replyToLeader(state, 'heartbeat-reply', message.from, { context: message.context })
}

/** Installs the snapshot if it is needed, and replies with the last index that is known to match the leader's log. */
export function handleSnapshot(state: RaftState, message: SnapshotMessage): void {
  const { log } = state
  const { from, snapshot } = message
  if (snapshot.index > log.committed) {
    if (log.matches(snapshot.index, snapshot.term)) log.commitTo(snapshot.index)
    else log.install(snapshot)
  }
  replyToLeader(state, 'snapshot-reply', from, { index: log.committed })
}
