// Tests the decoder's framing, caching and limits, and filters on its results, with a scripted registry.

import { expect } from 'chai'

import { FAILURES_MAX, FIRST_RETRY_AFTER_MS, RETRY_AFTER_MS } from '../../../../../src/client/schema/failed-lookups.ts'
import {
  createDecoder,
  createDeserializer,
  createSerializer,
  type DecodedRecord,
  type EncodedRecord,
  type SchemaRegistry
} from '../../../../../src/client/schema/index.ts'
import { LOOKUP_TIMEOUT_MS } from '../../../../../src/client/schema/record-decoder.ts'
import { registryError } from '../../../../../src/client/schema/registry-error.ts'
import { CACHED_SCHEMAS_MAX } from '../../../../../src/client/schema/schema-loader.ts'
import { compileFilter } from '../../../../../src/client/search/record-filter.ts'
import { failureOf } from '../../../../support/failures.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const INT = { schema: '"int"' }
const hex = (text: string) => Buffer.from(text, 'hex')
const framed = (id: number, payload = '02') => hex(id.toString(16).padStart(10, '0') + payload)
const recordOf = (value: Uint8Array | null, rest?: Partial<EncodedRecord>) => ({
  key: null,
  value,
  headers: [],
  ...rest
})

/** `find` receives an id, a GUID or the subject of a reference. */
function setUp(find: (key: number | string) => object | undefined, url?: string) {
  const lookups: unknown[] = []
  const get = async (key: number | string) => {
    lookups.push(key)
    const found = await Promise.resolve(find(key))
    if (found === undefined) throw registryError(40403, 'not found')
    return { id: key, type: 'AVRO', references: [], ...found }
  }
  const listUsages = () => Promise.resolve([])
  const registry = {
    url,
    listUsages,
    getSchema: get,
    getSchemaByGuid: get,
    getVersion: get
  } as unknown as SchemaRegistry
  const time = new FakeTime()
  const decoder = createDecoder(registry, { ports: { clock: time, timers: time } })
  const show = async (...record: Parameters<typeof recordOf>) => {
    const { value } = await decoder.decode(recordOf(...record))
    if (value.status === 'plain') return value.status
    return value.status === 'decoded' ? value.json : `${value.problem}: ${value.reason}`
  }
  return { decoder, lookups, registry, show, time }
}

describe('the record decoder', () => {
  it('looks up a schema once, and is synchronous from then on', async () => {
    const { decoder, lookups, show } = setUp(() => ({ schema: '"long"' }))
    expect(await Promise.all([show(framed(7)), show(framed(7, '04'))])).to.deep.equal(['1', '2'])
    const { key } = decoder.decode(recordOf(null, { key: framed(7, 'feffffffffffffffff01') })) as DecodedRecord
    expect(key).to.include({ schemaId: 7, json: '9223372036854775807', value: 2n ** 63n - 1n })
    expect(lookups).to.deep.equal([7])
  })

  it('leaves null, text, short values and small 64-bit integers alone', async () => {
    const { show } = setUp(() => undefined)
    for (const value of [
      null,
      hex(''),
      Buffer.from('{"a":1}'),
      hex('00000001'),
      hex('000000000000002a'),
      hex('00ffffffff')
    ]) {
      expect(await show(value)).to.equal('plain')
    }
  })

  it('decodes 8 bytes from any topic at once, with a warning', async () => {
    const { decoder, registry } = setUp(() => INT)
    registry.listUsages = () => Promise.resolve([{ subject: 'orders-value', version: 1 }])
    await decoder.decode(recordOf(framed(1)))
    const bytes = framed(1, '808001')
    const { key, value } = decoder.decode({ ...recordOf(bytes, { key: bytes }), topic: 'dead' }) as DecodedRecord
    for (const part of [key, value]) expect(part).to.include({ value: 8192 }).and.have.property('warning')
  })

  it('caches the subjects that decide on 8 bytes, and warns while they are unknown', async () => {
    const { registry, time } = setUp(() => INT)
    const decoder = createDecoder(registry, { checkIntegers: true, ports: { clock: time, timers: time } })
    const subjects = [undefined, 'other-key', undefined, 'other-value', 't-value']
    let calls = 0
    registry.listUsages = () => {
      const subject = subjects[calls++]
      return subject ? Promise.resolve([{ subject, version: 1 }]) : Promise.reject(registryError(50001, 'failed'))
    }
    const record = { ...recordOf(framed(1, '808001')), topic: 't' }
    for (const expected of ['warned', 'failed', 'failed', 'warned', 'decoded', 'decoded']) {
      await decoder.decode(record)
      const { value } = decoder.decode(record) as DecodedRecord
      expect('warning' in value ? 'warned' : value.status).to.equal(expected)
      await time.advance(RETRY_AFTER_MS)
    }
    expect(calls).to.equal(subjects.length)
  })

  it('reads the GUID and the message indexes from a header', async () => {
    const schema = 'syntax = "proto3"; message A { int32 a = 1; } message B { int32 b = 1; }'
    const { lookups, show } = setUp(() => ({ type: 'PROTOBUF', schema }))
    const headers = [{ key: '__value_schema_id', value: hex('0100112233445566778899aabbccddeeff0202') }]
    expect(await show(hex('0805'), { headers })).to.equal('{"b":5}')
    expect(lookups).to.deep.equal(['00112233-4455-6677-8899-aabbccddeeff'])
  })

  it('decodes a real id after any number of false ones, and remembers the latest failures', async () => {
    const { lookups, show } = setUp((id) =>
      id === 2_000 ? INT : id === 500 ? Promise.reject(registryError(50001, 'failed')) : undefined
    )
    for (let id = 1; id <= FAILURES_MAX + 1; id++) expect(await show(framed(id))).to.include(`cannot load schema ${id}`)
    expect(await show(framed(2_000))).to.equal('1')
    for (const id of [2, 500, 1]) await show(framed(id))
    expect(lookups.slice(FAILURES_MAX + 1)).to.deep.equal([2_000, 1])
  })

  it('looks up an unknown id again soon, and then less and less often', async () => {
    const { lookups, show, time } = setUp(() => undefined)
    const counts: number[] = []
    while (counts.length < 8) {
      await Promise.all([show(framed(1)), show(framed(1))])
      counts.push(lookups.length)
      await time.advance(FIRST_RETRY_AFTER_MS)
    }
    expect(counts).to.deep.equal([1, 2, 2, 3, 3, 3, 3, 4])
  })

  it('prints the numbers and keys of a JSON payload as they were written', async () => {
    const { show } = setUp(() => ({ type: 'JSON', schema: '{}' }))
    expect(await show(framed(1, Buffer.from('{"b": 19.90,\n"1": 1.0}').toString('hex')))).to.equal(
      '{"b":19.90,"1":1.0}'
    )
  })

  it('leaves an ambiguous Protobuf payload to a deserializer that names its type', async () => {
    const schema = 'syntax = "proto3"; message A { int32 a = 1; } message B { int32 b = 1; }'
    const { registry, show } = setUp(() => ({ type: 'PROTOBUF', schema }))
    expect(await show(framed(1, '0805'))).to.match(/^invalid-payload.*fits both A and B/)
    expect(await createDeserializer(registry, { messageName: 'B' }).deserialize(framed(1, '0805'))).to.deep.equal({
      b: 5
    })
  })

  it('waits once for a registry that hangs, keeps using its cache, and recovers', async () => {
    let isHung = false
    const { lookups, show, time } = setUp(() => (isHung ? new Promise(() => {}) : INT))
    await show(framed(1))
    isHung = true
    const first = show(framed(2))
    await time.advance(LOOKUP_TIMEOUT_MS)
    expect(await first)
      .to.match(/^registry: .*15000 ms/)
      .and.equal(await show(framed(3)))
    expect([await show(framed(1)), lookups]).to.deep.equal(['1', [1, 2]])
    isHung = false
    await time.advance(RETRY_AFTER_MS)
    expect(await show(framed(2))).to.equal('1')
  })

  it('confines a denial to its schema, and retries it later, whereas a deserializer retries at once', async () => {
    let denied = 1
    const { registry, show, time } = setUp((id) =>
      id === denied ? Promise.reject(registryError(40301, 'denied')) : INT
    )
    const { deserialize } = createDeserializer(registry)
    expect([await show(framed(1)), await show(framed(2))]).to.deep.equal([
      'registry: cannot load schema 1: denied',
      '1'
    ])
    expect(await failureOf(deserialize(framed(1)))).to.include({ errorCode: 40301 })
    denied = 0
    expect(await deserialize(framed(1))).to.equal(1)
    expect(await show(framed(1))).to.include('denied')
    await time.advance(RETRY_AFTER_MS)
    expect(await show(framed(1))).to.equal('1')
  })

  it('evicts the least recently used schema, by count and by size', async () => {
    for (const [count, schema] of [
      [CACHED_SCHEMAS_MAX + 1, '"int"'],
      [3, '"int"'.padEnd(800_000)]
    ] as const) {
      const { lookups, show } = setUp(() => ({ schema }))
      for (let id = 1; id <= count; id++) for (const used of [id, 1]) await show(framed(used))
      await show(framed(2))
      expect(lookups.slice(count)).to.deep.equal([2])
    }
  })

  it('reports endless, missing and cyclic references, and unknown types', async () => {
    const referring = (name: string) => ({ schema: `"${name}"`, references: [{ name, subject: name, version: 1 }] })
    const cases: readonly [Parameters<typeof setUp>[0], RegExp][] = [
      [(key) => referring(`a${key}`), /^invalid-schema.*1000 references/],
      [(key) => (key === 1 ? referring('a') : undefined), /^invalid-schema.*version 1 of "a"/],
      [() => referring('a'), /^invalid-schema/],
      [() => ({ type: 'constructor', schema: '' }), /^invalid-schema.*unknown type/]
    ]
    for (const [find, expected] of cases) expect(await setUp(find).show(framed(1))).to.match(expected)
  })

  it('does not print a few kilobytes as many megabytes', async () => {
    const items = { type: 'record', name: 'R', fields: [{ name: 'n'.repeat(900), type: 'int' }] }
    const { show } = setUp(() => ({ schema: JSON.stringify({ type: 'array', items }) }))
    expect(await show(framed(1, `808004${'00'.repeat(2 ** 15 + 1)}`))).to.match(/^invalid-payload.*JSON form exceeds/)
  })

  it('survives an external schema that exhausts the parser @slow', async () => {
    const heavy = { schema: `{"type":"int","x":[${'{},'.repeat(990_000)}0]}` }
    const { show } = setUp((id) => (id === 1 ? heavy : INT), 'external')
    expect(await show(framed(1))).to.match(/^invalid-schema.*needs more than .*simplify it$/)
    expect(await show(framed(2))).to.equal('1')
  }).timeout(60_000)

  it('matches a key as text, as JSON and as it is stored', async () => {
    const record = recordOf(null, { key: framed(1, '046162') })
    const decoded = await setUp(() => ({ schema: '"string"' })).decoder.decode(record)
    const matches = ['ab', '"ab"', record.key!, 'a'].map((key) => compileFilter({ key })!.matches(record, decoded))
    expect(matches).to.deep.equal([true, true, true, false])
  })

  it('finds text in a byte field, but not in the bytes of the schema id', async () => {
    const record = recordOf(framed(0x7a7a, '0204616200'))
    const decoded = await setUp(() => ({ schema: '{"type":"array","items":"bytes"}' })).decoder.decode(record)
    const matches = ['ab', 'YWI=', 'zz'].map((text) => compileFilter({ text: [text] })!.matches(record, decoded))
    expect(matches).to.deep.equal([true, true, false])
  })

  it('compares decoded times by value, and warns about times of another kind', async () => {
    const types = { at: 'timestamp-micros', local: 'local-timestamp-millis', clock: 'time-micros' }
    const fields = Object.entries(types).map(([name, logicalType]) => ({ name, type: { type: 'long', logicalType } }))
    const record = recordOf(framed(1, '000000'))
    const decoded = await setUp(() => ({
      schema: JSON.stringify({ type: 'record', name: 'R', fields })
    })).decoder.decode(record)
    for (const [condition, expected] of Object.entries({
      'at=1970-01-01T00:00:00Z': true,
      'at="1970-01-01T01:00:00.000000+01:00"': true,
      'at=1969-12-31 19:00-05': true,
      'at!=1970-01-01T05:30+0530': false,
      'at!=1970-01-01T00:00:00.000000001Z': true,
      'at<1970-01-01T00:00:00.000000001Z': true,
      'at>1970-01-01T00:30+01:00': true,
      'at>1970-01-01T00:00Z': false,
      'local=1970-01-01T00:00': true,
      'clock=00:00:00': true,
      'at=1970-01-01': 'incomparable-value',
      'at!=0': 'incomparable-value',
      'local>=1970-01-01T00:00Z': 'incomparable-value'
    })) {
      const { matches, warnings } = compileFilter({ where: [condition] })!
      expect(matches(record, decoded) || (warnings[0]?.code ?? false), condition).to.equal(expected)
    }
  })

  it('warns once, and only about a part that the filter reads', async () => {
    const record = recordOf(Buffer.from('{}'), { key: framed(1) })
    const decoded = await setUp(() => undefined).decoder.decode(record)
    const filters = [compileFilter({ where: ['a=1'] })!, compileFilter({ text: ['a'] })!]
    for (const filter of [...filters, ...filters]) filter.matches(record, decoded)
    expect(filters.map(({ warnings }) => warnings.map(({ code }) => code))).to.deep.equal([[], ['undecoded-records']])
  })
})

describe('the serializer', () => {
  it('rejects a schema with rules, instead of writing its encrypted fields as plain text', async () => {
    const { registry } = setUp(() => ({ ...INT, unsupported: ['ruleSet'] }))
    expect(String(await failureOf(createSerializer(registry, { id: 1 })))).to.include('has rules')
  })

  it('keeps the scale of a decimal in JSON text', async () => {
    const fields = [{ name: 'd', type: { type: 'bytes', logicalType: 'big-decimal' } }]
    for (const [type, schema] of Object.entries({
      AVRO: JSON.stringify({ type: 'record', name: 'R', fields }),
      PROTOBUF: 'syntax = "proto3"; message M { confluent.type.Decimal d = 1; }',
      JSON: '{}'
    })) {
      const { registry, show } = setUp(() => ({ type, schema }))
      const { serializeJson } = await createSerializer(registry, { id: 1 })
      for (const json of ['{"d":-19.90}', '{"d":250.00}', '{"d":1e3}'])
        expect(await show(serializeJson(json))).to.equal(json)
    }
  })

  it('rejects ambiguous options before it contacts the registry', async () => {
    const { lookups, registry } = setUp(() => INT)
    for (const options of [{}, { id: 1, ...INT }, { topic: 't', isKey: true }, { subjectStrategy: 'record' }]) {
      expect(await failureOf(createSerializer(registry, options as never))).to.include({ name: 'INVALID_REQUEST' })
    }
    expect(lookups).to.deep.equal([])
  })
})
