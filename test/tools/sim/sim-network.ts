// Implements the `Network` port for simulated hosts. Messages are sent encoded, with latencies from `links.ts`.

import { NetworkError, type Handler, type Network, type Random } from '../../../src/lib/ports.ts'
import { Connection, ConnectionEnd, type ConnectionNetwork } from './connection.ts'
import type { AnyMethod, CallNetwork, Service } from './call-network.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import { Links } from './links.ts'
import { SimObjectStore } from './sim-object-store.ts'
import { SimPeer } from './sim-peer.ts'
import type { World } from './world.ts'
import { withMemory } from './sim-memory.ts'

export class SimNetwork implements CallNetwork, ConnectionNetwork {
  readonly world: World
  readonly links: Links
  readonly objectStore: SimObjectStore
  readonly random: Random
  /** The high-water mark of a stream. `send` returns false when more bytes than this are undelivered. */
  highWaterBytes = 1024 * 1024
  /** When a cut link heals, each stalled connection is reset with a probability of 1 / `resetOneIn`. */
  resetOneIn = 3
  /** Called for each frame when it is sent. */
  onSend: ((host: string, path: string, kind: string) => void) | undefined
  /** Called for each request, and for each message that a stream's client sends. */
  onMessage: ((host: string, path: string, message: unknown) => void) | undefined
  onPayload: CallNetwork['onPayload']
  /**
   * Drops stream messages (see `CallNetwork`). Real transports never do this, but it exercises the gap detection in the
   * production code.
   */
  loses: ((host: string, path: string) => boolean) | undefined
  readonly #services = new Map<string, Service>()
  readonly #connections = new Set<Connection>()
  readonly #hostOf = new Map<string, string>()
  /** The pairs of addresses that DNS has not caught up with. */
  readonly #swaps = new Set<readonly [string, string]>()
  readonly #off = new Set<string>()

  constructor(world: World) {
    this.world = world
    this.links = new Links(world)
    this.objectStore = new SimObjectStore(world)
    this.random = world.random.fork('network')
    this.links.onCut.add((from, to) => {
      for (const one of [...this.#connections]) one.linkCut(from, to)
    })
    this.links.onHealed.add((from, to) => {
      for (const one of [...this.#connections]) one.linkHealed(from, to)
    })
  }

  get openConnections(): number {
    return [...this.#connections].filter(({ client, server }) => client.open && server.open).length
  }

  /** Returns the `Network` port for one process on `host`. */
  port(host: string, lifetime: ProcessLifetime): Network {
    return {
      listen: async (address, handlers, memory, identity) => ({
        ...(await this.listen(host, lifetime, { address, handlers: withMemory(handlers, memory), identity })),
        setServing: () => {
          /* The simulator has no gRPC health checks. */
        }
      }),
      dial: (address) => new SimPeer(this, host, lifetime, address)
    }
  }

  /** Assigns an address to a host, so that the host is known even while no process listens on the address. */
  assignAddress(address: string, host: string): void {
    this.#hostOf.set(address, host)
  }

  resolve(address: string): string {
    return [...this.#swaps].reduce((at, [a, b]) => (at === a ? b : at === b ? a : at), address)
  }
  hostOf(address: string): string {
    return this.#hostOf.get(address) ?? address
  }
  service(address: string): Service | undefined {
    return this.#services.get(address)
  }
  /** Returns true if the host is powered off and therefore does not respond. */
  isOff(host: string): boolean {
    return this.#off.has(host)
  }

  connect(client: ConnectionEnd, service: Service): Connection {
    const connection = new Connection(this, client, new ConnectionEnd(service.host, service.lifetime))
    this.#connections.add(connection)
    service.connections.add(connection)
    return connection
  }

  forget(connection: Connection): void {
    if (!connection.dead) return
    this.#connections.delete(connection)
    for (const service of this.#services.values()) service.connections.delete(connection)
  }

  sending(host: string, path: string, kind: string): void {
    this.onSend?.(host, path, kind)
  }

  // ---- faults ---------------------------------------------------------------------------------------------

  /** Closes the listeners and connections of a killed process. */
  kill(lifetime: ProcessLifetime): void {
    this.#unlisten(lifetime)
    this.#each(lifetime, (connection, end) => {
      connection.onKilled(end)
    })
  }

  /** Drops the listeners and connections of a host that lost power, without notifying its peers. */
  powerOff(host: string, lifetime: ProcessLifetime): void {
    this.#off.add(host)
    this.#unlisten(lifetime)
    this.#each(lifetime, (connection, end) => {
      connection.onPowerLoss(end)
    })
  }

  powerOn(host: string): void {
    if (!this.#off.delete(host)) return
    for (const connection of this.#connections) {
      for (const end of [connection.client, connection.server]) {
        if (end.host === host && !end.open) connection.onPeerRebooted(connection.other(end))
      }
    }
  }

  /**
   * Resets every connection of two hosts, and leads new connections to either address to the other one. Returns a
   * function that updates DNS.
   */
  swapAddresses(a: string, b: string): () => void {
    const swap = [a, b] as const
    const hosts = new Set(swap.map((address) => this.hostOf(address)))
    this.#swaps.add(swap)
    for (const connection of [...this.#connections]) {
      if (hosts.has(connection.client.host) || hosts.has(connection.server.host)) connection.reset()
    }
    return () => this.#swaps.delete(swap)
  }

  /** Resets every connection between two hosts. */
  reset(a: string, b: string): void {
    for (const connection of [...this.#connections]) {
      const hosts = new Set([connection.client.host, connection.server.host])
      if (hosts.has(a) && hosts.has(b)) connection.reset()
    }
  }

  // ---------------------------------------------------------------------------------------------------------

  #unlisten(lifetime: ProcessLifetime): void {
    for (const [address, service] of this.#services) if (service.lifetime === lifetime) this.#services.delete(address)
  }

  #each(lifetime: ProcessLifetime, visit: (connection: Connection, end: ConnectionEnd) => void): void {
    for (const connection of [...this.#connections]) {
      for (const end of [connection.client, connection.server]) if (end.lifetime === lifetime) visit(connection, end)
      this.forget(connection)
    }
  }

  /** Starts listening. Rejects with `NetworkError` if the address is in use. */
  listen(
    host: string,
    lifetime: ProcessLifetime,
    on: {
      readonly address: string
      readonly handlers?: readonly Handler[]
      readonly accept?: Service['accept']
      readonly identity?: Service['identity']
    }
  ): Promise<{ readonly address: string; close(graceMs?: number): Promise<void> }> {
    const { accept, address, handlers = [], identity } = on
    if (this.#services.has(address)) return Promise.reject(new NetworkError('EADDRINUSE', `${address} is in use`))
    this.#hostOf.set(address, host)
    const service: Service = {
      host,
      address,
      lifetime,
      identity,
      accepting: true,
      running: 0,
      connections: new Set(),
      handlers: new Map(handlers.map((handler) => [(handler.method as AnyMethod).path, handler])),
      ...(accept && { accept })
    }
    this.#services.set(address, service)
    return Promise.resolve({ address, close: (graceMs = 0) => this.#close(service, graceMs) })
  }

  async #close(service: Service, graceMs: number): Promise<void> {
    service.accepting = false
    if (this.#services.get(service.address) === service) this.#services.delete(service.address)
    const endMs = this.world.nowMs + graceMs
    while (service.running > 0 && this.world.nowMs < endMs) {
      await new Promise<void>((resolve) => {
        this.world.after(2, service.lifetime, 'closing', resolve)
      })
    }
    for (const connection of [...service.connections]) connection.close(connection.server, 'the listener was closed')
  }
}
