// Tests failure detection on throttled CPUs, with fsyncs of about 50 ms and about 20 ms between nodes.

import { expect } from 'chai'

import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { SimCluster, type SimClusterOptions } from './cluster.ts'
import { unit } from './links.ts'
import { SimNode } from './sim-node.ts'
import { World } from './world.ts'

const PAUSE_MS = 100
const LONG_SESSION = { controllerConfig: { 'broker.session.timeout.ms': '20000' } }

async function inSlowCluster(
  seed: number,
  options: SimClusterOptions,
  act: (cluster: SimCluster, world: World) => Promise<void>
): Promise<void> {
  const world = new World(seed)
  await world.run(async () => {
    const cluster = new SimCluster(world, options)
    cluster.network.links.baseMs = [20, 20]
    for (const { disk, stores } of cluster.nodes) disk.syncMs = stores.syncMs = 50
    cluster.start()
    expect(await world.until(() => cluster.isFullyUp, 20_000), cluster.detail).to.equal(true)
    await world.sleep(500)
    await act(cluster, world)
  })
}

/** Pauses each node again and again. Between two pauses, a node runs for a random time of `runMs` on average. */
function throttle({ nodes, world }: SimCluster, runMs: number): void {
  const random = world.random.fork('throttling')
  const pauseLater = (node: SimNode) => {
    world.after(PAUSE_MS + runMs * (0.5 + unit(random)), undefined, 'throttle', () => {
      node.pause(PAUSE_MS)
      pauseLater(node)
    })
  }
  for (const node of nodes) pauseLater(node)
}

/** Returns the epochs that an election, a fencing, an ISR change or a leader change would increase. */
function epochsOf({ controllers, image }: SimCluster) {
  return {
    terms: controllers.map(({ controller }) => controller?.driver.raft.term),
    partitions: [...image!.topics.values()].flatMap(({ partitions }) => partitions.map((one) => one.partitionEpoch))
  }
}

async function createTopic(cluster: SimCluster) {
  const weir = await cluster.connect()
  await weir.admin.createTopic({ name: 't', partitions: 3 })
  await weir.admin.waitForTopic('t', 10_000)
  return weir
}

const isFenced = (cluster: SimCluster, id: number) => cluster.image!.brokers.get(id)!.fenced

describe('a slow environment', () => {
  for (const runMs of [20, 100, 400]) {
    it(`causes no failover with default timeouts if nodes run for ${runMs} ms between pauses`, () =>
      inSlowCluster(runMs, {}, async (cluster, world) => {
        const weir = await createTopic(cluster)
        const producer = weir.producer({ acks: 'all' })
        const before = epochsOf(cluster)
        throttle(cluster, runMs)
        for (let sent = 0; world.nowMs < 40_000; sent++) {
          await producer.send({ topic: 't', partition: sent % 3, value: 'v' })
          // A metadata change makes the controllers wait for their disks.
          await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': String(1e9 + sent) } })
          expect(epochsOf(cluster), `at ${world.nowMs} ms`).to.deep.equal(before)
        }
      }))

    it(`replaces a killed controller without fencing a broker if nodes run for ${runMs} ms between pauses`, () =>
      inSlowCluster(runMs, {}, async (cluster, world) => {
        await createTopic(cluster)
        const before = epochsOf(cluster).partitions
        throttle(cluster, runMs)
        for (let round = 0; round < 3; round++) {
          const active = cluster.activeController!
          active.kill()
          expect(await world.until(() => cluster.activeController !== undefined, 8_000), 'elected').to.equal(true)
          await world.sleep(2_000)
          active.start()
          await world.sleep(4_000)
          expect(epochsOf(cluster).partitions).to.deep.equal(before)
        }
      }))
  }

  for (const killAfterMs of [0, 100, 210, 2_000]) {
    it(`quickly fences a broker that is killed ${killAfterMs} ms after a controller stall began`, () =>
      inSlowCluster(1, { ...LONG_SESSION, controllers: 1 }, async (cluster, world) => {
        cluster.node('c1').pause(200)
        await world.sleep(killAfterMs)
        cluster.node('b1').kill()
        // This allows for the stall, twice as long for the broker to reconnect, and the commit.
        expect(await world.until(() => isFenced(cluster, 1), 800)).to.equal(true)
      }))
  }

  for (const stallMs of [150, 250]) {
    it(`fences a killed leader right after a new controller has stalled for ${stallMs} ms`, () =>
      inSlowCluster(1, LONG_SESSION, async (cluster, world) => {
        cluster.network.links.baseMs = [1, 1]
        for (const { disk, stores } of cluster.nodes) disk.syncMs = stores.syncMs = 1
        await createTopic(cluster)
        await world.sleep(500)
        cluster.activeController!.kill()
        cluster.node('b1').kill()
        await world.until(() => cluster.activeController !== undefined, 2_000)
        expect(isFenced(cluster, 1)).to.equal(false)
        cluster.activeController!.pause(stallMs)
        await world.sleep(stallMs)
        expect(await world.until(() => isFenced(cluster, 1), 200)).to.equal(true)
      }))
  }

  it('does not fence a broker that loses all its connections while the controller stalls', () =>
    inSlowCluster(1, { ...LONG_SESSION, controllers: 1 }, async (cluster, world) => {
      await createTopic(cluster)
      for (const resetAfterMs of [0, 100, 250, 290, 310, 400]) {
        cluster.node('c1').pause(300)
        await world.sleep(resetAfterMs)
        for (const other of ['c1', 'b2', 'b3']) cluster.network.reset('b1', other)
        expect(await world.until(() => isFenced(cluster, 1), 2_000), `after ${resetAfterMs} ms`).to.equal(false)
      }
    }))

  it('does not fence a broker whose connection is reset, but quickly fences a killed one', () =>
    inSlowCluster(1, LONG_SESSION, async (cluster, world) => {
      for (let round = 0; round < 10; round++) {
        cluster.network.reset('b1', cluster.activeController!.name)
        expect(await world.until(() => isFenced(cluster, 1), 1_000)).to.equal(false)
      }
      cluster.node('b1').kill()
      expect(await world.until(() => isFenced(cluster, 1), 500)).to.equal(true)
    }))

  it('quickly fences a killed broker although the controller stalls all the time', () =>
    inSlowCluster(1, LONG_SESSION, async (cluster, world) => {
      throttle(cluster, 20)
      await world.sleep(2_000)
      cluster.node('b1').kill()
      expect(await world.until(() => isFenced(cluster, 1), 1_500)).to.equal(true)
    }))

  it('unfences a broker whose connections take longer to open than heartbeats may go unanswered', () =>
    inSlowCluster(1, { controllers: 1 }, async (cluster, world) => {
      const { links } = cluster.network
      const latency = links.latency.bind(links)
      links.latency = (from, to) => ([from, to].includes('b1') ? 300 : latency(from, to))
      cluster.network.reset('b1', 'c1')
      expect(await world.until(() => isFenced(cluster, 1), 5_000), 'fenced').to.equal(true)
      expect(await world.until(() => !isFenced(cluster, 1), 15_000), 'unfenced').to.equal(true)
    }))

  it('lets a broker that returns at once with an empty disk wait for its old session to end', () =>
    inSlowCluster(1, LONG_SESSION, async (cluster, world) => {
      const broker = cluster.node('b1')
      broker.loseDisks()
      broker.start()
      expect(await world.until(() => cluster.isFullyUp, 25_000), cluster.detail).to.equal(true)
    }))

  it('rejects every other broker that has the id of a running one', () =>
    inSlowCluster(1, {}, async (cluster, world) => {
      const { epoch } = cluster.image!.brokers.get(1)!
      const duplicates = ['b8', 'b9'].map((name) => {
        const config = {
          ...(cluster.node('b1').config as BrokerConfig),
          listen: `${name}:9000`,
          'kafka.listen': `${name}:9092`
        }
        const node = new SimNode(world, cluster.network, name, { kind: 'broker', config }, cluster.machineOf(name))
        node.excusesFailure = () => true
        node.start()
        return node
      })
      await world.sleep(4_000)
      for (const { detail } of duplicates) expect(detail).to.include('broker 1 is already active with another data')
      expect(cluster.image!.brokers.get(1)).to.include({ epoch, fenced: false })
    }))

  for (const stallMs of [450, 550, 1_100, 2_000]) {
    it(`fences no broker that gave up on the controller during a stall of ${stallMs} ms`, () =>
      inSlowCluster(1, { ...LONG_SESSION, controllers: 1 }, async (cluster, world) => {
        cluster.node('c1').pause(stallMs)
        expect(await world.until(() => !cluster.isFullyUp, stallMs + 3_000)).to.equal(false)
      }))
  }
})
