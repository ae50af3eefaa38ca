// Tests the verdicts and messages of JSON Schema comparisons.

import { expect } from 'chai'

import { seededRandom } from '../../../../../../src/lib/base/seeded-random.ts'
import { jsonFormat } from '../../../../../../src/lib/schema/json/json-format.ts'
import { SchemaGenerator, type Schema } from './generated-schemas.ts'
import { accepts, definitions, parse, ref } from './schemas.ts'

const TEXT = { type: 'string' }
const INTEGER = { type: 'integer' }
const NUMBER = { type: 'number' }
const open = (properties: Schema, rest: Schema = {}) => ({ type: 'object', properties, ...rest })
const closed = (properties: Schema, rest: Schema = {}) => open(properties, { additionalProperties: false, ...rest })
const backward = (old: Schema | string, next: Schema | string, isLenient = false) =>
  jsonFormat.incompatibilities(parse(next), parse(old), 'reader', isLenient)
const widening = (schemaWith: (leaf: Schema) => Schema): [Schema, Schema] => [schemaWith(INTEGER), schemaWith(NUMBER)]

describe('JSON Schema compatibility', () => {
  const EXTENSIONS: [string, Schema | string, Schema | string, string][] = [
    ['a nested type', ...widening((price) => open({ lines: { items: open({ price }) } })), '$.lines[*].price'],
    ['a 64-bit bound', '{"maximum":9223372036854775806}', '{"maximum":9223372036854775807}', '$'],
    ['an exclusive bound', { exclusiveMinimum: 3 }, { minimum: 3 }, '$'],
    ['a decimal step', { multipleOf: 0.3 }, { multipleOf: 0.1 }, '$'],
    ['a constant', { const: 'paid' }, { enum: ['open', 'paid'] }, '$'],
    ['a regrouped union', { type: ['string', 'null'] }, { oneOf: [TEXT, { enum: [null, 0] }] }, '$'],
    ['a closed object', closed({}), closed({ constructor: TEXT }), '$.constructor'],
    ['an open object', open({ 'a b': TEXT }), open({}), '$["a b"]'],
    ['a required property', open({ id: TEXT }, { required: ['id'] }), open({ id: TEXT }), '$.id'],
    ['property patterns', closed({}), closed({}, { patternProperties: { '^x-': TEXT } }), '$'],
    ['a tuple', ...widening((leaf) => ({ prefixItems: [TEXT, leaf] })), '$[1]'],
    ['contains', ...widening((contains) => ({ contains })), '$'],
    ['a negation', { not: { enum: [1, 2] } }, { not: { const: 1 } }, '$'],
    ['a condition', ...widening((tax) => ({ if: { required: ['free'] }, else: open({ tax }) })), '$.tax'],
    ['a recursive type', ...widening((size) => open({ next: { $ref: '#' }, size })), '$.size'],
    [
      'a composed closed object',
      { allOf: [open({})], unevaluatedProperties: false },
      { allOf: [open({ id: TEXT })], unevaluatedProperties: false },
      '$.id'
    ],
    [
      'a type with 2^40 paths',
      ...widening((leaf) => definitions(40, (n) => ({ anyOf: [ref(n + 1), ref(n + 1)] }), leaf)),
      '$'
    ],
    [
      'a property of 200 event types',
      ...widening((at) => ({ oneOf: Array.from({ length: 200 }, (_, n) => open({ kind: { const: n }, at })) })),
      '$.at'
    ]
  ]
  for (const [what, narrow, wide, path] of EXTENSIONS) {
    it(`allows loosening ${what}, but not the reverse`, () => {
      expect(backward(narrow, wide)).to.deep.equal([])
      expect(backward(wide, narrow).map((finding) => finding.path)).to.deep.equal([path])
    })
  }

  it('explains the content models in terms of the new schema', () => {
    const [added] = backward(open({}), open({ email: TEXT }))
    expect(added?.problem).to.include('"email" was added to an open content model')
    expect(added?.remedy).to.include('LENIENT').and.include('"additionalProperties": false')
    const [forward] = jsonFormat.incompatibilities(parse(closed({})), parse(closed({ email: TEXT })), 'writer')
    expect(forward?.problem).to.include('"email" was added to a closed content model')
  })

  it('relaxes only the content models under LENIENT', () => {
    expect(backward(open({ fax: TEXT }), closed({ email: TEXT }), true)).to.deep.equal([])
    expect(backward(open({ id: TEXT }), open({ id: INTEGER }), true)).to.have.length(1)
    expect(backward(open({}), open({ id: TEXT }, { required: ['id'] }), true)).to.have.length(1)
    expect(backward(open({}, { additionalProperties: TEXT }), open({ id: INTEGER }), true)).to.have.length(1)
  })

  it('lets a property with a default become required', () => {
    expect(backward(closed({}), closed({ tip: { default: 0 } }, { required: ['tip'] }))).to.deep.equal([])
  })

  it('discards results that assumed a recursive type to be compatible', () => {
    const types = (size: Schema) => ({ $defs: { 0: open({ child: ref(1), size }), 1: open({ parent: ref(0) }) } })
    const old = open({ first: ref(0), second: ref(1) }, types(NUMBER))
    const next = open({ first: { anyOf: [ref(0), { type: 'object' }] }, second: ref(1) }, types(INTEGER))
    expect(backward(old, next)[0]?.path).to.equal('$.second.parent.size')
  })

  it('gives up on endless cycles and very deep types', () => {
    expect(backward({ $ref: '#' }, TEXT)[0]?.problem).to.include('endless $ref cycle')
    const [old, next] = widening((leaf) => definitions(500, (n) => open({ next: ref(n + 1) }), leaf))
    expect(backward(old, next)[0]?.problem).to.include('limit of 400 levels')
  })

  it('never calls a generated schema compatible if it rejects an old value @slow', () => {
    const generator = new SchemaGenerator(seededRandom(1))
    let checked = 0
    for (let round = 0; round < 1500; round++) {
      const schema = generator.schema()
      const a = parse(schema)
      const b = parse(generator.change(schema))
      const [reader, writer] = round % 2 === 0 ? [a, b] : [b, a]
      if (jsonFormat.incompatibilities(reader, writer).length > 0) continue
      const values = Array.from({ length: 30 }, () => generator.value()).filter((value) => accepts(writer, value))
      expect(
        values.filter((value) => !accepts(reader, value)),
        `${writer.canonical} to ${reader.canonical}`
      ).to.deep.equal([])
      checked += values.length
    }
    expect(checked).to.be.above(10_000)
  }).timeout(60_000)
})
