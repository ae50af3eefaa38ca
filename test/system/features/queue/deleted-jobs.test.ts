// Tests that the commands which delete records say how many unfinished jobs they delete.

import { expect } from 'chai'

import { addConfig } from '../../../../src/cli/commands/config.ts'
import { addQueue } from '../../../../src/cli/commands/queue.ts'
import { addTopic } from '../../../../src/cli/commands/topic.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { FakeWeir, run } from '../../../unit/src/cli/fake-process.ts'
import { TestQueue } from './test-queue.ts'

const HOUR_MS = 3_600_000

describe('the unfinished jobs that a command deletes', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1 })
  const weir = (line: string) =>
    run([addConfig, addQueue, addTopic], line.split(' '), { weir: new FakeWeir(fixture.weir.admin) })
  const topic = (line: string) => weir(`topic ${line}`)
  /** Creates a queue that has 6 of 10 expired jobs left. */
  const createBacklog = async (group: string) => {
    const queue = await new TestQueue(fixture.weir, group).create()
    await queue.produce(10, { ageMs: HOUR_MS })
    await weir(`queue reset ${group} --topic ${queue.topic} --to 4 --execute`)
    await topic(`alter ${queue.topic} --set retention.ms=1000`)
  }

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

  it('are counted when a queue turns off its own hold', async () => {
    await createBacklog('own')
    const alter = async (line: string) => (await weir(`config alter group ${line}`)).err
    expect(await alter('own --set share.hold.enable=false --dry-run')).to.contain(
      'up to 6 unfinished jobs of queue own'
    )
    expect(await alter('own --set share.hold.enable=true')).to.equal('')
    expect(await alter('own --unset share.hold.enable')).to.equal('')
    expect(await alter('future --set share.hold.enable=false')).not.to.contain('cannot tell')
  })

  it('are counted when a reset skips them, or their queue is deleted', async () => {
    await createBacklog('skip')
    await weir('queue reset other --topic skip-jobs --to 0 --execute')
    expect((await weir('queue reset skip --to start')).err).not.to.contain('unfinished')
    expect((await weir('queue reset skip --to 6 --execute')).err).to.contain(
      'the skipped records include 2 unfinished jobs of queue skip\n'
    )
    for (const line of ['queue delete skip', 'queue delete skip --yes'])
      expect((await weir(line)).err).to.contain('cleanup can remove its 4 unfinished jobs')
  })

  it('are unknown if no queue reads the delayed jobs', async () => {
    const queue = await new TestQueue(fixture.weir, 'later').create()
    await queue.produce(1)
    const trim = 'trim later-jobs --partition 0 --before end --dry-run'
    expect((await topic(trim)).err).to.equal('')
    await fixture.weir.producer().send({ topic: queue.topic, value: '1', delayMs: HOUR_MS })
    expect((await topic(trim)).err).to.contain('is unknown: the topic may have delayed jobs')
    await weir('queue reset later --topic later-jobs --to end --execute')
    expect((await topic(trim)).err).to.equal('')
  })
})
