// Tests the values of the request, topic, transaction, move and cluster metrics, by scraping real node processes.

import { expect } from 'chai'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

import { LocalCluster, type LocalNode } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { fetch as fetchApi } from '../../../src/lib/kafka/messages/record-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

describe('metrics @slow', () => {
  let cluster: LocalCluster
  let weir: Weir
  before(async () => {
    cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free' })
    weir = await connect({ bootstrap: cluster.bootstrap })
  })
  after(async () => {
    await weir.close()
    await cluster.close()
  })

  /** Returns the value of a series on each node that has it. */
  async function valuesOf(series: string, nodes: readonly LocalNode[]): Promise<number[]> {
    const running = nodes.filter(({ alive }) => alive)
    const pages = await Promise.all(running.map(async ({ http }) => (await fetch(`http://${http}/metrics`)).text()))
    const lines = pages.flatMap((page) => page.split('\n')).filter((line) => line.startsWith(`${series} `))
    return lines.map((line) => Number(line.slice(series.length)))
  }
  async function total(series: string): Promise<number> {
    return (await valuesOf(series, [...cluster.brokers, ...cluster.controllers])).reduce((sum, one) => sum + one, 0)
  }
  function untilTotals(expected: Readonly<Record<string, number | 'positive'>>): Promise<void> {
    return until(async () => {
      for (const [series, value] of Object.entries(expected)) {
        const found = await total(series)
        if (value === 'positive' ? found <= 0 : found !== value) return `${series} is ${found}, not ${value}`
      }
      return undefined
    }, 30_000)
  }

  it('count requests, errors and bytes on both protocols, and forget a deleted topic', async () => {
    await weir.admin.createTopic({ name: 'counted', assignment: [[1]], configs: { 'max.message.bytes': '500' } })
    const kafka = new Kafka({ brokers: cluster.kafkaBootstrap, logLevel: logLevel.NOTHING }).producer({
      createPartitioner: Partitioners.DefaultPartitioner
    })
    await kafka.connect()
    const sdk = weir.producer()
    for (const value of ['a', 'b', 'x'.repeat(600)]) {
      await Promise.allSettled([kafka.send({ topic: 'counted', messages: [{ value }] })])
      await Promise.allSettled([sdk.send({ topic: 'counted', value })])
    }
    await kafka.disconnect()
    for (const labels of ['protocol="kafka",api="Produce"', 'protocol="grpc",api="Data.ProduceStream"']) {
      await untilTotals({
        [`weir_requests_total{${labels}}`]: 3,
        [`weir_request_ms_count{${labels}}`]: 3,
        [`weir_request_errors_total{${labels},error="MESSAGE_TOO_LARGE"}`]: 1
      })
    }
    await Promise.allSettled([weir.admin.deleteTopic('missing')])
    await untilTotals({
      'weir_request_errors_total{protocol="grpc",api="Admin.DeleteTopics",error="UNKNOWN_TOPIC_OR_PARTITION"}': 1
    })

    // A fetch that waits for more bytes reads the log twice, but its bytes are counted once.
    const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100_000 }]
    const limits = { maxWaitMs: 50, minBytes: 10_000, maxBytes: 100_000 }
    await client.send(fetchApi, 4, { replicaId: -1, ...limits, topics: [{ topic: 'counted', partitions }] })
    client.close()
    const bytes = await total('weir_produced_bytes_total')
    expect(bytes).to.be.above(0)
    const series = ['produced', 'fetched'].map((kind) => `weir_topic_${kind}_bytes_total{topic="counted"}`)
    expect(await Promise.all(series.map(total))).to.deep.equal([bytes, bytes])

    await weir.admin.deleteTopic('counted')
    await until(async () => ((await valuesOf(series[0]!, cluster.brokers)).length > 0 ? 'still reported' : undefined))
  })

  it('follow open, committed, aborted and timed-out transactions', async () => {
    await weir.admin.createTopic({ name: 'bills', partitions: 1 })
    await weir.producer({ transactionalId: 'a' }).transaction(async (transaction) => {
      await transaction.send({ topic: 'bills', value: 'a' })
      await untilTotals({
        weir_transactions_open: 1,
        weir_transaction_oldest_open_ms: 'positive',
        weir_transaction_blocking_ms: 'positive'
      })
    })
    await untilTotals({ weir_transactions_committed_total: 1, weir_transactions_aborted_total: 0 })
    const late = weir.producer({ transactionalId: 'b', transactionTimeoutMs: 1_000 })
    await Promise.allSettled([
      late.transaction(async (transaction) => {
        await transaction.send({ topic: 'bills', value: 'b' })
        await untilTotals({ weir_transactions_timed_out_total: 1 })
      })
    ])
    await untilTotals({
      weir_transactions_timed_out_total: 1,
      weir_transactions_aborted_total: 1,
      weir_transactions_open: 0,
      weir_transaction_oldest_open_ms: 0,
      weir_transaction_blocking_ms: 0
    })
  })

  it('report moves and unhealthy partitions, and only on the active controller', async () => {
    await weir.admin.createTopic({ name: 'moved', assignment: [[1]] })
    await weir.admin.createTopic({ name: 'single', assignment: [[3]] })
    await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'move.max.bytes.per.second': '1000' } })
    const producer = weir.producer({ compression: 'none' })
    for (let count = 0; count < 20; count++) await producer.send({ topic: 'moved', value: 'x'.repeat(100_000) })
    await weir.admin.movePartitions([{ topic: 'moved', partition: 0, replicas: [3] }])
    await untilTotals({ weir_moves_running: 1, weir_moves_stalled: 0, weir_moves_remaining_bytes: 'positive' })

    cluster.brokers[2]!.kill('SIGKILL')
    await cluster.brokers[2]!.exited
    const expected = {
      weir_moves_stalled: 1,
      weir_cluster_leaderless_partitions: 1,
      weir_cluster_under_replicated_partitions: 'positive',
      'weir_cluster_broker_fenced{broker="3"}': 1,
      'weir_cluster_brokers{state="active"}': 2,
      weir_quorum_failure_tolerance: 1
    } as const
    await untilTotals(expected)
    const { controllerId } = await weir.admin.describeCluster()
    await weir.admin.transferLeadership((controllerId % 3) + 1)
    await untilTotals(expected)
    expect(await valuesOf('weir_cluster_partitions', cluster.controllers)).to.have.length(1)
  })
})
