// Counts the requests, errors and latencies of one protocol by API. Recording only increments numbers, because it runs
// for every produce and fetch request. The labels are built when the node is scraped.

import { errorName } from '../base/error-code.ts'
import type { Metrics, MetricSamples } from '../ports.ts'
import { Histogram } from './histogram.ts'
import { LATENCY_MS } from './metrics-table.ts'

export class ApiMetrics {
  #requests = 0
  readonly #latencies = new Histogram(LATENCY_MS)
  /** The number of failed requests, keyed by error name. */
  readonly #errors = new Map<string, number>()

  /** `errorCode` is 0 for success. `elapsedMs` is undefined for a message that the broker pushed without a request. */
  record(errorCode: number, elapsedMs: number | undefined): void {
    this.#requests++
    if (errorCode !== 0) {
      const error = errorName(errorCode)
      this.#errors.set(error, (this.#errors.get(error) ?? 0) + 1)
    }
    if (elapsedMs !== undefined) this.#latencies.observe(elapsedMs)
  }

  report(samples: MetricSamples, labels: { readonly protocol: string; readonly api: string }): void {
    samples.add('weir_requests_total', this.#requests, labels)
    for (const [error, count] of this.#errors) samples.add('weir_request_errors_total', count, { ...labels, error })
    const { counts, sum } = this.#latencies
    if (counts.some((count) => count > 0)) {
      samples.addHistogram('weir_request_ms', counts, sum, labels)
    }
  }
}

export class RequestMetrics {
  readonly #apis = new Map<string, ApiMetrics>()

  constructor(metrics: Metrics, protocol: 'kafka' | 'grpc') {
    metrics.onScrape((samples) => {
      for (const [api, counts] of this.#apis) counts.report(samples, { protocol, api })
    })
  }

  /** Returns the counters of an API, which is reported from then on. `api` must not be text from a client. */
  of(api: string): ApiMetrics {
    let counts = this.#apis.get(api)
    if (counts === undefined) this.#apis.set(api, (counts = new ApiMetrics()))
    return counts
  }
}
