// Tests the RPC method table and the protobuf codecs, including invalid input.

import { readdirSync, readFileSync } from 'node:fs'

import { expect } from 'chai'
import protobuf from 'protobufjs'

import type { Method } from '../../../../../src/lib/ports.ts'
import type { FetchRequest } from '../../../../../src/lib/rpc/messages.ts'
import { packageDefinition } from '../../../../../src/lib/rpc/package-definition.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'

const everyMethod = Object.values(methods as Readonly<Record<string, Readonly<Record<string, unknown>>>>).flatMap(
  (service) => Object.values(service) as Method<unknown, unknown>[]
)

/** Encodes a protobuf varint of up to 64 bits. */
function varint(value: bigint): number[] {
  const bytes: number[] = []
  let rest = BigInt.asUintN(64, value)
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
  return [...bytes, Number(rest)]
}

/** Encodes a FetchRequest with one partition that has only an offset. */
function fetchAt(offset: readonly number[]): Uint8Array {
  return Uint8Array.from([0x2a, offset.length + 1, 0x18, ...offset])
}

/** Encodes a FetchResponse with one partition that has only a high watermark. */
function markAt(offset: readonly number[]): Uint8Array {
  return Uint8Array.from([0x0a, offset.length + 1, 0x20, ...offset])
}

function offsetOf(bytes: Uint8Array): number {
  return methods.data.fetch.decodeRequest(bytes).partitions[0]!.offset
}

describe('protocol', () => {
  it('has a method for every RPC in proto/, with its path and kind', () => {
    const files = readdirSync('proto').filter((file) => file.endsWith('.proto'))
    const declared = files.flatMap((file) => {
      const text = readFileSync(`proto/${file}`, 'utf8')
      const [, service] = /^service (\w+)/m.exec(text) ?? []
      return [...text.matchAll(/^ {2}rpc (\w+)\((stream )?/gm)].map(
        ([, name, streams]) => `/weir.v1.${service}/${name} ${streams === undefined ? 'unary' : 'stream'}`
      )
    })
    expect(declared.length).to.be.greaterThan(20)
    expect(everyMethod.map(({ path, kind }) => `${path} ${kind}`)).to.have.members(declared)
    expect(methods.data.produceStream.path).to.equal('/weir.v1.Data/ProduceStream')
  })

  it('decodes empty input into default values for every type', () => {
    for (const method of everyMethod) {
      for (const message of [method.decodeRequest(new Uint8Array(0)), method.decodeResponse(new Uint8Array(0))]) {
        for (const value of Object.values(message as Record<string, unknown>)) {
          expect([0, '', false, null]).to.satisfy(
            (blanks: unknown[]) =>
              blanks.includes(value) ||
              (Array.isArray(value) && value.length === 0) ||
              (value as Uint8Array).length === 0,
            method.path
          )
        }
      }
    }
  })

  it('encodes and decodes a message without loss', () => {
    const response = {
      partitions: [
        {
          topic: 'bücher 📚',
          partition: 3,
          subscription: 7,
          highWatermark: 2 ** 53 - 1,
          logStartOffset: -1,
          status: {
            code: 6,
            name: 'NOT_LEADER_OR_FOLLOWER',
            message: 'm',
            hint: '',
            leader: { id: -1, address: '', leaderEpoch: 0 },
            retriable: true
          },
          records: [{ key: new Uint8Array(0), headers: [{ key: 'h' }], timestamp: 1, offset: 2 }],
          batches: Uint8Array.from([1, 2, 3]),
          nextOffset: 0
        }
      ]
    }
    const { fetch } = methods.data
    expect(fetch.decodeResponse(fetch.encodeResponse(response))).to.deep.equal(response)
  })

  it('keeps only the selected member of a oneof', () => {
    const { fetchStream } = methods.data
    for (const message of [
      { open: { form: 1, creditBytes: 1024 } },
      { unsubscribe: 0 },
      { creditBytes: 5 },
      {},
      { subscribe: { subscription: 1, partition: { topic: 't', partition: 0, offset: 5, maxBytes: 0 } } },
      { subscribe: { subscription: 1, partition: null } }
    ] as const) {
      expect(fetchStream.decodeRequest(fetchStream.encodeRequest(message))).to.deep.equal(message)
    }
  })

  it('omits an optional field that was not sent, and keeps one that was sent with its default value', () => {
    const { produce } = methods.data
    const sent = (leaderEpoch?: number) =>
      produce.decodeRequest(
        produce.encodeRequest({
          acks: 0,
          timeoutMs: 0,
          partitions: [{ topic: '', partition: 0, leaderEpoch }]
        })
      ).partitions[0]!
    expect(sent()).to.deep.equal({ topic: '', partition: 0 })
    expect(sent(0)).to.deep.equal({ topic: '', partition: 0, leaderEpoch: 0 })
  })

  it('accepts default values that a client sent explicitly', () => {
    const partition = [0x0a, 0, 0x10, 0, 0x18, 0]
    const request = methods.data.fetch.decodeRequest(Uint8Array.from([0x2a, partition.length, ...partition]))
    expect({ ...request.partitions[0] }).to.deep.equal({ topic: '', partition: 0, offset: 0, maxBytes: 0 })
  })

  it('delivers bytes as Uint8Array views of the received buffer', () => {
    const { produce } = methods.data
    const bytes = produce.encodeRequest({
      acks: 1,
      timeoutMs: 0,
      partitions: [{ topic: 't', partition: 0, batch: Uint8Array.from([1, 2, 3]) }]
    })
    const batch = produce.decodeRequest(bytes).partitions[0]!.batch!
    expect(batch.buffer).to.equal(bytes.buffer)
    // The view must not be a Buffer, whose `slice` would share memory instead of copying.
    expect(batch.slice().buffer).to.not.equal(bytes.buffer)
  })

  it('reads every int64 that is a safe integer', () => {
    const edges = [
      0n,
      1n,
      -1n,
      127n,
      128n,
      -128n,
      2n ** 31n,
      -(2n ** 31n),
      2n ** 32n,
      2n ** 35n - 1n,
      2n ** 49n,
      -(2n ** 49n),
      2n ** 53n - 1n,
      -(2n ** 53n - 1n)
    ]
    for (const edge of edges) {
      expect(offsetOf(fetchAt(varint(edge))), String(edge)).to.equal(Number(edge))
      const request: FetchRequest = {
        maxWaitMs: 0,
        minBytes: 0,
        maxBytes: 0,
        form: 0,
        partitions: [{ topic: '', partition: 0, offset: Number(edge), maxBytes: 0 }]
      }
      expect(offsetOf(methods.data.fetch.encodeRequest(request)), String(edge)).to.equal(Number(edge))
    }
  })

  it('rejects an int64 outside the safe range instead of rounding it', () => {
    for (const edge of [2n ** 53n, 2n ** 53n + 1n, 2n ** 56n, 2n ** 63n - 1n]) {
      for (const value of [edge, -edge]) {
        expect(() => methods.data.fetch.decodeResponse(markAt(varint(value))), String(value)).to.throw(
          RangeError,
          /int64 .* is beyond/
        )
      }
    }
    expect(() => methods.data.fetch.decodeResponse(markAt(varint(-(2n ** 63n))))).to.throw(RangeError, /is beyond/)
  })

  it('clamps the offsets and timestamps in client requests', () => {
    for (const edge of [2n ** 53n - 1n, 2n ** 53n, 2n ** 53n + 1n, 2n ** 63n - 1n]) {
      expect(offsetOf(fetchAt(varint(edge))), String(edge)).to.equal(2 ** 53 - 1)
      expect(offsetOf(fetchAt(varint(-edge))), String(-edge)).to.equal(-(2 ** 53 - 1))
    }
  })

  it('rejects a truncated or overlong int64', () => {
    expect(() => offsetOf(fetchAt([0x80]))).to.throw(RangeError, /extends past the end/)
    expect(() => offsetOf(fetchAt(new Array<number>(11).fill(0x80)))).to.throw(RangeError, /ten bytes/)
  })

  it('rejects an unknown enum value at any depth', () => {
    expect(methods.data.fetch.decodeRequest(Uint8Array.from([0x20, 1])).form).to.equal(1)
    expect(() => methods.data.fetch.decodeRequest(Uint8Array.from([0x20, 2]))).to.throw(RangeError, '2 in field form')
    const resource = Uint8Array.from([0x0a, 2, 0x08, 9])
    expect(() => methods.admin.describeConfigs.decodeRequest(resource)).to.throw(RangeError, '9 in field scope')
    const open = Uint8Array.from([0x0a, 2, 0x08, 2])
    expect(() => methods.data.fetchStream.decodeRequest(open)).to.throw(RangeError, '2 in field form')
  })

  it('throws only RangeError on malformed input', () => {
    for (const bytes of [[0x0a], [0xff], [0x07], [0x2a, 200], [0x2a, 3, 0x0a, 1, 0xff], [0x2b, 0x2a], [0x00, 0x00]]) {
      expect(() => methods.data.fetch.decodeRequest(Uint8Array.from(bytes)), String(bytes)).to.throw(RangeError)
    }
  })

  it('skips unknown fields from a later release', () => {
    const later = Uint8Array.from([0xfa, 0x01, 2, 1, 1, 0x08, 5])
    expect(methods.data.fetch.decodeRequest(later)).to.include({ maxWaitMs: 5 }).and.to.not.have.property('$unknowns')
  })

  it('does not modify the shared protobufjs module', () => {
    expect(protobuf.util.Long).to.be.a('function')
    expect(protobuf.Reader.create(Uint8Array.from([5])).int64()).to.be.an('object')
  })

  it('has descriptors of all services for reflection', () => {
    const names = Object.keys(packageDefinition())
    for (const service of ['Data', 'Admin', 'Transactions', 'BrokerLink', 'Replica', 'Raft']) {
      expect(names).to.include(`weir.v1.${service}`)
    }
  })
})
