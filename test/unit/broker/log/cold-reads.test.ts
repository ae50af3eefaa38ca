// Tests that lookups in a segment whose files are closed and uncached do not access the disk synchronously.

import { expect } from 'chai'
import { setImmediate } from 'node:timers/promises'

import { interruptToLoad, whenCached } from '../../../../broker/log/segment/cold-reads.ts'
import { FilePool } from '../../../../broker/log/segment/file-pool.ts'
import { GapIndex } from '../../../../broker/log/segment/gap-index.ts'
import { Segment } from '../../../../broker/log/segment/segment.ts'
import type { DiskFile } from '../../../../src/lib/ports.ts'
import { failureOf } from '../../../support/failures.ts'
import { noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { createLogFixture, quickDisk } from './log-fixture.ts'
import { PageCache } from './page-cache.ts'
import { batch, concat, DIR, diskWithDir, segmentOf, segmentOptions } from './samples.ts'

const BATCHES = Array.from({ length: 2_000 }, (_, index) => batch(100 + index, { timestamp: index, valueBytes: 100 }))
const BATCH_BYTES = BATCHES[0]!.length
const READ = { offset: 600, endOffset: 1_900, maxBytes: 300 * BATCH_BYTES, atLeastOneBatch: true }
const EXPECTED = concat(...BATCHES.slice(500, 800))

/** Returns a segment as after a reboot. Only the first `cachedBytes` of an asynchronous read stay cached. */
async function coldSegment(cachedBytes = Infinity, batches = BATCHES) {
  const disk = await diskWithDir()
  const { segment: written } = await segmentOf(disk, batches)
  await written.seal()
  await written.close()
  const blocking: string[] = []
  const lookedUp = new Set<string>()
  const openNow = disk.openNow.bind(disk)
  const openCold = (path: string): DiskFile => {
    lookedUp.add(path)
    const file = openNow(path)
    const readNow = file.readNow.bind(file)
    const cached = new Uint8Array(file.size())
    const isCached = (from: number, to: number) => !cached.subarray(from, to).includes(0)
    return Object.assign(file, {
      isCached,
      zeroCopyObstacle: () => 'not a real disk',
      read: async (into: Uint8Array, position: number) => {
        cached.fill(1, position, position + Math.min(into.length, cachedBytes))
        return readNow(into, position)
      },
      readNow: (into: Uint8Array, position: number) => {
        if (!isCached(position, position + into.length)) blocking.push(`read ${path}`)
        return readNow(into, position)
      }
    })
  }
  const files = new FilePool(
    Object.assign(disk, {
      mayBlock: true,
      open: async (path: string) => openCold(path),
      openNow: (path: string) => {
        if (!lookedUp.has(path)) blocking.push(`open ${path}`)
        return openCold(path)
      }
    })
  )
  return { blocking, disk, files, segment: Segment.fromSummary(segmentOptions(disk, { files }), written.summary) }
}

describe('a cold segment', () => {
  it('is read without blocking, and synchronously once it is cached', async () => {
    const { blocking, segment } = await coldSegment()
    expect(concat((await segment.read(READ)).bytes)).to.deep.equal(EXPECTED)
    expect(segment.read(READ)).to.have.property('nextOffset', 900)
    expect(blocking).to.deep.equal([])
  })

  describe('after a large read', () => {
    const large = Array.from({ length: 40 }, (_, index) => batch(100 + index, { valueBytes: 32 * 1024 }))
    const read = { offset: 100, endOffset: 140, maxBytes: 12 * large[0]!.length, atLeastOneBatch: true }
    /** Returns true if a small read near the end of the next range needs no load. */
    const isNextRangeCached = async (segment: Segment) => {
      await setImmediate()
      return (await segment.read({ ...read, offset: 122, maxBytes: 1, onlyIfImmediate: true })).bytes.length > 0
    }

    it('has the next range loaded', async () => {
      const { blocking, segment } = await coldSegment(Infinity, large)
      await segment.read(read)
      expect(await isNextRangeCached(segment)).to.equal(true)
      expect(blocking).to.deep.equal([])
    })

    it('loads nothing more if that read ended before its size limit', async () => {
      const { segment } = await coldSegment(Infinity, large)
      await segment.read({ ...read, endOffset: 108 })
      expect(await isNextRangeCached(segment)).to.equal(false)
    })
  })

  it('is searched by timestamp without blocking', async () => {
    const { blocking, segment } = await coldSegment()
    expect(await segment.offsetForTimestamp(700, 0)).to.deep.equal({ offset: 800, timestamp: 700 })
    expect(blocking).to.deep.equal([])
  })

  it('has its indexes scrubbed without blocking', async () => {
    const { blocking, segment } = await coldSegment()
    expect(await segment.checkIndexes(600, EXPECTED)).to.equal(undefined)
    expect(blocking).to.deep.equal([])
  })

  it('returns nothing to a read that must be immediate', async () => {
    const { blocking, segment } = await coldSegment()
    expect(segment.read({ ...READ, onlyIfImmediate: true })).to.have.property('nextOffset', 600)
    expect(blocking).to.deep.equal([])
  })

  it('does not block a zero-copy read, and reports once why there is none', async () => {
    const { blocking, files, segment } = await coldSegment()
    const reasons: string[] = []
    files.zeroCopy = 'unverified'
    files.onZeroCopyObstacle = (reason) => reasons.push(reason)
    const log = { localStartOffset: 100, latestEpoch: 0, epochAt: () => 0 }
    for (let left = 3; left > 0; left--) {
      const range = segment.findRange({ metrics: noMetrics, timers: new FakeTime() }, log, { ...READ, minBytes: 1 })
      expect(range).to.equal(undefined)
      await segment.read(READ)
    }
    expect({ blocking, reasons }).to.deep.equal({ blocking: [], reasons: ['not a real disk'] })
  })

  it('is read, with one lease of memory, even if every page is evicted at once', async () => {
    const { segment } = await coldSegment(0)
    const leases: number[] = []
    const { bytes } = await segment.read({ ...READ, admit: (size) => leases.push(size) > 0 })
    expect(concat(bytes)).to.deep.equal(EXPECTED)
    expect(leases).to.deep.equal([EXPECTED.length])
  })

  it('returns no batch that was truncated during the load', async () => {
    const { segment } = await coldSegment()
    const [{ nextOffset }] = await Promise.all([segment.read(READ), segment.truncateTo(610)])
    expect(nextOffset).to.equal(610)
  })

  it('keeps no file open if it is closed during the load', async () => {
    const { files, segment } = await coldSegment()
    const [{ bytes }] = await Promise.all([segment.read(READ), segment.close()])
    expect([bytes.length, files.openFiles]).to.deep.equal([0, 0])
  })

  it('does not open its gap index if it is closed during the load', async () => {
    const disk = await diskWithDir()
    const files = new FilePool(Object.assign(disk, { mayBlock: true }))
    const options = { files, dir: DIR, baseOffset: 0, protection: { isEnabled: true } }
    const written = new GapIndex(options)
    written.add(5, 9)
    await written.sync()
    await written.close()
    const gaps = new GapIndex(options)
    const check = failureOf(gaps.fault())
    await gaps.close()
    expect(await check).to.include({ code: 'EBADF' })
    expect(files.openFiles).to.equal(0)
  })

  it('stops before a corrupt batch', async () => {
    const corrupt = concat(BATCHES[550]!).fill(0, -5)
    const { segment } = await coldSegment(0, BATCHES.with(550, corrupt))
    expect(await segment.read(READ)).to.have.property('nextOffset', 650)
  })

  it('limits the loads of a lookup that keeps missing new pages', async () => {
    let loads = 0
    await whenCached(() => {
      if (loads < 1_000) interruptToLoad(`page ${loads}`, async () => loads++)
    })
    expect(loads).to.equal(256)
  })

  it('is read across gaps without blocking, if their index is evicted during the read', async () => {
    const disk = await diskWithDir()
    const cache = new PageCache(disk)
    const batches = BATCHES.filter((_, index) => index % 2 === 0)
    const { segment } = await segmentOf(disk, batches, { protection: { isEnabled: true }, hasNoGapIndex: true })
    await segment.seal()
    const reading = segment.read({ ...READ, offset: 100, endOffset: Infinity, maxBytes: 2 ** 20 })
    cache.evict()
    expect(concat((await reading).bytes)).to.deep.equal(concat(...batches))
    expect(cache.blocking).to.deep.equal([])
  })

  it('keeps new index entries in memory until the last page of the index is loaded', async () => {
    const disk = await diskWithDir()
    const cache = new PageCache(disk)
    const { segment } = await segmentOf(disk, BATCHES.slice(0, 100))
    cache.evict()
    await segment.prepareOverwrite(segment.sizeBytes - 1, 1)
    for (const bytes of BATCHES.slice(100)) segment.append(bytes, 0, bytes.length)
    await segment.seal()
    expect(await segment.checkIndexes(100, concat(...BATCHES))).to.equal(undefined)
    expect([segment.summary.indexBytes, cache.blocking]).to.deep.equal([1_999 * 8, []])
  })

  it('is recovered without blocking', async () => {
    const disk = quickDisk()
    const cache = new PageCache(disk)
    const fixture = await createLogFixture({}, disk)
    const config = { segmentBytes: 150_000, flushMode: 'sync' } as const
    const written = await fixture.open({}, config)
    for (const bytes of BATCHES) written.append(concat(bytes), 0)
    await written.flusher.flushNow()
    await written.abandon()
    const [first] = written.segments.all[0]!.files()
    disk.openNow(first!).writeNow([new Uint8Array(100).fill(1)], 50_000)
    cache.evict()
    const log = await fixture.open({ recoveryPoint: 500 }, config)
    expect([log.logEndOffset, log.corruptRanges.length]).to.deep.equal([2_000, 1])
    expect(cache.blocking).to.deep.equal([])
  })

  it('leaves a thread for fsyncs, and does not make a cached read wait for uncached ones', async () => {
    const disk = await diskWithDir()
    const cache = new PageCache(disk)
    const files = new FilePool(disk)
    let started = 0
    const createNow = disk.createNow.bind(disk)
    disk.createNow = (path) => {
      const file = createNow(path)
      return { ...file, read: (into, position) => (started++, file.read(into, position)) }
    }
    const file = files.create(`${DIR}/file`)
    file.writeNow([new Uint8Array(2 ** 20)], 0)
    cache.evict()
    file.writeNow([new Uint8Array(4096)], 0)
    const resume = cache.pause()
    const reads = Array.from({ length: 8 }, (_, index) => file.read(new Uint8Array(2 ** 16), (index + 1) * 2 ** 16))
    expect(await file.read(new Uint8Array(10), 0)).to.equal(10)
    expect(started).to.equal(3 + 1)
    resume()
    await Promise.all(reads)
  })

  it('reports a missing file', async () => {
    const { disk, segment } = await coldSegment()
    await disk.remove(segment.files()[0]!)
    expect(await Promise.resolve(segment.read(READ)).catch(String)).to.include('is missing')
  })
})
