// Invokes synchronous callbacks supplied by the application and catches their errors, so that a failing callback cannot
// crash the process.

import { noop } from '../lib/base/async.ts'
import { fault, WeirError } from '../lib/base/error-code.ts'
import { isError } from '../lib/base/realms.ts'

/**
 * Returns the result of `call`. Rethrows a WeirError unchanged, and throws INVALID_REQUEST if `call` throws anything
 * else or returns a promise.
 */
export function callUserFunction<T>(name: string, call: () => T): T {
  try {
    const result = call()
    if (typeof (result as Partial<Promise<unknown>> | undefined)?.then !== 'function') return result
    // Prevent an unhandled rejection, because the promise is discarded.
    Promise.resolve(result).catch(noop)
    throw new TypeError('it returned a promise, but must be synchronous')
  } catch (error) {
    if (error instanceof WeirError) throw error
    const reason = isError(error) ? error.message : String(error)
    throw new WeirError(fault('INVALID_REQUEST', `the ${name} function failed: ${reason}`), error)
  }
}
