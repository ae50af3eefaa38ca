// Tests how contracts and GUIDs are stored, imported and protected. The system tests cover the rules for merging.

import { expect } from 'chai'

import { builtinRegistry } from '../../../../../src/client/schema/builtin-registry.ts'
import { copyConfigs } from '../../../../../src/client/schema/import/copy-configs.ts'
import { copyId } from '../../../../../src/client/schema/import/copy-id.ts'
import { CopyRun } from '../../../../../src/client/schema/import/copy-run.ts'
import { copyVersions } from '../../../../../src/client/schema/import/copy-versions.ts'
import { importSchemas } from '../../../../../src/client/schema/import/import-schemas.ts'
import { createDecoder, createSerializer } from '../../../../../src/client/schema/index.ts'
import { redactFields } from '../../../../../src/lib/base/secrets.ts'
import { SETTING_ROUTES } from '../../../../../src/web/registry/server/routes/settings.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { outcome, record, RegistryFixture } from './registry-fixture.ts'

const INT = { schema: '"int"' }
const RULE = { name: 'mask', kind: 'TRANSFORM', mode: 'WRITE', type: 'CEL', disabled: false } as const
const ruleSet = { domainRules: [RULE] }
const metadata = { properties: { owner: 'payments' } }
const guid = '01234567-89ab-cdef-0123-456789abcdef'

function upgraded(fixture = new RegistryFixture()): RegistryFixture {
  fixture.image = { ...fixture.image, featureLevel: 4 }
  return fixture
}

describe('contracts and GUIDs in the schema registry', () => {
  it('keeps them through compaction, and frees them on a permanent deletion', async () => {
    const fixture = upgraded()
    const { admin } = fixture
    await admin.setMode('IMPORT')
    await admin.setConfig({ defaultMetadata: metadata }, { subject: 's' })
    await admin.register('s', { ...INT, metadata, ruleSet }, { id: 7, guid })
    const { bytes } = fixture.shard.state
    fixture.failOver()
    expect(await admin.getSchemaByGuid!(guid)).to.deep.include({ metadata, ruleSet })
    expect(await admin.getConfig({ subject: 's' })).to.deep.include({ defaultMetadata: metadata })
    expect(fixture.shard.state.bytes).to.equal(bytes)
    expect(await outcome(admin.register('t', record('T'), { id: 8, guid }))).to.include('belongs to a different schema')
    for (const permanent of [false, true]) await admin.deleteSubject('s', { permanent })
    expect(await outcome(admin.getSchemaByGuid!(guid))).to.include('40403')
    fixture.failOver()
    const stored = Buffer.concat(fixture.log.filter(({ key }) => key[0] !== 6).map(({ value }) => value!))
    expect(stored.toString() + JSON.stringify(redactFields(fixture.audited))).to.not.include('payments')
    expect(await outcome(admin.register('s', INT, { id: 7 }))).to.include('ids are never reused')
  })

  it('requires READ for a GUID', async () => {
    const fixture = new RegistryFixture()
    const added = await fixture.admin.register('s', INT)
    expect(await outcome(fixture.grant('READ', 't').getSchemaByGuid!(added.guid!))).to.include('40301')
    expect(await fixture.grant('READ', 's').getSchemaByGuid!(added.guid!)).to.include(INT)
  })

  it('rejects malformed and oversized contracts', async () => {
    const { admin, config } = upgraded()
    const large = (length: number) => ({ properties: { a: 'x'.repeat(length) } })
    config['schema.registry.max.bytes'] = 20_000
    for (const [contract, expected] of [
      [{ ruleSet: { domainRules: [RULE, RULE] } }, '42201 two rules'],
      [{ ruleSet: { migrationRules: [RULE] } }, 'has the mode WRITE'],
      [{ ruleSet: { domainRules: [{ ...RULE, type: '' }] } }, '42201 invalid ruleSet.domainRules[0]'],
      [{ metadata: large(140_000) }, '42209'],
      [{ metadata: large(30_000) }, 'schema.registry.max.bytes']
    ] as const)
      expect(await outcome(admin.register('s', { ...INT, ...contract }))).to.include(expected)
    expect(await outcome(admin.setConfig({ defaultMetadata: large(40_000) }))).to.include('42203')
    expect(await outcome(admin.setConfig({ defaultMetadata: large(15_000) }, { subject: 's' }))).to.include('max.bytes')
  })

  it('writes only the old format below level 4, and completes an import after the upgrade', async () => {
    const source = upgraded().admin
    await source.setMode('IMPORT')
    await source.register('rules', { ...INT, ruleSet }, { id: 1 })
    await source.register('tagged', { ...record('A'), metadata }, { id: 2 })
    await source.register('guid', record('B'), { id: 3, guid })
    await source.deleteSubject('guid')
    await source.setConfig({ overrideRuleSet: ruleSet }, { subject: 'tagged' })
    const fixture = new RegistryFixture()
    const target = fixture.admin
    const old = await target.register('rules', { ...INT, ruleSet: {} })
    expect(await outcome(target.register('s', { ...INT, ruleSet }))).to.include('feature level 4')
    const raw = { config: { validateNewSchemas: false }, clear: [] }
    expect((await fixture.call(methods.schemas.setSchemaConfig, raw)).error?.message).to.include('feature level 4')
    const { problems, warnings } = await importSchemas(source, target)
    expect(problems.map(({ subject }) => subject)).to.deep.equal(['rules', 'tagged'])
    expect(warnings.map(({ subject }) => subject)).to.deep.equal(['guid', 'tagged'])
    expect(fixture.log.filter(({ value }) => value?.[0] === 1)).to.deep.equal([])
    upgraded(fixture)
    expect(await target.register('rules', { ...INT, ruleSet: {} })).to.deep.equal(old)
    for (const imported of [3, 0])
      expect(await importSchemas(source, target)).to.deep.include({ imported, problems: [], warnings: [] })
    expect(await target.listSchemas({ deleted: true })).to.deep.equal(await source.listSchemas({ deleted: true }))
    expect(await target.getSchemaByGuid!(old.guid!)).to.include(INT)
  })

  it('ignores validateNewSchemas in a REST request below level 4, as release 0.4 did', async () => {
    const { admin } = new RegistryFixture()
    const { handle } = SETTING_ROUTES.find(({ method, path }) => method === 'PUT' && path === '/config')!
    const body = () => ({ compatibility: 'FULL', validateNewSchemas: false })
    await handle({ registry: admin, clusterId: '', path: {}, query: new URLSearchParams(), body })
    expect(await admin.getConfig()).to.deep.equal({ compatibility: 'FULL' })
  })

  it('reports an id that has other rules in the target', async () => {
    const source = upgraded().admin
    const target = upgraded().admin
    await source.register('s', { ...INT, ruleSet })
    await target.register('s', { ...INT, metadata })
    expect((await importSchemas(source, target, { dryRun: true })).problems[0]).to.include({ code: 'conflict' })
  })

  it('reports a version that was added while the rules were missing', async () => {
    const source = upgraded().admin
    const target = upgraded().admin
    await source.register('s', { ...INT, ruleSet })
    for (const schema of ['"int"', '"long"']) await target.register('s', { schema })
    expect((await importSchemas(source, target)).problems[0]?.message).to.match(/^version 2 .*lacks the source's rules/)
    await target.register('s', { schema: '', ruleSet })
    expect((await importSchemas(source, target)).problems).to.deep.equal([])
  })

  it('follows rules in a replica, and reports encryption', async () => {
    const source = upgraded().admin
    const target = upgraded().admin
    await target.setMode('IMPORT')
    const added = await source.register('s', { ...INT, ruleSet })
    await copyId(source, target, added.id)
    expect(await target.getVersion('s')).to.deep.equal(added)
    const secret = await source.register('s', { ...INT, ruleSet: { domainRules: [{ ...RULE, type: 'ENCRYPT' }] } })
    expect(await copyId(source, target, secret.id)).to.equal(false)
    for (const overrideRuleSet of [ruleSet, null]) {
      await source.setConfig({ overrideRuleSet }, { subject: 's' })
      const run = new CopyRun({ source, target, isReplica: true })
      await copyConfigs(run, await copyVersions(run))
      expect(run.result.problems[0]?.message).to.include('no key registry')
      expect(await target.getConfig({ subject: 's' })).to.deep.equal(await source.getConfig({ subject: 's' }))
    }
    expect(await target.getVersion('s')).to.deep.equal(secret)
  })

  it('refuses to encode without running a write rule, also for a client that cannot see rules', async () => {
    const fixture = upgraded()
    const { admin } = fixture
    const { id } = await admin.register('s', { ...INT, ruleSet })
    const old = builtinRegistry((method, request) => fixture.call(method, { ...request, withRules: undefined }))
    for (const options of [{}, INT, { ...INT, autoRegister: false }, { schema: '"long"' }]) {
      expect(await outcome(createSerializer(old, { subject: 's', ...options }))).to.include('would ignore')
      expect(await createSerializer(admin, { subject: 's', ...options }).catch(String)).to.include('cannot apply')
    }
    expect(await createSerializer(admin, { id }).catch(String)).to.include('cannot apply')
    const domainRules = [
      { ...RULE, disabled: true },
      { ...RULE, name: 'read', mode: 'READ' }
    ] as const
    await admin.register('t', { ...INT, ruleSet: { domainRules } })
    expect((await createSerializer(admin, { subject: 't' })).serialize(1)).to.have.length(6)
  })

  it('does not decode a payload that a rule has transformed', async () => {
    const { admin } = upgraded()
    await admin.register('s', { ...INT, ruleSet: { encodingRules: [RULE] } })
    const { value } = await createDecoder(admin).decode({ key: null, value: Buffer.of(0, 0, 0, 0, 1, 2), headers: [] })
    expect(value).to.include({ status: 'failed', problem: 'invalid-schema' })
  })

  it('lets an imported subject keep its defects, but not add one', async () => {
    const { admin } = new RegistryFixture()
    const name = 'shop db.public.items.Value'
    await admin.setMode('IMPORT')
    await admin.register('s', record(name), { id: 1 })
    await admin.setMode('READWRITE')
    expect(await outcome(admin.register('s', record(name, 'a:int?')))).to.equal('ok')
    expect(await outcome(admin.register('s', record(name, 'a:int?', 'b:boolean?')))).to.match(/^42201 .*default/)
  })
})
