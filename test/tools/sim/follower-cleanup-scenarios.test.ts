// Tests that one replica's cleanup cannot take records from the others, on virtual time.

import { expect } from 'chai'

import type { LogConfig } from '../../../broker/log/log-config.ts'
import type { Weir } from '../../../src/client/types.ts'
import { partitionOf } from '../../../src/lib/metadata/image.ts'
import { SimCluster } from './cluster.ts'
import { drain, numbered, produce } from './scenario-records.ts'
import { World } from './world.ts'

const DAY_MS = 86_400_000
const VALUES = numbered('v', 20)

function helpersOf(world: World, cluster: SimCluster, weir: Weir) {
  const topicId = cluster.image!.topicIdByName.get('t')!
  const node = (id: number) => cluster.node(`b${id}`)
  const replicaOf = (id: number) => node(id).broker!.replicas.partition(topicId, 0)!
  const logOf = (id: number) => replicaOf(id).log
  const state = () => partitionOf(cluster.image!, topicId, 0)!
  const restart = async (id: number) => {
    node(id).kill()
    await world.sleep(3_000)
    node(id).start()
    await world.sleep(5_000)
  }
  return {
    world,
    weir,
    node,
    replicaOf,
    logOf,
    state,
    restart,
    starts: () => [1, 2, 3].map((id) => logOf(id).logStartOffset),
    /** Changes the settings of one replica, so that its cleanup is wrong whatever the clocks say. */
    misconfigure: (id: number, change: (config: LogConfig) => Partial<LogConfig>) => {
      const config = node(id).broker!.replicas.configsOf(topicId, cluster.image!).log
      logOf(id).setConfig({ ...config, ...change(config) })
    },
    /** Leaves a replica as a wrong clock did in release 0.5. */
    deleteOn: async (id: number, offset: number) => {
      logOf(id).retention.deleteRecordsBefore(offset)
      await logOf(id).checkpoint.saveLogStart()
      await world.sleep(2_000)
    },
    read: () => drain(weir.consumer({ topics: ['t'], from: 'start' }))
  }
}

/** Broker 1 leads the only partition of `t`, which has `VALUES`. */
async function withTopic(
  configs: Readonly<Record<string, string>>,
  act: (helpers: ReturnType<typeof helpersOf>) => Promise<void>
): Promise<void> {
  const world = new World(1)
  await world.run(async () => {
    const brokerConfig = { 'log.retention.check.interval.ms': '100', 'log.cleaner.backoff.ms': '100' }
    const cluster = new SimCluster(world, { brokerConfig })
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 't', assignment: [[1, 2, 3]], configs })
    await weir.admin.waitForTopic('t', 10_000)
    if (configs['cleanup.policy'] === undefined) await produce(weir, 't', VALUES)
    await world.sleep(1_000)
    await act(helpersOf(world, cluster, weir))
  })
}

describe('the cleanup of a follower', () => {
  it('deletes nothing while its clock is a year ahead, so a rolling restart keeps every record', () =>
    withTopic({}, async ({ node, read, restart, starts, world }) => {
      node(2).clock.jumpWall(365 * DAY_MS)
      await world.sleep(1_000)
      node(2).clock.jumpWall(-365 * DAY_MS)
      for (const id of [1, 2, 3]) await restart(id)
      expect(starts()).to.deep.equal([0, 0, 0])
      expect(await read()).to.deep.equal(VALUES)
    }))

  for (const limit of ['retentionMs', 'retentionBytes'] as const) {
    it(`deletes nothing if only its own ${limit} is exceeded`, () =>
      withTopic({}, async ({ logOf, misconfigure, world }) => {
        misconfigure(2, () => ({ [limit]: 0 }))
        await world.sleep(1_000)
        expect(logOf(2).logStartOffset).to.equal(0)
      }))
  }

  it('deletes the files of what its leader has deleted', () =>
    withTopic({ 'retention.ms': '5000' }, async ({ logOf, starts, world }) => {
      await world.sleep(6_000)
      expect(starts()).to.deep.equal([20, 20, 20])
      expect([2, 3].map((id) => logOf(id).sizeBytes)).to.deep.equal([0, 0])
    }))

  it('purges a tombstone only after its leader has', () =>
    withTopic(
      { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '100', 'min.cleanable.dirty.ratio': '0' },
      async ({ logOf, misconfigure, weir, world }) => {
        const producer = weir.producer()
        const runPasses = async () => {
          for (let pass = 0; pass < 5; pass++) {
            await producer.send({ topic: 't', key: 'other', value: 'x' })
            await world.sleep(1_000)
          }
        }
        const expireTombstones = (id: number) =>
          misconfigure(id, ({ compaction }) => ({ compaction: { ...compaction!, deleteRetentionMs: 0 } }))
        expireTombstones(2)
        for (const value of ['x', null]) await producer.send({ topic: 't', key: 'k', value })
        await runPasses()
        expect(logOf(2).compaction).to.include({ purgedOffset: 0, cleanedOffset: 7 })
        expireTombstones(1)
        await producer.send({ topic: 't', key: 'later', value: null })
        await runPasses()
        expect([1, 2, 3].map((id) => logOf(id).compaction.purgedOffset)).to.deep.equal([8, 8, 0])
      }
    ))
})

describe("a follower whose log starts after its leader's", () => {
  for (const offset of [20, 7]) {
    it(`copies the records before offset ${offset} again, so a rolling restart keeps every record`, () =>
      withTopic({}, async ({ deleteOn, read, restart, starts, state }) => {
        await deleteOn(2, offset)
        for (const id of [1, 2, 3]) await restart(id)
        expect(starts()).to.deep.equal([0, 0, 0])
        expect(state().isr).to.have.members([1, 2, 3])
        expect(await read()).to.deep.equal(VALUES)
      }))
  }

  it('does not stay eligible, even if the ISR becomes too small', () =>
    withTopic({ 'min.insync.replicas': '2' }, async ({ deleteOn, node, state, starts, world }) => {
      node(3).kill()
      await world.until(() => state().isr.length === 2, 20_000)
      let wasExcluded = false
      const deleted = deleteOn(2, 20)
      await world.until(() => {
        wasExcluded ||= state().isr.length === 1 && state().eligible === undefined
        return wasExcluded
      }, 5_000)
      await deleted
      node(3).start()
      await world.until(() => state().isr.length === 3, 20_000)
      expect(starts()).to.deep.equal([0, 0, 0])
    }))

  it('stays in sync if an earlier leader has deleted the records that it lacks', () =>
    withTopic({}, async ({ node, replicaOf, starts, state, world }) => {
      // Only this follower has learned of a trim when the leader fails.
      replicaOf(3).followLogStart(7)
      const follower = replicaOf(3)
      node(1).kill()
      await world.sleep(5_000)
      node(1).start()
      await world.sleep(5_000)
      expect([state().leader, state().isr.length, starts()]).to.deep.equal([2, 3, [0, 0, 7]])
      expect(replicaOf(3) === follower).to.equal(true)
    }))

  it('keeps its log after a restart, if it alone had learned of a trim', () =>
    withTopic({}, async ({ node, replicaOf, restart, starts, world }) => {
      replicaOf(3).followLogStart(7)
      node(1).kill()
      await world.sleep(5_000)
      for (const id of [3, 1]) await restart(id)
      expect(starts()).to.deep.equal([0, 0, 7])
    }))

  it('keeps its log if the other follower is already copying its own again', () =>
    withTopic({}, async ({ deleteOn, starts, state, world }) => {
      const deleted = Promise.all([deleteOn(2, 7), deleteOn(3, 7)])
      expect(await world.until(() => state().isr.length === 1, 2_000), 'the leader was alone').to.equal(false)
      await deleted
      expect(starts()).to.have.members([0, 0, 7])
    }))

  it('stays in sync if the records that it lacks have expired', () =>
    withTopic({ 'retention.ms': '20000' }, async ({ deleteOn, starts, state, weir, world }) => {
      await world.sleep(15_000)
      // These keep the leader's only segment.
      await produce(weir, 't', VALUES)
      await world.sleep(6_000)
      const { partitionEpoch } = state()
      await deleteOn(2, 20)
      expect([starts(), state().partitionEpoch]).to.deep.equal([[0, 20, 0], partitionEpoch])
    }))
})
