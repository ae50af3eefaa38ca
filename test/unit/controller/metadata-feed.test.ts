// Tests the metadata feed. Every reader must receive each record once and in order, or start from a full image.

import { expect } from 'chai'

import { MetadataFeed, type FeedBatch, type FeedLimits, type FeedReader } from '../../../controller/metadata-feed.ts'
import { decodeRecord, encodeRecord, joinRecords } from '../../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, recordsOf, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../src/lib/metadata/records.ts'

const topic = (name: string): MetadataRecord => ({ kind: 'topic', topicId: name.padEnd(32, '-'), name })

/** A metadata feed to which the test commits records. It also tracks the resulting metadata image. */
class FeedSource {
  image: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }
  readonly feed: MetadataFeed

  constructor(limits: Partial<FeedLimits> = {}) {
    this.feed = new MetadataFeed(this.image, { ringEntriesMax: 100, ringBytesMax: 1e6, batchBytes: 1e6, ...limits })
  }

  commit(...records: MetadataRecord[]): void {
    const delta = new MetadataDelta(this.image)
    for (const record of records) delta.replay(record)
    this.image = delta.apply(this.image.offset + 1)
    this.feed.append(joinRecords(records.map(encodeRecord)), this.image)
  }

  /** Creates `count` topics, each in a separate entry. */
  topics(count: number): void {
    for (let at = 0; at < count; at++) this.commit(topic(`t${this.image.offset + 1}`))
  }
}

/** A reader that applies the records it receives, as a broker does. It throws on a gap. */
class TestReader {
  image: MetadataImage
  readonly batches: FeedBatch[] = []
  readonly reader: FeedReader
  full = false

  constructor(source: FeedSource, from: MetadataImage = EMPTY_IMAGE) {
    this.image = from
    this.reader = source.feed.open(from.offset, (batch) => {
      if (batch.image) this.image = EMPTY_IMAGE
      expect(batch.fromOffset).to.equal(this.image.offset)
      const delta = new MetadataDelta(this.image)
      for (const record of batch.records) delta.replay(decodeRecord(record))
      this.image = delta.apply(batch.toOffset)
      this.batches.push(batch)
      return !this.full
    })
  }

  get ranges(): string[] {
    return this.batches.map(({ fromOffset, toOffset, image }) => `${fromOffset}..${toOffset}${image ? ' image' : ''}`)
  }
}

const same = (a: MetadataImage, b: MetadataImage) => {
  expect(a.offset).to.equal(b.offset)
  expect(recordsOf(a)).to.deep.equal(recordsOf(b))
}

describe('metadata feed', () => {
  it('sends a new reader a full image, followed by later records', () => {
    const source = new FeedSource()
    source.topics(3)
    const reader = new TestReader(source)
    expect(reader.reader.pump()).to.equal(true)
    expect(reader.reader.pump()).to.equal(false)
    source.topics(2)
    source.feed.flush()
    expect(reader.ranges).to.deep.equal(['-1..3 image', '3..5'])
    same(reader.image, source.image)
  })

  it('sends only the missing records to a reader whose offset is within the ring', () => {
    const source = new FeedSource()
    source.topics(2)
    const then = source.image
    source.topics(3)
    const reader = new TestReader(source, then)
    reader.reader.pump()
    expect(reader.ranges).to.deep.equal(['2..5'])
    same(reader.image, source.image)
  })

  for (const [what, limits] of [
    ['entries', { ringEntriesMax: 4 }],
    ['bytes', { ringBytesMax: 4 * 45 }]
  ] as const) {
    it(`sends a full image to a reader whose offset was evicted by the limit on ${what}`, () => {
      const source = new FeedSource(limits)
      const images = [source.image]
      for (let at = 0; at < 10; at++) {
        source.topics(1)
        images.push(source.image)
      }
      const kinds = images.slice(0, -1).map((image) => {
        const reader = new TestReader(source, image)
        reader.reader.pump()
        same(reader.image, source.image)
        return reader.batches[0]!.image
      })
      const firstInRing = kinds.indexOf(false)
      expect(firstInRing).to.be.within(5, 7)
      expect(kinds).to.deep.equal(kinds.map((_, at) => at < firstInRing))
    })
  }

  it('keeps the ring in order over thousands of entries', () => {
    const source = new FeedSource({ ringEntriesMax: 10 })
    const reader = new TestReader(source)
    for (let at = 0; at < 3_000; at++) {
      source.commit({ kind: 'producerIds', nextProducerId: 1000 * (at + 1) })
      if (at % 7 === 0) source.feed.flush()
    }
    source.feed.flush()
    expect(reader.batches.filter(({ image }) => image).length).to.equal(1)
    same(reader.image, source.image)
  })

  it('cuts a batch at its size limit, but never within an entry', () => {
    const source = new FeedSource({ batchBytes: 1 })
    source.commit(topic('a'), topic('b'))
    source.commit(topic('c'), topic('d'))
    const reader = new TestReader(source, { ...EMPTY_IMAGE, offset: 0 })
    reader.reader.pump()
    expect(reader.batches.map(({ records }) => records.length)).to.deep.equal([2, 2])
    same(reader.image, source.image)
  })

  it('sends entries without records too, so that offsets have no gap', () => {
    const source = new FeedSource()
    const reader = new TestReader(source, source.image)
    source.commit()
    source.feed.flush()
    expect(reader.ranges).to.deep.equal(['0..1'])
    expect(reader.image.offset).to.equal(1)
  })

  it('pauses for a blocked reader and resumes without a gap', () => {
    const source = new FeedSource()
    const slow = new TestReader(source, source.image)
    const quick = new TestReader(source, source.image)
    slow.full = true
    for (let at = 0; at < 5; at++) {
      source.topics(1)
      source.feed.flush()
    }
    expect(slow.ranges).to.deep.equal(['0..1'])
    expect(slow.reader.blocked).to.equal(true)
    expect(slow.reader.pump()).to.equal(false)
    expect(quick.ranges.length).to.equal(5)
    slow.full = false
    slow.reader.resume()
    expect(slow.ranges).to.deep.equal(['0..1', '1..5'])
    same(slow.image, source.image)
  })

  it('sends a full image to a reader that was blocked for too long', () => {
    const source = new FeedSource({ ringEntriesMax: 3 })
    const reader = new TestReader(source, source.image)
    reader.full = true
    for (let at = 0; at < 9; at++) {
      source.topics(1)
      source.feed.flush()
    }
    reader.full = false
    reader.reader.resume()
    expect(reader.ranges).to.deep.equal(['0..1', '-1..9 image'])
    same(reader.image, source.image)
  })

  it('encodes the image once for all readers at the same offset, and again after a change', () => {
    const source = new FeedSource()
    source.topics(5)
    const first = new TestReader(source)
    const second = new TestReader(source)
    first.reader.pump()
    second.reader.pump()
    expect(first.batches[0]!.records[0]).to.equal(second.batches[0]!.records[0])
    source.topics(1)
    const third = new TestReader(source)
    third.reader.pump()
    expect(third.batches[0]!.records.length).to.equal(6)
  })

  it('sends every reader a full image after a snapshot is restored, even a reader within the old ring', () => {
    const source = new FeedSource()
    source.topics(5)
    const then = source.image
    const restored = { ...then, offset: 9 }
    source.feed.restart(restored)
    source.image = restored
    source.topics(1)
    const reader = new TestReader(source, then)
    reader.reader.pump()
    expect(reader.ranges).to.deep.equal(['-1..10 image'])
    same(reader.image, source.image)
  })

  it('sends nothing to a closed reader', () => {
    const source = new FeedSource()
    const reader = new TestReader(source, source.image)
    reader.reader.close()
    source.topics(1)
    source.feed.flush()
    expect(reader.batches).to.deep.equal([])
  })

  it('rejects an entry after a gap, and a reader beyond the last offset', () => {
    const source = new FeedSource()
    expect(() => source.feed.append(new Uint8Array(0), { ...source.image, offset: 5 })).to.throw('feed entry 5')
    expect(() => source.feed.open(3, () => true)).to.throw('reader offset 3')
  })
})
