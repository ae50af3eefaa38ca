// Resolves positions (start, end, timestamp or distance from the end) to offsets by querying the partition leaders.

import { noop } from '../../lib/base/async.ts'
import { weirError } from '../../lib/base/error-code.ts'
import type { Isolation, ListOffsetsResult } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { TopicIdPartition } from './fetched-partition.ts'
import type { Position, TopicPartition } from '../types.ts'

/** The special values of `ListOffsetsPartition.timestamp`. */
const END = -1
const START = -2
const CALL_TIMEOUT_MS = 2_000

export interface PositionQuery extends TopicPartition {
  /** The expected id of the topic. If it is set and the actual id differs, the lookup fails with UNKNOWN_TOPIC_ID. */
  readonly topicId?: string | undefined
  readonly position: Position
  /** The isolation level, which must be the same for all queries of one lookup. Default: read uncommitted. */
  readonly isolation?: Isolation
}
export interface ResolvedOffset {
  readonly offset: number
  readonly timestamp: number
}

interface ListOffsetsQuery extends Omit<PositionQuery, 'position'> {
  readonly timestamp: number
  readonly isolation: Isolation
}

/** Returns one result per request, in the same order. Throws INVALID_REQUEST if a position is malformed. */
export async function resolvePositions(
  cluster: ClusterClient,
  requests: readonly PositionQuery[],
  deadlineMs: number
): Promise<readonly ResolvedOffset[]> {
  for (const { position } of requests) checkPosition(position)
  const first = await listOffsets(
    cluster,
    requests.map((request) => ({ ...request, timestamp: firstTimestampOf(request.position) })),
    deadlineMs
  )
  // For `fromEnd` and timestamp positions, the lookup above fetched the end offset, and a second lookup is needed. For
  // `fromEnd`, the second lookup finds the log start offset, which is the lower bound of the result. For a timestamp,
  // it finds the first matching record, and the end offset is used if no record matches. The end offset is fetched
  // first so that a record written between the two lookups is not skipped.
  const second = await listOffsets(
    cluster,
    requests.map((request) => ({ ...request, timestamp: secondTimestampOf(request.position) })),
    deadlineMs
  )
  return requests.map(({ position }, index) => {
    const anchor = first[index]!
    const goal = second[index]!
    if (typeof position === 'number') return { offset: position, timestamp: -1 }
    if (typeof position === 'string') return anchor
    if ('fromEnd' in position) {
      return { offset: Math.max(anchor.offset - position.fromEnd, goal.offset), timestamp: -1 }
    }
    return goal.offset < 0 ? anchor : goal
  })
}

/** Returns `offset` clamped to the range from the log start offset to the end of the partition. */
export async function nearestOffset(
  cluster: ClusterClient,
  request: TopicIdPartition,
  offset: number,
  deadlineMs: number
): Promise<number> {
  const nearest = async () => {
    const [start, end] = await resolvePositions(
      cluster,
      [
        { ...request, position: 'start' },
        { ...request, position: 'end' }
      ],
      deadlineMs
    )
    return Math.max(start!.offset, Math.min(offset, end!.offset))
  }
  const found = await nearest()
  if (found >= offset) return found
  // The end offset may be too low because it came from a stale leader. Ask the controller for the current leader and
  // try again.
  await cluster.confirmLeader(request.topic, request.partition, 'short-log', deadlineMs)
  return nearest()
}

export function checkPosition(position: Position): void {
  if (position === 'start' || position === 'end') return
  const number =
    typeof position === 'number' ? position : 'timestamp' in position ? position.timestamp : position.fromEnd
  if (Number.isSafeInteger(number) && number >= 0) return
  throw weirError(
    'INVALID_REQUEST',
    `invalid position ${JSON.stringify(position)}`,
    "use 'start', 'end', an offset >= 0, { timestamp } or { fromEnd }"
  )
}

/** Returns the timestamp for the first ListOffsets request, or undefined if the position does not need one. */
function firstTimestampOf(position: Position): number | undefined {
  return typeof position === 'number' ? undefined : position === 'start' ? START : END
}

/** Returns the timestamp for the second ListOffsets request, or undefined if the position does not need one. */
function secondTimestampOf(position: Position): number | undefined {
  if (typeof position !== 'object') return undefined
  return 'timestamp' in position ? position.timestamp : START
}

/** Returns one result per query, in the same order. Skips queries without a timestamp, and retries retriable errors. */
async function listOffsets(
  cluster: ClusterClient,
  queries: readonly (Omit<PositionQuery, 'position'> & { readonly timestamp: number | undefined })[],
  deadlineMs: number
): Promise<readonly ResolvedOffset[]> {
  const resolved = queries.map((): ResolvedOffset => ({ offset: -1, timestamp: -1 }))
  const open = new Map<number, ListOffsetsQuery>()
  for (const [index, { topic, topicId, partition, timestamp, isolation = 0 }] of queries.entries()) {
    if (timestamp !== undefined) open.set(index, { topic, topicId, partition, timestamp, isolation })
  }
  let failure: unknown
  for (let attempt = 0; open.size > 0; attempt++) {
    if (attempt > 0) {
      await cluster.backOff(attempt - 1, deadlineMs, failure)
      await cluster.refresh().catch(noop)
    }
    for (const topic of new Set([...open.values()].map((query) => query.topic)))
      await cluster.trackTopic(topic, deadlineMs)
    for (const { topic, partition, timestamp } of open.values()) {
      // A stale leader may lack records that this client has written. Its start offset hides none of them.
      if (timestamp === START || !cluster.hasConflictingHint(topic, partition)) continue
      await cluster.confirmLeader(topic, partition, 'conflicting-hint', deadlineMs)
    }
    const failures = await Promise.all(
      [...groupByLeader(cluster, open)].map(([address, indices]) =>
        queryLeader(cluster, address, indices, open, resolved, deadlineMs)
      )
    )
    failure =
      failures.find((failed) => failed !== undefined) ??
      weirError(
        'LEADER_NOT_AVAILABLE',
        `no leader for ${formatPartitions(open)}`,
        'run `weir partition list --unhealthy` to see which replicas are missing'
      )
  }
  return resolved
}

function groupByLeader(cluster: ClusterClient, open: ReadonlyMap<number, ListOffsetsQuery>): Map<string, number[]> {
  const groups = new Map<string, number[]>()
  for (const [index, { topic, topicId, partition }] of open) {
    const view = cluster.topic(topic)
    if (topicId !== undefined && view !== undefined && view.topicId !== topicId) {
      throw weirError('UNKNOWN_TOPIC_ID', `topic ${topic} was deleted and re-created`, 'poll, then try again')
    }
    const count = view?.partitions.length ?? Infinity
    if (partition < 0 || partition >= count) {
      throw weirError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `partition ${partition} does not exist: topic ${topic} has partitions 0 to ${count - 1}`
      )
    }
    const address = cluster.partition(topic, partition)?.address ?? ''
    if (address === '') continue
    if (!groups.has(address)) groups.set(address, [])
    groups.get(address)!.push(index)
  }
  return groups
}

/**
 * Queries one leader and removes the completed queries from `open`. Resolves with a retriable error if one occurred,
 * and rejects with any other error.
 */
async function queryLeader(
  cluster: ClusterClient,
  address: string,
  indices: readonly number[],
  open: Map<number, ListOffsetsQuery>,
  resolved: ResolvedOffset[],
  deadlineMs: number
): Promise<unknown> {
  const partitions = indices.map((index) => {
    const query = open.get(index)!
    return { ...query, leaderEpoch: cluster.partition(query.topic, query.partition)?.leaderEpoch ?? -1 }
  })
  const { isolation } = open.get(indices[0]!)!
  let results: readonly ListOffsetsResult[]
  try {
    const timeoutMs = Math.min(deadlineMs - cluster.nowMs, CALL_TIMEOUT_MS)
    const leader = cluster.brokerAt(address)
    results = (await cluster.callAt(leader, methods.data.listOffsets, { partitions, isolation }, timeoutMs)).partitions
  } catch (error) {
    if (isRetriableError(error)) return error
    throw asWeirError(error)
  }
  let failure: unknown
  for (const [at, result] of results.entries()) {
    const error = errorOf(result.status)
    const index = indices[at]!
    if (error === undefined) {
      resolved[index] = { offset: result.offset, timestamp: result.timestamp }
      open.delete(index)
      continue
    }
    if (!error.retriable) throw error
    if (error.leader !== undefined) cluster.applyLeaderHint(result.topic, result.partition, error.leader)
    failure = error
  }
  return failure
}

function formatPartitions(open: ReadonlyMap<number, ListOffsetsQuery>): string {
  const names = [...open.values()].map(({ topic, partition }) => `${topic}-${partition}`)
  return names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${names.length - 5} more` : names.join(', ')
}
