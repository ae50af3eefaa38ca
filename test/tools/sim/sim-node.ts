// One machine in a simulated cluster. It runs a broker or a controller, and can be killed, powered off and restarted.

import type { MetadataLoader } from '../../../broker/cluster/metadata-loader.ts'
import type { Feature } from '../../../broker/core.ts'
import type { GroupCoordinator } from '../../../broker/group/group-coordinator.ts'
import type { LogManager } from '../../../broker/log/log-manager.ts'
import type { ReplicaManager } from '../../../broker/replica/replica-manager.ts'
import { startBroker, type RunningBroker } from '../../../broker/server.ts'
import type { ActiveController } from '../../../controller/active-controller.ts'
import type { BrokerSessions } from '../../../controller/failover/broker-sessions.ts'
import type { RaftDriver } from '../../../controller/quorum/raft-driver.ts'
import { startController, type RunningController } from '../../../controller/server.ts'
import type { TableMemory } from '../../../src/lib/base/memory/table-budget.ts'
import type { BrokerConfig, ControllerConfig } from '../../../src/lib/config/keys.ts'
import type { Logger, Ports } from '../../../src/lib/ports.ts'
import { BufferedDisk } from './buffered-disk.ts'
import type { SimNetwork } from './sim-network.ts'
import { noMetrics, SimClock, timePorts, traceLogger } from './sim-ports.ts'
import { simRecompression } from './sim-recompression.ts'
import { simSchemaParser } from './sim-schema-parser.ts'
import { ObservedTime } from './checkers/cluster-time.ts'
import { SimDisk } from './sim-disk.ts'
import { tcpPort } from './sim-tcp.ts'
import { SimStores } from './sim-kv.ts'
import { ProcessLifetime } from './process-lifetime.ts'
import { type World } from './world.ts'
import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'

const ERASING = 'low disk space, erasing the files of a deleted topic'

/** The messages with which a broker reports a failed file operation that it survives. */
const STORAGE_ERRORS: ReadonlySet<string> = new Set([
  ERASING,
  'partition log is offline',
  'partition is offline after a disk error',
  'unexpected error during log compaction',
  'failed to truncate partition log',
  'failed to replay the journal into a log',
  'journal I/O failed, syncing each log separately until the journal is re-created'
])

const SUPERVISOR_DELAY_MS = 500

export interface BrokerInternals {
  readonly logs: LogManager
  readonly replicas: ReplicaManager
  readonly metadata: MetadataLoader
  readonly groups: GroupCoordinator
  readonly features: readonly Feature[]
  readonly memory: MemoryBudget
}
export interface ControllerInternals {
  readonly controller: ActiveController
  readonly driver: RaftDriver
  readonly sessions: BrokerSessions
}

export type NodeProgram =
  | { readonly kind: 'broker'; readonly config: BrokerConfig; readonly tableLimitBytes?: TableMemory['limitBytes'] }
  | { readonly kind: 'controller'; readonly config: ControllerConfig }

export interface NodeMachine {
  /** The same for the nodes on one host. */
  readonly id: number
  readonly clusterClocks: () => readonly SimClock[]
}

export class SimNode {
  /** The node name, such as `c1` or `b2`. It is also the host name. */
  readonly name: string
  readonly id: number
  readonly kind: 'broker' | 'controller'
  readonly address: string
  /** The address of the Kafka listener, or an empty string if the node has none. */
  readonly kafkaAddress: string
  readonly dir: string
  readonly disk: SimDisk
  /** The files on `disk`, together with the bytes that the running broker has not written to them yet. */
  readonly files: BufferedDisk
  readonly stores: SimStores
  readonly clock: SimClock
  readonly time: ObservedTime
  readonly #world: World
  readonly #network: SimNetwork
  #program: NodeProgram
  #startCount = 0
  #lifetime: ProcessLifetime | undefined
  #server: RunningBroker | RunningController | undefined
  broker: BrokerInternals | undefined
  controller: ControllerInternals | undefined
  /** The reason why this node's most recent process crashed or failed to start. */
  failure: string | undefined
  /** The messages of all warnings and errors that the node has logged, without their fields. */
  readonly loggedProblems = new Set<string>()
  /** The deleted topics whose files were damaged, or erased to free space. */
  readonly lostTopicIds = new Set<string>()
  /** The number of times that the node, as the active controller, has started to balance the cluster by itself. */
  automaticPlans = 0
  /**
   * True if the node's disks were ever wiped or damaged. Acknowledgments that it sent before that may still count toward
   * a quorum.
   */
  wasWiped = false
  /** True if the whole disk of this controller was ever rolled back. */
  wasRolledBack = false
  /** True if the node is out of service; see `SimCluster.retire`. */
  isRetired = false
  /** The virtual time at which the node was last taken out of service while it was running. */
  retiredAtMs = -Infinity
  /** Called when the process ends, while its state can still be read. */
  onExit: (() => void) | undefined
  /** Called when the process has failed. Returns true if the manual describes this failure as the intended behavior. */
  excusesFailure: ((reason: string) => boolean) | undefined
  /** Like `excusesFailure`, but a supervisor then restarts the process. */
  restartsAfter: ((reason: string) => boolean) | undefined
  /** A supervisor also restarts the process after a failure whose reason contains one of these texts. */
  readonly restartReasons = new Set<string>()
  /** The start count of the last process that shut down cleanly. */
  lastCleanStop = 0
  #lastServed = 0
  #healCountAtStart = 0
  #stopping = false

  constructor(world: World, network: SimNetwork, name: string, program: NodeProgram, machine: NodeMachine) {
    const { config } = program
    this.#world = world
    this.#network = network
    this.#program = program
    this.name = name
    this.kind = program.kind
    this.id = config['node.id']
    this.address = config.listen
    this.kafkaAddress = 'kafka.listen' in config ? config['kafka.listen'] : ''
    this.dir = config['data.dir']
    this.disk = new SimDisk(world, name)
    this.files = new BufferedDisk(this.disk, (path) => this.broker?.logs.writeBehind.peek(this.disk.escapedPath(path)))
    this.stores = new SimStores(world, name)
    this.clock = new SimClock(world, world.random.fork(`clock ${name}`), machine.id)
    this.disk.machineMs = () => this.clock.wallMs + this.clock.errorMs
    this.time = new ObservedTime(world, name, machine.clusterClocks)
    network.assignAddress(this.address, name)
    network.assignAddress(this.kafkaAddress, name)
  }

  get config(): NodeProgram['config'] {
    return this.#program.config
  }
  get lifetime(): ProcessLifetime | undefined {
    return this.#lifetime
  }
  /** True if a process is running, even if it is not serving yet. */
  get isUp(): boolean {
    return this.#lifetime !== undefined
  }
  get isStopping(): boolean {
    return this.#stopping
  }
  get startCount(): number {
    return this.#startCount
  }

  get isServing(): boolean {
    const server = this.#server
    return server !== undefined && (!('state' in server) || server.state() === 'active')
  }

  /** True if a later process than the one with this start count is known to have served, and could write to its disk. */
  hasServedSince(startCount: number): boolean {
    this.#noteServing()
    return this.#lastServed > startCount
  }

  #noteServing(): void {
    const couldWrite = !this.disk.isFaulty && this.disk.healCount === this.#healCountAtStart
    if (this.isServing && couldWrite) this.#lastServed = this.#startCount
  }

  get detail(): string {
    if (this.#lifetime === undefined) return this.failure ?? 'down'
    const server = this.#server
    return server === undefined ? 'starting' : 'state' in server ? server.state() : 'running'
  }

  /** Edits the node's configuration file, which takes effect at the next start. */
  reconfigure(
    changes:
      | Partial<Pick<ControllerConfig, 'controllers' | 'quorum.join'>>
      | Readonly<Record<`${'log' | 'offsets'}.${string}`, number | undefined>>
      | Partial<Pick<BrokerConfig, 'remote.storage.url'>>
  ): void {
    this.#program = { ...this.#program, config: { ...this.#program.config, ...changes } } as NodeProgram
  }

  /** Starts a process unless one is already running or the node is retired. The process exits if the server fails. */
  start(): void {
    if (this.#lifetime !== undefined || this.isRetired) return
    const lifetime = new ProcessLifetime(this.name)
    this.#lifetime = lifetime
    this.failure = undefined
    this.#stopping = false
    this.#startCount++
    this.#healCountAtStart = this.disk.healCount
    this.#network.powerOn(this.name)
    this.#world.note(this.name, 'START', `process ${this.#startCount}`)
    this.#world.after(0, lifetime, 'start', () => {
      this.#launch(lifetime).then(
        (server) => {
          if (lifetime.alive) this.#server = server
        },
        (error: unknown) => {
          if (lifetime.alive) this.#failed('start', `failed to start: ${describe(error)}`)
        }
      )
    })
  }

  /** Kills the process, like SIGKILL. */
  kill(): void {
    const lifetime = this.#end('KILL')
    if (lifetime === undefined) return
    this.disk.killed(lifetime)
    this.#network.kill(lifetime)
  }

  /** Cuts power to the machine. `start` powers it on again. */
  losePower(): void {
    const lifetime = this.#end('POWER LOSS')
    this.#network.powerOff(this.name, lifetime ?? new ProcessLifetime(this.name))
    this.disk.losePower()
    this.stores.losePower()
  }

  /** Pauses the process, like SIGSTOP, and resumes it after `ms`. */
  pause(ms: number): void {
    if (this.#lifetime === undefined) return
    this.#world.note(this.name, 'PAUSE', `${ms.toFixed(0)} ms`)
    this.#lifetime.pausedUntilMs = this.#world.nowMs + ms
  }

  /** The time at which the last pause of the running process ends, or 0 if there was none. */
  get pausedUntilMs(): number {
    return this.#lifetime?.pausedUntilMs ?? 0
  }

  /** Cuts the power of the machine and replaces its disks with empty ones. */
  loseDisks(): void {
    this.losePower()
    this.disk.wipe()
    this.stores.wipe()
    this.wasWiped = true
    this.#world.note(this.name, 'EMPTIED')
  }

  /** Shuts the process down gracefully, like SIGTERM. */
  stop(): void {
    const lifetime = this.#lifetime
    const server = this.#server
    if (lifetime === undefined || server === undefined || this.#stopping) return
    this.#stopping = true
    this.#noteServing()
    this.#world.note(this.name, 'STOP')
    this.#world.after(0, lifetime, 'stop', () => {
      server.close().then(
        () => {
          if (!lifetime.alive) return
          this.#world.note(this.name, 'STOPPED')
          this.lastCleanStop = this.#startCount
          this.#stopping = false
          this.kill()
        },
        (error: unknown) => {
          if (lifetime.alive) this.#failed('stop', `failed to stop: ${describe(error)}`)
        }
      )
    })
  }

  #end(what: string): ProcessLifetime | undefined {
    const lifetime = this.#lifetime
    this.#world.note(this.name, what, lifetime === undefined ? 'was down' : '')
    const { coverage } = this.#world
    if (lifetime !== undefined && this.#server === undefined) coverage.reached('a process is killed during startup')
    if (lifetime !== undefined && this.#stopping) coverage.reached('a process is killed during shutdown')
    if (lifetime !== undefined) this.onExit?.()
    this.#noteServing()
    this.#lifetime = undefined
    this.#server = undefined
    this.broker = undefined
    this.controller = undefined
    if (lifetime !== undefined) lifetime.alive = false
    return lifetime
  }

  #failed(checker: string, why: string): void {
    const excused = this.disk.isFaulty || this.stores.isFaulty
    this.kill()
    this.failure = why
    this.#world.note(this.name, 'DIED', why.split('\n', 1)[0])
    if (this.restartsAfter?.(why) === true || [...this.restartReasons].some((text) => why.includes(text))) {
      return void this.#world.after(SUPERVISOR_DELAY_MS, undefined, 'restart', () => this.start())
    }
    if (!excused && this.excusesFailure?.(why) !== true) this.#world.fail(checker, `${this.name} ${why}`)
  }

  #logger(lifetime: ProcessLifetime): Logger {
    return traceLogger(this.#world, lifetime, (level, text, fields) => {
      if (level !== 'info') this.loggedProblems.add(text)
      if (STORAGE_ERRORS.has(text) && !this.disk.wasFaulty) {
        this.#world.fail('disk', `S12: ${this.name} reports a storage error although its disk has no fault: ${text}`)
      }
      if (fields['code'] === 'EBUSY' || String(fields['reason']).includes('EBUSY')) {
        this.#world.fail('disk', `S12: ${this.name} failed to rename or remove a file that it has open: ${text}`)
      }
      if (text === ERASING) this.lostTopicIds.add(String(fields['topicId']))
      if (text === 'balancing automatically') this.automaticPlans++
      if (this.wasWiped && text === 'controller became a voter') {
        this.#world.coverage.reached('a wiped controller becomes a voter again')
      }
    })
  }

  /** Runs an offline command, such as a recovery, in a process of its own on this machine. The node must be down. */
  async runCommand(command: (ports: Ports) => Promise<unknown>): Promise<void> {
    const lifetime = new ProcessLifetime(this.name)
    await command(this.#ports(lifetime))
    lifetime.alive = false
    this.disk.killed(lifetime)
  }

  #ports(lifetime: ProcessLifetime): Ports {
    const world = this.#world
    return {
      ...timePorts(world, lifetime, this.clock),
      // This name seeds the random number generator. Changing it would change the outcome of every simulation.
      random: world.random.fork(`${this.name} life ${this.#startCount}`),
      disk: this.disk.port(lifetime),
      openKeyValueStore: this.stores.port(lifetime),
      openObjectStore: ({ url }) => this.#network.objectStore.port(lifetime, url),
      openSchemaParser: () => simSchemaParser(timePorts(world, lifetime, this.clock).timers),
      network: this.#network.port(this.name, lifetime),
      tcp: tcpPort(this.#network, this.name, lifetime),
      logger: this.#logger(lifetime),
      metrics: noMetrics,
      onInternalError: (error) => {
        if (lifetime.alive) this.#failed('died', `internal error: ${describe(error)}`)
      },
      die: (reason, cause) => {
        if (lifetime.alive) this.#failed('died', `${reason}${cause === undefined ? '' : `: ${describe(cause)}`}`)
      }
    }
  }

  #launch(lifetime: ProcessLifetime): Promise<RunningBroker | RunningController> {
    const world = this.#world
    const program = this.#program
    const ports = this.#ports(lifetime)
    if (program.kind === 'broker') {
      return startBroker(program.config, ports, {
        tableLimitBytes: program.tableLimitBytes,
        recompress: simRecompression(world, lifetime),
        observe: (internals) => {
          if (!lifetime.alive) return
          this.broker = internals
          this.time.watch(internals.clock)
        }
      })
    }
    return startController(program.config, ports, {
      observe: (internals) => {
        if (!lifetime.alive) return
        this.controller = internals
        this.time.watch(internals.clock)
      }
    })
  }
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
