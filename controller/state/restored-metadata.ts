// Updates the metadata of a backup with what the brokers' data directories show about the changes made after it.
//
// A data directory identifies each replica by topic name, topic id and partition. That is enough to rebuild the topics
// and their replica assignments, but not their settings, nor users, ACLs and quotas.

import { err, ok, type Err, type Result } from '../../src/lib/base/error-code.ts'
import { retainValuesOf } from '../../src/lib/config/deletion-settings.ts'
import { BROKER_KEYS } from '../../src/lib/config/keys.ts'
import { COORDINATOR_POLICY, deadJobsTopicName, internalFlag } from '../../src/lib/metadata/coordinator-topic.ts'
import { brokerFileDifference } from '../../src/lib/metadata/config-difference.ts'
import { MetadataDelta } from '../../src/lib/metadata/delta.ts'
import { NEWEST_FEATURE_LEVEL } from '../../src/lib/metadata/feature-level.ts'
import {
  topicByName,
  withDeletedAsLive,
  type MetadataImage,
  type PartitionImage,
  type TopicImage
} from '../../src/lib/metadata/image.ts'
import type { MetadataRecord, PartitionRecord } from '../../src/lib/metadata/records.ts'
import { INTERNAL_TOPICS, isReservedName, RESERVED_DEAD_JOBS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { dropIneffectiveSettings } from './broker-settings.ts'
import { PARTITIONS_MAX } from '../../src/lib/metadata/item-limit.ts'
import { discardRecords } from './deleted-topic-commands.ts'

export interface StoredReplica {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** The last leader epoch in the replica's log, or -1 if there is none. */
  readonly lastEpoch: number
  /** Set if a mirror created the topic: the first leader epoch of local writes, or -1 before the promotion. */
  readonly promotedEpoch?: number
  /** True if the broker keeps the replica only for an undelete. */
  readonly isDeleted?: boolean
}

/** The replicas in one broker's data directory, as listed by `weir log inventory`. */
export interface BrokerInventory {
  readonly clusterId: string
  readonly brokerId: number
  readonly directoryId: string
  readonly replicas: readonly StoredReplica[]
}

export interface BrokerSurvey {
  readonly inventories: readonly BrokerInventory[]
  /** The brokers of the backup that have no inventory, because they were removed or have lost their data. */
  readonly lostBrokers: readonly number[]
}

/** A difference between the backup and the restored metadata. */
export interface TopicDifference {
  readonly topic: string
  readonly change: 'created' | 're-created' | 'deleted' | 'partitions added' | 'replicas moved' | 'no replica left'
  /** The affected partitions, unless the change applies to the whole topic. */
  readonly partitions?: readonly number[]
}

export interface RestoredMetadata {
  readonly image: MetadataImage
  readonly differences: readonly TopicDifference[]
}

/** The settings of a topic that the backup does not have. They keep every record, whatever the cluster's defaults. */
const KEEP_EVERYTHING = [
  { key: 'cleanup.policy', value: 'delete' },
  { key: 'retention.ms', value: '-1' },
  { key: 'retention.bytes', value: '-1' }
]
const INTERNAL_SETTINGS = [
  COORDINATOR_POLICY,
  { key: 'compression.type', value: 'producer' },
  { key: 'segment.bytes', value: String(BROKER_KEYS['offsets.topic.segment.bytes'].default) }
]

/** The replicas that were found for one topic id. */
interface FoundTopic {
  readonly id: string
  lastEpoch: number
  /** Both are true if a broker has missed a deletion or an undelete. */
  isInUse?: true
  isDeleted?: true
  /** The brokers that have a directory for each partition. */
  readonly holders: Map<number, number[]>
}

/** Returns the metadata to pass to `recoveredImage`. Without a survey, the topics are those of the backup. */
export function restoredMetadata(backup: MetadataImage, survey: BrokerSurvey | undefined): Result<RestoredMetadata> {
  const invalid = survey && (checkBrokers(backup, survey) ?? checkReplicas(backup, survey.inventories))
  if (invalid !== undefined) return invalid
  const delta = new MetadataDelta(backup)
  const differences: TopicDifference[] = []
  // The level may have been finalized after the backup, and it must never decrease.
  for (const record of dropIneffectiveSettings(backup, NEWEST_FEATURE_LEVEL)) delta.replay(record)
  delta.replay({ kind: 'featureLevel', level: NEWEST_FEATURE_LEVEL })
  if (survey !== undefined) for (const record of surveyRecords(backup, survey, differences)) delta.replay(record)
  const image = delta.apply(backup.offset)
  // Any replica may have caught up since the backup. With a full ISR, even a partition that needed an unclean election
  // at that time gets the replica with the most recent log as its leader, so that no replica truncates records.
  const topics = [...image.topics].map(([id, topic]): [string, TopicImage] => [
    id,
    { ...topic, partitions: topic.partitions.map((state) => ({ ...state, isr: state.replicas })) }
  ])
  return ok({ image: { ...image, topics: new Map(topics), moveQueue: new Map() }, differences })
}

function checkBrokers(backup: MetadataImage, { inventories, lostBrokers }: BrokerSurvey): Err | undefined {
  const listed = new Set<number>()
  for (const id of [...inventories.map(({ brokerId }) => brokerId), ...lostBrokers]) {
    if (listed.has(id)) {
      return err('INVALID_REQUEST', `broker ${id} is listed twice`, 'give each broker one inventory or --lost-broker')
    }
    listed.add(id)
  }
  const foreign = inventories.find(({ clusterId }) => clusterId !== backup.clusterId)
  if (foreign !== undefined) {
    return err(
      'INCONSISTENT_CLUSTER_ID',
      `the inventory of broker ${foreign.brokerId} belongs to cluster ${foreign.clusterId}, expected ${backup.clusterId}`
    )
  }
  const missing = [...backup.brokers.keys()].filter((id) => !listed.has(id))
  if (missing.length === 0) return undefined
  return err(
    'INVALID_REQUEST',
    `these brokers of the backup have no inventory: ${missing.join(', ')}`,
    'run `weir log inventory` on each, or name a broker that was removed or has lost its data with --lost-broker'
  )
}

function checkReplicas(backup: MetadataImage, inventories: readonly BrokerInventory[]): Err | undefined {
  const names = new Map([...withDeletedAsLive(backup).topics.values()].map(({ id, name }) => [id, name]))
  for (const { brokerId, replicas } of inventories) {
    for (const { partition, topic, topicId } of replicas) {
      const name = names.get(topicId) ?? topic
      names.set(topicId, name)
      const problem =
        name !== topic
          ? `it has the topic id of ${name}`
          : partition >= PARTITIONS_MAX
            ? `a topic has at most ${PARTITIONS_MAX} partitions`
            : undefined
      if (problem === undefined) continue
      return err(
        'INVALID_REQUEST',
        `the directory ${topic}-${partition} of broker ${brokerId} is invalid: ${problem}`,
        'move it out of the data directory, and run `weir log inventory` again'
      )
    }
  }
  // As in a broker's registration, only a random id proves a shared history. Two clusters can have the same cluster.id.
  const isRelated = ({ brokerId, directoryId, replicas }: BrokerInventory) =>
    backup.brokers.get(brokerId)?.directoryId === directoryId ||
    replicas.some(({ topicId }) => backup.topics.has(topicId))
  if (backup.brokers.size === 0 || inventories.some(isRelated)) return undefined
  return err(
    'INCONSISTENT_CLUSTER_ID',
    'the backup has no data directory and no topic in common with the inventories',
    `use a backup of this cluster, not of another one with cluster.id ${backup.clusterId}`
  )
}

/** Yields the records that make `backup` match the survey, and appends what they change to `differences`. */
function* surveyRecords(
  backup: MetadataImage,
  { inventories, lostBrokers }: BrokerSurvey,
  differences: TopicDifference[]
): Generator<MetadataRecord> {
  const found = findTopics(inventories)
  const surviving = inventories.map(({ brokerId }) => brokerId)
  yield* discardRecords(backup.deletedTopics.values(), lostBrokers)
  for (const name of [...new Set([...backup.topicIdByName.keys(), ...found.keys()])].sort()) {
    const old = topicByName(backup, name)
    const candidates = [...(found.get(name)?.values() ?? [])]
    const current = currentTopic(
      old,
      candidates.filter(({ isInUse }) => isInUse)
    )
    const deleted = candidates.filter((one) => one.isDeleted && one !== current && !backup.deletedTopics.has(one.id))
    for (const one of deleted) yield* deletionRecords(backup, name, one, surviving)
    if (old === undefined && current === undefined) continue
    const isLive = old !== undefined && !deleted.some(({ id }) => id === old.id)
    const isKept = isLive && (current === undefined ? mayBeLost(old, surviving) : current.id === old.id)
    if (isKept) {
      const holders = current?.holders ?? new Map<number, number[]>()
      differences.push(...partitionDifferences(old, holders))
      yield* partitionRecords(old.id, old.partitions, holders, surviving)
      continue
    }
    differences.push({
      topic: name,
      change: old === undefined ? 'created' : current === undefined ? 'deleted' : 're-created'
    })
    if (isLive) yield { kind: 'removeTopic', topicId: old.id }
    if (current === undefined) continue
    const undeleted = backup.deletedTopics.get(current.id)?.topic
    if (undeleted !== undefined) {
      yield { kind: 'undeleteTopic', topicId: current.id }
      differences.push(...partitionDifferences(undeleted, current.holders))
      yield* partitionRecords(current.id, undeleted.partitions, current.holders, surviving)
      continue
    }
    yield { kind: 'topic', topicId: current.id, name }
    // A directory does not say who created its topic. Dead jobs must not become readable, so they are assumed.
    const hasDeadJobs = name === deadJobsTopicName(backup) && !found.has(RESERVED_DEAD_JOBS_TOPIC)
    if (isReservedName(name) || hasDeadJobs) yield* internalFlag(backup.featureLevel, current.id)
    differences.push(...emptyPartitions(name, [], current.holders))
    yield* partitionRecords(current.id, [], current.holders, surviving)
    for (const setting of INTERNAL_TOPICS.get(name)?.cleanupPolicy === 'compact'
      ? INTERNAL_SETTINGS
      : KEEP_EVERYTHING) {
      yield { kind: 'config', scope: 'topic', name: current.id, ...setting }
    }
  }
  yield* retainValuesOf(backup, lostBrokers)
  for (const { id, epoch } of backup.brokers.values()) {
    if (!lostBrokers.includes(id)) continue
    yield* brokerFileDifference(id, backup.configs.files.get(id), undefined)
    yield { kind: 'unregisterBroker', brokerId: id, brokerEpoch: epoch }
  }
}

/** Keeps a topic that was deleted after the backup, so that it can still be undeleted. */
function* deletionRecords(
  backup: MetadataImage,
  name: string,
  { holders, id: topicId }: FoundTopic,
  surviving: readonly number[]
): Generator<MetadataRecord> {
  const old = backup.topics.get(topicId)
  if (old === undefined) {
    yield { kind: 'topic', topicId, name }
    for (const setting of KEEP_EVERYTHING) yield { kind: 'config', scope: 'topic', name: topicId, ...setting }
  }
  // A partition without an ISR counts as lost.
  for (const record of partitionRecords(topicId, old?.partitions ?? [], holders, surviving)) {
    yield holders.has(record.partition) ? record : { ...record, isr: [] }
  }
  // The time and the ACLs are unknown, and `recoveredImage` sets the expiry and the producer id.
  const unknown = { deletedMs: 0, aclHash: '', expiresMs: 0, nextProducerId: 0 }
  yield { kind: 'retainTopic', topicId, deletedOffset: backup.offset, discardedBy: [], ...unknown }
}

/** Groups the stored replicas by topic name, and then by topic id. */
function findTopics(inventories: readonly BrokerInventory[]): ReadonlyMap<string, ReadonlyMap<string, FoundTopic>> {
  const byName = new Map<string, Map<string, FoundTopic>>()
  for (const { brokerId, replicas } of inventories.toSorted((a, b) => a.brokerId - b.brokerId)) {
    for (const { isDeleted, lastEpoch, partition, topic, topicId } of replicas) {
      const byId = byName.get(topic) ?? new Map<string, FoundTopic>()
      const found = byId.get(topicId) ?? { id: topicId, lastEpoch, holders: new Map<number, number[]>() }
      found[isDeleted === true ? 'isDeleted' : 'isInUse'] = true
      found.lastEpoch = Math.max(found.lastEpoch, lastEpoch)
      found.holders.set(partition, [...new Set([...(found.holders.get(partition) ?? []), brokerId])])
      byName.set(topic, byId.set(topicId, found))
    }
  }
  return byName
}

/**
 * Chooses among the topics that were found under one name. There are several if a broker was down while the topic was
 * re-created. A re-created topic starts at a leader epoch above all those of its predecessors, so the highest one wins.
 */
function currentTopic(old: TopicImage | undefined, candidates: readonly FoundTopic[]): FoundTopic | undefined {
  const oldEpoch = old?.partitions.reduce((highest, { leaderEpoch }) => Math.max(highest, leaderEpoch), -1) ?? -1
  const epochOf = ({ id, lastEpoch }: FoundTopic) => (id === old?.id ? Math.max(lastEpoch, oldEpoch) : lastEpoch)
  return candidates.toSorted((a, b) => epochOf(b) - epochOf(a))[0]
}

/** True if all replicas were on lost brokers, so that the absence of directories does not prove a deletion. */
function mayBeLost(topic: TopicImage, surviving: readonly number[]): boolean {
  return !topic.partitions.some(({ replicas }) => replicas.some((id) => surviving.includes(id)))
}

function partitionNumbers(old: readonly PartitionImage[], holders: FoundTopic['holders']): number[] {
  const length = [...holders.keys()].reduce((count, partition) => Math.max(count, partition + 1), old.length)
  return Array.from({ length }, (_, partition) => partition)
}

/** Assigns each partition to the brokers that have it. The epochs and the leader are set by `recoveredImage`. */
function partitionRecords(
  topicId: string,
  old: readonly PartitionImage[],
  holders: FoundTopic['holders'],
  surviving: readonly number[]
): PartitionRecord[] {
  const factor = (old[0]?.replicas ?? holders.values().next().value!).length
  return partitionNumbers(old, holders).map((partition) => {
    const found = holders.get(partition)
    const before = old[partition]?.replicas ?? []
    // Keep the backup's order of preference. Rotate the other replicas, to spread the preferred leaders.
    const added = rotated(found?.filter((id) => !before.includes(id)) ?? [], partition)
    const replicas =
      found === undefined
        ? rotated(surviving, partition).slice(0, factor)
        : [...before.filter((id) => found.includes(id)), ...added]
    const state = { replicas, isr: replicas, adding: [], removing: [], leader: -1, leaderRecovering: false }
    return { kind: 'partition', topicId, partition, leaderEpoch: 0, partitionEpoch: 0, ...state }
  })
}

function rotated(ids: readonly number[], by: number): number[] {
  return ids.map((_, index) => ids[(index + by) % ids.length]!)
}

function partitionDifferences({ name, partitions }: TopicImage, holders: FoundTopic['holders']): TopicDifference[] {
  const numbers = partitionNumbers(partitions, holders)
  const hasMoved = (partition: number) => {
    const before = partitions[partition]?.replicas
    const found = holders.get(partition)
    if (before === undefined || found === undefined) return false
    return before.length !== found.length || before.some((id) => !found.includes(id))
  }
  return [
    ...differenceIn(name, 'partitions added', numbers.slice(partitions.length)),
    ...differenceIn(name, 'replicas moved', numbers.filter(hasMoved)),
    ...emptyPartitions(name, partitions, holders)
  ]
}

function emptyPartitions(topic: string, old: readonly PartitionImage[], holders: FoundTopic['holders']) {
  const empty = partitionNumbers(old, holders).filter((partition) => !holders.has(partition))
  return differenceIn(topic, 'no replica left', empty)
}

function differenceIn(topic: string, change: TopicDifference['change'], partitions: readonly number[]) {
  return partitions.length === 0 ? [] : [{ topic, change, partitions }]
}
