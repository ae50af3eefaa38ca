// The commands that restore one topic into a running cluster, and that record what any restore loses of a topic. Every
// command can be repeated.

import { err, errFrom, fault, valueOf, type Fault } from '../../src/base/error-code.ts'
import { currentBackup, upkeepOf } from '../../src/metadata/backup.ts'
import { checkFeatureLevel } from '../../src/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'
import {
  epochCeiling,
  isRestoring,
  TOPIC_RESTORE_LEVEL,
  type RestoreGap,
  type TopicSource
} from '../../src/metadata/restore.ts'
import { createAcls } from './acl-commands.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'
import { lossRecords, PARTITION_LOSSES_MAX } from './data-loss-commands.ts'
import { checkImport, type ImportRestored, type RestoreCommand } from './restore-commands.ts'
import { createTopics } from './topic-commands.ts'

/** For each one, the brokers hold a restore point in memory. */
const RUNNING_MAX = 8

export interface RestoreTopic extends RestoreCommand, Pick<ImportRestored, 'placement' | 'records'> {
  readonly kind: 'restoreTopic'
  readonly topic: ImportRestored['topics'][number]
  readonly source: Omit<TopicSource, 'isDone'>
  readonly validateOnly: boolean
}

export function restoreTopic(image: MetadataImage, command: RestoreTopic): CommandResult<undefined> {
  const { brokerEpoch, brokerId, placement, records, source, topic, validateOnly } = command
  const { endOffsets, name, startOffsets, topicId } = topic
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const known = image.topics.get(topicId)?.source
  if (known !== undefined) {
    const isChanged = source.acceptsLoss && !known.acceptsLoss && !validateOnly
    return accept(undefined, isChanged ? [{ kind: 'topicSource', topicId, ...known, acceptsLoss: true }] : [])
  }
  const replicationFactor = Math.min(topic.replicationFactor, image.brokers.size)
  const topics = [{ name, topicId, partitions: endOffsets.length, replicationFactor, configs: [], assignment: [] }]
  const created = valueOf(createTopics(image, { kind: 'createTopics', ...placement, validateOnly: false, topics }))
  const acls = records.filter((record) => record.kind === 'acl')
  const error =
    checkSource(image, source) ??
    checkImport(image, { records, topics: [topic] }) ??
    created.reply[0]!.fault ??
    valueOf(createAcls(image, { kind: 'createAcls', acls })).reply.find(Boolean)
  if (error) return errFrom(error)
  if (validateOnly) return accept(undefined, [])
  // The restored batches keep their epochs.
  const leaderEpoch = epochCeiling(image) + 1
  return accept(undefined, [
    ...created.records.map((record) => (record.kind === 'partition' ? { ...record, leaderEpoch } : record)),
    { kind: 'topicRestore', topicId, leaderEpoch, startOffsets, endOffsets },
    { kind: 'topicSource', topicId, ...source, isDone: false },
    ...records
  ])
}

function checkSource(image: MetadataImage, { archiveId, pointSequence }: RestoreTopic['source']): Fault | undefined {
  if (isRestoring(image)) return fault('INVALID_REQUEST', 'the cluster is being restored', 'wait until that is done')
  const backup = currentBackup(image)
  const oldest = Math.max(backup?.floor?.sequence ?? 0, upkeepOf(backup).nextFloorSequence)
  if (backup?.archiveId === archiveId && pointSequence < oldest)
    return fault('RESOURCE_NOT_FOUND', `restore point ${pointSequence} has expired`, 'choose a later time')
  if ([...image.topics.values()].filter(({ source }) => source?.isDone === false).length >= RUNNING_MAX)
    return fault('POLICY_VIOLATION', `${RUNNING_MAX} topics are already being restored`, 'wait for one, or delete it')
  return checkFeatureLevel(image, TOPIC_RESTORE_LEVEL, 'restoring a topic')
}

export function finishTopicRestore(
  image: MetadataImage,
  { brokerEpoch, brokerId, topicId }: RestoreCommand & { readonly kind: 'finishTopicRestore'; readonly topicId: string }
): CommandResult<undefined> {
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const source = image.topics.get(topicId)?.source
  return accept(undefined, source?.isDone === false ? [{ kind: 'topicSource', topicId, ...source, isDone: true }] : [])
}

/** See `RestoreLossChange`. */
export interface RecordRestoreLoss extends RestoreCommand, RestoreGap {
  readonly kind: 'recordRestoreLoss'
  readonly topicId: string
  readonly leaderEpoch: number
  readonly firstLostOffset: number
}

export function recordRestoreLoss(image: MetadataImage, command: RecordRestoreLoss): CommandResult<undefined> {
  const { brokerEpoch, brokerId, firstLostOffset, fromOffset, partition, toOffset, topicId } = command
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const topic = image.topics.get(topicId)
  const state = topic?.partitions[partition]
  // The next leader may already have written the real batches.
  if (topic?.restored === undefined || state?.leader !== brokerId || state.leaderEpoch !== command.leaderEpoch)
    return err('FENCED_LEADER_EPOCH', `broker ${brokerId} no longer restores the partition`)
  const gaps = topic.gaps?.filter((gap) => gap.partition === partition) ?? []
  if (gaps.some((gap) => gap.fromOffset <= fromOffset && gap.toOffset >= toOffset)) return accept(undefined, [])
  // Losses of one epoch are merged, so each gap gets a number of its own. These precede the topic's first epoch, and
  // therefore permit no replica to truncate its log.
  const leaderEpoch = Math.min(gaps.length, PARTITION_LOSSES_MAX - 1)
  const loss = { topicId, partition, leaderEpoch, fromOffset: firstLostOffset, toOffset, brokerId }
  const records: MetadataRecord[] = lossRecords(image, { ...loss, cause: 'disk-fault' })
  if (toOffset > fromOffset && image.featureLevel >= TOPIC_RESTORE_LEVEL)
    records.push({ kind: 'restoreGap', topicId, partition, fromOffset, toOffset })
  return accept(undefined, records)
}
