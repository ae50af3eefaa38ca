// Writes a commit or abort marker to every partition of a transaction, retrying until each leader has accepted it.

import { sleep } from '../../src/lib/base/async.ts'
import { ErrorCode, WeirError } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { groupByKey } from '../../src/lib/base/maps.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import { backoffMs } from '../../src/lib/base/retry.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { isMirrored } from '../../src/lib/metadata/mirror.ts'
import type { Random, Timers } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { AdminCalls } from '../cluster/admin-calls.ts'
import type { BrokerCalls } from '../cluster/broker-calls.ts'
import { joinedEpochOf } from './joined-epochs.ts'
import { MarkerQueue } from './marker-queue.ts'
import { storeMissedMarkers, topicsMissing, type MissedMarkerDependencies } from './missed-markers.ts'
import type { JoinedEpochs, TransactionPartitions } from './transaction-records.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'

export interface TransactionMarker {
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly isCommitted: boolean
  readonly raisesEpoch: boolean
  readonly joinedEpochs?: JoinedEpochs | undefined
}

export interface MarkerWriter {
  /**
   * Resolves when every partition has the marker or no longer needs it. Retries use the shard's `timers`, so they stop
   * with the shard. `beganAt` is the metadata offset at which the transaction began, if it is known.
   */
  write(marker: TransactionMarker, partitions: TransactionPartitions, timers: Timers, beganAt?: number): Promise<void>
}

export interface MarkerWriterDependencies extends MissedMarkerDependencies {
  readonly brokerCalls: BrokerCalls
  readonly calls: AdminCalls
  readonly image: () => MetadataImage
}

type AddressedMarker = Omit<TransactionMarker, 'joinedEpochs'> &
  TopicPartition & { readonly topicId?: string | undefined; readonly joinedEpoch?: number | undefined }

const CALLER = { principal: NODE, timeoutMs: 5_000 }
const RETRY_BACKOFF = { firstMs: 10, maxMs: 500 }
/** The maximum number of topics that are looked up on the controller per attempt. */
const DESCRIBED_TOPICS_MAX = 1_000

/** The errors that mean a newer producer or coordinator has already completed the transaction in the partition. */
const NOT_NEEDED: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.TRANSACTION_COORDINATOR_FENCED
])

/** The errors of a partition that does not exist, or whose name now belongs to a mirrored topic. */
const MAYBE_DELETED: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.POLICY_VIOLATION])

export function createMarkerWriter(deps: MarkerWriterDependencies, random: Random): MarkerWriter {
  const { brokerCalls, calls, image } = deps
  /**
   * Sends markers and resolves with one flag per marker, which is true if the marker must be retried. The leaders are
   * looked up again because they may have changed while the markers were queued.
   */
  const send = async (markers: readonly AddressedMarker[]) => {
    // The call is never split, because later parts would have to wait until the slowest partition has replicated.
    const responses = await brokerCalls.callLeaders(methods.replica.writeMarkers, markers, CALLER, Infinity)
    const codes = responses.map((response) => ('code' in response ? response.code : (response.status?.code ?? 0)))
    // A marker is retried until the local metadata shows the deletion, so that its outcome is stored.
    const unknown = markers.filter(({ topicId }, index) => topicId === undefined && MAYBE_DELETED.has(codes[index]!))
    const deleted = new Set(unknown.length === 0 ? [] : await findDeletedPartitions(unknown, calls))
    if (deleted.size > 0 && supports(image(), 'undelete')) {
      const isCurrent = await hasCurrentMetadata(deps)
      for (const one of deleted) if (!isCurrent || topicIdIn(image(), one) !== undefined) deleted.delete(one)
    }
    return codes.map((code, index) => code !== 0 && !NOT_NEEDED.has(code) && !deleted.has(markers[index]!))
  }
  /** One queue per broker id, so that an unresponsive broker does not delay the markers for other brokers. */
  const queues = new Map<number, MarkerQueue<AddressedMarker, boolean>>()
  const queueOf = (leader: number) => {
    if (!queues.has(leader)) queues.set(leader, new MarkerQueue(send))
    return queues.get(leader)!
  }
  /**
   * The marker writes in progress, keyed by producer id and coordinator epoch. A coordinator keeps its epoch when it
   * reloads its state, so it must wait for any write that it started before the reload. Otherwise a late marker could
   * complete the producer's next transaction.
   */
  const attempts = new Map<string, Promise<unknown>>()
  /** Resolves with the partitions that still need the marker. */
  const writeOnce = async (
    { joinedEpochs, ...marker }: TransactionMarker,
    pending: readonly TopicPartition[],
    known: MetadataImage
  ): Promise<readonly TopicPartition[]> => {
    const key = `${marker.producerId} ${marker.coordinatorEpoch}`
    while (attempts.has(key)) await attempts.get(key)
    const writes = Array.from(groupByLeader(image(), pending), async ([leader, topicPartitions]) => {
      const isNeeded = await queueOf(leader).write(
        topicPartitions.map((topicPartition) => ({
          topicId: topicIdIn(known, topicPartition),
          joinedEpoch: joinedEpochs && joinedEpochOf(joinedEpochs, topicPartition),
          ...topicPartition,
          ...marker
        }))
      )
      return topicPartitions.filter((_place, index) => isNeeded[index])
    })
    attempts.set(
      key,
      Promise.allSettled(writes).then(() => attempts.delete(key))
    )
    return (await Promise.all(writes)).flat()
  }
  return {
    write: async (marker, partitions, timers, beganAt = -1) => {
      let remaining: readonly TopicPartition[] = [...partitions].flatMap(([topic, ids]) =>
        Array.from(ids, (partition) => ({ topic, partition }))
      )
      for (let attempt = 1; ; attempt++) {
        const known = image()
        const missed = topicsMissing(known, marker, partitions, beganAt)
        if (missed.length === 0) remaining = await writeOnce(marker, remaining, known)
        // The markers follow on a timer, which does not fire if the shard has stopped meanwhile.
        else await storeMissedMarkers(deps, missed, marker, partitions)
        if (remaining.length === 0 && topicsMissing(image(), marker, partitions, beganAt).length === 0) return
        await sleep(timers, backoffMs(RETRY_BACKOFF, attempt, random))
      }
    }
  }
}

async function hasCurrentMetadata({ calls, image }: MarkerWriterDependencies): Promise<boolean> {
  try {
    const { metadataOffset = 0 } = await calls.describeConfigs({ resources: [], keys: [] }, CALLER)
    return image().offset >= metadataOffset
  } catch (error) {
    if (error instanceof WeirError) return false
    throw error
  }
}

/** The id keeps a marker from reaching a successor of the topic while the topic itself would miss it. */
function topicIdIn(image: MetadataImage, { partition, topic: name }: TopicPartition): string | undefined {
  const topic = topicByName(image, name)
  const isWritable = topic?.partitions[partition] !== undefined && !isMirrored(topic)
  return isWritable && supports(image, 'undelete') ? topic.id : undefined
}

/**
 * Returns the partitions that have been deleted. Only the active controller knows for certain, because a broker that
 * reports an unknown or mirrored partition may have stale metadata.
 */
async function findDeletedPartitions(
  topicPartitions: readonly TopicPartition[],
  calls: AdminCalls
): Promise<readonly TopicPartition[]> {
  const names = [...new Set(topicPartitions.map(({ topic }) => topic))].slice(0, DESCRIBED_TOPICS_MAX)
  try {
    const { topics } = await calls.describeTopics({ names }, CALLER)
    const byName = new Map(topics.map((description, index) => [names[index], description]))
    return topicPartitions.filter(({ partition, topic }) => {
      // A transaction cannot add a mirrored topic, so it has added an earlier topic with that name.
      if (byName.get(topic)?.mirror) return true
      const found = byName.get(topic)?.topic
      if (!found) return false
      const code = found.status?.code ?? 0
      return code === 0 ? found.partitions[partition] === undefined : code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    })
  } catch (error) {
    if (error instanceof WeirError) return []
    throw error
  }
}

/** Groups partitions by the broker id of their leader. Partitions without a leader have the key -1. */
function groupByLeader(
  image: MetadataImage,
  topicPartitions: readonly TopicPartition[]
): ReadonlyMap<number, readonly TopicPartition[]> {
  return groupByKey(
    topicPartitions,
    ({ partition, topic }) => topicByName(image, topic)?.partitions[partition]?.leader ?? -1
  )
}
