// The cluster that the fuzzer sends its requests to: real processes on loopback, in a temporary directory.

import { generateKeyPairSync } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext, type SecureContext } from 'node:tls'
import { pathToFileURL } from 'node:url'

import { parseAddress } from '../../../src/lib/base/address.ts'
import { ErrorCode, WeirError } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { FAIL_FAST_VARIABLE } from '../../../src/lib/observe/internal-errors.ts'
import { builtPath, makeTempDir } from '../../support/paths.ts'
import { validStep } from './conversation.ts'
import { LISTENERS, type FuzzListener } from './listeners.ts'
import type { FuzzEndpoint, ClientIdentity } from './protocol.ts'
import { AUDIENCE, ISSUER, PASSWORD, USER } from './protocols/credentials.ts'
import { buildRequest } from './request-builder.ts'
import { EXISTING_ID, IssuedValues, SHARED_QUEUE, type ConversationResources } from './vocabulary.ts'
import { WatchedNode, type PropertyViolation } from './watched-node.ts'

const DEAD_LETTER_TOPIC = 'topic-dead'
const TOPICS = [
  { name: 'topic' },
  { name: 'topic-compacted', configs: { 'cleanup.policy': 'compact', 'compression.type': 'gzip' } }
]
/**
 * If a cluster has more partitions than this, the fuzzer starts a new cluster, which is faster than deleting the
 * partitions.
 */
const PARTITIONS_MAX = 300
/** The size of each topic's first record. It is large, so that a request that reads it many times is expensive. */
const FIRST_RECORD_BYTES = 256 * 1024
/** The first record does not fit in the cache, so every read of it allocates a buffer. */
const BROKER_CONFIG = { 'log.tail.cache.bytes': String(FIRST_RECORD_BYTES / 2) }
const RESET_OPTIONS = { partitions: [{ topic: 'topic' }], execute: true }
const CALL_TIMEOUT_MS = 20_000
/**
 * A long session timeout, because the default could fence a healthy broker on a busy machine. Event loop stalls are
 * measured separately.
 */
const CONTROLLER_CONFIG = { 'broker.session.timeout.ms': '30000' }
const TOKEN_KEYS = generateKeyPairSync('ed25519')

export class TargetCluster {
  readonly #cluster: LocalCluster
  readonly #directory: ReturnType<typeof makeTempDir>
  readonly #secureContexts = new Map<ClientIdentity, SecureContext>()
  #nodes: readonly WatchedNode[] = []
  #weir: Weir | undefined
  #topics: readonly Pick<ConversationResources, 'topicId' | 'leaderEpoch'>[] = []
  #names = 0
  #brokerEpoch = -1

  private constructor(cluster: LocalCluster, directory: ReturnType<typeof makeTempDir>) {
    this.#cluster = cluster
    this.#directory = directory
  }

  static async start(secure: boolean): Promise<TargetCluster> {
    const directory = makeTempDir('fuzz')
    const saslConfig = secure ? saslSettings(directory.path) : {}
    const cluster = await withMonitor(() =>
      LocalCluster.start({
        controllers: 1,
        brokers: 1,
        port: 'free',
        logLevel: 'info',
        secure,
        schemaRegistry: true,
        temporaryRoot: directory.path,
        brokerConfig: { ...saslConfig, ...BROKER_CONFIG },
        controllerConfig: { ...saslConfig, ...CONTROLLER_CONFIG }
      })
    )
    const target = new TargetCluster(cluster, directory)
    try {
      await target.#prepare()
      return target
    } catch (error) {
      await target.close()
      throw error
    }
  }

  async #prepare(): Promise<void> {
    const { bootstrap, brokers, clientFile, controllers } = this.#cluster
    const tls = { ca: this.#securePath('ca'), cert: this.#securePath('clients/admin') }
    this.#weir = await connect({ bootstrap, timeoutMs: CALL_TIMEOUT_MS, ...(clientFile === undefined ? {} : { tls }) })
    await this.#restoreFixtures()
    // The first transaction creates the transaction state topic.
    const producer = this.#weir.producer({ transactionalId: EXISTING_ID })
    await producer.transaction((transaction) => transaction.send({ topic: 'topic', value: 'value' }))
    await producer.close()
    if (clientFile === undefined && !(await this.restore())) {
      throw new Error('the fuzzer could not register its second broker: check the samples for BrokerLink/Register')
    }
    this.#nodes = await Promise.all([...brokers, ...controllers].map((node) => WatchedNode.watch(node)))
  }

  get nodes(): readonly WatchedNode[] {
    return this.#nodes
  }

  endpoint({ node, port }: FuzzListener, identity: ClientIdentity): FuzzEndpoint {
    const [target] = node === 'broker' ? this.#cluster.brokers : this.#cluster.controllers
    return {
      port: parseAddress(target![port])!.port,
      identity,
      tokenKey: TOKEN_KEYS.privateKey,
      secureContext:
        identity === 'open'
          ? undefined
          : getOrCreate(this.#secureContexts, identity, () => this.#secureContext(identity))
    }
  }

  #secureContext(identity: ClientIdentity): SecureContext {
    const read = (name: string) => readFileSync(this.#securePath(name))
    const pem = identity === 'admin' ? read('clients/admin') : identity === 'node' ? read('broker-1') : undefined
    return createSecureContext({ ca: read('ca'), ...(pem === undefined ? {} : { cert: pem, key: pem }) })
  }

  subject(seed: number): ConversationResources {
    const { configFile, grpc } = this.#cluster.brokers[0]!
    const config = JSON.parse(readFileSync(configFile, 'utf8')) as Record<string, string>
    const index = seed % TOPICS.length
    return {
      topic: TOPICS[index]!.name,
      ...this.#topics[index]!,
      fresh: `t${this.#names++}-`,
      clusterId: config['cluster.id']!,
      brokerAddress: grpc,
      brokerEpoch: this.#brokerEpoch
    }
  }

  async check(command: 'measure' | 'collect'): Promise<PropertyViolation[]> {
    return (await Promise.all(this.#nodes.map((node) => node.check(command)))).flat()
  }

  /**
   * Reverts the changes made by valid administrative requests. Resolves with false if the cluster should be replaced
   * instead, and rejects if the cluster can no longer serve a client.
   */
  async restore(): Promise<boolean> {
    const { admin } = this.#weir!
    const [{ brokers, health }, quotas] = await Promise.all([admin.describeCluster(), admin.listQuotas()])
    const isOwnBrokerActive = brokers.some(({ id, state }) => id === 1 && state === 'active')
    if (!isOwnBrokerActive || health.partitions > PARTITIONS_MAX || quotas.length > PARTITIONS_MAX) return false
    for (const { entity, limits } of quotas) {
      await admin.setQuota(entity, Object.fromEntries(Object.keys(limits).map((key) => [key, null])))
    }
    for (const { name } of await admin.listTopics())
      if (name.startsWith('topic')) await admin.deleteTopic(name, { purge: true })
    const isRegistered = this.#cluster.clientFile !== undefined || (await this.#registerSecondBroker())
    await this.#restoreFixtures()
    return isRegistered
  }

  /** Resolves with false if the controller does not accept the registration. */
  async #registerSecondBroker(): Promise<boolean> {
    const listener = LISTENERS.find(({ name }) => name === 'controller-grpc')!
    const step = validStep('BrokerLink/Register')
    const [fields] = listener.protocol.messages.find(({ name }) => name === step.message)!.versions
    const issued = new IssuedValues()
    const session = listener.protocol.connect(this.endpoint(listener, 'open'))
    const request = buildRequest(step, fields!, {
      subject: this.subject(0),
      issued,
      accepted: new Set(),
      elementsMax: 0
    })
    const timeout = sleep(CALL_TIMEOUT_MS, undefined, { ref: false })
    issued.learn((await Promise.race([session.send(step, request), timeout]))?.response)
    session.disconnect()
    this.#brokerEpoch = Number(issued.get('brokerEpoch') ?? -1)
    return this.#brokerEpoch > 0
  }

  async #restoreFixtures(): Promise<void> {
    const weir = this.#weir!
    const { admin } = weir
    this.#topics = await Promise.all(
      TOPICS.map(async (topic) => {
        const replicas = this.#brokerEpoch > 0 ? [1, 2] : [1]
        await admin.createTopic({ ...topic, assignment: [replicas, replicas] })
        await admin.waitForTopic(topic.name, CALL_TIMEOUT_MS)
        const { partitions, topicId } = await admin.describeTopic(topic.name)
        return { topicId, leaderEpoch: partitions[0]!.leaderEpoch }
      })
    )
    await admin.createTopic({ name: DEAD_LETTER_TOPIC, assignment: [[1]] })
    await admin.alterConfigs(
      { scope: 'group', name: SHARED_QUEUE },
      { set: { 'errors.deadletterqueue.topic.name': DEAD_LETTER_TOPIC } }
    )
    const producer = weir.producer({ deliveryTimeoutMs: CALL_TIMEOUT_MS })
    const value = 'v'.repeat(FIRST_RECORD_BYTES)
    await Promise.all(TOPICS.map(({ name }) => producer.send({ topic: name, partition: 0, key: 'key', value })))
    await producer.close()
    await admin.resetGroup(EXISTING_ID, 'start', RESET_OPTIONS)
    await admin.resetQueue(SHARED_QUEUE, 'start', RESET_OPTIONS).catch((error: unknown) => {
      // The session of an earlier conversation's worker may not have expired yet.
      if (!(error instanceof WeirError) || error.code !== ErrorCode.NON_EMPTY_GROUP) throw error
    })
    await weir.schemas.setMode('READWRITE')
    await weir.schemas.register(EXISTING_ID, { schema: '"string"' })
    if (this.#cluster.clientFile === undefined) return
    if (!(await admin.listUsers()).some(({ name }) => name === USER)) await admin.setUser(USER, PASSWORD)
    const allowed = { principal: `User:${USER}`, patternType: 'PREFIXED', resourceName: 't', operation: 'ALL' } as const
    await admin.addAcls(
      (['TOPIC', 'GROUP', 'TRANSACTIONAL_ID', 'SUBJECT'] as const).map((resourceType) => ({ ...allowed, resourceType }))
    )
  }

  #securePath(name: string): string {
    return join(this.#cluster.data, 'secure', `${name}.pem`)
  }

  async close(): Promise<void> {
    for (const node of this.#nodes) node.close()
    await this.#weir?.close()
    this.#cluster.killAll()
    await this.#cluster.close()
    this.#directory.remove()
  }
}

/** Returns settings that enable every SASL mechanism. Writes the public key that verifies tokens to `directory`. */
function saslSettings(directory: string): Record<string, string> {
  const file = join(directory, 'jwks.json')
  writeFileSync(file, JSON.stringify({ keys: [{ ...TOKEN_KEYS.publicKey.export({ format: 'jwk' }), kid: 'key' }] }))
  return {
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(file).href,
    'sasl.oauthbearer.expected.issuer': ISSUER,
    'sasl.oauthbearer.expected.audience': AUDIENCE
  }
}

/**
 * Runs `start` with an environment that makes the nodes preload the monitor. Fail-fast is disabled, so nodes log
 * internal errors as in production, and the fuzzer finds them in the logs.
 */
async function withMonitor<T>(start: () => Promise<T>): Promise<T> {
  const original = process.env
  const monitor = pathToFileURL(builtPath('test/tools/fuzz/monitor/main.ts')).href
  process.env = {
    ...original,
    [FAIL_FAST_VARIABLE]: '0',
    NODE_OPTIONS: `${original.NODE_OPTIONS ?? ''} --import=${monitor}`
  }
  try {
    return await start()
  } finally {
    process.env = original
  }
}
