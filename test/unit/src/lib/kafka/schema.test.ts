// Tests the codec with every version of every message: round trips, truncation at every byte, and oversized counts.

import { expect } from 'chai'

import { ByteReader, ByteWriter } from '../../../../../src/lib/base/bytes.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { readRequest, readRequestHeader, writeRequest, type Api } from '../../../../../src/lib/kafka/api.ts'
import { APIS } from './apis.ts'
import { compile, ELEMENTS_MAX, startDecoding, TAGGED_FIELDS_MAX } from '../../../../../src/lib/kafka/message-codec.ts'
import { PartsWriter } from '../../../../../src/lib/kafka/parts-writer.ts'
import { bytes, int32, int64, int8, list, string, uuid, type Shape } from '../../../../../src/lib/kafka/schema.ts'
import { withDefaults, sampleStruct } from './samples.ts'

const ROUNDS = 20

function versionsOf(api: Api): number[] {
  return Array.from({ length: api.last - api.first + 1 }, (_, index) => api.first + index)
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(Buffer.concat(parts))
}

function write(shape: Shape, value: unknown, flexible = true): Uint8Array {
  const to = new PartsWriter()
  compile(shape, { version: 0, flexible }).write(to, value)
  return joined(to.finish())
}

/** Returns the decoded value, or the reader's error message if decoding fails. */
function read(shape: Shape, from: Uint8Array, flexible = true): unknown {
  const reader = new ByteReader(from)
  const value = compile(shape, { version: 0, flexible }).read(startDecoding(reader))
  return reader.fault ?? value
}

function uvarints(...values: readonly number[]): Uint8Array {
  const to = new ByteWriter()
  for (const value of values) to.uvarint(value)
  return to.finish()
}

describe('Kafka schema', () => {
  for (const api of APIS) {
    it(`round-trips ${api.name} v${api.first} to v${api.last}`, () => {
      const random = seededRandom(api.key)
      for (const version of versionsOf(api)) {
        for (const direction of ['request', 'response'] as const) {
          const codec = api.codec(direction, version)
          for (let round = 0; round < ROUNDS; round++) {
            const sent = sampleStruct(api[direction], version, random)
            const to = new PartsWriter()
            codec.write(to, sent)
            const { length } = to
            const written = joined(to.finish())
            expect(written.length).to.equal(length)
            expect(written.length).to.be.at.least(codec.minBytes)
            const reader = new ByteReader(written)
            const received = codec.read(startDecoding(reader))
            expect([reader.fault, reader.remaining], `${api.name} ${direction} v${version}`).to.deep.equal([
              undefined,
              0
            ])
            expect(received).to.deep.equal(withDefaults(api[direction], version, sent))
          }
        }
      }
    })

    it(`reports an error for a truncated ${api.name} request`, () => {
      const random = seededRandom(api.key + 1000)
      for (const version of versionsOf(api)) {
        const sent = sampleStruct(api.request, version, random)
        const frame = joined(writeRequest(api, { version, correlationId: 7, clientId: 'test' }, sent))
        for (let end = 4; end < Math.min(frame.length, 400); end++) {
          const reader = new ByteReader(frame, 4, end)
          readRequestHeader(reader)
          readRequest(api, version, reader)
          expect(reader.fault, `${api.name} v${version} cut at ${end} of ${frame.length}`).to.be.a('string')
        }
      }
    })
  }

  it('reads and writes record batches without copying', () => {
    const shape = { before: int8, records: bytes, after: int8 }
    const records = new Uint8Array(5000).fill(7)
    const to = new PartsWriter()
    compile(shape, { version: 0, flexible: false }).write(to, { before: 1, records, after: 2 })
    const parts = to.finish()
    expect(parts.map(({ length }) => length)).to.deep.equal([5, 5000, 1])
    expect(parts[1]).to.equal(records)
    const frame = joined(parts)
    expect((read(shape, frame, false) as { records: Uint8Array }).records.buffer).to.equal(frame.buffer)
  })

  it('rejects counts that exceed the remaining bytes before allocating memory', () => {
    expect(read({ all: list(int32) }, uvarints(1000, 1, 1))).to.match(/count 999 is invalid for the remaining/)
    expect(read({ all: list(int32) }, Uint8Array.of(0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0), false)).to.match(
      /count 2147483647 is invalid for the remaining/
    )
    expect(read({ all: list(int32) }, Uint8Array.of(0xff, 0xff, 0xff, 0xfe), false)).to.match(/length -2/)
    expect(read({ text: string }, uvarints(0))).to.match(/null in a non-nullable field/)
  })

  it('rejects strings that Kafka rejects, such as a 40 KB group name', () => {
    const ofLength = (length: number) => joined([uvarints(length + 1), new Uint8Array(length).fill(103), uvarints(0)])
    expect(read({ name: string }, ofLength(32_767))).to.deep.equal({ name: 'g'.repeat(32_767) })
    expect(read({ name: string }, ofLength(40_000))).to.match(/^string of 40000 bytes/)
  })

  it('decodes each string correctly regardless of the previously cached string', () => {
    const texts = ['orders', 'orders', 'Orders', '', 'order', 'é', 'orders', 'e\u0301', '\uFEFForders']
    const topicIds = ['00'.repeat(16), 'ab'.repeat(16), 'ab'.repeat(16), `${'ab'.repeat(15)}ac`, '00'.repeat(16)]
    const shape = { texts: list(string), topicIds: list(uuid) }
    expect(read(shape, write(shape, { texts, topicIds }))).to.deep.equal({ texts, topicIds })
    // The first string is é in UTF-8. The second is é as the single byte 0xe9, which is invalid UTF-8.
    const malformed = Uint8Array.from([3, 3, 0xc3, 0xa9, 2, 0xe9, 0])
    expect(read({ texts: list(string) }, malformed)).to.deep.equal({ texts: ['é', '?'] })
  })

  it('writes the empty value for null in versions where the field is not nullable', () => {
    const shape = { name: string.nullable(1), list: list(int32).nullable(1) }
    expect(write(shape, { name: null, list: null })).to.deep.equal(write(shape, { name: '', list: [] }))
  })

  it('limits the total number of list elements in a message', () => {
    const shape = { outer: list({ inner: list(int8) }) }
    const inner = Array.from({ length: 1000 }, () => 1)
    const of = (count: number) => ({ outer: Array.from({ length: count }, () => ({ inner })) })
    const most = Math.floor(ELEMENTS_MAX / 1001)
    expect(read(shape, write(shape, of(most)))).to.deep.equal(of(most))
    expect(read(shape, write(shape, of(most + 1)))).to.match(/more than 200000 elements/)
  })

  it('skips unknown tagged fields, and rejects too many', () => {
    const shape = { known: int32.tagged(3) }
    expect(read(shape, Uint8Array.of(3, 1, 2, 9, 9, 3, 4, 0, 0, 1, 0, 7, 0))).to.deep.equal({ known: 256 })
    expect(read(shape, Uint8Array.of(1, 3, 5, 0, 0, 1, 0, 0))).to.match(/does not match its declared size of 5 bytes/)
    expect(read(shape, uvarints(TAGGED_FIELDS_MAX + 1, ...new Array<number>(200).fill(0)))).to.match(
      /too many tagged fields: 65/
    )
  })

  it('clamps integers beyond ±(2^53−1)', () => {
    expect(read({ value: int64 }, Uint8Array.of(0, 0x20, 0, 0, 0, 0, 0, 0, 0))).to.deep.equal({
      value: Number.MAX_SAFE_INTEGER
    })
    expect(read({ value: int64 }, Uint8Array.of(0, 0x1f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0))).to.deep.equal({
      value: Number.MAX_SAFE_INTEGER
    })
  })
})
