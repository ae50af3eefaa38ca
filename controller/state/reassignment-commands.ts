// Reassignment of partitions to other brokers (KIP-455). The new replicas follow until all are in the ISR; then the old
// ones are removed, in one step. The partition's state holds everything about a reassignment, so any later active
// controller continues it.

import { ok, refuse, type Fault, type Result } from '../../src/base/error-code.ts'
import { topicByName, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import { isReassigning, targetReplicas, originalReplicas } from '../../src/metadata/reassignment.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { activeIn, electLeader, unfencedIn } from './election.ts'
import { partitionChange, type Change } from './leadership.ts'
import { accept, type CommandResult } from './command-result.ts'
import { replicasFault } from './placement.ts'

export interface PartitionMove {
  readonly topic: string
  readonly partition: number
  /** Target replicas, preferred leader first. Empty = cancel the reassignment under way. */
  readonly replicas: readonly number[]
}

export interface MovePartitions {
  readonly kind: 'movePartitions'
  readonly moves: readonly PartitionMove[]
}

export interface MoveResult {
  readonly topic: string
  readonly partition: number
  readonly fault: Fault | undefined
}

export function movePartitions(image: MetadataImage, command: MovePartitions): CommandResult<readonly MoveResult[]> {
  const records: PartitionChangeRecord[] = []
  const seen = new Set<string>()
  const reply = command.moves.map(({ topic: name, partition, replicas }): MoveResult => {
    const topic = topicByName(image, name)
    const old = topic?.partitions[partition]
    const key = `${name}/${partition}`
    const change =
      topic === undefined || old === undefined
        ? refuse('UNKNOWN_TOPIC_OR_PARTITION', `there is no partition ${partition} of topic ${name}`)
        : seen.has(key)
          ? refuse('INVALID_REQUEST', `partition ${partition} of ${name} is named twice`)
          : replicas.length === 0
            ? cancelReassignment(image, old)
            : beginReassignment(image, old, replicas)
    seen.add(key)
    if (!change.ok) return { topic: name, partition, fault: change.fault }
    if (Object.keys(change.value).length > 0) records.push(partitionChange(topic!, partition, change.value))
    return { topic: name, partition, fault: undefined }
  })
  return accept(reply, records)
}

/** The change is empty when the partition has these replicas, or is being reassigned to them, already. */
export function beginReassignment(
  image: MetadataImage,
  old: PartitionImage,
  target: readonly number[]
): Result<Change> {
  const reason = replicasFault(image, target)
  if (reason !== undefined) return refuse('INVALID_REPLICA_ASSIGNMENT', `the new place ${reason}`)
  if (target.join() === targetReplicas(old).join()) return ok({})
  const isUnfenced = unfencedIn(image)
  // This move would complete at once, and delete the only available copies in favor of brokers that may never return.
  if (target.every((id) => old.isr.includes(id) && !isUnfenced(id)) && old.isr.some(isUnfenced)) {
    return refuse(
      'INVALID_REPLICA_ASSIGNMENT',
      `all of the target replicas ${target.join(', ')} are fenced: acknowledged records could be lost`,
      'start one of these brokers'
    )
  }
  const before = originalReplicas(old)
  const replicas = [...target, ...old.replicas.filter((id) => !target.includes(id))]
  const change: Change = {
    replicas,
    adding: replicas.filter((id) => !before.includes(id)),
    removing: replicas.filter((id) => !target.includes(id))
  }
  return ok({ ...change, ...completion(image, { ...old, ...change }) })
}

function cancelReassignment(image: MetadataImage, old: PartitionImage): Result<Change> {
  if (!isReassigning(old)) return refuse('NO_REASSIGNMENT_IN_PROGRESS', 'the partition does not move')
  const replicas = originalReplicas(old)
  const inSync = replicas.filter((id) => old.isr.includes(id))
  // A fenced member may never return, so no other member is given up for it.
  const isSafe = inSync.some(unfencedIn(image)) || (inSync.length > 0 && inSync.length === old.isr.length)
  if (isSafe) return ok(withReplicas(image, old, replicas))
  return refuse(
    'INVALID_REPLICA_ASSIGNMENT',
    `none of the replicas ${replicas.join(', ')} from before the move is in sync: acknowledged records would be lost`,
    'let the move end, or start one of these brokers'
  )
}

/**
 * The change that completes the reassignment of a partition with this state; undefined while a target replica is not in
 * sync. Must be called after each change that may add a replica to the ISR of such a partition.
 */
export function completion(image: MetadataImage, state: PartitionImage): Change | undefined {
  const target = targetReplicas(state)
  const reordered = target.length === state.replicas.length && state.adding.length === 0
  return reordered || target.every((id) => state.isr.includes(id)) ? withReplicas(image, state, target) : undefined
}

/**
 * Leaves the partition with these replicas only. If one is removed a new leader epoch begins. Otherwise, if that
 * replica came back with an empty log before the leader knew of its removal, its earlier acknowledgements would still
 * count, and it would be in sync without the records.
 */
function withReplicas(image: MetadataImage, state: PartitionImage, replicas: readonly number[]): Change {
  const change: Change = {
    replicas,
    isr: replicas.filter((id) => state.isr.includes(id)),
    adding: [],
    removing: []
  }
  if (replicas.length === state.replicas.length) return change
  const stays = replicas.includes(state.leader)
  return {
    ...change,
    leader: stays ? state.leader : electLeader({ replicas, isr: state.isr }, activeIn(image), false).leader
  }
}
