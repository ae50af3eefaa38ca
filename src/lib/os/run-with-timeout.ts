// Interrupts synchronous code that runs for too long.

import { createContext, Script, type Context } from 'node:vm'

export const TIMED_OUT = Symbol('timed out')

const CALL = new Script('run()')
let context: Context | undefined

/** An interruption skips `finally` blocks, so any state that `run` modifies must be discarded after a timeout. */
export function runWithTimeout<T>(timeoutMs: number, run: () => T): T | typeof TIMED_OUT {
  context ??= createContext()
  context['run'] = run
  try {
    return CALL.runInContext(context, { timeout: timeoutMs, displayErrors: false }) as T
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return TIMED_OUT
    throw error
  } finally {
    context['run'] = undefined
  }
}
