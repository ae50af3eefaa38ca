// Helpers for figures, such as sizes and record counts, that must neither delay a page nor make it fail.

import { WeirError } from '../../../lib/base/error-code.ts'
import type { ConsoleContext } from './context.ts'

/** A page is shown without a figure rather than later than this. */
const WAIT_MS = 250

export function waitBriefly({ env: { timers } }: ConsoleContext, loading: Promise<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = timers.after(WAIT_MS, resolve)
    loading.finally(() => timers.cancel(timer)).then(() => resolve(), reject)
  })
}

export function returnWeirError(error: unknown): WeirError {
  if (error instanceof WeirError) return error
  throw error
}
