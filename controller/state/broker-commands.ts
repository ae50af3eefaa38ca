// The commands that register, fence and unregister brokers. When a broker is taken out of service, its state and
// all resulting leader and ISR changes are written in one Raft entry (invariant M8), unless they do not fit.
//
// If the changes need several entries, the order of the records is important. A record that fences a broker is written
// before the partition changes, and a record that unfences a broker is written after them. A failover between two
// entries therefore leaves the broker fenced. The new controller then finishes removing the broker from its partitions,
// and the broker's next heartbeat unfences it.

import { err, errFrom, type Err } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import type { NodeRelease } from '../../src/lib/base/release.ts'
import { REGISTRATION_TOPIC_IDS_MAX } from '../../src/lib/base/size-limits.ts'
import { HOST_ID_LENGTH_MAX } from '../../src/lib/base/unknown-node.ts'
import { retainFileOf, retainValuesOf } from '../../src/lib/config/deletion-settings.ts'
import { isPurged } from '../../src/lib/metadata/deleted-topics.ts'
import { brokerFileDifference } from '../../src/lib/metadata/config-difference.ts'
import { nextDirectoryEpoch } from '../../src/lib/metadata/directory-epoch.ts'
import { OWN_RELEASE } from '../../src/lib/metadata/feature-level.ts'
import { type BrokerImage, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { checkBrokerEpoch, notRegistered } from './broker-epoch.ts'
import { discardReplaced, displaceDeleted } from './deleted-replicas.ts'
import { discardRecords } from './deleted-topic-commands.ts'
import { advancedLineage, checkDuplicate, directoryChange, initialLineage, type Claimant } from './directory-lineage.ts'
import { keptIntent } from './drain.ts'
import { checkBrokerRelease } from './feature-commands.ts'
import { completeReplicas } from './eligibility.ts'
import { removeFromPartitions, transferLeaderships, electWhereLeaderless } from './leadership.ts'
import { accept, type CommandResult } from './command-result.ts'
import type { RemovalOptions } from './leaders/decide-partition.ts'
import type { Elector } from './leaders/elector.ts'

const ID_LENGTH_MAX = 64
const ADDRESS_LENGTH_MAX = 255
/** The maximum length of a broker's Kafka address. It exceeds ADDRESS_LENGTH_MAX to allow for several listeners. */
const KAFKA_ADDRESS_LENGTH_MAX = 2_000

export interface RegisterBroker extends Claimant {
  readonly kind: 'registerBroker'
  readonly clusterId: string
  readonly incarnationId: string
  readonly httpAddress: string
  readonly kafkaAddress: string
  readonly rack: string
  readonly hostId?: string | undefined
  /** True if the broker has replicas on disk or metadata in memory. */
  readonly hasState: boolean
  /** A sample of the ids of the topics that the broker has. */
  readonly topicIds: readonly string[]
  /** The broker's release. By default, it is the controller's own. */
  readonly release?: NodeRelease
  /** See `RemovalOptions`. */
  readonly responsive?: readonly number[]
}

export interface RegisterReply {
  readonly brokerEpoch: number
}

/**
 * Registers a broker process. A retry from the same process keeps its broker epoch. A restarted broker gets a new
 * epoch. Because a restarted broker may have lost data, the registration also takes away its leaderships and removes it
 * from ISRs.
 */
export function registerBroker(
  image: MetadataImage,
  command: RegisterBroker,
  elector: Elector
): CommandResult<RegisterReply> {
  const error =
    checkRegistration(image, command) ??
    checkBrokerRelease(image, command.brokerId, command.release ?? OWN_RELEASE) ??
    checkSameHistory(image, command)
  if (error !== undefined) return error
  const { brokerId, incarnationId, address, httpAddress, kafkaAddress, rack, directoryId } = command
  const before = image.brokers.get(brokerId)
  if (before?.incarnationId === incarnationId) {
    return accept({ brokerEpoch: before.epoch }, remainingRecords(image, before, command, elector))
  }
  const duplicate = before && checkDuplicate(image, before, command)
  if (duplicate !== undefined) return duplicate
  const isReplaced = before !== undefined && before.directoryId !== directoryId
  const directory = directoryChange(before, command)
  const diskLost = directory.left !== undefined
  const brokerEpoch = image.offset + 1
  const removal = { directory, diskLost, restarted: true, responsive: command.responsive }
  // Partitions can also wait for the directory of a broker that was unregistered.
  const changes = replicaChanges(elector, brokerId, removal)
  return accept({ brokerEpoch }, [
    ...(isReplaced ? retainFileOf(image, brokerId) : []),
    ...(isReplaced ? discardReplaced(image, brokerId) : []),
    ...changes.filter((change) => before !== undefined && !restoresEligibility(image, brokerId, change)),
    {
      kind: 'registerBroker',
      brokerId,
      brokerEpoch,
      incarnationId,
      address,
      httpAddress,
      kafkaAddress,
      rack,
      directoryId,
      ...keptIntent(image, before)
    },
    ...initialLineage(image, command, brokerEpoch),
    ...hostRecords(image, { brokerId, brokerEpoch, hostId: command.hostId }),
    // If these came first, a failover between two entries would make the previous, incomplete directory eligible.
    ...changes.filter((change) => restoresEligibility(image, brokerId, change))
  ])
}

function replicaChanges(elector: Elector, brokerId: number, removal: RemovalOptions): MetadataRecord[] {
  return [...removeFromPartitions(elector, brokerId, removal), ...displaceDeleted(elector, brokerId, removal)]
}

function restoresEligibility(image: MetadataImage, brokerId: number, change: MetadataRecord): boolean {
  if (change.kind !== 'partitionChange' && change.kind !== 'deletedPartition') return false
  if (change.eligible?.includes(brokerId) !== true) return false
  const topic = image.topics.get(change.topicId) ?? image.deletedTopics.get(change.topicId)!.topic
  return !completeReplicas(topic.partitions[change.partition]!).includes(brokerId)
}

/** Returns the records of a registration that did not fit into the entry with its `registerBroker` record. */
function remainingRecords(
  image: MetadataImage,
  broker: BrokerImage,
  command: RegisterBroker,
  elector: Elector
): MetadataRecord[] {
  const hasServed = !broker.fenced || nextDirectoryEpoch(broker) > broker.epoch
  if (hasServed) return []
  const removal = { directory: directoryChange(broker, command), diskLost: false }
  return [
    ...(broker.directoryEpoch === undefined ? initialLineage(image, command, broker.epoch) : []),
    ...replicaChanges(elector, broker.id, removal).filter((one) => restoresEligibility(image, broker.id, one))
  ]
}

/** Records an epoch that a running broker has stored in its data directory. */
export interface RecordDirectoryEpoch {
  readonly kind: 'recordDirectoryEpoch'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly directoryEpoch: number
}

export function recordDirectoryEpoch(image: MetadataImage, command: RecordDirectoryEpoch): CommandResult<undefined> {
  return withBroker(image, command, (broker) => advancedLineage(image, broker, command.directoryEpoch))
}

/** Stores the host id of a broker that registered before the feature level allowed it. */
export interface PublishHostId {
  readonly kind: 'publishHostId'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly hostId: string | undefined
}

export function publishHostId(image: MetadataImage, command: PublishHostId): CommandResult<undefined> {
  return withBroker(image, command, ({ hostId }) => (hostId === command.hostId ? [] : hostRecords(image, command)))
}

export function canStoreHostId({ featureLevel }: MetadataImage, hostId = ''): boolean {
  return featureLevel >= FEATURE_LEVELS.hostIds && hostId !== '' && hostId.length <= HOST_ID_LENGTH_MAX
}

function hostRecords(
  image: MetadataImage,
  { brokerId, brokerEpoch, hostId = '' }: Omit<PublishHostId, 'kind'>
): MetadataRecord[] {
  return canStoreHostId(image, hostId) ? [{ kind: 'brokerHost', brokerId, brokerEpoch, hostId }] : []
}

function checkRegistration(image: MetadataImage, command: RegisterBroker): Err | undefined {
  const { clusterId, brokerId } = command
  if (clusterId !== image.clusterId) {
    return err(
      'INCONSISTENT_CLUSTER_ID',
      `broker ${brokerId} belongs to cluster ${clusterId.slice(0, ID_LENGTH_MAX)}, expected ${image.clusterId}`,
      'correct the cluster.id or controllers setting'
    )
  }
  const problem = invalidFieldReason(command)
  if (problem !== undefined) return err('INVALID_REQUEST', `invalid registration of broker ${brokerId}: ${problem}`)
  if (command.topicIds.length > REGISTRATION_TOPIC_IDS_MAX) {
    return err(
      'INVALID_REQUEST',
      `the registration request of broker ${brokerId} lists ${command.topicIds.length} topic ids, ` +
        `but the limit is ${REGISTRATION_TOPIC_IDS_MAX}`
    )
  }
  return undefined
}

/** Describes the first invalid field of a registration. Returns undefined if all fields are valid. */
function invalidFieldReason(command: RegisterBroker): string | undefined {
  if (command.brokerId < 0) return 'the broker id must not be negative'
  if (command.incarnationId === '') return 'the incarnation id must not be empty'
  const { directoryEpoch = 0 } = command
  if (directoryEpoch < 0) return `the directory epoch ${directoryEpoch} must not be negative`
  if (command.address === '') return 'the address must not be empty'
  const fields = [
    ['incarnation id', command.incarnationId, ID_LENGTH_MAX],
    ['rack', command.rack, ID_LENGTH_MAX],
    ['host id', command.hostId ?? '', HOST_ID_LENGTH_MAX],
    ['directory id', command.directoryId, ID_LENGTH_MAX],
    ['address', command.address, ADDRESS_LENGTH_MAX],
    ['HTTP address', command.httpAddress, ADDRESS_LENGTH_MAX],
    ['Kafka address', command.kafkaAddress, KAFKA_ADDRESS_LENGTH_MAX]
  ] as const
  for (const [name, { length }, max] of fields) {
    if (length > max) return `the ${name} has ${length} characters, the limit is ${max}`
  }
  return undefined
}

/**
 * Rejects a broker that has data from another cluster, or from before the controllers lost their metadata. Such a
 * broker would delete every replica that the current metadata does not assign to it.
 *
 * A matching `cluster.id` or offset does not prove a shared history, because controllers that have lost their disks use
 * the same values again. A known directory id or topic id does prove it, because these ids are random. A rejection
 * stores nothing, so retries are rejected too.
 */
function checkSameHistory(image: MetadataImage, command: RegisterBroker): Err | undefined {
  const { brokerId, directoryId, hasState, topicIds } = command
  if (!hasState || image.brokers.get(brokerId)?.directoryId === directoryId) return undefined
  if (topicIds.some((topicId) => !isPurged(image, topicId))) return undefined
  return err(
    'INCONSISTENT_CLUSTER_ID',
    `broker ${brokerId} has data, but the controllers have no record of its data directory or any of its topics. The ` +
      `controllers may have lost their disks, or may belong to another cluster that also uses cluster.id ${image.clusterId}. ` +
      "The broker's replicas are unchanged. Check the `controllers` setting and start the controllers with their " +
      'original disks, or run `weir quorum recover` on a controller that still has its disk. To discard the data ' +
      'instead, start this broker with an empty data.dir, but keep any process.* directories, which belong to ' +
      'other brokers'
  )
}

// ---- fence and unfence ----------------------------------------------------------------------------------

/**
 * Takes a broker out of service. If the broker is already fenced, the command makes any leader and ISR changes that are
 * still missing, for example because a failover interrupted the fencing.
 */
export interface FenceBroker {
  readonly kind: 'fenceBroker'
  readonly brokerId: number
  readonly brokerEpoch: number
  /**
   * The brokers that have a working connection to this controller; see `RemovalOptions`. Omitted when a broker asks to
   * be fenced because its data directory has failed.
   */
  readonly responsive?: readonly number[]
}

export function fenceBroker(image: MetadataImage, command: FenceBroker, elector: Elector): CommandResult<undefined> {
  const { brokerId, brokerEpoch, responsive } = command
  return withBroker(image, command, (broker) => [
    ...(broker.fenced ? [] : [{ kind: 'brokerChange', brokerId, brokerEpoch, fenced: true } as const]),
    ...removeFromPartitions(elector, brokerId, { diskLost: false, responsive })
  ])
}

/** Returns a broker to service. Submitted once the broker has applied the metadata up to its own registration. */
export interface UnfenceBroker {
  readonly kind: 'unfenceBroker'
  readonly brokerId: number
  readonly brokerEpoch: number
  /** See `RecordDirectoryEpoch`. */
  readonly directoryEpoch?: number | undefined
}

export function unfenceBroker(
  image: MetadataImage,
  command: UnfenceBroker,
  elector: Elector
): CommandResult<undefined> {
  const { brokerId, brokerEpoch } = command
  return withBroker(image, command, (broker) =>
    !broker.fenced
      ? []
      : [
          ...advancedLineage(image, broker, command.directoryEpoch),
          // Elect the broker for leaderless partitions even if it is draining, because no other broker can lead them.
          ...electWhereLeaderless(elector, [brokerId]),
          // A draining broker may still be in the ISR of partitions that gained a leader while the broker was fenced.
          ...(broker.draining ? transferLeaderships(elector, [brokerId]).records : []),
          { kind: 'brokerChange', brokerId, brokerEpoch, fenced: false }
        ]
  )
}

function withBroker(
  image: MetadataImage,
  command: { readonly brokerId: number; readonly brokerEpoch: number },
  records: (broker: BrokerImage) => readonly MetadataRecord[]
): CommandResult<undefined> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  return accept(undefined, records(image.brokers.get(command.brokerId)!))
}

// ---- unregister -----------------------------------------------------------------------------------------

/** Removes a fenced broker. Its replicas stay assigned to it and come back online if it registers again. */
export interface UnregisterBroker {
  readonly kind: 'unregisterBroker'
  readonly brokerId: number
}

export function unregisterBroker(
  image: MetadataImage,
  { brokerId }: UnregisterBroker,
  elector: Elector
): CommandResult<undefined> {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return notRegistered(brokerId)
  if (!broker.fenced) {
    return err('INVALID_REQUEST', `broker ${brokerId} is still active`, 'drain and stop the broker first')
  }
  // Without the registration, a broker that returns with an empty disk could not be told from this one. Its replicas
  // therefore count as lost.
  for (const { name, partitions } of image.topics.values()) {
    const partition = partitions.findIndex((state) => completeReplicas(state).join() === String(brokerId))
    if (partition === -1) continue
    return err(
      'INVALID_REQUEST',
      `broker ${brokerId} is the last in-sync replica of ${name}-${partition}`,
      'start the broker and decommission it, elect another replica with `weir partition elect --unclean`, or delete the topic'
    )
  }
  return accept(undefined, [
    ...removeFromPartitions(elector, brokerId, { diskLost: true }),
    ...unregistrationRecords(image, [broker])
  ])
}

/** Also removes the settings from the brokers' files, except for those that prevent the deletion of data. */
export function unregistrationRecords(image: MetadataImage, brokers: readonly BrokerImage[]): MetadataRecord[] {
  const ids = brokers.map(({ id }) => id)
  return [
    ...retainValuesOf(image, ids),
    ...discardRecords(image.deletedTopics.values(), ids),
    ...brokers.flatMap(({ id, epoch }): MetadataRecord[] => [
      ...brokerFileDifference(id, image.configs.files.get(id), undefined),
      { kind: 'unregisterBroker', brokerId: id, brokerEpoch: epoch }
    ])
  ]
}

// ---- producer ids ---------------------------------------------------------------------------------------

export const PRODUCER_ID_BLOCK = 1000

export interface AllocateProducerIds {
  readonly kind: 'allocateProducerIds'
  readonly brokerId: number
  readonly brokerEpoch: number
}

/** The producer ids in [first, first + count), which are allocated exclusively to one broker. */
export interface ProducerIdBlock {
  readonly first: number
  readonly count: number
}

export function allocateProducerIds(
  image: MetadataImage,
  command: AllocateProducerIds
): CommandResult<ProducerIdBlock> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const first = image.nextProducerId
  return accept({ first, count: PRODUCER_ID_BLOCK }, [
    { kind: 'producerIds', nextProducerId: first + PRODUCER_ID_BLOCK }
  ])
}
