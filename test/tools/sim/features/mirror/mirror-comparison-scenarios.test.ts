// Tests how a mirror compares the records and consumer groups of both clusters, and what a promotion refuses.

import { expect } from 'chai'

import type { MirrorProblem, Weir } from '../../../../../src/client/types.ts'
import { bucketScenario } from '../bucket/bucket-scenario.ts'
import { mirrorScenario, type MirrorScenario } from './mirror-scenario.ts'

const WAIT = { timeoutMs: 60_000 }

const OPEN_UNLESS_DENIED = { 'super.users': 'User:admin', 'allow.everyone.if.no.acl.found': 'true' }

const errorOf = (call: Promise<unknown>) => call.then(() => 'no error', String)
const differencesOf = (problems: readonly MirrorProblem[] = []) =>
  problems.flatMap(({ code, effect, name }) => (code === 'difference' ? `${effect} ${name}` : []))

async function write(weir: Weir, topic: string, length: number, timestamp?: number): Promise<void> {
  const producer = weir.producer()
  await Promise.all(Array.from({ length }, () => producer.send({ topic, value: 'v', ...(timestamp && { timestamp }) })))
  await producer.close()
}

function commit({ admin }: Weir, offset: number, group = 'g', topic = 't') {
  return admin.resetGroup(group, offset, { partitions: [{ topic, partition: 0 }], execute: true })
}

/** Mirrors topics with 1,100 records each. Group `g` is at offset 10 of the first. */
async function startMirror({ from, source, target }: MirrorScenario, topics = ['t']) {
  for (const name of topics) {
    await source.weir.admin.createTopic({ name, partitions: 1 })
    await write(source.weir, name, 1_100)
  }
  await commit(source.weir, 10, 'g', topics[0])
  const { admin } = target.weir
  await admin.createMirror({ name: 'm', source: { bootstrap: from } })
  await admin.waitForMirror('m', WAIT)
  return {
    admin,
    refusals: async () => differencesOf((await admin.promoteMirror('m', { validateOnly: true })).blockers),
    offset: async () => (await admin.describeGroup('g')).partitions.find(({ topic }) => topic === 't')!.offset
  }
}

describe('simulated mirrors: comparing groups', () => {
  it('refuses a group that ran on at the source after a trial commit, until it is accepted by name', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin, offset } = await startMirror(scenario)
      await commit(scenario.target.weir, 11)
      await commit(scenario.source.weir, 1_011)
      const error = await errorOf(admin.promoteMirror('m'))
      expect(error).to.include('at 11 here and at 1011 at the source')
      expect(differencesOf((await admin.describeMirror('m')).warnings)).to.deep.equal(['repeat group:g'])
      const { clusterDifferences, identical } = await admin.verifyMirror('m')
      expect([identical, differencesOf(clusterDifferences)]).to.deep.equal([false, ['repeat group:g']])
      expect(await errorOf(admin.promoteMirror('m', { accept: ['group:other'] }))).to.equal(error)
      const { promoted, warnings } = await admin.promoteMirror('m', { accept: ['group:g'] })
      expect([promoted, differencesOf(warnings), await offset()]).to.deep.equal([true, ['repeat group:g'], 11])
    }))

  it("continues from the source's offset once the trial group is deleted", () =>
    mirrorScenario({}, async (scenario) => {
      const { admin, offset } = await startMirror(scenario)
      await commit(scenario.target.weir, 11)
      await commit(scenario.source.weir, 1_011)
      await admin.deleteGroup('g')
      expect([(await admin.promoteMirror('m')).warnings, await offset()]).to.deep.equal([[], 1_011])
    }))

  it('tells a trial that read ahead from a group that has moved early, even after a restart', () =>
    mirrorScenario({}, async (scenario) => {
      const { source, target, until } = scenario
      const { admin, refusals } = await startMirror(scenario)
      for (const offset of [500, 1_100]) await commit(target.weir, offset)
      for (const broker of target.cluster.brokers) broker.kill()
      for (const broker of target.cluster.brokers) broker.start()
      await until(() => target.cluster.isFullyUp)
      await admin.waitForMirror('m', WAIT)
      expect(await admin.promoteMirror('m', { validateOnly: true })).to.deep.include({ blockers: [], warnings: [] })
      await commit(source.weir, 1_011)
      expect(await refusals()).to.deep.equal(['lose group:g'])
    }))

  it('refuses a group that has members in both clusters', () =>
    mirrorScenario({}, async (scenario) => {
      const { refusals } = await startMirror(scenario)
      await commit(scenario.target.weir, 20)
      const consumer = scenario.source.weir.consumer({ group: 'g', topics: ['t'], autoCommit: false })
      await consumer[Symbol.asyncIterator]().next()
      expect(await refusals()).to.deep.equal(['repeat group:g'])
      await consumer.close()
      expect(await refusals()).to.deep.equal([])
    }))

  it('shows no difference for a moved group whose members at the source read only another topic', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin } = await startMirror(scenario, ['t', 'new'])
      await commit(scenario.target.weir, 20)
      const consumer = scenario.source.weir.consumer({ group: 'g', topics: ['new'], from: 'start' })
      await consumer[Symbol.asyncIterator]().next()
      expect(differencesOf((await admin.describeMirror('m')).warnings)).to.deep.equal([])
      await consumer.close()
    }))

  it('refuses the copy of a group that the source has deleted, unless it is excluded', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin, refusals } = await startMirror(scenario)
      await scenario.source.weir.admin.deleteGroup('g')
      await commit(scenario.target.weir, 5, 'only-here')
      expect(await refusals()).to.deep.equal(['lose group:g'])
      await admin.updateMirror('m', { groups: { exclude: ['g'] } })
      expect(await refusals()).to.deep.equal([])
    }))

  it('does not take a group that the source hides for equal', () =>
    mirrorScenario(
      { source: { brokerConfig: OPEN_UNLESS_DENIED, controllerConfig: OPEN_UNLESS_DENIED } },
      async (scenario) => {
        const { admin } = await startMirror(scenario)
        await commit(scenario.target.weir, 11, 'hidden')
        await scenario.source.weir.admin.addAcls([
          { principal: 'User:other', resourceType: 'GROUP', resourceName: 'hidden', operation: 'READ' }
        ])
        expect(differencesOf((await admin.describeMirror('m')).warnings)).to.include('unknown group:hidden')
      }
    ))

  it('is not identical while a group cannot be copied', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin } = await startMirror(scenario)
      await admin.createTopic({ name: 'local', partitions: 1 })
      await admin.resetQueue('taken', 'start', { partitions: [{ topic: 'local', partition: 0 }], execute: true })
      await commit(scenario.source.weir, 5, 'taken')
      const { clusterDifferences, identical } = await admin.verifyMirror('m')
      expect([identical, clusterDifferences?.map(({ group }) => group)]).to.deep.equal([false, ['taken']])
    }))

  it('lists the differences of a forced promotion, or says that they are unknown', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin } = await startMirror(scenario)
      await commit(scenario.target.weir, 1)
      const forced = async (validateOnly: boolean) =>
        differencesOf((await admin.promoteMirror('m', { force: true, validateOnly })).warnings)
      expect(await forced(true)).to.deep.equal(['repeat group:g'])
      scenario.separate()
      expect(differencesOf((await admin.describeMirror('m')).warnings)).to.deep.equal(['unknown source'])
      expect(await forced(false)).to.deep.equal(['unknown source'])
    }))

  it('promotes a topic in which a running group has only a stale offset', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin, offset } = await startMirror(scenario, ['t', 'new'])
      const consumer = scenario.source.weir.consumer({ group: 'g', topics: ['new'], from: 'start' })
      await consumer[Symbol.asyncIterator]().next()
      await admin.promoteMirror('m', { topics: ['t'] })
      expect(await offset()).to.equal(10)
      await commit(scenario.source.weir, 0, 'h', 'new')
      await consumer.commit()
      expect(await errorOf(admin.promoteMirror('m'))).to.include('stop its consumers')
      await consumer.close()
    }))
})

describe('simulated mirrors: comparing records', () => {
  it('never promotes between the records of a producer that uses old timestamps', () =>
    mirrorScenario({}, async (scenario) => {
      const { source, world } = scenario
      const { admin } = await startMirror(scenario)
      await world.sleep(10_000)
      const blockers: number[] = []
      const produce = async () => {
        while (blockers.length < 5) await Promise.all([write(source.weir, 't', 1, 1), world.sleep(3_000)])
      }
      const attempt = async () => {
        while (blockers.length < 5) {
          await world.sleep(11_700)
          blockers.push((await admin.promoteMirror('m', { validateOnly: true })).blockers.length)
        }
      }
      await Promise.all([produce(), attempt()])
      expect(blockers).to.not.include(0)
    }))

  it('waits just as long if each request has a short timeout', () =>
    mirrorScenario({}, async (scenario) => {
      const { source, target, world } = scenario
      await startMirror(scenario)
      const { admin } = await target.cluster.connect({ timeoutMs: 3_000 })
      await write(source.weir, 't', 1, 1)
      const startMs = world.nowMs
      await admin.promoteMirror('m', { waitMs: 30_000 })
      expect(world.nowMs - startMs).to.be.within(5_000, 8_000)
    }))

  it("does not wait for a provider's busy topic or its reader, unless a pattern names it", () =>
    mirrorScenario({}, async (scenario) => {
      const { source, world } = scenario
      const { admin } = await startMirror(scenario, ['__canary', 't'])
      const consumer = source.weir.consumer({ group: 'g', topics: ['__canary'] })
      await consumer[Symbol.asyncIterator]().next()
      const done = new AbortController()
      const produce = async () => {
        while (!done.signal.aborted) await Promise.all([write(source.weir, '__canary', 1), world.sleep(1_000)])
      }
      const promote = async () => {
        await admin.updateMirror('m', { topics: { include: ['__c*', 't'] } })
        expect(await errorOf(admin.promoteMirror('m'))).to.include('topic __canary')
        await admin.updateMirror('m', { topics: {} })
        const { topics, warnings } = await admin.promoteMirror('m')
        expect([topics, warnings.map(({ code }) => code)]).to.deep.equal([['__canary', 't'], ['busy']])
      }
      await Promise.all([produce(), promote().finally(() => done.abort())])
      await consumer.close()
    }))

  it('waits until the backlog of such a topic is copied', () =>
    mirrorScenario({}, async (scenario) => {
      const { admin } = await startMirror(scenario, ['__audit'])
      await admin.updateMirror('m', { bytesPerSecond: 1_024 })
      const producer = scenario.source.weir.producer()
      for (let left = 10; left > 0; left--) await producer.send({ topic: '__audit', value: 'v'.repeat(100_000) })
      const { blockers } = await admin.promoteMirror('m', { validateOnly: true })
      expect(blockers.map(({ code }) => code)).to.deep.equal(['lag'])
    }))

  it('includes tiered records in the size that a dry run reports', () =>
    bucketScenario({}, async ({ addCluster, cluster, until, weir }) => {
      const configs = { 'remote.storage.enable': 'true', 'internal.segment.bytes': '400' }
      const { topicId } = await weir.admin.createTopic({ name: 't', partitions: 1, configs })
      for (let left = 50; left > 0; left--) await write(weir, 't', 1)
      const target = await addCluster('m', { brokerConfig: { 'remote.storage.url': '' } })
      const source = { bootstrap: [cluster.brokers[0]!.kafkaAddress] }
      const plan = () => target.weir.admin.createMirror({ name: 'm', source, validateOnly: true })
      const whole = await plan()
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'local.retention.bytes': '400' } })
      await until(() => cluster.leaderOf('t').broker!.replicas.partition(topicId, 0)!.log.localLogStartOffset >= 35)
      const tiered = await plan()
      expect(tiered.topics[0]!.sizeBytes).to.be.closeTo(whole.topics[0]!.sizeBytes, 100)
      const hasNote = ({ warnings }: typeof whole) => warnings.some(({ code }) => code === 'size')
      expect([whole, tiered].map(hasNote)).to.deep.equal([false, true])
    }))
})
