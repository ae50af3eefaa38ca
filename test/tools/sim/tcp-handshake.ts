// Simulates the TCP handshake. The client retransmits its SYN until the host responds or the attempt times out.

import type { CallNetwork, Service } from './call-network.ts'
import type { ProcessLifetime } from './process-lifetime.ts'

const CONNECT_TIMEOUT_MS = 20_000

export interface ConnectAttempt {
  readonly host: string
  readonly lifetime: ProcessLifetime
  readonly address: string
  /** Returns false if the connection attempt has been abandoned. */
  isWaiting(): boolean
}

/** Calls `done` with the listener on the address, or with an error message if connecting fails. */
export function findListener(
  network: CallNetwork,
  attempt: ConnectAttempt,
  done: (found: Service | string) => void
): void {
  sendSyn(network, attempt, done, { deadlineMs: network.world.nowMs + CONNECT_TIMEOUT_MS, retryMs: 1_000 })
}

/** Sends a SYN, and retransmits it with exponential backoff, starting at `retryMs`, if there is no response. */
function sendSyn(
  network: CallNetwork,
  attempt: ConnectAttempt,
  done: (found: Service | string) => void,
  { deadlineMs, retryMs }: { readonly deadlineMs: number; readonly retryMs: number }
): void {
  const { address, host, lifetime } = attempt
  const { world, links } = network
  const resolved = network.resolve(address)
  const to = network.hostOf(resolved)
  const roundTripMs = links.latency(host, to) + links.latency(to, host)
  world.after(
    roundTripMs,
    lifetime,
    'connect',
    () => {
      if (!attempt.isWaiting()) return
      if (world.nowMs > deadlineMs) return done(`timed out connecting to ${address}`)
      if (network.isOff(to) || links.isCut(host, to) || links.isCut(to, host)) {
        world.after(retryMs, lifetime, 'syn', () => {
          sendSyn(network, attempt, done, { deadlineMs, retryMs: Math.min(2 * retryMs, 4_000) })
        })
        return
      }
      done(network.service(resolved) ?? `connection refused by ${address}`)
    },
    address
  )
}
