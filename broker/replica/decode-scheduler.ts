// Spreads the steps of a `RecordDecoder` over several event loop iterations. The first step runs immediately. Reads
// that need more steps are decoded one at a time, because each may hold a decompressed batch of 128 MiB. Each fetch or
// stream has at most one read queued here.

import { yieldToEventLoop, SerialQueue } from '../../src/base/async.ts'
import type { Timers } from '../../src/ports.ts'
import type { Decoding } from './record-decoder.ts'

export class DecodeScheduler {
  readonly #timers: Timers
  readonly #queue = new SerialQueue()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /**
   * Runs the generator `steps` to completion. Returns the result synchronously if the generator needs only one step.
   */
  run<T>(steps: Decoding<T>): T | Promise<T> {
    let step = steps.next()
    if (step.done === true) return step.value
    return this.#queue.run(async () => {
      for (; step.done !== true; step = steps.next()) {
        await step.value
        await yieldToEventLoop(this.#timers)
      }
      // Encode the response in a separate event loop iteration.
      await yieldToEventLoop(this.#timers)
      return step.value
    })
  }
}
