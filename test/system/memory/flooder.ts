// A Kafka client that misbehaves as a service does that uses a new producer, group or transactional id for each request.

import { errorName } from '../../../src/lib/base/error-code.ts'
import { findCoordinator, offsetCommit } from '../../../src/lib/kafka/messages/group-messages.ts'
import { initProducerId, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { KafkaClient } from '../../support/kafka-client.ts'

/** The number of responses by error name. */
export type Tally = Record<string, number>

const CONNECTIONS = 8
const IDS_PER_ROUND = 400
const GROUP_KEY = 0
const TRANSACTION_KEY = 1

export const range = (length: number) => Array.from({ length }, (_, index) => index)

export function firstBatchOf(producerId: number): Uint8Array {
  const record = { key: null, value: null, headers: [], timestamp: Date.now() }
  return buildBatch([record], { producerId, producerEpoch: 0, baseSequence: 0 })
}

export class Flooder {
  /** The connections to each broker, by node id. */
  readonly #clients: ReadonlyMap<number, readonly KafkaClient[]>
  readonly #topic: string
  /** The leader of each partition. */
  readonly #leaders: readonly number[]
  #turn = 0

  private constructor(clients: ReadonlyMap<number, readonly KafkaClient[]>, topic: string, leaders: readonly number[]) {
    this.#clients = clients
    this.#topic = topic
    this.#leaders = leaders
  }

  static async connect(
    brokers: readonly { readonly id: number; readonly kafka: string }[],
    topic: string,
    leaders: readonly number[]
  ): Promise<Flooder> {
    const clients = new Map<number, KafkaClient[]>()
    for (const { id, kafka } of brokers)
      clients.set(id, await Promise.all(range(CONNECTIONS).map(() => KafkaClient.connect(kafka))))
    return new Flooder(clients, topic, leaders)
  }

  /** Each producer writes one batch, to every partition if `isWide`, and otherwise to one. */
  producers(count: number, isWide = false): Promise<Tally> {
    const leaders = this.#leaders
    return this.#inRounds(count, isWide ? CONNECTIONS : IDS_PER_ROUND, async (numbers) => {
      const ids = await Promise.all(numbers.map((number) => this.#newProducerId(leaders[number % leaders.length]!)))
      const writes = ids.flatMap((id, at) =>
        (isWide ? range(leaders.length) : [at % leaders.length]).map((index) => ({ index, records: firstBatchOf(id) }))
      )
      const codes: Promise<number[]>[] = []
      for (let from = 0; from < writes.length; from += leaders.length) {
        const part = writes.slice(from, from + leaders.length)
        for (const broker of new Set(leaders)) {
          const partitionData = part.filter(({ index }) => leaders[index] === broker)
          const request = { acks: -1, timeoutMs: 60_000, topicData: [{ name: this.#topic, partitionData }] }
          if (partitionData.length === 0) continue
          const response = this.#client(broker).send(produce, 7, request)
          codes.push(response.then(({ responses }) => responses[0]!.partitionResponses.map((one) => one.errorCode)))
        }
      }
      return (await Promise.all(codes)).flat()
    })
  }

  /** Each group commits one offset. */
  groups(count: number): Promise<Tally> {
    const topics = [{ name: this.#topic, partitions: [{ partitionIndex: 0, committedOffset: 1 }] }]
    return this.#atCoordinators(count, GROUP_KEY, async (client, groupId) => {
      const request = { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics }
      return (await client.send(offsetCommit, 5, request)).topics[0]!.partitions[0]!.errorCode
    })
  }

  transactionalIds(count: number): Promise<Tally> {
    return this.#atCoordinators(
      count,
      TRANSACTION_KEY,
      async (client, transactionalId) =>
        (await client.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 60_000 })).errorCode
    )
  }

  close(): void {
    for (const client of [...this.#clients.values()].flat()) client.close()
  }

  #client(broker: number): KafkaClient {
    return this.#clients.get(broker)![this.#turn++ % CONNECTIONS]!
  }

  async #newProducerId(broker: number): Promise<number> {
    const request = { transactionalId: null, transactionTimeoutMs: 0 }
    const { errorCode, producerId } = await this.#client(broker).send(initProducerId, 4, request)
    if (errorCode !== 0) throw new Error(`InitProducerId failed with ${errorName(errorCode)}`)
    return producerId
  }

  #atCoordinators(
    count: number,
    keyType: number,
    use: (client: KafkaClient, id: string) => Promise<number>
  ): Promise<Tally> {
    return this.#inRounds(count, IDS_PER_ROUND, async (numbers) => {
      const request = { keyType, coordinatorKeys: numbers.map((number) => `request-${number}`) }
      const { coordinators } = await this.#client(this.#leaders[0]!).send(findCoordinator, 4, request)
      return Promise.all(
        coordinators.map(async ({ errorCode, key, nodeId }) => errorCode || (await use(this.#client(nodeId), key)))
      )
    })
  }

  /** Runs four rounds at a time. */
  async #inRounds(count: number, size: number, round: (numbers: number[]) => Promise<number[]>): Promise<Tally> {
    const tally: Tally = {}
    let next = 0
    const run = async () => {
      while (next < count) {
        const first = next
        next += size
        for (const code of await round(range(Math.min(size, count - first)).map((at) => first + at)))
          tally[errorName(code)] = (tally[errorName(code)] ?? 0) + 1
      }
    }
    await Promise.all(range(4).map(run))
    return tally
  }
}
