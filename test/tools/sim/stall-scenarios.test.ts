// Scenarios in which a disk hangs directly after another outage. Health must not wait the usual 3 s to report it.

import { expect } from 'chai'

import { topicByName } from '../../../src/lib/metadata/image.ts'
import { scenario, type Scenario } from './scenario.ts'

const DEFAULT_LAG_MS = 10_000

const partitionOf = ({ cluster }: Scenario) => topicByName(cluster.image!, 't')!.partitions[0]!
const followersOf = ({ cluster, leader }: Scenario) => cluster.brokers.filter((node) => node !== leader())

async function waitFor({ world }: Scenario, condition: () => boolean): Promise<void> {
  expect(await world.until(condition, 15_000), String(condition)).to.equal(true)
}

async function moveTo(fixture: Scenario, replicas: number[]): Promise<void> {
  await fixture.weir.admin.movePartitions([{ topic: 't', partition: 0, replicas }])
  await waitFor(fixture, () => partitionOf(fixture).replicas.join() === replicas.join())
}

async function expectRejectedWrite({ weir }: Scenario): Promise<void> {
  const producer = weir.producer({ idempotent: false, deliveryTimeoutMs: 500 })
  const [result] = await Promise.allSettled([producer.send({ topic: 't', value: 'rejected' })])
  expect(result.status).to.equal('rejected')
}

/** Hangs every disk for 2 s, sends a record, and returns true if health reports the stall halfway through. */
async function reportsShortStall({ cluster, weir, world }: Scenario): Promise<boolean> {
  // The brokers must first apply the metadata change that ended the outage.
  await world.sleep(200)
  for (const { disk } of cluster.brokers) disk.stall(2_000)
  const sent = weir.producer({ idempotent: false }).send({ topic: 't', value: 'stalled' })
  await world.sleep(1_000)
  const { problems } = await weir.admin.describeHealth()
  await sent
  await world.sleep(3_000)
  return problems.some(({ code }) => code === 'partitions-stalled')
}

function stallAfter(minIsr: number, isOutage: boolean, event: (fixture: Scenario) => Promise<void>): Promise<void> {
  return scenario(
    59,
    minIsr,
    async (fixture) => {
      await fixture.weir.producer().send({ topic: 't', value: 'before' })
      await event(fixture)
      expect(await reportsShortStall(fixture), 'directly afterwards').to.equal(isOutage)
      expect(await reportsShortStall(fixture), 'later').to.equal(false)
    },
    DEFAULT_LAG_MS
  )
}

describe('a stall of one second', () => {
  it('is reported after the ISR recovers', () =>
    stallAfter(3, true, async (fixture) => {
      const follower = followersOf(fixture)[0]!
      follower.kill()
      await fixture.weir.producer({ acks: 1 }).send({ topic: 't', value: 'committed after the outage' })
      await fixture.world.sleep(5_000)
      follower.start()
      await waitFor(fixture, () => partitionOf(fixture).isr.length === 3)
    }))

  it('is reported after min.insync.replicas is lowered to the size of the ISR', () =>
    stallAfter(3, true, async (fixture) => {
      followersOf(fixture)[0]!.kill()
      await fixture.world.sleep(5_000)
      await fixture.weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'min.insync.replicas': '2' } })
    }))

  it('is reported after the only replica restarts', () =>
    stallAfter(1, true, async (fixture) => {
      const leader = fixture.leader()
      await moveTo(fixture, [leader.id])
      leader.kill()
      await fixture.world.sleep(5_000)
      leader.start()
      await waitFor(fixture, () => partitionOf(fixture).leader === leader.id)
    }))

  it('is reported after a failover', () =>
    stallAfter(2, true, async (fixture) => {
      const leader = fixture.leader()
      leader.kill()
      await waitFor(fixture, () => partitionOf(fixture).leader !== leader.id)
    }))

  it('is reported after a full disk rejected a write, however long the client backs off', () =>
    stallAfter(1, true, async (fixture) => {
      const { disk, id } = fixture.leader()
      await moveTo(fixture, [id])
      disk.fill(1e6)
      await fixture.world.sleep(3_000)
      await expectRejectedWrite(fixture)
      disk.heal()
      await fixture.world.sleep(5_000)
    }))

  it('is reported after a failed replica is reopened', () =>
    stallAfter(1, true, async (fixture) => {
      const { disk, id } = fixture.leader()
      await moveTo(fixture, [id])
      disk.failNext('write', /./, 'EIO', false)
      await expectRejectedWrite(fixture)
      await fixture.world.sleep(5_000)
      disk.heal()
      await fixture.weir.producer().send({ topic: 't', value: 'retried until the replica is reopened' })
    }))

  it('is not reported after a preferred election', () =>
    stallAfter(2, false, async (fixture) => {
      const leader = fixture.leader()
      await moveTo(fixture, [...followersOf(fixture).map(({ id }) => id), leader.id])
      await fixture.weir.admin.electLeaders([{ topic: 't', partition: 0 }])
      await waitFor(fixture, () => partitionOf(fixture).leader !== leader.id)
    }))

  it('is not reported when leadership returns to a broker whose disk was full earlier', () =>
    stallAfter(2, false, async (fixture) => {
      const { weir, world } = fixture
      const { disk, id } = fixture.leader()
      const producer = weir.producer()
      disk.fill(1e6)
      for (let sent = 0; sent < 5_000 && partitionOf(fixture).leader === id; sent++) {
        await producer.send({ topic: 't', value: 'v' })
      }
      expect(partitionOf(fixture).leader).to.not.equal(id)
      disk.heal()
      await world.sleep(10_000)
      await weir.admin.electLeaders([{ topic: 't', partition: 0 }])
      await waitFor(fixture, () => partitionOf(fixture).leader === id)
    }))

  it('is not reported after a reassignment replaces the leader', () =>
    stallAfter(2, false, async (fixture) => {
      const others = followersOf(fixture).map(({ id }) => id)
      await moveTo(fixture, others)
    }))
})
