// Derives the plan of a run from its seed: cluster configuration, topics, clients, and the kinds and rates of faults.

import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { fileSystemOf } from './sim-file-system.ts'
import { power, unit } from './links.ts'
import type { Steps } from './script.ts'

export const FAULTS = [
  'kill',
  'killController',
  'killAll',
  'powerLoss',
  'powerLossAll',
  'stop',
  'isolate',
  'oneWayCut',
  'cutPair',
  'splitControllers',
  'cutLeaderFromController',
  'slowLink',
  'reset',
  'diskStall',
  'clockJump',
  'crashAtSend',
  'moveLeaders',
  'transferLeadership',
  'failedSync',
  'fullDisk',
  'crashAtDisk',
  'lostMetadata',
  'leaderChurn',
  'processPause',
  'controllerDiskFault'
] as const
const JOURNAL_FAULTS = ['crashInJournal', 'failedJournal'] as const
const OPERATOR_FAULTS = ['copyDirectories', 'cloneBroker', 'unmountVolumes', 'swapVolumes', 'restoreHost'] as const
export type OperatorFault = (typeof OPERATOR_FAULTS)[number]
/** The name of a fault. Each run decides separately whether to enable those that are not in the fault lists. */
export type FaultName =
  | (typeof FAULTS)[number]
  | (typeof JOURNAL_FAULTS)[number]
  | OperatorFault
  | 'movePartitions'
  | 'interruptedMoves'
  | 'brokerDisk'
  | 'bitRot'
  | 'hostFailure'
  | 'cutBrokerFromBrokers'
  | 'crashAfterRest'

/** The average virtual time that a run spends outside its fault phase, on startup, recovery and the final read. */
const OVERHEAD_MS = 7_000

/**
 * The values of log.journal.bytes. A frame takes at least 4 KiB, so the small journals hold 1, 4 and 32 frames in each
 * of their two files. They are often full, and have many checkpoints per second.
 */
const JOURNAL_BYTES = [0, 8, 32, 32, 256, 256, 256, 512 * 1024, 512 * 1024, 512 * 1024].map((kib) => kib * 1024)

/** The values of initial.feature.level, where 0 selects the newest level. */
const INITIAL_LEVELS = [1, 2, 3, 0, 0, 0, 0, 0, 0, 0]

export const FAST_SCRUB = { 'log.scrub.interval.ms': '6000', 'log.scrub.bytes.per.second': String(2 ** 28) }

/** The topic that is written to so rarely that its logs become idle. */
export const SPARSE_TOPIC = 'sparse'

export interface TopicPlan {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor?: number
  readonly configs: Record<string, string>
}

export interface Plan {
  readonly seed: number
  readonly script: Steps
  /** The virtual duration of the fault phase. The workload runs without faults for `warmupMs` before it. */
  readonly faultsMs: number
  readonly warmupMs: number
  readonly brokerConfig: Record<string, string>
  readonly controllerConfig: Record<string, string>
  readonly topics: readonly TopicPlan[]
  /** True if the workload includes a compacted topic, which is the case in half of the seeds. */
  readonly isCompacting: boolean
  /** The replication factor of that topic. Default: 3. */
  readonly compactedReplicas?: number
  /** See `SimClusterOptions`. */
  readonly hosts?: readonly number[] | undefined
  /** True if the workload includes transactions, which is the case in half of the seeds. */
  readonly hasTransactions: boolean
  /** True if the faults end with a power loss of all nodes, after which one broker returns late. */
  readonly hasFinalOutage: boolean
  /** The configuration of the consumer group. In half of all seeds the group has no members. */
  readonly group: { readonly members: number; readonly protocol: 'classic' | 'consumer' }
  readonly weights: readonly (readonly [FaultName, number])[]
  /** The mean interval between faults. */
  readonly faultEveryMs: number
  readonly recordsPerSecond: number
  readonly highWaterBytes: number
  readonly latencyMs: readonly [number, number]
}

export function drawPlan(seed: number, script: Steps, totalMs: number): Plan {
  const random = script.randomFor('plan')
  const among = <T>(...choices: readonly T[]): T => choices[random.below(choices.length)]!
  const logUniform = (low: number, high: number) => low * power(high / low, unit(random))
  const names = fileSystemOf(seed).ignoresCase ? ['aux.t', 'aux.T'] : ['t0', 't1'].slice(0, 1 + random.below(2))
  const topics = names.map((name, index): TopicPlan => {
    const segmentBytes = Math.round(logUniform(4_096, 200_000))
    return {
      name,
      partitions: 1 + random.below(2),
      configs: {
        'min.insync.replicas': String(among(1, 2, 2)),
        // The second topic allows unclean elections, and so may lose records.
        'unclean.leader.election.enable': String(index > 0),
        'segment.bytes': String(segmentBytes),
        'max.message.bytes': String(Math.min(segmentBytes, 100_000)),
        'index.interval.bytes': String(among(0, 200, 4096))
      }
    }
  })
  const heartbeatMs = among(60, 200, 400)
  const weights: (readonly [FaultName, number])[] = FAULTS.filter(() => random.below(2) === 0).map((name) => [
    name,
    logUniform(0.2, 4)
  ])
  const moves = script.randomFor('moves')
  const movesPartitions = moves.below(2) === 0
  if (movesPartitions) weights.push(['movePartitions', 0.5 + 4 * unit(moves)])
  const disks = script.randomFor('broker disks')
  const damagesDisks = disks.below(2) === 0
  if (damagesDisks) weights.push(['brokerDisk', 3 + 12 * unit(disks)])
  const brokerCuts = script.randomFor('broker cuts')
  if (brokerCuts.below(3) === 0) weights.push(['cutBrokerFromBrokers', 0.5 + 3 * unit(brokerCuts)])
  const journal = script.randomFor('journal')
  const journalBytes = JOURNAL_BYTES[journal.below(JOURNAL_BYTES.length)]!
  for (const name of JOURNAL_FAULTS) {
    if (journalBytes > 0 && journal.below(2) === 0) weights.push([name, 0.5 + 3 * unit(journal)])
  }
  const recovery = script.randomFor('recovery')
  const level = INITIAL_LEVELS[recovery.below(INITIAL_LEVELS.length)]!
  // Other damage would exempt the run at these levels, and a reassignment could remove the intact copies.
  const rots = level !== 0 && level < FEATURE_LEVELS.diskFaults && !damagesDisks && !movesPartitions
  if (rots) weights.push(['bitRot', 3 + 12 * unit(disks)])
  const groups = script.randomFor('groups')
  const compaction = script.randomFor('compaction')
  return {
    seed,
    script,
    warmupMs: 500,
    faultsMs: Math.max(totalMs * 0.65, totalMs - OVERHEAD_MS),
    brokerConfig: {
      'log.checkpoint.interval.ms': String(among(200, 1_000, 5_000)),
      'log.journal.bytes': String(journalBytes),
      'replica.lag.time.max.ms': String(among(500, 1_000, 3_000, 10_000)),
      'log.min.free.bytes': String(among(0, 20_000, 200_000)),
      'log.flush.concurrency': String(among(1, 4)),
      'log.tail.cache.bytes': String(among(0, 2_000, 32 * 1024 * 1024)),
      'replica.fetch.window.bytes': String(among(64 * 1024, 4 * 1024 * 1024)),
      'broker.heartbeat.interval.ms': String(among(100, 200, 300)),
      'drain.timeout.ms': String(among(0, 500, 5_000)),
      ...((damagesDisks || rots) && FAST_SCRUB),
      'log.cleaner.backoff.ms': String([100, 500, 2_000][compaction.below(3)]),
      'offsets.topic.num.partitions': '2',
      'transaction.state.log.num.partitions': '2',
      'group.initial.rebalance.delay.ms': String(300 * groups.below(2)),
      'group.min.session.timeout.ms': '1000',
      'group.consumer.session.timeout.ms': '2000',
      'group.consumer.heartbeat.interval.ms': '400',
      'group.connection.loss.grace.ms': script.randomFor('connection loss').below(2) === 0 ? '-1' : '200'
    },
    controllerConfig: {
      'initial.feature.level': String(level),
      'leader.recovery.timeout.ms': String([1_000, 5_000, 30_000, 30_000][recovery.below(4)]),
      'raft.heartbeat.interval.ms': String(heartbeatMs),
      'raft.election.timeout.ms': String(heartbeatMs * 2.5),
      'raft.snapshot.entries': String(among(5, 30, 20_000)),
      'leader.rebalance.delay.ms': String(among(0, 300, 2_000, 60_000)),
      'broker.fence.on.connection.loss': String(among(true, true, false))
    },
    hasFinalOutage: recovery.below(5) === 0,
    isCompacting: compaction.below(2) === 0,
    hasTransactions: script.randomFor('transactions').below(2) === 0,
    group: {
      members: groups.below(2) * (1 + groups.below(3)),
      protocol: groups.below(2) === 0 ? 'classic' : 'consumer'
    },
    topics,
    weights: weights.length > 0 ? weights : [['kill', 1]],
    faultEveryMs: logUniform(300, 4_000),
    recordsPerSecond: logUniform(2, 20),
    highWaterBytes: among(2_000, 64 * 1024, 1024 * 1024),
    latencyMs: among([0.05, 0.8], [0.5, 3], [0.05, 15] as const)
  }
}

export function isOperatorFault(name: FaultName): name is OperatorFault {
  return OPERATOR_FAULTS.some((fault) => fault === name)
}

/**
 * Gives one in three plans at the newest feature level an operator, who causes two thirds of the faults. Such a plan also
 * has the topics that suffer most from them: a compacted one, and one with a single replica.
 */
export function addOperator(plan: Plan): Plan {
  const random = plan.script.randomFor('operator')
  if (plan.controllerConfig['initial.feature.level'] !== '0' || random.below(3) > 0) return plan
  const all = [...OPERATOR_FAULTS, 'interruptedMoves'] as const
  const required = random.below(all.length)
  const faults = all.filter((_, index) => index === required || random.below(3) === 0)
  const weight = (2 * plan.weights.reduce((sum, [, one]) => sum + one, 0)) / faults.length
  const { configs } = plan.topics[0]!
  return {
    ...plan,
    hosts: [undefined, [1, 1, 2], [1, 2, 2]][random.below(3)],
    topics: [
      ...plan.topics,
      { name: 'sole', partitions: 1, replicationFactor: 1, configs: { ...configs, 'min.insync.replicas': '1' } }
    ],
    isCompacting: true,
    compactedReplicas: 1 + random.below(3),
    weights: [...plan.weights, ...faults.map((fault) => [fault, weight] as const)]
  }
}

/** Gives half of the plans at the newest feature level `SPARSE_TOPIC`, and crashes that follow its writes. */
export function addSparseTopic(plan: Plan): Plan {
  const random = plan.script.randomFor('sparse topic')
  if (plan.controllerConfig['initial.feature.level'] !== '0' || random.below(2) > 0) return plan
  const configs = { ...plan.topics[0]!.configs, ...(random.below(2) === 0 && { 'segment.ms': '3000' }) }
  const weight = plan.weights.reduce((sum, [, one]) => sum + one, 0) / 3
  return {
    ...plan,
    brokerConfig: { ...plan.brokerConfig, 'log.checkpoint.interval.ms': String(100 * (1 + random.below(2))) },
    topics: [...plan.topics, { name: SPARSE_TOPIC, partitions: 2, configs }],
    weights: [...plan.weights, ['crashAfterRest', weight]]
  }
}

export interface PlannedFault {
  /** The name of the fault's step in the script. */
  readonly name: string
  /** The time since the start of the fault phase. */
  readonly atMs: number
  readonly kind: FaultName
  /** The random stream from which the fault's target and duration are chosen. */
  readonly random: Random
}

/**
 * Returns all faults in chronological order. Each fault uses its own random stream to choose its kind and its delay
 * after the previous fault.
 */
export function drawFaults({ faultsMs, faultEveryMs, script, weights }: Plan): readonly PlannedFault[] {
  const faults: PlannedFault[] = []
  const sum = weights.reduce((total, [, weight]) => total + weight, 0)
  for (let atMs = 0; ;) {
    const name = `fault ${faults.length}`
    const random = script.randomFor(name)
    atMs += faultEveryMs * (0.1 + 1.8 * unit(random))
    if (atMs >= faultsMs) return faults
    let left = unit(random) * sum
    const [kind] = weights.find(([, weight]) => (left -= weight) < 0) ?? weights.at(-1)!
    faults.push({ name, atMs, kind, random })
  }
}
