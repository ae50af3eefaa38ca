// Asks every broker about its replicas of a topic. Each response includes the assignment of the requested partitions,
// so neither a controller nor the metadata of the whole topic is needed.

import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import type {
  BrokerAddress,
  DescribeReplicasResponse,
  LocalReplica,
  PartitionMetadata
} from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { nodeTarget, type ClusterClient } from '../cluster/cluster-client.ts'
import { asWeirError } from '../errors.ts'
import { throwIfFailed } from './admin-caller.ts'

const PARTITIONS_MAX = 10_000
/** A broker that takes longer is reported as not responding. The time grows with the number of partitions. */
const BROKER_TIMEOUT_MS = 3_000
/** A fenced broker is usually down, and must not delay the result for long. */
const FENCED_TIMEOUT_MS = 500
const ALL_PARTITIONS_TIMEOUT_MS = 10_000
const CONTROLLER_TIMEOUT_MS = 2_000

/** The errors that concern the request itself, and not the broker that returned them. */
const REQUEST_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.SASL_AUTHENTICATION_FAILED,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
])

export interface ReplicaQuery {
  readonly topic: string
  /** Default: all partitions. */
  readonly partitions?: readonly number[] | undefined
  readonly includeStorage?: boolean
}

/** The response of one broker. Exactly one of `response` and `error` is set. */
export interface BrokerReply extends BrokerAddress {
  readonly response?: DescribeReplicasResponse
  readonly error?: WeirError
}

export interface ObservedPartition extends PartitionMetadata {
  /** The replicas that were reported, by broker id. */
  readonly reported: ReadonlyMap<number, LocalReplica>
}

export interface ReplicaObservation {
  readonly topic: string
  readonly brokers: ReadonlyMap<number, BrokerReply>
  /** The partitions according to the newest metadata that any broker has. */
  readonly partitions: readonly ObservedPartition[]
}

/** Rejects if the topic or a partition does not exist, if the caller may not describe it, or if no node responds. */
export async function observeReplicas(client: ClusterClient, query: ReplicaQuery): Promise<ReplicaObservation> {
  checkPartitions(query.partitions ?? [])
  const deadlineMs = client.nowMs + client.timeoutMs
  for (let attempt = 0; ; attempt++) {
    await client.start(deadlineMs)
    const replies = await Promise.all(client.brokers.map((broker) => askBroker(client, broker, query)))
    client.lifetime.throwIfEnded()
    try {
      return await combine(client, query, replies, deadlineMs)
    } catch (error) {
      const isUnknown = error instanceof WeirError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      if (!isUnknown || !(await isKnownToController(client, query))) throw error
      await client.backOff(attempt, deadlineMs, error)
    }
  }
}

function checkPartitions(partitions: readonly number[]): void {
  if (partitions.length <= PARTITIONS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `too many partitions in one request: ${partitions.length} (limit ${PARTITIONS_MAX})`,
    'describe them in several calls, or omit the list to describe all partitions'
  )
}

async function askBroker(client: ClusterClient, broker: BrokerAddress, query: ReplicaQuery): Promise<BrokerReply> {
  const { includeStorage = false, partitions = [], topic } = query
  const isLarge = partitions.length === 0 || partitions.length > 1_000
  const timeoutMs = broker.fenced ? FENCED_TIMEOUT_MS : isLarge ? ALL_PARTITIONS_TIMEOUT_MS : BROKER_TIMEOUT_MS
  try {
    const request = { topic, partitions, includeStorage }
    const limitMs = Math.min(timeoutMs, client.timeoutMs / 2)
    const response = await client.callAt(nodeTarget('broker', broker), methods.data.describeReplicas, request, limitMs)
    return { ...broker, response }
  } catch (caught) {
    const error = asWeirError(caught)
    if (!(error instanceof WeirError)) throw error
    if (error.code !== ErrorCode.UNSUPPORTED_VERSION) return { ...broker, error }
    const message = `broker ${broker.id} runs a release that cannot describe its replicas`
    return { ...broker, error: weirError('UNSUPPORTED_VERSION', message, 'upgrade the broker') }
  }
}

async function combine(
  client: ClusterClient,
  query: ReplicaQuery,
  replies: readonly BrokerReply[],
  deadlineMs: number
): Promise<ReplicaObservation> {
  const [newest] = replies.flatMap(({ response }) => response ?? []).sort((a, b) => b.metadataOffset - a.metadataOffset)
  const rejection = replies.find(({ error }) => error !== undefined && REQUEST_ERRORS.has(error.code))?.error
  if (newest === undefined && rejection !== undefined) throw rejection
  const assigned =
    newest?.partitions.flatMap(({ metadata }) => metadata ?? []) ?? (await assignment(client, query.topic, deadlineMs))
  const byIndex = new Map(assigned.map((one) => [one.partition, { ...one, reported: new Map<number, LocalReplica>() }]))
  // The list of brokers was fetched earlier, so it may not show the fencing that caused a change of leader or ISR.
  const isFenced = ({ fenced, id }: BrokerReply) => newest?.fencedBrokers.includes(id) ?? fenced
  const brokers = new Map(replies.map((reply) => [reply.id, { ...checkReply(reply, newest), fenced: isFenced(reply) }]))
  for (const { id, response } of brokers.values()) {
    for (const { metadata, replica } of response?.partitions ?? []) {
      if (metadata !== null && replica !== null) byIndex.get(metadata.partition)?.reported.set(id, replica)
    }
  }
  const partitions = (query.partitions ?? [...byIndex.keys()]).map((index) => {
    const partition = byIndex.get(index)
    if (partition !== undefined) return partition
    const last = (newest?.partitionCount ?? assigned.length) - 1
    throw weirError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${query.topic} has partitions 0 to ${last}, not ${index}`)
  })
  return { topic: query.topic, brokers, partitions }
}

/** Rejects a response that comes from another broker, or that describes a deleted topic with the same name. */
function checkReply(reply: BrokerReply, newest: DescribeReplicasResponse | undefined): BrokerReply {
  const { response, ...broker } = reply
  if (response === undefined) return reply
  if (response.brokerId !== broker.id) {
    const message = `the address ${broker.address} of broker ${broker.id} belongs to broker ${response.brokerId}`
    return { ...broker, error: weirError('BROKER_NOT_AVAILABLE', message, 'run `weir doctor`') }
  }
  if (response.topicId === newest?.topicId) return reply
  const message = `broker ${broker.id} still has a deleted topic with this name`
  return { ...broker, error: weirError('UNKNOWN_TOPIC_ID', message) }
}

/** Reads the assignment from the metadata, for brokers of release 0.2, or from a controller if no broker runs. */
async function assignment(
  client: ClusterClient,
  name: string,
  deadlineMs: number
): Promise<readonly PartitionMetadata[]> {
  const topic = client.isBrokerless
    ? (await client.callAny(methods.admin.describeTopics, { names: [name] }, deadlineMs)).topics[0]?.topic
    : (await client.callBroker(methods.data.getMetadata, { topics: [name] }, deadlineMs)).topics[0]
  throwIfFailed(topic?.status)
  return topic?.partitions ?? []
}

/** Returns true if the partitions exist, but were created so recently that no broker knows them yet. */
function isKnownToController(client: ClusterClient, { partitions = [], topic }: ReplicaQuery): Promise<boolean> {
  return client.callAny(methods.admin.describeTopics, { names: [topic] }, client.nowMs + CONTROLLER_TIMEOUT_MS).then(
    ({ topics }) => {
      const count = topics[0]?.topic?.partitions.length ?? 0
      return count > 0 && partitions.every((index) => index >= 0 && index < count)
    },
    () => false
  )
}
