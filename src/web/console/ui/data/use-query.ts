// Loads a resource of the API and keeps it up to date by polling.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

import { withQuery, type Query } from '../paths.ts'
import { api, asApiError, type ApiError } from './api.ts'
import { Store } from './store.ts'

const DEFAULT_INTERVAL_MS = 5000
const RETRY_MS = 3000
/** The pause between two polls is at least this multiple of the response time, so a busy broker is polled less. */
const BACKOFF_FACTOR = 4
const MAX_BACKOFF_MS = 10_000

export interface QueryState<T> {
  /** The latest response. It is kept while other parameters load, and after an error that a retry may fix. */
  readonly data: T | undefined
  /** The error of the latest request. If `data` is present too, the data is stale. */
  readonly error: ApiError | undefined
  /** True until the first response for the current path and parameters arrives. */
  readonly loading: boolean
  /** The time at which `data` arrived. */
  readonly updatedMs: number
  readonly refresh: () => void
}

export interface QueryOptions<T = unknown> {
  /** The pause between two polls, or 0 to load once. A function gets the latest response. Default: 5 s. */
  readonly intervalMs?: number | ((data: T) => number) | undefined
}

interface Result<T> {
  readonly path?: string
  readonly url?: string
  readonly data?: T | undefined
  readonly error?: ApiError
  readonly updatedMs: number
}

const refreshes = new Store(0)

/** Reloads every query on the page. `useAction` calls it after each change. */
export function refreshAll(): void {
  refreshes.set(refreshes.value + 1)
}

function isTransient({ status }: ApiError): boolean {
  return status === 0 || status === 429 || status >= 500
}

/** Calls `load` repeatedly while the tab is visible. `load` resolves with the pause before the next call, or 0. */
function startPolling(load: (signal: AbortSignal) => Promise<number>) {
  const stopped = new AbortController()
  let timer: number | undefined
  let running = false
  let due = false
  const poll = () => {
    window.clearTimeout(timer)
    due = true
    if (running || document.hidden || stopped.signal.aborted) return
    due = false
    running = true
    void load(stopped.signal).then((pauseMs) => {
      running = false
      if (due) poll()
      else if (pauseMs > 0) timer = window.setTimeout(poll, pauseMs)
    })
  }
  document.addEventListener('visibilitychange', () => due && poll(), { signal: stopped.signal })
  poll()
  return { poll, stop: () => stopped.abort() }
}

/** Polls `GET /console/api{path}?{query}`. Nothing is loaded while `path` is undefined or the tab is hidden. */
export function useQuery<T>(
  path: string | undefined,
  query: Query = {},
  options: QueryOptions<NoInfer<T>> = {}
): QueryState<T> {
  const { intervalMs: interval = DEFAULT_INTERVAL_MS } = options
  const intervalMs = typeof interval === 'number' ? interval : DEFAULT_INTERVAL_MS
  const url = path === undefined ? undefined : withQuery(path, query)
  const [result, setResult] = useState<Result<T>>({ updatedMs: 0 })
  const pollNow = useRef<() => void>(undefined)

  useLayoutEffect(() => {
    if (path === undefined || url === undefined) return undefined
    const { poll, stop } = startPolling(async (signal) => {
      const startedMs = performance.now()
      try {
        const data = await api.get<T>(path, query, { signal })
        if (!signal.aborted) setResult({ path, url, data, updatedMs: Date.now() })
        const backoffMs = Math.min(BACKOFF_FACTOR * (performance.now() - startedMs), MAX_BACKOFF_MS)
        const pauseMs = typeof interval === 'number' ? interval : interval(data)
        return pauseMs === 0 ? 0 : Math.max(pauseMs, backoffMs)
      } catch (thrown) {
        if (signal.aborted) return 0
        const error = asApiError(thrown)
        const keepsData = (old: Result<T>) => isTransient(error) && old.url === url
        setResult((old) => (keepsData(old) ? { ...old, error } : { path, url, error, updatedMs: 0 }))
        if (isTransient(error)) return RETRY_MS
        // A missing resource may appear. Other errors are not retried, because each denied request is audited.
        return error.status === 404 ? intervalMs : 0
      }
    })
    pollNow.current = poll
    return stop
  }, [url, intervalMs])
  useEffect(() => refreshes.subscribe(() => pollNow.current?.()), [])

  return {
    data: result.path === path ? result.data : undefined,
    error: result.url === url ? result.error : undefined,
    loading: url !== undefined && result.url !== url,
    updatedMs: result.updatedMs,
    refresh: () => pollNow.current?.()
  }
}
