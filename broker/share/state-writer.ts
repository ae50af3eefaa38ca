// Keeps the coordinator's copy of one share partition's state up to date.
//
// The state in memory is never rolled back. A failed update is repeated with the latest state, until it succeeds or the
// coordinator reports that another copy has been opened. One update is in progress at a time.

import { backoffMs, deferred, sleep, type Deferred } from '../../src/base/async.ts'
import { ErrorCode, fault, type Fault, type Result } from '../../src/base/error-code.ts'
import type { ErrorBoundary } from '../../src/error-boundary.ts'
import type { Random, Timer } from '../../src/ports.ts'
import type { PartitionId } from './share-types.ts'
import type { SendUpdate } from './state-client.ts'

export interface StateWriterDependencies extends PartitionId {
  readonly groupId: string
  readonly leaderEpoch: number
  readonly boundary: ErrorBoundary
  readonly random: Random
  readonly send: SendUpdate
  /** Resolves in a later event loop iteration. All writers of a broker share the promise, so that they send together. */
  nextTick(): Promise<void>
  encodeState(): Uint8Array
  onFenced(reason: Fault): void
}

/** The callers that are waiting for the same update. */
interface Round {
  readonly outcome: Deferred<Fault | undefined>
  readonly timeout: Timer
}

const CONFIRM_TIMEOUT_MS = 5_000
const RETRY_BACKOFF = { firstMs: 10, maxMs: 100 }
const NO_STATE = new Uint8Array(0)
/** The errors that mean that this copy of the state can never be written again. */
const FINAL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.FENCED_STATE_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.INVALID_GROUP_ID
])

export class StateWriter {
  readonly #deps: StateWriterDependencies
  readonly #owner: number
  #sequence = 0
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
    this.#owner = deps.random.uint32() * 2 ** 20 + deps.random.below(2 ** 20) + 1
  }

  get isIdle(): boolean {
    return !this.#isRunning
  }

  /** Makes this the only copy that may be written, and resolves with the stored state. Undefined if it is closed first. */
  async open(): Promise<Uint8Array | undefined> {
    await this.#deps.nextTick()
    for (let attempt = 0; this.#closedBy === undefined; attempt++) {
      const opened = await this.#send(0, NO_STATE, attempt)
      if (opened.ok) return opened.value
    }
    return undefined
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
      const [rounds, isChanged] = [[...this.#rounds], this.#isChanged]
      this.#nextRound = undefined
      this.#isChanged = false
      const { ok } = await this.#send(++this.#sequence, isChanged ? this.#deps.encodeState() : NO_STATE, failures)
      failures = ok ? 0 : failures + 1
      if (ok) for (const round of rounds) this.#end(round, undefined)
      else this.#isChanged ||= isChanged
    }
    this.#isRunning = false
  }

  /** Sends one update. After an error that may be retried, it backs off before it resolves. */
  async #send(sequence: number, state: Uint8Array, attempt: number): Promise<Result<Uint8Array>> {
    const { boundary, groupId, leaderEpoch, partition, random, topicId } = this.#deps
    const result = await this.#deps.send(groupId, {
      topicId,
      partition,
      leaderEpoch,
      owner: this.#owner,
      sequence,
      state
    })
    this.#lastError = result.ok ? 'no response' : result.fault.message
    if (result.ok || this.#closedBy !== undefined) return result
    if (FINAL_ERRORS.has(result.fault.code)) this.#deps.onFenced(result.fault)
    else await sleep(boundary, backoffMs({ ...RETRY_BACKOFF, attempt, unit: random.uint32() / 2 ** 32 }))
    return result
  }
}
