// Tests that frames are reassembled correctly, however their bytes are split into chunks.

import { expect } from 'chai'

import { FrameReader } from '../../../../../broker/listener/kafka/frame-reader.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'

function framed(...contents: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(
    Buffer.concat(
      contents.flatMap((content) => {
        const length = Buffer.alloc(4)
        length.writeInt32BE(content.length)
        return [length, content]
      })
    )
  )
}

function drained(frames: FrameReader): number[][] {
  const found: number[][] = []
  for (let frame = frames.next(); frame !== undefined; frame = frames.next()) found.push([...frame])
  return found
}

describe('Kafka frames', () => {
  it('are intact although the caller reuses its buffer', () => {
    const contents = [100, 70_000, 0, 50_000].map((length, at) => Buffer.alloc(length, at + 1))
    const bytes = framed(...contents)
    const reused = new Uint8Array(32_768)
    const frames = new FrameReader()
    for (let at = 0; at < bytes.length; at += reused.length) {
      reused.set(bytes.subarray(at, at + reused.length))
      frames.push(reused.subarray(0, bytes.length - at))
      reused.fill(0xff)
    }
    expect(frames.bytes).to.equal(bytes.length - 4)
    expect(contents.map(() => frames.next())).to.deep.equal(contents)
  })

  it('are reassembled from chunks of any length', () => {
    const random = seededRandom(3)
    for (let round = 0; round < 200; round++) {
      const contents = Array.from({ length: 1 + random.below(5) }, () =>
        Uint8Array.from({ length: random.below(40) }, () => random.below(256))
      )
      const bytes = framed(...contents)
      const frames = new FrameReader()
      const found: number[][] = []
      for (let at = 0; at < bytes.length;) {
        const end = Math.min(at + 1 + random.below(round % 2 === 0 ? 3 : 60), bytes.length)
        frames.push(bytes.slice(at, end))
        at = end
        if (frames.length !== undefined && random.below(4) === 0) frames.preallocate()
        found.push(...drained(frames))
      }
      expect(found).to.deep.equal(contents.map((content) => [...content]))
      expect([frames.bytes, frames.length]).to.deep.equal([0, undefined])
    }
  })

  it('report the declared length without allocating memory for it', () => {
    const frames = new FrameReader()
    frames.push(Uint8Array.of(0x7f, 0xff, 0xff))
    expect(frames.length).to.equal(undefined)
    frames.push(Uint8Array.of(0xff, 1))
    expect([frames.length, frames.bytes, frames.next()]).to.deep.equal([2 ** 31 - 1, 1, undefined])
    const negative = new FrameReader()
    negative.push(Uint8Array.of(0xff, 0xff, 0xff, 0xff))
    expect(negative.length).to.equal(-1)
  })

  it('grow as single bytes arrive', () => {
    const content = Uint8Array.from({ length: 20_000 }, (_, index) => index & 0xff)
    const frames = new FrameReader()
    for (const byte of framed(content)) frames.push(Uint8Array.of(byte))
    expect(Buffer.compare(frames.next()!, content)).to.equal(0)
  })
})
