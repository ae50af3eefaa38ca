// Scenarios on a simulated cluster: the most important failures, and bugs that the simulator found, each with its seed
// and cause.

import { expect } from 'chai'

import type { Delivery, Weir } from '../../src/client/types.ts'
import { produce } from './scenario-records.ts'
import { scenario } from './scenario.ts'

async function readAll(weir: Weir): Promise<string[]> {
  const consumer = weir.consumer({ topics: ['t'], from: 'start', until: 'end' })
  const values: string[] = []
  for await (const { value } of consumer) values.push(Buffer.from(value!).toString())
  return values
}

describe('scenarios', () => {
  it('an acknowledged record survives when all machines lose power right after the acknowledgement', () =>
    scenario(11, 1, async ({ world, cluster, weir }) => {
      const producer = weir.producer()
      const first = await producer.send({ topic: 't', value: 'promised' })
      for (const node of cluster.nodes) node.losePower()
      await world.sleep(100)
      cluster.start()
      const second = await producer.send({ topic: 't', value: 'later' })
      expect([first.offset, second.offset]).to.deep.equal([0, 1])
      expect(await readAll(weir)).to.deep.equal(['promised', 'later'])
    }))

  it('an isolated leader acknowledges nothing with acks=all, and loses records that only it has', () =>
    scenario(12, 2, async ({ world, cluster, weir, leader }) => {
      const alone = weir.producer({ acks: 1 })
      await weir.producer().send({ topic: 't', value: 'before' })
      const old = leader()
      const others = cluster.nodes.filter((node) => node !== old).map(({ name }) => name)
      const heal = cluster.split([old.name], others)
      let confirmed: Delivery | undefined
      const safe = weir.producer()
      const sent = safe.send({ topic: 't', value: 'safe' }).then((delivery) => {
        confirmed = delivery
      })
      await alone.send({ topic: 't', value: 'alone' })
      await world.sleep(250)
      expect(confirmed).to.equal(undefined)
      await sent
      expect(leader()).to.not.equal(old)
      heal()
      expect(await world.until(() => cluster.isWhole, 10_000)).to.equal(true)
      await world.sleep(1_000)
      expect((await readAll(weir)).filter((value) => value !== 'alone')).to.deep.equal(['before', 'safe'])
    }))

  // Swarm seed 119: the leader received no acknowledgements, and the controller accepted an ISR of that leader alone.
  it('a leader that can send but not receive keeps its followers in the ISR, and one takes over', () =>
    scenario(
      14,
      1,
      async ({ world, cluster, weir, leader }) => {
        const producer = weir.producer({ deliveryTimeoutMs: 8_000 })
        await producer.send({ topic: 't', value: 'before' })
        const old = leader()
        cluster.split(
          [old.name],
          cluster.nodes.map(({ name }) => name),
          'in'
        )
        await producer.send({ topic: 't', value: 'during' })
        await world.sleep(1_000)
        expect(leader()).to.not.equal(old)
        expect(await readAll(weir)).to.deep.equal(['before', 'during'])
      },
      200
    ))

  it('a topic is created once although the active controller is killed meanwhile', () =>
    scenario(13, 1, async ({ world, cluster, weir }) => {
      const active = cluster.activeController!
      const creation = weir.admin.createTopic({ name: 'u', partitions: 3 })
      world.after(1, undefined, 'kill', () => {
        active.kill()
      })
      await creation
      active.start()
      expect((await weir.admin.waitForTopic('u', 10_000)).partitions).to.have.length(3)
    }))

  // Seeds 110 and 20. After a failed fdatasync the kernel marks the pages as clean and keeps them readable. Recovery
  // read them and found them intact, but its own sync did not write them. A later power loss took records that counted
  // as durable, and a leader elected from that replica truncated the others. So recovery rewrites everything above the
  // recovery point.
  it('records survive a failed sync, a restart of the process, and then a power loss', () =>
    scenario(15, 2, async ({ world, cluster, weir, leader }) => {
      const producer = weir.producer()
      await producer.send({ topic: 't', value: 'before' })
      const old = leader()
      old.disk.failNext('sync', /[.]log$/, 'EIO')
      await producer.send({ topic: 't', value: 'meanwhile' })
      old.kill()
      old.disk.heal()
      old.start()
      expect(await world.until(() => cluster.isWhole, 10_000)).to.equal(true)
      await world.sleep(1_000)
      for (const node of cluster.nodes) node.losePower()
      await world.sleep(100)
      cluster.start()
      expect(await readAll(weir)).to.deep.equal(['before', 'meanwhile'])
    }))

  // Seed 100. Raft adds an empty entry of its own before an emptied store becomes a voter again. The state machine
  // counted only the entries that it had proposed, so every later offset was one too low and replies came before the
  // commit.
  it('the active controller replies after the commit, also when a wiped controller has become a voter again', () =>
    scenario(16, 1, async ({ world, cluster, weir }) => {
      const active = cluster.activeController!
      const emptied = cluster.controllers.find((node) => node !== active)!
      emptied.loseDisks()
      emptied.start()
      const votesAgain = () => world.coverage.counts['an emptied controller may vote again'] === 1
      expect(await world.until(votesAgain, 10_000)).to.equal(true)
      await world.sleep(500)
      const heal = cluster.split(
        [active.name],
        cluster.controllers.map(({ name }) => name)
      )
      let isTold = false
      const creation = weir.admin.createTopic({ name: 'u', partitions: 1 }).then(() => {
        isTold = true
      })
      await world.sleep(100)
      expect(isTold).to.equal(false)
      heal()
      await creation
    }))

  // Seed 11857. The partition left its leader during the search, and a closed log has no records. So the leader checks
  // after the search whether it still leads.
  it('a search by time finds the record although the partition is reassigned meanwhile', () =>
    scenario(17, 1, async ({ world, cluster, weir, leader }) => {
      const { timestamp } = await weir.producer().send({ topic: 't', value: 'then' })
      const old = leader()
      old.disk.stall(500)
      const search = weir.admin.offsets('t', { timestamp })
      const replicas = cluster.brokers.filter((node) => node !== old).map(({ id }) => id)
      await weir.admin.movePartitions([{ topic: 't', partition: 0, replicas }])
      expect(await world.until(() => leader() !== old, 10_000)).to.equal(true)
      expect((await search)[0]).to.deep.include({ offset: 0, timestamp })
    }))

  // Seed 20433. A follower outside the ISR knows the leader's high watermark, which its own disk may not have reached.
  // Elected uncleanly, it served those records as committed before they were durable. So it flushes before it leads.
  it('records read from an uncleanly elected leader with a slow disk survive its power loss', () =>
    scenario(18, 1, async ({ world, cluster, weir, leader }) => {
      const set = { 'unclean.leader.election.enable': 'true' }
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set })
      const last = cluster.brokers.find((node) => node !== leader())!
      last.disk.stall(3_000)
      const producer = weir.producer()
      await producer.send({ topic: 't', value: 'first' })
      await producer.send({ topic: 't', value: 'second' })
      await world.sleep(100)
      for (const node of cluster.brokers.filter((other) => other !== last && other !== leader())) node.kill()
      await world.sleep(500)
      leader().kill()
      expect(await world.until(() => leader() === last, 10_000)).to.equal(true)
      expect(await readAll(weir)).to.deep.equal(['first', 'second'])
      last.losePower()
      last.start()
      expect(await readAll(weir)).to.deep.equal(['first', 'second'])
    }))

  // Seeds 20173 and 20314. A new replica began in the middle of a batch, up to where records were deleted. It refused
  // this batch, which begins before its log, each time the leader sent it. So an empty log accepts such a batch.
  it('a replica gets in sync although records were deleted up to the middle of a batch', () =>
    scenario(19, 1, async ({ world, cluster, weir, leader }) => {
      const late = cluster.brokers.find((node) => node !== leader())!
      late.kill()
      const producer = weir.producer()
      await Promise.all(['a', 'b', 'c'].map((value) => producer.send({ topic: 't', value })))
      await weir.admin.trimPartition({ topic: 't', partition: 0 }, 2)
      late.start()
      const isr = () => [...(cluster.image?.topics.values() ?? [])][0]?.partitions[0]?.isr ?? []
      expect(await world.until(() => isr().includes(late.id), 10_000)).to.equal(true)
      for (const node of cluster.brokers) if (node !== late) node.kill()
      expect(await world.until(() => leader() === late, 10_000)).to.equal(true)
      expect(await readAll(weir)).to.deep.equal(['c'])
    }))

  // Swarm seed 2124. The trim moved the start of the new leader's epoch into its first batch, so the former leader
  // truncated too little, and that batch never fit.
  it('a former leader gets in sync although its successor was trimmed inside its first batch', () =>
    scenario(23, 1, async ({ world, cluster, weir, leader }) => {
      await produce(weir, 't', ['a'])
      const former = leader()
      const others = cluster.brokers.filter((node) => node !== former)
      const heal = cluster.split(
        [former.name],
        others.map(({ name }) => name)
      )
      const unreplicated = weir.producer({ acks: 1, idempotent: false })
      for (const value of ['x', 'y', 'z']) await unreplicated.send({ topic: 't', value })
      await world.sleep(100)
      former.kill()
      heal()
      expect(await world.until(() => others.includes(leader()), 10_000)).to.equal(true)
      await produce(weir, 't', ['b', 'c', 'd'])
      await weir.admin.trimPartition({ topic: 't', partition: 0 }, 2)
      former.start()
      const isr = () => [...(cluster.image?.topics.values() ?? [])][0]?.partitions[0]?.isr ?? []
      expect(await world.until(() => isr().includes(former.id), 10_000)).to.equal(true)
      for (const node of others) node.kill()
      expect(await world.until(() => isr().length === 1, 10_000)).to.equal(true)
      expect(await readAll(weir)).to.deep.equal(['c', 'd'])
    }))

  for (const { syncMs, seed } of [
    { syncMs: 40, seed: 20 },
    { syncMs: 200, seed: 21 },
    { syncMs: 800, seed: 22 }
  ]) {
    it(`a replica whose disk syncs take ${syncMs} ms gets in sync within seconds of steady writes, and stays in sync`, () =>
      scenario(
        seed,
        1,
        async ({ world, cluster, weir, leader }) => {
          const slow = cluster.brokers.find((node) => node !== leader())!
          slow.kill()
          slow.disk.syncMs = syncMs
          const producer = weir.producer()
          const sent: Promise<unknown>[] = []
          const over = new AbortController()
          const writes = (async () => {
            while (!over.signal.aborted) {
              sent.push(producer.send({ topic: 't', value: `${sent.length}` }))
              await world.sleep(2)
            }
            await Promise.all(sent)
          })()
          const isr = () => [...(cluster.image?.topics.values() ?? [])][0]?.partitions[0]?.isr ?? []
          expect(await world.until(() => !isr().includes(slow.id), 5_000)).to.equal(true)
          slow.start()
          // Catching up takes about ten syncs.
          expect(await world.until(() => isr().includes(slow.id), 5_000 + 10 * syncMs)).to.equal(true)
          for (let second = 0; second < 15; second++) {
            await world.sleep(1_000)
            expect(isr()).to.include(slow.id)
          }
          over.abort()
          await writes
          expect(await readAll(weir)).to.have.length(sent.length)
        },
        10_000
      ))
  }

  // Seed 265. After an unanswered first attempt, the SDK took TOPIC_ALREADY_EXISTS for its own success. So each request
  // that changes something has an id, and the cluster answers a repeated request as it answered the first.
  it('creating an existing topic is refused, also when the active controller is killed meanwhile', () =>
    scenario(14, 1, async ({ world, cluster, weir }) => {
      for (const delayMs of [0.5, 1, 2, 4]) {
        const active = cluster.activeController!
        const creation = weir.admin.createTopic({ name: 't', partitions: 3 }).then(
          () => 'made',
          (error: Error) => error.name
        )
        await world.sleep(delayMs)
        active.kill()
        expect(await creation).to.equal('TOPIC_ALREADY_EXISTS')
        active.start()
        expect(await world.until(() => cluster.isWhole, 10_000)).to.equal(true)
      }
    }))
})
