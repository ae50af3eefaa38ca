// The pool of broker connections of one Kafka client in a swarm simulation.

import type { Api } from '../../../../src/lib/kafka/api.ts'
import type { Received, Sent, Shape } from '../../../../src/lib/kafka/schema.ts'
import { NetworkError, type Random } from '../../../../src/lib/ports.ts'
import { KafkaClient, type ClientProcess } from '../kafka-client.ts'
import { ProcessLifetime } from '../process-lifetime.ts'
import type { Swarm } from './swarm.ts'

export class KafkaConnections {
  readonly #swarm: Swarm
  readonly #process: ClientProcess
  readonly #timeoutMs: number
  /** The idle connections, keyed by broker id. Each request checks one out, so concurrent requests never share one. */
  readonly #idle = new Map<number, KafkaClient>()
  readonly #busy = new Set<KafkaClient>()

  /** `host` is also used as the client id. */
  constructor(swarm: Swarm, host: string, timeoutMs = 3_000) {
    this.#swarm = swarm
    this.#process = { host, lifetime: new ProcessLifetime(host) }
    this.#timeoutMs = timeoutMs
  }

  /** Sends a request to a broker. Rejects with `NetworkError`. */
  async send<Req extends Shape, Res extends Shape>(
    brokerId: number,
    api: Api<Req, Res>,
    request: Sent<Req>,
    version = api.last
  ): Promise<Received<Res>> {
    const idle = this.#idle.get(brokerId)
    this.#idle.delete(brokerId)
    const client = idle ?? (await this.#connect(brokerId))
    this.#busy.add(client)
    try {
      const response = await client.send(api, request, this.#timeoutMs, version)
      this.#idle.get(brokerId)?.close()
      this.#idle.set(brokerId, client)
      return response
    } finally {
      this.#busy.delete(client)
    }
  }

  /** Returns the id of a random broker from the bootstrap list. */
  pickBroker(random: Random): number {
    const { brokers } = this.#swarm.cluster
    return brokers[random.below(brokers.length)]!.id
  }

  closeIdle(): void {
    for (const client of this.#idle.values()) client.close()
    this.#idle.clear()
  }

  /** Also closes the connections that have a request in flight. */
  closeAll(): void {
    for (const client of this.#busy) client.close()
    this.closeIdle()
  }

  #connect(brokerId: number): Promise<KafkaClient> {
    const {
      cluster: { brokers, network },
      world
    } = this.#swarm
    const address = brokers.find(({ id }) => id === brokerId)?.kafkaAddress
    return new Promise((resolve, reject) => {
      if (address === undefined) return reject(new NetworkError('UNAVAILABLE', 'there is no leader'))
      const deadline = world.after(this.#timeoutMs, undefined, 'timeout', () => {
        reject(new NetworkError('TIMEOUT', `${address} did not accept a connection`))
      })
      KafkaClient.connect(network, this.#process, address).then((client) => {
        if (world.nowMs >= deadline.atMs) client.close()
        deadline.cancelled = true
        resolve(client)
      }, reject)
    })
  }
}
