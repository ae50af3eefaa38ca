// Runs a task for many tiers, so that the failure of one does not hold up the others.

import { forEachYielding } from '../../../../src/lib/base/async.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import type { LedTier } from './led-tier.ts'

const CONCURRENCY = 8

/** Skips the partitions that this broker no longer leads. Rejects with the first error once all tasks have finished. */
export async function forEachTier(
  timers: Timers,
  tiers: readonly LedTier[],
  task: (tier: LedTier) => Promise<void>
): Promise<void> {
  const errors: unknown[] = []
  await forEachYielding(timers, tiers, CONCURRENCY, async (tier) => {
    if (tier.isLeader) await task(tier).catch((error: unknown) => errors.push(error))
  })
  if (errors.length > 0) throw errors[0]
}
