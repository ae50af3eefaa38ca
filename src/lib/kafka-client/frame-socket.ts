// Exchanges length-prefixed frames with one broker, one request at a time. Without TLS, the operating system reads a
// large response straight into its frame.

import { deferred, type Deferred } from '../base/async.ts'
import { weirError, type ErrorName, type WeirError } from '../base/error-code.ts'
import type { ClientTls, OutgoingConnection, Timer } from '../ports.ts'
import type { SourcePorts } from './kafka-source.ts'

const LENGTH_BYTES = 4
const CORRELATION_ID_BYTES = 4
const CONNECT_TIMEOUT_MS = 10_000
/** A response that keeps arriving may take this many timeouts in total, so that a large one can cross a slow link. */
const TIMEOUTS_MAX = 20
/** The first two bytes of a TLS alert. */
const TLS_ALERT = 0x1503
const NO_BYTES = new Uint8Array(0)

export interface ExpectedFrame {
  /** The name of the request, for messages. */
  readonly name: string
  readonly bytesMax: number
  readonly timeoutMs: number
}

export class FrameSocket {
  readonly address: string
  /** Resolves when the connection, including any TLS handshake, is established. */
  readonly opened: Promise<unknown>
  readonly #ports: SourcePorts
  readonly #socket: OutgoingConnection
  readonly #onClose: () => void
  #failure: WeirError | undefined
  #pending: (ExpectedFrame & Deferred<Uint8Array>) | undefined
  #timer: Timer | undefined
  #prefixBytes = 0
  #length = 0
  #frame: Uint8Array | undefined
  #frameBytes = 0

  constructor(ports: SourcePorts, address: string, tls: ClientTls | undefined, onClose: () => void) {
    this.address = address
    this.#ports = ports
    this.#onClose = onClose
    this.opened = this.#expect({ name: 'the connection attempt', bytesMax: 0, timeoutMs: CONNECT_TIMEOUT_MS })
    const handlers = {
      open: () => this.#finish()?.resolve(NO_BYTES),
      nextBuffer: () => this.#frame?.subarray(this.#frameBytes),
      data: (bytes: Uint8Array) => this.#receive(bytes),
      close: (reason: string) => void this.fail('NETWORK_EXCEPTION', reason)
    }
    this.#socket = ports.tcp.connect(address, handlers, tls)
  }

  /** The reason why the connection is closed. */
  get failure(): WeirError | undefined {
    return this.#failure
  }

  /** Sends a request and resolves with the next frame, without its length prefix. */
  exchange(request: readonly Uint8Array[], expected: ExpectedFrame): Promise<Uint8Array> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const response = this.#expect(expected)
    this.#socket.write(request)
    return response
  }

  /** Resolves after `delayMs`, or rejects as soon as the connection closes. */
  pause(delayMs: number): Promise<unknown> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#pending = { name: '', bytesMax: 0, timeoutMs: delayMs, ...deferred<Uint8Array>() }
    this.#timer = this.#ports.timers.after(delayMs, () => this.#finish()?.resolve(NO_BYTES))
    return this.#pending.promise
  }

  /** Closes the connection if it is open, and returns an error that names the broker. */
  fail(name: ErrorName, reason: string, hint?: string): WeirError {
    const error = weirError(name, `source broker ${this.address}: ${reason}`, hint)
    if (this.#failure !== undefined) return error
    this.#failure = error
    this.#socket.destroy()
    this.#finish()?.reject(error)
    this.#onClose()
    return error
  }

  #expect(expected: ExpectedFrame): Promise<Uint8Array> {
    this.#pending = { ...expected, ...deferred<Uint8Array>() }
    this.#startTimer(expected, 1)
    return this.#pending.promise
  }

  #startTimer(expected: ExpectedFrame, count: number): void {
    const before = this.#frameBytes
    this.#timer = this.#ports.timers.after(expected.timeoutMs, () => {
      if (this.#frameBytes > before && count < TIMEOUTS_MAX) this.#startTimer(expected, count + 1)
      else this.fail('REQUEST_TIMED_OUT', `${expected.name} timed out after ${count * expected.timeoutMs} ms`)
    })
  }

  #finish(): Deferred<Uint8Array> | undefined {
    const pending = this.#pending
    if (this.#timer !== undefined) this.#ports.timers.cancel(this.#timer)
    this.#pending = this.#timer = this.#frame = undefined
    this.#prefixBytes = this.#length = this.#frameBytes = 0
    return pending
  }

  #receive(bytes: Uint8Array): void {
    const pending = this.#pending
    if (pending === undefined || pending.bytesMax === 0) return this.#rejectUnrequested()
    let at = 0
    for (; this.#prefixBytes < LENGTH_BYTES; this.#prefixBytes++) {
      if (at === bytes.length) return
      this.#length = this.#length * 256 + bytes[at++]!
    }
    if (this.#length < CORRELATION_ID_BYTES || this.#length > pending.bytesMax) return this.#rejectLength(pending)
    const frame = (this.#frame ??= Buffer.allocUnsafeSlow(this.#length))
    const end = this.#frameBytes + bytes.length - at
    if (end > frame.length) return this.#rejectUnrequested()
    if (bytes.buffer !== frame.buffer) frame.set(bytes.subarray(at), this.#frameBytes)
    this.#frameBytes = end
    if (end === frame.length) this.#finish()?.resolve(frame)
  }

  #rejectUnrequested(): void {
    this.fail('NETWORK_EXCEPTION', 'received data that was not requested')
  }

  #rejectLength({ name, bytesMax }: ExpectedFrame): void {
    const reason =
      this.#length >>> 16 === TLS_ALERT
        ? 'the listener requires TLS'
        : `invalid ${name} response size of ${this.#length} bytes (limit ${bytesMax})`
    this.fail('NETWORK_EXCEPTION', reason)
  }
}
