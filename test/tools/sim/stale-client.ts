// A client that sends stale and duplicate requests, as a slow network could. Brokers must reject requests with an old
// leader epoch, and must append an idempotent batch only once, no matter how often it is sent.

import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { Delivery } from '../../../src/client/types.ts'
import { partitionOf } from '../../../src/lib/metadata/image.ts'
import { NetworkError, type Network, type Peer, type Random } from '../../../src/lib/ports.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { SimCluster } from './cluster.ts'
import type { History, TrackedSend } from './history.ts'
import { WALL_EPOCH_MS } from './sim-ports.ts'

/**
 * The name of this client in scripts and on the network. The name also seeds the client's random number generator, so
 * changing it would change the outcome of every simulation.
 */
export const STALE_CLIENT = 'rogue'

const TIMEOUT_MS = 1_000
const ACKS_ALL = -1
const FORM_BATCHES = 1
/** The number of recent leader epochs to choose from. Recent epochs are the most likely to expose off-by-one errors. */
const RECENT_EPOCHS = 4

/** The current leader of a partition, together with a stale leader epoch. */
interface OldEpoch extends TopicPartition {
  readonly topicId: string
  readonly leaderId: number
  readonly address: string
  readonly leaderEpoch: number
  readonly logEndOffset: number
  readonly lastEpoch: number
}

export class StaleClient {
  readonly #cluster: SimCluster
  readonly #history: History
  readonly #network: Network
  #batches = 0

  constructor(cluster: SimCluster, history: History) {
    this.#cluster = cluster
    this.#history = history
    this.#network = cluster.clientPorts(STALE_CLIENT).network
  }

  /** Sends one stale or duplicate request, and resolves when it has completed or failed. */
  async sendOne(target: TopicPartition, random: Random): Promise<void> {
    const old = this.#oldEpochOf(target, random)
    const action = random.below(4)
    try {
      if (old === undefined || action === 0) await this.#repeat(target, random)
      else if (action === 1) await this.#fetch(old)
      else if (action === 2) await this.#produce(old)
      else await this.#follow(old, random)
    } catch (error) {
      if (!(error instanceof NetworkError) && !(error instanceof WeirError)) throw error
    }
  }

  #oldEpochOf({ topic, partition: index }: TopicPartition, random: Random): OldEpoch | undefined {
    const { image, brokers } = this.#cluster
    const topicId = image?.topicIdByName.get(topic)
    const leaderId = topicId === undefined ? -1 : (partitionOf(image!, topicId, index)?.leader ?? -1)
    const leader = brokers.find(({ id }) => id === leaderId)
    const partition = leader?.broker?.replicas.partition(topicId!, index)
    if (leader === undefined || partition === undefined || partition.leaderEpoch < 1) return undefined
    const { leaderEpoch, log } = partition
    return {
      topic,
      partition: index,
      topicId: topicId!,
      leaderId,
      address: leader.address,
      leaderEpoch: leaderEpoch - 1 - random.below(Math.min(leaderEpoch, RECENT_EPOCHS)),
      logEndOffset: log.logEndOffset,
      lastEpoch: log.epochs.latestEpoch
    }
  }

  async #fetch(old: OldEpoch): Promise<void> {
    const { topic, partition, leaderEpoch } = old
    const { partitions } = await this.#withPeer(old.address, (peer) =>
      peer.call(
        methods.data.fetch,
        {
          maxWaitMs: 0,
          minBytes: 0,
          maxBytes: 1_000,
          form: FORM_BATCHES,
          partitions: [{ topic, partition, leaderEpoch, offset: old.logEndOffset, maxBytes: 1_000 }]
        },
        TIMEOUT_MS
      )
    )
    if (partitions[0]?.status?.code === 0) this.#failAccepted(old, 'served a fetch')
  }

  async #produce(old: OldEpoch): Promise<void> {
    const { topic, partition, leaderEpoch } = old
    const { partitions } = await this.#withPeer(old.address, (peer) =>
      peer.call(
        methods.data.produce,
        {
          acks: 1,
          timeoutMs: TIMEOUT_MS,
          partitions: [{ topic, partition, leaderEpoch, batch: this.#batch('late') }]
        },
        TIMEOUT_MS
      )
    )
    if (partitions[0]?.status?.code === 0) this.#failAccepted(old, 'accepted a batch')
  }

  /** Opens a replication stream that impersonates another broker and claims to have all records. */
  #follow(old: OldEpoch, random: Random): Promise<void> {
    const others = this.#cluster.brokers.filter(({ id }) => id !== old.leaderId)
    const { id: replicaId } = others[random.below(others.length)]!
    const { logEndOffset, lastEpoch } = old
    return this.#withPeer(
      old.address,
      (peer) =>
        new Promise((resolve) => {
          const stream = peer.open(methods.replica.fetchStream)
          stream.handle({
            message: ({ partitions }) => {
              if (partitions.some(({ status }) => status?.code === 0))
                this.#failAccepted(old, `accepted broker ${replicaId} as a follower`)
              stream.end()
            },
            close: () => {
              resolve()
            }
          })
          stream.send({
            open: {
              replicaId,
              leaderId: old.leaderId,
              brokerEpoch: this.#cluster.image?.brokers.get(replicaId)?.epoch ?? 0
            },
            subscribe: [
              {
                subscription: 1,
                topicId: old.topicId,
                partition: old.partition,
                leaderEpoch: old.leaderEpoch,
                fetchOffset: logEndOffset,
                lastFetchedEpoch: lastEpoch,
                ackOffset: logEndOffset,
                logStartOffset: 0
              }
            ],
            acks: [],
            unsubscribe: []
          })
          void this.#cluster.world.sleep(TIMEOUT_MS).then(() => {
            stream.end()
          })
        })
    )
  }

  /** Sends one idempotent batch several times, each time to the current leader. */
  async #repeat(target: TopicPartition, random: Random): Promise<void> {
    const { producerId, producerEpoch } = await this.#withPeer(this.#anyBroker(random), (peer) =>
      peer.call(methods.transactions.initProducerId, { transactionalId: '', timeoutMs: 0 }, TIMEOUT_MS)
    )
    const sent = this.#history.send({ ...target, producer: STALE_CLIENT, number: ++this.#batches, acks: 'all' })
    const batch = this.#batch(sent.value, { producerId, producerEpoch, baseSequence: 0 })
    for (let left = 2 + random.below(3); left > 0; left--) {
      const offset = await this.#send(target, batch.slice(), random)
      if (offset !== undefined) this.#acknowledged(sent, { ...target, offset, timestamp: -1 })
      await this.#cluster.world.sleep(random.below(2) === 0 ? 0 : random.below(1_000))
    }
    if (sent.location === undefined) this.#history.failed(sent, new NetworkError('TIMEOUT', 'no response'))
  }

  #acknowledged(sent: TrackedSend, delivery: Delivery): void {
    const { world } = this.#cluster
    const { offset } = delivery
    if (sent.location === undefined) this.#history.delivered(sent, delivery)
    else if (sent.location.offset === offset) world.coverage.reached('a duplicate batch is deduplicated')
    else if (offset >= 0 && this.#history.groundTruth?.lossy.has(sent.log) !== true) {
      world.fail('stale-client', `${sent.value} was acknowledged at ${sent.location.offset} and at ${offset}`)
    }
  }

  async #send({ topic, partition }: TopicPartition, batch: Uint8Array, random: Random): Promise<number | undefined> {
    const { image, brokers } = this.#cluster
    const topicId = image?.topicIdByName.get(topic) ?? ''
    const leader = brokers.find(({ id }) => id === partitionOf(image!, topicId, partition)?.leader)
    try {
      const {
        partitions: [result]
      } = await this.#withPeer(leader?.address ?? this.#anyBroker(random), (peer) =>
        peer.call(
          methods.data.produce,
          {
            acks: ACKS_ALL,
            timeoutMs: TIMEOUT_MS,
            partitions: [{ topic, partition, leaderEpoch: -1, batch }]
          },
          2 * TIMEOUT_MS
        )
      )
      return result?.status?.code === 0 ? result.baseOffset : undefined
    } catch (error) {
      if (error instanceof NetworkError || error instanceof WeirError) return undefined
      throw error
    }
  }

  #anyBroker(random: Random): string {
    const { brokers } = this.#cluster
    return brokers[random.below(brokers.length)]!.address
  }

  async #withPeer<T>(address: string, call: (peer: Peer) => Promise<T>): Promise<T> {
    const peer = this.#network.dial(address)
    try {
      return await call(peer)
    } finally {
      peer.close()
    }
  }

  #batch(value: string, options: Parameters<typeof buildBatch>[1] = {}): Uint8Array {
    const timestamp = WALL_EPOCH_MS + Math.floor(this.#cluster.world.nowMs)
    return buildBatch([{ key: null, value: Buffer.from(value, 'latin1'), headers: [], timestamp }], options)
  }

  #failAccepted({ topic, partition, leaderId, leaderEpoch }: OldEpoch, what: string): void {
    this.#cluster.world.fail(
      'stale-client',
      `b${leaderId} ${what} for ${topic}-${partition} with the stale leader epoch ${leaderEpoch}`
    )
  }
}
