// Tests that `Records.Subscribe` clients that never read or never acknowledge cannot exhaust their entry broker's memory.

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { until } from '../../support/ledger.ts'
import { numbered, record, ThinClient } from '../features/records/thin-client.ts'
import { peakRssMib, scrape } from './overload.ts'
import { framed, RawClients } from './raw-clients.ts'

const MIB = 1024 * 1024
const SUBSCRIBERS = 200
const BUDGET_MIB = 128
/** An idle broker, its budget, and for each subscriber a batch that is still arriving, which the budget does not count. */
const RSS_MIB_MAX = 130 + BUDGET_MIB + SUBSCRIBERS
const BATCHES = 4
const BATCH_RECORDS = 98
const { subscribe } = methods.records

describe('stalled subscribers @slow', () => {
  const brokerConfig = { 'memory.budget.bytes': String(BUDGET_MIB * MIB) }
  const clients = new RawClients()
  let healthy: ThinClient | undefined
  let cluster: LocalCluster | undefined
  afterEach(async () => {
    clients.close()
    healthy?.close()
    cluster?.killAll()
    await cluster?.close()
  })

  it('decompress a new batch one at a time', async function () {
    if (process.platform !== 'linux') this.skip()
    cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', brokerConfig })
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: 't', partitions: 1 })
    const broker = cluster.brokers[0]!
    healthy = new ThinClient(broker.grpc)
    await healthy.publish({ topic: 't', records: [record('first')] })
    const streams = numbered(70).map((group) => healthy!.subscribe({ topics: ['t'], group, maxRecords: 1 }))
    const received = (count: number) =>
      until(() => (streams.every(({ responses }) => responses.length >= count) ? undefined : 'no records'), 60_000)
    await received(1)
    const { produce } = methods.data
    const records = { compression: 'gzip', records: numbered(700).map((value) => record(value.padEnd(10_000))) }
    const request = { acks: -1, partitions: [{ topic: 't', leaderEpoch: -1, records }] }
    clients.http2(broker.grpc, produce.path).end(framed(0, produce.encodeRequest(request as never)))
    await received(2)
    expect(peakRssMib(broker)).to.be.below(RSS_MIB_MAX)
  })

  for (const topic of ['acknowledge', 'read']) {
    it(`that never ${topic} stay within the budget, and others are served`, async function () {
      if (process.platform !== 'linux') this.skip()
      cluster = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free', brokerConfig })
      await using weir = await connect({ bootstrap: cluster.bootstrap })
      const isGroup = topic === 'acknowledge'
      await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 })
      // The leader's budget does not slow down the fetches of another broker.
      const { leader } = (await weir.admin.describeTopic(topic)).partitions[0]!
      const entry = cluster.brokers.find(({ id }) => id !== leader)!
      healthy = new ThinClient(entry.grpc)
      const values = numbered(BATCHES * BATCH_RECORDS)
      await healthy.publish({ topic, records: values.map((value) => record(value.padEnd(10_000))) })
      const slow = healthy.subscribe({ topics: [topic], group: topic, maxRecords: 5, untilEnd: true })
      await slow.received(40)

      const waiting = new Set<string>()
      for (const name of numbered(SUBSCRIBERS)) {
        waiting.add(name)
        const stream = clients.http2(entry.grpc, subscribe.path)
        const open = { topics: [topic], ...(isGroup && { group: name, maxRecords: 1 }) }
        stream.write(framed(0, subscribe.encodeRequest({ open } as never)))
        stream.on('close', () => waiting.delete(name))
        stream.on('readable', () => {
          if (stream.readableLength > 1_000) waiting.delete(name)
          if (isGroup) stream.read()
        })
      }
      await until(() => (waiting.size === 0 ? undefined : `${waiting.size} subscribers have no records`), 60_000)

      expect(await slow.ackAll().ended).to.equal('OK: OK')
      expect(slow.values.map((value) => value.trim())).to.deep.equal(values)
      const metric = await scrape(entry)
      if (isGroup) expect(metric('weir_memory_evictions_total')).to.equal(0)
      expect(metric('weir_memory_used_bytes')).to.be.below((BUDGET_MIB / 2) * MIB)
      expect(peakRssMib(entry)).to.be.below(RSS_MIB_MAX)
      clients.close()
      await until(async () => ((await scrape(entry))('weir_memory_used_bytes') === 0 ? undefined : 'memory is leased'))
    })
  }
})
