// Tests workers in processes of their own, whose handlers throw, block the event loop or crash the process.

import { expect } from 'chai'

import { useCluster } from '../../../../support/cluster-fixture.ts'
import { numbers, text, useQueues, waitFor, type TestQueue } from './queue-fixture.ts'
import { WorkerProcess } from './worker-process.ts'

describe('a worker process', function () {
  this.timeout(120_000)
  const fixture = useCluster({
    controllers: 1,
    brokers: 1,
    controllerConfig: { 'group.share.min.record.lock.duration.ms': '1000', 'group.share.min.delivery.count.limit': '1' }
  })
  const createQueue = useQueues(() => fixture.weir)
  const work = ({ name }: TestQueue, concurrency: number, handler: string) =>
    new WorkerProcess({ bootstrap: fixture.cluster.bootstrap, queue: name, concurrency, handler })

  /** Waits until no job is left, and resolves with the values of the dead ones. */
  async function drained(queue: TestQueue, worker: WorkerProcess, jobs: number): Promise<readonly string[]> {
    await waitFor('the first job', () => worker.started.length > 0)
    let dead = 0
    await waitFor('an empty queue', async () => {
      const description = await fixture.weir.admin.describeQueue(queue.name)
      dead = description.dead
      return description.partitions.reduce((sum, { startOffset }) => sum + startOffset, 0) === jobs
    })
    return (await queue.deadLetters(dead)).map(({ value }) => text(value))
  }

  it('prints an error that no callback receives, with its cause', async () => {
    const queue = await createQueue({ values: ['a'], settings: { 'share.retry.backoff.ms': '0' } })
    await using worker = work(queue, 1, `throw new Error('cannot send', { cause: new RangeError('mailbox full') })`)
    await drained(queue, worker, 1)
    await waitFor('a printed error', () => worker.stderr.includes('mailbox full'))
    expect(worker.stderr).to.contain(`offset 0 of ${queue.name}-0 failed in attempt 1: Error: cannot send`)
  })

  for (const [when, handler] of [
    ['at once', 'block(400)'],
    ['after an await', 'await (globalThis.query ??= sleep(100)); block(400)']
  ] as const) {
    it(`runs each job once if the handlers block ${when}, together for longer than a lock`, async () => {
      const queue = await createQueue({ values: numbers(20), settings: { 'share.record.lock.duration.ms': '4000' } })
      await using worker = work(queue, 20, handler)
      expect(await drained(queue, worker, 20)).to.deep.equal([])
      expect(worker.started).to.have.members(numbers(20))
    })
  }

  it('counts the attempts of a job whose uncaught exception makes the application close', async () => {
    const queue = await createQueue({ values: ['poison', 'a'], settings: { 'share.delivery.count.limit': '2' } })
    await using worker = work(
      queue,
      1,
      `if (value !== 'poison') return
      process.once('uncaughtException', () => weir.close().then(crash))
      await new Promise(() => setTimeout(() => JSON.parse(value)))`
    )
    expect(await drained(queue, worker, 2)).to.deep.equal(['poison'])
  })

  const AT_ONCE = `if (value === 'poison') crash(); await sleep(100)`
  const LATER = `await sleep(30); if (value === 'poison') crash(); await sleep(100)`
  for (const [when, handler, limit, partitions] of [
    ['at once', AT_ONCE, 5, 1],
    ['after an await', LATER, 2, 3],
    ['at once', AT_ONCE, 1, 3]
  ] as const) {
    it(`loses only the jobs that crash it ${when}: ${limit} attempt(s), ${partitions} partition(s)`, async () => {
      const values = 'a b c d poison e poison f'.split(' ')
      const queue = await createQueue({ values, partitions, settings: { 'share.delivery.count.limit': `${limit}` } })
      await using worker = work(queue, 5, handler)
      expect(await drained(queue, worker, values.length)).to.deep.equal(['poison', 'poison'])
    })
  }
})
