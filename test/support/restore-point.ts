// Waits for the backup of a real cluster.

import type { Admin } from '../../src/client/types.ts'
import { until } from './ledger.ts'

/**
 * Resolves when a restore point has everything that was committed before the call. The point may be older than the
 * call, because an idle cluster publishes no new one.
 */
export async function untilBackedUp(admin: Admin): Promise<void> {
  const startMs = performance.now()
  await until(async () => {
    const elapsedMs = performance.now() - startMs
    const { ageMeasured, ageMs } = await admin.describeBackup()
    return ageMeasured && ageMs < elapsedMs ? undefined : `the backup is ${ageMs} ms old`
  }, 60_000)
}
