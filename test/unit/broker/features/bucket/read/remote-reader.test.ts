// Tests remote reads on virtual time: their results, read-ahead, the memory limit and a faulty bucket.

import { expect } from 'chai'

import type { SegmentReadRequest } from '../../../../../../broker/log/segment/segment-reader.ts'
import { PIN_MS } from '../../../../../../broker/features/bucket/read/chunk-cache.ts'
import type { RemoteLog } from '../../../../../../broker/features/bucket/read/remote-log.ts'
import { RemoteReader } from '../../../../../../broker/features/bucket/read/remote-reader.ts'
import { sleep } from '../../../../../../src/lib/base/async.ts'
import { baseOffset } from '../../../../../../src/lib/records/batch.ts'
import { TierFixture } from '../../../../src/lib/archive/tier-fixture.ts'
import { batch, concat } from '../../../log/samples.ts'

const MIB = 1024 * 1024
const ALL = { endOffset: Infinity, maxBytes: MIB, atLeastOneBatch: true }
const SMALL = { partBytesMax: 800, blockBytesMax: 250 }

function setUp(cacheBytes = 192 * MIB) {
  const tier = new TierFixture()
  const reader = new RemoteReader({ ...tier.ports, source: tier.bucket }, cacheBytes)
  const open = () => reader.open(() => tier.root?.ref)
  const partGets = () => tier.gets.filter(({ key }) => key.endsWith('.part'))
  return { tier, time: tier.time, reader, open, log: open(), partGets }
}

function singles(from: number, count: number, valueBytes = 10): Uint8Array[] {
  return Array.from({ length: count }, (_, at) => batch(from + at, { valueBytes }))
}

async function read(log: RemoteLog, offset: number, limits: Partial<SegmentReadRequest> = {}) {
  for (;;) {
    const result = log.read({ ...ALL, offset, ...limits })
    if (!(result instanceof Promise)) return result
    await result
  }
}

async function replay(log: RemoteLog, endOffset: number): Promise<void> {
  for (let offset = 0; offset < endOffset;) {
    const { bytes, nextOffset } = await read(log, offset)
    expect(baseOffset(bytes)).to.equal(offset)
    offset = nextOffset
  }
}

describe('remote reader', () => {
  it('returns the batch of every offset across gaps, blocks, parts and segments, even without a cache', async () => {
    const { log, tier } = setUp(1)
    const batches = Array.from({ length: 50 }, (_, at) => batch(3 * at + 1, { records: 2 }))
    for (let at = 0; at < 50; at += 10) await tier.addSegment(batches.slice(at, at + 10), SMALL)
    for (let offset = 149; offset >= 0; offset--) {
      const { bytes } = await tier.time.result(read(log, offset, { maxBytes: 1, endOffset: offset - (offset % 3) + 3 }))
      expect(concat(bytes)).to.deep.equal(concat(batches[Math.floor(offset / 3)]!))
    }
  })

  it('respects the limits of a request', async () => {
    const { log, tier } = setUp()
    await tier.addSegment(singles(0, 5))
    const size = batch(0).length
    const cases = [
      { endOffset: 3 },
      { maxBytes: 3 * size },
      { maxBytes: size - 1, atLeastOneBatch: false },
      { admit: () => false }
    ]
    const reads = await Promise.all(cases.map((limits) => read(log, 1, limits)))
    expect(reads.map(({ bytes, nextOffset }) => [bytes.length / size, nextOffset])).to.deep.equal([
      [2, 3],
      [3, 4],
      [0, 1],
      [0, 1]
    ])
  })

  it('returns the overlapping aborted transactions, also those whose markers are not in the bucket', async () => {
    const { log, tier } = setUp()
    const abort = (firstOffset: number, lastOffset: number) => ({
      producerId: firstOffset,
      firstOffset,
      lastOffset,
      lastStableOffset: 0
    })
    await tier.addSegment(singles(0, 9), { ...SMALL, aborted: [abort(0, 2), abort(5, 6), abort(4, 7), abort(1, 50)] })
    expect((await read(log, 3, { endOffset: 5 })).aborted).to.deep.equal([abort(4, 7), abort(1, 50)])
  })

  it('finds unordered timestamps from any start offset, with few downloads', async () => {
    const { open, partGets, tier } = setUp()
    const firsts = Array.from({ length: 40 }, () => tier.ports.random.below(100))
    const batches = firsts.map((timestamp, at) => batch(2 * at, { records: 2, timestamp }))
    for (let at = 0; at < 40; at += 8) await tier.addSegment(batches.slice(at, at + 8), SMALL)
    const records = firsts.flatMap((first) => [first, first + 1]).map((timestamp, offset) => ({ offset, timestamp }))
    for (let from = 0; from <= 80; from++) {
      const rest = records.slice(from)
      const largest = Math.max(-1, ...rest.map(({ timestamp }) => timestamp))
      expect(await open().largestTimestamp(from)).to.equal(largest)
      for (const time of [0, 70, largest, largest + 1]) {
        tier.gets.length = 0
        expect(await open().offsetForTimestamp(time, from)).to.deep.equal(rest.find((one) => one.timestamp >= time))
        expect(partGets().length).to.be.at.most(2)
      }
    }
  })

  for (const perSegment of [64, 1]) {
    it(`hides the latency of segments of ${perSegment} MB, and downloads each byte once for two readers`, async () => {
      const { log, partGets, tier, time } = setUp()
      for (let at = 0; at < 64; at += perSegment) await tier.addSegment(singles(at, perSegment, 1e6))
      tier.getDelayMs = (key) => (key.endsWith('.node') ? 0 : 30)
      const startMs = time.monotonicMs()
      await time.result(Promise.all([replay(log, 64), replay(log, 64)]))
      expect((time.monotonicMs() - startMs) / 30).to.be.at.most(perSegment === 1 ? 14 : 6)
      expect(partGets().reduce((sum, { range }) => sum + range!.length, 0)).to.equal(tier.root!.bytes)
    })
  }

  it('reads ahead of small reads only if they are consecutive', async () => {
    const { log, partGets, tier, time } = setUp()
    await tier.addSegment(singles(0, 100, 5_000), { blockBytesMax: 1 })
    for (const offset of [90, 70, 80]) await time.result(read(log, offset, { maxBytes: 4_096 }))
    expect(partGets().map(({ range }) => range!.length)).to.deep.equal(Array(3).fill(tier.root!.bytes / 100))
    for (let offset = 0; offset < 60; offset++) await time.result(read(log, offset, { maxBytes: 4_096 }))
    expect(partGets().length).to.be.below(15)
  })

  it('finishes a download that outlasts its fetches, and keeps it when the manifest changes', async () => {
    const { log, partGets, tier, time } = setUp()
    await tier.addSegment(singles(0, 2))
    tier.getDelayMs = (key) => (key.endsWith('.part') ? 10_000 : 0)
    for (let fetch = 0; fetch < 20; fetch++) {
      expect(log.read({ ...ALL, offset: 0 })).to.be.a('promise')
      await time.advance(500)
      await tier.addSegment(singles(2 + fetch, 1))
    }
    expect(log.read({ ...ALL, offset: 0, endOffset: 1 })).to.include({ nextOffset: 1 })
    expect(partGets()).to.have.length(1)
  })

  it('serves more partitions than fit into the cache within its limit, without repeating downloads', async () => {
    const { open, partGets, reader, tier, time } = setUp(MIB)
    await tier.addSegment(singles(0, 5, 100_000), { blockBytesMax: 1 })
    tier.getDelayMs = () => 30
    const positions = Array.from({ length: 40 }, () => ({ log: open(), offset: 0 }))
    for (let fetch = 0; fetch < 80; fetch++) {
      for (const position of positions) {
        const result = position.log.read({ ...ALL, offset: position.offset, endOffset: 5 })
        if (!(result instanceof Promise)) position.offset = result.nextOffset
      }
      await time.advance(500)
      expect(reader.cachedBytes).to.be.at.most(MIB)
    }
    expect(positions.filter(({ offset }) => offset < 5)).to.have.length(0)
    expect(partGets().reduce((sum, { range }) => sum + range!.length, 0)).to.equal(40 * tier.root!.bytes)
  })

  it('downloads a block once for a reader that needs many reads for it, while others compete for the cache', async () => {
    const { open, partGets, tier, time } = setUp(MIB)
    await tier.addSegment(singles(0, 10, 10_000))
    tier.getDelayMs = () => 5
    const consume = async (log: RemoteLog) => {
      for (let offset = 0; offset < 10; offset++) {
        await read(log, offset, { maxBytes: 15_000 })
        await sleep(tier.ports.timers, 50)
      }
    }
    await time.result(Promise.all(Array.from({ length: 40 }, () => consume(open()))))
    expect(partGets().length).to.equal(40)
  })

  it('frees the rest of an abandoned block before a fetch gives up, and leaves the returned bytes intact', async () => {
    const { log, open, tier, time } = setUp(1)
    const batches = singles(0, 2, 100_000)
    await tier.addSegment(batches)
    const { bytes } = await read(log, 0, { maxBytes: 2 })
    await time.result(read(open(), 0), 1_000)
    expect(Buffer.compare(bytes, batches[0]!)).to.equal(0)
  })

  it('names a missing index that only a search has needed', async () => {
    const { log, reader, tier, time } = setUp()
    await tier.addSegment(singles(0, 1))
    const key = tier.keys('.index')[0]!
    tier.objects.delete(key)
    tier.objects.delete(`${key}.copy`)
    await time.result(log.offsetForTimestamp(0, 0).catch(String))
    expect(reader.problems().join()).to.include(key)
  })

  it('keeps a download until its reader returns, although another reader needs the memory', async () => {
    const { log, open, tier, time } = setUp(1)
    await tier.addSegment(singles(0, 1))
    await log.read({ ...ALL, offset: 0 })
    const other = read(open(), 0)
    await time.advance(1_000)
    expect(log.read({ ...ALL, offset: 0 })).to.include({ nextOffset: 1 })
    expect(await other).to.include({ nextOffset: 1 })
  })

  it('reclaims the chunks of a reader that has left, and leaves no timer after closing', async () => {
    const { log, open, reader, tier, time } = setUp(1)
    await tier.addSegment(singles(0, 1))
    await open().read({ ...ALL, offset: 0 })
    await time.result(read(log, 0), PIN_MS + 1)
    await open().read({ ...ALL, offset: 0 })
    const waiting = read(open(), 0).catch(String)
    reader.close()
    expect(await waiting).to.include('shutting down')
    expect(time.pending).to.equal(0)
  })

  for (const suffix of ['.node', '.index', '.part']) {
    for (const fault of ['missing', 'short', 'corrupt'] as const) {
      it(`fails on a ${fault} ${suffix} object, names it, and recovers`, async () => {
        const { log, reader, tier, time } = setUp()
        await tier.addSegment(singles(0, 3))
        const key = tier.keys(suffix)[0]!
        const good = tier.objects.get(key)!
        // In a part, this byte belongs to a base offset, which the batch's own checksum does not cover.
        tier.objects.delete(`${key}.copy`)
        tier.objects.set(key, fault === 'short' ? good.slice(0, -1) : good.with(7, good[7]! ^ 1))
        if (fault === 'missing') tier.objects.delete(key)
        expect(await time.result(read(log, 0).catch(String))).to.include(key)
        expect(await time.result(log.offsetForTimestamp(0, 0).catch(String))).to.include(key)
        expect(reader.problems().join()).to.include(key)
        tier.objects.set(key, good)
        await time.advance(60_000)
        await replay(log, 3)
        expect(reader.problems()).to.deep.equal([])
      })
    }
  }

  it('serves the blocks around a corrupt one', async () => {
    const { log, tier, time } = setUp()
    await tier.addSegment(singles(0, 9), { blockBytesMax: 1 })
    tier.objects.get(tier.keys('.part')[0]!)![5 * batch(0).length + 70]! ^= 1
    await time.result(replay(log, 5))
    expect(await time.result(read(log, 5).catch(String))).to.include('CRC-32C mismatch')
    expect(baseOffset((await time.result(read(log, 6))).bytes)).to.equal(6)
  })

  it('never skips to a later segment, and repeats a read whose manifest was swept', async () => {
    const { log, reader, tier, time } = setUp()
    for (const from of [0, 2]) await tier.addSegment(singles(from, 2))
    const old = tier.root!
    await tier.update({ startOffset: 2 })
    const current = tier.root
    tier.objects.delete(old.ref.key)
    tier.objects.delete(`${old.ref.key}.copy`)
    tier.root = old
    const pending = read(log, 2)
    tier.root = current
    expect(await time.result(pending)).to.include({ nextOffset: 4 })
    expect(await read(log, 1).catch(String)).to.include('offset 1 is not in the bucket')
    expect(reader.problems()).to.deep.equal([])
  })
})
