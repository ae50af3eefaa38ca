// Runs a local cluster with one process per node. Used by `weir up`, drills, the demo and benchmarks.

import { randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

import { bareHost } from '../../lib/base/address.ts'
import { deferred, noop } from '../../lib/base/async.ts'
import { weirError } from '../../lib/base/error-code.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import { isError } from '../../lib/base/realms.ts'
import { LOCAL_GROUPS } from '../../lib/config/local-settings.ts'
import { NO_LAST_POINT } from '../../lib/metadata/backup.ts'
import { awaitExit, RestartBackoff } from '../../lib/os/child-policy.ts'
import { isRequestedExit, type ExitStatus } from '../../lib/os/child-signals.ts'
import { writeOutputFile } from '../../lib/os/output-file.ts'
import { EPHEMERAL_DIR_VARIABLE, removeEphemeral } from '../../lib/os/parent-pipe.ts'
import { PortReservations } from '../../lib/os/port-reservations.ts'
import { systemTimers } from '../../lib/os/system.ts'
import type { DiskLock } from '../../lib/ports.ts'
import { hostsOf, LOOPBACK, type HostOptions } from './local-hosts.ts'
import { lockData } from './local-lock.ts'
import { LocalNode } from './local-node.ts'
import { fixedPorts, freePorts, withRegistryPorts, type NodePorts, type PortPlan } from './local-ports.ts'
import { warnIfBucketOmitted } from './omitted-bucket.ts'
import type { BucketLocation } from '../parse-bucket.ts'
import { fileError, UsageError } from '../parse.ts'

export type { LocalNode } from './local-node.ts'

const BASE_PORT = 7100
const CLUSTER_FILE = 'cluster.json'
const SECURE_DIRECTORY = 'secure'
/** The settings that enable password authentication in a secure cluster. */
const PASSWORD_AUTH_SETTINGS = {
  'tls.client.auth': 'none',
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256,SCRAM-SHA-512,PLAIN'
}
/** The validity period of certificates, which are reissued on every start. */
const CERTIFICATE_DAYS = 365
/** A broker may spend 10 s of this on its last restore point. */
const STOP_TIMEOUT_MS = 25_000
/** The drain timeout is short because leadership has nowhere to move when all brokers stop at the same time. */
const DRAIN_TIMEOUT_MS = '1000'
/** Node-specific environment variables. The nodes must not inherit these from the parent process. */
const NODE_SPECIFIC_VARIABLES = [
  'WEIR_NODE_ID',
  'WEIR_CLUSTER_ID',
  'WEIR_LISTEN',
  'WEIR_ADVERTISED',
  'WEIR_HTTP',
  'WEIR_DATA_DIR',
  'WEIR_CONTROLLERS',
  'WEIR_KAFKA_LISTEN',
  'WEIR_KAFKA_ADVERTISED',
  'WEIR_SCHEMA_REGISTRY_LISTEN'
]

export interface LocalClusterOptions extends HostOptions {
  readonly controllers: number
  readonly brokers: number
  /** The data directory. Default: a temporary directory that is removed when the cluster is closed. */
  readonly data?: string
  /** The parent of the temporary data directory. Default: the system's temporary directory. */
  readonly temporaryRoot?: string
  /** The base port (default: 7100), or 'free' to use any free ports. */
  readonly port?: number | 'free'
  /** If true, nodes that exit unexpectedly are restarted. */
  readonly restart?: boolean
  /**
   * If true, all connections use TLS, and clients must authenticate with a certificate or a password. A cluster that
   * was created as secure in `data` stays secure.
   */
  readonly secure?: boolean
  /** If true, every broker serves the schema registry. Older releases do not start with it. */
  readonly schemaRegistry?: boolean
  /** Replaces a bucket that the environment names. An empty URL means no bucket. */
  readonly bucket?: BucketLocation | undefined
  /** Additional settings for every broker or controller, in configuration file form. */
  readonly brokerConfig?: Readonly<Record<string, string>>
  readonly controllerConfig?: Readonly<Record<string, string>>
  /** The gRPC address that each broker advertises, in broker order. Default: the listen address. */
  readonly advertised?: readonly string[]
  /** The package directory of an older release with which the nodes are started. Default: this release. */
  readonly release?: string
  /** A module that every node imports first. */
  readonly preload?: URL
  /** Aborts the startup, which makes `start` reject. */
  readonly signal?: AbortSignal
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent'
  /** Called with status messages for the user, for example when a node exits or is restarted. */
  readonly onNote?: (text: string) => void
}

export class LocalCluster {
  /** Time from the call of `start` until the last node was ready. */
  readonly readyMs: number
  /** The absolute path of the data directory. */
  readonly data: string
  readonly controllers: readonly LocalNode[]
  readonly brokers: readonly LocalNode[]
  /** The path of the admin client file (see `readClientFile`), or undefined if the cluster is not secure. */
  readonly clientFile: string | undefined
  readonly #nodes: NodeSupervisor
  #closing: Promise<void> | undefined

  private constructor(nodes: NodeSupervisor, readyMs: number) {
    this.#nodes = nodes
    this.readyMs = readyMs
    this.data = nodes.data
    this.controllers = nodes.controllers
    this.brokers = nodes.brokers
    this.clientFile = nodes.clientFile
  }

  /**
   * Starts the cluster and resolves when every broker is active. Rejects with UsageError if a port or the `data`
   * directory is in use, or if `data` belongs to a cluster with a different number of controllers. Rejects with
   * WeirError if a node fails or makes no progress for 30 s. No process is left running after a rejection.
   */
  static async start(options: LocalClusterOptions): Promise<LocalCluster> {
    const startedMs = performance.now()
    const nodes = await prepareCluster(options)
    try {
      await nodes.start()
      return new LocalCluster(nodes, performance.now() - startedMs)
    } catch (error) {
      nodes.killAll()
      await nodes.close()
      throw error
    }
  }

  /** The gRPC addresses of the brokers. */
  get bootstrap(): string[] {
    return this.brokers.map(({ grpc }) => grpc)
  }
  /** The Kafka listener addresses of the brokers. */
  get kafkaBootstrap(): string[] {
    return this.brokers.map(({ kafka }) => kafka)
  }

  /** The URLs of the brokers' schema registry. Empty without the `schemaRegistry` option. */
  get schemaRegistries(): string[] {
    const scheme = this.clientFile === undefined ? 'http' : 'https'
    return this.brokers.flatMap(({ registry }) => (registry === '' ? [] : [`${scheme}://${registry}`]))
  }

  /** Starts a controller with `quorum.join` and the next unused id. It is not added to `controllers`. */
  startController(seeds: readonly { readonly id: number; readonly grpc: string }[]): Promise<LocalNode> {
    return this.#nodes.startJoining(seeds.map(({ id, grpc }) => `${id}@${grpc}`).join(','))
  }

  /** Stops all nodes gracefully, brokers first, and removes the data directory if it is temporary. */
  close(): Promise<void> {
    this.#closing ??= this.#nodes.close()
    return this.#closing
  }

  /** Describes each node that crashed, or had to be killed, while `close` was stopping it. */
  get shutdownFailures(): readonly string[] {
    return this.#nodes.shutdownFailures
  }

  /** Kills all nodes at once. Call `close` afterwards to clean up. */
  killAll(): void {
    this.#nodes.killAll()
  }
}

class NodeSupervisor {
  readonly data: string
  readonly controllers: readonly LocalNode[]
  readonly brokers: readonly LocalNode[]
  /** The controllers that were started with `quorum.join`. */
  readonly #joined: LocalNode[] = []
  readonly #options: LocalClusterOptions
  readonly #temporary: boolean
  readonly #release: () => Promise<void>
  readonly #onExit = () => {
    this.killAll()
    if (this.#temporary) removeEphemeral(this.data)
  }
  /** For each node, a function that writes its configuration file. */
  readonly #configure = new Map<LocalNode, () => void>()
  readonly #clusterId: string
  /** The TLS settings of each node, keyed by node name, such as `broker-1`. Empty unless the cluster is secure. */
  #secured: ReadonlyMap<string, Readonly<Record<string, string>>> = new Map()
  clientFile: string | undefined
  readonly shutdownFailures: string[] = []
  readonly #restarts = new Map<LocalNode, RestartBackoff>()
  readonly #failed = deferred<never>()
  #state: 'starting' | 'running' | 'stopping' = 'starting'

  /** `release` is called when the cluster is closed. It releases the reserved ports and unlocks `options.data`. */
  constructor(options: LocalClusterOptions, ports: PortPlan, release: () => Promise<void>) {
    this.#options = options
    this.#release = release
    this.#temporary = options.data === undefined
    this.data =
      options.data === undefined ? mkdtempSync(join(options.temporaryRoot ?? tmpdir(), 'weir-')) : resolve(options.data)
    this.#clusterId = loadOrCreateClusterId(this.data, options)
    const controllers = ports.controllers.map(({ grpc }, index) => `${index + 1}@${LOOPBACK}:${grpc}`).join(',')
    this.controllers = ports.controllers.map((one, index) =>
      this.#createNode('controller', one, index + 1, controllers)
    )
    this.brokers = ports.brokers.map((one, index) => this.#createNode('broker', one, index + 1, controllers))
    process.once('exit', this.#onExit)
    // Prevent an unhandled rejection if a node fails after startup. During startup, `start` reports the error.
    this.#failed.promise.catch(noop)
  }

  /** Creates a node and writes its configuration file. `controllers` is the value of that setting. */
  #createNode(
    kind: LocalNode['kind'],
    ports: NodePorts & { kafka?: number; registry?: number },
    id: number,
    controllers: string
  ): LocalNode {
    const { grpc, http, kafka, registry } = ports
    const name = `${kind}-${id}`
    const { advertise, bind, local } = hostsOf(this.#options)
    // Only the nodes connect to a controller's gRPC listener, because the brokers forward the requests of clients.
    const isBroker = kind === 'broker'
    const node = new LocalNode({
      kind,
      id,
      env: this.#environment(),
      ca: () => this.#secured.get(name)?.['tls.ca.file'],
      grpc: `${isBroker ? advertise : LOOPBACK}:${grpc}`,
      http: `${advertise}:${http}`,
      localHttp: `${local}:${http}`,
      kafka: isBroker ? `${advertise}:${kafka}` : '',
      registry: registry === undefined ? '' : `${advertise}:${registry}`,
      dir: join(this.data, name),
      onUnexpectedExit: (dead, code) => {
        this.#onNodeExit(dead, code)
      }
    })
    const options = this.#options
    const joins = kind === 'controller' && id > options.controllers
    const listeners = {
      listen: `${isBroker ? bind : LOOPBACK}:${grpc}`,
      http: `${bind}:${http}`,
      ...(isBroker && { 'kafka.listen': `${bind}:${kafka}` }),
      ...(registry !== undefined && { 'schema.registry.listen': `${bind}:${registry}` }),
      ...(isBroker && advertise !== bind && { advertised: node.grpc, 'kafka.advertised': node.kafka })
    }
    const configure = () => {
      const secured = this.#secured.get(name)
      writeConfig(node, { clusterId: this.#clusterId, controllers, joins, listeners, options, secured })
    }
    node.release = this.#options.release
    this.#configure.set(node, configure)
    if (node.kind === 'broker' && node.id === 1) warnIfBucketOmitted(node.configFile, this.#options)
    configure()
    return node
  }

  #environment(): Readonly<Record<string, string | undefined>> {
    const env: Record<string, string | undefined> = { ...process.env }
    for (const name of NODE_SPECIFIC_VARIABLES) env[name] = undefined
    const { bucket, preload } = this.#options
    if (preload !== undefined) env['NODE_OPTIONS'] = `${env['NODE_OPTIONS'] ?? ''} --import=${preload.href}`
    if (bucket !== undefined) env['WEIR_REMOTE_STORAGE_URL'] = undefined
    if (bucket?.endpoint !== undefined) env['WEIR_REMOTE_STORAGE_ENDPOINT'] = undefined
    env[EPHEMERAL_DIR_VARIABLE] = this.#temporary ? this.data : undefined
    return env
  }

  /** Issues new certificates for all nodes and the admin client if the cluster is secure. */
  async secure(): Promise<void> {
    const dir = join(this.data, SECURE_DIRECTORY)
    if (this.#options.secure !== true && !existsSync(dir)) return
    const { secureClient, secureNodes } = await import('../secure/secure-files.ts')
    const { advertise, local } = hostsOf(this.#options)
    const hosts = [...new Set([LOOPBACK, 'localhost', local, advertise].map(bareHost))]
    this.#secured = await secureNodes(
      dir,
      this.#clusterId,
      this.#all.map(({ id, kind }) => ({ kind, id, hosts })),
      CERTIFICATE_DAYS
    )
    this.clientFile = await secureClient(
      dir,
      'admin',
      {
        bootstrap: this.brokers.map(({ grpc }) => grpc),
        kafkaBootstrap: this.brokers.map(({ kafka }) => kafka)
      },
      CERTIFICATE_DAYS
    )
    for (const configure of this.#configure.values()) configure()
  }

  get #all(): readonly LocalNode[] {
    return [...this.controllers, ...this.#joined, ...this.brokers]
  }

  async startJoining(seeds: string): Promise<LocalNode> {
    const [ports] = (await freePorts({ controllers: 1, brokers: 0 })).controllers
    if (this.#state === 'stopping') throw weirError('BROKER_NOT_AVAILABLE', 'the cluster is shutting down')
    const node = this.#createNode('controller', ports!, this.controllers.length + this.#joined.length + 1, seeds)
    this.#joined.push(node)
    await node.start()
    return node
  }

  async start(): Promise<void> {
    await Promise.all(this.#all.map((node) => node.start()))
    await Promise.race([this.#ready(), this.#failed.promise, rejectOnAbort(this.#options.signal)])
    this.#state = 'running'
  }

  /** Waits for the nodes one at a time, because polling all of them at once slows down their startup. */
  async #ready(): Promise<void> {
    for (const node of this.#all) await node.ready(this.#options.onNote)
  }

  #onNodeExit(node: LocalNode, code: number | NodeJS.Signals): void {
    // Exit code 0 means that the node received SIGTERM and shut down gracefully.
    const how = code === 0 ? 'was stopped' : `died (${describeExit(code)})`
    if (this.#state === 'starting') {
      this.#failed.reject(weirError('BROKER_NOT_AVAILABLE', `${node.name} ${how} before it was ready`, node.tail()))
    }
    if (this.#state !== 'running') return
    const shouldRestart = this.#options.restart === true
    this.#options.onNote?.(`${node.name} ${how}; ${shouldRestart ? 'restarting' : `see ${node.logFile}`}`)
    if (shouldRestart) this.#scheduleRestart(node)
  }

  #scheduleRestart(node: LocalNode): void {
    const waitMs = getOrCreate(this.#restarts, node, () => new RestartBackoff()).next(performance.now())
    setTimeout(() => {
      if (this.#state !== 'running' || node.alive) return
      this.#restart(node).then(
        () => {
          this.#options.onNote?.(`${node.name} restarted, process ${node.pid}`)
        },
        (error: unknown) => {
          this.#options.onNote?.(isError(error) ? error.message : String(error))
        }
      )
    }, waitMs).unref()
  }

  /**
   * Restarts a node. First writes its configuration file again if the file is missing, for example because the node's
   * directory was deleted.
   */
  async #restart(node: LocalNode): Promise<void> {
    if (!existsSync(node.configFile)) this.#configure.get(node)!()
    await node.start()
    await node.ready(this.#options.onNote)
  }

  killAll(): void {
    this.#state = 'stopping'
    for (const node of this.#all) {
      node.expectExit()
      node.kill('SIGKILL')
    }
  }

  async close(): Promise<void> {
    this.#state = 'stopping'
    const running = this.brokers.filter(({ alive }) => alive)
    const stop = (node: LocalNode) => this.#stop(node)
    // Brokers that stop together share one last restore point, for which they need the controllers.
    await Promise.all(running.map(stop))
    const warned = running.find((node) => node.hasLogged(NO_LAST_POINT))
    if (warned !== undefined)
      this.#options.onNote?.(`${NO_LAST_POINT}; ${this.#temporary ? warned.tail() : `see ${warned.logFile}`}`)
    await Promise.all([...this.controllers, ...this.#joined].map(stop))
    process.off('exit', this.#onExit)
    if (this.#temporary) removeEphemeral(this.data)
    await this.#release()
  }

  async #stop(node: LocalNode): Promise<void> {
    if (!node.alive) return
    node.expectExit()
    node.kill('SIGTERM')
    node.kill('SIGCONT')
    await awaitExit(systemTimers(), node.exited, STOP_TIMEOUT_MS, () => node.kill('SIGKILL'))
    const status = await node.exited
    if (!isRequestedExit(status)) this.shutdownFailures.push(`${node.name} (${describeExit(status)})`)
  }
}

function describeExit(status: ExitStatus): string {
  return typeof status === 'number' ? `exit code ${status}` : status
}

/**
 * Checks that the data directory and the ports are not in use. Then creates the nodes' directories and configuration
 * files.
 */
async function prepareCluster(options: LocalClusterOptions): Promise<NodeSupervisor> {
  let lock: DiskLock | undefined
  const reservations = new PortReservations()
  const release = async () => {
    await Promise.all([lock?.release(), reservations.release()])
  }
  try {
    if (options.data !== undefined) lock = await lockData(resolve(options.data))
    const port = options.port ?? BASE_PORT
    let ports = port === 'free' ? await freePorts(options, reservations) : await fixedPorts(port, options)
    if (options.schemaRegistry === true) {
      ports = await withRegistryPorts(ports, { base: port, bind: hostsOf(options).bind }, reservations, options.onNote)
    }
    const nodes = new NodeSupervisor(options, ports, release)
    await nodes.secure()
    return nodes
  } catch (error) {
    await release()
    throw fileError(`--data ${options.data ?? tmpdir()}`, error)
  }
}

/** Returns a promise that never resolves. It rejects when `signal` is aborted. */
function rejectOnAbort(signal: AbortSignal | undefined): Promise<never> {
  return new Promise((_, reject) => {
    const onAbort = () => {
      reject(weirError('REQUEST_TIMED_OUT', 'cluster startup was interrupted', 'start the cluster again'))
    }
    if (signal?.aborted === true) onAbort()
    else signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/**
 * Returns the id of the cluster in `data`, and generates and stores an id if the directory is new. Throws UsageError if
 * the existing cluster has a different number of controllers.
 */
function loadOrCreateClusterId(data: string, { controllers, brokers, onNote }: LocalClusterOptions): string {
  const path = join(data, CLUSTER_FILE)
  if (!existsSync(path)) {
    if (controllers % 2 === 0) {
      onNote?.(
        `warning: use an odd number of controllers; a quorum of ${controllers} tolerates no more failures than a quorum of ${controllers - 1}`
      )
    }
    const clusterId = `local-${randomBytes(6).toString('hex')}`
    writeOutputFile(path, `${JSON.stringify({ clusterId, controllers, brokers })}\n`, { ifExists: 'fail' })
    return clusterId
  }
  const found = readClusterFile(path)
  if (found.controllers !== controllers) {
    throw new UsageError(
      `${data} contains a cluster with ${found.controllers} controllers, not ${controllers}`,
      `the number of controllers cannot be changed; use --controllers ${found.controllers} or a different --data directory`
    )
  }
  return found.clusterId
}

function readClusterFile(path: string): { readonly clusterId: string; readonly controllers: number } {
  try {
    const found: unknown = JSON.parse(readFileSync(path, 'utf8'))
    if (
      typeof found === 'object' &&
      found !== null &&
      'clusterId' in found &&
      typeof found.clusterId === 'string' &&
      'controllers' in found &&
      typeof found.controllers === 'number'
    ) {
      return { clusterId: found.clusterId, controllers: found.controllers }
    }
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
  }
  throw weirError(
    'KAFKA_STORAGE_ERROR',
    `cannot read the cluster id from ${path}`,
    'restore the file, or use a different --data directory'
  )
}

function writeConfig(
  node: LocalNode,
  of: {
    readonly clusterId: string
    readonly controllers: string
    readonly joins: boolean
    readonly listeners: Readonly<Record<string, string>>
    readonly options: LocalClusterOptions
    readonly secured: Readonly<Record<string, string>> | undefined
  }
): void {
  const { options, clusterId, controllers, secured } = of
  const more = node.kind === 'broker' ? options.brokerConfig : options.controllerConfig
  const advertised = node.kind === 'broker' ? options.advertised?.[node.id - 1] : undefined
  const config = {
    'node.id': node.id,
    'cluster.id': clusterId,
    ...of.listeners,
    'data.dir': node.dir,
    controllers,
    ...(of.joins ? { 'quorum.join': true } : {}),
    'log.level': options.logLevel ?? 'info',
    ...(node.kind !== 'broker'
      ? {}
      : {
          'drain.timeout.ms': DRAIN_TIMEOUT_MS,
          ...LOCAL_GROUPS,
          ...(options.bucket?.url && {
            'remote.storage.url': options.bucket.url,
            'remote.storage.endpoint': options.bucket.endpoint
          }),
          // Release 0.2 does not start with a setting that it does not know.
          ...(options.release !== undefined && { 'group.grpc.connection.loss.grace.ms': undefined })
        }),
    ...(advertised === undefined ? {} : { advertised }),
    ...(secured === undefined ? {} : { ...secured, ...PASSWORD_AUTH_SETTINGS }),
    ...more
  }
  writeOutputFile(node.configFile, `${JSON.stringify(config, undefined, 2)}\n`, {
    createsDirectory: true,
    ifExists: 'overwrite'
  })
}
