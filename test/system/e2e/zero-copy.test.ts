// Sends ranges of a real log over a real socket, and changes the log while the reader is stalled.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'

import type { PartitionLog } from '../../../broker/log/partition-log.ts'
import { FilePool } from '../../../broker/log/segment/file-pool.ts'
import type { PooledFile } from '../../../broker/log/segment/pooled-file.ts'
import { SMALL_READS_MAX } from '../../../broker/log/segment/trusted-ranges.ts'
import { TailBudget } from '../../../broker/log/tail-cache.ts'
import { parseAddress } from '../../../src/lib/base/address.ts'
import { deferred, noop } from '../../../src/lib/base/async.ts'
import type { ResponsePart } from '../../../src/lib/base/file-range.ts'
import { nodeDisk } from '../../../src/lib/os/node-disk.ts'
import { systemTimers } from '../../../src/lib/os/system.ts'
import { systemTcp } from '../../../src/lib/os/tcp.ts'
import { canDetachPages } from '../../../src/lib/os/zero-copy/detach-page.ts'
import { systemCalls } from '../../../src/lib/os/zero-copy/system-calls.ts'
import type { Connection, TcpListener } from '../../../src/lib/ports.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { expectsZeroCopy } from '../../support/zero-copy.ts'
import { cleanerOf, CONFIG, createLogFixture, type LogFixture } from '../../unit/broker/log/log-fixture.ts'
import { batch } from '../../unit/broker/log/samples.ts'

const BATCHES = 100
const VALUE_BYTES = 10_000
/** This many copies of the log exceed any socket buffer. */
const COPIES = 40
const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: 0, deleteRetentionMs: 1 }

describe('zero-copy reads', () => {
  const newDir = scratch('zero-copy')
  let fixture: LogFixture
  let log: PartitionLog
  let path: string
  let written: Buffer
  let cleanUp: Pick<TcpListener, 'close'>[]

  const rangeOf = (offset = 0, endOffset = BATCHES, maxBytes = 2 ** 30) =>
    log.findRange({ offset, endOffset, maxBytes, minBytes: 1 })
  const read = async (offset = 0, endOffset = BATCHES, maxBytes = 2 ** 30) =>
    log.read({ offset, endOffset, maxBytes, atLeastOneBatch: false })
  const sentBytes = () => fixture.metrics.counts.get('weir_fetched_zero_copy_bytes_total') ?? 0
  const copies = <T>(part: T) => Array.from({ length: COPIES }, () => part)

  function append(count: number, valueBytes: number): Buffer {
    const batches = Array.from({ length: count }, (_, index) => batch(0, { valueBytes: valueBytes + index }))
    for (const bytes of batches) expect(log.append(bytes, 0).ok).to.equal(true)
    log.setHighWatermark(log.logEndOffset)
    return Buffer.concat(batches)
  }

  beforeEach(async function () {
    cleanUp = []
    const dir = newDir()
    const disk = nodeDisk()
    if (!expectsZeroCopy(dir)) this.skip()
    const files = new FilePool(disk)
    files.zeroCopy = 'verified'
    fixture = await createLogFixture({ dir, disk, files, tailBudget: new TailBudget(0) })
    log = await fixture.open({}, { segmentBytes: 2 ** 21, indexIntervalBytes: 25_000 })
    cleanUp.push({ close: () => log.abandon() })
    path = log.segments.all[0]!.files()[0]!
    written = append(BATCHES, VALUE_BYTES)
    await until(() => Promise.resolve(rangeOf() === undefined ? 'the file system is being tested' : undefined))
  })
  afterEach(async () => {
    for (const resource of cleanUp) await resource.close()
  })

  /** Writes the responses and ends the connection. The client reads nothing until the result is called. */
  async function sendToStalledReader(...responses: (readonly ResponsePart[])[]): Promise<() => Promise<Buffer>> {
    const accepted = deferred<Connection>()
    const listener = await systemTcp().listen('127.0.0.1:0', (connection) => {
      accepted.resolve(connection)
      return { data: noop, drain: noop, close: noop }
    })
    cleanUp.push(listener)
    const client = connect(parseAddress(listener.address)!).pause()
    const [connection] = await Promise.all([accepted.promise, once(client, 'connect')])
    for (const parts of responses) connection.write(parts)
    connection.end()
    return () => buffer(client)
  }

  function expectBytes(received: Buffer, ...expected: Uint8Array[]): void {
    expect(received.length).to.equal(Buffer.concat(expected).length)
    expect(received.equals(Buffer.concat(expected)), 'the bytes are exact').to.equal(true)
  }

  function expectCutShort(received: Buffer): void {
    expect(received.length).to.be.within(1, COPIES * written.length - 1)
    expectBytes(received, Buffer.concat(copies(written)).subarray(0, received.length))
  }

  function corruptLastBatch(): void {
    const fd = openSync(path, 'r+')
    writeSync(fd, '?', written.length - 5)
    closeSync(fd)
  }

  /** Uses the log's own descriptor, because opening the file would itself revoke the trust. */
  async function evict(): Promise<void> {
    const range = rangeOf()!
    const fd = range.locate(0, 1)!.handle as number
    await log.flusher.flushNow()
    await until(() => {
      execFileSync('dd', ['iflag=nocache', 'count=0'], { stdio: [fd, 'ignore', 'ignore'] })
      return Promise.resolve(range.locate(0, 1) === undefined ? undefined : 'the file is still cached')
    })
  }

  it('selects the same batches as a read, and only committed ones', async () => {
    for (const offset of [0, 1, 7, 98]) {
      for (const endOffset of [offset + 1, 99, BATCHES]) {
        for (const maxBytes of [11_000, 45_000, 500_000, written.length - 1, written.length]) {
          const { bytes, nextOffset } = await read(offset, endOffset, maxBytes)
          expect(rangeOf(offset, endOffset, maxBytes)).to.include({ length: bytes.length, nextOffset })
        }
      }
    }
    log.append(batch(0), 0)
    expect(rangeOf(0, Infinity)!.nextOffset).to.equal(BATCHES)
  })

  it('stops checking the page cache for a file that gets only small reads', async () => {
    const readSmall = async (count: number) => {
      for (let index = 0; index < count; index++) await read(0, 1)
    }
    for (let round = 0; round < 10; round++) {
      await readSmall(SMALL_READS_MAX / 8)
      expect(rangeOf()).to.include({ length: written.length })
    }
    await readSmall(SMALL_READS_MAX)
    expect(rangeOf()).to.equal(undefined)
    await read()
    expect(rangeOf()).to.include({ length: written.length })
  })

  it('never selects wrong batches because of a corrupt index entry', async () => {
    await log.segments.all[0]!.syncIndexes()
    const describeRange = () => {
      const range = rangeOf(20, 80, 500_000)
      return range && [range.locate(0, 1)?.position, range.length, range.nextOffset].join()
    }
    const outcomes = new Set([describeRange()])
    const fd = openSync(log.segments.all[0]!.files()[1]!, 'r+')
    for (const [at, byte] of readFileSync(fd).entries()) {
      for (const mask of [1, 0x80, 0]) {
        writeSync(fd, Uint8Array.of(byte ^ mask), 0, 1, at)
        outcomes.add(describeRange())
      }
    }
    closeSync(fd)
    expect([...outcomes].slice(1)).to.deep.equal([undefined])
  })

  it('keeps the order of all writes while the socket is full', async () => {
    const large = Buffer.alloc(8e6, 1)
    const small = Buffer.from('small')
    const receive = await sendToStalledReader([large], [small, ...copies(rangeOf()!), large, rangeOf()!], [small])
    expectBytes(await receive(), large, small, ...copies(written), large, written, small)
    expect(sentBytes()).to.be.above((COPIES * written.length) / 2)
  })

  it('does not change sent bytes when the log is truncated and appended to', async () => {
    const range = rangeOf(0, 2)!
    const receive = await sendToStalledReader([range])
    expect(sentBytes()).to.equal(range.length)
    await log.truncation.truncateTo(1)
    append(BATCHES, 77)
    expectBytes(await receive(), written.subarray(0, range.length))
  })

  it('closes the connection if unsent bytes are truncated', async () => {
    const receive = await sendToStalledReader(copies(rangeOf()!))
    await log.truncation.truncateTo(1)
    append(BATCHES, VALUE_BYTES + 7)
    expectCutShort(await receive())
  })

  it('completes a response if only uncommitted batches are truncated', async () => {
    const receive = await sendToStalledReader(copies(rangeOf()!))
    log.append(batch(0), 0)
    await log.truncation.truncateTo(BATCHES)
    append(3, 77)
    expectBytes(await receive(), ...copies(written))
  })

  it('truncates batches that were never sent without a direct write', async () => {
    const { pages } = (log.segments.all[0]!.file as PooledFile).trusted!
    const opens = pages.outsideAccesses()
    log.append(batch(0), 0)
    await log.truncation.truncateTo(BATCHES)
    expect(pages.outsideAccesses()).to.equal(opens)
  })

  it('does not change bytes that were sent before the log was reopened', async () => {
    const range = rangeOf(0, 2)!
    const receive = await sendToStalledReader([range])
    await log.flusher.flushNow()
    await log.abandon()
    log = await fixture.open({}, { segmentBytes: 2 ** 21 })
    await log.truncation.truncateTo(1)
    append(BATCHES, 77)
    expectBytes(await receive(), written.subarray(0, range.length))
  })

  it('rejects a kernel that reports every page as cached', async () => {
    const calls = systemCalls()!
    const mincore = (...args: readonly unknown[]) => {
      const residency = args[2] as Uint8Array
      residency.fill(1)
      return 0
    }
    expect(await canDetachPages(calls, newDir())).to.equal(true)
    expect(await canDetachPages({ ...calls, mincore }, newDir())).to.equal(false)
  })

  it('does not keep a deleted file open for a stalled reader', async () => {
    const receive = await sendToStalledReader(copies(rangeOf()!))
    expect(readFileSync('/proc/self/maps', 'utf8')).to.include(path)
    await log.truncation.truncateFullyAndStartAt(1000)
    append(BATCHES, VALUE_BYTES + 7)
    expect(readFileSync('/proc/self/maps', 'utf8')).not.to.include(path)
    expect(fixture.deps.files.openFiles).to.be.at.most(3)
    expectCutShort(await receive())
  })

  it('completes a response after compaction has replaced its segment', async () => {
    const receive = await sendToStalledReader(copies(rangeOf()!))
    log.setConfig({ ...CONFIG, compaction: COMPACTION })
    append(1, 100_000)
    await log.flusher.flushNow()
    const limits = { mapBytesMax: 2 ** 16, ioBytesPerSecond: Infinity, minFreeBytes: 0 }
    await log.compaction.run(cleanerOf({ ...fixture.deps, timers: systemTimers() }).cleaning, limits)
    expect(log.segments.all[0]!.sizeBytes).to.be.below(written.length)
    expectBytes(await receive(), ...copies(written))
  })

  for (const compaction of [undefined, COMPACTION]) {
    it(`repairs a ${compaction ? 'compacted log in a new file' : 'log in place'}, and keeps the sent bytes`, async () => {
      log.setConfig({ ...CONFIG, compaction })
      const range = rangeOf(0, 2)!
      const last = await read(BATCHES - 1)
      const segment = log.segments.all[0]
      const receive = await sendToStalledReader([range])
      corruptLastBatch()
      await read()
      await log.repairer.repair(log.corruptRanges[0]!, () => Promise.resolve(last.bytes))
      expect(log.segments.all[0] === segment).to.equal(compaction === undefined)
      expectBytes(await receive(), written.subarray(0, range.length))
      expect(rangeOf(BATCHES - 1)).to.equal(undefined)
      await read()
      expectBytes(await (await sendToStalledReader([rangeOf()!]))(), written)
    })
  }

  it('completes a response after its descriptor was closed', async () => {
    const receive = await sendToStalledReader(copies(rangeOf()!))
    await log.flusher.flushNow()
    fixture.deps.files.resize(0)
    expectBytes(await receive(), ...copies(written))
  })

  it('does not send bytes that another program has changed, even after an append', async () => {
    const range = rangeOf()!
    corruptLastBatch()
    append(1, 10)
    expect(rangeOf()).to.equal(undefined)
    expectBytes(await (await sendToStalledReader([range]))())
    expect(log.corruptRanges).to.have.length(1)
  })

  it('trusts nothing while another program has the file open', async () => {
    const fd = openSync(path, 'r')
    await read()
    expect(rangeOf()).to.equal(undefined)
    closeSync(fd)
    await read()
    expect(rangeOf()!.length).to.equal(written.length)
  })

  it('trusts nothing while one of two other programs still has the file open', async () => {
    const fd = openSync(path, 'r+')
    expect(rangeOf()).to.equal(undefined)
    closeSync(openSync(path, 'r'))
    await read()
    writeSync(fd, '?', written.length - 5)
    const range = rangeOf()
    closeSync(fd)
    expect(range).to.equal(undefined)
  })

  it('verifies evicted pages again, even if they were read back', async () => {
    await evict()
    log.segments.all[0]!.file.readNow(new Uint8Array(written.length), 0)
    expect(rangeOf()).to.equal(undefined)
    await read()
    expect(rangeOf()!.length).to.equal(written.length)
  })

  it('reads a range that is evicted before it is sent', async () => {
    const range = rangeOf()!
    await evict()
    expectBytes(await (await sendToStalledReader([range]))(), written)
    expect(sentBytes()).to.equal(0)
  })

  it('does not watch a file for appends alone while the file pool is full', async () => {
    await log.flusher.flushNow()
    fixture.deps.files.resize(0)
    append(1, 10)
    expect((log.segments.all[0]!.file as PooledFile).trusted).to.equal(undefined)
    expect(rangeOf()).to.equal(undefined)
    await read()
    expect(rangeOf()!.length).to.equal(written.length)
  })

  it('lets the trust expire', () => {
    for (let round = 0; round < 5; round++) {
      expect(rangeOf()).not.to.equal(undefined)
      fixture.deps.files.closeCold()
    }
    expect(rangeOf()).to.equal(undefined)
  })

  it('leaves the check to the client with fetch.zero.copy=unverified', () => {
    fixture.deps.files.zeroCopy = 'unverified'
    corruptLastBatch()
    expect(rangeOf()!.length).to.equal(written.length)
  })
})
