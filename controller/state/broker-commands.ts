// Commands that register, fence, drain and unregister brokers. When a broker is taken out, its state, its leaderships
// and the ISRs that it leaves change together in one Raft entry (invariant M8), unless they are too many for one.
//
// The order of the records matters for that case: a broker is fenced first and unfenced last. After a failover between
// two entries it is therefore fenced, the new controller completes its removal, and its next heartbeat unfences it.

import { refuse, refuseWith, type Refused } from '../../src/base/error-code.ts'
import { REGISTRATION_TOPIC_IDS_MAX } from '../../src/base/size-limits.ts'
import type { BrokerImage, MetadataImage } from '../../src/metadata/image.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'
import { checkBrokerEpoch, notRegistered } from './broker-epoch.ts'
import { removeFromPartitions, transferLeaderships, electWhereLeaderless, type DrainReply } from './leadership.ts'
import { accept, type CommandResult, type KeepAlive } from './command-result.ts'

const ID_LENGTH_MAX = 64
const ADDRESS_LENGTH_MAX = 255
/** It may have several listeners. */
const KAFKA_ADDRESS_LENGTH_MAX = 2_000

export interface RegisterBroker {
  readonly kind: 'registerBroker'
  readonly clusterId: string
  readonly brokerId: number
  readonly incarnationId: string
  readonly address: string
  readonly httpAddress: string
  readonly kafkaAddress: string
  readonly rack: string
  readonly directoryId: string
  /** The broker has replicas on disk or metadata in memory. */
  readonly hasState: boolean
  /** Some of the topics that it has. */
  readonly topicIds: readonly string[]
}

export interface RegisterReply {
  readonly brokerEpoch: number
}

/**
 * Sent by a broker process when it starts. The same incarnation keeps its epoch. A new incarnation gets a new epoch,
 * and the old one loses its leaderships and ISR memberships in the same entry, since the new one may have lost the
 * data.
 */
export function registerBroker(
  image: MetadataImage,
  command: RegisterBroker,
  keepAlive: KeepAlive
): CommandResult<RegisterReply> {
  const refused = checkRegistration(image, command) ?? checkSameHistory(image, command)
  if (refused !== undefined) return refused
  const { brokerId, incarnationId, address, httpAddress, kafkaAddress, rack, directoryId } = command
  const before = image.brokers.get(brokerId)
  if (before?.incarnationId === incarnationId) return accept({ brokerEpoch: before.epoch }, [])
  const diskLost = before !== undefined && before.directoryId !== directoryId
  if (diskLost && !before.fenced) {
    return refuse(
      'DUPLICATE_BROKER_REGISTRATION',
      `broker ${brokerId} is active with another data directory (${before.directoryId}, not ${directoryId})`,
      `give one of the two another node.id, or wait until broker ${brokerId} is fenced`
    )
  }
  const brokerEpoch = image.offset + 1
  return accept({ brokerEpoch }, [
    ...(before === undefined ? [] : removeFromPartitions(image, brokerId, { diskLost, restarted: true }, keepAlive)),
    {
      kind: 'registerBroker',
      brokerId,
      brokerEpoch,
      incarnationId,
      address,
      httpAddress,
      kafkaAddress,
      rack,
      directoryId
    }
  ])
}

function checkRegistration(image: MetadataImage, command: RegisterBroker): Refused | undefined {
  const { clusterId, brokerId, incarnationId, address, httpAddress, kafkaAddress, rack, directoryId } = command
  if (clusterId !== image.clusterId) {
    return refuse(
      'INCONSISTENT_CLUSTER_ID',
      `broker ${brokerId} is of cluster ${clusterId.slice(0, ID_LENGTH_MAX)}, this is ${image.clusterId}`,
      'correct cluster.id or controllers'
    )
  }
  const tooLong =
    [incarnationId, rack, directoryId].some((text) => text.length > ID_LENGTH_MAX) ||
    [address, httpAddress].some((text) => text.length > ADDRESS_LENGTH_MAX) ||
    kafkaAddress.length > KAFKA_ADDRESS_LENGTH_MAX
  if (brokerId < 0 || incarnationId === '' || address === '' || tooLong) {
    return refuse(
      'INVALID_REQUEST',
      `registration of broker ${brokerId}: id from 0, incarnation id, rack ` +
        `and directory id up to ${ID_LENGTH_MAX}, addresses up to ${ADDRESS_LENGTH_MAX} characters`
    )
  }
  if (command.topicIds.length > REGISTRATION_TOPIC_IDS_MAX) {
    return refuse(
      'INVALID_REQUEST',
      `registration of broker ${brokerId} has ${command.topicIds.length} topic ids, ` +
        `the limit is ${REGISTRATION_TOPIC_IDS_MAX}`
    )
  }
  return undefined
}

/**
 * A broker gives up every replica that the metadata do not assign to it, so they must be the metadata that created its
 * replicas. Neither cluster.id nor offsets prove that: controllers that start empty reuse both. Directory ids and topic
 * ids are random, so a quorum that knows one of them shares its history with the broker. A rejection stores nothing,
 * so the next attempt is rejected too.
 */
function checkSameHistory(image: MetadataImage, command: RegisterBroker): Refused | undefined {
  const { brokerId, directoryId, hasState, topicIds } = command
  if (!hasState || image.brokers.get(brokerId)?.directoryId === directoryId) return undefined
  if (topicIds.some((topicId) => image.topics.has(topicId))) return undefined
  return refuse(
    'INCONSISTENT_CLUSTER_ID',
    `broker ${brokerId} has data, but the controllers know neither its data directory nor any of its topics. They may ` +
      `have lost their disks, or belong to another cluster with cluster.id ${image.clusterId}. Its replicas are ` +
      'unchanged. Check the setting controllers, and start the controllers with their original disks, or run ' +
      '`weir quorum recover` on one that still has its disk. To give up the data instead, start this broker with an ' +
      'empty data.dir'
  )
}

// ---- fence and unfence ----------------------------------------------------------------------------------

/** Takes a broker out of service. If it is fenced already, this only completes an interrupted command. */
export interface FenceBroker {
  readonly kind: 'fenceBroker'
  readonly brokerId: number
  readonly brokerEpoch: number
  /** See `Removal`. Not set when the broker itself asks to be fenced, since its data directory has failed. */
  readonly responsive?: readonly number[]
}

export function fenceBroker(
  image: MetadataImage,
  command: FenceBroker,
  keepAlive: KeepAlive
): CommandResult<undefined> {
  const { brokerId, brokerEpoch, responsive } = command
  return withBroker(image, command, (broker) => [
    ...(broker.fenced ? [] : [{ kind: 'brokerChange', brokerId, brokerEpoch, fenced: true } as const]),
    ...removeFromPartitions(image, brokerId, { diskLost: false, responsive }, keepAlive)
  ])
}

/** Lets a broker serve again. Submitted once the broker's metadata include its own registration. */
export interface UnfenceBroker {
  readonly kind: 'unfenceBroker'
  readonly brokerId: number
  readonly brokerEpoch: number
}

export function unfenceBroker(
  image: MetadataImage,
  command: UnfenceBroker,
  keepAlive: KeepAlive
): CommandResult<undefined> {
  const { brokerId, brokerEpoch } = command
  return withBroker(image, command, (broker) =>
    !broker.fenced
      ? []
      : [
          // Also while it drains: a draining broker keeps leading partitions that no other broker can lead.
          ...electWhereLeaderless(image, brokerId, keepAlive),
          // It may have stayed in the ISRs of partitions that have got a leader since.
          ...(broker.draining ? transferLeaderships(image, brokerId, keepAlive).records : []),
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
  if (stale !== undefined) return refuseWith(stale)
  return accept(undefined, records(image.brokers.get(command.brokerId)!))
}

// ---- drain, resume, unregister --------------------------------------------------------------------------

/** May be repeated: each time it moves the leaderships that can be moved by then. */
export interface DrainBroker {
  readonly kind: 'drainBroker'
  readonly brokerId: number
}

export function drainBroker(
  image: MetadataImage,
  { brokerId }: DrainBroker,
  keepAlive: KeepAlive
): CommandResult<DrainReply> {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return notRegistered(brokerId)
  const { reply, records } = transferLeaderships(image, brokerId, keepAlive)
  if (broker.draining) return accept(reply, records)
  const draining = { kind: 'brokerChange', brokerId, brokerEpoch: broker.epoch, draining: true } as const
  return accept(reply, [draining, ...records])
}

export interface ResumeBroker {
  readonly kind: 'resumeBroker'
  readonly brokerId: number
}

export function resumeBroker(
  image: MetadataImage,
  { brokerId }: ResumeBroker,
  keepAlive: KeepAlive
): CommandResult<undefined> {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return notRegistered(brokerId)
  if (!broker.draining) return accept(undefined, [])
  return accept(undefined, [
    ...(broker.fenced ? [] : electWhereLeaderless(image, brokerId, keepAlive)),
    { kind: 'brokerChange', brokerId, brokerEpoch: broker.epoch, draining: false }
  ])
}

/** Removes a fenced broker. Replicas assigned to it stay assigned, and are back if it registers again. */
export interface UnregisterBroker {
  readonly kind: 'unregisterBroker'
  readonly brokerId: number
}

export function unregisterBroker(
  image: MetadataImage,
  { brokerId }: UnregisterBroker,
  keepAlive: KeepAlive
): CommandResult<undefined> {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return notRegistered(brokerId)
  if (!broker.fenced) {
    return refuse('INVALID_REQUEST', `broker ${brokerId} is active`, 'drain and stop it first')
  }
  return accept(undefined, [
    ...removeFromPartitions(image, brokerId, { diskLost: false }, keepAlive),
    { kind: 'unregisterBroker', brokerId, brokerEpoch: broker.epoch }
  ])
}

// ---- producer ids ---------------------------------------------------------------------------------------

export const PRODUCER_ID_BLOCK = 1000

export interface AllocateProducerIds {
  readonly kind: 'allocateProducerIds'
  readonly brokerId: number
  readonly brokerEpoch: number
}

/** The ids [first, first + count) belong to this broker and are never given to another. */
export interface ProducerIdBlock {
  readonly first: number
  readonly count: number
}

export function allocateProducerIds(
  image: MetadataImage,
  command: AllocateProducerIds
): CommandResult<ProducerIdBlock> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return refuseWith(stale)
  const first = image.nextProducerId
  return accept({ first, count: PRODUCER_ID_BLOCK }, [
    { kind: 'producerIds', nextProducerId: first + PRODUCER_ID_BLOCK }
  ])
}
