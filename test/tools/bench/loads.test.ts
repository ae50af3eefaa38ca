// Runs a small version of each benchmark workload in process, and checks that it counts correctly and deletes its
// topic.

import { expect } from 'chai'

import { benchFetch, fetchBatchesBySdk, fetchBySdk, fetchRaw } from '../../../src/cli/bench/fetch.ts'
import { benchLatency } from '../../../src/cli/bench/latency.ts'
import { benchPartitions } from '../../../src/cli/bench/partitions.ts'
import { benchProduce } from '../../../src/cli/bench/produce.ts'
import { benchRawProduce } from '../../../src/cli/bench/raw-produce.ts'
import type { BenchContext, Load } from '../../../src/cli/bench/context.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import { systemClock, systemRandom, systemTimers } from '../../../src/lib/os/system.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'

const LOAD: Load = {
  topic: undefined,
  partitions: 2,
  replicationFactor: 2,
  flushMode: 'sync',
  records: 500,
  durationMs: Infinity,
  recordBytes: 100,
  batchBytes: 2_048,
  acks: 'all',
  compression: 'lz4',
  lingerMs: 0
}

describe('benchmark workloads', () => {
  let cluster: Cluster
  let context: BenchContext

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 2 })
    context = {
      weir: await cluster.connect(),
      clock: systemClock(),
      timers: systemTimers(),
      random: systemRandom(),
      network: grpcNetwork(),
      ownCpuSeconds: () => 0,
      signal: new AbortController().signal,
      onProgress: () => undefined,
      scrape: () => Promise.reject(new Error('the in-process cluster has no HTTP endpoint'))
    }
  })
  after(() => cluster.close())
  afterEach(async () => {
    expect(await context.weir.admin.listTopics()).to.deep.equal([])
  })

  it('produce: every record is acknowledged', async () => {
    const report = await benchProduce(context, LOAD)
    expect(report).to.include({ path: 'sdk', records: 500, bytes: 50_000 })
    expect(report.latencyMs.count).to.be.above(0)
    expect(report.cpuSecondsPerGb).to.deep.equal({ client: 0, nodes: undefined })
  })

  it('raw produce: sends whole batches with at least the requested number of records', async () => {
    const report = await benchRawProduce(context, LOAD)
    expect(report.path).to.equal('raw')
    expect(report.records).to.be.within(500, 600)
    expect(report.bytes).to.equal(report.records * 100)
  })

  it('fetch: reads what it wrote, with and without the SDK', async () => {
    for (const path of [fetchBySdk, fetchBatchesBySdk]) {
      const sdk = await benchFetch(context, LOAD, path)
      expect(sdk.records).to.be.within(500, 600)
      expect(sdk.bytes).to.equal(sdk.records * 100)
    }
    const raw = await benchFetch(context, LOAD, fetchRaw)
    expect(raw.records).to.be.within(500, 600)
  })

  it('fetch: stops at the requested count on an existing topic, and keeps the topic', async () => {
    await context.weir.admin.createTopic({ name: 'given', partitions: 1, replicationFactor: 1 })
    const load = { ...LOAD, topic: 'given' }
    await benchProduce(context, load)
    const report = await benchFetch(context, { ...load, records: 100 }, fetchBySdk)
    expect(report.records).to.be.within(100, 500)
    expect((await context.weir.admin.listTopics()).map(({ name }) => name)).to.deep.equal(['given'])
    await context.weir.admin.deleteTopic('given')
  })

  it('latency: measures the time to the acknowledgment and to the consumer', async () => {
    // The records of the first second are warm-up and are not measured.
    const report = await benchLatency(context, { ...LOAD, records: 600 }, 500)
    expect(report.records).to.equal(600)
    expect(report.produceMs.count).to.equal(100)
    expect(report.consumeMs.count).to.equal(100)
    expect(report.produceMs.p50).to.be.above(0)
  })

  it('partitions: times creation, leader election and deletion', async () => {
    const report = await benchPartitions(context, 20, 2)
    expect(report).to.include({ partitions: 20, replicationFactor: 2 })
    expect(report.ledMs).to.be.at.least(report.createMs)
  })

  it('returns partial results when the run is aborted', async () => {
    const abort = new AbortController()
    const onProgress = (done: number) => {
      if (done > 0) abort.abort()
    }
    const report = await benchProduce({ ...context, signal: abort.signal, onProgress }, { ...LOAD, records: Infinity })
    expect(report.records).to.be.above(0)
  })

  it("rejects with the cluster's error, and still deletes the topic", async () => {
    const tooLarge: Load = { ...LOAD, recordBytes: 2_000_000, compression: 'none' }
    const rejection = await benchRawProduce(context, tooLarge).catch((error: unknown) => error)
    expect(rejection).to.be.instanceOf(WeirError).with.property('name', 'MESSAGE_TOO_LARGE')
  })
})
