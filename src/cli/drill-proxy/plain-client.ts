// The client of the `publish` drill. Like an application's, it consists of grpc-js, the .proto file and a retry policy,
// and shares no code with the SDK.

import { Client, credentials, status, type Metadata, type MethodDefinition, type StatusObject } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'

import { noop } from '../../lib/base/async.ts'
import { RECOVERY_MAX_MS } from '../../drill/polling.ts'
import type {
  CallStatus,
  PublishSuccess,
  RecordsClient,
  StreamResponse,
  SubscribeStream
} from '../../drill/publish/records-client.ts'
import type { PublishResponse, SubscribeResponse } from '../../lib/rpc/messages.ts'
import { PROTO_DIRECTORY } from '../../lib/rpc/proto-files.ts'
import { UPSTREAM_HEADER } from './proxy-process.ts'

const SERVICE = 'weir.v1.Records'
const SERVICE_CONFIG = {
  methodConfig: [
    {
      name: [{ service: SERVICE }],
      retryPolicy: {
        maxAttempts: 5,
        initialBackoff: '0.5s',
        maxBackoff: '5s',
        backoffMultiplier: 2,
        retryableStatusCodes: ['UNAVAILABLE']
      }
    }
  ]
}
/** This is not a gRPC status, so that no caller mistakes it for a cancellation by the proxy and tries again. */
const CLOSED: CallStatus = { status: 'CLOSED', details: 'the client is closed' }

function loadRecordsService() {
  const options = { includeDirs: [PROTO_DIRECTORY], longs: Number, defaults: true }
  return loadSync('weir/v1/records.proto', options)[SERVICE] as unknown as {
    readonly Publish: MethodDefinition<object, PublishResponse>
    readonly Subscribe: MethodDefinition<object, SubscribeResponse>
  }
}

export class PlainClient implements RecordsClient {
  readonly proxy: RecordsClient['proxy']
  readonly #service = loadRecordsService()
  readonly #client: Client
  readonly #brokers: readonly { readonly id: number; readonly grpc: string }[]
  readonly #calls = new Set<{ cancel(): void }>()
  #isClosed = false

  /** The client connects only to `address`. It needs `brokers` to name the entry broker of a stream. */
  constructor(
    proxy: RecordsClient['proxy'],
    address: string,
    brokers: readonly { readonly id: number; readonly grpc: string }[]
  ) {
    this.proxy = proxy
    this.#brokers = brokers
    this.#client = new Client(address, credentials.createInsecure(), {
      'grpc.service_config': JSON.stringify(SERVICE_CONFIG),
      'grpc.enable_http_proxy': 0
    })
  }

  publish(...[topic, keyed, producerToken]: Parameters<RecordsClient['publish']>) {
    const { path, requestSerialize, responseDeserialize } = this.#service.Publish
    const records = keyed.map(({ key, value }) => ({ key: Buffer.from(key), value: Buffer.from(value) }))
    return new Promise<PublishSuccess | CallStatus>((resolve) => {
      if (this.#isClosed) return resolve(CLOSED)
      let isRetried = false
      const call = this.#client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        { topic, records, producerToken },
        { deadline: Date.now() + RECOVERY_MAX_MS },
        (error, response) => {
          this.#calls.delete(call)
          resolve(error === null ? { ...response!, isRetried } : statusOf(error))
        }
      )
      this.#calls.add(call)
      call.on('metadata', (metadata: Metadata) => {
        isRetried = metadata.get('grpc-previous-rpc-attempts').length > 0
      })
    })
  }

  subscribe(...[open, events]: Parameters<RecordsClient['subscribe']>): SubscribeStream {
    if (this.#isClosed) return { ended: Promise.resolve(CLOSED), send: noop, closeRequests: noop, cancel: noop }
    const { path, requestSerialize, responseDeserialize } = this.#service.Subscribe
    const stream = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize)
    this.#calls.add(stream)
    stream.on('metadata', (metadata: Metadata) => {
      const broker = this.#brokers.find(({ grpc }) => metadata.get(UPSTREAM_HEADER).join().endsWith(grpc))
      if (broker !== undefined) events.onOpen(broker.id)
    })
    stream.on('data', (response: SubscribeResponse) => events.onResponse(responseOf(response)))
    stream.write({ open })
    const isWritable = () => this.#calls.has(stream) && !stream.writableEnded
    return {
      ended: new Promise((resolve) => {
        stream.on('error', noop).on('status', (end: StatusObject) => {
          this.#calls.delete(stream)
          resolve(this.#isClosed ? CLOSED : statusOf(end))
        })
      }),
      send: (position) => {
        if (isWritable()) stream.write(position)
      },
      closeRequests: () => {
        if (isWritable()) stream.end()
      },
      cancel: () => stream.cancel()
    }
  }

  close(): void {
    this.#isClosed = true
    for (const call of this.#calls) call.cancel()
    this.#client.close()
  }
}

function responseOf({
  assignment,
  nextOffset,
  number,
  partition,
  records,
  topic,
  topicId
}: SubscribeResponse): StreamResponse {
  if (assignment) {
    const change = (['lost', 'revoked'] as const).find((list) => assignment[list].length > 0) ?? 'assigned'
    return {
      number,
      records: [],
      assignment: { memberId: assignment.memberId, change, partitionCount: assignment[change].length }
    }
  }
  return {
    number,
    records: records.map(({ key, offset, value }) => ({ key: String(key), value: String(value), partition, offset })),
    ...(topic !== '' && { next: { topic, topicId, partition, offset: nextOffset } })
  }
}

function statusOf({ code, details }: StatusObject): CallStatus {
  return { status: status[code], details }
}
