// Brings back a deleted topic. Its partitions return without a leader, as after an outage of all their replicas, so the
// logs are compared before one of them leads. See recovery-elections.ts.

import { err, errFrom, fault, type Fault } from '../../src/lib/base/error-code.ts'
import { hostOfBroker } from '../../src/lib/metadata/broker-host.ts'
import {
  deletedTopicsNamed,
  lastLeaderEpoch,
  MISSED_MARKERS_MAX,
  NEVER_EXPIRES_MS
} from '../../src/lib/metadata/deleted-topics.ts'
import {
  isActive,
  type DeletedTopic,
  type MetadataImage,
  type PartitionImage,
  type TopicImage
} from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { awaitsLogEnds } from '../../src/lib/metadata/recovered-partition.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { accept, type CommandResult } from './command-result.ts'
import { selectDeletedTopic, type DeletedTopicSelection } from './deleted-topic-commands.ts'
import { completeReplicas } from './eligibility.ts'
import { topicAclHasher } from './topic-acl-hash.ts'
import { checkPlacedTopic, firstLeaderEpoch, type PlacementLimits } from './topic-commands.ts'

export interface UndeleteTopic extends DeletedTopicSelection, PlacementLimits {
  readonly kind: 'undeleteTopic'
  readonly force: boolean
  /** True if the caller could grant itself any access to the topic. */
  readonly mayAlterAcls?: boolean
}

export function undeleteTopic(
  image: MetadataImage,
  command: UndeleteTopic
): CommandResult<{ readonly topicId: string; readonly partitions: number }> {
  const selected = selectDeletedTopic(image, command)
  if (!selected.ok) return selected
  const deleted = selected.value
  const { id: topicId, name, partitions } = deleted.topic
  // ACLs are often removed with their topic, or granted to the next owner of the name.
  if (command.mayAlterAcls !== true && deleted.aclHash !== topicAclHasher(image)(name)) {
    return err(
      'CLUSTER_AUTHORIZATION_FAILED',
      `the ACLs of topic ${name} have changed since it was deleted, so an undelete could expose its records`,
      'a user with ALTER permission on the cluster can undelete it'
    )
  }
  if (image.topicIdByName.has(name)) {
    return err(
      'TOPIC_ALREADY_EXISTS',
      `another topic has taken the name ${name}`,
      `stop any client that auto-creates it, delete it, and run \`weir topic undelete ${name} --id ${topicId}\``
    )
  }
  // Clients may have cached the epochs of any topic that had the name.
  const leaderEpoch = deletedTopicsNamed(image, name).reduce(
    (epoch, { topic }) => Math.max(epoch, lastLeaderEpoch(topic) + 1),
    firstLeaderEpoch(image, name)
  )
  const states = partitions.map((old, index) =>
    onRegisteredBrokers(image, leaderless(deleted, old, leaderEpoch), index)
  )
  const invalid =
    (command.force ? undefined : checkComplete(image, deleted)) ??
    checkPlacedTopic(
      image,
      command,
      name,
      states.map(({ replicas }) => replicas)
    )
  if (invalid !== undefined) return errFrom(invalid)
  return accept({ topicId, partitions: states.length }, [
    { kind: 'undeleteTopic', topicId },
    ...states.map((state, partition): MetadataRecord => ({ kind: 'partition', topicId, partition, ...state })),
    ...promoteOrphanedCopy(image, deleted.topic, leaderEpoch)
  ])
}

/** Returns the partitions of which no broker is known to have all committed records. */
export function lostPartitions(deleted: DeletedTopic): number[] {
  return deleted.topic.partitions.flatMap((state, partition) => (isLost(deleted, state) ? [partition] : []))
}

function isLost({ discardedBy }: DeletedTopic, state: PartitionImage): boolean {
  const isDiscarded = (id: number) => discardedBy.includes(id)
  // After a quorum recovery, any replica may have been the only complete one.
  return awaitsLogEnds(state) ? state.replicas.some(isDiscarded) : completeReplicas(state).every(isDiscarded)
}

function checkComplete(image: MetadataImage, deleted: DeletedTopic): Fault | undefined {
  const { missedMarkers = [], name, partitions } = deleted.topic
  const lost = lostPartitions(deleted)
  if (lost.length > 0) {
    return fault(
      'POLICY_VIOLATION',
      `no complete copy is left of ${lost.length} of the ${partitions.length} partitions of deleted topic ${name}, ` +
        'because brokers needed the disk space, lost their files, run on another data directory or were removed',
      'mount any missing volume; or with --force, these partitions return offline, and `weir partition elect --unclean` accepts their loss'
    )
  }
  const isRolledBack = deleted.expiresMs === NEVER_EXPIRES_MS && image.topicIdByName.has(TRANSACTIONS_TOPIC)
  if (!isRolledBack && missedMarkers.length < MISSED_MARKERS_MAX) return undefined
  return fault(
    'POLICY_VIOLATION',
    isRolledBack
      ? `deleted topic ${name} may have lost transaction outcomes when the metadata was recovered`
      : `deleted topic ${name} has reached the limit of ${MISSED_MARKERS_MAX} stored transaction outcomes`,
    'stop its transactional producers, undelete it with --force, and abort any hanging transactions'
  )
}

function leaderless(deleted: DeletedTopic, old: PartitionImage, leaderEpoch: number): PartitionImage {
  const { displaced: _displaced, eligible: _eligible, isLeaderRequested: _isRequested, ...kept } = old
  const displaced = (old.displaced ?? []).filter(({ brokerId }) => !deleted.discardedBy.includes(brokerId))
  const eligible = completeReplicas(old).filter((id) => !deleted.discardedBy.includes(id))
  return {
    ...kept,
    ...(eligible.length > 0 && { eligible }),
    ...(displaced.length > 0 && { displaced }),
    leader: -1,
    isr: [],
    leaderEpoch,
    partitionEpoch: old.partitionEpoch + 1,
    leaderRecovering: old.leaderRecovering && !isLost(deleted, old)
  }
}

/** Replaces the brokers that were removed while the topic was deleted, or drops them if there are too few others. */
function onRegisteredBrokers({ brokers }: MetadataImage, state: PartitionImage, partition: number): PartitionImage {
  const replicas = state.replicas.filter((id) => brokers.has(id))
  if (replicas.length === state.replicas.length) return state
  // An unfinished move ends here. All its remaining replicas stay, because any of them may be the complete one.
  while (replicas.length < state.replicas.length - state.removing.length) {
    const used = replicas.map((id) => brokers.get(id)!)
    const free = [...brokers.values()].filter((one) => isActive(one) && !used.includes(one))
    const otherHosts = free.filter((one) => used.every((other) => hostOfBroker(other) !== hostOfBroker(one)))
    const otherRacks = otherHosts.filter((one) => used.every(({ rack }) => rack !== one.rack))
    const best = [otherRacks, otherHosts, free].find(({ length }) => length > 0)
    if (best === undefined) break
    replicas.push(best[partition % best.length]!.id)
  }
  return replicas.length === 0 ? state : { ...state, replicas, adding: [], removing: [] }
}

/** A copy whose mirror has ended could never become writable, so it returns as if its promotion had been forced. */
function promoteOrphanedCopy(image: MetadataImage, topic: TopicImage, leaderEpoch: number): MetadataRecord[] {
  if (topic.mirror === undefined || topic.mirror.state === 'promoted') return []
  const { stop: _stop, ...copy } = topic.mirror
  if ((image.mirrors.get(copy.name)?.state ?? 'promoted') !== 'promoted') return []
  const promotedEpochs = topic.partitions.map(() => leaderEpoch + 1)
  return [{ kind: 'topicMirror', topicId: topic.id, ...copy, state: 'promoted', promotedEpochs, wasForced: true }]
}
