// Tests a compacted topic in a cluster: its content across leader changes, and the requirement that records have keys.

import { expect } from 'chai'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import type { WeirError } from '../../../src/client/index.ts'
import { failureOf } from '../../support/failures.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { allInSync } from '../../support/replicas.ts'

const KEYS = 20
const ROUNDS = 60
const CONFIGS = {
  'cleanup.policy': 'compact',
  'segment.bytes': '4096',
  'max.message.bytes': '2048',
  'min.cleanable.dirty.ratio': '0.1'
}

describe('a compacted topic', () => {
  const fixture = useCluster({ controllers: 1, brokerConfig: { 'log.cleaner.backoff.ms': '100' } })

  async function readAll(topic: string): Promise<Map<string, string[]>> {
    const found = new Map<string, string[]>()
    for await (const { key, value } of fixture.weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
      const name = Buffer.from(key!).toString()
      found.set(name, [...(found.get(name) ?? []), Buffer.from(value!).toString()])
    }
    return found
  }

  it('keeps the last value of each key on every replica across leader changes', async () => {
    await fixture.weir.admin.createTopic({ name: 'state', partitions: 1, replicationFactor: 3, configs: CONFIGS })
    const producer = fixture.weir.producer()
    for (let round = 0; round < ROUNDS; round++) {
      await Promise.all(
        Array.from({ length: KEYS }, (_unset, key) =>
          producer.send({ topic: 'state', key: `k${key}`, value: `${round} ${'x'.repeat(40)}` })
        )
      )
      if (round === ROUNDS / 2) await fixture.cluster.broker(await fixture.cluster.leaderOf('state', 0)).kill()
    }
    for (const broker of fixture.cluster.brokers) if (broker.state !== 'running') await broker.restart()
    await allInSync(fixture.weir, 'state')
    await until(async () => {
      for (const { id } of fixture.cluster.brokers) {
        const { replicas } = await fixture.weir.admin.describeLogDir(id)
        const { compaction, sizeBytes } = replicas.find(({ topic }) => topic === 'state')!
        if (compaction!.compactedOffset === 0 || sizeBytes > 16_384) return `broker ${id} has ${sizeBytes} bytes`
      }
      return undefined
    })
    for (const broker of fixture.cluster.brokers) {
      const found = await readAll('state')
      expect(found.size).to.equal(KEYS)
      for (const values of found.values()) expect(values.at(-1)).to.match(new RegExp(`^${ROUNDS - 1} x`))
      await broker.restart()
      await allInSync(fixture.weir, 'state')
    }
  })

  it('rejects records without a key over both protocols, and reports which records they are', async () => {
    const name = 'keyed'
    await fixture.weir.admin.createTopic({ name, partitions: 1, replicationFactor: 1, configs: CONFIGS })
    const error = (await failureOf(fixture.weir.producer().send({ topic: name, value: 'v' }))) as WeirError
    expect([error.name, error.message]).to.deep.equal([
      'INVALID_RECORD',
      '1 of 1 records have no key, but the topic is compacted (cleanup.policy); nothing was written'
    ])

    const leader = await fixture.cluster.leaderOf(name, 0)
    const client = await KafkaClient.connect(fixture.cluster.broker(leader).kafkaAddress)
    const value = Buffer.from('v')
    const record = (key: string | null) => ({
      key: key === null ? null : Buffer.from(key),
      value,
      headers: [],
      timestamp: Date.now()
    })
    const send = (...keys: readonly (string | null)[]) =>
      client.send(produce, 9, {
        transactionalId: null,
        acks: -1,
        timeoutMs: 5_000,
        topicData: [{ name, partitionData: [{ index: 0, records: buildBatch(keys.map(record)) }] }]
      })
    const rejected = (await send('a', null, 'b', null)).responses[0]!.partitionResponses[0]!
    expect([rejected.errorCode, rejected.baseOffset]).to.deep.equal([ErrorCode.INVALID_RECORD, -1])
    expect(rejected.recordErrors.map(({ batchIndex }) => batchIndex)).to.deep.equal([1, 3])
    expect((await send('a', 'b')).responses[0]!.partitionResponses[0]).to.include({ errorCode: 0, baseOffset: 0 })
    client.close()
  })
})
