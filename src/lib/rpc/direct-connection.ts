// A direct connection is a TCP connection that carries a single stream with Weir's own framing instead of HTTP/2.
// HTTP/2 splits messages into small frames and copies them several times. That overhead would be the largest cost of
// replication.

import { every } from '../base/background-task.ts'
import { isError } from '../base/realms.ts'
import { writeSmall } from '../os/socket-writes.ts'
import type { Socket } from '../os/sockets.ts'
import { frameHead, frameKind, wholeFrame, DirectFrameReader } from './direct-frames.ts'
import { after, TIMERS } from './time.ts'
import type { MemoryBudget } from '../base/memory/memory-budget.ts'
import { TransferMemory } from '../base/memory/transfer-memory.ts'

/** The maximum number of bytes written to the socket but not yet accepted by the operating system. */
export const INFLIGHT_BYTES_MAX = 512 * 1024
/** Up to this size, copying a frame into one buffer is cheaper than writing several buffers. */
const COPIED_BYTES_MAX = 4_000
const KEEPALIVE_MS = 10_000
/** The connection is considered dead after this many keepalive intervals without incoming data. */
const MISSED_MAX = 2
/** How long to wait for the peer to close the connection after this side has ended it. */
const LINGER_MS = 5_000

export interface DirectConnectionEvents {
  /** Called on the server with the content of the client's first frame. */
  open?(text: string): void
  /** Called for each keepalive frame. A server sends the first one as soon as it accepts the connection. */
  alive?(): void
  /** Called with the next message. Each `read` results in one call to `message` or `end`, in order. */
  message(bytes: Buffer): void
  /** Called when the peer has half-closed the stream. */
  end(): void
  /** Called when the peer has aborted the stream. */
  failure(bytes: Buffer): void
  /**
   * Called when the peer sends an oversized frame, after which all input is ignored. If this handler is absent, the
   * connection is destroyed.
   */
  oversize?(reason: string): void
  /**
   * Called when the connection has closed. No other handler is called afterwards, and unread messages are discarded.
   */
  close(reason: string): void
}

export class DirectConnection {
  readonly #socket: Socket
  readonly #reader: DirectFrameReader
  readonly #events: DirectConnectionEvents
  readonly #waiting: (() => void)[] = []
  readonly #stopHeartbeat: () => void
  #memory: TransferMemory | undefined
  #isReadRequested = false
  #held = false
  #delivering = false
  #missed = 0
  #missedMax = MISSED_MAX
  #ignoresInput = false
  #closeReason = 'connection lost'

  /** `opening` is the content of a client's first frame. Servers omit it. */
  constructor(socket: Socket, lengthMax: number, events: DirectConnectionEvents, opening?: string) {
    this.#socket = socket
    this.#events = events
    this.#reader = new DirectFrameReader(lengthMax, (kind, payload) => {
      this.#frame(kind, payload)
    })
    this.#stopHeartbeat = every(TIMERS, KEEPALIVE_MS, () => {
      this.#heartbeat()
    })
    // An 'error' event is always followed by a 'close' event, so the 'close' listener reports the failure.
    socket.on('error', (error) => {
      // If every address of a name fails, the error itself has no message.
      const causes = isError(error, AggregateError) ? (error.errors as Error[]) : [error]
      this.#closeReason = causes.map(({ message }) => message).join(', ')
    })
    socket.once('close', () => {
      this.#stopHeartbeat()
      this.#memory?.close()
      events.close(this.#closeReason)
    })
    if (opening === undefined) this.send(frameKind.alive, [])
    else this.send(frameKind.open, [Buffer.from(opening)])
  }

  /** Returns the best memory for the next read from the socket. See `DirectFrameReader.nextBuffer`. */
  nextBuffer(reusable: Uint8Array): Uint8Array {
    return this.#ignoresInput ? reusable : this.#reader.nextBuffer(reusable)
  }

  /** Processes bytes read from the socket. The caller may reuse its own buffer after this method returns. */
  receive(bytes: Uint8Array): void {
    this.#missed = 0
    if (this.#ignoresInput) return
    try {
      this.#reader.push(bytes)
    } catch (error) {
      if (!isError(error, RangeError)) throw error
      this.#ignoresInput = true
      if (this.#events.oversize === undefined) this.destroy(error.message)
      else this.#events.oversize(error.message)
      return
    }
    this.#deliver()
  }

  /** Applies a memory budget: from now on, reading pauses while a frame waits for memory. */
  meter(budget: MemoryBudget, peer: string): TransferMemory {
    const client = budget.open(peer, () => this.destroy('memory.budget.bytes is exhausted'))
    this.#memory = new TransferMemory(client, () => this.#pauseOrResume())
    return this.#memory
  }

  /** Keeps the connection open while the peer sends nothing for up to `ms`. */
  allowSilence(ms: number): void {
    this.#missedMax = Math.ceil(ms / KEEPALIVE_MS)
  }

  /** Stops reading from the socket until the next call to `read`. */
  hold(): void {
    this.#held = true
  }

  /** Discards all further input, but keeps reading in order to detect when the peer closes the connection. */
  discardInput(): void {
    this.#ignoresInput = true
    this.#held = false
    this.#waiting.length = 0
    this.#socket.resume()
  }

  /** Requests the next event, which is either a message or the peer's half-close. */
  read(): void {
    this.#held = false
    this.#isReadRequested = true
    this.#deliver()
  }

  /**
   * Sends a frame. `parts` must not be modified until `done` is called, which happens when the operating system has
   * accepted the data. `done` is never called if the connection breaks.
   */
  send(kind: number, parts: readonly Uint8Array[], done?: () => void): void {
    const socket = this.#socket
    const length = parts.reduce((sum, part) => sum + part.length, 0)
    if (length <= COPIED_BYTES_MAX) return writeSmall(socket, wholeFrame(kind, parts, length), done)
    const all = [frameHead(kind, length), ...parts]
    const written = (error?: Error | null) => {
      if (!error) done?.()
    }
    const last = all.pop()!
    socket.cork()
    for (const part of all) socket.write(part)
    socket.write(last, written)
    socket.uncork()
  }

  /** Closes the connection after all buffered data has been written. */
  end(): void {
    this.#stopHeartbeat()
    this.#socket.end()
    const closed = after(LINGER_MS, () => {
      this.#socket.destroy()
    })
    this.#socket.once('close', closed)
  }

  destroy(reason: string): void {
    this.#closeReason = reason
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
    else if (kind === frameKind.failure) {
      // A failure overtakes earlier messages only while the stream is paused.
      if (this.#waiting.length > 0) this.#deliver()
      events.failure(payload)
    }
  }

  #deliver(): void {
    if (this.#delivering) return
    this.#delivering = true
    while (this.#isReadRequested && this.#waiting.length > 0) {
      this.#isReadRequested = false
      this.#waiting.shift()!()
    }
    this.#delivering = false
    this.#pauseOrResume()
  }

  #pauseOrResume(): void {
    const socket = this.#socket
    const isBusy = this.#held || this.#waiting.length > 0
    if (isBusy) this.#memory?.suspend()
    const { length, receivedBytes } = this.#reader
    if (!this.#ignoresInput && (isBusy || this.#memory?.admit(length, receivedBytes) === false)) socket.pause()
    else if (socket.isPaused()) socket.resume()
  }

  #heartbeat(): void {
    this.send(frameKind.alive, [])
    if (this.#socket.isPaused()) return
    if (this.#missed++ >= this.#missedMax) this.destroy(`no data received for ${this.#missedMax * KEEPALIVE_MS} ms`)
  }
}
