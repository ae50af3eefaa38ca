// Plans the moves for one goal, and rejects a goal that cannot be reached safely.

import { errFrom, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { topicSetting } from '../../src/lib/config/resolver.ts'
import { countHosts } from '../../src/lib/metadata/broker-host.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { OLDEST_FEATURE_LEVEL } from '../../src/lib/metadata/feature-level.ts'
import { isActive, topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { needsMovesOff } from '../state/decommission.ts'
import { pendingTarget, type ConditionalMove } from '../state/planned-moves.ts'
import { isLeaving, modelOf, type ClusterState, type Goal, type ModelPartition } from './cluster-model.ts'
import { shouldYieldAt } from './layout.ts'
import { summarize, type PlanSummary } from './plan-summary.ts'
import { plan } from './planner.ts'
import type { PlannedMove, PlannerInput, Work } from './types.ts'

export interface ClusterMove extends ConditionalMove {
  readonly topic: string
  readonly sizeBytes: number
}

export interface ClusterPlan extends PlanSummary {
  readonly moves: readonly ClusterMove[]
}

type ModelMove = PlannedMove<ModelPartition>

/** `concurrentMovesMax` is the value of move.max.concurrent. It only affects the estimated duration. */
export function* planCluster(cluster: ClusterState, goal: Goal, concurrentMovesMax: number): Work<Result<ClusterPlan>> {
  const rejected = goalFault(cluster.image, goal)
  if (rejected !== undefined) return errFrom(rejected)
  const model = yield* modelOf(cluster, goal)
  const planned = yield* plan(model)
  const accepted: ModelMove[] = []
  const moves: ClusterMove[] = []
  for (const proposed of goal.kind === 'balance' ? planned : [...planned, ...(yield* cancellations(model, planned))]) {
    const move = goal.kind === 'replace' ? withUnreplaced(cluster.image, proposed) : proposed
    const { partition: one, replicas } = move
    if (goal.kind === 'spread' && !addsHost(cluster.image, move)) continue
    const isShort = replicas.length < one.replicationFactor
    const isOptional = goal.kind === 'balance' || goal.kind === 'replace' || goal.kind === 'spread'
    // These goals never lower a replication factor or touch an offline partition.
    if (isOptional ? isShort || one.state.leader === -1 : !isAffected(one, goal)) continue
    const unplaced = isShort ? unplacedFault(cluster.image, goal, move) : undefined
    if (unplaced !== undefined) return errFrom(unplaced)
    const { partition, pending, sizeBytes, state, topic } = one
    moves.push({
      topic: topic.name,
      topicId: topic.id,
      partition,
      from: pending ?? state.replicas,
      replicas,
      sizeBytes
    })
    if (shouldYieldAt(accepted.push(move))) yield
  }
  return ok({ ...(yield* summarize(model, accepted, cluster.loads, concurrentMovesMax)), moves })
}

/**
 * If only some of a partition's lost replicas can be replaced, keeps the others in the target. The move then cannot
 * complete for now, but its new replicas join the ISR.
 */
function withUnreplaced(image: MetadataImage, move: ModelMove): ModelMove {
  const { partition, replicas } = move
  if (replicas.every((id) => partition.replicas.includes(id))) return move
  const lost = partition.replicas.filter((id) => !replicas.includes(id) && image.brokers.has(id))
  return { partition, replicas: [...replicas, ...lost].slice(0, partition.replicationFactor) }
}

function addsHost(image: MetadataImage, { partition, replicas }: ModelMove): boolean {
  return !partition.isPinned && countHosts(image, replicas) > countHosts(image, partition.replicas)
}

function isAffected({ topic, state, pending }: ModelPartition, goal: Goal): boolean {
  if (goal.kind === 'decommission') return (pending ?? state.replicas).some((id) => goal.brokerIds.includes(id))
  return goal.kind === 'replicationFactor' && topic.name === goal.topic
}

/** Returns the moves that cancel a queued move to a leaving broker, where the planner has not replaced it. */
function* cancellations(model: PlannerInput<ModelPartition>, planned: readonly ModelMove[]): Work<ModelMove[]> {
  const moved = new Set(planned.map(({ partition }) => partition))
  const moves: ModelMove[] = []
  let count = 0
  for (const partitions of model.topics) {
    for (const partition of partitions) {
      if (shouldYieldAt(++count)) yield
      const { pending, replicas } = partition
      const isDiscarded = pending !== undefined && pending !== replicas
      // The planner also returns no move if it cannot add any of the missing replicas.
      const isUnplaced = replicas.length < partition.replicationFactor
      if ((isDiscarded || isUnplaced) && !moved.has(partition)) moves.push({ partition, replicas })
    }
  }
  return moves
}

/** Returns the reason why a goal is rejected regardless of the brokers' load, if there is one. */
export function goalFault(image: MetadataImage, goal: Goal): Fault | undefined {
  if (goal.kind === 'replicationFactor') return replicationFactorFault(image, goal.topic, goal.replicationFactor)
  if (goal.kind !== 'balance') return undefined
  const down = [...image.brokers.values()].find(({ id, fenced }) => fenced && needsMovesOff(image, id))
  if (down === undefined) return undefined
  return fault(
    'INVALID_REPLICA_ASSIGNMENT',
    `cannot balance the cluster while broker ${down.id} is fenced and has replicas`,
    `start the broker, or remove it with \`weir node decommission ${down.id}\``
  )
}

function replicationFactorFault(image: MetadataImage, name: string, factor: number): Fault | undefined {
  const topic = topicByName(image, name)
  if (topic === undefined) return fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`)
  const active = [...image.brokers.values()].filter((broker) => isActive(broker)).length
  if (factor < 1 || factor > active) {
    return fault(
      'INVALID_REPLICATION_FACTOR',
      `replication factor ${factor} must be between 1 and the number of active brokers, which is ${active}`,
      factor < 1 ? 'choose a higher replication factor' : 'choose a lower replication factor, or start more brokers'
    )
  }
  const minIsr = topicSetting(image, topic.id, 'min.insync.replicas')
  for (const [partition, state] of topic.partitions.entries()) {
    const pending = pendingTarget(image, topic, partition)
    if ((pending ?? state.replicas).length === factor) continue
    if (pending !== undefined) {
      return fault(
        'REASSIGNMENT_IN_PROGRESS',
        `partition ${partition} of ${name} is already being moved to brokers ${pending.join(', ')}`,
        'wait for the move to finish, or cancel it; see `weir partition moves`'
      )
    }
    if (state.leader === -1) {
      return fault(
        'INVALID_REPLICA_ASSIGNMENT',
        `partition ${partition} of ${name} has no leader`,
        `start one of the brokers ${state.replicas.join(', ')}`
      )
    }
    if (factor < minIsr && factor < state.replicas.length) {
      return fault(
        'INVALID_REPLICATION_FACTOR',
        `replication factor ${factor} is below min.insync.replicas=${minIsr} of topic ${name}`,
        'lower min.insync.replicas first'
      )
    }
  }
  return undefined
}

/** Returns the error for a move that has too few target replicas, or undefined if that is acceptable. */
function unplacedFault(image: MetadataImage, goal: Goal, { partition, replicas }: ModelMove): Fault | undefined {
  const { replicationFactor, sizeBytes, topic } = partition
  const name = `${topic.name}-${partition.partition}`
  const leaving = partition.replicas.filter((id) => isLeaving(image, goal, id))
  const others = [...image.brokers.values()].filter(
    (broker) => isActive(broker) && !replicas.includes(broker.id) && !isLeaving(image, goal, broker.id)
  )
  if (others.length > 0) {
    return fault(
      'POLICY_VIOLATION',
      `no broker can take another replica of ${name} (${sizeBytes} bytes): the candidates ` +
        `(ids: ${others.map(({ id }) => id).join(', ')}) would run out of disk space or exceed max.replicas`,
      'free up disk space (see `weir topic list --deleted`), raise max.replicas, or add a broker'
    )
  }
  // An internal topic gets its missing replicas back when another broker joins.
  if (isInternalTopic(image, topic.name) && replicas.length > 0 && goal.kind === 'decommission') return undefined
  // A lost broker prevents finalization, so the hint must name a command that works at the current level.
  const command =
    image.featureLevel === OLDEST_FEATURE_LEVEL
      ? `weir partition move ${topic.name}:${partition.partition} --to IDS`
      : `weir topic alter ${topic.name} --replication-factor N`
  return fault(
    'INVALID_REPLICATION_FACTOR',
    `${name} has ${replicationFactor} replicas, ` +
      `and no other active broker is available to take over the replica on broker ${leaving.join(', ')}`,
    `start another broker, or reduce the number of replicas with \`${command}\``
  )
}
