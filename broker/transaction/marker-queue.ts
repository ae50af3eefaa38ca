// The markers on their way to one broker. Only a few calls are under way at a time, and the markers that come meanwhile
// share the next one. With a call each, thousands of transactions that end together would all run out of time.

import { deferred, type Deferred } from '../../src/base/async.ts'

const CALLS_MAX = 16
/** A call takes no markers of further transactions once it has so many. */
const MARKERS_PER_CALL = 200

interface MarkerBatch<M, A> {
  readonly markers: M[]
  readonly results: Deferred<readonly A[]>
}

export class MarkerQueue<M, A> {
  readonly #send: (markers: readonly M[]) => Promise<readonly A[]>
  /** Each transaction that is ending has its markers in one of them at most. */
  readonly #waiting: MarkerBatch<M, A>[] = []
  #running = 0

  /** `send` resolves with an answer for each marker, in their order. */
  constructor(send: (markers: readonly M[]) => Promise<readonly A[]>) {
    this.#send = send
  }

  async write(markers: readonly M[]): Promise<readonly A[]> {
    let batch = this.#waiting.at(-1)
    if (batch === undefined || batch.markers.length >= MARKERS_PER_CALL) {
      batch = { markers: [], results: deferred() }
      this.#waiting.push(batch)
    }
    const from = batch.markers.length
    for (const marker of markers) batch.markers.push(marker)
    if (this.#running < CALLS_MAX) void this.#run()
    return (await batch.results.promise).slice(from, from + markers.length)
  }

  async #run(): Promise<void> {
    this.#running++
    for (let batch = this.#waiting.shift(); batch !== undefined; batch = this.#waiting.shift()) {
      try {
        batch.results.resolve(await this.#send(batch.markers))
      } catch (error) {
        batch.results.reject(error)
      }
    }
    this.#running--
  }
}
