// The client for one cluster. It refreshes metadata, finds leaders, and holds the connections for unary calls.
//
// - Any broker or controller can be a bootstrap node. A controller returns the list of brokers.
// - Only one refresh runs at a time. If a node has not responded after 50 ms, the refresh also queries a second node.
// - `MetadataSources` decides which nodes to ask. This class sends the requests and reports the outcomes to it.
// - A new topic is looked up separately from the known topics, which may have thousands of partitions.
// - Every call is addressed to the cluster that responded first, and to a node if only that node should respond.
// - A leader hint in an error response is applied immediately.

import { ErrorCode, WeirError, weirError, type LeaderHint } from '../../lib/base/error-code.ts'
import { noop } from '../../lib/base/async.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import { isError } from '../../lib/base/realms.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import { NetworkError, type MessageStream, type Method, type Peer, type Recipient } from '../../lib/ports.ts'
import type { GetMetadataResponse } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { addressedTo, dialNode, mismatchOf, nodeName } from '../../lib/rpc/recipient.ts'
import { ClusterView, type PartitionView, type TopicView } from './cluster-view.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import { Lifetime } from '../lifetime.ts'
import { runMetadataRound } from './metadata-round.ts'
import { MetadataSources, type LeaderDoubt } from './metadata-sources.ts'
import type { ClientPorts } from '../types.ts'

const HEDGE_MS = 50
/** The timeout of a metadata request to one node. */
const METADATA_TIMEOUT_MS = 2_000
/** The timeout of one attempt of a unary call, so that an unresponsive node cannot consume the whole deadline. */
export const ATTEMPT_TIMEOUT_MS = 5_000
const FORWARDING_ERRORS: ReadonlySet<number> = new Set([ErrorCode.REQUEST_TIMED_OUT, ErrorCode.NETWORK_EXCEPTION])
/**
 * Errors that are retriable elsewhere, but are the active controller's final answer to these methods. A retry would
 * hide the answer behind a timeout, or force an election in a state that the caller has not seen.
 */
const FINAL_ERRORS = new Map<unknown, readonly number[]>([
  [
    methods.admin.electUncleanLeader,
    [ErrorCode.ELECTION_NOT_NEEDED, ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]
  ],
  [methods.admin.setSchedule, [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
  [methods.admin.listSchedules, [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
  [methods.admin.pauseSchedules, [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
  [methods.admin.deleteSchedule, [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]]
])
const RETRY_BACKOFF = { firstMs: 10, maxMs: 500 }
/**
 * If a topic is missing from the broker's metadata for this long, the client asks the active controller whether the
 * topic exists.
 */
const UNKNOWN_TOPIC_GRACE_MS = 3_000
/** How often an unresponsive controller is asked about a missing partition. Later sends to its topic wait meanwhile. */
const CONFIRMATIONS_MAX = 3
/** The maximum time to wait for fresh metadata of a known topic before using the cached metadata. */
const UPDATE_WAIT_MS = 500
/** The maximum number of topics that one connection tracks. */
const TOPICS_MAX = 100_000
const NEEDS_BROKER = 'it needs a broker, but only controllers respond'

/** An address with the node that must respond there, as in `Recipient.node`. */
export interface NodeTarget {
  readonly address: string
  readonly node: string
}

export function nodeTarget(
  kind: 'broker' | 'controller',
  { address, id }: { readonly address: string; readonly id: number }
): NodeTarget {
  return { address, node: nodeName(kind, id) }
}

export class ClusterClient {
  readonly ports: ClientPorts
  readonly lifetime: Lifetime
  readonly timeoutMs: number
  /** True if the application supplies its token through a function, so that a rejected token may be replaced. */
  readonly renewsToken: boolean
  readonly #sources: MetadataSources
  readonly #peers = new Map<string, Peer>()
  readonly #view = new ClusterView()
  readonly #topics = new Set<string>()
  readonly #watchers = new Set<(topic: string) => void>()
  readonly #controllers = new Set<string>()
  #round: Promise<void> | undefined
  #lookup: Promise<void> | undefined
  #refreshedMs: number
  #controllerResponses = 0
  #isBrokerless = false
  /** Set while another cluster is the only one that responds. */
  #otherCluster: { readonly firstMs: number; readonly lastMs: number; readonly message: string } | undefined

  constructor(ports: ClientPorts, bootstrap: readonly string[], timeoutMs: number, renewsToken = false) {
    this.renewsToken = renewsToken
    this.ports = ports
    this.lifetime = new Lifetime(ports.clock, ports.timers)
    this.timeoutMs = timeoutMs
    this.#sources = new MetadataSources(this.#view, bootstrap)
    this.#refreshedMs = this.nowMs
  }

  get nowMs(): number {
    return this.ports.clock.monotonicMs()
  }
  get brokerCount(): number {
    return Math.max(this.#view.brokerCount, 1)
  }

  /** The registered brokers, as of the latest metadata response. */
  get brokers(): GetMetadataResponse['brokers'] {
    return this.#view.brokers
  }

  /** True if only controllers responded to `start`, and no broker has returned metadata since. */
  get isBrokerless(): boolean {
    return this.#isBrokerless
  }

  /** The time since the last refresh finished, whether or not it succeeded. */
  get metadataAgeMs(): number {
    return this.nowMs - this.#refreshedMs
  }

  /** The address of the preferred broker for requests that any broker can serve, or undefined if none is known. */
  get healthiestBroker(): string | undefined {
    return this.#sources.rank('brokers')[0]
  }

  /** The addresses of the known brokers, bootstrap nodes and voters. The most recently failed nodes come last. */
  get knownAddresses(): readonly string[] {
    return this.#sources.rank('nodes')
  }

  /**
   * Remembers the voters, because the bootstrap controllers may be removed from the quorum. A client that was
   * bootstrapped with brokers ignores them, because it may have no route to the controllers.
   */
  learnVoters(voters: readonly { readonly address: string }[]): void {
    if (this.#controllers.size > 0) this.#sources.voters = voters.map(({ address }) => address)
  }

  topic(name: string): TopicView | undefined {
    return this.#view.topic(name)
  }
  partition(topic: string, index: number): PartitionView | undefined {
    return this.#view.partition(topic, index)
  }

  /** Calls `onChange` for each topic whose partitions or leaders change. Returns a function that stops watching. */
  watch(onChange: (topic: string) => void): () => void {
    this.#watchers.add(onChange)
    return () => {
      this.#watchers.delete(onChange)
    }
  }

  /** Applies the leader hint from an error response. */
  applyLeaderHint(topic: string, partition: number, leader: LeaderHint): void {
    if (!this.#view.applyLeaderHint(topic, partition, leader)) return
    this.#sources.onHint(topic, this.partition(topic, partition)!)
    this.#notify([topic])
  }

  /** Returns true if the cached leader may be older than one that this client has already used. */
  hasConflictingHint(topic: string, partition: number): boolean {
    return this.#sources.conflict(topic, partition) !== undefined
  }

  /** Updates the cached leader until `doubt` is resolved. */
  async confirmLeader(topic: string, partition: number, doubt: LeaderDoubt, deadlineMs: number): Promise<void> {
    const queries = this.#sources.onDoubt(topic, partition, doubt, this.nowMs)
    for (let query = queries.next().value, attempt = 0; query !== undefined;) {
      if (query.ask === 'broker') {
        query = queries.next(await this.#waitBriefly(this.#queryNode(query.address, [topic]), deadlineMs)).value
        continue
      }
      try {
        const timeoutMs = Math.min(deadlineMs - this.nowMs, METADATA_TIMEOUT_MS)
        const { topics } = await this.callAt(query.address, methods.admin.describeTopics, { names: [topic] }, timeoutMs)
        for (const index of query.partitions) {
          const { leader = -1, leaderEpoch } = topics[0]?.topic?.partitions[index] ?? {}
          if (leaderEpoch !== undefined) this.applyLeaderHint(topic, index, { id: leader, address: '', leaderEpoch })
        }
        query = queries.next(true).value
      } catch (error) {
        if (!isRetriableError(error)) throw asWeirError(error)
        await this.backOff(attempt++, deadlineMs, error)
        query = queries.next(false).value
      }
    }
  }

  /** Notes that a node timed out or dropped its connection. Other nodes are preferred until it responds again. */
  markSuspect(address: string): void {
    this.#sources.onSuspect(address, this.nowMs)
  }

  /** Starts a metadata refresh, or joins the one in progress. Rejects if no node responds. */
  refresh(): Promise<void> {
    if (this.#round !== undefined) return this.#round
    const other = this.#sources.onRefresh()
    if (other !== undefined && this.#topics.size > 0) this.#crossCheck(other).catch(noop)
    this.#round = this.#refresh(() => [...this.#topics]).finally(() => {
      this.#round = undefined
      this.#refreshedMs = this.nowMs
    })
    return this.#round
  }

  /** Bypasses `callAt`, because a response from a stale broker must not make that broker the preferred one again. */
  async #crossCheck(address: string): Promise<void> {
    this.lifetime.throwIfEnded()
    const response = this.#peer(address).call(
      addressedTo(this.anyBroker, methods.data.getMetadata),
      { topics: [...this.#topics] },
      METADATA_TIMEOUT_MS
    )
    this.#notify(this.#view.update(address, await this.lifetime.within(response)))
  }

  /** Starts a refresh unless one is running, and ignores its failure. */
  refreshInBackground(): void {
    if (this.#round === undefined) this.refresh().catch(noop)
  }

  /** Like `refresh`, but requests only the brokers and the tracked topics that are not cached yet. */
  #lookUp(deadlineMs: number, operation: string, failure: unknown): Promise<void> {
    const unknown = () => [...this.#topics].filter((name) => this.#view.topic(name) === undefined)
    this.#lookup ??= this.#refresh(unknown).finally(() => {
      this.#lookup = undefined
    })
    return this.lifetime.within(this.#lookup, { atMs: deadlineMs, error: () => this.#timeoutError(operation, failure) })
  }

  /** Fetches the registered brokers. Unlike DescribeCluster, this needs no permission. */
  async fetchBrokers(deadlineMs: number): Promise<GetMetadataResponse['brokers']> {
    if (this.#isBrokerless) return this.start(deadlineMs).then(() => this.brokers)
    return (await this.callBroker(methods.data.getMetadata, { topics: [NO_TOPIC] }, deadlineMs)).brokers
  }

  /**
   * Fetches the initial metadata, retrying until a node responds or the deadline passes. If no broker responds, a
   * controller is enough, because it serves the Admin service.
   */
  async start(deadlineMs: number): Promise<void> {
    let failure: unknown
    for (let attempt = 0; ; attempt++) {
      const responses = this.#controllerResponses
      try {
        return await this.#lookUp(deadlineMs, 'connecting to the cluster', failure)
      } catch (error) {
        if (this.lifetime.endError !== undefined || !isRetriableError(error)) throw asWeirError(error)
        failure = error
      }
      if (this.#controllerResponses > responses) {
        this.#isBrokerless = true
        for (const address of this.#view.brokerAddresses()) this.markSuspect(address)
        return
      }
      await this.backOff(attempt, deadlineMs, failure)
    }
  }

  /** Waits until the connection has reached a broker, and one is unfenced. The cluster may still be starting. */
  async waitForBroker(deadlineMs: number): Promise<void> {
    for (let attempt = 0; this.#isBrokerless || this.brokers.every(({ fenced }) => fenced); attempt++) {
      await this.backOff(attempt, deadlineMs, weirError('NETWORK_EXCEPTION', NEEDS_BROKER))
      await this.#waitBriefly(this.refresh(), deadlineMs)
    }
  }

  /**
   * Returns the metadata of a topic and includes the topic in all future refreshes. Waits for a newly created topic to
   * appear in the brokers' metadata.
   */
  async trackTopic(name: string, deadlineMs: number): Promise<TopicView> {
    if (!this.#topics.has(name) && this.#topics.size >= TOPICS_MAX) {
      throw weirError(
        'POLICY_VIOLATION',
        `a connection can use at most ${TOPICS_MAX} topics`,
        'open another connection'
      )
    }
    this.#topics.add(name)
    let startMs = this.nowMs
    for (let attempt = 0; ; attempt++) {
      const known = this.#view.topic(name)
      if (known !== undefined) return known
      let failure = missingTopicError(name)
      try {
        await this.#lookUp(deadlineMs, 'the metadata request', failure)
        if (this.#view.topic(name) !== undefined) continue
        const denied = this.#view.authorizationError(name)
        if (denied !== undefined) throw denied
        if (this.nowMs - startMs >= UNKNOWN_TOPIC_GRACE_MS) {
          const count = await this.#confirmedPartitions(name, deadlineMs)
          if (count === undefined)
            failure = missingTopicError(name, ', but the active controller has not confirmed that')
          const isLast = deadlineMs - this.nowMs <= UNKNOWN_TOPIC_GRACE_MS + METADATA_TIMEOUT_MS
          if (count === 0 || (count === undefined && isLast)) throw failure
          // The broker's metadata may be stale, for example while it is creating a large topic's logs.
          this.markSuspect(this.healthiestBroker ?? '')
          startMs = this.nowMs
        }
      } catch (error) {
        if (error === failure || !isRetriableError(error)) throw error
        if (isError(error)) failure = error as WeirError
      }
      await this.backOff(attempt, deadlineMs, failure)
    }
  }

  /**
   * Like `trackTopic`, but first refreshes any cached metadata of the topic, because partitions may have been added.
   * If the active controller confirms that `partition` exists, this method also waits until the brokers' metadata
   * includes that partition.
   */
  async refreshTopic(name: string, deadlineMs: number, partition = -1): Promise<TopicView> {
    if (this.#view.topic(name) !== undefined) await this.#waitBriefly(this.refresh(), deadlineMs)
    let topic = await this.trackTopic(name, deadlineMs)
    let count: number | undefined
    for (let attempt = 0; partition >= topic.partitions.length; attempt++) {
      count ??= await this.#confirmedPartitions(name, deadlineMs)
      const isLast = attempt + 1 >= CONFIRMATIONS_MAX || deadlineMs - this.nowMs <= METADATA_TIMEOUT_MS
      if (count === undefined ? isLast : count <= topic.partitions.length) break
      await this.backOff(
        attempt,
        deadlineMs,
        weirError('UNKNOWN_TOPIC_OR_PARTITION', `partition ${name}-${partition} is not in the broker metadata yet`)
      )
      await this.#waitBriefly(this.refresh(), deadlineMs)
      topic = await this.trackTopic(name, deadlineMs)
    }
    return topic
  }

  /** Waits a short time for a metadata request, and returns true if it succeeded. Never rejects. */
  #waitBriefly(request: Promise<unknown>, deadlineMs: number): Promise<boolean> {
    const atMs = Math.min(deadlineMs, this.nowMs + UPDATE_WAIT_MS)
    return this.lifetime
      .within(request, { atMs, error: () => this.#timeoutError('the metadata request', undefined) })
      .then(
        () => true,
        () => false
      )
  }

  /**
   * Returns the partition count according to the active controller, or 0 if the topic is unknown. Returns undefined if
   * the controller does not respond.
   */
  #confirmedPartitions(name: string, deadlineMs: number): Promise<number | undefined> {
    const untilMs = Math.min(deadlineMs, this.nowMs + METADATA_TIMEOUT_MS)
    return this.callAny(methods.admin.describeTopics, { names: [name] }, untilMs).then(
      ({ topics }) => topics[0]?.topic?.partitions.length ?? 0,
      (error: unknown) => (isRetriableError(error) ? undefined : 0)
    )
  }

  /** Calls any broker. After a retriable error, retries on the healthiest broker until the deadline. */
  callBroker<Req, Res>(method: Method<Req, Res>, request: Req, deadlineMs: number, attemptMs?: number): Promise<Res> {
    return this.#call(method, request, deadlineMs, 'brokers', attemptMs)
  }

  /** Like `callBroker`, but may also call controllers. `attemptMs` is the timeout of each attempt. */
  callAny<Req, Res>(method: Method<Req, Res>, request: Req, deadlineMs: number, attemptMs?: number): Promise<Res> {
    return this.#call(method, request, deadlineMs, 'nodes', attemptMs)
  }

  /**
   * Calls one node without retrying. At a plain address, such as that of a load balancer, any node of this cluster may
   * respond. Rejects with NetworkError or WeirError.
   */
  callAt<Req, Res>(at: string | NodeTarget, method: Method<Req, Res>, request: Req, timeoutMs: number): Promise<Res> {
    const { address, node } = typeof at === 'string' ? { address: at, node: undefined } : at
    const { clusterId, clusterUuid } = this.#view.cluster
    // A node that is still starting does not know its cluster's UUID, but can describe its state.
    const isProbe = method.path === methods.node.describeNode.path
    const recipient = { clusterId, clusterUuid: isProbe ? undefined : clusterUuid, node }
    return this.callUnchecked(address, addressedTo(recipient, method), request, timeoutMs)
  }

  /** Like `callAt`, but a node of any cluster may respond. Use it only to find out who is at an address. */
  async callUnchecked<Req, Res>(
    address: string,
    method: Method<Req, Res>,
    request: Req,
    timeoutMs: number
  ): Promise<Res> {
    this.lifetime.throwIfEnded()
    try {
      const response = await this.lifetime.within(this.#peer(address).call(method, request, Math.max(timeoutMs, 1)))
      this.#sources.onResponse(address)
      this.#otherCluster = undefined
      return response
    } catch (error) {
      const isRemoved = error instanceof WeirError && error.code === ErrorCode.NOT_CONTROLLER
      if (error instanceof NetworkError || isRemoved) this.markSuspect(address)
      const mismatch = mismatchOf(error)
      if (mismatch?.isOtherCluster === true) {
        const firstMs = this.#otherCluster?.firstMs ?? this.nowMs
        this.#otherCluster = { firstMs, lastMs: this.nowMs, message: `${address}: ${mismatch.reason}` }
      }
      throw error
    }
  }

  /** The recipient of calls that every broker of this cluster can serve. */
  get anyBroker(): Recipient {
    return { ...this.#view.cluster, node: 'broker' }
  }

  /** Returns the broker that the cached metadata has at `address`, or else any broker. */
  brokerAt(address: string): NodeTarget {
    const id = this.#view.brokerAt(address)
    return id === undefined ? { address, node: 'broker' } : nodeTarget('broker', { address, id })
  }

  /** Opens a stream on the shared connection. */
  openAt<Req, Res>({ address, node }: NodeTarget, method: Method<Req, Res>): MessageStream<Req, Res> {
    return this.#peer(address).open(addressedTo({ ...this.#view.cluster, node }, method))
  }

  /** Returns a separate connection to the broker at `address`, for a produce or fetch stream. */
  dial(address: string): Peer {
    return dialNode(this.ports.network, address, () => ({ ...this.#view.cluster, node: this.brokerAt(address).node }))
  }

  #peer(address: string): Peer {
    return getOrCreate(this.#peers, address, () => this.ports.network.dial(address))
  }

  /** Sleeps before the next attempt. Rejects with an error describing `failure` if the deadline would pass first. */
  async backOff(attempt: number, deadlineMs: number, failure: unknown): Promise<void> {
    const waitMs = backoffMs(RETRY_BACKOFF, attempt, this.ports.random)
    if (this.nowMs + waitMs >= deadlineMs) throw this.#timeoutError('the operation', failure)
    await this.lifetime.sleep(waitMs)
  }

  #timeoutError(operation: string, failure: unknown): Error {
    const known = asWeirError(failure)
    if (isError(known) && !isRetriableError(known)) return known
    const other = this.#otherCluster
    // A brief encounter with another cluster must stay retriable, because DNS may only be lagging.
    if (other !== undefined && other.lastMs - other.firstMs >= this.timeoutMs / 2) {
      const hint = 'connect again if the cluster was replaced, and otherwise check `bootstrap` and DNS'
      return weirError('INCONSISTENT_CLUSTER_ID', other.message, hint)
    }
    const reason = isError(known) ? `: ${known.message}` : ''
    return Object.assign(
      weirError(
        'REQUEST_TIMED_OUT',
        `${operation} timed out${reason}`,
        'increase timeoutMs, or run `weir cluster health` to find the cause'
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
    scope: 'brokers' | 'nodes',
    attemptMs = ATTEMPT_TIMEOUT_MS
  ): Promise<Res> {
    if (scope === 'brokers' && this.#isBrokerless) await this.waitForBroker(deadlineMs)
    let failure: unknown
    for (let attempt = 0; ; attempt++) {
      const [address] = this.#sources.rank(scope)
      try {
        if (address === undefined) {
          await this.#lookUp(deadlineMs, 'the metadata request', failure)
          if (this.#sources.rank(scope).length > 0) continue
        } else {
          const timeoutMs = Math.min(deadlineMs - this.nowMs, attemptMs)
          const response = await this.callAt(this.#anyNodeAt(address), method, request, timeoutMs)
          // A node of release 0.5 ignores the recipient.
          if (method.path === methods.data.getMetadata.path)
            this.#view.checkCluster(address, response as GetMetadataResponse)
          return response
        }
      } catch (error) {
        if (!isRetriableError(error)) throw asWeirError(error)
        if (error instanceof WeirError && FINAL_ERRORS.get(method)?.includes(error.code)) throw error
        // The node may be cut off from the controller or coordinator to which it forwards the request.
        if (address !== undefined && error instanceof WeirError && FORWARDING_ERRORS.has(error.code)) {
          this.markSuspect(address)
        }
        failure = error
      }
      await this.backOff(attempt, deadlineMs, failure)
    }
  }

  /** Any broker will do at a broker's address. Otherwise, outdated metadata would prevent its own refresh. */
  #anyNodeAt(address: string): string | NodeTarget {
    return this.#view.brokerAddresses().includes(address) ? { address, node: 'broker' } : address
  }

  async #refresh(topics: () => readonly string[]): Promise<void> {
    this.lifetime.throwIfEnded()
    const query = (address: string) => this.#queryNode(address, topics())
    await runMetadataRound({ lifetime: this.lifetime, hedgeMs: HEDGE_MS, query }, this.knownAddresses)
  }

  async #queryNode(source: string, topics: readonly string[]): Promise<readonly string[] | undefined> {
    const response = this.#controllers.has(source) ? undefined : await this.#fetchMetadata(source, topics)
    if (response !== undefined) {
      const changed = this.#view.update(source, response)
      this.#isBrokerless = false
      this.#sources.onMetadata(response.metadataOffset)
      this.#notify(changed)
      return undefined
    }
    const cluster = await this.callAt(source, methods.admin.describeCluster, {}, METADATA_TIMEOUT_MS)
    const brokers = cluster.brokers.map(({ id, address, rack, state }) => ({
      id,
      address,
      rack,
      fenced: state === 'fenced'
    }))
    this.#view.updateBrokers(source, { ...cluster, brokers })
    this.#controllers.add(source)
    this.#controllerResponses++
    this.learnVoters(cluster.controllers.filter(({ learner }) => learner !== true))
    return this.#sources.rank('brokers')
  }

  /**
   * Requests metadata from one node. Returns undefined after a non-retriable error from a node that is not a known
   * broker, because that node may be a controller.
   */
  async #fetchMetadata(address: string, requested: readonly string[]): Promise<GetMetadataResponse | undefined> {
    const topics = requested.length === 0 ? [NO_TOPIC] : requested
    try {
      return await this.callAt(this.#anyNodeAt(address), methods.data.getMetadata, { topics }, METADATA_TIMEOUT_MS)
    } catch (error) {
      if (isRetriableError(error) || this.#view.brokerAddresses().includes(address)) throw error
      return undefined
    }
  }

  #notify(topics: readonly string[]): void {
    for (const topic of topics) for (const onChange of [...this.#watchers]) onChange(topic)
  }
}

function missingTopicError(name: string, doubt = ''): WeirError {
  return weirError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${JSON.stringify(name)} does not exist${doubt}`,
    'list topics with `weir topic list`, or create the topic with `weir topic create`'
  )
}

/** An invalid topic name, used to request only the brokers. An empty topic list would request every topic. */
export const NO_TOPIC = '.'
