// Tests that the restore points of a standby have each of the source's transactions in all partitions or in none.

import { expect } from 'chai'

import type { BackupDependencies } from '../../../../../broker/features/bucket/backup/dependencies.ts'
import { UNKNOWN_CHANGE } from '../../../../../broker/features/bucket/backup/log-changes.ts'
import { planPartialPoint } from '../../../../../broker/features/bucket/backup/partial-point.ts'
import type { Chain } from '../../../../../src/lib/archive/backup/partition-index.ts'
import { readPoint } from '../../../../../src/lib/archive/backup/point.ts'
import type { TransactionalProducer, Weir } from '../../../../../src/client/types.ts'
import { currentBackup } from '../../../../../src/lib/metadata/backup.ts'
import { isControl, producerId } from '../../../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../../../src/lib/records/record.ts'
import type { InspectBackupRequest } from '../../../../../src/lib/rpc/messages.ts'
import { readBatches } from '../../../../support/backup-chains.ts'
import { BUCKET_URL } from './bucket-scenario.ts'
import { contents, restore, restoreScenario, type RestoreScenario } from './restore-scenario.ts'
import { produce } from '../../scenario-records.ts'
import { BucketContents, keyOf } from '../../swarm/bucket/bucket-contents.ts'

/** Mirrors topic `t`, whose two partitions have different leaders at the source. */
async function addSource({ addCluster, weir }: RestoreScenario) {
  const source = await addCluster('s', { brokers: 2, brokerConfig: { 'remote.storage.url': '' } })
  const { brokers } = source.cluster
  await source.weir.admin.createTopic({ name: 't', assignment: brokers.map(({ id }) => [id]) })
  await weir.admin.createMirror({ name: 'm', source: { bootstrap: [brokers[0]!.kafkaAddress] } })
  await weir.admin.waitForMirror('m')
  return { ...source, cutSecond: () => source.cluster.split([brokers[1]!.name], ['b1']) }
}

async function commit(producer: TransactionalProducer, value: string): Promise<void> {
  await producer.transaction(async (one) => {
    for (const partition of [0, 1]) await one.send({ topic: 't', partition, value })
  })
}

async function replace({ addCluster, cluster }: RestoreScenario): Promise<Weir> {
  for (const node of cluster.nodes) node.kill()
  return (await addCluster('r', { brokers: 1 })).weir
}

/** Backs up one transaction, copies half of another, and destroys the source. */
async function loseSource(scenario: RestoreScenario): Promise<void> {
  const { backUp, until, weir } = scenario
  const source = await addSource(scenario)
  const producer = source.weir.producer({ transactionalId: 'p' })
  await commit(producer, 'whole')
  await weir.admin.waitForMirror('m')
  await backUp()
  source.cutSecond()
  await commit(producer, 'half')
  await until(async () => (await contents(weir, 't')).length === 3)
  await source.weir.close()
  for (const node of source.cluster.nodes) node.kill()
}

/** Copies the half in topic `a` of a transaction, but not that in `b`. */
async function copyHalf({ addCluster, backUp, until, weir }: RestoreScenario) {
  const source = await addCluster('s', { brokers: 2, brokerConfig: { 'remote.storage.url': '' } })
  const { brokers } = source.cluster
  for (const [at, name] of ['a', 'b'].entries())
    await source.weir.admin.createTopic({ name, assignment: [[brokers[at]!.id]] })
  for (const [at, include] of [['a'], ['b']].entries()) {
    const name = `m${at}`
    await weir.admin.createMirror({ name, source: { bootstrap: [brokers[0]!.kafkaAddress] }, topics: { include } })
    await weir.admin.waitForMirror(name)
  }
  await backUp()
  await weir.admin.pauseMirror('m1')
  await source.weir.producer({ transactionalId: 'p' }).transaction(async (one) => {
    for (const topic of ['a', 'b']) await one.send({ topic, value: 'x' })
  })
  await until(async () => (await contents(weir, 'a')).length === 1)
}

describe('the backup of a standby', () => {
  it('leaves out half a transaction that spans two mirrors of one source', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      await copyHalf(scenario)
      await scenario.world.sleep(8_000)
      const next = await replace(scenario)
      await restore(next)
      expect(await contents(next, 'a', 'b')).to.deep.equal([])
    }))

  for (const isResumed of [false, true]) {
    it(`${isResumed ? 'completes' : 'names'} a transaction that spans a promoted and a mirrored topic`, () =>
      restoreScenario({ brokers: 1 }, async (scenario) => {
        const { weir, world } = scenario
        await copyHalf(scenario)
        await weir.admin.promoteMirror('m0')
        await produce(weir, 'a', ['own'])
        await world.sleep(4_000)
        if (isResumed) await weir.admin.resumeMirror('m1')
        await world.sleep(4_000)
        const next = await replace(scenario)
        expect((await restore(next)).includes('mirrored-transaction')).to.equal(!isResumed)
        expect(await contents(next, 'a', 'b')).to.have.length(isResumed ? 3 : 2)
      }))
  }

  it('keeps that warning if the upload of the missing half fails', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { cluster, store, weir, world } = scenario
      await copyHalf(scenario)
      await weir.admin.promoteMirror('m0')
      await world.sleep(4_000)
      const image = cluster.image!
      const previous = await readPoint(new BucketContents(store), currentBackup(image)!.newest!.key)
      const lagging = `${image.topicIdByName.get('b')!}:0`
      const call = (_id: number, _method: unknown, { logs }: InspectBackupRequest) =>
        Promise.resolve({ changes: logs.map(({ key }) => ({ ...UNKNOWN_CHANGE, isUnchanged: key !== lagging })) })
      const deps = { brokerCalls: { call }, clock: { wallMs: () => 0 }, config: {} } as unknown as BackupDependencies
      const bounded = new Set([image.mirrors.get('m1')!.sourceClusterId])
      const point = await planPartialPoint(deps, { bounded, failed: new Set([lagging]), image, isHeld: true }, previous)
      expect(point!.entries.filter((one) => one.maySplitTransaction)).to.have.length(1)
    }))

  it('names the transactions of a source that is itself a mirror', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { addCluster, weir, world } = scenario
      const middle = await addCluster('m', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      const source = await addSource({ ...scenario, weir: middle.weir })
      const broker = middle.cluster.brokers[0]!
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: [broker.kafkaAddress] } })
      await weir.admin.waitForMirror('m')
      source.cluster.split([source.cluster.brokers[1]!.name], [broker.name])
      await commit(source.weir.producer({ transactionalId: 'p' }), 'half')
      await world.sleep(5_000)
      const next = await replace(scenario)
      expect(await restore(next)).to.include('mirrored-transaction')
      expect(await contents(next, 't')).to.deep.equal(['t-0@0=half'])
    }))

  it('leaves out half a transaction of a lost source, and continues for other topics', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { weir, world } = scenario
      await loseSource(scenario)
      await weir.admin.createTopic({ name: 'own', partitions: 1 })
      await produce(weir, 'own', ['a'])
      await world.sleep(8_000)
      const next = await replace(scenario)
      const warnings = await restore(next)
      expect(await contents(next, 't', 'own')).to.deep.equal(['own-0@0=a', 't-0@0=whole', 't-1@0=whole'])
      expect(warnings).to.include('stale').and.not.include('mirrored-transaction')
    }))

  it('saves and names that half if the source stays lost, despite restarts and an expired producer', () => {
    const brokerConfig = { 'remote.upload.interval.ms': '10000', 'producer.id.expiration.ms': '60000' }
    return restoreScenario({ brokers: 1, brokerConfig }, async (scenario) => {
      const { cluster, until, world } = scenario
      await loseSource(scenario)
      await world.sleep(500_000)
      cluster.brokers[0]!.kill()
      cluster.brokers[0]!.start()
      await world.sleep(450_000)
      expect(JSON.stringify(await scenario.weir.admin.describeHealth())).to.include(
        'may split a transaction of mirror m'
      )
      cluster.brokers[0]!.kill()
      cluster.brokers[0]!.start()
      await until(() => cluster.isFullyUp)
      await world.sleep(30_000)
      const next = await replace(scenario)
      const plan = await next.admin.restoreCluster({ from: BUCKET_URL })
      expect(plan.warnings.find(({ code }) => code === 'mirrored-transaction')?.message).to.match(/ in t-0$/)
      await next.admin.waitForRestore({ timeoutMs: 60_000 })
      const { warnings } = await next.admin.promoteMirror('m', { force: true })
      expect(await contents(next, 't')).to.include('t-0@2=half')
      expect(warnings.map(({ code }) => code)).to.include('transaction')
    })
  })

  it('is complete while a transaction stays open, and after a restart without the source', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { backUp, cluster, until, weir, world } = scenario
      const source = await addSource(scenario)
      const producer = source.weir.producer({ transactionalId: 'p' })
      await commit(producer, 'first')
      await producer.transaction(async (one) => {
        await one.send({ topic: 't', partition: 0, value: 'open' })
        await commit(source.weir.producer({ transactionalId: 'other' }), 'second')
        await world.sleep(5_000)
        expect((await weir.admin.describeBackup()).ageMs).to.be.below(2_000)
      })
      await world.sleep(1_000)
      await backUp()
      for (const node of [...source.cluster.nodes, ...cluster.brokers]) node.kill()
      cluster.brokers[0]!.start()
      await until(() => cluster.isFullyUp)
      await backUp()
      const next = await replace(scenario)
      expect(await restore(next)).to.not.include('mirrored-transaction')
      expect(await contents(next, 't')).to.have.length(5)
    }))

  it('continues after a topic was deleted at the source, and names only its copy', () =>
    restoreScenario({ brokers: 1 }, async (scenario) => {
      const { weir, world } = scenario
      const source = await addSource(scenario)
      const producer = source.weir.producer({ transactionalId: 'p' })
      await source.weir.admin.createTopic({ name: 'gone', partitions: 1 })
      await producer.transaction((one) => one.send({ topic: 'gone', value: 'kept' }))
      await world.sleep(30_000)
      await source.weir.admin.deleteTopic('gone')
      await commit(producer, 'later')
      await world.sleep(60_000)
      expect((await weir.admin.describeBackup()).problems).to.deep.equal([])
      const next = await replace(scenario)
      const { warnings } = await next.admin.restoreCluster({ from: BUCKET_URL })
      const named = warnings.filter(({ code }) => code === 'mirrored-transaction')
      expect(named.map(({ topic }) => topic)).to.deep.equal(['gone'])
      await next.admin.waitForRestore({ timeoutMs: 60_000 })
      expect(await contents(next, 'gone', 't')).to.deep.equal(['gone-0@0=kept', 't-0@0=later', 't-1@0=later'])
    }))

  it('has only complete points with whole transactions while producers commit without a pause', () =>
    restoreScenario({ brokers: 2, brokerConfig: { 'remote.upload.interval.ms': '200' } }, async (scenario) => {
      const { cluster, store, world } = scenario
      const source = await addSource(scenario)
      const endMs = world.nowMs + 1_000
      const run = async (transactionalId: string) => {
        const producer = source.weir.producer({ transactionalId })
        for (let count = 0; world.nowMs < endMs; count++) await commit(producer, `${transactionalId}${count}`)
      }
      await Promise.all(['a', 'b', 'c', 'd'].map(run))
      const bucket = new BucketContents(store)
      const topicId = cluster.image!.topicIdByName.get('t')!
      const counts = new Set<number>()
      for (const url of store.urls().filter((one) => one.endsWith('.point'))) {
        const point = await readPoint(bucket, keyOf(url))
        const backups = [...point.partitions.values()].filter((one) => one.topicId === topicId)
        expect(backups.some((one) => one.isStale || one.maySplitTransaction)).to.equal(false)
        const [first = [], second = []] = await Promise.all(backups.map((one) => committers(bucket, one)))
        expect(first).to.deep.equal(second)
        counts.add(first.length)
      }
      expect(counts.size).to.be.at.least(4)
    }))
})

/** Returns the producer id of each marker, sorted. */
async function committers(bucket: BucketContents, chain: Chain): Promise<number[]> {
  const ids: number[] = []
  for await (const bytes of readBatches(bucket, chain))
    for (const at of batchesIn(bytes)) if (isControl(bytes, at)) ids.push(producerId(bytes, at))
  return ids.sort((a, b) => a - b)
}
