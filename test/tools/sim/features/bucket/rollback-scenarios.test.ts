// Tests returning a topic to a restore point, together with its groups and queues.

import { expect } from 'chai'

import type { RollbackTopicOptions, Weir } from '../../../../../src/client/types.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { writeConsumerSubscription } from '../../../../../src/lib/kafka/consumer-protocol.ts'
import { joinGroup } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { SCHEDULES_MAX } from '../../../../../src/lib/metadata/schedule.ts'
import { drain, numbered, produce } from '../../scenario-records.ts'
import { RECOMMENDED, SlowMember, type GroupScenario } from '../records/subscribe-fixture.ts'
import { contents, restore, restoreScenario, type RestoreScenario } from './restore-scenario.ts'
import { deploy, TOPIC, write } from './rollback-scenario.ts'

const ONE = { brokers: 1 }

async function rollBack({ admin }: Weir, options: RollbackTopicOptions) {
  const plan = await admin.rollbackTopic('t', options)
  await admin.waitForRestore(TOPIC)
  return plan
}

async function consume(weir: Weir, group = 'g'): Promise<string[]> {
  await using consumer = weir.consumer({ group, topics: ['t'], from: 'start' })
  return await drain(consumer)
}

/** Runs a worker for a while, and returns the jobs that it got. It rejects those that start with `poison`. */
async function work({ weir, world }: Pick<RestoreScenario, 'weir' | 'world'>): Promise<string[]> {
  const jobs: string[] = []
  const worker = weir.worker({ group: 'q', topics: ['t'], concurrency: 100, onSettled: noop }, (job) => {
    jobs.push(job.text())
    if (job.text().startsWith('poison') && job.attempt === 1) job.reject('bad')
  })
  await world.sleep(15_000)
  await worker.close()
  return jobs.sort()
}

describe('a rollback', function () {
  this.timeout(120_000)

  it('of a deleted topic processes none of its 5,000 orders again, and runs no finished or canceled job', () =>
    restoreScenario(ONE, async (scenario) => {
      const { weir } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', numbered('order', 5_000))
      const reminder = await weir.producer().send({ topic: 't', value: 'reminder', delayMs: 60_000 })
      expect(await work(scenario)).to.have.length(5_000)
      await admin.cancelJob('q', reminder)
      expect(await consume(weir)).to.have.length(5_001)
      const { timeMs: atMs } = await admin.backUpNow()
      await admin.deleteTopic('t')
      const { warnings } = await admin.restoreTopic('t', { atMs, validateOnly: true })
      expect(warnings.find(({ code }) => code === 'groups')!.message).to.match(/\(g, q\).*weir topic rollback/)
      const plan = await rollBack(weir, { atMs })
      expect(plan.replacedTopicId).to.equal('')
      expect(plan.groups.map(({ remaining, repeated }) => [remaining, repeated])).to.deep.equal([
        [0, 0],
        [0, 0]
      ])
      await scenario.world.sleep(60_000)
      expect(await contents(weir, 't')).to.have.length(5_001)
      expect({ orders: await consume(weir), jobs: await work(scenario) }).to.deep.equal({ orders: [], jobs: [] })
    }))

  it('makes running consumers and workers repeat what its dry run said, and can be undone', () =>
    restoreScenario({}, async (scenario) => {
      const { cluster, weir } = scenario
      const { admin } = weir
      const { atMs, expectProcessed, unprocessed } = await deploy(scenario)
      const before = await contents(weir, 't')
      const { topicId } = await admin.describeTopic('t')
      const draft = await admin.rollbackTopic('t', { atMs, validateOnly: true })
      const positions = [0, 1, 2].map((partition) => ({ partition, offset: 2 }))
      const counts = { remaining: 9, repeated: 9, skipped: 0, discarded: 0, positions, resetPartitions: [] }
      expect(draft).to.deep.include({ replacedTopicId: topicId, discarded: 3, omittedGroups: 0 })
      expect(draft.groups).to.deep.equal([
        { group: 'g', kind: 'consumer', ...counts },
        { group: 'q', kind: 'queue', ...counts }
      ])
      expect(cluster.image!.topicIdByName.get('t')).to.equal(topicId)
      expect(await rollBack(weir, { atMs })).to.deep.equal(draft)
      await expectProcessed(unprocessed)
      await admin.deleteTopic('t')
      await admin.undeleteTopic('t', { topicId })
      expect(await contents(weir, 't')).to.deep.equal(before)
      await expectProcessed(await write(weir, 'new', 1))
    }))

  it('ignores a repeated request, but can be done again on purpose', () =>
    restoreScenario(ONE, async (scenario) => {
      const { weir } = scenario
      const { atMs, expectProcessed, unprocessed } = await deploy(scenario)
      const { replacedTopicId } = await rollBack(weir, { atMs })
      await expectProcessed(unprocessed)
      expect(await rollBack(weir, { atMs, replacedTopicId })).to.include({ alreadyStarted: true })
      await expectProcessed([])
      const again = await rollBack(weir, { atMs })
      expect(again.groups.map(({ repeated }) => repeated)).to.deep.equal([9, 9])
      await expectProcessed(unprocessed)
      expect(await rollBack(weir, { atMs, replacedTopicId }).catch(String)).to.include('since the dry run')
    }))

  it('keeps delayed jobs waiting and dead ones redrivable, also after a restore of the cluster', () =>
    restoreScenario(ONE, async (scenario) => {
      const { addCluster, destroy, weir, world } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['done', 'poison-a', 'poison-b'])
      const delay = (value: string) => weir.producer().send({ topic: 't', value, delayMs: 300_000 })
      const early = await delay('canceled before')
      const late = await delay('canceled after')
      await delay('delayed')
      await work(scenario)
      await admin.cancelJob('q', early)
      const { timeMs: atMs } = await admin.backUpNow()
      await world.sleep(2_000)
      await admin.cancelJob('q', late)
      await admin.retryJob('q', { topic: 't', partition: 0, offset: 1 })
      await produce(weir, 't', ['discarded'])
      const { groups } = await rollBack(weir, { atMs })
      expect(groups[0]).to.include({ remaining: 2, repeated: 1, skipped: 1, discarded: 1 })
      expect(await work(scenario)).to.deep.equal([])
      const errors = async (side: Weir) =>
        (await side.admin.listJobs('q', { state: 'dead' })).jobs.map(({ lastError }) => lastError)
      expect(await errors(weir)).to.deep.equal(['bad', 'bad'])
      await admin.purgeDeletedTopic('t')
      await destroy()
      const next = await addCluster('r', ONE)
      await restore(next.weir)
      expect(await errors(next.weir)).to.deep.equal(['bad', 'bad'])
      expect(await next.weir.admin.redriveQueue('q')).to.include({ redriven: 2, skipped: 0 })
      await world.sleep(300_000)
      expect(await work({ ...next, world })).to.deep.equal(['canceled after', 'delayed', 'poison-a', 'poison-b'])
    }))

  it('keeps the dead letters from before feature level 3 redrivable', () =>
    restoreScenario({ ...ONE, controllerConfig: { 'initial.feature.level': '2' } }, async (scenario) => {
      const { weir, world } = scenario
      const { admin } = weir
      for (const name of ['t', 'letters']) await admin.createTopic({ name, partitions: 1 })
      const set = { 'errors.deadletterqueue.topic.name': 'letters' }
      await admin.alterConfigs({ scope: 'group', name: 'q' }, { set })
      await produce(weir, 't', ['done', 'poison'])
      await work(scenario)
      await admin.finalizeUpgrade()
      await world.sleep(5_000)
      await rollBack(weir, { atMs: (await admin.backUpNow()).timeMs })
      expect(await admin.redriveQueue('q')).to.include({ redriven: 1, skipped: 0 })
      expect(await work(scenario)).to.deep.equal(['poison'])
    }))

  it('names the groups that commit without a member, because it cannot fence their consumers', () =>
    restoreScenario(ONE, async ({ weir, world }) => {
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'])
      for (const group of ['stopped', 'switched']) await consume(weir, group)
      const { timeMs: atMs } = await admin.backUpNow()
      await world.sleep(2_000)
      // A reset is a commit without a member too.
      for (const group of ['assigned', 'switched'])
        await admin.resetGroup(group, 'start', { partitions: [{ topic: 't' }], execute: true })
      const { warnings } = await admin.rollbackTopic('t', { atMs, validateOnly: true })
      expect(warnings.find(({ code }) => code === 'no-members')?.message).to.match(/: assigned, switched$/)
    }))

  it('names the running Kafka Streams applications', () =>
    restoreScenario(ONE, async ({ cluster, kafka, weir }) => {
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'])
      for (const group of ['app', 'plain']) await consume(weir, group)
      const { timeMs: atMs } = await admin.backUpNow()
      const client = await kafka(cluster.brokers[0]!)
      const protocols = [{ name: 'stream', metadata: writeConsumerSubscription({ topics: ['t'], userData: null }) }]
      const timeouts = { sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000 }
      const join = {
        groupId: 'app',
        memberId: '',
        groupInstanceId: 'a',
        protocolType: 'consumer',
        protocols,
        ...timeouts
      }
      expect((await client.send(joinGroup, join, 10_000)).errorCode).to.equal(0)
      const { warnings } = await admin.rollbackTopic('t', { atMs, validateOnly: true })
      expect(warnings.find(({ code }) => code === 'streams')?.message).to.match(/first: app$/)
    }))

  it('installs a queue that needs several requests, and still knows its canceled jobs @slow', () =>
    restoreScenario(ONE, async (scenario) => {
      const { weir, world } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1, configs: { 'deduplication.window.ms': '3600000' } })
      const producer = weir.producer()
      const ids = ['finished', 'canceled before', 'canceled after']
      for (const id of ids)
        await producer.send({ topic: 't', value: id, deduplicationId: id, delayMs: id === 'finished' ? 0 : 600_000 })
      // Each job is parked with its own long error.
      const reasons = numbered('reason', 3_000).map((text) => text.padEnd(400, text))
      await produce(weir, 't', reasons)
      const worker = weir.worker({ group: 'q', topics: ['t'], concurrency: 100, onSettled: noop }, (job) => {
        if (job.text() !== 'finished') job.retryAfter(600_000, job.text())
      })
      await world.sleep(15_000)
      await worker.close()
      await admin.cancelJob('q', { topic: 't', deduplicationId: 'canceled before' })
      const { timeMs: atMs } = await admin.backUpNow()
      await world.sleep(2_000)
      await admin.cancelJob('q', { topic: 't', deduplicationId: 'canceled after' })
      const { groups } = await rollBack(weir, { atMs })
      expect(groups[0]).to.include({ remaining: 3_001, repeated: 1, skipped: 0 })
      const jobs = await Promise.all(ids.map((id) => admin.describeJob('q', { topic: 't', deduplicationId: id })))
      expect(jobs.map(({ state }) => state)).to.deep.equal(['finished', 'canceled', 'scheduled'])
      expect(await work(scenario)).to.deep.equal([])
      await world.sleep(600_000)
      expect(await work(scenario)).to.deep.equal(['canceled after', ...reasons].sort())
    }))

  it('moves a running Subscribe member to the restored offset', () =>
    restoreScenario(ONE, async (scenario) => {
      const { until, weir, world } = scenario
      const applied: GroupScenario['applied'] = []
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'])
      await consume(weir)
      await produce(weir, 't', ['b'])
      const { timeMs: atMs } = await weir.admin.backUpNow()
      await world.sleep(2_000)
      await produce(weir, 't', ['bad'])
      const options = { ...RECOMMENDED, broker: 1, handlerMs: 0, topics: ['t'] }
      const member = new SlowMember({ ...scenario, applied } as unknown as GroupScenario, 'member', options)
      await until(() => member.appliedCount === 2)
      await rollBack(weir, { atMs })
      await produce(weir, 't', ['c', 'd'])
      await world.sleep(10_000)
      expect(applied.map(({ offset }) => offset)).to.deep.equal([1, 2, 1, 2, 3])
    }))

  it('costs a job that was running at the point no attempt', () =>
    restoreScenario(ONE, async ({ until, weir, world }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['slow'])
      const attempts: number[] = []
      weir.worker({ group: 'q', topics: ['t'] }, (job) => world.sleep(5_000 / attempts.push(job.attempt)))
      await until(() => attempts.length === 1)
      const { timeMs: atMs } = await weir.admin.backUpNow()
      await world.sleep(10_000)
      expect((await rollBack(weir, { atMs })).groups[0]).to.include({ repeated: 1 })
      await until(() => attempts.length === 2, 5_000)
      expect(attempts).to.deep.equal([1, 1])
    }))

  it('brings back deleted groups, and reports new, reset and converted ones, and changed settings', () =>
    restoreScenario(ONE, async (scenario) => {
      const { weir, world } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1, configs: { 'retention.ms': '9000000' } })
      await produce(weir, 't', ['a', 'b'])
      for (const group of ['deleted', 'reset', 'converted']) await consume(weir, group)
      await work(scenario)
      const { timeMs: atMs } = await admin.backUpNow()
      await world.sleep(2_000)
      for (const group of ['deleted', 'converted']) await admin.deleteGroup(group)
      await admin.deleteQueue('q')
      await admin.resetGroup('reset', 'start', { partitions: [{ topic: 't' }], execute: true })
      await consume(weir, 'new')
      const worker = weir.worker({ group: 'converted', topics: ['t'] }, noop)
      await world.sleep(5_000)
      await worker.close()
      await admin.addPartitions('t', 2, { force: true })
      await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'max.message.bytes': '5000' } })
      const { groups, warnings } = await rollBack(weir, { atMs })
      expect(groups.map((one) => [one.group, one.repeated, one.skipped, one.resetPartitions])).to.deep.equal([
        ['converted', 0, 0, [0]],
        ['deleted', undefined, undefined, []],
        ['new', 0, 0, [0]],
        ['q', undefined, undefined, []],
        ['reset', 0, 2, []]
      ])
      expect(warnings.map(({ code }) => code)).to.deep.equal([
        'partitions',
        'group-kind',
        'no-members',
        'jobs',
        'retention',
        'settings'
      ])
      expect(warnings[4]!.message).to.include('weir topic alter t --set retention.ms=9000000 --unset retention.bytes')
      for (const group of ['deleted', 'reset']) expect(await consume(weir, group)).to.deep.equal([])
      expect(await consume(weir, 'new')).to.deep.equal(['a', 'b'])
      expect(await work(scenario)).to.deep.equal([])
    }))

  it('warns of canceled and dead jobs, and of a time in the future, like a restore and a verification', () =>
    restoreScenario(ONE, async (scenario) => {
      const { admin } = scenario.weir
      const { atMs } = await deploy(scenario)
      const codesOf = ({ warnings = [] }: { readonly warnings?: readonly { readonly code: string }[] }) =>
        warnings.map(({ code }) => code)
      expect(codesOf(await admin.rollbackTopic('t', { atMs, validateOnly: true }))).to.deep.equal(['jobs', 'retention'])
      const future = { atMs: atMs + 3_600_000 }
      expect(codesOf(await admin.verifyBackup(future))).to.include('future')
      expect(codesOf(await admin.restoreTopic('t', { ...future, newName: 'u', validateOnly: true }))).to.include(
        'future'
      )
      expect(codesOf(await rollBack(scenario.weir, future))).to.include('future')
    }))

  it('lets an idempotent producer continue', () =>
    restoreScenario(ONE, async ({ weir, world }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      const producer = weir.producer()
      await producer.send({ topic: 't', value: 'kept' })
      const { timeMs: atMs } = await weir.admin.backUpNow()
      await world.sleep(2_000)
      await producer.send({ topic: 't', value: 'discarded' })
      await weir.admin.rollbackTopic('t', { atMs })
      await producer.send({ topic: 't', value: 'new' })
      expect(await contents(weir, 't')).to.deep.equal(['t-0@0=kept', 't-0@1=new'])
    }))

  for (const writesAgain of [false, true]) {
    it(`aborts a transaction that wrote to the topic before${writesAgain ? ' and after' : ''} it, and no other`, () =>
      restoreScenario(ONE, async ({ weir, world }) => {
        for (const name of ['t', 'other']) await weir.admin.createTopic({ name, partitions: 1 })
        await produce(weir, 't', ['kept'], 0)
        await using producer = weir.producer({ transactionalId: 'x' })
        await using bystander = weir.producer({ transactionalId: 'y' })
        await bystander.transaction(async (spared) => {
          await spared.send({ topic: 'other', value: 'spared' })
          const outcome = producer.transaction(async (transaction) => {
            await transaction.send({ topic: 't', value: 'open at the point' })
            const { timeMs: atMs } = await weir.admin.backUpNow()
            await world.sleep(2_000)
            for (const topic of ['t', 'other']) await transaction.send({ topic, value: 'half' })
            await rollBack(weir, { atMs })
            if (writesAgain) await transaction.send({ topic: 't', value: 'late' })
          })
          expect(await outcome.then(() => 'committed', String)).to.match(/cannot be committed|epoch/)
          await spared.send({ topic: 't', value: 'spared' })
        })
        await producer.transaction((transaction) => transaction.send({ topic: 't', value: 'next' }))
        await world.sleep(2_000)
        const values = async (topic: string) => (await contents(weir, topic)).map((one) => one.split('=')[1])
        expect([await values('t'), await values('other')]).to.deep.equal([['kept', 'spared', 'next'], ['spared']])
      }))
  }

  it('keeps the ids of the restored records, and forgets those of the discarded ones', () =>
    restoreScenario(ONE, async ({ weir, world }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1, configs: { 'deduplication.window.ms': '3600000' } })
      const producer = weir.producer()
      const send = (value: string) => producer.send({ topic: 't', value, deduplicationId: value })
      await send('kept')
      const { timeMs: atMs } = await weir.admin.backUpNow()
      await world.sleep(2_000)
      await send('discarded')
      await rollBack(weir, { atMs })
      expect(await send('kept')).to.include({ offset: 0, duplicate: true })
      expect(await send('discarded')).to.include({ offset: 1, duplicate: false })
    }))

  it('pauses the current schedules, or those of the point if the topic is gone', () =>
    restoreScenario(ONE, async ({ weir, world }) => {
      const { admin } = weir
      const schedules = async () => (await admin.listSchedules({ topic: 't' })).map(({ name, state }) => [name, state])
      await admin.createTopic({ name: 't', partitions: 1 })
      await admin.setSchedule({ topic: 't', name: 'old', everyMs: 3_600_000 })
      const { timeMs: atMs } = await admin.backUpNow()
      await world.sleep(2_000)
      await admin.deleteSchedule({ topic: 't', name: 'old' })
      await admin.setSchedule({ topic: 't', name: 'new', everyMs: 1_000 })
      await world.sleep(5_000)
      expect((await rollBack(weir, { atMs })).warnings.at(-1)!.message).to.include('`weir schedule resume t`')
      expect(await schedules()).to.deep.equal([['new', 'paused']])
      await world.sleep(5_000)
      expect(await contents(weir, 't')).to.deep.equal([])
      await admin.resumeSchedules({ topic: 't' })
      await world.sleep(5_000)
      expect(await contents(weir, 't')).to.have.length.within(4, 6)
      await admin.deleteTopic('t', { purge: true })
      await rollBack(weir, { atMs })
      expect(await schedules()).to.deep.equal([['old', 'paused']])
    }))

  it('leaves the replaced topic its schedules, which run again when it is undeleted', () =>
    restoreScenario(ONE, async ({ weir, world }) => {
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      const { timeMs: atMs } = await admin.backUpNow()
      await admin.setSchedule({ topic: 't', name: 'often', everyMs: 1_000 })
      await world.sleep(7_500)
      const { replacedTopicId: topicId } = await rollBack(weir, { atMs })
      await world.sleep(5_000)
      await admin.deleteTopic('t')
      await admin.undeleteTopic('t', { topicId })
      await world.sleep(10_000)
      const ticks: number[] = []
      for await (const { headers } of weir.consumer({ topics: ['t'], from: 'start', until: 'end' }))
        ticks.push(Number(Buffer.from(headers.find(({ key }) => key === 'weir.schedule.tick')!.value!).toString()))
      expect(ticks).to.have.length.above(20)
      expect(ticks).to.deep.equal(ticks.map((_, at) => ticks[0]! + at * 1_000))
    }))

  it('moves the schedules if a second copy of them would exceed the limit', () =>
    restoreScenario(ONE, async ({ weir }) => {
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      const { timeMs: atMs } = await admin.backUpNow()
      const names = numbered('s', SCHEDULES_MAX / 2 + 1)
      await Promise.all(names.map((name) => admin.setSchedule({ topic: 't', name, everyMs: 86_400_000 })))
      const { warnings } = await rollBack(weir, { atMs })
      expect(warnings.at(-1)!.message).to.include('the replaced topic loses its schedules')
      expect(await admin.listSchedules({ topic: 't' })).to.have.length(names.length)
      expect(await admin.setSchedule({ topic: 't', name: 'more', everyMs: 86_400_000 })).to.include({ changed: true })
    }))

  it('changes nothing if the offsets of the point are damaged, unless their loss is accepted', () =>
    restoreScenario(ONE, async ({ cluster, store, weir }) => {
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'.padEnd(80_000)])
      await admin.backUpNow()
      await consume(weir, 'billing')
      const { timeMs: atMs } = await admin.backUpNow()
      const topicId = cluster.image!.topicIdByName.get('t')
      for (const [url, bytes] of store.objects) {
        const at = Buffer.from(bytes).indexOf('billing')
        if (at >= 0) store.objects.set(url, Uint8Array.from(bytes).fill(0, at, at + 7))
      }
      expect(await rollBack(weir, { atMs }).catch(String)).to.match(/__consumer_offsets-\d.*--accept-loss/)
      expect(cluster.image!.topicIdByName.get('t')).to.equal(topicId)
      const { groups, warnings } = await rollBack(weir, { atMs, acceptLoss: true })
      expect(groups[0]).to.deep.include({ group: 'billing', resetPartitions: [0] })
      expect(warnings.map(({ code }) => code)).to.include('damaged')
    }))

  it('rejects internal, unknown and dead-letter topics, and a time before the backup', () =>
    restoreScenario(ONE, async ({ weir: { admin } }) => {
      for (const name of ['t', 'letters']) await admin.createTopic({ name, partitions: 1 })
      await admin.alterConfigs(
        { scope: 'group', name: 'q' },
        { set: { 'errors.deadletterqueue.topic.name': 'letters' } }
      )
      const { timeMs } = await admin.backUpNow()
      const failure = (name: string, atMs = timeMs) => admin.rollbackTopic(name, { atMs }).then(() => 'started', String)
      expect(await failure('__consumer_offsets')).to.include('is internal')
      expect(await failure('unknown')).to.include('has no topic unknown')
      expect(await failure('letters')).to.include('is a dead-letter topic')
      expect(await failure('t', 1)).to.include('the oldest restore point')
      expect(await failure('a b')).to.include('topic name')
      expect(await admin.listDeletedTopics()).to.deep.equal([])
    }))

  it('is rejected until the upgrade is finalized', () =>
    restoreScenario({ ...ONE, controllerConfig: { 'initial.feature.level': '4' } }, async ({ weir }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      const { timeMs: atMs } = await weir.admin.backUpNow()
      expect(await rollBack(weir, { atMs }).catch(String)).to.include('a rollback needs feature level 5')
    }))

  it('is rejected if the replaced topic could not be undeleted', () =>
    restoreScenario({ ...ONE, controllerConfig: { 'delete.topic.grace.ms': '0' } }, async ({ weir }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      const { timeMs: atMs } = await weir.admin.backUpNow()
      expect(await rollBack(weir, { atMs }).catch(String)).to.include('delete.topic.grace.ms is 0')
    }))
})

describe('backing up now', function () {
  this.timeout(120_000)

  it('does not wait for the interval, and fails without a bucket', () =>
    restoreScenario({ brokerConfig: { 'remote.upload.interval.ms': '600000' } }, async (scenario) => {
      const { addCluster, weir, world } = scenario
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await admin.backUpNow()
      await produce(weir, 't', ['a'])
      const startMs = world.nowMs
      const point = await admin.backUpNow()
      expect(world.nowMs - startMs).to.be.below(5_000)
      expect((await admin.describeBackup()).newest).to.deep.equal(point)
      await admin.restoreTopic('t', { newName: 'copy', atMs: point.timeMs })
      await admin.waitForRestore({ ...TOPIC, topic: 'copy' })
      expect(await contents(weir, 'copy')).to.deep.equal(['copy-0@0=a'])
      const bare = await addCluster('n', { ...ONE, brokerConfig: { 'remote.storage.url': '' } })
      expect(await bare.weir.admin.backUpNow().catch(String)).to.include('has no bucket')
    }))
})
