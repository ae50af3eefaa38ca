// Tests direct connections: framing, zero-copy encoding, and sharing a port with gRPC.

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

import { expect } from 'chai'

import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { stream, type Listener, type MessageStream } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { ReplicaPush, ReplicaRequest, ReplicaResponse } from '../../../../../src/lib/rpc/messages.ts'
import { okStatus } from '../../../../../src/lib/rpc/status-codec.ts'
import { frameHead, frameKind, DirectFrameReader } from '../../../../../src/lib/rpc/direct-frames.ts'
import { methods, replicaResponseParts } from '../../../../../src/lib/rpc/protos.ts'

const METHOD = methods.replica.fetchStream

function push(subscription: number, bytes: number): ReplicaPush {
  return {
    subscription,
    status: okStatus,
    leaderEpoch: -1,
    highWatermark: 2 ** 40,
    logStartOffset: 3,
    batches: new Uint8Array(bytes).fill(subscription),
    diverging: { epoch: 5, endOffset: 6 }
  }
}

describe('direct connections', () => {
  it('reassemble frames regardless of where the bytes are split', () => {
    const random = seededRandom(1)
    const sent = Array.from({ length: 60 }, (_none, at) => ({
      kind: at % 5,
      payload: Buffer.alloc(at % 7 === 0 ? 0 : random.below(at === 30 ? 5_000_000 : 3_000), at)
    }))
    const wire = Buffer.concat(sent.flatMap(({ kind, payload }) => [frameHead(kind, payload.length), payload]))
    const frames: { kind: number; payload: Buffer }[] = []
    const reader = new DirectFrameReader(5_000_000, (kind, payload) => {
      frames.push({ kind, payload })
    })
    for (let at = 0; at < wire.length;) {
      const piece = Buffer.from(wire.subarray(at, at + 1 + random.below(random.below(4) === 0 ? 400_000 : 10)))
      reader.push(piece)
      at += piece.length
      // Overwrite the buffer, as a socket does with its next read.
      piece.fill(0xff)
    }
    expect(frames).to.deep.equal(sent)
  })

  it('read most of each large frame directly into its payload', () => {
    const random = seededRandom(2)
    const sizes = [500_000, 3, 0, 20_000, 140_000, 5_000_000, 500_000, 500_000, 16_384, 7]
    const sent = sizes.map((size, at) => Buffer.alloc(size, `payload ${at}.`))
    const wire = Buffer.concat(sent.flatMap((payload) => [frameHead(1, payload.length), payload]))
    const payloads: Buffer[] = []
    const reader = new DirectFrameReader(5_000_000, (_kind, payload) => {
      payloads.push(payload)
    })
    const reusable = new Uint8Array(256 * 1024)
    let copiedBytes = 0
    for (let at = 0; at < wire.length;) {
      const buffer = reader.nextBuffer(reusable)
      const count = wire.copy(buffer, 0, at, at + 1 + random.below(random.below(2) === 0 ? 400_000 : 10))
      if (buffer.buffer === reusable.buffer) copiedBytes += count
      reader.push(buffer.subarray(0, count))
      reusable.fill(0xff)
      at += count
    }
    expect(payloads.map((payload, at) => payload.equals(sent[at]!))).to.deep.equal(sizes.map(() => true))
    expect(copiedBytes).to.be.below(wire.length / 10)
  })

  it('reject an oversized frame based on its declared length', () => {
    const reader = new DirectFrameReader(1_000, () => {
      throw new Error('no frame should be complete')
    })
    expect(() => {
      reader.push(frameHead(1, 1_001))
    }).to.throw(RangeError, '1001 bytes is larger than maxMessageBytes (1000)')
  })

  it('encode a message in parts without changing it or copying its data', () => {
    for (const sizes of [[], [0], [1], [200, 0, 70_000], [2_000_000]]) {
      const response: ReplicaResponse = { partitions: sizes.map((bytes, at) => push(at + 1, bytes)) }
      const parts = replicaResponseParts(response)
      expect(METHOD.decodeResponse(Buffer.concat(parts))).to.deep.equal(
        METHOD.decodeResponse(METHOD.encodeResponse(response))
      )
      for (const { batches } of response.partitions) {
        if (batches.length > 0) expect(parts.some((part) => part.buffer === batches.buffer)).to.equal(true)
      }
    }
  })

  it('encode replication updates like the generated encoder, at every varint length', () => {
    const values = [0, 1, 127, 128, 16_383, 16_384, 2 ** 31 - 1]
    const offsets = [...values, 2 ** 31, 2 ** 32 + 5, 2 ** 49, Number.MAX_SAFE_INTEGER]
    const partitions = [0, 1, 110, 127, 128, 2_048, 2_049, 0, 70_000, 16_370, 3_000, 5].flatMap((bytes, first) =>
      offsets.map((highWatermark, at) => ({
        subscription: values[(first + at) % values.length]!,
        status: null,
        leaderEpoch: values[at % values.length]!,
        highWatermark,
        logStartOffset: offsets[(first + at) % offsets.length]!,
        batches: new Uint8Array(bytes).fill(at),
        diverging: null
      }))
    )
    const decode = (bytes: Uint8Array) =>
      METHOD.decodeResponse(bytes).partitions.map((one) => ({
        ...one,
        batches: Buffer.from(one.batches).toString('hex')
      }))
    for (const sent of [partitions, partitions.slice(0, -offsets.length), [{ ...partitions[0]!, highWatermark: -1 }]]) {
      const parts = replicaResponseParts({ partitions: sent })
      expect(decode(Buffer.concat(parts))).to.deep.equal(decode(METHOD.encodeResponse({ partitions: sent })))
      for (const { batches } of sent) if (batches.length > 2_048) expect(parts).to.include(batches)
    }
  })

  it('encode a request with bulk data in one partition without altering the others', () => {
    const method = methods.data.produce
    const partition = { topic: 't', partition: 0, leaderEpoch: -1 }
    const records = { records: [{ offset: 0, timestamp: 5, key: null, value: Buffer.from('v'), headers: [] }] }
    const partitions = [{ ...partition, batch: new Uint8Array(50_000).fill(7) }, { ...partition, records }, partition]
    const [first, second, third] = method.decodeRequest(
      method.encodeRequest({ acks: 1, timeoutMs: 9, partitions } as never)
    ).partitions
    expect([first!.batch!.length, second!.batch, third!.batch]).to.deep.equal([50_000, undefined, undefined])
    expect(second!.records!.records).to.have.length(1)
  })

  for (const borrows of [true, false]) {
    it(`a large message is ${borrows ? 'freed after a handler that borrows it' : 'kept for its handler'}`, async () => {
      const network = grpcNetwork({ maxMessageBytes: 1_000_000 })
      const sent = push(7, 200_000)
      const listener = await network.listen('127.0.0.1:0', [
        stream(METHOD, (end) => {
          end.handle({ message: () => {}, close: () => {} })
          end.send({ partitions: [sent] })
        })
      ])
      const peer = network.dial(listener.address)
      try {
        const { batches, wasWhole } = await new Promise<{ batches: Uint8Array; wasWhole: boolean }>((resolve) => {
          peer.open(METHOD).handle({
            borrows,
            close: () => {},
            message: ({ partitions: [frames] }) => {
              resolve({ batches: frames!.batches, wasWhole: Buffer.compare(frames!.batches, sent.batches) === 0 })
            }
          })
        })
        expect([wasWhole, batches.length]).to.deep.equal([true, borrows ? 0 : 200_000])
      } finally {
        peer.close()
        await listener.close(0)
      }
    })
  }

  describe('on the gRPC port', () => {
    let listener: Listener
    let opened: MessageStream<ReplicaResponse, ReplicaRequest>[] = []
    const network = grpcNetwork({ maxMessageBytes: 10_000 })

    beforeEach(async () => {
      opened = []
      listener = await network.listen('127.0.0.1:0', [
        stream(METHOD, (end) => {
          opened.push(end)
          end.handle({ message: () => {}, close: () => {} })
        })
      ])
    })
    afterEach(() => listener.close(0))

    /** Sends raw bytes, and returns everything that the server sends until it closes the connection. */
    function sendRaw(...parts: readonly Uint8Array[]): Promise<string> {
      return new Promise((resolve) => {
        const received: Buffer[] = []
        const socket: Socket = connect(Number(listener.address.split(':')[1]), '127.0.0.1')
        socket.on('data', (bytes) => {
          received.push(bytes)
        })
        socket.on('error', () => {
          // A connection reset is also a valid outcome.
        })
        socket.once('close', () => {
          resolve(Buffer.concat(received).toString())
        })
        for (const part of parts) socket.write(part)
      })
    }
    const frame = (kind: number, text: string) => Buffer.concat([frameHead(kind, text.length), Buffer.from(text)])

    it('reports a stream that is not available on direct connections', async () => {
      const received = await sendRaw(frame(frameKind.open, `${methods.raft.exchange.path} here`))
      expect(received).to.include('Raft/Exchange is not available on direct connections')
      expect(opened).to.have.length(0)
    })

    it('does not start a stream on an open connection after the server has closed', async () => {
      const open = frame(frameKind.open, `${METHOD.path} here`)
      const dial = async () => {
        const socket = connect(Number(listener.address.split(':')[1]), '127.0.0.1')
        socket.on('error', () => {
          // A connection reset is also a valid outcome.
        })
        await once(socket, 'connect')
        return socket
      }
      // Open one connection that sends nothing and another that sends part of its first frame. The server accepts
      // connections in order, so a keepalive on the second connection proves that both have been accepted.
      const silent = await dial()
      const begun = await dial()
      begun.write(open.subarray(0, 7))
      await once(begun, 'data')
      const over = Promise.all([once(silent, 'close'), once(begun, 'close')])
      const closed = listener.close(5_000)
      silent.resume().write(open)
      begun.resume().write(open.subarray(7))
      await over
      await closed
      expect(opened).to.have.length(0)
    })

    it('closes a connection with malformed frames, and keeps serving others', async () => {
      const open = frame(frameKind.open, `${METHOD.path} here`)
      await sendRaw(Buffer.from('What is this?'))
      await sendRaw(open, frame(frameKind.failure, ''))
      await sendRaw(open, frameHead(frameKind.message, 10_001))
      expect(await sendRaw(open, frame(frameKind.message, '\xff\xff\xff'))).to.include('ReplicaRequest')
      expect(opened).to.have.length(3)
      const peer = network.dial(listener.address)
      const responded = new Promise((resolve) => {
        peer.open(METHOD).handle({ message: () => {}, close: resolve })
      })
      while (opened.length < 4)
        await new Promise((resolve) => {
          setTimeout(resolve, 1)
        })
      opened[3]!.end()
      expect(await responded).to.equal(undefined)
      peer.close()
    })

    it('rejects an oversized message, and a first frame above 1 KiB', async () => {
      const peer = grpcNetwork({ maxMessageBytes: 20_000 }).dial(listener.address)
      const closed = new Promise<string | undefined>((resolve) => {
        const end = peer.open(METHOD)
        end.handle({
          message: () => {},
          close: (error) => {
            resolve(error?.code)
          }
        })
        end.send({ open: null, subscribe: [], acks: [], unsubscribe: new Array<number>(12_000).fill(1) })
      })
      expect(await closed).to.equal('OVERSIZE')
      peer.close()
      const before = opened.length
      expect(await sendRaw(frameHead(frameKind.open, 1_025))).to.include(
        '1025 bytes is larger than the limit for the first frame (1024)'
      )
      expect(opened).to.have.length(before)
    })

    it('uses gRPC when a bearer token does not fit into the first frame', async () => {
      const authorization = `Bearer ${'x'.repeat(8_000)}`
      let received: string | undefined
      const server = await network.listen('127.0.0.1:0', [
        stream(METHOD, (end, caller) => {
          received = caller.authorization
          end.handle({ message: () => {}, close: () => {} })
          end.end()
        })
      ])
      const peer = grpcNetwork({ tls: { dial: undefined, authorization: () => authorization } }).dial(server.address)
      const error = await new Promise((resolve) => {
        peer.open(METHOD).handle({ message: () => {}, close: resolve })
      })
      peer.close()
      await server.close(0)
      expect(error).to.equal(undefined)
      expect(received).to.equal(authorization)
    })

    it('uses gRPC when the server does not serve the stream on direct connections', async () => {
      const older = await grpcNetwork({ direct: new Map() }).listen('127.0.0.1:0', [
        stream(METHOD, (end) => {
          end.handle({ message: () => {}, close: () => {} })
          end.end()
        })
      ])
      const peer = network.dial(older.address)
      const openStream = () =>
        new Promise<boolean>((resolve) => {
          peer.open(METHOD).handle({
            message: () => {},
            close: (error) => {
              resolve(error === undefined)
            }
          })
        })
      expect([await openStream(), await openStream(), await openStream()]).to.deep.equal([false, true, true])
      peer.close()
      await older.close(0)
    })

    it('uses gRPC when a proxy supports only HTTP/2', async () => {
      const begins: string[] = []
      const proxy = createServer((near) => {
        near.on('error', () => {
          // Ignore errors, because the client may close the connection at any time.
        })
        near.once('data', (first: Buffer) => {
          begins.push(first.subarray(0, 3).toString())
          if (begins.at(-1) !== 'PRI') {
            near.destroy()
            return
          }
          const far = connect(Number(listener.address.split(':')[1]), '127.0.0.1')
          far
            .on('error', () => {
              near.destroy()
            })
            .once('close', () => {
              near.destroy()
            })
          far.write(first)
          near.pipe(far).pipe(near)
        })
      })
      await once(proxy.listen(0, '127.0.0.1'), 'listening')
      const peer = network.dial(`127.0.0.1:${(proxy.address() as AddressInfo).port}`)
      const openStream = () =>
        new Promise<string | undefined>((resolve) => {
          peer.open(METHOD).handle({
            message: () => {},
            close: (error) => {
              resolve(error?.code)
            }
          })
        })
      expect(await openStream()).to.equal('UNAVAILABLE')
      const second = openStream()
      while (opened.length === 0)
        await new Promise((resolve) => {
          setTimeout(resolve, 1)
        })
      opened[0]!.end()
      expect([await second, begins[1]]).to.deep.equal([undefined, 'PRI'])
      peer.close()
      proxy.close()
    })
  })
})
