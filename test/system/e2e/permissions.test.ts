// Checks each row of the permission table on a real cluster. A request must be rejected if the client is
// unauthenticated or has no ACLs. It must be served if the user has exactly the listed permission.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { TUNNELED_METHODS } from '../../../broker/wiring/tunneled-methods.ts'
import { ACTIONS, type Action } from '../../../src/lib/access/actions.ts'
import { ErrorCode, WeirError } from '../../../src/lib/base/error-code.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type NewAcl, type Weir } from '../../../src/client/index.ts'
import { findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { initProducerId } from '../../../src/lib/kafka/messages/record-messages.ts'
import { RequestSender, codesIn, METHODS, PASSWORD, SETTINGS } from '../../unit/src/lib/access/callers.ts'
import { GRPC_REQUESTS, sampleFor, type RequestSample } from '../../unit/src/lib/access/grpc-requests.ts'
import { KAFKA_REQUESTS } from '../../unit/src/lib/access/kafka-requests.ts'
import { APIS } from '../../unit/src/lib/kafka/apis.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { PERMISSIONS } from '../../support/permission-table.ts'

/** The Kafka APIs that require no permission. */
const UNRESTRICTED_APIS: readonly string[] = ['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'DescribeCluster']

const STRANGER = 'stranger'
/** The error codes of failed authentication and authorization. */
const DENIAL_CODES: ReadonlySet<unknown> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ErrorCode.SUBJECT_AUTHORIZATION_FAILED,
  ErrorCode.SASL_AUTHENTICATION_FAILED
])

const rows = PERMISSIONS.flatMap((action) => action.requests.map((request) => ({ request, ...action })))

describe('permissions', () => {
  const newDir = scratch('permissions')
  let cluster: LocalCluster
  let admin: Weir
  let ca: string
  let callers: RequestSender

  before(async () => {
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      data: newDir(),
      secure: true,
      schemaRegistry: true,
      logLevel: 'error',
      brokerConfig: SETTINGS,
      controllerConfig: SETTINGS
    })
    const file = readClientFile(cluster.clientFile!)
    ca = file.tls!.ca!
    callers = new RequestSender(cluster)
    admin = await connect(file)
    await admin.admin.createTopic({ name: 'secret', partitions: 1, replicationFactor: 1 })
    await admin.admin.createTopic({ name: 'secret-deleted', partitions: 1, replicationFactor: 1 })
    await admin.admin.deleteTopic('secret-deleted')
    await admin.schemas.register('secret-value', { schema: '"string"' })
    await admin.admin.resetGroup('hidden', 'start', { partitions: [{ topic: 'secret', partition: 0 }], execute: true })
    await useTransactionalId('covert', readFileSync(file.tls!.cert!))
    // Create one user per action, with permission for that action only.
    await Promise.all([STRANGER, ...Object.keys(ACTIONS)].map((name) => admin.admin.setUser(name, PASSWORD)))
    await admin.admin.addAcls(
      Object.entries(ACTIONS).flatMap(([name, action]: [string, Action]) => [
        ruleFor(name, action),
        ...(action.also ?? []).map((more) => ruleFor(name, ACTIONS[more]))
      ])
    )
  })
  after(async () => {
    await admin.close()
    await cluster.close()
  })

  /** Registers a transactional id, so that it appears in listings. */
  async function useTransactionalId(id: string, certificate: Buffer): Promise<void> {
    const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!, {
      ca: readFileSync(ca),
      cert: certificate,
      key: certificate
    })
    await client.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: [id] })
    await until(async () => {
      const { errorCode } = await client.send(initProducerId, 4, { transactionalId: id, transactionTimeoutMs: 10_000 })
      return errorCode === 0 ? undefined : `error ${errorCode}`
    })
    client.close()
  }

  function ruleFor(user: string, { operation, resource }: Action): NewAcl {
    const names: Readonly<Record<string, string>> = {
      TOPIC: 'secret',
      SUBJECT: 'secret',
      GROUP: 'hidden',
      TRANSACTIONAL_ID: 'covert'
    }
    return {
      principal: `User:${user}`,
      operation,
      resourceType: resource,
      resourceName: names[resource] ?? 'kafka-cluster',
      patternType: resource in names ? 'PREFIXED' : 'LITERAL'
    }
  }

  it('are defined for every Kafka API and gRPC method, once per resource type', () => {
    const listed = rows.map(({ request }) => request)
    const kafka = APIS.map(({ name }) => name)
    expect(kafka.filter((name) => !listed.includes(name) && !UNRESTRICTED_APIS.includes(name))).to.deep.equal([])
    expect([...METHODS.keys()].filter((name) => !listed.includes(name))).to.deep.equal([])
    expect(
      [...listed, ...UNRESTRICTED_APIS].filter((name) => !kafka.includes(name) && !METHODS.has(name))
    ).to.deep.equal([])
    for (const name of METHODS.keys()) {
      const resources = rows.filter(({ request }) => request === name).map(({ resource }) => resource)
      expect(resources, name)
        .to.have.length.above(0)
        .and.to.deep.equal([...new Set(resources)])
    }
  })

  it('Admin/UndeleteTopic needs both CREATE and DELETE', async () => {
    const sample = GRPC_REQUESTS['Admin/UndeleteTopic']!
    for (const user of ['createTopic', 'deleteTopic']) {
      expect(outcomeOf(await callers.send(user, 'Admin/UndeleteTopic', sample), sample), user).to.equal('denied')
    }
  })

  it('Backups/RestoreTopic needs both READ and CREATE', async () => {
    const sample = GRPC_REQUESTS['Backups/RestoreTopic']!
    for (const user of ['createTopic', 'fetch']) {
      expect(outcomeOf(await callers.send(user, 'Backups/RestoreTopic', sample), sample), user).to.equal('denied')
    }
  })

  for (const { name, operation, request, resource } of rows) {
    const isForNodes = name === 'actAsNode'
    it(`${request}: ${operation} ${resource}${isForNodes ? ', for nodes only' : ''}`, async () => {
      const isKafka = !METHODS.has(request)
      const sample = sampleFor(isKafka ? KAFKA_REQUESTS : GRPC_REQUESTS, name, request)
      expect(sample, 'the sample request').to.not.equal(undefined)
      const ask = async (user?: string) => outcomeOf(await callers.send(user, request, sample!), sample!)
      expect({ anonymous: await ask(), stranger: await ask(STRANGER), allowed: await ask(name) }).to.deep.equal({
        anonymous: 'denied',
        stranger: 'denied',
        allowed: isForNodes ? 'denied' : 'served'
      })
    })

    if (!TUNNELED_METHODS.some((method) => method === METHODS.get(request))) continue
    it(`${request} through the Kafka listener: ${operation} ${resource}`, async () => {
      const sample = sampleFor(GRPC_REQUESTS, name, request)!
      const ask = async (user?: string) => outcomeOf(await callers.sendTunneled(user, request, sample), sample)
      expect([await ask(), await ask(STRANGER), await ask(name)]).to.deep.equal(['denied', 'denied', 'served'])
    })
  }
})

function outcomeOf(response: unknown, { isList }: RequestSample): string {
  if (response instanceof WeirError) return DENIAL_CODES.has(response.code) ? 'denied' : 'served'
  if (response instanceof Error) {
    return /connection is closed|may not|not authorized|authentication required|expected the certificate of/.test(
      response.message
    )
      ? 'denied'
      : response.message
  }
  if (isList === true) return /secret|hidden|covert/.test(JSON.stringify(response)) ? 'served' : 'denied'
  return codesIn(response).some((code) => DENIAL_CODES.has(code)) ? 'denied' : 'served'
}
