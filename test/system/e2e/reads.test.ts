// Tests consumers across failovers, offset lookup by timestamp, fetches from the middle of a batch and long polling.
// Also tests the weaker guarantees of acks=0 and acks=1.

import { expect } from 'chai'

import type { Peer } from '../../../src/lib/ports.ts'
import { recordsIn } from '../../../src/lib/records/record.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { NO_VIOLATIONS, Ledger, pause, until } from '../../support/ledger.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { allInSync, expectSameReplicas } from '../../support/replicas.ts'

describe('reads and weaker acks settings', () => {
  const fixture = useCluster()
  const network = grpcNetwork()
  const peers: Peer[] = []
  after(() => {
    for (const peer of peers) peer.close()
  })

  it('a consumer sees no gaps or duplicates across failovers', async () => {
    const { topic, ledger } = await fixture.startWorkload({ partitions: 3 })
    const next = [0, 0, 0]
    const wrong: string[] = []
    const consumer = fixture.weir.consumer({ topics: [topic], from: 'start' })
    const reading = (async () => {
      for await (const { partition, offset } of consumer) {
        if (offset !== next[partition]) wrong.push(`${partition}: ${offset} instead of ${next[partition]}`)
        next[partition] = offset + 1
      }
    })()
    for (const broker of fixture.cluster.brokers) {
      await broker.kill()
      await ledger.progress()
      await broker.restart()
      // Wait for the ISR to recover. If its only member were killed next, the partition would have no leader.
      await allInSync(fixture.weir, topic)
      await ledger.progress()
    }
    await ledger.stop()
    const ends = (await fixture.weir.admin.offsets(topic, 'end')).map(({ offset }) => offset)
    await until(() =>
      Promise.resolve(
        next.every((offset, partition) => offset >= ends[partition]!)
          ? undefined
          : `read up to ${next.join(', ')} of ${ends.join(', ')}`
      )
    )
    await consumer.close()
    await reading
    expect(wrong).to.deep.equal([])
    expect(next).to.deep.equal(ends)
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
  })

  it('acks=1 and acks=0 lose and duplicate nothing when there are no faults', async () => {
    for (const acks of [1, 0] as const) {
      const topic = `acks-${acks}`
      await fixture.weir.admin.createTopic({ name: topic, partitions: 2, replicationFactor: 3 })
      const ledger = new Ledger(fixture.weir, { topic, partitions: 2, producer: { acks } }).start()
      await ledger.progress(50)
      await ledger.stop()
      // With these settings, a record is acknowledged before it is committed, so it may not be readable yet.
      await until(async () => {
        const ends = await fixture.weir.admin.offsets(topic, 'end')
        const committed = ends.reduce((sum, { offset }) => sum + offset, 0)
        return committed >= ledger.ackedCount ? undefined : `${committed} of ${ledger.ackedCount} are committed`
      })
      expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
      await expectSameReplicas(fixture.cluster, fixture.weir, topic)
    }
  })

  it('acks=1 preserves order and content when the leader is killed, and the replicas converge', async () => {
    const { topic, ledger } = await fixture.startWorkload({}, { producer: { acks: 1 } })
    const leader = await fixture.cluster.leaderOf(topic, 0)
    await fixture.cluster.broker(leader).kill()
    await ledger.progress()
    await fixture.cluster.broker(leader).restart()
    const { corrupt, reordered } = await ledger.check()
    expect({ corrupt, reordered }).to.deep.equal({ corrupt: 0, reordered: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('a timestamp lookup returns the first record at or after that time, across segments and a failover', async () => {
    const topic = await createIdleTopic('times', { 'segment.bytes': '1024', 'max.message.bytes': '1000' })
    const producer = fixture.weir.producer({ lingerMs: 0 })
    const timestamps = [1000, 3000, 2000, 5000, 4000, 6000].map((ms) => 1_700_000_000_000 + ms)
    for (const timestamp of timestamps) {
      await producer.send({ topic, partition: 0, value: 'x'.repeat(400), timestamp })
    }
    const lookUp = async (timestamp: number) => (await fixture.weir.admin.offsets(topic, { timestamp }))[0]
    for (let round = 0; round < 2; round++) {
      expect(await lookUp(0)).to.include({ offset: 0, timestamp: timestamps[0] })
      expect(await lookUp(timestamps[0]! + 1)).to.include({ offset: 1, timestamp: timestamps[1] })
      expect(await lookUp(timestamps[3]!)).to.include({ offset: 3, timestamp: timestamps[3] })
      expect(await lookUp(timestamps[3]! + 1)).to.include({ offset: 5, timestamp: timestamps[5] })
      expect(await lookUp(timestamps[5]! + 1)).to.include({ offset: 6 })
      const leader = fixture.cluster.broker(await fixture.cluster.leaderOf(topic, 0))
      await leader.restart()
    }
  })

  it('a fetch from the middle of a batch returns the rest of the batch', async () => {
    const topic = await createIdleTopic('middle')
    const producer = fixture.weir.producer({ lingerMs: 50 })
    await Promise.all(['a', 'b', 'c', 'd', 'e'].map((value) => producer.send({ topic, partition: 0, value })))
    const leader = await leaderPeer(topic)
    const {
      partitions: [result]
    } = await leader.call(
      methods.data.fetch,
      {
        maxWaitMs: 0,
        minBytes: 1,
        maxBytes: 0,
        form: 0,
        partitions: [{ topic, partition: 0, offset: 3, maxBytes: 0 }]
      },
      2_000
    )
    expect(result!.records.map(({ offset, value }) => `${offset}=${Buffer.from(value!).toString()}`)).to.deep.equal([
      '3=d',
      '4=e'
    ])
    const consumer = fixture.weir.consumer({ partitions: [{ topic, partition: 0, from: 2 }], until: 'end' })
    const offsets: number[] = []
    for await (const { offset } of consumer) offsets.push(offset)
    expect(offsets).to.deep.equal([2, 3, 4])
  })

  it('a fetch with minBytes of 1 MiB returns as many batches as fit, as records or as raw batches', async () => {
    const topic = await createIdleTopic('much')
    const producer = fixture.weir.producer()
    for (let sent = 0; sent < 25; sent++) await producer.send({ topic, partition: 0, value: new Uint8Array(50_000) })
    const leader = await leaderPeer(topic)
    for (const form of [0, 1] as const) {
      // maxWaitMs exceeds the call's timeout, so the call fails unless the broker responds without waiting.
      const {
        partitions: [result]
      } = await leader.call(
        methods.data.fetch,
        {
          maxWaitMs: 60_000,
          minBytes: 1024 * 1024,
          maxBytes: 0,
          form,
          partitions: [{ topic, partition: 0, offset: 0, maxBytes: 0 }]
        },
        10_000
      )
      const offsets =
        form === 0
          ? result!.records.map(({ offset }) => offset)
          : [...recordsIn(result!.batches)].map(({ offset }) => offset)
      expect([result!.nextOffset, offsets]).to.deep.equal([20, Array.from({ length: 20 }, (_, offset) => offset)])
    }
  })

  it('a long poll returns as soon as a record arrives', async () => {
    const topic = await createIdleTopic('poll')
    const leader = await leaderPeer(topic)
    let hasResponded = false
    // The call would time out before maxWaitMs expires, so it can succeed only if a new record arrives.
    const poll = leader
      .call(
        methods.data.fetch,
        {
          maxWaitMs: 30_000,
          minBytes: 1,
          maxBytes: 0,
          form: 0,
          partitions: [{ topic, partition: 0, offset: 0, maxBytes: 0 }]
        },
        25_000
      )
      .finally(() => {
        hasResponded = true
      })
    await pause(50)
    expect(hasResponded).to.equal(false)
    await fixture.weir.producer().send({ topic, partition: 0, value: 'wake up' })
    expect((await poll).partitions[0]!.records.map(({ value }) => Buffer.from(value!).toString())).to.deep.equal([
      'wake up'
    ])
  })

  it('a long poll returns the new leader when its broker loses leadership', async () => {
    const topic = await createIdleTopic('deposed')
    const leader = await fixture.cluster.leaderOf(topic, 0)
    const poll = (await leaderPeer(topic)).call(
      methods.data.fetch,
      {
        maxWaitMs: 20_000,
        minBytes: 1,
        maxBytes: 0,
        form: 0,
        partitions: [{ topic, partition: 0, offset: 0, maxBytes: 0 }]
      },
      25_000
    )
    await pause(20)
    await fixture.weir.admin.drainBroker(leader)
    const { status } = (await poll).partitions[0]!
    expect(status!.name).to.equal('NOT_LEADER_OR_FOLLOWER')
    expect(status!.leader!.id).to.not.equal(leader)
    await fixture.weir.admin.resumeBroker(leader)
  })

  async function createIdleTopic(topic: string, configs: Readonly<Record<string, string>> = {}): Promise<string> {
    await fixture.weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 3, configs })
    await fixture.weir.admin.waitForTopic(topic, 5_000)
    return topic
  }

  async function leaderPeer(topic: string): Promise<Peer> {
    const peer = network.dial(fixture.cluster.broker(await fixture.cluster.leaderOf(topic, 0)).address)
    peers.push(peer)
    return peer
  }
})
