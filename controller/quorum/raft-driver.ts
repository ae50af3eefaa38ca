// Connects the Raft core to timers, storage and the network. Each Ready is persisted, sent and applied before the next
// one starts. Proposals from the same event loop iteration share one Ready, and therefore one fsync. If a write of Raft
// state fails, the node exits.

import { deferred, withTimeout, type Deferred } from '../../src/lib/base/async.ts'
import { weirError } from '../../src/lib/base/error-code.ts'
import type { Logger, Metrics, Random, Timers } from '../../src/lib/ports.ts'
import type { CommittedEntry, LeaderAndTerm } from '../active-controller.ts'
import { HEARTBEAT_TICKS, RaftTicker } from './raft-ticker.ts'
import { LostCommitError } from '../raft/follower.ts'
import { RaftNode } from '../raft/node.ts'
import { isVoter, votersOf } from '../raft/state.ts'
import {
  isFromLeader,
  type ChangeResult,
  type Membership,
  type MembershipChange,
  type Message,
  type Ready,
  type Snapshot,
  type SnapshotMeta
} from '../raft/types.ts'
import type { RaftStore } from '../store/raft-store.ts'

const TUNING = {
  maxInflightMessages: 64,
  maxAppendBytes: 1024 * 1024,
  /** The number of entries kept after compaction, so that a slow follower can catch up without a snapshot. */
  tailEntries: 1_000
}
const READ_TIMEOUT_MS = 2_000
const PENDING_READS_MAX = 10_000
/** The interval, in ticks, at which a non-voting node logs what it is waiting for. */
const REMINDER_TICKS = 500
const PROCESS_IDS = 2 ** 31
const LOST_COMMIT =
  'the quorum has lost committed metadata that this controller has, probably because the disk of another controller ' +
  'was rolled back. Keep this data.dir, stop all nodes, and run `weir quorum recover` on the controller whose metadata ' +
  'you want to keep'

export interface RaftDriverDependencies {
  readonly nodeId: number
  /** See `RaftOptions` for `voters`, `addresses` and `join`. */
  readonly voters: readonly number[]
  readonly addresses?: ReadonlyMap<number, string>
  readonly join?: boolean
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly store: RaftStore
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
  /** How long a restarted controller waits for the other voters. See controller/raft/survey.ts. */
  readonly recoveryTimeoutMs: number
  readonly snapshotBytes: number
  readonly snapshotEntries: number
  /** Overrides the Raft tuning constants. Used only by tests. */
  readonly tuning?: Partial<typeof TUNING>
  send(messages: readonly Message[]): void
  die(reason: string, cause: unknown): void
}

/** The state machine that applies the Raft log. */
export interface StateMachine {
  leadershipChanged(leadership: LeaderAndTerm): void
  committed(entries: readonly CommittedEntry[]): void
  takeSnapshot(): { readonly index: number; readonly data: Uint8Array }
  restore(index: number, data: Uint8Array): void
  /** Lists the secrets in the state. All others are erased from the disk. */
  secrets?(): readonly string[]
}

export class RaftDriver {
  readonly #deps: RaftDriverDependencies
  readonly #stateMachine: StateMachine
  readonly #node: RaftNode
  readonly #ticker: RaftTicker
  readonly #tuning: typeof TUNING
  readonly #reads = new Map<number, Deferred<void>>()
  #lastRead = 0
  #nonVotingTicks = 0
  #loggedMissedVoters = 0
  #leadership: LeaderAndTerm = { leaderId: -1, term: 0 }
  #reportedMembership: Membership | undefined
  #applied: SnapshotMeta = { index: 0, term: 0 }
  /** A new commit index is saved with the next write. After a restart, it reveals that the quorum has lost entries. */
  #hardState: Ready['hardState']
  #bytesSinceSnapshot = 0
  #snapshotIndex: number
  /** The background write of a local snapshot, if one is in progress. */
  #snapshotting: Promise<void> | undefined
  /** The applied index at the latest attempt to erase secrets. A failed one is repeated after the next entry. */
  #erasedIndex = 0
  #running = false
  #scheduled = false
  #stopped = deferred<void>()
  /** Set by `close` or after a failed write. From then on, ticks, messages and Ready batches are ignored. */
  #closed = false

  constructor(deps: RaftDriverDependencies, stateMachine: StateMachine) {
    this.#deps = deps
    this.#stateMachine = stateMachine
    const { hardState, voterState, snapshot, entries } = deps.store.loaded
    this.#snapshotIndex = snapshot?.index ?? 0
    if (snapshot !== undefined) {
      this.#applied = { index: snapshot.index, term: snapshot.term }
      stateMachine.restore(snapshot.index, snapshot.data)
    }
    this.#tuning = { ...TUNING, ...deps.tuning }
    const tickMs = deps.heartbeatIntervalMs / HEARTBEAT_TICKS
    this.#node = new RaftNode({
      id: deps.nodeId,
      voters: deps.voters,
      addresses: deps.addresses ?? new Map(),
      join: deps.join ?? false,
      electionTicks: Math.max(HEARTBEAT_TICKS + 1, Math.ceil(deps.electionTimeoutMs / tickMs)),
      heartbeatTicks: HEARTBEAT_TICKS,
      ...this.#tuning,
      random: (bound) => deps.random.below(bound),
      hardState,
      voterState,
      survey: deps.store.isNew
        ? undefined
        : { processId: 1 + deps.random.below(PROCESS_IDS), timeoutTicks: Math.ceil(deps.recoveryTimeoutMs / tickMs) },
      entries,
      snapshot,
      applied: this.#applied.index
    })
    this.#ticker = new RaftTicker({
      timers: deps.timers,
      tickMs,
      node: this.#node,
      tick: () => {
        this.#tick()
      }
    })
  }

  start(): void {
    this.#ticker.start()
  }

  status(): ReturnType<RaftNode['status']> {
    return this.#node.status()
  }
  /** The subset of `status` that is cheap to read. */
  get raft(): Pick<
    RaftNode,
    'term' | 'role' | 'commit' | 'membership' | 'committedMembership' | 'origin' | 'missedVoters' | 'termAt'
  > {
    return this.#node
  }

  /** The index of the last entry in the log, which may be uncommitted. */
  get lastIndex(): number {
    return this.#node.last
  }

  /**
   * Appends one entry to the Raft log. Returns false if this node is not the leader. Also returns false if the state
   * machine has not seen the current term yet, because `data` was then derived from the log of an earlier term. The
   * entry is always committed asynchronously, never from within this call.
   */
  propose(data: Uint8Array): boolean {
    if (this.#closed || this.#node.term !== this.#leadership.term) return false
    const taken = this.#orDie(() => this.#node.propose([data]))
    this.#schedule()
    return taken !== undefined
  }

  /**
   * Resolves once a majority has confirmed, after this call, that this node is the leader (ReadIndex). Rejects with
   * NOT_CONTROLLER otherwise.
   */
  readBarrier(): Promise<void> {
    const context = ++this.#lastRead
    const full = this.#closed || this.#reads.size >= PENDING_READS_MAX
    if (full || !this.#orDie(() => this.#node.readIndex(context))) return Promise.reject(notLeaderError())
    const read = deferred<void>()
    this.#reads.set(context, read)
    this.#schedule()
    return withTimeout(this.#deps.timers, read.promise, READ_TIMEOUT_MS, notLeaderError).finally(() => {
      this.#reads.delete(context)
    })
  }

  /** Starts a leadership transfer. Returns false if this node is not the leader or `to` is not a voting follower. */
  transfer(to: number): boolean {
    if (this.#closed) return false
    const begun = this.#orDie(() => this.#node.transfer(to))
    this.#schedule()
    return begun
  }

  /** Starts a membership change. It is committed asynchronously, and can be lost like a proposal. */
  changeMembership(change: MembershipChange): ChangeResult {
    if (this.#closed) return { ok: false, refusal: 'not-leader' }
    const result = this.#orDie(() => this.#node.changeMembership(change))
    this.#schedule()
    return result
  }

  /** Processes messages from other controllers. */
  step(messages: readonly Message[]): void {
    if (this.#closed) return
    const node = this.#node
    const isNew = !node.canVote
    try {
      for (const message of messages) node.step(message)
    } catch (error) {
      this.#die(error)
      if (error instanceof LostCommitError) return
      throw error
    }
    // A new cluster has no leader yet, so the first voter campaigns without waiting for the election timeout.
    if (isNew && node.canVote && node.term === 0 && this.#deps.nodeId === this.#deps.voters[0]) {
      this.#orDie(() => {
        node.campaign()
      })
    }
    const fromLeader = messages.some(({ kind, term }) => isFromLeader(kind) && term === node.term)
    // Do not postpone the next tick if this node still reports itself as the leader after being replaced. While a disk
    // write is blocked, only a tick can update the reported leadership.
    this.#ticker.changed(fromLeader && this.#leadership.leaderId !== this.#deps.nodeId)
    this.#schedule()
  }

  /** See `RaftNode.skipSurvey`. */
  skipSurvey(): void {
    this.#node.skipSurvey()
  }

  /** Called when the connection from `nodeId` to this node is lost. */
  connectionLost(nodeId: number): void {
    if (this.#closed) return
    this.#orDie(() => {
      this.#node.leaderLost(nodeId)
    })
    this.#ticker.changed(false)
  }

  unreachable(nodeId: number): void {
    if (this.#closed) return
    this.#orDie(() => {
      this.#node.reportUnreachable(nodeId)
    })
    this.#schedule()
  }

  snapshotSent(nodeId: number, ok: boolean): void {
    if (this.#closed) return
    this.#orDie(() => {
      this.#node.reportSnapshot(nodeId, ok)
    })
    this.#schedule()
  }

  /** Stops the driver and resolves when all pending writes have finished. */
  async close(): Promise<void> {
    this.#stop()
    this.#deps.store.stopWaiting()
    if (this.#running) await this.#stopped.promise
    await this.#snapshotting
  }

  #stop(): void {
    this.#closed = true
    this.#ticker.stop()
    this.#rejectReads()
  }

  #rejectReads(): void {
    for (const read of this.#reads.values()) read.reject(notLeaderError())
    this.#reads.clear()
  }

  /**
   * Shuts the node down. After a failed write the state on disk is unknown, so the node must not send anything else.
   */
  #die(error: unknown): void {
    if (this.#closed) return
    this.#stop()
    this.#deps.die(error instanceof LostCommitError ? LOST_COMMIT : 'failed to persist or apply Raft state', error)
  }

  /**
   * Calls into the Raft node, and shuts the node down if that throws. The callers are request and stream handlers,
   * which would otherwise catch the error and let Raft continue with a broken invariant.
   */
  #orDie<T>(change: () => T): T {
    try {
      return change()
    } catch (error) {
      this.#die(error)
      throw error
    }
  }

  // ---- loop -----------------------------------------------------------------------------------------------

  #tick(): void {
    this.#node.tick()
    this.#stepDownWhileWriting()
    this.#logWhyNonVoting()
    this.#logMissedVoters()
    this.#schedule()
  }

  #logMissedVoters(): void {
    const { missedVoters } = this.#node
    if (missedVoters.length === this.#loggedMissedVoters) return
    this.#loggedMissedVoters = missedVoters.length
    this.#deps.logger.warn('timed out waiting for other controllers, trusting the local Raft log', {
      controllers: missedVoters.join(),
      timeoutMs: this.#deps.recoveryTimeoutMs
    })
  }

  /** Periodically logs why this node is not yet a voter. */
  #logWhyNonVoting(): void {
    if (this.#node.canVote || ++this.#nonVotingTicks % REMINDER_TICKS !== 0) return
    const { leaderId, unheard, replaced } = this.#node.status()
    const waitsFor =
      leaderId > 0
        ? 'catching up with the leader'
        : this.#deps.join === true
          ? 'waiting for the leader of an existing quorum, because quorum.join is set'
          : replaced.length > 0
            ? "waiting for a leader, because another controller's data.dir was emptied. If this cluster has never had a " +
              'leader, start over by emptying the data.dir of every controller. Otherwise, start the controllers that ' +
              'still have their data. If those controllers are not a majority, run `weir quorum recover` on one of ' +
              'them and empty the data.dir of every other controller'
            : 'waiting for all controllers: a new cluster needs every controller for its first start, ' +
              'but only a majority for later starts'
    this.#deps.logger.warn('controller is not a voter yet', {
      waitsFor,
      unheard: unheard.join(),
      replaced: replaced.join()
    })
  }

  /**
   * Schedules the Ready loop for a later event loop iteration, so that all work from this iteration shares one Ready.
   */
  #schedule(): void {
    if (this.#running || this.#scheduled || this.#closed || !this.#node.hasReady()) return
    this.#scheduled = true
    this.#deps.timers.soon(() => {
      this.#scheduled = false
      if (!this.#closed) void this.#run()
    })
  }

  async #run(): Promise<void> {
    this.#running = true
    try {
      while (!this.#closed && this.#node.hasReady()) await this.#handle(this.#node.ready())
    } catch (error) {
      this.#die(error)
    } finally {
      this.#running = false
      if (this.#closed) this.#stopped.resolve()
    }
    this.#schedule()
  }

  async #handle(ready: Ready): Promise<void> {
    const isVoting = ready.voterState?.canVote === true && isVoter(this.#node.membership, this.#deps.nodeId)
    if (isVoting) this.#deps.logger.info('controller became a voter')
    if (ready.immediate.length > 0) this.#deps.send(ready.immediate)
    this.#reportLeadership(ready)
    this.#hardState = ready.hardState ?? this.#hardState
    if (this.#needsSync(ready)) {
      await this.#deps.store.save({
        hardState: this.#hardState,
        voterState: ready.voterState,
        entries: ready.entries,
        snapshot: ready.snapshot
      })
      if (this.#closed) return
    }
    if (ready.messages.length > 0) this.#deps.send(ready.messages)
    if (ready.snapshot !== undefined) {
      const { index, term, data } = ready.snapshot
      this.#stateMachine.restore(index, data)
      this.#applied = { index, term }
      this.#snapshotIndex = index
      this.#bytesSinceSnapshot = 0
    }
    if (ready.committed.length > 0) this.#apply(ready)
    for (const { context } of ready.reads) this.#reads.get(context)?.resolve()
    this.#node.advance(ready)
    this.#reportMembership()
    this.#snapshotIfDue()
  }

  /** True if `ready` must be written to disk. A commit index change alone needs no write, as the leader resends it. */
  #needsSync(ready: Ready): boolean {
    if (ready.entries.length > 0 || ready.snapshot !== undefined || ready.voterState !== undefined) return true
    const { hardState } = ready
    if (hardState === undefined) return false
    const { saved } = this.#deps.store
    return hardState.term !== saved.term || hardState.vote !== saved.vote
  }

  #reportMembership(): void {
    const { logger, metrics, nodeId } = this.#deps
    const membership = this.#node.committedMembership
    if (membership === this.#reportedMembership) return
    this.#reportedMembership = membership
    const voters = votersOf(membership)
    const learners = membership.members.map(({ id }) => id).filter((id) => !voters.includes(id))
    metrics.gauge('weir_raft_voters', voters.length)
    metrics.gauge('weir_raft_learners', learners.length)
    if (membership.index === 0) return
    const role = voters.includes(nodeId) ? 'voter' : learners.includes(nodeId) ? 'learner' : 'not a member'
    logger.info('quorum membership changed', { voters: voters.join(), learners: learners.join(), role })
  }

  #reportLeadership(ready: Ready): void {
    const leaderId = ready.leaderId === 0 ? -1 : ready.leaderId
    if (leaderId === this.#leadership.leaderId && ready.term === this.#leadership.term) return
    this.#leadership = { leaderId, term: ready.term }
    this.#deps.metrics.gauge('weir_raft_term', ready.term)
    this.#deps.logger.info('Raft role changed', { role: ready.role, term: ready.term, leaderId })
    this.#stateMachine.leadershipChanged(this.#leadership)
    if (leaderId !== this.#deps.nodeId) this.#rejectReads()
  }

  /**
   * Reports the loss of leadership to the state machine without waiting for the current write, which can block for a
   * long time on a full disk. Another controller may be the leader by now, and brokers must be redirected to it.
   */
  #stepDownWhileWriting(): void {
    const { leaderId, term } = this.#leadership
    const { role, term: now } = this.#node
    if (!this.#running || leaderId !== this.#deps.nodeId || (role === 'leader' && term === now)) return
    this.#leadership = { leaderId: -1, term }
    this.#deps.logger.info('Raft role changed', { role, term, leaderId: -1 })
    this.#stateMachine.leadershipChanged(this.#leadership)
    this.#rejectReads()
  }

  #apply(ready: Ready): void {
    this.#stateMachine.committed(ready.committed)
    const last = ready.committed.at(-1)!
    this.#applied = { index: last.index, term: last.term }
    for (const entry of ready.committed) this.#bytesSinceSnapshot += entry.data.length
    this.#deps.metrics.gauge('weir_raft_commit_index', last.index)
  }

  /** Takes a snapshot if one is due. It is written in the background, so that it does not delay heartbeats or votes. */
  #snapshotIfDue(): void {
    const entries = this.#applied.index - this.#snapshotIndex
    const due = this.#bytesSinceSnapshot >= this.#deps.snapshotBytes || entries >= this.#deps.snapshotEntries
    const erases = this.#isErasureDue()
    if (!(erases || (due && entries > 0)) || this.#snapshotting !== undefined) return
    // The log that knew the membership at the applied index is gone.
    if (this.#node.hasPendingSnapshot) return
    const { index, data } = this.#stateMachine.takeSnapshot()
    this.#snapshotIndex = index
    this.#bytesSinceSnapshot = 0
    if (erases) this.#erasedIndex = this.#applied.index
    const membership = this.#node.membershipAt(index)
    this.#snapshotting = this.#saveSnapshot({
      index,
      term: this.#applied.term,
      data,
      ...(membership && { membership })
    })
      .then(async () => {
        if (erases && !this.#closed) await this.#deps.store.eraseUpTo(index)
        this.#snapshotting = undefined
        // An idle quorum may have no further Ready.
        if (!this.#closed && !this.#running && this.#isErasureDue()) this.#snapshotIfDue()
      })
      .catch((error: unknown) => {
        this.#die(error)
      })
  }

  #isErasureDue(): boolean {
    const { index } = this.#applied
    return (
      index > this.#erasedIndex && this.#deps.store.hasUnusedSecrets(index, () => this.#stateMachine.secrets?.() ?? [])
    )
  }

  async #saveSnapshot(snapshot: Snapshot): Promise<void> {
    const keepFrom = Math.max(1, snapshot.index + 1 - this.#tuning.tailEntries)
    if (!(await this.#deps.store.compactTo(snapshot, keepFrom))) {
      this.#deps.logger.warn('not enough disk space for a metadata snapshot, will retry later', {
        bytes: snapshot.data.length
      })
      return
    }
    if (this.#closed) return
    this.#node.compact(snapshot)
    this.#deps.logger.info('wrote metadata snapshot', { metadataOffset: snapshot.index, bytes: snapshot.data.length })
  }
}

function notLeaderError() {
  return weirError(
    'NOT_CONTROLLER',
    'this controller could not confirm that it is the active controller',
    'retry the request'
  )
}
