// Resolves host names for outgoing connections, and keeps each name's last good addresses for when DNS is slow or down.
// A lookup outlives the connection attempt that started it, so a caller with a short deadline succeeds on a retry.
//
// libuv runs only two lookups at a time, and cannot cancel one. A name has at most one lookup in progress. Names whose
// last lookup timed out take turns in one slot, so they do not delay the others.

import dns, { type LookupAddress } from 'node:dns'

import type { Clock, Timers } from '../ports.ts'
import { systemClock, systemTimers } from './system.ts'

/** The result of a lookup is reused for this long. */
const FRESH_MS = 250
/** How long a lookup may take before the last good addresses are used. */
const WAIT_MS = 100
/** Beyond this many names, the least recently used one is dropped. */
const HOSTS_MAX = 1_024

export interface Resolution {
  /** The last good addresses. If there are none, `error` is set. */
  readonly addresses: readonly LookupAddress[]
  /** True if the latest lookup has failed or is still running. */
  readonly isStale: boolean
  readonly error?: Error
}

export interface HostResolverDependencies {
  readonly clock: Clock
  readonly timers: Timers
  lookup(host: string): Promise<readonly LookupAddress[]>
}

interface Host {
  latest: Resolution | undefined
  resolvedMs: number
  wasSlow: boolean
  /** The addresses at which the wrong node has responded, the most recent one last. */
  distrusted?: readonly string[]
  /** The result for all callers while a lookup is queued or running. */
  pending: Promise<Resolution> | undefined
  /** The most recent lookup, other than the first. */
  lookup?: Promise<Resolution>
}

export class HostResolver {
  readonly #deps: HostResolverDependencies
  readonly #hosts = new Map<string, Host>()
  /** Names that time out have their own queue, so that they do not delay those that resolve slowly. */
  readonly #queues: Record<'slow' | 'failing', Promise<unknown>> = {
    slow: Promise.resolve(),
    failing: Promise.resolve()
  }

  constructor(deps: HostResolverDependencies) {
    this.#deps = deps
  }

  /** Never rejects. Waits for a slow lookup only if the name has never been resolved. */
  resolve(name: string): Promise<Resolution> {
    const host = this.#hosts.get(name) ?? { latest: undefined, resolvedMs: 0, wasSlow: false, pending: undefined }
    this.#hosts.delete(name)
    this.#hosts.set(name, host)
    if (this.#hosts.size > HOSTS_MAX) this.#hosts.delete(this.#hosts.keys().next().value!)
    const { latest, resolvedMs } = host
    if (latest !== undefined && this.#deps.clock.monotonicMs() - resolvedMs < FRESH_MS) return Promise.resolve(latest)
    return (host.pending ??= this.#refresh(name, host))
  }

  /** Resolves with the result of a lookup that is no older than `FRESH_MS`, however long that takes. Never rejects. */
  resolveFresh(name: string): Promise<Resolution> {
    const resolution = this.resolve(name)
    return this.#hosts.get(name)?.lookup ?? resolution
  }

  /** Moves `address` to the end of the addresses of `name`, because the wrong node has responded there. */
  distrust(name: string, address: string): void {
    const host = this.#hosts.get(name)
    if (host?.latest === undefined) return
    const { addresses } = host.latest
    const others = (host.distrusted ?? []).filter(
      (one) => one !== address && addresses.some((known) => known.address === one)
    )
    host.distrusted = [...others, address]
    host.latest = { ...host.latest, addresses: trustedFirst(addresses, host) }
  }

  #refresh(name: string, host: Host): Promise<Resolution> {
    const { timers } = this.#deps
    if (host.latest === undefined) return this.#lookUp(name, host)
    const lookup = (host.lookup = host.wasSlow ? this.#enqueue(name, host) : this.#lookUp(name, host))
    const { addresses } = host.latest
    if (addresses.length === 0) return lookup
    if (host.wasSlow) return Promise.resolve({ addresses, isStale: true })
    return new Promise((resolve) => {
      const timer = timers.after(WAIT_MS, () => resolve({ addresses, isStale: true }))
      void lookup.then(resolve).then(() => timers.cancel(timer))
    })
  }

  #enqueue(name: string, host: Host): Promise<Resolution> {
    const queue = host.latest?.error === undefined ? 'slow' : 'failing'
    const lookup = this.#queues[queue].then(() => this.#lookUp(name, host))
    this.#queues[queue] = lookup
    return lookup
  }

  async #lookUp(name: string, host: Host): Promise<Resolution> {
    const { clock } = this.#deps
    const startMs = clock.monotonicMs()
    const latest = await this.#deps.lookup(name).then(
      (addresses) => ({ addresses: trustedFirst(addresses, host), isStale: false }),
      (error: unknown) => ({ addresses: host.latest?.addresses ?? [], isStale: true, error: error as Error })
    )
    host.latest = latest
    host.resolvedMs = clock.monotonicMs()
    host.wasSlow = host.resolvedMs - startMs > WAIT_MS
    host.pending = undefined
    return latest
  }
}

function trustedFirst(addresses: readonly LookupAddress[], { distrusted = [] }: Host): readonly LookupAddress[] {
  return addresses.toSorted((a, b) => distrusted.indexOf(a.address) - distrusted.indexOf(b.address))
}

/** The resolver that all connections of this thread share. It honors the hosts file and the search domains. */
export const systemResolver = new HostResolver({
  clock: systemClock(),
  timers: systemTimers(),
  lookup: (host) =>
    new Promise((resolve, reject) => {
      dns.lookup(host, { all: true }, (error, addresses) => (error ? reject(error) : resolve(addresses)))
    })
})
