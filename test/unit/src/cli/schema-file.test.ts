// Tests how schema files, references and the registry of a client file are read.

import { expect } from 'chai'
import { rejects } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { schemaText } from '../../../../src/cli/output/schema-text.ts'
import { collectReference } from '../../../../src/cli/schema/schema-arguments.ts'
import { readSchemaFile } from '../../../../src/cli/schema/schema-file.ts'
import { readClientFile } from '../../../../src/lib/os/client-file.ts'
import { MAX_SCHEMA_LENGTH } from '../../../../src/lib/schema/limits.ts'
import { scratch } from '../../../support/scratch.ts'
import { chunksOf } from './fake-process.ts'

const fromStdin = (content: string | Uint8Array) => readSchemaFile('-', undefined, chunksOf([Buffer.from(content)]))

describe('schema files', () => {
  const newDir = scratch('schema-file')
  function save(name: string, content: string): string {
    const path = join(newDir(), name)
    writeFileSync(path, content)
    return path
  }

  for (const [text, type] of [
    ['{"type":"record","name":"A","doc":"message B {","fields":[]}', 'AVRO'],
    ['/* license */ ["null","long"]', 'AVRO'],
    ['{"type":"array","items":"long"}', 'AVRO'],
    ['{"type":"array","items":{"type":"object"}}', 'JSON'],
    ['{"properties":{}}', 'JSON'],
    ['// license\nmessage A {}', 'PROTOBUF']
  ] as const) {
    it(`detects ${type} in ${JSON.stringify(text)}`, async () => {
      expect(await fromStdin(text)).to.include({ type })
    })
  }

  it('prefers --type to the extension, and the extension to the content', async () => {
    const file = save('KEY.AVSC', '{"type":"string"}')
    expect(await readSchemaFile(file, undefined, chunksOf([]))).to.include({ type: 'AVRO' })
    expect(await readSchemaFile(file, 'JSON', chunksOf([]))).to.include({ type: 'JSON' })
  })

  it('reads byte-order marks, UTF-16 and other line endings as the same schema', async () => {
    const text = '\uFEFF// größe\rmessage A {}\r\n'
    for (const content of [text, Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
      expect(await fromStdin(content)).to.deep.equal({ type: 'PROTOBUF', schema: '// größe\nmessage A {}\n' })
  })

  it('rejects what it would have to guess', async () => {
    await rejects(fromStdin('{"type":"string"}'), /cannot determine the schema type of stdin/)
    await rejects(fromStdin('{"id":1}'), /cannot determine/)
    await rejects(fromStdin(' \n'), /is empty/)
    await rejects(fromStdin('['.repeat(100_000)), /nesting exceeds/)
    await rejects(fromStdin(Buffer.from('"größe"', 'latin1')), /invalid UTF-8/)
    await rejects(fromStdin(Buffer.alloc(MAX_SCHEMA_LENGTH + 1, ' ')), /larger than the limit/)
  })

  it('indents a schema without changing its numbers or the order of its keys', () => {
    const text = schemaText({ id: 1, type: 'JSON', references: [], schema: '{"b":[9007199254740993],"1":{}}' })
    expect(text).to.equal('{\n  "b": [\n    9007199254740993\n  ],\n  "1": {}\n}\n')
  })

  it('parses references whose names and subjects contain colons', () => {
    expect(collectReference('urn:a=b:c', collectReference('x.proto=y:1:2'))).to.deep.equal([
      { name: 'x.proto', subject: 'y:1', version: 2 },
      { name: 'urn:a', subject: 'b:c', version: 'latest' }
    ])
  })

  it("validates a client file's registry, and resolves its paths", () => {
    const fileWith = (schemaRegistry: unknown) =>
      save('client.json', JSON.stringify({ bootstrap: ['a:1'], schemaRegistry }))
    const file = fileWith({ url: 'u', tls: { ca: 'ca.pem' } })
    expect(readClientFile(file).schemaRegistry?.tls).to.deep.equal({ ca: join(dirname(file), 'ca.pem') })
    for (const invalid of [
      null,
      'u',
      { url: 'u', username: 'a' },
      { url: 'u', token: 1 },
      { url: 'u', tls: { x: 'y' } }
    ])
      expect(() => readClientFile(fileWith(invalid))).to.throw('schemaRegistry: ')
  })
})
