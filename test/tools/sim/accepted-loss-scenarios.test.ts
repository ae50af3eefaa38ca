// Tests giving up records whose every copy is corrupt. That exceeds the fault model, so the tests check the results.

import { expect } from 'chai'

import { deferred, noop } from '../../../src/lib/base/async.ts'
import type { Transaction } from '../../../src/client/types.ts'
import { batchBytes, lastOffset } from '../../../src/lib/records/batch.ts'
import { QUARANTINE_DIR } from '../../../src/lib/storage/quarantine-format.ts'
import { bucketScenario, type BucketClusterOptions, type BucketScenario } from './features/bucket/bucket-scenario.ts'
import { sendIds, windowOf } from './scenario-ids.ts'
import { drain, numbered } from './scenario-records.ts'
import type { SimNode } from './sim-node.ts'

const VALUES = numbered('v', 12)
const SMALL_SEGMENTS = { 'internal.segment.bytes': '300' }
const BROKER_CONFIG = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'schema.registry.listen': '127.0.0.1:8081',
  'remote.upload.interval.ms': '1000'
}
const without = (...lost: number[]) => VALUES.filter((_value, offset) => !lost.includes(offset))
const errorOf = (call: Promise<unknown>) =>
  call.then(String, (error: { message: string; hint: string }) => `${error.message}: ${error.hint}`)

/** Flips a bit in the batches that contain `offsets`. */
function corrupt({ broker, dir, disk, isUp }: SimNode, offsets: readonly number[], topic = 't', partition = 0): void {
  for (const { log } of isUp ? broker!.replicas.partitions() : []) log.segments.all.at(-1)!.file.writeOut()
  const names = disk.names(`${dir}/${topic}-${partition}`).filter((name) => name.endsWith('.log'))
  for (const offset of offsets) {
    const file = disk.peek(
      `${dir}/${topic}-${partition}/${names.findLast((name) => Number.parseInt(name, 10) <= offset)!}`
    )!
    const bytes = file.copy()
    let at = 0
    while (lastOffset(bytes, at) < offset) at += batchBytes(bytes, at)
    file.rot.set(at + batchBytes(bytes, at) - 1, 1)
  }
  disk.wasFaulty = true
}

function removeFiles({ dir, disk }: SimNode, pattern: RegExp, topic = 't'): void {
  const directory = disk.peekDirectory(`${dir}/${topic}-0`)!
  for (const name of directory.names) if (pattern.test(name)) directory.setDurably(name, undefined)
  disk.wasFaulty = true
}

function fixtureOf(base: BucketScenario) {
  const { cluster, until, weir, world } = base
  const { admin } = weir
  const send = async (values: readonly string[]) => {
    const producer = weir.producer()
    for (const value of values) await producer.send({ topic: 't', key: value, value })
    await producer.close()
  }
  const read = async (topic = 't') => {
    const consumer = weir.consumer({ topics: [topic], from: 'start', isolation: 'read_committed' })
    const values = await drain(consumer)
    await consumer.close()
    return values
  }
  const move = async (replicas: readonly number[], topic = 't') => {
    await admin.movePartitions([{ topic, partition: 0, replicas }])
    await until(async () => (await admin.listMoves()).length === 0)
  }
  const untilHealthy = async () => {
    await admin.acknowledgeDataLosses({ all: true })
    await world.until(async () => (await admin.describeHealth()).problems.length === 0, 60_000, 500)
    expect((await admin.describeHealth()).problems).to.deep.equal([])
  }
  return {
    ...base,
    admin,
    move,
    read,
    send,
    untilHealthy,
    logOf: (topic = 't') =>
      [...cluster.leaderOf(topic).broker!.replicas.partitions()].find((one) => one.topic === topic)!.log,
    create: async (replicas: readonly number[], configs = {}) => {
      await admin.createTopic({ name: 't', assignment: [replicas], configs })
      await send(VALUES)
    },
    accept: (offset: number, topic = 't') => admin.acceptLoss({ topic, partition: 0 }, offset),
    losses: async (topic = 't') =>
      (await admin.listDataLosses({ topic })).losses.map(({ fromOffset, toOffset }) => [fromOffset, toOffset]),
    /** Applies `damage` while all brokers are down. */
    restart: async (damage: (node: SimNode) => void, how: 'stop' | 'kill' = 'stop') => {
      for (const node of cluster.brokers) node[how]()
      await until(() => cluster.brokers.every(({ isUp }) => !isUp))
      for (const node of cluster.brokers) {
        damage(node)
        node.start()
      }
      await world.sleep(10_000)
    },
    /** Reads from the leader, and then from brokers 2 and 3, which copy the log unless they have a replica. */
    expectEverywhere: async (values: readonly string[], topic = 't') => {
      await untilHealthy()
      expect(await read(topic), topic).to.deep.equal(values)
      for (const id of [2, 3]) {
        await move([id], topic)
        expect(await read(topic), `${topic} on broker ${id}`).to.deep.equal(values)
      }
    }
  }
}

type Fixture = ReturnType<typeof fixtureOf>

/** The scenarios destroy every copy of flushed records, which the replication checker would report. */
function scenario(act: (fixture: Fixture) => Promise<void>, options: BucketClusterOptions = {}) {
  return () =>
    bucketScenario({ isChecked: false, brokerConfig: BROKER_CONFIG, ...options }, (base) => act(fixtureOf(base)))
}

/** Each step writes one offset: `a1` is a record of producer `a`, `a+` commits, `a-` aborts, and `p` has no transaction. */
async function play({ weir, world }: Fixture, topic: string, steps: readonly string[]): Promise<void> {
  const plain = weir.producer()
  const producers = new Map(['a', 'b'].map((id) => [id, weir.producer({ transactionalId: `${topic}${id}` })]))
  const open = new Map<string, { transaction: Transaction; end: ReturnType<typeof deferred<undefined>> }>()
  for (const value of steps) {
    const [id = '', action] = value
    if (!open.has(id)) {
      const end = deferred<undefined>()
      producers
        .get(id)
        ?.transaction((transaction) => {
          open.set(id, { transaction, end })
          return end.promise
        })
        .catch(noop)
      await world.until(() => id === 'p' || open.has(id), 10_000)
    }
    if (action === '+') open.get(id)!.end.resolve(undefined)
    else if (action === '-') open.get(id)!.end.reject(new Error('abort'))
    else await (open.get(id)?.transaction ?? plain).send({ topic, value })
    if (action === '+' || action === '-') open.delete(id)
    await world.sleep(200)
  }
}

describe('accepting a loss @slow', () => {
  it(
    'gives up all ranges of a running sole replica, including the log end, and is repeatable',
    scenario(async ({ accept, admin, cluster, create, expectEverywhere, losses, weir }) => {
      await create([1])
      const producer = weir.producer()
      for (const value of ['kept', 'lost']) await producer.send({ topic: 't', value })
      const node = cluster.node('b1')
      corrupt(node, [0, 13])
      const ranges = [0, 13].map((fromOffset) => ({ fromOffset, toOffset: fromOffset + 1 }))
      expect(await admin.acceptLoss({ topic: 't', partition: 0 }, 0, { validateOnly: true })).to.deep.include({
        ranges
      })
      expect(await errorOf(accept(5))).to.contain('`weir loss accept t:0 --offset 0`')
      expect(await errorOf(accept(14))).to.contain('has no offset 14')
      expect(await losses()).to.deep.equal([])
      expect(await accept(0)).to.deep.include({ ranges })
      expect((await accept(0)).ranges).to.deep.equal([])
      expect(await losses()).to.deep.equal([[0, 14]])
      expect(node.disk.names(`${node.dir}/${QUARANTINE_DIR}`)).to.have.length(2)
      await producer.send({ topic: 't', value: 'next' })
      await expectEverywhere([...without(0), 'kept', 'next'])
    })
  )

  it(
    'loses only the offsets that no replica has',
    scenario(async ({ accept, create, expectEverywhere, losses, restart }) => {
      await create([1, 2, 3])
      await restart((node) =>
        corrupt(
          node,
          [0, 1, 2, 3].map((step) => node.id + step)
        )
      )
      await accept(3)
      expect(await losses()).to.deep.equal([[3, 5]])
      await expectEverywhere(without(3, 4))
    })
  )

  it(
    'waits for an absent replica, and uses its log although that ends within the range',
    scenario(async ({ accept, cluster, create, expectEverywhere, losses, restart, send, world }) => {
      await create([1, 2], { 'min.insync.replicas': '1' })
      cluster.node('b2').kill()
      await send(['lost', 'kept'])
      corrupt(cluster.node('b1'), [10, 11, 12])
      expect(await errorOf(accept(10))).to.contain('`weir partition move t:0 --to 1`')
      await restart(noop)
      await world.sleep(5_000)
      await accept(10)
      expect(await losses()).to.deep.equal([[12, 13]])
      await expectEverywhere([...VALUES, 'kept'])
    })
  )

  for (const base of [0, 4]) {
    it(
      `replaces the missing segment ${base}`,
      scenario(async ({ accept, create, expectEverywhere, losses, restart }) => {
        await create([1, 2], SMALL_SEGMENTS)
        await restart((node) => node.id < 3 && removeFiles(node, new RegExp(`^0+${base}\\.`)))
        await accept(base)
        expect(await losses()).to.deep.equal([[base, base + 4]])
        await expectEverywhere(VALUES.toSpliced(base, 4))
      })
    )
  }

  it(
    'keeps the leader epochs that begin within the range',
    scenario(async ({ accept, create, expectEverywhere, logOf, restart, send }) => {
      await create([1])
      await restart(noop)
      await send(['lost', 'kept'])
      const epochs = logOf().epochs.entries.slice(0, 2)
      await restart((node) => node.id === 1 && corrupt(node, [11, 12]))
      await accept(11)
      await expectEverywhere([...without(11), 'kept'])
      expect(logOf().epochs.entries.slice(0, 2)).to.deep.equal(epochs)
    })
  )

  it(
    'lets compaction continue',
    scenario(async ({ accept, cluster, create, expectEverywhere, logOf, restart, send, until, untilHealthy }) => {
      await create([1, 2], { ...SMALL_SEGMENTS, 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' })
      const more = ['v1', 'v3', ...numbered('w', 6)]
      await send(more)
      await until(() => logOf().compaction.cleanedOffset >= 16)
      await restart((node) => node.id < 3 && corrupt(node, [2]))
      expect(await accept(2)).to.include({ compacted: true })
      await untilHealthy()
      const replicas = () => cluster.brokers.flatMap(({ broker }) => [...broker!.replicas.partitions()])
      await until(() => replicas().every(({ log, topic }) => topic !== 't' || log.compaction.cleanedOffset >= 16))
      await expectEverywhere([...without(1, 2, 3), ...more])
    })
  )

  it(
    'names a follower whose copy predates purged tombstones, and rebuilds it',
    scenario(async ({ accept, cluster, create, expectEverywhere, logOf, send, weir, world }) => {
      const compaction = {
        'cleanup.policy': 'compact',
        'min.cleanable.dirty.ratio': '0.01',
        'delete.retention.ms': '100'
      }
      await create([1, 2], { ...SMALL_SEGMENTS, ...compaction, 'min.insync.replicas': '1' })
      const leader = cluster.node('b1')
      const follower = cluster.node('b2')
      follower.kill()
      await weir.producer().send({ topic: 't', key: 'v0', value: null })
      leader.kill()
      leader.start()
      const more = [numbered('w', 8), numbered('x', 8)]
      await world.sleep(35_000)
      for (const values of more) {
        await send(values)
        await world.sleep(35_000)
      }
      expect(logOf().compaction.purgedOffset).to.equal(13)
      corrupt(leader, [5])
      follower.start()
      await world.sleep(5_000)
      expect((await accept(5)).unusableCopies).to.deep.equal([2])
      await expectEverywhere([...without(0, 5), ...more.flat()])
    })
  )

  it(
    'takes uploaded records from the bucket, and lets uploads continue',
    scenario(async ({ accept, admin, cluster, create, expectEverywhere, logOf, losses, send, store, until }) => {
      await create([1], { ...SMALL_SEGMENTS, 'remote.storage.enable': 'true' })
      await until(() => logOf().tier.endOffset >= 8)
      const heal = store.inject({ kind: 'denied', affects: () => true })
      await send(['lost', 'kept'])
      corrupt(cluster.node('b1'), [2, 12])
      expect(await errorOf(accept(2))).to.contain('the bucket may have a copy')
      heal()
      await accept(12)
      expect(await losses()).to.deep.equal([[12, 13]])
      await admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'local.retention.bytes': '0' } })
      await send(['next'])
      await until(() => logOf().localLogStartOffset >= 14)
      await expectEverywhere([...VALUES, 'kept', 'next'])
    })
  )

  it(
    'fails for an offset that only the bucket has, if it is unreadable there',
    scenario(async ({ accept, create, logOf, store, until }) => {
      await create([1], { ...SMALL_SEGMENTS, 'remote.storage.enable': 'true', 'local.retention.bytes': '0' })
      await until(() => logOf().localLogStartOffset >= 8)
      const heal = store.inject({ kind: 'denied', affects: () => true })
      expect(await errorOf(accept(2)))
        .to.contain('is unreadable in the bucket')
        .and.contain('weir topic trim')
      heal()
      await until(() =>
        accept(2).then(
          ({ ranges }) => ranges.length === 0,
          () => false
        )
      )
    })
  )

  it(
    'lets a mirror continue after its last marker is lost',
    scenario(async (target) => {
      const { accept, addCluster, admin, expectEverywhere, restart, world } = target
      const source = fixtureOf({ ...target, ...(await addCluster('s')) })
      await source.admin.createTopic({ name: 't', partitions: 1 })
      await play(source, 't', ['a0', 'a+', 'a2', 'a-'])
      await admin.createMirror({
        name: 'm',
        source: { bootstrap: source.cluster.brokers.map((one) => one.kafkaAddress) }
      })
      await world.sleep(10_000)
      await restart((node) => corrupt(node, [3]))
      await accept(3)
      await play(source, 't', ['a4', 'a+'])
      await world.sleep(10_000)
      await expectEverywhere(['a0', 'a4'])
    })
  )

  it(
    'needs feature level 4, which can be finalized although the only other replica is gone',
    scenario(
      async ({ accept, admin, cluster, create, move, read, restart, until, world }) => {
        await create([1, 2])
        await restart((node) => node.name === 'b3' || corrupt(node, [3]))
        cluster.node('b2').kill()
        await world.sleep(10_000)
        expect(await errorOf(accept(3))).to.match(/needs feature level 4.*upgrade finalize.*topic trim/)
        expect(await errorOf(admin.finalizeUpgrade())).to.contain('node decommission')
        await admin.decommissionBroker(2)
        await move([1])
        await admin.decommissionBroker(2)
        await until(() => !cluster.image!.brokers.has(2))
        await admin.finalizeUpgrade()
        await world.sleep(1_000)
        await accept(3)
        expect(await read()).to.deep.equal(without(3))
      },
      { controllerConfig: { 'initial.feature.level': '3' } }
    )
  )
})

describe('accepting a loss among transactions @slow', () => {
  const STEPS = 'a0 b1 b2 p3 a- a5 b+ b7 a+ b- b10 b+ a12 a- p14'.split(' ')
  const COMMITTED = ['b1', 'b2', 'p3', 'a5', 'b10', 'p14']
  const offsetOf = (value: string) => Number(value.slice(1))
  const CASES = [[3], [4], [5], [6], [8], [9], [11], [13], [8, 9], [4, 9]]

  // After a checkpoint of the recovery point, the damage does not look like a torn write. A longer rest settles the
  // logs, whose outcomes then survive a crash.
  for (const [title, restMs, how, knowsOutcomes] of [
    ['restores the markers that the log still knows', 15_000, 'stop', true],
    ['restores the markers of a log that was settled before a crash', 130_000, 'kill', true],
    ['aborts those of unknown outcome', 15_000, 'kill', false]
  ] as const) {
    it(
      title,
      scenario(async (fixture) => {
        const { accept, admin, expectEverywhere, losses, move, read, restart, world } = fixture
        const cases = CASES.map((offsets) => ({ offsets, topic: `t${offsets.join('_')}` }))
        for (const { topic } of cases) {
          await admin.createTopic({ name: topic, assignment: [[1, 2]] })
          await play(fixture, topic, STEPS)
        }
        await world.sleep(restMs)
        await restart((node) => node.id < 3 && cases.map(({ offsets, topic }) => corrupt(node, offsets, topic)), how)
        const results = new Map<string, string[]>()
        const reduced: string[] = []
        for (const { offsets, topic } of cases) {
          await accept(offsets[0]!, topic).catch(async (error: unknown) => {
            expect(String(error)).to.contain('needs a single replica')
            reduced.push(topic)
            await move([fixture.cluster.leaderOf(topic).id], topic)
            await accept(offsets[0]!, topic)
          })
          const [[from, to]] = (await losses(topic)) as [[number, number]]
          const isLost = (offset: number) => (knowsOutcomes ? offsets.includes(offset) : offset >= from && offset < to)
          const values = await read(topic)
          expect(COMMITTED, topic).to.include.members(values)
          expect(values, topic).to.include.members(COMMITTED.filter((value) => !isLost(offsetOf(value))))
          results.set(topic, values)
        }
        expect(reduced).to.deep.equal(knowsOutcomes ? [] : ['t4', 't6', 't4_9'])
        await Promise.all([...results].map(([topic, values]) => expectEverywhere(values, topic)))
      })
    )
  }

  it(
    'can be repeated after a power loss at any point',
    scenario(
      async (fixture) => {
        const { accept, admin, cluster, losses, read, restart, world } = fixture
        const node = cluster.node('b1')
        const topics = numbered('t', 16)
        for (const topic of topics) {
          await admin.createTopic({ name: topic, assignment: [[1]], configs: SMALL_SEGMENTS })
          await play(fixture, topic, STEPS)
        }
        await restart(() => topics.map((topic) => corrupt(node, [4, 9], topic)))
        const startMs = world.nowMs
        await accept(4, topics.pop())
        const stepMs = (world.nowMs - startMs) / topics.length
        for (const [index, topic] of topics.entries()) {
          const interrupted = accept(4, topic)
          await world.sleep((index + 1) * stepMs)
          node.losePower()
          node.start()
          // The client's retry fails if only the first range was replaced.
          await interrupted.catch((error: Error) => expect(error.message).to.contain('but offset 9 is'))
          await accept(9, topic)
          const values = await read(topic)
          const recorded = await losses(topic)
          const isLost = (offset: number) => recorded.some(([from, to]) => offset >= from! && offset < to!)
          expect([4, 9].filter(isLost), topic).to.have.length(2)
          expect(COMMITTED, topic).to.include.members(values)
          expect(values, topic).to.include.members(COMMITTED.filter((value) => !isLost(offsetOf(value))))
        }
      },
      { brokers: 1 }
    )
  )
})

describe('accepting a loss in the internal topics @slow', () => {
  for (const fraction of [0, 0.2, 0.4, 0.6, 0.8, 1]) {
    it(
      `lets their coordinators serve again (at ${fraction * 100}% of each log)`,
      scenario(
        async (fixture) => {
          const { admin, cluster, create, read, restart, until, untilHealthy, weir, world } = fixture
          await create([1])
          const ids = new Set<number>()
          const use = async (round: number) => {
            const jobs = [] as string[]
            const value = `a${round}`
            const worker = weir.worker({ group: 'q', topics: ['t'], onWarning: noop, onSettled: noop }, (job) => {
              jobs.push(job.text())
              return job.reject('dead')
            })
            await play(fixture, 't', [value, 'a+'])
            await until(() => jobs.includes(value))
            const consumer = weir.consumer({ group: 'g', topics: ['t'], from: 'start' })
            await until(async () => (await drain(consumer)).includes(value))
            await Promise.all([consumer.close(), worker.close()])
            const schema = JSON.stringify({ type: 'fixed', name: 'F', size: round + 1 })
            ids.add((await weir.schemas.register(value, { schema })).id)
            await world.sleep(1_000)
          }
          for (const round of [0, 1]) await use(round)
          const damage = [...cluster.node('b1').broker!.replicas.partitions()]
            .filter(({ log, topic }) => topic !== 't' && log.logEndOffset > 0)
            .map(({ index, log, topic }) => ({
              topic,
              partition: index,
              offset: Math.floor((log.logEndOffset - 1) * fraction)
            }))
          expect(
            new Set(damage.map(({ topic }) => topic)).size,
            'offsets, transactions, schemas and dead jobs'
          ).to.equal(4)
          await restart((node) =>
            damage.map(({ offset, partition, topic }) => corrupt(node, [offset], topic, partition))
          )
          expect(await errorOf(admin.describeGroup('g'))).to.contain('loading')
          for (const one of damage)
            expect((await admin.acceptLoss(one, one.offset)).ranges, one.topic).to.have.length(1)
          await untilHealthy()
          await use(2)
          expect(ids.size).to.equal(3)
          expect((await admin.redriveQueue('q')).error).to.equal(undefined)
          expect(await read()).to.deep.equal([...VALUES, 'a0', 'a1', 'a2'])
        },
        { brokers: fraction === 1 ? 3 : 1 }
      )
    )
  }
})

describe('an accepted loss of a record with an id', () => {
  for (const when of ['before', 'after']) {
    it(
      `lets the id be stored again, if the record was corrupted ${when} the ids were loaded`,
      scenario(async ({ accept, admin, cluster, restart, weir }) => {
        await admin.createTopic({
          name: 't',
          assignment: [[1]],
          configs: { ...SMALL_SEGMENTS, ...windowOf(3_600_000) }
        })
        for (const id of VALUES) await sendIds(weir, { topic: 't' }, [id])
        await restart((node) => {
          if (when === 'before' && node.id === 1) corrupt(node, [1])
        })
        if (when === 'after') corrupt(cluster.node('b1'), [1])
        await accept(1)
        expect(await sendIds(weir, { topic: 't' }, ['v0', 'v1', 'v2'])).to.equal('0* 12 2*')
      })
    )
  }
})
