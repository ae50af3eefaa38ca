// Tests segment appends, reads, lookups, truncation and recovery, including torn writes and flipped bytes.

import { expect } from 'chai'

import { CorruptRangeError } from '../../../../broker/log/segment/corruption.ts'
import { Segment } from '../../../../broker/log/segment/segment.ts'
import type { SegmentRead, SegmentReadRequest } from '../../../../broker/log/segment/segment-reader.ts'
import { AssertionError } from '../../../../src/lib/base/assert.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { setLogAppendTime } from '../../../../src/lib/records/batch.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import type { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { batch, concat, DIR, diskWithDir, segmentOptions, segmentOf, type BatchShape } from './samples.ts'

const LOG = `${DIR}/00000000000000000100.log`
const INDEX = `${DIR}/00000000000000000100.index`
const TIME_INDEX = `${DIR}/00000000000000000100.timeindex`

/** Returns consecutive batches that start at offset 100. */
function chain(...shapes: readonly BatchShape[]): Uint8Array[] {
  let offset = 100
  return shapes.map((shape) => {
    const bytes = batch(offset, shape)
    offset += shape.records ?? 1
    return bytes
  })
}

const THREE = chain({ records: 3, timestamp: 1000 }, { records: 2, timestamp: 900 }, { records: 1, timestamp: 2000 })
const ALL = { endOffset: Infinity, maxBytes: 1e9, atLeastOneBatch: true }

/** Performs a read that must complete synchronously. */
function readNow(segment: Segment, request: Partial<SegmentReadRequest> & { readonly offset: number }): SegmentRead {
  const read = segment.read({ ...ALL, ...request })
  if (read instanceof Promise) throw new Error('the read did not complete synchronously')
  return { bytes: Uint8Array.from(read.bytes), nextOffset: read.nextOffset }
}

async function faultOf(promise: Promise<unknown>): Promise<unknown> {
  try {
    await promise
  } catch (error) {
    return error
  }
  return undefined
}

/** Collects all observable state of a segment, so that two segments can be compared. */
async function seen(segment: Segment): Promise<unknown> {
  const { sizeBytes, nextOffset, largestTimestamp, offsetOfLargestTimestamp, firstTimestamp } = segment
  const reads: unknown[] = []
  for (let offset = 99; offset <= nextOffset + 1; offset++) {
    reads.push(segment.positionOf(offset), Buffer.from((await segment.read({ ...ALL, offset })).bytes).toString('hex'))
  }
  const times: unknown[] = []
  for (let time = 890; time <= 2010; time += 5) times.push((await segment.offsetForTimestamp(time, 0)) ?? 'none')
  return { sizeBytes, nextOffset, largestTimestamp, offsetOfLargestTimestamp, firstTimestamp, reads, times }
}

describe('segment, append', () => {
  it('starts empty', async () => {
    const segment = Segment.createNow(segmentOptions(await diskWithDir()))
    expect(segment).to.include({
      baseOffset: 100,
      nextOffset: 100,
      sizeBytes: 0,
      largestTimestamp: -1,
      offsetOfLargestTimestamp: 100,
      firstTimestamp: undefined,
      needsRecovery: undefined
    })
    expect(readNow(segment, { offset: 100 })).to.deep.equal({ bytes: new Uint8Array(0), nextOffset: 100 })
    expect(await segment.offsetForTimestamp(0, 0)).to.equal(undefined)
    expect(segment.files()).to.deep.equal([LOG, INDEX, TIME_INDEX])
  })

  it('rejects creating a segment that already exists', async () => {
    const disk = await diskWithDir()
    await segmentOf(disk, THREE)
    expect(() => Segment.createNow(segmentOptions(disk)))
      .to.throw(DiskError)
      .with.property('code', 'EEXIST')
    expect(disk.copyOf(LOG)).to.deep.equal(concat(...THREE))
  })

  it('stores the bytes unchanged and tracks offsets and timestamps', async () => {
    const disk = await diskWithDir()
    const { segment } = await segmentOf(disk, THREE)
    expect(disk.copyOf(LOG)).to.deep.equal(concat(...THREE))
    expect(segment).to.include({
      nextOffset: 106,
      sizeBytes: concat(...THREE).length,
      largestTimestamp: 2000,
      offsetOfLargestTimestamp: 105,
      firstTimestamp: 1002
    })
  })

  it('appends a single batch from a larger buffer', async () => {
    const disk = await diskWithDir()
    const segment = Segment.createNow(segmentOptions(disk))
    segment.append(concat(THREE[0]!, THREE[1]!), 0, THREE[0]!.length)
    segment.append(concat(THREE[0]!, THREE[1]!), THREE[0]!.length, THREE[1]!.length)
    expect(disk.copyOf(LOG)).to.deep.equal(concat(THREE[0]!, THREE[1]!))
  })

  it('rejects out-of-order offsets and incomplete batches', async () => {
    const { segment } = await segmentOf(await diskWithDir(), THREE)
    const wrong = [batch(105), batch(100 + 2 ** 31)]
    for (const bytes of wrong)
      expect(() => {
        segment.append(bytes, 0, bytes.length)
      }).to.throw(AssertionError)
    expect(() => {
      segment.append(batch(106), 0, 70)
    }).to.throw(AssertionError)
    expect(segment.nextOffset).to.equal(106)
    const gap = batch(500)
    segment.append(gap, 0, gap.length)
    expect(segment.nextOffset).to.equal(501)
  })

  it('adds an index entry once the index interval is exceeded, but never for the first batch', async () => {
    const disk = await diskWithDir()
    const size = THREE[0]!.length
    const five = chain({ records: 3 }, { records: 3 }, { records: 3 }, { records: 3 }, { records: 3 })
    await (await segmentOf(disk, five, { indexIntervalBytes: size })).segment.syncIndexes()
    // The index interval is exceeded after every two batches, so the index holds the last offsets of batches 3 and 5.
    expect(Buffer.from(disk.copyOf(INDEX)).toString('hex')).to.equal(
      [8, size * 2, 14, size * 4].map((value) => value.toString(16).padStart(8, '0')).join('')
    )
    // Only the first batch increased the largest timestamp.
    expect(Buffer.from(disk.copyOf(TIME_INDEX)).toString('hex')).to.equal('00000000000003ea00000002')
  })

  it('appends the largest timestamp to the time index once when sealed', async () => {
    const disk = await diskWithDir()
    const { segment } = await segmentOf(disk, THREE, { indexIntervalBytes: 1e6 })
    segment.sealIndexes()
    await segment.seal()
    expect(Buffer.from(disk.copyOf(TIME_INDEX)).toString('hex')).to.equal('00000000000007d000000005')
    const more = batch(106, { timestamp: 2001 })
    segment.append(more, 0, more.length)
    await segment.seal()
    expect(disk.copyOf(TIME_INDEX)).to.have.length(24)
  })

  it('reports when an index is full', async () => {
    const { segment } = await segmentOf(await diskWithDir(), THREE)
    // Each index has two entries, and sealing may add one more to the time index.
    expect(segment.isIndexFull(47)).to.equal(true)
    expect(segment.isIndexFull(48)).to.equal(false)
  })

  it('keeps synced batches and indexes after a power loss', async () => {
    const disk = await diskWithDir()
    const { segment } = await segmentOf(disk, THREE)
    await disk.syncDir('/data')
    await disk.syncDir('/')
    await segment.sync()
    await segment.syncIndexes()
    const late = batch(106)
    segment.append(late, 0, late.length)
    disk.losePower()
    const again = await Segment.open(segmentOptions(disk))
    expect(again).to.include({ needsRecovery: undefined, nextOffset: 106 })
  })
})

describe('segment, open', () => {
  for (const indexIntervalBytes of [0, 100, 1e6]) {
    it(`restores the segment state with an index entry every ${indexIntervalBytes} bytes`, async () => {
      const disk = await diskWithDir()
      const batches = chain(
        { records: 3 },
        { timestamp: 1500 },
        { records: 2, timestamp: 950 },
        { timestamp: 1400, records: 4 },
        { timestamp: -1 }
      )
      const { segment } = await segmentOf(disk, batches, { indexIntervalBytes })
      const before = await seen(segment)
      const again = await Segment.open(segmentOptions(disk, { indexIntervalBytes }))
      expect(again.needsRecovery).to.equal(undefined)
      expect(await seen(again)).to.deep.equal(before)
      const more = batch(111, { timestamp: 1600 })
      for (const each of [segment, again]) each.append(more, 0, more.length)
      expect(await seen(again)).to.deep.equal(await seen(segment))
    })
  }

  it('creates the missing indexes of an empty segment, unless it is the first of its log', async () => {
    const disk = await diskWithDir()
    await Segment.createFirst(segmentOptions(disk)).close()
    await Segment.createFirst(segmentOptions(disk, { baseOffset: 0 })).close()
    expect(await Segment.open(segmentOptions(disk))).to.include({ needsRecovery: undefined, nextOffset: 100 })
    for (const path of [INDEX, TIME_INDEX]) expect(await disk.exists(path), path).to.equal(true)
    await Segment.open(segmentOptions(disk, { baseOffset: 0 }))
    expect(await disk.exists(`${DIR}/00000000000000000000.index`)).to.equal(false)
  })

  it('opens an empty segment although the disk has no room for its missing indexes', async () => {
    const disk = await diskWithDir()
    await Segment.createFirst(segmentOptions(disk)).close()
    disk.failNext('create', /[.]index$/, 'ENOSPC')
    const segment = await Segment.open(segmentOptions(disk))
    expect(await disk.exists(INDEX)).to.equal(false)
    const bytes = batch(100)
    segment.append(bytes, 0, bytes.length)
    expect(await disk.exists(INDEX)).to.equal(true)
  })

  it('continues indexing as if it had not been closed', async () => {
    const one = await diskWithDir()
    const other = await diskWithDir()
    const batches = chain(...Array.from({ length: 12 }, (_, index) => ({ timestamp: 1000 + index })))
    await segmentOf(one, batches, { indexIntervalBytes: 200 })
    const first = await segmentOf(other, batches.slice(0, 5), { indexIntervalBytes: 200 })
    await first.segment.close()
    const again = await Segment.open(segmentOptions(other, { indexIntervalBytes: 200 }))
    for (const bytes of batches.slice(5)) again.append(bytes, 0, bytes.length)
    for (const path of [LOG, INDEX, TIME_INDEX]) expect(other.copyOf(path), path).to.deep.equal(one.copyOf(path))
  })

  it('has no first timestamp when the first batch has none', async () => {
    const { segment } = await segmentOf(await diskWithDir(), chain({ timestamp: -1 }))
    expect(segment).to.include({ firstTimestamp: undefined, largestTimestamp: -1 })
  })

  it('rejects when the .log file is missing', async () => {
    expect(await faultOf(Segment.open(segmentOptions(await diskWithDir())))).to.be.instanceOf(DiskError)
  })

  const corruptions: readonly (readonly [string, (disk: MemoryDisk) => Promise<void> | void])[] = [
    ['no offset index', (disk) => disk.remove(INDEX)],
    ['no time index', (disk) => disk.remove(TIME_INDEX)],
    [
      'a torn offset index',
      (disk) => {
        disk.put(INDEX, disk.copyOf(INDEX).subarray(1))
      }
    ],
    [
      'an offset index of zeros',
      (disk) => {
        disk.put(INDEX, new Uint8Array(80))
      }
    ],
    [
      'an offset index of ones',
      (disk) => {
        disk.put(INDEX, new Uint8Array(80).fill(255))
      }
    ],
    [
      'an offset index that is off by one offset',
      (disk) => {
        const bytes = disk.copyOf(INDEX)
        bytes[bytes.length - 5]!++
        disk.put(INDEX, bytes)
      }
    ],
    [
      'an offset index that is off by one byte',
      (disk) => {
        const bytes = disk.copyOf(INDEX)
        bytes[bytes.length - 1]!++
        disk.put(INDEX, bytes)
      }
    ],
    [
      'a time index of ones',
      (disk) => {
        disk.put(TIME_INDEX, new Uint8Array(24).fill(255))
      }
    ],
    [
      'a time index that points past the end',
      (disk) => {
        disk.put(TIME_INDEX, Uint8Array.from([0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 200]))
      }
    ],
    [
      'an index of a longer log',
      (disk) => {
        disk.put(LOG, concat(THREE[0]!))
      }
    ]
  ]
  for (const [what, corrupt] of corruptions) {
    it(`needs recovery with ${what}, and recovery repairs it`, async () => {
      const disk = await diskWithDir()
      const sound = await diskWithDir()
      await (await segmentOf(disk, THREE)).segment.syncIndexes()
      await corrupt(disk)
      const segment = await Segment.open(segmentOptions(disk))
      expect(segment.needsRecovery).to.be.a('string')
      expect(() => {
        segment.append(batch(106), 0, batch(106).length)
      }).to.throw(AssertionError)
      expect(await segment.recover()).to.deep.equal({ truncatedBytes: 0, reason: undefined })
      expect(segment.needsRecovery).to.equal(undefined)
      const rest = await segmentOf(sound, what.includes('longer') ? [THREE[0]!] : THREE)
      expect(await seen(segment)).to.deep.equal(await seen(rest.segment))
      expect((await Segment.open(segmentOptions(disk))).needsRecovery).to.equal(undefined)
    })
  }
})

describe('segment, recover', () => {
  it('keeps the complete batches when the file ends at any byte of the last two batches', async () => {
    const whole = concat(...THREE)
    const ends = [THREE[0]!.length, THREE[0]!.length + THREE[1]!.length, whole.length]
    for (let cut = ends[0]!; cut <= whole.length; cut++) {
      const disk = await diskWithDir()
      await segmentOf(disk, THREE, { indexIntervalBytes: 80 })
      disk.put(LOG, whole.subarray(0, cut))
      const segment = await Segment.open(segmentOptions(disk, { indexIntervalBytes: 80 }))
      const kept = ends.findLast((end) => end <= cut)!
      if (cut !== kept) expect(segment.needsRecovery, `cut at ${cut}`).to.be.a('string')
      const bases: number[] = []
      const recovered = await segment.recover({
        onBatch: (bytes, at) => {
          bases.push(bytes[at + 7]!)
        }
      })
      expect(recovered.truncatedBytes, `cut at ${cut}`).to.equal(cut - kept)
      expect(recovered.reason === undefined, `cut at ${cut}`).to.equal(cut === kept)
      expect(bases).to.deep.equal([100, 103, 105].slice(0, ends.indexOf(kept) + 1))
      expect(disk.copyOf(LOG)).to.deep.equal(whole.subarray(0, kept))
      expect(segment.nextOffset).to.equal([103, 105, 106][ends.indexOf(kept)])
      expect(disk.view().every(({ path, durable }) => durable || path !== LOG)).to.equal(true)
    }
  })

  it('truncates at a batch with any detectable flipped byte', async () => {
    const whole = concat(...THREE)
    const starts = [0, THREE[0]!.length, THREE[0]!.length + THREE[1]!.length]
    for (let at = 0; at < whole.length; at++) {
      const disk = await diskWithDir()
      await segmentOf(disk, THREE)
      const corrupted = whole.slice()
      corrupted[at]! ^= 0xff
      disk.put(LOG, corrupted)
      const segment = await Segment.open(segmentOptions(disk))
      const start = starts.findLast((each) => each <= at)!
      const field = at - start
      const { reason } = await segment.recover()
      // The checksum does not cover the base offset or the leader epoch, so recovery compares these fields with those
      // of the next batch. Recovery misses corruption of these fields in two cases: the batch is the last one, or the
      // epoch has become negative.
      const isEpoch = field > 12 && field < 16
      const isHidden = field === 12 || (start === starts[2] && (isEpoch || (field >= 5 && field < 8)))
      if (isHidden) expect(reason, `byte ${at}`).to.equal(undefined)
      else expect(reason, `byte ${at}`).to.be.a('string')
      const end = isEpoch ? starts[starts.indexOf(start) + 1]! : start
      if (reason !== undefined && field >= 8) expect(disk.copyOf(LOG), `byte ${at}`).to.have.length(end)
      const sound = await Segment.open(segmentOptions(disk))
      expect(sound.needsRecovery, `byte ${at}`).to.equal(undefined)
      expect(sound.nextOffset).to.equal(segment.nextOffset)
    }
  })

  it('truncates a batch with a lower leader epoch than the previous batch as a torn write', async () => {
    const disk = await diskWithDir()
    const whole = concat(...THREE, batch(106))
    // Overwrite the lowest byte of the third batch's leader epoch.
    whole[THREE[0]!.length + THREE[1]!.length + 15] = 5
    disk.put(LOG, whole)
    const segment = await Segment.open(segmentOptions(disk))
    const { reason } = await segment.recover()
    expect(reason).to.contain('leader epoch 0 is lower than the preceding leader epoch 5')
    expect(segment.nextOffset).to.equal(106)
  })

  it("truncates a batch whose offsets repeat, decrease or exceed the segment's range", async () => {
    for (const wrong of [batch(105), batch(50), batch(100 + 2 ** 31)]) {
      const disk = await diskWithDir()
      await segmentOf(disk, THREE)
      disk.put(LOG, concat(...THREE, wrong, batch(107)))
      const segment = await Segment.open(segmentOptions(disk))
      expect(segment.needsRecovery).to.contain('offset')
      const { truncatedBytes, reason } = await segment.recover()
      expect(truncatedBytes).to.equal(wrong.length + batch(107).length)
      expect(reason).to.contain(`position ${concat(...THREE).length}`)
      expect(segment.nextOffset).to.equal(106)
    }
  })

  it('truncates a first batch before the base offset, and garbage of any length', async () => {
    for (const wrong of [batch(99), new Uint8Array(1), new Uint8Array(61), new Uint8Array(5000).fill(255)]) {
      const disk = await diskWithDir()
      await segmentOf(disk, [])
      disk.put(LOG, wrong)
      const segment = await Segment.open(segmentOptions(disk))
      expect(segment.needsRecovery).to.be.a('string')
      expect((await segment.recover()).truncatedBytes).to.equal(wrong.length)
      expect(segment).to.include({ sizeBytes: 0, nextOffset: 100, needsRecovery: undefined })
    }
  })

  it('scans batches larger than the chunk size', async () => {
    const disk = await diskWithDir()
    const batches = chain({ valueBytes: 700_000 }, { valueBytes: 700_000 }, { valueBytes: 2_500_000 }, {}, {})
    await segmentOf(disk, batches)
    const segment = await Segment.open(segmentOptions(disk))
    let count = 0
    const recovered = await segment.recover({
      onBatch: () => {
        count++
      }
    })
    expect(recovered).to.deep.equal({ truncatedBytes: 0, reason: undefined })
    expect(count).to.equal(5)
    expect(disk.copyOf(LOG)).to.have.length(concat(...batches).length)
  })

  it('appends the largest timestamp to the time index and makes everything durable', async () => {
    const disk = await diskWithDir()
    const late = batch(106, { timestamp: 3000 })
    // The third batch has an entry in both indexes, and the last batch has none.
    const interval = THREE[0]!.length
    const { segment } = await segmentOf(disk, [...THREE, late], { indexIntervalBytes: interval })
    await disk.syncDir('/')
    await disk.syncDir('/data')
    segment.sealIndexes()
    const index = disk.copyOf(INDEX)
    const timeIndex = disk.copyOf(TIME_INDEX)
    await segment.recover()
    disk.losePower()
    expect(disk.copyOf(LOG)).to.deep.equal(concat(...THREE, late))
    expect(disk.copyOf(INDEX)).to.deep.equal(index)
    expect(disk.copyOf(TIME_INDEX)).to.deep.equal(timeIndex)
  })

  it('accepts appends afterwards and matches a segment that was never corrupt', async () => {
    const disk = await diskWithDir()
    const sound = await diskWithDir()
    await segmentOf(disk, THREE.slice(0, 2))
    disk.put(LOG, concat(THREE[0]!, THREE[1]!, THREE[2]!.subarray(0, 40)))
    const segment = await Segment.open(segmentOptions(disk))
    await segment.recover()
    segment.append(THREE[2]!, 0, THREE[2]!.length)
    expect(await seen(segment)).to.deep.equal(await seen((await segmentOf(sound, THREE)).segment))
  })
})

describe('segment, read', () => {
  for (const indexIntervalBytes of [0, 100, 1e6]) {
    it(`returns complete batches within all limits, with an index entry every ${indexIntervalBytes} bytes`, async () => {
      const batches = chain({ records: 3 }, { records: 2 }, { records: 1 }, { records: 4 })
      const ends = [103, 105, 106, 110]
      const { segment, positions } = await segmentOf(await diskWithDir(), batches, { indexIntervalBytes })
      for (let offset = 100; offset < 110; offset++) {
        const first = ends.findIndex((end) => end > offset)
        expect(segment.positionOf(offset)).to.equal(positions[first])
        for (let endOffset = 100; endOffset <= 111; endOffset++) {
          for (const maxBytes of [0, 70, 90, 91, 160, 200, 300, 1e6]) {
            for (const atLeastOneBatch of [true, false]) {
              const fits = (upTo: number) =>
                ends[upTo]! <= endOffset &&
                ((atLeastOneBatch && upTo === first) || concat(...batches.slice(first, upTo + 1)).length <= maxBytes)
              let last = first
              while (last < 4 && fits(last)) last++
              const read = readNow(segment, { offset, endOffset, maxBytes, atLeastOneBatch })
              const label = `${offset} to ${endOffset}, ${maxBytes} bytes, ${atLeastOneBatch}`
              expect(read.bytes, label).to.deep.equal(concat(...batches.slice(first, last)))
              expect(read.nextOffset, label).to.equal(last === first ? offset : ends[last - 1])
            }
          }
        }
      }
    })
  }

  it('returns the batch after a gap, and nothing past the end', async () => {
    const { segment } = await segmentOf(await diskWithDir(), [batch(110), batch(200)])
    expect(readNow(segment, { offset: 100, maxBytes: 1 })).to.deep.equal({ bytes: batch(110), nextOffset: 111 })
    expect(readNow(segment, { offset: 111 })).to.deep.equal({ bytes: batch(200), nextOffset: 201 })
    expect(readNow(segment, { offset: 201 })).to.deep.equal({ bytes: new Uint8Array(0), nextOffset: 201 })
    expect(segment.positionOf(201)).to.equal(segment.sizeBytes)
  })

  it('reads more than 64 KiB asynchronously into a buffer that the caller owns', async () => {
    const batches = chain({ valueBytes: 50_000 }, { valueBytes: 50_000 })
    const { segment } = await segmentOf(await diskWithDir(), batches)
    expect(readNow(segment, { offset: 100, maxBytes: 60_000 }).bytes).to.deep.equal(batches[0])
    const read = segment.read({ ...ALL, offset: 100 })
    expect(read).to.be.instanceOf(Promise)
    const { bytes, nextOffset } = await read
    expect(nextOffset).to.equal(102)
    expect(Uint8Array.from(bytes)).to.deep.equal(concat(...batches))
    bytes.fill(0)
    expect(Uint8Array.from((await segment.read({ ...ALL, offset: 100 })).bytes)).to.deep.equal(concat(...batches))
  })

  it('does not return data that was truncated or closed during the read', async () => {
    const batches = chain({ valueBytes: 50_000 }, { valueBytes: 50_000 })
    const { segment } = await segmentOf(await diskWithDir(), batches)
    const underWay = segment.read({ ...ALL, offset: 100 })
    const cut = segment.truncateTo(101)
    expect((await underWay).nextOffset).to.equal(101)
    await cut
    const large = batch(101, { valueBytes: 90_000 })
    segment.append(large, 0, large.length)
    const last = segment.read({ ...ALL, offset: 100 })
    await segment.close()
    expect((await last).bytes).to.have.length(0)
    expect(readNow(segment, { offset: 100 }).bytes).to.have.length(0)
  })

  it('rejects rather than throws when the disk fails or the file is corrupt', async () => {
    const disk = await diskWithDir()
    const { segment } = await segmentOf(disk, chain({ valueBytes: 50_000 }, { valueBytes: 50_000 }, {}))
    for (const maxBytes of [1000, 1e6]) {
      disk.failNext('read', /log$/, 'ENXIO')
      const error = await faultOf(Promise.resolve(segment.read({ ...ALL, maxBytes, offset: 100 })))
      expect(error).to.be.instanceOf(DiskError).with.property('code', 'ENXIO')
    }
    const file = await disk.open(LOG, { create: false })
    file.writeNow([new Uint8Array(20).fill(255)], segment.positionOf(101))
    expect((await segment.read({ ...ALL, offset: 100 })).nextOffset).to.equal(101)
    expect(await faultOf(Promise.resolve(segment.read({ ...ALL, offset: 101 })))).to.be.instanceOf(CorruptRangeError)
  })

  it('rejects when the file is shorter than expected', async () => {
    const disk = await diskWithDir()
    const { segment, positions } = await segmentOf(disk, chain({ valueBytes: 100_000 }, {}))
    const file = await disk.open(LOG, { create: false })
    await file.truncate(positions[1]! + 70)
    expect((await segment.read({ ...ALL, offset: 100 })).nextOffset).to.equal(101)
    expect(await faultOf(Promise.resolve(segment.read({ ...ALL, offset: 101 })))).to.be.instanceOf(CorruptRangeError)
  })
})

describe('segment, timestamp lookup', () => {
  for (const indexIntervalBytes of [0, 100, 1e6]) {
    it(`finds the first record at or after a timestamp, with an index entry every ${indexIntervalBytes} bytes`, async () => {
      const gzip = codecByName('gzip')
      const shapes = [
        { records: 3, timestamp: 1000 },
        { records: 3, timestamp: 900 },
        { records: 2, timestamp: 1500, codec: gzip },
        { records: 3, timestamp: 1400 },
        { records: 1, timestamp: -1 },
        { records: 3, timestamp: 1501 }
      ]
      const { segment } = await segmentOf(await diskWithDir(), chain(...shapes), { indexIntervalBytes })
      const records = shapes
        .flatMap(({ records: count, timestamp }) =>
          Array.from({ length: count }, (_, index) => (timestamp < 0 ? -1 : timestamp + index))
        )
        .map((timestamp, index) => ({ offset: 100 + index, timestamp }))
      expect(segment).to.include({ largestTimestamp: 1503, offsetOfLargestTimestamp: 114 })
      for (let fromOffset = 99; fromOffset <= 116; fromOffset++) {
        for (const timestamp of records.flatMap((each) => [each.timestamp, each.timestamp + 1])) {
          const expected = records.find((each) => each.offset >= fromOffset && each.timestamp >= timestamp)
          expect(
            await segment.offsetForTimestamp(timestamp, fromOffset),
            `${timestamp} from ${fromOffset}`
          ).to.deep.equal(expected)
        }
      }
    })
  }

  it('does not return a record that was truncated during the lookup', async () => {
    const { segment } = await segmentOf(await diskWithDir(), THREE)
    const underWay = segment.offsetForTimestamp(2000, 0)
    await segment.truncateTo(105)
    expect(await underWay).to.equal(undefined)
  })

  it('does not mistake preallocated space for a batch when an append overlaps the lookup', async () => {
    const { segment } = await segmentOf(await diskWithDir(), chain({ timestamp: 2000 }, { timestamp: 1000 }), {
      preallocates: true
    })
    const underWay = segment.offsetForTimestamp(1500, 101)
    segment.append(batch(102, { timestamp: 3000 }), 0, batch(102).length)
    expect(await underWay).to.equal(undefined)
    expect(await segment.offsetForTimestamp(1500, 101)).to.deep.equal({ offset: 102, timestamp: 3000 })
  })

  it('uses the append time of a LogAppendTime batch', async () => {
    const stamped = batch(100, { records: 3, timestamp: 50 })
    setLogAppendTime(stamped, 0, 7000)
    const { segment } = await segmentOf(await diskWithDir(), [stamped])
    expect(await segment.offsetForTimestamp(6000, 101)).to.deep.equal({ offset: 101, timestamp: 7000 })
  })
})

describe('segment, truncate', () => {
  for (const indexIntervalBytes of [0, 100, 1e6]) {
    it(`matches a segment that never had the removed batches, with an index entry every ${indexIntervalBytes} bytes`, async () => {
      const batches = chain(
        { records: 3, timestamp: 1000 },
        { records: 2, timestamp: 1900 },
        { records: 1, timestamp: 950 },
        { records: 4, timestamp: 2000 }
      )
      const ends = [103, 105, 106, 110]
      for (let offset = 99; offset <= 111; offset++) {
        const disk = await diskWithDir()
        const sound = await diskWithDir()
        const { segment } = await segmentOf(disk, batches, { indexIntervalBytes })
        segment.sealIndexes()
        const kept = batches.filter((_, index) => ends[index]! <= offset)
        const expected = await segmentOf(sound, kept, { indexIntervalBytes })
        const removed = segment.sizeBytes - expected.segment.sizeBytes
        expect(await segment.truncateTo(offset)).to.equal(removed)
        expect(await seen(segment), `to ${offset}`).to.deep.equal(await seen(expected.segment))
        expect(disk.copyOf(LOG)).to.deep.equal(concat(...kept))
        const more = batch(200, { timestamp: 2010 })
        for (const each of [segment, expected.segment]) each.append(more, 0, more.length)
        expect(disk.copyOf(INDEX)).to.deep.equal(sound.copyOf(INDEX))
        expect(await seen(await Segment.open(segmentOptions(disk)))).to.deep.equal(await seen(expected.segment))
      }
    })
  }

  it('rejects appends during the truncation', async () => {
    const { segment } = await segmentOf(await diskWithDir(), THREE)
    const cut = segment.truncateTo(103)
    expect(() => {
      segment.append(batch(103), 0, batch(103).length)
    }).to.throw(AssertionError)
    await cut
    segment.append(batch(103), 0, batch(103).length)
    expect(segment.nextOffset).to.equal(104)
  })
})

describe('segment, deletion and sync', () => {
  it('stays readable after renaming until it is removed', async () => {
    const disk = await diskWithDir()
    const { segment } = await segmentOf(disk, THREE)
    await segment.markDeleted()
    expect(await disk.list(DIR)).to.deep.equal(
      [LOG, INDEX, TIME_INDEX].sort().map((path) => `${path.slice(DIR.length + 1)}.deleted`)
    )
    expect(segment.files().every((path) => path.endsWith('.deleted'))).to.equal(true)
    expect(readNow(segment, { offset: 100 }).nextOffset).to.equal(106)
    await segment.remove()
    await segment.remove()
    expect(await disk.list(DIR)).to.deep.equal([])
  })

  it('syncs the log file and the indexes separately', async () => {
    const disk = await diskWithDir()
    await disk.syncDir('/')
    await disk.syncDir('/data')
    const { segment } = await segmentOf(disk, THREE)
    const durable = () =>
      disk
        .view()
        .filter((file) => file.durable && file.size > 0)
        .map(({ path }) => path)
    expect(durable()).to.deep.equal([])
    await segment.sync()
    expect(durable()).to.deep.equal([LOG])
    await segment.syncIndexes()
    expect(durable()).to.deep.equal([INDEX, LOG, TIME_INDEX])
  })
})
