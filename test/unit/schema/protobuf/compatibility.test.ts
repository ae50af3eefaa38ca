// Compatibility between Protobuf schemas.

import assert from 'node:assert/strict'

import { protobufFormat } from '../../../../src/lib/schema/protobuf/protobuf-format.ts'
import type { Incompatibility } from '../../../../src/lib/schema/types.ts'
import { parse, PROTO3 } from './protobuf-fixture.ts'

const summarize = (found: Incompatibility[]): string =>
  found.map(({ path, problem, remedy }) => `${path}: ${problem}; ${remedy}`).join('\n')
const OK = /^$/

describe('Protobuf compatibility', () => {
  const changes: [before: string, after: string, backward: RegExp, forward?: RegExp][] = [
    ['int32 a = 1; M b = 2;', 'bool c = 1; repeated M b = 2; float d = 3;', OK],
    ['E a = 1; enum E { X = 0; }', 'uint64 a = 1;', OK],
    ['string a = 1; map<int32, fixed32> b = 2;', 'repeated bytes a = 1; map<int64, sfixed32> b = 2;', OK],
    ['map<bool, M> a = 1;', '', OK],
    ['int32 a = 1;', 'sint32 a = 1;', /^M.a: field 1 changed from int32 to sint32; keep it as int32, and add/],
    ['int32 a = 1;', 'repeated int32 a = 1;', OK, /from int32 to repeated int32/],
    ['optional int32 a = 1;', 'repeated int32 a = 1;', /from int32 to repeated int32/],
    ['M a = 1; message N {}', 'oneof o { N a = 1; } message N {}', OK],
    ['M a = 1;', 'oneof o { bytes a = 1; }', OK, /from M to bytes/],
    ['map<bool, M> a = 1;', 'map<string, M> a = 1;', /from map<bool, M> to map<string, M>/],
    ['M a = 1; message N {}', 'N a = 1; message N {}', /from M to M.N/],
    ['message N { message O {} }', '', /^M.N: the message was removed.*$/, OK],
    ['', 'message N {}', OK, /^M.N: the message was added/],
    ['optional bool a = 1;', 'oneof o { bool a = 1; bool b = 2; }', OK],
    ['bool a = 1;', 'oneof o { string a = 1; }', /from bool to string/],
    ['bool a = 1; bool b = 2;', 'oneof o { bool a = 1; bool b = 2; }', /^M.b: field 2 moved into oneof o with a/, OK],
    ['oneof o { bool a = 1; } oneof p { bool b = 2; }', 'oneof o { bool a = 1; bool b = 2; }', /moved/, /was added to/],
    ['oneof o { bool a = 1; bool b = 2; }', 'oneof o { bool a = 1; }', /^M.b: field 2 was removed from oneof o/, OK],
    ['oneof o { bool a = 1; bool b = 2; }', 'bool a = 1; bool b = 2;', OK, /no longer shares oneof o/],
    ['', 'required bool a = 1;', /added as a required field; make it optional/],
    ['required bool a = 1;', '', /is required and was removed/],
    ['optional string a = 1;', 'required string a = 1;', /became required/, OK],
    ['required bool a = 1;', 'optional bool a = 1;', /is no longer required/],
    ['required group G = 1 {}', '', OK, /is required and was removed/],
    ['required group G = 1 {}', 'required G g = 1; message G {}', /from group M.G to M.G/]
  ]
  for (const [before, after, backward, forward = backward] of changes) {
    it(`checks { ${before} } against { ${after} }`, () => {
      const syntax = (before + after).includes('required') ? '' : PROTO3
      const older = parse(`${syntax} message M { ${before} }`)
      const newer = parse(`${syntax} message M { ${after} }`)
      assert.match(summarize(protobufFormat.incompatibilities(newer, older)), backward)
      assert.match(summarize(protobufFormat.incompatibilities(older, newer, 'writer')), forward)
    })
  }

  it('rejects another package', () => {
    assert.match(
      summarize(protobufFormat.incompatibilities(parse('package b;'), parse('package a;'))),
      /from "a" to "b"/
    )
  })

  it('compares imported messages, and limits the report', () => {
    const [reader, writer] = ['float', 'double'].map((type) => {
      const ring = Array.from({ length: 30 }, (_, n) => `message N${n} { N${(n + 1) % 30} next = 1; ${type} x = 2; }`)
      return parse(`${PROTO3} import "ring"; message M { N0 n = 1; }`, { ring: PROTO3 + ring.join('') })
    })
    assert.ok(reader && writer)
    assert.deepEqual(
      protobufFormat.incompatibilities(reader, writer).map(({ path }) => path),
      Array.from({ length: 20 }, (_, n) => `N${n}.x`)
    )
  })
})
