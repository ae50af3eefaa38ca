// Tests what a mirror of a Weir cluster does with schemas by default, and the differences that it reports.

import { expect } from 'chai'

import { importSchemas } from '../../../../src/client/schema/import/import-schemas.ts'
import type { MirrorProblem, NewMirror } from '../../../../src/client/types.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { until } from '../../../support/ledger.ts'
import { avro, contentsOf, errorCodeOf, fillRegistry } from './sample-registry.ts'

const WAIT = { timeoutMs: 60_000 }
const READ_ONLY = 42205
const RULES = { domainRules: [{ name: 'mask', type: 'CEL', expr: 'true' }] }

function differencesOf(problems: readonly MirrorProblem[]): string[] {
  return [
    ...new Set(
      problems.flatMap(({ effect, name }) => (name?.startsWith('schemas') === true ? `${effect} ${name}` : []))
    )
  ].sort()
}

describe('the schemas of a standby @slow', function () {
  this.timeout(240_000)
  const opened: { close(): unknown }[] = []
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close()
  })

  async function start(...topics: string[]) {
    const cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      topics: topics.map((name) => ({ name, partitions: 1 }))
    })
    opened.push(cluster)
    const { admin, schemas } = await cluster.connect()
    const asSource = (others: Partial<NewMirror> = {}) => ({
      name: 'm',
      source: { bootstrap: cluster.kafkaBootstrap },
      ...others
    })
    return { admin, asSource, schemas }
  }

  it('are copied by default, continuously, and keep their ids through two failovers and failbacks', async () => {
    let primary = await start()
    let standby = await start()
    await fillRegistry(primary.schemas)
    await primary.schemas.register('cards', {
      ...avro('Card'),
      ruleSet: { domainRules: [{ name: 'a', type: 'ENCRYPT' }] }
    })
    await primary.schemas.setConfig({ defaultRuleSet: RULES }, { subject: 'unused' })
    const meanings = new Map<number, string>()
    for (const round of [1, 2, 3, 4]) {
      expect(await standby.admin.createMirror(primary.asSource())).to.deep.include({ problems: [] })
      const seen = await primary.schemas.register(`seen-${round}`, avro(`Seen${round}`))
      await until(() => standby.schemas.getSchema(seen.id).then(() => undefined, String), 25_000)
      expect(differencesOf((await standby.admin.waitForMirror('m', WAIT)).warnings)).to.deep.equal([])
      expect(await standby.schemas.listSchemas()).to.deep.equal(await primary.schemas.listSchemas())
      if (round === 1) expect(await contentsOf(standby.schemas)).to.deep.equal(await contentsOf(primary.schemas))
      expect(await standby.schemas.getConfig({ subject: 'unused' })).to.have.property('defaultRuleSet')
      expect(await standby.schemas.register('own', avro('Own')).catch(errorCodeOf)).to.equal(READ_ONLY)
      for (const [id, text] of meanings) expect((await standby.schemas.getSchema(id)).schema).to.equal(text)

      await standby.admin.pauseMirror('m')
      const unseen = await primary.schemas.register(`pay-${round}`, avro(`Pay${round}`, 'int'))
      await standby.admin.promoteMirror('m', { force: true })
      await standby.admin.deleteMirror('m')
      // This takes the number of the version that the standby has missed.
      const added = await standby.schemas.register(`pay-${round}`, avro(`Pay${round}`, 'long'))
      expect(added.id).to.be.above(unseen.id)
      for (const { id, schema } of [seen, unseen, added]) meanings.set(id, schema)
      ;[primary, standby] = [standby, primary]
    }
  })

  it("are followed once the source has some, and until then this cluster's registry is writable", async () => {
    const primary = await start()
    const standby = await start()
    await standby.admin.createMirror(primary.asSource())
    expect((await standby.admin.waitForMirror('m', WAIT)).schemaRegistryUrl).to.equal(undefined)
    await standby.schemas.setConfig({ compatibility: 'FULL' })
    await standby.schemas.deleteConfig()
    const { id } = await primary.schemas.register('first', avro('First'))
    await until(() => standby.schemas.getSchema(id).then(() => undefined, String), 25_000)
    await primary.schemas.deleteSubject('first')
    await until(async () => ((await standby.schemas.listSubjects()).length === 0 ? undefined : 'still live'), 25_000)

    await standby.admin.pauseMirror('m')
    await primary.schemas.register('second', avro('Second'))
    expect(await importSchemas(primary.schemas, standby.schemas)).to.deep.include({ imported: 1, problems: [] })
  })

  it('are not followed into a cluster with its own registry, and the differences must be accepted', async () => {
    const source = await start('orders', 'cards', 'users')
    const target = await start()
    await source.schemas.register('orders-value', avro('Order'))
    await target.schemas.register('own', avro('Own'))
    for (const { schemas } of [source, target]) {
      for (const subject of ['cards-value', 'users-value']) await schemas.register(subject, avro(subject.slice(0, 4)))
    }
    await source.schemas.setConfig({ overrideRuleSet: RULES }, { subject: 'cards-value' })
    await source.schemas.deleteSubject('users-value')
    await source.schemas.register('unrelated', avro('Unrelated'))

    const all = await target.admin.createMirror(source.asSource({ validateOnly: true }))
    const refused = ['expose schemas:cards-value', 'lose schemas:orders-value', 'lose schemas:users-value']
    expect(differencesOf(all.warnings)).to.include.members([...refused, 'lose schemas:unrelated'])
    expect(JSON.stringify(all.warnings)).to.include('id 1 is a different schema')

    await target.admin.createMirror(source.asSource({ topics: { include: ['orders', 'cards', 'users'] } }))
    expect(differencesOf((await target.admin.waitForMirror('m', WAIT)).warnings)).to.deep.equal([
      ...refused,
      'unknown schemas:*'
    ])
    await target.schemas.register('more', avro('More'))
    expect(await target.admin.promoteMirror('m').catch(String)).to.include('-value')
    const accept = refused.map((one) => one.split(' ')[1]!)
    await target.admin.promoteMirror('m', { accept })
    expect(await target.schemas.listSubjects()).to.deep.equal(['cards-value', 'more', 'own', 'users-value'])
  })

  it('are not followed for a few topics, after an opt-out, by a second mirror, or in a circle', async () => {
    const source = await start('plain')
    const target = await start()
    await source.schemas.register('other-value', avro('Other'))
    const urlOf = async ({ admin }: typeof target, mirror: NewMirror) => {
      await admin.createMirror(mirror)
      return (await admin.waitForMirror(mirror.name, WAIT)).schemaRegistryUrl
    }
    expect(await urlOf(target, source.asSource({ name: 'few', topics: { include: ['plain'] } }))).to.equal(undefined)
    await target.admin.promoteMirror('few')
    for (const { admin } of [source, target]) await admin.deleteTopic('plain')
    const topics = { exclude: ['plain'] }
    expect(await urlOf(target, source.asSource({ name: 'out', topics, schemaRegistry: false }))).to.equal(undefined)
    expect(await target.schemas.listSubjects()).to.deep.equal([])
    expect(await urlOf(target, source.asSource({ name: 'first', topics }))).to.equal('source')
    expect(await urlOf(target, source.asSource({ name: 'second', topics }))).to.equal(undefined)
    expect(await urlOf(source, target.asSource({ name: 'circle', topics }))).to.equal(undefined)
    await source.schemas.register('new-value', avro('New'))

    await target.admin.updateMirror('first', { schemaRegistry: false })
    await target.admin.updateMirror('out', { schemaRegistry: { url: 'source' } })
    expect(await target.admin.waitForMirror('out', WAIT)).to.include({ schemaVersions: 2 })
  })
})
