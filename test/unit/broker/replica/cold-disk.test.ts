// Tests that a broker whose files are closed and uncached never waits for the disk on the event loop, and that the
// writers that wait for the thread pool instead keep their order.

import { expect } from 'chai'

import { produce } from '../../../../broker/replica/produce/produce.ts'
import { writeMarker } from '../../../../broker/replica/produce/write-marker.ts'
import { createCoordinatorLog } from '../../../../broker/wiring/coordinator-partition.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { buildBatch, type BatchOptions } from '../../../../src/lib/records/builder.ts'
import { PageCache } from '../log/page-cache.ts'
import { ReplicaPair, TOPIC_ID } from './replica-pair.ts'

const PARTITION = { topic: 'orders', partition: 0 }
const FIRST_SEGMENT = `/data/orders-0/${'0'.repeat(20)}.log`
/** A broker closes the files that it has not used for this long. */
const IDLE_MS = 121_000
/** These batches fill more than one segment. */
const FILLED = 300
const TRANSACTION = { producerId: 7, producerEpoch: 0, transactional: true }

describe('a broker with a cold disk', () => {
  let pair: ReplicaPair
  let caches: readonly PageCache[]
  let sent: number

  const config = (key: string, value: string) =>
    ({ kind: 'config', scope: 'topic', name: TOPIC_ID, key, value }) as const
  const logOf = (brokerId: number) => pair.replica(brokerId).log
  const depsOf = (brokerId: number) => {
    const { image, ports, replicas } = pair.brokers[brokerId - 1]!
    return { ...ports, image, replicas, addOrVerifyPartition: () => Promise.resolve(undefined) }
  }

  beforeEach(async () => {
    pair = new ReplicaPair()
    caches = pair.data.map(({ disk }) => new PageCache(disk))
    sent = 0
    await pair.start(config('segment.bytes', String(2 ** 20)))
    for (const { logs } of pair.brokers) logs.enableReplicaState()
    await pair.time.result(Promise.all(Array.from({ length: FILLED }, () => send())))
    for (const { blocking } of caches) blocking.length = 0
  })
  afterEach(() => pair.stop())

  /** Every second batch has the same key, so that compaction leaves gaps. */
  function nextBatch(options: BatchOptions = {}): Uint8Array {
    const key = Buffer.from(String(sent % 2 === 0 ? sent : -1))
    const record = { key, value: new Uint8Array(5_000), headers: [], timestamp: pair.time.wallMs() + sent++ }
    return buildBatch([record], options)
  }

  /** Resolves with the offset of the batch, or with the name of its error. */
  function send({ acks = -1, brokerId = 1, timeoutMs = 30_000, batch = nextBatch() } = {}): Promise<number | string> {
    const partitions = [{ ...PARTITION, leaderEpoch: -1, batch }]
    const transaction = { transactionalId: 'id', verifyOnly: true }
    return new Promise((resolve) => {
      produce(depsOf(brokerId), { principal: ANONYMOUS, acks, timeoutMs, transaction, partitions }, ([outcome]) =>
        resolve(outcome!.fault === undefined ? outcome!.baseOffset : errorName(outcome!.fault.code))
      )
    })
  }

  async function commit(): Promise<string> {
    const marker = { ...PARTITION, ...TRANSACTION, coordinatorEpoch: 0, isCommitted: true, raisesEpoch: false }
    return errorName((await writeMarker(depsOf(1), marker, 30_000))?.code ?? 0)
  }

  async function evictAll(): Promise<void> {
    for (const cache of caches) cache.evict()
    await pair.time.advance(IDLE_MS)
    for (const cache of caches) cache.evict()
  }

  it('never waits for it on the event loop', async () => {
    const { time } = pair
    const blocked: Record<string, readonly string[]> = {}
    async function whenCold<T>(step: string, act: () => T | Promise<T>, forMs = 2_000): Promise<T> {
      await evictAll()
      const result = await time.result(Promise.resolve(act()))
      await time.advance(forMs)
      const calls = caches.flatMap(({ blocking }) => blocking.splice(0))
      if (calls.length > 0) blocked[step] = calls
      return result
    }
    const whole = { offset: 0, endOffset: Infinity, maxBytes: 2 ** 20, atLeastOneBatch: true, skipsCache: true }

    expect(await whenCold('produce and replicate', () => send())).to.equal(FILLED)
    await whenCold('extend the indexes and roll', () => Promise.all(Array.from({ length: 200 }, () => send())))
    const { nextOffset } = await whenCold('fetch', () => logOf(1).read({ ...whole, offset: 50, maxBytes: 1 }))
    expect(nextOffset).to.equal(51)
    const found = await whenCold('look up a timestamp', () => logOf(1).timestamps.offsetForTimestamp(0))
    expect(found).to.include({ offset: 0 })

    await time.result(send({ batch: nextBatch({ ...TRANSACTION, baseSequence: 0 }) }))
    expect(await whenCold('commit', commit)).to.equal('NONE')

    const end = logOf(1).logEndOffset
    pair.network.cut('b1', 'b2')
    await time.result(send({ acks: 1 }))
    await whenCold('truncate', async () => {
      pair.network.healAll()
      void pair.elect(2)
      await time.until('the old leader has truncated its log', () => logOf(1).logEndOffset === end)
    })
    expect(await whenCold('begin an epoch', () => send({ brokerId: 2 }))).to.equal(end)

    const file = await pair.data[0].disk.open(FIRST_SEGMENT, { create: false })
    file.writeNow([new Uint8Array(4096).fill(1)], 100 * 4096)
    await whenCold('scrub', () => logOf(1).repairer.scrub(whole))
    expect(logOf(1).corruptRanges).to.have.length(1)
    await whenCold('repair', () =>
      logOf(1).repairer.repair(logOf(1).corruptRanges[0]!, async ({ endOffset, offset }) => {
        return (await logOf(2).read({ ...whole, offset, endOffset })).bytes
      })
    )
    expect(logOf(1).corruptRanges).to.have.length(0)

    const { sizeBytes } = logOf(2)
    const compaction = [config('cleanup.policy', 'compact'), config('min.cleanable.dirty.ratio', '0')]
    await whenCold('compact', () => pair.apply(compaction), 30_000)
    expect(logOf(2).sizeBytes).to.be.below(0.7 * sizeBytes)
    await whenCold('scrub gaps', () => logOf(2).repairer.scrub(whole))

    const retention = [config('cleanup.policy', 'delete'), config('retention.ms', '1000')]
    await whenCold('apply retention', () => pair.apply(retention), IDLE_MS)
    expect(logOf(2).sizeBytes).to.equal(0)
    expect(blocked).to.deep.equal({})
  })

  it('keeps the log of a coordinator ready', async () => {
    const deps = { timers: pair.time, fetchLeaderEpoch: () => Promise.resolve(0) }
    const log = createCoordinatorLog(pair.replica(1), deps)
    await evictAll()
    await pair.time.advance(2_000)
    expect(log.append(nextBatch())).to.include({ value: FILLED + 1 })
    await pair.agree(FILLED + 1)
    expect(caches[0]!.blocking).to.deep.equal([])
  })

  it('appends waiting batches and markers in order, whatever their timeout', async () => {
    await pair.time.result(send({ batch: nextBatch({ ...TRANSACTION, baseSequence: 0 }) }))
    await evictAll()
    const resume = caches[0]!.pause()
    const results = Promise.all([
      send({ acks: 0, timeoutMs: 0 }),
      send({ batch: nextBatch({ ...TRANSACTION, baseSequence: 1 }) }),
      commit(),
      send({ batch: nextBatch({ ...TRANSACTION, baseSequence: 2 }) }),
      send({ timeoutMs: 100 }),
      send({ acks: 1 })
    ])
    await pair.time.advance(1_000)
    expect(logOf(1).logEndOffset).to.equal(FILLED + 1)
    resume()
    const expected = [FILLED + 1, FILLED + 2, 'NONE', 'INVALID_TXN_STATE', FILLED + 4, FILLED + 5]
    expect(await pair.time.result(results)).to.deep.equal(expected)
  })

  it('appends a batch with acks=0 and a short timeout that has also waited for recompression', async () => {
    await pair.apply([config('compression.type', 'gzip')])
    await evictAll()
    const resume = caches[0]!.pause()
    void send({ acks: 0, timeoutMs: 100 })
    await pair.time.advance(1_000)
    expect(logOf(1).logEndOffset).to.equal(FILLED)
    resume()
    await pair.time.settle()
    expect(logOf(1).logEndOffset).to.equal(FILLED + 1)
  })

  it('times out a request that has waited for the disk if its followers do not respond', async () => {
    await evictAll()
    const [resumeLeader, resumeFollower] = caches.map((cache) => cache.pause())
    const result = send({ timeoutMs: 100 })
    await pair.time.advance(1_000)
    resumeLeader!()
    expect(await pair.time.result(result)).to.equal('REQUEST_TIMED_OUT')
    resumeFollower!()
    await pair.agree(FILLED + 1)
  })

  it('appends nothing that waited while the leader epoch changed', async () => {
    await evictAll()
    const resume = caches[0]!.pause()
    const results = Promise.all([send(), commit()])
    await pair.elect(2)
    await pair.elect(1)
    resume()
    expect(await pair.time.result(results)).to.deep.equal(['NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'])
    expect(logOf(1).logEndOffset).to.equal(FILLED)
  })

  it('replicates the pushes that waited in order', async () => {
    await evictAll()
    const resume = caches[1]!.pause()
    for (let left = 3; left > 0; left--) {
      await pair.time.result(send({ acks: 1 }))
      await pair.time.advance(100)
    }
    expect(logOf(2).logEndOffset).to.equal(FILLED)
    resume()
    await pair.time.settle()
    expect(logOf(2).logEndOffset).to.equal(FILLED + 3)
    await pair.agree(FILLED + 3)
  })

  it('appends anyway if the load hangs', async () => {
    await evictAll()
    const resume = caches[0]!.pause()
    const offset = send({ acks: 1 })
    await pair.time.advance(10_000)
    expect(await offset).to.equal(FILLED)
    resume()
  })
})
