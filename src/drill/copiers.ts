// The consume-transform-produce workers of the `transactions` drill. They copy the drill topic to another topic and
// commit the consumed offsets in the same transaction.

import { noop, sleep } from '../lib/base/async.ts'
import { weirError, WeirError } from '../lib/base/error-code.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Timers } from '../lib/ports.ts'
import { until } from './polling.ts'

const COPIERS = 3
const POLL_MS = 100
/** The time allowed for the copy to complete after the workload stops. */
const DONE_WITHIN_MS = 60_000

export interface CopierDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly from: string
  readonly to: string
}

/**
 * Waits until the transaction markers of all committed and aborted transactions have been written. A commit is
 * acknowledged before its markers are written, but read_committed consumers do not see its records until the markers
 * exist.
 */
export function waitForMarkers(ports: Pick<CopierDependencies, 'clock' | 'timers'>, weir: Weir): Promise<void> {
  return until(
    ports,
    'all transaction markers to be written',
    async () => !(await weir.admin.listTransactions()).some(({ state }) => state.startsWith('Prepare'))
  )
}

export class Copiers {
  readonly #deps: CopierDependencies
  /** For each partition, the offset after the last copied record. */
  readonly #copied = new Map<number, number>()
  readonly #running: readonly Promise<void>[]
  #isStopped = false

  constructor(deps: CopierDependencies) {
    this.#deps = deps
    this.#running = Array.from({ length: COPIERS }, (_unset, index) => this.#copy(`copier-${index}`))
    // `stop` reports a failure.
    for (const running of this.#running) running.catch(noop)
  }

  async #copy(transactionalId: string): Promise<void> {
    const { from, to, weir } = this.#deps
    const producer = weir.producer({ transactionalId })
    const consumer = weir.consumer({ group: 'copiers', topics: [from], autoCommit: false })
    while (!this.#isStopped) {
      const records = await consumer.poll(POLL_MS)
      if (records.length === 0) continue
      try {
        await producer.transaction((transaction) => {
          for (const { key, partition, value } of records) void transaction.send({ topic: to, partition, key, value })
          transaction.commitOffsets(consumer)
        })
        for (const { offset, partition } of records) this.#copied.set(partition, offset + 1)
      } catch (error) {
        // After a failed transaction, the records are redelivered to this member or another one.
        if (!(error instanceof WeirError)) throw error
      }
    }
    await consumer.close()
    await producer.close()
  }

  /** Resolves when all records are copied and visible to consumers. Call this after the workload has stopped. */
  async finish(): Promise<void> {
    const { clock, from, timers, weir } = this.#deps
    const ends = await weir.admin.offsets(from, 'end')
    const deadlineMs = clock.monotonicMs() + DONE_WITHIN_MS
    while (!ends.every(({ offset, partition }) => (this.#copied.get(partition) ?? 0) >= offset)) {
      if (clock.monotonicMs() > deadlineMs) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `topic ${from} was not fully copied within ${DONE_WITHIN_MS} ms`,
          'check the node logs'
        )
      }
      await sleep(timers, POLL_MS)
    }
    await this.stop()
    await waitForMarkers(this.#deps, weir)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#running)
  }
}
