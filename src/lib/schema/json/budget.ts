// Limits the work of one validation or comparison. Nested unions make both exponential in the size of a schema.

import { InvalidValueError } from '../errors.ts'

export class Budget {
  #limit = 0
  #spent = 0

  reset(limit: number): void {
    this.#limit = limit
    this.#spent = 0
  }

  /** A step takes roughly 100 ns. */
  spend(steps: number): void {
    this.#spent += steps
    if (this.#spent > this.#limit) {
      throw new InvalidValueError(`evaluating the schema exceeds the limit of ${this.#limit} steps`)
    }
  }
}
