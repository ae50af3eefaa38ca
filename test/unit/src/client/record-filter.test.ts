// Tests record filters: keys, text, and conditions on JSON fields, which are compared with a reference implementation.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { compareDecimals, parseDecimal } from '../../../../src/client/search/decimal.ts'
import type { FilteredRecord } from '../../../../src/client/search/decoded-forms.ts'
import { compileFilter } from '../../../../src/client/search/record-filter.ts'
import type { RecordFilter } from '../../../../src/client/types.ts'

function matches(filter: RecordFilter, fields: Partial<FilteredRecord>): boolean {
  const record = { key: null, value: null, headers: [], ...fields }
  const compiled = compileFilter(filter)!
  const isMatch = compiled.matches(record)
  const parts = [record.key, record.value, ...record.headers.flatMap(({ key, value }) => [Buffer.from(key), value])]
  if (isMatch)
    expect(compiled.mayMatch(Buffer.concat(parts.filter((part) => part !== null))), 'mayMatch').to.equal(true)
  return isMatch
}

function holds(condition: string, json: string): boolean {
  return matches({ where: [condition] }, { value: Buffer.from(json) })
}

describe('a record filter', () => {
  it('is undefined if it selects everything', () => {
    expect(compileFilter({ text: [], where: [], ignoreCase: true })).to.equal(undefined)
  })

  it('matches whole keys, and tells an empty key from a null key', () => {
    expect(['ab', 'abc', 'a', ''].map((key) => matches({ key: 'ab' }, { key: Buffer.from(key) }))).to.deep.equal([
      true,
      false,
      false,
      false
    ])
    expect(matches({ key: '' }, { key: Buffer.alloc(0) })).to.equal(true)
    expect(matches({ key: '' }, { key: null })).to.equal(false)
    expect(matches({ key: Uint8Array.of(0xff, 0) }, { key: Uint8Array.of(0xff, 0) })).to.equal(true)
  })

  it('finds literal text in keys, values and headers, even among invalid UTF-8', () => {
    const bytes = Buffer.concat([Uint8Array.of(0xff, 0xe2), Buffer.from('a.*É')])
    const places = [
      { key: bytes },
      { value: bytes },
      { headers: [{ key: 'a.*É', value: null }] },
      { headers: [{ key: 'h', value: bytes }] }
    ]
    for (const record of places) {
      expect(matches({ text: ['a.*É'] }, record)).to.equal(true)
      expect(matches({ text: ['A.*é'] }, record)).to.equal(false)
      expect(matches({ text: ['A.*é'], ignoreCase: true }, record)).to.equal(true)
      expect(matches({ text: ['a', 'missing'] }, record)).to.equal(false)
    }
    expect(matches({ text: ['a.*'] }, { value: Buffer.from('abc') })).to.equal(false)
  })

  it('finds text however JSON and Unicode spell it', () => {
    const spellings = [
      ['Müller', '"M\\u00fcller"'],
      ['Müller', '"M\\\\u00FCller"'],
      ['Müller', 'Mu\u0308ller'],
      ['a/"b"', '"a\\/\\"b\\""'],
      ['😀<', '\\ud83d\\ud83d\\ude00\\u003c\\u00'],
      ['\\u00fc', '"\\u00fc"']
    ] as const
    for (const [text, stored] of spellings) {
      const bytes = Buffer.from(stored)
      expect(matches({ text: [text] }, { value: bytes }), stored).to.equal(true)
      expect(matches({ text: [text.toUpperCase()], ignoreCase: true }, { key: bytes }), stored).to.equal(true)
      expect(matches({ text: ['Möller'] }, { value: bytes }), stored).to.equal(false)
    }
  })

  it('ignores the case of field names and values on request', () => {
    const value = Buffer.from('{"Name":"M\\u00dcLLER","paid":true}')
    for (const where of ['Name=müller', 'name="MÜLLER"', 'paid=TRUE']) {
      expect([true, false].map((ignoreCase) => matches({ where: [where], ignoreCase }, { value }))).to.deep.equal([
        true,
        false
      ])
    }
    expect(matches({ where: ['Name!=müller'], ignoreCase: true }, { value })).to.equal(false)
  })

  it('warns once about syntax that it reads literally, and about values that it cannot compare', () => {
    const record = { key: null, value: Buffer.from('{"n":"1,5","e":"","z":null,"t":["x"],"i":[{"p":1}]}'), headers: [] }
    const expected = [
      [
        ['literal-filter'],
        ['a=~x', 'a~=x', 'a=x*', 'a=1 b=2', 'a=1;b=2', 'a=1&b=2', 'a=1,2', 'a=x|y', 'a=“x”', 'not a=1']
      ],
      [['incomparable-value'], ['n>1', 'n=1.5', 't=x', 'i.p>0']],
      [[], ['a="x*"', 'a=b c', 'e>1', 'z>1', 't[*]=x', 't!=null']]
    ] as const
    for (const [codes, conditions] of expected) {
      for (const condition of conditions) {
        const filter = compileFilter({ where: [condition] })!
        filter.matches(record)
        filter.matches(record)
        expect(
          filter.warnings.map(({ code }) => code),
          condition
        ).to.deep.equal(codes)
      }
    }
    expect(compileFilter({ key: 'a', ignoreCase: true })!.warnings[0]!.message).to.contain('must match exactly')
  })

  it('warns if two strings that could be versions are equal only as numbers', () => {
    const record = { key: null, value: Buffer.from('{"v":"1.1","n":1.1,"total":"250.00"}'), headers: [] }
    const doubtful = ['v=1.10', 'v!=1.10', 'v="1.10"', 'v=1.1', 'v=1.2', 'n=1.10', 'total=250'].filter((condition) => {
      const filter = compileFilter({ where: [condition] })!
      filter.matches(record)
      return filter.warnings.length > 0
    })
    expect(doubtful).to.deep.equal(['v=1.10', 'v!=1.10'])
  })

  it('rejects a batch by its bytes alone', () => {
    const bytes = Buffer.from('{"status":"ok","id":1}')
    for (const filter of [{ key: 'kx' }, { text: ['failed'] }, { where: ['status=failed'] }, { where: ['n>1'] }]) {
      expect(compileFilter(filter)!.mayMatch(bytes)).to.equal(false)
    }
  })

  const CASES: readonly (readonly [condition: string, matching: readonly string[], other: readonly string[]])[] = [
    [
      'id=9007199254740993',
      ['{"id":9007199254740993}', '{"id":"9007199254740993"}', '{"id":9.007199254740993e15}'],
      ['{"id":9007199254740992}', '{"id":9007199254740994}', '{"id":-9007199254740993}']
    ],
    [
      'n>9223372036854775806',
      ['{"n":9223372036854775807}', '{"n":1e99999999999999999999}'],
      ['{"n":9223372036854775806}']
    ],
    [
      'n=0.1',
      ['{"n":0.10}', '{"n":1E-1}', '{"n":"0.10"}'],
      ['{"n":0.10000000000000001}', '{"n":"1e-1"}', '{"n":"00.1"}']
    ],
    ['n<=0', ['{"n":-0}', '{"n":0e5}', '{"n":-1e-400}'], ['{"n":1e-400}', '{"n":""}', '{"n":null}']],
    [
      'total>100',
      ['{"total":"250"}', '{"total":" +0100.5 "}', '{"total":"1E+3"}'],
      ['{"total":"99"}', '{"total":"1,250"}']
    ],
    ['s!=="ok"', ['{"s":"no"}'], ['{"s":"ok"}']],
    ['s === ok', ['{"s":"ok"}'], ['{"s":"no"}']],
    ['user.id=1', ['{"user.id":"1"}', '{"user":{"id":1}}'], ['{"id":1}']],
    ['s=ü', ['{"s":"u\u0308"}'], ['{"s":"u"}']],
    ['dn=CN=a,O=b', ['{"dn":"CN=a,O=b"}'], []],
    ['s=<none>', ['{"s":"<none>"}'], []],
    ['id="42"', ['{"id":"42"}'], ['{"id":42}']],
    ['zip=007', ['{"zip":"007"}'], ['{"zip":7}']],
    ['a=null', ['{"a":null}', '{"a":"null"}'], ['{}', '{"a":nullx}', '{"a":false}']],
    ['a!=ok', ['{"a":"no"}', '{"a":{}}'], ['{"a":"ok"}', '{"b":1}']],
    ['a=', ['{"a":""}'], ['{"a":" "}']],
    ['a=x=y', ['{"a":"x=y"}'], ['{"a":"x"}']],
    ['a = b c', ['\uFEFF {\n "a" : "b c"\n}'], ['{"x":{"a":"b c"}}', '{"x":"\\"a\\":\\"b c\\""}', 'a=b c']],
    ['é=a/b', [String.raw`{"\u00e9":"a\/b"}`, String.raw`{"é":"\u0061/b"}`], [String.raw`{"é":"a\\/b"}`]],
    ['$.a[1].b=1', ['{"a":[{"b":"]}"},{"b":1}]}'], ['{"a":[{"b":1}]}', '{"a":{"1":{"b":1}}}']],
    ['[*][*]=2', ['[[],[1,2]]'], ['[2]', '[[[2]]]']],
    ['["a.b"].c=1', ['{"a.b":{"c":1}}'], ['{"a":{"b":{"c":1}}}']],
    ['__proto__.a=1', ['{"__proto__":{"a":1}}'], ['{"a":1}']],
    ['a=1', ['{"a":2,"a":1}', '{"a":1,"b":'], ['{"a":1', '{"a" 1}', '{"b":"x,"a":1}', '']]
  ]
  for (const [condition, matching, other] of CASES) {
    it(`evaluates ${condition}`, () => {
      expect([...matching, ...other].filter((json) => holds(condition, json))).to.deep.equal(matching)
    })
  }

  it('reads past a million levels of nesting and a number with a million digits', () => {
    const deep = '['.repeat(1e6) + ']'.repeat(1e6)
    const zeros = '0'.repeat(1e6)
    expect(holds('b=1', `{"a":${deep},"b":1}`)).to.equal(true)
    expect(holds('a[*][*]=1', `{"a":${deep.slice(0, 1e6)}`)).to.equal(false)
    expect(holds('a>1', `{"a":1.${zeros}1}`)).to.equal(true)
    expect(holds('a=1', `{"a":1.${zeros}}`)).to.equal(true)
  })

  it('agrees with JSON.parse on generated documents', () => {
    const name = fc.constantFrom('a', 'b', '"', '\\', 'é')
    const leaf = fc.constantFrom('x', '', '}"', '\n', '😀')
    const { json } = fc.letrec((tie) => ({
      json: fc.oneof({ maxDepth: 3 }, leaf, fc.dictionary(name, tie('json')), fc.array(tie('json'), { maxLength: 3 }))
    }))
    const path = fc.array(fc.oneof(name, fc.nat(1)), { minLength: 1, maxLength: 2 })
    let found = 0
    fc.assert(
      fc.property(json, path, leaf, fc.nat(1), (document, steps, expected, indent) => {
        let value: unknown = document
        for (const step of steps) {
          const fits = typeof value === 'object' && Array.isArray(value) === (typeof step === 'number')
          value = fits ? (value as Record<string, unknown>)[step] : undefined
        }
        if (value === expected) found++
        const condition = `${steps.map((step) => `[${JSON.stringify(step)}]`).join('')}=${JSON.stringify(expected)}`
        return holds(condition, JSON.stringify(document, null, indent)) === (value === expected)
      }),
      { numRuns: 3_000, seed: 1 }
    )
    expect(found).to.be.above(10)
  })

  it('orders decimals as BigInt orders them', () => {
    const number = fc.tuple(fc.oneof(fc.bigInt(-20n, 20n), fc.bigInt()), fc.integer({ min: -3, max: 3 }))
    fc.assert(
      fc.property(number, number, (...both) => {
        const [a, b] = both.map(([digits, exponent]) => digits * 10n ** BigInt(exponent + 3))
        const [x, y] = both.map(([digits, exponent]) => parseDecimal(`${digits}e${exponent}`)!)
        return compareDecimals(x!, y!) === (a! < b! ? -1 : a === b ? 0 : 1)
      }),
      { numRuns: 2_000 }
    )
  })

  it('splits conditions at && outside of quotes', () => {
    const value = Buffer.from(JSON.stringify({ n: 1, run: 'a" && b', 'x&&y': 2, size: '5"', dish: 'fish and chips' }))
    for (const where of ['n=1&&n>0', 'run = "a\\" && b" && ["x&&y"]=2', 'size=5" && dish="fish and chips"']) {
      expect(matches({ where: [where] }, { value }), where).to.equal(true)
      expect(matches({ where: [`${where} && n=2`] }, { value }), where).to.equal(false)
    }
    expect(matches({ where: ['dish=fish and chips'] }, { value })).to.equal(true)
  })

  const INVALID: readonly (readonly [RecordFilter, string])[] = [
    [{ where: ['status'] }, 'expected FIELD=VALUE'],
    [{ where: ['=1'] }, 'expected FIELD=VALUE'],
    [{ where: ['a..b=1'] }, 'expected FIELD=VALUE'],
    [{ where: ['a=1 &&'] }, 'expected FIELD=VALUE'],
    [{ where: ['a=1 || b=2'] }, 'only && combines conditions'],
    [{ where: ['a=1 AND b > 2'] }, 'only && combines conditions'],
    [{ where: ["a='b'"] }, 'only double quotes'],
    [{ where: [`${'a=1&&'.repeat(16)}a=1`] }, '17 conditions'],
    [{ where: ['a=>1'] }, 'use >='],
    [{ where: ['a =< 1'] }, 'use <='],
    [{ where: ['a=1,b=2'] }, 'only && combines conditions'],
    [{ where: ['a!=x, b>2'] }, 'only && combines conditions'],
    [{ where: ['a>b'] }, '> requires a number'],
    [{ where: ['a="b'] }, 'not a valid JSON string'],
    [{ where: ['a=1e9999999999'] }, 'exponent'],
    [{ where: [`${'a.'.repeat(32)}a=1`] }, 'more than 32 steps'],
    [{ where: [`a=${'x'.repeat(1023)}`] }, '1025 bytes, and the limit is 1024'],
    [{ where: Array.from({ length: 17 }, () => 'a=1') }, '17 conditions, and the limit is 16'],
    [{ text: [''] }, 'expected 1 to 200'],
    [{ text: ['é'.repeat(101)] }, '202 bytes']
  ]
  it('rejects invalid filters with the cause', () => {
    for (const [filter, message] of INVALID) expect(() => compileFilter(filter)).to.throw(message)
  })
})
