// Values that go into and come out of the Raft core: entries, hard state, snapshots, messages, the Ready of one turn.

/** One slot of the Raft log. Indexes and terms begin at 1. Empty data is the entry a leader begins its term with. */
export interface Entry {
  readonly index: number
  readonly term: number
  readonly data: Uint8Array
}

/** What must survive a crash beside the entries. */
export interface HardState {
  /** Highest term seen; 0 on a new node. */
  readonly term: number
  /** The node voted for in `term`; 0 = none. Node ids are >= 1. */
  readonly vote: number
  /** May lag after a crash: it is learned again from the leader. */
  readonly commit: number
}

/** A member of the voter set that the bootstrap fixed. */
export interface InitialVoter {
  readonly id: number
  /** As in VoterState. */
  readonly storeId: number
}

/** Whether a store may vote; bootstrap.ts has the rules. Must survive a crash like the hard state. */
export interface VoterState {
  /** Random id of this store, drawn when its directory is made. 0 in tests only. */
  readonly storeId: number
  /** The store may vote and lead, and its acknowledgements count. Never turns false again. */
  readonly canVote: boolean
  /** The voter set that this store fixed in the bootstrap, itself included, by node id; empty = none. */
  readonly initialVoters: readonly InitialVoter[]
}

/** The last entry that a snapshot covers. */
export interface SnapshotMeta {
  readonly index: number
  readonly term: number
}

export interface Snapshot extends SnapshotMeta {
  readonly data: Uint8Array
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export const MESSAGE_KINDS = [
  'pre-vote',
  'pre-vote-reply',
  'vote',
  'vote-reply',
  'append',
  'append-reply',
  'heartbeat',
  'heartbeat-reply',
  'snapshot',
  'snapshot-reply',
  'timeout-now',
  'bootstrap-probe'
] as const

export type MessageKind = (typeof MESSAGE_KINDS)[number]

/** Fields of every message. Those that a kind does not use are 0, false or empty: all messages have one shape. */
export interface MessageFields {
  readonly from: number
  readonly to: number
  /** Term of the sender. In a pre-vote and the reply that grants it: the term in which the sender would campaign. */
  readonly term: number
  /**
   * append: the entry before `entries`. append-reply: the last entry known to match, or the one that was rejected.
   * snapshot-reply: the last entry known to match. vote, pre-vote: the sender's last entry.
   */
  readonly index: number
  /** append: term of the entry at `index`. vote, pre-vote: term of the sender's last entry. */
  readonly logTerm: number
  /** append, heartbeat: how far the receiver may commit. */
  readonly commit: number
  /** Replies to append, vote and pre-vote: the request is rejected. */
  readonly reject: boolean
  /**
   * append-reply that rejects: the highest index at which the logs may match, and the sender's term there (0 =
   * unknown).
   */
  readonly rejectHint: number
  readonly hintTerm: number
  /**
   * heartbeat and its reply: round of read-index (0 = none). vote: 1 in a leadership transfer, which ignores leases.
   */
  readonly context: number
  /**
   * append. bootstrap-probe: `index` and `term` of each hold node id and store id of one initial voter, without data.
   */
  readonly entries: readonly Entry[]
  /**
   * bootstrap-probe and replies to a leader: the sender's store. append: the store that may vote from now on (0 =
   * none).
   */
  readonly storeId: number
  /** bootstrap-probe and replies to a leader: the sender's store may not vote. */
  readonly nonVoting: boolean
}

/** Any kind but a snapshot. */
export interface PlainMessage extends MessageFields {
  readonly kind: Exclude<MessageKind, 'snapshot'>
  readonly snapshot: undefined
}

/** Carries the whole snapshot; the transport cuts it into chunks. */
export interface SnapshotMessage extends MessageFields {
  readonly kind: 'snapshot'
  readonly snapshot: Snapshot
}

export type Message = PlainMessage | SnapshotMessage

/** A read-index request that may be answered now. */
export interface ConfirmedRead {
  /** As given to `readIndex`. */
  readonly context: number
  /** Commit index when the read was requested. It is applied once this Ready's `committed` are. */
  readonly index: number
}

/** The work of one turn: send `immediate`; persist `snapshot`, `entries`, `hardState`; send `messages`; apply. */
export interface Ready {
  /** To persist; undefined when nothing changed since the last Ready. */
  readonly hardState: HardState | undefined
  /** To persist; undefined when nothing changed since the last Ready. */
  readonly voterState: VoterState | undefined
  /** To persist; they replace everything from entries[0].index on. */
  readonly entries: readonly Entry[]
  /** Received from the leader: to persist before `entries`, since it replaces the whole log, and to restore from. */
  readonly snapshot: Snapshot | undefined
  /** May be sent only after hardState, voterState, entries and snapshot of this Ready are durable. */
  readonly messages: readonly Message[]
  /** Appends and heartbeats of a leader, which may be sent before this Ready is durable. */
  readonly immediate: readonly Message[]
  /** To apply, in order, after `snapshot`; all of them were stable before this Ready. */
  readonly committed: readonly Entry[]
  /** To answer after `committed` is applied. */
  readonly reads: readonly ConfirmedRead[]
  readonly role: Role
  /** 0 = unknown. */
  readonly leaderId: number
  readonly term: number
}

export type FollowerState = 'probe' | 'replicate' | 'snapshot'

export interface FollowerStatus {
  readonly id: number
  /** Highest entry known to be durable there. */
  readonly match: number
  /** The entry to send next. */
  readonly next: number
  readonly state: FollowerState
  /** The leader heard from it since it last checked its quorum. */
  readonly recentActive: boolean
  /** Whether its store may vote, as far as the leader knows. */
  readonly canVote: boolean
}

export interface RaftStatus {
  readonly id: number
  readonly term: number
  readonly role: Role
  /** 0 = unknown. */
  readonly leaderId: number
  readonly commit: number
  readonly applied: number
  readonly stable: number
  readonly last: number
  /** Target of the leadership transfer under way; 0 = none. */
  readonly transferee: number
  /** Whether this node may vote and lead. */
  readonly canVote: boolean
  /** Of a non-voting node: voters it has not heard from, and voters whose store is not the one in the voter set. */
  readonly unheard: readonly number[]
  readonly replaced: readonly number[]
  /** Empty unless this node leads. */
  readonly followers: readonly FollowerStatus[]
}

export function isMessageKind(kind: string): kind is MessageKind {
  return (MESSAGE_KINDS as readonly string[]).includes(kind)
}

const NO_ENTRIES: readonly Entry[] = []

/** `fields` are those that this kind uses. */
export function plainMessage(
  kind: PlainMessage['kind'],
  from: number,
  to: number,
  term: number,
  fields: Partial<MessageFields> = {}
): PlainMessage {
  return {
    kind,
    from,
    to,
    term,
    index: fields.index ?? 0,
    logTerm: fields.logTerm ?? 0,
    commit: fields.commit ?? 0,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? 0,
    hintTerm: fields.hintTerm ?? 0,
    context: fields.context ?? 0,
    entries: fields.entries ?? NO_ENTRIES,
    storeId: fields.storeId ?? 0,
    nonVoting: fields.nonVoting ?? false,
    snapshot: undefined
  }
}

export function snapshotMessage(from: number, to: number, term: number, snapshot: Snapshot): SnapshotMessage {
  return { ...plainMessage('snapshot-reply', from, to, term), kind: 'snapshot', snapshot }
}

/** One line for traces and logs: `1→2 append t3 prev 4/2 commit 3 [5/3 6/3]`. */
export function describe(message: Message): string {
  return `${message.from}→${message.to} ${message.kind} t${message.term}${detail(message)}`
}

function detail(message: Message): string {
  switch (message.kind) {
    case 'pre-vote':
    case 'vote':
      return ` last ${message.index}/${message.logTerm}${message.context === 1 ? ' transfer' : ''}`
    case 'pre-vote-reply':
    case 'vote-reply':
      return message.reject ? ' refused' : ' granted'
    case 'append': {
      const entries = message.entries.map(({ index, term, data }) => `${index}/${term}${data.length === 0 ? '∅' : ''}`)
      const promotion = message.storeId === 0 ? '' : ` promotes ${message.storeId}`
      return ` prev ${message.index}/${message.logTerm} commit ${message.commit} [${entries.join(' ')}]${promotion}`
    }
    case 'append-reply':
      return message.reject
        ? ` refused ${message.index} hint ${message.rejectHint}/${message.hintTerm}${store(message)}`
        : ` match ${message.index}${store(message)}`
    case 'heartbeat':
      return ` commit ${message.commit}${round(message)}`
    case 'heartbeat-reply':
      return `${round(message)}${store(message)}`
    case 'snapshot':
      return ` ${message.snapshot.index}/${message.snapshot.term}`
    case 'snapshot-reply':
      return ` match ${message.index}${store(message)}`
    case 'timeout-now':
      return ''
    case 'bootstrap-probe': {
      const initialVoters = message.entries.map(({ index, term }) => `${index}=${term}`)
      return `${store(message)}${message.nonVoting ? '' : ' voting'} voter set [${initialVoters.join(' ')}]`
    }
  }
}

function round({ context }: Message): string {
  return context === 0 ? '' : ` round ${context}`
}

function store({ storeId, nonVoting }: Message): string {
  return nonVoting ? ` non-voting ${storeId}` : ''
}
