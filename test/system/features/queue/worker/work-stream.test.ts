// Tests the `Queues.Work` stream as a gRPC client sees it: bad input, size limits, quotas and broker failures.

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { connect, type Job } from '../../../../../src/client/index.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type {
  Job as WireJob,
  RelayRequest,
  Settlement,
  WorkOpen,
  WorkRequest
} from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { JobOutcome } from '../../../../../src/lib/rpc/work-protocol.ts'
import { othersOf, useCluster } from '../../../../support/cluster-fixture.ts'
import { failureOf } from '../../../../support/failures.ts'
import { claimOf, header, numbers, RawWorker, text, useQueues, waitFor, type TestQueue } from './queue-fixture.ts'

const accept = (id: number): Settlement => ({ id, outcome: JobOutcome.ACCEPT, reason: '' })
const CLAIM = { id: 1, topic: 't', partition: 0, offset: 0, lockId: 1 }
const CLAIMING = { topics: ['t'], memberId: 'm', streamNumber: 2 }

describe('the Queues.Work stream', () => {
  const fixture = useCluster({ controllers: 1 })
  const createQueue = useQueues(() => fixture.weir)
  const openAt = (broker: number, { name }: Pick<TestQueue, 'name'>, open: Partial<WorkOpen> = {}) =>
    new RawWorker(fixture.cluster.broker(broker).address, { group: name, topics: [name], ...open })

  const BAD_OPENS: readonly (readonly [Partial<WorkOpen>, string])[] = [
    [{ group: '' }, 'INVALID_GROUP_ID: invalid group id length of 0 bytes'],
    [{ topics: [] }, 'INVALID_REQUEST: the number of topics is 0: expected 1 to 1000'],
    [{ topics: numbers(1_001) }, 'INVALID_REQUEST: the number of topics is 1001'],
    [{ topics: ['a b'] }, 'INVALID_TOPIC_EXCEPTION'],
    [{ concurrency: 10_001 }, 'INVALID_REQUEST: concurrency is 10001: expected 0 to 10000'],
    [{ memberId: 'm'.repeat(256) }, 'INVALID_REQUEST: the length of member_id is 256'],
    [{ claims: [CLAIM] }, 'INVALID_REQUEST: `claims` requires `stream_number` and `member_id`'],
    [{ streamNumber: -1 }, 'INVALID_REQUEST: stream_number is -1'],
    [{ ...CLAIMING, claims: [CLAIM, CLAIM] }, 'INVALID_REQUEST: two claims have the id 1'],
    [{ ...CLAIMING, claims: [{ ...CLAIM, topic: 'u' }] }, 'INVALID_REQUEST: the topic of claim 1 is not in `topics`'],
    [{ ...CLAIMING, claims: [{ ...CLAIM, lockId: 0 }] }, 'INVALID_REQUEST: lock_id is 0'],
    [{ maxResponseBytes: 1 }, 'INVALID_REQUEST: max_response_bytes is 1']
  ]
  it('refuses an invalid `open`', async () => {
    for (const [open, error] of BAD_OPENS) {
      using worker = openAt(1, { name: 'unused' }, open)
      expect(await worker.error()).to.contain(error)
    }
    using worker = new RawWorker(fixture.cluster.broker(1).address)
    worker.send({ settle: [accept(1)] })
    expect(await worker.error()).to.contain('expected `open` in the first message')
  })

  it('limits the lists in the calls between brokers', async () => {
    const peer = grpcNetwork({ direct: new Map() }).dial(fixture.cluster.broker(1).address)
    const worker = { group: 'g', memberId: 'm', principalType: 'User', principalName: 'u', host: '', maxJobBytes: 1 }
    const partitions = numbers(100_001).map((_, partition) => ({ topic: 't', topicId: 't', partition }))
    const empty = { open: worker, assignment: null, settle: [], slots: 0, maxBytes: 0, ping: true, isAlive: true }
    const respondsTo = (request: Partial<RelayRequest>) =>
      new Promise((resolve) => {
        const relay = peer.open(methods.replica.relayJobs)
        relay.handle({ message: () => resolve(true), close: () => resolve(false) })
        relay.send({ ...empty, ...request })
      })
    try {
      expect(await respondsTo({})).to.equal(true)
      expect(await respondsTo({ settle: numbers(20_001).map(() => accept(1)) })).to.equal(false)
      expect(await respondsTo({ assignment: { claims: [], partitions } })).to.equal(false)
      const heartbeat = { worker, memberEpoch: 0, topics: numbers(1_001), clientId: '', streamId: '' }
      const error = await failureOf(peer.call(methods.replica.workerHeartbeat, heartbeat, 60_000))
      expect(String(error)).to.contain('too many topics: 1001 (limit 1000)')
    } finally {
      peer.close()
    }
  })

  it('keeps the member of a new stream when an older stream with the same id ends', async () => {
    const queue = await createQueue()
    const members = async () => (await fixture.weir.admin.describeQueue(queue.name)).workers.length
    const join = async (broker: number) => {
      const worker = openAt(broker, queue, { memberId: 'same' })
      await waitFor('the join', () => worker.responses.length > 0)
      return worker
    }
    using atOtherBroker = await join(2)
    using atSameBroker = await join(1)
    using latest = await join(1)
    await atOtherBroker.end()
    await atSameBroker.end()
    expect(await members()).to.equal(1)
    await latest.end()
    expect(await members()).to.equal(0)
  })

  const BAD_REQUESTS: readonly (readonly [Partial<WorkRequest>, string])[] = [
    [{ concurrency: -1 }, 'concurrency is -1'],
    [{ settle: [{ id: 1, outcome: 0, reason: '' }] }, 'job 1 has the outcome 0'],
    [{ settle: [{ id: 1, outcome: JobOutcome.RETRY, reason: '', delayMs: -5 }] }, 'delay_ms is -5'],
    [{ settle: Array.from({ length: 10_001 }, () => accept(1)) }, 'settlements in a message is 10001']
  ]
  it('ends the stream after an invalid request, and delivers its job again', async () => {
    const queue = await createQueue({ values: ['a'] })
    for (const [index, [request, error]] of BAD_REQUESTS.entries()) {
      using worker = openAt(1, queue)
      expect((await worker.jobs(1))[0]).to.include({ offset: 0, attempt: index + 1 })
      worker.send(request)
      expect(await worker.error()).to.contain(error)
    }
  })

  it('fails the settlement of an unknown or settled job, and confirms the others', async () => {
    const queue = await createQueue({ values: ['a'], replicas: [1, 2, 3] })
    using worker = openAt(2, queue)
    const { id } = (await worker.jobs(1))[0]!
    worker.send({ settle: [accept(id + 7), accept(id), accept(id)] })
    await waitFor('a confirmation', () => worker.all('confirmed').length > 0)
    expect(worker.all('confirmed')).to.deep.equal([id])
    expect(worker.all('failed').map((failed) => [failed.id, failed.status?.name])).to.deep.equal([
      [id + 7, 'INVALID_RECORD_STATE'],
      [id, 'INVALID_RECORD_STATE']
    ])
  })

  it('does not count the attempt of a returned job', async () => {
    const queue = await createQueue({ values: ['a'] })
    using worker = openAt(1, queue)
    worker.send({ settle: [{ id: (await worker.jobs(1))[0]!.id, outcome: JobOutcome.RETURN, reason: '' }] })
    expect((await worker.jobs(2))[1]).to.include({ offset: 0, attempt: 1 })
  })

  it("splits responses at the client's limit, and dead-letters a job that cannot fit", async () => {
    const values = ['a'.repeat(40_000), 'x'.repeat(70_000), 'b'.repeat(40_000)]
    const queue = await createQueue({ values, settings: { 'share.retry.backoff.ms': '0' } })
    using worker = openAt(1, queue, { concurrency: 10, maxResponseBytes: 65_536 })
    expect((await worker.jobs(2)).map(({ offset }) => offset)).to.deep.equal([0, 2])
    expect(Math.max(...worker.responses.map(({ jobs }) => jobs.length))).to.equal(1)
    expect(header((await queue.deadLetters(1))[0]!, '__dlq.errors.message')).to.contain('max_response_bytes=65536')
    expect(worker.all('warnings')[0]).to.include({ name: 'MESSAGE_TOO_LARGE' })
  })

  it('delivers no jobs while the worker exceeds consumer_byte_rate, but still confirms its settlements', async () => {
    const { admin } = fixture.weir
    await admin.setQuota({ user: null }, { consumer_byte_rate: 10 })
    const queue = await createQueue({ values: ['a'.repeat(500_000), 'b'], replicas: [1, 2, 3] })
    using worker = openAt(2, queue)
    const { id } = (await worker.jobs(1))[0]!
    // Without the quota, the next job would arrive together with the confirmation.
    worker.send({ settle: [accept(id)] })
    await waitFor('a confirmation', () => worker.all('confirmed').length > 0)
    expect(await admin.describeQueue(queue.name)).to.include({ ready: 1, inFlight: 0 })
    expect(worker.all('jobs')).to.have.length(1)
    await admin.setQuota({ user: null }, { consumer_byte_rate: null })
    await worker.jobs(2)
  })

  it('keeps the job of a killed leader for a client that makes no claims', async () => {
    const queue = await createQueue({ values: ['a'], replicas: [1, 2, 3] })
    using worker = openAt(2, queue, { concurrency: 2 })
    const { id } = (await worker.jobs(1))[0]!
    await fixture.cluster.broker(1).kill()
    worker.send({ settle: [accept(id)] })
    await waitFor('a result', () => worker.all('confirmed').length + worker.all('failed').length > 0)
    expect([worker.all('confirmed'), worker.all('jobs').length]).to.deep.equal([[id], 1])
  })

  it('moves claimed jobs to the newest stream, and releases the others at no attempt', async () => {
    const queue = await createQueue({ values: ['a', 'b'] })
    const open = (streamNumber: number, concurrency: number, jobs: readonly WireJob[]) =>
      openAt(streamNumber, queue, { memberId: 'm', streamNumber, concurrency, claims: jobs.map(claimOf) })
    using first = open(1, 2, [])
    const [a, b] = await first.jobs(2)
    using third = open(3, 2, [a!])
    const again = (await third.jobs(1))[0]!
    expect(again).to.include({ offset: b!.offset, attempt: 1 })
    using late = open(2, 0, [a!])
    await waitFor('a refused claim', () => late.all('lost').length > 0)
    first.send({ settle: [accept(a!.id), accept(b!.id)] })
    await waitFor('refused settlements', () => first.all('failed').length === 2)
    await Promise.all([first.end(), late.end()])
    third.send({ settle: [accept(a!.id), accept(again.id)] })
    await waitFor('two confirmations', () => third.all('confirmed').length === 2)
  })

  it('refuses the claim of an earlier delivery to the same member', async () => {
    const queue = await createQueue({ values: ['a'] })
    using first = openAt(1, queue, { memberId: 'm', streamNumber: 1 })
    const stale = (await first.jobs(1))[0]!
    first.send({ settle: [{ ...accept(stale.id), outcome: JobOutcome.RETURN }] })
    const jobs = await first.jobs(2)
    using second = openAt(2, queue, { memberId: 'm', streamNumber: 2, claims: jobs.map(claimOf) })
    second.send({ settle: jobs.map(({ id }) => accept(id)) })
    await waitFor('two results', () => second.all('confirmed').length + second.all('failed').length === 2)
    expect(second.all('confirmed')).to.deep.equal([jobs[1]!.id])
  })

  it('keeps its jobs when the coordinator is killed', async () => {
    const queue = await createQueue()
    using first = openAt(1, queue, { concurrency: 0 })
    await waitFor('the join', () => first.responses.length > 0)
    const { coordinator } = await fixture.weir.admin.describeQueue(queue.name)
    const [leader, gateway] = othersOf(coordinator)
    await fixture.weir.admin.createTopic({ name: 'elsewhere', assignment: [[leader!, gateway!, coordinator]] })
    await fixture.weir.producer().send({ topic: 'elsewhere', value: 'a' })
    using worker = openAt(gateway!, queue, { topics: ['elsewhere'] })
    const { id } = (await worker.jobs(1))[0]!
    await fixture.cluster.broker(coordinator).kill()
    await waitFor('a new coordinator', async () => {
      return (await fixture.weir.admin.describeQueue(queue.name)).coordinator !== coordinator
    })
    worker.send({ settle: [accept(id)] })
    await waitFor('a confirmation', () => worker.all('confirmed').length > 0)
    expect([worker.all('lost'), worker.all('jobs').length]).to.deep.equal([[], 1])
  })

  it('moves an SDK worker away from a broker that is cut off from the cluster', async () => {
    const queue = await createQueue({ values: ['before'], replicas: [1, 2, 3] })
    queue.work(noop, { onWarning: noop })
    await queue.accepted(1)
    fixture.cluster.broker(1).isolate()
    await waitFor('a new leader', async () => (await fixture.cluster.leaderOf(queue.name, 0)) !== 1)
    await using weir = await connect({ bootstrap: [fixture.cluster.broker(2).address] })
    await weir.producer().send({ topic: queue.name, value: 'after' })
    expect(await queue.accepted(2)).to.deep.equal(['before', 'after'])
  })
})

describe('the Queues.Work stream at feature level 2', () => {
  const fixture = useCluster({ controllers: 1, controllerConfig: { 'initial.feature.level': '2' } })
  const createQueue = useQueues(() => fixture.weir)

  it('reports the jobs of a killed leader as lost, and delivers only the unaccepted ones again', async () => {
    const queue = await createQueue({ values: ['a', 'b'], replicas: [1, 2, 3] })
    using worker = new RawWorker(fixture.cluster.broker(2).address, {
      group: queue.name,
      topics: [queue.name],
      concurrency: 2
    })
    const [a, b] = await worker.jobs(2)
    worker.send({ settle: [accept(a!.id)] })
    await waitFor('a confirmation', () => worker.all('confirmed').length > 0)
    await fixture.cluster.broker(1).kill()
    const again = (await worker.jobs(3))[2]!
    expect(worker.all('lost')).to.deep.equal([b!.id])
    expect(again).to.include({ offset: 1, attempt: 1 })
    // The settlement of the lost delivery must not affect the new one.
    worker.send({ settle: [{ id: b!.id, outcome: JobOutcome.REJECT, reason: '' }, accept(again.id)] })
    await waitFor('a second confirmation', () => worker.all('confirmed').length > 1)
    expect(worker.all('failed').map(({ id }) => id)).to.deep.equal([b!.id])
  })

  it('moves an SDK worker to another broker, where a lost job still occupies its slot', async () => {
    const queue = await createQueue({ values: numbers(20), replicas: [1, 2, 3] })
    const stuck = deferred<Job>()
    const release = deferred<void>()
    let started = 0
    let running = 0
    let most = 0
    const handler = async (job: Job) => {
      if (++started === 1) stuck.resolve(job)
      most = Math.max(most, ++running)
      await (started === 1 ? release.promise : new Promise(setImmediate))
      running--
    }
    queue.work(handler, { concurrency: 2, onWarning: noop })
    const { signal } = await stuck.promise
    await queue.accepted(19)
    await fixture.cluster.broker(1).kill()
    await queue.send(numbers(20).map((value) => `new ${value}`))
    expect(await queue.accepted(40)).to.include('0')
    expect([signal.aborted, most]).to.deep.equal([true, 2])
    release.resolve()
    await waitFor('the report of the lost job', () => queue.settled.some(({ error }) => error !== undefined))
    expect(text(queue.settled.at(-1)!.job.value)).to.equal('0')
  })

  // This test must be the last one, because it raises the level.
  it('stores the locks of an open stream once level 3 is finalized', async () => {
    const queue = await createQueue({ values: ['a'], replicas: [1, 2, 3] })
    using worker = new RawWorker(fixture.cluster.broker(2).address, { group: queue.name, topics: [queue.name] })
    let job = (await worker.jobs(1))[0]!
    expect(job.lockId).to.equal(undefined)
    await fixture.weir.admin.finalizeUpgrade()
    await waitFor('a stored lock', async () => {
      worker.send({ settle: [{ ...accept(job.id), outcome: JobOutcome.RETURN }] })
      job = (await worker.jobs(job.id + 1)).at(-1)!
      return job.lockId !== undefined
    })
    await fixture.cluster.broker(1).kill()
    worker.send({ settle: [accept(job.id)] })
    await waitFor('a confirmation', () => worker.all('confirmed').includes(job.id))
  })
})

describe('the Queues.Work stream before an upgrade is finalized', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1, controllerConfig: { 'initial.feature.level': '1' } })

  it('fails with an error that names the feature level', async () => {
    const error = await failureOf(fixture.weir.worker({ topics: ['a'], group: 'a' }, noop).closed)
    expect(error).to.have.property('message').that.contains('feature level 2')
  })
})
