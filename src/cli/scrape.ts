// Fetches the Prometheus metrics of a node from its /metrics endpoint.

import { get } from 'node:http'

const TIMEOUT_MS = 2_000

/** Fetches /metrics from the HTTP endpoint at `host:port`. Rejects on a network error or after 2 s of inactivity. */
export function scrape(address: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get(`http://${address}/metrics`, { timeout: TIMEOUT_MS }, (response) => {
      const parts: Buffer[] = []
      response.on('data', (part: Buffer) => {
        parts.push(part)
      })
      response.once('error', reject)
      response.once('end', () => {
        resolve(Buffer.concat(parts).toString())
      })
    })
    request.once('timeout', () => {
      request.destroy(new Error(`no response from ${address} within ${TIMEOUT_MS} ms`))
    })
    request.once('error', reject)
  })
}
