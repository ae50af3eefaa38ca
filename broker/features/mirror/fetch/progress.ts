// What the partition leaders on one broker know about the progress of a mirror.

/**
 * - `connecting`: the copy has not yet been matched with the current leader of the source partition, or is
 *   being checked for missed tombstones.
 * - `copying`: the copy matches the source, and new records are fetched.
 * - `retrying`: a failure that may pass prevents copying.
 * - `paused`, `stopped`: the mirror is paused, or the topic is stopped.
 */
export type CopyState = 'connecting' | 'copying' | 'retrying' | 'paused' | 'stopped'

/** The offsets from `offset` up to `endOffset`, which the source has skipped. */
export interface Hole {
  readonly offset: number
  readonly endOffset: number
}

export interface PartitionProgress {
  /** The id of the topic in this cluster. */
  readonly topicId: string
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  /** Equal end offsets prove that the copy is complete only in the state `copying`. */
  readonly state: CopyState
  /** Explains the states `retrying` and `stopped`, and a check. Otherwise it is empty. */
  readonly reason: string
  readonly logStartOffset: number
  /** The first offset that a local queue keeps, even if the source has deleted it. */
  readonly heldOffset?: number
  /** Set if the copy has a hole although the topic is not compacted. */
  readonly hole?: Hole
  readonly logEndOffset: number
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly sizeBytes: number
  /** The source's high watermark in the latest fetch response, or -1 if there has been none. */
  readonly sourceEndOffset: number
  /** The time since the copy last had all of the source's records, or since this leader began to copy. */
  readonly lagMs: number
  /** Recent averages. */
  readonly bytesPerSecond: number
  readonly offsetsPerSecond: number
}

export interface CopyProgress {
  /** Lists the unpromoted partitions of the mirror that this broker leads. */
  progress(mirror: string): readonly PartitionProgress[]
}
