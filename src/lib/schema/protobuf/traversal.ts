// Enforces the limits on a record while it is decoded or encoded, and tracks the field that an error must name.

import { isError } from '../../base/realms.ts'
import { InvalidValueError } from '../errors.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '../limits.ts'

const MAX_PRINTED_STEPS = 12
const CHARACTERS_PER_VALUE = 32

/** Unlike other errors, this one does not show that the data has another type. */
export class LimitError extends InvalidValueError {}

export class Traversal {
  readonly #path: (string | number)[] = []
  #items = 0

  count(items = 1): void {
    this.#items += items
    if (this.#items > MAX_VALUE_ITEMS) throw new LimitError(`the data exceeds the limit of ${MAX_VALUE_ITEMS} values`)
  }

  /** A long name counts as several values, since a few bytes of a payload can repeat it in the output. */
  countName(name: string): string {
    this.count(Math.floor(name.length / CHARACTERS_PER_VALUE))
    return name
  }

  /** Enters a field, or an item of a list or a map. */
  enter(step: string | number): void {
    if (this.#path.push(step) > MAX_VALUE_DEPTH)
      throw new LimitError(`nesting exceeds the limit of ${MAX_VALUE_DEPTH} levels`)
  }

  leave(): void {
    this.#path.pop()
  }

  /** Adds the current path to any error. The library's reader throws plain errors for malformed data. */
  run<T>(root: string, traverse: () => T): T {
    try {
      return traverse()
    } catch (error) {
      const steps = this.#path.splice(0).map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
      if (steps.length > MAX_PRINTED_STEPS) steps.splice(0, steps.length - MAX_PRINTED_STEPS, '…')
      const problem = isError(error, RangeError) ? 'the data ends in the middle of a value' : (error as Error).message
      const Failure = error instanceof LimitError ? LimitError : InvalidValueError
      throw new Failure(`${root}${steps.join('')}: ${problem}`, { cause: error })
    }
  }
}
