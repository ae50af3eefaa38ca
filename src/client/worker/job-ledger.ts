// The jobs that a worker has received, until their settlements have a result. A job with a stored lock moves from stream
// to stream, with its settlement if it has one. Its id in the worker stays the same.

import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import type { Job, JobClaim, Settlement, WorkResponse } from '../../lib/rpc/messages.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { JobOutcome, OUTCOME_UNKNOWN } from '../../lib/rpc/work-protocol.ts'
import type { Lifetime } from '../lifetime.ts'
import type { KeptJob } from './key-keeper.ts'

export interface JobEvents {
  /** Every job must be settled once, even if it is lost, and may start only while `isHeld` returns true. */
  received(jobs: readonly Job[]): void
  /** Called once for every settlement. */
  settled(id: number, error: WeirError | undefined): void
  /** Called when the job is canceled, or its lock has ended or may have ended. */
  lost(id: number, error: WeirError): void
  /** Called when a lock that may have ended turns out to be held. */
  regained(id: number): void
}

interface Entry extends JobClaim {
  /** The job's id on the current stream. */
  wireId: number
  readonly isOrdered: boolean
  lockedUntilMs: number
  state: 'held' | 'unsure' | 'canceled' | 'lost'
  settlement: Settlement | undefined
  /** Set if the job was returned while its handler was running, so that a confirmation is not for the handler's outcome. */
  returnedBy: WeirError | undefined
  sendings: number
}

export class JobLedger {
  readonly #lifetime: Lifetime
  readonly #events: JobEvents
  readonly #byId = new Map<number, Entry>()
  readonly #byWireId = new Map<number, Entry>()
  /** The unsettled jobs that were lost with an earlier stream, and why. */
  readonly #orphans = new Map<number, WeirError>()
  #outbox: Entry[] = []
  #nextId = 1
  #check: { readonly atMs: number; cancel(): void } | undefined

  constructor(lifetime: Lifetime, events: JobEvents) {
    this.#lifetime = lifetime
    this.#events = events
  }

  get isEmpty(): boolean {
    return this.#byId.size === 0
  }

  /** The number of slots that are occupied by jobs that the broker does not know. */
  get orphans(): number {
    return this.#orphans.size
  }

  receive({ canceled, confirmed, failed, jobs, lost, renewed }: WorkResponse): void {
    for (const wireId of confirmed) this.#finish(this.#byWireId.get(wireId), undefined)
    for (const { id, status } of failed) this.#finish(this.#byWireId.get(id), errorOf(status))
    const added = jobs.map((job) => this.#add(job))
    for (const { id, lockedUntilMs } of renewed) this.#renew(this.#byWireId.get(id), lockedUntilMs)
    for (const id of canceled) this.#lose(this.#byWireId.get(id), 'canceled', 'the job was canceled')
    for (const id of lost) this.#lose(this.#byWireId.get(id), 'lost', "the job's lock has expired or was released")
    if (jobs.length > 0) this.#events.received(jobs.map((job, at) => ({ ...job, id: added[at]!.id })))
  }

  /** Returns true if the job's lock is still valid. After a blocked event loop, the `lost` event comes too late. */
  isHeld(id: number): boolean {
    const entry = this.#byId.get(id)
    return entry?.state === 'held' && entry.lockedUntilMs > this.#lifetime.clock.monotonicMs()
  }

  settle(settlement: Settlement): void {
    const { id } = settlement
    const lostBy = this.#orphans.get(id)
    if (this.#orphans.delete(id)) return this.#events.settled(id, lostBy)
    const entry = this.#byId.get(id)
    if (entry === undefined || entry.settlement !== undefined) return
    entry.settlement = settlement
    this.#outbox.push(entry)
  }

  /** Gives up the unsettled jobs at no attempt, except the ordered ones. */
  returnUnordered(reason: WeirError): void {
    for (const entry of this.#byId.values()) {
      if (entry.settlement !== undefined || entry.isOrdered) continue
      entry.returnedBy = reason
      this.settle({ id: entry.id, outcome: JobOutcome.RETURN, reason: '' })
    }
  }

  /** These jobs must keep their locks, and so their keys, after the worker has stopped. */
  get unsettledOrdered(): readonly KeptJob[] {
    return [...this.#byId.values()]
      .filter(({ isOrdered, settlement }) => isOrdered && settlement === undefined)
      .map(({ id, lockedUntilMs, lockId, offset, partition, topic }) => ({
        id,
        topic,
        partition,
        offset,
        lockId,
        lockedUntilMs
      }))
  }

  /** Returns up to `limit` settlements, which must be sent on the current stream. */
  takeSettlements(limit: number): readonly Settlement[] {
    return this.#outbox.splice(0, limit).map((entry) => {
      entry.sendings++
      return { ...entry.settlement!, id: entry.wireId }
    })
  }

  /** Gives up the jobs that no later stream can reclaim. */
  endStream(error: WeirError): void {
    this.#byWireId.clear()
    for (const entry of this.#byId.values()) {
      if (entry.lockId !== 0 && entry.state !== 'lost') continue
      this.#byId.delete(entry.id)
      if (entry.settlement === undefined) {
        this.#orphans.set(entry.id, error)
        this.#events.lost(entry.id, error)
      } else this.#events.settled(entry.id, error)
    }
  }

  /** Returns the claims of a new stream, and queues their settlements again. */
  startStream(): readonly JobClaim[] {
    const entries = [...this.#byId.values()]
    this.#outbox = entries.filter(({ settlement }) => settlement !== undefined)
    return entries.map((entry) => {
      const { id, lockId, offset, partition, topic } = entry
      entry.wireId = id
      this.#byWireId.set(id, entry)
      return { id, topic, partition, offset, lockId }
    })
  }

  #add({ id: wireId, lockedUntilMs = Infinity, lockId = 0, offset, ordered, partition, topic }: Job): Entry {
    const entry: Entry = {
      id: this.#nextId++,
      wireId,
      isOrdered: ordered === true,
      topic,
      partition,
      offset,
      lockId,
      lockedUntilMs,
      state: 'held',
      settlement: undefined,
      returnedBy: undefined,
      sendings: 0
    }
    this.#byId.set(entry.id, entry)
    this.#byWireId.set(wireId, entry)
    this.#scheduleCheck(lockedUntilMs)
    return entry
  }

  #finish(entry: Entry | undefined, error: WeirError | undefined): void {
    if (entry === undefined) return
    this.#byId.delete(entry.id)
    this.#byWireId.delete(entry.wireId)
    // The lock may have ended because the settlement has arrived through an earlier stream.
    const isInDoubt = entry.sendings > 1 && error?.code === ErrorCode.INVALID_RECORD_STATE
    this.#events.settled(entry.id, entry.returnedBy ?? (isInDoubt ? new WeirError(OUTCOME_UNKNOWN) : error))
  }

  #lose(entry: Entry | undefined, state: Entry['state'], reason: string): void {
    if (entry === undefined || entry.state === 'lost') return
    entry.state = state
    this.#events.lost(entry.id, weirError('INVALID_RECORD_STATE', reason))
  }

  #renew(entry: Entry | undefined, untilMs: number): void {
    if (entry === undefined || untilMs <= entry.lockedUntilMs) return
    entry.lockedUntilMs = untilMs
    if (entry.state !== 'unsure' || untilMs <= this.#lifetime.clock.monotonicMs()) return
    entry.state = 'held'
    this.#scheduleCheck(untilMs)
    this.#events.regained(entry.id)
  }

  #scheduleCheck(atMs: number): void {
    if (atMs >= (this.#check?.atMs ?? Infinity)) return
    const lifetime = this.#lifetime
    this.#check?.cancel()
    // After a blocked event loop, timers run before the renewals that have arrived are read.
    const cancel = lifetime.after(Math.ceil(atMs - lifetime.clock.monotonicMs()), () => {
      this.#check = undefined
      lifetime.soon(() => this.#checkLocks())
    })
    this.#check = { atMs, cancel }
  }

  #checkLocks(): void {
    const nowMs = this.#lifetime.clock.monotonicMs()
    let nextMs = Infinity
    for (const entry of this.#byId.values()) {
      if (entry.state !== 'held' || entry.settlement !== undefined) continue
      if (entry.lockedUntilMs > nowMs) nextMs = Math.min(nextMs, entry.lockedUntilMs)
      else this.#lose(entry, 'unsure', "the job's lock was not renewed within share.record.lock.duration.ms")
    }
    this.#scheduleCheck(nextMs)
  }
}
