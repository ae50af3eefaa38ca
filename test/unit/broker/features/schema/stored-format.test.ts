// Pins the bytes of the registry's records. They include canonical texts and fingerprints, so a change in how a format
// prints a schema fails here: after an upgrade, it would give registered schemas second ids.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { registryCodec } from '../../../../../broker/features/schema/schema-record-codec.ts'
import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import type { SchemaDefinition } from '../../../../../src/client/schema/registry-types.ts'
import { repoPath } from '../../../../support/paths.ts'
import { outcome, record, RegistryFixture } from './registry-fixture.ts'

interface Sample {
  /** The key and the value in hex, and what they mean. A schema's body is given as its text. */
  readonly log: readonly { readonly key: string; readonly value: string | null; readonly record: unknown }[]
  /** Schemas as clients sent them. Each has another spelling, which only normalization finds. */
  readonly schemas: readonly {
    readonly subject: string
    readonly id: number
    readonly definition: SchemaDefinition
    readonly respelled: string
  }[]
}

describe("the stored format of the schema registry's records", () => {
  const sample = JSON.parse(readFileSync(repoPath('test/fixtures/schemas/v1.json'), 'utf8')) as Sample
  const log = sample.log.map(({ key, value }) => ({
    key: Buffer.from(key, 'hex'),
    value: value === null ? null : Buffer.from(value, 'hex')
  }))
  const hexOf = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('hex')

  it('decodes every kind of record and every choice, and encodes the same bytes', () => {
    const rows = log.map((stored) => {
      const decoded = valueOf(registryCodec.decode(stored.key, stored.value))!
      const { key, value } = registryCodec.encode(decoded)
      const meaning = 'body' in decoded ? { ...decoded, body: decoded.body.text } : decoded
      return { key: hexOf(key), value: hexOf(value), record: meaning }
    })
    expect(JSON.parse(JSON.stringify(rows))).to.deep.equal(sample.log)
  })

  it('recognizes the stored schemas, and keeps the id of a deleted one', async () => {
    const fixture = new RegistryFixture()
    const { admin } = fixture
    fixture.log = log
    fixture.failOver(0)
    for (const { definition, id, respelled, subject } of sample.schemas) {
      expect(await admin.register(`other-${subject}`, definition)).to.include({ id })
      expect(await admin.lookup(subject, { ...definition, schema: respelled }, { normalize: true })).to.include({ id })
    }
    const deletedId = sample.schemas.length + 1
    expect(await outcome(admin.getSchema(deletedId))).to.match(/^40403/)
    expect(await admin.register('new', record('New'))).to.include({ id: deletedId + 1 })
  })
})
