// Detects a dead HTTP/2 client. The keepalive of grpc-js accepts only the response to its ping, which may be queued
// behind data, or held up in a proxy. This one also accepts any other sign that the client is running.

import type { ServerHttp2Session } from 'node:http2'

import type { SocketInternals } from './call-internals.ts'

/** The time between pings, and the time for which a client may show no sign of life after a ping. */
const KEEPALIVE_MS = 10_000

export class Keepalive {
  readonly #session: ServerHttp2Session
  readonly #socket: SocketInternals
  #isAwaitingPing = false
  #waitedMs = 0
  #readBytes = 0
  /** The bytes that the kernel had accepted at the last tick, if a write was blocked then. */
  #sentBytes: number | undefined

  constructor(session: ServerHttp2Session, socket: SocketInternals) {
    this.#session = session
    this.#socket = socket
  }

  /** Returns false if the client is dead. */
  tick(elapsedMs: number): boolean {
    this.#waitedMs += elapsedMs
    if (this.#isAwaitingPing) {
      if (this.#hasProgressed()) this.#waitedMs = 0
      return this.#waitedMs < KEEPALIVE_MS
    }
    // A busy connection is pinged too, because that resets the read timeout of a proxy.
    if (this.#waitedMs >= KEEPALIVE_MS) this.#ping()
    return true
  }

  #ping(): void {
    this.#isAwaitingPing = true
    this.#waitedMs = 0
    this.#hasProgressed()
    if (this.#session.destroyed) return
    this.#session.ping((error) => {
      // After a GOAWAY, Node.js sends no pings, and only the other signs remain.
      if (error) return
      this.#isAwaitingPing = false
      this.#waitedMs = 0
    })
  }

  /** The kernel accepts writes for a frozen client too, so only the progress of a blocked write is a sign of life. */
  #hasProgressed(): boolean {
    const { readBytes, sentBytes, unsentBytes } = this.#socket
    const hasProgressed = readBytes > this.#readBytes || sentBytes > (this.#sentBytes ?? Infinity)
    this.#readBytes = readBytes
    this.#sentBytes = unsentBytes > 0 ? sentBytes : undefined
    return hasProgressed
  }
}
