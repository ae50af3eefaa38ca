// What the two kinds of redrive step share: that over the index of dead jobs, and that over the dead-letter topic.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { ErrorCode, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { RedriveQueueResponse, RedriveRange, RequeueResult } from '../../../../src/lib/rpc/messages.ts'
import { okStatus } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import type { SharePartitionState } from '../../../group/share/share-requests.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'

export interface RedriveDependencies {
  readonly access: Access
  readonly brokerCalls: BrokerCalls
  readonly groups: GroupCoordinator
  readonly random: Random
  image(): MetadataImage
  settingsOf(groupId: string, isWorkerQueue?: boolean): ShareGroupSettings
}

export interface QueueStates {
  readonly groupId: string
  readonly partitions: readonly SharePartitionState[]
}

export interface Step {
  readonly ranges: readonly RedriveRange[]
  readonly limit: number
  /** Undefined if the client has an earlier release. */
  readonly redriveId: number | undefined
  /** True if a range whose outcome is unknown must stay in front, because the others could exceed the caller's limit. */
  readonly waitsIfInDoubt: boolean
  /** False if it is certain that no earlier attempt has sent back jobs that the caller has not counted. */
  readonly mayBeRepeated: boolean
}

export type StepResult = Omit<RedriveQueueResponse, 'deadLetterTopic' | 'cursor'> & {
  /** The work that is left. */
  readonly ranges: readonly RedriveRange[]
  /** True if more jobs may have been sent back than were counted. */
  readonly isInDoubt: boolean
}

export const NO_PROGRESS = { redriven: 0, skipped: [], expiredOffsets: 0, status: okStatus, isInDoubt: false }

/**
 * True if jobs may have been sent back that `result` does not count. A call to a partition without a leader is never sent,
 * but it can be the repetition of one that took effect.
 */
export function isInDoubt(result: RequeueResult | Fault, mayBeRepeated: boolean): boolean {
  if ('status' in result) return result.isInDoubt === true
  return mayBeRepeated || result.code !== ErrorCode.LEADER_NOT_AVAILABLE
}
