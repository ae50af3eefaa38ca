// A raw TCP or TLS connection to a listener of the fuzzer's cluster.

import { connect, type Socket } from 'node:net'
import type { Writable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'

import { noop } from '../../../../src/lib/base/async.ts'
import type { FuzzStep } from '../step.ts'
import type { FuzzEndpoint } from '../protocol.ts'

const HOST = '127.0.0.1'
/**
 * The byte positions at which a message is split into separate writes. The positions are chosen to fall inside a
 * typical length prefix or just after it.
 */
const CUTS = [1, 3, 5, 9]
const CHUNK_BYTES = 128 * 1024
/** Responses longer than this are read and discarded. */
const KEPT_BYTES_MAX = 512 * 1024

export function dial({ port, secureContext }: FuzzEndpoint, alpn?: string): Socket {
  const socket =
    secureContext === undefined
      ? connect({ host: HOST, port })
      : connectTls({ host: HOST, port, secureContext, ...(alpn === undefined ? {} : { ALPNProtocols: [alpn] }) })
  // A 'close' event follows every error.
  return socket.setNoDelay().on('error', noop)
}

/**
 * Counts the writes on all connections. The fuzzer uses these counts to distinguish a slow transfer from an
 * unresponsive node.
 */
export const outgoing = { chunks: 0, pending: 0 }
const closings = new WeakMap<Writable, Promise<void>>()

export async function deliver(to: Writable, bytes: Buffer, delivery: FuzzStep['delivery']): Promise<void> {
  const closed =
    closings.get(to) ??
    new Promise<void>((resolve) => {
      to.once('close', resolve)
    })
  closings.set(to, closed)
  let at = 0
  for (const cut of delivery === 'split' ? CUTS : []) {
    to.write(bytes.subarray(at, cut))
    at = cut
    await nextTurn()
  }
  do {
    const isLast = at + CHUNK_BYTES >= bytes.length
    outgoing.pending++
    const written = new Promise<void>((resolve) => {
      to.write(bytes.subarray(at, (at += CHUNK_BYTES)), () => {
        outgoing.chunks++
        resolve()
      })
    })
    const finished = Promise.race([written, closed]).then(() => {
      outgoing.pending--
    })
    if (!isLast) await finished
  } while (at < bytes.length && to.writable)
}

/** Splits the bytes received from a node into frames. Each frame header ends with a 4-byte payload length. */
export class FrameQueue {
  readonly #headerBytes: number
  readonly #frames: Buffer[] = []
  #current: Buffer = Buffer.alloc(0)
  /** The number of payload bytes still expected for the current frame, or undefined while its header is incomplete. */
  #missing: number | undefined
  #isClosed = false
  #wake = noop

  constructor(headerBytes: number) {
    this.#headerBytes = headerBytes
  }

  push(bytes: Buffer): void {
    for (let rest = bytes; rest.length > 0;) {
      const part = rest.subarray(0, this.#missing ?? this.#headerBytes - this.#current.length)
      rest = rest.subarray(part.length)
      if (this.#current.length < KEPT_BYTES_MAX) this.#current = Buffer.concat([this.#current, part])
      const hasHeader = this.#current.length === this.#headerBytes
      if (this.#missing !== undefined) this.#missing -= part.length
      else if (hasHeader) this.#missing = this.#current.readUInt32BE(this.#headerBytes - 4)
      if (this.#missing !== 0) continue
      this.#frames.push(this.#current)
      this.#current = Buffer.alloc(0)
      this.#missing = undefined
      this.#wake()
    }
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  close(): void {
    this.#isClosed = true
    this.#wake()
  }

  /** Discards the unread frames. */
  clear(): void {
    this.#frames.length = 0
  }

  /**
   * Returns the next frame, or undefined once the peer has closed the connection. The payload is undefined if it was
   * too long to keep.
   */
  async next(): Promise<{ readonly kind: number; readonly payload: Buffer | undefined } | undefined> {
    while (this.#frames.length === 0 && !this.#isClosed)
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    const frame = this.#frames.shift()
    return (
      frame && {
        kind: frame[0]!,
        payload: frame.length < KEPT_BYTES_MAX ? frame.subarray(this.#headerBytes) : undefined
      }
    )
  }
}

export class FramedConnection {
  readonly socket: Socket
  readonly frames: FrameQueue

  constructor(endpoint: FuzzEndpoint, headerBytes: number) {
    this.frames = new FrameQueue(headerBytes)
    this.socket = dial(endpoint)
      .on('data', (bytes: Buffer) => {
        this.frames.push(bytes)
      })
      .on('close', () => {
        this.frames.close()
      })
  }

  async send(bytes: Buffer, delivery: FuzzStep['delivery']): Promise<void> {
    this.frames.clear()
    await deliver(this.socket, bytes, delivery)
    if (delivery === 'last') this.socket.end()
  }
}

/** True if a decoded response has a nonzero error code at any depth. */
export function hasError(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false
  return Object.entries(value).some(([name, member]) =>
    /^code$|errorCode$/i.test(name) ? (member ?? 0) !== 0 : hasError(member)
  )
}
