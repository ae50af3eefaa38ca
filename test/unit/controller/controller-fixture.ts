// A test fixture with a client, fake brokers, and complete controllers that run on a fake network, disk and clock. The
// fake brokers register, send heartbeats and apply metadata.

import { startController, type RunningController } from '../../../controller/server.ts'
import { loadConfig } from '../../../src/lib/config/config.ts'
import { CONTROLLER_KEYS } from '../../../src/lib/config/keys.ts'
import { decodeRecord } from '../../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../../src/lib/metadata/delta.ts'
import { OWN_RELEASE } from '../../../src/lib/metadata/feature-level.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MessageStream, Method, Network, Timer } from '../../../src/lib/ports.ts'
import type { NewTopic, WatchRequest, WatchResponse } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { FakeNetwork } from '../../support/fake-network.ts'
import { fakeData, fakePorts, type FakeData, type FakePorts } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

export type Settings = Readonly<Record<string, string>>

export class ControllerFixture {
  readonly time = new FakeTime()
  readonly network = new FakeNetwork(this.time)
  readonly nodes: ControllerNode[]
  readonly brokers: FakeBroker[] = []

  constructor(count: number, settings: Settings = {}) {
    const list = Array.from({ length: count }, (_unset, at) => `${at + 1}@c${at + 1}:1`).join(',')
    this.nodes = Array.from({ length: count }, (_unset, at) => new ControllerNode(this, at + 1, list, settings))
  }

  /** Starts the controllers and waits until one of them is active. */
  async start(): Promise<this> {
    for (const node of this.nodes) await node.start()
    await this.active()
    return this
  }

  get activeNode(): ControllerNode | undefined {
    return this.nodes.find((node) => node.isActive)
  }
  get standbys(): ControllerNode[] {
    return this.nodes.filter((node) => node.running && !node.isActive)
  }

  async active(): Promise<ControllerNode> {
    await this.time.until('a controller is active', () => this.activeNode !== undefined)
    return this.activeNode!
  }

  /** Sends a request from the client `app`. */
  call<Req, Res>(method: Method<Req, Res>, request: Req, on?: ControllerNode, timeoutMs = 5_000): Promise<Res> {
    const peer = this.network.node('app').dial((on ?? this.activeNode!).address)
    return this.time.result(peer.call(method, request, timeoutMs))
  }

  /** Registers and connects a broker, and waits until it is unfenced. */
  async broker(id: number): Promise<FakeBroker> {
    const broker = await this.registered(id)
    broker.open()
    await this.time.until(`broker ${id} is unfenced`, () => broker.last?.fenced === false)
    return broker
  }

  async registered(id: number): Promise<FakeBroker> {
    const broker = new FakeBroker(this, id)
    this.brokers.push(broker)
    await broker.register()
    return broker
  }

  async create(name: string, more: Partial<NewTopic> = {}) {
    const { topics } = await this.call(methods.admin.createTopics, {
      requestId: '',
      topics: [topic(name, more)],
      validateOnly: false
    })
    return topics[0]!
  }

  async stop(): Promise<void> {
    for (const broker of this.brokers) broker.kill()
    await Promise.all(this.nodes.map((node) => node.stop()))
  }
}

export function topic(name: string, more: Partial<NewTopic> = {}): NewTopic {
  return { name, partitions: 0, replicationFactor: 0, configs: [], assignment: [], ...more }
}

export class ControllerNode {
  readonly id: number
  readonly name: string
  readonly address: string
  data: FakeData
  ports!: FakePorts
  server: RunningController | undefined
  readonly #fixture: ControllerFixture
  /** The configuration for the next start. */
  settings: Settings
  #runs = 0

  constructor(fixture: ControllerFixture, id: number, controllers: string, settings: Settings) {
    this.id = id
    this.name = `c${id}`
    this.address = `c${id}:1`
    this.data = fakeData(fixture.time)
    this.#fixture = fixture
    this.settings = {
      'node.id': String(id),
      'cluster.id': 'c',
      listen: this.address,
      'data.dir': '/data',
      controllers,
      'raft.heartbeat.interval.ms': '45',
      'raft.election.timeout.ms': '150',
      ...settings
    }
  }

  get running(): boolean {
    return this.server !== undefined
  }
  get isActive(): boolean {
    return this.server?.status().active === true
  }

  async start(): Promise<void> {
    const { time, network } = this.#fixture
    this.ports = fakePorts({ time, network, name: this.name, data: this.data, seed: this.id * 1000 + this.#runs++ })
    const config = loadConfig(CONTROLLER_KEYS, 'controller', { flags: this.settings })
    this.server = await time.result(startController(config, this.ports))
  }

  /** Shuts the controller down gracefully, as SIGTERM does. */
  async stop(): Promise<void> {
    const { server } = this
    this.server = undefined
    if (server !== undefined) await this.#fixture.time.result(server.close())
  }

  /** Simulates kill -9. The controller sends nothing more; its timers still fire but have no effect. */
  async kill(): Promise<void> {
    this.#fixture.network.kill(this.name)
    await this.stop()
  }
}

/**
 * A fake broker. After `open` is called, it sends a heartbeat every 100 ms and applies the metadata that it receives.
 * It throws if a metadata record is missing.
 */
export class FakeBroker {
  readonly id: number
  epoch = -1
  image: MetadataImage = EMPTY_IMAGE
  responses: WatchResponse[] = []
  closed: boolean | undefined
  /** Overrides fields of subsequent heartbeats. */
  heartbeatFields: Partial<WatchRequest> = {}
  readonly #fixture: ControllerFixture
  readonly #network: Network
  #stream: MessageStream<WatchRequest, WatchResponse> | undefined
  #timer: Timer | undefined
  #incarnation = 0

  constructor(fixture: ControllerFixture, id: number) {
    this.id = id
    this.#fixture = fixture
    this.#network = fixture.network.node(`b${id}`)
  }

  get last(): WatchResponse | undefined {
    return this.responses.at(-1)
  }

  /** Registers a new incarnation of this broker. */
  async register(on?: ControllerNode, previousBrokerEpoch = -1): Promise<void> {
    this.#incarnation++
    const peer = this.#network.dial((on ?? this.#fixture.activeNode!).address)
    const { brokerEpoch } = await this.#fixture.time.result(
      peer.call(
        methods.brokerLink.register,
        {
          clusterId: 'c',
          brokerId: this.id,
          incarnationId: `${this.id}-${this.#incarnation}`,
          address: `b${this.id}:1`,
          httpAddress: '',
          kafkaAddress: '',
          rack: '',
          previousBrokerEpoch,
          directoryId: `d${this.id}`,
          ...OWN_RELEASE,
          hasState: false,
          topicIds: []
        },
        5_000
      )
    )
    this.epoch = brokerEpoch
    this.image = EMPTY_IMAGE
  }

  open(on?: ControllerNode): void {
    const stream = this.#network.dial((on ?? this.#fixture.activeNode!).address).open(methods.brokerLink.watch)
    this.#stream = stream
    this.closed = false
    stream.handle({
      message: (message) => {
        this.#receive(message)
      },
      end: () => {
        stream.end()
      },
      close: () => {
        if (this.#stream === stream) this.#closed()
      }
    })
    this.beat()
  }

  /** Sends a heartbeat now and schedules the next one. */
  beat(): void {
    if (this.#timer !== undefined) this.#fixture.time.cancel(this.#timer)
    this.#stream!.send({
      brokerId: this.id,
      brokerEpoch: this.epoch,
      metadataOffset: this.image.offset,
      wantShutdown: false,
      wantFence: false,
      unreachable: [],
      full: false,
      replicasMax: 0,
      failedReplicas: 0,
      damaged: [],
      disconnected: [],
      acceptsParts: false,
      missesResponses: false,
      ...OWN_RELEASE,
      ...this.heartbeatFields
    })
    this.#timer = this.#fixture.time.after(100, () => {
      this.beat()
    })
  }

  /** Simulates the exit of the process, which closes its connection. */
  kill(): void {
    this.#stream?.destroy('killed')
    this.#closed()
  }

  /** Simulates SIGSTOP: heartbeats stop, but the connection stays open. */
  freeze(): void {
    if (this.#timer !== undefined) this.#fixture.time.cancel(this.#timer)
  }

  pause(): void {
    this.#stream!.pause()
  }
  resume(): void {
    this.#stream!.resume()
  }

  #closed(): void {
    this.closed = true
    this.freeze()
  }

  #receive(message: WatchResponse): void {
    this.responses.push(message)
    if (message.status!.code !== 0 || message.fromOffset === message.toOffset) return
    const base = message.image ? EMPTY_IMAGE : this.image
    if (message.fromOffset !== base.offset) {
      throw new Error(`records from ${message.fromOffset} do not follow ${base.offset}`)
    }
    const delta = new MetadataDelta(base)
    for (const record of message.records) delta.replay(decodeRecord(record))
    this.image = delta.apply(message.toOffset)
  }
}
