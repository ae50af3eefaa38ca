// Compares the JavaScript fallbacks with the native packages that they replace.

import { crc32c } from '@node-rs/crc32'
import { expect } from 'chai'
import { compressFrameSync, decompressFrameSync } from 'lz4-napi'
import { compressSync, uncompressSync } from 'snappy'

import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { lz4ContentSize } from '../../../../../src/lib/records/lz4-frame.ts'
import { portableCrc32c } from '../../../../../src/lib/records/portable/crc32c.ts'
import { compressLz4, decompressLz4 } from '../../../../../src/lib/records/portable/lz4.ts'
import { compressSnappy, decompressSnappy } from '../../../../../src/lib/records/portable/snappy.ts'

const random = seededRandom(1)
const SIZES = [...Array.from({ length: 70 }, (_, size) => size), 270, 274, 275, 4_096, 65_535, 65_536, 65_537, 200_000]
/** Constant, repetitive and incompressible data of each size. */
const SAMPLES = SIZES.flatMap((length) =>
  [1, 3, 256].map((alphabet) => Buffer.from(Uint8Array.from({ length }, () => random.below(alphabet))))
)
const TEXT = Buffer.from(Array.from({ length: 2_000 }, (_, index) => `{"flight":${index},"origin":"OAK"}`).join())

function expectSame(actual: Uint8Array | string, expected: Buffer): void {
  expect(expected.equals(actual as Uint8Array), `${expected.length} bytes`).to.equal(true)
}

describe('JavaScript fallbacks', () => {
  it('compute the same CRC-32C', () => {
    for (const sample of SAMPLES) expect(portableCrc32c(sample)).to.equal(crc32c(sample))
    expect(portableCrc32c(TEXT.subarray(5), crc32c(TEXT.subarray(0, 5)))).to.equal(crc32c(TEXT))
  })

  it('write LZ4 that the native package and Java can read, and read what the native package writes', () => {
    for (const sample of [...SAMPLES, TEXT]) {
      const frame = Buffer.from(compressLz4(sample))
      expect(lz4ContentSize(frame, Infinity, true)).to.equal(sample.length)
      expectSame(decompressFrameSync(frame), sample)
      expectSame(decompressLz4(compressFrameSync(sample)), sample)
    }
    expect(compressLz4(TEXT).length).to.be.below(TEXT.length / 3)
  })

  it('read LZ4 with linked blocks, a content size and checksums', () => {
    const checksum = [0, 0, 0, 0]
    const frame = Uint8Array.of(
      0x04,
      0x22,
      0x4d,
      0x18,
      0x5c,
      0x40,
      9,
      0,
      0,
      0,
      0,
      0,
      0,
      0,
      0,
      4,
      0,
      0,
      0x80,
      ...Buffer.from('abcd'),
      ...checksum,
      5,
      0,
      0,
      0,
      0x00,
      4,
      0,
      0x10,
      0x65,
      ...checksum,
      0,
      0,
      0,
      0,
      ...checksum
    )
    expectSame(decompressLz4(frame), Buffer.from('abcdabcde'))
  })

  it('write Snappy that the native package can read, and read what it writes', () => {
    for (const sample of [...SAMPLES, TEXT]) {
      expectSame(uncompressSync(Buffer.from(compressSnappy(sample))), sample)
      expectSame(decompressSnappy(compressSync(sample)), sample)
    }
    expect(compressSnappy(TEXT).length).to.be.below(TEXT.length / 3)
  })

  it('reject corrupt data', () => {
    expect(() => decompressSnappy(Uint8Array.of(4, 0x0e, 1, 0))).to.throw('outside the decompressed data')
    expect(() => decompressSnappy(Uint8Array.of(4, 0x0c, 1))).to.throw('truncated')
    expect(() => decompressSnappy(Uint8Array.of(1, 0x04, 1, 2))).to.throw('more than 1 bytes')
    expect(() => decompressSnappy(Uint8Array.of(3, 0x04, 1, 2))).to.throw('2 bytes, but declares 3')
    expect(() => decompressLz4(compressLz4(TEXT).subarray(0, 100))).to.throw('extends past the end')
  })
})
