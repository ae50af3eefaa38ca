// A minimal Kafka client for tests. It uses one connection and can send typed requests or raw bytes.

import { connect, type Socket } from 'node:net'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'

import { deferred, type Deferred } from '../../src/lib/base/async.ts'
import { parseAddress } from '../../src/lib/base/address.ts'
import { readResponse, writeRequest, type Api } from '../../src/lib/kafka/api.ts'
import type { Received, Sent, Shape } from '../../src/lib/kafka/schema.ts'

interface PendingRequest {
  readonly api: Api
  readonly version: number
  readonly correlationId: number
  readonly response: Deferred<unknown>
}

export class KafkaClient {
  readonly #socket: Socket
  readonly #pending: PendingRequest[] = []
  readonly #closed = deferred<void>()
  #received = Buffer.alloc(0)
  #lastId = 0

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (bytes: Buffer) => {
      this.#receive(bytes)
    })
    socket.on('error', () => {
      /* 'close' follows */
    })
    socket.on('close', () => {
      this.#closed.resolve()
      for (const { api, response } of this.#pending) response.reject(new Error(`${api.name}: the connection is closed`))
    })
  }

  static connect(address: string, tls?: ConnectionOptions): Promise<KafkaClient> {
    const { host, port } = parseAddress(address)!
    return new Promise((resolve, reject) => {
      const connected = () => {
        resolve(new KafkaClient(socket))
      }
      const socket: Socket =
        tls === undefined
          ? connect({ host, port, noDelay: true }, connected)
          : connectTls({ host, port, ...tls }, connected).setNoDelay()
      socket.once('error', reject)
    })
  }

  /** Resolves when the connection has closed. */
  get closed(): Promise<void> {
    return this.#closed.promise
  }

  /**
   * Sends a request and returns its response. Rejects if the connection closes first or if responses arrive out of
   * order. `alter` can modify the encoded frame, to build requests that the encoder cannot produce.
   */
  send<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    version: number,
    request: Sent<Req>,
    alter?: (frame: Buffer) => void
  ): Promise<Received<Res>> {
    const correlationId = ++this.#lastId
    const response = deferred<unknown>()
    this.#pending.push({ api, version, correlationId, response })
    const frame = Buffer.concat(writeRequest(api, { version, correlationId, clientId: 'test' }, request))
    alter?.(frame)
    this.write(frame)
    return response.promise as Promise<Received<Res>>
  }

  /** Sends a request for which the broker sends no response. */
  tell<Req extends Shape>(api: Api<Req>, version: number, request: Sent<Req>): void {
    this.write(Buffer.concat(writeRequest(api, { version, correlationId: ++this.#lastId, clientId: 'test' }, request)))
  }

  write(bytes: Uint8Array): void {
    this.#socket.write(bytes)
  }

  close(): void {
    this.#socket.destroy()
  }

  #receive(bytes: Buffer): void {
    this.#received = Buffer.concat([this.#received, bytes])
    while (this.#received.length >= 4 && this.#received.length >= 4 + this.#received.readInt32BE()) {
      const end = 4 + this.#received.readInt32BE()
      const frame = this.#received.subarray(4, end)
      this.#received = this.#received.subarray(end)
      this.#handleResponse(frame)
    }
  }

  #handleResponse(frame: Uint8Array): void {
    const { api, version, correlationId, response } = this.#pending.shift()!
    const got = readResponse(api, version, frame)
    if (got.correlationId === correlationId) response.resolve(got.response)
    else response.reject(new Error(`expected correlation id ${correlationId}, got ${got.correlationId}`))
  }
}
