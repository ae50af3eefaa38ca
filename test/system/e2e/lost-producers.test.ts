// Deletes every producer snapshot of one stopped broker, and retries a deleted batch once that broker leads.

import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { errorName } from '../../../src/lib/base/error-code.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { KEPT, useOutageClusters, type OutageCluster } from '../../support/outage-cluster.ts'

/** Sends the same batch to broker 1 until it is acknowledged, and resolves with its offset. It expires at once. */
async function send(cluster: OutageCluster): Promise<number> {
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 }
  const records = buildBatch([{ key: null, value: null, headers: [], timestamp: 1 }], producer)
  const topicData = [{ name: KEPT.topic, partitionData: [{ index: 0, records }] }]
  const client = await KafkaClient.connect(cluster.broker(1).kafka)
  let offset = -1
  await until(async () => {
    const { responses } = await client.send(produce, 7, { acks: -1, timeoutMs: 5_000, topicData })
    const { baseOffset, errorCode } = responses[0]!.partitionResponses[0]!
    offset = baseOffset
    if (errorCode === 0) return undefined
    await cluster.weir.admin.electLeaders([KEPT])
    return errorName(errorCode)
  }).finally(() => client.close())
  return offset
}

describe('a broker that has lost all producer snapshots @slow', () => {
  const startCluster = useOutageClusters()

  it('detects the retry of a batch that retention has deleted', async () => {
    const cluster = await startCluster({ brokerConfig: { 'log.retention.check.interval.ms': '100' } })
    expect(await send(cluster)).to.equal(0)
    await until(() => Promise.resolve(cluster.segments(1)[0]!.endsWith('1.log') ? undefined : 'the batch still exists'))
    const producer = cluster.weir.producer({ acks: 'all' })
    await producer.send({ ...KEPT, value: 'retained' })
    await producer.close()
    await cluster.crash()
    const dir = cluster.partitionDir(1)
    for (const name of readdirSync(dir)) if (name.includes('.snapshot')) rmSync(join(dir, name))
    await cluster.start([2, 3, 1])
    expect(await send(cluster)).to.equal(0)
  })
})
