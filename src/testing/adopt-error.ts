// Gives the servers' errors the classes that a test compares them with. The servers have their own copy of `WeirError`,
// and under Jest also another `Error`.

import { WeirError } from '../lib/base/error-code.ts'
import { isError } from '../lib/base/realms.ts'

export function adoptError(error: unknown): unknown {
  if (error instanceof WeirError) return Object.setPrototypeOf(error, WeirError.prototype)
  if (!isError(error) || Object.prototype.isPrototypeOf.call(Error.prototype, error)) return error
  Object.defineProperty(error, 'name', { value: error.name, configurable: true, writable: true })
  return Object.setPrototypeOf(error, Error.prototype)
}
