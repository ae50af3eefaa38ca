// Reads one partition over the Kafka protocol as a `read_committed` consumer, from the leader or from a follower.
// Like Kafka's Java consumer, it sends the leader epoch, and validates its position with each new leader (KIP-320).

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { fetch, listOffsets, offsetForLeaderEpoch } from '../../../../src/lib/kafka/messages/record-messages.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import type { ReadRecord, ReaderChecker } from '../checkers/reader-checker.ts'
import { expectOk } from '../group-coordinator-client.ts'
import { applyFetchRules } from './fetch-rules.ts'
import type { KafkaConnections } from './kafka-connections.ts'
import { LeaderCache, type KnownLeader } from './leader-cache.ts'
import { readRecord } from './records.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const EARLIEST = -2
const READ_COMMITTED = 1
const FIRST_VERSION_WITH_EPOCHS = 9

export interface FetcherOptions {
  readonly log: CommittedLog
  readonly reading: ReaderChecker
  readonly random: Random
  /** The offset to start from. Default: the log start offset. */
  readonly offset?: number | undefined
  /** The leader epoch of the record before `offset`, if it is known. */
  readonly offsetEpoch?: number
  /**
   * If set, all fetches go to this broker, without a leader epoch. By default they go to the leader, or to the
   * preferred read replica that the leader names.
   */
  readonly brokerId?: number
}

export class KafkaFetcher {
  readonly #swarm: Swarm
  readonly #connections: KafkaConnections
  readonly #options: FetcherOptions
  readonly #version: number
  readonly #rackId: string
  readonly #leaders: LeaderCache
  #preferredReplica: number | undefined
  /** The epoch of the latest leader that has confirmed the position. */
  #validatedEpoch = -1
  /** The next offset to fetch, or undefined until the log start offset has been looked up. */
  position: number | undefined
  /** The leader epoch of the batch before `position`, or -1 if it is unknown. */
  positionEpoch: number
  /** True if the last fetch reached the last stable offset. */
  isAtEnd = false

  constructor(swarm: Swarm, connections: KafkaConnections, options: FetcherOptions) {
    const { log, offset, offsetEpoch = -1, random } = options
    this.#swarm = swarm
    this.#connections = connections
    this.#options = options
    this.position = offset
    // Versions before 13 have no topic id, and those before 11 cannot read from followers.
    this.#version = pick(
      random,
      swarm.reusesTopicNames
        ? [13, fetch.last]
        : options.brokerId === undefined
          ? [4, 11, 12, fetch.last]
          : [11, fetch.last]
    )
    const usesEpochs = this.#version >= FIRST_VERSION_WITH_EPOCHS
    this.positionEpoch = usesEpochs ? offsetEpoch : -1
    this.#leaders = new LeaderCache(connections, log.identity, random, usesEpochs ? offsetEpoch : undefined)
    this.#rackId = swarm.has('follower fetch') ? `r${pick(random, swarm.cluster.brokers).id}` : ''
  }

  /** Sends one Fetch request and checks the returned records. Rejects with `KafkaResponseError` or `NetworkError`. */
  async fetch(): Promise<readonly ReadRecord[]> {
    const { brokerId } = this.#options
    try {
      const leader = brokerId === undefined ? await this.#leaders.get() : { leaderId: brokerId, leaderEpoch: -1 }
      this.position ??= await this.#startOffset(leader)
      if (this.positionEpoch >= 0 && leader.leaderEpoch > this.#validatedEpoch)
        await this.#validate(leader, this.position)
      this.#validatedEpoch = leader.leaderEpoch
      return await this.#fetchAt(leader, this.position)
    } catch (error) {
      this.#leaders.invalidate()
      throw error
    }
  }

  async #fetchAt(
    { leaderEpoch: currentLeaderEpoch, leaderId: leader }: KnownLeader,
    fetchOffset: number
  ): Promise<readonly ReadRecord[]> {
    const { brokerId, log, random, reading } = this.#options
    const { partition, topic, topicId } = log.identity
    const from = this.#preferredReplica ?? leader
    this.#preferredReplica = undefined
    const response = await this.#connections.send(
      from,
      fetch,
      {
        maxWaitMs: pick(random, [0, 300]),
        minBytes: pick(random, [1, 1, 1, 5_000]),
        isolationLevel: READ_COMMITTED,
        forgottenTopicsData: [],
        rackId: brokerId === undefined ? this.#rackId : '',
        topics: [
          {
            topic,
            topicId,
            partitions: [
              {
                partition,
                currentLeaderEpoch,
                fetchOffset,
                partitionMaxBytes: pick(random, [1, 700, 1_000_000, 1_000_000])
              }
            ]
          }
        ]
      },
      this.#version
    )
    if (response.throttleTimeMs > 0) this.#swarm.used('quotas', topic)
    expectOk(response)
    const result = response.responses[0]?.partitions[0]
    // A throttled response may be empty.
    if (result === undefined) return []
    // A follower's log start offset may be ahead of the leader's, so only the leader causes an offset reset.
    if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && from === leader && brokerId === undefined) {
      reading.reset(log, fetchOffset, currentLeaderEpoch)
      this.position = undefined
      this.positionEpoch = -1
    }
    expectOk(result)
    if (result.preferredReadReplica >= 0) this.#preferredReplica = result.preferredReadReplica
    else if (from !== leader) this.#preferredReplica = from
    const { lastEpoch, nextOffset, records } = applyFetchRules(
      result.records ?? new Uint8Array(0),
      fetchOffset,
      result.abortedTransactions ?? []
    )
    const read = records.map((record) => readRecord({ ...record, topic, partition }))
    for (const record of read) reading.see(record)
    reading.reach(log, nextOffset)
    this.#swarm.reads += read.length
    if (read.length > 0 && from !== leader) this.#swarm.used('follower fetch', topic)
    if (read.length < log.countCommitted(fetchOffset, nextOffset)) this.#swarm.used('compaction', topic)
    const replica = this.#swarm.cluster.brokers
      .find(({ id }) => id === from)
      ?.broker?.replicas.partition(topicId, partition)
    const isCold = fetchOffset >= log.startOffset && fetchOffset < (replica?.log.localLogStartOffset ?? 0)
    if (read.length > 0 && isCold) this.#swarm.used('tiering', topic)
    this.position = nextOffset
    if (currentLeaderEpoch >= 0 && lastEpoch >= 0) this.positionEpoch = lastEpoch
    this.isAtEnd = result.preferredReadReplica < 0 && nextOffset >= result.lastStableOffset
    return read
  }

  async #validate({ leaderEpoch: currentLeaderEpoch, leaderId }: KnownLeader, position: number): Promise<void> {
    const { log, reading } = this.#options
    const { partition, topic } = log.identity
    const { topics } = await this.#connections.send(leaderId, offsetForLeaderEpoch, {
      replicaId: -1,
      topics: [{ topic, partitions: [{ partition, currentLeaderEpoch, leaderEpoch: this.positionEpoch }] }]
    })
    const result = topics[0]!.partitions[0]!
    expectOk(result)
    reading.validated(log, position, result.endOffset, currentLeaderEpoch)
  }

  async #startOffset({ leaderEpoch: currentLeaderEpoch, leaderId }: KnownLeader): Promise<number> {
    const { log, reading } = this.#options
    const { partition: partitionIndex, topic: name } = log.identity
    const { topics } = await this.#connections.send(leaderId, listOffsets, {
      replicaId: -1,
      isolationLevel: READ_COMMITTED,
      topics: [{ name, partitions: [{ partitionIndex, currentLeaderEpoch, timestamp: EARLIEST }] }]
    })
    const result = topics[0]!.partitions[0]!
    expectOk(result)
    reading.restart(log, result.offset, currentLeaderEpoch)
    return result.offset
  }
}
