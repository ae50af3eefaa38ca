// Reassigns partitions to other brokers (KIP-455). The new replicas join as followers, and once all of them are in the
// ISR, the old replicas are removed in one step. A reassignment is stored entirely in the partition's state, so it
// continues after a controller failover.
// A reassignment may also wait in the queue of moves, from which `startQueuedMoves` starts it.

import { err, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { StringSet } from '../../src/lib/base/string-map.ts'
import {
  isActive,
  topicByName,
  type MetadataImage,
  type PartitionImage,
  type TopicImage
} from '../../src/lib/metadata/image.ts'
import { queuedMoveOf } from '../../src/lib/metadata/move-queue.ts'
import {
  awaitedTargets,
  isReassigning,
  newReplicas,
  reassignedLists,
  targetReplicas,
  originalReplicas
} from '../../src/lib/metadata/reassignment.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { unfencedIn } from './election.ts'
import { completeReplicas } from './eligibility.ts'
import type { ListChange } from './leaders/decide-partition.ts'
import type { Elector } from './leaders/elector.ts'
import type { PartitionFacts } from './leaders/facts.ts'
import { accept, type CommandResult } from './command-result.ts'
import { replicasFault } from './placement.ts'

export interface PartitionMove {
  readonly topic: string
  readonly partition: number
  /** The target replicas, preferred leader first. An empty list cancels the reassignment in progress. */
  readonly replicas: readonly number[]
}

export interface MovePartitions {
  readonly kind: 'movePartitions'
  readonly moves: readonly PartitionMove[]
  /** If true, the moves wait in the queue of moves. Otherwise they start immediately and replace earlier moves. */
  readonly queue?: boolean
}

export interface MoveResult {
  readonly topic: string
  readonly partition: number
  readonly fault: Fault | undefined
}

export function movePartitions(
  image: MetadataImage,
  command: MovePartitions,
  elector: Elector
): CommandResult<readonly MoveResult[]> {
  const records: MetadataRecord[] = []
  const seen = new StringSet()
  const reply = command.moves.map(({ topic: name, partition, replicas }): MoveResult => {
    const topic = topicByName(image, name)
    const key = `${name}/${partition}`
    const decided =
      topic?.partitions[partition] === undefined
        ? err('UNKNOWN_TOPIC_OR_PARTITION', `partition ${partition} of topic ${name} does not exist`)
        : seen.has(key)
          ? err('INVALID_REQUEST', `partition ${partition} of ${name} appears more than once in the request`)
          : replicas.length === 0
            ? cancelMove(image, elector, topic, partition)
            : (command.queue === true ? enqueueMove : startMove)(image, elector, topic, partition, replicas)
    seen.add(key)
    if (decided.ok) records.push(...decided.value)
    return { topic: name, partition, fault: decided.ok ? undefined : decided.fault }
  })
  return accept(reply, records)
}

/**
 * Returns the records that queue a move of an existing partition. A move that copies no data starts immediately, as
 * does every move below `FEATURE_LEVELS.moveQueue`. Repeating a move has no effect, and a conflicting move is rejected.
 */
export function enqueueMove(
  image: MetadataImage,
  elector: Elector,
  topic: TopicImage,
  partition: number,
  target: readonly number[]
): Result<readonly MetadataRecord[]> {
  const old = topic.partitions[partition]!
  const started = startMove(image, elector, topic, partition, target)
  if (!started.ok) return started
  const pending = isReassigning(old) ? targetReplicas(old) : queuedMoveOf(image, topic.id, partition)?.replicas
  if (pending?.join() === target.join()) return ok([])
  if (pending !== undefined) {
    return err(
      'REASSIGNMENT_IN_PROGRESS',
      `partition ${partition} of ${topic.name} is already being moved to brokers ${pending.join(', ')}`,
      `wait for that move, or cancel it with \`weir partition move ${topic.name}:${partition} --cancel\``
    )
  }
  const added = target.filter((id) => !old.replicas.includes(id))
  const inactive = added.map((id) => image.brokers.get(id)!).find((broker): boolean => !isActive(broker))
  if (inactive !== undefined) {
    return err(
      'INVALID_REPLICA_ASSIGNMENT',
      `the target assignment includes broker ${inactive.id}, which is ${inactive.fenced ? 'fenced' : 'draining'}`,
      `${inactive.fenced ? 'start' : 'resume'} that broker, or choose another one`
    )
  }
  if (added.length === 0 || !supports(image, 'moveQueue')) return started
  return ok([{ kind: 'queueMove', topicId: topic.id, partition, replicas: target }])
}

/** Returns the records that start a move immediately, replacing any earlier move of the partition. */
export function startMove(
  image: MetadataImage,
  elector: Elector,
  topic: TopicImage,
  partition: number,
  target: readonly number[]
): Result<readonly MetadataRecord[]> {
  const change = startReassignment(elector.factsOf(topic.id, partition), topic.partitions[partition]!, target)
  if (!change.ok) return change
  if (Object.keys(change.value).length > 0)
    return ok(elector.decide(topic, partition, { kind: 'alter', change: change.value }).records)
  return queuedMoveOf(image, topic.id, partition) === undefined ? ok([]) : cancelMove(image, elector, topic, partition)
}

function cancelMove(
  image: MetadataImage,
  elector: Elector,
  topic: TopicImage,
  partition: number
): Result<readonly MetadataRecord[]> {
  const topicId = topic.id
  if (queuedMoveOf(image, topicId, partition) !== undefined)
    return ok([{ kind: 'cancelQueuedMove', topicId, partition }])
  const change = cancelReassignment(image, topic.partitions[partition]!)
  return change.ok ? ok(elector.decide(topic, partition, { kind: 'alter', change: change.value }).records) : change
}

/** Returns the change that starts a reassignment. It is empty if `target` already is the partition's target. */
export function startReassignment(
  { image, minIsr }: PartitionFacts,
  old: PartitionImage,
  target: readonly number[]
): Result<ListChange> {
  const reason = replicasFault(image, target)
  if (reason !== undefined) return err('INVALID_REPLICA_ASSIGNMENT', `the target assignment ${reason}`)
  if (target.join() === targetReplicas(old).join()) return ok({})
  const isUnfenced = unfencedIn(image)
  // Reject the reassignment if every target replica is a fenced ISR member. Otherwise the reassignment would complete
  // immediately and delete the only available copies, although the fenced brokers may never come back online.
  if (target.every((id) => old.isr.includes(id) && !isUnfenced(id)) && old.isr.some(isUnfenced)) {
    return err(
      'INVALID_REPLICA_ASSIGNMENT',
      `all of the target replicas ${target.join(', ')} are fenced: acknowledged records could be lost`,
      'start one of these brokers'
    )
  }
  const change = reassignedLists(old, target)
  if (target.some((id) => !old.replicas.includes(id))) return ok(change)
  return ok({ ...change, ...completeReassignment({ ...old, ...change }, minIsr) })
}

function cancelReassignment(image: MetadataImage, old: PartitionImage): Result<ListChange> {
  if (!isReassigning(old)) return err('NO_REASSIGNMENT_IN_PROGRESS', 'the partition is not being reassigned')
  const replicas = originalReplicas(old)
  const complete = completeReplicas(old)
  const inSync = replicas.filter((id) => old.isr.includes(id))
  // A fenced ISR member may never return, so do not remove other ISR members if only fenced ones would remain.
  const isSafe =
    inSync.some(unfencedIn(image)) || (complete.length > 0 && complete.every((id) => replicas.includes(id)))
  if (isSafe) return ok(withReplicas(old, replicas))
  return err(
    'INVALID_REPLICA_ASSIGNMENT',
    `none of the original replicas ${replicas.join(', ')} is in sync, ` +
      `so canceling the reassignment would lose acknowledged records`,
    'let the reassignment finish, or start one of these brokers'
  )
}

/** True if the reassignment may complete without an ISR change, as after an election or a lower min.insync.replicas. */
export function awaitsCompletion(state: PartitionImage): boolean {
  return isReassigning(state) && state.leader !== -1 && !state.leaderRecovering && hasEnoughTargets(state, 1)
}

/** This is not part of the election, because removing a replica that the election did not compare may record a loss. */
export function completeMoves(
  image: MetadataImage,
  _command: { readonly kind: 'completeMoves' },
  elector: Elector
): CommandResult<undefined> {
  const records = elector.decideAll((old, topic, partition) => {
    const change = awaitsCompletion(old) && completeReassignment(old, elector.factsOf(topic.id, partition).minIsr)
    return change && change.isr!.every(unfencedIn(image)) ? { kind: 'alter', change } : false
  })
  return accept(undefined, records)
}

/** Returns the change that completes a partition's reassignment, or undefined if it has to wait. */
export function completeReassignment(state: PartitionImage, minIsr: number): ListChange | undefined {
  const target = targetReplicas(state)
  const reordered = target.length === state.replicas.length && state.adding.length === 0
  return reordered || hasEnoughTargets(state, minIsr) ? withReplicas(state, target) : undefined
}

/**
 * As in Kafka, a replica that stays need not be in sync, unless the replication factor falls. Unlike in Kafka, the
 * partition must then keep as many complete copies as it has without the new replicas, and at least `minIsr`.
 */
function hasEnoughTargets(state: PartitionImage, minIsr: number): boolean {
  const target = targetReplicas(state)
  const inSync = target.filter((id) => state.isr.includes(id))
  if (inSync.length === target.length) return true
  const discarded = completeReplicas(state).filter((id) => !target.includes(id))
  return (
    state.leader !== -1 &&
    awaitedTargets(state).every((id) => inSync.includes(id)) &&
    discarded.length <= newReplicas(state).length &&
    inSync.length >= minIsr
  )
}

/** Returns the change that leaves the partition with exactly `replicas`. */
function withReplicas(state: PartitionImage, replicas: readonly number[]): ListChange {
  return { replicas, isr: replicas.filter((id) => state.isr.includes(id)), adding: [], removing: [] }
}
