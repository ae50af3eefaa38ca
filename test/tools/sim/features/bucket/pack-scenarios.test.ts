// Tests that deleted data leaves the packs of a backup, that damaged packs are replaced, and what a backup costs.

import { expect } from 'chai'

import { parseMarkerKey } from '../../../../../src/lib/archive/backup/keys.ts'
import { partitionKey } from '../../../../../src/lib/archive/backup/partition-index.ts'
import { readPoint } from '../../../../../src/lib/archive/backup/point.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { isBackupDisabled, isFiltered } from '../../../../../src/lib/metadata/filtered-topics.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { baseOffset, lastOffset } from '../../../../../src/lib/records/batch.ts'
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
import { numbered } from '../../scenario-records.ts'
import type { SimObjectStore } from '../../sim-object-store.ts'
import { BucketContents } from '../../swarm/bucket/bucket-contents.ts'

const INTERVAL_MS = 500
const RETENTION_MS = 8_000
const COMPACTED = { 'cleanup.policy': 'compact', 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0' }
const PLAIN = { compression: 'none' } as const

function packScenario(act: (scenario: RestoreScenario) => Promise<void>, retentionMs = RETENTION_MS): Promise<void> {
  const brokerConfig = {
    'remote.upload.interval.ms': String(INTERVAL_MS),
    'remote.backup.retention.ms': String(retentionMs),
    'log.cleaner.backoff.ms': '500'
  }
  return restoreScenario({ brokers: 1, brokerConfig }, act)
}

function packsWith({ objects }: SimObjectStore, text: string): string[] {
  return [...objects].flatMap(([url, bytes]) =>
    /\.(pack|part)$/.test(url) && Buffer.from(bytes).includes(text) ? url : []
  )
}

function storedBytes({ objects }: SimObjectStore): number {
  return [...objects.values()].reduce((sum, { length }) => sum + length, 0)
}

function markers(store: SimObjectStore): string[] {
  return store.urls().flatMap((url) => parseMarkerKey(url.slice(BUCKET_URL.length + 1))?.key ?? [])
}

/** Returns the size of the distinct batches in the points. Rejects if one is damaged. */
async function neededBytes(store: SimObjectStore, points = markers(store)): Promise<number> {
  const source = new BucketContents(store)
  const sizes = new Map<string, number>()
  for (const key of points) {
    const point = await readPoint(source, key)
    for (const entry of point.partitions.values()) {
      for (const batch of await source.batchesOf(point, entry))
        if (lastOffset(batch) >= entry.logStartOffset)
          sizes.set(`${partitionKey(entry)}@${baseOffset(batch)}`, batch.length)
    }
  }
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0)
}

async function expectErased({ store, world }: RestoreScenario, text: string, periods: number): Promise<void> {
  expect(packsWith(store, text)).to.not.deep.equal([])
  await world.sleep(periods * RETENTION_MS)
  expect(packsWith(store, text), `packs with "${text}"`).to.deep.equal([])
}

async function restored({ addCluster, destroy }: RestoreScenario) {
  await destroy()
  const { weir } = await addCluster('r', { brokers: 1 })
  await restore(weir)
  return weir
}

async function expectRestorable(scenario: RestoreScenario, topic: string): Promise<void> {
  const expected = await contents(scenario.weir, topic)
  expect(await contents(await restored(scenario), topic)).to.deep.equal(expected)
}

/** Rejects one job in each topic, whose value is `job of TOPIC`. */
async function rejectJobs(
  { backUp, until, weir }: RestoreScenario,
  topics: string[],
  options: { readonly deadLetterTopic?: string } = {}
): Promise<void> {
  for (const topic of topics) await weir.producer(PLAIN).send({ topic, value: `job of ${topic}` })
  const worker = weir.worker({ topics, group: 'q', ...options }, (job) => job.reject(`cannot run ${job.text()}`))
  await until(
    async () => (await weir.admin.listJobs('q', { state: 'dead' }).catch(noop))?.jobs.length === topics.length
  )
  await worker.close()
  await backUp()
}

describe('the packs of a backup', function () {
  this.timeout(120_000)

  it('lose a purged topic within two retention periods, and then stay unchanged', () =>
    packScenario(async (scenario) => {
      const { backUp, store, weir, world } = scenario
      for (const name of ['t', 'secret']) await weir.admin.createTopic({ name, partitions: 1 })
      const producer = weir.producer(PLAIN)
      await Promise.all(['t', 'secret'].map((topic) => producer.send({ topic, value: topic })))
      await backUp()
      await weir.admin.deleteTopic('secret', { purge: true })
      await expectErased(scenario, 'secret', 2)
      const { put } = store.counts
      await world.sleep(RETENTION_MS)
      expect(store.counts.put).to.equal(put)
      await expectRestorable(scenario, 't')
    }))

  it('lose trimmed records within two retention periods', () =>
    packScenario(async (scenario) => {
      const { backUp, weir } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      const producer = weir.producer(PLAIN)
      await backUp()
      for (const value of ['secret', 'other']) await producer.send({ topic: 't', value })
      await backUp()
      await weir.admin.trimPartition({ topic: 't', partition: 0 }, 1)
      await expectErased(scenario, 'secret', 2)
      await expectRestorable(scenario, 't')
    }))

  for (const isTiered of [false, true]) {
    for (const isUploaded of [false, true]) {
      it(`lose records trimmed inside a ${isTiered ? 'tiered ' : ''}batch ${isUploaded ? 'after' : 'before'} its upload`, () =>
        packScenario(async (scenario) => {
          const { backUp, store, until, weir } = scenario
          const configs = isTiered ? { ...TIERED, 'local.retention.ms': '500' } : {}
          await weir.admin.createTopic({ name: 't', partitions: 1, configs })
          const upload = () => until(() => !isTiered || localStart(scenario, 't') === 4).then(() => backUp())
          const heal = store.inject({ kind: 'denied', affects: ({ operation }) => !isUploaded && operation === 'put' })
          const producer = weir.producer(PLAIN)
          for (const values of [['secret'], ['secret', 'a'], ['b']])
            await Promise.all(values.map((value) => producer.send({ topic: 't', value })))
          if (isUploaded) await upload()
          await weir.admin.trimPartition({ topic: 't', partition: 0 }, 2)
          heal()
          await (isUploaded ? expectErased(scenario, 'secret', 2) : upload())
          expect(packsWith(store, 'secret')).to.deep.equal([])
          expect(await weir.admin.verifyBackup({ depth: 'content' })).to.include({ intact: true })
          expect(await contents(await restored(scenario), 't')).to.deep.equal(['t-0@2=a', 't-0@3=b'])
        }))
    }
  }

  it('have the errors of handlers only while their topic is backed up', () =>
    packScenario(async (scenario) => {
      const { backUp, store, until, weir } = scenario
      const configs = { 'remote.backup.enable': 'false' }
      const topics = ['never', 'later', 'always', 'purged', 'earlier']
      for (const [at, name] of topics.entries()) {
        await weir.admin.createTopic({ name, partitions: 1, configs: at < 2 ? configs : {} })
        for (const value of ['retry', 'reject']) await weir.producer().send({ topic: name, value })
      }
      const worker = weir.worker({ topics, group: 'q', backoff: { delayMs: 600_000 }, onSettled: noop }, (job) => {
        const reason = `error of ${job.topic}`
        if (job.text() === 'retry') throw new Error(reason)
        job.reject(reason)
      })
      const errors = async ({ admin } = weir) =>
        (await admin.listJobs('q', { state: 'retrying' }).catch(noop))?.jobs.map(({ lastError }) => lastError)
      await until(async () => (await errors())?.length === topics.length)
      await worker.close()
      await backUp()
      expect(packsWith(store, 'error of never')).to.deep.equal([])
      await weir.admin.deleteTopic('purged', { purge: true })
      await weir.admin.alterConfigs({ scope: 'topic', name: 'earlier' }, { set: configs })
      await weir.admin.alterConfigs({ scope: 'topic', name: 'later' }, { unset: ['remote.backup.enable'] })
      await Promise.all(['purged', 'earlier'].map((name) => expectErased(scenario, `error of ${name}`, 2)))
      expect(await errors(await restored(scenario))).to.include.members([
        'Error: error of later',
        'Error: error of always'
      ])
    }))

  it('lose a deleted key within three retention periods', () =>
    packScenario(async (scenario) => {
      const { backUp, weir } = scenario
      await weir.admin.createTopic({ name: 'kept', partitions: 1, configs: COMPACTED })
      await weir.producer(PLAIN).send({ topic: 'kept', key: 'gone', value: 'secret' })
      await backUp()
      await weir.producer().send({ topic: 'kept', key: 'gone', value: null })
      await fill(weir, 'kept', 5)
      await expectErased(scenario, 'secret', 3)
      await expectRestorable(scenario, 'kept')
    }))

  it('have the dead jobs of a topic only while it is backed up', () =>
    packScenario(async (scenario) => {
      const { cluster, store, until, weir } = scenario
      const configs = { 'remote.backup.enable': 'false' }
      for (const name of ['never', 'later']) await weir.admin.createTopic({ name, partitions: 1, configs })
      for (const name of ['always', 'purged', 'earlier']) await weir.admin.createTopic({ name, partitions: 1 })
      await rejectJobs(scenario, ['never', 'later', 'always', 'purged', 'earlier'])
      expect(packsWith(store, 'job of never')).to.deep.equal([])
      await weir.admin.deleteTopic('purged', { purge: true })
      await expectErased(scenario, 'job of purged', 2)
      const heal = store.inject({ kind: 'denied' })
      await weir.admin.alterConfigs({ scope: 'topic', name: 'earlier' }, { set: configs })
      cluster.brokers[0]!.kill()
      heal()
      cluster.brokers[0]!.start()
      await until(() => cluster.isFullyUp)
      await expectErased(scenario, 'job of earlier', 2)
      // The letters are now the only copies.
      for (const topic of ['later', 'always']) await weir.admin.trimPartition({ topic, partition: 0 }, 1)
      await weir.admin.alterConfigs({ scope: 'topic', name: 'later' }, { unset: ['remote.backup.enable'] })
      const next = await restored(scenario)
      const runs: string[] = []
      next.worker({ topics: ['never', 'later', 'always'], group: 'q' }, (job) => void runs.push(job.text()))
      await next.admin.listJobs('q', { state: 'dead' })
      await next.admin.redriveQueue('q')
      await until(() => runs.length >= 2)
      expect(runs).to.have.members(['job of later', 'job of always'])
    }))

  for (const [what, text, uploadsMax] of [
    ['an extent within a page', 'v3 ', 1],
    ['a page without a copy', 'backup-page', 18],
    ['the last extent', 'v17 ', 2]
  ] as const) {
    it(`are repaired after a bit flips in ${what}`, () =>
      packScenario(async (scenario) => {
        const { backUp, store, until, weir } = scenario
        await weir.admin.createTopic({ name: 't', partitions: 1, configs: PACKED })
        const producer = weir.producer(PLAIN)
        for (const value of numbered('v', 18)) {
          await producer.send({ topic: 't', key: value, value: value.padEnd(270_000) })
          await backUp()
        }
        const bytes = storedBytes(store)
        const url = packsWith(store, text)[0]!
        const pack = store.objects.get(url)!
        store.objects.delete(`${url}.copy`)
        pack[Buffer.from(pack).indexOf(text)]! ^= 1
        const damagedPoint = markers(store).at(-1)
        await until(() => markers(store).at(-1) !== damagedPoint, 120_000)
        expect(storedBytes(store) - bytes).to.be.below((uploadsMax + 0.5) * 270_000)
        if (what === 'the last extent') expect(await neededBytes(store, [damagedPoint!])).to.be.above(18 * 270_000)
        await expectRestorable(scenario, 't')
      }))
  }

  it('are repaired after losing records that compaction has removed since', () =>
    packScenario(async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 'kept', partitions: 1, configs: COMPACTED })
      await weir.producer(PLAIN).send({ topic: 'kept', key: 'k0', value: 'replaced' })
      await backUp()
      await fill(weir, 'kept', 5)
      await until(async () => (await contents(weir, 'kept')).length === 5)
      await backUp()
      store.objects.delete(packsWith(store, 'replaced')[0]!)
      await until(async () => (await neededBytes(store, markers(store).slice(-1)).catch(noop)) !== undefined, 20_000)
      await expectRestorable(scenario, 'kept')
    }, 80_000))
})

describe('the backup of a named dead-letter topic', function () {
  this.timeout(120_000)
  const EXCLUDED = { 'remote.backup.enable': 'false' }
  const NAMED = { deadLetterTopic: 'letters' }
  const KEY = 'errors.deadletterqueue.topic.name'

  it('lacks only the letters of excluded topics, and its queue can be redriven', () =>
    packScenario(async (scenario) => {
      const { store, until, weir } = scenario
      const { admin } = weir
      const topics = ['never', 'later', 'always', 'earlier']
      for (const [at, name] of [...topics, 'letters'].entries())
        await admin.createTopic({ name, partitions: 1, configs: at < 2 ? EXCLUDED : {} })
      await weir.producer().send({ topic: 'letters', value: 'from a user' })
      await rejectJobs(scenario, topics, NAMED)
      expect(packsWith(store, 'job of never')).to.deep.equal([])
      await admin.alterConfigs({ scope: 'topic', name: 'earlier' }, { set: EXCLUDED })
      await expectErased(scenario, 'job of earlier', 2)
      // The letters are now the only copies.
      for (const topic of ['later', 'always']) await admin.trimPartition({ topic, partition: 0 }, 1)
      await admin.alterConfigs({ scope: 'topic', name: 'later' }, { unset: ['remote.backup.enable'] })
      const expected = (await contents(weir, 'letters')).filter((one) => !/never|earlier/.test(one))
      const next = await restored(scenario)
      expect(await contents(next, 'letters'))
        .to.deep.equal(expected)
        .and.have.length(3)
      const runs: string[] = []
      next.worker({ topics, group: 'q' }, (job) => void runs.push(job.text()))
      await next.admin.listJobs('q', { state: 'dead' })
      await next.admin.redriveQueue('q')
      await until(async () => {
        const { dead, ready } = await next.admin.describeQueue('q')
        return runs.length >= 2 && dead === 0 && ready === 0
      })
      expect(runs).to.have.members(['job of later', 'job of always'])
    }))

  for (const restarts of [false, true]) {
    it(`is stale until it has the letters of a topic that is included again${restarts ? ', after a restart' : ''}`, () =>
      packScenario(async (scenario) => {
        const { backUp, cluster, store, until, weir } = scenario
        await weir.admin.createTopic({ name: 'secret', partitions: 1, configs: EXCLUDED })
        await weir.admin.createTopic({ name: 'letters', partitions: 1 })
        // These extents become a page, whose slow download uses up the spare time of a round.
        for (let round = 0; round < 20; round++) {
          await weir.producer(PLAIN).send({ topic: 'letters', value: 'x'.repeat(70_000) })
          await backUp()
        }
        await rejectJobs(scenario, ['secret'], NAMED)
        store.inject({ kind: 'slow', delayMs: INTERVAL_MS, affects: ({ operation }) => operation === 'get' })
        if (restarts) cluster.brokers[0]!.kill()
        const included = weir.admin.alterConfigs(
          { scope: 'topic', name: 'secret' },
          { unset: ['remote.backup.enable'] }
        )
        if (restarts) cluster.brokers[0]!.start()
        await included
        await until(() => cluster.isFullyUp)
        await backUp()
        const source = new BucketContents(store)
        const outcomes = new Set<string>()
        for (const key of markers(store)) {
          const point = await readPoint(source, key)
          const { image, partitions } = point
          const [secret, topicId] = ['secret', 'letters'].map((name) => image.topicIdByName.get(name))
          if (topicId === undefined || isBackupDisabled(image, secret!) === true) continue
          const entry = partitions.get(partitionKey({ topicId, partition: 0 }))!
          const hasLetter = Buffer.concat(await source.batchesOf(point, entry)).includes('job of secret')
          outcomes.add(hasLetter ? 'whole' : entry.isStale ? 'stale' : 'lacks the letter')
        }
        expect([...outcomes].filter((one) => one !== 'stale')).to.deep.equal(['whole'])
      }, 80_000))
  }

  for (const target of ['second', undefined]) {
    it(`keeps an excluded job out of ${target ? 'another one' : 'the internal topic'} if its letter dies too`, () =>
      packScenario(async (scenario) => {
        const { backUp, store, until, weir } = scenario
        const { admin } = weir
        for (const [at, name] of ['never', 'later', 'public', 'letters', 'second'].entries())
          await admin.createTopic({ name, partitions: 1, configs: at < 2 ? EXCLUDED : {} })
        await rejectJobs(scenario, ['never', 'later', 'public'], NAMED)
        const options = { topics: ['letters'], group: 'q2', concurrency: 3, ...(target && { deadLetterTopic: target }) }
        const worker = weir.worker(options, (job) => job.reject('no'))
        await until(async () => (await admin.describeQueue('q2').catch(noop))?.dead === 3)
        await worker.close()
        await backUp()
        expect(packsWith(store, 'job of never')).to.deep.equal([])
        expect(packsWith(store, 'job of later')).to.deep.equal([])
        // The second letters are now the only copies for their queue.
        await admin.trimPartition({ topic: 'letters', partition: 0 }, 3)
        await admin.alterConfigs({ scope: 'topic', name: 'later' }, { unset: ['remote.backup.enable'] })
        const next = await restored(scenario)
        const { jobs } = await next.admin.listJobs('q2', { state: 'dead' })
        const values = jobs.flatMap(({ content }) => (content?.value ? Buffer.from(content.value).toString() : []))
        expect(values).to.have.members(['job of later', 'job of public'])
      }))
  }

  it('lacks the errors of a queue that reads it, which may quote an excluded job', () =>
    packScenario(async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 'secret', partitions: 1, configs: EXCLUDED })
      await weir.admin.createTopic({ name: 'letters', partitions: 1 })
      await rejectJobs(scenario, ['secret'], NAMED)
      const worker = weir.worker({ topics: ['letters'], group: 'q2', backoff: { delayMs: 60_000 } }, (job) => {
        throw new Error(`cannot handle ${job.text()}`)
      })
      await until(async () => (await weir.admin.describeQueue('q2').catch(noop))?.waiting === 1)
      await worker.close()
      await backUp()
      expect(packsWith(store, 'job of secret')).to.deep.equal([])
    }))

  it('masks the error in a letter without a copy, if its job was a letter', () =>
    packScenario(async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 'secret', partitions: 1, configs: EXCLUDED })
      for (const name of ['letters', 'second']) await weir.admin.createTopic({ name, partitions: 1 })
      await rejectJobs(scenario, ['secret'], NAMED)
      const worker = weir.worker({ topics: ['letters'], group: 'q2', deadLetterTopic: 'second' }, async (job) => {
        const set = { 'errors.deadletterqueue.copy.record.enable': 'false' }
        await weir.admin.alterConfigs({ scope: 'group', name: 'q2' }, { set })
        await scenario.world.sleep(1_000)
        job.reject(`cannot run ${job.text()}`)
      })
      await until(async () => (await contents(weir, 'second')).length === 1)
      await worker.close()
      await backUp()
      expect(packsWith(store, 'job of secret')).to.deep.equal([])
      expect(await contents(await restored(scenario), 'second')).to.deep.equal(['second-0@0=null'])
    }))

  it('lacks the letters of an excluded topic on a standby too', () =>
    packScenario(async (scenario) => {
      const { addCluster, backUp, until, weir } = scenario
      const source = await addCluster('s', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      for (const name of ['secret', 'public', 'letters']) await source.weir.admin.createTopic({ name, partitions: 1 })
      await rejectJobs({ ...scenario, ...source }, ['secret', 'public'], NAMED)
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: [source.cluster.brokers[0]!.kafkaAddress] } })
      await until(async () => (await contents(weir, 'letters').catch(noop))?.length === 2)
      await backUp()
      await weir.admin.alterConfigs({ scope: 'topic', name: 'secret' }, { set: EXCLUDED })
      await expectErased(scenario, 'job of secret', 2)
      expect(await contents(await restored(scenario), 'letters')).to.have.length(1)
    }))

  it('keeps the letter of an excluded job that a client has forwarded to a topic that is backed up', () =>
    packScenario(async (scenario) => {
      const { until, weir } = scenario
      await weir.admin.createTopic({ name: 'secret', partitions: 1, configs: EXCLUDED })
      for (const name of ['letters', 'public']) await weir.admin.createTopic({ name, partitions: 1 })
      await rejectJobs(scenario, ['secret'], NAMED)
      for await (const { headers, value } of weir.consumer({ topics: ['letters'], from: 'start', until: 'end' }))
        await weir.producer().send({ topic: 'public', headers, value })
      const worker = weir.worker({ topics: ['public'], group: 'q2', ...NAMED }, (job) => job.reject('no'))
      await until(async () => (await contents(weir, 'letters')).length === 2)
      await worker.close()
      expect(await contents(await restored(scenario), 'letters')).to.deep.equal(['letters-0@1=job of secret'])
    }))

  for (const purge of [false, true]) {
    it(`follows the last setting of a ${purge ? 'purged' : 'deleted'} topic`, () =>
      packScenario(async (scenario) => {
        const { backUp, cluster, store, until, weir } = scenario
        await weir.admin.createTopic({ name: 'secret', partitions: 1, configs: EXCLUDED })
        for (const name of ['public', 'letters']) await weir.admin.createTopic({ name, partitions: 1 })
        await rejectJobs(scenario, ['secret', 'public'], NAMED)
        for (const name of ['secret', 'public']) await weir.admin.deleteTopic(name, { purge })
        for (const node of cluster.nodes) node.kill()
        cluster.start()
        await until(() => cluster.isFullyUp)
        await backUp()
        expect(packsWith(store, 'job of secret')).to.deep.equal([])
        const expected = (await contents(weir, 'letters')).filter((one) => one.includes('public'))
        expect(await contents(await restored(scenario), 'letters'))
          .to.deep.equal(expected)
          .and.have.length(1)
      }))
  }

  for (const isDeleted of [false, true]) {
    it(`stays filtered if its queue stops naming it${isDeleted ? ' while it is deleted' : ''}`, () =>
      packScenario(async (scenario) => {
        const { backUp, store, weir } = scenario
        const { admin } = weir
        for (const name of ['secret', 'letters']) await admin.createTopic({ name, partitions: 1, configs: EXCLUDED })
        await rejectJobs(scenario, ['secret'], NAMED)
        if (isDeleted) await admin.deleteTopic('letters')
        await admin.alterConfigs({ scope: 'group', name: 'q' }, { unset: [KEY] })
        if (isDeleted) await admin.undeleteTopic('letters')
        await admin.alterConfigs({ scope: 'topic', name: 'letters' }, { unset: ['remote.backup.enable'] })
        await backUp()
        expect(packsWith(store, 'job of secret')).to.deep.equal([])
        expect(await contents(await restored(scenario), 'letters')).to.deep.equal([])
      }))
  }

  it('stays filtered after a restore', () =>
    packScenario(async (scenario) => {
      const { weir } = scenario
      for (const name of ['jobs', 'letters']) await weir.admin.createTopic({ name, partitions: 1 })
      await rejectJobs(scenario, ['jobs'], NAMED)
      await weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { unset: [KEY] })
      await scenario.backUp()
      await weir.admin.restoreTopic('letters', { newName: 'copy' })
      await weir.admin.waitForRestore({ topic: 'copy' })
      await scenario.destroy()
      const next = await scenario.addCluster('r', { brokers: 1 })
      await restore(next.weir)
      const image = next.cluster.image!
      const filtered = ['jobs', 'letters', 'copy'].filter((name) => isFiltered(image, topicByName(image, name)!))
      expect(filtered).to.deep.equal(['letters', 'copy'])
    }))

  it('is reported if its tier bypasses the filter', () =>
    packScenario(async ({ backUp, weir: { admin } }) => {
      for (const name of ['secret', 'letters']) await admin.createTopic({ name, partitions: 1 })
      const changes = [
        ['topic', 'secret', 'remote.backup.enable', 'false'],
        ['topic', 'letters', 'remote.storage.enable', 'true'],
        ['group', 'q', KEY, 'letters']
      ] as const
      const warningsOf = async ([scope, name, key, value]: (typeof changes)[number]) => {
        let warnings = ''
        await admin.alterConfigs({ scope, name }, { set: { [key]: value }, onWarning: (one) => (warnings += one) })
        return warnings
      }
      expect(await warningsOf(changes[0])).to.equal('')
      expect(await warningsOf(changes[1])).to.equal('')
      for (const change of changes.toReversed()) expect(await warningsOf(change)).to.match(/letters .*bucket/)
      await backUp()
      const { current, leftOut } = await admin.describeBackup()
      expect(current).to.equal(true)
      expect(leftOut.find(({ topic }) => topic === 'secret')!.message).to.include('tiered dead-letter topic')
    }))
})

describe('the cost of a backup', function () {
  this.timeout(240_000)
  const report = (figure: string) => void (this.ctx.test!.title += `: ${figure}`)

  it('is at most 1.5 times the needed bytes after 20 retention periods', () =>
    packScenario(async ({ store, weir, world }) => {
      const roundBytes = 100_000
      const configs = { 'retention.ms': String(RETENTION_MS / 2), 'segment.bytes': String(3.5 * roundBytes) }
      await weir.admin.createTopic({ name: 'brief', partitions: 1, configs })
      await weir.admin.createTopic({ name: 'permanent', partitions: 1 })
      await weir.admin.createTopic({ name: 'kept', partitions: 1, configs: COMPACTED })
      const producer = weir.producer(PLAIN)
      for (let round = 0; round < (20 * RETENTION_MS) / INTERVAL_MS; round++) {
        await Promise.all([
          producer.send({ topic: 'brief', value: new Uint8Array(roundBytes) }),
          producer.send({ topic: 'permanent', value: new Uint8Array(roundBytes / 20) }),
          producer.send({ topic: 'kept', key: `k${round % 20}`, value: new Uint8Array(200) }),
          world.sleep(INTERVAL_MS)
        ])
      }
      const ratio = storedBytes(store) / (await neededBytes(store))
      report(ratio.toFixed(2))
      expect(ratio).to.be.at.most(1.5)
    }))

  it('has no more requests per hour with more points', async () => {
    const perRound: number[] = []
    for (const points of [10, 100]) {
      await packScenario(async ({ store, weir, world }) => {
        store.pageSize = 1_000
        await weir.admin.createTopic({ name: 't', partitions: 1 })
        const producer = weir.producer()
        const requestsAfter = async (rounds: number) => {
          for (let round = 0; round < rounds; round++)
            await Promise.all([producer.send({ topic: 't', value: 'v' }), world.sleep(INTERVAL_MS)])
          return Object.values(store.counts).reduce((sum, count) => sum + count, 0)
        }
        const before = await requestsAfter(1.2 * points)
        const rounds = Math.max(points / 2, 50)
        perRound.push(((await requestsAfter(rounds)) - before) / rounds)
        expect(markers(store).length).to.be.within(0.7 * points, 1.5 * points)
      }, points * INTERVAL_MS)
    }
    report(`${perRound.map((one) => Math.round(60 * one)).join(' and ')} with 10 and 100, at a round per minute`)
    expect(perRound.at(-1)).to.be.at.most(perRound[0]!)
  })
})
