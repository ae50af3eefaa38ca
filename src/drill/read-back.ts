// Compares the final content of a log with what its clients sent and what was acknowledged, and names every violation.
// Drills, the ledgers of tests and the simulator all use it.

/** Position of a record. `log` names a partition. */
export interface Place {
  readonly log: string
  readonly offset: number
}

export interface SentRecord {
  /**
   * Names a sequence of records that were sent in order to one partition, so that numbers and offsets rise together.
   */
  readonly line: string
  readonly number: number
  /** Position in the acknowledgement, with offset −1 when it had none. Undefined without an acknowledgement. */
  readonly place: Place | undefined
}

export type BrokenPromise =
  /** Acknowledged and missing, although the log continues after its offset. */
  | 'lost-write'
  /** Acknowledged, but the log ends before its offset. */
  | 'unseen'
  /** More than once in the log. */
  | 'duplicate'
  /** After a later record of its line. */
  | 'reordered'
  /** Not at the acknowledged offset. */
  | 'inconsistent-offsets'
  /** Acknowledged at a lower offset than an earlier one of its line. */
  | 'nonmonotonic-send'
  /** No client sent this record. */
  | 'phantom'

/** Number of records with each kind of damage. */
export interface Damage {
  /** Acknowledged and missing. */
  readonly ackedLost: number
  /** More than once in the log. */
  readonly duplicated: number
  /** After a later record of the same line. */
  readonly reordered: number
  /** Altered, never sent, or not at the acknowledged offset. */
  readonly corrupt: number
}

export class ReadBack<Sent extends SentRecord> {
  readonly #blame: (promise: BrokenPromise, what: string) => void
  readonly #counts = new Map<BrokenPromise, number>()
  readonly #found = new Map<Sent, Place>()
  /** Line → highest number so far. */
  readonly #newest = new Map<string, number>()
  readonly #ends = new Map<string, number>()

  /** `blame` is called for each violation. */
  constructor(blame: (promise: BrokenPromise, what: string) => void = () => {}) {
    this.#blame = (promise, what) => {
      this.#counts.set(promise, (this.#counts.get(promise) ?? 0) + 1)
      blame(promise, what)
    }
  }

  /** Takes the next record of a log. `sent` is the matching record that was sent; undefined when there is none. */
  take(place: Place, sent: Sent | undefined): void {
    this.#ends.set(place.log, place.offset + 1)
    if (sent === undefined) {
      this.#blame('phantom', `nobody sent what is at ${show(place)}`)
      return
    }
    const found = this.#found.get(sent)
    if (found !== undefined) {
      this.#blame('duplicate', `${nameOf(sent)} is at ${show(found)} and at ${show(place)}`)
      if (isSame(sent.place, place)) this.#found.set(sent, place)
      return
    }
    this.#found.set(sent, place)
    const newest = this.#newest.get(sent.line) ?? -1
    if (sent.number < newest) this.#blame('reordered', `${nameOf(sent)} at ${show(place)} is behind number ${newest}`)
    else this.#newest.set(sent.line, sent.number)
  }

  /** Call it after the last record. `sent` has the records to check, in the order of sending. */
  end(sent: Iterable<Sent>): Damage {
    const told = new Map<string, number>()
    for (const record of sent) {
      const { place, line } = record
      if (place === undefined) continue
      this.#checkPlace(record, place)
      // A lost record is reported already, and its offset may belong to another one.
      if (!this.#found.has(record)) continue
      const before = told.get(line) ?? -1
      if (place.offset >= 0 && place.offset <= before) {
        this.#blame(
          'nonmonotonic-send',
          `${nameOf(record)} was acknowledged at ${show(place)}, an earlier one at ${before}`
        )
      }
      told.set(line, Math.max(before, place.offset))
    }
    const count = (...promises: readonly BrokenPromise[]) =>
      promises.reduce((sum, promise) => sum + (this.#counts.get(promise) ?? 0), 0)
    return {
      ackedLost: count('lost-write', 'unseen'),
      duplicated: count('duplicate'),
      reordered: count('reordered', 'nonmonotonic-send'),
      corrupt: count('phantom', 'inconsistent-offsets')
    }
  }

  #checkPlace(record: Sent, place: Place): void {
    const found = this.#found.get(record)
    const told = `${nameOf(record)} was acknowledged at ${show(place)}`
    if (found !== undefined) {
      if (place.offset >= 0 && !isSame(found, place)) {
        this.#blame('inconsistent-offsets', `${told}, and is at ${show(found)}`)
      }
      return
    }
    const end = this.#ends.get(place.log) ?? 0
    if (place.offset >= end) this.#blame('unseen', `${told}, and the log ends at ${end}`)
    else this.#blame('lost-write', `${told}, and is nowhere`)
  }
}

function isSame(one: Place | undefined, other: Place): boolean {
  return one?.log === other.log && one.offset === other.offset
}

function nameOf({ line, number }: SentRecord): string {
  return `${line}#${number}`
}
function show({ log, offset }: Place): string {
  return `${log}@${offset}`
}
