// Keeps status reports independent of the bucket, because they matter most while it fails.

import { withTimeout } from '../../../src/base/async.ts'
import type { Timers } from '../../../src/ports.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'

const TIMEOUT_MS = 1_000

/** Resolves with undefined if the bucket fails or is slow. The download still finishes into the cache. */
export function unlessBucketFails<T>(timers: Timers, read: Promise<T>): Promise<T | undefined> {
  return withTimeout(timers, read, TIMEOUT_MS, () => new RemoteReadError()).catch((error: unknown) => {
    if (error instanceof RemoteReadError) return undefined
    throw error
  })
}
