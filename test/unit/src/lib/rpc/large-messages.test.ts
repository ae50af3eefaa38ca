// Tests that large messages are processed incrementally, with unchanged content and order.

import { expect } from 'chai'
import protobuf from 'protobufjs'

import { deferred } from '../../../../../src/lib/base/async.ts'
import { seededRandom, type SeededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { stream, unary, type Method } from '../../../../../src/lib/ports.ts'
import { codecOf } from '../../../../../src/lib/rpc/codec.ts'
import { DecodeQueue } from '../../../../../src/lib/rpc/decode-queue.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import { parseProtos } from '../../../../../src/lib/rpc/proto-files.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { runSteps } from '../../../../../src/lib/rpc/steps.ts'
import { decodeStepwise, NO_LIMITS } from '../../../../../src/lib/rpc/stepwise-decoder.ts'
import { WireReader } from '../../../../../src/lib/rpc/wire-reader.ts'

const { getMetadata } = methods.data
const names = (count: number) => getMetadata.encodeRequest({ topics: new Array<string>(count).fill('t') })

/** Encodes random fields of `type` in random order, including duplicates, packed lists and unknown fields. */
function randomMessage(type: protobuf.Type, random: SeededRandom): Uint8Array {
  const writer = protobuf.Writer.create()
  for (let left = random.below(2 * type.fieldsArray.length + 1); left > 0; left--) {
    const { id, repeated, resolvedType, type: kind } = type.fieldsArray[random.below(type.fieldsArray.length)]!
    if (random.below(10) === 0) writer.uint32(31 << 3).uint32(1)
    if (resolvedType instanceof protobuf.Type) writer.uint32((id << 3) | 2).bytes(randomMessage(resolvedType, random))
    else if (resolvedType instanceof protobuf.Enum) writer.uint32(id << 3).int32(random.below(2))
    else if (kind === 'string' || kind === 'bytes') writer.uint32((id << 3) | 2).string('aé'.repeat(random.below(3)))
    else if (kind === 'double') writer.uint32((id << 3) | 1).double(random.below(3) / 2)
    else if (repeated && random.below(2) === 0)
      writer
        .uint32((id << 3) | 2)
        .fork()
        .int32(-1)
        .int32(300)
        .ldelim()
    else writer.uint32(id << 3).int32(random.below(4) - 1)
  }
  return writer.finish()
}

function outcomeOf(decode: () => unknown): unknown {
  try {
    return decode()
  } catch {
    return 'malformed'
  }
}

describe('large gRPC messages', () => {
  it('are decoded as protobufjs decodes them, for every type, even when truncated', () => {
    const random = seededRandom(1)
    const types = (parseProtos().lookup('weir.v1') as protobuf.Namespace).nestedArray.filter(
      (type) => type instanceof protobuf.Type
    )
    expect(types).to.have.length.above(100)
    for (const type of types) {
      const { decode } = codecOf(type)
      for (let round = 0; round < 6; round++) {
        const whole = randomMessage(type, random)
        const bytes = round < 4 ? whole : whole.subarray(0, random.below(whole.length + 1))
        expect(
          outcomeOf(() => runSteps(decodeStepwise(type, new WireReader(bytes), NO_LIMITS))),
          type.name
        ).to.deep.equal(round < 4 ? decode(bytes) : outcomeOf(() => decode(bytes)))
      }
    }
  })

  it('are encoded in steps', () => {
    const { deleteGroups } = methods.groups
    const response = { groups: Array.from({ length: 2_500 }, (_, index) => ({ group: `g${index}`, status: null })) }
    const steps = deleteGroups.inSteps!.encodeResponse(response, false)!
    expect(steps.next().done).to.equal(false)
    expect(deleteGroups.decodeResponse(runSteps(steps))).to.deep.equal(response)
  })

  it('are encoded in steps also if a shorter list precedes the long one', () => {
    const brokers = [1, 2].map((id) => ({ id, address: `broker:${id}`, rack: '', fenced: false }))
    const topic = { status: null, name: 't', topicId: '', partitions: [], internal: false }
    const topics = Array.from({ length: 20_000 }, () => topic)
    const response = { clusterId: 'c', metadataOffset: 1, controllerId: 1, brokers, topics }
    const steps = getMetadata.inSteps!.encodeResponse(response, true)!
    for (let step = 0; step < 20; step++) expect(steps.next().done).to.equal(false)
    expect(getMetadata.decodeResponse(runSteps(steps))).to.deep.equal(response)
  })

  it('are rejected if a request has a string of more than 4 MiB', () => {
    const decode = (bytes: number) =>
      getMetadata.decodeRequest(getMetadata.encodeRequest({ topics: ['t'.repeat(bytes)] }))
    expect(decode(2 ** 22).topics).to.have.length(1)
    expect(() => decode(2 ** 22 + 1)).to.throw(RangeError, 'a string of 4194305 bytes exceeds the limit of 4194304')
  })

  it('are forwarded without being encoded again', () => {
    const { describeTopics } = methods.admin
    const bytes = names(10_000)
    expect(describeTopics.encodeRequest(describeTopics.decodeRequest(bytes))).to.equal(bytes)
  })

  it('reach the handler of an admin call in a later step than their decoding', () => {
    const steps = methods.admin.describeTopics.inSteps!.decodeRequest(names(10_000))!
    expect([steps.next().done, steps.next().done]).to.deep.equal([false, true])
  })

  it('delay later requests only on their own connection, and can be canceled', async () => {
    const queue = new DecodeQueue()
    const events: string[] = []
    const last = deferred<void>()
    const send = (peer: string, label: string, bytes: Uint8Array) =>
      queue.decode(peer, getMetadata, bytes, {
        decoded: () => {
          events.push(label)
        },
        failed: () => {
          last.resolve()
        }
      })
    send('a', 'large', names(50_000))
    send('a', 'withdrawn', names(1))()
    send('a', 'after large', names(1))
    send('a', 'malformed', Uint8Array.of(0x0a))
    send('b', 'other connection', names(1))
    setImmediate(() => {
      events.push('next turn')
    })
    await last.promise
    expect(events).to.deep.equal(['other connection', 'next turn', 'large', 'after large'])
  })

  it('from replication do not wait for those from clients', async () => {
    const queue = new DecodeQueue()
    const events: string[] = []
    const send = (peer: string, method: Method<unknown, unknown>, bytes: Uint8Array) =>
      new Promise((resolve, failed) => {
        queue.decode(peer, method, bytes, {
          decoded: () => {
            resolve(events.push(peer))
          },
          failed
        })
      })
    const { fetchStream } = methods.replica
    const unsubscribe = new Array<number>(50_000).fill(1)
    await Promise.all([
      send('a', getMetadata, names(100_000)),
      send('b', getMetadata, names(100_000)),
      send('node', fetchStream, fetchStream.encodeRequest({ open: null, subscribe: [], acks: [], unsubscribe }))
    ])
    expect(events).to.deep.equal(['node', 'a', 'b'])
  })

  for (const transport of ['direct', 'HTTP/2']) {
    it(`are delivered in order and before the end of a stream: ${transport}`, async () => {
      const method = methods.replica.fetchStream
      const network = grpcNetwork(transport === 'direct' ? {} : { direct: new Map() })
      const sizes: number[] = []
      const ended = deferred<void>()
      const listener = await network.listen('127.0.0.1:0', [
        stream(method, (incoming) => {
          incoming.handle({
            message: ({ unsubscribe }) => {
              sizes.push(unsubscribe.length)
            },
            end: ended.resolve,
            close: () => {}
          })
        })
      ])
      const peer = network.dial(listener.address)
      try {
        const outgoing = peer.open(method)
        outgoing.handle({ message: () => {}, close: () => {} })
        for (const size of [60_000, 1, 50_000]) {
          outgoing.send({ open: null, subscribe: [], acks: [], unsubscribe: new Array<number>(size).fill(1) })
        }
        outgoing.end()
        await ended.promise
        expect(sizes).to.deep.equal([60_000, 1, 50_000])
      } finally {
        peer.close()
        await listener.close(0)
      }
    })
  }

  it('are delivered to a unary handler and back to its caller', async () => {
    const { deleteGroups } = methods.groups
    const network = grpcNetwork()
    const listener = await network.listen('127.0.0.1:0', [
      unary(deleteGroups, ({ groups }) => Promise.resolve({ groups: groups.map((group) => ({ group, status: null })) }))
    ])
    const peer = network.dial(listener.address)
    try {
      const groups = Array.from({ length: 50_000 }, (_, index) => String(index))
      const forwarded = { principal: { type: 'User', name: 'a' }, brokerId: 1, brokerEpoch: 1 }
      const response = await peer.call(deleteGroups, { groups }, 50_000, forwarded)
      expect(response.groups.map(({ group }) => group).join()).to.equal(groups.join())
    } finally {
      peer.close()
      await listener.close(0)
    }
  })
})
