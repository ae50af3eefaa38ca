// Tests that the commands which delete records say how many unfinished jobs they delete.

import { expect } from 'chai'

import { addTopic } from '../../../src/cli/commands/topic.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { FakeWeir, run } from '../../unit/src/cli/fake-process.ts'
import { TestQueue } from './test-queue.ts'

const HOUR_MS = 3_600_000

describe('the unfinished jobs that a command deletes', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1 })
  const topic = (line: string) =>
    run([addTopic], ['topic', ...line.split(' ')], { weir: new FakeWeir(fixture.weir.admin) })

  it('are counted for each queue by trim and delete', async () => {
    const queue = await new TestQueue(fixture.weir, 'mail', 'jobs').create()
    await queue.produce(10)
    await queue.work(10, (id, job) => id % 2 === 1 && job.retryAfter(HOUR_MS))
    await queue.produce(3)
    await fixture.weir.admin.resetQueue('audit', 4, { partitions: [{ topic: 'jobs' }], execute: true })

    expect((await topic('trim jobs --partition 0 --before 1 --dry-run')).err).to.equal('')
    const trim = 'trim jobs --partition 0 --before 6'
    const counts = '2 unfinished jobs of queue audit and 3 unfinished jobs of queue mail'
    const dryRun = await topic(`${trim} --dry-run`)
    expect(dryRun.out).to.equal('would delete 6 records of jobs:0, offsets 0 to 5\n')
    expect(dryRun.err).to.contain(counts)
    expect((await topic(trim)).err)
      .to.contain(counts)
      .and.contain('--yes')
    const queues = [
      { group: 'audit', jobs: 2, exact: true },
      { group: 'mail', jobs: 3, exact: true }
    ]
    expect((await topic(`${trim} --yes --format json`)).json()).to.deep.include({ unfinishedJobs: { queues } })
    expect((await topic('delete jobs --yes')).err).to.contain(
      '7 unfinished jobs of queue audit and 5 unfinished jobs of queue mail'
    )
    expect((await topic('purge jobs')).err).to.contain('the number of unfinished jobs among these records is unknown')
  })

  it('are held from a shorter retention, and counted when holds are turned off', async () => {
    const queue = await new TestQueue(fixture.weir, 'late', 'old').create()
    await queue.produce(10, { ageMs: HOUR_MS })
    await fixture.weir.admin.resetQueue('late', 4, { partitions: [{ topic: 'old' }], execute: true })
    const release = 'alter old --set queue.hold.enable=false --dry-run'
    expect((await topic(release)).err).to.equal('the retention of old would delete no records yet\n')
    expect((await topic('alter old --set retention.ms=1000')).err).to.match(
      /no records yet\nQueue late keeps \d+ B of topic old/
    )
    expect((await topic(release)).err)
      .to.contain('would delete 10 records')
      .and.contain('include 6 unfinished jobs of queue late')
  })
})
