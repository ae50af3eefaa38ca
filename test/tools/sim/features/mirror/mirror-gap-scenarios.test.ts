// Tests that the SDK reads a copy whose records are billions of offsets apart.

import { expect } from 'chai'

import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { mirrorScenario } from './mirror-scenario.ts'

const OFFSETS = [7, 2 ** 30, 2 ** 33, 2 ** 33 + 1]

describe('simulated mirrors: offset gaps', () => {
  it('lets consumers and searches cross them', () =>
    mirrorScenario({}, async ({ from, source, target: { cluster, weir }, until }) => {
      const topic = 'kept'
      await source.weir.admin.createTopic({ name: topic, partitions: 1 })
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: from } })
      await weir.admin.waitForMirror('m', { timeoutMs: 60_000 })
      await weir.admin.pauseMirror('m')
      const { leader, log } = cluster
        .leaderOf(topic, 0)
        .broker!.replicas.partition(cluster.image!.topicIdByName.get(topic)!, 0)!
      for (const baseOffset of OFFSETS) {
        const key = Buffer.from(String(baseOffset))
        valueOf(leader!.copies!.append(buildBatch([{ key, value: key, headers: [], timestamp: 1 }], { baseOffset })))
      }
      await until(() => log.highWatermark === log.logEndOffset)
      const search = async (order: 'oldest' | 'newest') =>
        (await weir.search({ topic, order })).records.map(({ offset }) => offset)
      expect(await search('oldest')).to.deep.equal(OFFSETS)
      expect(await search('newest')).to.deep.equal(OFFSETS.toReversed())
      const consumed = []
      for await (const { offset } of weir.consumer({ topics: [topic], from: 'start', until: 'end' }))
        consumed.push(offset)
      expect(consumed).to.deep.equal(OFFSETS)
    }))

  it('names the offsets that the source skips in the status and at the promotion, also after a failover', () =>
    mirrorScenario({}, async ({ from, source, target: { cluster, weir }, until }) => {
      const topic = 'kept'
      await source.weir.admin.createTopic({ name: topic, partitions: 1 })
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: from } })
      await weir.admin.waitForMirror('m', { timeoutMs: 60_000 })
      await weir.admin.pauseMirror('m')
      const producer = source.weir.producer()
      for (const key of ['a', 'b', 'c']) await producer.send({ topic, key, value: 'v' })
      await producer.close()
      const [original, copy] = [source.cluster, cluster].map(
        (one) => one.leaderOf(topic, 0).broker!.replicas.partition(one.image!.topicIdByName.get(topic)!, 0)!
      )
      for (const offset of [0, 2]) {
        const read = await original!.log.read({ offset, endOffset: offset + 1, maxBytes: 0, atLeastOneBatch: true })
        valueOf(copy!.leader!.copies!.append(Buffer.from(read.bytes)))
      }
      await until(() => copy!.log.highWatermark === 3)
      cluster.leaderOf(topic, 0).kill()
      await weir.admin.resumeMirror('m')
      const status = await weir.admin.waitForMirror('m', { timeoutMs: 60_000 })
      for (const { warnings } of [status, await weir.admin.promoteMirror('m')]) {
        expect(warnings.find(({ code }) => code === 'hole')?.message).to.include('offsets 1 to 1 of partition 0')
      }
    }))

  it('verifies that compaction explains them, under the current policy of the source', () =>
    mirrorScenario({}, async ({ from, source, target: { cluster, weir }, until }) => {
      const topic = 'kept'
      await source.weir.admin.createTopic({ name: topic, partitions: 1 })
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: from } })
      await weir.admin.waitForMirror('m', { timeoutMs: 60_000 })
      await weir.admin.pauseMirror('m')
      const [original, copy] = [source.cluster, cluster].map(
        (one) => one.leaderOf(topic, 0).broker!.replicas.partition(one.image!.topicIdByName.get(topic)!, 0)!
      )
      const producer = source.weir.producer()
      const copyOnlySecond = async (first: string, second: string) => {
        await producer.send({ topic, key: first, value: 'v' })
        const { offset } = await producer.send({ topic, key: second, value: 'v' })
        const read = await original!.log.read({ offset, endOffset: offset + 1, maxBytes: 0, atLeastOneBatch: true })
        valueOf(copy!.leader!.copies!.append(Buffer.from(read.bytes)))
        await until(() => copy!.log.highWatermark > offset)
        return weir.admin.verifyMirror('m')
      }
      const setPolicy = async (policy: string) => {
        await source.weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: { 'cleanup.policy': policy } })
        await until(() => original!.config['cleanup.policy'] === policy)
      }
      await setPolicy('compact')
      expect(await copyOnlySecond('a', 'a')).to.include({ identical: true, compacted: 1 })
      expect((await copyOnlySecond('b', 'c')).differences.map(({ offset }) => offset)).to.deep.equal([2])
      await setPolicy('delete')
      expect((await weir.admin.verifyMirror('m')).differences.map(({ offset }) => offset)).to.deep.equal([0])
      await producer.close()
    }))
})
