// Runs the steps of `RecordDecoder` in turns of the event loop. The first step runs at once. Decodings that need more
// continue one after the other, since each may hold a decompressed batch of 128 MiB. A fetch or a stream has at most
// one decoding here.

import { nextTurn, SerialQueue } from '../../src/base/async.ts'
import type { Timers } from '../../src/ports.ts'
import type { Decoding } from './record-decoder.ts'

export class DecodeScheduler {
  readonly #timers: Timers
  readonly #queue = new SerialQueue()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Returns the result itself if it took one step. */
  run<T>(steps: Decoding<T>): T | Promise<T> {
    let step = steps.next()
    if (step.done === true) return step.value
    return this.#queue.run(async () => {
      for (; step.done !== true; step = steps.next()) {
        await step.value
        await nextTurn(this.#timers)
      }
      // The response is encoded in a turn of its own.
      await nextTurn(this.#timers)
      return step.value
    })
  }
}
