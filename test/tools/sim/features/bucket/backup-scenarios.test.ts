// Tests the restore points that a cluster writes, by reading them from the bucket.

import { expect } from 'chai'

import { batchBytesOf } from '../../../../../src/lib/archive/backup/extent.ts'
import { parseMarkerKey } from '../../../../../src/lib/archive/backup/keys.ts'
import { partitionKey } from '../../../../../src/lib/archive/backup/partition-index.ts'
import { readPoint, type RestorePoint } from '../../../../../src/lib/archive/backup/point.ts'
import type { ObjectSource } from '../../../../../src/lib/archive/object-ref.ts'
import { deferred } from '../../../../../src/lib/base/async.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { isControl } from '../../../../../src/lib/records/batch.ts'
import { batchesIn, markerAt, recordsOf } from '../../../../../src/lib/records/record.ts'
import { BUCKET_URL } from './bucket-scenario.ts'
import { fill, PACKED, restoreScenario, TIERED, type RestoreScenario } from './restore-scenario.ts'
import { numbered, produce } from '../../scenario-records.ts'
import { STORE_FAULTS, type SimObjectStore, type StoreRequest } from '../../sim-object-store.ts'
import { BucketContents } from '../../swarm/bucket/bucket-contents.ts'

const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.bytes': '1024',
  'delete.retention.ms': '500',
  'min.cleanable.dirty.ratio': '0'
}
const PATIENT = { 'remote.storage.timeout.ms': '60000', 'log.cleaner.backoff.ms': '200' }
const NO_RETENTION = { 'remote.backup.retention.ms': '0' }

function putOf(suffix: string) {
  return ({ operation, url }: StoreRequest) => operation === 'put' && url.endsWith(suffix)
}

function sourceOf({ objects }: SimObjectStore): ObjectSource {
  return {
    get: (key, decode, range) => {
      const bytes = objects.get(`${BUCKET_URL}/${key}`)
      if (bytes === undefined) throw new Error(`${key} is missing`)
      return Promise.resolve(decode(range ? bytes.subarray(range.position, range.position + range.length) : bytes))
    }
  }
}

function markers(store: SimObjectStore): string[] {
  return store.urls().flatMap((url) => parseMarkerKey(url.slice(BUCKET_URL.length + 1))?.key ?? [])
}

function packs(store: SimObjectStore): string[] {
  return store.urls().filter((url) => url.endsWith('.pack'))
}

function packBytes(store: SimObjectStore): number {
  return packs(store).reduce((sum, url) => sum + store.objects.get(url)!.length, 0)
}

function newest(store: SimObjectStore): Promise<RestorePoint> {
  return readPoint(sourceOf(store), markers(store).at(-1)!)
}

function entryOf({ image, partitions }: RestorePoint, topic: string, partition = 0) {
  return partitions.get(partitionKey({ topicId: image.topicIdByName.get(topic)!, partition }))!
}

/** Returns the start of each value, and COMMIT or ABORT for each marker. */
async function stored(store: SimObjectStore, topic: string, partition = 0, point?: RestorePoint): Promise<string[]> {
  const found: string[] = []
  const read = point ?? (await newest(store))
  for (const bytes of await new BucketContents(store).batchesOf(read, entryOf(read, topic, partition))) {
    for (const at of batchesIn(bytes)) {
      if (isControl(bytes, at)) found.push(markerAt(bytes, at)!.type)
      else
        for (const { value } of recordsOf(bytes, at))
          found.push(
            Buffer.from(value?.subarray(0, 20) ?? [])
              .toString()
              .trim()
          )
    }
  }
  return found
}

function logOf({ cluster }: RestoreScenario, topic: string) {
  return cluster.leaderOf(topic).broker!.replicas.partition(cluster.image!.topicIdByName.get(topic)!, 0)!.log
}

async function problemCodes({ weir }: RestoreScenario): Promise<string[]> {
  return (await weir.admin.describeBackup()).problems.map(({ code }) => code)
}

describe('a restore point', function () {
  this.timeout(120_000)

  it('has every commit in all of its partitions or in none, while brokers fail', () =>
    restoreScenario(
      { brokerConfig: { 'remote.upload.interval.ms': '100' } },
      async ({ backUp, cluster, store, weir, world }) => {
        await weir.admin.createTopic({ name: 't', partitions: 3 })
        await backUp()
        const first = markers(store).length
        let isRunning = true
        let roundStarted = deferred<void>()
        cluster.network.onMessage = (_host, _path, message) => {
          if ((message as { step?: string }).step !== 'prepare') return
          roundStarted.resolve()
          roundStarted = deferred()
        }
        const load = ['x', 'y', 'z'].map(async (transactionalId) => {
          const producer = weir.producer({ transactionalId })
          for (;;) {
            if (!isRunning) return
            await producer.transaction(async (one) => {
              await Promise.all([0, 1, 2].map((partition) => one.send({ topic: 't', partition, value: '' })))
              await roundStarted.promise
              await world.sleep(world.random.below(2) * 85 + world.random.below(15))
            })
          }
        })
        for (const broker of cluster.brokers) {
          await world.sleep(1_000)
          broker.kill()
          await world.sleep(1_000)
          broker.start()
        }
        isRunning = false
        await Promise.all(load)
        const counts = new Set<number>()
        for (const key of markers(store).slice(first)) {
          const point = await readPoint(sourceOf(store), key)
          const logs = await Promise.all([0, 1, 2].map((partition) => stored(store, 't', partition, point)))
          const commits = logs.map((log) => log.filter((value) => value === 'COMMIT').length)
          expect(new Set(commits).size, `commits ${commits.join()} in point ${point.sequence}`).to.equal(1)
          counts.add(commits[0]!)
        }
        expect(counts.size).to.be.above(10)
      }
    ))

  it('has no group state from after the ends of the topics', () =>
    restoreScenario(
      { brokerConfig: { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' } },
      async (scenario) => {
        const { backUp, cluster, store, weir, world } = scenario
        await weir.admin.createTopic({ name: 't', partitions: 3, replicationFactor: 1 })
        const consumer = weir.consumer({ group: 'g', topics: ['t'], from: 'start', autoCommit: false })
        await consumer.poll(5_000)
        const groups = cluster.leaderOf(OFFSETS_TOPIC)
        const partition = [0, 1, 2].find((one) => cluster.leaderOf('t', one) === groups)!
        const producer = weir.producer()
        const process = async (value: string) => {
          await producer.send({ topic: 't', partition, value })
          await consumer.poll(20_000)
          await consumer.commit()
        }
        await process('before')
        await backUp()
        const count = markers(store).length
        const groupsEnd = logOf(scenario, OFFSETS_TOPIC).highWatermark
        // A slow broker separates the two steps of the cut.
        const cutStarted = deferred<void>()
        cluster.network.onMessage = (_host, _path, message) => {
          if (!['groups', 'topics'].includes((message as { step: string }).step)) return
          cluster.network.onMessage = undefined
          cluster.brokers.findLast((one) => one !== groups)!.pause(600)
          cutStarted.resolve()
        }
        await cutStarted.promise
        await world.sleep(100)
        await process('between')
        await backUp()
        const point = await readPoint(sourceOf(store), markers(store)[count]!)
        expect(await stored(store, 't', partition, point)).to.deep.equal(['before', 'between'])
        expect(entryOf(point, OFFSETS_TOPIC).endOffset).to.equal(groupsEnd)
      }
    ))

  it('keeps what compaction and a trim remove between the cut and the upload', () =>
    restoreScenario({ brokers: 1, brokerConfig: PATIENT }, async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 'kept', partitions: 1, configs: COMPACTED })
      await weir.admin.createTopic({ name: 't', partitions: 1, configs: { 'segment.bytes': '1024' } })
      await until(async () => markers(store).length > 0 && (await newest(store)).image.topicIdByName.has('t'))
      // The next upload begins by reading the previous round.
      let delayed = 0
      const affects = ({ operation, url }: StoreRequest) =>
        operation === 'get' && url.endsWith('.round') && ++delayed > 0
      const heal = store.inject({ kind: 'slow', affects, delayMs: 10_000 })
      await weir.producer().send({ topic: 'kept', key: 'k', value: 'old' })
      await produce(weir, 't', ['trimmed'])
      await scenario.world.sleep(2_000)
      const count = markers(store).length
      expect(delayed).to.be.above(0)
      heal()
      await weir.producer().send({ topic: 'kept', key: 'k', value: 'new' })
      for (const topic of ['kept', 't']) await fill(weir, topic, 12)
      await weir.admin.trimPartition({ topic: 't', partition: 0 }, 12)
      await backUp()
      const point = await readPoint(sourceOf(store), markers(store)[count]!)
      expect(await stored(store, 'kept', 0, point)).to.deep.equal(['old'])
      expect(await stored(store, 't', 0, point)).to.deep.equal(['trimmed'])
      await until(() => logOf(scenario, 'kept').compaction.cleanedOffset > 2)
      await until(() => logOf(scenario, 't').segments.all[0]!.baseOffset > 0)
    }))

  it('lacks a value whose tombstone was purged during an outage, and shrinks with a compacted log', () =>
    restoreScenario({ brokers: 1, brokerConfig: PATIENT }, async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 'kept', partitions: 1, configs: COMPACTED })
      await weir.producer().send({ topic: 'kept', key: 'gone', value: 'deleted' })
      await backUp()
      const heal = store.inject({ kind: 'denied' })
      await weir.producer().send({ topic: 'kept', key: 'gone', value: null })
      await until(() => fill(weir, 'kept', 5).then(() => logOf(scenario, 'kept').compaction.purgedOffset > 1))
      heal()
      await backUp()
      expect(await stored(store, 'kept'))
        .to.include('4')
        .and.not.include('deleted')
      const topic = { scope: 'topic', name: 'kept' } as const
      await weir.admin.alterConfigs(topic, { set: { 'min.compaction.lag.ms': '600000' } })
      await fill(weir, 'kept', 100)
      await backUp()
      const bytes = async () => batchBytesOf(entryOf(await newest(store), 'kept').extents)
      expect(await bytes()).to.be.above(20_000)
      await weir.admin.alterConfigs(topic, { unset: ['min.compaction.lag.ms'] })
      await until(async () => (await bytes()) < 6_000)
      expect(await stored(store, 'kept')).to.include.members(['95', '96', '97', '98', '99'])
    }))

  it('follows the new branch after an unclean election, and names the partition until then', () =>
    restoreScenario({}, async (scenario) => {
      const { backUp, cluster, store, until, weir } = scenario
      await weir.admin.createTopic({
        name: 't',
        partitions: 1,
        replicationFactor: 2,
        configs: { 'min.insync.replicas': '1' }
      })
      await produce(weir, 't', ['shared'])
      await backUp()
      const state = () => cluster.image!.topics.get(cluster.image!.topicIdByName.get('t')!)!.partitions[0]!
      const leader = cluster.leaderOf('t')
      const follower = cluster.brokers.find((one) => one !== leader && state().replicas.includes(one.id))!
      follower.kill()
      await produce(weir, 't', ['dead'])
      await backUp()
      expect(await stored(store, 't')).to.deep.equal(['shared', 'dead'])
      leader.kill()
      follower.start()
      await until(
        async () =>
          (await weir.admin.describeBackup()).problems[0]?.message === 'cannot back up t-0: the partition has no leader'
      )
      const heal = store.inject({ kind: 'denied' })
      await weir.admin.alterConfigs(
        { scope: 'topic', name: 't' },
        { set: { 'unclean.leader.election.enable': 'true' } }
      )
      for (const value of ['new', 'newer']) await produce(weir, 't', [value])
      heal()
      await backUp()
      expect(await stored(store, 't')).to.deep.equal(['shared', 'new', 'newer'])
    }))

  it('regains a key that only a record of the dead branch had replaced', () =>
    restoreScenario({ brokerConfig: PATIENT }, async (scenario) => {
      const { backUp, cluster, store, until, weir } = scenario
      const configs = {
        ...COMPACTED,
        'segment.bytes': '1000000',
        'min.insync.replicas': '1',
        'unclean.leader.election.enable': 'true'
      }
      await weir.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 2, configs })
      const heal = store.inject({ kind: 'denied' })
      const producer = weir.producer({ compression: 'none' })
      const send = (key: string, value: string) => producer.send({ topic: 't', key, value: value.padEnd(900_000) })
      // The first pack ends before the branches part.
      for (const key of numbered('k', 11)) await send(key, key)
      const leader = cluster.leaderOf('t')
      const { replicas } = cluster.image!.topics.get(cluster.image!.topicIdByName.get('t')!)!.partitions[0]!
      const follower = cluster.brokers.find((one) => one !== leader && replicas.includes(one.id))!
      follower.kill()
      for (const key of numbered('k', 2)) await send(key, 'dead')
      await until(() => logOf(scenario, 't').compaction.cleanedOffset >= 12)
      heal()
      await backUp()
      leader.kill()
      follower.start()
      await until(async () => entryOf(await newest(store), 't').endOffset === 11)
      expect(await stored(store, 't')).to.deep.equal(numbered('k', 11))
    }))

  it('begins at the tier head, and leaves out excluded topics even if they are offline', () =>
    restoreScenario({}, async (scenario) => {
      const { backUp, cluster, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
      await weir.admin.createTopic({
        name: 'scratch',
        partitions: 1,
        replicationFactor: 1,
        configs: { 'remote.backup.enable': 'false' }
      })
      for (const topic of ['t', 'scratch']) await fill(weir, topic, 22)
      await until(() => logOf(scenario, 't').localLogStartOffset >= 20)
      await backUp()
      expect(entryOf(await newest(store), 't')).to.include({
        logStartOffset: 0,
        baseOffset: logOf(scenario, 't').tier.endOffset,
        endOffset: 22
      })
      expect(entryOf(await newest(store), 'scratch')).to.deep.include({ logStartOffset: 22, extents: [] })
      cluster.leaderOf('scratch').kill()
      await backUp()
      expect((await weir.admin.describeBackup()).leftOut.map(({ topic }) => topic)).to.deep.equal(['scratch'])
    }))
})

describe('the backup', function () {
  this.timeout(120_000)

  it('shares packs between partitions, writes nothing while idle, and continues after a failover', () =>
    restoreScenario(
      { brokerConfig: { 'remote.upload.interval.ms': '5000' } },
      async ({ backUp, cluster, store, weir }) => {
        await weir.admin.createTopic({ name: 't', partitions: 60 })
        const producer = weir.producer()
        await Promise.all(numbered('v', 60).map((value, partition) => producer.send({ topic: 't', partition, value })))
        await backUp()
        const urls = store.urls()
        const bytes = packBytes(store)
        expect(packs(store).length).to.be.within(3, 6)
        await backUp()
        expect(store.urls()).to.deep.equal(urls)
        cluster.brokers[0]!.kill()
        await backUp()
        expect(packBytes(store)).to.equal(bytes)
        for (const [partition, value] of numbered('v', 60).entries())
          expect(await stored(store, 't', partition)).to.deep.equal([value])
      }
    ))

  it('keeps the progress of a long first upload across a crash', () =>
    restoreScenario({ brokers: 1, brokerConfig: PATIENT }, async (scenario) => {
      const { backUp, cluster, store, until, weir } = scenario
      await weir.admin.createTopic({
        name: 't',
        partitions: 1,
        configs: { ...PACKED, 'remote.backup.enable': 'false' }
      })
      const producer = weir.producer({ compression: 'none' })
      for (const value of numbered('v', 45)) await producer.send({ topic: 't', key: value, value: value.padEnd(1e6) })
      await backUp()
      const heal = store.inject({ kind: 'slow', affects: putOf('.pack'), delayMs: 31_000 })
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { unset: ['remote.backup.enable'] })
      await until(async () => (await problemCodes(scenario)).includes('catching-up'), 120_000)
      expect(entryOf(await newest(store), 't').extents).to.deep.equal([])
      cluster.brokers[0]!.kill()
      heal()
      cluster.brokers[0]!.start()
      await backUp()
      expect(await stored(store, 't')).to.deep.equal(numbered('v', 45))
      expect(packBytes(store)).to.be.below(46e6)
    }))

  it('keeps chains short, and sweeps whatever the retained points do not need', () =>
    restoreScenario(
      { brokers: 1, brokerConfig: { 'remote.upload.interval.ms': '200', 'remote.backup.retention.ms': '1000' } },
      async ({ backUp, store, until, weir }) => {
        for (const name of ['large', 'small']) await weir.admin.createTopic({ name, partitions: 1, configs: PACKED })
        const producer = weir.producer({ compression: 'none' })
        for (const value of numbered('v', 36)) {
          await Promise.all([
            producer.send({ topic: 'small', key: value, value }),
            producer.send({ topic: 'large', key: value, value: value.padEnd(270_000) })
          ])
          await backUp()
        }
        expect(markers(store).length).to.be.within(2, 8)
        for (const topic of ['large', 'small']) {
          expect(entryOf(await newest(store), topic).extents.length).to.be.below(17)
          expect(await stored(store, topic)).to.deep.equal(numbered('v', 36))
          const oldest = await stored(store, topic, 0, await readPoint(sourceOf(store), markers(store)[0]!))
          expect(oldest).to.deep.equal(numbered('v', 36).slice(0, oldest.length))
        }
        await weir.admin.trimPartition({ topic: 'large', partition: 0 }, 26)
        await until(() => packBytes(store) < 12 * 270_000)
        expect(await stored(store, 'large')).to.deep.equal(numbered('v', 36).slice(26))
        await weir.admin.deleteTopic('large')
        await until(() => packBytes(store) < 10_000 && markers(store).length === 1)
        expect(await stored(store, 'small')).to.deep.equal(numbered('v', 36))
      }
    ))

  it('retains the state before a mistake, however long the cluster was idle', () =>
    restoreScenario(
      { brokers: 1, brokerConfig: { 'remote.backup.retention.ms': '10000' } },
      async ({ store, until, weir, world }) => {
        await weir.admin.createTopic({ name: 't', partitions: 1 })
        await produce(weir, 't', ['a'])
        await world.sleep(25_000)
        await weir.admin.deleteTopic('t', { purge: true })
        await world.sleep(9_000)
        expect(await stored(store, 't', 0, await readPoint(sourceOf(store), markers(store)[0]!))).to.deep.equal(['a'])
        await until(() => !store.urls().some((url) => /\.(pack|part)$/.test(url)))
      }
    ))

  it('reports each fault of the bucket, and recovers from it', () =>
    restoreScenario({ brokers: 1, brokerConfig: NO_RETENTION }, async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await backUp()
      for (const kind of STORE_FAULTS) {
        const heal = store.inject({ kind })
        await produce(weir, 't', [kind])
        await until(async () => (await problemCodes(scenario)).includes('bucket'))
        heal()
        await backUp()
      }
      await until(async () => packs(store).length === entryOf(await newest(store), 't').extents.length)
      expect(await stored(store, 't')).to.deep.equal(STORE_FAULTS)
    }))

  it('does not delay other commits while one cannot get its markers', () =>
    restoreScenario(
      { brokerConfig: { 'remote.upload.interval.ms': '100' } },
      async ({ cluster, until, weir, world }) => {
        await weir.admin.createTopic({ name: 't', partitions: 1 })
        await weir.admin.createTopic({ name: 'stuck', partitions: 1, configs: { 'min.insync.replicas': '3' } })
        await weir.producer({ transactionalId: 'x' }).transaction(async (one) => {
          await one.send({ topic: 'stuck', value: '' })
          cluster.brokers.find((broker) => broker !== cluster.leaderOf('stuck'))!.kill()
          await world.sleep(5_000)
        })
        await until(async () =>
          (await weir.admin.describeBackup()).problems.some(({ message }) => message.includes('markers'))
        )
        const producer = weir.producer({ transactionalId: 'y' })
        const startMs = world.nowMs
        for (let count = 0; count < 10; count++) {
          await producer.transaction((one) => one.send({ topic: 't', value: '' }))
          await world.sleep(100)
        }
        expect(world.nowMs - startMs).to.be.below(2_500)
      }
    ))

  it('publishes a point whose coordinator failed after committing it', () =>
    restoreScenario({}, async (scenario) => {
      const { backUp, cluster, store, until, weir } = scenario
      await backUp()
      const heal = store.inject({ kind: 'denied', affects: putOf('.point') })
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await until(async () => (await problemCodes(scenario)).includes('bucket'))
      const { sequence } = cluster.image!.backup!.newest!
      expect((await weir.admin.describeBackup()).newest!.sequence).to.be.below(sequence)
      cluster.brokers[0]!.kill()
      heal()
      await backUp()
      expect(markers(store).map((key) => parseMarkerKey(key)!.sequence)).to.include(sequence)
    }))

  it('replaces objects that disappear', () =>
    restoreScenario({ brokers: 1, brokerConfig: NO_RETENTION }, async ({ backUp, store, weir, world }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'])
      await backUp()
      for (const suffix of ['.pack', '.index', '.metadata', '.round', '.point']) {
        for (const url of store.urls()) if (url.endsWith(suffix)) store.lose(url)
        await world.sleep(15_000)
        expect(await stored(store, 't'), suffix).to.deep.equal(['a'])
      }
    }))
})
