// The producers of the `restore` drill. Every transaction spans a tiered, a plain and a compacted topic.

import { noop, sleep } from '../../lib/base/async.ts'
import { WeirError, weirError } from '../../lib/base/error-code.ts'
import type { TransactionalProducer, Weir } from '../../client/types.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import type { WrittenTransaction } from './restore-checks.ts'

export const PARTITIONS = [0, 1, 2]
export const LOG_TOPICS = ['tiered', 'plain']
export const WRITERS = ['writer-1', 'writer-2', 'writer-3']
const ABORT_EVERY = 4
/** How long a transaction stays open after its writes, so that most restore points fall inside one. */
const OPEN_MS = 20

interface Time {
  readonly clock: Clock
  readonly timers: Timers
}

export class TransactionWriters {
  readonly written: WrittenTransaction[] = []
  readonly #time: Time
  readonly #running: Promise<unknown>
  #isStopped = false

  constructor(time: Time, weir: Weir) {
    this.#time = time
    this.#running = Promise.all(WRITERS.map((name) => this.#run(weir.producer({ transactionalId: name }), name)))
    // `stop` reports a failure.
    this.#running.catch(noop)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #run(producer: TransactionalProducer, name: string): Promise<void> {
    const { clock, timers } = this.#time
    let previous: WrittenTransaction | undefined
    for (let number = 1; !this.#isStopped; number++) {
      const id = `${name}:${number}`
      const entry: WrittenTransaction = {
        id,
        producer: name,
        outcome: 'aborted',
        offsets: new Map(),
        completedMs: Infinity
      }
      this.written.push(entry)
      try {
        await this.#write(producer, entry, number % ABORT_EVERY === 0)
        // A commit is acknowledged before its markers are written, but the next transaction has to wait for them.
        if (previous !== undefined) previous.completedMs = clock.wallMs()
        previous = entry
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        await sleep(timers, OPEN_MS)
      }
    }
  }

  async #write(producer: TransactionalProducer, entry: WrittenTransaction, shouldAbort: boolean): Promise<void> {
    await producer.transaction(async (transaction) => {
      const record = { key: entry.producer, value: entry.id }
      const send = async (topic: string, partition: number) => {
        const { offset } = await transaction.send({ topic, partition, ...record })
        entry.offsets.set(`${topic}:${partition}`, offset)
      }
      await Promise.all([
        send('compacted', 0),
        ...LOG_TOPICS.flatMap((topic) => PARTITIONS.map((at) => send(topic, at)))
      ])
      await sleep(this.#time.timers, OPEN_MS)
      if (shouldAbort) throw weirError('INVALID_TXN_STATE', 'the drill aborts this transaction')
      entry.outcome = 'unknown'
    })
    entry.outcome = 'committed'
  }
}
