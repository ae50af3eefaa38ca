// Loads the records of one view, page by page or as a live tail. The server does a bounded part of a search per request,
// so this class repeats the request until the page is full or a limit is reached.

import type { ListedRecord, SearchResponse, SearchWarning } from '../../../../api/records.ts'
import { api, asApiError, type ApiError } from '../../../data/api.ts'
import { Store } from '../../../data/store.ts'
import type { RecordView } from './record-view.ts'

export const PAGE_RECORDS = 50
export const LIVE_RECORDS = 200
/** A search stops at these limits, until the user continues it. */
export const SEARCH_BYTES = 1024 ** 3
export const SEARCH_MS = 60_000
const PREVIOUS_PAGES_MAX = 100
const LIVE_INTERVAL_MS = 1000
const RETRY_MS = 1000

export interface LoaderState {
  /** `limited` means that the search reached a limit, and `stopped` that the user canceled or paused it. */
  readonly phase: 'running' | 'done' | 'limited' | 'stopped' | 'failed'
  readonly records: readonly ListedRecord[]
  /** The latest response. Undefined until the first one arrives. */
  readonly response?: SearchResponse | undefined
  /** While `phase` is `running`, the request is being retried. */
  readonly error?: ApiError | undefined
  readonly warnings: readonly SearchWarning[]
  readonly scannedBytes: number
  readonly scannedOffsets: number
  /** The number of offsets that a live tail has passed over, because records arrived too fast. */
  readonly skippedOffsets: number
  /** The number of records on earlier pages. */
  readonly position: number
}

const EMPTY: LoaderState = {
  phase: 'running',
  records: [],
  warnings: [],
  scannedBytes: 0,
  scannedOffsets: 0,
  skippedOffsets: 0,
  position: 0
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void window.setTimeout(resolve, ms))
}

/** A warning stays until a response has a later one of its kind, or reports the end of the topic without it. */
function mergeWarnings(before: LoaderState, { tailCursor, warnings = [] }: SearchResponse): readonly SearchWarning[] {
  const outdated = new Set(warnings.map(({ code }) => code))
  if (tailCursor !== undefined) outdated.add('open-transaction')
  return [...before.warnings.filter(({ code }) => !outdated.has(code)), ...warnings]
}

export class RecordLoader {
  readonly state = new Store(EMPTY)
  readonly #view: RecordView
  readonly #previous: LoaderState[] = []
  #running = new AbortController()
  #neverSearched: readonly number[] = []

  constructor(view: RecordView) {
    this.#view = view
  }

  get hasPrevious(): boolean {
    return this.#previous.length > 0
  }

  /** Starts loading, or continues after a limit, a cancellation or an error. */
  run(): void {
    this.#running.abort()
    const { signal } = (this.#running = new AbortController())
    this.#update({ phase: 'running', error: undefined })
    const loading = this.#view.start === 'live' ? this.#follow(signal) : this.#fillPage(signal)
    loading.catch((error: unknown) => {
      if (!signal.aborted) this.#update({ phase: 'failed', error: asApiError(error) })
    })
  }

  /** Aborts the current request, which stops the work on the server. */
  stop(): void {
    this.#running.abort()
    if (this.state.value.phase === 'running') this.#update({ phase: 'stopped', error: undefined })
  }

  restart(): void {
    this.#previous.length = 0
    this.state.set(EMPTY)
    this.run()
  }

  nextPage(): void {
    const { position, records } = this.state.value
    this.#previous.push(this.state.value)
    if (this.#previous.length > PREVIOUS_PAGES_MAX) this.#previous.shift()
    this.#update({ records: [], position: position + records.length })
    this.run()
  }

  previousPage(): void {
    this.#running.abort()
    this.state.set(this.#previous.pop() ?? this.state.value)
  }

  #update(change: Partial<LoaderState>): void {
    this.state.set({ ...this.state.value, ...change })
  }

  async #fillPage(signal: AbortSignal): Promise<void> {
    const endMs = performance.now() + SEARCH_MS
    const endBytes = this.state.value.scannedBytes + SEARCH_BYTES
    for (;;) {
      const before = this.state.value
      const response = await this.#request(before.response?.cursor, PAGE_RECORDS - before.records.length, signal)
      const records = [...before.records, ...response.records]
      const scannedBytes = before.scannedBytes + response.scannedBytes
      const isDone = response.cursor === undefined || records.length >= PAGE_RECORDS
      const isLimited = response.stoppedBy === 'unavailable' || scannedBytes >= endBytes || performance.now() >= endMs
      this.#update({
        phase: isDone ? 'done' : isLimited ? 'limited' : 'running',
        records,
        response: this.#withUnavailable(response),
        warnings: mergeWarnings(before, response),
        scannedBytes,
        scannedOffsets: before.scannedOffsets + response.scannedOffsets,
        error: undefined
      })
      if (isDone || isLimited) return
    }
  }

  /** A partition that had no leader when the search began is not in the cursor, so later responses do not list it. */
  #withUnavailable(response: SearchResponse): SearchResponse {
    if (response.tailCursor !== undefined) this.#neverSearched = response.unavailablePartitions
    return {
      ...response,
      unavailablePartitions: [...new Set([...this.#neverSearched, ...response.unavailablePartitions])]
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    for (; ; await sleep(LIVE_INTERVAL_MS)) {
      signal.throwIfAborted()
      if (document.hidden) continue
      const before = this.state.value
      const response = await this.#request(before.response?.tailCursor, PAGE_RECORDS, signal)
      this.#update({
        records: [...response.records, ...before.records].slice(0, LIVE_RECORDS),
        response,
        warnings: mergeWarnings(before, response),
        skippedOffsets: before.response === undefined ? 0 : before.skippedOffsets + response.remainingOffsets,
        error: undefined
      })
    }
  }

  /** Retries for a while if the console is busy. A live tail also retries through an outage. */
  async #request(cursor: string | undefined, limit: number, signal: AbortSignal): Promise<SearchResponse> {
    const { order, selection, start } = this.#view
    const endMs = performance.now() + SEARCH_MS
    for (; ; await sleep(RETRY_MS)) {
      try {
        const response = await api.post<SearchResponse>(
          '/records/search',
          { ...selection, order, cursor, limit },
          { signal }
        )
        signal.throwIfAborted()
        return response
      } catch (thrown) {
        signal.throwIfAborted()
        const error = asApiError(thrown)
        const isOutage = error.status === 0 || error.status > 500
        if (performance.now() >= endMs || !(error.status === 429 || (isOutage && start === 'live'))) throw error
        this.#update({ error })
      }
    }
  }
}
