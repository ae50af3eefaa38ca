// Tests the parsing of hand-written configuration files, including common mistakes and encodings.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { loadConfig, type ConfigError } from '../../../../../src/lib/config/config.ts'
import { BROKER_KEYS } from '../../../../../src/lib/config/keys.ts'
import { throwing } from '../../../../support/failures.ts'
import { scratch } from '../../../../support/scratch.ts'

const BASE: Readonly<Record<string, string>> = {
  'node.id': '1',
  'cluster.id': 'c',
  listen: 'h:1',
  'data.dir': 'd',
  controllers: '1@h:2'
}

describe('a configuration file', () => {
  const dir = scratch('config')

  function load(content: string | Uint8Array, name = 'broker.yaml') {
    const file = join(dir(), name)
    writeFileSync(file, content)
    try {
      return loadConfig(BROKER_KEYS, 'broker', { file })
    } catch (error) {
      // Remove the directory from the messages, because it differs on each run.
      throw Object.assign(error as Error, {
        faults: (error as ConfigError).faults.map((fault) => fault.replace(file, 'FILE'))
      })
    }
  }

  /** Returns a complete configuration file in which `lines` override the default entries. */
  function yaml(...lines: readonly string[]): string {
    const rest = Object.entries(BASE).filter(([name]) => !lines.some((line) => line.startsWith(`${name}:`)))
    return `${[...lines, ...rest.map(([name, value]) => `${name}: ${value}`)].join('\n')}\n`
  }

  const faultsOf = (content: string | Uint8Array, name?: string) =>
    (throwing(() => load(content, name)) as ConfigError).faults

  for (const text of [
    '0123',
    '0x1F',
    '0o17',
    '1e3',
    '1_000',
    'yes',
    'No',
    'on',
    'off',
    'True',
    '2026-01-31',
    '-0',
    '123',
    '12345678901234567890'
  ]) {
    it(`preserves the name ${text} as written`, () => {
      expect(load(yaml(`cluster.id: ${text}`))['cluster.id']).to.equal(text)
      expect(load(yaml(`cluster.id: "${text}"`))['cluster.id']).to.equal(text)
      expect(load(yaml(`cluster.id: '${text}' # a comment`))['cluster.id']).to.equal(text)
    })
  }

  it('preserves the trailing zero of the rack 1.10, in YAML and in JSON', () => {
    expect(load(yaml('rack: 1.10')).rack).to.equal('1.10')
    const json = JSON.stringify({ ...BASE, rack: 'RACK' }, undefined, 2).replace('"RACK"', '1.10')
    expect(load(json, 'broker.json').rack).to.equal('1.10')
    expect(load(json.replaceAll('  ', '\t'), 'broker.json').rack).to.equal('1.10')
  })

  it('accepts every YAML notation for numeric and boolean settings', () => {
    const spelled: readonly (readonly [string, number])[] = [
      ['4096', 4096],
      ['0x1000', 4096],
      ['0o10000', 4096],
      ['4.096e3', 4096],
      ['+4096', 4096],
      ['"4096"', 4096]
    ]
    for (const [text, value] of spelled) {
      expect(load(yaml(`fetch.max.bytes: ${text}`))['fetch.max.bytes'], text).to.equal(value)
    }
    for (const text of ['false', 'False', 'FALSE', '"false"']) {
      expect(load(yaml(`auto.create.topics.enable: ${text}`))['auto.create.topics.enable'], text).to.equal(false)
    }
  })

  it('reads a key without a value as empty, and accepts a list for a list setting', () => {
    for (const line of ['http:', 'http: # none', 'http: null', "http: ''"]) expect(load(yaml(line)).http).to.equal('')
    const controllers = [
      { id: 1, address: 'a:1' },
      { id: 2, address: 'b:2' }
    ]
    for (const list of ['1@a:1,2@b:2', '[1@a:1, "2@b:2"]', '\n  - 1@a:1\n  - 2@b:2']) {
      expect(load(yaml(`controllers: ${list}`)).controllers, list).to.deep.equal(controllers)
    }
  })

  it('reports an invalid value as written, with its line number', () => {
    expect(
      faultsOf(yaml('node.id: 9007199254740993', 'fetch.max.bytes: 1_000', 'auto.create.topics.enable: no'))
    ).to.deep.equal([
      'FILE:1: node.id="9007199254740993": expected an integer from 0 to 2147483647 (id)',
      'FILE:3: auto.create.topics.enable="no": expected true or false',
      'FILE:2: fetch.max.bytes="1_000": expected an integer from 1024 to 33554432 (bytes)'
    ])
  })

  it('rejects a duplicate key by name, in YAML and in JSON', () => {
    expect(faultsOf(yaml('rack: a', 'http: h:3', 'rack: b'))).to.deep.equal([
      'FILE:3: duplicate key rack, first set on line 1'
    ])
    expect(faultsOf('{\n"rack": "a",\n"rack": "b"\n}', 'broker.json')).to.deep.equal([
      'FILE:3: duplicate key rack, first set on line 2'
    ])
  })

  const FAULTS: readonly (readonly [string, string, string])[] = [
    ['a missing required value', yaml('http: h:3', 'cluster.id:'), 'FILE:2: cluster.id="": expected 1 to 64'],
    ['a list for a single value', yaml('http: [h:3]'), 'FILE:1: http must be a single value'],
    ['a list of lists', yaml('controllers: [[1@h:2]]'), 'FILE:1: controllers must be a single value or a flat list'],
    [
      'a home directory',
      yaml('data.dir: ~/weir'),
      'FILE:1: data.dir="~/weir": expected a path, with ~ and $HOME written out'
    ],
    ['typographic quotes', yaml('data.dir: \u201C/weir\u201D'), 'FILE:1: data.dir has a stray character (U+201C)'],
    ['a no-break space at the end', yaml('data.dir: /weir\u00A0'), 'FILE:1: data.dir has a stray character (U+00A0)'],
    ['a space in quotes', yaml('data.dir: "/weir "'), 'FILE:1: data.dir has a stray character (U+0020)'],
    [
      'a trailing space in JSON',
      JSON.stringify({ 'data.dir': '/weir ' }),
      'FILE:1: data.dir has a stray character (U+0020)'
    ],
    [
      'a shell variable',
      yaml('data.dir: $HOME/weir'),
      'FILE:1: data.dir="$HOME/weir": expected a path, with ~ and $HOME written out'
    ],
    ['a map', 'node:\n  id: 1\n', 'FILE:1: node must be a single value; use dotted keys, such as node.id: 1'],
    ['an unknown key', yaml('http: h:3', 'rak: a'), 'FILE:2: unknown broker key "rak" (did you mean rack?)'],
    [
      'a key without its prefix',
      yaml('host.id: a'),
      'FILE:1: unknown broker key "host.id" (did you mean broker.host.id?)'
    ],
    ['a tab for indentation', 'rack: a\n\thttp: h:3\n', 'FILE:2: invalid YAML: Tabs are not'],
    ['a no-break space', 'rack: a\nhttp:\u00A0h:3\n', 'FILE:2: invalid YAML: the line contains a no-break space'],
    ['truncated JSON', '{\n"rack": "a",\n', 'FILE:3: '],
    ['two documents', 'rack: a\n---\nrack: b\n', 'FILE:2: '],
    ['Java properties syntax', 'rack=a\nhttp=h:3\n', 'FILE: expected a map of keys to values']
  ]
  for (const [what, content, fault] of FAULTS) {
    it(`reports a clear error for ${what}`, () => {
      const [first, ...more] = faultsOf(content)
      expect(first).to.satisfy((text: string) => text.startsWith(fault), first)
      expect(more).to.deep.equal([])
    })
  }

  it('accepts a byte-order mark, UTF-16, CRLF, and tabs after colons', () => {
    const text = yaml('rack: 1.10')
    const little = Buffer.from(`\uFEFF${text}`, 'utf16le')
    for (const content of [
      `\uFEFF${text}`,
      text.replaceAll('\n', '\r\n'),
      text.replaceAll('\n', '\r'),
      text.replaceAll(': ', ':\t'),
      little,
      Buffer.from(little).swap16(),
      `---\n${text}...\n`,
      text.trimEnd()
    ]) {
      expect(load(content)).to.deep.equal(load(text))
    }
    expect(load(`\uFEFF${JSON.stringify({ ...BASE, rack: '1.10' })}`, 'broker.json')).to.deep.equal(load(text))
  })

  it('is rejected if it has another encoding or is too large', () => {
    expect(faultsOf(Buffer.from('rack: a\ndata.dir: Z\xfcrich\n', 'latin1'))).to.deep.equal([
      'FILE:2: invalid UTF-8; save the file as UTF-8'
    ])
    expect(faultsOf(' '.repeat(1024 * 1024 + 1))).to.deep.equal([
      'FILE: configuration file is too large: 1048577 bytes, limit 1048576'
    ])
  })
})
