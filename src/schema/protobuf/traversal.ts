// Enforces the limits on a record while it is decoded or encoded, and tracks the field that an error must name.

import { InvalidValueError } from '../errors.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '../limits.ts'

const MAX_PRINTED_STEPS = 12

export class Traversal {
  readonly #path: (string | number)[] = []
  #items = 0

  count(): void {
    if (++this.#items > MAX_VALUE_ITEMS)
      throw new InvalidValueError(`the data exceeds the limit of ${MAX_VALUE_ITEMS} values`)
  }

  /** Enters a field, or an item of a list or a map. */
  enter(step: string | number): void {
    if (this.#path.push(step) > MAX_VALUE_DEPTH)
      throw new InvalidValueError(`nesting exceeds the limit of ${MAX_VALUE_DEPTH} levels`)
  }

  leave(): void {
    this.#path.pop()
  }

  /** Adds the current path to any error. The library's reader throws plain errors for malformed data. */
  run<T>(root: string, traverse: () => T): T {
    try {
      return traverse()
    } catch (error) {
      const steps = this.#path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
      if (steps.length > MAX_PRINTED_STEPS) steps.splice(0, steps.length - MAX_PRINTED_STEPS, '…')
      const problem = error instanceof RangeError ? 'the data ends in the middle of a value' : (error as Error).message
      throw new InvalidValueError(`${root}${steps.join('')}: ${problem}`, { cause: error })
    }
  }
}
