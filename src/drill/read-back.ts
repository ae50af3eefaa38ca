// Compares the final contents of a log with the records that were sent and acknowledged, and reports every violation.
// Used by drills, tests and the simulator.

/** The position of a record. `log` identifies the partition. */
export interface Place {
  readonly log: string
  readonly offset: number
}

export interface SentRecord {
  /** Identifies a sequence of records sent in order to one partition, whose numbers and offsets increase together. */
  readonly line: string
  readonly number: number
  /** The acknowledged position, or undefined if not acknowledged. The offset is -1 if the broker reported none. */
  readonly place: Place | undefined
}

export type BrokenPromise =
  /** The record was acknowledged but is missing, although the log extends past its offset. */
  | 'lost-write'
  /** The record was acknowledged, but the log ends before its offset. */
  | 'unseen'
  /** The record appears more than once in the log. */
  | 'duplicate'
  /** The record appears after a record that was sent later in the same sequence. */
  | 'reordered'
  /** The record is in the log, but not at its acknowledged offset. */
  | 'inconsistent-offsets'
  /** The record was acknowledged at a lower offset than an earlier record of the same sequence. */
  | 'nonmonotonic-send'
  /** No client sent this record. */
  | 'phantom'

/** The number of records with each kind of violation. */
export interface Damage {
  /** Records that were acknowledged but are missing. */
  readonly ackedLost: number
  /** Extra copies of records that appear more than once. */
  readonly duplicated: number
  /** Records that are out of order within their sequence. */
  readonly reordered: number
  /** Records that were altered, never sent, or not stored at their acknowledged offset. */
  readonly corrupt: number
}

export class ReadBack<Sent extends SentRecord> {
  readonly #blame: (promise: BrokenPromise, what: string) => void
  readonly #counts = new Map<BrokenPromise, number>()
  readonly #found = new Map<Sent, Place>()
  /** The highest record number seen so far in each sequence. */
  readonly #newest = new Map<string, number>()
  readonly #ends = new Map<string, number>()

  /** `blame` is called for each violation. */
  constructor(blame: (promise: BrokenPromise, what: string) => void = () => {}) {
    this.#blame = (promise, what) => {
      this.#counts.set(promise, (this.#counts.get(promise) ?? 0) + 1)
      blame(promise, what)
    }
  }

  /** Checks the next record of a log. `sent` is the matching sent record, or undefined if there is none. */
  take(place: Place, sent: Sent | undefined): void {
    this.#ends.set(place.log, place.offset + 1)
    if (sent === undefined) {
      this.#blame('phantom', `the record at ${show(place)} was never sent`)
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
    if (sent.number < newest)
      this.#blame('reordered', `${nameOf(sent)} at ${show(place)} comes after record number ${newest}`)
    else this.#newest.set(sent.line, sent.number)
  }

  /** Completes the check after the last record was read. `sent` contains the records to verify, in send order. */
  end(sent: Iterable<Sent>): Damage {
    const told = new Map<string, number>()
    for (const record of sent) {
      const { place, line } = record
      if (place === undefined) continue
      this.#checkPlace(record, place)
      // A lost record has already been reported, and its offset may have been reused.
      if (!this.#found.has(record)) continue
      const before = told.get(line) ?? -1
      if (place.offset >= 0 && place.offset <= before) {
        this.#blame(
          'nonmonotonic-send',
          `${nameOf(record)} was acknowledged at ${show(place)}, but an earlier record at ${before}`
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
        this.#blame('inconsistent-offsets', `${told}, but is at ${show(found)}`)
      }
      return
    }
    const end = this.#ends.get(place.log) ?? 0
    if (place.offset >= end) this.#blame('unseen', `${told}, but the log ends at ${end}`)
    else this.#blame('lost-write', `${told}, but is missing from the log`)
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
