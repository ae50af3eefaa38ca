// Tests concurrent updates of a mirror, the purges of Kafka Streams, and schema ids and deleted keys after a failover.

import { expect } from 'chai'

import { COMPACTED_TOPIC } from '../../checkers/keyed-history.ts'
import { mirrorScenario } from './mirror-scenario.ts'

const REGISTRY = { brokerConfig: { 'schema.registry.listen': '127.0.0.1:8081' } }

describe('simulated mirrors: upkeep', () => {
  it('keeps all concurrent updates', () =>
    mirrorScenario({}, async ({ from, target }) => {
      const { admin } = target.weir
      const settings = async () => (await admin.listMirrors())[0]!.settings
      await admin.createMirror({ name: 'm', source: { bootstrap: from } })
      const changes = [{ bytesPerSecond: 5 }, { replicationFactor: 2 }, { groups: { include: ['g'], exclude: [] } }]
      await Promise.all(changes.map((change) => admin.updateMirror('m', change)))
      for (const change of changes) expect(await settings()).to.deep.include(change)
      const names = ['a', 'b', 'c']
      await Promise.all(names.map((name) => admin.updateMirror('m', { addTopics: { exclude: [name] } })))
      expect((await settings()).topics.exclude).to.have.members(names)
    }))

  it('does not reuse the schema ids of a registry that it did not follow', () =>
    mirrorScenario({ source: REGISTRY, target: REGISTRY }, async ({ from, source, target }) => {
      const register = async ({ weir }: typeof source, type: string) =>
        (await weir.schemas.register(type, { type: 'AVRO', schema: `"${type}"` })).id
      await source.weir.admin.createTopic({ name: 't', partitions: 1 })
      await target.weir.admin.createMirror({ name: 'm', source: { bootstrap: from } })
      await target.weir.admin.waitForMirror('m', { timeoutMs: 60_000 })
      expect(await register(source, 'int')).to.equal(1)
      const early = await register(target, 'long')
      expect(early).to.be.above(1_000_000)
      const id = early + 5
      await target.weir.schemas.setMode('IMPORT', { subject: 'imported' })
      await target.weir.schemas.register('imported', { type: 'AVRO', schema: '"bytes"' }, { id })
      const afterImport = await register(target, 'float')
      expect(afterImport).to.be.above(id + 1_000_000)
      expect(await register(target, 'double')).to.equal(afterImport + 1)
      await target.weir.admin.promoteMirror('m', { force: true })
      expect(await register(target, 'string')).to.be.above(afterImport + 1_000_000)
    }))

  it('names the offsets of the records that the source has received after a promotion', () =>
    mirrorScenario({}, async ({ from, source, target }) => {
      const { admin } = target.weir
      const send = async ({ weir }: typeof source, partitions: readonly number[]) => {
        const producer = weir.producer()
        for (const partition of partitions) await producer.send({ topic: 't', partition, value: 'v' })
        await producer.close()
      }
      await source.weir.admin.createTopic({ name: 't', partitions: 3 })
      await send(source, [0, 0, 1, 2])
      await admin.createMirror({ name: 'm', source: { bootstrap: from } })
      await admin.waitForMirror('m', { timeoutMs: 60_000 })
      await admin.promoteMirror('m')
      await send(target, [0, 1])
      await send(source, [0, 0, 0, 2])
      const [late] = (await admin.describeMirror('m')).warnings
      expect(late!.message).to.include('up to 4 offsets').and.to.include('(t:0 from 2 to 4, t:2 from 1 to 1)')
    }))

  it('warns of deleted keys during and after a forced promotion', () =>
    mirrorScenario({}, async ({ from, source, target, until, world }) => {
      const { admin } = target.weir
      const topic = COMPACTED_TOPIC
      const configs = {
        'cleanup.policy': 'compact',
        'delete.retention.ms': '100',
        'segment.ms': '1000',
        'min.cleanable.dirty.ratio': '0'
      }
      await source.weir.admin.createTopic({ name: topic, partitions: 1, configs })
      const producer = source.weir.producer()
      for (const key of 'ab') await producer.send({ topic, key, value: 'v' })
      await admin.createMirror({ name: 'm', source: { bootstrap: from } })
      await admin.waitForMirror('m', { timeoutMs: 60_000 })
      await admin.pauseMirror('m')
      await producer.send({ topic, key: 'a', value: null })
      await until(async () => {
        await world.sleep(5_000)
        await producer.send({ topic, key: 'c', value: 'v' })
        return (await source.weir.search({ topic })).records.every(({ offset }) => offset !== 2)
      }, 120_000)
      await producer.close()
      await admin.resumeMirror('m')
      const { cluster } = target
      await until(
        () =>
          cluster.leaderOf(topic, 0).broker!.replicas.partition(cluster.image!.topicIdByName.get(topic)!, 0)!.log
            .highWatermark > 2
      )
      for (const { warnings } of [await admin.promoteMirror('m', { force: true }), await admin.describeMirror('m')]) {
        expect(warnings.map(({ message }) => message).join()).to.include('keys that the source has deleted')
      }
    }))

  for (const [topic, committed, continues] of [
    ['app-x-repartition', 3, true],
    ['app-x-repartition', 2, false],
    ['app-orders', 3, false]
  ] as const) {
    it(`${continues ? 'continues' : 'stops'} ${topic} if ${committed} of 3 purged records were processed`, () =>
      mirrorScenario({}, async ({ from, source: { weir }, target }) => {
        const { admin } = target.weir
        const wait = () => admin.waitForMirror('m', { timeoutMs: 60_000 }).then(() => 'caught up', String)
        await weir.admin.createTopic({ name: topic, partitions: 1 })
        await admin.createMirror({ name: 'm', source: { bootstrap: from } })
        await wait()
        await admin.pauseMirror('m')
        const producer = weir.producer()
        for (const value of 'abcd') await producer.send({ topic, value })
        await producer.close()
        await weir.admin.resetGroup('app', committed, { partitions: [{ topic, partition: 0 }], execute: true })
        await weir.admin.trimPartition({ topic, partition: 0 }, 3)
        await admin.resumeMirror('m')
        expect(await wait()).to.include(continues ? 'caught up' : 'deleted offsets 0 to 2')
      }))
  }
})
