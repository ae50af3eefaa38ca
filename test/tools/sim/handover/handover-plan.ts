// Chooses the members, timeouts and handler times of a handover seed.

import type { Random } from '../../../../src/lib/ports.ts'
import { power, unit } from '../links.ts'
import type { Steps } from '../script.ts'
import type { ForcedFeatures } from '../swarm/features.ts'
import { pick } from '../swarm/swarm-plan.ts'

const ONE_IN = 8
export const TOPIC = 'updates'
export const GROUP = 'appliers'
/** There are more partitions than members, so every member is due one. */
export const PARTITIONS = 6
export const MEMBERS_MAX = 4

/**
 * - `careful`: a Subscribe client with `paced`, `assignments` and `heartbeats`, like the examples.
 * - `paced`: a Subscribe client with `paced` alone, which processes everything that it receives.
 * - `plain`: the same without `paced`, like a program of release 0.5.
 * - `consumer`, `worker`: an SDK group consumer, and an SDK worker of a queue that is ordered by key.
 */
export type MemberKind = 'careful' | 'paced' | 'plain' | 'consumer' | 'worker'

const MIXES: readonly (readonly MemberKind[])[] = [
  ['careful'],
  ['careful'],
  ['careful', 'paced'],
  ['careful', 'consumer'],
  ['careful', 'paced', 'plain', 'consumer'],
  ['paced', 'plain'],
  ['consumer'],
  ['worker'],
  ['worker']
]

/** The ranges of handler times in milliseconds, from microseconds to minutes. */
const PACES = [
  [0.002, 0.5],
  [0.5, 20],
  [20, 400],
  [20, 400],
  [400, 8_000],
  [8_000, 180_000]
] as const
const PACE_RECORDS_MAX = 1_500

export interface HandoverPlan {
  readonly script: Steps
  /** How long members join and leave, and brokers restart. */
  readonly activeMs: number
  readonly kinds: readonly MemberKind[]
  readonly keysPerPartition: number
  readonly drainTimeoutMs: number
  /** The `ack_timeout_ms` of subscribers, and the `rebalanceTimeoutMs` of consumers. It exceeds any one handler. */
  readonly timeoutMs: number
  readonly handlerMsMax: number
  /** The range of the latencies between the nodes. */
  readonly latencyMs: readonly [number, number]
}

/** A seed with other forced features is never a handover seed, because it would not have them. */
export function isHandoverSeed(script: Steps, forced: ForcedFeatures): boolean {
  return (
    forced.handovers ?? (Object.keys(forced).length === 0 && script.randomFor('is handover seed').below(ONE_IN) === 0)
  )
}

export function drawHandoverPlan(script: Steps, activeMs: number): HandoverPlan {
  const random = script.randomFor('handover plan')
  const timeoutMs = pick(random, [20_000, 300_000])
  return {
    script,
    activeMs,
    kinds: pick(random, MIXES),
    keysPerPartition: pick(random, [1, 1, 4]),
    drainTimeoutMs: pick(random, [1_000, 5_000, 5_000]),
    timeoutMs,
    handlerMsMax: pick(random, [400, 8_000, 0.6 * timeoutMs, 0.6 * timeoutMs]),
    latencyMs: [0.05, pick(random, [0.8, 3, 15])]
  }
}

/** Yields the time of each handler. A pace lasts for up to 20 s, and the next one is unrelated to it. */
export function* drawHandlerTimes({ handlerMsMax }: HandoverPlan, random: Random): Generator<number, never> {
  const ranges = PACES.filter(([low]) => low < handlerMsMax)
  for (;;) {
    const [low, high] = pick(random, ranges)
    const paceMs = low * power(Math.min(high, handlerMsMax) / low, unit(random))
    const count = Math.ceil(unit(random) * Math.min(20_000 / paceMs, PACE_RECORDS_MAX))
    for (let done = 0; done < count; done++) yield paceMs * (0.8 + 0.2 * unit(random))
  }
}
