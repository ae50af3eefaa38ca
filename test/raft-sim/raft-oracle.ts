// Checks Raft's invariants (R1 to R14 of test/sim/INVARIANTS.md) over all nodes: after each event, at each write, each
// message sent and each entry applied. It sees what no node sees: every disk, and what earlier processes promised.

import { describe as rendered, type LogEntry, type Message, type VoterState } from '../../controller/raft/types.ts'
import type { StoreUpdate } from '../../controller/store/raft-store.ts'
import type { LoadedStore } from '../../controller/store/load-store.ts'
import { decodeState, type StoreState } from '../../controller/store/log-codec.ts'
import { assert } from '../../src/base/assert.ts'

/** Content of one store as of its last acknowledged write. The log is complete: snapshots are expanded to entries. */
export interface PromisedState {
  term: number
  vote: number
  voterState: VoterState
  /** Term of each entry, by index − 1. */
  terms: number[]
  values: number[]
}

/** What the oracle sees of a node. */
export interface Watched {
  readonly id: number
  readonly promised: PromisedState
  /** Stores of this node that were emptied. Their acknowledgements may still arrive and count. */
  readonly emptiedStores: readonly PromisedState[]
  readonly status:
    | { readonly term: number; readonly role: string; readonly commit: number; readonly applied: number }
    | undefined
  /** Highest commit and applied index since the process started. */
  seen: { commit: number; applied: number }
  /** A write of Raft state failed since the process started. */
  readonly failed: boolean
  /** The state record that would survive a power loss now. */
  durableState(): Uint8Array | undefined
}

export interface Applied {
  readonly index: number
  readonly hash: number
}

const TERMS = 2 ** 16

export class RaftOracle {
  readonly #nodes: readonly Watched[]
  readonly #majority: number
  /** The committed log, by index − 1; never changed once written. Each hash covers all entries up to its index. */
  readonly #terms: number[] = []
  readonly #values: number[] = []
  readonly #hashes: number[] = []
  readonly #leaders = new Map<number, number>()
  /** Term → candidate → voters whose vote was sent to it. */
  readonly #grants = new Map<number, Map<number, Set<number>>>()
  /** Index and term → the entry's value, and the term of the entry before. */
  readonly #slots = new Map<number, { readonly value: number; readonly previous: number }>()
  /** Store and term → the candidate that it voted for. */
  readonly #votes = new Map<string, number>()

  constructor(nodes: readonly Watched[]) {
    this.#nodes = nodes
    this.#majority = Math.floor(nodes.length / 2) + 1
  }

  get committed(): number {
    return this.#terms.length
  }
  get leaders(): number {
    return this.#leaders.size
  }

  // ---- after each event -------------------------------------------------------------------------------------

  check(node: Watched): void {
    const { status, seen, promised, id } = node
    if (status === undefined) return
    const { commit, applied, term, role } = status
    // R7
    assert(
      commit >= seen.commit && applied >= seen.applied && applied <= commit,
      () => `R7: node ${id} went from commit ${seen.commit}, applied ${seen.applied} to ${commit}, ${applied}`
    )
    node.seen = { commit, applied }
    assert(term >= promised.term, () => `R9: node ${id} is in term ${term}, its disk in ${promised.term}`)
    if (role === 'leader') {
      this.#checkLeader(node, term)
      if (commit > this.#terms.length) this.#checkCommit(node, commit, term)
    }
    assert(
      commit <= this.#terms.length,
      () => `R5: node ${id} takes ${commit} for committed, ${this.#terms.length} are`
    )
  }

  /** R1; for a new leader also R4. */
  #checkLeader({ id, promised }: Watched, term: number): void {
    const known = this.#leaders.get(term)
    assert(known === undefined || known === id, () => `R1: nodes ${known} and ${id} lead in term ${term}`)
    if (known !== undefined) return
    this.#leaders.set(term, id)
    const granted = this.#grantsOf(term, id).add(id)
    assert(
      granted.size >= this.#majority,
      () => `R1: node ${id} leads in term ${term} with the votes of ${[...granted].join()}`
    )
    for (let at = 0; at < this.#terms.length; at++) {
      assert(
        promised.terms[at] === this.#terms[at] && promised.values[at] === this.#values[at],
        () => `R4: leader ${id} of term ${term} lacks the committed entry ${at + 1}/${this.#terms[at]}`
      )
    }
  }

  /** R2, R8: the last entry that a leader commits is of its term, and durable on a majority of stores that may vote. */
  #checkCommit({ id }: Watched, commit: number, term: number): void {
    const at = commit - 1
    const holds = ({ voterState, terms }: PromisedState) => voterState.canVote && terms[at] === term
    const holders = this.#nodes.flatMap(({ promised, emptiedStores }) => [promised, ...emptiedStores].find(holds) ?? [])
    assert(
      holders.length >= this.#majority,
      () => `R2, R8: node ${id} of term ${term} committed ${commit}, which ${holders.length} voters have of that term`
    )
    const { terms, values } = holders[0]!
    for (let next = this.#terms.length; next < commit; next++) {
      this.#terms.push(terms[next]!)
      this.#values.push(values[next]!)
      this.#hashes.push(chained(this.#hashes.at(-1) ?? 0, terms[next]!, values[next]!))
    }
  }

  // ---- disks ------------------------------------------------------------------------------------------------

  /** Called before a write. R5, R6, R9. */
  saving({ id, promised, status }: Watched, { hardState, entries, voterState }: StoreUpdate): void {
    if (hardState !== undefined) {
      const { term } = hardState
      assert(term >= promised.term, () => `R9: node ${id} writes term ${term} after ${promised.term}`)
    }
    assert(
      voterState?.storeId === undefined || voterState.storeId === promised.voterState.storeId,
      () => `R14: node ${id} changes its store id to ${voterState?.storeId}`
    )
    const first = entries[0]?.index
    if (first === undefined || status === undefined) return
    for (let at = first - 1; at < Math.min(promised.terms.length, this.#terms.length); at++) {
      assert(
        promised.terms[at] !== this.#terms[at] || entries[at + 1 - first]?.term === promised.terms[at],
        () => `R5: node ${id} overwrites ${at + 1}/${promised.terms[at]}, which is committed`
      )
    }
    assert(
      status.role !== 'leader' || first > promised.terms.length || entries[0]!.term < status.term,
      () => `R6: leader ${id} overwrites ${first} of ${promised.terms.length}`
    )
  }

  /** Called when a write is acknowledged. */
  saved(node: Watched, change: StoreUpdate): void {
    this.#apply(node.promised, change, node.id)
  }

  #apply(promised: PromisedState, { hardState, entries, snapshot, voterState }: StoreUpdate, id: number): void {
    if (hardState !== undefined) {
      promised.term = hardState.term
      promised.vote = hardState.vote
    }
    if (voterState !== undefined) promised.voterState = voterState
    if (promised.vote !== 0) this.#checkVote(id, promised.voterState, promised.term, promised.vote)
    if (snapshot !== undefined) {
      const matches = promised.terms[snapshot.index - 1] === snapshot.term
      this.#checkSnapshot(snapshot.index, snapshot.term, id)
      const keep = matches ? promised.terms.length : snapshot.index
      promised.terms = [...this.#terms.slice(0, snapshot.index), ...promised.terms.slice(snapshot.index, keep)]
      promised.values = [...this.#values.slice(0, snapshot.index), ...promised.values.slice(snapshot.index, keep)]
    }
    for (const entry of entries) this.#put(promised, entry, id)
  }

  /** R3: entries with the same index and term are equal on all nodes, and so are the terms before them. */
  #put(promised: PromisedState, { index, term, data }: LogEntry, id: number): void {
    promised.terms.length = index - 1
    promised.values.length = index - 1
    const value = valueOf(data)
    const previous = promised.terms[index - 2] ?? 0
    const key = index * TERMS + term
    const slot = this.#slots.get(key)
    if (slot === undefined) this.#slots.set(key, { value, previous })
    else {
      assert(
        slot.value === value && slot.previous === previous,
        () =>
          `R3: entry ${index}/${term} of node ${id} is ${value} after ${previous}, elsewhere ` + JSON.stringify(slot)
      )
    }
    promised.terms.push(term)
    promised.values.push(value)
  }

  #checkSnapshot(index: number, term: number, id: number): void {
    assert(
      this.#terms[index - 1] === term,
      () => `R10: node ${id} has a snapshot ${index}/${term}, committed is term ${this.#terms[index - 1]}`
    )
  }

  /**
   * Called when a store was opened. It must hold all acknowledged writes, and the pending one entirely or not at all.
   */
  opened(
    node: Watched,
    { hardState, voterState, snapshot, entries }: LoadedStore,
    pending: StoreUpdate | undefined
  ): void {
    const { id, promised } = node
    const begin = entries[0]?.index ?? (snapshot?.index ?? 0) + 1
    if (snapshot !== undefined) this.#checkSnapshot(snapshot.index, snapshot.term, id)
    assert(begin <= (snapshot?.index ?? 0) + 1, () => `R10: the log of node ${id} begins at ${begin}`)
    const fits = (wanted: PromisedState) =>
      hardState.term === wanted.term &&
      hardState.vote === wanted.vote &&
      voterState.storeId === wanted.voterState.storeId &&
      voterState.canVote === wanted.voterState.canVote &&
      begin + entries.length - 1 === wanted.terms.length &&
      (snapshot?.index ?? 0) <= wanted.terms.length &&
      entries.every(
        ({ index, term, data }) => wanted.terms[index - 1] === term && wanted.values[index - 1] === valueOf(data)
      )
    if (fits(promised)) return
    assert(
      pending !== undefined,
      () =>
        `R2: node ${id} came back with ${summary(hardState, entries)}, it had promised ` +
        `term ${promised.term}, vote ${promised.vote}, last ${promised.terms.length}/${promised.terms.at(-1)}`
    )
    this.#apply(promised, pending, id)
    assert(
      fits(promised),
      () =>
        `R2: node ${id} came back with ${summary(hardState, entries)}, neither before nor ` +
        `after a write that leads to term ${promised.term}, vote ${promised.vote}, last ${promised.terms.length}`
    )
  }

  // ---- messages ---------------------------------------------------------------------------------------------

  /** Called when a message is sent. R2, R9, R13, R14: what it promises would survive a power loss now. */
  leaves(node: Watched, message: Message): void {
    const { kind, from, to, term, index, reject, nonVoting } = message
    const { promised } = node
    assert(!node.failed, () => `R13: ${rendered(message)} left after a failed write`)
    if (kind === 'bootstrap-probe') return
    const answers = kind === 'append-reply' || kind === 'heartbeat-reply' || kind === 'snapshot-reply'
    const follows = answers && (nonVoting || reject || index === 0)
    assert(promised.voterState.canVote || follows, () => `R14: ${rendered(message)} left a non-voting store`)
    if (reject || kind === 'pre-vote' || kind === 'pre-vote-reply') return
    const bytes = node.durableState()
    const state = bytes === undefined ? undefined : stateOf(bytes)
    assert(
      state !== undefined && state.hardState.term >= term,
      () => `R2: ${rendered(message)} left with term ${state?.hardState.term ?? 0} on disk`
    )
    if (kind === 'vote' || kind === 'vote-reply') {
      const candidate = kind === 'vote' ? from : to
      assert(
        state.hardState.term > term || state.hardState.vote === candidate,
        () => `R2: ${rendered(message)} left with a vote for ${state.hardState.vote} on disk`
      )
      this.#checkVote(from, promised.voterState, term, candidate)
      this.#grantsOf(term, candidate).add(from)
    }
    if (kind === 'append-reply' || kind === 'snapshot-reply') {
      assert(
        state.hardState.term > term || (state.lastIndex >= index && promised.terms.length >= index),
        () => `R2: ${rendered(message)} left with entries up to ${state.lastIndex} on disk`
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
    const key = `${id} ${storeId} ${term}`
    const given = this.#votes.get(key)
    assert(given === undefined || given === vote, () => `R9: node ${id} voted for ${given} and ${vote} in term ${term}`)
    this.#votes.set(key, vote)
  }

  // ---- state machine ----------------------------------------------------------------------------------------

  /** R5, R7: committed entries are applied once each, in order. */
  applied(id: number, before: Applied, { index, term, data }: LogEntry): Applied {
    assert(index === before.index + 1, () => `R7: node ${id} applies ${index} after ${before.index}`)
    const value = valueOf(data)
    assert(
      this.#terms[index - 1] === term && this.#values[index - 1] === value,
      () =>
        `R5: node ${id} applies ${index}/${term} ${value}, committed is ${this.#terms[index - 1]} ` +
        `${this.#values[index - 1]}`
    )
    return { index, hash: chained(before.hash, term, value) }
  }

  restored(id: number, { index, hash }: Applied): void {
    assert(hash === (this.#hashes[index - 1] ?? 0), () => `R5, R10: node ${id} restores another state at ${index}`)
  }

  /** R12. */
  read(id: number, floor: number, { index }: Applied): void {
    assert(index >= floor, () => `R12: a read on node ${id} saw ${index}, ${floor} was committed when it began`)
  }
}

/** The data of an entry is a number of three bytes, with padding behind it; 0 = no data. */
export function valueOf(data: Uint8Array): number {
  return data.length === 0 ? 0 : data[0]! * 65536 + data[1]! * 256 + data[2]!
}

export function dataOf(value: number, bytes: number): Uint8Array {
  const data = new Uint8Array(Math.max(bytes, 3))
  data[0] = value >>> 16
  data[1] = value >>> 8
  data[2] = value
  return data
}

function chained(hash: number, term: number, value: number): number {
  return Math.imul(Math.imul(hash ^ term, 0x9e3779b1) ^ value, 0x85ebca6b) | 0
}

function stateOf(bytes: Uint8Array): StoreState {
  const decoded = decodeState(bytes)
  assert(decoded.ok, 'the state record is whole')
  return decoded.value
}

function summary(
  { term, vote }: { readonly term: number; readonly vote: number },
  entries: readonly LogEntry[]
): string {
  return `term ${term}, vote ${vote}, last ${entries.at(-1)?.index ?? '-'}/${entries.at(-1)?.term ?? '-'}`
}
