// The commands with which brokers record which topics may have jobs.

import { errFrom } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'

export interface MarkJobTopic {
  readonly kind: 'markJobTopic'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly topicId: string
}

export function markJobTopic(
  image: MetadataImage,
  { brokerEpoch, brokerId, topicId }: MarkJobTopic
): CommandResult<undefined> {
  const error =
    checkBrokerEpoch(image, brokerId, brokerEpoch) ??
    checkFeatureLevel(image, FEATURE_LEVELS.jobTopics, 'a delayed job')
  if (error !== undefined) return errFrom(error)
  const topic = image.topics.get(topicId)
  return accept(undefined, topic === undefined || topic.hasJobs ? [] : [{ kind: 'jobTopic', topicId }])
}

export interface ConfirmJobMarks {
  readonly kind: 'confirmJobMarks'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly partitions: readonly number[]
}

/** Resets the checked epochs of partitions of `__consumer_offsets` whose queues have all their topics marked. */
export function confirmJobMarks(
  image: MetadataImage,
  { brokerEpoch, brokerId, partitions }: ConfirmJobMarks
): CommandResult<undefined> {
  const error =
    checkBrokerEpoch(image, brokerId, brokerEpoch) ??
    checkFeatureLevel(image, FEATURE_LEVELS.queueHolds, 'confirming job marks')
  if (error !== undefined) return errFrom(error)
  const { firstCheckedEpochs = [], id: topicId = '' } = coordinatorTopic(image, OFFSETS_TOPIC) ?? {}
  const confirmed = new Set(partitions.filter((partition) => firstCheckedEpochs[partition] !== undefined))
  const epochs = firstCheckedEpochs.map((epoch, partition) => (confirmed.has(partition) ? 0 : epoch))
  const isChanged = epochs.some((epoch, partition) => epoch !== firstCheckedEpochs[partition])
  return accept(undefined, isChanged ? [{ kind: 'checkedEpochs', topicId, epochs }] : [])
}
