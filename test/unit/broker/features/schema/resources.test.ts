// Tests the bounds on the schema registry's memory, and that one user cannot block the others.

import { expect } from 'chai'

import { digestOf } from '../../../../../broker/features/schema/fingerprint.ts'
import { RegistryState, REPACK_BYTES } from '../../../../../broker/features/schema/registry-state.ts'
import { SchemaBody } from '../../../../../broker/features/schema/schema-body.ts'
import { HELD_BYTES_MAX } from '../../../../../broker/features/schema/text-budget.ts'
import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { ok, type Result } from '../../../../../src/lib/base/error-code.ts'
import { outcome, record, RegistryFixture } from './registry-fixture.ts'

const A = record('A')

describe("the schema registry's resources", () => {
  it('counts the names of versions, configurations and modes, and frees them again', async () => {
    const { admin, config } = new RegistryFixture()
    config['schema.registry.max.bytes'] = 4_000
    const first = 'a'.repeat(1_000)
    const subject = 'b'.repeat(1_000)
    await admin.register(first, A)
    const requests = [
      admin.register(subject, A),
      admin.setConfig({}, { subject }),
      admin.setMode('READONLY', { subject })
    ]
    for (const result of await Promise.all(requests.map(outcome))) expect(result).to.match(/^42205 .*max.bytes/)
    for (const permanent of [false, true]) await admin.deleteSubject(first, { permanent })
    await admin.register(subject, A)
  })

  it('frees the memory of deleted schemas', () => {
    const state = new RegistryState()
    for (let id = 0; id < (3 * REPACK_BYTES) / 1_900; id++) {
      const body = SchemaBody.of({ fingerprint: digestOf(id), equivalence: digestOf(id), text: 'x'.repeat(1_900) })
      for (const one of [body, body.withoutText()])
        state.apply({ kind: 'schema', id, type: 'AVRO', references: [], body: one })
    }
    const slabs = new Set(Array.from(state.schemas.values(), ({ body }) => body.bytes.buffer))
    expect([...slabs].reduce((sum, { byteLength }) => sum + byteLength, 0)).to.be.below(1.5 * REPACK_BYTES)
    expect(state.schemas.get(7)!.body.fingerprint).to.equal(digestOf(7))
  })

  it('limits the responses that wait for a commit, and leaves room for other users', async () => {
    const fixture = new RegistryFixture()
    const bytes = 900_000
    fixture.config['schema.registry.max.schema.bytes'] = 2 * bytes
    await fixture.admin.register('s', { type: 'JSON', schema: `{"title":"${'x'.repeat(bytes)}"}` })
    const commit = deferred<Result<undefined>>()
    let waiting = 0
    fixture.replicate = () => {
      waiting++
      return commit.promise
    }
    const alice = fixture.grant('READ', 's')
    const reads = Array.from({ length: 60 }, () => alice.getVersion('s').then(noop))
    await fixture.time.advance(1)
    expect(waiting).to.equal(Math.floor(HELD_BYTES_MAX / 2 / bytes))
    await fixture.time.result(fixture.admin.getSchema(1))
    commit.resolve(ok(undefined))
    await fixture.time.result(Promise.all(reads))
  })

  it("serves writers during a reader's slow check, and known schemas without the parser", async () => {
    const fixture = new RegistryFixture()
    const { admin, parser, time } = fixture
    await admin.register('s', A)
    parser.parse = () => new Promise(noop)
    void outcome(fixture.grant('READ', 's').checkCompatibility('s', record('B')))
    expect(await time.result(admin.register('s', A), 100)).to.include({ id: 1 })
  })
})
