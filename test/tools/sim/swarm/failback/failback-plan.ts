// Chooses the two clusters of a failback seed, its queue, and how each of the four switches happens.

import { prefixSteps, type Steps } from '../../script.ts'
import { FEATURES, type Feature, type ForcedFeatures } from '../features.ts'
import { drawSwarmPlan, pick, widestShareLimits, type SwarmPlan } from '../swarm-plan.ts'

const ONE_IN = 16
/** The features that a cluster may have besides its bucket. */
const OPTIONAL: ReadonlySet<Feature> = new Set(['disk faults', 'recompression'])

/**
 * - `calm`: the operator follows the manual after the faults.
 * - `faulty`: the same, while both clusters have faults.
 * - `trial commit`: the group has committed on the standby, and has then run on at the primary.
 * - `straggler`: a producer keeps writing records with old timestamps.
 * - `disaster`: the primary loses power, and the promotion is forced.
 */
const SWITCHES = ['calm', 'faulty', 'faulty', 'trial commit', 'straggler', 'disaster', 'disaster'] as const
export type Switch = (typeof SWITCHES)[number]

export interface FailbackPlan {
  readonly switches: readonly Switch[]
  readonly isOrdered: boolean
  readonly deadLetterTopic: string | undefined
}

/** A seed with other forced features is never a failback seed, because it would not have them. */
export function isFailbackSeed(script: Steps, forced: ForcedFeatures): boolean {
  return forced.failback ?? (Object.keys(forced).length === 0 && script.randomFor('failback').below(ONE_IN) === 0)
}

export function drawFailbackPlan(script: Steps): FailbackPlan {
  const random = script.randomFor('failback plan')
  const calm = random.below(4)
  return {
    switches: [0, 1, 2, 3].map((index) => (index === calm ? 'calm' : pick(random, SWITCHES))),
    isOrdered: random.below(3) === 0,
    deadLetterTopic: pick(random, [undefined, 'letters'])
  }
}

/** Returns the plan of the cluster that begins as the primary. `faultsMs` applies to each generation. */
export function drawFirstPlan(seed: number, script: Steps, totalMs: number, forced: ForcedFeatures): SwarmPlan {
  const absent = FEATURES.filter((feature) => !OPTIONAL.has(feature)).map((feature) => [feature, false] as const)
  const plan = drawSwarmPlan(seed, script, totalMs, {
    'disk faults': script.randomFor('has disk faults').below(4) === 0,
    ...forced,
    ...Object.fromEntries(absent),
    tiering: true,
    schemas: true
  })
  return {
    ...plan,
    controllers: pick(script.randomFor('controllers'), [1, 1, 3]),
    faultsMs: totalMs / 4,
    faultEveryMs: Math.max(plan.faultEveryMs, 1_200),
    controllerConfig: { ...plan.controllerConfig, ...widestShareLimits() }
  }
}

export function drawSecondPlan({ faultsMs, forced, script, seed, topics }: SwarmPlan): SwarmPlan {
  const prefix = 'm'
  const given = { ...forced, 'disk faults': forced['disk faults'] ?? false }
  return {
    ...drawFirstPlan(seed, prefixSteps(script, prefix), 4 * faultsMs, given),
    role: 'mirror target',
    prefix,
    topics
  }
}
