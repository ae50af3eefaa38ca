// Tests text formatting and splitting: tables, lines, record print formats and progress output.

import { spawnSync } from 'node:child_process'

import { expect } from 'chai'

import { LineSplitter } from '../../../../src/cli/records/lines.ts'
import { OutputBuffer } from '../../../../src/cli/records/output-buffer.ts'
import { UsageError } from '../../../../src/cli/parse.ts'
import { parsePrintFormat } from '../../../../src/cli/records/print-format.ts'
import { bytesText, startProgress } from '../../../../src/cli/output/progress-bar.ts'
import { keyValueTable, table } from '../../../../src/cli/output/table.ts'
import type { ConsumedRecord } from '../../../../src/client/types.ts'
import { seeded } from '../../../support/numbers.ts'

function linesFrom(chunks: readonly Uint8Array[], maxBytes = 1_000): string[] {
  const lines: string[] = []
  const splitter = new LineSplitter(
    (bytes, start, end) => {
      lines.push(Buffer.from(bytes.subarray(start, end)).toString('latin1'))
    },
    { maxBytes }
  )
  for (const chunk of chunks) splitter.push(chunk)
  splitter.end()
  return lines
}

describe('table', () => {
  it('left-aligns text, right-aligns numbers, and trims trailing spaces', () => {
    expect(
      table(
        ['name', 'n'],
        [
          ['a', 5],
          ['long name', 1_000]
        ]
      )
    ).to.equal('NAME          N\na             5\nlong name  1000\n')
  })

  it('prints empty cells as a dash and escapes control characters', () => {
    expect(
      table(
        ['a', 'b'],
        [
          ['x\u001b[2J\n', null],
          ['', undefined]
        ]
      )
    ).to.equal('A             B\nx\\u001b[2J\\n  -\n-             -\n')
  })

  it('aligns wide characters, emoji and combining marks by their terminal width', () => {
    const rows = ['東京', '🚀', 'e\u0301'].map((name) => [name, 1])
    expect(table(['name', 'n'], rows)).to.equal('NAME  N\n東京  1\n🚀    1\ne\u0301     1\n')
  })

  it('prints only the header if there are no rows', () => {
    expect(table(['a', 'b'], [])).to.equal('A  B\n')
  })

  it('aligns name-value pairs', () => {
    expect(
      keyValueTable([
        ['a', 1],
        ['bcd', 'x']
      ])
    ).to.equal('a    1\nbcd  x\n')
  })
})

describe('LineSplitter', () => {
  it('preserves bytes, empty lines and an unterminated last line', () => {
    expect(linesFrom([Buffer.from('a\r\n\nb\xff', 'latin1')])).to.deep.equal(['a\r', '', 'b\xff'])
    expect(linesFrom([Buffer.from('a\n')])).to.deep.equal(['a'])
    expect(linesFrom([])).to.deep.equal([])
    expect(linesFrom([Buffer.from('\n')])).to.deep.equal([''])
  })

  it('returns the same lines regardless of chunk boundaries', () => {
    const random = seeded(7)
    for (let round = 0; round < 200; round++) {
      const text = Array.from({ length: 30 }, () => (random() < 0.3 ? '\n' : 'x')).join('')
      const chunks: Buffer[] = []
      for (let at = 0; at < text.length;) {
        const size = Math.floor(random() * 6)
        chunks.push(Buffer.from(text.slice(at, at + size)))
        at += size
      }
      const expected = text.split('\n')
      if (expected.at(-1) === '') expected.pop()
      expect(linesFrom(chunks), JSON.stringify(text)).to.deep.equal(expected)
    }
  })

  it('rejects a line longer than maxBytes', () => {
    expect(() => linesFrom([Buffer.from('ok\nxxxx'), Buffer.from('yyyy')], 7)).to.throw(UsageError, /line 2 .* 7 bytes/)
  })
})

describe('parsePrintFormat', () => {
  const record = {
    topic: 't',
    partition: 2,
    offset: 9,
    timestamp: 5,
    key: null,
    value: Buffer.from('v%o'),
    headers: [
      { key: 'a', value: Buffer.from('1') },
      { key: 'b', value: null }
    ]
  }

  function printed(format: string, given: ConsumedRecord = record): Buffer {
    const out = new OutputBuffer()
    parsePrintFormat(format)(given, out, Buffer.from('null'))
    return Buffer.from(out.take())
  }

  it('substitutes each field without expanding specifiers in record data', () => {
    expect(printed(String.raw`%t:%p:%o:%T\t%k %v %h 100%%`).toString()).to.equal('t:2:9:5\tnull v%o a=1,b=null 100%')
  })

  it('prints short and long keys, values and headers unmodified', () => {
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))
    const long = Buffer.concat(Array.from({ length: 1_000 }, () => bytes))
    const headers = [{ key: 'ü', value: bytes }]
    expect(printed('%k%v%h', { ...record, key: bytes.subarray(200, 230), value: long, headers })).to.deep.equal(
      Buffer.concat([bytes.subarray(200, 230), long, Buffer.from('ü='), bytes])
    )
  })

  it('rejects an unknown format specifier', () => {
    for (const format of ['%x', '%', '%v %']) expect(() => parsePrintFormat(format), format).to.throw(UsageError)
  })
})

describe('progress', () => {
  it('leaves the terminal modes alone, because an interrupted process cannot restore them', () => {
    const module = new URL('../../../../src/cli/output/progress-bar.js', import.meta.url)
    const script = `
      Object.assign(process.stderr, { isTTY: true, columns: 80 })
      const { startProgress } = await import(${JSON.stringify(module)})
      await startProgress({ total: 1, what: 'load', show: String, terminal: true })
      process.exit()`
    const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' })
    expect(stderr).to.contain('load ---').and.not.to.contain('\x1b[?')
  })

  it('writes a line every five seconds if stderr is not a terminal', async () => {
    let now = 0
    const written: string[] = []
    const progress = await startProgress({
      total: 2048,
      what: 'load',
      show: bytesText,
      terminal: false,
      nowMs: () => now,
      write: (text) => {
        written.push(text)
      }
    })
    progress.update(10)
    now = 5_000
    progress.update(1024, '3 records')
    progress.update(1025)
    now = 10_000
    progress.update(2048)
    progress.stop()
    expect(written).to.deep.equal(['load: 1.0 KiB of 2.0 KiB 3 records\n', 'load: 2.0 KiB of 2.0 KiB\n'])
  })
})
