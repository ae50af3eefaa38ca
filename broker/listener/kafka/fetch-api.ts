// The Fetch handler for consumers. Weir replicas use the gRPC Replica service, so a Kafka follower is treated as a
// consumer.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { SLICE_ELEMENTS } from '../../../src/lib/kafka/message-codec.ts'
import { fetch as fetchApi } from '../../../src/lib/kafka/messages/record-messages.ts'
import type { Received, Sent } from '../../../src/lib/kafka/schema.ts'
import { MIRROR_CLIENT_ID_PREFIX } from '../../../src/lib/metadata/mirror.ts'
import type { Random, Timers } from '../../../src/lib/ports.ts'
import { abortedIn } from '../../replica/fetch/committed-batches.ts'
import { withoutEmptyBatches } from '../../replica/fetch/empty-batches.ts'
import { findPreferredReadReplica } from '../../replica/fetch/preferred-read-replica.ts'
import {
  fetch,
  release,
  type FetchDependencies,
  type FetchPartition,
  type IdlePartitions
} from '../../replica/fetch/fetch.ts'
import { authorizeAndFindLeader, authorizeAndFindReplica, type ReadScope } from '../../replica/lookup.ts'
import { isolationOf, type FetchOutcome } from '../../replica/fetch/partition-read.ts'
import type { Partition } from '../../replica/partition.ts'
import { handler, type ApiHandler, type ConnectionContext } from './dispatch.ts'
import { leaderEndpoints, newLeaderOf } from './endpoints.ts'
import {
  isFullRequest,
  newSessionPartition,
  NOT_SENT,
  type FetchSession,
  type FetchSessions,
  type SessionPartition,
  type SessionRead,
  type SessionRequest,
  type SessionRequestPartition
} from './fetch-sessions.ts'
import { pacer } from './paced-handler.ts'
import { withholdingTopic } from './withheld-partitions.ts'

type FetchRequest = Received<typeof fetchApi.request>
type FetchResponse = Sent<typeof fetchApi.response>
type TopicResponse = FetchResponse['responses'][number]

/** The first Fetch version that identifies topics by id. */
const IDS_FROM = 13
/** The first Fetch version that supports fetching from followers (KIP-392). */
const FOLLOWER_FETCH_FROM = 11
/** The replica id used by Kafka's replica verification tool. */
const DEBUG_CONSUMER = -2
/** A `maxBytes` value that reads nothing, not even the first batch. */
const NO_BATCHES = -1
/**
 * If a request lists more partitions than this, duplicate partitions are removed. Each partition is then read only
 * once, as in Kafka.
 */
const UNCHECKED_PARTITIONS_MAX = 10_000

export interface KafkaFetchDependencies extends FetchDependencies {
  readonly brokerId: number
  readonly sessions: FetchSessions
  readonly random: Random
  /** The maximum total size of the records in one response. */
  readonly fetchBytesMax: number
  readonly fetchWaitMsMax: number
  /** The value of follower.fetch.enable. Default: true. */
  readonly redirectsToFollowers?: boolean
}

export function fetchHandler(deps: KafkaFetchDependencies): ApiHandler {
  return handler(fetchApi, async (request, call) => {
    const { version, client, isLarge, timers } = call
    const byId = version >= IDS_FROM
    const requested = requestedPartitions(request, byId)
    const sessionRequest = sessionPart(
      request,
      byId,
      requested.length <= UNCHECKED_PARTITIONS_MAX ? requested : await withoutRepeats(timers, requested)
    )
    const opened = isLarge
      ? await deps.sessions.openPaced(sessionRequest, pacer(timers))
      : deps.sessions.open(sessionRequest)
    if (!opened.ok) return { errorCode: opened.fault.code, sessionId: 0, responses: [] }
    const session = opened.value
    const isFull = isFullRequest(sessionRequest)
    const scope = scopeOf(request, version)
    const rack = deps.redirectsToFollowers === false ? '' : request.rackId
    // The offset stands in for the image, which includes the ACLs, so that an abandoned session does not retain it.
    const read = session?.beginRead(() => [deps.image().offset, client.principal, scope, rack])
    const partitions = read?.partitions ?? sessionRequest.requested.map(newSessionPartition)
    const readOf = (partition: SessionPartition) => toRead(deps, client, partition, byId, rack)
    if (isLarge) await yieldToEventLoop(timers)
    const reads = isLarge ? await pacer(timers)(partitions, readOf) : partitions.map(readOf)
    const isolation = isolationOf(request.isolationLevel)
    // A mirror copies batches as they are stored, and the replica verification tool compares them.
    const hidesEmptyBatches = scope !== 'log end' && !client.clientId.startsWith(MIRROR_CLIENT_ID_PREFIX)
    // While the client is throttled, start at a random partition so that no partition starves. librdkafka rotates its
    // partition order with every request, but a throttled client receives records for only some of its requests. Those
    // requests could all happen to start with the same partition.
    const first =
      session === undefined && client.throttledSinceMs !== undefined && reads.length > 1
        ? deps.random.below(reads.length)
        : 0
    const outcomes = rotated(
      await fetch(
        isLarge ? { ...deps, timers } : deps,
        {
          ...limitsOf(deps, request, reads, session?.size ?? reads.length),
          scope,
          partitions: rotated(reads, first),
          releases: true,
          fileRangeBytesMin: client.fileRangeBytesMin,
          hidesEmptyBatches,
          waitsOut: (from, error) => withholdingTopic(deps, from, error) !== undefined,
          isolation,
          idle: session && idlePartitionsOf(session, read!, reads)
        },
        client
      ),
      -first
    )
    const isThrottled =
      deps.quotas.delayMs(client, 'consumer_byte_rate') > 0 && outcomes.every(({ bytes }) => bytes === 0)
    client.throttledSinceMs = isThrottled ? (client.throttledSinceMs ?? deps.clock.monotonicMs()) : undefined
    const builder = new FetchResponseBuilder(version, isolation === 'committed', hidesEmptyBatches)
    for (const [index, outcome] of outcomes.entries()) {
      if (isLarge && index % SLICE_ELEMENTS === 0) await yieldToEventLoop(timers)
      const partition = partitions[index]!
      const { preferredReplica } = reads[index]!
      if (isFull || preferredReplica !== undefined || hasChanged(partition, outcome)) {
        builder.add(partition, outcome, newLeaderOf(outcome.fault, deps.image(), client), preferredReplica)
      }
      // After an error, the next response must include the partition again, even if it has not changed.
      partition.sentHighWatermark = outcome.fault === undefined ? outcome.highWatermark : NOT_SENT
      partition.sentLogStartOffset = outcome.fault === undefined ? outcome.logStartOffset : NOT_SENT
      partition.previousFault = outcome.fault?.code ?? 0
      if (session === undefined) continue
      if (outcome.bytes > 0) {
        // As in Kafka, the request that creates a session leaves the partitions in the order that the client chose.
        if (!isFull) session.moveToEnd(partition)
      } else if (outcome.fault === undefined && outcome.highWatermark === partition.offset && scope !== 'log end') {
        const replica = findIdleReplica(deps, client.principal, partition, byId, rack)
        if (replica !== undefined) session.markIdle(read!, partition, replica.watchers)
      }
    }
    session?.endRead(read!)
    call.whenSent = () => {
      release(outcomes)
    }
    return {
      errorCode: 0,
      sessionId: session?.id ?? 0,
      responses: builder.responses,
      nodeEndpoints: leaderEndpoints(outcomes, deps.image(), client)
    }
  })
}

/** Adapts a session for `fetch`. The partitions that it takes are appended to `read.partitions` and `reads`. */
function idlePartitionsOf(session: FetchSession, read: SessionRead, reads: PlannedRead[]): IdlePartitions {
  return {
    get count() {
      return session.idleCount + read.activated.length
    },
    get maxBytes() {
      return read.activated.reduce((sum, { maxBytes }) => sum + maxBytes, session.idleMaxBytes)
    },
    takeChanged: (onChange) => {
      const taken = session.takeActivated(read, onChange).map((partition) => localRead(partition, session.byId))
      for (const one of taken) reads.push(one)
      return taken
    }
  }
}

/**
 * Returns the replica of a session's partition if the consumer has nothing to learn about it until the replica notifies
 * its watchers. They are not notified when a follower truncates its log, so only a leader qualifies. Nor are they
 * notified when a follower catches up and becomes the preferred read replica.
 */
function findIdleReplica(
  deps: KafkaFetchDependencies,
  reader: Principal,
  partition: SessionPartition,
  byId: boolean,
  rack: string
): Partition | undefined {
  const found = authorizeAndFindLeader(deps, reader, 'fetch', localRead(partition, byId))
  if (!found.ok) return undefined
  const replica = found.value
  const { highWatermark, logStartOffset } = replica.log
  if (partition.sentHighWatermark !== highWatermark || partition.sentLogStartOffset !== logStartOffset) return undefined
  if (rack === '') return replica
  const { brokers } = deps.image()
  const mayRedirect =
    brokers.get(deps.brokerId)?.rack !== rack && replica.image.replicas.some((id) => brokers.get(id)?.rack === rack)
  return mayRedirect ? undefined : replica
}

/** Rotates the list so that it starts at index `first`. A negative index counts from the end. */
function rotated<T>(list: readonly T[], first: number): readonly T[] {
  return first === 0 ? list : [...list.slice(first), ...list.slice(0, first)]
}

function scopeOf({ replicaId, replicaState }: FetchRequest, version: number): ReadScope {
  if ((replicaState?.replicaId ?? replicaId) === DEBUG_CONSUMER) return 'log end'
  return version >= FOLLOWER_FETCH_FROM ? 'replica' : 'leader'
}

interface PlannedRead extends FetchPartition {
  /** The id of the broker to which the consumer is redirected. If it is set, no records are read from this broker. */
  readonly preferredReplica: number | undefined
}

function localRead(from: SessionPartition, byId: boolean): PlannedRead {
  const { maxBytes, partition, offset, leaderEpoch, previousFault, topic } = from
  const topicId = byId ? topic : undefined
  return { topic, topicId, partition, offset, leaderEpoch, previousFault, maxBytes, preferredReplica: undefined }
}

function toRead(
  deps: KafkaFetchDependencies,
  { listener, principal: reader }: ConnectionContext,
  from: SessionPartition,
  byId: boolean,
  rack: string
): PlannedRead {
  const requested = localRead(from, byId)
  const found = rack === '' ? undefined : authorizeAndFindReplica(deps, reader, 'fetch', requested)
  if (found?.ok !== true) return requested
  const preferredReplica = findPreferredReadReplica(
    deps.image(),
    found.value,
    deps.brokerId,
    rack,
    from.offset,
    listener
  )
  if (preferredReplica === undefined) return requested
  found.value.hasRedirectedConsumer = true
  found.value.leader?.recordRedirect(preferredReplica)
  return { ...requested, maxBytes: NO_BATCHES, preferredReplica }
}

/**
 * Returns the fetch limits. A request does not wait if it has no partitions, or if the client is being redirected to a
 * preferred read replica for any partition.
 */
function limitsOf(
  deps: KafkaFetchDependencies,
  request: FetchRequest,
  reads: readonly PlannedRead[],
  partitionCount: number
) {
  const canWait =
    request.minBytes > 0 && partitionCount > 0 && reads.every(({ preferredReplica }) => preferredReplica === undefined)
  return {
    maxWaitMs: canWait ? clamp(request.maxWaitMs, deps.fetchWaitMsMax) : 0,
    minBytes: clamp(request.minBytes, deps.fetchBytesMax),
    maxBytes: clamp(request.maxBytes, deps.fetchBytesMax)
  }
}

function clamp(value: number, max: number): number {
  return Math.min(Math.max(value, 0), max)
}

function requestedPartitions(request: FetchRequest, byId: boolean): SessionRequestPartition[] {
  const requested: SessionRequestPartition[] = []
  for (const { topic, topicId, partitions } of request.topics) {
    for (const { partition, fetchOffset, currentLeaderEpoch, partitionMaxBytes } of partitions) {
      requested.push({
        topic: byId ? topicId : topic,
        partition,
        offset: fetchOffset,
        leaderEpoch: currentLeaderEpoch,
        maxBytes: Math.max(partitionMaxBytes, 0)
      })
    }
  }
  return requested
}

function sessionPart(
  request: FetchRequest,
  byId: boolean,
  requested: readonly SessionRequestPartition[]
): SessionRequest {
  return {
    sessionId: request.sessionId,
    sessionEpoch: request.sessionEpoch,
    byId,
    requested,
    forgotten: request.forgottenTopicsData.map(({ topic, topicId, partitions }) => ({
      topic: byId ? topicId : topic,
      partitions
    }))
  }
}

async function withoutRepeats(
  timers: Timers,
  requested: readonly SessionRequestPartition[]
): Promise<SessionRequestPartition[]> {
  const seen = new Map<string, Set<number>>()
  const distinct: SessionRequestPartition[] = []
  await pacer(timers)(requested, (one) => {
    const partitions = getOrCreate(seen, one.topic, () => new Set<number>())
    if (!partitions.has(one.partition)) distinct.push(one)
    partitions.add(one.partition)
  })
  return distinct
}

function hasChanged(
  partition: SessionPartition,
  { fault, bytes, highWatermark, logStartOffset }: FetchOutcome
): boolean {
  return (
    fault !== undefined ||
    bytes > 0 ||
    highWatermark !== partition.sentHighWatermark ||
    logStartOffset !== partition.sentLogStartOffset
  )
}

/** Builds a Fetch response in read order. Consecutive partitions of the same topic share one topic entry. */
class FetchResponseBuilder {
  readonly responses: TopicResponse[] = []
  readonly #version: number
  readonly #committed: boolean
  readonly #hidesEmptyBatches: boolean
  #topic: string | undefined
  #partitions: TopicResponse['partitions'][number][] = []

  constructor(version: number, committed: boolean, hidesEmptyBatches: boolean) {
    this.#hidesEmptyBatches = hidesEmptyBatches
    this.#version = version
    this.#committed = committed
  }

  add(
    { topic, partition }: SessionPartition,
    outcome: FetchOutcome,
    leader: Fault['leader'],
    preferredReadReplica = -1
  ): void {
    if (topic !== this.#topic) {
      this.#topic = topic
      this.#partitions = []
      this.responses.push({
        ...(this.#version >= IDS_FROM ? { topicId: topic } : { topic }),
        partitions: this.#partitions
      })
    }
    const { fault, ranges } = outcome
    const parts = this.#hidesEmptyBatches ? withoutEmptyBatches(outcome.parts) : outcome.parts
    // As in Kafka, the offsets are -1 on error, because clients would otherwise treat them as valid.
    const { highWatermark, lastStableOffset, logStartOffset } =
      fault === undefined ? outcome : { highWatermark: -1, lastStableOffset: -1, logStartOffset: -1 }
    this.#partitions.push({
      partitionIndex: partition,
      errorCode: fault?.code ?? 0,
      highWatermark,
      lastStableOffset,
      logStartOffset,
      records: ranges === undefined ? parts : [...ranges, ...parts],
      preferredReadReplica,
      abortedTransactions: this.#committed ? abortedIn(parts, outcome.aborted) : null,
      ...(leader === undefined ? {} : { currentLeader: { leaderId: leader.id, leaderEpoch: leader.leaderEpoch } })
    })
  }
}
