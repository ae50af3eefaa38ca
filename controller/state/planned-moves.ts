// Applies the moves of a plan. Planning takes time, so a move is skipped if its partition has changed in the meantime.

import type { MetadataImage, TopicImage } from '../../src/lib/metadata/image.ts'
import { queuedMoveOf } from '../../src/lib/metadata/move-queue.ts'
import { isReassigning, targetReplicas } from '../../src/lib/metadata/reassignment.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'
import type { Elector } from './leaders/elector.ts'
import { enqueueMove, startMove } from './reassignment-commands.ts'

/** The maximum number of moves in one command. */
export const PLANNED_MOVES_MAX = 1_000

export interface ConditionalMove {
  readonly topicId: string
  readonly partition: number
  /** The replicas that the plan assumed: the target of the partition's pending move, or else its current replicas. */
  readonly from: readonly number[]
  readonly replicas: readonly number[]
}

export interface ApplyPlannedMoves {
  readonly kind: 'applyPlannedMoves'
  readonly moves: readonly ConditionalMove[]
}

/** Returns the target of the partition's running or queued move, or undefined if it has neither. */
export function pendingTarget(
  image: MetadataImage,
  topic: TopicImage,
  partition: number
): readonly number[] | undefined {
  const state = topic.partitions[partition]!
  return isReassigning(state) ? targetReplicas(state) : queuedMoveOf(image, topic.id, partition)?.replicas
}

/** Replies with the number of moves that were applied. */
export function applyPlannedMoves(
  image: MetadataImage,
  { moves }: ApplyPlannedMoves,
  elector: Elector
): CommandResult<number> {
  const applied = moves.map((move) => plannedMoveRecords(image, elector, move)).filter((records) => records.length > 0)
  return accept(applied.length, applied.flat())
}

/** Returns the records of a move, which replaces the partition's pending move. There are none if it is skipped. */
export function plannedMoveRecords(
  image: MetadataImage,
  elector: Elector,
  { topicId, partition, from, replicas }: ConditionalMove
): readonly MetadataRecord[] {
  const topic = image.topics.get(topicId)
  const state = topic?.partitions[partition]
  if (topic === undefined || state === undefined) return []
  const pending = pendingTarget(image, topic, partition)
  if ((pending ?? state.replicas).join() !== from.join()) return []
  if (isReassigning(state)) {
    const started = startMove(image, elector, topic, partition, replicas)
    return started.ok ? started.value : []
  }
  const queued = enqueueMove({ ...image, moveQueue: new Map() }, elector, topic, partition, replicas)
  if (!queued.ok) return []
  return pending === undefined ? queued.value : [{ kind: 'cancelQueuedMove', topicId, partition }, ...queued.value]
}
