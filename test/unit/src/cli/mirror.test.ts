// Tests `weir mirror` and the SDK methods behind it against a fake Mirrors service.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addMirror } from '../../../../src/cli/commands/mirror.ts'
import { withArgumentChecks } from '../../../../src/client/admin/admin-arguments.ts'
import { mirrorAdmin } from '../../../../src/client/admin/mirror-admin.ts'
import type { ClusterClient } from '../../../../src/client/cluster/cluster-client.ts'
import type { VerifyMirrorRequest } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { FakeWeir, run } from './fake-process.ts'

const MIRROR = {
  name: 'old',
  state: 'active',
  sourceClusterId: 'id',
  source: { addresses: ['a:1'], tls: true },
  settings: { topics: { include: [], exclude: ['tmp-*'] }, groups: { include: [], exclude: [] } }
}
const progress = { copiedOffsets: 30, lagOffsets: 10, lagMs: 1, sizeBytes: 1, bytesPerSecond: 1, etaMs: 5000 }
const TOPIC = { name: 'orders', state: 'copying', code: '', partitionCount: 3, progress, partitions: [] }
const BEHIND = {
  mirror: MIRROR,
  caughtUp: false,
  reason: 'lag',
  progress,
  topics: [TOPIC],
  groups: [],
  problems: [],
  warnings: []
}
const PROBLEM = { code: 'producing', message: 'busy\nforged', topic: '', group: '', needsAction: false }
const BLOCKED = { promoted: false, topics: ['orders'], blockers: [PROBLEM], warnings: [] }

type Service = Partial<Record<keyof typeof methods.mirrors, (request: never) => unknown>>

function fixture(service: Service) {
  const requests: unknown[] = []
  const cluster = {
    nowMs: 0,
    timeoutMs: 30_000,
    ports: { random: { id: () => 'id' } },
    lifetime: { sleep: (ms: number): Promise<number> => Promise.resolve((cluster.nowMs += ms)) },
    callBroker: (method: unknown, request: never) => {
      requests.push(request)
      const [name] = Object.entries(methods.mirrors).find(([, one]) => one === method)!
      return Promise.resolve(service[name as keyof Service]!(request))
    }
  }
  const unchecked = mirrorAdmin(cluster as unknown as ClusterClient) as unknown as Record<
    string,
    (...values: unknown[]) => Promise<unknown>
  >
  const admin = withArgumentChecks((call, values) => unchecked[call]!(...values))
  const client = new FakeWeir(admin)
  const weir = (line: string) => run([addMirror], ['mirror', ...line.split(' ')], { weir: client })
  return { admin, client, cluster, requests, weir }
}

describe('weir mirror', () => {
  it('adds patterns in an update, and leaves the other settings alone', async () => {
    const { requests, weir } = fixture({ listMirrors: () => ({ mirrors: [MIRROR] }), updateMirror: () => ({}) })
    await weir('update old --exclude-topic a,b --rate 1.5KB')
    const unchanged = { source: null, groups: null, copyAcls: undefined }
    const topics = { include: [], exclude: ['tmp-*', 'a', 'b'] }
    expect(requests.at(-2)).to.deep.include({ ...unchanged, topics, bytesPerSecond: 1536 })
    expect(requests.at(-2)).to.deep.include({ addTopics: { include: [], exclude: ['a', 'b'] } })
    await weir('update old --reset-filters --topic a --no-acls')
    expect(requests.at(-2)).to.deep.include({ topics: { include: ['a'], exclude: [] }, copyAcls: false })
  })

  it('takes back an exclusion, and says that a new one does not stop a copy', async () => {
    const mirrors = [{ ...MIRROR, copyingTopics: 1 }]
    const { requests, weir } = fixture({ listMirrors: () => ({ mirrors }), updateMirror: () => ({}) })
    expect((await weir('update old --topic tmp-*')).err).to.equal('')
    expect(requests.at(-2)).to.deep.include({ topics: { include: [], exclude: [] } })
    expect((await weir('update old --exclude-topic orders')).err).to.contain('existing copies continue')
  })

  it('gives the brokers time to observe the source, unless --timeout is set', async () => {
    const { client, weir } = fixture({ promoteMirror: () => BLOCKED })
    await weir('promote old --dry-run')
    expect(client.connectedWith).to.include({ timeoutMs: 30_000 })
    await weir('promote old --dry-run --timeout 20s')
    expect(client.connectedWith).to.include({ timeoutMs: 20_000 })
  })

  it('asks before it deletes a mirror whose source received records after the promotion', async () => {
    const warnings = [{ ...PROBLEM, code: 'unchecked' }]
    let deletions = 0
    const { weir } = fixture({
      listMirrors: () => ({ mirrors: [{ ...MIRROR, promotedTopics: 1 }] }),
      describeMirror: () => ({ ...BEHIND, warnings }),
      deleteMirror: () => deletions++
    })
    expect([(await weir('delete old')).code, deletions]).to.deep.equal([0, 1])
    warnings.push({ ...PROBLEM, code: 'late', message: '2 more offsets' })
    expect((await weir('delete old')).err).to.contain('2 more offsets')
    expect([(await weir('delete old --yes')).code, deletions]).to.deep.equal([0, 2])
  })

  it('rejects invalid usage without changing anything', async () => {
    const { weir } = fixture({ listMirrors: () => ({ mirrors: [MIRROR] }) })
    for (const line of [
      'create old',
      'create old --from ann:hunter2@a:1',
      'create old --from a:1 --topic .*',
      'create old --from a:1 --rate fast',
      'update old',
      'update old --topic one-more',
      'update old --group one-more',
      'update old --from b:1',
      'resume old --accept-gap --yes',
      'resume old --accept-gap --topic a',
      'promote old --topic= --yes',
      'delete old --delete-topics'
    ]) {
      const { code, err } = await weir(line)
      expect(code, line).to.equal(2)
      expect(err).not.to.contain('hunter2')
    }
  })

  it('waits through an outage until the mirror has caught up', async () => {
    const outage = () => Promise.reject(weirError('REQUEST_TIMED_OUT', 'no response'))
    const steps = [() => BEHIND, outage, () => ({ ...BEHIND, caughtUp: true })]
    const { code } = await fixture({ describeMirror: () => steps.shift()!() }).weir('status old --wait')
    expect([code, steps.length]).to.deep.equal([0, 0])
  })

  it('stops waiting at the deadline, or at once if an operator must act', async () => {
    const slow = fixture({ describeMirror: () => BEHIND })
    const { code, out } = await slow.weir('status old --wait 10s')
    expect([code, slow.cluster.nowMs]).to.deep.equal([4, 10_000])
    expect(out).to.match(/not caught up: 75% copied, 10 offsets left, .* ETA 5/)
    const stuck = fixture({ describeMirror: () => ({ ...BEHIND, problems: [{ ...PROBLEM, needsAction: true }] }) })
    expect((await stuck.weir('status old --wait --format json')).json()).to.nested.include({
      caughtUp: false,
      'error.code': 'POLICY_VIOLATION'
    })
    expect((await stuck.weir('status old')).out)
      .to.contain('forged')
      .and.not.to.match(/^forged/m)
    expect(stuck.cluster.nowMs).to.equal(0)
  })

  it('promotes only after a confirmation, and succeeds only once nothing blocks it', async () => {
    const { requests, weir } = fixture({ promoteMirror: () => BLOCKED })
    expect((await weir('promote old --force')).code).to.equal(2)
    expect((await weir('promote old --dry-run')).code).to.equal(4)
    for (const request of requests) expect(request).to.include({ dryRun: true })
    const { code, json } = await weir('promote old --yes --format json')
    expect(code).to.equal(1)
    expect(json()).to.deep.include({ blockers: [PROBLEM] })
    const responses = [BLOCKED, { ...BLOCKED, promoted: true, blockers: [] }]
    expect((await fixture({ promoteMirror: () => responses.shift() }).weir('promote old --yes')).code).to.equal(0)
  })

  it('verifies every page, and fails for a difference, a missing copy or an unknown topic', async () => {
    const { weir } = fixture({
      describeMirror: () => ({ ...BEHIND, topics: [TOPIC, { ...TOPIC, name: 'clash', state: 'blocked' }] }),
      verifyMirror: ({ endOffset, offset, partition }: VerifyMirrorRequest) => ({
        nextOffset: offset + 5,
        // The log grows during the comparison.
        endOffset: endOffset ?? (offset === 0 ? 15 : 50),
        records: 5,
        bytes: 1,
        compacted: 0,
        ...(partition === 1 && { holeOffset: offset }),
        difference: partition === 2 && offset === 5 ? { offset: 9, reason: 'other value' } : null
      })
    })
    const { code, out } = await weir('verify old --topic orders')
    expect(code).to.equal(4)
    expect(out).to.contain('orders:2 differs at offset 9').and.to.contain('not identical: 40 equal records')
    expect(out.match(/skips offset [^;]*/g)).to.deep.equal(['skips offset 0 of orders:1'])
    expect((await weir('verify old --topic clash')).code).to.equal(4)
    expect((await weir('verify old --topic orders,other')).code).to.equal(1)
  })

  it('does not report success for a topic that the mirror lacks', async () => {
    const { weir } = fixture({ describeMirror: () => ({ ...BEHIND, caughtUp: true }) })
    for (const line of ['status old --topic typo', 'status old --topic typo --wait']) {
      expect(await weir(line)).to.include({ code: 2, out: '' })
    }
  })

  it('names the source if a verification times out because of it', async () => {
    const { weir } = fixture({
      describeMirror: () => ({ ...BEHIND, problems: [{ ...PROBLEM, code: 'source', message: 'connection refused' }] }),
      verifyMirror: () => Promise.reject(weirError('REQUEST_TIMED_OUT', 'no response'))
    })
    expect((await weir('verify old')).err).to.contain('connection refused')
  })

  it('rejects SDK arguments that would promote everything, drop TLS or print a password', async () => {
    const { admin, requests } = fixture({})
    const create = (source: object) => admin.createMirror({ name: 'old', source: { bootstrap: ['a:1'], ...source } })
    const results = await Promise.allSettled([
      ...[{ topics: [] }, { topic: 'a' }, { dryRun: true }].map((options: object) =>
        admin.promoteMirror('old', options)
      ),
      create({ ssl: true }),
      create({ tls: { ca: 'ca.pem' } }),
      create({ sasl: { mechanism: 'PLAIN', password: 4711 } })
    ])
    for (const result of results) {
      expect(result).to.nested.include({ 'reason.name': 'INVALID_REQUEST' })
      expect(result).to.have.nested.property('reason.message').that.does.not.contain('4711')
    }
    expect(requests).to.deep.equal([])
  })
})
