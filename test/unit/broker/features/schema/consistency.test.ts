// Tests the schema registry under concurrency, failovers, stale metadata, compaction and data loss.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { PENDING_REQUESTS_MAX } from '../../../../../broker/features/schema/registry-router.ts'
import { SUBJECT_WAITERS_MAX } from '../../../../../broker/features/schema/registry-shard.ts'
import { deferred } from '../../../../../src/lib/base/async.ts'
import { err, ok, type Result } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { DATA_LOSS_OWNER } from '../../../../../src/lib/metadata/data-loss.ts'
import { SCHEMA_ID_GAP } from '../../../../../src/lib/metadata/schema-registry.ts'
import { SCHEMAS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { loadFormat } from '../../../../../src/lib/schema/load-format.ts'
import { imageWithTopic, NO_TOPIC, outcome, record, referrer, RegistryFixture, TOPIC_ID } from './registry-fixture.ts'

const A = record('A')
const A2 = record('A', 'n:int?')
const B = record('B')
const DEPOSED = Promise.resolve(err('NOT_COORDINATOR', 'deposed'))

describe("the schema registry's consistency", () => {
  let fixture: RegistryFixture
  let admin: RegistryFixture['admin']
  before(() => Promise.all([loadFormat('AVRO'), loadFormat('JSON')]))
  beforeEach(() => {
    fixture = new RegistryFixture()
    admin = fixture.admin
  })

  const finalOutcome = (request: Promise<unknown>) => fixture.time.result(outcome(request))

  function duringNextCheck(action: () => Promise<unknown>): void {
    const { parser } = fixture
    const check = parser.check.bind(parser)
    parser.check = async (request) => {
      parser.check = check
      await action()
      return check(request)
    }
  }

  it('checks concurrent registrations against each other', async () => {
    await admin.register('s', A)
    const results = await Promise.all([A2, record('A', 'n:string?')].map((one) => outcome(admin.register('s', one))))
    expect(results.join()).to.match(/^ok,40901/)
  })

  it('assigns one id to concurrent registrations, even to more than may wait for a subject', async () => {
    const all = Array.from({ length: 3 * SUBJECT_WAITERS_MAX }, (_, index) => admin.register(`s${index % 2}`, A))
    for (const one of await fixture.time.result(Promise.all(all))) expect(one).to.include({ id: 1, version: 1 })
  })

  it('notices what changed while the parser was working', async () => {
    await admin.register('A', A)
    await admin.register('B', B)
    await admin.setConfig({ compatibility: 'FORWARD' })
    duringNextCheck(async () => {
      for (const permanent of [false, true]) await admin.deleteSubject('A', { permanent })
      await admin.register('A', A2)
    })
    expect(await outcome(admin.register('B', referrer('B', 'A')))).to.match(/^42201 .*replaced/)
    duringNextCheck(() => admin.setConfig({ compatibility: 'FULL' }))
    expect(await finalOutcome(admin.register('B', record('B', 'n:int')))).to.match(/^40901/)
    duringNextCheck(() => admin.setMode('READONLY'))
    expect(await outcome(admin.register('B', record('B', 'n:int?')))).to.match(/^42205/)
  })

  it('reports a bug in the parser, and fails only that request', async () => {
    const reported: unknown[] = []
    fixture.onInternalError = (error) => reported.push(error)
    await admin.register('s', A)
    duringNextCheck(() => Promise.reject(new TypeError('bug')))
    expect(await outcome(admin.register('s', A2))).to.match(/^5/)
    expect(reported.map(String)).to.deep.equal(['TypeError: bug'])
    expect(await admin.register('s', A2)).to.include({ version: 2 })
  })

  it('reveals an id only after its commit, and serves committed ids meanwhile', async () => {
    await admin.register('A', A)
    const commit = deferred<Result<undefined>>()
    fixture.replicate = () => commit.promise
    const ids: number[] = []
    const track = async (request: Promise<{ id: number }>) => ids.push((await request).id)
    const pending = [track(admin.register('B', B))]
    await fixture.time.until('the append', () => fixture.shard.state.highestId === 2)
    pending.push(...[admin.register('B', B), admin.lookup('B', B), admin.getSchema(2), admin.getSchema(1)].map(track))
    await fixture.time.advance(100)
    fixture.failOver()
    pending.push(track(admin.getSchema(2)))
    await fixture.time.advance(100)
    expect(ids).to.deep.equal([1])
    commit.resolve(ok(undefined))
    await Promise.all(pending)
  })

  it('never says "not found" as a former leader or with stale metadata', async () => {
    await admin.register('A', A)
    fixture.confirmLeadership = () => DEPOSED
    expect(await finalOutcome(admin.getSchema(2))).to.match(/^5.*deposed/)
    expect(await finalOutcome(fixture.grant('READ', 'B').getSchema(1))).to.match(/^5.*deposed/)
    fixture.image = NO_TOPIC
    fixture.controllerImage = undefined
    expect(await finalOutcome(admin.getSchema(1))).to.match(/^5.*no controller/)
    fixture.controllerImage = imageWithTopic()
    expect(await admin.getSchema(1)).to.include(A)
  })

  it('creates the topic only for an authorized write to an enabled registry', async () => {
    fixture.image = NO_TOPIC
    expect(await outcome(admin.getSchema(1))).to.match(/^40403/)
    expect(await admin.deleteMode()).to.equal('READWRITE')
    expect(await outcome(fixture.grant('READ', 's').register('s', A))).to.match(/^40301/)
    expect(fixture.image).to.equal(NO_TOPIC)
    fixture.controllerImage = { ...NO_TOPIC, featureLevel: 2 }
    expect(await outcome(admin.register('s', A))).to.match(/^42205 .*feature level 3/)
    fixture.config['schema.registry.listen'] = ''
    expect(await outcome(admin.checkCompatibility('s', A))).to.match(/^42205 .*schema.registry.listen/)
  })

  it('limits the calls that wait for a frozen coordinator, and retries them when it is replaced', async () => {
    fixture.image = imageWithTopic(2)
    const waiting = Array.from({ length: PENDING_REQUESTS_MAX }, () => admin.getMode())
    expect(await outcome(admin.getMode())).to.match(/^5.*5000 requests/)
    fixture.image = imageWithTopic(1)
    fixture.router.metadataChanged()
    await fixture.time.result(Promise.all(waiting), 100)
    expect(await admin.getMode()).to.equal('READWRITE')
  })

  it('deletes only one version if the deletion of the latest is retried after a failover', async () => {
    for (const schema of [A, A2]) await admin.register('s', schema)
    const { replicate } = fixture
    fixture.replicate = () => {
      fixture.replicate = replicate
      fixture.failOver()
      return DEPOSED
    }
    expect(await fixture.time.result(admin.deleteVersion('s', 'latest'))).to.equal(2)
    expect(await admin.listVersions('s')).to.deep.equal([1])
  })

  it('rejects the changes of a mirror that has ended', async () => {
    await admin.register('s', A)
    expect(await finalOutcome(fixture.clientOf(NODE).deleteSubject('s'))).to.match(/^5.*no mirror/)
  })

  it('leaves one gap in the ids for each loss or restore, even if the previous gap was lost too', async () => {
    const losses = new Map<string, string>()
    let lastId = 0
    const expectGap = ({ id }: { readonly id: number }) => {
      expect(id - lastId).to.be.within(SCHEMA_ID_GAP + 1, 10 * SCHEMA_ID_GAP)
      lastId = id
    }
    for (const epoch of [1, 2]) {
      losses.set(`data-loss:${SCHEMAS_TOPIC}:0:${epoch}:${TOPIC_ID}`, '')
      const brokers = new Map([[DATA_LOSS_OWNER, new Map(losses)]])
      fixture.image = { ...fixture.image, configs: { ...fixture.image.configs, brokers } }
      fixture.log = []
      fixture.failOver()
      expectGap(await admin.register('A', A))
    }
    fixture.image = { ...fixture.image, schemaIdSkips: 1 }
    expectGap(await admin.register('B', B))
    fixture.failOver()
    expect(await admin.register('A', A2)).to.include({ id: lastId + 1 })
  })

  it('leaves one gap while an election is unverified', async () => {
    const { id } = await admin.register('A', A)
    const topic = fixture.image.topics.get(TOPIC_ID)!
    const unverified = { leaderEpoch: 1, endOffset: 1, uncompared: [2], witnesses: [2] }
    const partitions = [{ ...topic.partitions[0]!, unverified }]
    fixture.image = { ...fixture.image, topics: new Map([[TOPIC_ID, { ...topic, partitions }]]) }
    const next = await admin.register('B', B)
    expect(next.id - id).to.be.above(SCHEMA_ID_GAP)
    expect(await admin.register('A', A2)).to.include({ id: next.id + 1 })
  })

  it('assigns other ids after each restore of the same point', async () => {
    fixture.image = { ...fixture.image, schemaIdSkips: 1 }
    const ids = new Set<number>()
    for (const delayMs of [0, 1_000, 60_000, 86_400_000]) {
      await fixture.time.advance(delayMs)
      fixture.log = []
      fixture.failOver()
      for (const name of ['A', 'B', 'C']) ids.add((await admin.register(name, record(name))).id)
    }
    expect(ids.size).to.equal(12)
  })

  it('survives a lost schema record, but refuses to run on a record that it cannot decode', async () => {
    await admin.register('s', A)
    const { key, value } = fixture.log.shift()!
    fixture.failOver()
    expect(await outcome(admin.getSchema(1))).to.match(/^40403/)
    expect(await admin.register('s', B)).to.include({ id: 2 })
    for (const bad of [value!.subarray(0, 20), value!.with(0, 1), value!.with(1, 9), value!.with(2, 127)]) {
      fixture.log = [{ key, value: bad }]
      fixture.failOver()
      expect(await outcome(admin.register('s', B))).to.match(/^50001 .*offset 0/)
    }
  })

  it('keeps its stored bytes', async () => {
    await admin.register('s', { schema: '"int"' })
    await admin.setConfig({ compatibility: 'FULL', normalize: true }, { subject: 's' })
    await admin.setMode('READONLY')
    const digest = '5c16a6142b6c0bfeb559edefe568c915b59999e3608d46034e80b79f5006e050'
    const time = fixture.time.wallMs().toString(16).padStart(16, '0')
    expect(
      fixture.log.map(({ key, value }) => [key, value!].map((bytes) => Buffer.from(bytes).toString('hex')))
    ).to.deep.equal([
      ['0100000001', `000000000000${digest}${digest}22696e7422`],
      ['0200017300000001', `000000000100${time}`],
      ['03000173', '00060200'],
      ['040000', '0001']
    ])
  })

  it('responds the same if the log is compacted and reloaded after every request', async () => {
    const step = fc.record({
      action: fc.nat(8),
      subject: fc.constantFrom('A', 'B'),
      schema: fc.constantFrom(A, A2, B, referrer('B', 'A')),
      number: fc.integer({ min: 1, max: 3 }),
      flag: fc.boolean(),
      end: fc.nat(40)
    })
    const property = fc.asyncProperty(fc.array(step, { minLength: 40, maxLength: 40 }), async (steps) => {
      const steady = new RegistryFixture()
      const reloaded = new RegistryFixture()
      const textById = new Map<number, string>()
      for (const { action, end, flag, number, schema, subject } of steps) {
        const run = async ({ admin: client }: RegistryFixture) => {
          const actions: (() => Promise<unknown>)[] = [
            () => client.deleteSubject(subject, { permanent: flag }),
            () => client.deleteVersion(subject, number, { permanent: flag }),
            () => client.deleteSubject(subject).then(() => client.deleteSubject(subject, { permanent: true })),
            () => client.setConfig({ compatibility: flag ? 'NONE' : 'FULL' }, { subject }),
            () => client.setMode(flag ? 'IMPORT' : 'READWRITE', { subject, force: true }),
            () => client.register(subject, schema, { id: number })
          ]
          const [code] = (await outcome(actions[action]?.() ?? client.register(subject, schema))).split(' ')
          return { code, versions: await client.listSchemas({ deleted: true }) }
        }
        const expected = await run(steady)
        reloaded.failOver(end)
        expect(await run(reloaded)).to.deep.equal(expected)
        expect(reloaded.shard.state.bytes).to.equal(steady.shard.state.bytes)
        for (const { id, schema: text } of expected.versions) {
          expect(textById.get(id) ?? text).to.equal(text)
          textById.set(id, text)
        }
      }
    })
    await fc.assert(property, { numRuns: 25 })
  })
})
