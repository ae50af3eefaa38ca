// A scriptable Kafka cluster behind an in-memory `Tcp` port, for tests of the code that reads a mirror's source.
// Requests and responses pass through the real client and the wire format. It uses only microtasks.

import { ByteReader } from '../../src/lib/base/bytes.ts'
import { ErrorCode } from '../../src/lib/base/error-code.ts'
import type { KafkaSource, SourceConfig, SourcePorts } from '../../src/lib/kafka-client/kafka-source.ts'
import { openKafkaSource } from '../../src/lib/kafka-client/source-client.ts'
import { readRequest, readRequestHeader, writeResponse, type Api } from '../../src/lib/kafka/api.ts'
import { apiVersions, metadata } from '../../src/lib/kafka/messages/cluster-messages.ts'
import { NO_UUID, type Received, type Sent, type Shape } from '../../src/lib/kafka/schema.ts'
import { NO_SECRETS, type MirrorSource } from '../../src/lib/metadata/mirror.ts'
import type { OutgoingConnection, OutgoingHandlers, Tcp } from '../../src/lib/ports.ts'

export const PLAIN_SOURCE: MirrorSource = {
  addresses: [],
  tls: false,
  ca: '',
  cert: '',
  skipHostnameCheck: false,
  mechanism: '',
  username: '',
  tokenEndpoint: '',
  scope: ''
}

export interface FakeTopic {
  readonly topicId?: string
  /** The leader of each partition, or -1. */
  readonly leaders: readonly number[]
  readonly leaderEpoch?: number
  readonly errorCode?: number
  readonly isInternal?: boolean
}

export interface FakeCall {
  readonly brokerId: number
  readonly version: number
}

type Responder<Req extends Shape, Res extends Shape> = (
  request: Received<Req>,
  call: FakeCall
) => Sent<Res> | Promise<Sent<Res>>

export class FakeKafka {
  clusterId = 'source-cluster'
  brokerIds = [1]
  readonly topics = new Map<string, FakeTopic>()
  /** These brokers refuse connections, and close the open ones at their next request. */
  readonly down = new Set<number>()
  /** Turns each response frame into the chunks that the client receives. */
  transmit: (frame: Buffer, api: Api) => readonly Uint8Array[] = (frame) => [frame]
  readonly tcp: Tcp = {
    listen: () => Promise.reject(new Error('the fake Kafka cannot listen')),
    connect: (address, handlers) => this.#accept(address, handlers)
  }
  readonly #responders = new Map<number, { readonly api: Api; readonly respond: Responder<Shape, Shape> }>()
  readonly #limits = new Map<number, number>()
  readonly #requests: { readonly key: number; readonly request: unknown }[] = []
  readonly #connections = new Set<() => void>()

  constructor() {
    this.on(apiVersions, () => ({ errorCode: 0, apiKeys: this.#versions() }))
    this.on(metadata, ({ topics }) => ({
      clusterId: this.clusterId,
      brokers: this.brokerIds.map((nodeId) => ({ nodeId, host: `kafka${nodeId}`, port: 9092 })),
      topics: (topics?.map(({ name }) => name!) ?? [...this.topics.keys()]).map((name) => this.#describe(name))
    }))
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  addressOf(brokerId: number): string {
    return `kafka${brokerId}:9092`
  }

  /** Sets the responder of an API. New connections are offered only the APIs that have one. */
  on<Req extends Shape, Res extends Shape>(api: Api<Req, Res>, respond: NoInfer<Responder<Req, Res>>): void {
    this.#responders.set(api.key, { api, respond: respond as unknown as Responder<Shape, Shape> })
  }

  /** Lowers the highest version that new connections are offered. -1 removes the API. */
  limit(api: Api, maxVersion: number): void {
    this.#limits.set(api.key, maxVersion)
  }

  requestsOf<Req extends Shape>(api: Api<Req>): Received<Req>[] {
    return this.#requests.filter(({ key }) => key === api.key).map(({ request }) => request as Received<Req>)
  }

  disconnect(): void {
    for (const close of this.#connections) close()
  }

  open({ clock, timers, random }: Omit<SourcePorts, 'tcp'>, config: Partial<SourceConfig> = {}): KafkaSource {
    const source = { ...PLAIN_SOURCE, addresses: this.brokerIds.map((id) => this.addressOf(id)) }
    const defaults = { name: 'test', source, secrets: NO_SECRETS, sourceClusterId: this.clusterId }
    return openKafkaSource({ clock, timers, random, tcp: this.tcp }, { ...defaults, ...config })
  }

  #versions() {
    return [...this.#responders.values()]
      .map(({ api }) => ({ apiKey: api.key, minVersion: 0, maxVersion: this.#limits.get(api.key) ?? api.last }))
      .filter(({ maxVersion }) => maxVersion >= 0)
  }

  #describe(name: string): Sent<typeof metadata.response>['topics'][number] {
    const unknown: FakeTopic = { leaders: [], errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }
    const { topicId, leaders, leaderEpoch = 0, errorCode = 0, isInternal } = this.topics.get(name) ?? unknown
    const partitions = leaders.map((leaderId, partitionIndex) => ({
      errorCode: leaderId < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : 0,
      partitionIndex,
      leaderId,
      leaderEpoch,
      replicaNodes: [leaderId],
      isrNodes: [leaderId]
    }))
    return { name, topicId: topicId || NO_UUID, errorCode, isInternal, partitions }
  }

  #accept(address: string, handlers: OutgoingHandlers): OutgoingConnection {
    const brokerId = this.brokerIds.find((id) => this.addressOf(id) === address) ?? -1
    const close = (reason = 'the connection was closed') => {
      if (this.#connections.delete(close)) queueMicrotask(() => handlers.close(reason))
    }
    const serve = async (request: Uint8Array) => {
      if (this.down.has(brokerId)) return close()
      for (const chunk of await this.#respond(brokerId, request)) if (this.#connections.has(close)) handlers.data(chunk)
    }
    this.#connections.add(close)
    if (brokerId < 0 || this.down.has(brokerId)) close('connection refused')
    else queueMicrotask(() => handlers.open())
    return { write: (parts) => void serve(Buffer.concat(parts)), destroy: close }
  }

  async #respond(brokerId: number, frame: Uint8Array): Promise<readonly Uint8Array[]> {
    const reader = new ByteReader(frame.subarray(4))
    const { apiKey, version, correlationId } = readRequestHeader(reader)
    const { api, respond } = this.#responders.get(apiKey)!
    const request = readRequest(api, version, reader)
    this.#requests.push({ key: apiKey, request })
    const response = await respond(request, { brokerId, version })
    return this.transmit(Buffer.concat(writeResponse(api, version, correlationId, response) as Uint8Array[]), api)
  }
}
