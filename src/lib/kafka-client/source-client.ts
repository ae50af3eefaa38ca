// Finds the brokers of a source cluster and keeps shared connections to them.

import { noop, runSliced } from '../base/async.ts'
import { weirError, WeirError } from '../base/error-code.ts'
import { printable } from '../base/printable.ts'
import { isError } from '../base/realms.ts'
import type { Api } from '../kafka/api.ts'
import { metadata } from '../kafka/messages/cluster-messages.ts'
import { fetch } from '../kafka/messages/record-messages.ts'
import { tunnel } from '../kafka/messages/tunnel-messages.ts'
import type { Received, Sent, Shape } from '../kafka/schema.ts'
import { OFFSETS_TOPIC } from '../metadata/topic-name.ts'
import type { Method, Timer, Timers } from '../ports.ts'
import { BrokerConnection, METADATA_OPTIONS, type ConnectionContext } from './broker-connection.ts'
import type { KafkaSource, SendOptions, SourceConfig, SourceMetadata, SourcePorts } from './kafka-source.ts'
import { SaslClient } from './sasl-client.ts'
import { sourceMetadataOf } from './source-metadata.ts'

/** Requests for any broker move to the next one after this long, because an isolated broker serves stale metadata. */
const ROTATE_MS = 10_000
/** How long a connection attempt runs alone before the next address is tried as well. */
const STAGGER_MS = 1_000
/** The number of advertised addresses that are tried before the configured ones. */
const ADVERTISED_TRIES_MAX = 3
const KAFKA_3_1_METADATA_VERSION = 12
const CONNECTIONS_MAX = 2_000
const CALL_TIMEOUT_MS = 10_000
/** The connection waits this much longer than the source works on a call, so that the source reports the timeout. */
const CALL_MARGIN_MS = 5_000
const ERROR_LENGTH_MAX = 1_000

/** Returns a client that connects on first use. */
export function openKafkaSource(ports: SourcePorts, config: SourceConfig): KafkaSource {
  return new SourceClient({ ports, config, sasl: new SaslClient(ports, config) })
}

class SourceClient implements KafkaSource {
  readonly #context: ConnectionContext
  readonly #open = new Set<BrokerConnection>()
  /** The shared connections that are open or being opened, by address. */
  readonly #shared = new Map<string, Promise<BrokerConnection>>()
  /** Fetches have their own, because a byte quota suspends the whole connection. */
  readonly #sharedForFetches = new Map<string, Promise<BrokerConnection>>()
  /** So do tunneled calls, which may wait for a coordinator or a controller. */
  readonly #sharedForCalls = new Map<string, Promise<BrokerConnection>>()
  #brokers: ReadonlyMap<number, string> = new Map()
  #any: { readonly connection: BrokerConnection; readonly untilMs: number } | undefined
  #choosing: Promise<BrokerConnection> | undefined
  #rotations = 0
  #hasOffsetsTopic = false
  #isClosed = false

  constructor(context: ConnectionContext) {
    this.#context = context
  }

  async metadata(topics?: readonly string[], { withOperations = false } = {}): Promise<SourceMetadata> {
    const named = topics?.includes(OFFSETS_TOPIC) && (await this.#mayCreateOffsetsTopic()) ? undefined : topics
    const request = {
      topics: named?.map((name) => ({ name })) ?? null,
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: withOperations
    }
    const found = sourceMetadataOf(await this.send('any', metadata, request, METADATA_OPTIONS))
    // A broker that has just started lists no brokers and no topics, which must not be taken for their deletion.
    if (found.brokers.size === 0) {
      this.#any = undefined
      throw weirError('BROKER_NOT_AVAILABLE', 'the source lists no live brokers')
    }
    this.#brokers = found.brokers
    this.#hasOffsetsTopic ||= found.topics.get(OFFSETS_TOPIC)?.errorCode === 0
    if (named === topics) return found
    return { ...found, topics: new Map([...found.topics].filter(([name]) => topics!.includes(name))) }
  }

  /** An old broker creates an internal topic that a request names, whatever `allowAutoTopicCreation` says. */
  async #mayCreateOffsetsTopic(): Promise<boolean> {
    return !this.#hasOffsetsTopic && (await this.#anyBroker()).versionOf(metadata) < KAFKA_3_1_METADATA_VERSION
  }

  async broker(brokerId: number | 'any', pool = this.#shared): Promise<BrokerConnection> {
    if (brokerId === 'any') return this.#anyBroker()
    if (!pool.has(this.#brokers.get(brokerId) ?? '')) await this.metadata([])
    const address = this.#brokers.get(brokerId)
    if (address === undefined) throw weirError('BROKER_NOT_AVAILABLE', `source broker ${brokerId} is not available`)
    return this.#sharedTo(address, pool)
  }

  async send<Req extends Shape, Res extends Shape>(
    brokerId: number | 'any',
    api: Api<Req, Res>,
    request: Sent<Req>,
    options?: SendOptions
  ): Promise<Received<Res>> {
    const pool = api.key === fetch.key ? this.#sharedForFetches : this.#shared
    return retryingOnce(
      () => this.broker(brokerId, pool),
      (connection) => connection.send(api, request, options)
    )
  }

  isWeir(): Promise<boolean> {
    return retryingOnce(
      () => this.#anyBroker(),
      (connection) => connection.negotiateTunnel()
    )
  }

  async call<Req, Res>(
    brokerId: number | 'any',
    method: Method<Req, Res>,
    request: Req,
    timeoutMs = CALL_TIMEOUT_MS
  ): Promise<Res> {
    const pool = this.#sharedForCalls
    const sent = { method: method.path, timeoutMs: Math.ceil(timeoutMs), message: method.encodeRequest(request) }
    const {
      errorCode: code,
      errorHint,
      errorMessage,
      message
    } = await retryingOnce(
      async () =>
        brokerId === 'any' ? this.#sharedTo((await this.#anyBroker()).address, pool) : this.broker(brokerId, pool),
      async (connection) => {
        if (await connection.negotiateTunnel())
          return connection.send(tunnel, sent, { timeoutMs: timeoutMs + CALL_MARGIN_MS })
        throw weirError('UNSUPPORTED_VERSION', `source broker ${connection.address}: it is not Weir 0.5 or later`)
      }
    )
    if (code !== 0) {
      const quoted = (text: string | null) => printable((text ?? '').slice(0, ERROR_LENGTH_MAX))
      throw new WeirError({
        code,
        message: quoted(errorMessage),
        ...(errorHint !== null && { hint: quoted(errorHint) })
      })
    }
    try {
      const steps = method.inSteps?.decodeResponse(message, true)
      return steps === undefined ? method.decodeResponse(message) : await runSliced(this.#context.ports.timers, steps)
    } catch (error) {
      if (!isError(error, RangeError)) throw error
      throw weirError('NETWORK_EXCEPTION', `the source sent a malformed response to ${method.path}: ${error.message}`)
    }
  }

  async connect(address: string): Promise<BrokerConnection> {
    this.#checkCanConnect()
    return this.#connect(address, noop)
  }

  close(): void {
    this.#isClosed = true
    for (const connection of this.#open) connection.close()
  }

  #checkCanConnect(): void {
    if (this.#isClosed) throw weirError('NETWORK_EXCEPTION', 'the client of the source is closed')
    if (this.#open.size < CONNECTIONS_MAX) return
    throw weirError('NETWORK_EXCEPTION', `the limit of ${CONNECTIONS_MAX} connections to the source is reached`)
  }

  async #connect(address: string, onClose: () => void): Promise<BrokerConnection> {
    const connection: BrokerConnection = new BrokerConnection(this.#context, address, () => {
      this.#open.delete(connection)
      onClose()
    })
    this.#open.add(connection)
    await connection.handshake()
    return connection
  }

  async #sharedTo(address: string, pool = this.#shared): Promise<BrokerConnection> {
    const existing = pool.get(address)
    if (existing !== undefined) return existing
    this.#checkCanConnect()
    const opening = this.#connect(address, () => pool.delete(address))
    pool.set(address, opening)
    return opening
  }

  #anyBroker(): Promise<BrokerConnection> {
    const any = this.#any
    if (any?.connection.isClosed === false && this.#context.ports.clock.monotonicMs() < any.untilMs) {
      return Promise.resolve(any.connection)
    }
    return (this.#choosing ??= this.#chooseBroker().finally(() => (this.#choosing = undefined)))
  }

  async #chooseBroker(): Promise<BrokerConnection> {
    const { config, ports } = this.#context
    const turn = this.#rotations++
    const advertised = rotated([...this.#brokers.values()].sort(), turn).slice(0, ADVERTISED_TRIES_MAX)
    const addresses = new Set([...advertised, ...rotated(config.source.addresses, turn)])
    const connection = await firstToConnect(ports.timers, [...addresses], (address) => this.#sharedTo(address))
    this.#any = { connection, untilMs: ports.clock.monotonicMs() + ROTATE_MS }
    return connection
  }
}

/** If the connection breaks, repeats `use` on a new one. */
async function retryingOnce<T>(
  connect: () => Promise<BrokerConnection>,
  use: (connection: BrokerConnection) => Promise<T>
): Promise<T> {
  const connection = await connect()
  try {
    return await use(connection)
  } catch (error) {
    if (!(error instanceof WeirError) || error.name !== 'NETWORK_EXCEPTION') throw error
    return use(await connect())
  }
}

function rotated<T>(items: readonly T[], by: number): T[] {
  return items.map((_, index) => items[(index + by) % items.length]!)
}

/** Tries the addresses in order. If all fail, prefers the error of a broker that responded, such as a rejected login. */
function firstToConnect(
  timers: Timers,
  addresses: readonly string[],
  connect: (address: string) => Promise<BrokerConnection>
): Promise<BrokerConnection> {
  return new Promise((resolve, reject) => {
    const waiting = [...addresses]
    const errors: WeirError[] = []
    let timer: Timer | undefined
    const onConnected = (connection: BrokerConnection) => {
      waiting.length = 0
      if (timer !== undefined) timers.cancel(timer)
      resolve(connection)
    }
    const onFailed = (error: unknown) => {
      if (errors.push(error as WeirError) < addresses.length) tryNext()
      else reject(errors.find(({ retriable }) => !retriable) ?? errors[0]!)
    }
    const tryNext = () => {
      if (timer !== undefined) timers.cancel(timer)
      const address = waiting.shift()
      if (waiting.length > 0) timer = timers.after(STAGGER_MS, tryNext)
      if (address !== undefined) connect(address).then(onConnected, onFailed)
    }
    if (addresses.length === 0) reject(weirError('NETWORK_EXCEPTION', 'the source has no address'))
    tryNext()
  })
}
