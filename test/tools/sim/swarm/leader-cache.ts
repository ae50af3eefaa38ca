// The leader of one partition as a Kafka consumer knows it: from Metadata responses, which may be stale (KIP-320).

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { LogIdentity } from '../checkers/committed-log.ts'
import { expectOk } from '../group-coordinator-client.ts'
import type { KafkaConnections } from './kafka-connections.ts'

export interface KnownLeader {
  readonly leaderId: number
  /** -1 if the client does not use leader epochs. */
  readonly leaderEpoch: number
}

export class LeaderCache {
  readonly #connections: KafkaConnections
  readonly #identity: LogIdentity
  readonly #random: Random
  #lastSeenEpoch: number | undefined
  #leader: KnownLeader | undefined

  /** Metadata from before `lastSeenEpoch` is ignored. Pass undefined for a client that predates leader epochs. */
  constructor(connections: KafkaConnections, identity: LogIdentity, random: Random, lastSeenEpoch: number | undefined) {
    this.#connections = connections
    this.#identity = identity
    this.#random = random
    this.#lastSeenEpoch = lastSeenEpoch
  }

  /** Asks a random broker if the leader is unknown. Rejects if that broker names no leader, or an outdated one. */
  async get(): Promise<KnownLeader> {
    return (this.#leader ??= await this.#request())
  }

  invalidate(): void {
    this.#leader = undefined
  }

  async #request(): Promise<KnownLeader> {
    const { partition, topic: name, topicId } = this.#identity
    const { topics } = await this.#connections.send(this.#connections.pickBroker(this.#random), metadata, {
      topics: [{ name }],
      allowAutoTopicCreation: false
    })
    const topic = topics[0]!
    expectOk(topic)
    const found = topic.partitions.find(({ partitionIndex }) => partitionIndex === partition)
    if (topic.topicId !== topicId || found === undefined || found.leaderEpoch < (this.#lastSeenEpoch ?? -1)) {
      throw weirError('LEADER_NOT_AVAILABLE', `the metadata of ${name}-${partition} is stale`)
    }
    expectOk(found)
    if (this.#lastSeenEpoch === undefined) return { leaderId: found.leaderId, leaderEpoch: -1 }
    this.#lastSeenEpoch = found.leaderEpoch
    return found
  }
}
