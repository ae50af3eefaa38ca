// Checks what consumers read while a log changes: offsets without gaps, the same value at an offset for every reader,
// and no record that nobody sent. The simulator and the test ledger use it.

import type { RecordLocation } from '../../src/drill/read-back.ts'

export type Misreading =
  /** A reader skipped an offset. */
  | 'poll-skip'
  /** A reader got an earlier offset again. */
  | 'nonmonotonic-poll'
  /** The value differs from what was read at this offset before. */
  | 'changed-value'
  /** No client sent this record. */
  | 'phantom'
  /** A record that was read is now after the end of the log. */
  | 'vanished'

/** Takes the next record of a reader. `isKnown` is true when a client sent this value to this log. */
export type Reader = (place: RecordLocation, value: string, isKnown: boolean) => void

export class Readers {
  readonly #blame: (misreading: Misreading, what: string) => void
  /** Log → offset → what was read there first. */
  readonly #values = new Map<string, Map<number, string>>()
  readonly #ends = new Map<string, number>()

  constructor(blame: (misreading: Misreading, what: string) => void) {
    this.#blame = blame
  }

  /** A reader that begins at `from` in every log, or anywhere. */
  begin(name: string, from?: number): Reader {
    const next = new Map<string, number>()
    return (place, value, isKnown) => {
      const { log, offset } = place
      const expected = next.get(log) ?? from ?? offset
      next.set(log, offset + 1)
      if (offset !== expected) {
        this.#blame(
          offset > expected ? 'poll-skip' : 'nonmonotonic-poll',
          `${name} was handed ${show(place)} where ${expected} was due`
        )
      }
      this.#compare(name, place, value)
      if (!isKnown) this.#blame('phantom', `${name} read ${shorten(value)} at ${show(place)}, which nobody sent there`)
    }
  }

  #compare(name: string, place: RecordLocation, value: string): void {
    const { log, offset } = place
    let values = this.#values.get(log)
    if (values === undefined) this.#values.set(log, (values = new Map<number, string>()))
    const known = values.get(offset)
    if (known === undefined) values.set(offset, value)
    else if (known !== value) {
      this.#blame(
        'changed-value',
        `${name} read ${shorten(value)} at ${show(place)}, where ${shorten(known)} was read before`
      )
    }
    this.#ends.set(log, Math.max(this.#ends.get(log) ?? 0, offset + 1))
  }

  /** Call it when no more records are written: `log` ends at `end` (exclusive). */
  ended(log: string, end: number): void {
    const seen = this.#ends.get(log) ?? 0
    if (end < seen) this.#blame('vanished', `${log} ends at ${end}, but offsets up to ${seen} were read before`)
  }
}

function show({ log, offset }: RecordLocation): string {
  return `${log}@${offset}`
}
function shorten(value: string): string {
  return value.length > 40 ? `${value.slice(0, 40)}…` : value
}
