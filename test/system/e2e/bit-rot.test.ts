// Corrupts log files in a running cluster, and checks reads over both protocols, leadership and the health report.

import { expect } from 'chai'

import { errorName } from '../../../src/lib/base/error-code.ts'
import { addCluster } from '../../../src/cli/commands/cluster.ts'
import type { Weir } from '../../../src/client/types.ts'
import { fetch } from '../../../src/lib/kafka/messages/record-messages.ts'
import { batchBytes } from '../../../src/lib/records/batch.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import type { MemoryDisk } from '../../../src/testing/memory-disk.ts'
import { FakeWeir, run } from '../../unit/src/cli/fake-process.ts'
import { split } from '../../unit/broker/log/log-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { withoutPreallocation } from '../../support/log-bytes.ts'
import { until } from '../../support/ledger.ts'

describe('bit rot', () => {
  let cluster: Cluster
  let weir: Weir

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 3, brokerConfig: { 'log.tail.cache.bytes': '0' } })
    weir = await cluster.connect()
  })
  after(() => cluster.close())

  /** Creates a topic with the records a to e, one record per batch. */
  async function createFilledTopic(topic: string, replicas: readonly number[]): Promise<void> {
    await weir.admin.createTopic({ name: topic, assignment: [replicas] })
    const producer = weir.producer()
    for (const value of 'abcde') await producer.send({ topic, value })
    await producer.close()
    const isWritten = (id: number) => split(withoutPreallocation(bytesOf(id, topic))).length === 5
    await until(() =>
      Promise.resolve(replicas.every(isWritten) ? undefined : 'the records are still being written behind')
    )
  }

  const diskOf = (id: number) => cluster.broker(id).disk as MemoryDisk
  const pathOf = (id: number, topic: string) => `${cluster.broker(id).directory}/${topic}-0/${'0'.repeat(20)}.log`
  const bytesOf = (id: number, topic: string) => diskOf(id).copyOf(pathOf(id, topic))

  function corrupt(id: number, topic: string, offset: number): void {
    const valueAt = (offset + 1) * batchBytes(bytesOf(id, topic)) - 2
    diskOf(id)
      .openNow(pathOf(id, topic))
      .writeNow([Buffer.from('?')], valueAt)
  }

  async function read(topic: string, from = 0): Promise<string> {
    let text = ''
    try {
      for await (const { value } of weir.consumer({ topics: [topic], from, until: 'end' })) {
        text += Buffer.from(value!).toString()
      }
      return text
    } catch (error) {
      return `${text} ${String(error)}`
    }
  }

  async function health(): Promise<string> {
    const seen = new FakeWeir({ describeHealth: () => weir.admin.describeHealth() })
    return (await run([addCluster], ['cluster', 'health'], { weir: seen })).out
  }

  const untilHealth = (text: RegExp) => until(async () => (text.test(await health()) ? undefined : health()))

  it('is invisible to consumers when each corrupt batch is intact on some replica', async () => {
    await createFilledTopic('apart', [1, 2, 3])
    const intact = bytesOf(1, 'apart')
    for (const [id, offset] of [
      [1, 1],
      [1, 2],
      [2, 1],
      [3, 2]
    ] as const)
      corrupt(id, 'apart', offset)
    expect(await read('apart')).to.equal('abcde')
    expect(bytesOf(1, 'apart')).to.deep.equal(intact)
  })

  it('is not copied to a new replica', async () => {
    await createFilledTopic('moved', [1, 2])
    corrupt(1, 'moved', 3)
    await weir.admin.movePartitions([{ topic: 'moved', partition: 0, replicas: [3] }])
    await until(async () => ((await weir.admin.listMoves()).length === 0 ? undefined : 'the move is still in progress'))
    expect(await read('moved')).to.equal('abcde')
  })

  it('moves leadership to an intact replica when the repair is slow', async () => {
    await createFilledTopic('slow', [1, 2])
    // Repairing a truncated file requires a new segment. The first three attempts to create it fail with ENOSPC.
    await diskOf(1)
      .openNow(pathOf(1, 'slow'))
      .truncate(5 * batchBytes(bytesOf(1, 'slow')) - 1)
    await cluster.broker(1).stop()
    await diskOf(1).remove(`${cluster.broker(1).directory}/log-summaries`)
    for (let count = 0; count < 3; count++) diskOf(1).failNext('create', /slow-0.*cleaned$/, 'ENOSPC')
    await cluster.broker(1).restart()
    await untilHealth(/offsets 4 to 4 of slow-0 on broker 1: a good copy is being fetched/)
    await until(async () => {
      const [elected] = await weir.admin.electLeaders([{ topic: 'slow', partition: 0 }])
      return elected!.error?.message
    })
    expect(await read('slow')).to.equal('abcde')
    expect((await weir.admin.describeTopic('slow')).partitions[0]!.leader).to.equal(2)
    await untilHealth(/health +healthy/)
  })

  it('fails only reads of the affected offsets when every replica is corrupt', async () => {
    await createFilledTopic('all', [1, 2, 3])
    for (const id of [1, 2, 3]) corrupt(id, 'all', 2)
    expect(await read('all')).to.match(/^ab CORRUPT_MESSAGE: all-0: offsets 2 to 2 are corrupt .* no replica has/)
    await untilHealth(/health +unhealthy[^]*(offsets 2 to 2 of all-0 on broker \d: no replica has a good copy[^]*){3}/)
    await weir.producer().send({ topic: 'all', value: 'f' })
    expect(await read('all', 3)).to.equal('def')

    const client = await KafkaClient.connect(cluster.broker(await cluster.leaderOf('all', 0)).kafkaAddress)
    const fetched = async (fetchOffset: number) => {
      const { responses } = await client.send(fetch, 11, {
        maxWaitMs: 0,
        minBytes: 0,
        maxBytes: 1e6,
        topics: [{ topic: 'all', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1e6 }] }]
      })
      const { errorCode, records } = responses[0]!.partitions[0]!
      return [errorName(errorCode), (records?.length ?? 0) / batchBytes(bytesOf(1, 'all'))]
    }
    expect([await fetched(0), await fetched(2)]).to.deep.equal([
      ['NONE', 2],
      ['CORRUPT_MESSAGE', 0]
    ])
    client.close()

    await weir.admin.trimPartition({ topic: 'all', partition: 0 }, 3)
    await untilHealth(/health +healthy/)
  })
})
