// Parsing and printing Protobuf schemas.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'

import { create } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import * as fc from 'fast-check'
import protobufjs from 'protobufjs'

import { InvalidSchemaError } from '../../../../src/lib/schema/errors.ts'
import { Type } from '../../../../src/lib/schema/protobuf/source-file.ts'
import { descriptorOf, fixtureDescriptor, fixtureText, parse, PROTO3, toBase64 } from './protobuf-fixture.ts'

const FIXTURES = ['legacy', 'orders', 'edition']

function assertRejected(text: string, message: RegExp, references?: Record<string, string>): void {
  assert.throws(() => parse(text, references), { name: 'InvalidSchemaError', message })
}

/** Lists the fields and enums that protobufjs finds in a set of files. */
function outline(texts: readonly string[]): string[] {
  const root = new protobufjs.Root()
  for (const text of texts) protobufjs.parse(text, root, { keepCase: true })
  const list = (item: protobufjs.ReflectionObject): string[] => {
    if (item instanceof protobufjs.Enum) return [JSON.stringify([item.fullName, item.values])]
    const fields = (item instanceof protobufjs.Type ? item.fieldsArray : []).map((field) =>
      JSON.stringify([
        field.fullName,
        field.id,
        field.resolvedType?.fullName ?? field.type,
        field.repeated,
        field.map,
        field.partOf?.name
      ])
    )
    return item instanceof protobufjs.Namespace ? [...fields, ...item.nestedArray.flatMap(list)] : []
  }
  return list(root.resolveAll()).sort()
}

describe('Protobuf schemas', () => {
  it('limits the declarations before it compiles them', () => {
    const maps = 'map<bool, Unknown> m = 1;'.repeat(12_500)
    assert.throws(() => parse(`${PROTO3} message M { ${maps} }`), /50001 declarations.*limit is 50000/)
  })

  it("reads Weir's own protocol as protobufjs does @slow", () => {
    const folder = new URL('../../../../../proto/', import.meta.url)
    const read = (name: string): string => readFileSync(new URL(name, folder), 'utf8')
    const importsOf = (text: string): [string, string][] =>
      (protobufjs.parse(text).imports ?? []).flatMap((name): [string, string][] => [
        ...importsOf(read(name)),
        [name, read(name)]
      ])
    const texts = readdirSync(folder)
      .filter((name) => name.endsWith('.proto'))
      .map(read)
    const expected = outline(texts)
    assert.ok(expected.length > 500)
    assert.deepEqual(outline(texts.map((text) => parse(text, Object.fromEntries(importsOf(text))).canonical)), expected)
  })

  for (const name of FIXTURES) {
    it(`normalizes ${name}.proto like the descriptor from protoc`, () => {
      const fromText = parse(fixtureText(name))
      for (const schema of [fromText, parse(toBase64(fixtureDescriptor(name)))]) {
        assert.equal(parse(schema.canonical).canonical, schema.canonical)
        for (const form of [schema.canonical, schema.normalized, schema.serialized])
          assert.equal(parse(form).normalized, fromText.normalized)
      }
    })
  }

  it('prints the texts that registries have already stored', () => {
    const texts = FIXTURES.map((name) => parse(toBase64(fixtureDescriptor(name))))
      .flatMap((schema) => [schema.canonical, schema.normalized])
      .join('')
    assert.equal(createHash('sha256').update(texts).digest('hex').slice(0, 16), '26d2164917799113', texts)
  })

  it('keeps defaults, options, public imports and the order of messages', () => {
    const schema = parse(fixtureText('legacy'))
    for (const part of [
      'import public "google/protobuf/descriptor.proto";',
      'id = 2 [default = 9223372036854775807]',
      '(depot.legacy.marks) = 18446744073709551615, (depot.legacy.marks) = 0',
      String.raw`[default = "ééé 😀 \"q\" \\ \n\033", json_name = "NOTE"]`,
      '(depot.legacy.rule) = { inner: { bounds: -1 }, text: "a" }',
      'labels: { key: "a", value: "2" }, labels: { key: "z", value: "1" }',
      'reserved 25, 30 to 33;'
    ])
      assert.ok(schema.normalized.includes(part), part)
    const { messageType } = descriptorOf(parse(schema.normalized))
    assert.deepEqual(
      messageType.map(({ name }) => name),
      ['Rule', 'Crate', 'Sticker', 'After']
    )
    assert.deepEqual(
      messageType[1]?.nestedType.map(({ name }) => name),
      ['First', 'Bundle', 'Slot', 'Last']
    )
    assert.equal(schema.recordName, 'depot.legacy.Rule')
  })

  it('ignores the order of fields only when normalizing', () => {
    const first = parse(`${PROTO3} message M { int32 a = 1; map<bool, M> b = 2; }`)
    const second = parse(`${PROTO3} message M { map<bool, .M> b = 2; int32 a = 1; }`)
    assert.notEqual(first.canonical, second.canonical)
    assert.equal(first.normalized, second.normalized)
  })

  it('prints a declared map entry as a map, and keeps its position', () => {
    const schema = parse(`${PROTO3} message M { repeated tagsEntry tags = 1;
      message tagsEntry { option map_entry = true; string key = 1; bool value = 2; } message N {} }`)
    assert.equal(
      schema.canonical,
      `${PROTO3}\n\nmessage M {\n  message TagsEntry_IndexPlaceholder {}\n  message N {}\n\n  map<string, bool> tags = 1;\n}\n`
    )
    const nestedNames = (text: string): unknown =>
      descriptorOf(parse(text)).messageType[0]?.nestedType.map(({ name }) => name)
    assert.deepEqual(nestedNames(schema.canonical), ['TagsEntry', 'N'])
    assert.deepEqual(nestedNames(schema.normalized), ['N', 'TagsEntry'])
  })

  it('adds missing built-in imports, and qualifies an option that the package hides', () => {
    const schema = parse(
      `${PROTO3} package io.confluent; message M { google.type.Color c = 1 [(confluent.field_meta).tags = "PII"]; }`
    )
    assert.deepEqual(descriptorOf(schema).dependency, ['google/type/color.proto', 'confluent/meta.proto'])
    assert.match(parse(schema.serialized).canonical, /\[\(\.confluent\.field_meta\) = { tags: "PII" }\]/)
  })

  it('keeps an import without a reference and its options in the text only', () => {
    const schema = parse(`${PROTO3} import "rules.proto"; message M { int32 a = 1 [(rules.of).int32={gt:0}]; }`)
    assert.match(schema.canonical, /import "rules.proto";.*\[\(rules.of\).int32 = { gt: 0 }\]/s)
    assert.deepEqual(descriptorOf(schema).dependency, [])
  })

  it('resolves references in both forms and through public imports', () => {
    const references = { 'a.proto': toBase64(fixtureDescriptor('orders')), 'b.proto': 'import public "a.proto";' }
    const schema = parse(`${PROTO3} package depot.eu; import "b.proto"; message M { Order.Line line = 1; }`, references)
    assert.deepEqual(descriptorOf(schema).dependency, ['b.proto'])
    assert.match(schema.canonical, / \.depot\.Order\.Line line/)
    assert.equal(parse(references['b.proto'], references).recordName, 'depot.Order')
  })

  const invalid: [text: string, message: RegExp][] = [
    [' ', /is empty/],
    ['hello', /neither .proto text nor a base64/],
    ['{"type":"string"}', /line 1: expected a Protobuf declaration/],
    ['syntax = "proto4";', /use proto2 or proto3/],
    ['message M {\n int32 a = 1; }', /line 2: a proto2 field must be/],
    ['message M {', /found the end of the text/],
    ['/* '.repeat(100_000), /unterminated comment/],
    [`import "${'\\"'.repeat(100_000)}`, /unterminated string/],
    ['import "\\q";', /invalid escape/],
    ['import "/tmp/a.proto";', /never read/],
    ['import "https://example.invalid/a.proto";', /files and URLs/],
    ['import "a.proto"; message M { optional A a = 1; }', /M.a: unknown type "A": add a reference .*"a.proto"/],
    ['message M {} enum M { A = 0; }', /M is already declared/],
    ['enum E {}', /at least one value/],
    [`${PROTO3} message M { int32 a = 1; bool b = 1; }`, /a and b both have the number 1/],
    [`${PROTO3} message M { int32 a = 0; }`, /not between 1 and 536870911/],
    [`${PROTO3} message M { map<float, M> a = 1; }`, /a map key must be/],
    ['message M { optional int32 a = 1 [default = 2147483648]; }', /M.a: the default "2147483648"/],
    ['message M { repeated int32 a = 1 [packed = maybe]; }', /invalid option "packed"/],
    ['message M {'.repeat(100_000), /nesting exceeds the limit of 200/],
    [`option (a) = ${'{a:['.repeat(100_000)}`, /200 levels/],
    [`package ${'a.'.repeat(10_000)}a;`, /limit of 512 characters/]
  ]
  for (const [text, message] of invalid) it(`rejects a schema with ${message}`, () => assertRejected(text, message))

  it('rejects cyclic imports', () => {
    assertRejected('import "a";', /cycle through "a"/, { a: 'import "b";', b: 'import "a";' })
  })

  it('rejects descriptors whose names or defaults would inject text', () => {
    const field = { name: 'a', number: 1, type: Type.INT32, defaultValue: '1]; optional bool b = 2 [default = true' }
    assertRejected(
      toBase64(create(FileDescriptorProtoSchema, { messageType: [{ name: 'A {} message B' }] })),
      /invalid name/
    )
    assertRejected(
      toBase64(create(FileDescriptorProtoSchema, { messageType: [{ name: 'A', field: [field] }] })),
      /the default/
    )
  })

  it('rejects huge schemas @slow', () => {
    assertRejected(';'.repeat(600_000), /limit of 1000000 tokens/, { a: ';'.repeat(600_000) })
    assertRejected(';'.repeat(2 ** 24 + 1), /limit of 16777216 characters/)
    assertRejected(Buffer.alloc(4_000_000, '2200', 'hex').toString('base64'), /limit of 1000000 values/)
  })

  it('rejects a corrupt schema or prints it in a stable form @slow', () => {
    const sources = FIXTURES.flatMap((name) => [
      [fixtureText(name), 'utf8'] as const,
      [toBase64(fixtureDescriptor(name)), 'base64'] as const
    ])
    fc.assert(
      fc.property(fc.constantFrom(...sources), fc.noBias(fc.nat()), fc.nat(127), ([text, encoding], position, byte) => {
        const bytes = Buffer.from(text, encoding)
        bytes[position % bytes.length] = byte
        let schema
        try {
          schema = parse(bytes.toString(encoding))
        } catch (error) {
          if (error instanceof InvalidSchemaError) return
          throw error
        }
        assert.equal(parse(schema.canonical).canonical, schema.canonical)
        assert.equal(parse(schema.normalized).normalized, schema.normalized)
        assert.doesNotThrow(() => parse(schema.serialized))
      }),
      { numRuns: 150, seed: 1 }
    )
  })
})
