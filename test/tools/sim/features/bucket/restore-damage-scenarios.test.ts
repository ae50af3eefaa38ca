// Tests restores from a bucket that is damaged, or that other clusters still change.

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { damageText } from '../../../../../src/cli/output/bucket-text.ts'
import { dataLosses } from '../../../../../src/lib/metadata/data-loss.ts'
import { tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import { BUCKET_URL, type BucketCluster } from './bucket-scenario.ts'
import {
  contents,
  fill,
  localStart,
  restore,
  restoreScenario,
  TIERED,
  type RestoreScenario
} from './restore-scenario.ts'
import { produce } from '../../scenario-records.ts'

const ONE = { brokers: 1 }
const LEVEL_3 = { ...ONE, controllerConfig: { 'initial.feature.level': '3' } }

/** Uploads each value on its own. The values are large enough to stay in their packs. */
async function upload({ backUp, weir }: RestoreScenario, ...values: string[]): Promise<void> {
  for (const value of values) {
    await produce(weir, 't', [value.padEnd(80_000)])
    await backUp()
  }
}

/** Damages the objects that contain `text`, and returns a function that puts them back. */
function damage({ store }: RestoreScenario, text: string, how: 'flip' | 'delete'): () => void {
  const found = [...store.objects].filter(([, bytes]) => Buffer.from(bytes).includes(text))
  expect(found).to.not.have.length(0)
  for (const [url, bytes] of found) {
    const copy = Buffer.from(bytes)
    copy[copy.indexOf(text)]! ^= 1
    if (how === 'flip') store.objects.set(url, copy)
    else store.objects.delete(url)
  }
  return () => found.forEach(([url, bytes]) => store.objects.set(url, bytes))
}

function losses({ cluster }: BucketCluster): [number, number][] {
  return dataLosses(cluster.image!).map(({ fromOffset, toOffset }) => [fromOffset, toOffset])
}

async function predictedLosses({ weir }: BucketCluster): Promise<unknown[]> {
  const found = await weir.admin.verifyBackup({ from: BUCKET_URL, depth: 'downloads' })
  return found.damage.map(({ lostFromOffset, lostToOffset }) => [lostFromOffset, lostToOffset])
}

describe('a restore from a damaged or shared bucket', function () {
  this.timeout(120_000)

  for (const consent of ['acceptLoss', 'remote.backup.enable']) {
    it(`stops at a flipped bit, and with ${consent} loses only the damaged uploads`, () =>
      restoreScenario(ONE, async (old) => {
        await old.weir.admin.createTopic({ name: 't', partitions: 1 })
        await upload(old, 'first', 'second', 'third', 'fourth')
        await old.destroy()
        for (const text of ['first ', 'third ']) damage(old, text, 'flip')
        const next = await old.addCluster('r', ONE)
        const failure = await restore(next.weir).catch(String)
        expect(losses(next)).to.deep.equal([])
        if (consent !== 'acceptLoss')
          await next.weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { [consent]: 'false' } })
        await restore(next.weir, { acceptLoss: consent === 'acceptLoss' })
        expect(await contents(next.weir, 't')).to.deep.equal(['t-0@1=second', 't-0@3=fourth'])
        expect(losses(next).join(' ')).to.equal('0,1 2,3')
        expect(failure).to.match(/has stopped.*t-0.*\.pack.*--accept-loss/)
      }))
  }

  it('rejects a point without its newest pack, and offers an earlier one that works', () =>
    restoreScenario(ONE, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      await upload(old, 'first', 'second')
      await old.destroy()
      damage(old, 'second ', 'delete')
      const { weir } = await old.addCluster('r', ONE)
      const dryRun = await weir.admin.restoreCluster({ from: BUCKET_URL, validateOnly: true }).then(() => 'ok', String)
      expect(dryRun).to.match(/\.pack is missing \(t-0, offsets 1 to 1\)/)
      const hint = await restore(weir, { acceptLoss: false }).then(String, (error: { hint: string }) => error.hint)
      await restore(weir, { atMs: Date.parse(/--at (\S+Z)/.exec(hint)![1]!) })
      expect(await contents(weir, 't')).to.deep.equal(['t-0@0=first'])
    }))

  it('does not select another cluster because the time precedes the oldest point', () =>
    restoreScenario(ONE, async (staging) => {
      await staging.weir.admin.createTopic({ name: 'staging', partitions: 1 })
      await staging.backUp()
      const { newest } = await staging.weir.admin.describeBackup()
      await staging.world.sleep(10_000)
      const production = await staging.addCluster('p', ONE)
      await production.weir.admin.createTopic({ name: 't', partitions: 1 })
      await staging.destroy(production)
      const { weir } = await staging.addCluster('r', ONE)
      const outcome = await restore(weir, { atMs: newest!.timeMs }).then(() => 'restored', String)
      expect(outcome).to.include('several archives')
    }))

  async function tiered(old: RestoreScenario): Promise<string[]> {
    await old.weir.admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
    await fill(old.weir, 't', 32)
    await old.until(() => localStart(old, 't') > 25)
    const before = await contents(old.weir, 't')
    await old.destroy()
    return before
  }

  it('gives a cluster without a bucket its own copy of tiered records', () =>
    restoreScenario(ONE, async (old) => {
      const before = await tiered(old)
      const side = await old.addCluster('r', { ...ONE, brokerConfig: { 'remote.storage.url': '' } })
      await restore(side.weir, { topics: ['t'] })
      old.store.objects.clear()
      expect(localStart(side, 't')).to.equal(0)
      expect(await contents(side.weir, 't')).to.deep.equal(before)
    }))

  for (const suffix of ['.part', '.index']) {
    it(`loses only the segment of a missing ${suffix} object of a tier`, () =>
      restoreScenario(ONE, async (old) => {
        const before = await tiered(old)
        const urls = old.store.urls().filter((url) => url.includes('/tier/') && url.endsWith(suffix))
        old.store.lose(urls.sort()[1]!)
        const next = await old.addCluster('r', ONE)
        await restore(next.weir, { acceptLoss: true })
        const [from, to] = urls.slice(1, 3).map((url) => Number(/-(\d{16})-/.exec(url)![1])) as [number, number]
        expect(losses(next)).to.deep.equal([[from, to]])
        const isKept = (value: number) => value < from || value >= to
        expect(await contents(next.weir, 't')).to.deep.equal(before.filter((one) => isKept(Number(one.split('=')[1]))))
      }))
  }

  it('records a loss of unknown offsets for the partitions of a lost index', () =>
    restoreScenario(ONE, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      await upload(old, 'first')
      await old.destroy()
      for (const url of old.store.urls()) if (url.endsWith('.index')) old.store.lose(url)
      const next = await old.addCluster('r', ONE)
      expect(await restore(next.weir).catch(String)).to.include('.index is missing')
      await restore(next.weir, { acceptLoss: true })
      expect(losses(next)).to.deep.equal([[-1, -1]])
    }))

  it('exposes no aborted record whose marker is lost', () =>
    restoreScenario(ONE, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      const producer = old.weir.producer({ transactionalId: 'x' })
      let heal = noop
      await producer
        .transaction(async (transaction) => {
          await transaction.send({ topic: 't', value: 'aborted'.padEnd(80_000) })
          await old.backUp()
          heal = old.store.inject({ kind: 'denied' })
          throw new Error('abort')
        })
        .catch(noop)
      await old.world.sleep(500)
      await produce(old.weir, 't', ['beside the marker'.padEnd(80_000)])
      heal()
      await old.backUp()
      await producer.transaction((transaction) => transaction.send({ topic: 't', value: 'committed' }))
      await old.world.sleep(500)
      await old.destroy()
      damage(old, 'beside the marker', 'delete')
      const next = await old.addCluster('r', ONE)
      await restore(next.weir, { acceptLoss: true })
      expect(await contents(next.weir, 't')).to.deep.equal(['t-0@3=committed'])
      expect(losses(next)).to.deep.equal([[0, 3]])
      expect(await predictedLosses(next)).to.deep.equal([[0, 3]])
      expect(damageText(await next.weir.admin.verifyBackup({ from: BUCKET_URL }))).to.include('may lose more')
    }))

  for (const last of ['committed', 'aborted']) {
    it(`keeps the outcomes of tiered transactions without any one pack or part, if the last is ${last}`, () =>
      restoreScenario(ONE, async (old) => {
        await old.weir.admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
        const producer = old.weir.producer({ transactionalId: 'x', compression: 'none' })
        // Each batch fills a segment, so its marker is in the next object.
        for (const outcome of [last === 'aborted' ? 'committed' : 'aborted', last]) {
          await producer
            .transaction(async (transaction) => {
              await transaction.send({ topic: 't', value: outcome.padEnd(930) })
              if (outcome === 'aborted') throw new Error('abort')
            })
            .catch(noop)
        }
        await old.until(() => localStart(old, 't') === 3)
        await old.backUp()
        await produce(old.weir, 't', ['plain'])
        const before = await contents(old.weir, 't')
        await old.destroy()
        const intact = [...old.store.objects]
        const tried = new Set<number>()
        const alone = { ...ONE, brokerConfig: { 'remote.storage.url': `${BUCKET_URL}/restored` } }
        const { admin } = (await old.addCluster('v', alone)).weir
        for (const [index, [url, bytes]] of intact.filter(([one]) => /\.(pack|part)$/.test(one)).entries()) {
          old.store.objects.delete(url)
          for (const depth of ['content', 'downloads'] as const) {
            const [found] = (await admin.verifyBackup({ from: BUCKET_URL, depth })).damage
            if (found === undefined) continue
            const { fromOffset, lostFromOffset, lostToOffset, toOffset } = found
            tried.add(fromOffset)
            const next = await old.addCluster(`${depth}${index}-`, alone)
            await restore(next.weir, { acceptLoss: true, downloadedTopics: depth === 'content' ? ['t'] : [] })
            expect(losses(next), 'predicted').to.deep.equal([[lostFromOffset, lostToOffset]])
            expect(losses(next), 'damaged').to.deep.equal([[fromOffset, toOffset]])
            const isKept = (offset: number) => offset < fromOffset || offset >= toOffset
            const kept = before.filter((one) => isKept(Number(/@(\d+)/.exec(one)![1])))
            expect(await contents(next.weir, 't')).to.deep.equal(kept)
            for (const node of next.cluster.nodes) node.kill()
          }
          old.store.objects.set(url, bytes)
        }
        expect([...tried]).to.have.members([0, 1, 2, 3, 4])
      }))
  }

  it('predicts the larger loss of a transaction that continues after the tier', () =>
    restoreScenario(ONE, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
      await old.weir.producer({ transactionalId: 'x', compression: 'none' }).transaction(async (transaction) => {
        for (const value of ['tiered'.padEnd(930), 'local']) await transaction.send({ topic: 't', value })
        await old.backUp()
        await produce(old.weir, 't', ['in the gap'])
        await old.backUp()
      })
      await old.until(() => localStart(old, 't') === 1)
      await old.destroy()
      damage(old, 'in the gap', 'flip')
      const options = { ...ONE, brokerConfig: { 'remote.storage.url': `${BUCKET_URL}/restored` } }
      for (const downloadedTopics of [[], ['t']]) {
        const next = await old.addCluster(`r${downloadedTopics.length}-`, options)
        const found = await next.weir.admin.verifyBackup({ from: BUCKET_URL, depth: 'content' })
        expect(found.damage[0]).to.include({ lostFromOffset: 1, lostToOffset: 3 })
        await restore(next.weir, { acceptLoss: true, downloadedTopics })
        const kept = downloadedTopics.length === 0 ? ['t-0@0=tiered'] : ['t-0@0=tiered', 't-0@1=local']
        expect(await contents(next.weir, 't')).to.deep.equal(kept)
        expect(losses(next)).to.deep.equal([[kept.length, 3]])
      }
    }))

  it('widens a gap that has too few offsets for its abort markers', () =>
    restoreScenario(ONE, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      for (const transactionalId of ['x', 'y']) {
        const written = deferred<unknown>()
        old.weir
          .producer({ transactionalId })
          .transaction(async (transaction) => {
            written.resolve(await transaction.send({ topic: 't', value: 'open' }))
            await deferred().promise
          })
          .catch(noop)
        await written.promise
      }
      await old.backUp()
      await upload(old, 'first', 'second', 'third')
      await old.destroy()
      damage(old, 'first ', 'delete')
      const next = await old.addCluster('r', ONE)
      await restore(next.weir, { acceptLoss: true })
      expect(await contents(next.weir, 't')).to.deep.equal(['t-0@4=third'])
      expect(losses(next)).to.deep.equal([[0, 4]])
      expect(await predictedLosses(next)).to.deep.equal([[0, 4]])
    }))

  for (const [what, suffix] of Object.entries({ 'the manifest of a borrowed tier': '.node', 'the whole bucket': '' })) {
    it(`stops without a loss if ${what} disappears after the check`, () =>
      restoreScenario(ONE, async (old) => {
        const before = await tiered(old)
        const gone = [...old.store.objects].filter(([url]) => url.endsWith(suffix))
        const next = await old.addCluster('r', ONE)
        const heal = old.store.inject({ kind: 'denied', affects: () => next.cluster.image!.topics.size > 0 })
        const downloads = suffix === '' && { acceptLoss: true, downloadedTopics: ['t'] }
        await next.weir.admin.restoreCluster({ from: BUCKET_URL, ...downloads })
        await old.until(() => next.cluster.image!.topics.size > 0)
        for (const [url] of gone) old.store.lose(url)
        heal()
        expect(await next.weir.admin.waitForRestore({ timeoutMs: 60_000 }).catch(String)).to.include('has stopped')
        for (const [url, bytes] of gone) old.store.objects.set(url, bytes)
        await restore(next.weir)
        expect(await contents(next.weir, 't')).to.deep.equal(before)
      }))
  }

  it('keeps a recorded gap under the next leader, although its object has returned', () =>
    restoreScenario({}, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      await upload(old, 'first', 'second', 'third', 'fourth')
      await old.destroy()
      const putBack = damage(old, 'first ', 'delete')
      const next = await old.addCluster('r')
      await next.weir.admin.restoreCluster({ from: BUCKET_URL, acceptLoss: true })
      const heal = old.store.inject({ kind: 'denied', affects: () => losses(next).length > 0 })
      await old.until(() => losses(next).length > 0)
      const leader = next.cluster.leaderOf('t')
      expect((await next.weir.admin.describeRestore()).restoredPartitions).to.equal(0)
      leader.kill()
      putBack()
      heal()
      await next.weir.admin.waitForRestore({ timeoutMs: 60_000 })
      leader.start()
      await old.until(() => next.cluster.isFullyUp)
      expect(await contents(next.weir, 't')).to.deep.equal(['t-0@1=second', 't-0@2=third', 't-0@3=fourth'])
    }))

  it('warns that a later point has lost its marker', () =>
    restoreScenario(ONE, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      await upload(old, 'first', 'second')
      await old.destroy()
      const { admin } = (await old.addCluster('r', ONE)).weir
      const plan = (atMs?: number) => admin.restoreCluster({ from: BUCKET_URL, validateOnly: true, atMs })
      const isWarned = async (atMs?: number) => (await plan(atMs)).warnings.some(({ code }) => code === 'unpublished')
      const { timeMs } = (await plan()).point
      expect(await isWarned()).to.equal(false)
      const markers = old.store.urls().filter((url) => url.endsWith('.point'))
      old.store.lose(markers.sort().at(-1)!)
      expect([await isWarned(), await isWarned(timeMs), await isWarned(timeMs - 1)]).to.deep.equal([true, true, false])
      expect((await admin.verifyBackup({ from: BUCKET_URL })).warnings[0]).to.include({ code: 'unpublished' })
    }))

  it('removes from a former leader the batches that its successor has given up', () =>
    restoreScenario({}, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      await upload(old, 'first', 'second', 'third', 'fourth')
      await old.destroy()
      const putBack = damage(old, 'fourth ', 'flip')
      const next = await old.addCluster('r')
      expect(await restore(next.weir).catch(String)).to.include('offsets 3 to 3')
      const former = next.cluster.leaderOf('t')
      former.kill()
      putBack()
      damage(old, 'second ', 'flip')
      await old.until(() => next.cluster.image!.brokers.get(former.id)!.fenced)
      former.start()
      await old.world.sleep(3_000)
      await restore(next.weir, { acceptLoss: true })
      await old.world.sleep(3_000)
      expect(losses(next)).to.deep.equal([[1, 2]])
      for (const { broker } of next.cluster.brokers) {
        const { log } = broker!.replicas.partition(next.cluster.image!.topicIdByName.get('t')!, 0)!
        const { bytes } = await log.read({ offset: 0, endOffset: 4, maxBytes: 1e6, atLeastOneBatch: true })
        expect(
          Buffer.from(bytes)
            .toString()
            .match(/first|second|third|fourth/g)
        ).to.deep.equal(['first', 'third', 'fourth'])
      }
    }))

  it('downloads the rest of a borrowed tier whose last index disappears after the check', () =>
    restoreScenario(ONE, async (old) => {
      const before = await tiered(old)
      const indexes = old.store.urls().filter((url) => url.includes('/tier/') && url.endsWith('.index'))
      const last = indexes.sort().at(-1)!
      const next = await old.addCluster('r')
      const heal = old.store.inject({ kind: 'denied', affects: () => next.cluster.image!.topics.size > 0 })
      await next.weir.admin.restoreCluster({ from: BUCKET_URL })
      await old.until(() => next.cluster.image!.topics.size > 0)
      old.store.lose(last)
      heal()
      const failure = await restore(next.weir).catch(String)
      await restore(next.weir, { acceptLoss: true })
      const [from, to] = losses(next)[0]!
      expect(from).to.equal(Number(/-(\d{16})-/.exec(last)![1]))
      const isKept = (value: number) => value < from || value >= to
      await old.until(
        () => tierHeadOf(next.cluster.image!, next.cluster.image!.topicIdByName.get('t')!, 0).root !== undefined
      )
      expect(await contents(next.weir, 't')).to.deep.equal(before.filter((one) => isKept(Number(one.split('=')[1]))))
      expect(failure).to.include('--accept-loss')
    }))

  it('begins with acceptLoss at feature level 3, and loses only the missing pack once the level is 4', () =>
    restoreScenario(LEVEL_3, async (old) => {
      for (const name of ['t', 'intact']) await old.weir.admin.createTopic({ name, partitions: 1 })
      await upload(old, 'first', 'second', 'third')
      await produce(old.weir, 'intact', ['a'])
      await old.destroy()
      damage(old, 'second ', 'delete')
      const { cluster, weir } = await old.addCluster('r', LEVEL_3)
      const heal = old.store.inject({ kind: 'denied', affects: () => cluster.image!.restore !== undefined })
      const { warnings } = await weir.admin.restoreCluster({ from: BUCKET_URL, acceptLoss: true })
      expect(warnings.map(({ code }) => code)).to.include('feature-level')
      expect(await weir.admin.finalizeUpgrade().catch(String)).to.include('restore is creating')
      heal()
      expect(await restore(weir, { acceptLoss: true }).catch(String)).to.match(/has stopped.*upgrade finalize/)
      expect(await contents(weir, 'intact')).to.have.length(1)
      await weir.admin.finalizeUpgrade()
      await restore(weir, { acceptLoss: true })
      expect(await contents(weir, 't')).to.deep.equal(['t-0@0=first', 't-0@2=third'])
    }))

  it('passes a missing pack at feature level 3 as release 0.4 does, and records the loss', () =>
    restoreScenario(LEVEL_3, async (old) => {
      await old.weir.admin.createTopic({ name: 't', partitions: 1 })
      await upload(old, 'first', 'second', 'third')
      expect(await old.weir.admin.restoreTopic('t', { newName: 'copy' }).catch(String)).to.include('level 4')
      await old.destroy()
      damage(old, 'second ', 'delete')
      const next = await old.addCluster('r', LEVEL_3)
      expect(await restore(next.weir).catch(String)).to.match(/has stopped.*remote.backup.enable=false/)
      await next.weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'remote.backup.enable': 'false' } })
      await restore(next.weir)
      await produce(next.weir, 't', ['new'])
      expect(await contents(next.weir, 't')).to.deep.equal(['t-0@0=first', 't-0@3=new'])
      expect(losses(next)).to.deep.equal([[1, 3]])
    }))
})
