// A Raft node without I/O, driven as the one of etcd: `tick` and `step` change its state, `ready` says what to persist,
// send and apply, and `advance` confirms that this was done. One Ready is worked on at a time, while messages and ticks
// may come at any moment.

import { assert } from '../../src/base/assert.ts'
import { campaign, handleVoteReply, handleVoteRequest, isTransferVote } from './candidate.ts'
import { beginBootstrap, handleBootstrapProbe, missingVoters, tickBootstrap } from './bootstrap.ts'
import { handleAppend, handleHeartbeat, handleSnapshot, followLeader } from './follower.ts'
import {
  advanceCommit,
  flushAppends,
  handleAppendReply,
  handleHeartbeatReply,
  handleSnapshotReply,
  readIndex,
  snapshotReported,
  tickLeader,
  transfer,
  markUnreachable
} from './leader.ts'
import { RaftLog } from './log.ts'
import { becomeFollower, inLease, initialState, send, type RaftSettings, type RaftState } from './state.ts'
import type { Entry, HardState, Message, MessageKind, RaftStatus, Ready, Role, Snapshot, VoterState } from './types.ts'

/** Entries before a snapshot's end that stay in memory, so that a slow follower need not take the whole snapshot. */
const TAIL_ENTRIES = 1_000

const VOTING: VoterState = { storeId: 0, canVote: true, initialVoters: [] }

export interface RaftOptions {
  /** >= 1, one of `voters`. */
  readonly id: number
  readonly voters: readonly number[]
  /** A follower without a leader campaigns after a random time of one to two electionTicks. Above heartbeatTicks. */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** Appends with entries that one follower may have unacknowledged. */
  readonly maxInflightMessages: number
  /** Size limit of the entries in one append, with 24 bytes of framing each. A larger entry is sent alone. */
  readonly maxAppendBytes: number
  /** Uniform integer in [0, bound). */
  readonly random: (bound: number) => number
  readonly hardState: HardState
  /** Default: a voter, with store id 0. */
  readonly voterState?: VoterState
  /** The newest one on disk, with its data, since followers may need it. */
  readonly snapshot: Snapshot | undefined
  /** All entries on disk; those that the snapshot covers are ignored. */
  readonly entries: readonly Entry[]
  /** Index of the last entry that the state machine has, at least the snapshot's. */
  readonly applied: number
  /** Default 1 000. */
  readonly tailEntries?: number
}

export class RaftNode {
  readonly #state: RaftState
  readonly #tailEntries: number
  readonly #voters: ReadonlySet<number>
  /** As of the last Ready. */
  #savedVoterState: VoterState
  /** Taken by `ready` and not advanced yet. */
  #outstanding: Ready | undefined
  /** As of the last Ready. */
  #saved: HardState
  /** As of the last Ready. */
  #reported: { readonly role: string; readonly leaderId: number; readonly term: number }

  constructor(options: RaftOptions) {
    const { id, voters, hardState, electionTicks, heartbeatTicks, random } = options
    this.#voters = new Set(voters)
    assert(id >= 1 && this.#voters.has(id), `node ${id} is one of the voters ${voters.join(', ')}`)
    assert(
      heartbeatTicks >= 1 && electionTicks > heartbeatTicks,
      `electionTicks ${electionTicks} > heartbeatTicks ${heartbeatTicks} >= 1`
    )
    const log = new RaftLog(options.snapshot, options.entries, hardState.commit, options.applied)
    assert(hardState.term >= log.lastTerm, `term ${hardState.term} is not below ${log.lastTerm} of the last entry`)
    const peers = [...this.#voters].filter((voter) => voter !== id)
    const { maxInflightMessages, maxAppendBytes } = options
    const settings = {
      id,
      voters: [...this.#voters],
      peers,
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
    state.electionElapsed++
    if (state.electionElapsed < state.electionTimeout) return
    state.electionElapsed = 0
    campaign(state, false)
  }

  /**
   * Takes a message of a peer. Messages may be lost, repeated and reordered. Their buffers belong to the node from now
   * on.
   */
  step(message: Message): void {
    const { settings } = this.#state
    if (message.to !== settings.id || message.from === settings.id || !this.#voters.has(message.from)) return
    if (message.kind === 'bootstrap-probe') {
      handleBootstrapProbe(this.#state, message)
      return
    }
    // A non-voting node takes no part in elections: it only follows.
    if (!this.#state.voterState.canVote && !isOfLeader(message.kind)) return
    if (passesTermGate(this.#state, message)) dispatch(this.#state, message)
  }

  /**
   * Appends one entry for each buffer; none is empty, and they belong to the node from now on. Undefined when this node
   * does not lead or transfers its leadership.
   */
  propose(datas: readonly Uint8Array[]): { first: number; last: number; term: number } | undefined {
    const { log, leadership, term } = this.#state
    if (leadership === undefined || leadership.transferee !== 0) return undefined
    assert(datas.length > 0 && datas.every((data) => data.length > 0), 'a proposal has data')
    const first = log.last + 1
    log.append(datas.map((data, at) => ({ index: first + at, term, data })))
    leadership.appendPending = true
    return { first, last: log.last, term }
  }

  /** Confirmed in `reads` of a later Ready, unless leadership is lost before. False when this node does not lead. */
  readIndex(context: number): boolean {
    if (this.#state.leadership === undefined) return false
    readIndex(this.#state, context)
    return true
  }

  /**
   * Transfers leadership to another voter, and gives up after an election timeout. False when this node does not lead,
   * or `to` may not.
   */
  transfer(to: number): boolean {
    return this.#state.leadership !== undefined && transfer(this.#state, to)
  }

  /**
   * The connection of leader `id` broke, which hints that it is gone. Its lease ends on this node. The other voters
   * campaign one after the other, in the order of their ids after the leader's, so that votes do not split. A leader
   * that is alive ends this with its next message. The rules for granting votes do not change.
   */
  leaderLost(id: number): void {
    const state = this.#state
    const { settings } = state
    if (state.role !== 'follower' || state.leaderId !== id) return
    // If the leader was silent or reported lost before, this report must not delay the election that is due already.
    const latest = state.electionElapsed < settings.electionTicks ? Infinity : state.electionTimeout
    state.electionElapsed = Math.max(state.electionElapsed, settings.electionTicks)
    const turn = state.electionElapsed + 1 + campaignOrder(id, settings) * Math.ceil(settings.electionTicks / 3)
    state.electionTimeout = Math.min(latest, turn)
  }

  /** Campaigns now, as if the election timer had expired. */
  campaign(): void {
    campaign(this.#state, false)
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

  /** Takes everything there is to do. The next Ready may be taken only after `advance`. */
  ready(): Ready {
    assert(this.#outstanding === undefined, 'the last Ready was advanced')
    const state = this.#state
    const { log, role, leaderId, term, vote, leadership } = state
    if (leadership !== undefined) {
      flushAppends(state)
      leadership.readRoundOpen = false
    }
    const ready: Ready = {
      hardState: this.#hardStateChanged() ? { term, vote, commit: log.committed } : undefined,
      voterState: state.voterState === this.#savedVoterState ? undefined : state.voterState,
      entries: log.unstable(),
      snapshot: log.pendingSnapshot,
      messages: state.outbox,
      immediate: state.immediate,
      committed: log.toApply(),
      reads: state.confirmedReads.filter(({ index }) => index <= log.applicable),
      role,
      leaderId,
      term
    }
    state.outbox = []
    state.immediate = []
    state.confirmedReads = state.confirmedReads.filter(({ index }) => index > log.applicable)
    this.#saved = ready.hardState ?? this.#saved
    this.#savedVoterState = state.voterState
    this.#reported = { role, leaderId, term }
    this.#outstanding = ready
    return ready
  }

  /** Everything in `ready` is durable and applied. */
  advance(ready: Ready): void {
    assert(this.#outstanding === ready, 'the Ready that was taken last is advanced')
    this.#outstanding = undefined
    const { log, role } = this.#state
    if (ready.snapshot !== undefined) log.snapshotDone(ready.snapshot)
    log.stabilize(ready.entries)
    const applied = ready.committed.at(-1)
    if (applied !== undefined) log.applyTo(applied.index)
    if (role === 'leader') advanceCommit(this.#state)
  }

  /**
   * A snapshot of the state machine, up to an applied entry, is durable. Keeps a tail of entries for slow followers.
   */
  compact(snapshot: Snapshot): void {
    this.#state.log.compact(snapshot, this.#tailEntries)
  }

  /** The transport could not send to voter `id`. */
  reportUnreachable(id: number): void {
    if (this.#state.leadership?.followers.has(id) === true) markUnreachable(this.#state, id)
  }

  /** The transport delivered a snapshot to voter `id`, or failed to. */
  reportSnapshot(id: number, ok: boolean): void {
    if (this.#state.leadership?.followers.has(id) === true) snapshotReported(this.#state, id, ok)
  }

  get term(): number {
    return this.#state.term
  }
  get role(): Role {
    return this.#state.role
  }
  get commit(): number {
    return this.#state.log.committed
  }
  /** Index of the last entry in the log. */
  get last(): number {
    return this.#state.log.last
  }
  /** Whether this node may vote and lead. */
  get canVote(): boolean {
    return this.#state.voterState.canVote
  }

  /** A leader needs no tick before its next heartbeat or check of the quorum; 1 for the other roles. */
  get ticksUntilDue(): number {
    const { electionElapsed, leadership, settings } = this.#state
    if (leadership === undefined) return 1
    return Math.min(settings.heartbeatTicks - leadership.heartbeatElapsed, settings.electionTicks - electionElapsed)
  }

  /** Whether this is a voting follower that has had no tick since the last message of its leader. */
  get hasJustHeardLeader(): boolean {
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
      ...missingVoters(this.#state),
      followers: [...(leadership?.followers.values() ?? [])].map((follower) => follower.status())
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

/** Moves this node to a newer term, or replies to a message of an older one. False when nothing is left to do. */
function passesTermGate(state: RaftState, message: Message): boolean {
  const { kind, from, term } = message
  if (term > state.term) {
    const asksVote = kind === 'pre-vote' || kind === 'vote'
    if (asksVote && inLease(state) && !isTransferVote(message)) return false
    // A pre-vote asks about a term that no node has entered yet.
    if (kind === 'pre-vote' || (kind === 'pre-vote-reply' && !message.reject)) return true
    becomeFollower(state, term, isOfLeader(kind) ? from : 0)
    return true
  }
  if (term === state.term) return true
  // A sender that is behind must learn the newer term, or it could neither lead nor be elected. A leader learns it from
  // any append-reply, a candidate from a rejection.
  if (isOfLeader(kind)) send(state, 'append-reply', from)
  else if (kind === 'pre-vote') send(state, 'pre-vote-reply', from, { reject: true })
  else if (kind === 'vote') send(state, 'vote-reply', from, { reject: true })
  return false
}

/**
 * How many voters campaign before this one when leader `id` is lost; ids are taken as a ring that begins after `id`.
 */
function campaignOrder(id: number, { id: own, voters }: RaftSettings): number {
  const before = (one: number) => (id < own ? id < one && one < own : one > id || one < own)
  return voters.filter(before).length
}

export function isOfLeader(kind: MessageKind): boolean {
  return kind === 'append' || kind === 'heartbeat' || kind === 'snapshot'
}

function dispatch(state: RaftState, message: Message): void {
  if (isOfLeader(message.kind)) followLeader(state, message.from)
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
