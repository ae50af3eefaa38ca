// Follows records whose timestamps are in nanoseconds through replication, restarts, a bucket, a mirror and a restore.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { exactTimestamps, INT64_MAX, NANOSECONDS, wideBatch } from '../../support/wide-batch.ts'
import type { SimCluster } from './cluster.ts'
import { restore, restoreScenario, type RestoreScenario } from './features/bucket/restore-scenario.ts'

const topic = 'nanos'
const MAX = Number.MAX_SAFE_INTEGER
const UNLIMITED = { 'message.timestamp.after.max.ms': String(INT64_MAX), 'retention.ms': '-1' }
const BATCHES = [[1_000n], [NANOSECONDS, 2_000n], [3_000n, INT64_MAX], [4_000n]]

async function send({ cluster, kafka }: RestoreScenario, timestamps: readonly bigint[]): Promise<number> {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: wideBatch(timestamps) }] }]
  const request = { transactionalId: null, acks: -1, timeoutMs: 5_000, topicData }
  const { responses } = await (await kafka(cluster.leaderOf(topic))).send(produce, request, 10_000, 8)
  return responses[0]!.partitionResponses[0]!.errorCode
}

function logOf(cluster: SimCluster) {
  return cluster.leaderOf(topic).broker!.replicas.partition(cluster.image!.topicIdByName.get(topic)!, 0)!.log
}

async function expectRecords({ cluster, weir }: { cluster: SimCluster; weir: Weir }): Promise<void> {
  const read = []
  for await (const { timestamp } of weir.consumer({ topics: [topic], from: 'start', until: 'end' }))
    read.push(timestamp)
  expect(read).to.deep.equal([1_000, MAX, 2_000, 3_000, MAX, 4_000])
  expect((await weir.search({ topic })).records).to.have.length(6)
  expect((await weir.admin.offsets(topic, { timestamp: 5_000 }))[0]).to.include({ offset: 1 })
  const { bytes } = await logOf(cluster).read({ offset: 1, endOffset: 3, maxBytes: 0, atLeastOneBatch: true })
  expect(exactTimestamps(bytes).records).to.deep.equal(BATCHES[1])
}

describe('simulated records with timestamps in nanoseconds', () => {
  it('survive a power loss, a mirror, tiering and a restore', () =>
    restoreScenario({}, async (scenario) => {
      const { addCluster, cluster, destroy, until, weir } = scenario
      const configs = { ...UNLIMITED, 'internal.segment.bytes': '200' }
      await weir.admin.createTopic({ name: topic, partitions: 1, configs })
      await weir.admin.offsets(topic, 'end')
      for (const timestamps of BATCHES) expect(await send(scenario, timestamps)).to.equal(0)
      for (const node of cluster.brokers) node.losePower()
      for (const node of cluster.brokers) node.start()
      await until(() => cluster.isFullyUp)
      await expectRecords(scenario)

      const copy = await addCluster('m', { brokers: 2, brokerConfig: { 'remote.storage.url': '' } })
      await copy.weir.admin.createMirror({ name: 'm', source: { bootstrap: [cluster.brokers[0]!.kafkaAddress] } })
      await copy.weir.admin.waitForMirror('m')
      expect(await copy.weir.admin.verifyMirror('m')).to.include({ identical: true, records: 6 })
      await expectRecords(copy)

      const set = { 'remote.storage.enable': 'true', 'local.retention.bytes': '0' }
      await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set })
      await until(() => logOf(cluster).localLogStartOffset > 4)
      await expectRecords(scenario)

      await destroy()
      const restored = await addCluster('r', { brokers: 1 })
      await restore(restored.weir)
      await expectRecords(restored)
    }))

  it('are rejected below feature level 5', () => {
    const level = { 'initial.feature.level': '4' }
    return restoreScenario({ controllerConfig: level }, async (scenario) => {
      await scenario.weir.admin.createTopic({ name: topic, partitions: 1, configs: UNLIMITED })
      await scenario.weir.admin.offsets(topic, 'end')
      expect(await send(scenario, [NANOSECONDS])).to.equal(ErrorCode.INVALID_TIMESTAMP)
    })
  })
})
