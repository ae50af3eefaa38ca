// Resolves positions (start, end, timestamp, distance from the end) to offsets, by asking the partition leaders.

import { weirError } from '../../base/error-code.ts'
import type { Isolation, ListOffsetsResult } from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { errorOf } from '../../rpc/status-codec.ts'
import { asWeirError, worthRetrying } from '../errors.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { TopicIdPartition } from './fetched-partition.ts'
import type { Position, TopicPartition } from '../types.ts'

/** As in ListOffsetsPartition.timestamp. */
const END = -1
const START = -2
const CALL_TIMEOUT_MS = 2_000

export interface PlaceWanted extends TopicPartition {
  /** If given, the lookup fails with UNKNOWN_TOPIC_ID when the metadata has another topic of this name. */
  readonly topicId?: string | undefined
  readonly position: Position
  /** As in a request, where all places have the same. Default: of all records. */
  readonly isolation?: Isolation
}
export interface Place {
  readonly offset: number
  readonly timestamp: number
}

interface Query extends Omit<PlaceWanted, 'position'> {
  readonly timestamp: number
  readonly isolation: Isolation
}

/** Returns one place for each of `wanted`, in the same order. Throws INVALID_REQUEST on a malformed position. */
export async function resolvePositions(
  cluster: ClusterClient,
  wanted: readonly PlaceWanted[],
  deadlineMs: number
): Promise<readonly Place[]> {
  for (const { position } of wanted) checkPosition(position)
  const first = await listOffsets(
    cluster,
    wanted.map((place) => ({ ...place, timestamp: anchorOf(place.position) })),
    deadlineMs
  )
  // A timestamp later than every record resolves to the end. The end is asked first: a record written between the two
  // requests may have such a timestamp, and must not be skipped. A distance from the end is limited by the start.
  const second = await listOffsets(
    cluster,
    wanted.map((place) => ({ ...place, timestamp: goalOf(place.position) })),
    deadlineMs
  )
  return wanted.map(({ position }, index) => {
    const [anchor, goal] = [first[index]!, second[index]!]
    if (typeof position === 'number') return { offset: position, timestamp: -1 }
    if (typeof position === 'string') return anchor
    if ('fromEnd' in position) {
      return { offset: Math.max(anchor.offset - position.fromEnd, goal.offset), timestamp: -1 }
    }
    return goal.offset < 0 ? anchor : goal
  })
}

/** `offset`, or what is nearest to it of the offsets that exist. */
export async function nearestOffset(
  cluster: ClusterClient,
  place: TopicIdPartition,
  offset: number,
  deadlineMs: number
): Promise<number> {
  const nearest = async () => {
    const [start, end] = await resolvePositions(
      cluster,
      [
        { ...place, position: 'start' },
        { ...place, position: 'end' }
      ],
      deadlineMs
    )
    return Math.max(start!.offset, Math.min(offset, end!.offset))
  }
  const found = await nearest()
  if (found >= offset) return found
  // A former leader that has not heard of its successor names an end that is too early. The controller knows who leads.
  cluster.suspect(cluster.partition(place.topic, place.partition)?.address ?? '')
  const { topics } = await cluster.callAny(methods.admin.describeTopics, { names: [place.topic] }, deadlineMs)
  const now = topics[0]?.topic?.partitions[place.partition]
  if (now !== undefined) {
    cluster.hint(place.topic, place.partition, { id: now.leader, address: '', leaderEpoch: now.leaderEpoch })
  }
  return nearest()
}

export function checkPosition(position: Position): void {
  if (position === 'start' || position === 'end') return
  const number =
    typeof position === 'number' ? position : 'timestamp' in position ? position.timestamp : position.fromEnd
  if (Number.isSafeInteger(number) && number >= 0) return
  throw weirError(
    'INVALID_REQUEST',
    `position ${JSON.stringify(position)}`,
    "use 'start', 'end', an offset >= 0, { timestamp } or { fromEnd }"
  )
}

/** The timestamp of the first request; undefined when none is needed. */
function anchorOf(position: Position): number | undefined {
  return typeof position === 'number' ? undefined : position === 'start' ? START : END
}

/** The timestamp of the second request; undefined when none is needed. */
function goalOf(position: Position): number | undefined {
  if (typeof position !== 'object') return undefined
  return 'timestamp' in position ? position.timestamp : START
}

/**
 * Returns one place per query, in the same order; queries without a timestamp are skipped. Retries retriable errors.
 */
async function listOffsets(
  cluster: ClusterClient,
  queries: readonly (Omit<PlaceWanted, 'position'> & { readonly timestamp: number | undefined })[],
  deadlineMs: number
): Promise<readonly Place[]> {
  const places = queries.map((): Place => ({ offset: -1, timestamp: -1 }))
  const open = new Map<number, Query>()
  for (const [index, { topic, topicId, partition, timestamp, isolation = 0 }] of queries.entries()) {
    if (timestamp !== undefined) open.set(index, { topic, topicId, partition, timestamp, isolation })
  }
  let failure: unknown
  for (let attempt = 0; open.size > 0; attempt++) {
    if (attempt > 0) {
      await cluster.pause(attempt - 1, deadlineMs, failure)
      await cluster.refresh().catch((error: unknown) => {
        failure ??= error
      })
    }
    for (const topic of new Set([...open.values()].map((query) => query.topic))) await cluster.follow(topic, deadlineMs)
    const failures = await Promise.all(
      [...byLeader(cluster, open)].map(([address, indices]) =>
        askLeader(cluster, address, indices, open, places, deadlineMs)
      )
    )
    failure =
      failures.find((failed) => failed !== undefined) ??
      weirError(
        'LEADER_NOT_AVAILABLE',
        `no leader for ${describe(open)}`,
        '`weir partition list --unhealthy` shows which replicas are missing'
      )
  }
  return places
}

function byLeader(cluster: ClusterClient, open: ReadonlyMap<number, Query>): Map<string, number[]> {
  const groups = new Map<string, number[]>()
  for (const [index, { topic, topicId, partition }] of open) {
    const view = cluster.topic(topic)
    if (topicId !== undefined && view !== undefined && view.topicId !== topicId) {
      throw weirError('UNKNOWN_TOPIC_ID', `topic ${topic} was deleted and re-created`, 'poll, then try again')
    }
    const count = view?.partitions.length ?? Infinity
    if (partition < 0 || partition >= count) {
      throw weirError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} has partitions 0 to ${count - 1}, not ${partition}`)
    }
    const address = cluster.partition(topic, partition)?.address ?? ''
    if (address === '') continue
    if (!groups.has(address)) groups.set(address, [])
    groups.get(address)!.push(index)
  }
  return groups
}

/** Removes answered queries from `open`. Resolves with a retriable failure, if any; rejects with any other. */
async function askLeader(
  cluster: ClusterClient,
  address: string,
  indices: readonly number[],
  open: Map<number, Query>,
  places: Place[],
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
    results = (await cluster.callAt(address, methods.data.listOffsets, { partitions, isolation }, timeoutMs)).partitions
  } catch (error) {
    if (worthRetrying(error)) return error
    throw asWeirError(error)
  }
  let failure: unknown
  for (const [at, result] of results.entries()) {
    const error = errorOf(result.status)
    const index = indices[at]!
    if (error === undefined) {
      places[index] = { offset: result.offset, timestamp: result.timestamp }
      open.delete(index)
      continue
    }
    if (!error.retriable) throw error
    if (error.leader !== undefined) cluster.hint(result.topic, result.partition, error.leader)
    failure = error
  }
  return failure
}

function describe(open: ReadonlyMap<number, Query>): string {
  const names = [...open.values()].map(({ topic, partition }) => `${topic}-${partition}`)
  return names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${names.length - 5} more` : names.join(', ')
}
