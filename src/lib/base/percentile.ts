// Computes percentiles of measurements.

/** Returns the nearest-rank `quantile` (0 to 1) of values sorted in ascending order, or 0 if there are no values. */
export function percentile(sorted: ArrayLike<number>, quantile: number): number {
  return sorted[Math.max(0, Math.ceil(quantile * sorted.length) - 1)] ?? 0
}
