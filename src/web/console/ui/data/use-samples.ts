// Collects the values of a polled resource over time, for charts. The cluster stores no time series, so the samples
// cover only the time for which this tab has shown the resource.

import type { QueryState } from './use-query.ts'

const MAX_SAMPLES = 300
const MAX_SERIES = 20

export interface Sample<T> {
  readonly timeMs: number
  readonly value: T
}

/** The series in order of last use. They survive navigation between pages. */
const series = new Map<string, readonly Sample<unknown>[]>()

/** Discards all samples, so that the next user to log in does not see them. */
export function clearSamples(): void {
  series.clear()
}

/** Adds `pick(data)` to the series `key` for each new response, and returns the series, oldest sample first. */
export function useSamples<Data, T>(
  key: string,
  state: QueryState<Data>,
  pick: (data: Data) => T
): readonly Sample<T>[] {
  let samples = (series.get(key) ?? []) as readonly Sample<T>[]
  if (state.data !== undefined && !state.loading && samples.at(-1)?.timeMs !== state.updatedMs) {
    samples = [...samples.slice(1 - MAX_SAMPLES), { timeMs: state.updatedMs, value: pick(state.data) }]
    series.delete(key)
    series.set(key, samples)
    if (series.size > MAX_SERIES) series.delete(series.keys().next().value!)
  }
  return samples
}
