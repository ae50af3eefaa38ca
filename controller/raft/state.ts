// The state of one Raft node, its outbox, and the transitions between the four roles.

import { assert } from '../../src/base/assert.ts'
import type { RaftLog } from './log.ts'
import { Progress } from './progress.ts'
import {
  plainMessage,
  type ConfirmedRead,
  type InitialVoter,
  type Message,
  type MessageFields,
  type PlainMessage,
  type Role,
  type VoterState
} from './types.ts'

/** Limit of the bytes in flight to one follower, as a number of appends of full size. */
const WINDOW_APPENDS = 8

export interface RaftSettings {
  readonly id: number
  /** All voters, this node included. They never change. */
  readonly voters: readonly number[]
  /** All voters but this node. */
  readonly peers: readonly number[]
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly maxInflightMessages: number
  readonly maxAppendBytes: number
  /** Uniform integer in [0, bound). */
  random(bound: number): number
}

export interface PendingRead extends ConfirmedRead {
  /** Confirmed when a majority has acknowledged this round. */
  readonly round: number
}

/** State that only a leader has, made anew for each term in which this node leads. */
export interface Leadership {
  readonly followers: ReadonlyMap<number, Progress>
  /** First entry of the term. Until it is committed nothing counts as committed and no read is answered. */
  readonly firstIndex: number
  /** Target of the leadership transfer under way; 0 = none. */
  transferee: number
  transferElapsed: number
  heartbeatElapsed: number
  /** The next Ready must send appends, for new entries or a new commit index. */
  appendPending: boolean
  /** Oldest first. */
  reads: PendingRead[]
  readRound: number
  /** The heartbeats of `readRound` were not sent yet, so further reads may join this round. */
  readRoundOpen: boolean
}

/** What a non-voting node has learnt from the bootstrap probes of others; not kept on disk. */
export interface Bootstrap {
  /** By node id. */
  readonly storeIds: Map<number, number>
  /** Nodes that have fixed the same voter set as this one. */
  readonly agreed: Set<number>
  /** Ticks since this node last sent probes. */
  elapsed: number
}

export interface RaftState {
  readonly settings: RaftSettings
  readonly log: RaftLog
  term: number
  /** 0 = none in this term. */
  vote: number
  voterState: VoterState
  readonly bootstrap: Bootstrap
  role: Role
  /** 0 = unknown. */
  leaderId: number
  /** Ticks since the election timer was reset; for a leader, since it last checked its quorum. */
  electionElapsed: number
  /** In [electionTicks, 2 * electionTicks). */
  electionTimeout: number
  /** Replies in this round of votes, by node id, this node's own vote included: true = granted. */
  votes: Map<number, boolean>
  leadership: Leadership | undefined
  /** Messages to send once the state of this turn is durable. */
  outbox: Message[]
  /** A leader's appends and heartbeats, which need not wait for its disk. */
  immediate: Message[]
  confirmedReads: ConfirmedRead[]
}

export function initialState(
  settings: RaftSettings,
  log: RaftLog,
  term: number,
  vote: number,
  voterState: VoterState
): RaftState {
  return {
    settings,
    log,
    term,
    vote,
    voterState,
    bootstrap: { storeIds: new Map(), agreed: new Set(), elapsed: settings.heartbeatTicks },
    role: 'follower',
    leaderId: 0,
    electionElapsed: 0,
    electionTimeout: drawTimeout(settings),
    votes: new Map(),
    leadership: undefined,
    outbox: [],
    immediate: [],
    confirmedReads: []
  }
}

/** Queues a message of the current term, or of `fields.term`. */
export function send(
  state: RaftState,
  kind: PlainMessage['kind'],
  to: number,
  fields: Partial<MessageFields> = {}
): void {
  const immediate = kind === 'append' || kind === 'heartbeat'
  const queue = immediate ? state.immediate : state.outbox
  queue.push(plainMessage(kind, state.settings.id, to, fields.term ?? state.term, fields))
}

/** Queues a reply to a leader, with the id of this store and whether it may vote: only then does the reply count. */
export function answer(
  state: RaftState,
  kind: 'append-reply' | 'heartbeat-reply' | 'snapshot-reply',
  to: number,
  fields: Partial<MessageFields>
): void {
  const { storeId, canVote } = state.voterState
  send(state, kind, to, { storeId, nonVoting: !canVote, ...fields })
}

/** From now on this node may vote and campaign. Its election timer starts over. */
export function becomeVoter(state: RaftState, initialVoters: readonly InitialVoter[]): void {
  state.voterState = { storeId: state.voterState.storeId, canVote: true, initialVoters }
  state.electionElapsed = 0
}

/** Keeps the vote unless the term grows: a vote is valid for its whole term. */
export function becomeFollower(state: RaftState, term: number, leaderId: number): void {
  assert(term >= state.term, () => `term ${term} is not below ${state.term}`)
  enterTerm(state, term)
  enterRole(state, 'follower', leaderId)
}

/** Neither term nor vote change, so that a pre-vote disturbs no leader. */
export function becomePreCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'a leader does not campaign')
  enterRole(state, 'pre-candidate', 0)
  state.votes.set(state.settings.id, true)
}

export function becomeCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'a leader does not campaign')
  enterTerm(state, state.term + 1)
  enterRole(state, 'candidate', 0)
  state.vote = state.settings.id
  state.votes.set(state.settings.id, true)
}

/** Begins the term with an empty entry. Once that is committed, so is everything before it. */
export function becomeLeader(state: RaftState): Leadership {
  assert(state.role === 'candidate', () => `a ${state.role} does not become leader`)
  const { settings, log } = state
  enterRole(state, 'leader', settings.id)
  const limits = { messages: settings.maxInflightMessages, bytes: WINDOW_APPENDS * settings.maxAppendBytes }
  const followers = new Map(settings.peers.map((id) => [id, new Progress(id, log.last + 1, limits)]))
  const leadership: Leadership = {
    followers,
    firstIndex: log.last + 1,
    transferee: 0,
    transferElapsed: 0,
    heartbeatElapsed: 0,
    appendPending: true,
    reads: [],
    readRound: 0,
    readRoundOpen: false
  }
  state.leadership = leadership
  log.append([{ index: log.last + 1, term: state.term, data: new Uint8Array() }])
  return leadership
}

/** Whether a leader was heard within the election timeout. Votes for others are refused meanwhile. */
export function inLease(state: RaftState): boolean {
  return state.leaderId !== 0 && state.electionElapsed < state.settings.electionTicks
}

function enterTerm(state: RaftState, term: number): void {
  if (term === state.term) return
  state.term = term
  state.vote = 0
}

function enterRole(state: RaftState, role: Role, leaderId: number): void {
  state.role = role
  state.leaderId = leaderId
  state.electionElapsed = 0
  state.electionTimeout = drawTimeout(state.settings)
  state.votes = new Map()
  state.leadership = undefined
}

function drawTimeout(settings: RaftSettings): number {
  return settings.electionTicks + settings.random(settings.electionTicks)
}
