// Tests that damage to an object without records costs none.

import { expect } from 'chai'

import { damagedBytes, DAMAGES, type DamageName } from '../../../../../src/drill/restore/damage-checks.ts'
import { dataLosses } from '../../../../../src/lib/metadata/data-loss.ts'
import { BUCKET_URL } from './bucket-scenario.ts'
import {
  contents,
  fill,
  localStart,
  PACKED,
  restore,
  restoreScenario,
  TIERED,
  type RestoreScenario
} from './restore-scenario.ts'

const ONE = { brokers: 1 }
const KINDS = ['backup-round', 'backup-metadata', 'backup-index', 'backup-page', 'manifest-node', 'segment-index']

/** Resolves with the records of a tiered topic, and of one whose chain has a page. */
async function load(old: RestoreScenario): Promise<string[][]> {
  await old.weir.admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
  await old.weir.admin.createTopic({ name: 'p', partitions: 1, configs: PACKED })
  await fill(old.weir, 't', 32)
  await old.until(() => localStart(old, 't') > 25)
  const producer = old.weir.producer({ compression: 'none' })
  for (let count = 0; count < 18; count++) {
    await producer.send({ topic: 'p', key: String(count), value: String(count).padEnd(70_000) })
    await old.backUp()
  }
  return [await contents(old.weir, 't'), await contents(old.weir, 'p')]
}

/** Damages all originals or all duplicates of a kind, and returns what they were. */
function damage({ store }: RestoreScenario, kind: string, how: DamageName, isCopy = false) {
  const found = [...store.objects].filter(
    ([url, bytes]) =>
      url.endsWith('.copy') === isCopy && !url.endsWith('.round') && Buffer.from(bytes.subarray(0, 30)).includes(kind)
  )
  expect(found, kind).to.not.have.length(0)
  for (const [url, bytes] of found) {
    const damaged = damagedBytes(bytes, how, 30)
    if (damaged === undefined) store.objects.delete(url)
    else store.objects.set(url, damaged)
  }
  return found.sort(([a], [b]) => a.localeCompare(b))
}

describe('the copies of objects without records', function () {
  this.timeout(120_000)

  for (const how of DAMAGES) {
    it(`restore every record after a ${how} of every original`, () =>
      restoreScenario(ONE, async (old) => {
        const before = await load(old)
        await old.destroy()
        for (const kind of KINDS) damage(old, kind, how)
        const { cluster, weir } = await old.addCluster('r', ONE)
        const { intact, warnings } = await weir.admin.verifyBackup({ from: BUCKET_URL })
        await restore(weir, { acceptLoss: false })
        expect([await contents(weir, 't'), await contents(weir, 'p')]).to.deep.equal(before)
        expect(dataLosses(cluster.image!)).to.deep.equal([])
        expect([intact, ...warnings.map(({ code }) => code)]).to.deep.equal([true, 'single-copy'])
      }))
  }

  it('repair each other, and are swept together', () =>
    restoreScenario(
      { ...ONE, brokerConfig: { 'remote.backup.retention.ms': '8000', 'remote.verify.requests.per.hour': '3600000' } },
      async (old) => {
        await load(old)
        await old.world.sleep(30_000)
        const { objects } = old.store
        for (const isCopy of [false, true]) {
          for (const how of DAMAGES) {
            const found = KINDS.flatMap((kind) => damage(old, kind, how, isCopy))
            await old.until(() =>
              found.every(([url, bytes]) => objects.has(url) && Buffer.compare(objects.get(url)!, bytes) === 0)
            )
          }
        }
        expect(old.store.urls().filter((url) => !objects.has(url.replace(/\.copy$/, '')))).to.deep.equal([])
      }
    ))

  it('are not needed to warn of an archive without markers beside the selected one', () =>
    restoreScenario(ONE, async (production) => {
      await production.weir.admin.createTopic({ name: 't', partitions: 1 })
      await production.destroy()
      for (const url of production.store.urls()) if (url.includes('/points/')) production.store.objects.delete(url)
      const staging = await production.addCluster('s', ONE)
      await staging.weir.admin.createTopic({ name: 'staging', partitions: 1 })
      await production.destroy(staging)
      const { admin } = (await production.addCluster('r', ONE)).weir
      const { warnings } = await admin.restoreCluster({ from: BUCKET_URL, validateOnly: true })
      expect(warnings.map(({ code }) => code)).to.include('unpublished')
    }))
})
