// Handles what a leader sends: appends, heartbeats, snapshots. Replies are sent once the state they rest on is durable.

import { assert } from '../../src/base/assert.ts'
import { answer, becomeFollower, becomeVoter, type RaftState } from './state.ts'
import type { Message, SnapshotMessage } from './types.ts'

/** The sender leads the current term, so this node follows it, whatever its role was. */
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
    // A stale message. The leader has everything that is committed here.
    answer(state, 'append-reply', from, { index: log.committed })
    return
  }
  if (!log.matches(index, logTerm)) {
    const hint = log.conflictHint(Math.min(index, log.last), logTerm)
    answer(state, 'append-reply', from, { index, reject: true, rejectHint: hint.index, hintTerm: hint.term })
    return
  }
  const matched = log.merge(index, entries)
  // Commit only what this message proved to match: the rest of this log may be from another leader.
  log.commitTo(Math.min(commit, matched))
  answer(state, 'append-reply', from, { index: matched })
}

/** The leader says that this store has caught up. The vote of this term counts as given to that leader. */
function acceptPromotion(state: RaftState, leader: number): void {
  becomeVoter(state, [])
  state.vote = leader
}

/**
 * A leader never sends a commit index above what this node acknowledged. But an earlier store of this node may have
 * made that acknowledgement, so a non-voting store ignores the index.
 */
export function handleHeartbeat(state: RaftState, message: Message): void {
  if (state.voterState.canVote) state.log.commitTo(message.commit)
  answer(state, 'heartbeat-reply', message.from, { context: message.context })
}

/** Replies with the last index that surely matches the leader's log, whether the snapshot was needed or not. */
export function handleSnapshot(state: RaftState, message: SnapshotMessage): void {
  const { log } = state
  const { from, snapshot } = message
  if (snapshot.index > log.committed) {
    if (log.matches(snapshot.index, snapshot.term)) log.commitTo(snapshot.index)
    else log.install(snapshot)
  }
  answer(state, 'snapshot-reply', from, { index: log.committed })
}
