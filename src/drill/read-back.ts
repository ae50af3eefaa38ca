// Compares the final contents of a log with the records that were sent and acknowledged, and reports every violation.
// Used by drills, tests and the simulator.

/** The position of a record. `log` identifies the partition. */
export interface AcknowledgedLocation {
  readonly log: string
  readonly offset: number
}

export interface SentRecord {
  /**
   * Identifies the sequence that this record belongs to. The records of a sequence are sent in order to one partition,
   * so a higher record number must have a higher offset.
   */
  readonly sequence: string
  readonly number: number
  /** The acknowledged position, or undefined if not acknowledged. The offset is -1 if the broker reported none. */
  readonly location: AcknowledgedLocation | undefined
}

export type ViolationKind =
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
export interface ViolationCounts {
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
  readonly #report: (kind: ViolationKind, what: string) => void
  readonly #counts = new Map<ViolationKind, number>()
  readonly #found = new Map<Sent, AcknowledgedLocation>()
  /** The highest record number seen so far in each sequence. */
  readonly #newest = new Map<string, number>()
  readonly #ends = new Map<string, number>()

  /** `onViolation` is called for each violation. */
  constructor(onViolation: (kind: ViolationKind, what: string) => void = () => {}) {
    this.#report = (kind, what) => {
      this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1)
      onViolation(kind, what)
    }
  }

  /** Checks the next record of a log. `sent` is the matching sent record, or undefined if there is none. */
  take(location: AcknowledgedLocation, sent: Sent | undefined): void {
    this.#ends.set(location.log, location.offset + 1)
    if (sent === undefined) {
      this.#report('phantom', `the record at ${show(location)} was never sent`)
      return
    }
    const found = this.#found.get(sent)
    if (found !== undefined) {
      this.#report('duplicate', `${nameOf(sent)} is at ${show(found)} and at ${show(location)}`)
      if (isSame(sent.location, location)) this.#found.set(sent, location)
      return
    }
    this.#found.set(sent, location)
    const newest = this.#newest.get(sent.sequence) ?? -1
    if (sent.number < newest)
      this.#report('reordered', `${nameOf(sent)} at ${show(location)} comes after record number ${newest}`)
    else this.#newest.set(sent.sequence, sent.number)
  }

  /** Completes the check after the last record was read. `sent` contains the records to verify, in send order. */
  end(sent: Iterable<Sent>): ViolationCounts {
    const highestAcked = new Map<string, number>()
    for (const record of sent) {
      const { location, sequence } = record
      if (location === undefined) continue
      this.#checkLocation(record, location)
      // Skip a lost record. The loss has already been reported, and another record may now have its offset.
      if (!this.#found.has(record)) continue
      const before = highestAcked.get(sequence) ?? -1
      if (location.offset >= 0 && location.offset <= before) {
        this.#report(
          'nonmonotonic-send',
          `${nameOf(record)} was acknowledged at ${show(location)}, but a record that was sent earlier got offset ${before}, which is not lower`
        )
      }
      highestAcked.set(sequence, Math.max(before, location.offset))
    }
    const count = (...kinds: readonly ViolationKind[]) =>
      kinds.reduce((sum, kind) => sum + (this.#counts.get(kind) ?? 0), 0)
    return {
      ackedLost: count('lost-write', 'unseen'),
      duplicated: count('duplicate'),
      reordered: count('reordered', 'nonmonotonic-send'),
      corrupt: count('phantom', 'inconsistent-offsets')
    }
  }

  #checkLocation(record: Sent, location: AcknowledgedLocation): void {
    const found = this.#found.get(record)
    const prefix = `${nameOf(record)} was acknowledged at ${show(location)}`
    if (found !== undefined) {
      if (location.offset >= 0 && !isSame(found, location)) {
        this.#report('inconsistent-offsets', `${prefix}, but is at ${show(found)}`)
      }
      return
    }
    const end = this.#ends.get(location.log) ?? 0
    if (location.offset >= end) this.#report('unseen', `${prefix}, but the log ends at ${end}`)
    else this.#report('lost-write', `${prefix}, but is missing from the log`)
  }
}

function isSame(one: AcknowledgedLocation | undefined, other: AcknowledgedLocation): boolean {
  return one?.log === other.log && one.offset === other.offset
}

function nameOf({ sequence, number }: SentRecord): string {
  return `${sequence}#${number}`
}
function show({ log, offset }: AcknowledgedLocation): string {
  return `${log}@${offset}`
}
