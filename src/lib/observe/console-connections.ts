// Tracks the HTTP connections that have made a console request. They have their own limit, so that browsers cannot lock
// out probes, and a long keep-alive timeout.

import type { IncomingMessage, ServerResponse } from 'node:http'

export const MAX_CONSOLE_CONNECTIONS = 96
/**
 * Exceeds the idle timeouts of common load balancers, which range from 60 to 600 s. A load balancer responds with 502
 * if it reuses a connection that the server is closing.
 */
const KEEP_ALIVE_MS = 620_000

type Socket = IncomingMessage['socket']

export class ConsoleConnections {
  /** The number of unfinished requests of each connection. The least recently used connection comes first. */
  readonly #requests = new Map<Socket, number>()
  readonly #onCount: (connections: number) => void

  constructor(onCount: (connections: number) => void) {
    this.#onCount = onCount
  }

  /** At the limit, closes the least recently used idle connection. Returns false if there is none. */
  admit(socket: Socket): boolean {
    if (this.#requests.has(socket)) return true
    if (socket.destroyed) return false
    if (this.#requests.size >= MAX_CONSOLE_CONNECTIONS) {
      const idle = [...this.#requests].find(([, count]) => count === 0)?.[0]
      if (idle === undefined) return false
      this.#requests.delete(idle)
      idle.destroy()
    }
    this.#onCount(this.#requests.set(socket, 0).size)
    socket.once('close', () => {
      this.#requests.delete(socket)
      this.#onCount(this.#requests.size)
    })
    return true
  }

  /** Call this for every request. It has no effect on a connection that has not been admitted. */
  track(socket: Socket, response: ServerResponse): void {
    if (this.#addRequests(socket, 1) === undefined) return
    response.setHeader('keep-alive', `timeout=${KEEP_ALIVE_MS / 1_000}`)
    // This runs after the listener in which Node.js sets the server's keep-alive timeout.
    response.once('finish', () => {
      if (this.#addRequests(socket, -1) === 0) socket.setTimeout(KEEP_ALIVE_MS)
    })
  }

  #addRequests(socket: Socket, change: number): number | undefined {
    const count = this.#requests.get(socket)
    if (count === undefined) return undefined
    this.#requests.delete(socket)
    this.#requests.set(socket, count + change)
    return count + change
  }
}
