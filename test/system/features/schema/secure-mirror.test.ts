// Tests ACLs on subjects, and a mirror that follows a registry, between two secured clusters.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { addMirror } from '../../../../src/cli/commands/mirror.ts'
import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile } from '../../../../src/client/index.ts'
import { createAcls, deleteAcls, describeAcls } from '../../../../src/lib/kafka/messages/access-messages.ts'
import { RESOURCE_TYPES } from '../../../../src/lib/metadata/acl.ts'
import { SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { scratch } from '../../../support/scratch.ts'
import { PASSWORD, RequestSender, SETTINGS } from '../../../unit/src/lib/access/callers.ts'
import { run } from '../../../unit/src/cli/fake-process.ts'
import { avro } from './sample-registry.ts'

const SECRET = 'hunter2:of-the-source'
const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1
}

const allow = (user: string, operation: string, resourceType = 'CLUSTER', resourceName = 'kafka-cluster') => ({
  principal: `User:${user}`,
  operation,
  resourceType,
  resourceName
})

describe('schemas in secured clusters @slow', function () {
  this.timeout(180_000)
  const newDir = scratch('secure-schema-mirror')
  const opened: { close(): unknown }[] = []
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close()
  })

  async function start(schemaRegistry: boolean) {
    const cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      data: newDir(),
      secure: true,
      logLevel: 'info',
      controllerConfig: SETTINGS,
      brokerConfig: SETTINGS,
      schemaRegistry
    })
    opened.push(cluster)
    const options = readClientFile(cluster.clientFile!)
    const weir = await connect(options)
    opened.push(weir)
    for (const user of ['viewer', 'operator']) await weir.admin.setUser(user, PASSWORD)
    await weir.admin.addAcls([allow('viewer', 'DESCRIBE'), allow('operator', 'ALTER')])
    return { cluster, admin: weir.admin, schemas: weir.schemas, ca: options.tls!.ca! }
  }

  it('hides ACLs on subjects from Kafka clients', async () => {
    const { admin, cluster } = await start(false)
    await admin.addAcls([allow('viewer', 'READ', 'SUBJECT', 'orders-value')])
    const kafka = await new RequestSender(cluster).connectKafka('operator')
    opened.push(kafka)
    const { resources } = await kafka.send(describeAcls, 3, ANY_ACL)
    expect(resources.map(({ resourceName }) => resourceName)).to.deep.equal(['kafka-cluster'])
    const creation = {
      resourceType: RESOURCE_TYPES.SUBJECT,
      resourceName: 'other',
      resourcePatternType: 3,
      principal: 'User:viewer',
      host: '*',
      operation: 3,
      permissionType: 3
    }
    expect((await kafka.send(createAcls, 3, { creations: [creation] })).results[0]!.errorCode).not.to.equal(0)
    await kafka.send(deleteAcls, 3, { filters: [ANY_ACL] })
    expect((await admin.listAcls()).map(({ resourceName }) => resourceName)).to.deep.equal(['orders-value'])
    expect(JSON.stringify(await admin.listHistory())).to.include('SUBJECT orders-value')
    expect(await admin.removeAcls({ principal: 'User:viewer' })).to.have.length(1)
  })

  it("keeps the registry's topic from a user who may do anything with all topics", async () => {
    const { admin, ca, cluster, schemas } = await start(true)
    await schemas.register('classified', avro('Classified'))
    await admin.addAcls([allow('viewer', 'ALL', 'TOPIC', '*'), allow('viewer', 'ALL', 'GROUP', '*')])
    const weir = await connect({ bootstrap: cluster.bootstrap, tls: { ca }, user: 'viewer', password: PASSWORD })
    opened.push(weir)
    const topic = SCHEMAS_TOPIC
    const topics = [SCHEMAS_TOPIC]
    const attempts: (() => Promise<unknown>)[] = [
      () => weir.consumer({ topics, from: 'start' }).poll(30_000),
      () => weir.search({ topic }),
      () => weir.worker({ topics, group: 'g' }, () => undefined).closed,
      () => weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: { 'min.insync.replicas': '1' } }),
      () => weir.schemas.getVersion('classified', 1)
    ]
    for (const attempt of attempts) expect(await attempt().catch(String), String(attempt)).to.include('not authorized')
  })

  it('follows a Weir source by default only with the permissions on both sides, and never takes hidden for absent', async () => {
    const source = await start(true)
    const target = await start(false)
    await source.schemas.register('classified', avro('Classified'))
    await source.admin.setUser('mirror', PASSWORD)
    await source.admin.addAcls([allow('mirror', 'DESCRIBE_CONFIGS')])
    const operator = await connect({
      bootstrap: target.cluster.bootstrap,
      tls: { ca: target.ca },
      user: 'operator',
      password: PASSWORD
    })
    opened.push(operator)
    const sasl = { mechanism: 'PLAIN', username: 'mirror', password: PASSWORD } as const
    const from = { bootstrap: source.cluster.kafkaBootstrap, tls: { ca: readFileSync(source.ca, 'utf8') }, sasl }
    await operator.admin.createMirror({ name: 'limited', source: from })
    await target.admin.createMirror({ name: 'standby', source: from })
    const statusOf = (name: string) => target.admin.waitForMirror(name, { timeoutMs: 60_000 })
    expect(JSON.stringify((await statusOf('standby')).warnings))
      .to.include('the source hides')
      .and.not.include('classified')

    await target.admin.pauseMirror('standby')
    await source.admin.addAcls(['READ', 'DESCRIBE_CONFIGS'].map((one) => allow('mirror', one, 'SUBJECT', '*')))
    const limited = await statusOf('limited')
    expect(limited.schemaRegistryUrl).to.equal(undefined)
    expect(limited.warnings.find(({ message }) => message.includes('classified'))).to.include({ effect: 'lose' })
    await target.admin.resumeMirror('standby')
    expect(await statusOf('standby')).to.include({ schemaRegistryUrl: 'source', schemaVersions: 1 })
    // Neither cluster's HTTP API is involved, and this one has none.
    expect(await target.schemas.listSchemas()).to.deep.equal(await source.schemas.listSchemas())
  })

  it('follows a registry with the permissions of an import, and reveals no secret or subject', async () => {
    const source = await start(true)
    const target = await start(false)
    for (const subject of ['public', 'classified']) await source.schemas.register(subject, avro(subject))
    await source.admin.setUser('mirror', SECRET)
    await source.admin.addAcls([
      ...['DESCRIBE', 'DESCRIBE_CONFIGS'].flatMap((one) => [
        allow('mirror', one),
        allow('mirror', one, 'SUBJECT', '*')
      ]),
      allow('mirror', 'READ', 'SUBJECT', 'public')
    ])
    const outputs: string[] = []
    const mirror = async (user: string, ...args: string[]) => {
      const login = { bootstrap: target.cluster.bootstrap, tls: { ca: target.ca }, user, password: PASSWORD }
      const { err, out } = await run([addMirror], ['mirror', ...args], { io: { connect: () => connect(login) } })
      outputs.push(out + err)
      return out + err
    }
    const create = (password: string, url = source.cluster.schemaRegistries[0]!) => {
      const file = join(newDir(), 'client.properties')
      const lines = [
        `bootstrap.servers=${source.cluster.kafkaBootstrap.join()}`,
        `security.protocol=SASL_SSL\nssl.ca.location=${source.ca}`,
        `sasl.mechanism=PLAIN\nsasl.username=mirror\nsasl.password=${SECRET}`,
        `basic.auth.user.info=mirror:${password}\nschema.registry.ssl.truststore.location=${source.ca}`
      ]
      writeFileSync(file, lines.join('\n'))
      return mirror('operator', 'create', 'm', '--acls', '--source-config', file, '--schema-registry', url)
    }

    expect(await create(SECRET)).to.include('not authorized to ALTER_CONFIGS the cluster')
    await target.admin.addAcls([allow('operator', 'ALTER_CONFIGS')])
    expect(await create(SECRET)).to.include('not authorized to READ subject "*"')
    await target.admin.addAcls([allow('operator', 'ALL', 'SUBJECT', '*')])
    expect(await create(`${SECRET}?`)).to.include('cannot follow the schema registry')
    expect(await create(SECRET, source.cluster.schemaRegistries[0]!.replace('//', '//a:hunter2@'))).to.include(
      'invalid URL'
    )
    expect(await create(SECRET))
      .to.include('problem: schemas: subject "classified"')
      .and.include('created mirror')
    expect(await mirror('viewer', 'status', 'm'))
      .to.include('not caught up')
      .and.not.include('classified')

    await source.admin.addAcls([allow('mirror', 'READ', 'SUBJECT', '*')])
    expect(await mirror('operator', 'status', 'm', '--wait', '60s')).to.include('(2 versions copied)')
    expect(await target.schemas.listSchemas()).to.deep.equal(await source.schemas.listSchemas())
    expect(await target.admin.listAcls({ resourceType: 'SUBJECT' })).to.have.length(5)
    const nodes = [...target.cluster.controllers, ...target.cluster.brokers]
    const logs = nodes.map(({ logFile }) => readFileSync(logFile, 'utf8'))
    const responses = [await target.admin.listMirrors(), await target.admin.listHistory()]
    expect(JSON.stringify([outputs, logs, responses])).not.to.include('hunter2')
  })
})
