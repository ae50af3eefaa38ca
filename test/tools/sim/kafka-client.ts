// A Kafka client connection to a simulated broker, with at most one request in flight.

import { FrameReader } from '../../../broker/listener/kafka/frame-reader.ts'
import { readResponse, writeRequest, type Api } from '../../../src/lib/kafka/api.ts'
import type { Received, Sent, Shape } from '../../../src/lib/kafka/schema.ts'
import { NetworkError, type Connection, type ConnectionHandlers } from '../../../src/lib/ports.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { SimNetwork } from './sim-network.ts'
import { dialTcp } from './sim-tcp.ts'

export interface ClientProcess {
  readonly host: string
  readonly lifetime: ProcessLifetime
}

export class KafkaClient implements ConnectionHandlers {
  readonly #network: SimNetwork
  readonly #process: ClientProcess
  readonly #frames = new FrameReader()
  #socket: Connection | undefined
  #requests = 0
  #onResponse: ((frame: Uint8Array | NetworkError) => void) | undefined

  private constructor(network: SimNetwork, process: ClientProcess) {
    this.#network = network
    this.#process = process
  }

  /** Connects to a broker. Rejects with `NetworkError` if the connection fails. */
  static async connect(network: SimNetwork, process: ClientProcess, address: string): Promise<KafkaClient> {
    const client = new KafkaClient(network, process)
    client.#socket = await dialTcp(network, process, address, client)
    return client
  }

  /** Sends a request. Rejects with `NetworkError` on connection loss or timeout. A timeout closes the connection. */
  async send<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    timeoutMs: number,
    version = api.last
  ): Promise<Received<Res>> {
    const { host: clientId, lifetime } = this.#process
    const frame = await new Promise<Uint8Array>((resolve, reject) => {
      const socket = this.#socket
      if (socket === undefined) return reject(new NetworkError('UNAVAILABLE', 'the connection is closed'))
      const deadline = this.#network.world.after(timeoutMs, lifetime, 'timeout', () => {
        this.close()
        this.#settle(new NetworkError('TIMEOUT', `${api.name}: no response within ${timeoutMs} ms`))
      })
      this.#onResponse = (response) => {
        deadline.cancelled = true
        if (response instanceof NetworkError) reject(response)
        else resolve(response)
      }
      socket.write(writeRequest(api, { version, correlationId: ++this.#requests, clientId }, request))
    })
    return readResponse(api, version, frame).response
  }

  data(bytes: Uint8Array): void {
    this.#frames.push(bytes)
    const frame = this.#frames.next()
    if (frame !== undefined) this.#settle(frame)
  }

  drain(): void {
    /* Backpressure is irrelevant with one request in flight. */
  }

  close(): void {
    const socket = this.#socket
    this.#socket = undefined
    socket?.destroy()
    this.#settle(new NetworkError('UNAVAILABLE', 'the connection was lost'))
  }

  #settle(response: Uint8Array | NetworkError): void {
    const settle = this.#onResponse
    this.#onResponse = undefined
    settle?.(response)
  }
}
