// Decides where the next records of the log go, and puts them there. An instance is valid until the record states are
// changed by something else. It performs no I/O.

import { isAvailable, kill, sizeOf, type Run } from '../record-runs.ts'
import type { Arrivals } from './arrivals.ts'
import { NO_HISTORY, NO_KEY, Wait, type Instant } from './parked-page.ts'
import { SPARE_RUNS, type Parking } from './parking.ts'

export interface ScannedRecord {
  readonly offset: number
  /** Unix time, or 0 for a record without a due time. */
  readonly dueMs: number
  /** Undefined without ordering. */
  readonly keyHash: number | undefined
  /** Why the record is dead on arrival. */
  readonly problem: string | undefined
}

export interface AdmissionLimits {
  /** The number of records that a consumer is asking for. */
  readonly demand: number
  readonly unfinishedMax: number
  readonly arrivals: Arrivals
  /** Returns the used fraction of the room for parked records. */
  fullness(): number
}

/**
 * - later: the scan is far enough ahead of the consumers or of the dead letters.
 * - full: the record has to be parked, and there is no room.
 */
export type Destination = 'dead' | 'full' | 'later' | 'page' | 'states'

/** While consumers have work, a backlog may take this much of the room. The rest is for delays and retries. */
const BACKLOG_FULLNESS_MAX = 0.5
/** How many ready records the scan passes in search of scheduled ones. */
const READY_AHEAD_MAX = 1_000_000

export class Admission<Holder> {
  /** True if consumers are about to read one of the added records. */
  hasUrgent = false
  /** The number of added records that are ready. */
  ready = 0
  readonly #parking: Parking<Holder>
  readonly #limits: AdmissionLimits
  readonly #now: Instant
  #availableRuns = 0
  #available = 0
  #deadRoom: number
  /** Timed jobs do not count. They can be ready all the time, and would keep the scan from reaching older jobs. */
  #hasParkedBacklog: boolean
  readonly #hasLine: boolean
  /** The last run, if a record without a key or a due time can extend it. */
  #tail: Run<Holder> | undefined

  constructor(parking: Parking<Holder>, limits: AdmissionLimits, now: Instant) {
    this.#parking = parking
    this.#limits = limits
    this.#now = now
    this.#hasParkedBacklog =
      parking.parked.hasBacklog(now) && parking.parked.nextBacklog(now, 1)[0]!.offset < parking.indexedEnd
    this.#hasLine = parking.firstInLine(now) !== undefined
    this.#deadRoom = deadRoomOf(parking.states.runs, limits.unfinishedMax)
    for (const run of parking.states.runs) {
      if (!isAvailable(run) || run.failures > 0 || run.wasAbandoned || run.suspicion > 0) continue
      if (run.first >= parking.indexedEnd || parking.states.setAside.has(run.first)) continue
      this.#availableRuns++
      this.#available += sizeOf(run)
      this.#tail = run
    }
  }

  destinationOf(record: ScannedRecord): Destination {
    if (record.problem !== undefined) return this.#deadRoom > 0 ? 'dead' : 'later'
    if (record.dueMs <= this.#now.wallMs) {
      if (this.#available >= READY_AHEAD_MAX) return 'later'
      // A parked record's due time is checked again at delivery, when the clock may have been set back.
      const mayBypass = record.dueMs === 0 || this.#limits.fullness() >= 1
      if (mayBypass && this.#extendsTail(record)) return 'states'
      const isWanted = !this.#hasParkedBacklog && this.#availableRuns < Math.max(this.#limits.demand, SPARE_RUNS)
      if (mayBypass && isWanted && !this.#parking.isKeyBusy(record.keyHash)) return 'states'
      const hasWork = this.#hasLine || this.#hasParkedBacklog || this.#available >= Math.max(this.#limits.demand, 1)
      if (hasWork && this.#limits.fullness() >= BACKLOG_FULLNESS_MAX) return 'later'
    }
    return this.#limits.fullness() < 1 ? 'page' : 'full'
  }

  /** Adds the next record of the log, or returns false. Call `states.commit` afterward. */
  add(record: ScannedRecord): boolean {
    const destination = this.destinationOf(record)
    if (destination === 'later' || destination === 'full') return false
    const parking = this.#parking
    const { dueMs, keyHash, offset } = record
    parking.states.advanceTo(offset + 1)
    if (destination === 'dead') {
      kill(parking.activate(offset, keyHash), record.problem!)
      this.#deadRoom--
    } else if (destination === 'page') {
      const isReady = dueMs <= this.#now.wallMs && !parking.isKeyBusy(keyHash)
      this.hasUrgent ||= isReady && !this.#hasParkedBacklog
      const joinsBacklog = this.#joinsBacklog(record)
      this.#hasParkedBacklog ||= isReady && joinsBacklog
      if (isReady) this.ready++
      const wait = dueMs === 0 ? Wait.none : Wait.header
      parking.park({ offset, wait, dueMs, keyHash, history: NO_HISTORY, joinsBacklog })
    } else {
      this.#addAvailable(record)
    }
    return true
  }

  /** A due time before the arrival gives no priority. Overdue jobs must not take the room for delays either. */
  #joinsBacklog({ dueMs, offset }: ScannedRecord): boolean {
    const { monotonicMs, wallMs } = this.#now
    if (dueMs === 0 || dueMs > wallMs) return dueMs === 0
    const limits = this.#limits
    return offset >= limits.arrivals.endAt(dueMs - wallMs + monotonicMs) || limits.fullness() >= BACKLOG_FULLNESS_MAX
  }

  #addAvailable(record: ScannedRecord): void {
    this.hasUrgent ||= this.#available < this.#limits.unfinishedMax
    this.#available++
    this.ready++
    if (this.#extendsTail(record)) this.#tail!.last = record.offset
    else {
      this.#tail = this.#parking.activate(record.offset, record.keyHash)
      this.#availableRuns++
    }
  }

  #extendsTail({ keyHash, offset }: ScannedRecord): boolean {
    const tail = this.#tail
    return tail?.last === offset - 1 && !tail.isScheduled && tail.keyHash === keyHash && (keyHash ?? NO_KEY) === NO_KEY
  }
}

/** Returns how many records may be made dead without a delivery. They must leave room for other records' locks. */
export function deadRoomOf(runs: readonly Run<unknown>[], unfinishedMax: number): number {
  return runs.reduce((room, run) => (run.isDead ? room - sizeOf(run) : room), Math.ceil(unfinishedMax / 4))
}
