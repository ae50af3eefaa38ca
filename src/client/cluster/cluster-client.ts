// The client's view of one cluster: refreshes its metadata, finds leaders, and holds the connections for unary calls.
//
// - Every broker or controller can serve as bootstrap; a controller names the brokers.
// - One refresh runs at a time. It asks a second node after 50 ms, and still accepts a late answer of the first.
// - A new topic is looked up apart from the known ones, which may have thousands of partitions.
// - A leader named in an error response is used at once.

import { weirError, type LeaderHint, type WeirError } from '../../base/error-code.ts'
import { backoffMs, noop } from '../../base/async.ts'
import { NetworkError, type Method, type Peer } from '../../ports.ts'
import type { GetMetadataResponse } from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { ClusterView, type PartitionView, type TopicView } from './cluster-view.ts'
import { asWeirError, worthRetrying } from '../errors.ts'
import { Lifetime } from '../lifetime.ts'
import { metadataRound } from './metadata-round.ts'
import type { ClientPorts } from '../types.ts'

const HEDGE_MS = 50
/** How long one node may take to answer a metadata request. */
const ASK_TIMEOUT_MS = 2_000
/** Limit of one attempt of a unary call, so that a silent node does not use up the whole deadline. */
const ATTEMPT_TIMEOUT_MS = 5_000
const RETRY_FIRST_MS = 10
const RETRY_MAX_MS = 500
/** When a broker does not know a topic for this long, the active controller is asked whether it exists. */
const UNKNOWN_TOPIC_GRACE_MS = 3_000
/** How long a known topic waits for newer metadata before it is used as it is. */
const UPDATE_WAIT_MS = 500
/** Most topics that one connection follows. */
const TOPICS_MAX = 100_000

export class ClusterClient {
  readonly ports: ClientPorts
  readonly lifetime: Lifetime
  readonly timeoutMs: number
  readonly #bootstrap: readonly string[]
  readonly #peers = new Map<string, Peer>()
  readonly #view = new ClusterView()
  readonly #topics = new Set<string>()
  readonly #watchers = new Set<(topic: string) => void>()
  readonly #controllers = new Set<string>()
  /** Address -> when the node last failed to answer, monotonic ms. Such nodes are asked last. */
  readonly #failedMs = new Map<string, number>()
  #round: Promise<void> | undefined
  #lookup: Promise<void> | undefined
  #refreshedMs: number

  constructor(ports: ClientPorts, bootstrap: readonly string[], timeoutMs: number) {
    this.ports = ports
    this.lifetime = new Lifetime(ports.clock, ports.timers)
    this.timeoutMs = timeoutMs
    this.#bootstrap = bootstrap
    this.#refreshedMs = this.nowMs
  }

  get nowMs(): number {
    return this.ports.clock.monotonicMs()
  }
  get brokerCount(): number {
    return Math.max(this.#view.brokerCount, 1)
  }

  /** Time since the last refresh ended, with or without success, ms. */
  get metadataAgeMs(): number {
    return this.nowMs - this.#refreshedMs
  }

  /** Address of the broker to ask when any will do; undefined while none is known. */
  get healthiestBroker(): string | undefined {
    return this.#byHealth(this.#view.brokerAddresses())[0]
  }

  /** Addresses of the known brokers and of `bootstrap`, those that failed last at the end. */
  get knownAddresses(): readonly string[] {
    return this.#byHealth([...this.#view.brokerAddresses(), ...this.#bootstrap])
  }

  topic(name: string): TopicView | undefined {
    return this.#view.topic(name)
  }
  partition(topic: string, index: number): PartitionView | undefined {
    return this.#view.topic(topic)?.partitions[index]
  }

  /** Calls `onChange` with the name of each topic whose partitions or leaders changed, until the result is called. */
  watch(onChange: (topic: string) => void): () => void {
    this.#watchers.add(onChange)
    return () => {
      this.#watchers.delete(onChange)
    }
  }

  /** Applies the leader named in an error response. */
  hint(topic: string, partition: number, leader: LeaderHint): void {
    if (this.#view.hint(topic, partition, leader)) this.#notify([topic])
  }

  /** Notes that a node did not answer in time or broke its connection: others are asked first until it answers. */
  suspect(address: string): void {
    this.#failedMs.set(address, this.nowMs)
  }

  /** Joins the running refresh or starts one. Rejects when no node answered. */
  refresh(): Promise<void> {
    this.#round ??= this.#refresh(() => [...this.#topics]).finally(() => {
      this.#round = undefined
      this.#refreshedMs = this.nowMs
    })
    return this.#round
  }

  /** Starts a refresh unless one is running, and ignores its failure. */
  refreshInBackground(): void {
    if (this.#round === undefined) this.refresh().catch(noop)
  }

  /** As `refresh`, for the brokers and the topics that are not known yet. */
  #lookUp(): Promise<void> {
    const unknown = () => [...this.#topics].filter((name) => this.#view.topic(name) === undefined)
    this.#lookup ??= this.#refresh(unknown).finally(() => {
      this.#lookup = undefined
    })
    return this.#lookup
  }

  /** Resolves when a node has answered. */
  async start(deadlineMs: number): Promise<void> {
    let failure: unknown
    for (let attempt = 0; ; attempt++) {
      try {
        await this.#lookUpBefore(deadlineMs, 'connecting', failure)
        return
      } catch (error) {
        if (this.lifetime.over !== undefined || !worthRetrying(error)) throw asWeirError(error)
        failure = error
      }
      await this.pause(attempt, deadlineMs, failure)
    }
  }

  /**
   * The topic with its partitions, which every refresh includes from now on. Waits for a topic that was just created.
   */
  async follow(name: string, deadlineMs: number): Promise<TopicView> {
    if (!this.#topics.has(name) && this.#topics.size >= TOPICS_MAX) {
      throw weirError('POLICY_VIOLATION', `one connection follows at most ${TOPICS_MAX} topics`, 'open another one')
    }
    this.#topics.add(name)
    let startMs = this.nowMs
    for (let attempt = 0; ; attempt++) {
      const known = this.#view.topic(name)
      if (known !== undefined) return known
      let failure = weirError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `there is no topic ${JSON.stringify(name)}`,
        '`weir topic list` shows all; `weir topic create` makes one'
      )
      try {
        await this.#lookUpBefore(deadlineMs, 'metadata', failure)
        if (this.#view.topic(name) !== undefined) continue
        const refused = this.#view.refusal(name)
        if (refused !== undefined) throw refused
        if (this.nowMs - startMs >= UNKNOWN_TOPIC_GRACE_MS) {
          if ((await this.#confirmedPartitions(name, deadlineMs)) === 0) throw failure
          // The one that was asked has old metadata, as while it makes the logs of a large topic.
          const asked = this.healthiestBroker
          if (asked !== undefined) this.suspect(asked)
          startMs = this.nowMs
        }
      } catch (error) {
        if (error === failure || !worthRetrying(error)) throw error
        if (error instanceof Error) failure = error as WeirError
      }
      await this.pause(attempt, deadlineMs, failure)
    }
  }

  /**
   * As `follow`, but refreshes a known topic first, since partitions may have been added. Also waits until the brokers
   * know `partition`, if the active controller does.
   */
  async followLatest(name: string, deadlineMs: number, partition = -1): Promise<TopicView> {
    if (this.#view.topic(name) !== undefined) await this.#refreshBriefly(deadlineMs)
    let topic = await this.follow(name, deadlineMs)
    if (partition < topic.partitions.length) return topic
    const count = Math.min(await this.#confirmedPartitions(name, deadlineMs), partition + 1)
    for (let attempt = 0; topic.partitions.length < count; attempt++) {
      await this.pause(
        attempt,
        deadlineMs,
        weirError('UNKNOWN_TOPIC_OR_PARTITION', `the brokers do not know ${name}-${count - 1} yet`)
      )
      await this.#refreshBriefly(deadlineMs)
      topic = await this.follow(name, deadlineMs)
    }
    return topic
  }

  /** Never rejects: the known metadata remains usable while no node responds. */
  #refreshBriefly(deadlineMs: number): Promise<void> {
    const atMs = Math.min(deadlineMs, this.nowMs + UPDATE_WAIT_MS)
    return this.lifetime
      .within(this.refresh(), { atMs, error: () => this.#timeoutError('metadata', undefined) })
      .catch(noop)
  }

  /** The number of partitions that the active controller knows; 0 also when no controller answers. */
  #confirmedPartitions(name: string, deadlineMs: number): Promise<number> {
    const untilMs = Math.min(deadlineMs, this.nowMs + ASK_TIMEOUT_MS)
    return this.callAny(methods.admin.describeTopics, { names: [name] }, untilMs).then(
      ({ topics }) => topics[0]?.topic?.partitions.length ?? 0,
      () => 0
    )
  }

  /** Calls a broker, and another one after a retriable failure. */
  callBroker<Req, Res>(method: Method<Req, Res>, request: Req, deadlineMs: number): Promise<Res> {
    return this.#call(method, request, deadlineMs, () => this.#view.brokerAddresses())
  }

  /** As `callBroker`, but controllers may answer as well. */
  callAny<Req, Res>(method: Method<Req, Res>, request: Req, deadlineMs: number): Promise<Res> {
    return this.#call(method, request, deadlineMs, () => this.knownAddresses)
  }

  /** Makes one attempt at one node. Rejects with NetworkError or WeirError, as the port does. */
  async callAt<Req, Res>(address: string, method: Method<Req, Res>, request: Req, timeoutMs: number): Promise<Res> {
    this.lifetime.check()
    try {
      const response = await this.lifetime.within(this.peer(address).call(method, request, Math.max(timeoutMs, 1)))
      this.#failedMs.delete(address)
      return response
    } catch (error) {
      if (error instanceof NetworkError) this.suspect(address)
      throw error
    }
  }

  /** The connection for unary calls; streams have their own. */
  peer(address: string): Peer {
    let peer = this.#peers.get(address)
    if (peer === undefined) {
      peer = this.ports.network.dial(address)
      this.#peers.set(address, peer)
    }
    return peer
  }

  /** Sleeps before the next attempt; rejects with the last failure when the deadline leaves no time for one. */
  async pause(attempt: number, deadlineMs: number, failure: unknown): Promise<void> {
    const waitMs = backoffMs({
      attempt,
      firstMs: RETRY_FIRST_MS,
      maxMs: RETRY_MAX_MS,
      unit: this.ports.random.uint32() / 2 ** 32
    })
    if (this.nowMs + waitMs >= deadlineMs) throw this.#timeoutError('the operation', failure)
    await this.lifetime.sleep(waitMs)
  }

  #timeoutError(what: string, failure: unknown): Error {
    const known = asWeirError(failure)
    if (known instanceof Error && !worthRetrying(known)) return known
    const reason = known instanceof Error ? `: ${known.message}` : ''
    return Object.assign(
      weirError(
        'REQUEST_TIMED_OUT',
        `no success with ${what} before the deadline${reason}`,
        'raise timeoutMs, or look why: `weir cluster health`'
      ),
      { cause: known }
    )
  }

  close(cause?: unknown): void {
    this.lifetime.end('connection', cause)
    for (const peer of this.#peers.values()) peer.close()
    this.#peers.clear()
    this.#watchers.clear()
  }

  async #call<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    deadlineMs: number,
    nodes: () => readonly string[]
  ): Promise<Res> {
    let failure: unknown
    for (let attempt = 0; ; attempt++) {
      const address = this.#byHealth(nodes())[0]
      try {
        if (address === undefined) {
          await this.#lookUpBefore(deadlineMs, 'metadata', failure)
          if (nodes().length > 0) continue
        } else {
          const timeoutMs = Math.min(deadlineMs - this.nowMs, ATTEMPT_TIMEOUT_MS)
          return await this.callAt(address, method, request, timeoutMs)
        }
      } catch (error) {
        if (!worthRetrying(error)) throw asWeirError(error)
        failure = error
      }
      await this.pause(attempt, deadlineMs, failure)
    }
  }

  /** Sorts by the time of the last failure, oldest first; otherwise keeps the order. */
  #byHealth(addresses: readonly string[]): string[] {
    return [...new Set(addresses)].sort((a, b) => (this.#failedMs.get(a) ?? 0) - (this.#failedMs.get(b) ?? 0))
  }

  /** `what` and `failure` explain a timeout. */
  #lookUpBefore(deadlineMs: number, what: string, failure: unknown): Promise<void> {
    return this.lifetime.within(this.#lookUp(), { atMs: deadlineMs, error: () => this.#timeoutError(what, failure) })
  }

  async #refresh(topics: () => readonly string[]): Promise<void> {
    this.lifetime.check()
    const ask = (address: string) => this.#ask(address, topics())
    await metadataRound({ lifetime: this.lifetime, hedgeMs: HEDGE_MS, ask }, this.knownAddresses)
  }

  async #ask(address: string, topics: readonly string[]): Promise<readonly string[] | undefined> {
    const answer = this.#controllers.has(address) ? undefined : await this.#metadataOf(address, topics)
    if (answer !== undefined) {
      const changed = this.#view.take(answer)
      if (changed === undefined) throw this.#wrongCluster(address, answer.clusterId)
      this.#notify(changed)
      return undefined
    }
    const cluster = await this.callAt(address, methods.admin.describeCluster, {}, ASK_TIMEOUT_MS)
    if (!this.#view.isOf(cluster.clusterId)) throw this.#wrongCluster(address, cluster.clusterId)
    this.#controllers.add(address)
    this.#view.takeBrokers(
      cluster.metadataOffset,
      cluster.brokers.map((broker) => ({
        id: broker.id,
        address: broker.address,
        rack: broker.rack,
        fenced: broker.state === 'fenced'
      }))
    )
    return this.#byHealth(this.#view.brokerAddresses())
  }

  /** Undefined when the node answered but serves no metadata: it may be a controller. */
  async #metadataOf(address: string, wanted: readonly string[]): Promise<GetMetadataResponse | undefined> {
    const topics = wanted.length === 0 ? [NO_TOPIC] : wanted
    try {
      return await this.callAt(address, methods.data.getMetadata, { topics }, ASK_TIMEOUT_MS)
    } catch (error) {
      if (worthRetrying(error) || this.#view.brokerAddresses().includes(address)) throw error
      return undefined
    }
  }

  #wrongCluster(address: string, clusterId: string): WeirError {
    return weirError(
      'INCONSISTENT_CLUSTER_ID',
      `${address} belongs to cluster ${clusterId}, this connection to ${this.#view.clusterId}`,
      'give `bootstrap` addresses of one cluster'
    )
  }

  #notify(topics: readonly string[]): void {
    for (const topic of topics) for (const onChange of [...this.#watchers]) onChange(topic)
  }
}

/** An empty list would ask for every topic. No topic can have this name, so the answer has brokers only. */
const NO_TOPIC = '.'
