// Collects the input of `assessSetup`. It begins with the bootstrap addresses and continues as far as it can, so that
// it also has a result if the first connection fails.

import { isWildcard, parseAddress } from '../../lib/base/address.ts'
import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { readListeners } from '../../lib/base/listeners.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import { clientCertificates, type Certificates } from '../../lib/os/certificates.ts'
import { probeEndpoint, type EndpointProbe, type Protocol } from '../../lib/os/endpoint-probe.ts'
import { findMissingAddOns } from '../../lib/os/native-package.ts'
import type { BrokerAddress, ConfigValue, MissingAddOn } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { NO_TOPIC, type ClusterClient } from '../cluster/cluster-client.ts'
import type {
  Admin,
  BrokerDescription,
  ClientTls,
  HealthReport,
  MirrorStatus,
  SkippedCheck,
  TopicListing
} from '../types.ts'
import { observeBucket, type BucketObservation } from './bucket-observer.ts'
import { observeMirrors } from './mirror-observer.ts'
import { OptionalChecks } from './optional-checks.ts'

const ADDRESS_TIMEOUT_MS = 3_000
/** The timeout of a second attempt, for a node that speaks gRPC but was too busy to respond to the first. */
const SLOW_NODE_TIMEOUT_MS = 8_000
const TOPICS_MAX = 1_000
const TOPICS_PER_REQUEST = 50
const TOPIC_SCOPE = 0
/** The topic settings that are assessed. With all settings, the responses for 1,000 topics would have megabytes. */
const TOPIC_SETTINGS = ['flush.mode', 'min.insync.replicas', 'unclean.leader.election.enable'] as const

/** How this client connects. */
export interface ClientSetup {
  readonly bootstrap: readonly string[]
  readonly tls: ClientTls | undefined
  readonly user: string | undefined
  readonly hasToken: boolean
  /** False if the caller supplied the network, in which case no sockets are opened next to it. */
  readonly usesSystemNetwork: boolean
}

/** The response of the node at a gRPC address. A broker of release 0.2 reports only its cluster and the brokers. */
export interface NodeReply {
  readonly kind: 'broker' | 'controller'
  readonly id: number | undefined
  readonly clusterId: string | undefined
  readonly brokers: readonly BrokerAddress[]
  readonly principal?: string
  /** How far the broker's clock is ahead of this client's. The error is at most half of `roundTripMs`. */
  readonly skew?: { readonly aheadMs: number; readonly roundTripMs: number }
}

export interface Endpoint {
  readonly address: string
  readonly protocol: Protocol
  /** The node that advertises the address. Absent for a bootstrap address that no broker advertises. */
  readonly node?: { readonly kind: 'broker' | 'controller'; readonly id: number }
  /** The name of a Kafka listener. */
  readonly listener?: string
  /** Undefined if the connection has its own network, whose sockets cannot be probed. */
  readonly probe: EndpointProbe | undefined
  /** Set for the gRPC addresses of brokers, and for bootstrap addresses. */
  readonly reply?: NodeReply | WeirError
  /** Set if a Kafka address closed the connection, and its broker reports that it has reached this limit. */
  readonly reachedLimit?: string | undefined
}

export type Settings = ReadonlyMap<string, Pick<ConfigValue, 'value' | 'source'>>
export type TopicSetting = (typeof TOPIC_SETTINGS)[number]

export interface SetupObservation {
  readonly nowMs: number
  readonly client: ClientSetup & {
    /** When the client's certificate expires, or Infinity if there is none. */
    readonly expiresMs: number
  }
  readonly brokers: readonly BrokerAddress[]
  readonly endpoints: readonly Endpoint[]
  readonly health: HealthReport | undefined
  readonly brokerSettings: ReadonlyMap<number, Settings>
  readonly topics: readonly (TopicListing & { readonly settings: Settings })[]
  readonly bucket?: BucketObservation | undefined
  readonly mirrors?: readonly MirrorStatus[]
  /** An entry without `broker` is this client's. */
  readonly missingAddOns: readonly (MissingAddOn & { readonly broker?: number })[]
  readonly skipped: readonly SkippedCheck[]
}

/** Collects a single observation. Responses are cached, so create a new instance for each observation. */
export class SetupObserver {
  readonly #client: ClusterClient
  readonly #admin: Admin
  readonly #setup: ClientSetup
  readonly #checks: OptionalChecks
  readonly #certificates: Certificates | undefined
  readonly #grpc = new Map<string, Promise<Endpoint>>()

  constructor(client: ClusterClient, admin: Admin, setup: ClientSetup) {
    this.#client = client
    this.#admin = admin
    this.#setup = setup
    this.#checks = new OptionalChecks(client)
    this.#certificates = setup.usesSystemNetwork ? clientCertificates(setup.tls) : undefined
  }

  async observe(): Promise<SetupObservation> {
    const { bootstrap, tls, usesSystemNetwork } = this.#setup
    if (!usesSystemNetwork)
      this.#checks.skip(
        'TLS, and the Kafka and HTTP addresses',
        'this connection cannot probe them, but `weir doctor` can'
      )
    const first = await Promise.all([...new Set(bootstrap)].map((address) => this.#examineGrpc(address)))
    const replies = first.flatMap(({ reply }) => (reply === undefined || reply instanceof WeirError ? [] : [reply]))
    const brokers = (replies.find(({ kind }) => kind === 'broker') ?? replies[0])?.brokers ?? []
    const [advertised, health] = await Promise.all([
      Promise.all(
        brokers.map(async ({ address, id }) => ({
          ...(await this.#examineGrpc(address)),
          node: { kind: 'broker', id } as const
        }))
      ),
      replies.length === 0 ? undefined : this.#checks.health()
    ])
    const cluster = health?.observation.metadata?.cluster
    if (cluster === undefined) {
      const reason =
        replies.length === 0
          ? 'no node accepted this client'
          : 'this needs an active controller and the DESCRIBE permission on the cluster'
      this.#checks.skip('the Kafka and HTTP addresses, versions and settings', reason)
    }
    const running = cluster?.brokers.filter(({ state }) => state === 'active' || state === 'draining') ?? []
    const [bucket, mirrors, others, controllers, brokerSettings, topics, addOns] = await Promise.all([
      observeBucket(this.#checks, this.#admin, health, { shouldProbe: true }),
      observeMirrors(this.#checks, this.#admin, cluster),
      Promise.all(running.flatMap((broker) => this.#examineListeners(broker))),
      Promise.all(
        (tls === undefined ? [] : (cluster?.controllers ?? [])).map(({ address, id }) =>
          this.#examine({ address, protocol: 'grpc', node: { kind: 'controller', id } })
        )
      ),
      this.#readBrokerSettings(running),
      cluster === undefined ? [] : this.#readTopics(),
      Promise.all(running.map((broker) => this.#askForMissingAddOns(broker)))
    ])
    const unadvertised = first.filter(({ address }) => !brokers.some((broker) => broker.address === address))
    return {
      nowMs: this.#client.ports.clock.wallMs(),
      client: { ...this.#setup, expiresMs: this.#certificates?.current.expiresMs ?? Infinity },
      brokers,
      endpoints: [...unadvertised, ...advertised, ...others, ...controllers],
      health,
      brokerSettings,
      topics,
      bucket,
      mirrors,
      missingAddOns: [...findMissingAddOns(), ...addOns.flat()],
      skipped: this.#checks.skipped
    }
  }

  // ---- addresses --------------------------------------------------------------------------------------------

  async #examine(endpoint: Omit<Endpoint, 'probe'>): Promise<Endpoint> {
    if (!this.#setup.usesSystemNetwork) return { ...endpoint, probe: undefined }
    const options = { context: this.#certificates?.current.context, timeoutMs: ADDRESS_TIMEOUT_MS }
    const probe = await this.#client.lifetime.within(probeEndpoint(endpoint.address, endpoint.protocol, options))
    return { ...endpoint, probe }
  }

  #examineGrpc(address: string): Promise<Endpoint> {
    return getOrCreate(this.#grpc, address, () => this.#probeAndAsk(address))
  }

  async #probeAndAsk(address: string): Promise<Endpoint> {
    const ask = (timeoutMs: number) => this.#checks.settle(this.#ask(address, timeoutMs), 2 * timeoutMs)
    const [endpoint, reply] = await Promise.all([this.#examine({ address, protocol: 'grpc' }), ask(ADDRESS_TIMEOUT_MS)])
    const isSlow =
      endpoint.probe?.protocol === 'grpc' && reply instanceof WeirError && reply.code === ErrorCode.REQUEST_TIMED_OUT
    return { ...endpoint, reply: isSlow ? await ask(SLOW_NODE_TIMEOUT_MS) : reply }
  }

  #examineListeners({ address: grpc, httpAddress, id, kafkaAddress }: BrokerDescription): Promise<Endpoint>[] {
    const node = { kind: 'broker', id } as const
    // Kafka clients are given the gRPC host in place of a wildcard.
    const resolved = (address: string) =>
      isWildcard(address) ? `${parseAddress(grpc)?.host}:${parseAddress(address)?.port}` : address
    return [
      ...Array.from(readListeners(kafkaAddress) ?? [], ([listener, address]) =>
        this.#examineKafka({ address: resolved(address), protocol: 'kafka', node, listener }, grpc)
      ),
      ...(httpAddress === '' ? [] : [this.#examine({ address: resolved(httpAddress), protocol: 'http', node })])
    ]
  }

  async #examineKafka(given: Omit<Endpoint, 'probe'>, grpc: string): Promise<Endpoint> {
    const endpoint = await this.#examine(given)
    if (endpoint.probe?.isClosed !== true) return endpoint
    const asked = this.#client.callAt(grpc, methods.node.describeNode, {}, ADDRESS_TIMEOUT_MS)
    const node = await this.#checks.settle(asked, 2 * ADDRESS_TIMEOUT_MS)
    return node instanceof WeirError ? endpoint : { ...endpoint, reachedLimit: node.reachedConnectionLimit }
  }

  async #ask(address: string, timeoutMs: number): Promise<NodeReply> {
    const client = this.#client
    const request = { topics: [NO_TOPIC], describeConnection: true }
    const ask = () => client.callUnchecked(address, methods.data.getMetadata, request, timeoutMs)
    try {
      // The first request opens the connection and authenticates, so only the second is fast enough to compare clocks.
      await ask()
    } catch (error) {
      if (error instanceof WeirError && error.code === ErrorCode.UNSUPPORTED_VERSION)
        return this.#askController(address)
      throw error
    }
    const sentMs = client.ports.clock.wallMs()
    const startMs = client.nowMs
    const { brokers, clusterId, connection } = await ask()
    const roundTripMs = client.nowMs - startMs
    if (!connection) return { kind: 'broker', id: undefined, clusterId, brokers }
    const skew = { aheadMs: connection.timeMs - (sentMs + roundTripMs / 2), roundTripMs }
    return { kind: 'broker', id: connection.brokerId, clusterId, brokers, principal: connection.principal, skew }
  }

  async #askController(address: string): Promise<NodeReply> {
    const { brokers, id, join } = await this.#client.callUnchecked(
      address,
      methods.node.describeNode,
      {},
      ADDRESS_TIMEOUT_MS
    )
    const listed = brokers.map((broker) => ({ ...broker, rack: '', fenced: false }))
    return { kind: 'controller', id, clusterId: join?.clusterId, brokers: listed }
  }

  /** A broker that does not respond is reported by the checks of its address. */
  async #askForMissingAddOns({ address, id }: BrokerDescription): Promise<SetupObservation['missingAddOns']> {
    const asked = this.#client.callAt(address, methods.node.describeNode, { checkAddOns: true }, ADDRESS_TIMEOUT_MS)
    const node = await this.#checks.settle(asked, ADDRESS_TIMEOUT_MS)
    if (node instanceof WeirError) return []
    return node.missingAddOns?.addOns.map((addOn) => ({ ...addOn, broker: id })) ?? []
  }

  // ---- settings ---------------------------------------------------------------------------------------------

  async #readBrokerSettings(brokers: readonly BrokerDescription[]): Promise<ReadonlyMap<number, Settings>> {
    const found = new Map<number, Settings>()
    await Promise.all(
      brokers.map(async ({ id }) => {
        const describe = () => this.#admin.describeConfigs({ scope: 'broker', name: String(id) })
        const values = await this.#checks.run(`the settings of broker ${id}`, describe)
        if (values !== undefined) found.set(id, settingsOf(values))
      })
    )
    return found
  }

  async #readTopics(): Promise<SetupObservation['topics']> {
    const client = this.#client
    const check = 'the settings of some topics'
    const listed = (await this.#checks.run(check, () => this.#admin.listTopics())) ?? []
    const topics = listed.filter(({ internal }) => !internal)
    if (topics.length > TOPICS_MAX)
      this.#checks.skip(check, `only ${TOPICS_MAX} of ${topics.length} topics are checked`)
    const found = []
    for (let at = 0; at < Math.min(topics.length, TOPICS_MAX); at += TOPICS_PER_REQUEST) {
      const page = topics.slice(at, at + TOPICS_PER_REQUEST)
      const resources = page.map(({ name }) => ({ scope: TOPIC_SCOPE, name }) as const)
      const describe = () =>
        client.callAny(
          methods.admin.describeConfigs,
          { resources, keys: TOPIC_SETTINGS },
          client.nowMs + client.timeoutMs
        )
      const response = await this.#checks.run(check, describe)
      if (response === undefined) break
      for (const [index, { status, values }] of response.resources.entries()) {
        const error = errorOf(status)
        if (error === undefined) found.push({ ...page[index]!, settings: settingsOf(values) })
        else this.#checks.skip(check, error.message)
      }
    }
    return found
  }
}

function settingsOf(values: readonly Pick<ConfigValue, 'key' | 'value' | 'source'>[]): Settings {
  return new Map(values.map(({ key, source, value }) => [key, { value, source }]))
}
