// Tests unary calls through the Network port over real connections.

import { Client, credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js'
import { expect } from 'chai'
import { AssertionError } from '../../../../../src/lib/base/assert.ts'
import { service as health } from 'grpc-health-check'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'

import { ErrorCode, WeirError, weirError } from '../../../../../src/lib/base/error-code.ts'
import { hostOf } from '../../../../../src/lib/base/principal.ts'
import {
  NetworkError,
  unary,
  type Caller,
  type Handler,
  type Listener,
  type Peer
} from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { ListOffsetsRequest, ListOffsetsResponse } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../../support/failures.ts'

const METHOD = methods.data.listOffsets
const TIMEOUT_MS = 10_000
const REQUEST: ListOffsetsRequest = { partitions: [{ topic: 'orders', partition: 3, timestamp: 2 ** 53 - 1 }] }
const RESPONSE: ListOffsetsResponse = {
  partitions: [{ topic: 'orders', partition: 3, status: null, offset: -(2 ** 53 - 1), timestamp: -1, leaderEpoch: 0 }]
}

type ListOffsetsHandler = (request: ListOffsetsRequest, caller: Caller) => Promise<ListOffsetsResponse>

describe('calls over gRPC', () => {
  const unexpected: unknown[] = []
  const network = grpcNetwork({
    maxMessageBytes: 100_000,
    maxRequestBytes: 10_000,
    onInternalError: (error) => {
      unexpected.push(error)
    }
  })
  const listeners: Listener[] = []
  const peers: Peer[] = []

  afterEach(async () => {
    for (const peer of peers.splice(0)) peer.close()
    await Promise.all(listeners.splice(0).map((listener) => listener.close(0)))
    unexpected.length = 0
  })

  async function listen(handlers: readonly Handler[], address = '127.0.0.1:0'): Promise<Listener> {
    const listener = await network.listen(address, handlers)
    listeners.push(listener)
    return listener
  }

  function dial(address: string): Peer {
    const peer = network.dial(address)
    peers.push(peer)
    return peer
  }

  async function serve(run: ListOffsetsHandler): Promise<Peer> {
    return dial((await listen([unary(METHOD, run)])).address)
  }

  const call = (peer: Peer, request = REQUEST, timeoutMs = TIMEOUT_MS) => peer.call(METHOD, request, timeoutMs)

  it('delivers a request and its response', async () => {
    let received: ListOffsetsRequest | undefined
    const peer = await serve(async (request) => {
      received = request
      return RESPONSE
    })
    expect(await call(peer)).to.deep.equal(RESPONSE)
    expect(received).to.deep.equal(REQUEST)
  })

  it("passes the caller's address, the target address and the remaining time to the handler", async () => {
    let caller: Caller | undefined
    const peer = await serve(async (_request, from) => {
      caller = from
      return RESPONSE
    })
    await call(peer)
    expect(caller!.peer).to.match(/^127\.0\.0\.1:\d+$/)
    expect(caller!.dialled).to.equal(peer.address)
    expect(caller!.timeoutMs).to.be.greaterThan(0).and.at.most(TIMEOUT_MS)
    expect(caller!.signal.aborted).to.equal(false)
  })

  it('delivers an error with its code, hint and leader', async () => {
    const fault = {
      code: ErrorCode.NOT_CONTROLLER,
      message: 'ask “2”',
      hint: 'there',
      leader: { id: 2, address: 'c2:1', leaderEpoch: 3 }
    }
    const peer = await serve(() => Promise.reject(new WeirError(fault)))
    const error = await failureOf(call(peer))
    expect(error).to.be.instanceOf(WeirError)
    expect((error as WeirError).fault()).to.deep.equal(fault)
    expect(unexpected).to.deep.equal([])
  })

  for (const thrown of [new TypeError('a secret is not a function'), new AssertionError('a secret holds')]) {
    it(`reports a ${thrown.name} in a handler, and responds with a generic UNKNOWN_SERVER_ERROR`, async () => {
      const failure = await failureOf(call(await serve(() => Promise.reject(thrown))))
      expect(failure).to.be.instanceOf(WeirError).with.property('name', 'UNKNOWN_SERVER_ERROR')
      expect(String(failure)).not.to.include('secret')
      expect(unexpected).to.deep.equal([thrown])
    })
  }

  it("times out, and aborts the handler's signal", async () => {
    const aborts: Promise<unknown>[] = []
    const peer = await serve(
      (_request, { signal }) =>
        new Promise(() => {
          if (!signal.aborted) aborts.push(new Promise((resolve) => signal.addEventListener('abort', resolve)))
        })
    )
    // On a busy machine, a call can time out before it reaches the handler.
    for (const timeoutMs of [50, 500, 5_000]) {
      expect(await failureOf(call(peer, REQUEST, timeoutMs)))
        .to.be.instanceOf(NetworkError)
        .with.property('code', 'TIMEOUT')
      if (aborts.length > 0) break
    }
    expect(await Promise.all(aborts)).not.to.have.length(0)
  })

  it('uses a default deadline of 30 s, or 660 s for requests that specify a wait time', async () => {
    const left: number[] = []
    const recordTimeout = (_request: unknown, { timeoutMs }: Caller) => {
      left.push(timeoutMs)
      return Promise.resolve({ partitions: [] })
    }
    const { fetch, produce } = methods.data
    const { address } = await listen([
      unary(METHOD, recordTimeout),
      unary(fetch, recordTimeout),
      unary(produce, recordTimeout)
    ])
    for (const { path } of [METHOD, fetch, produce]) expect(await callWithoutDeadline(address, path)).to.equal(null)
    expect(left).to.deep.equal([30_000, 660_000, 660_000])
  })

  it("fails a call when the default deadline passes, and aborts the handler's signal", async () => {
    const { address } = await listen([
      unary(
        METHOD,
        (_request, { signal }) =>
          new Promise((resolve) => {
            signal.addEventListener('abort', () => {
              resolve(RESPONSE)
            })
          })
      )
    ])
    // The default deadline is 30 s, so this test speeds up the clock.
    const { setTimeout: wait } = globalThis
    globalThis.setTimeout = ((fire: () => void, ms: number) => wait(fire, ms === 30_000 ? 20 : ms)) as typeof wait
    try {
      const error = await callWithoutDeadline(address, METHOD.path)
      expect(error).to.have.property('code', status.DEADLINE_EXCEEDED)
      expect(error?.details).to.contain('30000 ms')
      expect(String(error?.metadata.get('weir-error')[0])).to.contain('grpc-timeout')
    } finally {
      globalThis.setTimeout = wait
    }
  })

  it('rejects a malformed request', async () => {
    const peer = await serve(async () => RESPONSE)
    for (const bytes of [[0xff], [0x0a, 12, 0x20, ...new Array<number>(10).fill(0x80), 0x01]]) {
      const raw = { ...METHOD, encodeRequest: () => Uint8Array.from(bytes) }
      const error = await failureOf(peer.call(raw, REQUEST, TIMEOUT_MS))
      expect(error).to.be.instanceOf(WeirError).with.property('name', 'INVALID_REQUEST')
    }
    const unknownForm = { ...METHOD, path: methods.data.fetch.path, encodeRequest: () => Uint8Array.from([0x20, 9]) }
    const fetcher = dial((await listen([unary(methods.data.fetch, async () => ({ partitions: [] }))])).address)
    const error = await failureOf(fetcher.call(unknownForm, REQUEST, TIMEOUT_MS))
    expect(error).to.be.instanceOf(WeirError).with.property('name', 'INVALID_REQUEST')
    expect((error as Error).message).to.contain('FetchForm')
  })

  it('rejects a malformed response as UNAVAILABLE', async () => {
    const peer = await serve(async () => RESPONSE)
    const raw = {
      ...METHOD,
      decodeResponse: () => {
        throw new RangeError('garbled')
      }
    }
    const error = await failureOf(peer.call(raw, REQUEST, TIMEOUT_MS))
    expect(error).to.be.instanceOf(NetworkError).with.property('code', 'UNAVAILABLE')
    expect((error as Error).message).to.contain('garbled')
  })

  it('rejects an unknown method', async () => {
    const peer = await serve(async () => RESPONSE)
    const error = await failureOf(
      peer.call(
        methods.data.fetch,
        {
          maxWaitMs: 0,
          minBytes: 0,
          maxBytes: 0,
          form: 0,
          partitions: []
        },
        TIMEOUT_MS
      )
    )
    expect(error).to.be.instanceOf(WeirError).with.property('name', 'UNSUPPORTED_VERSION')
  })

  it('enforces the size limits for sent requests, received requests and responses', async () => {
    const request = (bytes: number) => ({ partitions: [{ topic: 'x'.repeat(bytes), partition: 0, timestamp: 0 }] })
    const large = { partitions: [{ ...RESPONSE.partitions[0]!, topic: 'x'.repeat(200_000) }] }
    const peer = await serve(async ({ partitions }) => (partitions.length === 0 ? large : RESPONSE))
    expect(await call(peer, request(9_000))).to.deep.equal(RESPONSE)
    for (const oversized of [request(200_000), request(11_000), { partitions: [] }]) {
      const error = await failureOf(call(peer, oversized))
      expect(error).to.be.instanceOf(NetworkError).with.property('code', 'OVERSIZE')
      expect((error as Error).message).to.contain('larger than max')
    }
    expect(await call(peer)).to.deep.equal(RESPONSE)
  })

  it('fails immediately while no server is listening, and succeeds once one is', async () => {
    const { address } = await listen([])
    await listeners.pop()!.close(0)
    const peer = dial(address)
    for (let attempt = 0; attempt < 3; attempt++) {
      // A call that waited for its deadline would fail with a different code.
      expect(await failureOf(call(peer, REQUEST, 60_000)))
        .to.be.instanceOf(NetworkError)
        .with.property('code', 'UNAVAILABLE')
    }
    await listen([unary(METHOD, async () => RESPONSE)], address)
    for (;;) {
      const outcome = await call(peer).catch((error: unknown) => error)
      if (!(outcome instanceof NetworkError)) return expect(outcome).to.deep.equal(RESPONSE)
      await new Promise((resolve) => {
        setTimeout(resolve, 10)
      })
    }
  })

  it('fails a call whose server dies', async () => {
    let arrived: (() => void) | undefined
    const running = new Promise<void>((resolve) => {
      arrived = resolve
    })
    const peer = await serve(
      () =>
        new Promise(() => {
          arrived!()
        })
    )
    const failure = failureOf(call(peer))
    await running
    await listeners[0]!.close(0)
    expect(await failure)
      .to.be.instanceOf(NetworkError)
      .with.property('code', 'UNAVAILABLE')
  })

  it('finishes calls in progress before closing, within the grace period', async () => {
    let arrived: (() => void) | undefined
    let respond: ((response: ListOffsetsResponse) => void) | undefined
    const running = new Promise<void>((resolve) => {
      arrived = resolve
    })
    const peer = await serve(
      () =>
        new Promise((resolve) => {
          respond = resolve
          arrived!()
        })
    )
    const response = call(peer)
    await running
    const closed = listeners[0]!.close(TIMEOUT_MS)
    respond!(RESPONSE)
    expect(await response).to.deep.equal(RESPONSE)
    await closed
    expect(await failureOf(call(peer)))
      .to.be.instanceOf(NetworkError)
      .with.property('code', 'UNAVAILABLE')
  })

  it('fails current and later calls when the peer is closed', async () => {
    let arrived: (() => void) | undefined
    const running = new Promise<void>((resolve) => {
      arrived = resolve
    })
    const peer = await serve(
      () =>
        new Promise(() => {
          arrived!()
        })
    )
    const failure = failureOf(call(peer))
    await running
    peer.close()
    peer.close()
    for (const error of [await failure, await failureOf(call(peer))]) {
      expect(error).to.be.instanceOf(NetworkError).with.property('code', 'UNAVAILABLE')
      expect((error as Error).message).to.contain('closed locally')
    }
  })

  it('reports why it cannot listen or connect', async () => {
    const { address } = await listen([])
    expect(await failureOf(network.listen(address, [])))
      .to.be.instanceOf(NetworkError)
      .with.property('code', 'EADDRINUSE')
    expect(await failureOf(network.listen('nonsense', [])))
      .to.be.instanceOf(NetworkError)
      .with.property('code', 'INVALID_ADDRESS')
    expect(await failureOf(call(dial('nonsense'))))
      .to.be.instanceOf(NetworkError)
      .with.property('code', 'INVALID_ADDRESS')
  })

  it('reports the assigned port', async () => {
    const { address } = await listen([])
    expect(address).to.match(/^127\.0\.0\.1:[1-9]\d*$/)
  })

  it('serves the standard health service without a deadline', async () => {
    const listener = await listen([unary(METHOD, async () => RESPONSE)])
    const client = new Client(listener.address, credentials.createInsecure())
    const check = (service: string) =>
      new Promise<number>((resolve, reject) => {
        const request = Buffer.from([0x0a, service.length, ...Buffer.from(service)])
        client.makeUnaryRequest(
          '/grpc.health.v1.Health/Check',
          (bytes: Buffer) => bytes,
          (bytes) => bytes,
          request,
          new Metadata(),
          (error, response) => {
            if (error === null) resolve(response![1]!)
            else reject(error)
          }
        )
      })
    const SERVING = 1
    const NOT_SERVING = 2
    expect([await check(''), await check('weir.v1.Data')]).to.deep.equal([SERVING, SERVING])
    listener.setServing(false)
    expect([await check(''), await check('weir.v1.Data')]).to.deep.equal([NOT_SERVING, NOT_SERVING])
    expect(await check('liveness')).to.equal(SERVING)
    listener.setServing(true)
    expect(await check('')).to.equal(SERVING)
    expect(await failureOf(check('weir.v1.Raft'))).to.have.property('code', status.NOT_FOUND)
    client.close()
  })

  it('supports the standard List and Watch health methods', async () => {
    const listener = await listen([unary(METHOD, async () => RESPONSE)])
    const client = new Client(listener.address, credentials.createInsecure())
    const list = health['List']!
    const watch = health['Watch']!
    const listed = await new Promise((resolve) => {
      client.makeUnaryRequest(list.path, list.requestSerialize, list.responseDeserialize, {}, (error, response) => {
        resolve(error ?? response)
      })
    })
    const serving = { status: 'SERVING' }
    expect(listed).to.deep.equal({ statuses: { '': serving, liveness: serving, 'weir.v1.Data': serving } })
    const watching = (service: string) =>
      client
        .makeServerStreamRequest(watch.path, watch.requestSerialize, watch.responseDeserialize, { service })
        .on('error', () => {})
    const unknown = watching('none')
    expect(await once(unknown, 'data')).to.deep.equal([{ status: 'SERVICE_UNKNOWN' }])
    const known = watching('weir.v1.Data')
    expect(await once(known, 'data')).to.deep.equal([serving])
    listener.setServing(false)
    expect(await once(known, 'data')).to.deep.equal([{ status: 'NOT_SERVING' }])
    for (const one of [known, unknown]) one.cancel()
    client.close()
  })

  it('lists its services, including health, by reflection in a form that Go tools accept @slow', async () => {
    const { address } = await listen([unary(METHOD, async () => RESPONSE)])
    const client = new Client(address, credentials.createInsecure())
    const same = (bytes: Buffer): Buffer => bytes
    const stream = client.makeBidiStreamRequest('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', same, same)
    const reflect = (field: number, text: string) =>
      new Promise<string>((resolve, reject) => {
        stream.once('data', (bytes: Buffer) => {
          resolve(bytes.toString('latin1'))
        })
        stream.once('error', reject)
        stream.write(Buffer.from([field * 8 + 2, text.length, ...Buffer.from(text)]))
      })
    const LIST_SERVICES = 7
    const FILE_CONTAINING_SYMBOL = 4
    expect(await reflect(LIST_SERVICES, ''))
      .to.contain('weir.v1.Data')
      .and.to.contain('grpc.health.v1.Health')
      .and.to.not.contain('weir.v1.Raft')
    // Go tools reject the descriptor unless the entry type of the map field `statuses` has exactly this name.
    expect(await reflect(FILE_CONTAINING_SYMBOL, 'grpc.health.v1.Health')).to.contain('StatusesEntry')
    expect(await reflect(FILE_CONTAINING_SYMBOL, 'weir.v1.Data'))
      .to.contain('leader_epoch')
      .and.not.to.contain('leaderEpoch')
    stream.end()
    client.close()
  })

  it('fails only the reflection stream that carries a malformed message', async () => {
    const peer = await serve(async () => RESPONSE)
    const client = new Client(peer.address, credentials.createInsecure())
    const same = (bytes: Buffer): Buffer => bytes
    const stream = client.makeBidiStreamRequest('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', same, same)
    stream.resume().write(Buffer.from([0xff]))
    const [error] = (await once(stream, 'error')) as [ServiceError]
    client.close()
    expect(error.code).to.equal(status.INVALID_ARGUMENT)
    expect(await call(peer)).to.deep.equal(RESPONSE)
  })

  it('separates the port from the IPv6 address of a caller', async function () {
    if (
      !Object.values(networkInterfaces())
        .flat()
        .some((one) => one?.address === '::1')
    )
      this.skip()
    let host = ''
    const { address } = await listen(
      [
        unary(METHOD, async (_request, caller) => {
          host = hostOf(caller.peer)
          return RESPONSE
        })
      ],
      '[::1]:0'
    )
    await call(dial(address))
    expect(host).to.equal('::1')
  })

  it('rejects a duplicate handler for a method', async () => {
    const handler = unary(METHOD, () => Promise.reject(weirError('UNSUPPORTED_VERSION', 'never')))
    expect(await failureOf(network.listen('127.0.0.1:0', [handler, handler]))).to.have.property(
      'name',
      'AssertionError'
    )
  })
})

/** Sends an empty request without a deadline, as most clients do by default. Resolves with the error, or null. */
async function callWithoutDeadline(address: string, path: string): Promise<ServiceError | null> {
  const client = new Client(address, credentials.createInsecure())
  const same = (bytes: Buffer): Buffer => bytes
  try {
    return await new Promise((resolve) => {
      client.makeUnaryRequest(path, same, same, Buffer.alloc(0), resolve)
    })
  } finally {
    client.close()
  }
}
