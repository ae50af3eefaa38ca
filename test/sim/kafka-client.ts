// One connection of a Kafka client to a simulated broker, with one request at a time.

import { FrameReader } from '../../broker/listener/kafka/frame-reader.ts'
import { readResponse, writeRequest, type Api } from '../../src/kafka/api.ts'
import type { Received, Sent, Shape } from '../../src/kafka/schema.ts'
import { NetworkError, type Connection, type ConnectionHandlers } from '../../src/ports.ts'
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
  #answer: ((frame: Uint8Array | NetworkError) => void) | undefined

  private constructor(network: SimNetwork, process: ClientProcess) {
    this.#network = network
    this.#process = process
  }

  /** Rejects with NetworkError. */
  static async connect(network: SimNetwork, process: ClientProcess, address: string): Promise<KafkaClient> {
    const client = new KafkaClient(network, process)
    client.#socket = await dialTcp(network, process, address, client)
    return client
  }

  /** Rejects with NetworkError when the connection is lost, or when nothing came in time: then it is closed. */
  async ask<Req extends Shape, Res extends Shape>(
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
        this.#settle(new NetworkError('TIMEOUT', `${api.name}: no answer in ${timeoutMs} ms`))
      })
      this.#answer = (answer) => {
        deadline.cancelled = true
        if (answer instanceof NetworkError) reject(answer)
        else resolve(answer)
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
    /* one request at a time does not fill a connection */
  }

  close(): void {
    const socket = this.#socket
    this.#socket = undefined
    socket?.destroy()
    this.#settle(new NetworkError('UNAVAILABLE', 'the connection is lost'))
  }

  #settle(answer: Uint8Array | NetworkError): void {
    const settle = this.#answer
    this.#answer = undefined
    settle?.(answer)
  }
}
