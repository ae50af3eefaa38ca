// Idempotent Kafka producers that write a few batches each. Both clusters of a mirror count producer ids from 0, so the
// producers of the target have the ids and the sequence numbers of batches that the mirror has copied.

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { initProducerId } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { expectOk, KafkaResponseError } from '../../group-coordinator-client.ts'
import { KafkaConnections } from '../kafka-connections.ts'
import { drawBatch, sendBatch, type PreparedBatch, type ProducerSession } from '../kafka-writers.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'

const NAME = 'idempotent'
const PRODUCERS = 8
/** With this version of Produce, a batch cannot reach a re-created topic. */
const BY_TOPIC_ID = 13
const PRODUCER_STATE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_TXN_STATE
])

interface Producer extends ProducerSession {
  /** The number of acknowledged batches in each log, and the batch that is sent until it is acknowledged. */
  readonly logs: Map<CommittedLog, { readonly sequence: number; readonly batch?: PreparedBatch }>
}

export class IdempotentWriters {
  readonly #swarm: Swarm
  readonly #connections: KafkaConnections
  readonly #producers: Producer[] = []

  constructor(swarm: Swarm) {
    this.#swarm = swarm
    this.#connections = new KafkaConnections(swarm, NAME)
  }

  run(): Promise<void> {
    return this.#swarm.repeat(NAME, 300, async (random) => {
      if (this.#producers.length < PRODUCERS) await this.#addProducer(random)
      await this.#write(pick(random, this.#producers), this.#swarm.pickLog(random), random)
    })
  }

  /** Makes every producer write to every partition. Rejects at the first failure. */
  async writeAll(random: Random): Promise<void> {
    while (this.#producers.length < PRODUCERS) await this.#addProducer(random)
    for (const log of this.#swarm.recorder.liveLogs) {
      for (const producer of this.#producers) await this.#write(producer, log, random)
    }
  }

  async #addProducer(random: Random): Promise<void> {
    const response = await this.#connections.send(this.#connections.pickBroker(random), initProducerId, {
      transactionalId: null,
      transactionTimeoutMs: 0
    })
    expectOk(response)
    this.#producers.push({ producerId: response.producerId, producerEpoch: response.producerEpoch, logs: new Map() })
  }

  async #write({ logs, ...session }: Producer, log: CommittedLog, random: Random): Promise<void> {
    const swarm = this.#swarm
    const { sequence, batch: unacknowledged } = logs.get(log) ?? { sequence: 0 }
    const producer = { ...session, baseSequence: sequence }
    const batch = unacknowledged ?? drawBatch(swarm, { writer: NAME, log, random, producer, version: BY_TOPIC_ID })
    logs.set(log, { sequence, batch })
    try {
      await sendBatch(swarm, this.#connections, batch)
      logs.set(log, { sequence: sequence + 1 })
    } catch (error) {
      if (!(error instanceof KafkaResponseError && PRODUCER_STATE_ERRORS.has(error.code) && sequence === 0)) throw error
      swarm.fail(`X8: the first batch of producer ${session.producerId} in ${log.name} fails with ${error.message}`)
    }
  }
}
