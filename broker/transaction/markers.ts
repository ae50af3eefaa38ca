// Writes the marker that ends a transaction to all of its partitions, again and again until every leader has taken it.

import { backoffMs, sleep } from '../../src/base/async.ts'
import { ErrorCode, WeirError } from '../../src/base/error-code.ts'
import { NODE } from '../../src/base/principal.ts'
import { topicByName, type MetadataImage } from '../../src/metadata/image.ts'
import type { Random, Timers } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { AdminCalls } from '../cluster/admin-calls.ts'
import type { BrokerCalls } from '../cluster/broker-calls.ts'
import { MarkerQueue } from './marker-queue.ts'
import type { TransactionPartitions } from './transaction-records.ts'
import type { TopicPartition } from '../../src/base/topic-partition.ts'

export interface Marker {
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly isCommitted: boolean
  readonly raisesEpoch: boolean
}

export interface TransactionMarkers {
  /** Resolves when all partitions have the marker, or need none. `timers`: those of the coordinator, which may end. */
  write(marker: Marker, partitions: TransactionPartitions, timers: Timers): Promise<void>
}

export interface MarkerRoutes {
  readonly brokerCalls: BrokerCalls
  readonly calls: AdminCalls
  readonly image: () => MetadataImage
}

const CALLER = { principal: NODE, timeoutMs: 5_000 }
const RETRY_MS = 10
const RETRY_MAX_MS = 500
/** Most topics that the controller is asked about in one attempt. */
const ASKED_TOPICS_MAX = 1_000

/** The partition needs no marker any more: a newer producer, or a newer coordinator, has ended the transaction. */
const NOT_NEEDED: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.TRANSACTION_COORDINATOR_FENCED
])

export function transactionMarkers({ brokerCalls, calls, image }: MarkerRoutes, random: Random): TransactionMarkers {
  /** Resolves with whether each is still needed. It looks for the leaders again, since the markers may have waited. */
  const send = async (markers: readonly (Marker & TopicPartition)[]) => {
    const codes = (await brokerCalls.askLeaders(methods.replica.writeMarkers, markers, CALLER)).map((answer) =>
      'code' in answer ? answer.code : (answer.status?.code ?? 0)
    )
    const unknown = markers.filter((_marker, index) => codes[index] === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    const deleted = new Set(unknown.length === 0 ? [] : await deletedAmong(unknown, calls))
    return codes.map((code, index) => code !== 0 && !NOT_NEEDED.has(code) && !deleted.has(markers[index]!))
  }
  /** By broker id, so that a silent broker holds up no other. */
  const queues = new Map<number, MarkerQueue<Marker & TopicPartition, boolean>>()
  const queueOf = (leader: number) => {
    if (!queues.has(leader)) queues.set(leader, new MarkerQueue(send))
    return queues.get(leader)!
  }
  /**
   * The attempts in progress, by producer id and coordinator epoch. A reloaded coordinator keeps its epoch, so it waits
   * for the attempt from before the reload: a marker that arrived late would end the producer's next transaction.
   */
  const attempts = new Map<string, Promise<unknown>>()
  /** Resolves with the partitions that still need the marker. */
  const writeOnce = async (marker: Marker, wanted: readonly TopicPartition[]): Promise<readonly TopicPartition[]> => {
    const key = `${marker.producerId} ${marker.coordinatorEpoch}`
    while (attempts.has(key)) await attempts.get(key)
    const writes = Array.from(byLeader(image(), wanted), async ([leader, places]) => {
      const isNeeded = await queueOf(leader).write(places.map((place) => ({ ...place, ...marker })))
      return places.filter((_place, index) => isNeeded[index])
    })
    attempts.set(
      key,
      Promise.allSettled(writes).then(() => attempts.delete(key))
    )
    return (await Promise.all(writes)).flat()
  }
  return {
    write: async (marker, partitions, timers) => {
      let left: readonly TopicPartition[] = [...partitions].flatMap(([topic, ids]) =>
        Array.from(ids, (partition) => ({ topic, partition }))
      )
      for (let attempt = 1; left.length > 0; attempt++) {
        left = await writeOnce(marker, left)
        if (left.length === 0) return
        await sleep(
          timers,
          backoffMs({
            attempt,
            firstMs: RETRY_MS,
            maxMs: RETRY_MAX_MS,
            unit: random.uint32() / 2 ** 32
          })
        )
      }
    }
  }
}

/** Only the active controller can tell: a broker that does not know a partition may have old metadata. */
async function deletedAmong(places: readonly TopicPartition[], calls: AdminCalls): Promise<readonly TopicPartition[]> {
  const names = [...new Set(places.map(({ topic }) => topic))].slice(0, ASKED_TOPICS_MAX)
  try {
    const { topics } = await calls.describeTopics({ names }, CALLER)
    const byName = new Map(topics.map(({ topic }, index) => [names[index], topic]))
    return places.filter(({ partition, topic }) => {
      const found = byName.get(topic)
      if (!found) return false
      const code = found.status?.code ?? 0
      return code === 0 ? found.partitions[partition] === undefined : code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    })
  } catch (error) {
    if (error instanceof WeirError) return []
    throw error
  }
}

/** Those without a leader are under -1. */
function byLeader(
  image: MetadataImage,
  places: readonly TopicPartition[]
): ReadonlyMap<number, readonly TopicPartition[]> {
  const found = new Map<number, TopicPartition[]>()
  for (const place of places) {
    const leader = topicByName(image, place.topic)?.partitions[place.partition]?.leader ?? -1
    if (!found.has(leader)) found.set(leader, [])
    found.get(leader)!.push(place)
  }
  return found
}
