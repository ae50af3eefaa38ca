// Keeps the coordinator's copy of one share partition's state up to date.
//
// The state in memory is never rolled back. A failed update is repeated until it succeeds or the coordinator reports that
// another copy has been opened. One update is in progress at a time.

import { assert } from '../../../src/lib/base/assert.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { backoffMs } from '../../../src/lib/base/retry.ts'
import { splitBySize } from '../../../src/lib/base/split-by-size.ts'
import { deferred, sleep, type Deferred } from '../../../src/lib/base/async.ts'
import { ErrorCode, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Random, Timer } from '../../../src/lib/ports.ts'
import { encodeDeliveryState, type DeliveryState } from '../../group/share/delivery-state.ts'
import { recordBytesOf, SHARE_BATCH_BYTES } from '../../group/share/share-records.ts'
import { NO_STATE, type OpenedState, type SharePage, type ShareStateUpdate } from '../../group/share/share-requests.ts'
import type { PartitionId } from './share-types.ts'
import type { SendUpdate } from './state-client.ts'
import { StatePages } from './state-pages.ts'

export interface StateWriterDependencies extends PartitionId {
  readonly groupId: string
  readonly leaderEpoch: number
  readonly boundary: ErrorBoundary
  readonly random: Random
  readonly send: SendUpdate
  /** Resolves in a later event loop iteration. All writers of a broker share the promise, so that they send together. */
  nextTick(): Promise<void>
  featureLevel(): number
  state(): Omit<DeliveryState, 'pages'>
  /** Called if this copy can never be written again, or if its pages cannot be loaded. */
  onFenced(reason: Fault): void
}

type UpdateFields = Partial<ShareStateUpdate> & Pick<ShareStateUpdate, 'sequence'>

/** The callers that are waiting for the same update. */
interface Round {
  readonly outcome: Deferred<Fault | undefined>
  readonly timeout: Timer
}

const CONFIRM_TIMEOUT_MS = 5_000
const RETRY_BACKOFF = { firstMs: 10, maxMs: 100 }
/** The errors that mean that this copy of the state can never be written again. */
const FINAL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.FENCED_STATE_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.INVALID_GROUP_ID
])

export class StateWriter {
  readonly pages = new StatePages(
    () => this.#deps.featureLevel() >= FEATURE_LEVELS.jobQueues,
    () => this.markChanged()
  )
  /** True if the state was meant for workers or unclaimed when it was opened, and no Kafka consumer has used it since. */
  isForWorkers = false
  /** True if the state was a mirror's copy when it was opened, and no consumer has used it since. */
  isCopy = false
  readonly #deps: StateWriterDependencies
  readonly #owner: number
  #sequence = 0
  /** The last update with pages that has succeeded. */
  #baseSequence = 0
  /** True if the state has changed since the last update was sent, or if that update failed. */
  #isChanged = false
  #isRunning = false
  #closedBy: Fault | undefined
  #lastError = 'no response'
  readonly #rounds = new Set<Round>()
  /** The round for which no update has been sent yet. */
  #nextRound: Round | undefined

  constructor(deps: StateWriterDependencies) {
    this.#deps = deps
    this.#owner = newOwner(deps.random)
  }

  get isIdle(): boolean {
    return !this.#isRunning
  }

  /**
   * Makes this the only copy that may be written, loads the pages, and resolves with the stored state. Undefined if it is
   * closed first.
   */
  async open(): Promise<Uint8Array | undefined> {
    for (let loadedPages = 0; ;) {
      await this.#deps.nextTick()
      const opened = await this.#sendUntilDone({ sequence: 0, loadedPages })
      if (opened === undefined) return undefined
      const error = this.pages.load(opened.pages)
      if (error !== undefined) {
        this.#deps.onFenced(error)
        return undefined
      }
      this.isForWorkers = opened.isForWorkers === true
      this.isCopy = opened.isCopy === true
      if (!opened.hasMorePages) return opened.state
      loadedPages += opened.pages.length
    }
  }

  /** Starts writing the state in the background. */
  markChanged(): void {
    this.#isChanged = true
    this.#start()
  }

  /** Resolves when the current state is durable, and the coordinator has confirmed after this call that it is in use. */
  confirm(): Promise<Fault | undefined> {
    if (this.#closedBy !== undefined) return Promise.resolve(this.#closedBy)
    this.#nextRound ??= this.#newRound()
    this.#start()
    return this.#nextRound.outcome.promise
  }

  close(reason: Fault): void {
    this.#closedBy ??= reason
    for (const round of this.#rounds) this.#end(round, reason)
  }

  #newRound(): Round {
    const round: Round = {
      outcome: deferred(),
      timeout: this.#deps.boundary.after(CONFIRM_TIMEOUT_MS, () => {
        const problem = `the group coordinator did not store the delivery state within ${CONFIRM_TIMEOUT_MS} ms`
        this.#end(round, fault('COORDINATOR_NOT_AVAILABLE', `${problem}: ${this.#lastError}`))
      })
    }
    this.#rounds.add(round)
    return round
  }

  #end(round: Round, error: Fault | undefined): void {
    this.#deps.boundary.cancel(round.timeout)
    this.#rounds.delete(round)
    if (this.#nextRound === round) this.#nextRound = undefined
    round.outcome.resolve(error)
  }

  #start(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    this.#deps.boundary.spawn(this.#run())
  }

  async #run(): Promise<void> {
    let failures = 0
    while (this.#isChanged || this.#rounds.size > 0) {
      await this.#deps.nextTick()
      if (this.#closedBy !== undefined) break
      const rounds = [...this.#rounds]
      const isChanged = this.#isChanged
      this.#nextRound = undefined
      this.#isChanged = false
      const ok = await this.#write(isChanged, failures)
      failures = ok ? 0 : failures + 1
      if (ok) for (const round of rounds) this.#end(round, undefined)
      else this.#isChanged ||= isChanged
    }
    this.#isRunning = false
  }

  /** Writes a snapshot of the state, or only confirms the ownership. Resolves with false if that has to be repeated. */
  async #write(isChanged: boolean, attempt: number): Promise<boolean> {
    const { pages, totals } = this.pages.takeChanges()
    assert(isChanged || pages.length === 0, 'changed pages must be stored together with the state')
    const format = this.pages.isEnabled ? 1 : 0
    const state = isChanged ? encodeDeliveryState({ pages: totals, ...this.#deps.state() }, format) : NO_STATE
    if (pages.length === 0) return (await this.#send({ sequence: ++this.#sequence, state }, attempt)) !== undefined
    // A later snapshot does not contain these pages, so each part is repeated as it is.
    const parts = splitPages(pages, this.#deps.groupId)
    for (const part of parts) {
      const update = { sequence: ++this.#sequence, pages: part, isStaged: parts.length > 1 }
      if ((await this.#sendUntilDone(part === parts.at(-1) ? { ...update, state } : update)) === undefined) return false
      this.#baseSequence = update.sequence
    }
    return true
  }

  /** Resolves with undefined if the writer is closed first. */
  async #sendUntilDone(fields: UpdateFields): Promise<OpenedState | undefined> {
    for (let attempt = 0; this.#closedBy === undefined; attempt++) {
      const response = await this.#send(fields, attempt)
      if (response !== undefined) return response
    }
    return undefined
  }

  /** Sends one update, and resolves with undefined if it fails. After an error that may be retried, it backs off first. */
  async #send(fields: UpdateFields, attempt: number): Promise<OpenedState | undefined> {
    const { boundary, groupId, leaderEpoch, partition, random, topicId } = this.#deps
    const { isStaged = false, loadedPages = 0, pages = [], sequence, state = NO_STATE } = fields
    const result = await this.#deps.send(groupId, {
      topicId,
      partition,
      leaderEpoch,
      owner: this.#owner,
      baseSequence: this.#baseSequence,
      sequence,
      state,
      pages,
      isStaged,
      loadedPages
    })
    this.#lastError = result.ok ? 'no response' : result.fault.message
    if (this.#closedBy !== undefined) return undefined
    if (result.ok) return result.value
    if (FINAL_ERRORS.has(result.fault.code)) this.#deps.onFenced(result.fault)
    else await sleep(boundary, backoffMs(RETRY_BACKOFF, attempt, random))
    return undefined
  }
}

/** Returns a value for `ShareStateUpdate.owner`. */
export function newOwner(random: Random): number {
  return random.uint32() * 2 ** 20 + random.below(2 ** 20) + 1
}

/** Splits the pages into parts that each fit in a batch, together with a state. */
export function splitPages(pages: readonly SharePage[], groupId: string): readonly (readonly SharePage[])[] {
  return splitBySize(pages, (page) => recordBytesOf(groupId, page.content.length), SHARE_BATCH_BYTES)
}
