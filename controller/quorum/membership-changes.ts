// Adds and removes controllers on the active controller. The rules for a safe change are in
// controller/raft/membership.ts.
//
// Each call performs the steps that are still missing according to the current membership, so it can be repeated, also
// on the next active controller.

import { throwIf, WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { Clock, Network } from '../../src/lib/ports.ts'
import type {
  AddControllerRequest,
  AddControllerResponse,
  RemoveControllerRequest,
  RemoveControllerResponse
} from '../../src/lib/rpc/messages.ts'
import { OutcomeUnknown, type ActiveController } from '../active-controller.ts'
import type { Origin } from '../history/events.ts'
import { checkEndpoint, checkNewcomer } from './newcomer-check.ts'
import type { RaftDriver } from './raft-driver.ts'
import type { RaftTransport } from './raft-transport.ts'
import { majorityOf } from '../raft/quorum.ts'
import { MEMBERS_MAX, type Member, type MembershipChange } from '../raft/types.ts'
import type { CancellableDelays } from '../service/cancellable-delays.ts'

const POLL_MS = 5
/** An unfinished addition blocks other changes until its client has not repeated the request for this long. */
const ABANDONED_AFTER_MS = 2_000
/** The voters get this long, plus one election timeout, to show that they are running before a change is refused. */
const RESPONSE_WAIT_MS = 1_000

export interface MembershipChangesDependencies {
  readonly nodeId: number
  readonly clusterId: string
  readonly electionTimeoutMs: number
  readonly clock: Clock
  readonly network: Network
  readonly delays: CancellableDelays
  readonly controller: ActiveController
  readonly driver: RaftDriver
  readonly transport: Pick<RaftTransport, 'isFollowing' | 'lastContactMs'>
}

interface Operation {
  readonly id: number
  readonly verb: 'added' | 'removed'
  /** The monotonic time until which other operations are rejected. */
  untilMs: number
}

export class MembershipChanges {
  readonly #deps: MembershipChangesDependencies
  #operation: Operation | undefined

  constructor(deps: MembershipChangesDependencies) {
    this.#deps = deps
  }

  /** Makes the controller a learner, and promotes it if it has caught up. Does not wait for it to catch up. */
  async add(
    request: AddControllerRequest,
    timeoutMs: number,
    requester: Partial<Origin> = {}
  ): Promise<AddControllerResponse> {
    const { id, address, learnerOnly } = request
    const deadlineMs = this.#deps.clock.monotonicMs() + timeoutMs
    await this.#deps.controller.read()
    const member = this.#member(id)
    if (member?.address !== address) checkEndpoint(request, this.#members)
    if (member !== undefined && member.address !== address && (member.voter || learnerOnly)) {
      throw weirError(
        'DUPLICATE_VOTER',
        `controller ${id} is already a member of the quorum, at ${member.address}`,
        `use another id, or run \`weir quorum remove ${id}\` first`
      )
    }
    if (member?.voter === true) return this.#progress(id, false, deadlineMs)
    this.#checkLevel('adding a controller')
    if (learnerOnly) return this.#progress(id, await this.#addLearner(request, deadlineMs), deadlineMs)
    const operation = this.#begin(id, 'added')
    try {
      const isAdded = await this.#addLearner(request, deadlineMs)
      const isPromoted =
        this.#follower(id)?.caughtUp === true &&
        (await this.#change({ kind: 'promote', id }, deadlineMs, false, requester))
      const progress = await this.#progress(id, isAdded || isPromoted, deadlineMs)
      operation.untilMs = progress.voter ? 0 : this.#deps.clock.monotonicMs() + ABANDONED_AFTER_MS
      return progress
    } catch (error) {
      operation.untilMs = 0
      throw error
    }
  }

  /** Resolves once the removal is committed. A leader that removes itself then hands over its leadership. */
  async remove(
    { id, learnerOnly }: RemoveControllerRequest,
    timeoutMs: number,
    requester: Partial<Origin> = {}
  ): Promise<RemoveControllerResponse> {
    const deadlineMs = this.#deps.clock.monotonicMs() + timeoutMs
    await this.#deps.controller.read()
    if (learnerOnly && this.#operation?.id === id && this.#operation.verb === 'added') this.#operation = undefined
    const member = this.#member(id)
    if (member === undefined || (learnerOnly && member.voter)) {
      await this.#untilCommitted(deadlineMs)
      return { changed: false }
    }
    this.#checkLevel('removing a controller')
    const operation = this.#begin(id, 'removed')
    try {
      return { changed: await this.#change({ kind: 'remove', id }, deadlineMs, learnerOnly, requester) }
    } finally {
      operation.untilMs = 0
    }
  }

  get #members(): readonly Member[] {
    return this.#deps.driver.raft.membership.members
  }

  #member(id: number): Member | undefined {
    return this.#members.find((member) => member.id === id)
  }

  #follower(id: number) {
    return this.#deps.driver.status().followers.find((follower) => follower.id === id)
  }

  #checkLevel(feature: string): void {
    throwIf(checkFeatureLevel(this.#deps.controller.image, FEATURE_LEVELS.quorumMembership, feature))
  }

  /** Starts or resumes an operation. Throws if a different one is in progress. */
  #begin(id: number, verb: Operation['verb']): Operation {
    const running = this.#operation
    const isOther = running !== undefined && (running.id !== id || running.verb !== verb)
    if (isOther && this.#deps.clock.monotonicMs() < running.untilMs) {
      throw weirError(
        'REASSIGNMENT_IN_PROGRESS',
        `another change of the quorum is in progress: controller ${running.id} is being ${running.verb}`,
        'change one controller at a time; `weir quorum status` shows the progress'
      )
    }
    this.#operation = { id, verb, untilMs: Infinity }
    return this.#operation
  }

  /** Returns false if the controller is already a learner at this address. */
  async #addLearner({ id, address }: AddControllerRequest, deadlineMs: number): Promise<boolean> {
    const { clusterId, controller, driver, network } = this.#deps
    if (this.#member(id)?.address === address && this.#follower(id)?.live === true) return false
    const { featureLevel } = controller.image
    await checkNewcomer(network, { id, address }, { clusterId, featureLevel, origin: driver.raft.origin })
    // A learner may have announced itself under a different address than the operator wants to use.
    const member = this.#member(id)
    if (member !== undefined && member.address !== address) await this.#change({ kind: 'remove', id }, deadlineMs, true)
    return this.#change({ kind: 'add-learner', id, address }, deadlineMs)
  }

  /**
   * Adds a change of the voters to the metadata history. The entry directly follows the membership in the Raft log, so
   * it is committed only if the membership is. It may be lost in a failover, which does not fail the request.
   */
  async #record({ kind, id }: MembershipChange, before: Member | undefined, requester: Partial<Origin>): Promise<void> {
    if (before === undefined || (kind !== 'promote' && !before.voter)) return
    const type = kind === 'promote' ? 'controller-added' : 'controller-removed'
    const change = { type, controller: id, address: before.address } as const
    await this.#deps.controller
      .submit({ kind: 'recordChange' }, '', { ...requester, change })
      .catch((error: unknown) => {
        if (!(error instanceof WeirError)) throw error
      })
  }

  async #progress(id: number, changed: boolean, deadlineMs: number): Promise<AddControllerResponse> {
    const { driver, nodeId } = this.#deps
    await this.#untilCommitted(deadlineMs)
    const commitIndex = driver.raft.commit
    const matchIndex = id === nodeId ? commitIndex : (this.#follower(id)?.match ?? 0)
    return { voter: this.#member(id)?.voter === true, changed, matchIndex, commitIndex }
  }

  /**
   * Makes one change, and resolves with true once it is committed. Resolves with false if it is no longer needed, or if
   * a promotion has to wait. With `learnerOnly`, a voter is not removed.
   */
  async #change(
    change: MembershipChange,
    deadlineMs: number,
    learnerOnly = false,
    requester: Partial<Origin> = {}
  ): Promise<boolean> {
    const { clock, driver, electionTimeoutMs } = this.#deps
    const startMs = clock.monotonicMs()
    for (; ; await this.#pause(deadlineMs)) {
      if (learnerOnly && this.#member(change.id)?.voter === true) return false
      const voters = this.#votersAfter(change)
      const silent = voters.filter((id) => !this.#hasRespondedSince(id, startMs))
      const hasMajority = voters.length === 0 || voters.length - silent.length >= majorityOf(voters.length)
      const member = this.#member(change.id)
      const result = hasMajority ? driver.changeMembership(change) : undefined
      if (result?.ok === true) {
        await Promise.all([this.#record(change, member, requester), this.#untilCommitted(deadlineMs)])
        return true
      }
      const refusal = result?.refusal ?? 'no-live-majority'
      switch (refusal) {
        case 'not-leader':
        case 'leader-not-ready':
        case 'change-pending':
          continue
        case 'no-live-majority':
          if (clock.monotonicMs() - startMs < RESPONSE_WAIT_MS + electionTimeoutMs) continue
          if (change.kind === 'promote') return false
          throw noMajorityError(change, voters, silent)
        case 'already-member':
        case 'already-voter':
        case 'not-member':
        case 'not-caught-up':
          await this.#untilCommitted(deadlineMs)
          return false
        case 'address-in-use':
        case 'too-many-members':
        case 'last-voter':
          throw refusalError(refusal, change, this.#members)
      }
    }
  }

  #votersAfter({ kind, id }: MembershipChange): readonly number[] {
    return this.#members
      .filter((member) => (member.id !== id || kind === 'add-learner' ? member.voter : kind === 'promote'))
      .map((member) => member.id)
  }

  /**
   * Raft considers a voter live for one election timeout after its last message. That is not enough for an operator who
   * stops one controller and immediately removes another.
   */
  #hasRespondedSince(id: number, sinceMs: number): boolean {
    const { nodeId, transport } = this.#deps
    return id === nodeId || (transport.isFollowing(id) && (transport.lastContactMs(id) ?? -Infinity) > sinceMs)
  }

  /** Resolves when the membership that is in effect now, or a later one of the same leader, is committed. */
  async #untilCommitted(deadlineMs: number): Promise<void> {
    const { controller, driver } = this.#deps
    const { raft } = driver
    const { membership, term } = raft
    while (raft.committedMembership !== membership && (raft.term !== term || raft.commit < membership.index)) {
      if (!controller.isActive || raft.term !== term) throw new OutcomeUnknown(controller.notController())
      await this.#pause(deadlineMs)
    }
  }

  async #pause(deadlineMs: number): Promise<void> {
    const { clock, controller, delays } = this.#deps
    if (!controller.isActive || delays.closed) throw new WeirError(controller.notController())
    if (clock.monotonicMs() >= deadlineMs) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        'timed out changing the membership of the quorum',
        'the change may still take effect; check `weir quorum status`'
      )
    }
    await delays.for(POLL_MS)
  }
}

function noMajorityError(change: MembershipChange, voters: readonly number[], silent: readonly number[]): WeirError {
  const cause = silent.length === 0 ? 'some of them are still catching up' : `not responding: ${silent.join(', ')}`
  return weirError(
    'INVALID_REQUEST',
    `cannot ${change.kind === 'remove' ? 'remove' : 'add'} controller ${change.id}: ` +
      `the quorum would lose its majority, which needs ${majorityOf(voters.length)} of the voters ${voters.join(', ')} (${cause})`,
    'first start or remove the voters that are down; see `weir quorum status`'
  )
}

function refusalError(
  refusal: 'address-in-use' | 'too-many-members' | 'last-voter',
  change: MembershipChange,
  members: readonly Member[]
): WeirError {
  const { id } = change
  if (refusal === 'last-voter') {
    return weirError(
      'INVALID_REQUEST',
      `cannot remove controller ${id}: it is the only voter`,
      'add a controller first'
    )
  }
  if (refusal === 'too-many-members') {
    return weirError(
      'INVALID_REQUEST',
      `cannot add controller ${id}: the quorum has ${members.length} members, and the limit is ${MEMBERS_MAX}`,
      'remove a voter or a learner first'
    )
  }
  const owner = members.find(({ address }) => 'address' in change && address === change.address)!
  return weirError(
    'DUPLICATE_VOTER',
    `cannot add controller ${id}: ${owner.address} is the address of controller ${owner.id}`,
    `run \`weir quorum remove ${owner.id}\` first`
  )
}
