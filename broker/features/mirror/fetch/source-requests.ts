// The requests that a mirror sends to the leader of a source partition. Each names the expected leader epoch, so that a
// broker with other metadata rejects it.

import { err, errorName, ok, weirError, WeirError, type Err, type Result } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import type { FetchResult, SourceConnection } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { listOffsets, offsetForLeaderEpoch, type fetch } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { NO_UUID, type Sent } from '../../../../src/lib/kafka/schema.ts'
import { scanBatches, type FetchedBatches } from './fetched-batches.ts'
import type { FetchPosition } from './source-session.ts'

export const PAGE_BYTES = 512 * 1024
/** The last version of Fetch that identifies topics by name. */
const BY_NAME_VERSION = 12
const CONSUMER = -1
const TIMESTAMPS = { start: -2, end: -1 }
const READ_UNCOMMITTED = 0
const READ_COMMITTED = 1

export type FetchedPartition = FetchResult['response']['responses'][number]['partitions'][number]

/** Returns the message of an expected failure, and rethrows any other error. */
export function failureReason(error: unknown): string {
  if (!(error instanceof WeirError)) throw error
  return error.hint === undefined ? error.message : `${error.message} (${error.hint})`
}

export function rejection({ address }: SourceConnection, api: string, errorCode = -1): Err {
  return err(errorName(errorCode), `source broker ${address} rejected ${api}: ${errorName(errorCode)} (${errorCode})`)
}

/** `topicId` is that of any topic in the request. */
export function sendFetch(connection: SourceConnection, topicId: string, request: Sent<typeof fetch.request>) {
  return connection.fetch(request, { maxVersion: topicId === NO_UUID ? BY_NAME_VERSION : undefined })
}

/** Reads from one partition outside a session, by default with read_committed. */
export async function fetchPage(
  connection: SourceConnection,
  { index: partition, sourceLeaderEpoch: currentLeaderEpoch, sourceTopicId: topicId, topic }: FetchPosition,
  fetchOffset: number,
  { isolationLevel = READ_COMMITTED, partitionMaxBytes = PAGE_BYTES } = {}
): Promise<FetchedPartition | 'throttled'> {
  const { response } = await sendFetch(connection, topicId, {
    maxWaitMs: 500,
    minBytes: 1,
    isolationLevel,
    topics: [{ topic, topicId, partitions: [{ partition, currentLeaderEpoch, fetchOffset, partitionMaxBytes }] }]
  })
  const fetched = response.responses[0]?.partitions[0]
  if (response.throttleTimeMs > 0 && (fetched?.records?.length ?? 0) === 0) return 'throttled'
  if (fetched?.errorCode === 0) return fetched
  throw new WeirError(rejection(connection, 'Fetch', fetched?.errorCode ?? response.errorCode).fault)
}

/** Reads the first batch that ends at or after `offset`, and what else fits in `partitionMaxBytes`. */
export async function fetchBatch(
  connection: SourceConnection,
  position: FetchPosition & { readonly isCurrent: boolean },
  offset: number,
  partitionMaxBytes = 1
): Promise<FetchedBatches> {
  while (position.isCurrent) {
    const page = await fetchPage(connection, position, offset, { isolationLevel: READ_UNCOMMITTED, partitionMaxBytes })
    if (page === 'throttled') continue
    const batches = scanBatches(page.records ?? new Uint8Array(0), offset)
    if (batches.bytes.length > 0 || batches.defect !== undefined) return batches
    break
  }
  throw weirError('OFFSET_NOT_AVAILABLE', `the source returns no records for offset ${offset}`)
}

export async function listBounds<P extends FetchPosition>(
  connection: SourceConnection,
  positions: readonly P[],
  bound: keyof typeof TIMESTAMPS
): Promise<[P, Result<number>][]> {
  const { topics } = await connection.send(listOffsets, {
    replicaId: CONSUMER,
    topics: Array.from(
      groupByKey(positions, ({ topic }) => topic),
      ([name, ofTopic]) => ({
        name,
        partitions: ofTopic.map((one) => ({
          partitionIndex: one.index,
          currentLeaderEpoch: one.sourceLeaderEpoch,
          timestamp: TIMESTAMPS[bound]
        }))
      })
    )
  })
  const byName = new Map(topics.map(({ name, partitions }) => [name, partitions]))
  return positions.map((position) => {
    const found = byName.get(position.topic)?.find(({ partitionIndex }) => partitionIndex === position.index)
    const isValid = found?.errorCode === 0 && found.offset >= 0
    return [position, isValid ? ok(found.offset) : rejection(connection, 'ListOffsets', found?.errorCode)]
  })
}

/** Returns the offset at which `leaderEpoch` ends in the source's log, or -1 if the source cannot tell. */
export async function findEpochEnd(
  connection: SourceConnection,
  { index: partition, sourceLeaderEpoch: currentLeaderEpoch, topic }: FetchPosition,
  leaderEpoch: number
): Promise<Result<number>> {
  // Earlier versions are only for brokers.
  if (connection.versionOf(offsetForLeaderEpoch) < 3) return ok(-1)
  const { topics } = await connection.send(offsetForLeaderEpoch, {
    replicaId: CONSUMER,
    topics: [{ topic, partitions: [{ partition, currentLeaderEpoch, leaderEpoch }] }]
  })
  const found = topics[0]?.partitions[0]
  return found?.errorCode === 0 ? ok(found.endOffset) : rejection(connection, 'OffsetForLeaderEpoch', found?.errorCode)
}
