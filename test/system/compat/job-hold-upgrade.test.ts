// Tests that retention spares the jobs of an earlier release's idle queue, in a mirror, an upgrade and a restore.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { until } from '../../support/ledger.ts'
import { untilBackedUp } from '../../support/restore-point.ts'
import { skip } from '../interop/external-program.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'
import { rollNodes } from './earlier-release/roll.ts'

const WAIT_MS = 60_000
const QUEUE = { group: 'mail', topics: ['jobs'] }

// A follower of 0.4 adopts its leader's log start offset. One of 0.3 applies retention by itself.
for (const [name, upgradedBrokers] of [
  ['0.3', 2],
  ['0.4', 1]
] as const) {
  describe(`expired jobs of release ${name} @slow`, () => {
    let cluster: LocalCluster
    let weir: Weir

    before(async function () {
      const built = await buildEarlierRelease(EARLIER_RELEASES.find((release) => release.name === name)!)
      if ('missing' in built) return skip(this, built.missing)
      cluster = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free', release: built.directory })
      weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
      await leaveIdleQueue(weir)
    })
    after(async () => {
      await weir?.close()
      await cluster?.close()
    })

    it('stay in a promoted mirror until they have run', async () => {
      const standby = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free' })
      try {
        await using target = await connect({ bootstrap: standby.bootstrap, timeoutMs: WAIT_MS })
        const { admin } = target
        await admin.createMirror({ name: 'm', source: { bootstrap: cluster.kafkaBootstrap } })
        await admin.waitForMirror('m', { timeoutMs: WAIT_MS })
        await admin.promoteMirror('m')
        await admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'log.retention.check.interval.ms': '100' } })
        await admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set: { 'retention.ms': '1' } })
        await expectKept(target)
        await expectRun(target)
      } finally {
        await standby.close()
      }
    })

    it('stay on every replica during the upgrade, and are deleted once they have run', async () => {
      const { admin } = weir
      const { leader } = (await admin.describeTopic('jobs')).partitions[0]!
      const brokers = cluster.brokers.toSorted((a, b) => Number(b.id === leader) - Number(a.id === leader))
      await rollNodes(weir, brokers.slice(0, upgradedBrokers))
      await until(async () => {
        await admin.electLeaders([{ topic: 'jobs', partition: 0 }])
        return (await admin.describeTopic('jobs')).partitions[0]!.leader === leader ? undefined : 'another leader'
      }, WAIT_MS)
      await admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set: { 'retention.ms': '1' } })
      await expectKept(weir)

      await rollNodes(weir, [...cluster.controllers, ...brokers.slice(upgradedBrokers)])
      await admin.finalizeUpgrade()
      await expectKept(weir)
      const settings = await admin.describeConfigs({ scope: 'group', name: QUEUE.group })
      expect(settings.find(({ key }) => key === 'share.hold.enable')?.value).to.equal('true')
      await expectRun(weir)
    })
  })
}

describe('expired jobs in a bucket of release 0.4 @slow', () => {
  it('stay in the restored cluster until they have run', async function () {
    const built = await buildEarlierRelease(EARLIER_RELEASES.find(({ name }) => name === '0.4')!)
    if ('missing' in built) return skip(this, built.missing)
    const directory = mkdtempSync(join(tmpdir(), 'weir-bucket-'))
    const url = pathToFileURL(directory).href
    const use = async (options: { readonly release?: string }, act: (weir: Weir) => Promise<void>) => {
      const cluster = await LocalCluster.start({
        controllers: 1,
        brokers: 2,
        port: 'free',
        bucket: { url },
        brokerConfig: { 'remote.upload.interval.ms': '1000' },
        ...options
      })
      try {
        await using weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
        await act(weir)
      } finally {
        await cluster.close()
      }
    }
    try {
      await use({ release: built.directory }, async (weir) => {
        await leaveIdleQueue(weir)
        await untilBackedUp(weir.admin)
      })
      await use({}, async (weir) => {
        const { admin } = weir
        await admin.restoreCluster({ from: url })
        await admin.waitForRestore({ timeoutMs: WAIT_MS })
        await admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set: { 'retention.ms': '1' } })
        await admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
        await expectKept(weir)
        await expectRun(weir)
      })
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  })
})

async function expectRun(weir: Weir): Promise<void> {
  const jobs: string[] = []
  const worker = weir.worker(QUEUE, (job) => jobs.push(job.text()))
  await untilStart(weir, 'jobs', 2)
  await worker.close()
  expect(jobs).to.deep.equal(['ready'])
}

async function leaveIdleQueue(weir: Weir): Promise<void> {
  const { admin } = weir
  await admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'log.retention.check.interval.ms': '100' } })
  await admin.createTopic({ name: 'jobs', partitions: 1, replicationFactor: 2 })
  await admin.createTopic({ name: 'plain', partitions: 1, replicationFactor: 2, configs: { 'retention.ms': '1' } })
  await using producer = weir.producer()
  await producer.send({ topic: 'jobs', value: 'finished' })
  const worker = weir.worker(QUEUE, (): void => void worker.close())
  await worker.closed
  await producer.send({ topic: 'jobs', value: 'ready' })
}

/** Two deletions from the plain topic show that a whole retention check has run on both brokers. */
async function expectKept(weir: Weir): Promise<void> {
  await using producer = weir.producer()
  for (const value of ['first', 'second']) {
    const { offset } = await producer.send({ topic: 'plain', value })
    await untilStart(weir, 'plain', offset + 1)
  }
  expect(await startsOf(weir, 'jobs')).to.deep.equal([0, 0])
}

function untilStart(weir: Weir, topic: string, offset: number): Promise<void> {
  return until(async () => {
    const starts = await startsOf(weir, topic)
    return starts.every((start) => start === offset) ? undefined : `${topic} starts at ${starts.join(' and ')}`
  }, WAIT_MS)
}

async function startsOf({ admin }: Weir, topic: string): Promise<readonly number[]> {
  const [partition] = await admin.describeReplicas(topic)
  return partition!.replicas.map(({ logStartOffset }) => logStartOffset)
}
