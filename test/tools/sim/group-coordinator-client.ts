// Finds the group coordinator for a simulated Kafka client, and sends requests to it.

import { ErrorCode, errorName } from '../../../src/lib/base/error-code.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import { findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import type { Received, Sent, Shape } from '../../../src/lib/kafka/schema.ts'
import type { Random } from '../../../src/lib/ports.ts'
import type { SimCluster } from './cluster.ts'
import { KafkaClient } from './kafka-client.ts'
import { ProcessLifetime } from './process-lifetime.ts'

export const RESPONSE_TIMEOUT_MS = 2_000

/** Thrown when a Kafka response contains an error code. */
export class KafkaResponseError extends Error {
  readonly code: number
  constructor(code: number) {
    super(errorName(code))
    this.code = code
  }
}

export function expectOk({ errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new KafkaResponseError(errorCode)
}

export class CoordinatorClient {
  readonly #cluster: SimCluster
  readonly #host: string
  readonly #groupId: string
  readonly #random: () => Random
  #lifetime: ProcessLifetime
  #connection: KafkaClient | undefined

  constructor(cluster: SimCluster, host: string, groupId: string, random: () => Random) {
    this.#cluster = cluster
    this.#host = host
    this.#groupId = groupId
    this.#random = random
    this.#lifetime = new ProcessLifetime(host)
  }

  /** Sends a request to the coordinator, connecting first if necessary. Rejects with `NetworkError`. */
  async send<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    timeoutMs = RESPONSE_TIMEOUT_MS,
    version = api.last
  ): Promise<Received<Res>> {
    this.#connection ??= await this.#connect()
    return this.#connection.send(api, request, timeoutMs, version)
  }

  async #connect(): Promise<KafkaClient> {
    const { brokers, network } = this.#cluster
    const from = { host: this.#host, lifetime: this.#lifetime }
    const any = await KafkaClient.connect(network, from, brokers[this.#random().below(brokers.length)]!.kafkaAddress)
    try {
      const {
        coordinators: [found]
      } = await any.send(findCoordinator, { coordinatorKeys: [this.#groupId] }, 2 * RESPONSE_TIMEOUT_MS)
      expectOk(found!)
      return await KafkaClient.connect(network, from, `${found!.host}:${found!.port}`)
    } finally {
      any.close()
    }
  }

  /** Closes the connection, so that the next request looks up the coordinator again. */
  disconnect(): void {
    this.#connection?.close()
    this.#connection = undefined
  }

  /** Disconnects if the error indicates that the coordinator may have moved to another broker. */
  disconnectIfMoved({ code }: KafkaResponseError): void {
    if (code === ErrorCode.NOT_COORDINATOR || code === ErrorCode.COORDINATOR_NOT_AVAILABLE) this.disconnect()
  }

  /** Simulates a kill and restart of the client process. */
  crash(): void {
    this.#cluster.network.kill(this.#lifetime)
    this.#lifetime.alive = false
    this.#lifetime = new ProcessLifetime(this.#host)
    this.#connection = undefined
  }
}
