// The connection that `connect` returns. It creates producers, consumers and workers, and closes them when it is closed.

import { weirError } from '../lib/base/error-code.ts'
import { checkConsumerOptions, checkProducerOptions, checkWorkerArguments } from './arguments/arguments.ts'
import { WeirConsumer } from './consumer/consumer.ts'
import { WeirGroupConsumer } from './group/group-consumer.ts'
import { integerOption, TIMEOUT_MS } from './arguments/numeric-options.ts'
import { warnOfExtraArgument } from './arguments/extra-argument.ts'
import { WeirProducer } from './producer/producer.ts'
import { adminOnDemand, searchOnDemand } from './on-demand.ts'
import { ClusterClient } from './cluster/cluster-client.ts'
import { builtinRegistry } from './schema/builtin-registry.ts'
import { WeirTransactionalProducer } from './transaction/transactional-producer.ts'
import { WeirWorker } from './worker/worker.ts'
import type {
  ActiveJob,
  Admin,
  ClientPorts,
  ConnectOptions,
  Consumer,
  ConsumerOptions,
  GroupConsumer,
  GroupConsumerOptions,
  JobHandler,
  Producer,
  ProducerOptions,
  ReadableRecord,
  SchemaRegistry,
  SearchOptions,
  SearchResult,
  TransactionalProducer,
  TransactionalProducerOptions,
  Weir,
  Worker,
  WorkerOptions
} from './types.ts'

const TIMEOUT_MS_DEFAULT = 30_000
/** Longer than a broker may take to parse a schema, so that its verdict arrives before the request is repeated. */
const SCHEMA_ATTEMPT_MS = 12_000

class WeirConnection implements Weir {
  readonly admin: Admin
  readonly #cluster: ClusterClient
  readonly #open = new Set<Producer | TransactionalProducer | Consumer>()
  readonly #workers = new Set<Worker>()
  #schemas: SchemaRegistry | undefined
  #closing: Promise<void> | undefined

  constructor(cluster: ClusterClient, admin: Admin) {
    this.#cluster = cluster
    this.admin = admin
  }

  get schemas(): SchemaRegistry {
    const cluster = this.#cluster
    this.#schemas ??= builtinRegistry(
      (method, request) => cluster.callBroker(method, request, cluster.nowMs + cluster.timeoutMs, SCHEMA_ATTEMPT_MS),
      cluster.ports.random
    )
    return this.#schemas
  }

  producer(options: TransactionalProducerOptions): TransactionalProducer
  producer(options?: ProducerOptions): Producer
  producer(options: ProducerOptions | TransactionalProducerOptions = {}): Producer | TransactionalProducer {
    this.#cluster.lifetime.throwIfEnded()
    checkProducerOptions(options)
    return this.#register(
      'transactionalId' in options
        ? new WeirTransactionalProducer(this.#cluster, options)
        : new WeirProducer(this.#cluster, options)
    )
  }

  consumer(options: GroupConsumerOptions & { readonly accessors: true }): GroupConsumer<ReadableRecord>
  consumer(options: ConsumerOptions & { readonly accessors: true }): Consumer<ReadableRecord>
  consumer(options: GroupConsumerOptions): GroupConsumer
  consumer(options: ConsumerOptions): Consumer
  consumer(options: ConsumerOptions | GroupConsumerOptions): Consumer {
    this.#cluster.lifetime.throwIfEnded()
    checkConsumerOptions(options)
    return this.#register(
      options.group === undefined
        ? new WeirConsumer(this.#cluster, options)
        : new WeirGroupConsumer(this.#cluster, options as GroupConsumerOptions)
    )
  }

  worker(options: WorkerOptions<ActiveJob>, handler: JobHandler<ActiveJob>, extra?: unknown): Worker {
    this.#cluster.lifetime.throwIfEnded()
    checkWorkerArguments(options, handler)
    warnOfExtraArgument('worker', extra)
    const worker = new WeirWorker(this.#cluster, options, handler)
    this.#workers.add(worker)
    worker.onEnd(() => {
      this.#workers.delete(worker)
    })
    return worker
  }

  search(options: SearchOptions): Promise<SearchResult> {
    return searchOnDemand(this.#cluster, options)
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #register<T extends WeirProducer | WeirTransactionalProducer | WeirConsumer | WeirGroupConsumer>(client: T): T {
    this.#open.add(client)
    client.onEnd(() => {
      this.#open.delete(client)
    })
    return client
  }

  async #close(): Promise<void> {
    try {
      // Running handlers may still need the producers.
      if (this.#workers.size > 0) await Promise.allSettled([...this.#workers].map((worker) => worker.close()))
      await Promise.allSettled([...this.#open].map((client) => client.close()))
    } finally {
      this.#cluster.close()
    }
  }
}

/** Resolves when one of the `bootstrap` nodes has responded, or immediately if `lazy` is set. */
export async function openConnection(
  options: ConnectOptions,
  ports: ClientPorts,
  usesSystemNetwork = false
): Promise<Weir> {
  const { signal, tls, token, user } = options
  // An entry may be missing, for example because it comes from an unset environment variable.
  const bootstrap = [...options.bootstrap].filter(Boolean)
  if (bootstrap.length === 0) {
    throw weirError(
      'INVALID_REQUEST',
      'bootstrap is empty',
      'specify the host:port of at least one broker or controller'
    )
  }
  const timeoutMs = integerOption(options.timeoutMs, {
    name: 'timeoutMs',
    ...TIMEOUT_MS,
    defaultValue: TIMEOUT_MS_DEFAULT
  })
  const cluster = new ClusterClient(ports, bootstrap, timeoutMs, typeof token === 'function')
  const abort = () => {
    cluster.close(signal?.reason ?? 'aborted')
  }
  if (signal?.aborted === true) abort()
  else signal?.addEventListener('abort', abort, { once: true })
  cluster.lifetime.onEnd(() => {
    signal?.removeEventListener('abort', abort)
  })
  try {
    if (options.lazy === true) cluster.lifetime.throwIfEnded()
    else await cluster.start(cluster.nowMs + timeoutMs)
    const setup = { bootstrap, tls: tls ?? undefined, user, hasToken: token !== undefined, usesSystemNetwork }
    return new WeirConnection(cluster, adminOnDemand(cluster, setup))
  } catch (error) {
    cluster.close()
    throw error
  }
}
