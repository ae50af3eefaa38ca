// Assertions for programmer errors only. A failed assertion is an internal error (see src/lib/error-boundary.ts).

export class AssertionError extends Error {
  constructor(message: string) {
    super(message)
    this.name = 'AssertionError'
  }
}

/**
 * Throws unless `condition` holds. The message states the invariant. If the message is expensive to build, pass a
 * function that returns it.
 */
export function assert(condition: unknown, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === 'string' ? message : message())
}

export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${String(value)}`)
}
