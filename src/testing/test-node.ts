// One controller or broker of a test cluster. Its data survives restarts, and tests can inject faults into it.

import { mkdirSync } from 'node:fs'
import { join } from 'node:path'

import { startBroker, type RunningBroker } from '../../broker/server.ts'
import { startController, type RunningController } from '../../controller/server.ts'
import { weirError } from '../lib/base/error-code.ts'
import { isError } from '../lib/base/realms.ts'
import { loadConfig } from '../lib/config/config.ts'
import { LOCAL_GROUPS } from '../lib/config/local-settings.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, type BrokerConfig } from '../lib/config/keys.ts'
import { internalErrorReporter } from '../lib/observe/internal-errors.ts'
import { createLogger } from '../lib/observe/logger.ts'
import { createMetrics } from '../lib/observe/metrics.ts'
import { writeError } from '../lib/os/error-output.ts'
import { levelStore } from '../lib/os/level-kv.ts'
import { findLocalHost } from '../lib/os/local-host.ts'
import { nodeDisk } from '../lib/os/node-disk.ts'
import { openObjectStore } from '../lib/os/object-store/threaded-store.ts'
import { openSchemaParser } from '../lib/schema/parser/parser-process.ts'
import { systemRandom, systemTimers } from '../lib/os/system.ts'
import { systemTcp } from '../lib/os/tcp.ts'
import type { Disk, NodeClock, OpenKeyValueStore, Ports } from '../lib/ports.ts'
import { RegistryGateway } from '../web/registry/gateway/gateway.ts'
import { grpcNetwork } from '../lib/rpc/grpc-network.ts'
import { listenerLimits, type ListenerLimitConfig } from '../lib/rpc/listener-limits.ts'
import { nodeTls, type TlsConfig } from '../lib/rpc/node-tls.ts'
import { MemoryDisk } from './memory-disk.ts'
import { memoryStores } from './memory-kv.ts'
import { nodePorts, type NodeControl } from './node-ports.ts'
import { serveConsole, type ServedConsole } from './served-console.ts'
import type { ClusterOptions } from './cluster-options.ts'

/** The state of a node: `'killed'` after `kill` or a fatal error, and `'stopped'` after a graceful `stop`. */
export type NodeState = 'running' | 'killed' | 'stopped'

/** State shared by the nodes of one cluster. */
export interface SharedClusterState {
  readonly clusterId: string
  readonly options: ClusterOptions
  readonly nodes: TestNode[]
  /** Set to true whenever any node receives a client request. */
  used: boolean
  /** Set to true when `close` kills the nodes. */
  closed: boolean
  /** Functions of the test's realm, which under Jest has its own error classes, environment variables and `Date`. */
  readonly caller: {
    readonly clock: NodeClock
    adoptError(error: unknown): unknown
    readEnv(): Readonly<Record<string, string | undefined>>
  }
}

/** The storage of a node, which survives restarts. */
interface NodeStorage {
  readonly disk: Disk
  readonly openKeyValueStore: OpenKeyValueStore
  /** Simulates a power loss. Undefined if the node uses a real disk. */
  readonly losePower: (() => void) | undefined
}

/** One incarnation of a node, from its start until it is killed or stopped. */
interface NodeIncarnation {
  readonly control: NodeControl
  readonly server: RunningBroker | RunningController
}

/** A controller or broker of a test cluster, with methods to stop it, restart it and inject faults. */
export class TestNode {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  /** The node's data directory. For an in-memory cluster, the path is virtual. */
  readonly directory: string
  /** The `host:port` address of the gRPC listener. It does not change across restarts. */
  address = ''
  /** The `host:port` address of the Kafka listener, or an empty string for a controller. It is kept across restarts. */
  kafkaAddress = ''
  /** The `host:port` address of a broker's HTTP endpoint. Empty unless the cluster has the `console` option. */
  httpAddress = ''
  /** The URL of a broker's schema registry, or an empty string for a controller. It is kept across restarts. */
  schemaRegistry = ''
  /** The `host:port` address that is reserved for `schemaRegistry`. */
  registryAddress = ''
  readonly #shared: SharedClusterState
  readonly #storage: NodeStorage
  readonly #seeds: readonly TestNode[] | undefined
  #state: NodeState = 'stopped'
  #incarnation: NodeIncarnation | undefined
  #console: ServedConsole | undefined
  #registry: RegistryGateway | undefined
  #failure: string | undefined
  /** The most recent crash. It may still be in progress, because nobody waits for the one after a fatal error. */
  #crashed: Promise<void> | undefined

  /** `seeds` is set for a controller that joins a running cluster. */
  constructor(kind: TestNode['kind'], id: number, shared: SharedClusterState, seeds?: readonly TestNode[]) {
    this.#seeds = seeds
    this.kind = kind
    this.id = id
    this.#shared = shared
    const root = shared.options.directory
    this.directory = root === undefined ? `/memory/${kind}-${id}` : join(root, `${kind}-${id}`)
    this.#storage = root === undefined ? memoryStorage(`${this.directory}/meta`) : DISK_STORAGE
  }

  get state(): NodeState {
    return this.#state
  }

  /** The URL of the web console. Empty unless this is a running broker of a cluster with the `console` option. */
  get consoleUrl(): string {
    return this.#console?.url ?? ''
  }

  /** The node's disk. Treat it as read-only while the node is running. */
  get disk(): Disk {
    return this.#storage.disk
  }

  /** True for a broker in the `active` state and for a running controller. */
  get isActive(): boolean {
    const server = this.#incarnation?.server
    return server !== undefined && (!('state' in server) || server.state() === 'active')
  }

  /** A description of the node's state or fatal error, for use in error messages. */
  get detail(): string {
    const server = this.#incarnation?.server
    if (this.#failure !== undefined) return `died: ${this.#failure}`
    return server !== undefined && 'state' in server ? server.state() : this.#state
  }

  /** Starts the node unless it is running. Rejects with the server's error if it fails to start. */
  start(): Promise<void> {
    return this.#killIfClosedDuring(() => this.#start().catch(this.#rethrow))
  }

  /** The cluster's `close` cannot kill a node that is still starting, which would then keep the process alive. */
  async #killIfClosedDuring(start: () => Promise<void>): Promise<void> {
    const wasClosed = this.#shared.closed
    await start()
    if (this.#shared.closed && !wasClosed) await this.kill()
  }

  readonly #rethrow = (error: unknown): never => {
    throw this.#shared.caller.adoptError(error)
  }

  async #start(): Promise<void> {
    if (this.#state === 'running') return
    this.#failure = undefined
    const program = this.#loadProgram()
    if (this.#shared.options.directory !== undefined) mkdirSync(this.directory, { recursive: true })
    this.#state = 'running'
    const logger = createLogger({
      level: this.#shared.options.logLevel ?? 'silent',
      destination: { write: writeError }
    })
    const { clock } = this.#shared.caller
    const tls = nodeTls(program.config, { clock, logger })
    const metrics = createMetrics()
    const onInternalError = internalErrorReporter({ clock, logger, metrics }, this.#shared.caller.readEnv())
    const control = nodePorts(
      {
        clock,
        timers: systemTimers(),
        random: systemRandom(),
        disk: this.#storage.disk,
        openKeyValueStore: this.#storage.openKeyValueStore,
        metrics,
        onInternalError,
        openObjectStore,
        openSchemaParser,
        network: grpcNetwork({ ...listenerLimits(program.config, { clock, logger }), tls, onInternalError }),
        tcp: systemTcp(tls?.accept, tls?.listeners),
        logger,
        die: () => {
          /* nodePorts replaces this with the callback below */
        }
      },
      (reason, cause) => {
        this.#failure = `${reason}${isError(cause) ? `: ${cause.message}` : ''}`
        void this.kill()
      },
      () => {
        this.#shared.used = true
      }
    )
    try {
      const server = await program.start(control.ports)
      this.#incarnation = { control, server }
      if (this.kind === 'broker') {
        const ports = { clock, logger, metrics, onInternalError, timers: systemTimers() }
        await this.#serveHttp(server as RunningBroker, program.config as BrokerConfig, ports, tls?.accept)
      }
    } catch (error) {
      this.#incarnation = undefined
      this.#state = 'stopped'
      await Promise.all([this.#crash(control), this.#closeHttp()])
      throw error
    }
  }

  async #serveHttp(...[broker, config, ports, tls]: Parameters<typeof serveConsole>): Promise<void> {
    const { advertised, authenticator } = broker
    const registry = new RegistryGateway({ ...ports, config, advertised, authenticator })
    this.schemaRegistry = await registry.listen()
    this.#registry = registry
    if (this.httpAddress !== '') this.#console = await serveConsole(broker, config, ports, tls)
    // The node may have been killed in the meantime.
    if (this.#incarnation === undefined) await this.#closeHttp()
  }

  /** Loads the node's configuration and returns it with a function that starts the server. Throws ConfigError. */
  #loadProgram(): {
    readonly config: TlsConfig & ListenerLimitConfig
    start(ports: Ports): Promise<RunningBroker | RunningController>
  } {
    const { clusterId, nodes, options } = this.#shared
    const controllers = this.#seeds ?? nodes.filter((node) => node.kind === 'controller' && node.#seeds === undefined)
    const flags = {
      'node.id': String(this.id),
      'cluster.id': clusterId,
      listen: this.address,
      'data.dir': this.directory,
      controllers: controllers.map(({ id, address }) => `${id}@${address}`).join(','),
      ...(this.#seeds === undefined ? {} : { 'quorum.join': 'true' })
    }
    if (this.kind === 'broker') {
      const config = loadConfig(BROKER_KEYS, 'broker', {
        flagOrigin: 'startCluster',
        flags: {
          ...flags,
          'kafka.listen': this.kafkaAddress,
          'schema.registry.listen': this.registryAddress,
          http: this.httpAddress,
          rack: options.racks?.[this.id - 1] ?? '',
          'broker.host.id': options.hostIds?.[this.id - 1] ?? '',
          ...LOCAL_GROUPS,
          ...(options.bucket && { 'remote.storage.url': options.bucket, 'remote.upload.interval.ms': '1000' }),
          ...options.brokerConfig
        }
      })
      return { config, start: (ports) => startBroker(config, ports, { findLocalHost, httpAddress: this.httpAddress }) }
    }
    // A disk in memory never runs low, so deleted topics would pile up for the whole test run.
    const grace = this.#storage !== DISK_STORAGE && { 'delete.topic.grace.ms': '60000' }
    const config = loadConfig(CONTROLLER_KEYS, 'controller', {
      flagOrigin: 'startCluster',
      flags: { ...flags, ...grace, ...options.controllerConfig }
    })
    return { config, start: (ports) => startController(config, ports) }
  }

  /**
   * Simulates kill -9. The node stops without flushing, transferring leadership or responding to requests. Written data
   * survives, as it would in the page cache. Once this resolves, the node no longer changes its directory.
   */
  async kill(): Promise<void> {
    const incarnation = this.#incarnation
    this.#incarnation = undefined
    if (this.#state === 'running') this.#state = 'killed'
    if (incarnation !== undefined) this.#crashed = this.#crash(incarnation.control)
    await Promise.all([this.#crashed, this.#closeHttp()])
  }

  async #crash(control: NodeControl): Promise<void> {
    await control.crash()
    // A real disk works on other threads. An in-memory disk does not, and a test may have made it hang.
    if (this.#shared.options.directory !== undefined) await control.diskIdle()
  }

  async #closeHttp(): Promise<void> {
    const served = this.#console
    this.#console = undefined
    await Promise.all([served?.close(), this.#registry?.close()])
  }

  /**
   * Simulates a power loss: kills the node and discards its unsynced data. Rejects if the cluster has a `directory`.
   */
  async powerLoss(): Promise<void> {
    const { losePower } = this.#storage
    if (losePower === undefined) {
      const message = 'power loss can be simulated only in an in-memory cluster'
      return this.#rethrow(weirError('INVALID_REQUEST', message, 'start the cluster without `directory`'))
    }
    await this.kill()
    losePower()
  }

  /** Shuts the node down gracefully, as on SIGTERM. The node transfers leadership, flushes its data and closes. */
  async stop(): Promise<void> {
    const incarnation = this.#incarnation
    if (incarnation === undefined) return
    await Promise.all([incarnation.server.close(), this.#closeHttp()]).catch(this.#rethrow)
    this.#incarnation = undefined
    this.#state = 'stopped'
    await this.#crash(incarnation.control)
  }

  /** Restarts the node with the same ports and data. A running node is killed first. */
  restart(): Promise<void> {
    return this.#killIfClosedDuring(async () => {
      await this.kill()
      await this.start()
    })
  }

  /** Simulates a network partition: silently drops all traffic to and from the node until `heal` is called. */
  isolate(): void {
    this.#incarnation?.control.isolate()
  }
  /** Ends the network partition that `isolate` started. */
  heal(): void {
    this.#incarnation?.control.heal()
  }
}

function memoryStorage(storePath: string): NodeStorage {
  const disk = new MemoryDisk()
  const stores = memoryStores()
  return {
    disk,
    openKeyValueStore: stores.open,
    losePower: () => {
      disk.losePower()
      stores.losePower(storePath)
    }
  }
}

const DISK_STORAGE: NodeStorage = { disk: nodeDisk(), openKeyValueStore: levelStore, losePower: undefined }
