// Checks the controllers' Raft: one leader in a term, terms and commits that never decrease, one committed history.

import type { HardState } from '../../../controller/raft/types.ts'
import { decodeEntry, decodeState, entryKey, STATE_KEY } from '../../../controller/store/log-codec.ts'
import type { RaftEnvelope } from '../../../src/rpc/messages.ts'
import type { ControllerNode, ObservedCluster } from './observed-cluster.ts'

interface Seen {
  startCount: number
  term: number
  commit: number
  checkedTo: number
}

interface Durable {
  readonly hardState: HardState
  readonly lastIndex: number
}

const NOTHING: Durable = { hardState: { term: 0, vote: 0, commit: 0 }, lastIndex: 0 }

export class RaftSafety {
  /** Decoded states, cached because the same bytes are read again and again. */
  readonly #decoded = new WeakMap<Uint8Array, Durable>()
  readonly #cluster: ObservedCluster
  readonly #leaders = new Map<number, string>()
  readonly #committed = new Map<number, { readonly value: Uint8Array; readonly by: string }>()
  readonly #seen = new Map<string, Seen>()

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  /** Called after each event on this controller. */
  check(node: ControllerNode): void {
    const inside = node.controller
    if (inside === undefined) return
    const { role, term, commit } = inside.driver.raft
    const seen = this.#seenOf(node)
    if (seen.startCount !== node.startCount) {
      seen.startCount = node.startCount
      // A term that no other node has heard of need not be durable.
      seen.term = 0
      seen.commit = 0
      seen.checkedTo = 0
    }
    if (term < seen.term) this.#fail(`the term of ${node.name} fell from ${seen.term} to ${term}`)
    if (role === 'leader') {
      if (!this.#leaders.has(term)) this.#begins(node, term)
      const leader = this.#leaders.get(term)!
      if (leader !== node.name) this.#fail(`${leader} and ${node.name} both lead term ${term}`)
    }
    if (commit < seen.commit) this.#fail(`the commit of ${node.name} fell from ${seen.commit} to ${commit}`)
    if (role === 'leader' && commit > seen.commit) this.#checkCommit(node, commit)
    seen.term = term
    seen.commit = commit
    // All applied entries are on this disk, or covered by a snapshot on it.
    const applied = inside.controller.image.offset
    if (seen.checkedTo < applied) this.#compareLog(node, seen, applied)
  }

  #begins(node: ControllerNode, term: number): void {
    const { coverage } = this.#cluster.world
    if (term > 1 && !this.#leaders.has(term - 1)) coverage.reached('a term passes without a leader')
    const others = this.#cluster.controllers.filter((other) => other !== node)
    if (others.some((other) => other.controller?.driver.raft.role === 'leader')) {
      coverage.reached('two controllers believe that they lead')
    }
    this.#leaders.set(term, node.name)
  }

  /** A controller sends messages to another. What it grants or acknowledges must be durable on its disk (R2). */
  checkSent(node: ControllerNode, { messages }: RaftEnvelope): void {
    for (const { kind, to, term, index, reject } of messages) {
      if (reject) continue
      if (kind === 'vote-reply') this.#checkVote(node, to, term)
      else if (kind === 'append-reply') {
        const { lastIndex } = this.#durable(node)
        if (lastIndex < index) {
          this.#fail(`${node.name} acknowledges entry ${index}, its disk has ${lastIndex} for certain`)
        }
      }
    }
  }

  #checkVote(node: ControllerNode, to: number, term: number): void {
    const { hardState } = this.#durable(node)
    if (hardState.term > term || (hardState.term === term && hardState.vote === to)) return
    this.#fail(
      `${node.name} grants ${to} its vote in term ${term}, its disk has vote ${hardState.vote} in term ` +
        `${hardState.term} for certain`
    )
  }

  /** What a leader commits must be durable on a majority. */
  #checkCommit(node: ControllerNode, commit: number): void {
    const having = this.#cluster.controllers.filter((one) => one.emptied || this.#durable(one).lastIndex >= commit)
    if (having.length * 2 > this.#cluster.controllers.length) return
    const names = having.map(({ name }) => name).join(', ')
    this.#fail(`${node.name} commits ${commit}, which is durable on ${names} only`)
  }

  #durable(node: ControllerNode): Durable {
    const bytes = node.stores.peekDurable(`${node.dir}/meta`, STATE_KEY)
    if (bytes === undefined) return NOTHING
    let known = this.#decoded.get(bytes)
    if (known === undefined) {
      const state = decodeState(bytes)
      known = state.ok ? state.value : NOTHING
      this.#decoded.set(bytes, known)
    }
    return known
  }

  #compareLog(node: ControllerNode, seen: Seen, applied: number): void {
    const state = decodeState(node.stores.peek(`${node.dir}/meta`, STATE_KEY)!)
    // Entries before the first index are about to be deleted.
    const first = state.ok ? state.value.firstIndex : 1
    if (first > seen.checkedTo + 1 && seen.checkedTo > 0) {
      this.#cluster.world.coverage.reached('a controller continues from the snapshot of another')
    }
    for (let index = Math.max(first, seen.checkedTo + 1); index <= applied; index++) {
      const value = node.stores.peek(`${node.dir}/meta`, entryKey(index))
      if (value === undefined) continue
      const known = this.#committed.get(index) ?? { value, by: node.name }
      this.#committed.set(index, known)
      if (Buffer.compare(known.value, value) === 0) continue
      this.#fail(
        `${node.name} has ${show(index, value)}, ${known.by} had ${show(index, known.value)} committed ` +
          `(applied ${applied}, ${state.ok ? JSON.stringify(state.value) : state.fault.message})`
      )
    }
    seen.checkedTo = applied
  }

  #seenOf(node: ControllerNode): Seen {
    let seen = this.#seen.get(node.name)
    if (seen === undefined) {
      seen = { startCount: node.startCount, term: 0, commit: 0, checkedTo: 0 }
      this.#seen.set(node.name, seen)
    }
    return seen
  }

  #fail(what: string): void {
    this.#cluster.world.fail('raft-safety', what)
  }
}

function show(index: number, value: Uint8Array): string {
  const entry = decodeEntry(index, value)
  if (!entry.ok) return `entry ${index}, damaged`
  const {
    value: {
      entry: { term, data },
      previousTerm
    }
  } = entry
  return `entry ${index} of term ${term} after ${previousTerm} with ${data.length} bytes`
}
