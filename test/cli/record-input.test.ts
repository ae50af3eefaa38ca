// What `weir produce` reads from its input, as editors, spreadsheets and shells write it; refusals name their cause.

import { expect } from 'chai'

import { UsageError } from '../../src/cli/parse.ts'
import { RecordInput, type InputOptions } from '../../src/cli/records/record-input.ts'
import type { RecordLine } from '../../src/cli/records/record-json.ts'
import { parseEncoding } from '../../src/cli/records/text-encoding.ts'
import { failureOf } from '../support/failures.ts'
import { chunksOf } from './fake-process.ts'

interface Taken extends RecordLine {
  readonly line: number
}
interface Read {
  readonly records: Taken[]
  readonly warnings: string[]
}

async function read(input: Uint8Array | string, options: Partial<InputOptions> = {}, chunkBytes = 7): Promise<Read> {
  const bytes = Buffer.from(input as string)
  const chunks: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes) chunks.push(bytes.subarray(at, at + chunkBytes))
  const warnings: string[] = []
  const reader = new RecordInput({
    form: 'lines',
    skipLines: 0,
    warn: (warning) => {
      warnings.push(warning)
    },
    ...options
  })
  const records: Taken[] = []
  const part = (of: Uint8Array, start: number, end: number) =>
    start < 0 ? null : Uint8Array.from(of.subarray(start, end))
  for await (const _ of reader.read(chunksOf(chunks), {
    parts: (parts, line) => {
      records.push({
        key: part(parts.bytes, parts.keyStart, parts.keyEnd),
        value: part(parts.bytes, parts.valueStart, parts.valueEnd),
        headers: [],
        line
      })
    },
    record: (record, line) => {
      records.push({ ...record, line })
    }
  })) {
    /* the sink takes them */
  }
  return { records, warnings }
}

const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString())

async function pairs(input: Uint8Array | string, options: Partial<InputOptions> = {}) {
  return (await read(input, options)).records.map(({ key, value }) => [text(key), text(value)])
}

async function refusal(input: Uint8Array | string, options: Partial<InputOptions> = {}): Promise<string> {
  const error = await failureOf(read(input, options))
  expect(error).to.be.instanceOf(UsageError)
  return `${(error as UsageError).message} | ${(error as UsageError).hint ?? ''}`
}

const COLON = Buffer.from(':')
const utf16be = (content: string) => Buffer.from(content, 'utf16le').swap16()

describe('lines of text', () => {
  it('come without byte-order mark and \\r, in UTF-8 and UTF-16', async () => {
    const wanted = [
      ['alice', 'grüß dich'],
      ['bob', 'hi']
    ]
    const content = 'alice:grüß dich\r\nbob:hi\r\n'
    for (const input of [
      content,
      `\uFEFF${content}`,
      content.replaceAll('\r', ''),
      Buffer.from(`\uFEFF${content}`, 'utf16le'),
      utf16be(`\uFEFF${content}`)
    ]) {
      expect(await pairs(input, { keySeparator: COLON })).to.deep.equal(wanted)
    }
  })

  it('keep every byte with --encoding binary', async () => {
    const { records, warnings } = await read('\uFEFFa\r\n', { encoding: parseEncoding('binary') })
    expect(records.map(({ value }) => text(value))).to.deep.equal(['\uFEFFa\r'])
    expect(warnings).to.deep.equal([])
  })

  it('are converted from the encoding that is named', async () => {
    expect(await pairs(Buffer.from('Z\xfcrich\n', 'latin1'), { encoding: parseEncoding('latin1') })).to.deep.equal([
      [null, 'Zürich']
    ])
    expect(await pairs(Buffer.from('a\nb', 'utf16le'), { encoding: parseEncoding('UTF-16LE') })).to.deep.equal([
      [null, 'a'],
      [null, 'b']
    ])
    expect(await refusal(Buffer.of(0x81, 0xff), { encoding: parseEncoding('shift_jis') })).to.contain('no shift_jis')
    expect(() => parseEncoding('klingon')).to.throw(UsageError, 'klingon')
  })

  it('that are no UTF-8 are sent as they are, and said once', async () => {
    const { records, warnings } = await read(Buffer.from('a\nZ\xfcrich\n\xff\n', 'latin1'))
    expect(records.map(({ value }) => Buffer.from(value!).toString('latin1'))).to.deep.equal(['a', 'Z\xfcrich', '\xff'])
    expect(warnings).to.have.length(1)
    expect(warnings[0]).to.contain('line 2').and.contain('--encoding')
  })

  it('that only \\r ends are said to be one', async () => {
    const { records, warnings } = await read('a\rb\r')
    expect(records).to.have.length(1)
    expect(warnings.join()).to.contain('--record-separator')
    expect((await read('a\r')).warnings).to.deep.equal([])
    expect((await read('a\rb\n')).warnings).to.deep.equal([])
    expect(await pairs('a\rb\r', { recordSeparator: Buffer.from('\r') })).to.deep.equal([
      [null, 'a'],
      [null, 'b']
    ])
  })

  it('are refused when they are no text, with the cause', async () => {
    expect(await refusal(Buffer.from('alice\n', 'utf16le')))
      .to.contain('UTF-16LE without')
      .and.contain('--encoding')
    expect(await refusal(utf16be('alice\n'))).to.contain('UTF-16BE without')
    expect(await refusal(Buffer.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0))).to.contain('UTF-32')
    expect(await refusal(Buffer.of(0x1f, 0x8b, 8, 0, 0))).to.contain('gzip')
    expect(await refusal('PK\x03\x04abc')).to.contain('workbook')
  })

  it('that are empty are records, which is said of those at the end', async () => {
    const { records, warnings } = await read('a\n\nb\n\r\n\n')
    expect(records.map(({ value }) => text(value))).to.deep.equal(['a', '', 'b', '', ''])
    expect(warnings.join()).to.contain('2 records with an empty value')
    expect((await read('a\n\nb\n')).warnings).to.deep.equal([])
  })

  it('are known to be short without looking at each', async () => {
    const short = async (lines: readonly number[], chunkBytes: number, options = {}) => {
      const input = Buffer.from(lines.map((length) => 'x'.repeat(length)).join('\n'))
      const chunks: Uint8Array[] = []
      for (let at = 0; at < input.length; at += chunkBytes) chunks.push(input.subarray(at, at + chunkBytes))
      const reader = new RecordInput({
        form: 'lines',
        skipLines: 0,
        warn: () => {
          /* not read */
        },
        ...options
      })
      return reader.hasShortLines(chunksOf(chunks), 10)
    }
    for (const chunkBytes of [1, 3, 10]) {
      expect(await short([10, 0, 9, 10], chunkBytes)).to.equal(true)
      for (const lines of [[11], [11, 1], [1, 11], [1, 11, 1], [3, 1, 30]]) {
        expect(await short(lines, chunkBytes), `${lines.join()} in chunks of ${chunkBytes}`).to.equal(false)
      }
    }
    expect(await short([1], 11, { form: 'jsonl' })).to.equal(false)
  })

  it('end where the separator says', async () => {
    for (const separator of ['\0', '--', '\r\n', 'aab']) {
      const input = ['x', 'a-a\na', '', 'last'].join(separator)
      for (const chunkBytes of [1, 2, 3, 100]) {
        const { records } = await read(input, { recordSeparator: Buffer.from(separator) }, chunkBytes)
        expect(
          records.map(({ value }) => text(value)),
          JSON.stringify(input)
        ).to.deep.equal(input.split(separator))
      }
    }
  })

  it('may have a key and null', async () => {
    const options = { keySeparator: COLON, nullMarker: Buffer.from('NULL') }
    expect(await pairs('a:NULL\nNULL:b\nc\nNULL\n:\nNULL:NULL\na:b:c\n', options)).to.deep.equal([
      ['a', null],
      [null, 'b'],
      [null, 'c'],
      [null, null],
      ['', ''],
      [null, null],
      ['a', 'b:c']
    ])
    expect(await pairs('a:\nb:x\n', { keySeparator: COLON, nullMarker: Buffer.of() })).to.deep.equal([
      ['a', null],
      ['b', 'x']
    ])
    expect(await pairs('a=>b\na=b\n', { keySeparator: Buffer.from('=>') })).to.deep.equal([
      ['a', 'b'],
      [null, 'a=b']
    ])
  })

  it('may be skipped, and keep their numbers', async () => {
    const { records } = await read('a\nb\nc\nd\n', { skipLines: 2 }, 3)
    expect(records.map(({ line, value }) => [line, text(value)])).to.deep.equal([
      [3, 'c'],
      [4, 'd']
    ])
  })
})

describe('a whole file', () => {
  it('is one record, byte for byte, also an empty one', async () => {
    const content = '\uFEFFa\r\nb\n'
    expect(await pairs(content, { form: 'whole' })).to.deep.equal([[null, content]])
    expect(await pairs('', { form: 'whole' })).to.deep.equal([[null, '']])
  })
})

describe('JSON', () => {
  const json = { form: 'jsonl' } as const

  it('is one record a line, or one array of them', async () => {
    const records = [{ value: 'a,]["}{' }, { key: 'k', value: 'ü"\\' }, {}]
    const wanted = [
      [null, 'a,]["}{'],
      ['k', 'ü"\\'],
      [null, null]
    ]
    for (const input of [
      records.map((record) => `${JSON.stringify(record)}\r\n`).join('\n'),
      JSON.stringify(records),
      `\uFEFF \r\n${JSON.stringify(records, undefined, 2)}\n`,
      Buffer.from(`\uFEFF${JSON.stringify(records)}`, 'utf16le')
    ]) {
      expect(await pairs(input, json)).to.deep.equal(wanted)
    }
    expect(await pairs('[]', json)).to.deep.equal([])
    expect(await pairs('', json)).to.deep.equal([])
  })

  it('names record and line of what is wrong in an array', async () => {
    expect(await refusal('[\n{"value":"a"},\n{"vlaue":"b"}]', json))
      .to.contain('record 2 (line 3)')
      .and.contain('vlaue')
    expect(await refusal('[{"value":"a"}', json)).to.contain('no end')
    expect(await refusal('[{}]\n[{}]', json))
      .to.contain('line 2')
      .and.contain('follows')
    expect(await refusal('[{},,{}]', json)).to.contain('nothing before a comma')
    expect(await refusal('[1]', json)).to.contain('expected an object')
  })

  it('that is no UTF-8 is refused, unless its encoding is named', async () => {
    const input = Buffer.from('{"value":"a"}\n{"value":"Z\xfcrich"}\n', 'latin1')
    expect(await refusal(input, json))
      .to.contain('line 2: no UTF-8')
      .and.contain('--encoding')
    expect(await pairs(input, { ...json, encoding: 'windows-1252' })).to.deep.equal([
      [null, 'a'],
      [null, 'Zürich']
    ])
  })
})

describe('a timestamp in JSON', () => {
  it('must be milliseconds, but what was consumed is copied as it is', async () => {
    const json = { form: 'jsonl' } as const
    for (const [timestamp, unit] of [
      [1_769_846_400, 'seconds'],
      [1_769_846_400.25, 'seconds'],
      [1_769_846_400_000_000, 'microseconds'],
      [1.7698464e18, 'nanoseconds']
    ] as const) {
      expect(await refusal(`{"timestamp":${timestamp}}`, json))
        .to.contain(unit)
        .and.contain('write 1769846400')
    }
    const { records } = await read(
      '{"timestamp":1769846400,"offset":3}\n{"timestamp":5}\n{"timestamp":1769846400000}',
      json
    )
    expect(records.map(({ timestamp }) => timestamp)).to.deep.equal([1_769_846_400, 5, 1_769_846_400_000])
  })
})
