// Runs a change on behalf of a button or form, and tracks its progress and error.

import { useRef, useState } from 'preact/hooks'

import { asApiError, type ApiError } from './api.ts'
import { refreshAll } from './use-query.ts'

export interface Action<Args extends unknown[]> {
  /** Starts the action, unless it is already running. */
  readonly run: (...args: Args) => void
  readonly pending: boolean
  readonly error: ApiError | undefined
  readonly clearError: () => void
}

/** Wraps `perform`. When it succeeds, every query on the page is reloaded. */
export function useAction<Args extends unknown[]>(perform: (...args: Args) => Promise<unknown>): Action<Args> {
  const [state, setState] = useState<{ pending: boolean; error?: ApiError }>({ pending: false })
  const running = useRef(false)
  const run = async (...args: Args) => {
    if (running.current) return
    running.current = true
    setState({ pending: true })
    try {
      await perform(...args)
      setState({ pending: false })
      refreshAll()
    } catch (error) {
      setState({ pending: false, error: asApiError(error) })
    } finally {
      running.current = false
    }
  }
  return {
    run: (...args) => void run(...args),
    pending: state.pending,
    error: state.error,
    clearError: () => setState({ pending: running.current })
  }
}
