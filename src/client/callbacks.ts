// Calls the synchronous functions that a program passes to the SDK, so that none of their failures ends the process.

import { noop } from '../base/async.ts'
import { fault, WeirError } from '../base/error-code.ts'

/** Throws the WeirError that `call` throws, or INVALID_REQUEST when it throws anything else or returns a promise. */
export function callUserFunction<T>(name: string, call: () => T): T {
  try {
    const result = call()
    if (typeof (result as Partial<Promise<unknown>> | undefined)?.then !== 'function') return result
    // Nobody else would handle its rejection.
    Promise.resolve(result).catch(noop)
    throw new TypeError('it returned a promise, but must be synchronous')
  } catch (error) {
    if (error instanceof WeirError) throw error
    const reason = error instanceof Error ? error.message : String(error)
    throw new WeirError(fault('INVALID_REQUEST', `the ${name} function failed: ${reason}`), error)
  }
}
