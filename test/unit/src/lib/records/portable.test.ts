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
import { xxHash32 } from '../../../../../src/lib/records/portable/xxhash32.ts'

const random = seededRandom(1)
const SIZES = [...Array.from({ length: 70 }, (_, size) => size), 270, 274, 275, 4_096, 65_535, 65_536, 65_537, 200_000]
/** Constant, repetitive and incompressible data of each size. */
const SAMPLES = SIZES.flatMap((length) =>
  [1, 3, 256].map((alphabet) => Buffer.from(Uint8Array.from({ length }, () => random.below(alphabet))))
)
const TEXT = Buffer.from(Array.from({ length: 2_000 }, (_, index) => `{"flight":${index},"origin":"OAK"}`).join())

const CHECKSUMS = { blockChecksums: true, contentChecksum: true }

function outcomeOf(decompress: (bytes: Buffer) => Uint8Array | string, bytes: Buffer): string {
  try {
    return Buffer.from(decompress(bytes)).toString('hex')
  } catch {
    return 'rejected'
  }
}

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

  it('read LZ4 with linked blocks and a content size, and reject what contradicts the descriptor', () => {
    const frameOf = (flags: number, size: number) => {
      const descriptor = Uint8Array.of(flags, 0x40, size, 0, 0, 0, 0, 0, 0, 0)
      const blocks = Buffer.from('040000806162636405000000000400106500000000', 'hex')
      return Buffer.concat([
        Buffer.from('04224d18', 'hex'),
        descriptor,
        Uint8Array.of(xxHash32(descriptor) >>> 8),
        blocks
      ])
    }
    for (const decompress of [decompressFrameSync, decompressLz4]) {
      expectSame(decompress(frameOf(0x48, 9)), Buffer.from('abcdabcde'))
      expect(() => decompress(frameOf(0x48, 8)), 'wrong size').to.throw()
      expect(() => decompress(frameOf(0x68, 9)), 'independent blocks').to.throw()
      expect(() => decompress(frameOf(0x4a, 9)), 'reserved bit').to.throw()
    }
  })

  it('verify the checksums of LZ4', () => {
    for (const sample of SAMPLES) expectSame(decompressLz4(compressFrameSync(sample, CHECKSUMS)), sample)
  })

  it('accept and reject the same data as the native packages after any bit flips', () => {
    const content = TEXT.subarray(0, 120)
    const nativeLz4 = (frame: Buffer) => {
      lz4ContentSize(frame, 1_000)
      return decompressFrameSync(frame)
    }
    const cases = [
      [compressFrameSync(content), nativeLz4, decompressLz4],
      [compressFrameSync(content, CHECKSUMS), nativeLz4, decompressLz4],
      [compressSync(content), uncompressSync, decompressSnappy]
    ] as const
    for (const [bytes, native, portable] of cases) {
      for (let bit = 0; bit < 8 * bytes.length; bit++) {
        const flipped = Buffer.from(bytes)
        flipped[bit >> 3]! ^= 1 << (bit & 7)
        expect(outcomeOf(portable, flipped), flipped.toString('hex')).to.equal(outcomeOf(native, flipped))
      }
    }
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
