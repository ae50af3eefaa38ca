// Sends any Kafka request or gRPC call to a secure cluster as a given user, and returns the response or error.

import { readFileSync } from 'node:fs'

import { WeirError } from '../../../../../src/lib/base/error-code.ts'
import type { LocalCluster } from '../../../../../src/cli/local/local-cluster.ts'
import { readClientFile } from '../../../../../src/client/index.ts'
import { apiVersions, saslAuthenticate, saslHandshake } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { tunnel } from '../../../../../src/lib/kafka/messages/tunnel-messages.ts'
import { Certificates } from '../../../../../src/lib/os/certificates.ts'
import type { Method, Peer } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { APIS } from '../kafka/apis.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import type { RequestSample } from './grpc-requests.ts'

/** Node settings that let users authenticate with `PASSWORD`. */
export const SETTINGS = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'PLAIN' }
export const PASSWORD = 'pässword'
const TIMEOUT_MS = 10_000
/** For each API, the version to use so that topics are identified by name instead of by id. */
const BY_NAME: Readonly<Record<string, number>> = { Produce: 12, Fetch: 12, OffsetCommit: 8, OffsetFetch: 8 }

type AnyMethod = Method<unknown, unknown>

/** The gRPC methods, keyed by `Service/Method`. */
export const METHODS = new Map(
  Object.values(methods).flatMap((service) =>
    Object.values(service as Readonly<Record<string, AnyMethod>>).map(
      (method) => [method.path.slice(method.path.lastIndexOf('.') + 1), method] as const
    )
  )
)

export class RequestSender {
  readonly #cluster: LocalCluster
  readonly #ca: string

  constructor(cluster: LocalCluster) {
    this.#cluster = cluster
    this.#ca = readClientFile(cluster.clientFile!).tls!.ca!
  }

  /**
   * Sends a request on a new connection, which is unauthenticated if `user` is omitted. For a streaming method, returns
   * the first response.
   */
  send(user: string | undefined, request: string, sample: RequestSample): Promise<unknown> {
    const sent = METHODS.has(request) ? this.#sendGrpc(user, request, sample) : this.#sendKafka(user, request, sample)
    return sent.catch((error: unknown) => error)
  }

  /** Like `send` for a gRPC method, but through the Kafka listener. */
  async sendTunneled(user: string | undefined, request: string, { messages }: RequestSample): Promise<unknown> {
    const client = await this.connectKafka(user)
    const method = METHODS.get(request)!
    const sent = { method: method.path, timeoutMs: TIMEOUT_MS, message: method.encodeRequest(messages[0]) }
    try {
      const { errorCode: code, errorMessage, message } = await client.send(tunnel, 0, sent)
      return code === 0 ? method.decodeResponse(message) : new WeirError({ code, message: errorMessage ?? '' })
    } catch (error) {
      return error
    } finally {
      client.close()
    }
  }

  async connectKafka(user: string | undefined): Promise<KafkaClient> {
    const client = await KafkaClient.connect(this.#cluster.kafkaBootstrap[0]!, { ca: readFileSync(this.#ca) })
    await client.send(apiVersions, 3, { clientSoftwareName: 'test', clientSoftwareVersion: '1' })
    if (user !== undefined) {
      await client.send(saslHandshake, 1, { mechanism: 'PLAIN' })
      await client.send(saslAuthenticate, 1, { authBytes: Buffer.from(`\0${user}\0${PASSWORD}`) })
    }
    return client
  }

  dialGrpc(user: string | undefined, address = this.#cluster.brokers[0]!.grpc): Peer {
    const dial = new Certificates({ ca: this.#ca, cert: '', key: '', crl: '' })
    const basic = `Basic ${Buffer.from(`${user}:${PASSWORD}`).toString('base64')}`
    return grpcNetwork({ tls: { dial, authorization: user === undefined ? undefined : () => basic } }).dial(address)
  }

  async #sendKafka(user: string | undefined, name: string, { messages, version }: RequestSample): Promise<unknown> {
    const client = await this.connectKafka(user)
    const api = APIS.find((one) => one.name === name)!
    try {
      return await client.send(api, version ?? BY_NAME[name] ?? api.last, messages[0] as never)
    } finally {
      client.close()
    }
  }

  async #sendGrpc(user: string | undefined, request: string, sample: RequestSample): Promise<unknown> {
    const { brokers, controllers } = this.#cluster
    const peer = this.dialGrpc(user, (/^(BrokerLink|Raft)/.test(request) ? controllers : brokers)[0]!.grpc)
    const method = METHODS.get(request)!
    try {
      return await (method.kind === 'stream'
        ? firstResponse(peer, method, sample)
        : peer.call(method, sample.messages[0], TIMEOUT_MS))
    } finally {
      peer.close()
    }
  }
}

function firstResponse(peer: Peer, method: AnyMethod, { messages }: RequestSample): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const stream = peer.open(method)
    stream.handle({
      message: resolve,
      close: (error) => {
        reject(error ?? new Error('the stream closed without a response'))
      }
    })
    for (const message of messages) stream.send(message)
  })
}

/** Returns every error code in a response, including zeros. */
export function codesIn(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return []
  return Object.entries(value).flatMap(([name, inner]: [string, unknown]) =>
    ['errorCode', 'partitionErrorCode', 'code'].includes(name) ? [inner] : codesIn(inner)
  )
}
