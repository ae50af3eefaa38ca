// Batches the transaction markers sent to one broker. The number of calls in flight is limited, and markers that arrive
// in the meantime share the next call. With one call per transaction, thousands of transactions that complete together
// would all time out.

import { deferred, type Deferred } from '../../src/lib/base/async.ts'

const CALLS_MAX = 16
/** Once a batch has this many markers, the markers of further transactions go into a new batch. */
const MARKERS_PER_CALL = 200

interface MarkerBatch<M, A> {
  readonly markers: M[]
  readonly results: Deferred<readonly A[]>
}

export class MarkerQueue<M, A> {
  readonly #send: (markers: readonly M[]) => Promise<readonly A[]>
  /** The batches that have not been sent yet. The queued markers of one transaction are always in the same batch. */
  readonly #waiting: MarkerBatch<M, A>[] = []
  #running = 0

  /** `send` must resolve with one result for each marker, in the same order. */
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
