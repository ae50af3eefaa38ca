// Reads the job states of queues from their coordinators, in either cluster. Only what has changed since an earlier
// snapshot is transferred.

import { err, errFrom, ok, valueOf, type Result } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { splitBySize } from '../../../../src/lib/base/split-by-size.ts'
import type { TopicPartition } from '../../../../src/lib/base/topic-partition.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type {
  ExportedQueueState,
  ExportQueueStatesRequest,
  ExportQueueStatesResponse,
  KnownQueueState
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { coordinatorPartition } from '../../../coordinator/coordinator-location.ts'
import { decodeDeliveryState, type DeliveryState } from '../../../group/share/delivery-state.ts'
import type { SharePage } from '../../../group/share/share-requests.ts'
import { EXPORT_DIGESTS_MAX, EXPORT_ITEMS_MAX, pageDigest, withDigest } from '../../queue/exports.ts'

/** The state of one queue in one partition at one instant. */
export interface Snapshot {
  readonly topicId: string
  /** See `SharePartitionState.isCopy`. */
  readonly isCopy: boolean
  /** See `ShareStateRecord.finishedAtMove`. */
  readonly finishedAtMove?: number | undefined
  /** Undefined if the queue has no position. */
  readonly state: DeliveryState | undefined
  /** The digest of the state. It is 0 if the reading has stopped early, so that only some pages are known. */
  readonly digest: number
  /** By digest. */
  readonly pages: ReadonlyMap<number, SharePage>
}

export interface SnapshotQuery extends TopicPartition {
  readonly group: string
  readonly known: Snapshot
}

export interface LocalCoordinators {
  readonly brokerCalls: Pick<BrokerCalls, 'call'>
  image(): MetadataImage
}

type Export = (request: ExportQueueStatesRequest) => Promise<ExportQueueStatesResponse>

export const NO_SNAPSHOT: Snapshot = { topicId: '', isCopy: false, state: undefined, digest: 0, pages: new Map() }
export const COORDINATOR_CALLER = { principal: NODE, timeoutMs: 5_000 }

/** With more pages than this, the digests are sent only once the state is known to have changed. */
const PROBE_PAGES = 16
/** Leaves a margin below the limit of a tunneled request. */
const REQUEST_BYTES = 800 * 1024
const DIGEST_BYTES = Math.ceil(REQUEST_BYTES / EXPORT_DIGESTS_MAX)
const QUERY_BYTES = Math.ceil(REQUEST_BYTES / EXPORT_ITEMS_MAX)

export function isComplete({ digest }: Snapshot): boolean {
  return digest !== 0
}

/** All queues must have the coordinator `brokerId`. Once `hasTime` returns false, the rest stays incomplete. */
export function readSourceSnapshots(
  source: KafkaSource,
  brokerId: number,
  queries: readonly SnapshotQuery[],
  hasTime: () => boolean
): Promise<readonly Result<Snapshot>[]> {
  return readAll((request) => source.call(brokerId, methods.queues.exportQueueStates, request), queries, hasTime)
}

export async function readLocalSnapshots(
  deps: LocalCoordinators,
  queries: readonly SnapshotQuery[],
  hasTime: () => boolean
): Promise<readonly Result<Snapshot>[]> {
  const results = new Map<SnapshotQuery, Result<Snapshot>>()
  const byCoordinator = groupByKey(
    queries,
    ({ group }) => coordinatorPartition(deps.image(), OFFSETS_TOPIC, group)?.leader
  )
  await Promise.all(
    Array.from(byCoordinator, async ([leader = -1, some]) => {
      const call: Export = (request) =>
        deps.brokerCalls.call(leader, methods.queues.exportQueueStates, request, COORDINATOR_CALLER)
      for (const [at, result] of (await readAll(call, some, hasTime)).entries()) results.set(some[at]!, result)
    })
  )
  return queries.map((query) => results.get(query)!)
}

async function readAll(
  call: Export,
  queries: readonly SnapshotQuery[],
  hasTime: () => boolean
): Promise<readonly Result<Snapshot>[]> {
  const results = queries.map(({ known }): Result<Snapshot> => ok(known))
  let open = [...queries.keys()]
  // The first pass only finds out which large states have changed, so the second one always runs.
  for (let pass = 0; open.length > 0 && (pass < 2 || hasTime()); pass++) {
    const asked = open.map((at) => ({ at, query: wireQuery(queries[at]!, valueOf(results[at]!), pass === 0) }))
    open = []
    let failure: Result<never> | undefined
    for (const part of splitBySize(asked, ({ query }) => bytesOf(query), REQUEST_BYTES)) {
      const response = failure ?? (await resultOf(call({ partitions: part.map(({ query }) => query) })))
      if (!response.ok) failure = response
      for (const [index, { at }] of part.entries()) {
        const result = response.ok ? apply(valueOf(results[at]!), response.value.partitions[index]) : response
        results[at] = result
        if (result.ok && !isComplete(result.value)) open.push(at)
      }
    }
  }
  return results
}

function wireQuery({ group, partition, topic }: SnapshotQuery, known: Snapshot, mayProbe: boolean): KnownQueueState {
  const isProbe = mayProbe && isComplete(known) && known.pages.size > PROBE_PAGES
  return { group, topic, partition, digest: known.digest, isProbe, pageDigests: isProbe ? [] : [...known.pages.keys()] }
}

function bytesOf({ group, pageDigests }: KnownQueueState): number {
  return QUERY_BYTES + 3 * group.length + DIGEST_BYTES * pageDigests.length
}

function apply(known: Snapshot, exported: ExportedQueueState | undefined): Result<Snapshot> {
  if (exported === undefined) return err('UNKNOWN_SERVER_ERROR', 'the coordinator omitted a state from its response')
  const { hasMore, isCopy, isUnchanged, topicId } = exported
  const head = { topicId, isCopy, finishedAtMove: exported.finishedAtMove ?? undefined }
  const error = faultOf(exported.status)
  if (error !== undefined) return errFrom(error)
  if (isUnchanged) return ok({ ...known, ...head })
  const pages = new Map(known.pages)
  for (const digest of exported.removedDigests) pages.delete(digest)
  for (const { content, kind, number } of exported.pages) {
    // The bytes are copied, because a view would keep the whole response in memory.
    const page = { kind, number, content: new Uint8Array(content) }
    pages.set(pageDigest(page), page)
  }
  if (hasMore) return ok({ ...NO_SNAPSHOT, ...head, pages })
  const state = exported.state.length === 0 ? ok(undefined) : decodeDeliveryState(exported.state)
  return state.ok ? ok({ ...head, state: state.value, digest: withDigest(exported.state).digest, pages }) : state
}
