// The operator of a simulated Raft cluster. It requests random membership changes, including invalid ones, and decides
// which stores may be lost. It sees every disk, and never lets the stores that may vote become a minority, because no
// algorithm could recover from that. It does not care whether nodes are up or reachable.

import type { MembershipChange } from '../../../controller/raft/types.ts'
import type { SeededRandom } from '../../../src/lib/base/seeded-random.ts'
import { afterChange, encodeMembers, isMajority, learnersIn, membersIn, votersIn } from './membership-model.ts'
import type { RaftOracle } from './raft-oracle.ts'
import { addressOf, type SimVoter } from './raft-voter.ts'

export interface OperatorDependencies {
  readonly nodes: readonly SimVoter[]
  readonly oracle: RaftOracle
  readonly random: SeededRandom
  cover(what: string): void
  note(line: () => string): void
}

export class RaftOperator {
  readonly #deps: OperatorDependencies
  /** The nodes whose removal was accepted at some point. */
  readonly #removed = new Set<number>()

  constructor(deps: OperatorDependencies) {
    this.#deps = deps
  }

  /** True if the other nodes' stores form a majority of every membership that is, or may still be, committed. */
  canLoseStore(node: SimVoter): boolean {
    // A rolled-back store relies on all the others.
    if ((this.#deps.oracle.rolledBack ?? node) !== node) return false
    const isLeft = (id: number) => id !== node.id && this.#isTrusted(id)
    return this.#deps.oracle.possibleMemberships.every((membership) => isMajority(membership, isLeft))
  }

  /** True if the store of `node` may be lost, and no other voter has a faulty one. */
  canRollBack(node: SimVoter): boolean {
    const voters = this.#deps.oracle.possibleMemberships.flatMap(votersIn)
    return this.canLoseStore(node) && voters.every((id) => id === node.id || this.#isTrusted(id))
  }

  /** Asks `leader` for a random change. Promotions are favored, because they are refused most of the time. */
  changeSomething(leader: SimVoter): void {
    const { nodes, random } = this.#deps
    const membership = encodeMembers(leader.status!.membership.members)
    const learners = learnersIn(membership)
    const promotes = learners.length > 0 && random.below(3) > 0
    const id = promotes ? learners[random.below(learners.length)]! : 1 + random.below(nodes.length)
    if (promotes || random.below(20) === 0) this.#request(leader, { kind: 'promote', id })
    else if (!membersIn(membership).includes(id)) this.#add(leader, nodes[id - 1]!)
    // Keep small clusters from shrinking most of the time, or most runs would end up with a single voter.
    else if (votersIn(membership).length > 3 || random.below(4) === 0) this.#request(leader, { kind: 'remove', id })
  }

  /** Asks `leader` to promote one of its learners, if it has any. */
  promoteLearner(leader: SimVoter): void {
    const learner = leader.status!.membership.members.find(({ voter }) => !voter)
    if (learner !== undefined) this.#request(leader, { kind: 'promote', id: learner.id })
  }

  /** Adds a learner. A node that was removed earlier returns with either its old disk or a new one. */
  #add(leader: SimVoter, node: SimVoter): void {
    const accepted = this.#request(leader, { kind: 'add-learner', id: node.id, address: addressOf(node.id) })
    if (!accepted || !this.#removed.has(node.id)) return
    const wipes = this.#deps.random.below(2) === 0 && this.canLoseStore(node)
    this.#deps.cover(wipes ? 'addedAgainWithNewDisk' : 'addedAgainWithOldDisk')
    if (!wipes) return
    this.#deps.note(() => `${node.id} is wiped`)
    if (node.state !== 'down') node.crash('power')
    node.wipe()
    node.start()
  }

  #request(leader: SimVoter, change: MembershipChange): boolean {
    const { oracle } = this.#deps
    // The oracle does not know a leader until its term is durable.
    if (leader.status!.term > leader.persisted.term) return false
    const after = afterChange(encodeMembers(leader.status!.membership.members), change)
    if (votersIn(after).length > 0 && !isMajority(after, (id) => this.#isTrusted(id))) return false
    const result = leader.driver!.changeMembership(change)
    this.#deps.cover(result.ok ? change.kind : result.refusal)
    if (!result.ok) return false
    this.#deps.note(() => `${leader.id} accepts ${change.kind} ${change.id} at ${result.index}/${result.term}`)
    oracle.changed(leader, change, result)
    if (change.kind === 'remove') this.#removed.add(change.id)
    if (change.id === leader.id) this.#deps.cover('leaderRemovals')
    return true
  }

  #isTrusted(id: number): boolean {
    return this.#deps.nodes[id - 1]!.trusted
  }
}
