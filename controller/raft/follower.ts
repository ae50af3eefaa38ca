// Handles appends, heartbeats and snapshots from the leader. A reply is sent only after the state that it acknowledges
// is durable.

import { assert } from '../../src/lib/base/assert.ts'
import { replyToLeader, reportedStoreId, becomeFollower, becomeVoter, type RaftState } from './state.ts'
import type { Message, SnapshotMessage, SnapshotMeta } from './types.ts'

/** Thrown if the leader lacks an entry that this node knows to be committed. Only a rolled-back store causes this. */
export class LostCommitError extends Error {}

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
  if (!state.voterState.canVote && storeId !== 0 && storeId === reportedStoreId(state)) acceptPromotion(state, from)
  checkCommitted(state, from, entries.findLast((entry) => entry.index <= log.committed) ?? { index, term: logTerm })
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

/** Throws LostCommitError if the leader's entry with this index and term contradicts the committed log. */
function checkCommitted({ log }: RaftState, leader: number, { index, term }: SnapshotMeta): void {
  if (index > log.committed) return
  if (index < log.compacted ? term <= log.termAt(log.compacted)! : log.matches(index, term)) return
  throw new LostCommitError(
    `leader ${leader} has entry ${index} of term ${term}, which contradicts the entries committed up to ${log.committed}`
  )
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
 * Handles a heartbeat and replies to it. The leader never sends a commit index above the one that this node
 * acknowledged, but the data directory may have been emptied or rolled back since. The index is therefore adopted only
 * if the local entry comes from this leader, which proves that the logs match up to it.
 */
export function handleHeartbeat(state: RaftState, message: Message): void {
  if (state.log.matches(message.commit, state.term)) state.log.commitTo(message.commit)
  replyToLeader(state, 'heartbeat-reply', message.from, { context: message.context })
}

/** Installs the snapshot if it is needed, and replies with the last index that is known to match the leader's log. */
export function handleSnapshot(state: RaftState, message: SnapshotMessage): void {
  const { log } = state
  const { from, snapshot } = message
  checkCommitted(state, from, snapshot)
  if (snapshot.index > log.committed) {
    if (log.matches(snapshot.index, snapshot.term)) log.commitTo(snapshot.index)
    else log.install(snapshot)
  }
  replyToLeader(state, 'snapshot-reply', from, { index: log.committed })
}
