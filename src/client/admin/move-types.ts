// The SDK's types for partition reassignments and their progress.

import type { TopicPartition } from '../../lib/base/topic-partition.ts'

/** A partition reassignment that is in progress or queued. */
export interface PartitionMove extends TopicPartition {
  /** The union of the original replicas and the target replicas. */
  readonly replicas: readonly number[]
  /** The replicas that the reassignment is adding. */
  readonly adding: readonly number[]
  /** The replicas that will be removed when the reassignment completes. */
  readonly removing: readonly number[]
  /** The in-sync replicas. The reassignment completes when they include all target replicas. */
  readonly isr: readonly number[]
  /** True if the move has not started yet. The replica lists then describe the partition after the start. */
  readonly queued?: boolean | undefined
  /** Undefined until the leader reports it, which takes up to a second, or longer for a move far back in the queue. */
  readonly progress?: MoveProgress | undefined
  /** Set while the move cannot complete. It resumes by itself once the cause is removed. */
  readonly stall?: MoveStall | undefined
}

/** The progress of a move, summed over its new replicas. Sizes are estimates, and rates are 5-second averages. */
export interface MoveProgress {
  readonly totalBytes: number
  readonly remainingBytes: number
  /** The rate at which data is copied. */
  readonly bytesPerSecond: number
  /** The rate at which producers add to `remainingBytes`. */
  readonly inflowBytesPerSecond: number
  /** The estimated time until the move completes. Undefined unless every new replica is catching up. */
  readonly etaMs?: number | undefined
}

export interface MoveStall {
  /** One of `no-leader`, `target-unavailable`, `target-disk-full` and `rate-below-inflow`. More may be added. */
  readonly reason: string
  /** Describes the cause and the remedy. The wording may change between releases. */
  readonly message: string
}

/** The number of moves that are stalled for one reason. `message` describes one of them. */
export interface StalledMoves extends MoveStall {
  readonly moves: number
}
