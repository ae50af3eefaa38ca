// What the two kinds of redrive step share: that over the index of dead jobs, and that over the dead-letter topic.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import type { Fault } from '../../../../src/lib/base/error-code.ts'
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
}

export type StepResult = Omit<RedriveQueueResponse, 'deadLetterTopic' | 'cursor'> & {
  /** The work that is left. */
  readonly ranges: readonly RedriveRange[]
}

export const NO_PROGRESS = { redriven: 0, skipped: [], expiredOffsets: 0, status: okStatus }

/** True unless the leader has answered. Even a call that was never sent can be the repetition of one that took effect. */
export function isInDoubt(result: RequeueResult | Fault): boolean {
  return !('status' in result) || result.isInDoubt === true
}
