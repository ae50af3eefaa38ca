// Sends the records of a ledger at a fixed rate. To avoid coordinated omission, it does not slow down when the cluster
// stalls.

import type { Producer } from '../client/types.ts'
import { WeirError } from '../lib/base/error-code.ts'
import type { Clock, Timer, Timers } from '../lib/ports.ts'
import type { Ledger } from './ledger.ts'

const TICK_MS = 4
/** The maximum number of unacknowledged records. Sending pauses at this limit to bound memory use. */
const IN_FLIGHT_MAX = 200_000

export interface WorkloadOptions {
  readonly topic: string
  readonly producer: Producer
  readonly ledger: Ledger
  /** The send rate, in records per second. */
  readonly rate: number
  readonly clock: Clock
  readonly timers: Timers
}

export class Workload {
  readonly #options: WorkloadOptions
  readonly #inFlight = new Set<Promise<void>>()
  readonly #startMs: number
  #timer: Timer | undefined
  #failure: string | undefined

  constructor(options: WorkloadOptions) {
    this.#options = options
    this.#startMs = options.clock.monotonicMs()
    this.#tick(0)
  }

  /** The error message of the most recent failed send. */
  get failure(): string | undefined {
    return this.#failure
  }

  #tick(due: number): void {
    const { clock, timers, rate } = this.#options
    this.#timer = timers.after(TICK_MS, () => {
      const target = Math.floor(((clock.monotonicMs() - this.#startMs) * rate) / 1000)
      for (let number = due; number < target && this.#inFlight.size < IN_FLIGHT_MAX; number++) this.#send()
      this.#tick(Math.max(due, target))
    })
  }

  #send(): void {
    const { ledger, producer, topic, clock } = this.#options
    const { number, key, value } = ledger.next()
    const sent = producer
      .send({ topic, key, value })
      .then(
        (delivery) => {
          ledger.acknowledged(number, delivery, clock.monotonicMs())
        },
        (error: unknown) => {
          if (!(error instanceof WeirError)) throw error
          ledger.rejected()
          this.#failure = `${error.name}: ${error.message}`
        }
      )
      .finally(() => {
        this.#inFlight.delete(sent)
      })
    this.#inFlight.add(sent)
  }

  /** Stops sending, and resolves when every record has been acknowledged or has failed. */
  async stop(): Promise<void> {
    if (this.#timer !== undefined) this.#options.timers.cancel(this.#timer)
    await Promise.all(this.#inFlight)
  }
}
