// A loopback TCP proxy that injects network faults: idle timeouts, latency, stalls, resets and outages.

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

import { parseAddress } from '../../src/lib/base/address.ts'
import { PortReservations } from '../../src/lib/os/port-reservations.ts'
import { systemClock, systemTimers } from '../../src/lib/os/system.ts'
import type { Clock, Timer, Timers } from '../../src/lib/ports.ts'

const HOST = '127.0.0.1'
/** The proxy stops reading from a sender while this many of its chunks are waiting for delivery. */
const MAX_DELAYED_CHUNKS = 256

type Time = Pick<Clock, 'monotonicMs'> & Pick<Timers, 'after' | 'cancel'>

/** Receives the bytes of one connection as they reach the proxy, and returns the bytes to forward. */
export interface ConnectionFilter {
  fromClient(bytes: Buffer): Buffer
  fromServer(bytes: Buffer): Buffer
}

interface Connection {
  readonly client: Socket
  readonly server: Socket
  idleTimer?: Timer
}

export class TcpProxy {
  /** The host:port to which connections are forwarded. */
  target = ''
  /** The loopback address from which the proxy connects to the target. */
  sourceHost: string | undefined
  /** The one-way latency in ms. A new connection is delayed by an extra round trip, to model the TCP handshake. */
  latencyMs = 0
  /** While true, new connections are reset. */
  isDown = false
  /** Creates the filter for each new connection. */
  newFilter: (() => ConnectionFilter) | undefined
  /** The number of connections that were closed because they were idle. */
  idleCloses = 0
  readonly #listener = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    this.#accept(client)
  })
  readonly #connections = new Set<Connection>()
  readonly #ports = new PortReservations()
  readonly #time: Time
  #idleMs = 0
  #stalledUntilMs = 0

  private constructor(time: Time) {
    this.#time = time
  }

  static async start(time: Time = { ...systemClock(), ...systemTimers() }): Promise<TcpProxy> {
    const proxy = new TcpProxy(time)
    await once(proxy.#listener.listen(await proxy.#ports.reserve(), HOST), 'listening')
    return proxy
  }

  get address(): string {
    return `${HOST}:${(this.#listener.address() as AddressInfo).port}`
  }

  /** Closes any connection that carries no data in either direction for `idleMs`. 0 disables the timeout. */
  closeIdleAfter(idleMs: number): void {
    this.#idleMs = idleMs
    for (const connection of this.#connections) this.#restartIdleTimer(connection)
  }

  /** Suspends delivery on all connections for `durationMs`. No data is lost. */
  stall(durationMs: number): void {
    this.#stalledUntilMs = this.#time.monotonicMs() + durationMs
  }

  /** Resets both ends of every connection. Data in transit is lost. */
  resetConnections(): void {
    for (const { client, server } of this.#connections) {
      reset(client)
      reset(server)
    }
  }

  async close(): Promise<void> {
    this.resetConnections()
    await once(this.#listener.close(), 'close')
    await this.#ports.release()
  }

  #accept(client: Socket): void {
    if (this.isDown) return reset(client)
    const server = connect({
      ...parseAddress(this.target)!,
      localAddress: this.sourceHost,
      noDelay: true,
      allowHalfOpen: true
    })
    const connection = { client, server }
    const filter = this.newFilter?.()
    const openMs = this.#time.monotonicMs() + 2 * this.latencyMs
    this.#connections.add(connection)
    this.#restartIdleTimer(connection)
    this.#relay(connection, client, server, { openMs, filter: (bytes) => filter?.fromClient(bytes) ?? bytes })
    this.#relay(connection, server, client, { openMs, filter: (bytes) => filter?.fromServer(bytes) ?? bytes })
  }

  /** Forwards one direction of a connection in order: the data first, then the sender's FIN or reset. */
  #relay(
    connection: Connection,
    from: Socket,
    to: Socket,
    {
      openMs,
      filter
    }: {
      readonly openMs: number
      readonly filter: (bytes: Buffer) => Buffer
    }
  ): void {
    const delayed: { readonly dueMs: number; readonly deliver: () => void }[] = []
    let timer: Timer | undefined
    const pump = () => {
      if (timer !== undefined) this.#time.cancel(timer)
      if (to.destroyed) delayed.length = 0
      while (delayed.length > 0 && !to.writableNeedDrain) {
        const waitMs = Math.max(delayed[0]!.dueMs, this.#stalledUntilMs) - this.#time.monotonicMs()
        if (waitMs > 0) {
          timer = this.#time.after(waitMs, pump)
          break
        }
        delayed.shift()!.deliver()
      }
      if (delayed.length < MAX_DELAYED_CHUNKS) from.resume()
      else from.pause()
    }
    const delay = (deliver: () => void) => {
      delayed.push({ dueMs: Math.max(this.#time.monotonicMs(), openMs) + this.latencyMs, deliver })
      pump()
    }
    from.on('data', (bytes: Buffer) => {
      this.#restartIdleTimer(connection)
      const filtered = filter(bytes)
      if (filtered.length > 0)
        delay(() => {
          to.write(filtered)
        })
    })
    from.on('end', () => {
      delay(() => {
        to.end()
      })
    })
    from.on('error', () => {
      delay(() => {
        reset(to)
      })
    })
    to.on('drain', pump).on('close', () => {
      pump()
      if (from.destroyed) this.#connections.delete(connection)
      this.#restartIdleTimer(connection)
    })
  }

  #restartIdleTimer(connection: Connection): void {
    if (connection.idleTimer !== undefined) this.#time.cancel(connection.idleTimer)
    if (this.#idleMs === 0 || !this.#connections.has(connection)) return
    connection.idleTimer = this.#time.after(this.#idleMs, () => {
      this.idleCloses++
      connection.client.destroy()
      connection.server.destroy()
    })
  }
}

function reset(socket: Socket): void {
  // Node cannot reset a socket that is connecting or shutting down.
  if (socket.connecting || socket.writableEnded || socket.destroyed) socket.destroy()
  else socket.resetAndDestroy()
}
