// The transaction workload. A producer writes numbers to one topic. The workers of a consumer group copy the numbers to
// another topic, and each worker commits its records and offsets in one transaction. Workers may crash, stall or fence
// each other. The copy must still contain each number exactly once and in order. Aborted records must never be visible.

import type { GroupConsumer, TransactionalProducer, Weir } from '../../../src/client/types.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { TransactionHistory } from './checkers/transaction-history.ts'
import { textOf } from './history.ts'
import { MUTUAL_TOPIC, readMutually } from './mutual-readers.ts'
import type { WorkloadDependencies } from './workload-dependencies.ts'
import { ZombieProducer } from './zombie-producer.ts'

const SOURCE = 'txsource'
const COPY = 'txcopy'
const PARTITIONS = 2
const GROUP = 'txworkers'
const TRANSACTION_MS = 4_000
const SEND_TIMEOUT_MS = 15_000
/** The time allowed for copying the remaining records after the workload stops. */
const COPIED_WITHIN_MS = 30_000
/**
 * The timeout of a deliberately abandoned transaction. The transaction must be aborted within `ENDED_WITHIN_MS` after
 * the timeout expires.
 */
const ABANDONED_MS = 500
const ENDED_WITHIN_MS = 2_000
/** The logs that this workload depends on. If any of them loses records, violations are not reported. */
const LOGS = /^(txsource|txcopy|txmutual|__consumer_offsets|__transaction_state)-/
/** The value written by transactions that never commit. */
const ABORTED = 'aborted'

export class TransactionWorkload {
  readonly #deps: WorkloadDependencies
  readonly #history = new TransactionHistory()
  #isReady = false

  constructor(deps: WorkloadDependencies) {
    this.#deps = deps
  }

  #fail(invariant: string, what: string): void {
    const isLossy = [...(this.#deps.groundTruth()?.lossy ?? [])].some((log) => LOGS.test(log))
    if (!isLossy) this.#deps.cluster.world.fail('transactions', `${invariant}: ${what}`)
  }

  /** Writes increasing numbers to random partitions. A number whose send failed may or may not be in the log. */
  async feed(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      note,
      plan: { script }
    } = this.#deps
    await this.#create(weir)
    const producer = weir.producer({ deliveryTimeoutMs: SEND_TIMEOUT_MS })
    for (let number = 0; !isStopping(); number++) {
      const step = `source ${number}`
      const random = script.randomFor(step)
      await world.sleep(50 + random.below(400))
      if (!script.take(step)) continue
      producer.send({ topic: SOURCE, partition: random.below(PARTITIONS), value: String(number) }).catch(note)
    }
    await producer.close()
    await weir.close()
  }

  async #create(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      note
    } = this.#deps
    while (!isStopping() && !this.#isReady) {
      try {
        for (const name of [SOURCE, COPY, MUTUAL_TOPIC]) {
          await weir.admin.createTopic({
            name,
            partitions: PARTITIONS,
            configs: { 'min.insync.replicas': '2', 'segment.bytes': '4000', 'max.message.bytes': '2000' },
            ifNotExists: true
          })
        }
        this.#isReady = true
      } catch (error) {
        note(error)
        await world.sleep(500)
      }
    }
  }

  async #whenReady(): Promise<void> {
    while (!this.#deps.isStopping() && !this.#isReady) await this.#deps.cluster.world.sleep(100)
  }

  async readMutually(name: string, weir: Weir): Promise<void> {
    await this.#whenReady()
    await readMutually(this.#deps, this.#history, name, weir)
  }

  async sendLate(): Promise<void> {
    await this.#whenReady()
    await new ZombieProducer(this.#deps, this.#history, (rule, what) => {
      this.#fail(rule, what)
    }).run()
  }

  /** Runs a worker until the workload stops. The worker is occasionally replaced by a new instance. */
  async work(name: string, connect: (host: string) => Promise<Weir>): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      note,
      plan: { script }
    } = this.#deps
    await this.#whenReady()
    for (let incarnation = 0; !isStopping(); incarnation++) {
      const random = script.randomFor(`${name} life ${incarnation}`)
      // Sometimes use a shared transactional id, so that two workers repeatedly fence each other.
      const transactionalId = random.below(4) === 0 ? 'shared' : name
      const weir = await connect(`${name}.${incarnation}`)
      const producer = weir.producer({
        transactionalId,
        transactionTimeoutMs: TRANSACTION_MS,
        deliveryTimeoutMs: SEND_TIMEOUT_MS
      })
      const consumer = weir.consumer({ group: GROUP, topics: [SOURCE], autoCommit: false, from: 'start' })
      try {
        for (let round = 0; !isStopping() && random.below(40) > 0; round++) {
          const step = `${name} ${incarnation}.${round}`
          await this.#copy(
            producer,
            consumer,
            (what) => {
              script.trace(step, what)
            },
            script.randomFor(step)
          )
        }
      } catch (error) {
        note(error)
        if ((error as Error).name === 'PRODUCER_FENCED')
          world.coverage.reached('a producer is fenced by another instance')
      }
      // Half of the time, start the next instance without waiting for this one to close.
      if (random.below(2) === 0) await weir.close()
      else void weir.close()
    }
  }

  async #copy(
    producer: TransactionalProducer,
    consumer: GroupConsumer,
    trace: (what: string) => void,
    random?: Random
  ): Promise<void> {
    const {
      cluster: { world },
      note
    } = this.#deps
    const records = await consumer.poll(200)
    if (records.length === 0) return
    const isAborted = random?.below(5) === 0
    const input = records.map(({ offset, partition, value }) => `${partition}@${offset}=${textOf(value)}`).join(', ')
    trace(`copies ${input}`)
    try {
      await producer.transaction(async (transaction) => {
        for (const { partition, value } of records) {
          void transaction.send({ topic: COPY, partition, value: isAborted ? ABORTED : textOf(value) })
        }
        // Occasionally stall, sometimes for longer than the transaction timeout.
        if (random?.below(10) === 0) await world.sleep(random.below(2 * TRANSACTION_MS))
        transaction.commitOffsets(consumer)
        if (isAborted) throw new TypeError('deliberate abort')
      })
      trace(`copied ${input}`)
    } catch (error) {
      trace(`failed with ${input}: ${String(error)}`)
      if (error instanceof TypeError) return
      world.coverage.reached('a transaction fails and its input is redelivered')
      // Continue with the next transaction unless this producer has been fenced.
      note(error)
      if ((error as Error).name === 'PRODUCER_FENCED') throw error
    }
  }

  /** Repeatedly reads the output topic from the start, and checks that it has no aborted or duplicate records. */
  async read(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      isStopping,
      note
    } = this.#deps
    while (!isStopping()) {
      await world.sleep(3_000)
      if (!this.#isReady) continue
      await this.#readAll(weir, COPY).then((copy) => {
        this.#checkNothingTwice(copy)
      }, note)
    }
    await weir.close()
  }

  async #readAll(weir: Weir, topic: string): Promise<readonly (readonly string[])[]> {
    const found = Array.from({ length: PARTITIONS }, (): string[] => [])
    const consumer = weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation: 'read_committed' })
    const { world } = this.#deps.cluster
    let deadlineMs = world.nowMs + COPIED_WITHIN_MS
    try {
      while (!consumer.finished && world.nowMs < deadlineMs) {
        // An election may need an operator or leader.recovery.timeout.ms. D4 and L9 limit that wait.
        if (!this.#deps.isStopping() && this.#lacksLeader(topic)) deadlineMs = world.nowMs + COPIED_WITHIN_MS
        for (const { partition, value } of await consumer.poll(300)) found[partition]!.push(textOf(value))
      }
      if (!consumer.finished) this.#fail('blocked reader', `timed out reading ${topic} to its end`)
      return found
    } finally {
      await consumer.close()
    }
  }

  #lacksLeader(topic: string): boolean {
    const { topicIdByName, topics } = this.#deps.cluster.image!
    return topics.get(topicIdByName.get(topic) ?? '')?.partitions.some(({ leader }) => leader === -1) === true
  }

  #checkNothingTwice(copy: readonly (readonly string[])[]): void {
    for (const [partition, values] of copy.entries()) {
      if (values.includes(ABORTED)) this.#fail('aborted read', `${COPY}-${partition} returned aborted records`)
      const twice = values.find((value, index) => values.indexOf(value) !== index)
      if (twice !== undefined) this.#fail('exactly once', `${COPY}-${partition} has ${twice} twice`)
    }
  }

  /** Copies the remaining records and compares the output with the source. The cluster must be idle. */
  async checkFinal(weir: Weir): Promise<void> {
    if (!this.#isReady) return
    const {
      cluster: { world },
      plan: { script }
    } = this.#deps
    const producer = weir.producer({ transactionalId: 'last', transactionTimeoutMs: TRANSACTION_MS })
    const consumer = weir.consumer({ group: GROUP, topics: [SOURCE], autoCommit: false, from: 'start' })
    const expected = await this.#readAll(weir, SOURCE)
    const deadlineMs = world.nowMs + COPIED_WITHIN_MS
    for (;;) {
      const copy = await this.#readAll(weir, COPY)
      this.#checkNothingTwice(copy)
      const wrong = expected.findIndex((values, partition) => values.join() !== copy[partition]!.join())
      if (wrong < 0) break
      if (world.nowMs > deadlineMs) {
        this.#fail(
          'exactly once',
          `${COPY}-${wrong} has [${copy[wrong]!.join(', ')}], expected [${expected[wrong]!.join(', ')}]`
        )
        break
      }
      await this.#copy(producer, consumer, (what) => {
        script.trace('last', what)
      })
    }
    await this.#checkTimeout(weir)
    await this.#checkHistory(weir)
    await weir.close()
  }

  async #checkTimeout(weir: Weir): Promise<void> {
    const {
      cluster: { world },
      note
    } = this.#deps
    const transactionalId = 'sleeper'
    await weir
      .producer({ transactionalId, transactionTimeoutMs: ABANDONED_MS })
      .transaction(async (transaction) => {
        await transaction.send({ topic: MUTUAL_TOPIC, partition: 0, value: ABORTED })
        await world.sleep(ABANDONED_MS + ENDED_WITHIN_MS)
        const { state } = await weir.admin.describeTransaction(transactionalId)
        if (state !== 'CompleteAbort')
          this.#fail('T8', `a transaction is still ${state} ${ENDED_WITHIN_MS} ms after its timeout`)
      })
      .catch(note)
  }

  async #checkHistory(weir: Weir): Promise<void> {
    const { world } = this.#deps.cluster
    const deadlineMs = world.nowMs + COPIED_WITHIN_MS
    // Wait for open transactions, because they hide later committed records from read_committed consumers.
    while ((await weir.admin.listTransactions()).some(({ state }) => /^(Ongoing|Prepare)/.test(state))) {
      if (world.nowMs > deadlineMs) return this.#fail('T8', 'a transaction is still open after all faults were healed')
      await world.sleep(500)
    }
    const [anomaly] = this.#history.anomalies((await this.#readAll(weir, MUTUAL_TOPIC)).flat())
    if (anomaly !== undefined) this.#fail('reads and writes', anomaly)
  }
}
