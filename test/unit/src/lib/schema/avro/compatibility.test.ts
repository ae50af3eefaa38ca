// Tests the verdicts and messages of Avro's compatibility check, and reading with a reader's schema.

import { expect } from 'chai'

import { avroFormat } from '../../../../../../src/lib/schema/avro/avro-format.ts'
import { InvalidSchemaError, InvalidValueError } from '../../../../../../src/lib/schema/errors.ts'
import type { NewSchema } from '../../../../../../src/lib/schema/format.ts'
import { printJson } from '../../../../../../src/lib/schema/json-text.ts'
import { array, doubling, enumOf, field, fixed, parse, record, times } from './builders.ts'

function check(reader: unknown, writer: unknown, newSchema?: NewSchema): string[] {
  return avroFormat
    .incompatibilities(parse(reader), parse(writer), newSchema)
    .map(({ path, problem, remedy }) => `${path}: ${problem}; ${remedy}`)
}

function read(reader: unknown, writer: unknown, value: unknown): string {
  const schema = parse(writer)
  return printJson(schema.decode(schema.encode(value), parse(reader)))
}

describe('Avro compatibility', () => {
  const order = (type: unknown): object => record('shop.Order', field('lines', ['null', array(type)]))
  const conflicts: [string, reader: unknown, writer: unknown, backward: RegExp, forward: RegExp][] = [
    [
      'a missing field',
      record('L', field('sku', 'int')),
      record('L'),
      /\.sku: .*added without a default; give it a "default"/,
      /\.sku: .*removed.*; keep the field/
    ],
    [
      'an unusable default',
      record('L', field('e', enumOf('E', 'A'), { default: 'B' })),
      record('L'),
      /invalid default/,
      /invalid default/
    ],
    ['a narrower type', 'int', 'long', /from long to int; keep long/, /may contain long.*; keep int/],
    ['a missing branch', 'int', ['null', 'int'], /may contain null.*; keep null/, /remove null from the union/],
    [
      'a missing symbol',
      enumOf('E', 'A'),
      enumOf('E', 'A', 'B'),
      /no longer has B; keep/,
      /neither B nor a default; remove/
    ],
    ['another name', record('A'), record('B'), /add "shop.B" to its "aliases"/, /keep the old name/],
    ['another size', fixed('F', 1), fixed('F', 2), /from 2 to 1 bytes/, /from 1 to 2 bytes/],
    [
      'ambiguous aliases',
      record('L', field('a', 'int', { aliases: ['b'] })),
      record('L', field('a', 'int'), field('b', 'int')),
      /remove aliases/,
      /several new fields/
    ]
  ]
  for (const [what, reader, writer, backward, forward] of conflicts) {
    it(`names the field and the remedy for ${what}, in both directions`, () => {
      expect(check(order(reader), order(writer)).join('\n'))
        .to.match(/^Order\.lines\[\].*$/)
        .and.to.match(backward)
      expect(check(order(reader), order(writer), 'writer').join('\n')).to.match(forward)
    })
  }

  it('accepts another namespace, and chooses the branch that can read the data', () => {
    const reader = [record('b.R', field('x', 'boolean')), record('c.R', field('x', 'long'))]
    const writer = record('a.R', field('x', 'int'))
    expect(check(reader, writer)).to.deep.equal([])
    expect(read(reader, writer, { x: 1 })).to.equal('{"c.R":{"x":1}}')
  })

  it('prefers the exact branch to a promotion', () => {
    expect(read(['float', 'long'], 'long', 2n ** 53n + 1n)).to.equal('{"long":9007199254740993}')
  })

  it("keeps the value when the reader's scale or time unit differs", () => {
    const decimal = (scale: number): object => ({ type: 'bytes', logicalType: 'decimal', precision: 9, scale })
    const time = (unit: string): object => ({ type: 'long', logicalType: `timestamp-${unit}` })
    expect(read(decimal(4), decimal(2), '19.90')).to.equal('19.90')
    expect(read(time('micros'), time('millis'), 1000)).to.equal('"1970-01-01T00:00:01.000Z"')
    expect(read(time('millis'), 'int', 1000)).to.equal('"1970-01-01T00:00:01.000Z"')
    expect(read('long', time('millis'), 1000)).to.equal('1000')
  })

  it('fills two fields from one through an alias', () => {
    const reader = record('R', field('a', 'int'), field('b', 'double', { aliases: ['a'] }), field('c', 'int'))
    expect(read(reader, record('R', field('a', 'int'), field('c', 'int')), { a: 300, c: 2 })).to.equal(
      '{"a":300,"b":300,"c":2}'
    )
  })

  it('fails only for the records that an incompatible reader cannot read', () => {
    expect(read('int', ['null', 'int'], 1)).to.equal('1')
    expect(() => read('int', ['null', 'int'], null)).to.throw(InvalidValueError, "in the reader's schema")
    expect(() => read(enumOf('E', 'A'), enumOf('E', 'A', 'B'), 'B')).to.throw(InvalidValueError, 'no longer has B')
  })

  it('bounds its work and its report', () => {
    expect(check(doubling(60), doubling(60))).to.deep.equal([])
    expect(check(record('R', ...times(50, (i) => field(`f${i}`, 'int'))), record('R'))).to.have.length(20)
    const namesakes = times(500, (i) => fixed(`n${i}.F`, 1))
    expect(() => check(namesakes, namesakes)).to.throw(InvalidSchemaError, 'limit of 200000 pairs')
  })
})
