// Tests that the backup keeps the segments of topics that are not tiered, without making them depend on the bucket.

import { expect } from 'chai'

import { batchBytesOf } from '../../../../../src/lib/archive/backup/extent.ts'
import { parseMarkerKey } from '../../../../../src/lib/archive/backup/keys.ts'
import { partitionKey } from '../../../../../src/lib/archive/backup/partition-index.ts'
import { readPoint } from '../../../../../src/lib/archive/backup/point.ts'
import { currentArchive, tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import { BUCKET_URL, type BucketCluster } from './bucket-scenario.ts'
import { contents, fill, localStart, restore, restoreScenario, type RestoreScenario } from './restore-scenario.ts'
import { numbered, produce } from '../../scenario-records.ts'
import { BucketContents } from '../../swarm/bucket/bucket-contents.ts'
import { decodeBackup } from '../../../../../controller/quorum/quorum-restore.ts'
import { replaceQuorum } from '../../swarm/restore.ts'

const MIB = 1024 * 1024
const RETENTION_MS = 8_000
const SHORT_RETENTION = { 'remote.upload.interval.ms': '500', 'remote.backup.retention.ms': String(RETENTION_MS) }
const SMALL_SEGMENTS = { 'segment.bytes': '1024' }
const TOPIC = { scope: 'topic', name: 't' } as const
const CLUSTER = { scope: 'broker', name: '' } as const

function headOf({ cluster: { image } }: BucketCluster) {
  return tierHeadOf(image!, image!.topicIdByName.get('t')!, 0)
}

/** Creates the topic `t` with 30 records, and waits until a restore point has most of them in segments. */
async function withSegments(
  scenario: RestoreScenario,
  configs = {},
  replicationFactor = scenario.cluster.brokers.length
): Promise<void> {
  const { backUp, until, weir } = scenario
  await weir.admin.createTopic({
    name: 't',
    partitions: 1,
    replicationFactor,
    configs: { ...SMALL_SEGMENTS, ...configs }
  })
  await fill(weir, 't', 30)
  await until(() => headOf(scenario).endOffset > 20)
  await backUp()
}

function replicasOf({ cluster }: BucketCluster) {
  const leader = cluster.leaderOf('t')
  const { replicas } = cluster.image!.topics.get(cluster.image!.topicIdByName.get('t')!)!.partitions[0]!
  return { leader, follower: cluster.brokers.find((one) => one !== leader && replicas.includes(one.id))! }
}

async function newestEntry({ cluster, store }: RestoreScenario) {
  const markers = store.urls().flatMap((url) => parseMarkerKey(url.slice(BUCKET_URL.length + 1))?.key ?? [])
  const { partitions } = await readPoint(new BucketContents(store), markers.at(-1)!)
  const topicId = cluster.image!.topicIdByName.get('t')!
  return partitions.get(partitionKey({ topicId, partition: 0 }))!
}

async function packedBytes(scenario: RestoreScenario): Promise<number> {
  return batchBytesOf((await newestEntry(scenario)).extents)
}

async function sendMebibytes({ weir }: BucketCluster, count: number): Promise<void> {
  const producer = weir.producer({ compression: 'none' })
  for (const key of numbered('k', 2 * count)) await producer.send({ topic: 't', value: key.padEnd(MIB / 2) })
  await producer.close()
}

async function expectRestorable(scenario: RestoreScenario): Promise<BucketCluster> {
  const expected = await contents(scenario.weir, 't')
  await scenario.destroy()
  const next = await scenario.addCluster('r', { brokers: 1 })
  await restore(next.weir)
  expect(await contents(next.weir, 't')).to.deep.equal(expected)
  return next
}

function parts({ store }: RestoreScenario): string[] {
  return store.urls().filter((url) => url.endsWith('.part'))
}

describe('the segments of a topic that is not tiered', function () {
  this.timeout(120_000)

  it('leave only the tail in packs', () =>
    restoreScenario({}, async (scenario) => {
      await withSegments(scenario)
      expect(await packedBytes(scenario)).to.be.below(7_000)
      await fill(scenario.weir, 't', 200)
      await scenario.until(() => headOf(scenario).endOffset > 220)
      await scenario.backUp()
      expect(await packedBytes(scenario)).to.be.below(50_000)
      expect(headOf(scenario).isBackupOnly).to.equal(true)
      expect(await scenario.weir.admin.describeTier('t')).to.deep.equal([])
      await expectRestorable(scenario)
    }))

  it('include the active segment once it fills a part', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      await scenario.weir.admin.createTopic({ name: 't', partitions: 1 })
      await sendMebibytes(scenario, 7)
      await scenario.world.sleep(5_000)
      expect(parts(scenario)).to.deep.equal([])
      await sendMebibytes(scenario, 2)
      await scenario.until(() => headOf(scenario).endOffset >= 16)
      await scenario.backUp()
      expect(await packedBytes(scenario)).to.be.below(1.1 * MIB)
    }))

  it('include a shorter tail after one retention period, unless it is tiny or expires sooner', () =>
    restoreScenario({ brokers: 1, brokerConfig: SHORT_RETENTION }, async (scenario) => {
      const { cluster, weir, world } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      const configs = { ...SMALL_SEGMENTS, 'retention.ms': String(RETENTION_MS - 1) }
      await weir.admin.createTopic({ name: 'brief', partitions: 1, configs })
      await sendMebibytes(scenario, 1)
      await weir.admin.createTopic({ name: 'tiny', partitions: 1 })
      await produce(weir, 'tiny', ['a'])
      await fill(weir, 'brief', 30)
      await world.sleep(RETENTION_MS / 2)
      expect(await packedBytes(scenario)).to.be.above(0)
      await world.sleep(RETENTION_MS)
      expect(await packedBytes(scenario)).to.equal(0)
      expect([...cluster.image!.remote.heads.keys()]).to.deep.equal([cluster.image!.topicIdByName.get('t')])
      await expectRestorable(scenario)
    }))

  it('do not make retention, elections or a metadata restore depend on the bucket', () =>
    restoreScenario({ hasChangingQuorum: true }, async (scenario) => {
      const { cluster, store, until, weir } = scenario
      await withSegments(scenario)
      const backup = decodeBackup((await weir.admin.backupQuorum()).data, 'the backup')
      const heal = store.inject({ kind: 'unavailable' })
      await weir.admin.alterConfigs(TOPIC, { set: { 'retention.bytes': '3000' } })
      await until(() => localStart(scenario, 't') > 5)
      await replaceQuorum(cluster, backup)
      await produce(weir, 't', ['after'])
      heal()
      await fill(weir, 't', 10)
      const archiveId = () => currentArchive(cluster.image!)?.id
      await until(() => headOf(scenario).endOffset > 31 && headOf(scenario).root!.key.startsWith(archiveId()!))
      expect(archiveId()).to.not.equal(currentArchive(backup.image)!.id)
      const replicas = cluster.brokers.flatMap(({ broker }) => broker!.replicas.partitions())
      expect(replicas.filter(({ log }) => log.tier.head !== undefined)).to.deep.equal([])
    }))

  it('follow the new branch after an unclean election', () =>
    restoreScenario({}, async (scenario) => {
      const { backUp, until, weir } = scenario
      await withSegments(scenario, { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' }, 2)
      const { follower, leader } = replicasOf(scenario)
      follower.kill()
      for (const value of numbered('dead', 12)) await produce(weir, 't', [value.padEnd(200)])
      await until(() => headOf(scenario).endOffset > 35)
      await backUp()
      leader.kill()
      follower.start()
      await fill(weir, 't', 30)
      await until(() => headOf(scenario).endOffset > 50)
      expect((await contents(weir, 't')).join()).to.not.include('dead')
      await expectRestorable(scenario)
    }))

  for (const use of ['a tiered restore', 'tiering'] as const) {
    it(`do not show ${use} a transaction as committed whose marker an unclean election has lost`, () =>
      restoreScenario({}, async (scenario) => {
        const { until, weir, world } = scenario
        const configs = { ...SMALL_SEGMENTS, 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' }
        await weir.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 2, configs })
        const { follower, leader } = replicasOf(scenario)
        const producer = weir.producer({ transactionalId: 'x', compression: 'none' })
        await producer.transaction(async (one) => {
          for (const value of numbered('open', 10)) await one.send({ topic: 't', value: value.padEnd(200) })
          follower.kill()
          await world.sleep(8_000)
        })
        await until(() => headOf(scenario).endOffset >= 6)
        leader.kill()
        follower.start()
        await produce(weir, 't', ['after'])
        leader.start()
        const aborted = producer.transaction(async (one) => {
          await one.send({ topic: 't', value: 'aborted' })
          throw new Error('abort')
        })
        await aborted.catch(String)
        await world.sleep(20_000)
        let reader = weir
        if (use === 'tiering') {
          await weir.admin.alterConfigs(TOPIC, {
            set: { 'remote.storage.enable': 'true', 'local.retention.bytes': '1' }
          })
          await until(() => localStart(scenario, 't') > 0)
        } else {
          await scenario.destroy()
          reader = (await scenario.addCluster('r', { brokers: 1 })).weir
          await restore(reader, { tiered: true })
        }
        expect(await contents(reader, 't')).to.deep.equal(['t-0@10=after'])
      }))
  }

  for (const isTiered of [false, true]) {
    it(`end before the open transactions of a slow cut${isTiered ? ', as do those of a tier' : ''}`, () =>
      restoreScenario({}, async (scenario) => {
        const { backUp, cluster, weir, world } = scenario
        const configs = { ...SMALL_SEGMENTS, 'remote.storage.enable': String(isTiered) }
        await weir.admin.createTopic({ name: 't', partitions: 1, configs })
        await weir.admin.createTopic({ name: 'spread', partitions: 6 })
        await backUp()
        const slow = cluster.brokers.slice(1).find((one) => one !== cluster.leaderOf('t'))!
        cluster.network.links.slow(slow.name, 'b1', 700)
        const producer = weir.producer({ transactionalId: 'x', compression: 'none' })
        for (let count = 0; count < 30; count++) {
          // Each transaction takes four offsets.
          await producer.transaction(async (one) => {
            for (const value of numbered('v', 3)) await one.send({ topic: 't', value: value.padEnd(600) })
            await world.sleep(1_500)
          })
          const { baseOffset, endOffset, isStale } = await newestEntry(scenario)
          expect(baseOffset).to.be.at.most(endOffset - (endOffset % 4))
          if (!isTiered) expect(isStale).to.not.equal(true)
        }
        expect((await newestEntry(scenario)).baseOffset).to.be.above(0)
      }))
  }

  it('cost a check of existence two requests for each partition', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { addCluster, destroy, store, until, weir } = scenario
      await withSegments(scenario, {}, 1)
      await fill(weir, 't', 200)
      await until(() => headOf(scenario).endOffset > 220)
      await destroy()
      const { admin } = (await addCluster('r', { brokers: 1 })).weir
      const requested: string[] = []
      store.pageSize = 1_000
      store.inject({ kind: 'denied', affects: ({ url }) => url.includes('/tier/') && requested.push(url) < 0 })
      expect((await admin.verifyBackup({ from: BUCKET_URL })).intact).to.equal(true)
      expect(requested.filter((url) => !url.endsWith('.copy'))).to.have.length(2)
    }))

  it('become its tier without another upload', () =>
    restoreScenario({}, async (scenario) => {
      await withSegments(scenario)
      const expected = await contents(scenario.weir, 't')
      const uploaded = parts(scenario)
      const set = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1500' }
      await scenario.weir.admin.alterConfigs(TOPIC, { set })
      await scenario.until(() => localStart(scenario, 't') >= 15)
      expect(parts(scenario)).to.deep.equal(uploaded)
      expect(await contents(scenario.weir, 't')).to.deep.equal(expected)
    }))

  it('are uploaded again after its tier was discarded', () =>
    restoreScenario({}, async (scenario) => {
      const { until, weir } = scenario
      await withSegments(scenario, { 'remote.storage.enable': 'true', 'local.retention.bytes': '3000' })
      await until(() => localStart(scenario, 't') > 5)
      const set = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
      await weir.admin.alterConfigs(TOPIC, { set })
      await until(() => headOf(scenario).isBackupOnly === true && headOf(scenario).endOffset > 20)
      await expectRestorable(scenario)
    }))

  for (const set of [{ 'cleanup.policy': 'compact' }, { 'remote.backup.enable': 'false' }] as Record<
    string,
    string
  >[]) {
    it(`leave the bucket after ${Object.entries(set)[0]!.join('=')}`, () =>
      restoreScenario({ brokerConfig: SHORT_RETENTION }, async (scenario) => {
        await withSegments(scenario)
        await scenario.weir.admin.alterConfigs(TOPIC, { set })
        await scenario.until(() => parts(scenario).length === 0, 2 * RETENTION_MS)
        expect((await scenario.weir.admin.describeBackup()).problems).to.deep.equal([])
        if ('cleanup.policy' in set) await expectRestorable(scenario)
      }))
  }

  it('lose trimmed records within two retention periods', () =>
    restoreScenario({ brokers: 1, brokerConfig: SHORT_RETENTION }, async (scenario) => {
      const { store, until, weir, world } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      const producer = weir.producer({ compression: 'none' })
      for (const value of ['secret', 'kept']) await producer.send({ topic: 't', value: value.padEnd(MIB / 2) })
      await until(() => headOf(scenario).endOffset === 2)
      await weir.admin.trimPartition({ topic: 't', partition: 0 }, 1)
      await world.sleep(2 * RETENTION_MS)
      const leaks = [...store.objects].filter(([, bytes]) => Buffer.from(bytes).includes('secret'))
      expect(leaks.map(([url]) => url)).to.deep.equal([])
      await expectRestorable(scenario)
    }))

  for (const suffix of ['.part', '.index', '.node']) {
    it(`are repaired after the loss of a ${suffix} object`, () =>
      restoreScenario({}, async (scenario) => {
        const { store, until, weir } = scenario
        await withSegments(scenario)
        store.lose(store.urls().findLast((url) => url.includes('/tier/') && url.endsWith(suffix))!)
        expect((await weir.admin.verifyBackup()).intact).to.equal(false)
        await until(async () => (await weir.admin.verifyBackup({ depth: 'content' })).intact)
        await expectRestorable(scenario)
      }))
  }
})

describe('a restore of segments', function () {
  this.timeout(120_000)

  it('downloads them by default, so the topic needs no bucket and can be compacted', () =>
    restoreScenario({}, async (scenario) => {
      await withSegments(scenario)
      const next = await expectRestorable(scenario)
      scenario.store.objects.clear()
      expect(await contents(next.weir, 't')).to.have.length(30)
      await next.weir.admin.alterConfigs(TOPIC, { set: { 'cleanup.policy': 'compact' } })
    }))

  it('checks their content beforehand, and waits for a missing one unless `acceptLoss` is false', () =>
    restoreScenario({}, async (scenario) => {
      const { addCluster, destroy, store } = scenario
      await withSegments(scenario)
      await destroy()
      const { weir } = await addCluster('r', { brokers: 1 })
      const [url] = parts(scenario) as [string]
      const undoFlip = store.damage(url, store.objects.get(url)!.toReversed())
      const isIntact = async (depth: 'downloads' | 'packs') =>
        (await weir.admin.verifyBackup({ from: BUCKET_URL, depth })).intact
      expect([await isIntact('downloads'), await isIntact('packs')]).to.deep.equal([false, true])
      undoFlip()
      const undoLoss = store.damage(url)
      expect(await restore(weir, { acceptLoss: false }).catch(String)).to.include('is missing')
      await weir.admin.restoreCluster({ from: BUCKET_URL })
      undoLoss()
      await weir.admin.waitForRestore({ timeoutMs: 60_000 })
      expect(await contents(weir, 't')).to.have.length(30)
    }))

  it('serves at once with `tiered`, and later needs no earlier archive', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { addCluster, cluster, destroy, store, until, weir, world } = scenario
      const dormant = { 'local.retention.bytes': '1', 'remote.log.delete.on.disable': 'true' }
      await weir.admin.createTopic({ name: 't', partitions: 1, configs: dormant })
      await sendMebibytes(scenario, 30)
      await until(() => headOf(scenario).bytes > 22 * MIB)
      await produce(weir, 't', ['tail'])
      const expected = await contents(weir, 't')
      await destroy()
      const old = `${BUCKET_URL}/${currentArchive(cluster.image!)!.id}/`
      const next = await addCluster('r', { brokers: 1, brokerConfig: SHORT_RETENTION })
      const heal = store.inject({ kind: 'denied', affects: ({ url }) => url.endsWith('.part') })
      expect(await restore(next.weir, { tiered: true })).to.include('shared-objects')
      await produce(next.weir, 't', ['new'])
      heal()
      await next.weir.admin.alterConfigs(CLUSTER, { unset: ['log.cleanup.paused'] })
      const borrowedEnd = localStart(next, 't')
      await until(async () => (await next.weir.admin.describeBackup()).earlierArchives[0]?.needed === false, 120_000)
      for (const url of store.urls(old)) store.objects.delete(url)
      await world.sleep(2_000)
      expect(await contents(next.weir, 't')).to.deep.equal([...expected, 't-0@61=new'].sort())
      expect(localStart(next, 't')).to.equal(borrowedEnd).and.be.above(40)
    }))

  it('needs no earlier archive after a download, and rejects a later change to `tiered`', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { addCluster, backUp, destroy, until } = scenario
      await withSegments(scenario)
      await destroy()
      const next = await addCluster('r', { brokers: 1, brokerConfig: { 'remote.verify.requests.per.hour': '1000000' } })
      await backUp(next)
      await restore(next.weir)
      expect(await restore(next.weir, { tiered: true }).catch(String)).to.include('without --tiered')
      await until(() => headOf(next).root !== undefined)
      await scenario.world.sleep(120_000)
      expect((await next.weir.admin.describeBackup()).earlierArchives.map(({ needed }) => needed)).to.deep.equal([
        false
      ])
    }))

  it('counts the history that turning tiering off deletes, also once cleanup resumes', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      await withSegments(scenario, { 'retention.ms': '-1' })
      await scenario.destroy()
      const next = await scenario.addCluster('r', { brokers: 1 })
      const { admin } = next.weir
      await restore(next.weir, { tiered: true })
      const records = localStart(next, 't')
      const set = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
      const deleted = async (...change: Parameters<typeof admin.previewRetention>) =>
        (await admin.previewRetention(...change)).topics.reduce((sum, one) => sum + one.records, 0)
      await admin.alterConfigs(TOPIC, { set })
      expect(await deleted(CLUSTER, { unset: ['log.cleanup.paused'] }))
        .to.equal(records)
        .and.be.above(20)
      await admin.alterConfigs(TOPIC, { set: { 'remote.storage.enable': 'true' } })
      await admin.alterConfigs(CLUSTER, { unset: ['log.cleanup.paused'] })
      expect(await deleted(TOPIC, { set })).to.equal(records)
    }))

  it('rejects `tiered` in a cluster without a bucket', () =>
    restoreScenario({}, async (scenario) => {
      await withSegments(scenario)
      const { weir } = await scenario.addCluster('r', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      expect(await restore(weir, { tiered: true }).catch(String)).to.include('needs a bucket')
    }))
})
