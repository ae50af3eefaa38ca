// Percentiles of the few values that the trials of a drill measured.

import { percentile } from '../base/percentile.ts'

export interface Spread {
  readonly p50: number
  readonly p99: number
  readonly max: number
}

/** In whole milliseconds; all 0 without values. */
export function spread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const at = (quantile: number) => Math.round(percentile(sorted, quantile))
  return { p50: at(0.5), p99: at(0.99), max: at(1) }
}
