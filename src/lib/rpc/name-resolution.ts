// Connects sockets and gRPC channels to the host resolver. A host that has moved may drop packets at its old address,
// or another node may have taken that address. A connection therefore repeats the lookup until it is established to an
// address that DNS has confirmed.

import {
  Channel,
  connectivityState,
  experimental,
  Metadata,
  status,
  type ChannelCredentials,
  type ChannelOptions
} from '@grpc/grpc-js'

import { hostOf, parseAddress } from '../base/address.ts'
import { noop } from '../base/async.ts'
import { systemResolver, type Resolution } from '../os/host-resolver.ts'
import type { LookupFunction, Socket } from '../os/sockets.ts'
import { afterInBackground } from './time.ts'

const RESOLVE_AGAIN_MS = 500
const SCHEME = 'weir'
/** The channel option that holds a function which returns true while the channel is connecting. */
const IS_CONNECTING = 'weir.is_connecting'

/**
 * Calls `onResolved` with the addresses of `host`, and again after each later lookup, for as long as they are stale or
 * `isConnecting` returns true. `onError` receives what `onResolved` throws. Returns a function that stops this.
 */
function watchHost(
  host: string,
  isConnecting: () => boolean,
  onResolved: (result: Resolution) => void,
  onError: (error: unknown) => void
): () => void {
  let isStopped = false
  let cancelTimer: () => void = noop
  const report = (resolution: Resolution) => {
    if (isStopped) return
    cancelTimer = afterInBackground(RESOLVE_AGAIN_MS, () => {
      if (resolution.isStale || isConnecting()) systemResolver.resolveFresh(host).then(report).catch(onError)
    })
    onResolved(resolution)
  }
  systemResolver.resolve(host).then(report).catch(onError)
  return () => {
    isStopped = true
    cancelTimer()
  }
}

/** Makes later connections to `address` (host:port) try `ip` last, because the wrong node has responded there. */
export function distrustAddress(address: string, ip: string | undefined): void {
  if (ip !== undefined) systemResolver.distrust(hostOf(address), ip)
}

/** Returns the `lookup` option for a socket. The socket is destroyed if it turns out to use an outdated address. */
export function socketLookup(socket: () => Socket): LookupFunction {
  return (host, { all }, callback) => {
    let dialed: readonly string[] | undefined
    const onResolved = ({ addresses, error }: Resolution) => {
      const current = addresses.map(({ address }) => address)
      const [first] = addresses
      if (socket().destroyed) stop()
      else if (dialed !== undefined) {
        const used = socket().connecting ? dialed : [socket().remoteAddress ?? '']
        if (used.some((address) => current.includes(address))) return
        socket().destroy(new Error(`the address of ${host} has changed to ${current.join(', ')}`))
      } else {
        dialed = current
        socket().once('close', stop)
        if (first === undefined) callback(error!, [])
        else if (all === true) callback(null, [...addresses])
        else callback(null, first.address, first.family)
      }
    }
    const stop = watchHost(
      host,
      () => socket().connecting,
      onResolved,
      (error) => socket().destroy(error as Error)
    )
  }
}

/** Creates a channel to `address`, whose host must be a name. */
export function resolvingChannel(address: string, credentials: ChannelCredentials, options: ChannelOptions): Channel {
  experimental.registerResolver(SCHEME, ChannelResolver)
  const { CONNECTING, TRANSIENT_FAILURE } = connectivityState
  const channel: Channel = new Channel(`${SCHEME}:${address}`, credentials, {
    ...options,
    [IS_CONNECTING]: () => [CONNECTING, TRANSIENT_FAILURE].includes(channel.getConnectivityState(false))
  })
  return channel
}

class ChannelResolver implements experimental.Resolver {
  readonly #address: string
  readonly #listener: experimental.ResolverListener
  readonly #isConnecting: () => boolean
  #stop: () => void = noop
  /** The addresses that the channel has. Reporting them again would make a failing channel ask again without a pause. */
  #reported: string | undefined

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener, options: ChannelOptions) {
    this.#address = path
    this.#listener = listener
    this.#isConnecting = options[IS_CONNECTING] as () => boolean
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path
  }

  updateResolution(): void {
    const { host, port } = parseAddress(this.#address)!
    const fail = (error: unknown) => {
      const details = `cannot resolve ${this.#address}: ${(error as Error).message}`
      this.#listener(
        { ok: false, error: { code: status.UNAVAILABLE, details, metadata: new Metadata() } },
        {},
        null,
        ''
      )
    }
    const onResolved = ({ addresses, error }: Resolution) => {
      const hosts = addresses.map(({ address }) => address)
      const key = hosts.toSorted().join()
      if (key === this.#reported) return
      this.#reported = key
      const value = hosts.map((one) => ({ addresses: [{ host: one, port }] }))
      if (value.length === 0) fail(error)
      else this.#listener({ ok: true, value }, {}, null, '')
    }
    this.#stop()
    this.#stop = watchHost(host, this.#isConnecting, onResolved, fail)
  }

  /** Also called when the channel becomes idle, after which it may resolve again. */
  destroy(): void {
    this.#stop()
    this.#reported = undefined
  }
}
