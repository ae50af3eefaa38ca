// A client of the `Records` service that sees only what a generated client does: messages and gRPC statuses.

import { Client, credentials, status, type ClientDuplexStream, type StatusObject } from '@grpc/grpc-js'

import { noop } from '../../../../src/lib/base/async.ts'
import type * as Wire from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { until } from '../../../support/ledger.ts'

const { publish, subscribe } = methods.records

export function record(value: string | Uint8Array, key?: string): Wire.WireRecord {
  const content = { value: Buffer.from(value), headers: [], timestamp: 0, offset: 0 }
  return key === undefined ? content : { ...content, key: Buffer.from(key) }
}

export function numbered(count: number, first = 0): string[] {
  return Array.from({ length: count }, (_, index) => String(first + index))
}

export function statusText(error: unknown): string {
  const { code, details } = error as StatusObject
  return `${status[code]}: ${details}`
}

export class ThinClient {
  readonly #client: Client
  readonly #streams: ThinStream[] = []

  constructor(address: string, security = credentials.createInsecure()) {
    const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.ssl_target_name_override': 'localhost' }
    this.#client = new Client(address, security, options)
  }

  publish(request: Partial<Wire.PublishRequest>, timeoutMs = 60_000): Promise<Wire.PublishResponse> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        publish.path,
        (message) => Buffer.from(publish.encodeRequest(message as Wire.PublishRequest)),
        (bytes) => publish.decodeResponse(bytes),
        request,
        { deadline: Date.now() + timeoutMs },
        (error, response) => (error === null ? resolve(response!) : reject(error))
      )
    })
  }

  async token(topic: string): Promise<Uint8Array> {
    return (await this.publish({ topic })).producerToken
  }

  /** Resolves with the status of the call as text. */
  refusal(request: Partial<Wire.PublishRequest>, timeoutMs?: number): Promise<string> {
    return this.publish(request, timeoutMs).then(() => 'OK', statusText)
  }

  subscribe(open: Partial<Wire.SubscribeOpen> | undefined): ThinStream {
    const call = this.#client.makeBidiStreamRequest(
      subscribe.path,
      (message: object) => Buffer.from(subscribe.encodeRequest(message as Wire.SubscribeRequest)),
      (bytes) => subscribe.decodeResponse(bytes)
    )
    call.write({ open })
    const stream = new ThinStream(call)
    this.#streams.push(stream)
    return stream
  }

  close(): void {
    for (const { call } of this.#streams) call.cancel()
    this.#client.close()
  }
}

export class ThinStream {
  readonly call: ClientDuplexStream<object, Wire.SubscribeResponse>
  /** Excludes heartbeats without a notice. */
  readonly responses: Wire.SubscribeResponse[] = []
  /** Resolves with the final status as text. */
  readonly ended: Promise<string>
  #acksAll = false

  constructor(call: ThinStream['call']) {
    this.call = call
    call.on('error', noop)
    call.on('data', (response: Wire.SubscribeResponse) => {
      if (response.topic !== '' || response.notice !== null) this.responses.push(response)
      if (this.#acksAll && call.writable) call.write({ ack: response.number })
    })
    this.ended = new Promise((resolve) => call.on('status', (final) => setImmediate(resolve, statusText(final))))
  }

  get values(): string[] {
    return this.responses.flatMap(({ records }) => records.map(({ value }) => Buffer.from(value!).toString()))
  }

  /** Acknowledges the responses so far, and every later one. */
  ackAll(): this {
    this.#acksAll = true
    this.call.write({ ack: this.responses.at(-1)?.number ?? 0 })
    return this
  }

  async received(count: number): Promise<string[]> {
    await until(() => (this.values.length >= count ? undefined : `received ${this.values.length} of ${count} records`))
    return this.values
  }
}
