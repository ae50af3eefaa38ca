// Tests `weir queue jobs`.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addQueue } from '../../../../src/cli/commands/queue.ts'
import type { Admin, QueueJob } from '../../../../src/client/types.ts'
import { FakeWeir, run } from './fake-process.ts'

const ODD = '\u001b[2J\u009b\u202e\nforged'
const AT = { topic: 'emails', partition: 1, offset: 7 }
const JOB: QueueJob = {
  ...AT,
  state: 'dead',
  attempts: 5,
  memberId: ODD,
  worker: ODD,
  lastError: ODD,
  dueAt: undefined,
  since: 1,
  canceled: false,
  contentError: undefined,
  content: {
    timestamp: 0,
    key: Uint8Array.of(255),
    keyBytes: 1,
    value: Buffer.from(ODD),
    valueBytes: 5000,
    headers: [{ key: ODD, value: Buffer.from(ODD) }],
    headersTruncated: false
  }
}
const EMPTY = { jobs: [], next: undefined, unavailable: [] }

describe('weir queue jobs', () => {
  const jobs = (admin: Partial<Admin>, ...args: string[]) =>
    run([addQueue], ['queue', 'jobs', 'mail', ...args], { weir: new FakeWeir(admin) })
  const oneJob: Partial<Admin> = {
    listJobs: (_group, { state }) => Promise.resolve(state === 'dead' ? { ...EMPTY, jobs: [JOB] } : EMPTY),
    describeJob: () => Promise.resolve(JOB)
  }

  it("prints no control character of a user's text, and keeps it whole in JSON", async () => {
    for (const args of [[], ['--show', 'emails:1:7']]) {
      const { out } = await jobs(oneJob, ...args)
      expect(out).to.contain('emails:1:7').and.to.contain('forged')
      expect(out).not.to.match(/[^\P{C}\n]|^forged/mu)
    }
    expect((await jobs(oneJob, '--format', 'json')).json()).to.nested.include({
      'jobs[0].id': 'emails:1:7',
      'jobs[0].lastError': ODD,
      'jobs[0].content.value': ODD,
      'jobs[0].content.key.base64': '/w=='
    })
  })

  it('follows short pages up to the limit, and says how to continue', async () => {
    const listJobs: Admin['listJobs'] = (_group, { from = AT }) =>
      Promise.resolve({ ...EMPTY, jobs: [{ ...JOB, ...from }], next: { ...from, offset: from.offset + 1 } })
    const { err, out } = await jobs({ listJobs }, '--state', 'dead', '--limit', '2', '--from', 'emails:1:3')
    expect(out.match(/^emails\S+/gm)).to.deep.equal(['emails:1:3', 'emails:1:4'])
    expect(err).to.contain('--state dead --from emails:1:5')
  })

  it('prints an incomplete list as one JSON document, and fails', async () => {
    const unavailable = [{ topic: 'emails', partition: 0, error: weirError('LEADER_NOT_AVAILABLE', 'no leader') }]
    const listJobs = () => Promise.resolve({ ...EMPTY, jobs: [JOB], unavailable })
    const { code, json } = await jobs({ listJobs }, '--state', 'dead', '--format', 'json')
    expect(code).not.to.equal(0)
    expect(json()).to.nested.include({ 'jobs[0].offset': 7, 'unavailable[0].partition': 0 })
  })

  it('changes exactly one job, and cancels only after a confirmation', async () => {
    const calls: unknown[] = []
    const record = (name: string) => (_group: string, job: unknown) => {
      calls.push([name, job])
      return Promise.resolve({ previousState: 'dead' } as const)
    }
    const admin = { retryJob: record('retry'), cancelJob: record('cancel') }
    for (const line of ['--cancel a:0:1', '--retry a:1', '--retry a:0:1 --retry a:0:2', '--retry a:0:1 --state dead'])
      expect((await jobs(admin, ...line.split(' '))).code, line).to.equal(2)
    expect((await jobs(admin, '--retry', 'emails:1:7')).out).to.equal('retried job emails:1:7, which was dead\n')
    await jobs(admin, '--cancel', 'emails:1:7', '-y')
    expect(calls).to.deep.equal([
      ['retry', AT],
      ['cancel', AT]
    ])
  })
})
