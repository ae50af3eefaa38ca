// Limits the copies of stored schemas that requests hold on the heap while they wait for the parser or for a commit.

import { weirError } from '../../../src/lib/base/error-code.ts'
import type { SchemaBody } from './schema-body.ts'

export const HELD_BYTES_MAX = 48 * 1024 * 1024
/** A request that holds no more than this is never rejected. */
const FREE_BYTES = 4 * 1024

/** The share of one request. */
export interface TextLease {
  /** Throws a retriable error if the budget is exhausted. */
  textOf(body: SchemaBody): string
  /** Returns a function that releases the texts that are read from now on. */
  mark(): () => void
  release(): void
}

export class TextBudget {
  readonly #bytesByOwner = new Map<string, number>()
  #bytes = 0

  open(owner: string): TextLease {
    let held = 0
    const resize = (bytes: number) => {
      const own = (this.#bytesByOwner.get(owner) ?? 0) + bytes - held
      const total = this.#bytes + bytes - held
      // An owner's bytes count twice, so it leaves as much for the others as it takes.
      if (bytes > Math.max(held, FREE_BYTES) && total + own > HELD_BYTES_MAX) {
        throw weirError(
          'COORDINATOR_NOT_AVAILABLE',
          `concurrent requests hold ${total} bytes of schemas, the limit is ${HELD_BYTES_MAX} and half of that per user`,
          'retry'
        )
      }
      if (own === 0) this.#bytesByOwner.delete(owner)
      else this.#bytesByOwner.set(owner, own)
      this.#bytes = total
      held = bytes
    }
    return {
      textOf: (body) => {
        resize(held + body.textBytes)
        return body.text
      },
      mark: () => {
        const bytes = held
        return () => resize(bytes)
      },
      release: () => resize(0)
    }
  }
}
