// Lets a mirror follow the schema registry of another cluster.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { readRegistryProperties } from '../../../../src/cli/mirror/client-properties.ts'
import { secureNodes } from '../../../../src/cli/secure/secure-files.ts'
import { SCHEMA_ID_GAP } from '../../../../src/lib/metadata/schema-registry.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { customCertificate } from '../../../support/custom-certificate.ts'
import { until } from '../../../support/ledger.ts'
import { scratch } from '../../../support/scratch.ts'
import { startProxy } from './registry-proxy.ts'
import { avro, contentsOf, errorCodeOf, fillRegistry } from './sample-registry.ts'

const WAIT = { timeoutMs: 60_000 }

describe('a mirror that follows a schema registry @slow', function () {
  this.timeout(180_000)
  const newDir = scratch('schema-mirror')
  const opened: { close(): unknown }[] = []
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close()
  })

  async function start(brokers: number) {
    const source = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: 'orders', partitions: 1 }] })
    opened.push(source)
    // The first request starts the HTTP process.
    await (await fetch(`${source.schemaRegistry}/subjects`)).text()
    const target = await startCluster({ controllers: 1, brokers })
    opened.push(target)
    const { schemas: original } = await source.connect()
    const { admin, schemas: copy } = await target.connect()
    const mirror = {
      name: 'm',
      source: { bootstrap: source.kafkaBootstrap },
      schemaRegistry: { url: source.schemaRegistry }
    }
    return { admin, copy, mirror, original, source, target }
  }

  it('follows every change through a failover, and is read-only until the promotion', async () => {
    const { admin, copy, mirror, original, target } = await start(3)
    await fillRegistry(original)
    expect(await admin.createMirror(mirror)).to.deep.include({ schemaVersions: 7, problems: [] })
    const { managerId } = await admin.waitForMirror('m', WAIT)
    expect(await contentsOf(copy)).to.deep.equal(await contentsOf(original))
    expect(await copy.register('orders', avro('Order', 'int'))).to.include({ id: 2 })
    expect(await copy.register('own', avro('Own')).catch(errorCodeOf)).to.equal(42205)
    expect(await copy.deleteSubject('orders').catch(errorCodeOf)).to.equal(42205)
    expect(await admin.createMirror({ ...mirror, name: 'second' }).catch(String)).to.include('already follows')

    const { id } = await original.register('new', avro('New'))
    await until(() => copy.getSchema(id).then(() => undefined, String), 25_000)

    await target.broker(managerId).kill()
    await original.deleteConfig({ subject: 'orders' })
    await original.deleteSubject('json')
    for (const subject of ['machine', 'part']) await original.deleteSubject(subject, { permanent: true })
    await original.register('part', avro('Replacement'))
    await admin.waitForMirror('m', WAIT)
    expect(await contentsOf(copy)).to.deep.equal(await contentsOf(original))
    expect(await admin.verifyMirror('m')).to.deep.include({ identical: true, schemas: { versions: 7, problems: [] } })

    // Neither change adds an id, so only a comparison finds them.
    await original.register('last', avro('Order'))
    for (const permanent of [false, true]) await original.deleteSubject('a/b.proto', { permanent })
    await admin.promoteMirror('m')
    expect(await copy.listSchemas()).to.deep.equal(await original.listSchemas())
    expect(await copy.getSchema(3)).to.include({ type: 'PROTOBUF' })
    expect((await copy.register('own', avro('Own'))).id).to.be.above(SCHEMA_ID_GAP)
  })

  it('copies an encryption rule, and is promoted only if its subject is accepted', async () => {
    const { admin, copy, mirror, original } = await start(1)
    const ruleSet = { domainRules: [{ name: 'card', type: 'ENCRYPT', tags: ['PII'] }] }
    await original.register('cards-value', { ...avro('Card'), ruleSet })
    await admin.createMirror(mirror)
    expect(await admin.promoteMirror('m', { waitMs: 60_000 }).catch(String)).to.include('no key registry')
    await admin.promoteMirror('m', { accept: ['schemas:cards-value'] })
    expect(await copy.getVersion('cards-value')).to.deep.equal(await original.getVersion('cards-value'))
  })

  it('skips the ids that it has not seen when the promotion is forced', async () => {
    const { admin, copy, mirror, original, source } = await start(1)
    await original.register('seen', avro('Seen'))
    await admin.createMirror(mirror)
    await admin.waitForMirror('m', WAIT)
    const preview = await admin.promoteMirror('m', { force: true, validateOnly: true })
    expect(preview.warnings.map(({ code }) => code)).to.include('schemas')
    await admin.pauseMirror('m')
    const unseen = await original.register('unseen', avro('Unseen'))
    expect(await copy.register('own', avro('Own')).catch(errorCodeOf)).to.equal(42205)
    await source.close()
    await admin.resumeMirror('m')
    const { warnings } = await admin.promoteMirror('m', { force: true })
    expect(warnings.map(({ code }) => code)).to.include('schemas')
    await admin.deleteMirror('m')
    const { id } = await copy.register('own', avro('Own'))
    expect(id - unseen.id).to.be.within(SCHEMA_ID_GAP, 10 * SCHEMA_ID_GAP)
    expect(await copy.register('next', avro('Next'))).to.include({ id: id + 1 })
  })

  it("never replaces this cluster's schemas, and is not promoted while one conflicts", async () => {
    const { admin, copy, mirror, original } = await start(1)
    await copy.register('own', avro('Own'))
    expect(await admin.createMirror(mirror).catch(String)).to.include('the source lacks version 1 of subject "own"')
    await copy.deleteSubject('own')
    await admin.createMirror(mirror)
    await admin.waitForMirror('m', WAIT)
    await original.register('other', avro('Other'))
    expect(await admin.promoteMirror('m').catch(String)).to.include('id 1 is a different schema')
    expect(await admin.describeMirror('m')).to.include({ caughtUp: false })
    expect(await admin.verifyMirror('m')).to.include({ identical: false })
    expect((await copy.getSchema(1)).schema).to.include('Own')
    await admin.updateMirror('m', { schemaRegistry: false })
    await admin.waitForMirror('m', WAIT)
    expect((await copy.register('next', avro('Next'))).id).to.be.above(SCHEMA_ID_GAP)
  })

  it('logs in with a token and a certificate, copies new ids without a listing, outlasts an outage, and fails back', async () => {
    const { admin, copy, mirror, original, source, target } = await start(1)
    const dir = newDir()
    await secureNodes(dir, 'tls', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 30)
    const ca = join(dir, 'ca.pem')
    const file = join(dir, 'registry.properties')
    const cert = await customCertificate(dir, 'CN=registry', { type: 'ip', value: '127.0.0.1' })
    const keys = [`ssl.truststore.location=${ca}`, `ssl.keystore.location=${cert}`, 'bearer.auth.token=hunter2']
    writeFileSync(file, keys.map((line) => `schema.registry.${line}\n`).join(''))
    let failing = /^$/
    const proxy = await startProxy(
      source.schemaRegistry,
      ({ headers, url }) => (headers.authorization !== 'Bearer hunter2' ? 401 : failing.test(url!) ? 503 : undefined),
      { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(cert), requestCert: true }
    )
    opened.push(proxy)
    const create = (change: object) =>
      admin.createMirror({ ...mirror, schemaRegistry: { url: proxy.url, ...readRegistryProperties(file), ...change } })
    for (const change of [{ token: 'hunter2x' }, { tls: { ca: readFileSync(ca, 'utf8') } }])
      expect(await create(change).catch(String))
        .to.include('cannot follow')
        .and.not.include('hunter2')
    await create({})
    await admin.waitForMirror('m', WAIT)

    failing = /^\/schemas\?/
    await original.register('part', avro('Part'))
    const references = [{ name: 'Part', subject: 'part', version: 1 }]
    const { id } = await original.register('machine', { ...avro('Machine', 'Part'), references })
    await until(() => copy.getSchema(id).then(() => undefined, String), 25_000)

    failing = /./
    for (const subject of ['machine', 'part'])
      for (const permanent of [false, true]) await original.deleteSubject(subject, { permanent })
    expect(await admin.promoteMirror('m').catch(String)).to.include('503')
    expect(await copy.listSubjects()).to.have.length(2)
    await original.register('part', avro('Part', 'int'))
    await original.register('robot', { ...avro('Robot', 'Part'), references })
    failing = /^$/
    await admin.waitForMirror('m', WAIT)
    await admin.promoteMirror('m')
    expect(await copy.listSchemas()).to.deep.equal(await original.listSchemas())

    const own = await copy.register('own', avro('Own'))
    const { admin: back } = await source.connect()
    await back.deleteTopic('orders')
    await (await fetch(`${target.schemaRegistry}/subjects`)).text()
    const schemaRegistry = { url: target.schemaRegistry }
    await back.createMirror({ name: 'back', source: { bootstrap: target.kafkaBootstrap }, schemaRegistry })
    await back.waitForMirror('back', WAIT)
    await back.promoteMirror('back')
    expect(await contentsOf(original)).to.deep.equal(await contentsOf(copy))
    expect((await original.register('next', avro('Next'))).id).to.be.above(own.id + SCHEMA_ID_GAP)
  })
})
