// How a process finds the listener on an address, as TCP does it: it sends a SYN again until something answers.

import type { CallNetwork, Service } from './call-network.ts'
import type { ProcessLifetime } from './process-lifetime.ts'

const CONNECT_TIMEOUT_MS = 20_000

export interface Searcher {
  readonly host: string
  readonly lifetime: ProcessLifetime
  readonly address: string
  /** False when nobody waits for the result any more. */
  isWaiting(): boolean
}

/** Calls `done` with the listener, or with the reason why there is none. */
export function reach(network: CallNetwork, searcher: Searcher, done: (found: Service | string) => void): void {
  sendSyn(network, searcher, done, { deadlineMs: network.world.nowMs + CONNECT_TIMEOUT_MS, retryMs: 1_000 })
}

/** Without an answer the next SYN comes after `retryMs`, then after twice that, and so on. */
function sendSyn(
  network: CallNetwork,
  searcher: Searcher,
  done: (found: Service | string) => void,
  { deadlineMs, retryMs }: { readonly deadlineMs: number; readonly retryMs: number }
): void {
  const { address, host, lifetime } = searcher
  const { world, links } = network
  const to = network.hostOf(address)
  const roundTripMs = links.latency(host, to) + links.latency(to, host)
  world.after(
    roundTripMs,
    lifetime,
    'connect',
    () => {
      if (!searcher.isWaiting()) return
      if (world.nowMs > deadlineMs) return done(`${address} did not answer`)
      if (network.isOff(to) || links.isCut(host, to) || links.isCut(to, host)) {
        world.after(retryMs, lifetime, 'syn', () => {
          sendSyn(network, searcher, done, { deadlineMs, retryMs: Math.min(2 * retryMs, 4_000) })
        })
        return
      }
      done(network.service(address) ?? `nobody listens on ${address}`)
    },
    address
  )
}
