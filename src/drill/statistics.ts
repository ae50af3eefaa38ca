// Computes percentiles of the measurements of a drill's trials.

import { percentile } from '../lib/base/percentile.ts'

export interface Spread {
  readonly p50: number
  readonly p99: number
  readonly max: number
}

/** Returns p50, p99 and the maximum in whole milliseconds. All are 0 if `values` is empty. */
export function spread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const at = (quantile: number) => Math.round(percentile(sorted, quantile))
  return { p50: at(0.5), p99: at(0.99), max: at(1) }
}

export function formatSpread({ p50, p99, max }: Spread): string {
  return `p50 ${p50}, p99 ${p99}, max ${max} ms`
}
