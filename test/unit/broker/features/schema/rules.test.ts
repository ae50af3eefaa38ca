// Tests the schema registry's rules: identity, compatibility levels, references, deletion, modes, limits and ACLs.

import { expect } from 'chai'

import { InvalidSchemaError } from '../../../../../src/lib/schema/errors.ts'
import { ID_BYTES } from '../../../../../broker/features/schema/registry-state.ts'
import { SCHEMAS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { loadFormat } from '../../../../../src/lib/schema/load-format.ts'
import { COMPATIBILITY_LEVELS } from '../../../../../src/lib/schema/types.ts'
import { outcome, record, referrer, RegistryFixture } from './registry-fixture.ts'

const A = record('A')
const A2 = record('A', 'n:int?')
const B = record('B')
const permanent = { permanent: true }

describe("the schema registry's rules", () => {
  let fixture: RegistryFixture
  let admin: RegistryFixture['admin']
  before(() => Promise.all([loadFormat('AVRO'), loadFormat('JSON')]))
  beforeEach(() => {
    fixture = new RegistryFixture()
    admin = fixture.admin
  })

  async function purge(subject: string): Promise<void> {
    await admin.deleteSubject(subject)
    await admin.deleteSubject(subject, permanent)
  }

  it('give a schema one id in all subjects, and return a known version before any other check', async () => {
    await admin.register('s', { schema: '"int"' })
    expect(await admin.register('s', { schema: '"long"' })).to.include({ id: 2, version: 2 })
    expect(await admin.register('__proto__', { schema: '"long"' })).to.include({ id: 2, version: 1 })
    await admin.setMode('READONLY')
    expect(await admin.register('s', { schema: '{ "type": "int" }' })).to.include({ id: 1, version: 1 })
  })

  it('find another spelling in a lookup, and in a registration with normalization', async () => {
    const one = { type: 'JSON', schema: '{"type":"string","title":"t"}' } as const
    const other = { type: 'JSON', schema: '{"title":"t","type":"string"}' } as const
    await admin.register('s', one)
    expect(await admin.lookup('s', other)).to.include({ id: 1, schema: one.schema })
    await admin.setConfig({ normalize: true })
    expect(await admin.register('s', other)).to.include({ id: 1 })
    await admin.deleteConfig()
    expect(await admin.register('s', other)).to.include({ id: 2 })
    expect(await admin.lookup('s', one)).to.include({ id: 1 })
  })

  it('find an Avro schema whose references are expanded, but not one with other references', async () => {
    for (const subject of ['A', 'copy']) await admin.register(subject, A)
    const { id } = await admin.register('B', referrer('B', 'A'))
    expect(await admin.lookup('B', { schema: record('B', 'x:A').schema.replace('"A"', A.schema) })).to.include({ id })
    const references = [{ name: 'A', subject: 'copy', version: -1 }]
    expect(await outcome(admin.lookup('B', { ...record('B', 'x:A'), references }))).to.match(/^40403/)
  })

  it('compare in the directions and with the versions that the level names', async () => {
    await admin.register('s', record('A', 'old:int?'))
    await admin.register('s', record('A', 'n:long?'))
    const acceptedBy = async (field: string) => {
      const levels = []
      for (const compatibility of COMPATIBILITY_LEVELS) {
        await admin.setConfig({ compatibility })
        if ((await admin.checkCompatibility('s', record('A', field))).isCompatible) levels.push(compatibility)
      }
      return levels.join(' ')
    }
    expect(await acceptedBy('n:double?')).to.equal('NONE BACKWARD BACKWARD_TRANSITIVE')
    expect(await acceptedBy('n:int?')).to.equal('NONE FORWARD FORWARD_TRANSITIVE')
    expect(await acceptedBy('old:string?')).to.equal('NONE BACKWARD FORWARD FULL')
    expect(await outcome(admin.register('s', record('A', 'email:string')))).to.match(
      /^40901 .*email.*version 2.*default/
    )
    expect(await outcome(admin.register('s', { type: 'JSON', schema: '{}' }))).to.match(/^40901/)
    await admin.deleteVersion('s', 1)
    expect(await admin.register('s', record('A', 'old:string?'))).to.include({ version: 3 })
  })

  it('inherit each field of the configuration', async () => {
    const wider = { type: 'JSON', schema: '{"type":"object","properties":{"a":{"type":"string"}}}' } as const
    await admin.register('s', { type: 'JSON', schema: '{"type":"object"}' })
    await admin.setConfig({ compatibility: 'FULL' })
    expect(await outcome(admin.getConfig({ subject: 's' }))).to.match(/^40408/)
    expect(await outcome(admin.register('s', wider))).to.match(/^40901/)
    await admin.setConfig({ compatibilityPolicy: 'LENIENT' }, { subject: 's' })
    expect(await admin.getConfig({ subject: 's' })).to.deep.equal({
      compatibility: 'FULL',
      compatibilityPolicy: 'LENIENT'
    })
    await admin.register('s', wider)
  })

  it('delete in two steps, and keep a text until its last version is gone', async () => {
    for (const subject of ['s', 't']) await admin.register(subject, A)
    await admin.setConfig({ compatibility: 'NONE' }, { subject: 's' })
    expect(await outcome(admin.deleteVersion('s', 1, permanent))).to.match(/^40407/)
    expect(await outcome(admin.deleteSubject('s', permanent))).to.match(/^40405/)
    await admin.deleteSubject('s')
    expect(await outcome(admin.deleteVersion('s', 1))).to.match(/^40406/)
    expect(await outcome(admin.deleteSubject('s'))).to.match(/^40404/)
    expect(await admin.listSubjects({ deletedOnly: true })).to.deep.equal(['s'])
    await purge('t')
    expect(await admin.getSchema(1)).to.include(A)
    expect(await admin.register('s', A)).to.include({ id: 1, version: 2 })
    expect(await admin.listVersions('s', { deleted: true })).to.deep.equal([2])
    await purge('s')
    expect(await outcome(admin.getSchema(1))).to.match(/^40403/)
    expect(await outcome(admin.getConfig({ subject: 's' }))).to.match(/^40408/)
    expect(fixture.shard.state).to.include({ bytes: ID_BYTES, versionCount: 0, subjectCount: 0 })
  })

  it('keep a referenced version as long as its referrer resolves', async () => {
    expect(await outcome(admin.register('B', referrer('B', 'A')))).to.match(/^42201 .*does not exist/)
    await admin.register('A', A)
    await admin.register('B', referrer('B', 'A'))
    expect(await admin.listReferrers('A', 'latest')).to.deep.equal([2])
    expect(await outcome(admin.deleteSubject('A'))).to.match(/^42206 .*"B"/)
    await admin.deleteSubject('B')
    expect(await outcome(purge('A'))).to.match(/^42206 .*permanently/)
    expect(await outcome(admin.register('C', referrer('C', 'A')))).to.match(/^42201 .*soft-deleted/)
    await admin.deleteSubject('B', permanent)
    await admin.deleteSubject('A', permanent)
  })

  it('never give a deleted id to another schema, even to the same text with a changed reference', async () => {
    await admin.register('A', A)
    await admin.register('B', referrer('B', 'A'))
    for (const subject of ['B', 'A']) await purge(subject)
    fixture.failOver()
    expect(await admin.register('A', A2)).to.include({ id: 3, version: 1 })
    await admin.setMode('IMPORT', { force: true })
    expect(await outcome(admin.register('B', B, { id: 1 }))).to.match(/^42205 .*never reused/)
    expect(await outcome(admin.register('B', referrer('B', 'A'), { id: 2 }))).to.match(/^42205 .*never reused/)
    await admin.register('again', A, { id: 1 })
    expect(await admin.getSchema(1)).to.include(A)
  })

  it('import only in IMPORT mode, in any order, and continue above the highest id', async () => {
    const badDefault = { schema: A2.schema.replace(':0', ':"x"') }
    expect(await outcome(admin.register('s', A, { id: 7 }))).to.match(/^42205/)
    expect(await outcome(admin.register('s', badDefault))).to.match(/^42201/)
    await admin.setMode('IMPORT')
    expect(await outcome(admin.register('s', A))).to.match(/^42205/)
    await admin.register('s', A, { id: 2 ** 31 - 2, version: 5 })
    await admin.register('s', A, { id: 7, version: 2 })
    await admin.register('s', badDefault, { id: 0, version: 3 })
    expect(await outcome(admin.register('s', B, { id: 8, version: 2 }))).to.match(/^42205 .*already has the id 7/)
    await admin.deleteMode()
    expect(await outcome(admin.setMode('IMPORT'))).to.match(/^42205 .*force/)
    expect(await admin.register('s', A2)).to.include({ id: 2 ** 31 - 1, version: 6 })
    expect(await admin.listVersions('s')).to.deep.equal([2, 3, 5, 6])
    expect(await outcome(admin.register('t', B))).to.match(/^42205 .*2147483647/)
  })

  it('reject changes in READONLY mode, unless the subject has its own mode', async () => {
    await admin.register('s', A)
    await admin.setMode('READONLY')
    const changes = [admin.register('s', A2), admin.deleteSubject('s'), admin.setConfig({ normalize: true })]
    for (const result of await Promise.all(changes.map(outcome))) expect(result).to.match(/^42205 .*READONLY/)
    await admin.setMode('READWRITE', { subject: 's' })
    await admin.register('s', A2)
  })

  it('name the setting of a limit, and reject subjects that could not be stored exactly', async () => {
    await admin.register('s', A)
    expect(await outcome(admin.register('t', record('B'.repeat(10_000))))).to.match(/^42209 .*max.schema.bytes=10000/)
    fixture.config['schema.registry.max.bytes'] = 50
    expect(await outcome(admin.register('t', B))).to.match(/^42205 .*max.bytes=50/)
    fixture.config['schema.registry.max.versions'] = 1
    expect(await outcome(admin.register('t', A))).to.match(/^42205 .*max.versions=1/)
    for (const subject of ['', 'é'.repeat(513), 'a\n', '\uFEFFa', '\uD800', ':.context:a']) {
      const { error } = await fixture.call(methods.schemas.setSchemaMode, { subject, mode: 'READONLY', force: false })
      expect(error?.code, subject).to.equal(42208)
    }
  })

  it('import a schema that cannot be parsed only on request, and find it again', async () => {
    const broken = { schema: '{"type": "unknown"}' }
    await admin.setMode('IMPORT')
    expect(await outcome(admin.register('s', broken, { id: 5 }))).to.match(/^42201/)
    await admin.register('s', broken, { id: 5, verbatim: true })
    expect(await outcome(admin.register('s', { schema: '{}' }, { id: 5, verbatim: true }))).to.match(/^42205/)
    await admin.deleteMode()
    fixture.failOver()
    expect(await admin.register('s', broken)).to.include({ id: 5, ...broken })
    expect(await admin.lookup('s', broken, { normalize: true })).to.include({ id: 5 })
    expect(await outcome(admin.register('t', broken, { verbatim: true }))).to.match(/^42201/)
    expect(await outcome(admin.register('s', A))).to.match(/^40901 .*verbatim/)
  })

  it('compare with a verbatim version that a later release can parse', async () => {
    const parse = fixture.parser.parse.bind(fixture.parser)
    fixture.parser.parse = () => Promise.reject(new InvalidSchemaError('invalid field name'))
    await admin.setMode('IMPORT')
    await admin.register('s', record('R', 'größe:int'), { id: 5, verbatim: true })
    await admin.deleteMode()
    fixture.parser.parse = parse
    expect(await outcome(admin.register('s', record('R', 'größe:string')))).to.match(/^40901 .*type changed/)
    expect(await admin.register('s', record('R', 'größe:long'))).to.include({ version: 2 })
  })

  it('let a reader register only what the subject already has', async () => {
    await admin.register('s', A)
    const alice = fixture.grant('READ', 's')
    expect(await alice.register('s', A)).to.include({ id: 1, version: 1 })
    for (const schema of [record('A', 'n:int?'), { schema: '{' }])
      expect(await outcome(alice.register('s', schema))).to.match(/^40301 .*WRITE/)
    await admin.deleteSubject('s')
    expect(await outcome(alice.register('s', A))).to.match(/^40301/)
  })

  it('resolve references only for a user who may read them', async () => {
    await admin.register('A', A)
    const { id } = await admin.register('B', referrer('B', 'A'))
    expect(await outcome(fixture.grant('READ', 'B').getSchema(id, { format: 'resolved' }))).to.match(/^40301/)
    expect((await fixture.grant('READ', 'A').getSchema(id, { format: 'resolved' })).schema).to.include(A.schema)
  })

  it('list every item once across pages, and delete a subject across batches', async () => {
    await admin.register('a', A)
    await admin.listSubjects()
    const numbers = Array.from({ length: 1_500 }, (_, index) => index + 1)
    const stored = fixture.shard.state.versionsOf('a')[0]!
    for (const version of numbers) {
      fixture.shard.state.apply({ ...stored, subject: `b${version}` })
      fixture.shard.state.apply({ ...stored, subject: 'c', version })
    }
    const subjects = await fixture.time.result(admin.listSubjects({ subjectPrefix: 'b' }))
    expect(subjects).to.deep.equal(numbers.map((number) => `b${number}`).sort())
    expect(await fixture.time.result(admin.listSchemas())).to.have.length(3_001)
    expect(await admin.listUsages(1)).to.have.length(3_001)
    expect(await admin.listVersions('c', { offset: 200, limit: 1_100 })).to.deep.equal(numbers.slice(200, 1_300))
    expect(await admin.listVersions('c')).to.deep.equal(numbers)
    await purge('c')
    expect(await admin.listSubjects({ subjectPrefix: 'c', deleted: true })).to.deep.equal([])
  })

  it('reveal nothing about a forbidden subject through ids, references, listings or errors', async () => {
    await admin.register('A', A)
    await admin.register('Secret', referrer('Secret', 'A'))
    await admin.register('C', referrer('C', 'Secret'))
    fixture.grant('ALL', 'A')
    const alice = fixture.grant('ALL', 'C')
    expect(await outcome(alice.getSchema(2)))
      .to.match(/^40301/)
      .and.not.contain('Secret')
    expect(await outcome(alice.deleteSubject('A')))
      .to.match(/^42206/)
      .and.not.contain('Secret')
    expect(await outcome(alice.register('C', record('C', 'x:int'))))
      .to.match(/^40901/)
      .and.not.contain('Secret')
    expect(await alice.listReferrers('A', 1)).to.deep.equal([])
    for (const target of ['Secret', 'Missing', 'C']) {
      expect(await outcome(alice.register('A', referrer('D', target)))).to.match(/^40301/)
    }
    fixture.grant('DESCRIBE', 'Secret')
    expect((await alice.listSchemas()).map(({ subject }) => subject)).to.deep.equal(['A', 'C'])
  })

  it('let only an administrator of the cluster choose ids, and only a super user read the topic', async () => {
    const alice = fixture.grant('ALL', '*')
    expect(await outcome(alice.setMode('IMPORT', { subject: 's' }))).to.match(/^40301/)
    await admin.setMode('IMPORT')
    expect(await outcome(alice.register('s', A, { id: 9 }))).to.match(/^40301/)
    await fixture.grant('ALTER_CONFIGS', 'kafka-cluster', 'CLUSTER').register('s', A, { id: 9 })
    expect(fixture.audited.at(-1)!.request).to.deep.equal({ id: 9, version: 1, normalize: false })
    fixture.grant('ALL', '*', 'TOPIC')
    for (const action of ['fetch', 'alterTopicConfigs'] as const) {
      expect(fixture.access.isAuthorized({ type: 'User', name: 'alice' }, action, SCHEMAS_TOPIC)).to.equal(false)
    }
  })
})
