// Obtains the producer ids of an idempotent producer. All partitions normally share one id, but a partition that must
// restart its sequence numbers at 0 gets a new id.

import type { ProducerIdAndEpoch } from '../../lib/base/producer-id-and-epoch.ts'
import { isError } from '../../lib/base/realms.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import type { Transaction } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { Lifetime } from '../lifetime.ts'
import type { PartitionQueue } from './partition-queue.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'

const CALL_TIMEOUT_MS = 10_000
const RETRY_BACKOFF = { firstMs: 100, maxMs: 2_000 }

const NO_TRANSACTIONS = { transactionalId: '', timeoutMs: 0 }

/** Supplies a sender with producer ids for its partition queues. */
export interface ProducerIdSource {
  /** The error of the latest request for an id, or undefined if it succeeded. */
  readonly failure: Error | undefined
  /** The transaction that the producer writes its records to, or undefined if the producer is not transactional. */
  readonly transaction: Transaction | undefined
  /** Returns an id that `queue` has not used before, or undefined if none is available yet. */
  take(queue: PartitionQueue): ProducerIdAndEpoch | undefined
}

export class ProducerIds implements ProducerIdSource {
  readonly transaction = undefined
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  /** Called for each queue that was waiting for an id, once the id has arrived. */
  readonly #onArrival: (queue: PartitionQueue) => void
  readonly #used = new WeakMap<PartitionQueue, ProducerIdAndEpoch>()
  readonly #waiting = new Set<PartitionQueue>()
  #current: ProducerIdAndEpoch | undefined
  #isRequesting = false
  #failure: Error | undefined

  constructor(cluster: ClusterClient, lifetime: Lifetime, onArrival: (queue: PartitionQueue) => void) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#onArrival = onArrival
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  take(queue: PartitionQueue): ProducerIdAndEpoch | undefined {
    if (this.#current !== undefined && this.#used.get(queue) !== this.#current) {
      this.#used.set(queue, this.#current)
      return this.#current
    }
    this.#waiting.add(queue)
    if (!this.#isRequesting) void this.#requestId()
    return undefined
  }

  async #requestId(): Promise<void> {
    this.#isRequesting = true
    for (let attempt = 0; this.#lifetime.endError === undefined; attempt++) {
      const deadlineMs = this.#cluster.nowMs + CALL_TIMEOUT_MS
      try {
        const response = await this.#cluster.callBroker(
          methods.transactions.initProducerId,
          NO_TRANSACTIONS,
          deadlineMs
        )
        this.#current = { producerId: response.producerId, producerEpoch: response.producerEpoch }
        this.#failure = undefined
        break
      } catch (error) {
        // Retry indefinitely. The records waiting for the id have their own delivery timeout.
        if (!isError(error)) throw error
        this.#failure = error
        await this.#lifetime.sleep(backoffMs(RETRY_BACKOFF, attempt)).catch(() => {
          /* the producer was closed, which the loop condition checks */
        })
      }
    }
    this.#isRequesting = false
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const queue of waiting) this.#onArrival(queue)
  }
}
