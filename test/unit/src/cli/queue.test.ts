// Tests the `weir queue` commands against a cluster.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addExplain } from '../../../../src/cli/commands/explain.ts'
import { addQueue } from '../../../../src/cli/commands/queue.ts'
import { TestQueue, WAIT_MS } from '../../../system/features/queue/test-queue.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { until } from '../../../support/ledger.ts'
import { FakeWeir, run } from './fake-process.ts'

describe('weir queue', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1 })
  const weir = (...args: string[]) => {
    const { admin } = fixture.weir
    const names = [
      'countUnfinishedJobs',
      'listQueues',
      'describeQueue',
      'describeTopic',
      'resetQueue',
      'redriveQueue',
      'deleteQueue',
      'explain'
    ] as const
    const fake = new FakeWeir(Object.fromEntries(names.map((name) => [name, admin[name].bind(admin)])))
    return run([addQueue, addExplain], args, { weir: fake })
  }
  /** Omits the column of notes. */
  const cellsOf = (text: string, start: string) =>
    text
      .split('\n')
      .find((line) => line.startsWith(start))
      ?.split(/ {2,}/)
      .slice(0, -1)

  before(async () => {
    const queue = await new TestQueue(fixture.weir, 'mail').create()
    await queue.produce(5)
    await queue.reject(5, (id) => id < 3)
    await queue.produce(2, { from: 5, ageMs: 3 * 3_600_000 })
  })

  it('lists, describes and explains a queue', async () => {
    expect(cellsOf((await weir('queue', 'list')).out, 'mail')).to.deep.equal([
      'mail',
      '0',
      '2',
      '0',
      '0',
      '3',
      '3 h',
      '0',
      '0'
    ])
    const { out } = await weir('queue', 'describe', 'mail')
    expect(cellsOf(out, 'mail-jobs')).to.deep.equal(['mail-jobs', '0', '5', '7', '2', '0', '0', '3', '3 h', '0', '0'])
    expect(out).to.contain('dlq.mail')
    expect((await weir('queue', 'describe', 'mail', '--format', 'json')).json()).to.include({
      group: 'mail',
      ready: 2,
      dead: 3
    })
    expect((await weir('explain', 'queue', 'mail')).out)
      .to.contain('[no-workers]')
      .and.to.contain('weir queue redrive mail')
    expect((await weir('explain', 'queue', 'missing')).code).to.equal(1)
    expect((await weir('queue', 'describe', 'missing')).err).to.contain('queue missing does not exist')
  })

  it('names the dead jobs that a deletion would forget', async () => {
    expect((await weir('queue', 'delete', 'mail')).err)
      .to.contain('2 unfinished records and 3 dead jobs')
      .and.to.contain('up to 5 finished or dead jobs will run again')
  })

  it('redrives only after a confirmation', async () => {
    expect((await weir('queue', 'redrive', 'mail')).code).to.equal(2)
    expect((await weir('queue', 'redrive', 'mail', '-y', '--limit', '0')).code).to.equal(2)
    const { out } = await weir('queue', 'redrive', 'mail', '-y', '--limit', '1')
    expect(out)
      .to.match(/sent back:? +1\n/)
      .and.to.contain('redrive again to continue')
    expect((await weir('queue', 'redrive', 'mail', '-y', '--format', 'json')).json()).to.include({
      redriven: 2,
      remainingOffsets: 0
    })
  })

  it('prints the progress of a redrive that stops early, in one JSON document, and fails', async () => {
    const progress = { redriven: 4, skipped: 0, totalOffsets: 9, remainingOffsets: 5, expiredOffsets: 0 }
    const error = weirError('LEADER_NOT_AVAILABLE', 'no leader')
    const fake = new FakeWeir({
      describeQueue: (group) => fixture.weir.admin.describeQueue(group),
      redriveQueue: () => Promise.resolve({ ...progress, deadLetterTopic: 'dlq.mail', skippedLetters: [], error })
    })
    const { code, json } = await run([addQueue], ['queue', 'redrive', 'mail', '-y', '--format', 'json'], { weir: fake })
    expect(code).not.to.equal(0)
    expect(json()).to.include(progress).and.to.have.property('error')
  })

  it('names the topic of a reset that does not exist', async () => {
    const { err, out } = await weir('queue', 'reset', 'mail', '--topic', 'nope', '--to', 'start')
    expect(out + err).to.contain('topic nope does not exist')
  })

  it('resets only with --execute, and deletes only after a confirmation', async () => {
    const ready = async () => (await fixture.weir.admin.describeQueue('mail')).ready
    const before = await ready()
    expect((await weir('queue', 'reset', 'mail', '--to', 'start')).err)
      .to.contain('dry run')
      .and.to.contain(`up to ${7 - before} finished`)
    expect(await ready()).to.equal(before)
    expect((await weir('queue', 'reset', 'mail', '--to', 'start', '--execute')).code).to.equal(0)
    expect(await ready()).to.equal(7)
    expect((await weir('queue', 'delete', 'mail')).err)
      .to.contain('7 unfinished records')
      .and.to.contain('--yes')
    await fixture.weir.admin.pauseQueue('mail')
    await until(async () => ((await fixture.weir.admin.describeQueue('mail')).paused ? undefined : 'running'), WAIT_MS)
    const { code, err } = await weir('queue', 'delete', 'mail', '-y')
    expect(code).to.equal(0)
    expect(err).to.contain('--unset share.paused')
    expect((await weir('queue', 'list', '--format', 'json')).json()).to.deep.equal({ queues: [] })
  })
})
