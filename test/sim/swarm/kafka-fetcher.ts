// Reads one partition over the Kafka protocol as a `read_committed` consumer, from the leader or from a follower.

import { ErrorCode } from '../../../src/base/error-code.ts'
import { fetch, listOffsets } from '../../../src/kafka/messages/record-messages.ts'
import type { Random } from '../../../src/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import type { ReadRecord, ReaderChecker } from '../checkers/reader-checker.ts'
import { expectOk } from '../group-coordinator-client.ts'
import { applyFetchRules } from './fetch-rules.ts'
import type { KafkaConnections } from './kafka-connections.ts'
import { readRecord } from './records.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const EARLIEST = -2
const READ_COMMITTED = 1

export interface FetcherOptions {
  readonly log: CommittedLog
  readonly reading: ReaderChecker
  readonly random: Random
  /** The offset to start from. Default: the log start offset. */
  readonly offset?: number | undefined
  /**
   * If set, all fetches go to this broker. By default they go to the leader, or to the preferred read replica that the
   * leader names.
   */
  readonly brokerId?: number
}

export class KafkaFetcher {
  readonly #swarm: Swarm
  readonly #connections: KafkaConnections
  readonly #options: FetcherOptions
  readonly #version: number
  readonly #rackId: string
  #preferredReplica: number | undefined
  /** The next offset to fetch, or undefined until the log start offset has been looked up. */
  position: number | undefined
  /** True if the last fetch reached the last stable offset. */
  isAtEnd = false

  constructor(swarm: Swarm, connections: KafkaConnections, options: FetcherOptions) {
    const { offset, random } = options
    this.#swarm = swarm
    this.#connections = connections
    this.#options = options
    this.position = offset
    // Versions before 13 have no topic id, and those before 11 cannot read from followers.
    this.#version = pick(
      random,
      swarm.has('re-created topic')
        ? [13, fetch.last]
        : options.brokerId === undefined
          ? [4, 11, 12, fetch.last]
          : [11, fetch.last]
    )
    this.#rackId = swarm.has('follower fetch') ? `r${pick(random, swarm.cluster.brokers).id}` : ''
  }

  /** Sends one Fetch request and checks the returned records. Rejects with `KafkaResponseError` or `NetworkError`. */
  async fetch(): Promise<readonly ReadRecord[]> {
    const { brokerId, log, random, reading } = this.#options
    const { partition, topic, topicId } = log.identity
    const { leader = -1, leaderEpoch } = this.#swarm.stateOf(log) ?? {}
    const from = brokerId ?? this.#preferredReplica ?? leader
    this.#preferredReplica = undefined
    const fetchOffset = (this.position ??= await this.#startOffset(leader))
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
            partitions: [{ partition, fetchOffset, partitionMaxBytes: pick(random, [1, 700, 1_000_000, 1_000_000]) }]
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
    if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      const hasLedThroughout = from === leader && leaderEpoch === this.#swarm.stateOf(log)?.leaderEpoch
      if (hasLedThroughout && log.startOffset <= fetchOffset && fetchOffset <= log.endOffset)
        this.#swarm.fail(`W8: a leader reports a valid offset as out of range: b${from} ${log.name}@${fetchOffset}`)
      // A follower's log start offset may be ahead of the leader's. Retry on the leader, unless the caller asked for a
      // specific broker. A former leader may have an empty log by now. Kafka's Java consumer sends the leader epoch, and
      // would get FENCED_LEADER_EPOCH from it.
      if (from === leader && from === this.#swarm.stateOf(log)?.leader) this.position = undefined
      else if (from === brokerId) this.position = Math.max(fetchOffset, log.startOffset)
    }
    expectOk(result)
    if (result.preferredReadReplica >= 0) this.#preferredReplica = result.preferredReadReplica
    else if (from !== leader) this.#preferredReplica = from
    const { nextOffset, records } = applyFetchRules(
      result.records ?? new Uint8Array(0),
      fetchOffset,
      result.abortedTransactions ?? []
    )
    const read = records.map((record) => readRecord({ ...record, topic, partition }))
    for (const record of read) reading.see(record)
    reading.reach(log, nextOffset)
    this.#swarm.reads += read.length
    if (read.length > 0 && from !== leader && brokerId === undefined) this.#swarm.used('follower fetch', topic)
    if (read.length < log.countCommitted(fetchOffset, nextOffset)) this.#swarm.used('compaction', topic)
    this.position = nextOffset
    this.isAtEnd = result.preferredReadReplica < 0 && nextOffset >= result.lastStableOffset
    return read
  }

  async #startOffset(leader: number): Promise<number> {
    const { partition: partitionIndex, topic: name } = this.#options.log.identity
    const { topics } = await this.#connections.send(leader, listOffsets, {
      replicaId: -1,
      isolationLevel: READ_COMMITTED,
      topics: [{ name, partitions: [{ partitionIndex, timestamp: EARLIEST }] }]
    })
    const result = topics[0]!.partitions[0]!
    expectOk(result)
    // ListOffsets has no topic id, so the response may refer to a deleted or re-created topic with the same name.
    return Math.min(result.offset, this.#options.log.startOffset)
  }
}
