// A complete cluster that runs on virtual time. It uses the real controller, broker and SDK code with a simulated
// clock, disk and network.

import type { TableName } from '../../../src/lib/base/memory/table-budget.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { votersIn } from '../../../controller/quorum/quorum-members.ts'
import type { Membership } from '../../../controller/raft/types.ts'
import { connect } from '../../../src/client/index.ts'
import type { ClientPorts, Weir } from '../../../src/client/types.ts'
import { loadConfig } from '../../../src/lib/config/config.ts'
import {
  BROKER_KEYS,
  CONTROLLER_KEYS,
  formatValue,
  type BrokerConfig,
  type ControllerConfig,
  type NodeAddress
} from '../../../src/lib/config/keys.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { ObservedCluster } from './checkers/observed-cluster.ts'
import { SimNetwork } from './sim-network.ts'
import { SimNode, type NodeMachine } from './sim-node.ts'
import { SimClock, timePorts } from './sim-ports.ts'
import { ProcessLifetime } from './process-lifetime.ts'
import { type World } from './world.ts'
// An import on first use would take real time.
import '../../../src/client/preload.ts'

export interface SimClusterOptions {
  /** Puts this cluster on the network of another one. Its cluster id and its host names then begin with `prefix`. */
  readonly beside?: { readonly network: SimNetwork; readonly prefix: string }
  readonly controllers?: number
  readonly brokers?: number
  /** If true, broker n is placed in rack `rn`. */
  readonly hasRacks?: boolean
  /** The number of the host of each broker, in order of id. Host n is named `hn`, and also runs controller n. */
  readonly hosts?: readonly number[] | undefined
  /** True if controllers may be added or removed during the run. */
  readonly hasChangingQuorum?: boolean
  /** The size of each broker's table of producers. Default: its share of the memory budget. */
  readonly producerBytes?: number | undefined
  readonly brokerConfig?: Readonly<Record<string, string>>
  readonly controllerConfig?: Readonly<Record<string, string>>
}

export class SimCluster {
  readonly world: World
  readonly network: SimNetwork
  readonly prefix: string
  /** Every node that the cluster has ever had, including retired ones, keyed by name. */
  readonly machines = new Map<string, SimNode>()
  /** The cluster as the checkers see it. It includes retired nodes, whose earlier acknowledgments still count. */
  readonly observed: ObservedCluster
  /** Replaces the shares of the brokers' tables. A change applies at once. */
  readonly tableLimitBytes: Partial<Record<TableName, number>> = {}
  readonly #options: SimClusterOptions
  readonly #allControllers: SimNode[] = []
  readonly #clones = new Set<SimNode>()
  #controllers: readonly SimNode[] = []
  #brokers: readonly SimNode[] = []
  #clients = 0
  #newest: MetadataImage | undefined
  #membership: Membership
  readonly #machineIds = new Map<string, number>()

  constructor(world: World, options: SimClusterOptions = {}) {
    this.world = world
    this.network = options.beside?.network ?? new SimNetwork(world)
    this.prefix = options.beside?.prefix ?? ''
    this.#options = options
    if (options.producerBytes !== undefined) this.tableLimitBytes.producers = options.producerBytes
    const numbers = (count: number) => Array.from({ length: count }, (_, index) => index + 1)
    const members = numbers(options.controllers ?? 3).map((id) => ({
      id,
      address: `${this.prefix}c${id}:9000`,
      voter: true
    }))
    this.#membership = { index: 0, origin: 0, members }
    for (const _ of members) this.addController({ join: false })
    const brokers = numbers(options.brokers ?? 3).map((id) => this.#addBroker(id))
    const image = () => this.image
    this.observed = {
      world,
      brokers,
      controllers: this.#allControllers,
      get image() {
        return image()
      }
    }
  }

  /** The controllers that are not retired. They need not be members of the quorum. */
  get controllers(): readonly SimNode[] {
    return this.#controllers
  }
  /** The brokers that are not retired. */
  get brokers(): readonly SimNode[] {
    return this.#brokers
  }
  get nodes(): readonly SimNode[] {
    return [...this.controllers, ...this.brokers]
  }

  get hasSharedHosts(): boolean {
    return this.#options.hosts !== undefined
  }

  /** Returns the broker.host.id of a broker, if it has one. */
  hostOf(brokerId: number): string | undefined {
    const { hosts } = this.#options
    return hosts && `h${hosts[brokerId - 1]}`
  }

  /** Returns `node` and the other started nodes on its host. */
  nodesBeside(node: SimNode): readonly SimNode[] {
    const hostOf = ({ id, kind }: SimNode) => (kind === 'broker' ? (this.hostOf(id) ?? id) : `h${id}`)
    return [node, ...this.nodes.filter((one) => one !== node && one.startCount > 0 && hostOf(one) === hostOf(node))]
  }

  /** Creates a controller with the next id and the current voters as its `controllers`, without starting it. */
  addController({ join }: { readonly join: boolean }): SimNode {
    const id = this.#allControllers.length + 1
    const name = `${this.prefix}c${id}`
    const flags = { ...this.#flags(name, id), 'quorum.join': String(join), ...this.#options.controllerConfig }
    const config = loadConfig(CONTROLLER_KEYS, 'controller', { flags })
    const node = new SimNode(this.world, this.network, name, { kind: 'controller', config }, this.machineOf(`h${id}`))
    node.onExit = () => this.#recordCommits()
    this.#allControllers.push(node)
    this.#register(node)
    return node
  }

  /** Creates another machine with the id and data.dir of a broker. The checkers see it, but it is not one of `brokers`. */
  addClone({ config, name: original }: SimNode): SimNode {
    const name = `${original}.${this.#clones.size + 1}`
    const own = { ...(config as BrokerConfig), listen: `${name}:9000`, 'kafka.listen': `${name}:9092` }
    const clone = new SimNode(this.world, this.network, name, { kind: 'broker', config: own }, this.machineOf(name))
    this.#clones.add(clone)
    this.#register(clone)
    return clone
  }

  #addBroker(id: number): SimNode {
    const { brokerConfig, hasRacks } = this.#options
    const name = `${this.prefix}b${id}`
    const flags = {
      ...this.#flags(name, id),
      'kafka.listen': `${name}:9092`,
      ...(hasRacks === true ? { rack: `r${id}` } : {}),
      'broker.host.id': this.hostOf(id) ?? '',
      ...brokerConfig
    }
    const config = loadConfig(BROKER_KEYS, 'broker', { flags })
    const node = new SimNode(
      this.world,
      this.network,
      name,
      { kind: 'broker', config, tableLimitBytes: this.tableLimitBytes },
      this.machineOf(this.hostOf(id) ?? name)
    )
    this.#register(node)
    return node
  }

  machineOf(host: string): NodeMachine {
    const id = getOrCreate(this.#machineIds, host, () => this.#machineIds.size + 1)
    return { id, clusterClocks: () => Array.from(this.machines.values(), ({ clock }) => clock) }
  }

  #flags(name: string, id: number): Record<string, string> {
    return {
      'node.id': String(id),
      'cluster.id': `${this.prefix}sim`,
      listen: `${name}:9000`,
      'data.dir': `/${name}/data`,
      controllers: formatValue(this.voters)
    }
  }

  #register(node: SimNode): void {
    this.machines.set(node.name, node)
    const inService = [...this.machines.values()].filter((one) => !one.isRetired && !this.#clones.has(one))
    this.#controllers = inService.filter(({ kind }) => kind === 'controller')
    this.#brokers = inService.filter(({ kind }) => kind === 'broker')
  }

  /** Kills a node and takes it out of service. It keeps its disks, but is neither restarted nor given any fault. */
  retire(node: SimNode): void {
    this.world.note(node.name, 'RETIRED')
    if (node.isUp) node.retiredAtMs = this.world.nowMs
    node.kill()
    node.isRetired = true
    this.#register(node)
  }

  /** Starts a retired node again. */
  reinstate(node: SimNode): void {
    node.isRetired = false
    this.#register(node)
    node.start()
  }

  /** Replaces the disks of a controller. If the quorum can change, this also sets quorum.join, as the manual asks. */
  wipeController(node: SimNode): void {
    node.loseDisks()
    if (this.#options.hasChangingQuorum === true) node.reconfigure({ 'quorum.join': true })
  }

  /** Remembers what the running controllers know to be committed, because all of them may exit before it is read. */
  #recordCommits(): void {
    this.#recordMembership()
    this.#recordImage()
  }

  #recordMembership(): void {
    for (const { controller } of this.controllers) {
      const committed = controller?.driver.raft.committedMembership
      if (committed !== undefined && committed.index > this.#membership.index) this.#membership = committed
    }
  }

  #recordImage(): void {
    for (const { controller } of this.controllers) {
      const image = controller?.controller.image
      if (image !== undefined && image.offset > (this.#newest?.offset ?? 0)) this.#newest = image
    }
  }

  /** The latest membership of the quorum that any controller has known to be committed. */
  get membership(): Membership {
    this.#recordMembership()
    return this.#membership
  }

  get voters(): readonly NodeAddress[] {
    return votersIn(this.membership.members)
  }

  /** The names of the voters in the committed membership, and in each later one that a running controller uses. */
  get voterSets(): readonly (readonly string[])[] {
    const committed = this.membership
    const pending = this.controllers.flatMap(({ controller }) => controller?.driver.raft.membership ?? [])
    return [committed, ...pending.filter(({ index }) => index > committed.index)].map(({ members }) =>
      votersIn(members).map(({ id }) => `${this.prefix}c${id}`)
    )
  }

  node(name: string): SimNode {
    const found = this.machines.get(name)
    if (found === undefined) throw new Error(`unknown node ${name}`)
    return found
  }

  /** Returns the committed leader of a partition. Throws if it has none. */
  leaderOf(topic: string, partition = 0): SimNode {
    return this.node(`${this.prefix}b${topicByName(this.image!, topic)?.partitions[partition]?.leader}`)
  }

  start(): void {
    for (const node of this.nodes) node.start()
  }

  /** Connects an SDK client that runs on its own simulated host. */
  connect(options: { readonly name?: string; readonly timeoutMs?: number } = {}): Promise<Weir> {
    return connect({
      bootstrap: this.brokers.map(({ address }) => address),
      timeoutMs: options.timeoutMs ?? 10_000,
      ports: this.clientPorts(options.name ?? `${this.prefix}x${++this.#clients}`)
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
    this.#recordImage()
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

  get recoveryTimeoutMs(): number {
    return (this.#allControllers[0]!.config as ControllerConfig)['leader.recovery.timeout.ms']
  }

  /** How long an election may wait for absent replicas although all faults have been healed. */
  get electionDelayMs(): number {
    return this.observed.brokers.some(({ id, isRetired }) => isRetired && this.image?.brokers.has(id))
      ? this.recoveryTimeoutMs
      : 0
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
