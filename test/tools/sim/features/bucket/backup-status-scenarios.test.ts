// Tests that the status of the backup has what any broker has found, promptly, and for as long as it is true.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { backupText } from '../../../../../src/cli/output/bucket-text.ts'
import { DAMAGED_KEYS_MAX, upkeepOf } from '../../../../../src/lib/metadata/backup.ts'
import { contents, fill, localStart, restoreScenario, TIERED, type RestoreScenario } from './restore-scenario.ts'

const CLUSTER = { scope: 'broker', name: '' } as const

function urls({ store }: RestoreScenario, suffix: string): string[] {
  return store.urls().filter((url) => url.endsWith(suffix))
}

/** Also deletes any copy. Returns a function that puts the object back. */
function flip({ store }: RestoreScenario, url: string): () => void {
  const intact = store.objects.get(url)!
  store.objects.delete(`${url}.copy`)
  return store.damage(url, intact.with(intact.length - 1, intact.at(-1)! ^ 1))
}

function untilStatus({ until, weir }: RestoreScenario, isCurrent: boolean, hasDamage: boolean): Promise<void> {
  return until(async () => {
    const { current, damage } = await weir.admin.describeBackup()
    return current === isCurrent && damage.length > 0 === hasDamage
  }, 10_000)
}

/** Creates topic t on the last broker. The oldest point lacks it, and the content scan has read it. */
async function upload(scenario: RestoreScenario, records: number, configs = {}): Promise<void> {
  const { backUp, cluster, weir, world } = scenario
  await backUp()
  await weir.admin.createTopic({ name: 't', assignment: [[cluster.brokers.at(-1)!.id]], configs })
  await fill(weir, 't', records)
  await world.sleep(4_000)
}

async function offload(scenario: RestoreScenario, records: number): Promise<void> {
  await upload(scenario, records, { ...TIERED, 'local.retention.ms': '500' })
  await scenario.until(() => localStart(scenario, 't') === records)
  await scenario.backUp()
}

async function restart({ cluster, until }: RestoreScenario): Promise<void> {
  const broker = cluster.brokers[0]!
  broker.kill()
  broker.start()
  await until(() => broker.isServing)
}

async function slowDownRounds({ weir, world }: RestoreScenario): Promise<void> {
  await weir.admin.alterConfigs(CLUSTER, { set: { 'remote.upload.interval.ms': '60000' } })
  await world.sleep(1_000)
}

describe('the status of the backup', function () {
  this.timeout(120_000)

  it('has the damage that a consumer meets on another broker, until a verification passes', () =>
    restoreScenario({ brokers: 2 }, async (scenario) => {
      await offload(scenario, 10)
      await slowDownRounds(scenario)
      const undo = flip(scenario, urls(scenario, '.part')[0]!)
      const reading = contents(scenario.weir, 't').catch(noop)
      await untilStatus(scenario, false, true)
      await scenario.world.sleep(18_000)
      undo()
      await scenario.weir.admin.verifyBackup()
      await untilStatus(scenario, true, false)
      await reading
    }))

  it('follows within seconds the repair of what a topic restore finds', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { weir } = scenario
      await upload(scenario, 1)
      await slowDownRounds(scenario)
      flip(scenario, urls(scenario, '.pack')[0]!)
      await weir.admin.restoreTopic('t', { newName: 'copy' })
      await untilStatus(scenario, false, true)
      await untilStatus(scenario, true, false)
      await weir.admin.waitForRestore({ topic: 'copy', timeoutMs: 60_000 })
    }))

  for (const suffix of ['.metadata', '.part']) {
    for (const isFoundLate of [false, true]) {
      it(`keeps the damage of a point in the middle (${suffix}, found ${isFoundLate ? 'late' : 'early'})`, () =>
        restoreScenario({ brokers: 1 }, async (scenario) => {
          const { admin } = scenario.weir
          await offload(scenario, 5)
          const atMs = (await admin.describeBackup()).newest!.timeMs
          const undo = flip(scenario, urls(scenario, suffix).at(-1)!)
          if (!isFoundLate) await admin.verifyBackup({ depth: 'content' })
          await scenario.world.sleep(3_000)
          await admin.trimPartition({ topic: 't', partition: 0 }, 5)
          await scenario.world.sleep(4_000)
          if (isFoundLate) await admin.verifyBackup({ atMs, depth: 'content' })
          await untilStatus(scenario, true, true)
          await scenario.backUp()
          await restart(scenario)
          await untilStatus(scenario, true, true)
          expect(backupText(await admin.describeBackup())).to.include('some points are damaged')
          undo()
          await admin.verifyBackup({ atMs })
          await untilStatus(scenario, true, false)
        }))
    }
  }

  it('is not current after a failover while the metadata omits corrupt objects', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { cluster, store, until, weir, world } = scenario
      const stored = () => upkeepOf(cluster.image!.backup).damagedKeys
      await offload(scenario, 5 * (DAMAGED_KEYS_MAX + 2))
      const undos = new Map(urls(scenario, '.part').map((url) => [url, flip(scenario, url)]))
      await weir.admin.verifyBackup({ depth: 'content', timeoutMs: 120_000 })
      await until(async () => (await weir.admin.describeBackup()).damage.length === undos.size)
      await world.sleep(2_000)
      const omitted = [...undos.keys()].filter((url) => !stored().some((key) => url.endsWith(key)))
      expect(omitted).to.not.have.length(0)
      for (const [url, undo] of undos) if (!omitted.includes(url)) undo()
      const heal = store.inject({ kind: 'slow', delayMs: 20_000, affects: ({ url }) => omitted.includes(url) })
      await restart(scenario)
      await until(() => stored().length === 0)
      await world.sleep(3_000)
      expect(await weir.admin.describeBackup()).to.include({ current: false, damageIncomplete: true })
      for (const url of omitted) undos.get(url)!()
      heal()
      await until(async () => (await weir.admin.describeBackup()).current, 120_000)
    }))

  it('says that more points may be damaged than a pass walks', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { admin } = scenario.weir
      const points = new Map<number, string>()
      for (let count = 0; count < 12; count++) {
        await admin.createTopic({ name: `t${count}`, partitions: 1 })
        await scenario.backUp()
        points.set((await admin.describeBackup()).newest!.timeMs, urls(scenario, '.metadata').at(-1)!)
      }
      for (const [atMs, url] of [...points].slice(1, -1)) {
        flip(scenario, url)
        await admin.verifyBackup({ atMs })
      }
      await scenario.until(async () => backupText(await admin.describeBackup()).includes('than are listed'), 10_000)
    }))

  it('is verified while the coordinator of an idle cluster cannot reach the bucket', () =>
    restoreScenario({ brokers: 2, brokerConfig: { 'remote.backup.retention.ms': '16000' } }, async (scenario) => {
      const { cluster, store, until, weir } = scenario
      await offload(scenario, 5)
      store.inject({ kind: 'denied', affects: ({ host }) => host === cluster.brokers[0]!.name })
      expect(await weir.admin.verifyBackup()).to.include({ intact: true })
      store.damage(urls(scenario, '.part')[0]!)
      await until(async () => (await weir.admin.describeBackup()).damage.length > 0, 20_000)
      store.inject({ kind: 'denied' })
      expect(await weir.admin.verifyBackup().catch(String)).to.match(/^INVALID_REQUEST: .*403/)
    }))

  for (const fault of ['outages', 'failovers']) {
    it(`gets its content verified although ${fault} interrupt every scan`, () =>
      restoreScenario({ brokers: 1 }, async (scenario) => {
        const { store, weir, world } = scenario
        await offload(scenario, 40)
        await weir.admin.createTopic({ name: 'plain', partitions: 1 })
        for (let count = 0; count < 8; count++) await fill(weir, 'plain', 1).then(() => scenario.backUp())
        const reads = new Set<string>()
        const isBatches = (url: string) => /\.(part|pack)$/.test(url)
        store.inject({ kind: 'slow', delayMs: 1_000, affects: ({ url }) => isBatches(url) && reads.add(url).size > 0 })
        await restart(scenario)
        for (let count = 0; ; count++) {
          await world.sleep(6_000)
          if ((await weir.admin.describeBackup()).contentVerifiedMs !== undefined) break
          expect(count, 'interruptions').to.be.below(8)
          if (fault === 'failovers') await restart(scenario)
          else await world.sleep(2_000).then(store.inject({ kind: 'denied' }))
        }
        expect([...reads]).to.include.members([...urls(scenario, '.part'), ...urls(scenario, '.pack').slice(-8)])
      }))
  }
})
