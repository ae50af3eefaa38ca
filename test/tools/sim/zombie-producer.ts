// A transactional producer that sends duplicate and late requests. It sends them after its transaction has completed,
// or after another instance has taken over its transactional id. None of these requests may have any effect.

import { WeirError } from '../../../src/lib/base/error-code.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import { NetworkError, type Method, type Network, type Random } from '../../../src/lib/ports.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../src/lib/rpc/status-codec.ts'
import type { ObservedTransaction, TransactionHistory } from './checkers/transaction-history.ts'
import { MUTUAL_TOPIC } from './mutual-readers.ts'
import { WALL_EPOCH_MS } from './sim-ports.ts'
import type { WorkloadDependencies } from './workload-dependencies.ts'

/** The client name and transactional id of this producer. */
export const ZOMBIE = 'zombie'
const TRANSACTION_MS = 3_000
const CALL_MS = 2_000
/** The maximum number of batches that a producer may have in flight. */
const WINDOW = 5

interface ZombieSession {
  readonly producerId: number
  readonly producerEpoch: number
}

export class ZombieProducer {
  readonly #deps: WorkloadDependencies
  readonly #history: TransactionHistory
  readonly #fail: (rule: string, what: string) => void
  readonly #network: Network

  constructor(deps: WorkloadDependencies, history: TransactionHistory, fail: (rule: string, what: string) => void) {
    this.#deps = deps
    this.#history = history
    this.#fail = fail
    this.#network = deps.cluster.clientPorts(ZOMBIE).network
  }

  /** Runs until the workload stops. A round that fails leaves its transaction open. */
  async run(): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      plan: { script }
    } = this.#deps
    for (let round = 0; !isStopping(); round++) {
      const step = `${ZOMBIE} ${round}`
      const random = script.randomFor(step)
      if (script.take(step)) await outcomeOf(this.#round(random))
      for (let seconds = 4 + random.below(10); seconds > 0 && !isStopping(); seconds--) await world.sleep(1_000)
    }
  }

  async #round(random: Random): Promise<void> {
    const former = await this.#initialize()
    const first = this.#history.begin(ZOMBIE)
    await this.#writeWindow(former, first)
    const commit = random.below(2) === 0
    const isReplaced = random.below(3) === 0
    const current = await (isReplaced ? this.#initialize() : this.#finish(former, first, commit))
    const second = this.#history.begin(ZOMBIE)
    await this.#write(current, second, 0, 0)
    for (const [what, request] of [
      ['an EndTransaction request', () => this.#end(former, commit)],
      ['a batch', () => this.#send(former, 0, WINDOW, 'late')],
      ['a batch for another partition', () => this.#send(former, 1, 0, 'late')]
    ] as const) {
      const outcome = await outcomeOf<unknown>(request())
      if (!(outcome instanceof Error)) {
        this.#fail(
          isReplaced ? 'T5' : 'T6',
          `${what} with stale epoch ${former.producerEpoch} was accepted in epoch ${current.producerEpoch}`
        )
      } else if (outcome.name === 'PRODUCER_FENCED') {
        this.#deps.cluster.world.coverage.reached('a late request of a completed transaction is rejected')
      }
    }
    await this.#write(current, second, 1, 0)
    await this.#finish(current, second, !commit)
  }

  /** Writes `WINDOW` batches, and then checks that a retry of the oldest batch is detected as a duplicate. */
  async #writeWindow(producer: ZombieSession, observed: ObservedTransaction): Promise<void> {
    const offset = await this.#write(producer, observed, 0, 0)
    for (let sequence = 1; sequence < WINDOW; sequence++) await this.#write(producer, observed, 0, sequence)
    const again = await outcomeOf(this.#send(producer, 0, 0, observed.writes[0]!))
    if (again instanceof Error ? again.name === 'OUT_OF_ORDER_SEQUENCE_NUMBER' : again !== offset) {
      this.#fail('I3', `a retry of the batch at offset ${offset} returned ${String(again)}`)
    }
  }

  #write(producer: ZombieSession, observed: ObservedTransaction, partition: number, sequence: number): Promise<number> {
    const value = `${observed.name}.${observed.writes.length}`
    observed.writes.push(value)
    return this.#send(producer, partition, sequence, value)
  }

  async #finish(producer: ZombieSession, observed: ObservedTransaction, commit: boolean): Promise<ZombieSession> {
    if (commit) observed.outcome = 'unknown'
    const next = await this.#end(producer, commit)
    if (commit) observed.outcome = 'committed'
    return next
  }

  #initialize(): Promise<ZombieSession> {
    return this.#call(0, methods.transactions.initProducerId, { transactionalId: ZOMBIE, timeoutMs: TRANSACTION_MS })
  }

  #end(producer: ZombieSession, commit: boolean): Promise<ZombieSession> {
    return this.#call(0, methods.transactions.endTransaction, {
      transaction: { transactionalId: ZOMBIE, ...producer },
      commit
    })
  }

  /** Sends one transactional batch, and resolves with its offset. */
  async #send(producer: ZombieSession, partition: number, baseSequence: number, value: string): Promise<number> {
    const timestamp = WALL_EPOCH_MS + Math.floor(this.#deps.cluster.world.nowMs)
    const batch = buildBatch([{ key: null, value: Buffer.from(value), headers: [], timestamp }], {
      ...producer,
      baseSequence,
      transactional: true
    })
    const {
      partitions: [result]
    } = await this.#call(partition, methods.data.produce, {
      acks: -1,
      timeoutMs: CALL_MS,
      transaction: { transactionalId: ZOMBIE, ...producer },
      partitions: [{ topic: MUTUAL_TOPIC, partition, leaderEpoch: -1, batch }]
    })
    const fault = faultOf(result!.status)
    if (fault !== undefined) throw new WeirError(fault)
    return result!.baseOffset
  }

  /** Calls the leader of `partition`. */
  async #call<Req, Res>(partition: number, method: Method<Req, Res>, request: Req): Promise<Res> {
    const { brokers, image } = this.#deps.cluster
    const leader = topicByName(image!, MUTUAL_TOPIC)?.partitions[partition]?.leader
    const peer = this.#network.dial((brokers.find(({ id }) => id === leader) ?? brokers[0]!).address)
    try {
      return await peer.call(method, request, CALL_MS)
    } finally {
      peer.close()
    }
  }
}

/** Resolves with the result, or with the error if it is a cluster or network error. Rethrows any other error. */
function outcomeOf<T>(call: Promise<T>): Promise<T | Error> {
  return call.catch((error: unknown) => {
    if (error instanceof NetworkError || error instanceof WeirError) return error
    throw error
  })
}
