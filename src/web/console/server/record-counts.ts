// Caches the record counts of the topics that a page shows. Each connection has its own cache, because its user's
// permissions apply, and counts one topic at a time.

import { WeirError } from '../../../lib/base/error-code.ts'
import type { TopicListing, Weir } from '../../../client/types.ts'
import type { ConsoleContext } from './context.ts'
import { returnWeirError, waitBriefly } from './optional-figures.ts'

const AGE_MIN_MS = 2_000
/** The more topics a page has, and the more partitions a topic has, the less often they are counted. */
const AGE_MS_PER_TOPIC = 300
const AGE_MS_PER_PARTITION = 10

type Topic = Pick<TopicListing, 'name' | 'topicId'>

interface Cache {
  /** Keyed by topic id. */
  readonly counts: Map<string, { readonly records: number | undefined; readonly expiresMs: number }>
  refreshing: Promise<void> | undefined
}

const caches = new WeakMap<Weir, Cache>()

/** Returns the count of each topic. If the brokers are slow to respond, returns the previous count or undefined. */
export async function recentRecordCounts(
  c: ConsoleContext,
  topics: readonly Topic[]
): Promise<readonly (number | undefined)[]> {
  const cache: Cache = caches.get(c.var.weir) ?? { counts: new Map(), refreshing: undefined }
  caches.set(c.var.weir, cache)
  cache.refreshing ??= refresh(c, cache, topics).finally(() => (cache.refreshing = undefined))
  await waitBriefly(c, cache.refreshing)
  return topics.map(({ topicId }) => cache.counts.get(topicId)?.records)
}

async function refresh(c: ConsoleContext, { counts }: Cache, topics: readonly Topic[]): Promise<void> {
  const { clock } = c.env
  for (const { name, topicId } of topics) {
    if (clock.monotonicMs() < (counts.get(topicId)?.expiresMs ?? -Infinity)) continue
    const result = await c.var.weir.admin.describeReplicas(name).catch(returnWeirError)
    const partitions = result instanceof WeirError ? [] : result
    const isKnown =
      partitions.length > 0 &&
      partitions.every(({ highWatermark, leader, reportedBy }) => reportedBy === leader && highWatermark >= 0)
    const records = partitions.reduce(
      (sum, { highWatermark, logStartOffset }) => sum + highWatermark - logStartOffset,
      0
    )
    const ageMs = AGE_MIN_MS + AGE_MS_PER_TOPIC * topics.length + AGE_MS_PER_PARTITION * partitions.length
    counts.set(topicId, { records: isKnown ? records : undefined, expiresMs: clock.monotonicMs() + ageMs })
  }
}
