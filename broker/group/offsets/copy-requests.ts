// The requests with which a mirror's manager stores and compares offsets. replica.proto describes the fields.

import type { ShareStateUpdate } from '../share/share-requests.ts'

export interface CopyRound {
  readonly mirror: string
  readonly managerEpoch: number
  readonly metadataOffset: number
  readonly startedMs: number
}

export interface CopiedTopic {
  readonly topicId: string
  readonly offsets: readonly { readonly partition: number; readonly offset: number; readonly metadata: string }[]
}

export interface CopiedGroup {
  readonly group: string
  readonly isQueue: boolean
  /** True if the queue is known to have no workers at the source. */
  readonly isKafkaGroup?: boolean | null | undefined
  readonly keepsStates?: boolean | null | undefined
  readonly coordinatorEpoch: number
  readonly topics: readonly CopiedTopic[]
}

export interface CopiedStates extends Pick<CopiedGroup, 'group' | 'coordinatorEpoch'> {
  readonly partitions: readonly ShareStateUpdate[]
}

export interface CopyOutcome {
  readonly movedTopicIds: readonly string[]
  readonly isInUse: boolean
}

export interface MirroredUse {
  readonly group: string
  readonly topicId: string
  readonly hasMoved: boolean
  readonly offsets: { readonly partition: number; readonly offset: number; readonly lastCopiedOffset?: number }[]
}
