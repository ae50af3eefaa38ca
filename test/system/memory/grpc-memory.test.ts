// Tests that the gRPC listener applies the memory budget over real sockets. Only the budget runs on virtual time.

import { expect } from 'chai'
import { setTimeout as sleep } from 'node:timers/promises'

import { noop } from '../../../src/lib/base/async.ts'
import { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { stream, unary, type Listener } from '../../../src/lib/ports.ts'
import { frameKind } from '../../../src/lib/rpc/direct-frames.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { framed, RawClients } from './raw-clients.ts'

const MIB = 1024 * 1024
/** The reservation is made with the last of these bytes, so none arrives while the test advances the time. */
const START_BYTES = 5 + 64 * 1024
const { produce, produceStream } = methods.data

describe('memory budget of the gRPC listener', () => {
  const clients = new RawClients()
  const request = produce.encodeRequest({ partitions: [{ topic: 't', batch: Buffer.alloc(7 * MIB) }] } as never)
  let time: FakeTime
  let budget: MemoryBudget
  let listener: Listener
  let handled: number

  async function until(holds: () => boolean): Promise<void> {
    for (let tries = 0; !holds(); tries++) {
      expect(tries, String(holds)).to.be.below(5_000)
      await sleep(5)
      await time.advance(0)
    }
  }

  beforeEach(async () => {
    time = new FakeTime()
    handled = 0
    budget = new MemoryBudget({ clock: time, timers: time }, 32 * MIB, noop)
    const handle = () => {
      handled++
      return { partitions: [] }
    }
    const handlers = [
      unary(produce, () => Promise.resolve(handle())),
      stream(produceStream, (incoming) => incoming.handle({ message: handle, close: noop }))
    ]
    listener = await grpcNetwork().listen('127.0.0.1:0', handlers, budget)
  })

  afterEach(() => {
    clients.close()
    return listener.close(0)
  })

  for (const transport of ['unary call', 'HTTP/2 stream', 'direct connection']) {
    async function send(payload: Uint8Array, sentBytes?: number): Promise<void> {
      const isDirect = transport === 'direct connection'
      const { path } = transport === 'unary call' ? produce : produceStream
      const out = isDirect ? await clients.direct(listener.address, path) : clients.http2(listener.address, path)
      out.write(framed(isDirect ? frameKind.message : 0, payload).subarray(0, sentBytes))
      if (sentBytes === undefined && !isDirect) out.end()
    }

    it(`${transport}: a request waits until a stalled sender is evicted`, async () => {
      await send(request, START_BYTES)
      await until(() => budget.usedBytes === request.length)
      await send(request)
      await until(() => budget.pools.largeRequests.waitingCount === 1)
      expect(handled).to.equal(0)
      await time.advance(3_000)
      await until(() => handled === 1 && budget.usedBytes === 0)
    })

    it(`${transport}: abandoned and malformed requests release their memory`, async () => {
      await send(request, START_BYTES)
      await until(() => budget.usedBytes > 0)
      await send(Buffer.alloc(7 * MIB, 0xff))
      await until(() => budget.pools.largeRequests.waitingCount === 1)
      await time.advance(3_000)
      await until(() => budget.pools.largeRequests.waitingCount === 0 && budget.usedBytes === 0)
      await send(request, START_BYTES)
      await until(() => budget.usedBytes > 0)
      clients.close()
      await until(() => budget.usedBytes === 0)
      expect(handled).to.equal(0)
    })
  }
})
