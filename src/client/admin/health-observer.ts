// Collects the input of `assessHealth`: the cluster state from the active controller, and the status of each node.
// Nodes are queried directly and in parallel, so a result is available even without a quorum or without brokers.

import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import { isError } from '../../lib/base/realms.ts'
import { retry } from '../../lib/base/retry.ts'
import { OFFSETS_TOPIC } from '../../lib/metadata/topic-name.ts'
import { NetworkError, type Method } from '../../lib/ports.ts'
import type { DescribeNodeResponse, NodeEndpoint } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { nodeTarget, type ClusterClient } from '../cluster/cluster-client.ts'
import { toClusterDescription } from './cluster-description.ts'
import { failureReason, isRetriableError } from '../errors.ts'
import { isQuorumInSync } from './health-assessment.ts'
import { describeHold } from './hold-owners.ts'
import { runMetadataRound } from '../cluster/metadata-round.ts'
import type { ClusterDescription, ClusterObservation, NodeProbe } from '../types.ts'

/** The maximum time to wait for one node or for an active controller. */
const STEP_TIMEOUT_MS_MAX = 3_000
/** How long to wait for the cluster state from one node before sending the same request to the next node. */
const HEDGE_MS = 200
/** How long to wait for all controllers to be in sync. A healthy follower may briefly lag or miss a heartbeat. */
const QUORUM_SETTLE_MS = 500
const QUORUM_POLL_MS = 50
const BROKER_SCOPE = 1
/** These errors do not mean that a node is unhealthy, only that it runs an earlier release or rejects the caller. */
const NEUTRAL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.SASL_AUTHENTICATION_FAILED
])

type ObservedMetadata = NonNullable<ClusterObservation['metadata']>
/** The result of a DescribeNode call. After one of `NEUTRAL_ERRORS`, neither `node` nor `error` is set. */
interface NodeReply {
  readonly responded: boolean
  readonly node?: DescribeNodeResponse
  readonly error?: string
}

/** Collects a single observation. Responses are cached, so create a new instance for each observation. */
export class HealthObserver {
  readonly #client: ClusterClient
  readonly #stepTimeoutMs: number
  /** The DescribeNode results by node address. */
  readonly #replies = new Map<string, Promise<NodeReply>>()

  constructor(client: ClusterClient) {
    this.#client = client
    this.#stepTimeoutMs = Math.min(client.timeoutMs / 2, STEP_TIMEOUT_MS_MAX)
  }

  /** Rejects with REQUEST_TIMED_OUT if no node responds, or with the cluster's error if the caller is denied access. */
  async observe(): Promise<ClusterObservation> {
    const { address, node } = await this.#firstReply()
    const known = { controllers: node?.controllers ?? [], brokers: node?.brokers ?? [] }
    const addresses = [...known.controllers, ...known.brokers].map((endpoint) => endpoint.address)
    for (const other of addresses) void this.#describeNode(other)
    const metadata = await this.#readMetadata([address, ...addresses, ...this.#client.knownAddresses])
    // Probe the controllers only if there is no quorum. Otherwise rely on the active controller's report, because
    // clients may not be able to reach every controller.
    const { controllers, brokers } =
      metadata === undefined ? await this.#knownNodes(known) : { controllers: [], brokers: metadata.cluster.brokers }
    const probes = await Promise.all([
      ...controllers.map((endpoint) => this.#probe('controller', endpoint)),
      ...brokers.map((endpoint) => this.#probe('broker', endpoint))
    ])
    this.#client.lifetime.throwIfEnded()
    return metadata === undefined ? { probes } : { metadata, probes }
  }

  async #firstReply(): Promise<NodeReply & { readonly address: string }> {
    const client = this.#client
    const deadlineMs = client.nowMs + client.timeoutMs
    return retry({
      run: () =>
        Promise.any(
          client.knownAddresses.map(async (address) => {
            const reply = await this.#describeNode(address, Math.min(this.#stepTimeoutMs, deadlineMs - client.nowMs))
            if (!reply.responded) throw new Error(`${address}: ${reply.error}`)
            return { ...reply, address }
          })
        ),
      isRetriable: (error) => isError(error, AggregateError),
      pause: async (attempt, error) => {
        this.#replies.clear()
        const reasons = ((error as AggregateError).errors as Error[]).map(({ message }) => message).join('; ')
        await client.backOff(attempt, deadlineMs, undefined).catch(() => {
          client.lifetime.throwIfEnded()
          throw weirError(
            'REQUEST_TIMED_OUT',
            `no node responded within ${client.timeoutMs} ms (${reasons})`,
            'check that the nodes are running, and check the bootstrap addresses and TLS settings of this client'
          )
        })
      }
    })
  }

  /**
   * Returns the controllers and brokers listed in `first`. If `first` lists no brokers because it came from a node that
   * is still starting, uses the response of another node.
   */
  async #knownNodes(first: Record<'controllers' | 'brokers', readonly NodeEndpoint[]>): Promise<typeof first> {
    if (first.brokers.length > 0) return first
    const nodes = (await Promise.all(this.#replies.values())).flatMap(({ node }) => node ?? [])
    return nodes.find(({ brokers }) => brokers.length > 0) ?? nodes[0] ?? first
  }

  /** Calls DescribeNode at most once per address and caches the result. Never rejects. */
  #describeNode(address: string, timeoutMs = this.#stepTimeoutMs): Promise<NodeReply> {
    return getOrCreate(this.#replies, address, () =>
      this.#client
        .callAt(address, methods.node.describeNode, {}, timeoutMs)
        .then((node) => ({ responded: true, node }), failedReply)
    )
  }

  async #probe(kind: NodeProbe['kind'], { id, address }: NodeEndpoint): Promise<NodeProbe> {
    const { error, node } = await this.#describeNode(address)
    const probe = { kind, id, address }
    if (node === undefined) return error === undefined ? probe : { ...probe, error }
    if (node.kind !== kind || node.id !== id) {
      // A call that names the node closes the connection, so that the next observation resolves the name again.
      await this.#client
        .callAt(nodeTarget(kind, probe), methods.node.describeNode, {}, this.#stepTimeoutMs)
        .catch(failedReply)
      return { ...probe, error: `the address belongs to ${node.kind} ${node.id}` }
    }
    const { state, ready, disconnectedBrokers, stalledPartitions, metadataStalled, unavailableCoordinators } = node
    const status = { state, ready, disconnectedBrokers, stalledPartitions, metadataStalled, unavailableCoordinators }
    const { bucket, strayReplicas = 0, usage } = node
    const heldTopics = node.held?.topics.map((one) => ({
      ...one,
      holds: one.holds.map((hold) => describeHold(one.topic, hold))
    }))
    return {
      ...probe,
      node: {
        ...status,
        ...(usage && { usage }),
        ...(bucket && { bucket }),
        ...(heldTopics && { heldTopics }),
        ...(node.fullTables && { fullTables: node.fullTables.tables }),
        ...(strayReplicas > 0 && { strayReplicas })
      }
    }
  }

  /** Reads the cluster and quorum state. Returns undefined if no node reaches an active controller in time. */
  async #readMetadata(addresses: readonly string[]): Promise<ObservedMetadata | undefined> {
    const client = this.#client
    const deadlineMs = client.nowMs + this.#stepTimeoutMs
    let found: { readonly address: string; readonly cluster: ClusterDescription } | undefined
    let rejection: WeirError | undefined
    const query = async (address: string) => {
      try {
        const response = await client.callAt(address, methods.admin.describeCluster, {}, deadlineMs - client.nowMs)
        found ??= { address, cluster: toClusterDescription(response) }
        return undefined
      } catch (error) {
        if (error instanceof WeirError && !error.retriable) rejection = error
        throw error
      }
    }
    try {
      await runMetadataRound({ lifetime: client.lifetime, hedgeMs: HEDGE_MS, query }, addresses)
      return await this.#completeMetadata(found!.address, found!.cluster)
    } catch (error) {
      client.lifetime.throwIfEnded()
      if (found === undefined && rejection !== undefined) throw rejection
      if (error instanceof NetworkError || isRetriableError(error)) return undefined
      throw error
    }
  }

  async #completeMetadata(address: string, cluster: ClusterDescription): Promise<ObservedMetadata> {
    const settledMs = this.#client.nowMs + QUORUM_SETTLE_MS
    let quorum = await this.#call(address, methods.admin.describeQuorum, {})
    while (!isQuorumInSync(cluster, quorum) && this.#client.nowMs < settledMs) {
      await this.#client.lifetime.sleep(QUORUM_POLL_MS)
      quorum = await this.#call(address, methods.admin.describeQuorum, {})
    }
    // This check only produces a warning. Ignore its errors, for example if the user may not describe configs.
    const offsetsReplicas = await this.#offsetsReplicas(address, cluster).catch((error: unknown) => {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
    })
    return offsetsReplicas === undefined ? { cluster, quorum } : { cluster, quorum, offsetsReplicas }
  }

  async #offsetsReplicas(
    address: string,
    { brokers }: ClusterDescription
  ): Promise<ObservedMetadata['offsetsReplicas']> {
    const { topics } = await this.#call(address, methods.admin.listTopics, {})
    const now = topics.find(({ name }) => name === OFFSETS_TOPIC)?.replicationFactor
    const broker = brokers.find(({ state }) => state === 'active')
    if (now === undefined || broker === undefined) return undefined
    const { resources } = await this.#call(address, methods.admin.describeConfigs, {
      resources: [{ scope: BROKER_SCOPE, name: String(broker.id) }],
      keys: ['offsets.topic.replication.factor']
    })
    const wanted = Number(resources[0]?.values.find(({ key }) => key === 'offsets.topic.replication.factor')?.value)
    return now < wanted ? { now, wanted } : undefined
  }

  #call<Req, Res>(address: string, method: Method<Req, Res>, request: Req): Promise<Res> {
    return this.#client.callAt(address, method, request, this.#stepTimeoutMs)
  }
}

function failedReply(error: unknown): NodeReply {
  if (!(error instanceof WeirError)) return { responded: false, error: failureReason(error) }
  if (NEUTRAL_ERRORS.has(error.code)) return { responded: true }
  return { responded: true, error: `${error.name}: ${error.message}` }
}
