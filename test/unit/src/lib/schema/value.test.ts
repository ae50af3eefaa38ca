// Tests the value model of the schema formats and its JSON form.

import { execFileSync } from 'node:child_process'

import { expect } from 'chai'
import * as fc from 'fast-check'

import { InvalidSchemaError, InvalidValueError } from '../../../../../src/lib/schema/errors.ts'
import { printJson, readJson, readSchemaJson } from '../../../../../src/lib/schema/json-text.ts'
import { Decimal, Timestamp } from '../../../../../src/lib/schema/value.ts'

describe('schema values', () => {
  it('reads many tiny objects and numeric keys with a small heap @slow', () => {
    const module = new URL('../../../../../src/lib/schema/json-text.js', import.meta.url)
    const script = `import(process.argv[1]).then(({ compactJson, readJson }) => {
      readJson('[' + '{"1000":0},'.repeat(20_000) + '0]')
      const text = '[' + '{},'.repeat(330_000) + '0]'
      process.stdout.write([readJson(text), compactJson(text)].map(({ length }) => length).join())
    })`
    expect(
      execFileSync(process.execPath, ['--max-old-space-size=64', '-e', script, module.href], { encoding: 'utf8' })
    ).to.equal('330001,990003')
  }).timeout(120_000)

  it('keeps every numeric key', () => {
    const text = '{"1":1,"4294967294":2,"3":3,"":{"4":4}}'
    expect(readJson(text)).to.deep.equal(JSON.parse(text))
  })

  it('prints times as Date does', () => {
    fc.assert(
      fc.property(fc.date({ noInvalidDate: true }), (date) => {
        expect(Timestamp.fromDate(date).toString()).to.equal(date.toISOString())
        expect(Timestamp.parse(date.toISOString())?.toDate()).to.deep.equal(date)
      })
    )
  })

  it('parses every printed time and decimal exactly', () => {
    fc.assert(
      fc.property(fc.bigInt(-(2n ** 84n), 2n ** 84n), fc.integer({ min: -40, max: 40 }), (count, scale) => {
        expect(Timestamp.parse(new Timestamp(count).toString())?.epochNanoseconds).to.equal(count)
        expect(Decimal.fromUnscaled(count, scale).toUnscaled(scale + 1)).to.equal(count * 10n)
      })
    )
  })

  it('applies offsets, and rejects times without a zone or out of range', () => {
    expect(Timestamp.parse('1970-01-01 02:00+02:00')?.epochNanoseconds).to.equal(0n)
    for (const text of ['2026-01-01T00:00:00', '2100-02-29T00:00Z', '2026-01-01T24:00Z', '2026-13-01T00:00Z']) {
      expect(Timestamp.parse(text), text).to.equal(undefined)
    }
  })
})

describe('exact JSON', () => {
  it('prints what it reads', () => {
    fc.assert(
      fc.property(fc.json({ stringUnit: 'binary' }), (text) => {
        expect(printJson(readJson(text))).to.equal(text)
      })
    )
  })

  it('keeps all digits and keys', () => {
    expect(readJson('[1.50,9007199254740993,0.10000000000000000001,1e999]')).to.deep.equal([
      1.5,
      9007199254740993n,
      new Decimal('0.10000000000000000001'),
      new Decimal('1e999')
    ])
    expect(printJson(readJson('{"__proto__":{"a":1}}'))).to.equal('{"__proto__":{"a":1}}')
    expect(printJson(readSchemaJson('{"2":1.50,"1":0}'))).to.equal('{"2":1.50,"1":0}')
  })

  it('rejects malformed text with its position', () => {
    for (const text of ['', '[1,]', '[,1]', '{"a":1,}', '{a:1}', '01', '1.', '"a', '"\\x"', '"\n"', '1 1', '/**/1']) {
      expect(() => readJson(text), text).to.throw(InvalidValueError, 'invalid JSON at position')
    }
  })

  it('enforces its limits', () => {
    expect(() => readJson('['.repeat(100_000))).to.throw(InvalidValueError, 'limit of 200 levels')
    expect(() => readJson('9'.repeat(100_000))).to.throw(InvalidValueError, 'limit of 1000 digits')
    expect(() => readJson(`[${'null,'.repeat(1_000_000)}0]`)).to.throw(InvalidValueError, 'limit of 1000000 values')
    expect(() => readSchemaJson(' '.repeat(2 ** 24 + 1))).to.throw(InvalidSchemaError, 'the limit is 16777216')
  })
})
