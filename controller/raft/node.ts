// A Raft node that performs no I/O, with the same interface as etcd/raft. `tick` and `step` change its state, `ready`
// returns what to persist, send and apply, and `advance` confirms that this work is done. Only one Ready is outstanding
// at a time, but messages and ticks may arrive at any moment.

import { assert } from '../../src/lib/base/assert.ts'
import { campaign, handleVoteReply, handleVoteRequest, isTransferVote } from './candidate.ts'
import { beginBootstrap, handleBootstrapProbe, missingVoters, originOf, tickBootstrap } from './bootstrap.ts'
import { handleAppend, handleHeartbeat, handleSnapshot, followLeader } from './follower.ts'
import {
  acceptsEntries,
  advanceCommit,
  flushAppends,
  handleAppendReply,
  handleHeartbeatReply,
  handleSnapshotReply,
  readIndex,
  handleSnapshotStatus,
  tickLeader,
  transfer,
  markUnreachable
} from './leader.ts'
import { RaftLog } from './log.ts'
import { changeMembership, followerStatus, handOverIfRemoved } from './membership.ts'
import { becomeFollower, inLease, initialState, membershipOf, send, votersOf, type RaftState } from './state.ts'
import { beginSurvey, handleSurveyMessage, tickSurvey, type SurveyOptions } from './survey.ts'
import {
  isFromLeader,
  type ChangeResult,
  type Membership,
  type MembershipChange,
  type LogEntry,
  type HardState,
  type Message,
  type RaftStatus,
  type Ready,
  type RaftRole,
  type Snapshot,
  type VoterState
} from './types.ts'

/** The number of entries kept in memory after compaction, so that a slow follower can catch up without a snapshot. */
const TAIL_ENTRIES = 1_000

const VOTING: VoterState = { storeId: 0, canVote: true, initialVoters: [] }

export interface RaftOptions {
  /** The id of this node. It must be at least 1. */
  readonly id: number
  /**
   * The voters with which the cluster was created, or an empty list if they are unknown. They apply until the log
   * records a membership.
   */
  readonly voters: readonly number[]
  /** The addresses of `voters`, which the first membership change records in the log. */
  readonly addresses?: ReadonlyMap<number, string>
  /** If true, an empty store never takes part in a bootstrap, and waits for the leader of an existing cluster. */
  readonly join?: boolean
  /**
   * The election timeout in ticks, which must exceed `heartbeatTicks`. A follower without a leader campaigns after a
   * random delay of one to two election timeouts.
   */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** The maximum number of unacknowledged, non-empty appends per follower. */
  readonly maxInflightMessages: number
  /**
   * The maximum total size of the entries in one append, including 24 bytes of framing per entry. An entry that exceeds
   * this size is sent alone.
   */
  readonly maxAppendBytes: number
  /** Returns a uniformly distributed integer in [0, bound). */
  readonly random: (bound: number) => number
  readonly hardState: HardState
  /** Defaults to a voter with store id 0. */
  readonly voterState?: VoterState
  /** Must be set if an earlier process has used the store. See survey.ts. */
  readonly survey?: SurveyOptions | undefined
  /** The latest snapshot on disk. It includes the data, because followers may need it. */
  readonly snapshot: Snapshot | undefined
  /** All entries on disk. Entries that the snapshot covers are ignored. */
  readonly entries: readonly LogEntry[]
  /** The index of the last entry applied to the state machine. It is at least the index of the snapshot. */
  readonly applied: number
  /** The number of entries to keep in memory after compaction. Defaults to 1,000. */
  readonly tailEntries?: number
}

export class RaftNode {
  readonly #state: RaftState
  readonly #tailEntries: number
  /** The voter state at the time of the last Ready. */
  #savedVoterState: VoterState
  /** The most recent result of `ready()`. It is cleared when the caller passes it to `advance()`. */
  #outstanding: Ready | undefined
  /** The hard state at the time of the last Ready. */
  #saved: HardState
  /** True if the outstanding Ready contains a new vote. */
  #isSavingVote = false
  /** The role, leader and term that the last Ready reported. */
  #reported: { readonly role: string; readonly leaderId: number; readonly term: number }

  constructor(options: RaftOptions) {
    const { id, voters, hardState, electionTicks, heartbeatTicks, random } = options
    assert(id >= 1, `node id ${id} must be at least 1`)
    assert(
      heartbeatTicks >= 1 && electionTicks > heartbeatTicks,
      `expected electionTicks ${electionTicks} > heartbeatTicks ${heartbeatTicks} >= 1`
    )
    const log = new RaftLog(options.snapshot, options.entries, hardState.commit, options.applied)
    assert(
      hardState.term >= log.lastTerm,
      `current term ${hardState.term} must be at least the last log term ${log.lastTerm}`
    )
    const members = [...new Set(voters)].map((voter) => ({
      id: voter,
      address: options.addresses?.get(voter) ?? '',
      voter: true
    }))
    const { maxInflightMessages, maxAppendBytes } = options
    const settings = {
      id,
      initialMembership: { index: 0, origin: 0, members },
      join: options.join ?? false,
      electionTicks,
      heartbeatTicks,
      maxInflightMessages,
      maxAppendBytes,
      random
    }
    const voterState = options.voterState ?? VOTING
    this.#state = initialState(settings, log, hardState.term, hardState.vote, voterState)
    this.#savedVoterState = voterState
    beginBootstrap(this.#state)
    if (options.survey !== undefined) beginSurvey(this.#state, options.survey)
    this.#tailEntries = options.tailEntries ?? TAIL_ENTRIES
    this.#saved = { term: hardState.term, vote: hardState.vote, commit: log.committed }
    this.#reported = { role: 'follower', leaderId: 0, term: hardState.term }
  }

  tick(): void {
    const state = this.#state
    if (state.role === 'leader') {
      tickLeader(state)
      return
    }
    tickBootstrap(state)
    tickSurvey(state)
    // A vote or vote request is sent only once it is durable, so the wait for the outcome starts then.
    if (state.leaderId === 0 && this.#isSavingVote) return
    state.electionElapsed++
    if (state.electionElapsed < state.electionTimeout) return
    // A node that cannot campaign must forget the leader too, or restarting the timer would renew the leader's lease.
    // A learner would then ignore the candidates that need its vote because it has missed its promotion.
    state.leaderId = 0
    state.electionElapsed = 0
    campaign(state, false)
  }

  /**
   * Processes a message from a peer. Messages may be lost, duplicated or reordered. The node takes ownership of the
   * message's buffers.
   */
  step(message: Message): void {
    const { settings } = this.#state
    if (message.to !== settings.id || message.from === settings.id || isFromOutsider(this.#state, message)) return
    if (message.kind === 'bootstrap-probe') {
      handleBootstrapProbe(this.#state, message)
      return
    }
    if (handleSurveyMessage(this.#state, message)) return
    // A non-voting node does not take part in elections. It only processes messages from a leader.
    if (!this.#state.voterState.canVote && !isFromLeader(message.kind)) return
    if (checkTerm(this.#state, message)) dispatch(this.#state, message)
  }

  /**
   * Appends one entry for each buffer. The buffers must not be empty, and the node takes ownership of them. Returns
   * undefined if this node is not the leader or is handing over its leadership.
   */
  propose(payloads: readonly Uint8Array[]): { first: number; last: number; term: number } | undefined {
    const { log, leadership, term } = this.#state
    if (leadership === undefined || !acceptsEntries(this.#state)) return undefined
    assert(payloads.length > 0 && payloads.every((data) => data.length > 0), 'a proposal must not be empty')
    const first = log.last + 1
    log.append(payloads.map((data, at) => ({ index: first + at, term, data })))
    leadership.appendPending = true
    return { first, last: log.last, term }
  }

  /** Starts a membership change. Like a proposal, an accepted change can be lost if the leader changes. */
  changeMembership(change: MembershipChange): ChangeResult {
    assert(change.id >= 1, `node id ${change.id} must be at least 1`)
    return changeMembership(this.#state, change)
  }

  /**
   * Requests a linearizable read. Returns false if this node is not the leader. Once the read is confirmed, it appears
   * in `Ready.reads`. It is never confirmed if this node loses leadership first.
   */
  readIndex(context: number): boolean {
    if (this.#state.leadership === undefined) return false
    readIndex(this.#state, context)
    return true
  }

  /**
   * Starts a leadership transfer, which is aborted after one election timeout. Returns false if this node is not the
   * leader or `to` is not a voting follower.
   */
  transfer(to: number): boolean {
    return this.#state.leadership !== undefined && transfer(this.#state, to)
  }

  /**
   * Reports that the connection from leader `id` was lost, which suggests that the leader has failed. This node stops
   * honoring the leader lease. To avoid a split vote, the remaining voters campaign one at a time in id order, starting
   * after the leader's id. If the leader is alive, its next message cancels the election. The rules for granting votes
   * do not change.
   */
  leaderLost(id: number): void {
    const state = this.#state
    const { settings } = state
    if (state.role !== 'follower' || state.leaderId !== id) return
    // If the lease has already expired, an election is already pending. Losing the leader must not postpone it.
    const latest = state.electionElapsed < settings.electionTicks ? Infinity : state.electionTimeout
    state.electionElapsed = Math.max(state.electionElapsed, settings.electionTicks)
    const campaignTick = state.electionElapsed + 1 + campaignOrder(id, state) * Math.ceil(settings.electionTicks / 3)
    state.electionTimeout = Math.min(latest, campaignTick)
  }

  /** Starts an election immediately, as if the election timer had expired. */
  campaign(): void {
    campaign(this.#state, false)
  }

  /** Stops waiting for replies to the survey. Call this if a peer's release does not send any. */
  skipSurvey(): void {
    this.#state.survey?.unheard.clear()
  }

  /** See `SurveyState.missed`. */
  get missedVoters(): readonly number[] {
    return this.#state.survey?.missed ?? []
  }

  /** Returns the term of the entry at `index`, or undefined if the entry is compacted or does not exist yet. */
  termAt(index: number): number | undefined {
    return this.#state.log.termAt(index)
  }

  hasReady(): boolean {
    const { log, outbox, immediate, leadership, confirmedReads } = this.#state
    if (this.#outstanding !== undefined) return false
    return (
      outbox.length > 0 ||
      immediate.length > 0 ||
      log.hasUnstable ||
      log.pendingSnapshot !== undefined ||
      log.applied < log.applicable ||
      leadership?.appendPending === true ||
      this.#hardStateChanged() ||
      this.#state.voterState !== this.#savedVoterState ||
      this.#roleChanged() ||
      confirmedReads.some(({ index }) => index <= log.applicable)
    )
  }

  /** Returns all pending work. The caller must call `advance` before calling this method again. */
  ready(): Ready {
    assert(this.#outstanding === undefined, 'the previous Ready must be advanced before ready() is called again')
    const state = this.#state
    const { log, role, leaderId, term, vote, leadership } = state
    if (leadership !== undefined) {
      flushAppends(state)
      leadership.readRoundOpen = false
    }
    // A sole voter is elected before its term is durable. Its learners must not hear of that term yet, because after a
    // crash it would be elected in the same term again, and append different entries.
    const isDurable = (message: Message) => message.term <= this.#saved.term
    for (const message of state.immediate) if (!isDurable(message)) state.outbox.push(message)
    const ready: Ready = {
      hardState: this.#hardStateChanged() ? { term, vote, commit: log.committed } : undefined,
      voterState: state.voterState === this.#savedVoterState ? undefined : state.voterState,
      entries: log.unstable(),
      snapshot: log.pendingSnapshot,
      messages: state.outbox,
      immediate: state.immediate.filter(isDurable),
      committed: log.toApply(),
      reads: state.confirmedReads.filter(({ index }) => index <= log.applicable),
      role,
      leaderId,
      term
    }
    state.outbox = []
    state.immediate = []
    state.confirmedReads = state.confirmedReads.filter(({ index }) => index > log.applicable)
    this.#isSavingVote = vote !== 0 && (vote !== this.#saved.vote || term !== this.#saved.term)
    this.#saved = ready.hardState ?? this.#saved
    this.#savedVoterState = state.voterState
    this.#reported = { role, leaderId, term }
    this.#outstanding = ready
    return ready
  }

  /** Confirms that everything in `ready` has been persisted and applied. */
  advance(ready: Ready): void {
    assert(this.#outstanding === ready, 'advance() must be called with the last Ready')
    this.#outstanding = undefined
    this.#isSavingVote = false
    const { log, role } = this.#state
    if (ready.snapshot !== undefined) log.snapshotDone(ready.snapshot)
    log.stabilize(ready.entries)
    const applied = ready.committed.at(-1)
    if (applied !== undefined) log.applyTo(applied.index)
    if (role !== 'leader') return
    advanceCommit(this.#state)
    handOverIfRemoved(this.#state)
  }

  /**
   * Compacts the log after a snapshot of the state machine has become durable. Keeps some entries for slow followers.
   */
  compact(snapshot: Snapshot): void {
    this.#state.log.compact(snapshot, this.#tailEntries)
  }

  /** Reports that the transport failed to send a message to node `id`. */
  reportUnreachable(id: number): void {
    if (this.#state.leadership?.followers.has(id) === true) markUnreachable(this.#state, id)
  }

  /** Reports whether the transport delivered a snapshot to node `id`. */
  reportSnapshot(id: number, ok: boolean): void {
    if (this.#state.leadership?.followers.has(id) === true) handleSnapshotStatus(this.#state, id, ok)
  }

  get term(): number {
    return this.#state.term
  }
  get role(): RaftRole {
    return this.#state.role
  }
  get commit(): number {
    return this.#state.log.committed
  }
  /** Index of the last entry in the log. */
  get last(): number {
    return this.#state.log.last
  }
  /** See `VoterState.canVote`. */
  get canVote(): boolean {
    return this.#state.voterState.canVote
  }
  /** The membership in effect, which may be uncommitted. The same object is returned until the membership changes. */
  get membership(): Membership {
    return membershipOf(this.#state)
  }
  get committedMembership(): Membership {
    return membershipOf(this.#state, this.commit)
  }
  /** Identifies the bootstrap that created this node's cluster, or is 0 if that is unknown. See bootstrap.ts. */
  get origin(): number {
    return originOf(this.#state)
  }

  /** True if a snapshot from the leader has replaced the log, but has not been persisted and restored yet. */
  get hasPendingSnapshot(): boolean {
    return this.#state.log.pendingSnapshot !== undefined
  }

  /** Returns the membership that a snapshot at `index` must carry. `index` must not precede the latest snapshot. */
  membershipAt(index: number): Membership | undefined {
    return this.#state.log.membershipAt(index)
  }

  /** The number of ticks until the leader's next heartbeat or election timeout. Always 1 for the other roles. */
  get ticksUntilDue(): number {
    const { electionElapsed, leadership, settings } = this.#state
    if (leadership === undefined) return 1
    return Math.min(settings.heartbeatTicks - leadership.heartbeatElapsed, settings.electionTicks - electionElapsed)
  }

  /** True if this node is a voting follower and no tick has elapsed since the last message from its leader. */
  get hasFreshLeaderContact(): boolean {
    const { electionElapsed, leaderId, role } = this.#state
    return role === 'follower' && leaderId !== 0 && electionElapsed === 0 && this.canVote
  }

  status(): RaftStatus {
    const { settings, term, role, leaderId, log, leadership } = this.#state
    return {
      id: settings.id,
      term,
      role,
      leaderId,
      commit: log.committed,
      applied: log.applied,
      stable: log.stable,
      last: log.last,
      transferee: leadership?.transferee ?? 0,
      canVote: this.#state.voterState.canVote,
      membership: this.membership,
      ...missingVoters(this.#state),
      followers: [...(leadership?.followers.values() ?? [])].map((follower) => followerStatus(this.#state, follower))
    }
  }

  #hardStateChanged(): boolean {
    const { term, vote, log } = this.#state
    return term !== this.#saved.term || vote !== this.#saved.vote || log.committed !== this.#saved.commit
  }

  #roleChanged(): boolean {
    const { role, leaderId, term } = this.#state
    const reported = this.#reported
    return role !== reported.role || leaderId !== reported.leaderId || term !== reported.term
  }
}

/**
 * True for a reply from a node that is not a member. Requests are accepted from any node, because the sender may have
 * joined in an entry that this node lacks. A follower that was just removed may reply, but cannot depose the leader.
 */
function isFromOutsider(state: RaftState, { kind, from, term }: Message): boolean {
  if (!kind.endsWith('-reply') || membershipOf(state).members.some(({ id }) => id === from)) return false
  return term !== state.term || state.leadership?.followers.has(from) !== true
}

/**
 * Compares the term of a message with the current term. Steps down on a newer term and rejects an older one. Returns
 * true if the message needs further processing.
 */
function checkTerm(state: RaftState, message: Message): boolean {
  const { kind, from, term } = message
  if (term > state.term) {
    const isVoteRequest = kind === 'pre-vote' || kind === 'vote'
    if (isVoteRequest && inLease(state) && !isTransferVote(message)) return false
    // A pre-vote refers to a future term, so it must not change the current term.
    if (kind === 'pre-vote' || (kind === 'pre-vote-reply' && !message.reject)) return true
    becomeFollower(state, term, isFromLeader(kind) ? from : 0)
    return true
  }
  if (term === state.term) return true
  // Reply with the current term, so that a sender with a stale term can update it. A stale leader learns the term from
  // an append reply, and a stale candidate learns it from a rejected vote.
  if (isFromLeader(kind)) send(state, 'append-reply', from)
  else if (kind === 'pre-vote') send(state, 'pre-vote-reply', from, { reject: true })
  else if (kind === 'vote') send(state, 'vote-reply', from, { reject: true })
  return false
}

/**
 * When leader `id` is lost, the voters campaign in id order, starting after `id` and wrapping around. Returns the
 * number of voters that come before this node in that order.
 */
function campaignOrder(id: number, state: RaftState): number {
  const own = state.settings.id
  const before = (one: number) => (id < own ? id < one && one < own : one > id || one < own)
  return votersOf(membershipOf(state)).filter(before).length
}

function dispatch(state: RaftState, message: Message): void {
  if (isFromLeader(message.kind)) followLeader(state, message.from)
  switch (message.kind) {
    case 'pre-vote':
    case 'vote':
      return handleVoteRequest(state, message)
    case 'pre-vote-reply':
    case 'vote-reply':
      return handleVoteReply(state, message)
    case 'append':
      return handleAppend(state, message)
    case 'heartbeat':
      return handleHeartbeat(state, message)
    case 'bootstrap-probe':
    case 'survey':
    case 'survey-reply':
      return
    case 'snapshot':
      return handleSnapshot(state, message)
    case 'timeout-now':
      if (state.role === 'follower') campaign(state, true)
      return
    case 'append-reply':
      if (state.role === 'leader') handleAppendReply(state, message)
      return
    case 'heartbeat-reply':
      if (state.role === 'leader') handleHeartbeatReply(state, message)
      return
    case 'snapshot-reply':
      if (state.role === 'leader') handleSnapshotReply(state, message)
  }
}
