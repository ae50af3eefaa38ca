// The `lookup` option for connections to other systems. All threads of a process share libuv's two slots for lookups,
// so a worker thread asks the resolver of the thread that started it, which keeps failing names in one slot.

import { once } from 'node:events'
import type { LookupFunction } from 'node:net'
import { MessageChannel, workerData, type MessagePort } from 'node:worker_threads'

import { bareHost } from '../base/address.ts'
import { getOrCreate } from '../base/maps.ts'
import { systemResolver, type Resolution } from './host-resolver.ts'

interface LookupReply extends Pick<Resolution, 'addresses'> {
  readonly host: string
  /** An Error would lose its code between threads. */
  readonly failure: Pick<NodeJS.ErrnoException, 'code' | 'message'>
}

/** Returns the port through which a worker thread resolves names. It closes when that thread exits. */
export function serveLookups(): MessagePort {
  const { port1, port2 } = new MessageChannel()
  port1.on('message', (host: string) => {
    void systemResolver.resolve(host).then(({ addresses, error }) => {
      const { code, message = '' }: Partial<NodeJS.ErrnoException> = error ?? {}
      port1.postMessage({ host, addresses, failure: { code, message } } satisfies LookupReply)
    })
  })
  port1.unref()
  return port2
}

function resolverBehind(port: MessagePort): (host: string) => Promise<Omit<Resolution, 'isStale'>> {
  const waiting = new Map<string, ((resolution: Omit<Resolution, 'isStale'>) => void)[]>()
  port.on('message', ({ addresses, failure: { code, message }, host }: LookupReply) => {
    const error = Object.assign(new Error(message), { code, syscall: 'getaddrinfo' })
    for (const resolve of waiting.get(host) ?? []) resolve({ addresses, error })
    waiting.delete(host)
  })
  return (host) =>
    new Promise((resolve) => {
      if (getOrCreate(waiting, host, () => []).push(resolve) === 1) port.postMessage(host)
    })
}

const lookupPort = (workerData as { readonly weirLookups?: MessagePort } | null)?.weirLookups
const resolveHost =
  lookupPort === undefined ? (host: string) => systemResolver.resolve(host) : resolverBehind(lookupPort)

export const hostLookup: LookupFunction = (host, { all }, respond) => {
  void resolveHost(host).then(({ addresses, error }) => {
    const [first] = addresses
    if (first === undefined) return respond(error!, [])
    return all === true ? respond(null, [...addresses]) : respond(null, first.address, first.family)
  })
}

/**
 * Like `fetch`, which has no `lookup` option. Waits for the shared resolver first, so that `fetch` does not start its
 * own lookups for a name that times out. A proxy may know names that this machine does not.
 */
export async function fetchIfResolvable(
  url: string | URL,
  init: RequestInit & { readonly signal: AbortSignal }
): Promise<Response> {
  const { signal } = init
  if (!Object.keys(process.env).some((name) => /^https?_proxy$/i.test(name))) {
    signal.throwIfAborted()
    const resolution = await Promise.race([
      systemResolver.resolveFresh(bareHost(new URL(url).hostname)),
      once(signal, 'abort').then(() => undefined)
    ])
    const cause: NodeJS.ErrnoException | undefined = resolution?.error
    if (cause?.code === 'EAI_AGAIN') throw new TypeError('fetch failed', { cause })
  }
  return fetch(url, init)
}
