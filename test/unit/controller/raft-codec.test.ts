// Tests the encoding of Raft messages. A snapshot is delivered only if all its chunks arrive in order.

import { expect } from 'chai'

import { decodeMessage, encodeMessage, SnapshotAssembly } from '../../../controller/quorum/raft-codec.ts'
import {
  MESSAGE_KINDS,
  plainMessage,
  snapshotMessage,
  type Message,
  type SnapshotMessage
} from '../../../controller/raft/types.ts'
import type { RaftMessage } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'

const CHUNK_BYTES = 256 * 1024

/** Encodes and decodes messages, as a stream does. */
function roundTrip(messages: readonly RaftMessage[]): readonly RaftMessage[] {
  const { exchange } = methods.raft
  return exchange.decodeRequest(exchange.encodeRequest({ hello: null, messages, nearlyFull: false })).messages
}

function snapshotOf(bytes: number, index = 7): SnapshotMessage {
  const data = new Uint8Array(bytes).map((_, at) => (at * 31 + index) & 0xff)
  return snapshotMessage(1, 2, 5, { index, term: 4, data })
}

/** Returns the messages that a receiver decodes from `chunks`. */
function received(chunks: readonly RaftMessage[]): Message[] {
  const assembly = new SnapshotAssembly()
  return roundTrip(chunks)
    .map((chunk) => decodeMessage(chunk, assembly))
    .filter((message) => message !== undefined)
}

describe('raft codec', () => {
  for (const kind of MESSAGE_KINDS) {
    if (kind === 'snapshot') continue
    it(`round-trips a ${kind} message`, () => {
      const data = Uint8Array.of(1, 2, 3)
      const message = plainMessage(kind, 1, 2, 2 ** 53 - 1, {
        index: 2 ** 40,
        logTerm: 3,
        commit: 4,
        reject: true,
        rejectHint: 5,
        hintTerm: 6,
        context: 1,
        storeId: 2 ** 48,
        nonVoting: true,
        entries: [
          { index: 8, term: 3, data: new Uint8Array(0) },
          { index: 9, term: 3, data }
        ]
      })
      expect(received(encodeMessage(message))).to.deep.equal([message])
    })
  }

  it('copies entry data out of the received buffer', () => {
    const [encoded] = roundTrip(
      encodeMessage(
        plainMessage('append', 1, 2, 1, {
          entries: [{ index: 1, term: 1, data: Uint8Array.of(1, 2, 3) }]
        })
      )
    )
    const message = decodeMessage(encoded!, new SnapshotAssembly())
    expect(message!.entries[0]!.data.buffer.byteLength).to.equal(3)
  })

  it('ignores a message kind from a newer release', () => {
    const [encoded] = encodeMessage(plainMessage('heartbeat', 1, 2, 1))
    expect(decodeMessage({ ...encoded!, kind: 'gossip' }, new SnapshotAssembly())).to.equal(undefined)
  })

  describe('snapshots', () => {
    for (const bytes of [0, 1, CHUNK_BYTES - 1, CHUNK_BYTES, CHUNK_BYTES + 1, 3 * CHUNK_BYTES]) {
      it(`of ${bytes} bytes arrive intact`, () => {
        const message = snapshotOf(bytes)
        const chunks = encodeMessage(message)
        expect(chunks.length).to.equal(Math.max(1, Math.ceil(bytes / CHUNK_BYTES)))
        const [whole, ...more] = received(chunks)
        expect(more).to.deep.equal([])
        expect(whole).to.deep.equal(message)
      })
    }

    const parts = () => encodeMessage(snapshotOf(3 * CHUNK_BYTES + 5))
    const wrongs: readonly [string, (chunks: RaftMessage[]) => RaftMessage[]][] = [
      ['a chunk is missing', ([a, , c, d]) => [a!, c!, d!]],
      ['the first chunk is missing', ([, b, c, d]) => [b!, c!, d!]],
      ['the last chunk is missing', ([a, b, c]) => [a!, b!, c!]],
      ['two chunks are swapped', ([a, b, c, d]) => [a!, c!, b!, d!]],
      ['a chunk is duplicated', ([a, b, c, d]) => [a!, b!, b!, c!, d!]],
      [
        'a chunk belongs to another snapshot',
        ([a, , c, d]) => [a!, encodeMessage(snapshotOf(3 * CHUNK_BYTES + 5, 8))[1]!, c!, d!]
      ],
      [
        'the last chunk is too long',
        ([a, b, c, d]) => [
          a!,
          b!,
          c!,
          {
            ...d!,
            snapshot: { ...d!.snapshot!, data: new Uint8Array(6) }
          }
        ]
      ],
      [
        'the last chunk is too short',
        ([a, b, c, d]) => [
          a!,
          b!,
          c!,
          {
            ...d!,
            snapshot: { ...d!.snapshot!, data: new Uint8Array(4) }
          }
        ]
      ],
      [
        'the declared size exceeds the limit',
        ([a, b, c, d]) =>
          [a!, b!, c!, d!].map((chunk) => ({
            ...chunk,
            snapshot: { ...chunk.snapshot!, totalBytes: 2 ** 31 }
          }))
      ],
      ['the message has no chunk', ([a]) => [{ ...a!, snapshot: null }]]
    ]
    for (const [what, change] of wrongs) {
      it(`are dropped when ${what}`, () => {
        expect(received(change(parts()))).to.deep.equal([])
      })
    }

    it('arrive after an interrupted snapshot', () => {
      const [a, b] = encodeMessage(snapshotOf(3 * CHUNK_BYTES, 8))
      expect(received([a!, b!, ...parts()])).to.deep.equal([snapshotOf(3 * CHUNK_BYTES + 5)])
    })

    it('arrive with heartbeats between their chunks', () => {
      const heartbeat = plainMessage('heartbeat', 1, 2, 5)
      const mixed = parts().flatMap((chunk) => [chunk, ...encodeMessage(heartbeat)])
      expect(received(mixed).map(({ kind }) => kind)).to.deep.equal([
        'heartbeat',
        'heartbeat',
        'heartbeat',
        'snapshot',
        'heartbeat'
      ])
    })
  })
})
