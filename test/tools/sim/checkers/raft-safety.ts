// Checks Raft safety on the controllers: one leader per term, monotonic terms and commit indexes, and one committed
// log.

import type { HardState, Membership } from '../../../../controller/raft/types.ts'
import { decodeEntry, decodeState, entryKey, STATE_KEY } from '../../../../controller/store/log-codec.ts'
import type { RaftEnvelope } from '../../../../src/lib/rpc/messages.ts'
import type { ControllerNode, ObservedCluster } from './observed-cluster.ts'

interface LastRaftState {
  startCount: number
  term: number
  commit: number
  checkedTo: number
  membership?: Membership
}

interface DurableRaftState {
  readonly hardState: HardState
  readonly lastIndex: number
  readonly lastTerm: number
}

const NOTHING: DurableRaftState = { hardState: { term: 0, vote: 0, commit: 0 }, lastIndex: 0, lastTerm: 0 }

/**
 * The name under which a violation is reported if a rolled-back controller has timed out waiting for the others. That is
 * outside the fault model (see "Controllers" in docs/internals/fault-model.md), so it ends a seed without failing it.
 */
export const TRUSTED_ROLLBACK = 'trusted-rollback'

export class RaftSafety {
  /** A cache of decoded state records, because the same bytes are read after every event. */
  readonly #decoded = new WeakMap<Uint8Array, DurableRaftState>()
  readonly #cluster: ObservedCluster
  readonly #leaders = new Map<number, string>()
  /**
   * The terms in which a sole voter elected itself, but which it has not persisted yet. A crash erases such an election,
   * so another node may then win the same term. `checkSent` verifies that no other controller learns of it.
   */
  readonly #volatileTerms = new Set<number>()
  readonly #committed = new Map<number, { readonly value: Uint8Array; readonly by: string }>()
  readonly #seen = new Map<string, LastRaftState>()
  #lastCommit = { index: 0, term: 0 }
  /** The commit index at the first start of a rolled-back controller, or -1 once that controller has passed it. */
  #rolledBackAt: number | undefined
  #isRollbackTrusted = false

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  /** Called after each event on this controller. */
  check(node: ControllerNode): void {
    const inside = node.controller
    if (inside === undefined) return
    const { role, term, commit, membership } = inside.driver.raft
    if (node.wasRolledBack === true) this.#trackRollback(inside)
    const seen = this.#seenOf(node)
    const hasRestarted = seen.startCount !== node.startCount
    if (this.#volatileTerms.size > 0) this.#updateVolatileTerms(node, hasRestarted)
    if (hasRestarted) {
      seen.startCount = node.startCount
      // A term that was never sent to another node need not be durable, so the term may decrease across a restart.
      seen.term = 0
      seen.commit = 0
      seen.checkedTo = 0
    }
    if (term < seen.term) this.#fail(`the term of ${node.name} decreased from ${seen.term} to ${term}`)
    if (role === 'leader') {
      if (!this.#leaders.has(term)) this.#recordLeader(node, term, membership)
      const leader = this.#leaders.get(term)!
      if (leader !== node.name) this.#fail(`${leader} and ${node.name} are both leader in term ${term}`)
    }
    if (commit < seen.commit) this.#fail(`the commit index of ${node.name} decreased from ${seen.commit} to ${commit}`)
    // Within one event, a leader can commit an entry and then change the membership, or do so in the opposite order.
    if (role === 'leader' && commit > seen.commit) {
      this.#checkCommit(node, commit, [membership, seen.membership])
      if (commit > this.#lastCommit.index) this.#lastCommit = { index: commit, term }
    }
    seen.membership = membership
    seen.term = term
    seen.commit = commit
    // Every applied entry is either in this node's log or covered by its snapshot.
    const applied = inside.controller.image.offset
    if (seen.checkedTo < applied) this.#compareLog(node, seen, applied)
  }

  #trackRollback({ controller, driver }: NonNullable<ControllerNode['controller']>): void {
    this.#rolledBackAt ??= this.#lastCommit.index
    if (controller.image.offset > this.#rolledBackAt) this.#rolledBackAt = -1
    const hasTimedOut = this.#isRollbackTrusted || (driver.raft.missedVoters?.length ?? 0) > 0
    this.#isRollbackTrusted = hasTimedOut && this.#rolledBackAt >= 0
  }

  /** Checks that the log of a new leader is at least as recent as the last entry committed in an earlier term (R4). */
  #checkCompleteness(node: ControllerNode, leaderTerm: number): void {
    const { index, term } = this.#lastCommit
    const { lastIndex, lastTerm } = this.#durable(node)
    if (leaderTerm <= term || (lastTerm >= term && lastIndex >= index)) return
    this.#fail(`R4: ${node.name} leads with last entry ${lastIndex}/${lastTerm}, but ${index}/${term} is committed`)
  }

  #recordLeader(node: ControllerNode, term: number, { members }: Membership): void {
    const { coverage } = this.#cluster.world
    if (term > 1 && !this.#leaders.has(term - 1)) coverage.reached('a term ends without an elected leader')
    const others = this.#cluster.controllers.filter((other) => other !== node)
    if (others.some((other) => other.controller?.driver.raft.role === 'leader')) {
      coverage.reached('two controllers act as leader at the same time')
    }
    this.#leaders.set(term, node.name)
    this.#checkCompleteness(node, term)
    const isSoleVoter = members.every(({ id, voter }) => voter === (id === node.id))
    if (isSoleVoter && this.#durable(node).hardState.term < term) this.#volatileTerms.add(term)
  }

  #updateVolatileTerms(node: ControllerNode, hasRestarted: boolean): void {
    for (const term of this.#volatileTerms) {
      if (this.#leaders.get(term) !== node.name) continue
      const isDurable = this.#durable(node).hardState.term >= term
      if (isDurable || hasRestarted) this.#volatileTerms.delete(term)
      if (!isDurable && hasRestarted) this.#leaders.delete(term)
    }
  }

  /** Checks that the terms, votes and acknowledgments that a controller sends are durable on its disk (R2). */
  checkSent(node: ControllerNode, { messages }: RaftEnvelope): void {
    for (const { kind, to, term, index, reject } of messages) {
      if (kind === 'pre-vote' || (kind === 'pre-vote-reply' && !reject) || kind === 'bootstrap-probe') continue
      const { hardState, lastIndex } = this.#durable(node)
      if (kind === 'vote-reply' && !reject) this.#checkVote(node, to, term)
      else if (hardState.term < term) {
        this.#fail(`${node.name} sent ${kind} in term ${term}, but its durable term is ${hardState.term}`)
      } else if (kind === 'append-reply' && !reject && lastIndex < index) {
        this.#fail(`${node.name} acknowledged entry ${index}, but its last durable entry is ${lastIndex}`)
      }
    }
  }

  #checkVote(node: ControllerNode, to: number, term: number): void {
    const { hardState } = this.#durable(node)
    if (hardState.term > term || (hardState.term === term && hardState.vote === to)) return
    this.#fail(
      `${node.name} voted for ${to} in term ${term}, but its durable vote is for ${hardState.vote} in term ` +
        String(hardState.term)
    )
  }

  /** Checks that every entry committed by a leader is durable on a majority of its voters. */
  #checkCommit(node: ControllerNode, commit: number, memberships: readonly (Membership | undefined)[]): void {
    const having = this.#cluster.controllers.filter((one) => one.wasWiped || this.#durable(one).lastIndex >= commit)
    for (const membership of memberships) {
      const voters = membership?.members.filter(({ voter }) => voter) ?? []
      if (voters.filter(({ id }) => having.some((one) => one.id === id)).length * 2 > voters.length) return
    }
    const names = having.map(({ name }) => name).join(', ')
    this.#fail(`${node.name} committed entry ${commit}, which is durable only on ${names}`)
  }

  #durable(node: ControllerNode): DurableRaftState {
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

  #compareLog(node: ControllerNode, seen: LastRaftState, applied: number): void {
    const state = decodeState(node.stores.peek(`${node.dir}/meta`, STATE_KEY)!)
    // Skip the entries before the log's first index, because they are about to be deleted.
    const first = state.ok ? state.value.firstIndex : 1
    if (first > seen.checkedTo + 1 && seen.checkedTo > 0) {
      this.#cluster.world.coverage.reached('a controller installs a snapshot from the leader')
    }
    for (let index = Math.max(first, seen.checkedTo + 1); index <= applied; index++) {
      const value = node.stores.peek(`${node.dir}/meta`, entryKey(index))
      if (value === undefined) continue
      const known = this.#committed.get(index) ?? { value, by: node.name }
      this.#committed.set(index, known)
      if (Buffer.compare(known.value, value) === 0) continue
      this.#fail(
        `${node.name} has ${show(index, value)}, but ${known.by} committed ${show(index, known.value)} ` +
          `(applied ${applied}, ${state.ok ? JSON.stringify(state.value) : state.fault.message})`
      )
    }
    seen.checkedTo = applied
  }

  #seenOf(node: ControllerNode): LastRaftState {
    let seen = this.#seen.get(node.name)
    if (seen === undefined) {
      seen = { startCount: node.startCount, term: 0, commit: 0, checkedTo: 0 }
      this.#seen.set(node.name, seen)
    }
    return seen
  }

  #fail(what: string): void {
    this.#cluster.world.fail(this.#isRollbackTrusted ? TRUSTED_ROLLBACK : 'raft-safety', what)
  }
}

function show(index: number, value: Uint8Array): string {
  const entry = decodeEntry(index, value)
  if (!entry.ok) return `corrupt entry ${index}`
  const {
    value: {
      entry: { term, data },
      previousTerm
    }
  } = entry
  return `entry ${index} (term ${term}, previous term ${previousTerm}, ${data.length} bytes)`
}
