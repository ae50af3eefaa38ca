// The metadata state machine on top of Raft. Every controller applies committed entries to its image. The active
// controller also takes commands, decides them on the newest state, and replies once the decision is committed.
//
//   image          the committed and applied state, which brokers and admins see
//   speculative    the image plus everything proposed in this term, on which the next command is decided
//
// One command is one Raft entry, so its records are applied together or not at all. When leadership is lost the
// speculative image is dropped. Its entries may still be committed, and then arrive through `committed` like all
// others.
//
// The exception is a command about a broker with more partitions than fit in one entry: see `DIVISIBLE`.

import { assert } from '../src/base/assert.ts'
import {
  ErrorCode,
  fault,
  ok,
  refuse,
  refuseWith,
  WeirError,
  weirError,
  type Fault,
  type Result
} from '../src/base/error-code.ts'
import { Fifo } from '../src/base/fifo.ts'
import { decodeRecord, encodeRecord, encodeRecords, joinRecords, splitRecords } from '../src/metadata/codec.ts'
import { MetadataDelta } from '../src/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../src/metadata/image.ts'
import type { MetadataRecord } from '../src/metadata/records.ts'
import { decodeSnapshot, encodeSnapshot } from '../src/metadata/snapshot.ts'
import type { Logger, Metrics } from '../src/ports.ts'
import { handle, type Command, type CommandResult, type Decision, type ReplyOf } from './state/commands.ts'

export interface CommittedEntry {
  readonly index: number
  readonly term: number
  /** Empty for an entry that the Raft leader added itself, such as the first one of its term. */
  readonly data: Uint8Array
}

export interface Leadership {
  /** Node id of the Raft leader, -1 = unknown. */
  readonly leaderId: number
  readonly term: number
}

export interface ActiveControllerDependencies {
  readonly nodeId: number
  readonly logger: Logger
  readonly metrics: Metrics
  /** Most commands that may wait for their commit. */
  readonly queueMax: number
  /**
   * Appends one entry to the Raft log. False when this node does not lead any more. `committed` is called in a later
   * turn of the event loop, never from within.
   */
  propose(data: Uint8Array): boolean
  /** Index of the last entry in the Raft log. Raft adds empty entries of its own between those proposed here. */
  lastIndex(): number
  /** Resolves when a majority confirmed, after the call, that this node leads. Rejects when it does not lead. */
  readBarrier(): Promise<void>
  /** Called for each record that is decided, proposed or applied: see `RaftKeepAlive`. */
  readonly keepAlive?: () => void
  /** host:port of a controller, for NOT_CONTROLLER answers. */
  addressOf(nodeId: number): string
  /** Both are called in the turn of the event loop in which the controller becomes active or stops being active. */
  activated(term: number): void
  deactivated(): void
  /** Called for each entry applied, with the image after it. */
  applied(data: Uint8Array, delta: MetadataDelta, image: MetadataImage): void
  /** Called when a snapshot has replaced the image. */
  restored(image: MetadataImage): void
}

/** Most bytes of one Raft entry. The Raft store ends the node at an entry above 8 MiB. */
const COMMAND_BYTES_MAX = 7 * 1024 * 1024

/**
 * Commands that change every partition of a broker, at some 50 bytes each, and that no caller can split. When they
 * exceed one entry, the leading records go first, and the command is decided again on the result. A failover may lose
 * the later entries, so each handler orders its records such that the command is then submitted again.
 */
const DIVISIBLE: ReadonlySet<Command['kind']> = new Set([
  'registerBroker',
  'fenceBroker',
  'unfenceBroker',
  'drainBroker',
  'resumeBroker',
  'leaveFullBrokers',
  'avoidDisconnections',
  'removeFencedPeers',
  'unregisterBroker'
])

/**
 * NOT_CONTROLLER for a command that was proposed here and not committed yet: it may still take effect. Any other
 * NOT_CONTROLLER means that nothing was done.
 */
export class OutcomeUnknown extends WeirError {}

interface Proposal {
  readonly delta: MetadataDelta
  readonly next: MetadataImage
}

/** A command whose reply waits until everything up to `offset` is committed. */
interface PendingCommand {
  readonly offset: number
  /** Set if the command itself made the entry at `offset`; undefined if it only waits for that entry. */
  readonly proposal: Proposal | undefined
  answer(): void
  fail(error: WeirError): void
}

type Role =
  | { readonly kind: 'standby' }
  /** Raft leader whose first entry is not applied yet, so it may not know everything that is committed. */
  | { readonly kind: 'taking-over' }
  | { readonly kind: 'active'; speculative: MetadataImage }

export class ActiveController {
  readonly #deps: ActiveControllerDependencies
  readonly #pending: Fifo<PendingCommand>
  /** Raft indexes begin at 1. */
  #image: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }
  #role: Role = { kind: 'standby' }
  #leadership: Leadership = { leaderId: -1, term: 0 }
  #commandsWithoutEffect = 0

  constructor(deps: ActiveControllerDependencies) {
    this.#deps = deps
    this.#pending = new Fifo(deps.queueMax)
  }

  /** Committed and applied. */
  get image(): MetadataImage {
    return this.#image
  }
  get isActive(): boolean {
    return this.#role.kind === 'active'
  }
  get leadership(): Leadership {
    return this.#leadership
  }
  get pendingCommands(): number {
    return this.#pending.length
  }
  /** How many commands were decided without any record. */
  get commandsWithoutEffect(): number {
    return this.#commandsWithoutEffect
  }

  /** The state on which the next command is decided. It includes proposals that are not committed yet. */
  get latestImage(): MetadataImage {
    return this.#role.kind === 'active' ? this.#role.speculative : this.#image
  }

  // ---- commands -----------------------------------------------------------------------------------------

  /**
   * Resolves with the reply once the command's records, and everything decided before it, are committed and applied.
   * Rejects with a WeirError: the refusal of the handler, THROTTLING_QUOTA_EXCEEDED when the queue is full,
   * INVALID_REQUEST when the command makes too many records, NOT_CONTROLLER when this controller is not active, and its
   * subclass OutcomeUnknown when it stopped being active while the command waited.
   *
   * A command with a `requestId` is carried out once, however often it is submitted, also to later active controllers.
   * If it changed anything, the same id gets the same reply, as long as the image remembers the request. Rejects with
   * INVALID_REQUEST when the id was used for a command of another kind.
   */
  submit<C extends Command>(command: C, requestId = ''): Promise<ReplyOf<C['kind']>> {
    if (this.#role.kind !== 'active') return Promise.reject(new WeirError(this.notController()))
    if (this.#pending.full) {
      return Promise.reject(
        weirError(
          'THROTTLING_QUOTA_EXCEEDED',
          `${this.#pending.length} commands wait for their commit (controller.queue.max)`,
          'try again later'
        )
      )
    }
    const role = this.#role
    const offset = this.#deps.lastIndex()
    if (offset > role.speculative.offset) role.speculative = { ...role.speculative, offset }
    const { result, proposed } = this.#proposeDecision(
      role,
      command,
      requestId,
      replayedReply(role.speculative, command, requestId) ?? handle(role.speculative, command, this.#deps.keepAlive)
    )
    if (!proposed.ok) return Promise.reject(new WeirError(proposed.fault))
    const proposal = proposed.value
    if (proposal === undefined) this.#commandsWithoutEffect++
    else role.speculative = proposal.next
    this.#deps.metrics.count('weir_controller_commands_total')
    return new Promise((resolve, reject) => {
      const answer = () => {
        if (result.ok) resolve(result.value.reply)
        else reject(new WeirError(result.fault))
      }
      // Even a refusal waits, since it may rest on proposed entries that could still be lost.
      if (role.speculative.offset === this.#image.offset) answer()
      else this.#pending.push({ offset: role.speculative.offset, proposal, answer, fail: reject })
    })
  }

  /** Linearizable: the image includes every command that was answered before the call. Rejects as `submit`. */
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
        `controller ${nodeId} is not the active one`,
        known ? `ask controller ${leaderId}` : 'ask again: an election is under way'
      ),
      leader: known
        ? { id: leaderId, address: this.#deps.addressOf(leaderId), leaderEpoch: this.#leadership.term }
        : { id: -1, address: '', leaderEpoch: this.#leadership.term }
    }
  }

  /** The result differs from `result` only when a divisible command was decided again. */
  #proposeDecision<C extends Command>(
    role: { speculative: MetadataImage },
    command: C,
    requestId: string,
    result: CommandResult<ReplyOf<C['kind']>>
  ): { readonly result: CommandResult<ReplyOf<C['kind']>>; readonly proposed: Result<Proposal | undefined> } {
    if (!result.ok || result.value.records.length === 0) return { result, proposed: ok(undefined) }
    const proposed = this.#propose(role.speculative, withReplyRecord(result.value, command, requestId))
    const isTooLarge = !proposed.ok && proposed.fault.code === ErrorCode.INVALID_REQUEST
    if (!isTooLarge || !DIVISIBLE.has(command.kind)) return { result, proposed }
    const first = this.#propose(role.speculative, leadingRecords(this.#keepingAlive(result.value.records)))
    if (!first.ok) return { result, proposed: first }
    role.speculative = first.value.next
    const rest = handle(role.speculative, command, this.#deps.keepAlive)
    // The first reply counts all partitions. A broker epoch, however, is the offset of the entry that registers it.
    const keepsReply = rest.ok && command.kind !== 'registerBroker'
    return this.#proposeDecision(
      role,
      command,
      requestId,
      keepsReply ? ok({ reply: result.value.reply, records: rest.value.records }) : rest
    )
  }

  #propose(speculative: MetadataImage, records: readonly MetadataRecord[]): Result<Proposal> {
    const delta = new MetadataDelta(speculative)
    for (const record of this.#keepingAlive(records)) delta.replay(record)
    const next = delta.apply(speculative.offset + 1)
    const data = joinRecords(this.#keepingAlive(encodeRecords(this.#keepingAlive(records))))
    if (data.length > COMMAND_BYTES_MAX) {
      return refuse(
        'INVALID_REQUEST',
        `the command makes ${data.length} bytes of metadata, at most ${COMMAND_BYTES_MAX} are taken`,
        'split it'
      )
    }
    return this.#deps.propose(data) ? ok({ delta, next }) : refuseWith(this.notController())
  }

  *#keepingAlive<T>(records: readonly T[]): Iterable<T> {
    for (const record of records) {
      this.#deps.keepAlive?.()
      yield record
    }
  }

  // ---- calls from Raft ----------------------------------------------------------------------------------

  /** Called on each change of leader or term, before entries of that term are committed. */
  leadershipChanged(leadership: Leadership): void {
    const led = this.#role.kind !== 'standby'
    const leads = leadership.leaderId === this.#deps.nodeId
    const sameTerm = leadership.term === this.#leadership.term
    this.#leadership = leadership
    if (led && leads && sameTerm) return
    if (led) this.#standDown()
    if (leads) this.#role = { kind: 'taking-over' }
  }

  /** Called with committed entries, each index once, in order. */
  committed(entries: readonly CommittedEntry[]): void {
    for (const entry of entries) this.#apply(entry)
  }

  #apply(entry: CommittedEntry): void {
    assert(entry.index === this.#image.offset + 1, () => `entry ${entry.index} follows ${this.#image.offset}`)
    const own = this.#ownProposal(entry)
    const delta = own?.delta ?? new MetadataDelta(this.#image)
    if (own === undefined) {
      for (const record of this.#keepingAlive(splitRecords(entry.data))) delta.replay(decodeRecord(record))
    }
    this.#image = own?.next ?? delta.apply(entry.index)
    this.#deps.applied(entry.data, delta, this.#image)
    this.#answerUpTo(entry.index)
    if (this.#role.kind === 'taking-over' && entry.term === this.#leadership.term) {
      this.#role = { kind: 'active', speculative: this.#image }
      this.#deps.logger.info('active controller', { term: entry.term, metadataOffset: entry.index })
      this.#deps.activated(entry.term)
    }
  }

  /** If the entry was proposed here, the state after it was computed then and need not be computed again. */
  #ownProposal(entry: CommittedEntry): Proposal | undefined {
    const head = this.#pending.peek()
    if (this.#role.kind !== 'active' || head === undefined || head.offset !== entry.index) return undefined
    // The command waits for an entry that Raft added itself.
    if (head.proposal === undefined) return undefined
    assert(
      entry.term === this.#leadership.term,
      () => `entry ${entry.index} of term ${entry.term} is the one proposed here in ${this.#leadership.term}`
    )
    return head.proposal
  }

  #answerUpTo(offset: number): void {
    for (let head = this.#pending.peek(); head !== undefined && head.offset <= offset; head = this.#pending.peek()) {
      this.#pending.shift()
      head.answer()
    }
  }

  /** Called when this node stops. Commands that still wait are rejected as when leadership is lost. */
  close(): void {
    if (this.#role.kind === 'standby') return
    this.#leadership = { leaderId: -1, term: this.#leadership.term }
    this.#standDown()
  }

  #standDown(): void {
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

  /** A snapshot of the whole state at the last applied index. */
  takeSnapshot(): { readonly index: number; readonly data: Uint8Array } {
    return { index: this.#image.offset, data: encodeSnapshot(this.#image) }
  }

  /** Replaces the state by a snapshot. Throws MetadataCodecError when this release cannot read it. */
  restore(index: number, data: Uint8Array): void {
    assert(this.#role.kind !== 'active', 'an active controller has everything committed already')
    assert(index > this.#image.offset, () => `snapshot ${index} is ahead of ${this.#image.offset}`)
    this.#image = decodeSnapshot(data, index)
    this.#deps.restored(this.#image)
  }
}

/** As many of `records` as fit in one entry. */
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

// ---- requests with an id --------------------------------------------------------------------------------------

/** The reply that was given to this request before; undefined when it is new. */
function replayedReply<K extends Command['kind']>(
  image: MetadataImage,
  command: Command & { readonly kind: K },
  requestId: string
): CommandResult<ReplyOf<K>> | undefined {
  const answered = requestId === '' ? undefined : image.requests.get(requestId)
  if (answered === undefined) return undefined
  if (answered.command !== command.kind) {
    return refuse(
      'INVALID_REQUEST',
      `request id ${requestId} was used for ${answered.command}, now for ${command.kind}`,
      'use each id for one request'
    )
  }
  return ok({ reply: (JSON.parse(answered.reply) ?? undefined) as ReplyOf<K>, records: [] })
}

/** The records of a decision, and one more with the reply, for when the request is sent again. */
function withReplyRecord(
  { records, reply }: Decision<unknown>,
  command: Command,
  requestId: string
): readonly MetadataRecord[] {
  if (requestId === '' || records.length === 0) return records
  return [...records, { kind: 'request', requestId, command: command.kind, reply: JSON.stringify(reply ?? null) }]
}
