// Finds the leaders of source partitions. A broker that is cut off from its cluster keeps serving old metadata, so each
// lookup asks another broker.

import { err, errorName, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import type { Received } from '../../../../src/lib/kafka/schema.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { Sleeper } from './sleeper.ts'
import { failureReason } from './source-requests.ts'

/** If a broker has not responded after this long, the next one is asked as well. */
const HEDGE_MS = 1_000

export interface SourceLeader {
  readonly id: number
  readonly address: string
  /** -1 if the source does not report leader epochs. */
  readonly epoch: number
  /** NO_UUID if the source has no topic ids. */
  readonly topicId: string
  readonly isr: readonly number[]
}

interface PartitionName {
  readonly topic: string
  readonly index: number
}

export type LeaderLookup = (partition: PartitionName) => Result<SourceLeader>

export function isSameLeader(a: SourceLeader, b: SourceLeader): boolean {
  return a.id === b.id && a.address === b.address && a.epoch === b.epoch && a.topicId === b.topicId
}

export class SourceLeaders {
  readonly #timers: Timers
  readonly #source: KafkaSource
  readonly #bootstrap: readonly string[]
  #brokers: ReadonlyMap<number, string> = new Map()
  #turn = 0

  constructor(timers: Timers, source: KafkaSource, bootstrap: readonly string[]) {
    this.#timers = timers
    this.#source = source
    this.#bootstrap = bootstrap
  }

  /** If no broker responds, the lookup fails for every partition. */
  async find(partitions: readonly PartitionName[]): Promise<LeaderLookup> {
    const addresses = [...new Set([...this.#bootstrap, ...this.#brokers.values()])]
    const sleeper = new Sleeper(this.#timers)
    const attempts: Promise<LeaderLookup>[] = []
    const found: LeaderLookup[] = []
    while (found.length === 0 && attempts.length < addresses.length) {
      const attempt = this.#ask(addresses[this.#turn++ % addresses.length]!, partitions)
      attempts.push(attempt)
      attempt.then(
        (lookup) => {
          found.push(lookup)
          sleeper.wake()
        },
        () => sleeper.wake()
      )
      await sleeper.sleep(HEDGE_MS)
    }
    return Promise.any(attempts).catch((error: unknown) => {
      const reasons = new Set((error as AggregateError).errors.map(failureReason))
      const failure = err('NETWORK_EXCEPTION', [...reasons].slice(0, 3).join('; '))
      return () => failure
    })
  }

  /**
   * Asks all brokers, and returns a test of whether a leader is the current one. Every member of its ISR must say so,
   * because a successor would be among them, and no other broker may know a later epoch or another topic id.
   */
  async confirm(
    partitions: readonly PartitionName[]
  ): Promise<(partition: PartitionName, leader: SourceLeader) => boolean> {
    const lookups = new Map<number, LeaderLookup>()
    await Promise.all(
      Array.from(this.#brokers, ([id, address]) =>
        this.#ask(address, partitions).then((lookup) => lookups.set(id, lookup), failureReason)
      )
    )
    return (partition, leader) =>
      [leader.id, ...leader.isr, ...lookups.keys()].every((id) => {
        const found = lookups.get(id)?.(partition)
        if (id === leader.id || leader.isr.includes(id)) return found?.ok === true && isSameLeader(found.value, leader)
        return found?.ok !== true || (found.value.topicId === leader.topicId && found.value.epoch <= leader.epoch)
      })
  }

  async #ask(address: string, partitions: readonly PartitionName[]): Promise<LeaderLookup> {
    const topics = Array.from(new Set(partitions.map(({ topic }) => topic)), (name) => ({ name }))
    const connection = await this.#source.connect(address)
    try {
      // Earlier versions cannot turn off the creation of topics.
      const response = await connection.send(metadata, { topics, allowAutoTopicCreation: false }, { minVersion: 4 })
      const brokers = new Map(
        response.brokers.map(({ host, nodeId, port }) => [
          nodeId,
          `${/^[^[]*:/.test(host) ? `[${host}]` : host}:${port}`
        ])
      )
      if (brokers.size > 0) this.#brokers = brokers
      return lookupIn(response, brokers)
    } finally {
      connection.close()
    }
  }
}

function lookupIn({ topics }: Received<typeof metadata.response>, brokers: ReadonlyMap<number, string>): LeaderLookup {
  const byName = new Map(
    topics.map(({ errorCode, name, partitions, topicId }) => [
      name,
      { errorCode, topicId, partitions: new Map(partitions.map((one) => [one.partitionIndex, one])) }
    ])
  )
  return ({ index, topic }) => {
    const found = byName.get(topic)
    if (found?.errorCode !== 0) {
      const name = found === undefined ? 'UNKNOWN_TOPIC_OR_PARTITION' : errorName(found.errorCode)
      return err(name, `the source does not describe the topic: ${name}`)
    }
    const partition = found.partitions.get(index)
    const address = partition && brokers.get(partition.leaderId)
    if (partition === undefined || address === undefined) {
      return err('LEADER_NOT_AVAILABLE', 'the partition has no leader at the source')
    }
    const { isrNodes: isr, leaderEpoch: epoch, leaderId: id } = partition
    return ok({ id, address, epoch, topicId: found.topicId, isr })
  }
}
