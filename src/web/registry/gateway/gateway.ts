// The part of the schema registry's REST API that runs inside a broker. It owns the port and limits the connections,
// but never reads them: TLS and HTTP run in a process that starts at the first connection.

import type { Authenticator } from '../../../lib/authentication/authenticator.ts'
import { isLoopback } from '../../../lib/base/address.ts'
import { deferred, noop, withTimeout, type Deferred } from '../../../lib/base/async.ts'
import type { BrokerConfig } from '../../../lib/config/keys.ts'
import { ErrorBoundary } from '../../../lib/error-boundary.ts'
import { OnDemandProcess } from '../../http/gateway/on-demand-process.ts'
import { listenForSockets, type Socket, type SocketListener } from '../../../lib/os/sockets.ts'
import type { Ports } from '../../../lib/ports.ts'
import { createRejectionLogger } from '../../../lib/rpc/node-tls.ts'
import type { RegistrySettings } from '../messages.ts'
import { RegistryProcess } from './registry-process.ts'
import { registrySettings } from './settings.ts'

const CONNECTIONS_MAX = 4_096
export const CONNECTIONS_PER_ADDRESS_MAX = 1_024
export const IDLE_MS = 3_600_000
const DRAIN_MS = 2_000

export interface RegistryGatewayDependencies extends Pick<Ports, 'clock' | 'logger' | 'timers' | 'onInternalError'> {
  readonly config: BrokerConfig
  /** The broker's advertised gRPC address. */
  readonly advertised: string
  readonly authenticator: Authenticator | undefined
}

export class RegistryGateway {
  readonly #deps: RegistryGatewayDependencies
  readonly #settings: RegistrySettings
  readonly #process: OnDemandProcess<RegistryProcess>
  readonly #onRejected: (peer: string, reason: string) => void
  /** The number of open connections of each IP address. */
  readonly #counts = new Map<string, number>()
  #listener: SocketListener | undefined
  #drained: Deferred<void> | undefined

  constructor(deps: RegistryGatewayDependencies) {
    this.#deps = deps
    this.#settings = registrySettings(deps.config, deps.advertised)
    this.#onRejected = createRejectionLogger(deps)
    this.#process = new OnDemandProcess(deps, {
      name: 'schema registry',
      idleMs: IDLE_MS,
      start: (onCrash) =>
        new RegistryProcess({ ...deps, settings: this.#settings, onCrash, onRejected: this.#onRejected })
    })
  }

  /** Resolves with the URL, which is empty if the API is off. Rejects with NetworkError if the port cannot be bound. */
  async listen(): Promise<string> {
    const { config, logger } = this.#deps
    const address = config['schema.registry.listen']
    if (address === '') return ''
    const accept = new ErrorBoundary(this.#deps, { task: 'schema registry' }).guard((socket: Socket) => {
      this.#accept(socket)
    })
    this.#listener = await listenForSockets(address, accept, { pauseOnConnect: true })
    const url = `${this.#settings.allowsPlain ? 'http' : 'https'}://${this.#listener.address}`
    logger.info('serving the schema registry', { url })
    if (this.#settings.authentication === 'none' && !isLoopback(address)) {
      logger.warn('anyone who can reach the schema registry can change it; set tls.mode=required to secure it', { url })
    }
    return url
  }

  /** Like `close`, but first gives the requests in progress a moment to complete. */
  async drain(): Promise<void> {
    if (this.#process.holds > 0) {
      void this.#listener?.close(DRAIN_MS)
      this.#drained ??= deferred()
      this.#process.current?.drain()
      await withTimeout(this.#deps.timers, this.#drained.promise, DRAIN_MS, () => new Error('timed out')).catch(noop)
    }
    await this.close()
  }

  async close(): Promise<void> {
    this.#process.close()
    await this.#listener?.close(0)
  }

  #accept(socket: Socket): void {
    const peer = socket.on('error', noop).remoteAddress ?? ''
    const count = this.#counts.get(peer) ?? 0
    const running = this.#exceededLimit(count) ?? this.#process.running()
    if (typeof running === 'string') {
      socket.destroy()
      return this.#onRejected(peer, running)
    }
    this.#counts.set(peer, count + 1)
    this.#process.hold()
    running.handOver(socket, () => {
      const remaining = this.#counts.get(peer)! - 1
      if (remaining === 0) this.#counts.delete(peer)
      else this.#counts.set(peer, remaining)
      this.#process.release()
      if (this.#process.holds === 0) this.#drained?.resolve()
    })
  }

  #exceededLimit(peerCount: number): string | undefined {
    if (this.#process.holds >= CONNECTIONS_MAX) return `too many schema registry connections (limit ${CONNECTIONS_MAX})`
    if (peerCount < CONNECTIONS_PER_ADDRESS_MAX) return undefined
    return `too many schema registry connections from this address (limit ${CONNECTIONS_PER_ADDRESS_MAX})`
  }
}
