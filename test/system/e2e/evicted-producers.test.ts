// Retries a batch after a flood of other producers has evicted its producer, on every replica and after restarts.

import { expect } from 'chai'

import { errorName, isRetriable } from '../../../src/lib/base/error-code.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { KEPT, useOutageClusters, type OutageCluster } from '../../support/outage-cluster.ts'
import { firstBatchOf, Flooder } from '../memory/flooder.ts'

/** Resolves with the first result that is not retriable. */
async function send(cluster: OutageCluster, broker: number, records: Uint8Array): Promise<string> {
  const topicData = [{ name: KEPT.topic, partitionData: [{ index: 0, records }] }]
  const client = await KafkaClient.connect(cluster.broker(broker).kafka)
  let result = ''
  await until(async () => {
    const { responses } = await client.send(produce, 9, { acks: -1, timeoutMs: 5_000, topicData })
    const { baseOffset, errorCode, errorMessage } = responses[0]!.partitionResponses[0]!
    result = errorCode === 0 ? `offset ${baseOffset}` : `${errorName(errorCode)}: ${errorMessage}`
    return isRetriable(errorCode) ? result : undefined
  }, 60_000).finally(() => client.close())
  return result
}

describe('a producer that was evicted @slow', () => {
  const startCluster = useOutageClusters()

  it('cannot store a batch twice, also after a failover and restarts, but can continue', async () => {
    const cluster = await startCluster({
      brokerConfig: { 'memory.budget.bytes': String(32 * 1024 * 1024) },
      controllerConfig: { 'broker.session.timeout.ms': '5000' }
    })
    const producerId = 7_000_000
    const first = firstBatchOf(producerId)
    expect(await send(cluster, 1, first)).to.equal('offset 0')
    const flooder = await Flooder.connect([cluster.broker(1)], KEPT.topic, [1])
    expect(await flooder.producers(50_000).finally(() => flooder.close())).to.deep.equal({ NONE: 50_000 })

    // The retry is either recognized or rejected with an error after which no Kafka client resends the batch.
    const notStoredAgain = /^offset 0$|^UNKNOWN_SERVER_ERROR: .*may already be in the log/
    expect(await send(cluster, 1, first)).to.match(/^UNKNOWN_SERVER_ERROR: .*may already be in the log/)
    await cluster.makeLeader(2)
    expect(await send(cluster, 2, first), 'after a failover').to.match(notStoredAgain)
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      await cluster.stop([3], signal)
      await cluster.start([3])
      await cluster.untilHealthy()
      await cluster.makeLeader(3)
      expect(await send(cluster, 3, first), `after ${signal}`).to.match(notStoredAgain)
    }

    const record = { key: null, value: null, headers: [], timestamp: Date.now() }
    const next = buildBatch([record], { producerId, producerEpoch: 0, baseSequence: 1 })
    expect(await send(cluster, 3, next)).to.equal('offset 50001')
  })
})
