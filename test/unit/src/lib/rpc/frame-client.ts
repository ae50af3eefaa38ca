// An HTTP/2 client that works frame by frame, so that a test decides when it sends, reads and acknowledges.

import { EventEmitter, once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { noop } from '../../../../../src/lib/base/async.ts'

export const DEFAULT_WINDOW = 65_535
const TYPE = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8 }
const ACK = 1
const END_STREAM = 1
const END_HEADERS = 4
const INITIAL_WINDOW_SIZE = 4
const FRAME_BYTES_MAX = 16_384
const WINDOW_MAX = 2 ** 31 - 1

interface Upload {
  unsent: Buffer
  /** The window updates received, minus the bytes sent. */
  balance: number
  ends: boolean
}

export class FrameClient {
  readonly socket: Socket
  /** The server's setting for the window of each stream. */
  streamWindow = DEFAULT_WINDOW
  /** The credit that is left on the connection. */
  connectionWindow = DEFAULT_WINDOW
  sentBytes = 0
  /** While true, the client neither applies nor acknowledges settings. */
  ignoresSettings = false
  ignoresPings = false
  readonly #uploads = new Map<number, Upload>()
  readonly #events = new EventEmitter()
  #input: Buffer = Buffer.alloc(0)

  /** Connects with TLS if `ca` is set. The client's own windows are unlimited, like those of nginx. */
  constructor(address: string, ca?: string) {
    const to = parseAddress(address)!
    this.socket = ca === undefined ? connect(to) : connectTls({ ...to, ca, ALPNProtocols: ['h2'] })
    this.socket.setNoDelay().on('error', noop)
    this.socket.on('data', (bytes: Buffer) => this.#receive(bytes)).on('close', () => this.#events.emit('pong'))
    this.socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    this.#send(TYPE.settings, 0, 0, Buffer.concat([Buffer.of(0, INITIAL_WINDOW_SIZE), uint32(WINDOW_MAX)]))
    this.#send(TYPE.windowUpdate, 0, 0, uint32(WINDOW_MAX - DEFAULT_WINDOW))
  }

  get unsentBytes(): number {
    return [...this.#uploads.values()].reduce((sum, { unsent }) => sum + unsent.length, 0)
  }

  /** Starts a call, and returns its stream id. */
  open(path: string): number {
    const id = 2 * this.#uploads.size + 1
    const headers = { ':method': 'POST', ':scheme': 'http', ':path': path, ':authority': 'test' }
    const fields = Object.entries({ ...headers, 'content-type': 'application/grpc' }).map((field) =>
      Buffer.concat([Buffer.of(0), ...field.flatMap((text) => [Buffer.of(text.length), Buffer.from(text)])])
    )
    this.#send(TYPE.headers, END_HEADERS, id, Buffer.concat(fields))
    this.#uploads.set(id, { unsent: Buffer.alloc(0), balance: 0, ends: false })
    return id
  }

  /** Queues a gRPC message for `flush`. */
  queue(id: number, message: Uint8Array, ends = false): void {
    const upload = this.#uploads.get(id)!
    upload.unsent = Buffer.concat([upload.unsent, Buffer.of(0), uint32(message.length), message])
    upload.ends = ends
  }

  reset(id: number, code: number): void {
    this.#send(TYPE.reset, 0, id, uint32(code))
  }

  /** Sends as much as the windows allow. */
  flush(): void {
    for (const [id, upload] of this.#uploads) {
      for (;;) {
        const credit = Math.min(this.streamWindow + upload.balance, this.connectionWindow)
        const bytes = Math.min(upload.unsent.length, credit, FRAME_BYTES_MAX)
        if (bytes <= 0) break
        const isLast = upload.ends && bytes === upload.unsent.length
        this.#send(TYPE.data, isLast ? END_STREAM : 0, id, upload.unsent.subarray(0, bytes))
        upload.unsent = upload.unsent.subarray(bytes)
        upload.balance -= bytes
        this.connectionWindow -= bytes
        this.sentBytes += bytes
      }
    }
  }

  /** Flushes, and collects the server's reaction, as one round trip of a long link would. */
  async roundTrip(): Promise<void> {
    this.flush()
    // The response to a ping can overtake other frames, but not those that preceded an earlier response.
    for (let pings = 0; pings < 3 && !this.socket.destroyed; pings++) {
      this.#send(TYPE.ping, 0, 0, Buffer.alloc(8))
      await once(this.#events, 'pong')
    }
  }

  #send(type: number, flags: number, id: number, payload: Uint8Array): void {
    this.socket.write(Buffer.concat([uint32(payload.length).subarray(1), Buffer.of(type, flags), uint32(id), payload]))
  }

  #receive(bytes: Buffer): void {
    let input = Buffer.concat([this.#input, bytes])
    while (input.length >= 9 && input.length >= 9 + input.readUIntBE(0, 3)) {
      const end = 9 + input.readUIntBE(0, 3)
      this.#handle(input[3]!, (input[4]! & ACK) !== 0, input.readUInt32BE(5), input.subarray(9, end))
      input = input.subarray(end)
    }
    this.#input = input
  }

  #handle(type: number, isAck: boolean, id: number, payload: Buffer): void {
    if (type === TYPE.windowUpdate) {
      if (id === 0) this.connectionWindow += payload.readUInt32BE()
      else this.#uploads.get(id)!.balance += payload.readUInt32BE()
    } else if (type === TYPE.settings && !isAck && !this.ignoresSettings) {
      for (let at = 0; at < payload.length; at += 6) {
        if (payload.readUInt16BE(at) === INITIAL_WINDOW_SIZE) this.streamWindow = payload.readUInt32BE(at + 2)
      }
      this.#send(TYPE.settings, ACK, 0, Buffer.alloc(0))
    } else if (type === TYPE.ping) {
      if (isAck) this.#events.emit('pong')
      else if (!this.ignoresPings) this.#send(TYPE.ping, ACK, 0, payload)
    }
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}
