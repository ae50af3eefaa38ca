// Tests `weir produce --csv` and `--key-field`: input is either read exactly, or rejected with its cause and line.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { addProduce } from '../../../../src/cli/commands/produce.ts'
import { CsvInput } from '../../../../src/cli/records/csv-input.ts'
import { RecordInput } from '../../../../src/cli/records/record-input.ts'
import { chunksOf, FakeWeir, run } from './fake-process.ts'

const text = (bytes: unknown) => (bytes instanceof Uint8Array ? Buffer.from(bytes).toString() : null)

async function produce(input: string | Uint8Array, ...args: string[]) {
  const weir = new FakeWeir()
  const { code, err } = await run([addProduce], ['produce', 't', '--partition', '0', ...args], { weir, input })
  return { code, err, keys: weir.sent.map(({ key }) => text(key)), values: weir.sent.map(({ value }) => text(value)) }
}

function csvInput(): CsvInput {
  return new CsvInput({ keyField: undefined, nullMarker: undefined, skipLines: 0, warn: () => undefined })
}

describe('weir produce --csv', () => {
  const ROWS = [
    ['id', 'zip', 'note'],
    ['9223372036854775807', '01067', '5 € für Zoë'],
    ['1e3', ' 1.50 ', '']
  ]
  const VALUES = [
    '{"id":"9223372036854775807","zip":"01067","note":"5 € für Zoë"}',
    '{"id":"1e3","zip":" 1.50 ","note":""}'
  ]
  const file = (delimiter = ',', newline = '\n') => ROWS.map((row) => row.join(delimiter) + newline).join('')

  const READABLE: Readonly<Record<string, readonly [string | Uint8Array, ...string[]]>> = {
    commas: [file()],
    'semicolons and \\r\\n': [file(';', '\r\n')],
    'tabs and \\r': [file('\t', '\r')],
    'no final line break': [file('|').slice(0, -1)],
    'a byte-order mark': [`\uFEFF${file()}`],
    'UTF-16': [Buffer.from(`\uFEFF${file('\t', '\r\n')}`, 'utf16le')],
    'windows-1252': [Buffer.from(file().replace('€', '\x80'), 'latin1'), '--encoding', 'windows-1252'],
    'a sep= line': [`sep=:\r\n${file(':')}`],
    'another delimiter': [file('::'), '--delimiter', '::'],
    'title rows': [`The 5" report, May\r\n\r\n${file(';')}`, '--header-line', '3'],
    'empty rows and columns': [`,,,\n${file(',', ',\n\n,,,\n')}`],
    'no header': [file().replace('id,zip,note\n', ''), '--columns', 'id,zip,note'],
    'a replaced header': [file().replace('id,zip', 'a,a'), '--columns', 'id,zip,note', '--skip-lines', '1'],
    'a repeated header': [file().replace('1e3', '\uFEFFid,zip,note\n1e3')]
  }
  for (const [name, [input, ...args]] of Object.entries(READABLE)) {
    it(`preserves every value of a file with ${name}`, async () => {
      expect(await produce(input, '--csv', '--key-field', 'id', ...args)).to.deep.include({
        code: 0,
        keys: ['9223372036854775807', '1e3'],
        values: VALUES
      })
    })
  }

  const REJECTED: readonly (readonly [string | Uint8Array, RegExp, ...string[]])[] = [
    ['Report\nMay\n\na;b\nx;y\n', /line 4 has 2 fields, but the header on line 1 has 1.*--header-line 4/s],
    ['Report,\nMay,\na,b\nx,y\n', /line 3 has a value in column 2, which has no name.*--header-line 3/s],
    ['Report\na,b\nx,y\n', /--header-line 2/, '--skip-lines', '2'],
    ['Who,,Where\nid,name,zip\n', /line 2 has a value in column 2.*--header-line 2/s, '--key-field', 'id'],
    ['Exported by;Bob\n;\nid;name\nx;y\n', /line 1 looks like a title.*--header-line 3/s],
    ['Report, May\nid,name\n1,y\n', /line 1 looks like a title.*--header-line 2/s],
    ['Customers\n\nid\n1\n', /line 1 looks like a title.*--header-line 3/s],
    ['id,name\nname,id\ny,1\n', /line 2 repeats the header on line 1 in another order/],
    ['a,b\nx,y,\n', /line 2 has 3 fields, but the header on line 1 has 2/],
    ['a,b\nx\n', /line 2 has 1 field, but/],
    ['a,b,a\nx,y,z\n', /line 1: columns 1 and 3 are both named "a"/],
    [',b\n0,y\n', /line 2 has a value in column 1, which has no name/],
    ['17,alice\n18,bob\n', /line 1 looks like data.*--columns/s],
    ['a,b;c\nx,y;z\n', /line 1: the delimiter could be "," or ";".*--delimiter/s],
    ['a,b\nx,5" nail\n', /line 2: field 2 contains a quote.*--quote ''/s],
    ['a,b\n"x"y,z\n', /line 2: field 1 continues after its closing quote/],
    ['a,b\nx,"y\nz,w\n', /line 2: field 2 has no closing quote/],
    [Buffer.from('a,b\nx,Z\xfcrich\n', 'latin1'), /line 2: invalid UTF-8.*--encoding/s],
    ['{"a":1}\n', /looks like JSON/],
    ['name,b\nx,y\n', /no column is named "nmae".*did you mean "name"/s, '--key-field', 'nmae'],
    ['a,b\n,y\n', /line 2: the key column "a" is empty/, '--key-field', 'a'],
    ['a,b\n', /no column names on or after line 5/, '--header-line', '5'],
    ['a,b\n', /--csv cannot be used with --jsonl/, '--jsonl'],
    ['a,b\n', /invalid --delimiter ""/, '--delimiter', '']
  ]
  for (const [input, message, ...args] of REJECTED) {
    it(`sends nothing and reports ${message.source}`, async () => {
      const ran = await produce(input, '--csv', ...args)
      expect(ran.err).to.match(message)
      expect(ran).to.deep.include({ code: 2, values: [] })
    })
  }

  it('keeps the order of the columns, and treats __proto__ as a name', async () => {
    const ran = await produce('__proto__,2024,2023\nx,y,z\n', '--csv', '--header-line', '1', '--key-field', '__proto__')
    expect(ran).to.deep.include({ keys: ['x'], values: ['{"__proto__":"x","2024":"y","2023":"z"}'] })
  })

  it('does not take the header for a title if the rows are double-spaced or the user confirms it', async () => {
    const values = ['{"a":"x","b":"y"}', '{"a":"z","b":"1"}']
    expect((await produce('a,b\r\r\nx,y\r\r\nz,1\r\r\n', '--csv')).values).to.deep.equal(values)
    expect((await produce('a,b\n\nx,y\nz,1\n', '--csv', '--header-line', '1')).values).to.deep.equal(values)
  })

  it('uses the rows to choose between two delimiters in the header', async () => {
    expect((await produce('name;price, net\nx;1,5\ny;2\n', '--csv')).values[0]).to.equal(
      '{"name":"x","price, net":"1,5"}'
    )
  })

  it('warns about padded fields and a total, and trims on request', async () => {
    const padded = await produce('ID, b\nx, y\nTotal, 1\n', '--csv', '--key-field', 'id')
    expect(padded.values[0]).to.equal('{"ID":"x","b":" y"}')
    expect(padded.err).to.contain('--trim').and.contain('line 3 looks like a total')
    for (const delimiter of [',', '\t']) {
      const trimmed = await produce('a, b, c\n x ,, " y "\n'.replaceAll(',', delimiter), '--csv', '--trim')
      expect(trimmed.err).not.to.contain('--trim')
      expect(trimmed).to.deep.include({ values: ['{"a":"x","b":"","c":" y "}'] })
    }
  })

  it('supports null fields, a default key and unquoted input', async () => {
    const input = 'a\tb\n\t5" nail\n'
    const args = ['--csv', '--quote', '', '--key-field', 'a']
    expect(await produce(input, ...args, '--null-marker', '')).to.deep.include({
      keys: [null],
      values: ['{"a":null,"b":"5\\" nail"}']
    })
    expect((await produce(input, ...args, '--key', 'none')).keys).to.deep.equal(['none'])
  })

  it('resumes after a row with a quoted line break, and still reads the header', async () => {
    const input = 'a,b\r\nx,"1\r\n2"\r\nbad\r\ny,3\r\n'
    const first = await produce(input, '--csv')
    expect(first.values).to.deep.equal(['{"a":"x","b":"1\\r\\n2"}'])
    expect(first.err).to.contain('line 4 has 1 field').and.contain('--skip-lines 2')
    const resumed = await produce(input.replace('bad', 'ok,'), '--csv', '--skip-lines', '2')
    expect(resumed.values).to.deep.equal(['{"a":"ok","b":""}', '{"a":"y","b":"3"}'])
  })

  it('reads any quoted fields and their line numbers, wherever the chunks end', () => {
    const field = fc.string({ unit: fc.constantFrom('a', 'é', '"', ',', ';', '\n', '\r', '\r\n', ' ') })
    const newline = fc.constantFrom('\n', '\r\n', '\r')
    fc.assert(
      fc.property(fc.array(field), newline, fc.integer({ min: 1, max: 40 }), (fields, end, size) => {
        let content = `n;text${end}`
        const expected = fields.map((value) => {
          const line = content.split(/\r\n|\r|\n/).length
          content += `x;"${value.replaceAll('"', '""')}"${end}`
          return [line, JSON.stringify({ n: 'x', text: value })]
        })
        const bytes = Buffer.from(content)
        const input = csvInput()
        const records = []
        for (let at = 0; at < bytes.length; at += size) records.push(...input.push(bytes.subarray(at, at + size)))
        // Every row is available before the end of the input, so a pipe that pauses withholds nothing.
        expect(records.map(({ line, record }) => [line, text(record.value)])).to.deep.equal(expected)
      })
    )
  })

  it('limits the size of a row', () => {
    const input = csvInput()
    const chunk = Buffer.alloc(1024 * 1024, ',')
    expect([...input.push(Buffer.from('a,b\n'))]).to.deep.equal([])
    for (let count = 0; count < 8; count++) expect([...input.push(chunk)]).to.deep.equal([])
    expect(() => [...input.push(chunk)]).to.throw('line 2: the row is larger than the limit of 8388608 bytes')
  })

  it('pauses within a chunk whose records are much larger than its rows', async () => {
    let records = 0
    const sink = {
      parts: () => undefined,
      record: () => {
        records++
      }
    }
    const input = new RecordInput({ form: 'csv', skipLines: 0, warn: () => undefined })
    await input.read(chunksOf([Buffer.from(`${'n'.repeat(100_000)}\n${'x\n'.repeat(1000)}`)]), sink).next()
    expect(records).to.equal(3)
  })
})

describe('weir produce with concatenated files', () => {
  const ROW = '{"id":"a","n":"1"}'
  const FILES: readonly (readonly [content: string, value: string, ...args: string[]])[] = [
    ['\uFEFFa\r\n', 'a'],
    ['\uFEFF"id","n"\r\n"a","1"\r\n', ROW, '--csv'],
    ['\uFEFFsep=;\nid;n\na;1\n', ROW, '--csv'],
    ['\uFEFFid,n\na,1', ROW, '--csv'],
    ['"id","n"\n"a","1"', ROW, '--csv'],
    ['\uFEFFa,1\n', ROW, '--csv', '--columns', 'id,n'],
    ['\uFEFFid\n"a\n\uFEFFb"\n', '{"id":"a\\n\uFEFFb"}', '--csv'],
    [`\uFEFF${ROW}\n`, ROW, '--key-field', 'id'],
    [`\uFEFF${ROW}`, ROW, '--key-field', 'id'],
    [`\uFEFF[${ROW}]\n`, ROW, '--key-field', 'id'],
    ['{"value":"\\"}{"}', '"}{', '--jsonl']
  ]
  for (const [content, value, ...args] of FILES) {
    it(`reads three copies of ${JSON.stringify(content)}`, async () => {
      expect(await produce(content.repeat(3), ...args)).to.deep.include({ code: 0, values: [value, value, value] })
    })
  }
})

describe('weir produce with doubtful input', () => {
  const NOTES: readonly (readonly [content: string, note: string, ...args: string[]])[] = [
    ['alice,Berlin\nbob,Rome\n', 'column names from line 1: "alice", "Berlin"', '--csv'],
    ['id,n\na,1\nID,price\nb,2\n', 'line 3 looks like column names', '--csv'],
    ['id\na\nid\nb\n', 'line 3 looks like column names', '--csv'],
    ['x,x\na,1\nx,x\n', 'line 3 looks like column names', '--csv', '--columns', 'id,n', '--skip-lines', '1'],
    ['id,n,weight\n,-,kg\na,1,2\n', 'line 2 looks like units', '--csv'],
    ['id,n\nTotal,1\nid,n\nb,2\n', 'line 2 looks like a total', '--csv'],
    ['May,\nid,n\na,1\nJune,\nid,n\n', 'line 5 repeats the header; any title', '--csv', '--header-line', '2'],
    ['{"key":"a","value":null}\n{"key":"a"}\n', 'line 2 has no "value"', '--jsonl']
  ]
  for (const [content, note, ...args] of NOTES) {
    it(`notes for ${JSON.stringify(content)}: ${note}`, async () => {
      const { code, err } = await produce(content, ...args)
      expect(err).to.contain(note)
      expect(code).to.equal(0)
    })
  }
})

describe('weir produce --key-field with JSON', () => {
  const LINES = [
    '{ "id": 9223372036854775807, "price": 1.10, "s": "\\u00e9" }',
    '{"id":"007"}',
    '{"id":null}',
    '{"id":1,"id":-9007199254740993}'
  ]

  it('takes exact keys from lines or an array, and sends the objects unchanged', async () => {
    for (const input of [`\uFEFF${LINES.join('\r\n\r\n')}\r\n`, `[\n  ${LINES.join(' ,\n  ')}\n]`]) {
      expect(await produce(input, '--key-field', 'id')).to.deep.include({
        keys: ['9223372036854775807', '007', null, '-9007199254740993'],
        values: LINES
      })
    }
  })

  it('finds nested fields, and applies the default key', async () => {
    const ran = await produce('{"a":{"b":1.0}}\n{"a.b":true}\n{"a":5}\n', '--key-field', 'a.b', '--key', 'none')
    expect(ran.keys).to.deep.equal(['1.0', 'true', 'none'])
  })

  it('rejects a line that has no usable key', async () => {
    for (const [line, field, message] of [
      ['{"a":1}', 'constructor', 'line 1: the object has no field "constructor"'],
      ['{"a":{}}', 'a', 'field "a" is an object'],
      ['a,b', 'a', 'add --csv'],
      [`{"a":1,"b":${'['.repeat(100_000)}${']'.repeat(100_000)}}`, 'a', 'nested too deeply']
    ] as const) {
      const ran = await produce(line, '--key-field', field)
      expect(ran.err).to.contain(message)
      expect(ran.code).to.equal(2)
    }
  })

  it('is suggested when --jsonl receives plain JSON Lines', async () => {
    for (const line of ['{"id":1}', '{"key":"a","value":{"n":1}}'])
      expect((await produce(line, '--jsonl')).err)
        .to.contain('remove --jsonl')
        .and.contain('--key-field')
  })
})
