// Lets a mirror follow the schema registry of another cluster.

import { expect } from 'chai'

import { SCHEMA_ID_GAP } from '../../../src/metadata/schema-registry.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { until } from '../../support/ledger.ts'
import { avro, contentsOf, errorCodeOf, fillRegistry } from './sample-registry.ts'

const WAIT = { timeoutMs: 60_000 }

describe('a mirror that follows a schema registry @slow', function () {
  this.timeout(180_000)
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
    const [{ schemas: original }, { admin, schemas: copy }] = [await source.connect(), await target.connect()]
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

  it('skips the ids that it has not seen when the promotion is forced', async () => {
    const { admin, copy, mirror, original, source } = await start(1)
    await original.register('seen', avro('Seen'))
    await admin.createMirror(mirror)
    await admin.waitForMirror('m', WAIT)
    await admin.pauseMirror('m')
    const unseen = await original.register('unseen', avro('Unseen'))
    expect(await copy.register('own', avro('Own')).catch(errorCodeOf)).to.equal(42205)
    await source.close()
    await admin.resumeMirror('m')
    const { warnings } = await admin.promoteMirror('m', { force: true })
    expect(warnings.map(({ code }) => code)).to.include('schemas')
    await admin.deleteMirror('m')
    expect(await copy.register('own', avro('Own'))).to.include({ id: unseen.id + SCHEMA_ID_GAP })
    expect(await copy.register('next', avro('Next'))).to.include({ id: unseen.id + SCHEMA_ID_GAP + 1 })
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
})
