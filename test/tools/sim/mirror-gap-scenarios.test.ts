// Tests that the SDK reads a copy whose records are billions of offsets apart.

import { expect } from 'chai'

import { valueOf } from '../../../src/base/error-code.ts'
import { buildBatch } from '../../../src/records/builder.ts'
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
        valueOf(leader!.appendCopied(buildBatch([{ key, value: key, headers: [], timestamp: 1 }], { baseOffset })))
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
})
