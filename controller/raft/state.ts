// The state of one Raft node, its outbox, and the transitions between the four roles.

import { assert } from '../../src/lib/base/assert.ts'
import type { RaftLog } from './log.ts'
import { Progress } from './progress.ts'
import {
  plainMessage,
  type ConfirmedRead,
  type InitialVoter,
  type Membership,
  type Message,
  type RaftMessageFields,
  type PlainMessage,
  type RaftRole,
  type SnapshotMeta,
  type VoterState
} from './types.ts'

/** The limit on in-flight bytes per follower, as a multiple of `maxAppendBytes`. */
const WINDOW_APPENDS = 8

export interface RaftSettings {
  readonly id: number
  /** The configured membership, which applies until the log records another one. */
  readonly initialMembership: Membership
  /** True if this node joins an existing cluster, and therefore never takes part in a bootstrap. */
  readonly join: boolean
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly maxInflightMessages: number
  readonly maxAppendBytes: number
  /** Returns a uniformly distributed integer in [0, bound). */
  random(bound: number): number
}

export interface PendingRead extends ConfirmedRead {
  /** The read is confirmed once a majority has acknowledged this round of heartbeats. */
  readonly round: number
}

/** The volatile state of a leader. It is re-created after each election that this node wins. */
export interface LeaderState {
  readonly followers: Map<number, Progress>
  /**
   * The index of the first entry of this term. Until this entry is committed, the leader commits no earlier entries and
   * serves no reads.
   */
  readonly firstIndex: number
  /** The commit index when the election timer last expired. A follower that has reached it is not far behind. */
  checkedCommit: number
  /** The target of the leadership transfer in progress, or 0 if there is none. */
  transferee: number
  transferElapsed: number
  heartbeatElapsed: number
  /**
   * True if the next Ready must include append messages, because there are new entries or the commit index has
   * advanced.
   */
  appendPending: boolean
  /** Unconfirmed ReadIndex requests, oldest first. */
  reads: PendingRead[]
  readRound: number
  /** True until the heartbeats for `readRound` are sent. Until then, further reads can share that round. */
  readRoundOpen: boolean
}

/** The information that a non-voting node has collected from bootstrap probes. It is not persisted. */
export interface BootstrapState {
  /** The store id of each peer, keyed by node id. */
  readonly storeIds: Map<number, number>
  /** The peers that have persisted the same initial voter set as this node. */
  readonly agreed: Set<number>
  /** Ticks since this node last sent probes. */
  elapsed: number
}

/** What a restarted node has learned from the other voters. It is not persisted. See survey.ts. */
export interface SurveyState {
  readonly processId: number
  readonly timeoutTicks: number
  /** The voters whose replies this node is waiting for. */
  readonly unheard: Set<number>
  /** Whether a leader, or else any other node, has sent a message during the survey. */
  contact: 'none' | 'peer' | 'leader'
  /** The highest term in which an earlier process may have voted. */
  term: number
  /** The last entry of the most recent reported log, for as long as the local log is older. */
  newest: (SnapshotMeta & { readonly from: number }) | undefined
  ticks: number
  /** The ticks that count toward the timeouts. */
  waitedTicks: number
  /** The voters that this node has stopped waiting for, because of a timeout. */
  missed: readonly number[]
}

export interface RaftState {
  readonly settings: RaftSettings
  readonly log: RaftLog
  term: number
  /** The node that this node voted for in the current term, or 0 if it has not voted. */
  vote: number
  voterState: VoterState
  readonly bootstrap: BootstrapState
  /** Undefined if this process created the store. */
  survey: SurveyState | undefined
  role: RaftRole
  /** The id of the current leader, or 0 if it is unknown. */
  leaderId: number
  /** Ticks since the election timer was reset. A leader resets it every `electionTicks`. */
  electionElapsed: number
  /** The randomized election timeout, in the range [electionTicks, 2 * electionTicks). */
  electionTimeout: number
  /** The votes of the current round by node id, including this node's own vote. True means granted. */
  votes: Map<number, boolean>
  leadership: LeaderState | undefined
  /** Messages that may be sent only after the state in the next Ready is durable. */
  outbox: Message[]
  /** The appends and heartbeats that the leader may send without waiting for its own disk write to finish. */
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
    survey: undefined,
    role: 'follower',
    leaderId: 0,
    electionElapsed: 0,
    electionTimeout: randomElectionTimeout(settings),
    votes: new Map(),
    leadership: undefined,
    outbox: [],
    immediate: [],
    confirmedReads: []
  }
}

const NO_MEMBERSHIP: Membership = { index: 0, origin: 0, members: [] }

/**
 * Returns the membership at `index`, which defaults to the end of the log. A joining node knows no members at first. If
 * its store may vote although its log records no membership, it has replaced one of the initial voters.
 */
export function membershipOf({ log, settings, voterState }: RaftState, index = log.last): Membership {
  return log.membershipAt(index) ?? (settings.join && !voterState.canVote ? NO_MEMBERSHIP : settings.initialMembership)
}

export function votersOf({ members }: Membership): number[] {
  return members.filter(({ voter }) => voter).map(({ id }) => id)
}

export function otherVoters(state: RaftState): number[] {
  return votersOf(membershipOf(state)).filter((id) => id !== state.settings.id)
}

export function isVoter({ members }: Membership, id: number): boolean {
  return members.some((member) => member.id === id && member.voter)
}

/** Queues a message. Its term is `fields.term` if that is set, and the current term otherwise. */
export function send(
  state: RaftState,
  kind: PlainMessage['kind'],
  to: number,
  fields: Partial<RaftMessageFields> = {}
): void {
  const immediate = kind === 'append' || kind === 'heartbeat'
  const queue = immediate ? state.immediate : state.outbox
  queue.push(plainMessage(kind, state.settings.id, to, fields.term ?? state.term, fields))
}

/** Queues a reply to the leader. The reply includes the store id and voter status, as only voters' replies count. */
export function replyToLeader(
  state: RaftState,
  kind: 'append-reply' | 'heartbeat-reply' | 'snapshot-reply',
  to: number,
  fields: Partial<RaftMessageFields>
): void {
  send(state, kind, to, { storeId: reportedStoreId(state), nonVoting: !state.voterState.canVote, ...fields })
}

/** Returns the id by which a leader knows this node's store. It changes with each restart (see survey.ts). */
export function reportedStoreId({ survey, voterState }: RaftState): number {
  return survey?.processId ?? voterState.storeId
}

/** Allows this node to vote and campaign, and resets its election timer. */
export function becomeVoter(state: RaftState, initialVoters: readonly InitialVoter[]): void {
  state.voterState = { storeId: state.voterState.storeId, canVote: true, initialVoters }
  state.electionElapsed = 0
}

/**
 * Becomes a follower. The vote is cleared only if the term increases, because a vote is binding for its entire term.
 */
export function becomeFollower(state: RaftState, term: number, leaderId: number): void {
  assert(term >= state.term, () => `term must not decrease from ${state.term} to ${term}`)
  enterTerm(state, term)
  enterRole(state, 'follower', leaderId)
}

/** Becomes a pre-candidate. The term and vote do not change, so a pre-vote cannot disrupt a working leader. */
export function becomePreCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'invalid transition from leader to pre-candidate')
  enterRole(state, 'pre-candidate', 0)
  state.votes.set(state.settings.id, true)
}

export function becomeCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'invalid transition from leader to candidate')
  enterTerm(state, state.term + 1)
  enterRole(state, 'candidate', 0)
  state.vote = state.settings.id
  state.votes.set(state.settings.id, true)
}

/** Becomes the leader and appends an empty entry. Committing that entry also commits all earlier entries. */
export function becomeLeader(state: RaftState): LeaderState {
  assert(state.role === 'candidate', () => `invalid transition from ${state.role} to leader`)
  const { settings, log } = state
  enterRole(state, 'leader', settings.id)
  const leadership: LeaderState = {
    followers: new Map(),
    firstIndex: log.last + 1,
    checkedCommit: log.last + 1,
    transferee: 0,
    transferElapsed: 0,
    heartbeatElapsed: 0,
    appendPending: true,
    reads: [],
    readRound: 0,
    readRoundOpen: false
  }
  state.leadership = leadership
  trackMembers(state, leadership)
  log.append([{ index: log.last + 1, term: state.term, data: new Uint8Array() }])
  return leadership
}

/** Updates the leader's followers to match the membership. A node that is added again starts with no progress. */
export function trackMembers(state: RaftState, { followers }: LeaderState): void {
  const { settings, log } = state
  const { members } = membershipOf(state)
  const limits = { messages: settings.maxInflightMessages, bytes: WINDOW_APPENDS * settings.maxAppendBytes }
  for (const { id, voter } of members) {
    if (id === settings.id) continue
    const known = followers.get(id)
    const follower = known === undefined || known.role === 'removed' ? new Progress(id, log.last + 1, limits) : known
    follower.role = voter ? 'voter' : 'learner'
    followers.set(id, follower)
  }
  for (const follower of followers.values()) {
    if (!members.some(({ id }) => id === follower.id)) follower.role = 'removed'
  }
}

/** True if the leader was in contact within the election timeout. Vote requests are ignored during this lease. */
export function inLease(state: RaftState): boolean {
  return state.leaderId !== 0 && state.electionElapsed < state.settings.electionTicks
}

function enterTerm(state: RaftState, term: number): void {
  if (term === state.term) return
  state.term = term
  state.vote = 0
}

function enterRole(state: RaftState, role: RaftRole, leaderId: number): void {
  state.role = role
  state.leaderId = leaderId
  state.electionElapsed = 0
  state.electionTimeout = randomElectionTimeout(state.settings)
  state.votes = new Map()
  state.leadership = undefined
}

function randomElectionTimeout(settings: RaftSettings): number {
  return settings.electionTicks + settings.random(settings.electionTicks)
}
