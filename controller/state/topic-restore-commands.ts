// The commands that restore one topic into a running cluster, and that record what any restore loses of a topic. Every
// command can be repeated.

import { errFrom, fault, valueOf, type Fault } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { BACKUP_DAMAGE } from '../../src/lib/base/loss-text.ts'
import { currentBackup, upkeepOf } from '../../src/lib/metadata/backup.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { NO_TIER, tierHeadOf } from '../../src/lib/metadata/remote.ts'
import { epochCeiling, isRestoring, type RestoreGap, type TopicSource } from '../../src/lib/metadata/restore.ts'
import { createAcls } from './acl-commands.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'
import { lossRecords, PARTITION_LOSSES_MAX } from './data-loss-commands.ts'
import { activeIn } from './election.ts'
import { renewLeaderEpoch } from './leaders/elector.ts'
import { checkImport, type ImportRestored, type RestoreCommand } from './restore-commands.ts'
import { createTopics } from './topic-commands.ts'

/** For each one, the brokers hold a restore point in memory. */
const RUNNING_MAX = 8

export interface RestoreTopic extends RestoreCommand, Pick<ImportRestored, 'placement' | 'records'> {
  readonly kind: 'restoreTopic'
  readonly topic: ImportRestored['topics'][number]
  readonly source: Omit<TopicSource, 'isDone'>
  readonly validateOnly: boolean
  /** The replicas of each partition. They are used if all of those brokers can take them. */
  readonly preferredReplicas?: readonly (readonly number[])[] | undefined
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
  const isActive = activeIn(image)
  const hasRoom = (id: number) => isActive(id) && placement.limits?.full.includes(id) !== true
  const preferred = endOffsets.map((_, partition) => command.preferredReplicas?.[partition] ?? [])
  const assignment = preferred.every((ids) => ids.length === replicationFactor && ids.every(hasRoom)) ? preferred : []
  const topics = [{ name, topicId, partitions: endOffsets.length, replicationFactor, configs: [], assignment }]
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
  return checkFeatureLevel(image, FEATURE_LEVELS.topicRestore, 'restoring a topic')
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

interface RestorerCommand extends RestoreCommand {
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
}

/** Rejects a former leader, because the next one may already have written the real batches. */
function checkRestorer(image: MetadataImage, command: RestorerCommand): Fault | undefined {
  const { brokerEpoch, brokerId, leaderEpoch, partition, topicId } = command
  const topic = image.topics.get(topicId)
  const state = topic?.partitions[partition]
  if (topic?.restored === undefined || state?.leader !== brokerId || state.leaderEpoch !== leaderEpoch)
    return fault('FENCED_LEADER_EPOCH', `broker ${brokerId} no longer restores the partition`)
  return checkBrokerEpoch(image, brokerId, brokerEpoch)
}

/** Removes the head that a restore has borrowed, so that the leader downloads what is left of that tier. */
export function dropBorrowedTier(
  image: MetadataImage,
  command: RestorerCommand & { readonly kind: 'dropBorrowedTier' }
): CommandResult<undefined> {
  const { partition, topicId } = command
  const stale = checkRestorer(image, command)
  if (stale !== undefined) return errFrom(stale)
  const { root, sequence } = tierHeadOf(image, topicId, partition)
  // A head of this cluster may have records that the restore point lacks.
  const isBorrowed = root !== undefined && image.remote.archives.get(root.key.split('/')[0]!)?.state === 'foreign'
  if (!isBorrowed || !isRestoring(image) || image.restore?.options?.acceptsLoss !== true) return accept(undefined, [])
  return accept(undefined, [{ kind: 'tierHead', topicId, partition, head: { ...NO_TIER, sequence: sequence + 1 } }])
}

/** See `RestoreLossChange`. */
export interface RecordRestoreLoss extends RestorerCommand, RestoreGap {
  readonly kind: 'recordRestoreLoss'
  readonly firstLostOffset: number
}

export function recordRestoreLoss(image: MetadataImage, command: RecordRestoreLoss): CommandResult<undefined> {
  const { brokerId, firstLostOffset, fromOffset, partition, toOffset, topicId } = command
  const stale = checkRestorer(image, command)
  if (stale !== undefined) return errFrom(stale)
  const topic = image.topics.get(topicId)!
  const gaps = topic.gaps?.filter((gap) => gap.partition === partition) ?? []
  if (gaps.some((gap) => gap.fromOffset <= fromOffset && gap.toOffset >= toOffset)) return accept(undefined, [])
  // Losses of one epoch are merged, so each gap gets a number of its own. These precede the topic's first epoch, and
  // therefore permit no replica to truncate its log.
  const leaderEpoch = Math.min(gaps.length, PARTITION_LOSSES_MAX - 1)
  const loss = { topicId, partition, leaderEpoch, fromOffset: firstLostOffset, toOffset, brokerId }
  const records: MetadataRecord[] = lossRecords(image, { ...loss, cause: 'disk-fault', detail: BACKUP_DAMAGE })
  if (toOffset > fromOffset && supports(image, 'topicRestore')) {
    records.push({ kind: 'restoreGap', topicId, partition, fromOffset, toOffset })
    // An earlier leader may have the real batches. It removes them when it takes its role in the new epoch.
    if (command.leaderEpoch > topic.restored!.leaderEpoch) records.push(renewLeaderEpoch(topic, partition))
  }
  return accept(undefined, records)
}
