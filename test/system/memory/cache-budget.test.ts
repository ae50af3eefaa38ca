// Tests that the caches of a broker stay within its memory budget, and give way to requests.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import { borrowBuffer, idleBuffers, releaseBuffer } from '../../../broker/log/buffer-pool.ts'
import { BatchCache, BatchReader, type BatchSource } from '../../../broker/features/queue/batch-reader.ts'
import { LetterCache } from '../../../broker/features/queue/dead/letter-cache.ts'
import { recompressInline } from '../../../broker/wiring/compression-thread.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { deferred, noop } from '../../../src/lib/base/async.ts'
import { BORROWING_CACHES, RESERVED_CACHES } from '../../../src/lib/base/memory/cache-budget.ts'
import { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { until } from '../../support/ledger.ts'
import { repoPath, sourceFiles } from '../../support/paths.ts'
import { numbered, record, ThinClient } from '../features/records/thin-client.ts'
import { scrape } from './overload.ts'

const MIB = 1024 * 1024
const CACHE_NAMES = [...RESERVED_CACHES, ...Object.keys(BORROWING_CACHES)]
const LOG = { topicId: 'letters', partition: 0, leaderEpoch: 0 }
const SOURCE: BatchSource = {
  isolation: () => 'committed',
  isInLog: () => true,
  hasRedriven: () => false,
  read: () => Promise.resolve(undefined)
}

function batchAt(baseOffset: number, bytes: number): Uint8Array {
  const half = { key: null, value: Buffer.alloc(bytes / 2), headers: [], timestamp: 1 }
  return buildBatch([half, half], { baseOffset })
}

function createCaches(budgetMib: number, hasBucket = false) {
  const time = new FakeTime()
  const budget = new MemoryBudget({ clock: time, timers: time }, budgetMib * MIB, noop, hasBucket)
  const batchCache = new BatchCache()
  const letters = new LetterCache()
  budget.caches.addReserved('tailCache', { bytes: 0, bytesMax: Math.min(32 * MIB, budget.shareOf('tailCache')) })
  budget.caches.addBorrowing('queueBatchCache', batchCache)
  budget.caches.addBorrowing('bufferCache', idleBuffers)
  budget.caches.addBorrowing('deadLetterCache', letters)
  const reader = new BatchReader({ batchCache, timers: time, recompress: recompressInline }, SOURCE)
  const caches = [batchCache, idleBuffers, letters]
  return {
    batchCache,
    caches,
    letters,
    limitsMib: () => caches.map(({ bytesMax }) => bytesMax / MIB),
    request: (mib: number) => {
      const account = budget.open('client', noop).accountFor(mib * MIB)
      return account.pool.reserve(account, mib * MIB, noop)
    },
    fill: async () => {
      for (let index = 0; index < 20; index++) {
        await reader.decode(batchAt(2 * index, MIB))
        letters.add(LOG, batchAt(2 * index, 100_000))
      }
      const buffers = Array.from({ length: 80 }, (_, index) => borrowBuffer(MIB >> (index % 8)))
      for (const buffer of buffers) releaseBuffer(buffer)
    }
  }
}

describe('cache budget', () => {
  afterEach(() => idleBuffers.resize(BORROWING_CACHES.bufferCache.bytesMax))

  it('keeps full caches and a large request within the same 13 MiB', async () => {
    const { caches, fill, limitsMib, request } = createCaches(32)
    const cachedMib = () => caches.reduce((sum, { bytes }) => sum + bytes / MIB, 0)
    const idleLimits = limitsMib()
    await fill()
    expect(cachedMib()).to.be.within(11, 13)
    const lease = request(9)
    expect(lease.isHeld).to.equal(true)
    expect(cachedMib()).to.be.within(2, 4)
    await fill()
    for (const { bytes, bytesMax } of caches) expect(bytes).to.be.at.most(bytesMax)
    lease.release()
    expect(limitsMib()).to.deep.equal(idleLimits)
  })

  it('keeps only the latest batches if no memory is spare', async () => {
    const { batchCache, fill, letters, request } = createCaches(32)
    request(6)
    request(7)
    await fill()
    expect(batchCache.bytes).to.be.within(MIB, 1.1 * MIB)
    expect(letters.bytes).to.equal(letters.find(LOG, 39)?.length)
    expect(idleBuffers.bytes).to.equal(0)
  })

  it('fits two requests of 100 MiB and 24 MiB of queue batches in 512 MiB', () => {
    const { batchCache, request } = createCaches(512)
    expect([request(100).isHeld, request(100).isHeld]).to.deep.equal([true, true])
    expect(batchCache.bytesMax).to.be.at.least(24 * MIB)
  })

  it('gives the caches their full size at the documented budgets', () => {
    expect(createCaches(384).limitsMib()).to.deep.equal([128, 32, 4])
    expect(createCaches(600, true).limitsMib()).to.deep.equal([128, 32, 4])
    const { limitsMib, request } = createCaches(1_624)
    request(330)
    request(329.75)
    expect(limitsMib()).to.deep.equal([128, 32, 4])
  })

  it('covers every cache class of the broker, and the manual lists every cache', () => {
    const classes = sourceFiles()
      .filter((file) => file.startsWith('broker/'))
      .flatMap((file) => readFileSync(repoPath(file), 'utf8').match(/(?<=\bclass )\w*Cache\b/g) ?? [])
    const budgeted = ['BatchCache', 'BufferCache', 'ChunkCache', 'LetterCache', 'MetadataCache', 'TailCache']
    expect(classes, 'declare a new cache in cache-budget.ts').to.have.members(budgeted)
    const manual = readFileSync(repoPath('docs/reference/limits.md'), 'utf8')
    for (const name of CACHE_NAMES) expect(manual).to.include(`| \`${name}\` |`)
  })
})

describe('caches of a broker with the smallest budget @slow', () => {
  let cluster: LocalCluster | undefined
  let client: ThinClient | undefined
  afterEach(async () => {
    client?.close()
    cluster?.killAll()
    await cluster?.close()
  })

  it('stay within their reported limits while many queues read large batches', async () => {
    const brokerConfig = { 'memory.budget.bytes': String(32 * MIB) }
    cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', brokerConfig })
    const broker = cluster.brokers[0]!
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: 't', partitions: 1 })
    client = new ThinClient(broker.grpc)
    await client.publish({ topic: 't', records: numbered(40).map((value) => record(value.padEnd(20_000))) })
    // The call has opened its connection's HTTP/2 windows, which borrow from the same share until they close.
    await until(async () => {
      const bytes = (await scrape(broker))('weir_cache_limit_bytes{cache="queueBatchCache"}')
      return bytes === (13 * 24 * MIB) / 32 ? undefined : `the cache may use only ${bytes} bytes`
    })
    const started = new Set<string>()
    const resumed = deferred<void>()
    let jobs = 0
    for (const group of numbered(20)) {
      weir.worker({ topics: ['t'], group, concurrency: 2 }, async () => {
        started.add(group)
        await resumed.promise
        jobs++
      })
    }
    await until(() => (started.size === 20 ? undefined : 'some queues have no job'), 20_000)
    const metric = await scrape(broker)
    resumed.resolve()
    const usedMib = (cache: string) => metric(`weir_cache_used_bytes{cache="${cache}"}`) / MIB
    const limitMib = (cache: string) => metric(`weir_cache_limit_bytes{cache="${cache}"}`) / MIB
    expect(CACHE_NAMES.map(limitMib)).to.deep.equal([4, 2, 0, (13 * 24) / 32, (13 * 7) / 32, 13 / 32])
    for (const cache of CACHE_NAMES) expect(usedMib(cache), cache).to.be.at.most(limitMib(cache))
    expect(usedMib('queueBatchCache')).to.be.above(8)
    await until(() => (jobs >= 20 * 40 ? undefined : `only ${jobs} jobs have run`), 30_000)
  }).timeout(60_000)
})
