// Tests the listener against the specification of gRPC over HTTP/2, and against the habits of client libraries.

import { once } from 'node:events'
import { connect, constants, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2'
import { deflateSync, gzipSync } from 'node:zlib'

import { status } from '@grpc/grpc-js'
import { expect } from 'chai'
import protobuf from 'protobufjs'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { fault } from '../../../../../src/lib/base/error-code.ts'
import { stream, unary, type Handler, type MessageStream } from '../../../../../src/lib/ports.ts'
import { frameHead } from '../../../../../src/lib/rpc/direct-frames.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { eventually, listenerFixture } from './listener-fixture.ts'

const { produce, produceStream } = methods.data
const { subscribe } = methods.records
const EMPTY = new Uint8Array(0)
const DAY_MS = 86_400_000
const LARGE = { partitions: [{ topic: 'x'.repeat(100_000) }] } as never
const LARGE_BYTES = 5 + produceStream.encodeResponse(LARGE).length

const framed = (message: Uint8Array, isCompressed = false) =>
  Buffer.concat([frameHead(Number(isCompressed), message.length), message])

describe('gRPC over HTTP/2', () => {
  const { afterTest, listen } = listenerFixture('grpc-protocol')

  /** Starts a call, whose response is not read until `request.resume` is called. */
  async function start(handler: Handler, headers: OutgoingHttpHeaders = {}) {
    const listener = await listen([handler])
    const session = connect(`http://${listener.address}`).on('error', noop)
    afterTest(() => session.destroy())
    const base = { ':method': 'POST', ':path': handler.method.path, 'content-type': 'application/grpc', te: 'trailers' }
    const request = session.request({ ...base, ...headers }).on('error', noop)
    const seen: { headers?: IncomingHttpHeaders; trailers?: IncomingHttpHeaders; chunks: Buffer[] } = { chunks: [] }
    request.on('response', (received) => {
      seen.headers = received
      if ('grpc-status' in received) seen.trailers = received
    })
    request.on('trailers', (received: IncomingHttpHeaders) => void (seen.trailers = received))
    request.pause().on('data', (chunk: Buffer) => void seen.chunks.push(chunk))
    /** Reads the response, and returns its status. */
    const finish = async (): Promise<number> => {
      request.resume()
      await eventually(() => seen.trailers !== undefined && request.readableEnded)
      return Number(seen.trailers!['grpc-status'])
    }
    return { listener, session, request, seen, finish }
  }

  async function startStream(method: typeof produceStream | typeof subscribe, headers?: OutgoingHttpHeaders) {
    const opened = deferred<MessageStream<never, never>>()
    const server = { received: 0, isClosed: false }
    const handler = stream(method as typeof produceStream, (incoming) => {
      incoming.handle({
        message: () => {
          server.received++
        },
        close: () => void (server.isClosed = true)
      })
      opened.resolve(incoming)
    })
    return { ...(await start(handler, headers)), server, incoming: await opened.promise }
  }

  describe('deadlines', () => {
    async function timeoutMsOf(timeout: string): Promise<number> {
      const seen = deferred<number>()
      const handler = unary(produce, (_request, caller) => {
        seen.resolve(caller.timeoutMs)
        return Promise.resolve({ partitions: [] })
      })
      const { request, finish } = await start(handler, { 'grpc-timeout': timeout })
      request.end(framed(EMPTY))
      expect(await finish(), timeout).to.equal(status.OK)
      return seen.promise
    }

    it('are accepted in every unit', async () => {
      const expected = { '2H': 7_200_000, '3M': 180_000, '100S': 100_000, '100000m': 100_000, '99999999u': 99_999 }
      for (const [timeout, ms] of Object.entries(expected)) expect(await timeoutMsOf(timeout)).to.be.within(ms / 2, ms)
    })

    // grpc-js rounds 99999999.5 ms up to nine digits. The others are 30 days, 2^32 ms, and the maxima of Go and Java.
    for (const timeout of ['100000000m', '2592000S', '4294968S', '2562048H', '99999999H']) {
      it(`do not overflow at ${timeout}`, async () => {
        expect(await timeoutMsOf(timeout)).to.be.above(DAY_MS)
        const { finish, incoming, request, server } = await startStream(produceStream, { 'grpc-timeout': timeout })
        for (const count of [1, 2, 3]) {
          request.write(framed(EMPTY))
          await eventually(() => server.received === count)
        }
        incoming.end()
        expect(await finish()).to.equal(status.OK)
      })
    }

    for (const timeout of ['1n', '999u', '0m']) {
      it(`give a handler a positive timeout or no call at ${timeout}`, async () => {
        const timeouts: number[] = []
        const handler = unary(produce, (_request, caller) => {
          timeouts.push(caller.timeoutMs)
          return new Promise(noop)
        })
        const { request, finish } = await start(handler, { 'grpc-timeout': timeout })
        request.end(framed(EMPTY))
        expect(await finish()).to.equal(status.DEADLINE_EXCEEDED)
        expect(timeouts).not.to.include(0)
      })
    }

    it('end a stream whose client is not reading, after the messages that were written', async () => {
      const { finish, incoming, seen, server } = await startStream(produceStream, { 'grpc-timeout': '300m' })
      for (let count = 0; count < 20; count++) incoming.send(LARGE)
      await eventually(() => server.isClosed)
      expect(await finish()).to.equal(status.DEADLINE_EXCEEDED)
      expect(Buffer.concat(seen.chunks).length % LARGE_BYTES).to.equal(0)
    })
  })

  describe('response headers of Subscribe', () => {
    it('are sent to a client that waits for them before its first message @slow', async () => {
      const { request, seen, server } = await startStream(subscribe)
      await eventually(() => seen.headers !== undefined)
      request.write(framed(EMPTY))
      await eventually(() => server.received === 1)
    })

    it('are not sent before an error, so that a retry policy applies @slow', async () => {
      const { finish, incoming, request, seen, server } = await startStream(subscribe)
      request.write(framed(EMPTY))
      await eventually(() => server.received === 1)
      const later = await startStream(subscribe)
      await eventually(() => later.seen.headers !== undefined)
      incoming.destroy(fault('BROKER_NOT_AVAILABLE', 'shutting down'))
      expect([await finish(), seen.headers]).to.deep.equal([status.UNAVAILABLE, seen.trailers])
    })
  })

  it('delivers a backlog and then the error to a slow client that keeps sending, also during a shutdown', async () => {
    const { finish, incoming, listener, request, seen, session } = await startStream(produceStream)
    for (let count = 0; count < 20; count++) incoming.send(LARGE)
    incoming.destroy(fault('BROKER_NOT_AVAILABLE', 'shutting down'))
    const closed = listener.close(60_000)
    const [code, lastStreamId] = (await once(session, 'goaway')) as [number, number]
    expect([code, lastStreamId]).to.deep.equal([constants.NGHTTP2_NO_ERROR, request.id])
    request.write(framed(EMPTY))
    expect([await finish(), Buffer.concat(seen.chunks).length]).to.deep.equal([status.UNAVAILABLE, 20 * LARGE_BYTES])
    request.end()
    await closed
  })

  it('reports an invalid request on a stream whose responses are backed up', async () => {
    const { finish, incoming, request, session } = await startStream(produceStream)
    for (let count = 0; count < 20; count++) incoming.send(LARGE)
    await new Promise((resolve) => {
      request.write(frameHead(0, 2 ** 30), () => session.ping(resolve))
    })
    expect(await finish()).to.equal(status.RESOURCE_EXHAUSTED)
  })

  for (const code of ['NGHTTP2_CANCEL', 'NGHTTP2_NO_ERROR'] as const) {
    it(`notices the reset of a paused stream with ${code}`, async () => {
      let isClosed = false
      const handler = stream(produceStream, (incoming) => {
        incoming.pause()
        incoming.handle({ message: noop, close: () => void (isClosed = true) })
      })
      const client = (await listen([handler])).connect()
      const id = client.open(produceStream.path)
      client.queue(id, EMPTY)
      await client.roundTrip()
      client.reset(id, constants[code])
      await eventually(() => isClosed)
    })
  }

  describe('compression', () => {
    const handler = unary(produce, ({ timeoutMs }) => {
      expect(timeoutMs).to.equal(7)
      return Promise.resolve({ partitions: [] })
    })
    const message = produce.encodeRequest({ acks: 1, timeoutMs: 7, partitions: [] })

    for (const [encoding, compress] of Object.entries({ gzip: gzipSync, deflate: deflateSync })) {
      it(`accepts ${encoding}`, async () => {
        const { request, finish } = await start(handler, { 'grpc-encoding': encoding })
        request.end(framed(compress(message), true))
        expect(await finish()).to.equal(status.OK)
      })
    }

    it('lists the accepted encodings when it rejects another one', async () => {
      const { request, finish, seen } = await start(handler, { 'grpc-encoding': 'zstd' })
      request.end(framed(message, true))
      expect(await finish()).to.equal(status.UNIMPLEMENTED)
      expect(seen.headers!['grpc-accept-encoding']).to.equal('identity,deflate,gzip')
    })
  })

  it('rejects other content types with HTTP status 415', async () => {
    const { seen } = await start(stream(produceStream, noop), { 'content-type': 'application/json' })
    await eventually(() => seen.headers !== undefined)
    expect(seen.headers![':status']).to.equal(415)
  })

  it('describes the type of its error details by reflection @slow', async () => {
    const path = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'
    const { request, finish, seen } = await start(stream(subscribe, noop), { ':path': path })
    const fileContainingSymbol = 0x22
    request.end(framed(protobuf.Writer.create().uint32(fileContainingSymbol).string('google.rpc.ErrorInfo').finish()))
    expect(await finish()).to.equal(status.OK)
    expect(Buffer.concat(seen.chunks).toString('latin1')).to.match(/reason.*domain.*MetadataEntry/s)
  })
})
