// A TCP proxy on loopback with the faults of a real network: idle timeouts, latency, resets, outages, lost responses.

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

import { parseAddress } from '../../src/base/address.ts'

const HOST = '127.0.0.1'

export class TcpProxy {
  /** The host:port to which connections are forwarded. */
  target = ''
  /** Closes a new connection after this long without data, ms; 0 = never. */
  idleMs = 0
  /** Added in each direction, and twice more when a connection opens, ms. */
  latencyMs = 0
  /** While true, new connections are reset. */
  isDown = false
  /** Decides whether to drop a chunk from the server. `request` is the last chunk that the client sent before it. */
  dropsResponse: ((request: Buffer, response: Buffer) => boolean) | undefined
  readonly #server = createServer({ noDelay: true }, (client) => { this.#forward(client) })
  readonly #clients = new Set<Socket>()

  static async start(): Promise<TcpProxy> {
    const proxy = new TcpProxy()
    await once(proxy.#server.listen(0, HOST), 'listening')
    return proxy
  }

  get address(): string { return `${HOST}:${(this.#server.address() as AddressInfo).port}` }

  resetConnections(): void {
    for (const client of this.#clients) client.resetAndDestroy()
  }

  async close(): Promise<void> {
    this.resetConnections()
    await once(this.#server.close(), 'close')
  }

  #forward(client: Socket): void {
    if (this.isDown) return void client.resetAndDestroy()
    const { latencyMs } = this
    const server = connect({ ...parseAddress(this.target)!, noDelay: true })
    let request: Buffer = Buffer.alloc(0)
    this.#clients.add(client)
    client.setTimeout(this.idleMs, () => { client.destroy() })
    setTimeout(() => {
      client.on('data', (bytes: Buffer) => {
        request = bytes
        setTimeout(() => { server.write(bytes) }, latencyMs)
      })
    }, 2 * latencyMs)
    server.on('data', (bytes: Buffer) => {
      if (this.dropsResponse?.(request, bytes) !== true) setTimeout(() => { client.write(bytes) }, latencyMs)
    })
    for (const socket of [client, server]) {
      socket.on('error', () => { /* 'close' follows */ })
      socket.on('close', () => {
        this.#clients.delete(client)
        client.destroy()
        server.destroy()
      })
    }
  }
}
