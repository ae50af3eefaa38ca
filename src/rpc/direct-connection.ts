// A TCP connection that carries a single stream in frames of our own. It exists because HTTP/2 splits messages into
// small frames and copies them several times, which would be the largest cost of replication.

import type { Socket } from '../os/sockets.ts'
import { frameHead, frameKind, FrameReader } from './direct-frames.ts'
import { after, every } from './time.ts'

/** Most bytes written to the socket and not yet accepted by the operating system. */
export const INFLIGHT_BYTES_MAX = 512 * 1024
/** To copy so few bytes costs less than a write of several buffers. */
const COPIED_BYTES_MAX = 512
const KEEPALIVE_MS = 10_000
/** The connection counts as dead after this many keepalive periods without any data. */
const MISSED_MAX = 2
/** How long the peer may take to close a connection that we ended. */
const LINGER_MS = 5_000

export interface DirectConnectionEvents {
  /** The client's first frame; only servers get it. */
  open?(text: string): void
  /** A keepalive arrived. A server sends the first one as soon as it has accepted the connection. */
  alive?(): void
  /** One call of this or `end` follows each `read`, in order. */
  message(bytes: Buffer): void
  /** The peer will send no more messages. */
  end(): void
  /** The peer dropped the stream. */
  failure(bytes: Buffer): void
  /**
   * The peer sent a frame that is too long; its later bytes are ignored. Without this handler the connection is
   * destroyed.
   */
  oversize?(why: string): void
  /** The last event: the connection is closed, and unread messages are lost. */
  close(why: string): void
}

export class DirectConnection {
  readonly #socket: Socket
  readonly #reader: FrameReader
  readonly #events: DirectConnectionEvents
  readonly #waiting: (() => void)[] = []
  readonly #stopHeartbeat: () => void
  #wanted = false
  #held = false
  #delivering = false
  #missed = 0
  #ignoresInput = false
  #why = 'the connection broke'

  /** `opening` is the content of a client's first frame; servers leave it out. */
  constructor(socket: Socket, lengthMax: number, events: DirectConnectionEvents, opening?: string) {
    this.#socket = socket
    this.#events = events
    this.#reader = new FrameReader(lengthMax, (kind, payload) => {
      this.#frame(kind, payload)
    })
    this.#stopHeartbeat = every(KEEPALIVE_MS, () => {
      this.#heartbeat()
    })
    // 'close' always follows, and is handled there.
    socket.on('error', (error) => {
      this.#why = error.message
    })
    socket.once('close', () => {
      this.#stopHeartbeat()
      events.close(this.#why)
    })
    if (opening === undefined) this.send(frameKind.alive, [])
    else this.send(frameKind.open, [Buffer.from(opening)])
  }

  /** Takes bytes read from the socket. The caller may reuse their memory on return. */
  take(bytes: Uint8Array): void {
    this.#missed = 0
    if (this.#ignoresInput) return
    try {
      this.#reader.push(bytes)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      this.#ignoresInput = true
      if (this.#events.oversize === undefined) this.destroy(error.message)
      else this.#events.oversize(error.message)
      return
    }
    this.#deliver()
  }

  /** Reads no more from the socket until the next `read`. */
  hold(): void {
    this.#held = true
  }

  /** Drops all further input, but keeps reading in order to see the peer close. */
  discardInput(): void {
    this.#ignoresInput = true
    this.#held = false
    this.#waiting.length = 0
    this.#socket.resume()
  }

  /** Requests one event: a message, or the peer's end. */
  read(): void {
    this.#held = false
    this.#wanted = true
    this.#deliver()
  }

  /**
   * `parts` must not change until `done`: the operating system has accepted them. A broken connection never calls it.
   */
  send(kind: number, parts: readonly Uint8Array[], done?: () => void): void {
    const socket = this.#socket
    const length = parts.reduce((sum, part) => sum + part.length, 0)
    const all = [frameHead(kind, length), ...parts]
    const written = (error?: Error | null) => {
      if (!error) done?.()
    }
    if (length <= COPIED_BYTES_MAX) {
      socket.write(Buffer.concat(all), written)
      return
    }
    const last = all.pop()!
    socket.cork()
    for (const part of all) socket.write(part)
    socket.write(last, written)
    socket.uncork()
  }

  /** Closes the connection once everything is written. */
  end(): void {
    this.#stopHeartbeat()
    this.#socket.end()
    const closed = after(LINGER_MS, () => {
      this.#socket.destroy()
    })
    this.#socket.once('close', closed)
  }

  destroy(why: string): void {
    this.#why = why
    this.#socket.destroy()
  }

  #frame(kind: number, payload: Buffer): void {
    const events = this.#events
    if (kind === frameKind.alive) events.alive?.()
    else if (kind === frameKind.open) events.open?.(payload.toString())
    else if (kind === frameKind.message)
      this.#waiting.push(() => {
        events.message(payload)
      })
    else if (kind === frameKind.end)
      this.#waiting.push(() => {
        events.end()
      })
    else if (kind === frameKind.failure) events.failure(payload)
  }

  #deliver(): void {
    if (this.#delivering) return
    this.#delivering = true
    while (this.#wanted && this.#waiting.length > 0) {
      this.#wanted = false
      this.#waiting.shift()!()
    }
    this.#delivering = false
    const socket = this.#socket
    if (!this.#ignoresInput && (this.#held || this.#waiting.length > 0)) socket.pause()
    else if (socket.isPaused()) socket.resume()
  }

  #heartbeat(): void {
    this.send(frameKind.alive, [])
    if (this.#socket.isPaused()) return
    if (this.#missed++ >= MISSED_MAX) this.destroy(`nothing was heard for ${MISSED_MAX * KEEPALIVE_MS} ms`)
  }
}
