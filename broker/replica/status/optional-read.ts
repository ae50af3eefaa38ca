// Keeps status reports independent of the bucket, because they matter most while it fails.

import { withTimeout } from '../../../src/lib/base/async.ts'
import type { Clock, Timers } from '../../../src/lib/ports.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'

const TIMEOUT_MS = 1_000

/** Returns a function for the time that a request may still wait for the bucket. All its partitions share that time. */
export function startBucketWait(clock: Clock): () => number {
  const deadlineMs = clock.monotonicMs() + TIMEOUT_MS
  return () => Math.ceil(deadlineMs - clock.monotonicMs())
}

/** Resolves with undefined if the bucket fails or is slow. The download still finishes into the cache. */
export function unlessBucketFails<T>(
  timers: Timers,
  read: () => T | Promise<T>,
  waitMs = TIMEOUT_MS
): Promise<T | undefined> {
  if (waitMs <= 0) return Promise.resolve(undefined)
  return withTimeout(timers, Promise.resolve(read()), waitMs, () => new RemoteReadError()).catch((error: unknown) => {
    if (error instanceof RemoteReadError) return undefined
    throw error
  })
}
