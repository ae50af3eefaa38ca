// Tests that a standby cluster takes over queues with their settings and their unfinished and delayed jobs.

import { expect } from 'chai'

import { NODE } from '../../../../../src/lib/base/principal.ts'
import { mirrorScenario, type MirrorScenario } from './mirror-scenario.ts'

const WAIT = { timeoutMs: 60_000 }
const QUEUE = { scope: 'group', name: 'q' } as const
const WORKER = { group: 'q', topics: ['t'] }
const DELAY_MS = 30_000

/** Mirrors a topic whose second job is delayed. */
async function mirrorJobs({ from, source, target }: MirrorScenario): Promise<void> {
  await source.weir.admin.createTopic({ name: 't', partitions: 1 })
  const producer = source.weir.producer({ compression: 'gzip' })
  await producer.send({ topic: 't', value: 'first' })
  await producer.send({ topic: 't', value: 'delayed', delayMs: DELAY_MS })
  await producer.send({ topic: 't', value: 'last' })
  await producer.close()
  await target.weir.admin.createMirror({ name: 'm', source: { bootstrap: from } })
  await target.weir.admin.waitForMirror('m', WAIT)
}

describe('simulated mirrors: queues', () => {
  it('continue with the unfinished jobs, with their settings and due times', () =>
    mirrorScenario({}, async (scenario) => {
      const { separate, source, target, until } = scenario
      const { admin } = target.weir
      await mirrorJobs(scenario)
      const done: string[] = []
      const worker = source.weir.worker(
        { ...WORKER, attempts: 20, ordering: 'key' },
        (job) => void done.push(job.text())
      )
      await until(() => done.length === 2)
      await worker.close()
      const settings = () => Object.fromEntries(target.cluster.image!.configs.groups.get('q') ?? [])
      await source.weir.admin.pauseQueue('q')
      await until(() => settings()['share.paused'] === 'true')
      await source.weir.admin.alterConfigs(QUEUE, { unset: ['share.paused'] })
      const { warnings } = await admin.waitForMirror('m', WAIT)
      expect(warnings).to.deep.equal([])
      expect(settings()).to.deep.equal({
        'share.delivery.count.limit': '20',
        'share.hold.enable': 'true',
        'share.mirror.copied': `${target.cluster.image!.mirrors.get('m')!.id},share.delivery.count.limit=20,share.hold.enable=true,share.ordering=key`,
        'share.ordering': 'key',
        'share.worker.options': 'share.delivery.count.limit=20,share.ordering=key'
      })
      expect(await admin.verifyMirror('m')).to.include({ identical: true, records: 3 })
      separate()
      await admin.promoteMirror('m', { force: true })
      const standby = target.weir.worker(WORKER, (job) => void done.push(job.text()))
      await until(() => done.includes('delayed'))
      await standby.close()
      expect(done).to.deep.equal(['first', 'last', 'delayed'])
    }))

  it('keep a setting that was changed on the standby, and follow the others', () =>
    mirrorScenario({}, async (scenario) => {
      const { source, target, world } = scenario
      const original = source.weir.admin
      const { admin } = target.weir
      const warnings = async () => (await admin.waitForMirror('m', WAIT)).warnings.map(({ message }) => message).join()
      const setting = (key: string) => target.cluster.image!.configs.groups.get('q')?.get(key)
      await mirrorJobs(scenario)
      await original.resetQueue('q', 'start', { partitions: [{ topic: 't', partition: 0 }], execute: true })
      await original.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '7' } })
      expect(await warnings()).to.equal('')
      await admin.pauseQueue('q')
      await admin.alterConfigs(QUEUE, { unset: ['share.delivery.count.limit'] })
      await original.pauseQueue('q')
      await warnings()
      await original.resumeQueue('q')
      await original.alterConfigs(QUEUE, { set: { 'share.ordering': 'key', 'share.delivery.count.limit': '8' } })
      await admin.updateMirror('m', { bytesPerSecond: 1_000_000 })
      const warning = await warnings()
      const keys = ['share.paused', 'share.delivery.count.limit', 'share.ordering']
      expect(keys.map(setting)).to.deep.equal(['true', undefined, 'key'])
      expect(warning).to.include('config alter group q --set share.delivery.count.limit=7 --unset share.paused')

      await admin.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '7' }, unset: ['share.paused'] })
      expect([await warnings(), setting('share.delivery.count.limit')]).to.deep.equal(['', '8'])

      const trial = target.weir.worker({ ...WORKER, attempts: 3 }, () => undefined)
      await world.sleep(5_000)
      await trial.close()
      expect(setting('share.delivery.count.limit')).to.equal('3')
      await admin.deleteQueue('q')
      expect([await warnings(), setting('share.delivery.count.limit')]).to.deep.equal(['', '8'])
    }))

  it('warn at the creation of the settings here that their first copy replaces', () =>
    mirrorScenario({}, async ({ from, source, target }) => {
      const original = source.weir.admin
      const { admin } = target.weir
      await original.createTopic({ name: 't', partitions: 1 })
      await original.resetQueue('q', 'start', { partitions: [{ topic: 't', partition: 0 }], execute: true })
      await original.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '7', 'share.ordering': 'key' } })
      const set = { 'share.delivery.count.limit': '3', 'share.ordering': 'key', 'share.paused': 'true' }
      for (const name of ['q', 'other']) await admin.alterConfigs({ ...QUEUE, name }, { set })
      const create = async (validateOnly: boolean) => {
        const { warnings } = await admin.createMirror({ name: 'm', source: { bootstrap: from }, validateOnly })
        return warnings.map(({ message }) => message)
      }
      for (const validateOnly of [true, false]) {
        expect(await create(validateOnly)).to.deep.equal([
          'group q: copying the queue replaces settings that are stored here; to keep them, wait for its first copy, ' +
            'and run `weir config alter group q --set share.delivery.count.limit=3 --set share.paused=true`'
        ])
      }
      await admin.waitForMirror('m', WAIT)
      expect(target.cluster.image!.configs.groups.get('q')!.get('share.delivery.count.limit')).to.equal('7')
      await admin.deleteMirror('m', { deleteTopics: true })
      expect(await create(true)).to.deep.equal([])
    }))

  for (const featureLevel of [3, 4]) {
    it(`report the settings that a later queue has replaced, at feature level ${featureLevel}`, () =>
      mirrorScenario(
        { target: { controllerConfig: { 'initial.feature.level': String(featureLevel) } } },
        async (scenario) => {
          const original = scenario.source.weir.admin
          const { admin } = scenario.target.weir
          const warnings = async () => (await admin.waitForMirror('m', WAIT)).warnings.map((one) => one.message).join()
          await admin.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '3', 'share.ordering': 'key' } })
          await mirrorJobs(scenario)
          await original.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '7' } })
          await original.resetQueue('q', 'start', { partitions: [{ topic: 't', partition: 0 }], execute: true })
          const remedy = '`weir config alter group q --set share.delivery.count.limit=3 --set share.ordering=key`'
          expect(await warnings()).to.include(remedy)
          await original.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '8' } })
          expect(await warnings()).to.include(remedy)
          expect(JSON.stringify(await admin.promoteMirror('m'))).to.include(remedy)
        }
      ))
  }

  it('report replaced settings until they are restored or dismissed', () =>
    mirrorScenario({}, async (scenario) => {
      const original = scenario.source.weir.admin
      const { admin } = scenario.target.weir
      const warnings = async () => (await admin.waitForMirror('m', WAIT)).warnings.map((one) => one.message).join()
      await admin.alterConfigs(QUEUE, { set: { 'share.delivery.count.limit': '3', 'share.paused': 'true' } })
      await mirrorJobs(scenario)
      await original.resetQueue('q', 'start', { partitions: [{ topic: 't', partition: 0 }], execute: true })
      await warnings()
      await admin.pauseQueue('q')
      expect(await warnings())
        .to.include('`weir config alter group q --set share.delivery.count.limit=3`')
        .and.include('`weir config alter group q --unset share.mirror.replaced`')
      await admin.alterConfigs(QUEUE, { unset: ['share.mirror.replaced'] })
      expect(await warnings()).not.to.include('replaced')
      expect(scenario.target.cluster.image!.configs.groups.get('q')!.get('share.paused')).to.equal('true')
    }))

  it('still report replaced settings once a worker runs here', () =>
    mirrorScenario({}, async (scenario) => {
      const { source, target, until } = scenario
      const { admin } = target.weir
      await admin.alterConfigs(QUEUE, { set: { 'share.paused': 'true' } })
      await mirrorJobs(scenario)
      await source.weir.admin.resetQueue('q', 'start', { partitions: [{ topic: 't', partition: 0 }], execute: true })
      await admin.waitForMirror('m', WAIT)
      let jobs = 0
      const worker = target.weir.worker(WORKER, () => {
        jobs++
      })
      await until(() => jobs === 2)
      await worker.close()
      const { groups, warnings } = await admin.waitForMirror('m', WAIT)
      expect(groups.map(({ state }) => state)).to.deep.equal(['moved'])
      expect(warnings.map(({ message }) => message).join()).to.include('--set share.paused=true')
    }))

  it('still get new settings after a copy was deleted and copied again', () =>
    mirrorScenario({}, async (scenario) => {
      const { source, target, until } = scenario
      await mirrorJobs(scenario)
      let jobs = 0
      const worker = source.weir.worker(WORKER, () => {
        jobs++
      })
      await until(() => jobs === 2)
      await worker.close()
      await target.weir.admin.waitForMirror('m', WAIT)
      await target.weir.admin.deleteTopic('t')
      await source.weir.admin.alterConfigs(QUEUE, { set: { 'share.ordering': 'key' } })
      await target.weir.admin.waitForMirror('m', WAIT)
      await target.weir.admin.promoteMirror('m')
      expect(target.cluster.image!.configs.groups.get('q')?.get('share.ordering')).to.equal('key')
    }))

  it('keep a delayed job from retention after the promotion, even before any worker has started', () =>
    mirrorScenario({ target: { brokerConfig: { 'log.retention.check.interval.ms': '1000' } } }, async (scenario) => {
      const { admin } = scenario.target.weir
      await mirrorJobs(scenario)
      await admin.promoteMirror('m')
      await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': '1' } })
      await scenario.world.until(() => false, 10_000, 1_000)
      expect((await admin.offsets('t', 'start'))[0]!.offset).to.be.at.most(1)
    }))

  it('keep their ready jobs between the promotion and the first worker', () =>
    mirrorScenario(
      { target: { brokerConfig: { 'log.retention.check.interval.ms': '1000' } } },
      async ({ from, source, target, world }) => {
        const { admin } = target.weir
        await source.weir.admin.createTopic({ name: 't', partitions: 1 })
        await source.weir.admin.resetQueue('q', 'start', { partitions: [{ topic: 't', partition: 0 }], execute: true })
        await source.weir.producer().send({ topic: 't', value: 'ready' })
        await admin.createMirror({ name: 'm', source: { bootstrap: from } })
        await admin.waitForMirror('m', WAIT)
        await admin.promoteMirror('m')
        await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': '1' } })
        await world.sleep(3_000)
        expect((await admin.offsets('t', 'start'))[0]!.offset).to.equal(0)
      }
    ))

  it('keep their jobs even if they have no position yet', () =>
    mirrorScenario(
      { target: { brokerConfig: { 'log.retention.check.interval.ms': '1000' } } },
      async ({ from, source, target, until, world }) => {
        const { admin } = target.weir
        const position = { topic: 't', partition: 0, offset: -1 }
        await source.weir.admin.createTopic({ name: 't', partitions: 1 })
        await source.weir.admin.resetQueue('q', 'start', { partitions: [{ topic: 't' }], execute: true })
        for (const { broker } of source.cluster.brokers) await broker!.groups.resetShareStates('q', [position], NODE)
        await source.weir.producer().send({ topic: 't', value: 'ready' })
        await admin.createMirror({ name: 'm', source: { bootstrap: from } })
        await admin.waitForMirror('m', WAIT)
        expect(await admin.verifyMirror('m')).to.include({ identical: true })
        await admin.promoteMirror('m')
        await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': '1' } })
        await world.sleep(3_000)
        expect((await admin.offsets('t', 'start'))[0]!.offset).to.equal(0)
        const done: string[] = []
        const worker = target.weir.worker(WORKER, (job) => void done.push(job.text()))
        await until(() => done.includes('ready'))
        await worker.close()
      }
    ))

  it('hold nothing if the source describes them as Kafka share groups', () =>
    mirrorScenario({ target: { brokerConfig: { 'log.retention.check.interval.ms': '1000' } } }, async (scenario) => {
      const { source, target, until } = scenario
      const { admin } = target.weir
      await mirrorJobs(scenario)
      await source.weir.admin.resetQueue('drained', 'end', { partitions: [{ topic: 't' }], execute: true })
      const position = { topic: 't', partition: 0, offset: 0 }
      for (const { broker } of source.cluster.brokers) await broker!.groups.resetShareStates('q', [position], NODE)
      await admin.promoteMirror('m')
      expect((await admin.describeQueue('q')).ready).to.equal(3)
      await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': '1' } })
      await until(async () => (await admin.offsets('t', 'start'))[0]!.offset === 3)
    }))

  it("follow the source's log start, except where a local queue has unfinished jobs", () =>
    mirrorScenario({}, async (scenario) => {
      const { source, target, until, world } = scenario
      const { admin } = target.weir
      const partitions = [{ topic: 't', partition: 0 }]
      const start = async () => (await admin.offsets('t', 'start'))[0]!.offset
      await mirrorJobs(scenario)
      await source.weir.admin.resetQueue('q', 'start', { partitions, execute: true })
      await admin.waitForMirror('m', WAIT)
      await source.weir.admin.deleteQueue('q')
      await admin.resetQueue('local', 'start', { partitions, execute: true })
      await source.weir.admin.trimPartition(partitions[0]!, 'end')
      await world.sleep(3_000)
      expect(await start()).to.equal(0)
      const worker = target.weir.worker({ ...WORKER, group: 'local' }, () => undefined)
      await until(async () => (await start()) === 1)
      await worker.close()
      await admin.describeQueue('q')
      await world.sleep(2_000)
      expect((await admin.listJobLosses()).losses).to.deep.equal([])
      await admin.promoteMirror('m')
      expect(await start()).to.equal(1)
    }))

  for (const isHeld of [true, false]) {
    it(`are promoted ${isHeld ? 'with the trimmed records that a queue holds' : 'without those that it has released'}`, () =>
      mirrorScenario({}, async (scenario) => {
        const { source, target, world } = scenario
        const { admin } = target.weir
        const partitions = [{ topic: 't', partition: 0 }]
        await mirrorJobs(scenario)
        await admin.waitForMirror('m', WAIT)
        await admin.resetQueue('local', 'start', { partitions, execute: true })
        await source.weir.admin.trimPartition(partitions[0]!, 'end')
        await world.sleep(3_000)
        if (!isHeld) await admin.deleteQueue('local')
        await admin.promoteMirror('m')
        expect((await admin.offsets('t', 'start'))[0]!.offset).to.equal(isHeld ? 0 : 3)
      }))
  }

  it('warn of the dead jobs that stay at the source below feature level 4', () =>
    mirrorScenario({ source: { controllerConfig: { 'initial.feature.level': '3' } } }, async (scenario) => {
      const { source, target, until } = scenario
      await mirrorJobs(scenario)
      const worker = source.weir.worker({ ...WORKER, attempts: 1 }, (job) => {
        if (job.text() === 'first') throw new Error('failed')
      })
      await until(async () =>
        JSON.stringify((await target.weir.admin.describeMirror('m')).warnings).includes('dead jobs')
      )
      await worker.close()
      const { warnings } = await target.weir.admin.promoteMirror('m')
      expect(JSON.stringify(warnings)).to.include('dead jobs (1)').and.include('will be delivered again')
      const differences = warnings.filter(({ name }) => name === 'queue:q')
      expect(differences.map(({ effect }) => effect)).to.deep.equal(['lose', 'repeat'])
    }))
})
