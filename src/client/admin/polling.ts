// Paces the admin methods that wait for a mirror or a restore.

import { integerOption } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'

const POLL_FIRST_MS = 100
/** A poll can read the state of every partition. */
const POLL_MAX_MS = 2_000

export function durationOption(cluster: ClusterClient, name: string, value: number | undefined): number {
  return integerOption(value, { name, min: 0, max: Number.MAX_SAFE_INTEGER, defaultValue: cluster.timeoutMs })
}

/** Yields immediately, then after growing pauses, and for the last time when `durationMs` has passed. */
export async function* attempts(cluster: ClusterClient, durationMs: number): AsyncGenerator<void> {
  const deadlineMs = cluster.nowMs + durationMs
  yield
  for (let pauseMs = POLL_FIRST_MS; cluster.nowMs < deadlineMs; pauseMs = Math.min(2 * pauseMs, POLL_MAX_MS)) {
    await cluster.lifetime.sleep(Math.max(Math.min(pauseMs, deadlineMs - cluster.nowMs), 1))
    yield
  }
}
