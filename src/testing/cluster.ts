// `startCluster` runs a real cluster inside the caller's process, for tests. It uses the production servers and real
// gRPC on free ports of 127.0.0.1. Metadata and records are stored in memory or in a directory.

import { noop, sleep } from '../lib/base/async.ts'
import { WeirError, weirError } from '../lib/base/error-code.ts'
import { getOrCreate } from '../lib/base/maps.ts'
import { applyRule, INTEGER, required, STRING } from '../client/arguments/argument-rules.ts'
import { connect, type NewTopic, type Weir } from '../client/index.ts'
import { PortReservations } from '../lib/os/port-reservations.ts'
import { readEnv } from '../lib/os/process.ts'
import { systemClock, systemRandom, systemTimers } from '../lib/os/system.ts'
import { adoptError } from './adopt-error.ts'
import { checkClusterOptions, NODES_DEFAULT, type ClusterOptions } from './cluster-options.ts'
import { warnWhenCloseWaits, warnWhenIdle } from './idle-warning.ts'
import { saveCompiledCode, storedClusterId, TestNode as ServerNode } from './servers.ts'
import type { SharedClusterState, TestNode } from './test-node.ts'
// Load the whole SDK now, so that no test waits for an import or depends on which test ran first.
import '../client/preload.ts'

export type { ClusterOptions } from './cluster-options.ts'
export type { NodeState, TestNode } from './test-node.ts'

const READY_TIMEOUT_MS = 60_000
/** How long `leaderOf` waits for a topic or partition that does not exist yet. */
const UNKNOWN_TOPIC_MS = 15_000
const POLL_MS = 5
/**
 * A wait first uses the short timeout, to move on quickly from a node that the test has paused or isolated. On an
 * overloaded machine, no call may finish that soon, so the long timeout applies after `SHORT_CALLS_MS`.
 */
const CALL_TIMEOUT_MS = { short: 1_000, long: 10_000 }
const SHORT_CALLS_MS = 5_000

/** An in-process test cluster, as returned by `startCluster`. */
export interface Cluster extends AsyncDisposable {
  /** The brokers' gRPC addresses, for `connect({ bootstrap })` or any gRPC client. */
  readonly bootstrap: readonly string[]
  /** The brokers' Kafka listener addresses, for Kafka clients. */
  readonly kafkaBootstrap: readonly string[]
  /** The URL of the first broker's schema registry, for Confluent's clients. Every broker has its own URL. */
  readonly schemaRegistry: string
  readonly controllers: readonly TestNode[]
  readonly brokers: readonly TestNode[]
  /** Connects a client to this cluster. The client is closed when the cluster is closed. */
  connect(): Promise<Weir>
  /** Returns the broker with this id. Ids start at 1. */
  broker(id: number): TestNode
  /** Returns the controller with this id. Ids start at 1. */
  controller(id: number): TestNode
  /** Starts a controller with the next unused id, and resolves with it once it is a voter. */
  addController(): Promise<TestNode>
  /** Removes a controller from the quorum and from `controllers`, and stops it. */
  removeController(id: number): Promise<void>
  /**
   * Resolves with the broker id of a partition's current leader, waiting for an election if necessary. Rejects with
   * UNKNOWN_TOPIC_OR_PARTITION if the partition still does not exist after 15 s.
   */
  leaderOf(topic: string, partition: number): Promise<number>
  /** Resolves when every running broker is active or drained, and an active controller responds. */
  ready(): Promise<void>
  /**
   * Closes the clients of `connect`, which first finish their jobs and sends. Then stops all nodes immediately and
   * releases all handles, ports and timers. Files in `directory` are kept.
   */
  close(): Promise<void>
}

/**
 * Starts a test cluster. Resolves when every broker is active and every partition of `topics` has a leader. Rejects
 * with a `WeirError` after 60 s, or with the error that prevented a node from starting. If startup fails, all nodes are
 * stopped.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkClusterOptions(options)
  const stored = options.directory === undefined ? undefined : storedClusterId(options.directory)
  const shared: SharedClusterState = {
    clusterId: stored ?? `test-${systemRandom().id().slice(0, 12)}`,
    options,
    nodes: [],
    used: true,
    closed: false,
    caller: { clock: systemClock(), adoptError, readEnv }
  }
  for (let id = 1; id <= (options.controllers ?? NODES_DEFAULT); id++)
    shared.nodes.push(new ServerNode('controller', id, shared))
  for (let id = 1; id <= (options.brokers ?? NODES_DEFAULT); id++)
    shared.nodes.push(new ServerNode('broker', id, shared))
  let isStarting = true
  const cancelIdleWarning = warnWhenIdle(() => {
    const { used } = shared
    shared.used = false
    return used || isStarting
  })
  const cluster = new RunningCluster(shared, cancelIdleWarning)
  try {
    await cluster.reservePorts()
    // A broker that finds no controller listening would back off.
    await startAll(cluster.controllers)
    await startAll(cluster.brokers)
    await cluster.ready()
    await cluster.createTopics(options.topics ?? [])
    isStarting = false
    return cluster
  } catch (error) {
    await cluster.close()
    throw error
  }
}

async function startAll(nodes: readonly TestNode[]): Promise<void> {
  const starts = nodes.map((node) => node.start())
  // After a failure, the other nodes must finish starting before `close` can stop them.
  await Promise.allSettled(starts)
  await Promise.all(starts)
}

class RunningCluster implements Cluster {
  controllers: readonly TestNode[]
  readonly brokers: readonly TestNode[]
  readonly #shared: SharedClusterState
  readonly #clients = new Set<Weir>()
  readonly #ports = new PortReservations()
  readonly #onClose: () => void
  /** The clients that poll the cluster's state, by their timeout. */
  readonly #internalClients = new Map<number, Promise<Weir>>()
  #closing: Promise<void> | undefined

  constructor(shared: SharedClusterState, onClose: () => void) {
    const { nodes } = shared
    this.#shared = shared
    this.#onClose = onClose
    this.controllers = nodes.filter(({ kind }) => kind === 'controller')
    this.brokers = nodes.filter(({ kind }) => kind === 'broker')
  }

  get bootstrap(): readonly string[] {
    return (this.brokers.length > 0 ? this.brokers : this.controllers).map(({ address }) => address)
  }

  get kafkaBootstrap(): readonly string[] {
    return this.brokers.map(({ kafkaAddress }) => kafkaAddress)
  }

  get schemaRegistry(): string {
    return this.brokers[0]?.schemaRegistry ?? ''
  }

  broker(id: number): TestNode {
    return findNode(this.brokers, id)
  }
  controller(id: number): TestNode {
    return findNode(this.controllers, id)
  }

  async connect(): Promise<Weir> {
    this.#checkOpen()
    const weir = await connect({ bootstrap: this.bootstrap })
    this.#clients.add(weir)
    return weir
  }

  /** Throws if the cluster is closed, unless the test has started a node again. */
  #checkOpen(): void {
    const { closed, nodes } = this.#shared
    if (!closed || nodes.some(({ state }) => state === 'running')) return
    throw weirError('INVALID_REQUEST', 'the test cluster is closed', 'await every call before cluster.close()')
  }

  async addController(): Promise<TestNode> {
    const { nodes } = this.#shared
    const address = await this.#reserveAddress()
    const id = nodes.filter(({ kind }) => kind === 'controller').length + 1
    const node = new ServerNode('controller', id, this.#shared, this.controllers)
    node.address = address
    nodes.push(node)
    await node.start()
    await this.#withAdmin((admin) => admin.addController({ id, address })).catch(async (error: unknown) => {
      await node.kill()
      throw error
    })
    this.controllers = [...this.controllers, node]
    await this.#resetClients()
    return node
  }

  async removeController(id: number): Promise<void> {
    const node = this.controller(id)
    await this.#withAdmin((admin) => admin.removeController(id))
    this.controllers = this.controllers.filter((other) => other !== node)
    await node.stop()
  }

  async #withAdmin(call: (admin: Weir['admin']) => Promise<unknown>): Promise<void> {
    const weir = await connect({ bootstrap: [...this.controllers, ...this.brokers].map(({ address }) => address) })
    try {
      await call(weir.admin)
    } finally {
      await weir.close()
    }
  }

  async leaderOf(topic: string, partition: number): Promise<number> {
    applyRule(required(STRING), topic, 'leaderOf', 'topic')
    applyRule(required(INTEGER), partition, 'leaderOf', 'partition')
    let leader = -1
    await this.#waitUntil(`${topic}-${partition} to have a leader`, async (timeoutMs) => {
      const weir = await this.#client(timeoutMs)
      const { partitions } = await weir.admin.describeTopic(topic)
      if (partitions[partition] === undefined) {
        throw weirError(
          'UNKNOWN_TOPIC_OR_PARTITION',
          `partition ${partition} does not exist: topic ${topic} has partitions 0 to ${partitions.length - 1}`
        )
      }
      leader = partitions[partition].leader
      return leader !== -1
    })
    return leader
  }

  ready(): Promise<void> {
    return this.#waitUntil('every running broker to become active', async (timeoutMs) => {
      const running = this.brokers.filter(({ state }) => state === 'running')
      if (running.some((node) => !node.isActive)) return false
      const weir = await this.#client(timeoutMs)
      const { brokers } = await weir.admin.describeCluster()
      return running.every(({ id }) =>
        brokers.some((broker) => broker.id === id && ['active', 'draining'].includes(broker.state))
      )
    })
  }

  /**
   * Reserves all ports before any node starts, because each controller must know the ports of the other controllers. A
   * node keeps its ports across restarts.
   */
  async reservePorts(): Promise<void> {
    for (const node of [...this.controllers, ...this.brokers]) node.address = await this.#reserveAddress()
    for (const node of this.brokers) node.kafkaAddress = await this.#reserveAddress()
    for (const node of this.brokers) node.registryAddress = await this.#reserveAddress()
    if (this.#shared.options.console !== true) return
    for (const node of this.brokers) node.httpAddress = await this.#reserveAddress()
  }

  async #reserveAddress(): Promise<string> {
    return `127.0.0.1:${await this.#ports.reserve()}`
  }

  async createTopics(topics: readonly NewTopic[]): Promise<void> {
    if (topics.length === 0) return
    const weir = await this.connect()
    await Promise.all(
      topics.map(async (topic) => {
        await weir.admin.createTopic({ ...topic, ifNotExists: true })
        await weir.admin.waitForTopic(topic.name, READY_TIMEOUT_MS)
      })
    )
    await weir.close()
  }

  /**
   * Polls until `condition` returns true. Tolerates WeirErrors, because requests may fail while the cluster changes.
   */
  async #waitUntil(description: string, condition: (timeoutMs: number) => Promise<boolean>): Promise<void> {
    const clock = systemClock()
    const timers = systemTimers()
    const startedMs = clock.monotonicMs()
    for (;;) {
      this.#checkOpen()
      const isEarly = clock.monotonicMs() < startedMs + SHORT_CALLS_MS
      let failure = ''
      try {
        if (await condition(isEarly ? CALL_TIMEOUT_MS.short : CALL_TIMEOUT_MS.long)) return
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        failure = `; the last request failed: ${error.message}`
        // If the test has emptied every controller's disk, the controllers have formed a new cluster.
        if (error.name === 'INCONSISTENT_CLUSTER_ID') await this.#resetClients()
        const isUnknown = error.name === 'UNKNOWN_TOPIC_OR_PARTITION'
        if (isUnknown && clock.monotonicMs() > startedMs + UNKNOWN_TOPIC_MS) throw error
      }
      if (clock.monotonicMs() > startedMs + READY_TIMEOUT_MS) {
        const states = [...this.controllers, ...this.brokers].map((node) => `${node.kind} ${node.id} ${node.detail}`)
        throw weirError(
          'REQUEST_TIMED_OUT',
          `timed out after ${READY_TIMEOUT_MS} ms waiting for ${description}: ` + states.join(', ') + failure,
          "start the cluster with logLevel: 'info' to see why"
        )
      }
      await sleep(timers, POLL_MS)
    }
  }

  /** Returns an internal client. If connecting fails, the next call tries again. */
  #client(timeoutMs: number): Promise<Weir> {
    const bootstrap = [...this.controllers, ...this.brokers].map(({ address }) => address)
    return getOrCreate(this.#internalClients, timeoutMs, () =>
      connect({ bootstrap, timeoutMs }).catch((error: unknown) => {
        this.#internalClients.delete(timeoutMs)
        throw error
      })
    )
  }

  /** Closes the internal clients, so that the next ones are bootstrapped with the current nodes. */
  async #resetClients(): Promise<void> {
    const clients = [...this.#internalClients.values()]
    this.#internalClients.clear()
    await Promise.all(clients.map(async (client) => (await client.catch(noop))?.close()))
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#onClose()
    const cancelWarning = warnWhenCloseWaits()
    await Promise.all([this.#resetClients(), ...[...this.#clients].map((weir) => weir.close())])
    cancelWarning()
    this.#shared.closed = true
    await Promise.all(
      [...this.brokers, ...this.#shared.nodes.filter(({ kind }) => kind === 'controller')].map((node) => node.kill())
    )
    await Promise.all([this.#ports.release(), saveCompiledCode()])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function validIds(nodes: readonly TestNode[]): string {
  const ids = nodes.map(({ id }) => id)
  return ids.every((id, index) => id === index + 1) ? `1 to ${ids.length}` : ids.join(', ')
}

function findNode(nodes: readonly TestNode[], id: number): TestNode {
  const node = nodes.find((candidate) => candidate.id === id)
  if (node !== undefined) return node
  throw weirError('INVALID_REQUEST', `node ${id} does not exist`, `valid ids are ${validIds(nodes)}`)
}
