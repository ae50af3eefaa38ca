// Tests the SDK's side of delays, accessors and job timeouts against an in-process cluster.

import assert from 'node:assert/strict'
import { once } from 'node:events'

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import type { ActiveJob, ConsumedRecord, Job, JobHandler, OutgoingRecord } from '../../../../../src/client/types.ts'
import { useCluster } from '../../../../support/cluster-fixture.ts'
import { header, useQueues, waitFor } from './queue-fixture.ts'

const DAY_MS = 86_400_000
const DUE = 'weir.deliver.at'

describe('the API for jobs', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1 })
  const createQueue = useQueues(() => fixture.weir)
  const configure = (name: string, set: Record<string, string>) =>
    fixture.weir.admin.alterConfigs({ scope: 'topic', name }, { set })
  const send = (record: OutgoingRecord) => fixture.weir.producer().send(record)

  async function read(topic: string) {
    const records = []
    for await (const record of fixture.weir.consumer({ topics: [topic], from: 'start', until: 'end', accessors: true }))
      records.push(record)
    return records
  }

  it('writes the due time as one header, also in a transaction and beyond 24.8 days', async () => {
    const topic = 'unlimited'
    await fixture.weir.admin.createTopic({ name: topic, partitions: 1, configs: { 'retention.ms': '-1' } })
    const dueMs = Date.now() + 90 * DAY_MS
    await send({ topic, value: 'a', delayMs: 90 * DAY_MS })
    await send({ topic, value: 'b', delayMs: 0, headers: { [DUE]: `${dueMs}` } })
    await using producer = fixture.weir.producer({ transactionalId: topic })
    await producer.transaction((one) =>
      one.send({ topic, value: 'c', deliverAt: new Date(dueMs), headers: { [DUE]: '1' } })
    )
    await send({ topic, value: 'd', deliverAt: 5 })
    const [a, b, c, d] = await read(topic)
    expect(d!.header(DUE), 'the leader decides whether a time has passed').to.equal('5')
    expect(Number(a!.header(DUE))).to.be.within(dueMs, Date.now() + 90 * DAY_MS + 1)
    expect(b!.headers).to.deep.equal([])
    expect([c!.headers.length, c!.header(DUE)]).to.deep.equal([1, `${dueMs}`])
  })

  it('rejects a due time that is malformed, or that the topic could not keep', async () => {
    const topic = 'unheld'
    const configs = { 'queue.hold.enable': 'false' }
    await fixture.weir.admin.createTopic({ name: topic, configs })
    await fixture.weir.admin.createTopic({ name: 'compacted', configs: { ...configs, 'cleanup.policy': 'compact' } })
    for (const [fields, message] of [
      [{ delayMs: -1 }, /record.delayMs: expected/],
      [{ delayMs: '5s' as never }, /record.delayMs: expected/],
      [{ deliverAt: new Date('soon') }, /record.deliverAt: expected/],
      [{ delayMs: 1, deliverAt: 1 }, /mutually exclusive/],
      [{ deliverAt: Date.now() * 1_000 }, /10 years/],
      [{ delayMs: 8 * DAY_MS }, /retention.ms=604800000/],
      [{ delayMs: 2 * DAY_MS, timestamp: Date.now() - 6 * DAY_MS }, /retention.ms=604800000/],
      [{ delayMs: DAY_MS, topic: 'compacted' }, /is compacted/]
    ] as const) {
      await assert.rejects(send({ topic, key: 'k', ...fields }), { name: 'INVALID_REQUEST', message })
    }
    expect(await read(topic)).to.deep.equal([])
    await configure(topic, { 'retention.ms': `${9 * DAY_MS}` })
    await waitFor('a longer delay', () => send({ topic, key: 'k', delayMs: 8 * DAY_MS }).then(Boolean, () => false))
  })

  it('names the valid values of `ordering`', () => {
    const options = { group: 'g', topics: ['a'], ordering: true as never }
    expect(() => fixture.weir.worker(options, noop)).to.throw("expected 'key' or 'none'")
  })

  it('defers a job more often than the delivery limit, at no attempt', async () => {
    const queue = await createQueue({ values: ['a'] })
    const attempts: number[] = []
    queue.work((job) => attempts.push(job.attempt) < 7 && job.defer(1))
    await queue.accepted(1)
    expect(attempts).to.deep.equal([1, 1, 1, 1, 1, 1, 1])
  })

  it('decodes jobs and records, and leaves the records of other consumers plain', async () => {
    const queue = await createQueue()
    const topics = [queue.name]
    await send({
      topic: queue.name,
      value: '{"to":"é"}',
      headers: [
        { key: 'h', value: '1' },
        { key: 'h', value: '2' }
      ]
    })
    await send({ topic: queue.name, value: null })
    const first = deferred<ActiveJob>()
    queue.work(first.resolve)
    const [record, empty] = await read(queue.name)
    await using member = fixture.weir.consumer({ topics, group: 'readers', accessors: true })
    const all = [record!, await first.promise]
    for await (const batch of member.batches()) if (all.push(batch.record(0)) > 0) break
    for (const one of all) {
      expect([one.text(), one.json<{ to: string }>().to, one.header('h'), one.header('x')]).to.deep.equal([
        '{"to":"é"}',
        'é',
        '2',
        undefined
      ])
    }
    expect(empty!.text()).to.equal('')
    expect(() => empty!.json()).to.throw(SyntaxError, `offset 1 of ${queue.name}-0 is null`)
    await using plain = fixture.weir.consumer({ topics, from: 'start' })
    const [polled] = await plain.poll(30_000)
    assert.deepEqual(polled, { ...(record as ConsumedRecord) })
    // A test double needs only the members that a spread job has.
    const double: Job = { ...polled, attempt: 1, signal: AbortSignal.abort(), retryAfter: noop, reject: noop }
    const keysOf: JobHandler = (job) => Object.keys(job).sort()
    expect(keysOf(await first.promise)).to.deep.equal(keysOf(double))
  })

  it('fails an attempt that times out, even if the handler then returns', async () => {
    const queue = await createQueue({ values: ['a'], settings: { 'share.retry.backoff.ms': '0' } })
    queue.work(({ signal }) => once(signal, 'abort'), { jobTimeoutMs: 5 })
    const [letter] = await queue.deadLetters(1)
    expect(header(letter!, '__dlq.errors.message')).to.contain('jobTimeoutMs=5')
  })

  it('frees the slot of a handler that ignores its timeout, and retries the job', async () => {
    const queue = await createQueue({ values: ['a'], settings: { 'share.retry.backoff.ms': '0' } })
    const warnings: string[] = []
    queue.work(({ attempt }) => attempt === 1 && new Promise(noop), {
      jobTimeoutMs: 5,
      onWarning: ({ message }) => void warnings.push(message)
    })
    await queue.accepted(1)
    expect(queue.settled[0]).to.have.nested.property('thrown.name', 'REQUEST_TIMED_OUT')
    expect(warnings.join()).to.contain('its result will be ignored')
  })
})

describe('a delay before an upgrade is finalized', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1, controllerConfig: { 'initial.feature.level': '2' } })

  it('refuses the options and settings that control a queue', async () => {
    const { weir } = fixture
    await assert.rejects(
      weir.worker({ group: 'g', topics: ['a'], attempts: 3 }, () => undefined).closed,
      /feature level 3/
    )
    const change = { set: { 'share.paused': 'true' } }
    await assert.rejects(weir.admin.alterConfigs({ scope: 'group', name: 'g' }, change), /feature level 3/)
  })

  it('is rejected instead of being ignored', async () => {
    await fixture.weir.admin.createTopic({ name: 'a' })
    await assert.rejects(fixture.weir.producer().send({ topic: 'a', value: 'a', delayMs: DAY_MS }), /feature level 3/)
  })
})
