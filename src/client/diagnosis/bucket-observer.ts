// Collects the input of `bucket-assessment.ts`.

import type { Admin, BackupStatus, BucketProbe, HealthReport } from '../types.ts'
import type { OptionalChecks } from './optional-checks.ts'

export interface BucketObservation {
  readonly backup: BackupStatus | undefined
  readonly probes: readonly BucketProbe[]
}

/** Sends no request unless a broker has a bucket. */
export async function observeBucket(
  checks: OptionalChecks,
  admin: Admin,
  health: HealthReport | undefined,
  { shouldProbe = false } = {}
): Promise<BucketObservation | undefined> {
  if (!health?.observation.probes.some(({ node }) => Boolean(node?.bucket?.url))) return undefined
  const [backup, probes = []] = await Promise.all([
    checks.run('the backup', () => admin.describeBackup()),
    shouldProbe ? checks.run('the bucket', () => admin.probeBucket()) : []
  ])
  return { backup, probes }
}
