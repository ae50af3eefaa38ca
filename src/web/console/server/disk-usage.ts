// Caches the sizes of replicas. Listing them costs a broker time for every replica, so the more there are, the less
// often they are listed. Each connection has its own cache, because its user's permissions apply.

import { WeirError } from '../../../lib/base/error-code.ts'
import { getOrCreate } from '../../../lib/base/maps.ts'
import type { LogDirDescription, Weir } from '../../../client/types.ts'
import type { ConsoleContext } from './context.ts'
import { returnWeirError, waitBriefly } from './optional-figures.ts'

const AGE_MIN_MS = 2_000
const AGE_MS_PER_REPLICA = 3
/** A denied request is audited, so it is not repeated soon. */
const DENIED_AGE_MS = 300_000

interface Entry<T> {
  readonly result: Promise<T>
  /** The last result that has arrived. */
  latest: T | undefined
  expiresMs: number
}

export interface TopicUsage {
  readonly sizeBytes: number
  readonly rejectsWrites: boolean
}

/** The sizes by topic name, or undefined if the user may not see them. */
type Sizes = ReadonlyMap<string, TopicUsage> | undefined

const caches = new WeakMap<Weir, Map<number | 'topics', Entry<unknown>>>()

/** `load` resolves with a value and the time for which it may be used. A rejection is not cached. */
function cached<T>(c: ConsoleContext, key: number | 'topics', load: () => Promise<readonly [T, number]>): Entry<T> {
  const { clock } = c.env
  const cache = getOrCreate(caches, c.var.weir, () => new Map<typeof key, Entry<unknown>>())
  const previous = cache.get(key) as Entry<T> | undefined
  if (previous !== undefined && clock.monotonicMs() < previous.expiresMs) return previous
  const result = load().then(
    ([value, ageMs]) => {
      entry.expiresMs = clock.monotonicMs() + ageMs
      return (entry.latest = value)
    },
    (error: unknown) => {
      cache.delete(key)
      throw error
    }
  )
  const entry: Entry<T> = { result, latest: previous?.latest, expiresMs: Infinity }
  cache.set(key, entry)
  return entry
}

const ageOf = (dir: LogDirDescription) => AGE_MIN_MS + AGE_MS_PER_REPLICA * dir.replicas.length

export function recentLogDir(c: ConsoleContext, brokerId: number): Promise<LogDirDescription> {
  return cached(c, brokerId, async () => {
    const dir = await c.var.weir.admin.describeLogDir(brokerId)
    return [dir, ageOf(dir)]
  }).result
}

/** Returns the size of each topic. If the brokers are slow to respond, returns the previous sizes or none. */
export async function recentTopicSizes(c: ConsoleContext): Promise<Sizes> {
  const entry = cached(c, 'topics', () => loadTopicSizes(c))
  await waitBriefly(c, entry.result)
  return entry.latest
}

async function loadTopicSizes(c: ConsoleContext): Promise<readonly [Sizes, number]> {
  const cluster = await c.var.weir.admin.describeCluster().catch(returnWeirError)
  if (cluster instanceof WeirError) return [undefined, cluster.retriable ? AGE_MIN_MS : DENIED_AGE_MS]
  const running = cluster.brokers.filter(({ state }) => state !== 'fenced')
  const results = await Promise.all(running.map(({ id }) => recentLogDir(c, id).catch(returnWeirError)))
  const dirs = results.flatMap((result) => (result instanceof WeirError ? [] : [result]))
  const largest = new Map<string, number[]>()
  const rejecting = new Set<string>()
  for (const { topic, partition, rejectsWrites, sizeBytes } of dirs.flatMap(({ replicas }) => replicas)) {
    if (rejectsWrites === true) rejecting.add(topic)
    const sizes = getOrCreate(largest, topic, () => [])
    sizes[partition] = Math.max(sizes[partition] ?? 0, sizeBytes)
  }
  const totals = [...largest].map(
    ([topic, sizes]) =>
      [topic, { sizeBytes: sizes.reduce((sum, size) => sum + size, 0), rejectsWrites: rejecting.has(topic) }] as const
  )
  return [new Map(totals), Math.max(AGE_MIN_MS, ...dirs.map(ageOf))]
}
