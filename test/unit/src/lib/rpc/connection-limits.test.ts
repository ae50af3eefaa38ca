// Tests the connection limits of the gRPC port and the HTTP endpoint.

import { once } from 'node:events'
import { connect as connectHttp2, type Settings } from 'node:http2'
import { connect as connectTcp, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'

import { expect } from 'chai'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { deferred, noop, withTimeout } from '../../../../../src/lib/base/async.ts'
import { secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { startEndpoint } from '../../../../../src/lib/observe/endpoint.ts'
import { Certificates } from '../../../../../src/lib/os/certificates.ts'
import { systemTimers } from '../../../../../src/lib/os/system.ts'
import { stream, unary, type Handler } from '../../../../../src/lib/ports.ts'
import type { ListenerLimits } from '../../../../../src/lib/rpc/connection-limits.ts'
import { frameHead, frameKind } from '../../../../../src/lib/rpc/direct-frames.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { ServerTls } from '../../../../../src/lib/rpc/node-certificate.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'
import { until } from '../../../../support/ledger.ts'
import { scratch } from '../../../../support/scratch.ts'

const CALL_MS = 5_000
const { knownEpoch } = methods.replica
const REQUEST = knownEpoch.decodeRequest(new Uint8Array(0))
const HANDLER = {
  ...unary(knownEpoch, () => Promise.resolve({ leaderEpoch: 7 })),
  authenticate: () => Promise.resolve()
}

describe('connection limits', () => {
  const newDir = scratch('connection-limits')
  const cleanUps: (() => unknown)[] = []
  let tls: ServerTls
  let node: Certificates
  let noCertificate: Certificates
  let reasons: string[]

  before(async () => {
    const secured = await secureNodes(newDir(), 'c1', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 30)
    const { 'tls.cert.file': cert = '', 'tls.ca.file': ca = '' } = secured.get('broker-1')!
    node = new Certificates({ cert, key: cert, ca, crl: '' })
    noCertificate = new Certificates({ cert: '', key: '', ca, crl: '' })
    tls = { certificates: node, clusterId: 'c1', allowsPlain: false, needsCertificate: false, onRejected: noop }
  })
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).toReversed()) await cleanUp()
  })

  async function listen(
    limits: Partial<ListenerLimits>,
    accept?: ServerTls,
    handler: Handler = HANDLER
  ): Promise<string> {
    reasons = []
    const listener = await grpcNetwork({
      tls: { dial: undefined, accept },
      limits: {
        connections: 100,
        connectionsPerAddress: 100,
        streams: 100,
        onClosed: (_peer, why) => {
          reasons.push(why)
        },
        ...limits
      }
    }).listen('127.0.0.1:0', [handler])
    cleanUps.push(() => listener.close(0))
    return listener.address
  }

  function newCaller(address: string, dial?: Certificates) {
    const peer = grpcNetwork({ tls: { dial } }).dial(address)
    cleanUps.push(() => {
      peer.close()
    })
    const call = () =>
      peer.call(knownEpoch, REQUEST, CALL_MS).then(
        () => 'served',
        () => 'closed'
      )
    return {
      call,
      close: () => {
        peer.close()
      }
    }
  }

  function track<S extends Socket>(socket: S): S {
    cleanUps.push(() => socket.destroy())
    return socket.on('error', noop).resume()
  }
  const closed = (socket: Socket) =>
    new Promise((resolve) => {
      socket.once('close', resolve)
    })

  for (const [limit, setting] of [
    ['connections', 'grpc.max.connections'],
    ['connectionsPerAddress', 'grpc.max.connections.per.ip']
  ] as const) {
    it(`closes connections beyond ${setting}, until another one has closed`, async () => {
      const address = await listen({ [limit]: 1 })
      const first = newCaller(address)
      const second = newCaller(address)
      expect([await first.call(), await second.call(), await first.call()]).to.deep.equal([
        'served',
        'closed',
        'served'
      ])
      expect(reasons[0]).to.equal(`${setting}=1 reached`)
      first.close()
      await until(async () => ((await second.call()) === 'served' ? undefined : 'still closed'))
    })
  }

  it('closes an unauthenticated connection to make room, keeps an authenticated one, and exempts nodes', async () => {
    const address = await listen({ connections: 1 }, tls)
    const idle = track(connectTls({ ...parseAddress(address)!, ca: node.current.pem.ca }))
    const idleClosed = closed(idle)
    await once(idle, 'session')
    const user = newCaller(address, noCertificate)
    expect(await user.call()).to.equal('served')
    await idleClosed
    expect([
      await newCaller(address, noCertificate).call(),
      await newCaller(address, node).call(),
      await user.call()
    ]).to.deep.equal(['closed', 'served', 'served'])
  })

  it('announces grpc.max.concurrent.streams to HTTP/2 clients', async () => {
    const session = connectHttp2(`http://${await listen({ streams: 123 })}`)
    cleanUps.push(() => {
      session.destroy()
    })
    const [settings] = (await once(session, 'remoteSettings')) as [Settings]
    expect(settings.maxConcurrentStreams).to.equal(123)
  })

  it('does not read a large message on a direct connection until the handler requests it @slow', async () => {
    const { produceStream } = methods.data
    const opened = deferred<() => void>()
    const received = deferred<void>()
    const address = await listen(
      {},
      undefined,
      stream(produceStream, (incoming) => {
        incoming.pause()
        incoming.handle({
          message: () => {
            received.resolve()
          },
          close: noop
        })
        opened.resolve(() => {
          incoming.resume()
        })
      })
    )
    const socket = track(connectTcp(parseAddress(address)!))
    const opening = Buffer.from(`${produceStream.path} ${address}`)
    const message = produceStream.encodeRequest({
      acks: 1,
      timeoutMs: 0,
      partitions: [{ topic: 't', partition: 0, batch: new Uint8Array(64 * 2 ** 20) }]
    })
    let isWritten = false
    socket.write(
      Buffer.concat([
        frameHead(frameKind.open, opening.length),
        opening,
        frameHead(frameKind.message, message.length),
        message
      ]),
      () => {
        isWritten = true
      }
    )
    const resume = await opened.promise
    // This is enough event loop iterations to transfer the message many times over.
    for (let turn = 0; turn < 5_000; turn++) await new Promise(setImmediate)
    expect(isWritten).to.equal(false)
    resume()
    await received.promise
  })

  describe('of the HTTP endpoint', () => {
    let healthChecks = 0
    async function start(accept?: ServerTls) {
      const endpoint = await startEndpoint({
        address: '127.0.0.1:0',
        timers: systemTimers(),
        health: () => ({ ok: true, detail: ++healthChecks }),
        tls: accept,
        onInternalError: failOnInternalError,
        metrics: { contentType: 'text/plain', render: () => Promise.resolve('') }
      })
      cleanUps.push(() => endpoint.close())
      return track(connectTcp(parseAddress(endpoint.address)!))
    }

    it('closes a connection that does not complete its TLS handshake @slow', async () => {
      // Node's default handshake timeout is two minutes, so closing within one minute proves that Weir's limit applies.
      await withTimeout(
        systemTimers(),
        closed(await start(tls)),
        60_000,
        () => new Error('the connection is still open')
      )
    })

    it('serves at most 32 requests on a connection', async () => {
      const socket = await start()
      socket.write('GET /health HTTP/1.1\r\nHost: h\r\n\r\n'.repeat(100))
      await once(socket, 'data')
      expect(healthChecks).to.equal(32)
    })
  })
})
