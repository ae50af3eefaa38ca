// Commands that delete topics, maintain them during their grace period, and purge them.

import { err, errFrom, fault, ok, type Result } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { timeText } from '../../src/lib/base/time-text.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import {
  deletedTopicsNamed,
  inDeletionOrder,
  lastLeaderEpoch,
  needsMarker,
  NEVER_EXPIRES_MS
} from '../../src/lib/metadata/deleted-topics.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import {
  displacedBrokers,
  retainRecord,
  topicByName,
  type DeletedTopic,
  type MetadataImage,
  type TopicImage
} from '../../src/lib/metadata/image.ts'
import type { MetadataRecord, MissedMarker } from '../../src/lib/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'
import { deletedTopicLossRecords } from './data-loss-commands.ts'
import { topicAclHasher } from './topic-acl-hash.ts'
import type { TopicResult } from './topic-commands.ts'

/** Beyond these totals, the topics that were deleted first are purged early. */
export const DELETED_TOPICS_MAX = 5_000
const DELETED_PARTITIONS_MAX = 20_000
const LISTED_IDS_MAX = 5

export interface GracePeriod {
  readonly nowMs: number
  /** delete.topic.grace.ms */
  readonly graceMs: number
}

export interface DeleteTopics {
  readonly kind: 'deleteTopics'
  readonly names: readonly string[]
  /** Without it, the topics are purged at once. */
  readonly grace?: GracePeriod | undefined
}

export function deleteTopics(
  image: MetadataImage,
  { grace, names }: DeleteTopics
): CommandResult<readonly TopicResult[]> {
  const topics = new Map<string, TopicImage>()
  const reply = names.map((name): TopicResult => {
    const topic = topicByName(image, name)
    if (topic === undefined) return { name, fault: fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`) }
    if (coordinatorTopic(image, name) !== undefined) {
      return { name, fault: fault('INVALID_TOPIC_EXCEPTION', `topic ${name} is internal and cannot be deleted`) }
    }
    topics.set(topic.id, topic)
    return { name, fault: undefined }
  })
  if (topics.size === 0) return accept(reply, [])
  const records =
    grace === undefined || grace.graceMs === 0 || !supports(image, 'undelete')
      ? Array.from(topics.keys(), (topicId): MetadataRecord => ({ kind: 'removeTopic', topicId }))
      : retentionRecords(image, [...topics.values()], grace)
  return accept(reply, [...records, ...deletedTopicLossRecords(image, new Set(topics.keys()))])
}

function retentionRecords(
  image: MetadataImage,
  topics: readonly TopicImage[],
  { graceMs, nowMs }: GracePeriod
): MetadataRecord[] {
  const aclHashOf = topicAclHasher(image)
  const deletedMs = Math.floor(nowMs)
  const { nextProducerId, offset } = image
  const deletion = { deletedOffset: offset + 1, deletedMs, expiresMs: deletedMs + graceMs, nextProducerId }
  const earlier = inDeletionOrder(image).filter(({ expiresMs }) => expiresMs !== NEVER_EXPIRES_MS)
  let partitions = 0
  return [...topics, ...earlier.toReversed().map(({ topic }) => topic)].flatMap((topic, index): MetadataRecord[] => {
    const topicId = topic.id
    partitions += topic.partitions.length
    const fits = index < DELETED_TOPICS_MAX && partitions <= DELETED_PARTITIONS_MAX
    if (index >= topics.length) return fits ? [] : [{ kind: 'purgeTopic', topicId }]
    if (!fits) return [{ kind: 'removeTopic', topicId }]
    return [{ kind: 'retainTopic', topicId, ...deletion, aclHash: aclHashOf(topic.name), discardedBy: [] }]
  })
}

export interface DeletedTopicSelection {
  readonly name: string
  /** May be empty if only one deleted topic has the name. */
  readonly topicId: string
}

/** Never guesses among several topics, because the most recent one may be a successor that a client auto-created. */
export function selectDeletedTopic(
  image: MetadataImage,
  { name, topicId }: DeletedTopicSelection
): Result<DeletedTopic> {
  const tooOld = checkFeatureLevel(image, FEATURE_LEVELS.undelete, 'keeping deleted topics')
  if (tooOld !== undefined) return errFrom(tooOld)
  const found = deletedTopicsNamed(image, name).filter(({ topic }) => topicId === '' || topic.id === topicId)
  if (found.length === 1) return ok(found[0]!)
  if (found.length === 0) {
    return err(
      'RESOURCE_NOT_FOUND',
      `there is no deleted topic ${name.slice(0, 249)}${topicId === '' ? '' : ` with id ${topicId.slice(0, 40)}`}`,
      'run `weir topic list --deleted`; a topic is purged after delete.topic.grace.ms'
    )
  }
  const ids = found
    .slice(0, LISTED_IDS_MAX)
    .map(({ deletedMs, topic }) => `${topic.id} (deleted ${timeText(deletedMs)})`)
  return err(
    'INVALID_REQUEST',
    `${found.length} deleted topics have the name ${name}: ${ids.join(', ')}${found.length > ids.length ? ', ...' : ''}`,
    'select one by its topic id (--id)'
  )
}

export function purgeDeletedTopic(
  image: MetadataImage,
  command: DeletedTopicSelection & { readonly kind: 'purgeDeletedTopic' }
): CommandResult<null> {
  const selected = selectDeletedTopic(image, command)
  return selected.ok ? accept(null, [{ kind: 'purgeTopic', topicId: selected.value.topic.id }]) : selected
}

export function purgeExpiredTopics(
  image: MetadataImage,
  { nowMs }: { readonly kind: 'purgeExpiredTopics'; readonly nowMs: number }
): CommandResult<undefined> {
  const expired = inDeletionOrder(image).filter(({ expiresMs }) => expiresMs <= nowMs)
  return accept(
    undefined,
    expired.map(({ topic }) => ({ kind: 'purgeTopic', topicId: topic.id }))
  )
}

export interface DiscardDeletedTopics {
  readonly kind: 'discardDeletedTopics'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly topics: readonly { readonly topicId: string; readonly deletedOffset: number }[]
}

/** Records that a broker no longer has the files of deleted topics. */
export function discardDeletedTopics(
  image: MetadataImage,
  { brokerEpoch, brokerId, topics }: DiscardDeletedTopics
): CommandResult<undefined> {
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const current = topics.flatMap(({ deletedOffset, topicId }) => {
    const deleted = image.deletedTopics.get(topicId)
    if (deleted?.deletedOffset !== deletedOffset) return []
    // The report is not about a directory that is away, which would otherwise erase its files when it returns.
    return deleted.topic.partitions.some((state) => displacedBrokers(state).includes(brokerId)) ? [] : [deleted]
  })
  return accept(undefined, discardRecords(current, [brokerId]))
}

export function discardRecords(topics: Iterable<DeletedTopic>, brokerIds: readonly number[]): MetadataRecord[] {
  return [...topics].flatMap((deleted) => {
    const { discardedBy, topic } = deleted
    const added = brokerIds.filter(
      (id) => !discardedBy.includes(id) && topic.partitions.some(({ replicas }) => replicas.includes(id))
    )
    return added.length === 0 ? [] : [retainRecord({ ...deleted, discardedBy: [...discardedBy, ...added] })]
  })
}

export interface StoreMissedMarker {
  readonly kind: 'storeMissedMarker'
  readonly topicId: string
  readonly marker: MissedMarker
}

/** Fails if the topic was undeleted after the sender's metadata, because the marker must then go to its leaders. */
export function storeMissedMarker(
  image: MetadataImage,
  { marker, topicId }: StoreMissedMarker
): CommandResult<undefined> {
  const deleted = image.deletedTopics.get(topicId)
  if (deleted === undefined || lastLeaderEpoch(deleted.topic) !== marker.leaderEpoch) {
    return err('UNKNOWN_TOPIC_ID', `topic id ${topicId.slice(0, 40)} has been undeleted or purged`, 'retry')
  }
  const { joinedEpochs = [], ...outcome } = marker
  const stored = joinedEpochs.length > 0 && supports(image, 'lineage') ? marker : outcome
  return accept(undefined, needsMarker(deleted, marker) ? [{ kind: 'missedMarker', topicId, ...stored }] : [])
}
