// Paces the admin methods that wait for a mirror or a restore.

import { backoffMs } from '../../lib/base/retry.ts'
import { integerOption } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'

/** A poll can read the state of every partition. */
const POLL_BACKOFF = { firstMs: 100, maxMs: 2_000 }

export function durationOption(cluster: ClusterClient, name: string, value: number | undefined): number {
  return integerOption(value, { name, min: 0, max: Number.MAX_SAFE_INTEGER, defaultValue: cluster.timeoutMs })
}

/** Yields immediately, then after growing pauses, and for the last time when `durationMs` has passed. */
export async function* attempts(cluster: ClusterClient, durationMs: number): AsyncGenerator<void> {
  const deadlineMs = cluster.nowMs + durationMs
  yield
  for (let attempt = 0; cluster.nowMs < deadlineMs; attempt++) {
    const pauseMs = backoffMs(POLL_BACKOFF, attempt)
    await cluster.lifetime.sleep(Math.max(Math.min(pauseMs, deadlineMs - cluster.nowMs), 1))
    yield
  }
}
