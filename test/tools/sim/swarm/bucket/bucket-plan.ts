// The settings of a swarm simulation that has a bucket.

import { DAY_MS } from '../../../../../src/lib/config/key.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { BUCKET_URL } from '../../features/bucket/bucket-scenario.ts'
import type { Feature } from '../features.ts'

/** Only a restored cluster may write to the second bucket. */
export const BUCKET_URLS = [BUCKET_URL, 's3://other/sim'] as const

export function hasBucket(features: ReadonlySet<Feature>): boolean {
  return features.has('tiering') || features.has('bucket restore')
}

export function drawBucketSettings(random: Random): Record<string, string> {
  return drawEach(random, {
    'remote.storage.url': [BUCKET_URL],
    'remote.storage.timeout.ms': [500, 2_000],
    'remote.upload.interval.ms': [500, 1_000, 3_000],
    'remote.backup.retention.ms': [0, 0, 4_000, DAY_MS],
    'remote.verify.requests.per.hour': [3_600, 72_000]
  })
}

/** No local limit exceeds a limit that `drawTopic` chooses for both tiers. */
export function drawTierSettings(random: Random): Record<string, string> {
  return drawEach(random, {
    'remote.storage.enable': [true],
    'local.retention.ms': [0, 500, 2_000, -2],
    'local.retention.bytes': [0, 1_500, -2, -2],
    'remote.copy.lag.ms': [0, 0, 0, 1_000]
  })
}

function drawEach(random: Random, choices: Readonly<Record<string, readonly unknown[]>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(choices).map(([key, values]) => [key, String(values[random.below(values.length)])])
  )
}
