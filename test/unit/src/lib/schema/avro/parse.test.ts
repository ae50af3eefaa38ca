// Tests the parsing of Avro schemas: their stored texts, references and bad input.

import { expect } from 'chai'

import { avroFormat } from '../../../../../../src/lib/schema/avro/avro-format.ts'
import { InvalidSchemaError } from '../../../../../../src/lib/schema/errors.ts'
import { array, doubling, enumOf, field, fixed, parse, record, times } from './builders.ts'

const withField = (rest: string): string => `{"type":"record","name":"R","fields":[{"name":"a","type":${rest}}]}`

describe('Avro parsing', () => {
  const texts: [text: string, canonical?: string | undefined, normalized?: string][] = [
    ['/* note */ { "type": "string", "doc": "dropped" }', '"string"'],
    ['[]'],
    ['{"type":"enum","name":"E","symbols":[]}'],
    [withField('"long","default":9223372036854775807')],
    [withField('["null","int"],"default":5')],
    [withField('"double","default":1e10'), withField('"double","default":1.0E10')],
    [withField('"double","default":1'), undefined, withField('"double","default":1.0')],
    [withField('"string","default":"\\u001f\\\\u001f"'), withField('"string","default":"\\u001F\\\\u001f"')],
    [withField('["null",{"type":"R"}],"order":"ascending"'), withField('["null","R"]')],
    ['{"type":"int","z":{"2":1,"1":1},"a":1}', undefined, '{"type":"int","a":1,"z":{"1":1,"2":1}}'],
    [
      '{"type":"bytes","scale":2,"a":1,"precision":4,"logicalType":"decimal"}',
      undefined,
      '{"type":"bytes","logicalType":"decimal","precision":4,"scale":2,"a":1}'
    ],
    [
      '{"aliases":["a.Z","Y"],"size":1,"name":"a.F","namespace":"ignored","type":"fixed"}',
      '{"type":"fixed","name":"F","namespace":"a","size":1,"aliases":["Z","Y"]}',
      '{"type":"fixed","name":"F","namespace":"a","size":1,"aliases":["Y","Z"]}'
    ]
  ]
  for (const [text, canonical = text, normalized = canonical] of texts) {
    it(`prints ${text}`, () => {
      expect(avroFormat.parse(text, [])).to.include({ canonical, normalized, defect: undefined })
    })
  }

  it('moves a later or repeated definition to its first use', () => {
    const pair = (a: unknown, b: unknown): object => record('R', field('a', a), field('b', b))
    const expected = JSON.stringify(pair(fixed('F', 1), 'F'))
    expect(parse(pair('F', fixed('F', 1))).canonical).to.equal(expected)
    expect(parse(pair(fixed('F', 1), fixed('F', 1))).canonical).to.equal(expected)
  })

  it('prints a reference by name, and repeats a type that is nested in it', () => {
    const place = record('geo.Place', field('kind', enumOf('Kind', 'CITY')))
    const { canonical } = parse(record('R', field('a', 'geo.Place'), field('b', 'geo.Kind')), place)
    expect(canonical).to.include('"type":"geo.Place"').and.to.include('"symbols":["CITY"]')
    const stored = parse(JSON.parse(canonical), place)
    expect(stored.canonical).to.equal(canonical)
    expect(stored.inlined).to.equal(parse(record('R', field('a', place), field('b', 'geo.Kind'))).normalized)
    expect(stored.decode(Uint8Array.of(0, 0))).to.deep.equal({ a: { kind: 'CITY' }, b: 'CITY' })
    expect(() => parse(enumOf('geo.Kind', 'TOWN'), place)).to.throw(InvalidSchemaError, 'different definition')
    expect(() => parse('int', 'Unknown')).to.throw(InvalidSchemaError, 'in the reference "ref0"')
  })

  it('reports the defects that older registries accepted, and still decodes', () => {
    const schema = parse(record('R', field('a', 'string', { default: null })))
    expect(schema.defect).to.equal('invalid default of R.a: expected string, found null')
    expect(schema.decode(Uint8Array.of(0))).to.deep.equal({ a: '' })
    expect(schema.warnings()).to.deep.equal(['R.a: the default is ignored: it does not fit the type'])
    expect(parse(record('my db.R')).defect).to.include('invalid namespace "my db"')
    expect(parse(record('a(){}')).defect).to.include('invalid record name "a(){}"')
    expect(parse(enumOf('E', 'in-stock')).defect).to.include('invalid symbol "in-stock"')
    const odd = parse(record('R', field('a;b()', 'int'), field('1', 'int')))
    expect(odd.defect).to.include('invalid field name "a;b()"')
    expect(odd.decode(Uint8Array.of(2, 4))).to.deep.equal({ 'a;b()': 1, 1: 2 })
  })

  it('treats names and defaults that look like code as text', () => {
    const code = '"\'`);throw new Error("executed");//'
    const schema = parse({
      ...record(
        'constructor',
        field('__proto__', enumOf('toString', 'constructor', '__proto__'), { default: '__proto__' }),
        field('constructor', 'string', { default: code, aliases: [code] })
      ),
      namespace: code,
      aliases: [code]
    })
    expect(Object.entries(schema.decode(schema.encode({})) as object)).to.deep.equal([
      ['__proto__', '__proto__'],
      ['constructor', code]
    ])
  })

  const chain = (length: number): object[] => times(length, (i) => record(`C${i}`, field('a', `C${(i + 1) % length}`)))
  const invalid: [string, () => unknown, string][] = [
    [
      'an unknown type',
      () => record('a.R', field('a', 'constructor')),
      'undefined type name: a.constructor; define it'
    ],
    ['an empty name', () => record('a.'), 'invalid record name ""'],
    ['a field without a type', () => record('R', { name: 'a' }), 'the type of field "a" of record "R" is missing'],
    ['a duplicate field', () => record('R', field('a', 'int'), field('a', 'int')), 'duplicate field "a"'],
    ['a duplicate branch', () => [fixed('F', 1), 'F'], 'duplicate union branch name: "F"'],
    ['a nested union', () => ['int', ['long']], 'unions cannot be directly nested'],
    ['conflicting definitions', () => [fixed('F', 1), array(fixed('F', 2))], 'two different definitions'],
    ['a redefined primitive', () => fixed('int', 1), 'cannot redefine'],
    ['a huge fixed', () => fixed('F', 2 ** 40), 'invalid F size'],
    ['an unknown enum default', () => ({ ...enumOf('E', 'A'), default: 'B' }), 'one of its symbols'],
    ['a long name', () => record('R'.repeat(1001)), 'limit of 1000 characters'],
    ['too many fields', () => record('R', ...times(10_001, (i) => field(`f${i}`, 'int'))), 'limit of 10000 fields'],
    ['too many types', () => times(5001, (i) => record(`R${i}`)), 'limit of 5000 named types'],
    ['deep nesting', () => doubling(100), 'limit of 200 levels'],
    ['deep nesting through names', () => chain(300), 'limit of 200 levels'],
    ['nesting that would exhaust the stack', () => chain(5000), 'limit of 200 levels'],
    ['a cyclic default', () => record('R', field('a', 'R', { default: {} })), 'the default of R.a is cyclic'],
    ['defaults that double at each level', () => doubling(50, { default: {} }), 'limit of 1000000 values']
  ]
  for (const [what, create, message] of invalid) {
    it(`rejects ${what}`, () => {
      expect(() => parse(create())).to.throw(InvalidSchemaError, message)
    })
  }
})
