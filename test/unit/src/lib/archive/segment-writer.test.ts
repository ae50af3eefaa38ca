// Tests the objects of a remote segment, and the envelope of its index.

import { expect } from 'chai'

import { RemoteReader } from '../../../../../broker/features/bucket/read/remote-reader.ts'
import { readPieces } from '../../../../../broker/features/bucket/restore/point-reader.ts'
import { decodeObject, encodeObject } from '../../../../../src/lib/archive/envelope.ts'
import { partKey } from '../../../../../src/lib/archive/keys.ts'
import { MANIFEST_NODE } from '../../../../../src/lib/archive/manifest-node.ts'
import { readSegmentIndex, SEGMENT_INDEX } from '../../../../../src/lib/archive/segment-index.ts'
import {
  copySegment,
  hasRecordsBeforeStart,
  partsOf,
  readPart,
  trimSegment
} from '../../../../../src/lib/archive/segment-parts.ts'
import { deferred, type Deferred } from '../../../../../src/lib/base/async.ts'
import { ObjectStoreError } from '../../../../../src/lib/ports.ts'
import { BATCH_HEADER_BYTES, seal } from '../../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { crc32c } from '../../../../../src/lib/records/crc32c.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import { failureOf } from '../../../../support/failures.ts'
import { batch, concat, emptyBatch } from '../../../broker/log/samples.ts'
import { STATE, TierFixture } from './tier-fixture.ts'

describe('copy of a remote segment', () => {
  it('reports a trimmed batch that cannot be decoded, and keeps it', async () => {
    const record = { key: null, value: Buffer.from('value'), headers: [], timestamp: 1 }
    const tier = new TierFixture()
    const bytes = buildBatch([record, record]).fill(0xff, BATCH_HEADER_BYTES)
    seal(bytes, 0)
    const entry = await tier.addSegment([bytes])
    const options = { ...tier.ports, source: tier.bucket, sink: tier.bucket, target: tier.target }
    const index = await readSegmentIndex(tier.bucket, entry.ref)
    const ends: number[] = []
    const trimmed = await trimSegment(options, entry, index, 1, ({ toOffset }) => ends.push(toOffset))
    expect([ends, trimmed.bytes]).to.deep.equal([[2], bytes.length])
  })

  for (const bad of [[0], [2], [4], [1, 3]]) {
    it(`leaves only the corrupt parts ${bad.join()} behind, until they return`, async () => {
      const tier = new TierFixture()
      const { bucket, objects, time } = tier
      const batches = Array.from({ length: 10 }, (_, at) => batch(at))
      const size = batches[0]!.length
      const entry = await tier.addSegment(batches, { partBytesMax: 2 * size, blockBytesMax: size })
      const index = await readSegmentIndex(bucket, entry.ref)
      const originals = tier.keys('.part')
      const options = { ...tier.ports, source: bucket, sink: bucket, target: tier.target }
      const flip = () => bad.forEach((part) => void (objects.get(originals[part]!)![0]! ^= 1))
      const expectWhole = async () => {
        const root = tier.root!.ref
        const point = { image: { remote: { heads: new Map([['t', new Map([[0, { root, endOffset: 10 }]])]]) } } }
        const backup = { topicId: 't', partition: 0, baseOffset: 10, endOffset: 10, extents: [] }
        const restored: unknown[] = []
        for await (const { content } of readPieces(bucket, point as never, backup as never, 0)) restored.push(content)
        expect(restored).to.deep.equal(batches)
        expect(tier.root).to.include({ bytes: entry.bytes, lastEpoch: 0, maxTimestamp: entry.maxTimestamp })
        const log = new RemoteReader({ ...tier.ports, source: bucket }, 2 ** 26).open(() => root)
        for (let offset = 0; offset < 10; offset++)
          expect(await log.offsetForTimestamp(0, offset)).to.include({ offset })
      }
      flip()
      const segments = await time.result(copySegment(options, entry, index))
      await tier.update({ replace: [{ entry, segments }] })
      const left = segments.filter(({ ref }) => ref === entry.ref)
      expect(left.map((one) => [one.startOffset, one.endOffset])).to.deep.equal(bad.map((at) => [2 * at, 2 * at + 2]))
      const before = objects.size
      expect(await time.result(copySegment(options, left[0]!, index).catch(String))).to.include('CRC-32C mismatch')
      expect(objects.size).to.equal(before)
      flip()
      for (const key of originals.filter((_, part) => !bad.includes(part))) objects.delete(key)
      await expectWhole()
      for (const rest of left)
        await tier.update({ replace: [{ entry: rest, segments: await copySegment(options, rest, index) }] })
      for (const key of [...originals, entry.ref.key]) objects.delete(key)
      await expectWhole()
    })
  }
})

describe('trim of a remote segment', () => {
  it('keeps exactly the records from any offset on', async () => {
    const tier = new TierFixture()
    const { bucket } = tier
    const offsets = Array.from({ length: 20 }, (_, at) => at)
    const record = (offset: number) => ({
      key: null,
      headers: [],
      value: Uint8Array.of(offset),
      timestamp: 100 - offset
    })
    const batches = offsets.flatMap((at) =>
      at % 2 ? [] : buildBatch([record(at), record(at + 1)], { baseOffset: at })
    )
    const size = batches[0]!.length
    const entry = await tier.addSegment(batches, { startOffset: 1, partBytesMax: 4 * size, blockBytesMax: 2 * size })
    const index = await readSegmentIndex(bucket, entry.ref)
    const options = { ...tier.ports, source: bucket, sink: bucket, target: tier.target }
    expect(await hasRecordsBeforeStart(bucket, entry)).to.equal(true)
    for (const startOffset of offsets.slice(1)) {
      const trimmed = await trimSegment(options, entry, index, startOffset, () => expect.fail())
      const parts = partsOf(trimmed.ref.key, await readSegmentIndex(bucket, trimmed.ref))
      const bytes = concat(...(await Promise.all(parts.map((part) => readPart(bucket, part)))))
      expect(Array.from(recordsIn(bytes), ({ value }) => value![0])).to.deep.equal(offsets.slice(startOffset))
      expect(trimmed).to.include({ startOffset, endOffset: 20, bytes: bytes.length, maxTimestamp: 100 - startOffset })
      expect(await hasRecordsBeforeStart(bucket, trimmed)).to.equal(false)
    }
    const garbled = {
      get: (_key, decode) => Promise.resolve(decode(new Uint8Array(BATCH_HEADER_BYTES).fill(2)))
    } as typeof bucket
    expect(await failureOf(Promise.resolve().then(() => hasRecordsBeforeStart(garbled, entry)))).to.include({
      code: 'corrupt'
    })
  })
})

describe('remote segment writer', () => {
  it('splits batches into bounded parts and blocks, and releases each buffer after its upload', async () => {
    const tier = new TierFixture()
    const batches = Array.from({ length: 40 }, (_, at) => batch(at, { valueBytes: at === 20 ? 2_000 : 10 + at }))
    const appended = [
      [0, 1],
      [1, 30],
      [30, 40]
    ].map((range) => concat(...batches.slice(...range)))
    const release = (bytes: Uint8Array) => void bytes.fill(0)
    const { ref } = await tier.addSegment(appended, { partBytesMax: 700, blockBytesMax: 300, release })
    const parts = tier.keys('.part').map((key) => tier.objects.get(key)!)
    expect(concat(...parts)).to.deep.equal(concat(...batches))
    expect(parts.filter(({ length }) => length > 700)).to.deep.equal([concat(batches[20]!)])
    expect(concat(...appended).every((byte) => byte === 0)).to.equal(true)
    const { blocks } = await readSegmentIndex(tier.bucket, ref)
    expect(blocks.filter(({ bytes }) => bytes > 300)).to.have.length(1)
    for (const { bytes, crc, part, position } of blocks) {
      expect(crc32c(tier.objects.get(partKey(ref.key, part))!.subarray(position, position + bytes))).to.equal(crc)
    }
  })

  it('stores only the epochs before its end, and a retention time for records without timestamps', async () => {
    const epochs = [0, 1, 3].map((startOffset) => ({ epoch: startOffset + 5, startOffset }))
    const segment = await new TierFixture().addSegment([batch(0, { timestamp: -1 }), emptyBatch(1, 2)], { epochs })
    expect(segment).to.include({ endOffset: 3, lastEpoch: 6, maxTimestamp: -1, newestMs: 77 })
  })

  it('limits concurrent uploads, and writes no index if a part fails', async () => {
    const tier = new TierFixture()
    const puts: Deferred<void>[] = []
    const writer = tier.writer({ partBytesMax: 1, sink: { put: () => puts[puts.push(deferred()) - 1]!.promise } })
    await writer.append(concat(batch(0), batch(1), batch(2)))
    const outcome = writer.finish(STATE, 0).catch(String)
    puts[1]!.reject(new Error('down'))
    await tier.time.settle()
    expect(puts).to.have.length(2)
    puts[0]!.resolve()
    expect(await outcome).to.equal('Error: down')
    expect(puts).to.have.length(3)
  })

  it('has an index that rejects any changed byte, truncation, another kind and a newer version', async () => {
    const tier = new TierFixture()
    const bytes = tier.objects.get((await tier.addSegment([batch(0)])).ref.key)!
    for (const [at, byte] of bytes.entries()) {
      for (const bad of [bytes.with(at, byte ^ 1), bytes.subarray(0, at)]) {
        expect(() => decodeObject(SEGMENT_INDEX, bad)).to.throw(ObjectStoreError)
      }
    }
    expect(() => decodeObject(MANIFEST_NODE, bytes)).to.throw('of kind manifest-node')
    const newer = encodeObject({ ...SEGMENT_INDEX, version: 2 }, decodeObject(SEGMENT_INDEX, bytes))
    expect(() => decodeObject(SEGMENT_INDEX, newer)).to.throw('format version 2')
  })
})
