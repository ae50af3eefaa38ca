// Tests the shapes, parameters and error codes of the schema registry's REST API on a cluster without security.

import { expect } from 'chai'

import { BODY_BYTES_MAX } from '../../../../../src/web/registry/server/exchange.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { rest } from './rest-client.ts'

const INT = { schema: '"int"' }
const LONG = { schema: '"long"' }

describe("the schema registry's REST API", () => {
  let cluster: Cluster
  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 2 })
  })
  after(() => cluster.close())

  const send = (line: string, body?: unknown, headers: Record<string, string> = {}) =>
    rest(cluster.schemaRegistry, line, body, { headers })
  const codeOf = async (...args: Parameters<typeof send>) => (await send(...args)).code
  async function call<T>(line: string, body?: unknown): Promise<T> {
    const { code, text } = await send(line, body)
    expect(code, `${line}: ${text}`).to.equal(200)
    return JSON.parse(text) as T
  }
  const register = async (subject: string, body: object) =>
    (await call<{ id: number }>(`POST /subjects/${subject}/versions`, body)).id
  async function expectBodies(expected: Readonly<Record<string, unknown>>): Promise<void> {
    for (const [line, body] of Object.entries(expected)) expect(await call(line), line).to.deep.equal(body)
  }

  it('clears a configuration field that is null', async () => {
    await call('PUT /config/cleared', { compatibilityLevel: 'NONE', normalize: true })
    expect(await call('GET /config/cleared')).to.include({ compatibilityLevel: 'NONE' })
    await call('PUT /config/cleared', { compatibility: null })
    expect(await call('GET /config/cleared')).to.deep.equal({ compatibilityLevel: 'BACKWARD', normalize: true })
  })

  it('registers a schema, and finds it by id, version and text', async () => {
    const id = await register('find', { schema: '{ "type": "string" }' })
    const schema = { guid: '095d71cf-1255-6b9d-5e33-0ad575b3df5d', schemaType: 'AVRO', schema: '"string"' }
    const version = { subject: 'find', version: 1, id, ...schema, deleted: false }
    expect(await call('POST /subjects/find/versions', schema)).to.deep.equal({ id, version: 1, ...schema })
    expect(await call('POST /subjects/find', schema)).to.deep.equal(version)
    await expectBodies({
      [`GET /schemas/ids/${id}?subject=other&unknown=1`]: schema,
      [`GET /schemas/ids/${id}/schema`]: 'string',
      [`GET /schemas/ids/${id}/subjects`]: ['find'],
      [`GET /schemas/ids/${id}/versions`]: [{ subject: 'find', version: 1 }],
      'GET /subjects/find/versions/latest': version,
      'GET //subjects/:.:find/versions/-1/': version,
      'GET /subjects/find/versions/1/schema': 'string',
      'GET /schemas?subjectPrefix=:*:fin': [version]
    })
  })

  it('serves the same registry on every broker, also after a restart', async () => {
    const id = await register('shared', INT)
    const url = cluster.broker(2).schemaRegistry
    await cluster.broker(2).restart()
    await cluster.ready()
    expect(url).to.not.equal(cluster.schemaRegistry)
    expect((await rest(url, `GET /schemas/ids/${id}/schema`)).text).to.equal(INT.schema)
  })

  it('keeps unusual subjects intact', async () => {
    for (const subject of ['a/b.proto', '.', '..', '50% + ü?', '%2F', '__proto__']) {
      const segment = encodeURIComponent(subject)
      await register(segment, INT)
      await call(`PUT /config/${segment}`, { compatibility: 'NONE' })
      expect(await call(`GET /subjects/${segment}/versions/1`)).to.include({ subject })
    }
    await expectBodies({ 'GET /config': { compatibilityLevel: 'BACKWARD' } })
  })

  it('checks compatibility', async () => {
    const check = 'POST /compatibility/subjects/check/versions'
    expect(await call(`${check}/latest`, INT)).to.deep.equal({ is_compatible: true })
    await register('check', LONG)
    expect(await call(check, INT)).to.deep.equal({ is_compatible: false })
    for (const body of [INT, { schema: '{' }]) {
      expect(await call(`${check}/1?verbose=True`, body))
        .to.include({ is_compatible: false })
        .and.have.nested.property('messages[0]')
    }
    expect(await codeOf(check, { schema: '{' })).to.equal(42201)
    expect(await codeOf(`${check}/2`, INT)).to.equal(40402)
    expect(await codeOf('POST /subjects/check/versions', INT)).to.equal(40901)
  })

  it('deletes softly and then permanently', async () => {
    for (const body of [INT, LONG]) await register('gone', body)
    expect(await codeOf('DELETE /subjects/gone?permanent=true')).to.equal(40405)
    await expectBodies({
      'GET /subjects/gone/versions?deletedAsNegative=true&offset=1': [2],
      'DELETE /subjects/gone/versions/latest': 2,
      'GET /subjects/gone/versions': [1],
      'GET /subjects/gone/versions?deletedAsNegative=true': [1, -2],
      'GET /subjects/gone/versions?deletedOnly=true': [2],
      'DELETE /subjects/gone/versions/2?permanent=true': 2,
      'DELETE /subjects/gone': [1],
      'GET /subjects?subjectPrefix=gone': [],
      'GET /subjects?subjectPrefix=gone&deleted=true': ['gone']
    })
    expect(await call('GET /subjects/gone/versions/1?deleted=true')).to.include({ deleted: true })
    await expectBodies({ 'DELETE /subjects/gone?permanent=true': [1] })
  })

  it('serves references and Protobuf descriptors', async () => {
    const schemaType = 'PROTOBUF'
    await register('part', { schemaType, schema: 'syntax = "proto3"; message Part {}' })
    const references = [{ name: 'part.proto', subject: 'part', version: 1 }]
    const schema = 'syntax = "proto3"; import "part.proto"; message Whole { Part part = 1; }'
    const id = await register('whole', { schemaType, schema, references })
    const serialized = await call<{ schema: string }>(`GET /schemas/ids/${id}?format=serialized`)
    expect(serialized).to.deep.include({ schemaType, references })
    expect(Buffer.from(serialized.schema, 'base64').toString()).to.include('Whole')
    expect(await call('POST /subjects/whole/versions?format=serialized', serialized)).to.deep.include({
      id,
      ...serialized
    })
    await expectBodies({ 'GET /subjects/part/versions/1/referencedby': [id] })
  })

  it('changes configurations and modes, and imports ids', async () => {
    expect(await call('PUT /config/own', { compatibility: 'full', normalize: true })).to.deep.equal({
      compatibility: 'FULL',
      normalize: true
    })
    expect(await call('PUT /mode/own', { mode: 'import' })).to.deep.equal({ mode: 'IMPORT' })
    expect(await register('own', { schema: '"bytes"', id: 5_000, version: 7 })).to.equal(5_000)
    await expectBodies({
      'GET /subjects/own/versions': [7],
      'DELETE /mode/own': { mode: 'IMPORT' },
      'GET /mode/own?defaultToGlobal=true': { mode: 'READWRITE' },
      'DELETE /config/own': { compatibilityLevel: 'FULL', normalize: true },
      'GET /config/own?defaultToGlobal=true': { compatibilityLevel: 'BACKWARD' }
    })
    expect(await codeOf('PUT /mode/own', { mode: 'IMPORT' })).to.equal(42205)
    await call('PUT /mode/own?force=true', { mode: 'IMPORT' })
  })

  it('streams and pages a large listing', async () => {
    const schema = JSON.stringify({ type: 'record', name: 'Big', doc: 'é'.repeat(400_000), fields: [] })
    const subjects = Array.from({ length: 8 }, (_, index) => `big-${index}`)
    for (const subject of subjects) await register(subject, { schema })
    const { headers, text } = await send('GET /schemas?subjectPrefix=big-&offset=1&limit=-1')
    expect(headers['transfer-encoding']).to.equal('chunked')
    expect((JSON.parse(text) as { subject: string }[]).map(({ subject }) => subject)).to.deep.equal(subjects.slice(1))
    await expectBodies({ 'GET /subjects?subjectPrefix=big-&offset=2&limit=2': ['big-2', 'big-3'] })
  })

  it('rejects tag changes and aliases instead of dropping them, but accepts empty fields', async () => {
    for (const [line, name, value] of [
      ['POST /subjects/rules/versions', 'schemaTagsToAdd', [{ tags: ['PII'] }]],
      ['PUT /config/rules', 'alias', 'other']
    ] as const) {
      expect((await send(line, { ...INT, [name]: value })).text).to.include(`${name} is not supported`)
    }
    expect(await codeOf('GET /subjects/rules/versions')).to.equal(40401)
    const empty = { ruleSet: { domainRules: [] }, metadata: null, references: null, schemaType: '', id: -1, version: 0 }
    await register('rules', { ...INT, ...empty, unknown: 1 })
    await register('rules', { ...INT, metadata: { tags: [], sensitive: {} } })
  })

  it('accepts propagateSchemaTags unless a rule would lose its tags', async () => {
    const body = (type: string, tags?: string[]) => ({
      schema: JSON.stringify({ type: 'record', name: 'T', fields: [{ name: 'a', type, 'confluent:tags': tags }] }),
      propagateSchemaTags: true
    })
    for (const type of ['int', 'long']) await register('tags', body(type, ['PII']))
    await register('tags', { ruleSet: { domainRules: [{ name: 'mask', type: 'CEL_FIELD', tags: ['PII'] }] } })
    await register('tags', body('long', ['PII']))
    expect((await send('POST /subjects/tags/versions', body('double'))).text).to.include('propagateSchemaTags')
  })

  it('responds to bad requests with their codes', async () => {
    const post = 'POST /subjects/bad/versions'
    const huge = ' '.repeat(BODY_BYTES_MAX + 1)
    const cases: [number, ...Parameters<typeof send>][] = [
      [404, 'GET /associations/resources/-/orders'],
      [405, 'PUT /subjects'],
      [400, 'GET /subjects/%ff/versions'],
      [400, 'GET /subjects?offset=-1'],
      [40403, 'GET /schemas/ids/0'],
      [40403, 'GET /schemas/ids/4294967297'],
      [42202, 'GET /subjects/bad/versions/0'],
      [40408, 'GET /config/bad'],
      [40409, 'GET /mode/bad'],
      [42203, 'PUT /config', { compatibility: 'SOME' }],
      [42204, 'PUT /mode', {}],
      [42208, 'POST /subjects/%00/versions', INT],
      [400, post, '['.repeat(1_000_000)],
      [400, post, Buffer.from('{"schema":"\xff"}', 'latin1')],
      [42201, post, { schema: { type: 'int' } }],
      [42201, post, { ...INT, references: [null] }],
      [42209, post, { schema: INT.schema.padEnd(2_000_000) }],
      [413, post, huge],
      [413, post, huge + huge, { 'transfer-encoding': 'chunked' }],
      [415, post, INT, { 'content-type': 'text/plain; application/json' }]
    ]
    for (const [code, ...request] of cases) expect(await codeOf(...request), request[0]).to.equal(code)
  })

  it('responds with the content type that the client accepts', async () => {
    const typeFor = async (accept: string) => (await send('GET /', undefined, { accept })).headers['content-type']
    expect(await typeFor('application/json')).to.equal('application/json')
    expect(await typeFor('*/*')).to.equal('application/vnd.schemaregistry.v1+json')
  })

  it('rejects web pages, but serves other clients under any host name', async () => {
    const host = 'registry.example.com:8081'
    const cases: [number, Record<string, string>][] = [
      [200, { host }],
      [200, { host, 'accept-language': '*', 'sec-fetch-mode': 'cors' }],
      [200, { host: 'weir.streams.svc:8081', 'accept-language': '*' }],
      [200, { 'user-agent': 'Mozilla/5.0', 'sec-fetch-site': 'none' }],
      [403, { origin: 'http://example.com' }],
      [403, { origin: 'null' }],
      [403, { 'sec-fetch-site': 'cross-site' }],
      [403, { host, origin: `http://${host}` }],
      [403, { host, 'user-agent': 'Mozilla/5.0' }],
      [403, { host, 'user-agent': 'node', 'accept-language': '' }]
    ]
    for (const [code, headers] of cases) {
      expect(await codeOf('GET /subjects', undefined, headers), JSON.stringify(headers)).to.equal(code)
    }
  })
})
