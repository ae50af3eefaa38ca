// Checks the Raft invariants (R1 to R16 in test/tools/sim/INVARIANTS.md) after each event, write, sent message and
// applied entry. The oracle has a global view, which includes every disk and the acknowledged writes of crashed
// processes.

import type { LogEntry, Membership, MembershipChange, Message, VoterState } from '../../../controller/raft/types.ts'
import type { StoreUpdate } from '../../../controller/store/raft-store.ts'
import type { LoadedStore } from '../../../controller/store/load-store.ts'
import { decodeState, type StoreState } from '../../../controller/store/log-codec.ts'
import { assert } from '../../../src/lib/base/assert.ts'
import { describe as rendered } from '../../support/raft-text.ts'
import { afterChange, encodeMembers, isMajority, isMembership, votersIn } from './membership-model.ts'

/** The content of a store as of its last acknowledged write. Snapshots are expanded, so the log starts at index 1. */
export interface PersistedState {
  term: number
  vote: number
  voterState: VoterState
  /** The term of each entry. Position 0 holds log index 1. */
  terms: number[]
  /** The value of each entry; see `valueOf`. */
  values: number[]
}

/** The part of a node's state that the invariant checks read. */
export interface ObservedVoter {
  readonly id: number
  readonly persisted: PersistedState
  /**
   * The state of this node's store before each wipe or rollback. An earlier acknowledgment can arrive afterward,
   * and then still counts toward a quorum.
   */
  readonly wipedStores: readonly PersistedState[]
  readonly status:
    | {
        readonly term: number
        readonly role: string
        readonly commit: number
        readonly applied: number
        readonly membership: Membership
      }
    | undefined
  /** The highest commit index and applied index since the process started. */
  seen: { commit: number; applied: number }
  /** True if a write of Raft state has failed since the process started. */
  readonly failed: boolean
  readonly hasSurveyTimedOut?: boolean
  /** Returns the state record that would survive a power loss at this moment. */
  durableState(): Uint8Array | undefined
}

export interface AppliedState {
  readonly index: number
  readonly hash: number
}

const TERMS = 2 ** 24

export class RaftOracle {
  readonly #nodes: readonly ObservedVoter[]
  /** The initial membership, followed by the committed ones. */
  readonly #memberships: { readonly index: number; readonly value: number }[]
  /** The memberships that leaders have appended at indexes that are not committed yet. */
  #proposed: { readonly index: number; readonly value: number }[] = []
  /** The append-only committed log. Position 0 holds log index 1. Each hash covers all entries up to its index. */
  readonly #terms: number[] = []
  readonly #values: number[] = []
  readonly #hashes: number[] = []
  /** The leader of each term, and the membership that it must be using. */
  readonly #leaders = new Map<number, { readonly id: number; membership: number }>()
  /** The voters that granted a vote, keyed by term and then by candidate. */
  readonly #grants = new Map<number, Map<number, Set<number>>>()
  /** The value of each entry and the term of the preceding entry, keyed by index and term. */
  readonly #slots = new Map<number, { readonly value: number; readonly previous: number }>()
  /** The candidate that received the vote, keyed by store and term. */
  readonly #votes = new Map<string, number>()
  /** The node whose disk was rolled back, until it has applied a proposal that is later than `lastValue`. */
  #rollback: { readonly node: ObservedVoter; readonly lastValue: number } | undefined
  /** Set once the run has left the fault model (docs/internals/fault-model.md), which voids the invariants. */
  exemption: 'rollbackTimedOut' | 'rollbackOfMembership' | undefined

  constructor(nodes: readonly ObservedVoter[], voters: readonly number[]) {
    this.#nodes = nodes
    this.#memberships = [{ index: 0, value: encodeMembers(voters.map((id) => ({ id, voter: true }))) }]
  }

  get committed(): number {
    return this.#terms.length
  }
  get leaders(): number {
    return this.#leaders.size
  }
  /** The latest committed membership, encoded as in membership-model.ts. */
  get membership(): number {
    return this.#memberships.at(-1)!.value
  }
  /** The latest committed membership, and those that may yet be committed. */
  get possibleMemberships(): number[] {
    return [this.membership, ...this.#proposed.map(({ value }) => value)]
  }

  get rolledBack(): ObservedVoter | undefined {
    return this.#rollback?.node
  }

  /** Called after the disk of `node` was rolled back. `lastValue` is the value of the latest proposal. */
  afterRollback(node: ObservedVoter, lastValue: number): void {
    this.#rollback = { node, lastValue }
    const known = votersIn(this.#membershipOf(node.persisted))
    const voters = this.possibleMemberships.flatMap(votersIn)
    if (voters.some((id) => id !== node.id && !known.includes(id))) this.exemption ??= 'rollbackOfMembership'
  }

  /** Called when a leader has accepted a membership change. Checks that the change is in effect at once (R16). */
  changed({ id, status }: ObservedVoter, change: MembershipChange, at: { index: number; term: number }): void {
    const leader = this.#leaders.get(at.term)!
    leader.membership = afterChange(leader.membership, change)
    this.#proposed.push({ index: at.index, value: leader.membership })
    assert(
      encodeMembers(status!.membership.members) === leader.membership,
      () => `R16: after ${JSON.stringify(change)}, leader ${id} uses ${JSON.stringify(status!.membership)}`
    )
  }

  // ---- after each event -------------------------------------------------------------------------------------

  check(node: ObservedVoter): void {
    const { status, seen, persisted, id } = node
    if (status === undefined) return
    const { commit, applied, term, role } = status
    if (this.#rollback?.node === node) {
      const { lastValue } = this.#rollback
      if (node.hasSurveyTimedOut === true) this.exemption ??= 'rollbackTimedOut'
      if (this.#values.slice(0, applied).some((value) => value > lastValue)) this.#rollback = undefined
    }
    assert(
      commit >= seen.commit && applied >= seen.applied && applied <= commit,
      () => `R7: node ${id} regressed from commit ${seen.commit}, applied ${seen.applied} to ${commit}, ${applied}`
    )
    node.seen = { commit, applied }
    assert(
      term >= persisted.term,
      () => `R9: node ${id} is in term ${term}, below its persisted term ${persisted.term}`
    )
    // A sole voter is elected before its term is durable. `checkSent` verifies that no other node learns of it.
    if (role === 'leader' && term === persisted.term) {
      this.#checkLeader(node, term)
      if (commit > this.#terms.length) this.#checkCommit(node, commit, term)
    }
    assert(
      commit <= this.#terms.length,
      () => `R5: node ${id} has commit index ${commit}, but only ${this.#terms.length} entries are committed`
    )
    this.#checkMembership(id, status.membership, commit)
  }

  /** Checks that a node uses the membership at its commit index, unless it has appended a later one (R16). */
  #checkMembership(id: number, { index, members }: Membership, commit: number): void {
    if (index > commit) return
    const expected = this.#memberships.findLast((membership) => membership.index <= commit)!
    assert(
      index === expected.index && (index === 0 || encodeMembers(members) === expected.value),
      () => `R16: node ${id} uses ${JSON.stringify(members)} from entry ${index}, expected entry ${expected.index}`
    )
  }

  /** Returns the latest membership in a log, ignoring the entries of `term` and later terms. */
  #membershipOf({ terms, values }: PersistedState, term = Infinity): number {
    return values.findLast((value, at) => isMembership(value) && terms[at]! < term) ?? this.#memberships[0]!.value
  }

  /** Checks that the term has one leader (R1) and that a new leader has all committed entries (R4). */
  #checkLeader({ id, persisted }: ObservedVoter, term: number): void {
    const known = this.#leaders.get(term)?.id
    assert(known === undefined || known === id, () => `R1: nodes ${known} and ${id} are both leader in term ${term}`)
    if (known !== undefined) return
    const membership = this.#membershipOf(persisted, term)
    this.#leaders.set(term, { id, membership })
    const granted = this.#grantsOf(term, id).add(id)
    assert(
      isMajority(membership, (voter) => granted.has(voter)),
      () => `R1: node ${id} became leader in term ${term} with votes only from ${[...granted].join()}`
    )
    for (let at = 0; at < this.#terms.length; at++) {
      assert(
        persisted.terms[at] === this.#terms[at] && persisted.values[at] === this.#values[at],
        () => `R4: leader ${id} of term ${term} lacks the committed entry ${at + 1}/${this.#terms[at]}`
      )
    }
  }

  /** Checks that the entry at a leader's commit index has the leader's term and is durable on a majority (R2, R8). */
  #checkCommit({ id }: ObservedVoter, commit: number, term: number): void {
    const at = commit - 1
    const holds = ({ voterState, terms }: PersistedState) => voterState.canVote && terms[at] === term
    const copyOn = (voter: number) => {
      const { persisted, wipedStores } = this.#nodes[voter - 1]!
      return [persisted, ...wipedStores].find(holds)
    }
    const { membership } = this.#leaders.get(term)!
    const holders = votersIn(membership).flatMap((voter) => copyOn(voter) ?? [])
    assert(
      isMajority(membership, (voter) => copyOn(voter) !== undefined),
      () => `R2, R8: node ${id} committed index ${commit} in term ${term}, but it is on only ${holders.length} voters`
    )
    const { terms, values } = holders[0]!
    for (let next = this.#terms.length; next < commit; next++) {
      this.#terms.push(terms[next]!)
      this.#values.push(values[next]!)
      this.#hashes.push(chainHash(this.#hashes.at(-1) ?? 0, terms[next]!, values[next]!))
      if (isMembership(values[next]!)) this.#memberships.push({ index: next + 1, value: values[next]! })
    }
    this.#proposed = this.#proposed.filter(({ index }) => index > commit)
    for (const node of this.#nodes) if (node.persisted.terms[at] !== term) this.#checkUnelectable(node, commit)
  }

  /**
   * Checks that a node that lacks a committed entry could not win an election if all nodes restarted now (R15). This
   * detects a violation of R4 without waiting for the unlucky election.
   */
  #checkUnelectable({ id, persisted }: ObservedVoter, commit: number): void {
    if (!persisted.voterState.canVote) return
    const position = ({ terms }: PersistedState) => (terms.at(-1) ?? 0) * 2 ** 32 + terms.length
    const wouldGrant = (voter: number) => {
      const other = this.#nodes[voter - 1]!.persisted
      // A rolled-back node does not vote by its own log alone.
      return voter !== this.rolledBack?.id && other.voterState.canVote && position(other) <= position(persisted)
    }
    const membership = this.#membershipOf(persisted)
    assert(
      !isMajority(membership, wouldGrant),
      () =>
        `R15: node ${id} lacks the committed entry ${commit}, but ${votersIn(membership).filter(wouldGrant).join()} ` +
        `of its voters ${votersIn(membership).join()} would elect it`
    )
  }

  // ---- disks ------------------------------------------------------------------------------------------------

  /**
   * Called before each write to a node's store. Checks the invariants R5, R6 and R9 of test/tools/sim/INVARIANTS.md.
   */
  beforeSave({ id, persisted, status }: ObservedVoter, { hardState, entries, voterState }: StoreUpdate): void {
    if (hardState !== undefined) {
      const { term } = hardState
      assert(term >= persisted.term, () => `R9: node ${id} writes term ${term} after ${persisted.term}`)
    }
    assert(
      voterState?.storeId === undefined || voterState.storeId === persisted.voterState.storeId,
      () => `R14: node ${id} changes its store id to ${voterState?.storeId}`
    )
    const first = entries[0]?.index
    if (first === undefined || status === undefined) return
    for (let at = first - 1; at < Math.min(persisted.terms.length, this.#terms.length); at++) {
      assert(
        persisted.terms[at] !== this.#terms[at] || entries[at + 1 - first]?.term === persisted.terms[at],
        () => `R5: node ${id} overwrites ${at + 1}/${persisted.terms[at]}, which is committed`
      )
    }
    assert(
      status.role !== 'leader' || first > persisted.terms.length || entries[0]!.term < status.term,
      () => `R6: leader ${id} overwrites its own log at index ${first} (last index ${persisted.terms.length})`
    )
  }

  /** Called when a write is acknowledged. */
  afterSave(node: ObservedVoter, change: StoreUpdate): void {
    this.#apply(node.persisted, change, node.id)
  }

  #apply(persisted: PersistedState, { hardState, entries, snapshot, voterState }: StoreUpdate, id: number): void {
    if (hardState !== undefined) {
      persisted.term = hardState.term
      persisted.vote = hardState.vote
    }
    if (voterState !== undefined) persisted.voterState = voterState
    if (persisted.vote !== 0) this.#checkVote(id, persisted.voterState, persisted.term, persisted.vote)
    if (snapshot !== undefined) {
      const matches = persisted.terms[snapshot.index - 1] === snapshot.term
      this.#checkSnapshot(snapshot.index, snapshot.term, id)
      const keep = matches ? persisted.terms.length : snapshot.index
      persisted.terms = [...this.#terms.slice(0, snapshot.index), ...persisted.terms.slice(snapshot.index, keep)]
      persisted.values = [...this.#values.slice(0, snapshot.index), ...persisted.values.slice(snapshot.index, keep)]
    }
    for (const entry of entries) this.#put(persisted, entry, id)
  }

  /**
   * Adds an entry and checks invariant R3. If two entries have the same index and term, they must have the same value,
   * and the entries before them must have the same term.
   */
  #put(persisted: PersistedState, entry: LogEntry, id: number): void {
    const { index, term } = entry
    persisted.terms.length = index - 1
    persisted.values.length = index - 1
    const value = valueOf(entry)
    const previous = persisted.terms[index - 2] ?? 0
    const key = index * TERMS + term
    const slot = this.#slots.get(key)
    if (slot === undefined) this.#slots.set(key, { value, previous })
    else {
      assert(
        slot.value === value && slot.previous === previous,
        () =>
          `R3: entry ${index}/${term} of node ${id} has value ${value} and previous term ${previous}, expected ` +
          JSON.stringify(slot)
      )
    }
    persisted.terms.push(term)
    persisted.values.push(value)
  }

  #checkSnapshot(index: number, term: number, id: number): void {
    assert(
      this.#terms[index - 1] === term,
      () => `R10: node ${id} has snapshot ${index}/${term}, but the committed entry has term ${this.#terms[index - 1]}`
    )
  }

  /**
   * Called after a store is opened. Checks that the store contains all acknowledged writes, and that the pending write
   * was applied either completely or not at all.
   */
  checkOpened(
    node: ObservedVoter,
    { hardState, voterState, snapshot, entries }: LoadedStore,
    pending: StoreUpdate | undefined
  ): void {
    const { id, persisted } = node
    const begin = entries[0]?.index ?? (snapshot?.index ?? 0) + 1
    if (snapshot !== undefined) this.#checkSnapshot(snapshot.index, snapshot.term, id)
    assert(
      begin <= (snapshot?.index ?? 0) + 1,
      () => `R10: the log of node ${id} starts at index ${begin}, leaving a gap after its snapshot`
    )
    const matches = (expected: PersistedState) =>
      hardState.term === expected.term &&
      hardState.vote === expected.vote &&
      voterState.storeId === expected.voterState.storeId &&
      voterState.canVote === expected.voterState.canVote &&
      begin + entries.length - 1 === expected.terms.length &&
      (snapshot?.index ?? 0) <= expected.terms.length &&
      entries.every(
        (entry) => expected.terms[entry.index - 1] === entry.term && expected.values[entry.index - 1] === valueOf(entry)
      )
    if (matches(persisted)) return
    assert(
      pending !== undefined,
      () =>
        `R2: node ${id} restarted with ${summary(hardState, entries)}, but had persisted ` +
        `term ${persisted.term}, vote ${persisted.vote}, last ${persisted.terms.length}/${persisted.terms.at(-1)}`
    )
    this.#apply(persisted, pending, id)
    assert(
      matches(persisted),
      () =>
        `R2: node ${id} restarted with ${summary(hardState, entries)}, which is neither the state before nor after ` +
        `the pending write of term ${persisted.term}, vote ${persisted.vote}, last ${persisted.terms.length}`
    )
  }

  // ---- messages ---------------------------------------------------------------------------------------------

  /** Called when a message is sent. Checks that the state it reports is durable (R2, R9, R13, R14). */
  checkSent(node: ObservedVoter, message: Message): void {
    const { kind, from, to, term, index, reject, nonVoting } = message
    const { persisted } = node
    assert(!node.failed, () => `R13: ${rendered(message)} was sent after a failed write`)
    if (kind === 'bootstrap-probe' || kind === 'survey' || kind === 'survey-reply') return
    const isReply = kind === 'append-reply' || kind === 'heartbeat-reply' || kind === 'snapshot-reply'
    const follows = isReply && (nonVoting || reject || index === 0)
    assert(persisted.voterState.canVote || follows, () => `R14: ${rendered(message)} was sent by a non-voting store`)
    if (kind === 'pre-vote' || (kind === 'pre-vote-reply' && !reject)) return
    const bytes = node.durableState()
    const state = bytes === undefined ? undefined : stateOf(bytes)
    assert(
      state !== undefined && state.hardState.term >= term,
      () => `R2: ${rendered(message)} was sent with term ${state?.hardState.term ?? 0} on disk`
    )
    if (reject) return
    if (kind === 'vote' || kind === 'vote-reply') {
      const candidate = kind === 'vote' ? from : to
      assert(
        state.hardState.term > term || state.hardState.vote === candidate,
        () => `R2: ${rendered(message)} was sent with a vote for ${state.hardState.vote} on disk`
      )
      this.#checkVote(from, persisted.voterState, term, candidate)
      this.#grantsOf(term, candidate).add(from)
    }
    if (kind === 'append-reply' || kind === 'snapshot-reply') {
      assert(
        state.hardState.term > term || (state.lastIndex >= index && persisted.terms.length >= index),
        () => `R2: ${rendered(message)} was sent with entries up to ${state.lastIndex} on disk`
      )
    }
  }

  #grantsOf(term: number, candidate: number): Set<number> {
    let byCandidate = this.#grants.get(term)
    if (byCandidate === undefined) this.#grants.set(term, (byCandidate = new Map<number, Set<number>>()))
    let grants = byCandidate.get(candidate)
    if (grants === undefined) byCandidate.set(candidate, (grants = new Set()))
    return grants
  }

  #checkVote(id: number, { storeId }: VoterState, term: number, vote: number): void {
    const key = `${id} ${storeId} ${this.#nodes[id - 1]!.wipedStores.length} ${term}`
    const given = this.#votes.get(key)
    assert(given === undefined || given === vote, () => `R9: node ${id} voted for ${given} and ${vote} in term ${term}`)
    this.#votes.set(key, vote)
  }

  // ---- state machine ----------------------------------------------------------------------------------------

  /** Checks that only committed entries are applied, each exactly once and in order (R5, R7). */
  applied(id: number, before: AppliedState, entry: LogEntry): AppliedState {
    const { index, term } = entry
    assert(index === before.index + 1, () => `R7: node ${id} applies ${index} after ${before.index}`)
    const value = valueOf(entry)
    assert(
      this.#terms[index - 1] === term && this.#values[index - 1] === value,
      () =>
        `R5: node ${id} applies ${index}/${term} ${value}, but the committed entry is ${this.#terms[index - 1]} ` +
        `${this.#values[index - 1]}`
    )
    return { index, hash: chainHash(before.hash, term, value) }
  }

  restored(id: number, { index, hash }: AppliedState): void {
    assert(
      hash === (this.#hashes[index - 1] ?? 0),
      () => `R5, R10: node ${id} restored an incorrect state at index ${index}`
    )
  }

  /** Checks that a read observes everything that was committed when it started (R12). */
  read(id: number, floor: number, { index }: AppliedState): void {
    assert(
      index >= floor,
      () => `R12: stale read on node ${id}: saw index ${index}, but ${floor} was already committed`
    )
  }
}

/**
 * Decodes the data of an entry, which is a three-byte number followed by padding. Returns 0 for a no-op, and a negative
 * number for a membership.
 */
function valueOf({ data, membership }: LogEntry): number {
  if (membership !== undefined) return encodeMembers(membership.members)
  return data.length === 0 ? 0 : data[0]! * 65536 + data[1]! * 256 + data[2]!
}

export function dataOf(value: number, bytes: number): Uint8Array {
  const data = new Uint8Array(Math.max(bytes, 3))
  data[0] = value >>> 16
  data[1] = value >>> 8
  data[2] = value
  return data
}

function chainHash(hash: number, term: number, value: number): number {
  return Math.imul(Math.imul(hash ^ term, 0x9e3779b1) ^ value, 0x85ebca6b) | 0
}

function stateOf(bytes: Uint8Array): StoreState {
  const decoded = decodeState(bytes)
  assert(decoded.ok, 'failed to decode the state record')
  return decoded.value
}

function summary(
  { term, vote }: { readonly term: number; readonly vote: number },
  entries: readonly LogEntry[]
): string {
  return `term ${term}, vote ${vote}, last ${entries.at(-1)?.index ?? '-'}/${entries.at(-1)?.term ?? '-'}`
}
