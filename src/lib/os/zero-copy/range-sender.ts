// Sends responses that contain file ranges over a plaintext socket, in order with the socket's other writes.
//
// sendfile runs on the event loop, immediately after the range was found in the page cache, and only while Node.js has
// nothing queued. Neither descriptor can be closed or reused in between.

import { readSync } from 'node:fs'
import type { Socket } from 'node:net'

import { Fifo } from '../../base/fifo.ts'
import { isInMemory, type FileRange, type ResponsePart } from '../../base/file-range.ts'
import { descriptorOf } from '../libc.ts'
import { sendFile, systemCalls } from './system-calls.ts'

const MSG_NOSIGNAL = 0x4000
const MSG_MORE = 0x8000
const CALL_BYTES_MAX = 2 * 1024 * 1024
/** A fast reader never fills the socket, so the sender yields to the event loop after this many bytes. */
const BYTES_PER_TICK = 4 * 1024 * 1024
/** Node.js reports free space in a socket only by completing a write, so this much is copied when it is full. */
const WAIT_BYTES = 16 * 1024
const NO_BYTES = new Uint8Array(0)

interface QueuedResponse {
  readonly parts: readonly ResponsePart[]
  readonly whenSent: (() => void) | undefined
}

export class RangeSender {
  readonly #socket: Socket
  readonly #onIdle: () => void
  /** Backpressure bounds the queue: `Connection.write` returns false while it is not empty. */
  readonly #queue = new Fifo<QueuedResponse>(Infinity)
  #bytesSinceYield = 0

  constructor(socket: Socket, onIdle: () => void) {
    this.#socket = socket
    this.#onIdle = onIdle
  }

  /** While this is true, all writes must use `send`, and the socket must not be ended. */
  get isBusy(): boolean {
    return this.#queue.length > 0
  }

  /** Destroys the socket if a range can no longer be read, because its length has already been announced. */
  send(parts: readonly ResponsePart[], whenSent: (() => void) | undefined): void {
    this.#queue.push({ parts, whenSent })
    if (this.#queue.length === 1) this.#sendQueued().catch(() => this.#socket.destroy())
  }

  async #sendQueued(): Promise<void> {
    this.#bytesSinceYield = 0
    if (this.#socket.writableLength > 0) await this.#write(NO_BYTES)
    while (this.isBusy) {
      const { parts, whenSent } = this.#queue.peek()!
      for (const [index, part] of parts.entries()) {
        await (isInMemory(part) ? this.#sendBytes(part, index < parts.length - 1) : this.#sendRange(part))
      }
      whenSent?.()
      this.#queue.shift()
    }
    this.#onIdle()
  }

  /** MSG_MORE keeps a partition's header from becoming a packet of its own. */
  #sendBytes(bytes: Uint8Array, hasMore: boolean): Promise<void> | undefined {
    const sent = systemCalls()?.send(this.#descriptor(), bytes, bytes.length, MSG_NOSIGNAL | (hasMore ? MSG_MORE : 0))
    return sent === bytes.length ? undefined : this.#write(bytes.subarray(Math.max(sent ?? 0, 0)))
  }

  async #sendRange(range: FileRange): Promise<void> {
    for (let done = 0; done < range.length;) {
      if (this.#bytesSinceYield >= BYTES_PER_TICK)
        this.#bytesSinceYield = await new Promise((next) => setImmediate(next, 0))
      const length = Math.min(range.length - done, CALL_BYTES_MAX)
      const place = range.locate(done, length)
      if (place === undefined) {
        const bytes = await range.read()
        if (bytes === undefined) throw new Error('the file range no longer exists')
        return this.#write(bytes.subarray(done))
      }
      const file = place.handle as number
      const sent = sendFile(this.#descriptor(), file, place.position, length)
      range.countSent(sent)
      done += sent
      this.#bytesSinceYield += sent
      if (sent === length) continue
      // If sendfile has failed, this read or write reports the error.
      const piece = Buffer.allocUnsafe(Math.min(length - sent, WAIT_BYTES))
      if (readSync(file, piece, 0, piece.length, place.position + sent) < piece.length) throw new Error('short read')
      done += piece.length
      await this.#write(piece)
    }
  }

  #descriptor(): number {
    const fd = this.#socket.destroyed ? undefined : descriptorOf(this.#socket)
    if (fd === undefined) throw new Error('the socket is closed')
    return fd
  }

  /** Resolves when the kernel has accepted these and all earlier bytes. */
  #write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#socket.write(bytes, (error) => (error ? reject(error) : resolve()))
    })
  }
}
