// Decoding and encoding Protobuf payloads.

import assert from 'node:assert/strict'

import { createRegistry, fromJson, type JsonValue, toBinary } from '@bufbuild/protobuf'
import { BinaryWriter } from '@bufbuild/protobuf/wire'
import { AnySchema, DurationSchema, ValueSchema } from '@bufbuild/protobuf/wkt'
import * as fc from 'fast-check'

import { InvalidValueError } from '../../../../src/lib/schema/errors.ts'
import { printJson, readInputJson, readJson } from '../../../../src/lib/schema/json-text.ts'
import type { ProtobufSchema } from '../../../../src/lib/schema/protobuf/protobuf-format.ts'
import { Decimal, Timestamp } from '../../../../src/lib/schema/value.ts'
import { fixtureDescriptor, fixtureText, parse, PROTO3, toBase64 } from './protobuf-fixture.ts'

const message = (fields: string): ProtobufSchema => parse(`${PROTO3} message M { ${fields} }`)
const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const decode = (schema: ProtobufSchema, hex: string): string =>
  printJson(schema.decode(Buffer.from(hex.replaceAll(' ', ''), 'hex')))

function assertInvalid(action: () => unknown, problem: RegExp): void {
  assert.throws(action, { name: 'InvalidValueError', message: problem })
}

/** The bytes after the indexes are the output of `protoc --encode`. */
const SAMPLES = [
  {
    file: 'orders',
    messageName: 'depot.Order',
    hex:
      '000880808080808080808001121008ffffffffffffffffff0110959aef3a1a0021ffffffffffffffff320b088180808080808020' +
      '10013a0c0a02c3a9120608ffffffff0f41000000000000008041000000000000f07f',
    json:
      '{"order_id":-9223372036854775808,"created":"1969-12-31T23:59:59.123456789Z","note":"",' +
      '"account":18446744073709551615,"history":{"-9007199254740993":"PAID"},' +
      '"lines_by_sku":{"é":{"quantity":4294967295}},"weights":[-0,"Infinity"]}'
  },
  {
    file: 'legacy',
    messageName: 'Crate',
    hex: '020210002201ff2dcdcccc3d40ffffffffffffffffff014a0b01ffffffffffffffffff015308005453545b08025ca00607',
    json:
      '{"id":0,"seal":"/w==","ratio":0.1,"state":"LOST","sizes":[1,-1],"slot":[{"empty":false},{}],' +
      '"bundle":{"count":2},"[depot.legacy.priority]":7}'
  },
  {
    file: 'edition',
    messageName: undefined,
    hex: '0010001801180223100124',
    json: '{"weight":0,"id":0,"sizes":[1,2],"inner":{"weight":0,"id":1,"sizes":[],"labels":{}},"labels":{}}'
  }
]

describe('Protobuf payloads', () => {
  for (const { file, messageName, hex, json } of SAMPLES) {
    it(`reads and writes the same bytes as protoc for ${file}.proto`, () => {
      const schema = parse(fixtureText(file))
      assert.equal(decode(schema, hex), json)
      assert.equal(toHex(schema.encode(readJson(json), { messageName })), hex)
    })

    it(`rejects a corrupt payload of ${file}.proto or decodes it to JSON`, () => {
      const schema = parse(fixtureText(file))
      fc.assert(
        fc.property(fc.nat(hex.length / 2 - 1), fc.nat(255), (position, byte) => {
          try {
            JSON.parse(printJson(schema.decode(Buffer.from(hex, 'hex').fill(byte, position, position + 1))))
          } catch (error) {
            assert.ok(error instanceof InvalidValueError && !(error.cause instanceof TypeError), error as Error)
          }
        })
      )
    })
  }

  it('counts map entries in indexes if the schema declared them, and reads both numberings', () => {
    const fromText = parse(fixtureText('orders'))
    const fromDescriptor = parse(toBase64(fixtureDescriptor('orders')))
    assert.equal(toHex(fromText.encode({}, { messageName: 'Order.Refund' })), '040002')
    assert.equal(toHex(fromDescriptor.encode({}, { messageName: 'Order.Refund' })), '040006')
    assert.equal(decode(fromDescriptor, '040002 0801'), '{"quantity":1}')
    for (const schema of [fromText, fromDescriptor]) {
      for (const indexes of ['040002', '040006']) assert.equal(decode(schema, `${indexes} 120178`), '{"reason":"x"}')
    }
    assertInvalid(() => fromText.encode({}, { messageName: 'Nope' }), /include depot.Order, depot.Order.Line/)
  })

  it('does not guess between the types that indexes may stand for', () => {
    const types = ['A', 'B', 'C'].map((name) => `message ${name} { int32 ${name.toLowerCase()} = 1; }`).join('')
    const schema = message(`map<bool, M> x = 1; ${types} map<bool, M> y = 2;`)
    assert.equal(decode(schema, '040000 0801'), '{"a":1}')
    for (const hex of ['040002 0801', '040002', '040002 0801 1001'])
      assertInvalid(() => decode(schema, hex), /fits both M.A and M.B.*messageName/)
    assertInvalid(() => decode(schema, '040006 0801'), /fits both M.B and M.C/)
    const payload = Buffer.from('0400020801', 'hex')
    assert.deepEqual(schema.decode(payload, undefined, 'M.A'), { a: 1 })
    assert.deepEqual(schema.decode(payload, undefined, 'M.B'), { b: 1 })
    assertInvalid(() => schema.decode(payload, undefined, 'M.C'), /no message M.C at the indexes/)
  })

  it('does not guess the type of a payload without indexes', () => {
    const schema = parse(
      `${PROTO3} message A { int32 a = 1; } message B { int32 b = 1; C c = 2; } message C { bytes c = 2; }`
    )
    assertInvalid(() => decode(schema, '0801'), /fits both A and B, and it has no message indexes/)
    assertInvalid(() => decode(schema, '1200'), /fits both B and C/)
    assert.equal(decode(schema, '0801 1200'), '{"b":1,"c":{"c":""}}')
    assert.equal(decode(schema, '1201ff'), '{"c":"/w=="}')
    assert.deepEqual(schema.decode(Uint8Array.of(8, 1), undefined, 'B'), { b: 1 })
  })

  it('decodes an enum value as its first alias', () => {
    const schema = message('E e = 1; enum E { option allow_alias = true; X = 0; FIRST = 1; SECOND = 1; }')
    assert.deepEqual(schema.decode(schema.encode({ e: 'SECOND' })), { e: 'FIRST' })
  })

  it('reads a payload without indexes only if a message declares all of its fields', () => {
    const schema = message('int32 a = 1; message B { message C { message D { bool d = 3; } } }')
    assert.equal(decode(message('int32 a = 1;'), ''), '{"a":0}')
    assert.equal(decode(schema, '0805'), '{"a":5}')
    assert.equal(decode(schema, '0800000000 1801'), '{"d":true}')
    assert.equal(decode(schema, '00 0805 1001'), '{"a":5}')
    assertInvalid(() => decode(schema, '0805 1001'), /no message indexes/)
  })

  it('merges messages, keeps the last field of a oneof, and reads both forms of a list', () => {
    const schema = message('M m = 1; repeated int32 n = 2; oneof o { bool a = 3; bool b = 4; }')
    assert.equal(decode(schema, '00 0a0410011801 0a06120202032001'), '{"m":{"n":[1,2,3],"b":true},"n":[]}')
  })

  it('converts well-known types to plain values', () => {
    const cases = {
      'google.protobuf.Timestamp': [new Timestamp(-1n), { seconds: 1n, nanos: -1 }],
      'google.protobuf.Duration': ['0s', '10s', '-0.000000001s', '1.5s'],
      'google.protobuf.UInt64Value': [0n, 2n ** 64n - 1n],
      'google.protobuf.StringValue': ['', '\ufeffx'],
      'google.protobuf.Value': [null, { a: [1, null, false, { b: '' }] }],
      'confluent.type.Decimal': ['0.00', '1.28', '-1.29', '1e3', '12345678901234567890.1'].map((n) => new Decimal(n))
    }
    for (const [type, values] of Object.entries(cases)) {
      const schema = message(`${type} v = 1;`)
      for (const v of values) assert.deepEqual(schema.decode(schema.encode({ v })), { v })
    }
    assert.equal(
      decode(parse(`${PROTO3} package google.protobuf; message Timestamp { bool seconds = 1; }`), '00'),
      '{"seconds":false}'
    )
  })

  it('writes a decimal with the scale of its field', () => {
    const schema = message(
      'confluent.type.Decimal d = 1 [(confluent.field_meta).params = { key: "scale" value: "2" }];'
    )
    assert.equal(toHex(schema.encode({ d: 1.5 })), '000a080a02009610031802')
    assertInvalid(() => schema.encode({ d: 1.555 }), /M.d: 1.555 does not fit the field's scale of 2/)
  })

  it('does not round an integer in a Struct', () => {
    const schema = message('google.protobuf.Struct s = 1;')
    const encode = (number: string): Uint8Array => schema.encode(readInputJson(`{"s":{"a":[${number}]}}`))
    for (const number of ['1234567890123456789', '-9007199254740993', '9007199254740993.0', '9.007199254740993e15'])
      assertInvalid(() => encode(number), /would be rounded.*string/)
    for (const number of ['1152921504606846976', '1234567890123456800', '1e+300', '0.10000000000000001'])
      assert.deepEqual(schema.decode(encode(number)), { s: { a: [Number(number)] } })
  })

  it('encodes standard JSON as the library does', () => {
    const schema = message(`repeated google.protobuf.Any any = 1; google.protobuf.FieldMask mask = 2;
      repeated bytes data = 3; optional google.protobuf.NullValue nothing = 4; int32 small_number = 5;
      repeated google.protobuf.NullValue nulls = 6; google.protobuf.BytesValue wrapped = 7;`)
    const type = schema.file.messages[0]!
    const registry = createRegistry(type, AnySchema, DurationSchema, ValueSchema)
    const any = (name: string, fields: object): JsonValue => ({ '@type': `type.googleapis.com/${name}`, ...fields })
    const values: JsonValue[] = [
      { any: [{}, any('M', { smallNumber: 1 }), any('google.protobuf.Duration', { value: '1.5s' })] },
      { any: [any('google.protobuf.Any', { value: any('google.protobuf.Value', { value: null }) })] },
      { mask: 'user.displayName,photo' },
      { mask: '' },
      { data: ['-_8', '-_8=', '+/8', 'AQ'], wrapped: '_w' },
      { nothing: null, nulls: [null] },
      { smallNumber: '1e2' }
    ]
    for (const value of values)
      assert.equal(toHex(schema.encode(value)), `00${toHex(toBinary(type, fromJson(type, value, { registry })))}`)
    const fields = { any: [{ type_url: 'a/B', value: Uint8Array.of(1) }], mask: { paths: ['aB'] }, data: [], nulls: [] }
    assert.deepEqual(schema.decode(schema.encode(fields)), { ...fields, small_number: 0 })
    assertInvalid(() => schema.encode({ any: [any('Nope', {})] }), /M.any\[0\]: .*no message "Nope"/)
    assertInvalid(() => schema.encode({ any: [any('google.protobuf.Value', { value: 1, x: 1 })] }), /unknown field "x"/)
    for (const text of ['A', 'AQ=', 'a b']) assertInvalid(() => schema.encode({ data: [text] }), /base64/)
    assertInvalid(() => schema.encode({ smallNumber: '1e2' }, { fromText: true }), /expected int32/)
  })

  it('keeps the values that the library would merge, convert or drop', () => {
    const schema = parse(`message M { optional int32 a_b = 1; optional int32 aB = 2; optional E e = 3;
      optional int64 n = 4 [jstype = JS_STRING]; enum E { X = 1; } map<int32, bool> m = 5; }`)
    assert.equal(decode(schema, '00 0801 1002 1807 2001'), '{"a_b":1,"aB":2,"e":7,"n":1,"m":{}}')
    assert.equal(toHex(schema.encode({ m: new Map().set(2, true).set(1, true) })), '002a04080210012a0408011001')
    assertInvalid(() => decode(schema, '00 2a0108 0801'), /M.m\[0\]: the data ends/)
  })

  it('finds the type of a payload without indexes in a long chain of types @slow', () => {
    const types = Array.from({ length: 3000 }, (_, n) => `message T${n} { T${n + 1} next = ${n + 1}; }`)
    assert.equal(decode(parse(`${PROTO3} ${types.join('')} message T3000 {}`), '0a00'), '{"next":{}}')
  })

  it('reads and writes many sparse messages of a wide type', () => {
    const oneofs = Array.from({ length: 500 }, (_, n) => `oneof o${n} { bool f${n} = ${n + 2}; }`)
    const schema = message(`repeated M m = 1; ${oneofs.join('')}`)
    const value = { m: Array.from({ length: 7000 }, (_, n) => ({ m: [], [`f${n % 500}`]: true })) }
    assert.deepEqual(schema.decode(schema.encode(value)), value)
  })

  it('counts the empty lists of a message once, however many parts it has', () => {
    const lists = Array.from({ length: 50 }, (_, n) => `repeated bool f${n} = ${n + 2};`)
    const schema = message(`M m = 1; ${lists.join('')}`)
    assert.equal(decode(schema, `00${'0a00'.repeat(21_000)}`), decode(schema, '00 0a00'))
  })

  it('reads and writes a long cycle of types @slow', () => {
    const types = Array.from({ length: 3000 }, (_, n) => `message T${n} { optional ${n ? `T${n - 1}` : 'M'} t = 1; }`)
    const schema = parse(`message M { optional T2999 t = 1; oneof o { M m = 2; int32 n = 3; }
      repeated group G = 4 { repeated int32 p = 16 [packed = true]; } map<int32, M> k = 5; } ${types.join('')}`)
    const hex = '00 0a020a00 1800 23 8201020102 24 2a0408011200'
    const json = '{"t":{"t":{}},"n":0,"g":[{"p":[1,2]}],"k":{"1":{"g":[],"k":{}}}}'
    assert.equal(decode(schema, hex), json)
    assert.equal(toHex(schema.encode(readJson(json))), hex.replaceAll(' ', ''))
    // A replaced case of a oneof, a padded tag, an unknown field, and a message in two parts.
    assert.equal(decode(schema, '00 12022324 1801 928000020a00 7801 12021805'), decode(schema, '00 12040a001805'))
  })

  it('reads a payload without indexes as the first message, and warns if it may be a part', () => {
    const parts = Array.from({ length: 101 }, (_, n) => `message N${n} { int32 n = 1; }`)
    const schema = message(`int32 a = 1; int32 b = 2; ${parts.join('')}`)
    assert.equal(decode(schema, ''), '{"a":0,"b":0}')
    assert.equal(decode(schema, '0801'), '{"a":1,"b":0}')
    assert.match(schema.decodeNamed(Uint8Array.of(8, 1)).warning!, /read as M, may be M.N0/)
    assert.equal(schema.decodeNamed(Uint8Array.of(16, 1)).warning, undefined)
    assert.deepEqual(schema.decodeNamed(Uint8Array.of(8, 1), 'M.N7'), { value: { n: 1 }, messageName: 'M.N7' })
  })

  it('converts CSV cells', () => {
    const schema = parse(fixtureText('orders'))
    const cells = { orderId: '7', created: '1970-01-01T01:00:00+01:00', voucher: '', account: '1', weights: '[2]' }
    assert.deepEqual(
      schema.encode(cells, { fromText: true }),
      schema.encode({ weights: [2], order_id: 7n, created: new Date(0), account: 1, note: null })
    )
  })

  it('treats the names of JavaScript properties as text', () => {
    const schema = message('map<string, M> __proto__ = 1; optional string constructor = 2;')
    const json = '{"__proto__":{"__proto__":{"__proto__":{},"constructor":"x"}}}'
    assert.equal(printJson(schema.decode(schema.encode(readJson(json)))), json)
  })

  it('names the field of an invalid value', () => {
    const schema = parse(fixtureText('orders'))
    const cases: [unknown, RegExp][] = [
      [[], /Order: expected an object, found an array/],
      [{ nope: 1 }, /unknown field "nope"/],
      [{ order_id: 2n ** 63n }, /Order.order_id: expected int64/],
      [{ note: '\ud800' }, /Order.note: expected string/],
      [{ weights: [1, null] }, /Order.weights\[1\]: expected double, found null/],
      [{ history: new Map([[1, 'GONE']]) }, /one of OPEN, SHIPPED, PAID, found "GONE"/],
      [{ created: 'today' }, /expected an ISO 8601 time/],
      [{ voucher: 'a', account: 1 }, /both set the oneof payment/]
    ]
    for (const [value, problem] of cases) assertInvalid(() => schema.encode(value), problem)
    assertInvalid(() => parse(fixtureText('edition')).encode({}), /required field id is missing/)
  })

  it('rejects malformed payloads', () => {
    const schema = message('string s = 1; double d = 2;')
    const cases = {
      '00 0a8080808010': /M.s: the value claims 4294967296 bytes, but only 0 remain/,
      '00 0a01ff': /M.s: the string is not valid UTF-8/,
      '00 0801': /M.s: expected wire type 2, found 0/,
      '00 1100': /M.d: the data ends/,
      '00 1c': /unexpected end of group 3/,
      '0202': /no message at the indexes \[1\]/,
      '01': /indexes are malformed/,
      '0280': /indexes are malformed/,
      '02ffffffffffffffffffffff': /indexes are malformed/,
      feffffff0f: /illegal tag/
    }
    for (const [hex, problem] of Object.entries(cases)) assertInvalid(() => decode(schema, hex), problem)
    assertInvalid(() => decode(parse(fixtureText('edition')), '00'), /required field id is missing/)
  })

  it('limits nesting', () => {
    // Exceeding a limit must not make the payload count as the other type.
    const schema = parse(`${PROTO3} message M { M m = 1; } message Other { bytes b = 1; }`)
    let bytes: Uint8Array = new Uint8Array()
    for (let level = 0; level < 201; level++) bytes = new BinaryWriter().uint32(10).bytes(bytes).finish()
    const cycle: { m?: unknown } = {}
    cycle.m = cycle
    assertInvalid(() => schema.decode(bytes), /limit of 200 levels/)
    assertInvalid(() => decode(schema, '13'.repeat(100_000)), /limit of 200 levels/)
    assertInvalid(() => schema.encode(cycle), /limit of 200 levels/)
  })

  it('limits the values that a small payload expands to', () => {
    const fields = Array.from({ length: 100 }, (_, index) => `bool ${'f'.repeat(500)}${index} = ${index + 2};`)
    assertInvalid(
      () => decode(message(`repeated M m = 1; ${fields.join('')}`), '0a00'.repeat(1000)),
      /limit of 1000000 values/
    )
  })
})
