// Tests the HTTP/2 windows of the gRPC listener, by counting round trips and the bytes that a client may send.

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { MemoryBudget } from '../../../../../src/lib/base/memory/memory-budget.ts'
import { stream, unary } from '../../../../../src/lib/ports.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { DEFAULT_WINDOW, type FrameClient } from './frame-client.ts'
import { eventually, listenerFixture } from './listener-fixture.ts'

const KIB = 1024
const MIB = 1024 * KIB
/** What a paused stream holds with the default window, including the buffer of a Node.js stream. */
const PAUSED_STREAM_BYTES = 144 * KIB
const { produce, produceStream } = methods.data
const time = new FakeTime()
const RESPONSE = { partitions: [] }

const request = (bytes: number) =>
  produce.encodeRequest({ partitions: [{ topic: 't', batch: Buffer.alloc(bytes) }] } as never)

function newBudget(bytes: number): MemoryBudget {
  return new MemoryBudget({ clock: time, timers: time }, bytes, noop)
}

/** Returns the number of round trips in which the client sent anything, until it has finished or is blocked. */
async function upload(client: FrameClient): Promise<number> {
  for (let roundTrips = 0; ; roundTrips++) {
    const before = client.sentBytes
    await client.roundTrip()
    if (client.sentBytes === before) return roundTrips
  }
}

function call(client: FrameClient, calls: number, bytes: number, path = produce.path): void {
  for (let count = 0; count < calls; count++) client.queue(client.open(path), request(bytes), true)
}

describe('HTTP/2 receive windows', () => {
  const { listen } = listenerFixture('receive-windows')
  const accepting = unary(produce, () => Promise.resolve(RESPONSE))

  function pausedStreams() {
    const resumes: (() => void)[] = []
    const state = { received: 0, resume: () => resumes.forEach((resume) => resume()) }
    const handler = stream(produceStream, (incoming) => {
      incoming.pause()
      incoming.handle({
        message: () => {
          state.received++
        },
        close: noop
      })
      resumes.push(() => incoming.resume())
    })
    return { handler, state }
  }

  for (const [node, memory] of [
    ['a broker', () => ({ memory: newBudget(512 * MIB) })],
    ['a node without a budget', () => ({})]
  ] as const) {
    it(`let a request of 4 MB reach ${node} in two round trips`, async () => {
      const client = (await listen([accepting], memory())).connect()
      call(client, 1, 4_000_000)
      expect([await upload(client), client.unsentBytes]).to.deep.equal([2, 0])
    })
  }

  it('let many small calls share a round trip, without reserving memory', async () => {
    const memory = newBudget(512 * MIB)
    const client = (await listen([accepting], { memory })).connect()
    await client.roundTrip()
    call(client, 100, 30 * KIB)
    expect([await upload(client), client.unsentBytes]).to.deep.equal([1, 0])
    expect([client.streamWindow, memory.pools.largeRequests.usedBytes]).to.deep.equal([DEFAULT_WINDOW, 0])
  })

  it('open only after authentication', async () => {
    const authenticated = deferred<void>()
    const handler = { ...accepting, authenticate: () => authenticated.promise }
    const client = (await listen([handler], { isSecure: true })).connect()
    call(client, 1, 4_000_000)
    await upload(client)
    expect(client.sentBytes).to.be.at.most(PAUSED_STREAM_BYTES)
    expect(Math.max(client.streamWindow, client.connectionWindow)).to.equal(DEFAULT_WINDOW)
    authenticated.resolve()
    await client.roundTrip()
    expect([await upload(client), client.unsentBytes]).to.deep.equal([1, 0])
  })

  it('bound what the paused streams of all connections hold, and lose nothing @slow', async () => {
    const connections = 6
    const streams = 8
    const memory = newBudget(128 * MIB)
    const pool = memory.pools.largeRequests
    const { handler, state } = pausedStreams()
    const listener = await listen([handler], { memory })
    const clients = Array.from({ length: connections }, listener.connect)
    for (const client of clients) {
      call(client, streams, 1.5 * MIB, produceStream.path)
      await upload(client)
    }
    const excess = clients.map(({ sentBytes }) => Math.max(sentBytes - streams * PAUSED_STREAM_BYTES, 0))
    expect(excess[0]).to.be.above(MIB)
    expect(excess.reduce((sum, bytes) => sum + bytes)).to.be.at.most(pool.usedBytes)
    expect(pool.usedBytes).to.be.below(pool.limitBytes / 4)
    state.resume()
    await eventually(
      () => state.received === connections * streams && memory.usedBytes === 0,
      async () => {
        await Promise.all(clients.map(upload))
        await time.advance(0)
      }
    )
    expect(listener.warnings).to.deep.equal([])
  })

  it('disconnect a client that ignores their closing, and release its memory', async () => {
    const memory = newBudget(32 * MIB)
    const listener = await listen([accepting, pausedStreams().handler], { memory })
    const client = listener.connect()
    call(client, 1, MIB)
    await upload(client)
    client.ignoresSettings = true
    call(client, 20, MIB, produceStream.path)
    await upload(client)
    expect(listener.warnings.join()).to.contain('ignored the HTTP/2 window size')
    await eventually(() => client.socket.destroyed && memory.usedBytes === 0)
  })

  it('are shared in turns if more connections need them than the budget allows @slow', async () => {
    const listener = await listen([accepting], { memory: newBudget(32 * MIB) })
    const clients = Array.from({ length: 4 }, listener.connect)
    const served = new Set<FrameClient>()
    await eventually(
      () => served.size === clients.length,
      async () => {
        for (const client of clients) {
          call(client, 1, 100 * KIB)
          await upload(client)
          if (client.streamWindow > DEFAULT_WINDOW) served.add(client)
        }
      }
    )
  })

  it('do not stall a stream that has used more than the default window when they close @slow', async () => {
    const { handler, state } = pausedStreams()
    const client = (await listen([handler])).connect()
    const id = client.open(produceStream.path)
    await client.roundTrip()
    state.resume()
    for (const received of [1, 2]) {
      client.queue(id, request(MIB))
      await upload(client)
      expect(client.unsentBytes).to.equal(0)
      await eventually(() => state.received === received && client.streamWindow === DEFAULT_WINDOW)
      await client.roundTrip()
    }
  })

  for (const isSecure of [false, true]) {
    it(`do not deadlock with a client that reads only after it has written, TLS: ${isSecure} @slow`, async () => {
      let received = 0
      let respond = noop
      const handler = stream(produceStream, (incoming) => {
        incoming.handle({
          message: () => {
            received++
          },
          close: noop
        })
        respond = () => void incoming.send({ partitions: [{ topic: 'x'.repeat(48 * MIB) }] } as never)
      })
      const client = (await listen([{ ...handler, authenticate: () => Promise.resolve() }], { isSecure })).connect()
      const id = client.open(produceStream.path)
      client.queue(id, request(100 * KIB))
      await upload(client)
      client.socket.pause()
      respond()
      await eventually(() => client.socket.readableLength > 0)
      client.queue(id, request(7 * MIB))
      client.flush()
      await eventually(() => client.socket.writableLength === 0)
      client.socket.resume()
      await eventually(
        () => received === 2,
        () => client.flush()
      )
      // The listener still reads once its write has completed.
      await eventually(() => client.socket.bytesRead > 48 * MIB)
      await client.roundTrip()
      expect(client.socket.destroyed).to.equal(false)
    })
  }
})
