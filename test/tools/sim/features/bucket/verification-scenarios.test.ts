// Tests that a cluster notices damage in its bucket, repairs what it can, and expires points by one retention.

import { expect } from 'chai'

import { sequenceOfBackupKey } from '../../../../../src/lib/archive/backup/keys.ts'
import { BUCKET_URL } from './bucket-scenario.ts'
import {
  contents,
  fill,
  localStart,
  restore,
  restoreScenario,
  TIERED,
  type RestoreScenario
} from './restore-scenario.ts'

const RETENTION = 'remote.backup.retention.ms'
const SHORT = { brokers: 1, brokerConfig: { [RETENTION]: '40000' } }

function urls({ store }: RestoreScenario, suffix: string): string[] {
  return store.urls().filter((url) => url.endsWith(suffix))
}

function flip({ store }: RestoreScenario, url: string): void {
  const bytes = store.objects.get(url)!.slice()
  bytes[bytes.length - 1]! ^= 1
  store.objects.set(url, bytes)
}

/** Writes ten records to topic t for each of `count` points. */
async function upload({ backUp, weir }: RestoreScenario, count: number, configs = {}): Promise<void> {
  await weir.admin.createTopic({ name: 't', partitions: 1, configs })
  for (let index = 0; index < count; index++) {
    await fill(weir, 't', 10)
    await backUp()
  }
}

async function offload(scenario: RestoreScenario): Promise<void> {
  await upload(scenario, 2, { ...TIERED, 'local.retention.ms': '500' })
  await scenario.until(() => localStart(scenario, 't') === 20)
  await scenario.backUp()
}

async function expectRestored({ addCluster, destroy }: RestoreScenario, records: number): Promise<void> {
  await destroy()
  const { weir } = await addCluster('n', { brokers: 1 })
  await restore(weir)
  expect(await contents(weir, 't')).to.have.length(records)
}

describe('background verification', () => {
  it('never calls a copy of the bucket current that lacks the last uploads', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { cluster, store, until, weir, world } = scenario
      await offload(scenario)
      const broker = cluster.brokers[0]!
      broker.kill()
      const last = urls(scenario, '.part').at(-1)!
      const copy = (url: string) => store.objects.set(url.replace(BUCKET_URL, 's3://copy/sim'), store.objects.get(url)!)
      for (const url of store.urls()) if (url !== last) copy(url)
      broker.reconfigure({ 'remote.storage.url': 's3://copy/sim' })
      broker.start()
      await until(() => broker.isServing)
      for (let count = 0; count < 50; count++) {
        expect((await weir.admin.describeBackup()).current).to.equal(false)
        await world.sleep(100)
      }
      const { damage, problems } = await weir.admin.describeBackup()
      expect(damage).to.have.length(1)
      expect(damage[0]).to.include({ code: 'missing', topic: 't', partition: 0, toOffset: 20 })
      expect(problems[0]).to.include({ code: 'damaged', topic: 't' })
      expect(JSON.stringify(await weir.admin.describeHealth())).to.include('bucket-failing')
      copy(last)
      await until(async () => (await weir.admin.describeBackup()).current, 5_000)
    }))

  it('uploads again what an outdated copy lacks, before it is current', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { cluster, store, until, weir } = scenario
      await upload(scenario, 2, { ...TIERED, 'local.retention.bytes': '-2' })
      await fill(weir, 't', 2)
      await until(() => urls(scenario, '.part').length >= 4)
      await scenario.backUp()
      cluster.brokers[0]!.kill()
      for (const suffix of ['.part', '.node', '.pack', '.round', '.point']) store.lose(urls(scenario, suffix).at(-1)!)
      cluster.brokers[0]!.start()
      await until(async () => (await weir.admin.describeBackup()).current)
      await expectRestored(scenario, 22)
    }))

  it('keeps reporting a flipped bit in a tier until its records are trimmed', () =>
    restoreScenario(SHORT, async (scenario) => {
      const { until, weir, world } = scenario
      await offload(scenario)
      flip(scenario, urls(scenario, '.part')[0]!)
      await until(async () => !(await weir.admin.describeBackup()).current)
      await world.sleep(12_000)
      const { damage } = await weir.admin.describeBackup()
      expect(damage[0]).to.include({ code: 'corrupt', fromOffset: 0 })
      await weir.admin.trimPartition({ topic: 't', partition: 0 }, damage[0]!.toOffset)
      await until(async () => (await weir.admin.describeBackup()).current, 10_000)
      expect((await weir.admin.describeBackup()).damage, 'the oldest point').to.deep.equal(damage)
      await until(async () => (await weir.admin.describeBackup()).damage.length === 0)
    }))

  it('repairs a flipped bit in the first of ten uploads', () =>
    restoreScenario(SHORT, async (scenario) => {
      await upload(scenario, 10)
      flip(scenario, urls(scenario, '.pack')[0]!)
      await scenario.world.sleep(45_000)
      await expectRestored(scenario, 100)
    }))

  it('reads new objects without waiting for the retention period', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { store, weir, world } = scenario
      await upload(scenario, 2)
      store.onChange.add(function damage({ url }) {
        if (url.endsWith('.round') && store.onChange.delete(damage)) flip(scenario, urls(scenario, '.pack').at(-1)!)
      })
      await fill(weir, 't', 1)
      await world.sleep(6_000)
      await expectRestored(scenario, 21)
    }))

  for (const suffix of ['identity', '.point']) {
    it(`replaces a corrupt object (${suffix})`, () =>
      restoreScenario(SHORT, async (scenario) => {
        await upload(scenario, 1)
        flip(scenario, urls(scenario, suffix).at(-1)!)
        if (suffix === 'identity') await scenario.weir.admin.createTopic({ name: 'other', partitions: 1 })
        await scenario.world.sleep(10_000)
        expect(await scenario.weir.admin.describeBackup()).to.include({ current: true })
        await expectRestored(scenario, 10)
      }))
  }

  it('stays within its request budget', () =>
    restoreScenario(
      { brokers: 1, brokerConfig: { [RETENTION]: '0', 'remote.verify.requests.per.hour': '120' } },
      async (scenario) => {
        await upload(scenario, 1)
        await scenario.world.sleep(15_000)
        const { existenceVerifiedMs } = await scenario.weir.admin.describeBackup()
        expect(existenceVerifiedMs).to.be.a('number')
        await scenario.world.sleep(5_000)
        expect(await scenario.weir.admin.describeBackup()).to.include({ existenceVerifiedMs, current: true })
      }
    ))

  it('does not mistake a missing mount or a denial for damage', () =>
    restoreScenario(SHORT, async (scenario) => {
      const { store, until, weir, world } = scenario
      await offload(scenario)
      const objects = [...store.objects]
      store.objects.clear()
      await world.sleep(12_000)
      expect(store.urls()).to.deep.equal([])
      expect(await weir.admin.describeBackup()).to.deep.include({ current: false, damage: [] })
      const heal = store.inject({ kind: 'denied', affects: ({ url }) => url.includes('/tier/') })
      for (const [url, bytes] of objects) store.objects.set(url, bytes)
      await world.sleep(12_000)
      expect(await weir.admin.describeBackup()).to.deep.include({ current: false, damage: [] })
      heal()
      await until(async () => (await weir.admin.describeBackup()).current, 10_000)
    }))
})

describe('verification on request', () => {
  it('names the damaged offsets and the newest intact point, and starts the repair', () =>
    restoreScenario({ brokers: 2 }, async (scenario) => {
      const { until, weir, world } = scenario
      await upload(scenario, 7)
      await world.sleep(1_000)
      expect(await weir.admin.describeBackup()).to.include.keys('existenceVerifiedMs', 'contentVerifiedMs')
      const pack = urls(scenario, '.pack')[2]!
      flip(scenario, pack)
      expect(await weir.admin.verifyBackup()).to.include({ intact: true })
      const { damage, earlierPoint } = await weir.admin.verifyBackup({ depth: 'content' })
      expect(damage).to.have.length(1)
      expect(damage[0]).to.include({ code: 'corrupt', topic: 't', fromOffset: 20, toOffset: 30 })
      expect(earlierPoint!.sequence).to.equal(sequenceOfBackupKey(damage[0]!.key)! - 1)
      await until(async () => (await weir.admin.verifyBackup({ depth: 'content' })).intact, 10_000)
    }))

  it('downloads intact batches once, however many earlier points it tries', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      await upload(scenario, 7)
      await scenario.destroy()
      const { weir } = await scenario.addCluster('n', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      const packs = urls(scenario, '.pack')
      flip(scenario, packs[2]!)
      let gets = 0
      scenario.store.inject({ kind: 'denied', affects: ({ url }) => url === packs[0] && ++gets < 0 })
      expect(await weir.admin.verifyBackup({ from: BUCKET_URL, depth: 'content' })).to.include.keys('earlierPoint')
      // The forecast of the loss reads a damaged partition again.
      expect(gets).to.equal(2)
    }))

  it('finds each object of another cluster that is deleted, flipped or truncated', () =>
    restoreScenario({ brokers: 1, brokerConfig: { [RETENTION]: '0' } }, async (scenario) => {
      const { addCluster, destroy, store, world } = scenario
      await scenario.weir.admin.createTopic({ name: 'plain', partitions: 1 })
      await offload(scenario)
      await fill(scenario.weir, 'plain', 1)
      await world.sleep(5_000)
      await destroy()
      const { weir } = await addCluster('n', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      const found = async (depth: 'existence' | 'content') =>
        (await weir.admin.verifyBackup({ from: BUCKET_URL, depth })).damage.map(
          ({ code, key }) => `${code} ${BUCKET_URL}/${key}`
        )
      for (const url of urls(scenario, '.copy')) store.objects.delete(url)
      // A restore finds its point by the marker.
      const needed = [...store.objects].filter(([url]) => !/(identity|\.round|\.point)$/.test(url))
      expect(await weir.admin.verifyBackup({ from: BUCKET_URL })).to.include({
        intact: true,
        objects: needed.length + 1
      })
      for (const [url, bytes] of needed) {
        flip(scenario, url)
        expect(await found('content')).to.deep.equal([`corrupt ${url}`])
        store.objects.set(url, bytes.slice(0, -1))
        expect(await found('existence')).to.deep.equal([`corrupt ${url}`])
        store.objects.delete(url)
        expect(await found('existence')).to.deep.equal([`missing ${url}`])
        store.objects.set(url, bytes)
      }
    }))
})

describe('the expiry of restore points', () => {
  it('deletes no pack while an index of the oldest point is lost, and still expires that point', () =>
    restoreScenario({ brokers: 1, brokerConfig: { [RETENTION]: '16000' } }, async (scenario) => {
      const { store, until } = scenario
      await upload(scenario, 3)
      const packs = urls(scenario, '.pack')
      for (const url of urls(scenario, '.index').slice(0, -1)) store.lose(url)
      await until(() => urls(scenario, '.point').length === 1 && urls(scenario, '.round').length === 1)
      expect(urls(scenario, '.pack')).to.deep.equal(packs)
    }))

  it('keeps the longest retention while the broker that has it is down', () =>
    restoreScenario({ brokerConfig: { [RETENTION]: '1000' } }, async (scenario) => {
      const { backUp, cluster, weir, world } = scenario
      await weir.admin.alterConfigs({ scope: 'broker', name: '1' }, { set: { [RETENTION]: '3600000' } })
      await upload(scenario, 3)
      const points = urls(scenario, '.point')
      cluster.brokers[0]!.kill()
      await backUp()
      await world.sleep(5_000)
      expect(urls(scenario, '.point')).to.include.members(points)
    }))
})
