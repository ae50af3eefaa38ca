// Tests trimming (DeleteRecords). Trimmed records must not reappear after a crash or a leader change.

import { expect } from 'chai'

import type { WeirError } from '../../src/client/index.ts'
import { failureOf } from '../support/failures.ts'
import { othersOf, useCluster } from '../support/faults.ts'
import { KEPT, pause, until } from '../support/ledger.ts'
import { allInSync, expectSameReplicas } from '../support/replicas.ts'

describe('trimming a partition', () => {
  const stage = useCluster()

  async function start(topic: string): Promise<number> {
    return (await stage.weir.admin.offsets(topic, 'start', [0]))[0]!.offset
  }

  it('deletes records before an offset or a timestamp, up to the high watermark, in that partition only', async () => {
    const { topic, ledger } = await stage.begin({ partitions: 2 })
    const { admin } = stage.weir
    await ledger.progress(30)
    expect(await admin.trimPartition({ topic, partition: 0 }, 10)).to.deep.equal({ logStartOffset: 10 })
    expect(await admin.trimPartition({ topic, partition: 0 }, 5), 'already trimmed').to.deep.equal({ logStartOffset: 10 })
    const [first, other] = await admin.offsets(topic, 'start')
    expect([first!.offset, other!.offset]).to.deep.equal([10, 0])
    const error = (await failureOf(admin.trimPartition({ topic, partition: 0 }, 10 ** 9))) as WeirError
    expect([error.name, await start(topic)]).to.deep.equal(['OFFSET_OUT_OF_RANGE', 10])
    await ledger.stop()
    await pause(20)
    const nowMs = Date.now()
    await pause(20)
    const producer = stage.weir.producer()
    const { offset } = await producer.send({ topic, partition: 0, value: 'newest' })
    expect(await admin.trimPartition({ topic, partition: 0 }, { timestamp: nowMs })).to.deep.equal({
      logStartOffset: offset
    })
    const consumer = stage.weir.consumer({ partitions: [{ topic, partition: 0 }], from: 'start', until: 'end' })
    const left: string[] = []
    for await (const { value } of consumer) left.push(new TextDecoder().decode(value))
    expect(left).to.deep.equal(['newest'])
    expect(await admin.trimPartition({ topic, partition: 0 }, 'end')).to.deep.equal({ logStartOffset: offset + 1 })
    expect(await ledger.check()).to.include({ duplicated: 0, reordered: 0, corrupt: 0 })
  })

  it('survives a kill of the leader that performed the trim', async () => {
    const { topic, ledger } = await stage.begin()
    for (let round = 1; round <= 3; round++) {
      await ledger.progress(20)
      await allInSync(stage.weir, topic)
      const leader = await stage.cluster.leaderOf(topic, 0)
      const [end] = await stage.weir.admin.offsets(topic, 'end', [0])
      const { logStartOffset } = await stage.weir.admin.trimPartition({ topic, partition: 0 }, end!.offset - 1)
      await stage.cluster.broker(leader).kill()
      expect(await start(topic)).to.equal(logStartOffset)
      await stage.cluster.broker(leader).start()
    }
  })

  it('survives a power loss of all brokers', async () => {
    const { topic, ledger } = await stage.begin()
    await ledger.progress(20)
    const { logStartOffset } = await stage.weir.admin.trimPartition({ topic, partition: 0 }, 15)
    await Promise.all(stage.cluster.brokers.map((broker) => broker.powerLoss()))
    await Promise.all(stage.cluster.brokers.map((broker) => broker.start()))
    expect(await start(topic)).to.equal(logStartOffset)
    await expectSameReplicas(stage.cluster, stage.weir, topic)
  })

  it('is applied to a replica that was down before that replica can become the leader', async () => {
    const { topic, ledger } = await stage.begin()
    const leader = await stage.cluster.leaderOf(topic, 0)
    const [down, other] = othersOf(leader)
    await stage.cluster.broker(down!).kill()
    await ledger.progress(20)
    const { logStartOffset } = await stage.weir.admin.trimPartition({ topic, partition: 0 }, 15)
    await ledger.stop()
    await stage.cluster.broker(down!).start()
    await allInSync(stage.weir, topic)
    await Promise.all([leader, other!].map((id) => stage.cluster.broker(id).kill()))
    // The other killed broker may be elected briefly, until it is fenced too.
    await until(async () => ((await stage.cluster.leaderOf(topic, 0)) === down ? undefined : 'not the leader yet'))
    expect(await start(topic)).to.equal(logStartOffset)
    ledger.start()
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...KEPT, ackedLost: 15 })
  })

  it('works on a topic with cleanup.policy=compact, where Kafka rejects it', async () => {
    const topic = 'compacted'
    await stage.weir.admin.createTopic({ name: topic, configs: { 'cleanup.policy': 'compact' } })
    const producer = stage.weir.producer()
    for (const key of 'abc') await producer.send({ topic, key, value: key })
    expect(await stage.weir.admin.trimPartition({ topic, partition: 0 }, 2)).to.deep.equal({ logStartOffset: 2 })
    const records = await stage.weir.consumer({ topics: [topic], from: 'start', until: 'end' }).poll(5_000)
    expect(records.map(({ offset }) => offset)).to.deep.equal([2])
  })
})
