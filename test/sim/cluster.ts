// A complete cluster that runs on virtual time. It uses the real controller, broker and SDK code with a simulated
// clock, disk and network.

import { connect } from '../../src/client/index.ts'
import type { ClientPorts, Weir } from '../../src/client/types.ts'
import { loadConfig } from '../../src/config/config.ts'
import { BROKER_KEYS, CONTROLLER_KEYS } from '../../src/config/keys.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { SimNetwork } from './sim-network.ts'
import { SimNode } from './sim-node.ts'
import { SimClock, timePorts } from './sim-ports.ts'
import { ProcessLifetime } from './process-lifetime.ts'
import { type World } from './world.ts'

export interface SimClusterOptions {
  readonly controllers?: number
  readonly brokers?: number
  /** If true, broker n is placed in rack `rn`. */
  readonly hasRacks?: boolean
  readonly brokerConfig?: Readonly<Record<string, string>>
  readonly controllerConfig?: Readonly<Record<string, string>>
}

export class SimCluster {
  readonly world: World
  readonly network: SimNetwork
  readonly controllers: readonly SimNode[]
  readonly brokers: readonly SimNode[]
  #clients = 0
  #newest: MetadataImage | undefined

  constructor(world: World, options: SimClusterOptions = {}) {
    this.world = world
    this.network = new SimNetwork(world)
    const numbers = (count: number) => Array.from({ length: count }, (_, index) => index + 1)
    const controllers = numbers(options.controllers ?? 3)
    const flags = (name: string, id: number) => ({
      'node.id': String(id),
      'cluster.id': 'sim',
      listen: `${name}:9000`,
      'data.dir': `/${name}/data`,
      controllers: controllers.map((one) => `${one}@c${one}:9000`).join(',')
    })
    this.controllers = controllers.map(
      (id) =>
        new SimNode(world, this.network, `c${id}`, {
          kind: 'controller',
          config: loadConfig(CONTROLLER_KEYS, 'controller', {
            flags: { ...flags(`c${id}`, id), ...options.controllerConfig }
          })
        })
    )
    this.brokers = numbers(options.brokers ?? 3).map(
      (id) =>
        new SimNode(world, this.network, `b${id}`, {
          kind: 'broker',
          config: loadConfig(BROKER_KEYS, 'broker', {
            flags: {
              ...flags(`b${id}`, id),
              'kafka.listen': `b${id}:9092`,
              ...(options.hasRacks === true ? { rack: `r${id}` } : {}),
              ...options.brokerConfig
            }
          })
        })
    )
  }

  get nodes(): readonly SimNode[] {
    return [...this.controllers, ...this.brokers]
  }

  node(name: string): SimNode {
    const found = this.nodes.find((one) => one.name === name)
    if (found === undefined) throw new Error(`unknown node ${name}`)
    return found
  }

  start(): void {
    for (const node of this.nodes) node.start()
  }

  /** Connects an SDK client that runs on its own simulated host. */
  connect(options: { readonly name?: string; readonly timeoutMs?: number } = {}): Promise<Weir> {
    return connect({
      bootstrap: this.brokers.map(({ address }) => address),
      timeoutMs: options.timeoutMs ?? 10_000,
      ports: this.clientPorts(options.name ?? `x${++this.#clients}`)
    })
  }

  clientPorts(host: string): ClientPorts {
    const lifetime = new ProcessLifetime(host)
    const { world } = this
    const random = world.random.fork(`client ${host}`)
    const time = timePorts(world, lifetime, new SimClock(world, random))
    return { ...time, random, network: this.network.port(host, lifetime) }
  }

  /** The latest committed image that any controller has applied. */
  get image(): MetadataImage | undefined {
    for (const { controller } of this.controllers) {
      const image = controller?.controller.image
      if (image !== undefined && image.offset > (this.#newest?.offset ?? 0)) this.#newest = image
    }
    return this.#newest
  }

  get activeController(): SimNode | undefined {
    return this.controllers.find(({ controller }) => controller?.controller.isActive === true)
  }

  /** True if every node is serving, a controller is active, and no broker is fenced. */
  get isFullyUp(): boolean {
    const { image } = this
    return (
      this.nodes.every((node) => node.isServing) &&
      this.activeController !== undefined &&
      this.brokers.every(({ id }) => image?.brokers.get(id)?.fenced === false)
    )
  }

  get detail(): string {
    return this.nodes.map((node) => `${node.name} ${node.detail}`).join(', ')
  }

  // ---- network partitions ---------------------------------------------------------------------------------

  /**
   * Cuts the links between the hosts in `some` and the hosts in `others`, in one or both directions. Returns a function
   * that restores the links.
   */
  split(some: readonly string[], others: readonly string[], direction: 'both' | 'out' | 'in' = 'both'): () => void {
    const pairs = some.flatMap((a) => others.map((b) => [a, b] as const)).filter(([a, b]) => a !== b)
    const ways = [
      ...(direction === 'in' ? [] : pairs),
      ...(direction === 'out' ? [] : pairs.map(([a, b]) => [b, a] as const))
    ]
    for (const [from, to] of ways) this.network.links.cut(from, to)
    let healed = false
    return () => {
      if (healed) return
      healed = true
      for (const [from, to] of ways) this.network.links.heal(from, to)
    }
  }
}
