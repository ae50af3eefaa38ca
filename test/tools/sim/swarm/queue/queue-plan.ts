// Chooses the kind of queue that a swarm simulation has, and its settings.

import type { GroupKeyName } from '../../../../../src/lib/config/group-keys.ts'
import { DAY_MS } from '../../../../../src/lib/config/key.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { Feature } from '../features.ts'
import { pick, type SwarmPlan } from '../swarm-plan.ts'

export type MemberKind = 'kafka' | 'workers'

/** These features cannot handle hundreds of additional records within their deadlines. */
const SLOW_FEATURES: readonly Feature[] = ['quotas', 'SDK exactly-once', 'throttled moves']

export interface QueuePlan {
  /** When the queue has feature level 3. */
  readonly upgraded: 'at first' | 'later' | 'never'
  /** A queue without Kafka clients relies on the defaults for workers. */
  readonly hasOnlyWorkers: boolean
  /** In some runs, one kind of member stops after the faults, so that it cannot hide a stall of the other kind. */
  readonly leaver: MemberKind | undefined
  readonly isolation: 'read_committed' | 'read_uncommitted'
  readonly isOrdered: boolean
  /** True if a dead job blocks its key, which needs feature level 4. */
  readonly blocksOnDead: boolean
  readonly hasDeadLetterTopic: boolean
  /** True if one partition receives enough delayed jobs at once to fill several pages. */
  readonly hasBurst: boolean
  /** True if a promotion will wait for the sessions of crashed members to expire. */
  readonly isMirrored: boolean
}

export function drawQueuePlan({ controllerConfig, features, script }: SwarmPlan): QueuePlan {
  const random = script.randomFor('queue')
  const startsAtLevelTwo = controllerConfig['initial.feature.level'] === '2'
  const upgraded = !startsAtLevelTwo ? 'at first' : features.has('finalized upgrade') ? 'later' : 'never'
  const hasOnlyWorkers = random.below(3) === 0
  const canKeepDeadJobs = upgraded === 'at first' || (upgraded === 'later' && hasOnlyWorkers)
  const plan = {
    upgraded,
    isMirrored: features.has('mirrors'),
    hasOnlyWorkers,
    leaver: hasOnlyWorkers ? undefined : pick(random, ['kafka', 'workers', undefined] as const),
    isolation: hasOnlyWorkers ? 'read_committed' : pick(random, ['read_committed', 'read_uncommitted'] as const),
    isOrdered: random.below(2) === 0 && upgraded === 'at first',
    hasDeadLetterTopic: random.below(2) === 0 || !canKeepDeadJobs,
    hasBurst: random.below(3) === 0 && upgraded !== 'never' && !SLOW_FEATURES.some((name) => features.has(name))
  } as const
  const canBlock = plan.isOrdered && controllerConfig['initial.feature.level'] === '0'
  return { ...plan, blocksOnDead: canBlock && random.below(3) > 0 }
}

/** Returns settings for a share group, including both ends of each range. A backoff never exceeds a few seconds. */
export function drawQueueSettings(plan: QueuePlan, random: Random): Record<string, string> {
  const [backoffMs, backoffMaxMs] = pick(random, [
    [-1, 2_000],
    [0, DAY_MS],
    [100, 1_000],
    [DAY_MS, 0],
    [DAY_MS, 2_000]
  ])
  // Without workers, the partitions of a crashed member must soon be reassigned.
  const longMs = plan.leaver === 'workers' ? 3_000 : DAY_MS
  // The stored locks of a crashed member must expire during the run.
  const longLockMs = plan.upgraded === 'never' ? 3_600_000 : 15_000
  // Until the upgrade, dead jobs without a topic wait among the locked records.
  const needsRoom = plan.upgraded === 'later' && !plan.hasDeadLetterTopic
  const locks = needsRoom ? [10_000] : plan.hasBurst ? [100, 10_000] : [1, 5, 100, 10_000]
  const settings = {
    'share.record.lock.duration.ms': pick(random, [1_000, 1_000, 3_000, longLockMs]),
    'share.delivery.count.limit': pick(random, [1, 2, 5, 1_000]),
    'share.partition.max.record.locks': pick(random, locks),
    'share.renew.acknowledge.enable': random.below(4) > 0,
    'share.retry.backoff.ms': backoffMs,
    'share.retry.backoff.max.ms': backoffMaxMs,
    'share.session.timeout.ms': pick(random, [1_000, 3_000, plan.isMirrored ? 15_000 : longMs]),
    'share.heartbeat.interval.ms': pick(random, [100, 500, 500, DAY_MS]),
    'share.assignment.interval.ms': pick(random, [0, 1_000, longMs])
  } satisfies Partial<Record<GroupKeyName, unknown>>
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, String(value)]))
}

export const RESTRICTION_KEYS = ['share.paused', 'share.rate.limit.max', 'share.partition.max.waiting.records'] as const

/** Returns settings that slow down or stop a queue until they are removed. They need feature level 3. */
export function drawRestriction(random: Random): Record<string, string> {
  return pick<Partial<Record<(typeof RESTRICTION_KEYS)[number], string>>>(random, [
    { 'share.paused': 'true' },
    { 'share.rate.limit.max': pick(random, ['1', '20']) },
    { 'share.partition.max.waiting.records': pick(random, ['1', '10', '300']) }
  ])
}
