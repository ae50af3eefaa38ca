// Tests data contracts and GUIDs through the REST API. `make schema-contracts REGISTRY=URL` also sends each request to
// an empty Confluent registry that keeps rule sets, requires the same responses, and imports from it.

import { expect } from 'chai'

import { externalRegistry } from '../../../../../src/client/schema/external-registry.ts'
import { importSchemas } from '../../../../../src/client/schema/import/import-schemas.ts'
import { createDeserializer } from '../../../../../src/client/schema/index.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { rest } from './rest-client.ts'

const PEER = process.env['WEIR_TEST_REGISTRY'] || undefined
/** The fields of a schema that both registries return on every route. */
const COMPARED = ['guid', 'schema', 'references', 'metadata', 'ruleSet']

function card(fieldCount: number, others: object = {}): object {
  const fields = Array.from({ length: fieldCount }, (_, at) => ({ name: `f${at}`, type: 'string', default: '' }))
  return { schema: JSON.stringify({ type: 'record', name: 'Card', fields, ...others }) }
}
const rules = (...names: string[]) => ({
  domainRules: names.map((name) => ({ name, type: 'CEL', expr: names.join() }))
})
const properties = (values: object) => ({ metadata: { properties: values } })

describe('data contracts and GUIDs @slow', () => {
  let cluster: Cluster
  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
  })
  after(() => cluster.close())

  async function send(line: string, body?: object, compared?: readonly string[]): Promise<Record<string, unknown>> {
    const ask = async (url: string) => {
      const { code, text } = await rest(url, line, body)
      if (code !== 200) return { code }
      return Object.fromEntries(
        Object.entries(JSON.parse(text) as object).filter(([key]) => compared?.includes(key) ?? true)
      )
    }
    const own = await ask(cluster.schemaRegistry)
    if (PEER !== undefined) expect(own, `${line} ${JSON.stringify(body)}`).to.deep.equal(await ask(PEER))
    return own
  }
  const find = (line: string, body?: object) => send(line, body, [...COMPARED, 'version'])
  const add = (subject: string, ...parts: object[]) =>
    find(`POST /subjects/${subject}/versions`, Object.assign({}, ...parts) as object)
  const configure = async (path: string, config: object) =>
    expect(await send(`PUT ${path}`, config, [])).to.deep.equal({})

  it('derives a GUID from the text, the references, the metadata and the rules', async () => {
    await add('part', card(0))
    const rule = { name: 'a', doc: 'ü', type: 'CEL', tags: ['b', 'a'], params: { z: '1', y: '' }, onFailure: 'DLQ' }
    const { version: _version, ...added } = await add('whole', {
      schema: '["null","Card"]',
      references: [{ name: 'Card', subject: 'part', version: 1 }],
      metadata: { tags: { b: ['Y', 'X'], a: [] }, properties: { 9: 'x', 10: 2, owner: 'ü' }, sensitive: ['z', 'y'] },
      ruleSet: {
        domainRules: [{ ...rule, kind: 'CONDITION', disabled: true }],
        migrationRules: [{ ...rule, name: 'b', mode: 'UPGRADE', expr: '$' }],
        encodingRules: [{ ...rule, name: 'c', onSuccess: 'NONE' }],
        enableAt: 'CLIENT'
      }
    })
    const guid = '40c70ce9-046f-6943-9e54-18e39c23f9d5'
    expect(added).to.include({ guid })
    expect(await find(`GET /schemas/guids/${guid}`)).to.deep.equal(added)
    expect(await find(`GET /schemas/guids/${guid.replaceAll(/\d/g, '0')}`)).to.include({ code: 40403 })
    const read = async (line: string) => JSON.parse((await rest(cluster.schemaRegistry, line)).text) as { id: number }
    const { id } = await read('GET /subjects/whole/versions/1')
    expect(await read(`GET /schemas/guids/${guid}/ids`)).to.deep.equal([{ context: '.', id }])
    expect(await read(`GET /schemas/guids/${guid.replaceAll(/\d/g, '0')}/ids`)).to.deep.equal([])
  })

  it("passes rules on to a producer's own schema, until a version removes them", async () => {
    const first = await add('inherit', card(1), { ruleSet: rules('a') }, properties({ owner: 'x' }))
    expect(await add('inherit', card(1))).to.deep.equal(first)
    expect(await find('POST /subjects/inherit', card(1))).to.deep.equal(first)
    expect(await add('inherit', card(2))).to.deep.include({ version: 2, ruleSet: first['ruleSet'] })
    expect(await add('inherit', { ruleSet: rules('b') })).to.deep.include({ version: 3, ...card(2) })
    expect(await find('POST /subjects/inherit', card(1))).to.include({ code: 40403 })
    expect(await add('inherit', card(2), { ruleSet: {} })).to.deep.include({ version: 4, ruleSet: {} })
    expect(await add('other', card(1))).to.not.have.property('ruleSet')
  })

  it('merges defaults and overrides, also for a schema that was registered before', async () => {
    await add('merge', card(1))
    await configure('/config/merge', {
      defaultRuleSet: rules('a', 'b'),
      overrideRuleSet: rules('c'),
      defaultMetadata: { properties: { a: '1', b: '1' } },
      overrideMetadata: { properties: { c: '3' } }
    })
    expect(await send('GET /config/merge')).to.have.property('overrideRuleSet')
    for (let round = 0; round < 2; round++) expect(await add('merge', card(1))).to.include({ version: 2 })
    expect(await find('POST /subjects/merge', card(1))).to.include({ version: 1 })
    const merged = await add('merge', card(2), { ruleSet: rules('c', 'a') }, properties({ b: '2', c: '2' }))
    expect(merged).to.deep.include(properties({ a: '1', b: '2', c: '3' }))
    expect(JSON.stringify(merged['ruleSet']).match(/(?<="expr":")[^"]+/g)).to.deep.equal(['a,b', 'c,a', 'c'])
  })

  it('applies global rules only to subjects without a configuration', async () => {
    await configure('/config', { defaultRuleSet: rules('global') })
    await configure('/config/own', { compatibility: 'FULL' })
    const added = [await add('global', card(1)), await add('own', card(1))]
    await configure('/config', { defaultRuleSet: null })
    expect(added.map((one) => 'ruleSet' in one)).to.deep.equal([true, false])
  })

  it('compares only versions of one compatibility group, and finds versions by metadata', async () => {
    await configure('/config/group', { compatibilityGroup: 'major' })
    await add('group', card(1), properties({ major: '1' }))
    expect(await add('group', { schema: '"int"' })).to.include({ code: 40901 })
    expect(await add('group', { schema: '"int"' }, properties({ major: '2' }))).to.include({ version: 2 })
    expect(await add('group', card(2), properties({ major: '1' }))).to.include({ version: 3 })
    expect(await find('GET /subjects/group/metadata?key=major&value=2')).to.include({ version: 2 })
    expect(await find('GET /subjects/group/metadata?key=major&value=3')).to.include({ code: 40403 })
  })

  it('maintains confluent:version', async () => {
    const numbered = (version: number) => properties({ 'confluent:version': String(version) })
    expect(await add('numbered', card(1), numbered(0))).to.deep.include(numbered(1))
    expect(await add('numbered', card(1))).to.include({ version: 1 })
    expect(await add('numbered', card(2))).to.deep.include(numbered(2))
    expect(await add('numbered', card(1), numbered(3))).to.include({ version: 3 })
    expect(await find('POST /subjects/numbered', { ...card(1), ...numbered(1) })).to.include({ version: 1 })
    expect(await add('numbered', card(2), { version: -1, metadata: {}, ruleSet: rules('a') })).to.deep.include(
      numbered(4)
    )
  })

  it('accepts letters outside ASCII in names', async () => {
    // Only Confluent's server needs the setting for this.
    await configure('/config/letters', { validateNewSchemas: false })
    for (const version of [1, 2]) expect(await add('letters', card(version, { name: 'größe' }))).to.include({ version })
  })

  it('accepts a hyphen in a namespace', async () => {
    await configure('/config/hyphen', { validateNewSchemas: false })
    const namespace = 'shop-db.public.items'
    for (const version of [1, 2]) expect(await add('hyphen', card(version, { namespace }))).to.include({ version })
  })

  it('accepts an invalid namespace with validateNewSchemas=false', async () => {
    const namespace = 'shop db.public.items'
    expect(await add('names', card(1, { namespace }))).to.include({ code: 42201 })
    await configure('/config/names', { validateNewSchemas: false })
    for (const version of [1, 2]) expect(await add('names', card(version, { namespace }))).to.include({ version })
  })

  it('imports contracts and GUIDs, and reports encryption', async () => {
    const source = externalRegistry({ url: PEER ?? cluster.schemaRegistry })
    const other = await startCluster({ controllers: 1, brokers: 1 })
    try {
      const target = (await other.connect()).schemas
      await source.register('secret', {
        schema: '"string"',
        ruleSet: { domainRules: [{ name: 'a', type: 'ENCRYPT' }] }
      })
      const proto =
        'syntax = "proto3"; message M { message N {} reserved 5, 6; int32 a = 1 [deprecated = true, json_name = "a"]; }'
      const { guid } = await source.register('proto', { type: 'PROTOBUF', schema: proto, ruleSet: rules('a') })
      const { problems, warnings } = await importSchemas(source, target)
      expect([...problems, ...warnings].map(({ message }) => message).join('\n')).to.match(
        /^subject "secret": .*key registry.*$/
      )
      for (const { subject, version } of await source.listSchemas()) {
        const { schema: _schema, ...original } = await source.getVersion(subject, version)
        expect(await target.getVersion(subject, version)).to.deep.include(original)
      }
      for (const subject of ['merge', 'group', 'names'])
        expect(await target.getConfig({ subject })).to.deep.equal(await source.getConfig({ subject }))
      expect(await importSchemas(source, target)).to.deep.include({ imported: 0, levels: 0, problems })
      const headers = [{ key: '__value_schema_id', value: Buffer.from(`01${guid!.replaceAll('-', '')}00`, 'hex') }]
      expect(await createDeserializer(target).value({ key: null, value: Buffer.of(8, 7), headers })).to.deep.equal({
        a: 7
      })
    } finally {
      source.close()
      await other.close()
    }
  })
})
