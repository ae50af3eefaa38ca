// The metadata state machine on top of Raft. Every controller applies committed entries to its image. The active
// controller also accepts commands, evaluates them against the latest state, and replies once the result is committed.
//
//   image          the committed and applied state, which is visible to brokers and admin clients
//   speculative    the image plus all entries proposed in this term; the next command is evaluated against it
//
// Each command produces one Raft entry, so its records are applied atomically. The only exception is a command for a
// broker that has more partitions than fit in one entry; see `SPLITTABLE_COMMANDS`.
//
// When leadership is lost, the speculative image is discarded. Its entries may still be committed, in which case they
// arrive through `committed` like any other entry.

import { assert } from '../src/lib/base/assert.ts'
import {
  err,
  errFrom,
  ErrorCode,
  fault,
  ok,
  WeirError,
  weirError,
  type Fault,
  type Result
} from '../src/lib/base/error-code.ts'
import { supports } from '../src/lib/base/features.ts'
import { Fifo } from '../src/lib/base/fifo.ts'
import {
  decodeRecord,
  encodeRecord,
  encodeJoined,
  featureLevelOf,
  joinRecords,
  splitRecords
} from '../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../src/lib/metadata/delta.ts'
import { checkFeatureLevel } from '../src/lib/metadata/feature-level.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../src/lib/metadata/image.ts'
import { checkCommandBytes, COMMAND_BYTES_MAX } from '../src/lib/metadata/item-limit.ts'
import type { MetadataRecord } from '../src/lib/metadata/records.ts'
import { decodeSnapshotWithHistory, encodeSnapshot } from '../src/lib/metadata/snapshot.ts'
import type { Logger, Metrics } from '../src/lib/ports.ts'
import type { Origin } from './history/events.ts'
import { HistoryRecorder } from './history/history-recorder.ts'
import { originRecord } from './history/metadata-history.ts'
import { originOf } from './history/origins.ts'
import { handle, type Command, type CommandResult, type Decision, type ReplyOf } from './state/commands.ts'
import { NO_FAULTS, type Observations } from './state/leaders/facts.ts'

export interface CommittedEntry {
  readonly index: number
  readonly term: number
  /**
   * The encoded records. Empty for a no-op entry that the Raft leader appended, such as the first entry of its term.
   */
  readonly data: Uint8Array
}

export interface LeaderAndTerm {
  /** The node id of the Raft leader, or -1 if it is unknown. */
  readonly leaderId: number
  readonly term: number
}

export interface ActiveControllerDependencies {
  readonly nodeId: number
  readonly logger: Logger
  readonly metrics: Metrics
  /** Returns the time that the history records for a command. */
  wallMs(): number
  /** The maximum number of commands that may be waiting to be committed. */
  readonly queueMax: number
  /**
   * Appends one entry to the Raft log. Returns false if this node is no longer the leader. Raft reports the commit
   * later by calling `ActiveController.committed`, never from within this call.
   */
  propose(data: Uint8Array): boolean
  /** Returns the last index of the Raft log. Raft may append its own no-op entries between proposed entries. */
  lastIndex(): number
  /** Resolves once a majority has confirmed, after this call, that this node is the leader. Rejects if it is not. */
  readBarrier(): Promise<void>
  /** Called for each record that is generated, proposed or applied. See `RaftKeepAlive`. */
  readonly keepAlive?: () => void
  /** Returns the faults that elections take into account. */
  readonly observe?: () => Observations
  /** See `HistoryRecorder`. */
  readonly postpone?: (task: () => void) => void
  /** Returns the host:port of a controller, for use in NOT_CONTROLLER responses. */
  addressOf(nodeId: number): string
  /** `activated` and `deactivated` are called synchronously when the controller becomes or ceases to be active. */
  activated(term: number): void
  deactivated(): void
  /** Called for each applied entry, with the resulting image. */
  applied(data: Uint8Array, delta: MetadataDelta, image: MetadataImage): void
  /** Called when a snapshot has replaced the image. */
  restored(image: MetadataImage): void
}

/**
 * The commands that may be split across several Raft entries. They write a record of about 50 bytes for every partition
 * of a broker. The records that fit in one entry are proposed first, and the command's handler then runs again to
 * produce the rest.
 *
 * A failover may lose the later entries. Each handler therefore orders its records so that the metadata shows whether
 * the command finished. An unfinished command is then submitted again.
 */
const SPLITTABLE_COMMANDS: ReadonlySet<Command['kind']> = new Set([
  'registerBroker',
  'fenceBroker',
  'unfenceBroker',
  'drainBroker',
  'resumeBroker',
  'reconcileLeaders',
  'removeFencedPeers',
  'unregisterBroker'
])

/**
 * The NOT_CONTROLLER error for a command that was proposed but not yet committed, and so may still take effect. Any
 * other NOT_CONTROLLER error means that the command had no effect.
 */
export class OutcomeUnknown extends WeirError {}

interface ProposedChange {
  readonly records: readonly MetadataRecord[]
  readonly delta: MetadataDelta
  readonly next: MetadataImage
}

interface Submission<C extends Command> {
  readonly command: C
  readonly requestId: string
  readonly observed: Observations
  /** Undefined if the history does not record the command. */
  readonly origin: Origin | undefined
}

/** A command whose reply is deferred until all entries up to `offset` are committed. */
interface PendingCommand {
  readonly offset: number
  /** Set if this command proposed the entry at `offset`. Undefined if the command only waits for that entry. */
  readonly proposal: ProposedChange | undefined
  reply(): void
  fail(error: WeirError): void
}

type ControllerRole =
  | { readonly kind: 'standby' }
  /** This node is the Raft leader but has not applied its term's first entry, so its image may be incomplete. */
  | { readonly kind: 'taking-over' }
  | { readonly kind: 'active'; speculative: MetadataImage }

export class ActiveController {
  readonly #deps: ActiveControllerDependencies
  readonly #pending: Fifo<PendingCommand>
  readonly #history: HistoryRecorder
  /** The initial offset is 0 because Raft indexes start at 1. */
  #image: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }
  #role: ControllerRole = { kind: 'standby' }
  #leadership: LeaderAndTerm = { leaderId: -1, term: 0 }
  #commandsWithoutEffect = 0

  constructor(deps: ActiveControllerDependencies) {
    this.#deps = deps
    this.#pending = new Fifo(() => deps.queueMax)
    this.#history = new HistoryRecorder(deps)
  }

  /** The committed and applied metadata. */
  get image(): MetadataImage {
    return this.#image
  }
  /** The changes that led to `image`. */
  get history(): Pick<HistoryRecorder, 'records' | 'completeSinceMs'> {
    return this.#history
  }
  get isActive(): boolean {
    return this.#role.kind === 'active'
  }
  get leadership(): LeaderAndTerm {
    return this.#leadership
  }
  get pendingCommands(): number {
    return this.#pending.length
  }
  /** The number of commands so far that produced no records. */
  get commandsWithoutEffect(): number {
    return this.#commandsWithoutEffect
  }

  /** The state against which the next command is evaluated. It includes proposals that are not committed yet. */
  get latestImage(): MetadataImage {
    return this.#role.kind === 'active' ? this.#role.speculative : this.#image
  }

  // ---- commands -----------------------------------------------------------------------------------------

  /**
   * Submits a command. Resolves with the reply once the command's records and all earlier records are committed and
   * applied. Rejects with a WeirError, which is one of:
   * - the error that the command handler returned;
   * - THROTTLING_QUOTA_EXCEEDED if the queue is full;
   * - INVALID_REQUEST if the records are too large or need a higher feature level, or if `requestId` was used for a
   *   different kind of command;
   * - NOT_CONTROLLER if this controller is not active;
   * - OutcomeUnknown, a kind of NOT_CONTROLLER, if leadership was lost while the command was pending.
   *
   * A command with a `requestId` is executed only once, even if it is resubmitted after a failover. If it changed the
   * metadata, a retry gets the same reply for as long as the image retains the request.
   *
   * `origin` tells the history who requested the command, and its cause if the kind of command does not imply it.
   */
  submit<C extends Command>(command: C, requestId = '', origin: Partial<Origin> = {}): Promise<ReplyOf<C['kind']>> {
    if (this.#role.kind !== 'active') return Promise.reject(new WeirError(this.notController()))
    if (this.#pending.full) {
      return Promise.reject(
        weirError(
          'THROTTLING_QUOTA_EXCEEDED',
          `the queue is full: ${this.#pending.length} commands are waiting to be committed (see controller.queue.max)`,
          'retry later'
        )
      )
    }
    const role = this.#role
    const offset = this.#deps.lastIndex()
    if (offset > role.speculative.offset) role.speculative = { ...role.speculative, offset }
    const observed = this.#deps.observe?.() ?? NO_FAULTS
    const { result, proposed } = this.#proposeDecision(
      role,
      { command, requestId, observed, origin: originOf(role.speculative, command, origin, observed) },
      replayedReply(role.speculative, command, requestId) ??
        handle(role.speculative, command, this.#deps.keepAlive, observed)
    )
    if (!proposed.ok) return Promise.reject(new WeirError(proposed.fault))
    const proposal = proposed.value
    if (proposal === undefined) this.#commandsWithoutEffect++
    else role.speculative = proposal.next
    this.#deps.metrics.count('weir_controller_commands_total')
    return new Promise((resolve, reject) => {
      const reply = () => {
        if (result.ok) resolve(result.value.reply)
        else reject(new WeirError(result.fault))
      }
      // Error replies are deferred too, because they may depend on proposed entries that could still be lost.
      if (role.speculative.offset === this.#image.offset) reply()
      else this.#pending.push({ offset: role.speculative.offset, proposal, reply, fail: reject })
    })
  }

  /**
   * Performs a linearizable read: the image reflects every command that completed before this call. Rejects with
   * NOT_CONTROLLER if this controller is not active.
   */
  async read(): Promise<MetadataImage> {
    if (!this.isActive) throw new WeirError(this.notController())
    await this.#deps.readBarrier()
    if (!this.isActive) throw new WeirError(this.notController())
    return this.#image
  }

  notController(): Fault {
    const { nodeId } = this.#deps
    const { leaderId } = this.#leadership
    const known = leaderId !== -1 && leaderId !== nodeId
    return {
      ...fault(
        'NOT_CONTROLLER',
        `controller ${nodeId} is not the active controller`,
        known ? `send the request to controller ${leaderId}` : 'an election is in progress; retry shortly'
      ),
      leader: known
        ? { id: leaderId, address: this.#deps.addressOf(leaderId), leaderEpoch: this.#leadership.term }
        : { id: -1, address: '', leaderEpoch: this.#leadership.term }
    }
  }

  /** Proposes the records of `result`. Returns the same `result`, or a new one if the command had to be split. */
  #proposeDecision<C extends Command>(
    role: { speculative: MetadataImage },
    submission: Submission<C>,
    result: CommandResult<ReplyOf<C['kind']>>
  ): { readonly result: CommandResult<ReplyOf<C['kind']>>; readonly proposed: Result<ProposedChange | undefined> } {
    const { command, requestId, origin } = submission
    const hasNoEffect = !result.ok || (result.value.records.length === 0 && origin?.change === undefined)
    if (hasNoEffect) return { result, proposed: ok(undefined) }
    const proposed = this.#propose(role.speculative, withReplyRecord(result.value, command, requestId), origin)
    const isTooLarge = !proposed.ok && proposed.fault.code === ErrorCode.INVALID_REQUEST
    if (!isTooLarge || !SPLITTABLE_COMMANDS.has(command.kind)) return { result, proposed }
    const first = this.#propose(role.speculative, leadingRecords(this.#withKeepAlive(result.value.records)), origin)
    if (!first.ok) return { result, proposed: first }
    role.speculative = first.value.next
    const rest = handle(role.speculative, command, this.#deps.keepAlive, submission.observed)
    // The handler of a split command runs several times. Keep the reply from the first run, because its counts cover
    // all partitions. A broker registration uses the last reply instead, because the broker epoch must be the offset of
    // the final entry.
    const keepsReply = rest.ok && command.kind !== 'registerBroker'
    return this.#proposeDecision(
      role,
      submission,
      keepsReply ? ok({ reply: result.value.reply, records: rest.value.records }) : rest
    )
  }

  #propose(
    speculative: MetadataImage,
    changes: readonly MetadataRecord[],
    origin: Origin | undefined
  ): Result<ProposedChange> {
    const delta = new MetadataDelta(speculative)
    for (const record of this.#withKeepAlive(changes)) delta.replay(record)
    const next = delta.apply(speculative.offset + 1)
    // Commands check the level themselves, to give a better message. This check ensures that an omission cannot write a
    // record that another node is unable to read.
    const tooNew = changes.find((record) => featureLevelOf(record) > next.featureLevel)
    if (tooNew !== undefined) return errFrom(checkFeatureLevel(next, featureLevelOf(tooNew), 'this change')!)
    const data = encodeJoined(this.#withKeepAlive(changes))
    const tooLarge = checkCommandBytes(data.length)
    if (tooLarge !== undefined) return errFrom(tooLarge)
    // The origin has at most a few kilobytes, and does not count toward the limit.
    const isRecorded = origin !== undefined && supports(next, 'history')
    const first = isRecorded ? [originRecord(this.#deps.wallMs(), origin)] : []
    const entry = Buffer.concat([encodeJoined(first), data])
    return this.#deps.propose(entry)
      ? ok({ records: [...first, ...changes], delta, next })
      : errFrom(this.notController())
  }

  *#withKeepAlive<T>(records: readonly T[]): Iterable<T> {
    for (const record of records) {
      this.#deps.keepAlive?.()
      yield record
    }
  }

  // ---- calls from Raft ----------------------------------------------------------------------------------

  /** Called whenever the leader or term changes, before any entries of the new term are committed. */
  leadershipChanged(leadership: LeaderAndTerm): void {
    const led = this.#role.kind !== 'standby'
    const leads = leadership.leaderId === this.#deps.nodeId
    const sameTerm = leadership.term === this.#leadership.term
    this.#leadership = leadership
    if (led && leads && sameTerm) return
    if (led) this.#stepDown()
    if (leads) this.#role = { kind: 'taking-over' }
  }

  /** Applies committed entries. Each entry must be passed exactly once, in index order. */
  committed(entries: readonly CommittedEntry[]): void {
    for (const entry of entries) this.#apply(entry)
  }

  #apply(entry: CommittedEntry): void {
    assert(
      entry.index === this.#image.offset + 1,
      () => `entry ${entry.index} must directly follow entry ${this.#image.offset}`
    )
    const own = this.#ownProposal(entry)
    const delta = own?.delta ?? new MetadataDelta(this.#image)
    const records = own?.records ?? this.#replay(entry.data, delta)
    this.#image = own?.next ?? delta.apply(entry.index)
    this.#history.applied({ records, before: delta.base, after: this.#image })
    this.#deps.applied(entry.data, delta, this.#image)
    this.#replyUpTo(entry.index)
    if (this.#role.kind === 'taking-over' && entry.term === this.#leadership.term) {
      this.#role = { kind: 'active', speculative: this.#image }
      this.#deps.logger.info('became the active controller', { term: entry.term, metadataOffset: entry.index })
      this.#deps.activated(entry.term)
    }
  }

  #replay(data: Uint8Array, delta: MetadataDelta): readonly MetadataRecord[] {
    return Array.from(this.#withKeepAlive(splitRecords(data)), (encoded) => {
      const record = decodeRecord(encoded)
      delta.replay(record)
      return record
    })
  }

  /** Returns the pending proposal for `entry` if this node proposed it, so that its image need not be recomputed. */
  #ownProposal(entry: CommittedEntry): ProposedChange | undefined {
    const head = this.#pending.peek()
    if (this.#role.kind !== 'active' || head === undefined || head.offset !== entry.index) return undefined
    // A pending command without a proposal is only waiting for a no-op entry that Raft appended.
    if (head.proposal === undefined) return undefined
    assert(
      entry.term === this.#leadership.term,
      () => `entry ${entry.index} has term ${entry.term}, but was proposed in term ${this.#leadership.term}`
    )
    return head.proposal
  }

  #replyUpTo(offset: number): void {
    for (let head = this.#pending.peek(); head !== undefined && head.offset <= offset; head = this.#pending.peek()) {
      this.#pending.shift()
      head.reply()
    }
  }

  /** Called on shutdown. Pending commands are rejected as if leadership had been lost. */
  close(): void {
    if (this.#role.kind === 'standby') return
    this.#leadership = { leaderId: -1, term: this.#leadership.term }
    this.#stepDown()
  }

  #stepDown(): void {
    const wasActive = this.isActive
    this.#role = { kind: 'standby' }
    const error = new OutcomeUnknown(this.notController())
    for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift()) next.fail(error)
    if (!wasActive) return
    this.#deps.logger.info('no longer the active controller', {
      leaderId: this.#leadership.leaderId,
      term: this.#leadership.term
    })
    this.#deps.deactivated()
  }

  // ---- snapshots ----------------------------------------------------------------------------------------

  /** Returns a snapshot of the entire state at the last applied index. */
  takeSnapshot(): { readonly index: number; readonly data: Uint8Array } {
    return {
      index: this.#image.offset,
      data: encodeSnapshot(this.#image, this.#history.records(), this.#deps.keepAlive)
    }
  }

  /** Replaces the state with a snapshot. Throws MetadataCodecError if this release cannot read the snapshot. */
  restore(index: number, data: Uint8Array): void {
    assert(this.#role.kind !== 'active', 'an active controller must not restore a snapshot')
    assert(index > this.#image.offset, () => `snapshot ${index} must be ahead of metadata offset ${this.#image.offset}`)
    const { image, history } = decodeSnapshotWithHistory(data, index)
    this.#image = image
    this.#history.restore(history)
    this.#deps.restored(this.#image)
  }
}

/** Returns the longest prefix of `records` that fits in one entry. */
function leadingRecords(records: Iterable<MetadataRecord>): readonly MetadataRecord[] {
  const leading: MetadataRecord[] = []
  let bytes = 0
  for (const record of records) {
    bytes += joinRecords([encodeRecord(record)]).length
    if (bytes > COMMAND_BYTES_MAX) break
    leading.push(record)
  }
  return leading
}

// ---- request deduplication ------------------------------------------------------------------------------------

/** Returns the stored reply if this request has already been executed, and undefined otherwise. */
function replayedReply<K extends Command['kind']>(
  image: MetadataImage,
  command: Command & { readonly kind: K },
  requestId: string
): CommandResult<ReplyOf<K>> | undefined {
  const completed = requestId === '' ? undefined : image.requests.get(requestId)
  if (completed === undefined) return undefined
  if (completed.command !== command.kind) {
    return err(
      'INVALID_REQUEST',
      `request id ${requestId} was already used for ${completed.command} and cannot be reused for ${command.kind}`,
      'use a new id for each request'
    )
  }
  return ok({ reply: (JSON.parse(completed.reply) ?? undefined) as ReplyOf<K>, records: [] })
}

/**
 * Returns the metadata records that a command produced, followed by one extra record that stores the command's reply.
 * The extra record lets a retry of the request get the same reply.
 */
function withReplyRecord(
  { records, reply }: Decision<unknown>,
  command: Command,
  requestId: string
): readonly MetadataRecord[] {
  if (requestId === '' || records.length === 0) return records
  return [...records, { kind: 'request', requestId, command: command.kind, reply: JSON.stringify(reply ?? null) }]
}
