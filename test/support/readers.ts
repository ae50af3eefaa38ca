// Checks the records that consumers read while a log is changing. Offsets must have no gaps, every reader must see the
// same value at an offset, and every record must have been sent. Used by the simulator and by `Ledger`.

import type { AcknowledgedLocation } from '../../src/drill/read-back.ts'

export type Misreading =
  /** A reader skipped an offset. */
  | 'poll-skip'
  /** A reader received an earlier offset again. */
  | 'nonmonotonic-poll'
  /** The value differs from the value previously read at this offset. */
  | 'changed-value'
  /** No client sent this record. */
  | 'phantom'
  /** The log now ends before a record that was read earlier. */
  | 'vanished'

/** Checks the next record of a reader. `isKnown` is true if a client sent this value to this log. */
export type Reader = (location: AcknowledgedLocation, value: string, isKnown: boolean) => void

export class Readers {
  readonly #report: (misreading: Misreading, what: string) => void
  /** The first value read at each offset, keyed by log and then by offset. */
  readonly #values = new Map<string, Map<number, string>>()
  readonly #ends = new Map<string, number>()

  constructor(report: (misreading: Misreading, what: string) => void) {
    this.#report = report
  }

  /** Creates a reader that must start at offset `from` in every log. Without `from`, it may start at any offset. */
  begin(name: string, from?: number): Reader {
    const next = new Map<string, number>()
    return (location, value, isKnown) => {
      const { log, offset } = location
      const expected = next.get(log) ?? from ?? offset
      next.set(log, offset + 1)
      if (offset !== expected) {
        this.#report(
          offset > expected ? 'poll-skip' : 'nonmonotonic-poll',
          `${name} received ${show(location)}, expected offset ${expected}`
        )
      }
      this.#compare(name, location, value)
      if (!isKnown)
        this.#report(
          'phantom',
          `${name} read ${shorten(value)} at ${show(location)}, but no client sent that value to this log`
        )
    }
  }

  #compare(name: string, location: AcknowledgedLocation, value: string): void {
    const { log, offset } = location
    let values = this.#values.get(log)
    if (values === undefined) this.#values.set(log, (values = new Map<number, string>()))
    const known = values.get(offset)
    if (known === undefined) values.set(offset, value)
    else if (known !== value) {
      this.#report(
        'changed-value',
        `${name} read ${shorten(value)} at ${show(location)}, where ${shorten(known)} was read before`
      )
    }
    this.#ends.set(log, Math.max(this.#ends.get(log) ?? 0, offset + 1))
  }

  /** Checks the final end offset (exclusive) of `log`. Call this after all writes have stopped. */
  ended(log: string, end: number): void {
    const seen = this.#ends.get(log) ?? 0
    if (end < seen) this.#report('vanished', `${log} ends at ${end}, but offsets up to ${seen} were read before`)
  }
}

function show({ log, offset }: AcknowledgedLocation): string {
  return `${log}@${offset}`
}
function shorten(value: string): string {
  return value.length > 40 ? `${value.slice(0, 40)}…` : value
}
