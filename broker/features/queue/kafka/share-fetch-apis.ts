// The handlers for ShareFetch and ShareAcknowledge (KIP-932), which the members of a share group send to partition
// leaders. Version 2 adds lock renewal (KIP-1222) and a strict record limit (KIP-1206).

import { actionOf } from '../../../../src/lib/access/operations.ts'
import { err, errFrom, ErrorCode, ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import type { TableBudget } from '../../../../src/lib/base/memory/table-budget.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { BrokerConfig } from '../../../../src/lib/config/keys.ts'
import { shareAcknowledge, shareFetch } from '../../../../src/lib/kafka/messages/share-fetch-messages.ts'
import type { Received, Sent } from '../../../../src/lib/kafka/schema.ts'
import { MEMBER_ID_LENGTH_MAX, ShareAcquireMode, ShareSessionEpoch } from '../../../../src/lib/kafka/share-protocol.ts'
import { checkFeatureLevel } from '../../../../src/lib/metadata/feature-level.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { GROUP_ID_BYTES_MAX } from '../../../group/group-coordinator.ts'
import type { FetchDependencies } from '../../../replica/fetch/fetch.ts'
import type { Acquisition, PartitionId, Shares } from '../share-types.ts'
import { errorFields } from '../../../listener/kafka/admin-requests.ts'
import type { ApiHandler, ConnectionContext, RequestContext } from '../../../listener/kafka/dispatch.ts'
import { leaderEndpoints, newLeaderOf } from '../../../listener/kafka/endpoints.ts'
import { sharePartitionFault } from '../../../listener/kafka/error-codes.ts'
import { faultResponse } from '../../../listener/kafka/error-responses.ts'
import { pacedHandler, type MapPaced } from '../../../listener/kafka/paced-handler.ts'
import { acknowledge, requestedPartitions, type RequestedPartition } from './share-acknowledgements.ts'
import { ShareFetch } from './share-fetch.ts'
import {
  partitionKey,
  ShareSessions,
  type SessionPartition,
  type ShareMember,
  type ShareSession
} from './share-sessions.ts'

export interface ShareFetchDependencies extends FetchDependencies {
  readonly shares: Shares
  readonly tables: TableBudget
  readonly config: Pick<BrokerConfig, 'fetch.max.bytes' | 'fetch.max.wait.ms' | 'group.share.max.share.sessions'>
}

type FetchRequest = Received<typeof shareFetch.request>
type AcknowledgeRequest = Received<typeof shareAcknowledge.request>

/** What a response says about one partition. */
interface Outcome extends PartitionId {
  fault: Fault | undefined
  acknowledgeFault?: Fault | undefined
  acquisition?: Acquisition | undefined
}

export function shareFetchHandlers(deps: ShareFetchDependencies): readonly ApiHandler[] {
  const sessions = new ShareSessions(deps)
  return [
    pacedHandler(shareFetch, (request, call, mapPaced) => handleFetch(deps, sessions, request, call, mapPaced)),
    pacedHandler(shareAcknowledge, async (request, { client }, mapPaced) => {
      const member = findMember(deps, request, client)
      if (!member.ok) return faultResponse(shareAcknowledge, request, member.fault)
      const session = sessions.resume(member.value, client, request.shareSessionEpoch)
      if (!session.ok) return faultResponse(shareAcknowledge, request, session.fault)
      const requested = requestedPartitions(request.topics)
      const faults = await acknowledgeAll(
        deps,
        { sessions, session: session.value, request, client },
        requested,
        mapPaced
      )
      const outcomes = requested.map((id, index) => ({ ...id, fault: faults[index] }))
      return {
        errorCode: 0,
        acquisitionLockTimeoutMs: deps.shares.lockDurationMs(member.value.groupId),
        responses: byTopicId(outcomes, ({ fault, partition }) => ({
          partitionIndex: partition,
          ...errorFields(fault),
          currentLeader: currentLeaderOf(newLeaderOf(fault, deps.image(), client))
        })),
        nodeEndpoints: leaderEndpoints(outcomes, deps.image(), client) ?? []
      }
    })
  ]
}

async function handleFetch(
  deps: ShareFetchDependencies,
  sessions: ShareSessions,
  request: FetchRequest,
  { client, timers }: RequestContext,
  mapPaced: MapPaced
): Promise<Sent<typeof shareFetch.response>> {
  const member = findMember(deps, request, client)
  if (!member.ok) return faultResponse(shareFetch, request, member.fault)
  const requested = requestedPartitions(request.topics)
  const hasAcks = requested.some(({ batches }) => batches.length > 0)
  const maxWaitMs = Math.min(Math.max(request.maxWaitMs, 0), deps.config['fetch.max.wait.ms'])
  const found = findSession(sessions, member.value, client, request, requested)
  if (!found.ok) {
    // As in Kafka, the delay keeps a client that cannot get a session from retrying in a tight loop.
    const isFull = found.fault.code === ErrorCode.SHARE_SESSION_LIMIT_REACHED
    if (isFull && maxWaitMs > 0) await pause(timers, maxWaitMs, client.signal)
    return faultResponse(shareFetch, request, found.fault)
  }
  const session = found.value
  const acked = hasAcks ? requested : []
  // Acquire without awaiting the acknowledgements, so that both share one write to the coordinator.
  const acknowledged = acknowledgeAll(deps, { sessions, session, request, client }, acked, mapPaced)
  const { batchSize, maxBytes, maxRecords, shareAcquireMode, shareSessionEpoch } = request
  const fetches = maxRecords > 0 && maxBytes > 0 && shareSessionEpoch !== ShareSessionEpoch.CLOSE
  const fetch = fetches ? new ShareFetch(deps, session, client, timers) : undefined
  const limits = {
    maxWaitMs,
    maxRecords,
    maxBytes: Math.min(maxBytes, deps.config['fetch.max.bytes']),
    isStrict: shareAcquireMode === ShareAcquireMode.RECORD_LIMIT,
    batchSize: batchSize > 0 ? batchSize : undefined
  }
  await fetch?.run(limits, acknowledged)
  const outcomes = fetch?.isCanceled === false ? fetchOutcomes(session, fetch) : new Map<string, Outcome>()
  for (const [index, fault] of (await acknowledged).entries()) {
    const id = acked[index]!
    getOrCreate(outcomes, partitionKey(id), (): Outcome => ({ ...id, fault: undefined })).acknowledgeFault = fault
  }
  return fetchResponse(deps, member.value, client, [...outcomes.values()])
}

/** Checks the feature level, the ids and the permission to read the group. */
function findMember(
  deps: ShareFetchDependencies,
  { groupId, memberId }: AcknowledgeRequest,
  { principal }: ConnectionContext
): Result<ShareMember> {
  const disabled = checkFeatureLevel(deps.image(), FEATURE_LEVELS.shareGroups, 'a share group')
  if (disabled !== undefined) return errFrom({ ...disabled, code: ErrorCode.UNSUPPORTED_VERSION })
  if (groupId === null) return err('INVALID_REQUEST', 'the group id must not be null')
  const denied = deps.access.authorize(principal, actionOf('Queues/Work'), groupId)
  if (denied !== undefined) return errFrom(denied)
  const bytes = Buffer.byteLength(groupId)
  const length = memberId?.length ?? 0
  if (bytes > GROUP_ID_BYTES_MAX) {
    return err('INVALID_REQUEST', `invalid group id length of ${bytes} bytes: expected 1 to ${GROUP_ID_BYTES_MAX}`)
  }
  if (length === 0 || length > MEMBER_ID_LENGTH_MAX) {
    return err('INVALID_REQUEST', `invalid member id length of ${length}: expected 1 to ${MEMBER_ID_LENGTH_MAX}`)
  }
  return ok({ groupId, memberId: memberId! })
}

/** Opens or resumes the session of a ShareFetch request, and updates its partitions. */
function findSession(
  sessions: ShareSessions,
  member: ShareMember,
  client: ConnectionContext,
  request: FetchRequest,
  requested: readonly RequestedPartition[]
): Result<ShareSession> {
  const { isRenewAck, maxBytes, maxRecords, maxWaitMs, minBytes, shareSessionEpoch: epoch } = request
  if (isRenewAck && [maxBytes, minBytes, maxRecords, maxWaitMs].some((limit) => limit !== 0)) {
    return err('INVALID_REQUEST', 'with IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0')
  }
  const opens = epoch === ShareSessionEpoch.OPEN
  if (opens && requested.some(({ batches }) => batches.length > 0)) {
    return err('INVALID_REQUEST', 'a request that opens a share session cannot contain acknowledgements')
  }
  const found = opens ? sessions.open(member, client) : sessions.resume(member, client, epoch)
  if (!found.ok || epoch === ShareSessionEpoch.CLOSE) return found
  const forgotten = (opens ? [] : request.forgottenTopicsData).flatMap(({ partitions, topicId }) =>
    partitions.map((partition) => ({ topicId, partition }))
  )
  return sessions.update(found.value, requested, forgotten)
}

interface SessionRequest {
  readonly sessions: ShareSessions
  readonly session: ShareSession
  readonly request: AcknowledgeRequest
  readonly client: ConnectionContext
}

/** Resolves with each partition's error. If the request closes its session, the session is closed afterwards. */
async function acknowledgeAll(
  deps: ShareFetchDependencies,
  { client: { principal }, request, session, sessions }: SessionRequest,
  requested: readonly RequestedPartition[],
  mapPaced: MapPaced
): Promise<readonly (Fault | undefined)[]> {
  const context = { consumer: session.consumer, principal, isRenewAck: request.isRenewAck }
  try {
    const faults = await mapPaced(
      requested,
      (partition) => acknowledge(deps, context, partition),
      ({ batches }) => 1 + batches.length / 10
    )
    return faults.map((fault) => fault && sharePartitionFault(fault, 'acknowledge'))
  } finally {
    if (request.shareSessionEpoch === ShareSessionEpoch.CLOSE) sessions.close(session)
  }
}

/** Selects the partitions that have records or an error, that have recovered from one, or that are new. */
function fetchOutcomes({ partitions }: ShareSession, { acquisitions, faults }: ShareFetch): Map<string, Outcome> {
  const outcomes = new Map<string, Outcome>()
  for (const [key, entry] of partitions) {
    const acquisition = acquisitions.get(entry)
    const fault = faults.get(entry)
    if (acquisition === undefined && fault === undefined && entry.sentCode === 0) continue
    entry.sentCode = fault?.code ?? 0
    const { partition, topicId } = entry
    outcomes.set(key, { topicId, partition, acquisition, fault: fault && fetchFault(entry, fault) })
  }
  return outcomes
}

/**
 * As in Kafka, a topic that is deleted during the session gets UNKNOWN_TOPIC_OR_PARTITION. franz-go retries that error
 * silently, but passes a repeated UNKNOWN_TOPIC_ID on to the application.
 */
function fetchFault({ wasKnown }: SessionPartition, fault: Fault): Fault {
  const isDeleted = wasKnown && fault.code === ErrorCode.UNKNOWN_TOPIC_ID
  return sharePartitionFault(isDeleted ? { ...fault, code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION } : fault, 'fetch')
}

function fetchResponse(
  deps: ShareFetchDependencies,
  { groupId }: ShareMember,
  client: ConnectionContext,
  outcomes: readonly Outcome[]
): Sent<typeof shareFetch.response> {
  const bytes = outcomes.reduce((sum, { acquisition }) => sum + (acquisition?.bytes ?? 0), 0)
  deps.metrics.count('weir_fetched_bytes_total', bytes)
  const faults = outcomes.map(({ acknowledgeFault, fault }) => ({ fault: fault ?? acknowledgeFault }))
  return {
    errorCode: 0,
    acquisitionLockTimeoutMs: deps.shares.lockDurationMs(groupId),
    responses: byTopicId(outcomes, ({ acknowledgeFault, acquisition, fault, partition }) => {
      const { errorCode: acknowledgeErrorCode, errorMessage: acknowledgeErrorMessage } = errorFields(acknowledgeFault)
      return {
        partitionIndex: partition,
        ...errorFields(fault),
        acknowledgeErrorCode,
        acknowledgeErrorMessage,
        currentLeader: currentLeaderOf(newLeaderOf(fault ?? acknowledgeFault, deps.image(), client)),
        records: acquisition?.parts ?? [],
        acquiredRecords: (acquisition?.ranges ?? []).map(({ deliveryCount, first, last }) => ({
          firstOffset: first,
          lastOffset: last,
          deliveryCount
        }))
      }
    }),
    nodeEndpoints: leaderEndpoints(faults, deps.image(), client) ?? []
  }
}

/** Without a hint, the id is -1, because older releases of franz-go take any other id for the new leader. */
function currentLeaderOf(leader: Fault['leader']): { leaderId: number; leaderEpoch: number } {
  return { leaderId: leader?.id ?? -1, leaderEpoch: leader?.leaderEpoch ?? -1 }
}

function byTopicId<T extends PartitionId, Out>(items: readonly T[], toResult: (item: T) => Out) {
  const topics = new Map<string, Out[]>()
  for (const item of items) getOrCreate(topics, item.topicId, () => []).push(toResult(item))
  return Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }))
}

function pause(timers: Timers, delayMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      timers.cancel(timer)
      signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = timers.after(delayMs, end)
    signal.addEventListener('abort', end)
  })
}
