// Tests parsing JSON schemas, and decoding and encoding their records.

import { Ajv2020 } from 'ajv/dist/2020.js'
import { expect } from 'chai'

import { seededRandom } from '../../../../../../src/lib/base/seeded-random.ts'
import { InvalidSchemaError, InvalidValueError } from '../../../../../../src/lib/schema/errors.ts'
import { jsonFormat } from '../../../../../../src/lib/schema/json/json-format.ts'
import { Decimal } from '../../../../../../src/lib/schema/value.ts'
import { SchemaGenerator, type Schema } from './generated-schemas.ts'
import { accepts, definitions, parse, ref } from './schemas.ts'

const encode = (schema: Schema, value: unknown, fromText = false) =>
  Buffer.from(parse(schema).encode(value, { fromText })).toString()

describe('JSON Schema parsing', () => {
  it('keeps numbers and key order, and sorts keys when normalizing', () => {
    expect(parse('{ "title": "Order", "maximum": 9223372036854775807, "1": 1.50 }')).to.include({
      canonical: '{"title":"Order","maximum":9223372036854775807,"1":1.50}',
      normalized: '{"1":1.50,"maximum":9223372036854775807,"title":"Order"}',
      recordName: 'Order',
      defect: undefined
    })
  })

  it('resolves references by name, relative to $id and by anchor', () => {
    const schema = jsonFormat.parse('{"$id":"weir://shop/v1/order.json","items":{"$ref":"parts/line.json#line"}}', [
      { name: 'money.json', schema: '{"definitions":{"a/b c":{"type":"integer"}}}' },
      {
        name: 'weir://shop/v1/parts/line.json',
        schema: '{"definitions":{"x":{"$id":"#line","items":{"$ref":"money.json#/definitions/a~1b%20c"}}}}'
      }
    ])
    expect([accepts(schema, [[1]]), accepts(schema, [['1']])]).to.deep.equal([true, false])
  })

  it('reports an endless cycle as a defect, and still decodes its records', () => {
    const schema = parse({ anyOf: [{ $ref: '#' }] })
    expect(schema.defect).to.include('endless $ref cycle')
    expect(schema.decode(Buffer.from('1'))).to.equal(1)
    expect(() => schema.encode(1)).to.throw(InvalidValueError, 'limit of 1000 nested subschemas')
  })

  const INVALID: [Schema | string, string][] = [
    ['[]', 'must be an object or a boolean'],
    [{ properties: { id: { type: 'long' } } }, 'type at "#/properties/id"'],
    [{ pattern: '(' }, 'valid regular expression'],
    [{ multipleOf: 0 }, 'greater than 0'],
    [{ $ref: import.meta.url }, 'never fetched'],
    [{ $ref: '#/constructor' }, 'does not exist'],
    [definitions(300, (n) => ref(n + 1), {}), 'limit of 200 levels']
  ]
  for (const [schema, message] of INVALID) {
    it(`rejects a schema with: ${message}`, () => {
      expect(() => parse(schema)).to.throw(InvalidSchemaError, message)
    })
  }
})

describe('JSON Schema records', () => {
  it('round-trips exact numbers and any key', () => {
    const text = '{"id":9223372036854775807,"rate":0.12345678901234567890123,"__proto__":{"a":1}}'
    expect(encode({}, parse({}).decode(Buffer.from(text)))).to.equal(text)
    expect(() => parse({}).decode(Buffer.from([0x22, 0xff, 0x22]))).to.throw(InvalidValueError, 'UTF-8')
  })

  const tagged = (kind: string) => ({ properties: { kind: { const: kind }, [kind]: { type: 'integer' } } })
  const RULES: [string, Schema | string, unknown, unknown, string][] = [
    ['64-bit bounds', '{"maximum":9223372036854775807}', 2n ** 63n - 1n, 2n ** 63n, 'violates maximum'],
    ['decimal steps', { multipleOf: 0.01 }, 19.99, 19.999, 'multiple of 0.01'],
    [
      'huge exponents',
      { type: 'integer' },
      new Decimal('1e999999999'),
      new Decimal('1e-999999999'),
      'expected integer'
    ],
    ['equal numbers', { uniqueItems: true }, [1, 10], [10, new Decimal('1.0e1')], 'unique'],
    [
      'draft 4 bounds',
      { $schema: 'http://json-schema.org/draft-04/schema#', minimum: 1, exclusiveMinimum: true },
      2,
      1,
      'exclusiveMinimum'
    ],
    ['draft 7 tuples', '{"items":[true],"additionalItems":false}', [1], [1, 2], '$[1]'],
    ['inherited names', { required: ['constructor'] }, { constructor: 1 }, {}, '"constructor" is missing'],
    [
      'the intended branch',
      { oneOf: [tagged('card'), tagged('cash')] },
      { kind: 'cash' },
      { kind: 'cash', cash: '' },
      '$.cash: expected integer'
    ],
    ['overlapping branches', { oneOf: [{ minimum: 1 }, { maximum: 1 }] }, 2, 1, 'matches 2 branches'],
    [
      'unevaluated properties',
      { anyOf: [tagged('card'), tagged('cash')], unevaluatedProperties: false },
      { kind: 'cash', cash: 1 },
      { kind: 'cash', card: 1 },
      '"card"'
    ],
    ['unevaluated items', { allOf: [{ contains: { const: 1 } }], unevaluatedItems: false }, [1, 1], [1, 2], '$[1]'],
    ['lookaheads', { pattern: '^(?!test-)' }, 'live-1', 'test-1', 'a match of the pattern'],
    ['Unicode spaces', { pattern: '^\\S+$' }, 'é', '\u00a0', 'a match of the pattern'],
    ['nested repetitions', { pattern: '^(a+)+$' }, 'aa', `${'a'.repeat(5000)}!`, 'a match of the pattern'],
    ['slow lookaheads @slow', { pattern: '^(?=a)(a+)+$' }, 'aa', `${'a'.repeat(99)}!`, 'limit of 1000 ms'],
    ['exponential unions', definitions(40, (n) => ({ anyOf: [ref(n + 1), ref(n + 1)] }), { const: 1 }), 1, 2, 'steps'],
    ['values without a JSON form', {}, { at: new Date(0), none: undefined }, { a: [NaN] }, '$.a[0]: JSON cannot']
  ]
  for (const [what, source, good, bad, message] of RULES) {
    it(`validates ${what}`, () => {
      const schema = parse(source)
      expect(() => schema.encode(bad)).to.throw(InvalidValueError, message)
      expect(accepts(schema, good)).to.equal(true)
    })
  }

  it('converts CSV cells by the schema, and rejects ambiguous ones', () => {
    const types = {
      id: 'integer',
      zip: 'string',
      total: 'number',
      paid: 'boolean',
      tags: 'array',
      tip: 'number',
      note: ['string', 'null']
    }
    const schema = definitions(0, ref, {
      properties: Object.fromEntries(Object.entries(types).map(([name, type]) => [name, { type }]))
    })
    const row = {
      id: '9007199254740993',
      zip: '12',
      total: '1.50',
      paid: 'TRUE',
      tags: '[1]',
      tip: '',
      note: '',
      other: '1'
    }
    expect(encode(schema, row, true)).to.equal(
      '{"id":9007199254740993,"zip":"12","total":1.50,"paid":true,"tags":[1],"note":null,"other":"1"}'
    )
    expect(() => encode(schema, row)).to.throw('$.id: expected integer')
    expect(() => encode(schema, { id: '2.000' }, true)).to.throw('plain digits')
    expect(() => encode(schema, { ID: '2' }, true)).to.throw('rename it to "id"')
  })

  it('agrees with Ajv on generated schemas and values @slow', () => {
    const generator = new SchemaGenerator(seededRandom(2))
    const ajv = new Ajv2020({ strict: false, validateSchema: false, allErrors: true })
    // Ajv's tracking of evaluated members departs from the specification, and can throw.
    ajv.opts.unevaluated = false
    for (let round = 0; round < 400; round++) {
      const source = generator.schema()
      const schema = parse(source)
      if (schema.canonical.includes('unevaluated')) continue
      const validate = ajv.compile(source)
      const values = Array.from({ length: 30 }, () => generator.value())
      expect(
        values.filter((value) => accepts(schema, value) !== validate(value)),
        schema.canonical
      ).to.deep.equal([])
    }
  }).timeout(60_000)
})
