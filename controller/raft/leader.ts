// The Raft leader: log replication, the commit index, CheckQuorum, ReadIndex and leadership transfer.

import { assert } from '../../src/lib/base/assert.ts'
import { entryBytes } from './log.ts'
import type { Progress } from './progress.ts'
import { majorityReached } from './quorum.ts'
import { becomeFollower, isVoter, membershipOf, send, type LeaderState, type RaftState } from './state.ts'
import { snapshotMessage, type Message } from './types.ts'

/** The number of election timeouts after which an unacknowledged snapshot is considered lost. */
const SNAPSHOT_ELECTIONS = 10

/** Returns the leader-only state. Must be called only while this node is the leader. */
export function leaderStateOf(state: RaftState): LeaderState {
  assert(state.leadership !== undefined, () => `node ${state.settings.id} must be the leader`)
  return state.leadership
}

export function tickLeader(state: RaftState): void {
  const leadership = leaderStateOf(state)
  const { electionTicks, heartbeatTicks } = state.settings
  state.electionElapsed++
  if (state.electionElapsed >= electionTicks) {
    state.electionElapsed = 0
    leadership.checkedCommit = Math.max(leadership.checkedCommit, state.log.committed)
    for (const follower of leadership.followers.values()) follower.recentActive = false
  }
  for (const follower of leadership.followers.values()) follower.ticksWithoutReply++
  if (!checkQuorum(state)) {
    becomeFollower(state, state.term, 0)
    return
  }
  leadership.transferElapsed++
  if (leadership.transferElapsed >= electionTicks) leadership.transferee = 0
  for (const follower of leadership.followers.values()) {
    if (follower.tickSnapshot() >= SNAPSHOT_ELECTIONS * electionTicks) follower.snapshotFailed()
    follower.silentTicks++
    if (follower.role !== 'removed' || membershipOf(state).index > state.log.committed) continue
    if (++follower.removedTicks >= electionTicks) leadership.followers.delete(follower.id)
  }
  leadership.heartbeatElapsed++
  if (leadership.heartbeatElapsed >= heartbeatTicks) sendHeartbeats(state)
}

/**
 * Returns the highest value that a majority of the voters has reached, given the leader's `own` value. Learners do not
 * count, and neither does a leader that is removing itself.
 */
function reachedByVoters(state: RaftState, own: number, valueOf: (follower: Progress) => number): number {
  const reached = isVoter(membershipOf(state), state.settings.id) ? [own] : []
  for (const follower of leaderStateOf(state).followers.values()) {
    if (follower.role === 'voter') reached.push(valueOf(follower))
  }
  return majorityReached(reached)
}

/**
 * Returns true if a majority of voters has replied within two election timeouts, which is the longest that a follower
 * waits for its leader. One is too short, because a reply takes a round trip and may wait for an fsync on both nodes.
 */
function checkQuorum(state: RaftState): boolean {
  const ticksMax = 2 * state.settings.electionTicks
  return (
    reachedByVoters(state, 1, (follower) => Number(follower.canVote && follower.ticksWithoutReply < ticksMax)) === 1
  )
}

/** True if this node is the leader and may append entries, which it may not while it hands over its leadership. */
export function acceptsEntries(state: RaftState): boolean {
  return state.leadership?.transferee === 0 && !isRemoved(state)
}

/** True if the membership is committed and this node is not one of its voters. */
export function isRemoved(state: RaftState): boolean {
  const membership = membershipOf(state)
  return membership.index <= state.log.committed && !isVoter(membership, state.settings.id)
}

function sendHeartbeats(state: RaftState): void {
  const leadership = leaderStateOf(state)
  leadership.heartbeatElapsed = 0
  // Each heartbeat carries the latest ReadIndex round, in case an earlier heartbeat was lost.
  const context = leadership.reads.length > 0 ? leadership.readRound : 0
  for (const follower of leadership.followers.values()) {
    send(state, 'heartbeat', follower.id, { commit: Math.min(follower.match, state.log.committed), context })
  }
}

// ---- replication --------------------------------------------------------------------------------------------

/** Sends followers the entries that were proposed since the last Ready, and the current commit index. */
export function flushAppends(state: RaftState): void {
  const leadership = leaderStateOf(state)
  if (!leadership.appendPending) return
  leadership.appendPending = false
  for (const follower of leadership.followers.values()) {
    sendAppend(state, follower, true)
    sendAll(state, follower)
  }
}

function sendAll(state: RaftState, follower: Progress): void {
  while (sendAppend(state, follower, false)) continue
}

/**
 * Sends one append, or the snapshot if the entries that the follower needs have been compacted. Returns false if
 * nothing was sent. With `evenEmpty`, the append is sent even without entries, to carry the commit index or to probe
 * the follower's log.
 */
function sendAppend(state: RaftState, follower: Progress, evenEmpty: boolean): boolean {
  const { log, settings } = state
  const { paused } = follower
  if (paused && !(evenEmpty && follower.state === 'replicate')) return false
  const index = follower.next - 1
  const logTerm = log.termAt(index)
  if (logTerm === undefined) return sendSnapshot(state, follower)
  const entries = paused ? [] : log.sliceBytes(follower.next, settings.maxAppendBytes)
  if (entries.length === 0 && !evenEmpty) return false
  const storeId = follower.promotable(log.committed)
  send(state, 'append', follower.id, { index, logTerm, entries, commit: log.committed, storeId })
  let bytes = 0
  for (const entry of entries) bytes += entryBytes(entry)
  follower.sent(index + entries.length, bytes)
  return true
}

function sendSnapshot(state: RaftState, follower: Progress): boolean {
  const { snapshot } = state.log
  // Skip inactive followers, or the snapshot would be sent to a dead node over and over.
  if (!follower.recentActive) return false
  assert(snapshot !== undefined, () => `a snapshot must exist because entry ${follower.next} is compacted`)
  state.outbox.push(snapshotMessage(state.settings.id, follower.id, state.term, snapshot))
  follower.toSnapshot(snapshot.index)
  return true
}

export function handleAppendReply(state: RaftState, message: Message): void {
  const follower = followerOf(state, message.from)
  if (recordReply(state, follower, message) && message.reject) {
    // The follower has restarted, so the rejected append was based on a log that may no longer exist. Probe again.
    sendAppend(state, follower, true)
    return
  }
  if (message.reject) {
    const best =
      message.hintTerm === 0 ? message.rejectHint : state.log.conflictHint(message.rejectHint, message.hintTerm).index
    if (follower.reject(message.index, best)) sendAppend(state, follower, true)
    return
  }
  recordMatch(state, follower, message.index)
}

/** Handles a snapshot reply, which acknowledges all entries up to `message.index` just as an append reply does. */
export function handleSnapshotReply(state: RaftState, message: Message): void {
  const follower = followerOf(state, message.from)
  recordReply(state, follower, message)
  recordMatch(state, follower, message.index)
}

/** Marks the follower as active and records its store id. Returns true if the store id has changed. */
function recordReply(state: RaftState, follower: Progress, { storeId, nonVoting }: Message): boolean {
  const { log, term } = state
  const leadership = leaderStateOf(state)
  const changed = follower.identifyStore(storeId, !nonVoting, log.last + 1)
  follower.recentActive = true
  follower.silentTicks = 0
  follower.ticksWithoutReply = 0
  if (!follower.canVote && follower.promotionIndex === 0 && follower.role !== 'removed' && acceptsEntries(state)) {
    // Append a promotion entry. The follower's store may vote once this entry is committed and the follower has
    // acknowledged it. See bootstrap.ts.
    log.append([{ index: log.last + 1, term, data: new Uint8Array() }])
    follower.promotionIndex = log.last
    leadership.appendPending = true
  }
  return changed
}

function recordMatch(state: RaftState, follower: Progress, index: number): void {
  const { log } = state
  assert(
    index <= log.last,
    () => `follower ${follower.id} acknowledged index ${index}, but the last index is ${log.last}`
  )
  const { paused } = follower
  const advanced = follower.acknowledge(index)
  const found = follower.state === 'probe' && follower.match === index
  if (!advanced && !found) return
  if (follower.state === 'probe' || (follower.state === 'snapshot' && follower.match >= log.compacted)) {
    follower.toReplicate()
  }
  if (!advanceCommit(state) && paused) sendAppend(state, follower, true)
  sendAll(state, follower)
  completeTransfer(state, follower)
}

/**
 * Commits the entries that are durable on a majority. The leader counts toward that majority only for entries that are
 * durable on its own disk. Entries from earlier terms are never committed by counting replicas; they commit together
 * with an entry from the current term. Returns true if the commit index advanced.
 */
export function advanceCommit(state: RaftState): boolean {
  const { log } = state
  const leadership = leaderStateOf(state)
  const index = reachedByVoters(state, log.stable, (follower) => follower.countedMatch)
  if (log.termAt(index) !== state.term || !log.commitTo(index)) return false
  leadership.appendPending = true
  confirmReads(state)
  return true
}

export function handleHeartbeatReply(state: RaftState, message: Message): void {
  const follower = followerOf(state, message.from)
  recordReply(state, follower, message)
  follower.resume()
  const behind = follower.match < state.log.last || follower.state === 'probe'
  if (behind || follower.promotable(state.log.committed) !== 0) sendAppend(state, follower, true)
  if (!follower.canVote || message.context <= follower.readRound) return
  follower.readRound = message.context
  confirmReads(state)
}

export function markUnreachable(state: RaftState, id: number): void {
  const follower = followerOf(state, id)
  follower.silentTicks = Infinity
  // The appends in flight are probably lost.
  if (follower.state === 'replicate') follower.toProbe()
}

export function handleSnapshotStatus(state: RaftState, id: number, ok: boolean): void {
  const follower = followerOf(state, id)
  if (follower.state !== 'snapshot') return
  if (ok) follower.toProbe()
  else follower.snapshotFailed()
}

// ---- reads --------------------------------------------------------------------------------------------------

/** Queues a ReadIndex request. All requests made before the next Ready share one round of heartbeats. */
export function readIndex(state: RaftState, context: number): void {
  const leadership = leaderStateOf(state)
  const open = leadership.readRoundOpen
  if (!open) {
    leadership.readRound++
    leadership.readRoundOpen = true
  }
  // Until the first entry of its term is committed, the leader's commit index may lag behind that of earlier leaders.
  const index = Math.max(state.log.committed, leadership.firstIndex)
  leadership.reads.push({ context, index, round: leadership.readRound })
  if (!open) sendHeartbeats(state)
  confirmReads(state)
}

function confirmReads(state: RaftState): void {
  const leadership = leaderStateOf(state)
  if (leadership.reads.length === 0 || state.log.committed < leadership.firstIndex) return
  const confirmed = reachedByVoters(state, leadership.readRound, (follower) => follower.readRound)
  const waiting = leadership.reads.findIndex(({ round }) => round > confirmed)
  const done = leadership.reads.splice(0, waiting < 0 ? leadership.reads.length : waiting)
  for (const { context, index } of done) state.confirmedReads.push({ context, index })
}

// ---- transfer -----------------------------------------------------------------------------------------------

/**
 * Starts a leadership transfer. Returns false if `to` is not a voting follower. Proposals are rejected during the
 * transfer, which lasts at most one election timeout.
 */
export function transfer(state: RaftState, to: number): boolean {
  const leadership = leaderStateOf(state)
  const follower = leadership.followers.get(to)
  if (follower?.role !== 'voter' || !follower.canVote) return false
  if (leadership.transferee === to) return true
  leadership.transferee = to
  leadership.transferElapsed = 0
  completeTransfer(state, follower)
  sendAll(state, follower)
  return true
}

/** Sends `timeout-now` to the transfer target once it has the entire log, so that it campaigns immediately. */
function completeTransfer(state: RaftState, follower: Progress): void {
  if (leaderStateOf(state).transferee !== follower.id || follower.match !== state.log.last) return
  send(state, 'timeout-now', follower.id)
}

function followerOf(state: RaftState, id: number): Progress {
  const follower = leaderStateOf(state).followers.get(id)
  assert(follower !== undefined, () => `node ${id} must be a follower of node ${state.settings.id}`)
  return follower
}
