// Runs steady and short-lived producers against brokers that remember only a few, while responses are lost and brokers
// crash. No value may be stored twice.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { errorName, isRetriable, WeirError } from '../../../src/lib/base/error-code.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { ClusterCheckers } from './checkers/cluster-checkers.ts'
import { SimCluster } from './cluster.ts'
import { KafkaClient } from './kafka-client.ts'
import { ProcessLifetime } from './process-lifetime.ts'
import { drain } from './scenario-records.ts'
import { PUBLISHER } from './swarm/records.ts'
import { World } from './world.ts'

const PARTITIONS = 2
const FAULTS = 8
const STEADY_CLIENTS = ['sdk', 'kafka', 'publish']

class EvictionRun {
  readonly acknowledged: string[] = []
  /** The names of the errors that the steady clients have reported, each after the client's name. */
  readonly errors = new Set<string>()
  isStopping = false
  readonly #cluster: SimCluster
  readonly #random: Random

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    this.#random = cluster.world.random.fork('eviction')
  }

  async flood(weir: Weir): Promise<void> {
    for (let count = 0; !this.isStopping; count++) {
      const producer = weir.producer({ lingerMs: 0 })
      await this.#track('flood', count, (value) => producer.send({ topic: 't', partition: count % PARTITIONS, value }))
      await producer.close()
      await this.#cluster.world.sleep(20)
    }
  }

  async sendWithSdk(weir: Weir): Promise<void> {
    const producer = weir.producer({ lingerMs: 0 })
    await this.#repeat('sdk', (value) => producer.send({ topic: 't', partition: 0, value }))
  }

  /** Like Java, it retries a batch until an error is final, and then continues in a new epoch. */
  sendWithKafka(): Promise<void> {
    const { network, world } = this.#cluster
    const process = { host: 'kafka', lifetime: new ProcessLifetime('kafka') }
    const producer = { producerId: 1_000_000, producerEpoch: 0, baseSequence: 0 }
    return this.#repeat('kafka', async (value) => {
      const record = { key: null, value: Buffer.from(value), headers: [], timestamp: Math.floor(world.nowMs) }
      const topicData = [{ name: 't', partitionData: [{ index: 1, records: buildBatch([record], producer) }] }]
      for (;;) {
        const code = await KafkaClient.connect(network, process, this.#anyBroker().kafkaAddress)
          .then((client) =>
            client.send(produce, { acks: -1, timeoutMs: 500, topicData }, 1_000, 9).finally(() => client.close())
          )
          .then(
            ({ responses }) => responses[0]!.partitionResponses[0]!.errorCode,
            () => undefined
          )
        if (code === 0) break
        if (code === undefined || isRetriable(code)) await world.sleep(20)
        else {
          producer.producerEpoch++
          producer.baseSequence = 0
          throw new WeirError({ code, message: errorName(code) })
        }
      }
      producer.baseSequence++
    })
  }

  /** Repeats a call until an error is final, and then renews the token. */
  async publish(): Promise<void> {
    const { network } = this.#cluster.clientPorts('publish')
    let producerToken: Uint8Array = new Uint8Array(0)
    const call = async (values: readonly string[]) => {
      const headers = [{ key: 'id', value: Buffer.from(PUBLISHER) }]
      const records = values.map((value) => ({ value: Buffer.from(value), headers, timestamp: 0, offset: 0 }))
      for (;;) {
        const peer = network.dial(this.#anyBroker().address)
        try {
          ;({ producerToken } = await peer.call(methods.records.publish, { topic: 't', producerToken, records }, 1_000))
          return
        } catch (error) {
          if (error instanceof WeirError && !error.retriable) throw error
          await this.#cluster.world.sleep(20)
        } finally {
          peer.close()
        }
      }
    }
    await call([])
    await this.#repeat('publish', (value) =>
      call([value]).catch(async (error: unknown) => {
        await call([])
        throw error
      })
    )
  }

  /** Loses the responses to the steady clients for long enough to evict them, and may meanwhile restart a broker. */
  async injectFault(): Promise<void> {
    const { brokers, network, world } = this.#cluster
    for (const { name } of brokers) for (const client of STEADY_CLIENTS) network.links.slow(name, client, 400)
    await world.sleep(500)
    for (const { name } of brokers) for (const client of STEADY_CLIENTS) network.links.cut(name, client)
    await world.sleep(1_000)
    const victim = this.#anyBroker()
    const kind = this.#random.below(4)
    if (kind === 0) victim.kill()
    else if (kind === 1) victim.losePower()
    else if (kind === 2) victim.stop()
    await world.sleep(2_000)
    network.links.healAll()
    if (kind < 3) {
      await world.until(() => !victim.isUp, 60_000)
      victim.start()
    }
    await world.until(() => this.#cluster.isFullyUp, 30_000)
    await world.sleep(2_000)
  }

  #anyBroker() {
    return this.#cluster.brokers[this.#random.below(this.#cluster.brokers.length)]!
  }

  async #repeat(client: string, send: (value: string) => Promise<unknown>): Promise<void> {
    for (let count = 0; !this.isStopping; count++) {
      await this.#track(client, count, send)
      await this.#cluster.world.sleep(this.#random.below(10) === 0 ? 1_000 : 30)
    }
  }

  async #track(client: string, count: number, send: (value: string) => Promise<unknown>): Promise<void> {
    try {
      await send(`${client} ${count}`)
      this.acknowledged.push(`${client} ${count}`)
    } catch (error) {
      this.errors.add(`${client} ${(error as Error).name}`)
    }
  }
}

/** Resolves with the errors that clients have reported. */
async function run(seed: number, faults: number): Promise<ReadonlySet<string>> {
  const world = new World(seed)
  let errors: ReadonlySet<string> = new Set()
  await world.run(async () => {
    const cluster = new SimCluster(world, { producerBytes: 3_000 })
    const checkers = new ClusterCheckers(cluster)
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect({ name: 'flood' })
    const configs = { 'min.insync.replicas': '2', 'segment.bytes': '4096' }
    await weir.admin.createTopic({ name: 't', partitions: PARTITIONS, configs })
    await weir.admin.waitForTopic('t', 10_000)
    const clients = new EvictionRun(cluster)
    const sdk = await cluster.connect({ name: 'sdk' })
    const running = [clients.flood(weir), clients.sendWithSdk(sdk), clients.sendWithKafka(), clients.publish()]
    await world.sleep(10_000)
    for (let count = 0; count < faults; count++) await clients.injectFault()
    clients.isStopping = true
    await Promise.all(running)
    const stored = await drain(weir.consumer({ topics: ['t'], from: 'start' }))
    expect(
      stored.filter((value, at) => stored.indexOf(value) !== at),
      'the duplicates'
    ).to.deep.equal([])
    expect(stored).to.include.members(clients.acknowledged)
    for (const { broker } of cluster.brokers) {
      const { bytes, evictions } = broker!.memory.tables.usage.find(({ table }) => table === 'producers')!
      expect([bytes < 3_400, evictions > 0]).to.deep.equal([true, true])
    }
    checkers.checkAtEnd()
    ;({ errors } = clients)
  })
  return errors
}

describe('brokers with room for 15 producers', () => {
  it('fail no steady producer during a flood', async () => {
    const errors = await run(1, 0)
    // A token that was unused for longer than the partition remembers has to be renewed.
    expect([...errors].filter((error) => error !== 'publish UNKNOWN_PRODUCER_ID')).to.deep.equal([])
  })

  it('report the retries of evicted producers instead of storing them again', async () => {
    const errors = new Set<string>()
    for (let seed = 1; seed <= 4; seed++) for (const error of await run(seed, FAULTS)) errors.add(error)
    expect([...errors]).to.have.members([
      'sdk UNKNOWN_PRODUCER_ID',
      'kafka UNKNOWN_SERVER_ERROR',
      'publish UNKNOWN_PRODUCER_ID'
    ])
  })
})
