// Starts the requests of a ProduceStream in order. A request is queued while its client exceeds its quota, or while an
// earlier request is still being converted. The stream is paused while requests are queued, which bounds the queue.

import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Caller } from '../../../src/lib/ports.ts'
import type { ProduceDependencies, ProduceOutcome } from '../../replica/produce/produce.ts'
import type { IndexedProduce, ProduceIntake } from './produce-intake.ts'
import type { Lease } from '../../../src/lib/base/memory/memory-pool.ts'

type ReportOutcomes = (outcomes: ProduceOutcome[]) => void

export interface ProduceStreamQueueOptions {
  readonly deps: Pick<ProduceDependencies, 'clock' | 'quotas'>
  readonly intake: ProduceIntake
  readonly caller: Caller
  readonly boundary: ErrorBoundary
  /** Called whenever the queue length may have changed. */
  readonly onChange: () => void
}

export class ProduceStreamQueue {
  readonly #options: ProduceStreamQueueOptions
  readonly #queue: (readonly [IndexedProduce, ReportOutcomes, Lease | undefined])[] = []
  /** The time at which the request at the head of the queue was first delayed by the quota. */
  #heldSinceMs: number | undefined
  #isConverting = false
  #isClosed = false

  constructor(options: ProduceStreamQueueOptions) {
    this.#options = options
  }

  get length(): number {
    return this.#queue.length
  }

  /** `bytes` count toward the memory budget until the request completes, even if the stream closes first. */
  add(request: IndexedProduce, bytes: number, report: ReportOutcomes): void {
    if (this.#isClosed) return
    const lease = this.#options.caller.memory?.holdRequest(bytes)
    if (this.#queue.push([request, report, lease]) === 1) this.#start()
  }

  /** Closes the queue. Requests that are still queued are never started. */
  close(): void {
    this.#isClosed = true
    for (const [, , lease] of this.#queue) lease?.release()
  }

  #start(): void {
    if (this.#isClosed) return
    const {
      boundary,
      caller,
      deps: { clock, quotas },
      onChange
    } = this.#options
    while (this.#queue.length > 0 && !this.#isConverting) {
      const pauseMs = quotas.pauseMs(caller, 'producer_byte_rate', this.#heldSinceMs)
      if (pauseMs > 0) {
        this.#heldSinceMs ??= clock.monotonicMs()
        boundary.after(pauseMs, () => {
          this.#start()
        })
        break
      }
      this.#heldSinceMs = undefined
      if (this.#run(...this.#queue.shift()!)) this.#isConverting = true
    }
    onChange()
  }

  /** Returns true if the request is appended in later event loop iterations. */
  #run(request: IndexedProduce, report: ReportOutcomes, lease: Lease | undefined): boolean {
    const { boundary, caller, intake } = this.#options
    lease?.clearDeadline()
    const fail = (error: unknown): never => {
      lease?.release()
      throw error
    }
    const finish: ReportOutcomes = (outcomes) => {
      lease?.release()
      boundary.run(() => report(outcomes))
    }
    try {
      return intake.start(
        caller,
        request,
        { spawn: (work) => boundary.spawn(work.catch(fail)) },
        finish,
        this.#converted
      )
    } catch (error) {
      return fail(error)
    }
  }

  readonly #converted = () => {
    this.#isConverting = false
    this.#start()
  }
}
