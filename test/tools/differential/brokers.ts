// Starts a real Kafka cluster and a Weir cluster, each with one broker. Both have the same settings, users and
// coordinators.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { createAcls } from '../../../src/lib/kafka/messages/access-messages.ts'
import { describeGroups, findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { initProducerId } from '../../../src/lib/kafka/messages/record-messages.ts'
import { describeTransactions } from '../../../src/lib/kafka/messages/transaction-messages.ts'
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from '../../../src/lib/metadata/acl.ts'
import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { KafkaCluster } from '../bench/peers/kafka/kafka-cluster.ts'
import { KAFKA_SETTINGS, SETTINGS } from '../../unit/broker/group/kafka-responses.ts'
import { findJars } from '../../system/interop/jars.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { secureCluster } from '../../support/secure-cluster.ts'
import { CLUSTER_PERMISSIONS, connectAs, createUsers, passwordOf, USERS } from './users.ts'

export interface Broker {
  readonly name: 'Kafka' | 'Weir'
  readonly address: string
  close(): Promise<void>
}

const READY_MS = 120_000
/** Settings for both brokers. Retention and compaction are delayed, because they make responses timing-dependent. */
const SHARED = {
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  'log.retention.check.interval.ms': '86400000',
  'log.cleaner.backoff.ms': '86400000',
  'group.share.assignment.interval.ms': '0',
  'group.share.max.size': '3'
}
/** In Weir, this is a setting of the controllers. */
const SHORT_LOCKS = { 'group.share.min.record.lock.duration.ms': '1000' }

/**
 * Starts Kafka on `port`, with internal listeners on `port + 10` and `port + 20`. Throws if Java or Maven is missing.
 */
export async function startKafka(port: number): Promise<Broker> {
  const found = await findJars('test/tools/bench/peers/kafka/pom.xml')
  if ('missing' in found) throw new Error(`cannot start Kafka: ${found.missing}`)
  const dir = mkdtempSync(join(tmpdir(), 'weir-differential-'))
  const listeners = `CLIENT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 10},BROKER://127.0.0.1:${port + 20}`
  const jaas = (mechanism: string, module: string) => ({
    [`listener.name.client.${mechanism}.sasl.jaas.config`]: `org.apache.kafka.common.security.${module};`
  })
  const passwords = USERS.map((user) => `user_${user}="${passwordOf(user)}"`).join(' ')
  const kafka = new KafkaCluster(found.classpath, dir, port, {
    nodes: 1,
    heapMib: 1024,
    isMeasured: false,
    settings: {
      ...KAFKA_SETTINGS,
      ...SHARED,
      ...SHORT_LOCKS,
      listeners,
      'advertised.listeners': listeners,
      // The node's internal connections use the ANONYMOUS principal.
      'super.users': 'User:admin;User:ANONYMOUS',
      'listener.security.protocol.map': 'CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT',
      'inter.broker.listener.name': 'BROKER',
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      ...jaas('plain', `plain.PlainLoginModule required ${passwords}`),
      ...jaas('scram-sha-256', 'scram.ScramLoginModule required'),
      ...jaas('scram-sha-512', 'scram.ScramLoginModule required'),
      'log.initial.task.delay.ms': '86400000',
      'controller.quorum.append.linger.ms': '0',
      'group.coordinator.append.linger.ms': '0',
      'group.share.assignor.offload.enable': 'false',
      'share.coordinator.append.linger.ms': '0',
      'share.coordinator.state.topic.min.isr': '1',
      'share.coordinator.state.topic.num.partitions': '1',
      'share.coordinator.state.topic.replication.factor': '1',
      'errors.deadletterqueue.topic.name.prefix': '',
      'connection.failed.authentication.delay.ms': '0',
      // A long session timeout keeps the only broker from being fenced on a busy machine.
      'broker.session.timeout.ms': '120000'
    }
  })
  const close = async () => {
    await kafka.stop('SIGKILL')
    await kafka.close()
    rmSync(dir, { recursive: true, force: true })
  }
  return prepare({ name: 'Kafka', address: kafka.bootstrap, close }, async () => {
    await kafka.start()
    await withClient(connectAs(kafka.bootstrap, 'admin'), createUsers)
  })
}

/** Starts a Weir cluster in this process, with its data in memory. */
export async function startWeir(): Promise<Broker> {
  // ACLs need TLS between the nodes.
  const dir = mkdtempSync(join(tmpdir(), 'weir-differential-'))
  const secure = await secureCluster(dir)
  const address = secure.cluster.broker(1).kafkaAddress
  const close = () =>
    secure.cluster.close().finally(() => {
      rmSync(dir, { recursive: true, force: true })
    })
  return prepare({ name: 'Weir', address, close }, async () => {
    await withClient(KafkaClient.connect(address), createUsers)
    await secure.restart(
      { 'super.users': 'User:admin' },
      {
        ...SETTINGS,
        ...SHARED,
        'kafka.listen': `CLIENT://${address}`,
        'kafka.security': 'CLIENT:SASL_PLAINTEXT'
      },
      SHORT_LOCKS
    )
  })
}

async function prepare(broker: Broker, start: () => Promise<void>): Promise<Broker> {
  try {
    await start()
    await withClient(connectAs(broker.address, 'admin'), async (client) => {
      await grantClusterPermissions(client)
      await loadCoordinators(client)
    })
    return broker
  } catch (error) {
    await broker.close()
    throw error
  }
}

async function withClient(connecting: Promise<KafkaClient>, use: (client: KafkaClient) => Promise<void>) {
  const client = await connecting
  await use(client).finally(() => {
    client.close()
  })
}

async function grantClusterPermissions(client: KafkaClient): Promise<void> {
  const creations = USERS.flatMap((user) =>
    CLUSTER_PERMISSIONS[user].map((operation) => ({
      resourceType: RESOURCE_TYPES.CLUSTER,
      resourceName: 'kafka-cluster',
      resourcePatternType: PATTERN_TYPES.LITERAL,
      principal: `User:${user}`,
      host: '*',
      operation: OPERATIONS[operation],
      permissionType: PERMISSIONS.ALLOW
    }))
  )
  const { results } = await client.send(createAcls, createAcls.last, { creations })
  const failed = results.find(({ errorCode }) => errorCode !== 0)
  if (failed !== undefined) throw new Error(`failed to create an ACL: ${failed.errorMessage}`)
}

async function loadCoordinators(client: KafkaClient): Promise<void> {
  // 50 keys are enough to cover every partition of the group and transaction coordinators' internal topics.
  const names = Array.from({ length: 50 }, (_, index) => `any-${index}`)
  await until(async () => {
    for (const keyType of [0, 1]) await client.send(findCoordinator, 4, { keyType, coordinatorKeys: names })
    const { groups } = await client.send(describeGroups, 0, { groups: names })
    const { transactionStates } = await client.send(describeTransactions, 0, { transactionalIds: names })
    const producer = await client.send(initProducerId, 0, { transactionTimeoutMs: 0 })
    const failed = [...groups, ...transactionStates, producer].find(
      ({ errorCode }) => errorCode !== 0 && errorCode !== ErrorCode.TRANSACTIONAL_ID_NOT_FOUND
    )
    return failed === undefined ? undefined : `a coordinator responds with error ${failed.errorCode}`
  }, READY_MS)
}
