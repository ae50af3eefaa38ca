// Tests restoring one topic into the running cluster.

import { expect } from 'chai'

import { recoveredImage } from '../../../../../controller/state/recovered-metadata.ts'
import { decodeRecord, encodeRecords } from '../../../../../src/lib/metadata/codec.ts'
import { dataLosses } from '../../../../../src/lib/metadata/data-loss.ts'
import { MetadataDelta } from '../../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, recordsOf, topicByName } from '../../../../../src/lib/metadata/image.ts'
import { contents, fill, localStart, restoreScenario, TIERED } from './restore-scenario.ts'
import { produce } from '../../scenario-records.ts'

const COPY = { topic: 'copy', timeoutMs: 60_000 }

describe('a topic restore', function () {
  this.timeout(120_000)

  it('copies an earlier state of a tiered topic, which is then writable, extensible and backed up', () =>
    restoreScenario({}, async (scenario) => {
      const { addCluster, backUp, destroy, until, weir } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
      await admin.drainBroker(scenario.cluster.leaderOf('t').id)
      await fill(weir, 't', 17)
      await until(() => localStart(scenario, 't') > 10)
      await backUp()
      const atMs = (await admin.describeBackup()).newest!.timeMs
      const before = (await contents(weir, 't')).map((record) => record.replace('t', 'copy'))
      await produce(weir, 't', ['late'])
      await backUp()
      await admin.restoreTopic('t', { newName: 'copy', atMs })
      await admin.waitForRestore(COPY)
      await admin.addPartitions('copy', 2)
      for (const partition of [0, 1]) await weir.producer().send({ topic: 'copy', partition, value: 'new' })
      const after = [...before, 'copy-0@17=new', 'copy-1@0=new']
      expect(await contents(weir, 'copy')).to.have.members(after)
      expect(await contents(weir, 't')).to.have.length(18)
      const { url: from } = await admin.describeBackup()
      await destroy()
      const next = await addCluster('r', { brokers: 1 })
      await next.weir.admin.restoreCluster({ from })
      await next.weir.admin.waitForRestore({ timeoutMs: 60_000 })
      expect(await contents(next.weir, 'copy')).to.have.members(after)
    }))

  it('suggests a point from before a topic was left out of the backup', () =>
    restoreScenario({ brokers: 1 }, async ({ backUp, weir }) => {
      const { admin } = weir
      const hint = () => admin.restoreTopic('t', { newName: 'copy' }).catch((error: { hint: string }) => error.hint)
      await admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'])
      await backUp()
      const time = new Date((await admin.describeBackup()).newest!.timeMs).toISOString()
      await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'remote.backup.enable': 'false' } })
      await backUp()
      expect(await hint()).to.include(`--at ${time}`)
      await admin.deleteTopic('t')
      await backUp()
      expect(await hint()).to.include(`--at ${time}`)
    }))

  it('returns a purged topic under its name without expiring its records, and rejects what it cannot do', () =>
    restoreScenario({ brokers: 1 }, async ({ backUp, weir, world }) => {
      const { admin } = weir
      const failure = (...request: Parameters<typeof admin.restoreTopic>) =>
        admin.restoreTopic(...request).catch(String)
      await admin.createTopic({ name: 't', partitions: 1, configs: { 'retention.ms': '5000' } })
      await admin.createTopic({ name: 'scratch', partitions: 1, configs: { 'remote.backup.enable': 'false' } })
      await produce(weir, 't', ['a'])
      await backUp()
      const atMs = (await admin.describeBackup()).newest!.timeMs
      expect(await failure('t')).to.include('already exists')
      expect(await failure('t', { newName: '__consumer_offsets' })).to.include('is internal')
      expect(await failure('scratch', { newName: 'copy' })).to.include('excludes topic scratch')
      await admin.deleteTopic('t')
      await admin.purgeDeletedTopic('t')
      await backUp()
      expect(await failure('t')).to.include('has no topic t')
      expect(await failure('t', { atMs: 1 })).to.include('the oldest restore point')
      await admin.restoreTopic('t', { atMs, validateOnly: true })
      expect((await admin.describeRestore({ topic: 't' })).state).to.equal('none')
      await admin.restoreTopic('t', { atMs })
      await admin.waitForRestore({ ...COPY, topic: 't' })
      await world.sleep(10_000)
      expect(await contents(weir, 't')).to.deep.equal(['t-0@0=a'])
    }))

  it('keeps its point and lets backups continue while damage stops it, and resumes on request', () =>
    restoreScenario({ brokers: 1, brokerConfig: { 'remote.backup.retention.ms': '8000' } }, async (scenario) => {
      const { backUp, cluster, store, weir, world } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      for (const value of ['first', 'second']) {
        await produce(weir, 't', [value.padEnd(80_000)])
        await backUp()
      }
      const atMs = (await admin.describeBackup()).newest!.timeMs
      await admin.deleteTopic('t')
      await admin.purgeDeletedTopic('t')
      for (const [url, bytes] of store.objects)
        if (Buffer.from(bytes).includes('first ')) store.objects.set(url, new Uint8Array(bytes.length))
      await admin.restoreTopic('t', { newName: 'copy', atMs })
      expect(await admin.waitForRestore(COPY).catch(String)).to.include('copy-0: offsets 0 to 0')
      await backUp()
      await world.sleep(20_000)
      const stopped = async () => (await admin.describeBackup()).problems.find(({ code }) => code === 'topic-restore')
      expect((await stopped())?.message).to.match(/cannot expire.*delete the topic.*--accept-loss/)
      await admin.restoreTopic('t', { newName: 'copy', acceptLoss: true })
      await admin.waitForRestore(COPY)
      expect(await contents(weir, 'copy')).to.deep.equal(['copy-0@1=second'])
      expect(dataLosses(cluster.image!)[0]).to.include({ topic: 'copy', fromOffset: 0, toOffset: 1 })
      expect(await stopped()).to.equal(undefined)
      const [loss] = (await admin.listDataLosses()).losses
      expect(loss).to.include({ cause: 'disk-fault', detail: 'backup-damage' })
      const finding = (await admin.explain({ topic: 'copy' })).findings.find(({ code }) => code === 'data-loss')!
      expect(finding.message + finding.nextStep)
        .to.include('damaged backup')
        .and.not.match(/quarantine|reuse|disk|epoch/)
      expect(await admin.acknowledgeDataLosses(loss!)).to.deep.equal({ acknowledged: 1 })
      const reloaded = new MetadataDelta(EMPTY_IMAGE)
      for (const bytes of encodeRecords(recordsOf(recoveredImage(cluster.image!, 1e8))))
        reloaded.replay(decodeRecord(bytes))
      const { gaps, source } = topicByName(reloaded.apply(1e8), 'copy')!
      expect(gaps).to.deep.equal([{ partition: 0, fromOffset: 0, toOffset: 1 }])
      expect(source).to.include({ acceptsLoss: true, isDone: true, pointTimeMs: atMs })
    }))

  for (const isPurged of [false, true]) {
    it(`offers the last point of a ${isPurged ? 'purged' : 'deleted'} topic, and can be repeated when it is done`, () =>
      restoreScenario({ brokers: 1 }, async ({ backUp, weir }) => {
        const { admin } = weir
        const write = async (name: string, count: number) => {
          await admin.createTopic({ name, partitions: 1 })
          for (let index = 0; index < count; index++) await produce(weir, name, ['a']).then(() => backUp())
        }
        await write('before', 8)
        await write('t', 2)
        await admin.deleteTopic('t')
        if (isPurged) await admin.purgeDeletedTopic('t')
        await write('after', 9)
        const hint = await admin.restoreTopic('t').then(String, (error: { hint: string }) => error.hint)
        expect(hint).to.match(/--at \S+Z/)
        expect(hint.includes('weir topic undelete t')).to.equal(!isPurged)
        const atMs = Date.parse(/--at (\S+Z)/.exec(hint)![1]!)
        const warnings = async () => (await admin.restoreTopic('t', { atMs })).warnings.map(({ code }) => code)
        expect((await warnings()).includes('undelete')).to.equal(!isPurged)
        await admin.waitForRestore({ ...COPY, topic: 't' })
        expect(await warnings()).to.deep.equal(['finished'])
        expect(await contents(weir, 't')).to.have.length(2)
        expect(await admin.restoreTopic('t').catch(String)).to.match(/already exists.*restore.*has finished/)
      }))
  }

  it('counts toward the mutation quota, unless it is a dry run', () =>
    restoreScenario({ brokers: 1 }, async ({ backUp, weir: { admin } }) => {
      await admin.createTopic({ name: 't', partitions: 4 })
      await backUp()
      await admin.setQuota({ user: 'ANONYMOUS' }, { controller_mutation_rate: 0.001 })
      await admin.restoreTopic('t', { newName: 'copy', validateOnly: true })
      await admin.restoreTopic('t', { newName: 'copy' })
      expect(await admin.restoreTopic('t', { newName: 'other' }).then(() => 'restored', String)).to.include('quota')
    }))
})
