// Compares the fast paths of decompression and validation with the general implementations, on mutated data.

import type * as Zstd from '@bokuweb/zstd-wasm'
import { expect } from 'chai'
import { decompressFrameSync } from 'lz4-napi'
import { gunzipSync } from 'node:zlib'

import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { BATCH_HEADER_BYTES } from '../../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { zstdLibrary } from '../../../../../src/lib/records/codec-libraries.ts'
import { CODECS, codecByName } from '../../../../../src/lib/records/compression.ts'
import { lz4ContentSize } from '../../../../../src/lib/records/lz4-frame.ts'
import { loadNativeZstd } from '../../../../../src/lib/records/native-zstd.ts'
import { RecordCursor } from '../../../../../src/lib/records/record-cursor.ts'
import { RecordWalker } from '../../../../../src/lib/records/record.ts'
import { gzipIntoScratch } from '../../../../../src/lib/records/scratch/gzip.ts'
import { lz4IntoScratch } from '../../../../../src/lib/records/scratch/lz4.ts'
import { SCRATCH_BYTES } from '../../../../../src/lib/records/scratch/scratch-buffer.ts'
import { walkSimpleRecord } from '../../../../../src/lib/records/simple-record.ts'
import { zstdFrames } from '../../../../../src/lib/records/zstd-frame.ts'
import { NOW, record, text } from './samples.ts'

const MIB = 2 ** 20
const random = seededRandom(1)
const EVENTS = text(Array.from({ length: 200 }, () => `{"user":${random.below(1e9)},"type":"view"}`).join())
const CONTENTS = [
  EVENTS,
  EVENTS.subarray(0, 90),
  text(`${'a'.repeat(20)}${'xyz'.repeat(9)}${'weir!'.repeat(20)}${'ab'.repeat(300)}${'0'.repeat(700)}`),
  Uint8Array.from({ length: 200 }, () => random.below(256))
]

function* mutationsOf(bytes: Uint8Array, count: number, from = 0): Generator<Buffer> {
  const choice = seededRandom(bytes.length)
  for (let index = 0; index < count; index++) {
    const copy = Buffer.from(bytes)
    const at = from + choice.below(bytes.length - from)
    const kind = choice.below(10)
    if (kind === 0) yield copy.subarray(0, at)
    else if (kind === 1) yield Buffer.concat([copy, copy.subarray(choice.below(2) * at)])
    else yield copy.fill(kind === 2 ? 0 : copy[at]! ^ (1 << choice.below(8)), at, at + 1)
  }
}

function outcomeOf(decompress: () => Uint8Array): string {
  try {
    return Buffer.from(decompress()).toString('base64')
  } catch {
    return 'rejected'
  }
}

describe('decompression into reused buffers', () => {
  let zstd: typeof Zstd
  before(async () => {
    zstd = await import('@bokuweb/zstd-wasm')
    // Unless the build has embedded its own copy, this initializes the package, which must happen only once.
    if (zstdLibrary().compress !== zstd.compress) await zstd.init()
  })
  const references: Record<string, (bytes: Buffer) => Uint8Array> = {
    gzip: (bytes) => gunzipSync(bytes),
    lz4(bytes) {
      lz4ContentSize(bytes, MIB, true)
      return decompressFrameSync(bytes)
    },
    zstd: (bytes) =>
      Buffer.concat(
        zstdFrames(bytes, true).map(({ from, maxContentBytes, to }) =>
          zstd.decompress(bytes.subarray(from, to), { defaultHeapSize: maxContentBytes })
        )
      )
  }

  for (const [name, reference] of Object.entries(references)) {
    const codec = codecByName(name)!

    it(`accepts and rejects the same data as the library (${name})`, () => {
      for (const content of CONTENTS) {
        for (const bytes of mutationsOf(codec.compress(content), name === 'gzip' ? 60 : 500)) {
          const actual = outcomeOf(() => codec.decompressShared(bytes, MIB, true))
          expect(actual, bytes.toString('hex')).to.equal(outcomeOf(() => reference(bytes)))
        }
      }
    })

    it(`enforces the exact limit, inside and beyond the reused buffer (${name})`, () => {
      for (const size of [1, 5_000, 70_000, SCRATCH_BYTES - 1, SCRATCH_BYTES, SCRATCH_BYTES + 1]) {
        const content = Buffer.alloc(size, EVENTS)
        const bytes = codec.compress(content)
        for (const limit of [size, size + 100])
          expect(content.equals(codec.decompressShared(bytes, limit))).to.equal(true)
        expect(() => codec.decompressShared(bytes, size - 1)).to.throw(RangeError)
      }
    })
  }

  it('enforces the limit on gzip members that together exceed the size in the last trailer', () => {
    const gzip = codecByName('gzip')!
    const bytes = Buffer.concat([gzip.compress(EVENTS), gzip.compress(text('x'))])
    expect(() => gzip.decompressShared(bytes, EVENTS.length)).to.throw(RangeError)
  })

  it('handles ordinary data without the library, also after corrupt data', () => {
    expect(gzipIntoScratch(EVENTS, 1, MIB)).to.equal(undefined)
    for (const content of [...CONTENTS, Buffer.alloc(70_000, EVENTS), Buffer.alloc(300_000, EVENTS)]) {
      expect(gzipIntoScratch(codecByName('gzip')!.compress(content), content.length, MIB)).to.have.length(
        content.length
      )
      expect(lz4IntoScratch(codecByName('lz4')!.compress(content), MIB)).to.have.length(content.length)
    }
  })

  it('never overwrites a result of `compress` or `decompress`', () => {
    for (const codec of CODECS) {
      const compressed = CONTENTS.map((content) => codec.compress(content))
      expect(compressed.map((bytes) => codec.decompress(bytes, MIB))).to.deep.equal(CONTENTS)
    }
  })
})

describe('native zstd', () => {
  it('writes frames that the WebAssembly decoder and Java can read', function () {
    const compress = loadNativeZstd()?.compress
    if (compress === undefined) return this.skip()
    const contents = [...CONTENTS, new Uint8Array(0), Buffer.alloc(SCRATCH_BYTES, EVENTS)]
    for (const level of [-5, 3, 9]) {
      for (const [index, frame] of contents.map((content) => compress(content, level)).entries()) {
        expect(Buffer.compare(codecByName('zstd')!.decompress(frame, SCRATCH_BYTES, true), contents[index]!)).to.equal(
          0
        )
      }
    }
  })
})

describe('the fast path for simple records', () => {
  it('accepts only valid records, and reads the same timestamps as the general decoder', () => {
    const batch = buildBatch([
      record('v', { key: text('k') }),
      record(null, { timestamp: NOW - 300 }),
      record(new Uint8Array(70), { key: new Uint8Array(64), timestamp: NOW + 8_191 }),
      record('', { timestamp: NOW - 1 })
    ])
    const countSimple = (bytes: Uint8Array, bytesMax = Infinity, needsKey = false) => {
      const cursor = new RecordCursor(bytes, BATCH_HEADER_BYTES, Math.min(bytes.length, batch.length))
      const general = new RecordWalker(bytes, 0)
      for (let index = 0; ; index++) {
        const delta = walkSimpleRecord(cursor, index, bytesMax, needsKey)
        if (delta === undefined) return index
        general.next()
        expect([index, NOW + delta, cursor.at].join()).to.equal(
          [general.offset, general.timestamp, general.headersStart].join()
        )
      }
    }
    expect([countSimple(batch), countSimple(batch, 100), countSimple(batch, Infinity, true)]).to.deep.equal([4, 2, 1])
    for (const bytes of mutationsOf(batch, 5_000, BATCH_HEADER_BYTES)) countSimple(bytes)
  })
})
