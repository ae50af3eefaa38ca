// Tests the decoding and encoding of Avro records: exact values, unions, CSV rows and bad input.

import { expect } from 'chai'

import { InvalidValueError } from '../../../../../../src/lib/schema/errors.ts'
import { printJson, readJson } from '../../../../../../src/lib/schema/json-text.ts'
import { array, doubling, enumOf, field, fixed, map, parse, record } from './builders.ts'

const logical = (type: string, logicalType: string, more: object = {}): object => ({ type, logicalType, ...more })
const money = logical('bytes', 'decimal', { precision: 22, scale: 2 })
const millis = logical('long', 'timestamp-millis')
const list = record('List', field('next', ['null', 'List']))

describe('Avro records', () => {
  const exact: [schema: unknown, hex: string, json: string][] = [
    ['long', 'feffffffffffffffff01', '9223372036854775807'],
    ['long', 'ffffffffffffffffff01', '-9223372036854775808'],
    ['float', 'cdcccc3d', '0.1'],
    ['double', '0000000000000080', '-0'],
    ['bytes', '0200', '"AgA="'],
    ['bytes', '', '""'],
    [['bytes'], '000400ff', '"AP8="'],
    [[money], '00040080', '1.28'],
    [money, '0080', '1.28'],
    [money, '80', '-1.28'],
    [money, '010000000000000001', '184467440737095516.17'],
    [logical('fixed', 'decimal', { name: 'F', size: 3, precision: 6, scale: 3 }), 'ffffff', '-0.001'],
    [logical('bytes', 'decimal', { precision: 1, scale: 2 }), '01', '"AQ=="'],
    [logical('bytes', 'big-decimal'), '020f02', '1.5'],
    [logical('int', 'date'), '01', '"1969-12-31"'],
    [logical('int', 'time-millis'), '02', '"00:00:00.001"'],
    [logical('int', 'time-millis'), '01', '"-1"'],
    [logical('long', 'time-micros'), '02', '"00:00:00.000001"'],
    [millis, 'feffffffffffffffff01', '"+292278994-08-17T07:12:55.807Z"'],
    [logical('long', 'timestamp-micros'), '01', '"1969-12-31T23:59:59.999999Z"'],
    [logical('long', 'timestamp-nanos'), 'feffffffffffffffff01', '"2262-04-11T23:47:16.854775807Z"'],
    [logical('long', 'local-timestamp-millis'), '02', '"1970-01-01T00:00:00.001"'],
    [logical('long', 'local-timestamp-micros'), '02', '"1970-01-01T00:00:00.000001"'],
    [logical('long', 'local-timestamp-nanos'), '02', '"1970-01-01T00:00:00.000000001"'],
    [
      logical('fixed', 'uuid', fixed('F', 16)),
      '00112233445566778899aabbccddeeff',
      '"00112233-4455-6677-8899-aabbccddeeff"'
    ],
    [
      logical('fixed', 'duration', fixed('F', 12)),
      '010000000200000003000000',
      '{"months":1,"days":2,"milliseconds":3}'
    ],
    [['null', 'long', 'string'], '040231', '"1"'],
    [['int', 'long'], '0202', '{"long":1}'],
    [['string', 'float'], '020000807f', '{"float":"Infinity"}'],
    [['int', map('int')], '020206696e740200', '{"int":1}'],
    [map('int'), '02125f5f70726f746f5f5f0200', '{"__proto__":1}']
  ]
  for (const [type, hex, json] of exact) {
    it(`converts ${JSON.stringify(type)} between ${hex} and ${json}`, () => {
      const schema = parse(type)
      const value = schema.decode(Buffer.from(hex, 'hex'))
      expect(printJson(value)).to.equal(json)
      for (const input of [value, readJson(json)])
        expect(Buffer.from(schema.encode(input)).toString('hex')).to.equal(hex)
    })
  }

  it('reads arrays in several blocks, with and without a size', () => {
    expect(parse(array('int')).decode(Buffer.from('03040204020600', 'hex'))).to.deep.equal([1, 2, 3])
  })

  it('accepts other natural forms of a value', () => {
    const convert = (type: unknown, value: unknown): string => printJson(parse(type).decode(parse(type).encode(value)))
    expect(convert(['null', 'string'], { string: 'a' })).to.equal('"a"')
    expect(convert(['float', 'double', 'long'], 0.123456789012)).to.equal('{"double":0.123456789012}')
    expect(convert([record('A', field('a', 'int')), record('B', field('b', 'int'))], { b: 1 })).to.equal(
      '{"B":{"b":1}}'
    )
    expect(convert(millis, new Date(5))).to.equal('"1970-01-01T00:00:00.005Z"')
    expect(convert(map('long'), new Map([['a', '1']]))).to.equal('{"a":1}')
    expect(convert(list, {})).to.equal('{"next":null}')
  })

  it('prefers a branch that keeps a string as text', () => {
    const schema = parse(['bytes', millis, 'string'])
    for (const string of ['test', '123']) expect(schema.decode(schema.encode(string))).to.deep.equal({ string })
  })

  it('converts the cells of a CSV row', () => {
    const types = {
      id: 'long',
      zip: 'string',
      ok: 'boolean',
      price: money,
      age: ['null', 'int'],
      note: ['null', 'string'],
      tags: array(['null', 'string'])
    }
    const schema = parse(
      record('R', ...Object.entries(types).map(([name, type]) => field(name, type)), field('n', 'int', { default: 3 }))
    )
    const row = {
      id: '9007199254740993',
      zip: '007',
      ok: 'TRUE',
      price: '1.5',
      age: '4',
      note: '',
      tags: '[""]',
      n: ''
    }
    expect(printJson(schema.decode(schema.encode(row, { fromText: true })))).to.equal(
      '{"id":9007199254740993,"zip":"007","ok":true,"price":1.50,"age":4,"note":null,"tags":[""],"n":3}'
    )
    expect(() => schema.encode({ ...row, tags: '[' }, { fromText: true })).to.throw(
      InvalidValueError,
      'R.tags: expected array as JSON'
    )
    expect(() => schema.encode(row)).to.throw(InvalidValueError, 'R.ok: expected boolean')
  })

  it('rejects CSV cells whose number may mean something else', () => {
    const convert = (type: unknown, x: string) => {
      const schema = parse(record('R', field('x', ['null', type])))
      return printJson(schema.decode(schema.encode({ x }, { fromText: true })))
    }
    for (const [type, cell] of [
      ['int', '2.000'],
      ['long', '9.0072E+15'],
      [{ type: 'int', logicalType: 'date' }, '45293'],
      [millis, '1704164645']
    ] as const)
      expect(() => convert(type, cell), cell).to.throw(InvalidValueError, 'R.x: expected')
    expect(convert('int', '2.0')).to.equal('{"x":2}')
    expect(convert(millis, '1704164645000')).to.equal('{"x":"2024-01-02T03:04:05.000Z"}')
  })

  const cyclic: Record<string, unknown> = {}
  cyclic.next = cyclic
  const twins = record('A', field('x', ['A', record('B', field('x', ['A', 'B']))]))
  const badValues: [string, unknown, unknown, string][] = [
    [
      'a wrong type',
      record('R', field('a', array('int'))),
      { a: [1, 'x'] },
      'R.a[1]: expected a 32-bit integer, found "x"'
    ],
    ['an unknown field', list, { nxt: null }, 'List.nxt: unknown field; List has next'],
    ['a missing field', record('R', field('a', 'int')), {}, 'R.a: the field is missing'],
    ['an int out of range', 'int', 2 ** 31, '32-bit'],
    ['a long out of range', 'long', 2n ** 63n, '64-bit'],
    ['a long that may have been rounded', 'long', 2 ** 53, 'bigint'],
    ['a float out of range', 'float', 1e39, 'expected float'],
    ['a decimal that needs rounding', money, '1.005', '2 after it'],
    ['a decimal with too many digits', money, '1e20', '20 digits before'],
    ['a huge exponent', money, '1e999999999', '20 digits before'],
    ['a time that needs rounding', millis, '2026-01-01T00:00:00.0001Z', 'no finer precision'],
    ['a day that does not exist', logical('int', 'date'), '2026-02-30', '2026-02-30'],
    ['invalid base64', 'bytes', 'a b', 'base64'],
    ['an unpaired surrogate', 'string', '\ud800', 'surrogates'],
    ['a cycle', list, cyclic, 'cyclic'],
    [
      'an exponential search for branches',
      twins,
      readJson(`${'{"x":'.repeat(60)}1${'}'.repeat(60)}`),
      'limit of 1000000 values'
    ]
  ]
  for (const [what, type, value, message] of badValues) {
    it(`does not encode ${what}`, () => {
      expect(() => parse(type).encode(value)).to.throw(InvalidValueError, message)
    })
  }

  const badPayloads: [string, unknown, string, string][] = [
    [
      'a huge length',
      record('R', field('a', 'string')),
      '8080808010',
      'R.a: expected 2147483648 bytes but only 0 remain'
    ],
    ['a negative length', 'string', '01', 'expected -1 bytes'],
    ['a huge fixed', fixed('F', 2 ** 30), '00', 'only 1 remain'],
    ['a huge count of nulls', array('null'), '808080801000', 'claims at least 2147483648 values'],
    ['many blocks of nulls', array('null'), 'fe7f'.repeat(10_000), 'limit for its size is 1000000'],
    ['records that double at each level', doubling(50), '', 'limit for its size'],
    [
      'a long name that is repeated at no cost',
      array(record('R', field('a'.repeat(1000), 'null'))),
      'fe7f00',
      'limit for its size'
    ],
    ['a record that contains itself', record('R', field('a', 'R')), '', 'limit of 200 levels'],
    ['deep nesting', list, '02'.repeat(100_000), 'limit of 200 levels'],
    ['a huge decimal', money, `8010${'7f'.repeat(1024)}`, 'limit of 1000 digits'],
    ['a long of 65 bits', 'long', 'ffffffffffffffffff02', 'longer than 64 bits'],
    ['an unknown branch', ['null', 'int'], '04', 'invalid union index 2'],
    ['an unknown symbol', enumOf('E', 'A'), '01', 'invalid enum index -1'],
    ['an invalid boolean', 'boolean', '02', 'invalid boolean'],
    ['malformed UTF-8', 'string', '02ff', 'malformed UTF-8'],
    ['a truncated number', 'double', '00', 'expected 8 bytes'],
    ['trailing bytes', 'int', '0000', 'ends at byte 1 of 2']
  ]
  for (const [what, type, hex, message] of badPayloads) {
    it(`does not decode ${what}`, () => {
      expect(() => parse(type).decode(Buffer.from(hex, 'hex'))).to.throw(InvalidValueError, message)
    })
  }
})
