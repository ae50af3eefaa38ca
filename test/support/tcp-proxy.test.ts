// Tests the TCP proxy and its Kafka filter, using real sockets and virtual time.

import { expect } from 'chai'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'

import { parseAddress } from '../../src/lib/base/address.ts'
import { joinParts } from './bytes.ts'
import { readResponse, writeRequest, writeResponse } from '../../src/lib/kafka/api.ts'
import { findCoordinator, heartbeat } from '../../src/lib/kafka/messages/group-messages.ts'
import { PortReservations } from '../../src/lib/os/port-reservations.ts'
import { FakeTime } from './fake-time.ts'
import { decodeRequest, kafkaFilter, replaceAddress } from './kafka-filter.ts'
import { TcpProxy } from './tcp-proxy.ts'

/** One end of a connection. The field `received` collects the data and the events `<end>` and `<ECONNRESET>`. */
class Peer {
  received = ''
  readonly socket: Socket

  constructor(socket: Socket) {
    this.socket = socket
      .setNoDelay()
      .on('data', (bytes: Buffer) => {
        this.received += bytes.toString()
      })
      .on('end', () => {
        this.received += '<end>'
      })
      .on('error', ({ code }: NodeJS.ErrnoException) => {
        this.received += `<${code}>`
      })
  }

  async receives(text: string): Promise<void> {
    await eventually(() => this.received.length >= text.length)
    expect(this.received).to.equal(text)
  }
}

/** Waits until `holds()` is true. Real I/O proceeds, but virtual time does not advance. */
async function eventually(holds: () => boolean): Promise<void> {
  for (const deadlineMs = performance.now() + 30_000; !holds(); await nextTurn()) {
    if (performance.now() > deadlineMs) throw new Error(`still false after 30 s: ${holds.toString()}`)
  }
}

describe('TcpProxy', () => {
  let time: FakeTime
  let proxy: TcpProxy
  let listener: Server
  let bytesAtProxy: number
  const peers: Peer[] = []
  const ports = new PortReservations()

  beforeEach(async () => {
    time = new FakeTime()
    listener = createServer({ allowHalfOpen: true })
    await once(listener.listen(await ports.reserve(), '127.0.0.1'), 'listening')
    proxy = await TcpProxy.start(time)
    proxy.target = `127.0.0.1:${(listener.address() as AddressInfo).port}`
    bytesAtProxy = 0
    const count = (bytes: Buffer) => {
      bytesAtProxy += bytes.length
      return bytes
    }
    proxy.newFilter = () => ({ fromClient: count, fromServer: count })
  })
  afterEach(async () => {
    for (const { socket } of peers.splice(0)) socket.destroy()
    await proxy.close()
    await once(listener.close(), 'close')
    await ports.release()
  })

  async function open(address = proxy.address): Promise<{ readonly client: Peer; readonly server: Peer }> {
    const client = new Peer(connect({ ...parseAddress(address)!, allowHalfOpen: true }))
    const server = new Peer(((await once(listener, 'connection')) as [Socket])[0])
    peers.push(client, server)
    return { client, server }
  }

  /** Writes `text`, and resolves when the proxy has received it. */
  async function send({ socket }: Peer, text: string): Promise<void> {
    const total = bytesAtProxy + text.length
    socket.write(text)
    await eventually(() => bytesAtProxy === total)
  }

  /**
   * Advances virtual time, and gives the proxy's output time to arrive. To let enough real time pass, this function
   * opens a direct connection to the server and waits for one byte to cross it.
   */
  async function advance(ms: number): Promise<void> {
    await time.advance(ms)
    const { client, server } = await open(proxy.target)
    client.socket.write('.')
    await server.receives('.')
  }

  it('adds its latency in each direction, and a round trip for the handshake', async () => {
    proxy.latencyMs = 40
    const { client, server } = await open()
    for (const [from, to, delayMs] of [
      [client, server, 120],
      [server, client, 40]
    ] as const) {
      await send(from, 'a')
      await advance(delayMs - 1)
      expect(to.received).to.equal('')
      await advance(1)
      await to.receives('a')
    }
  })

  it('buffers data during a stall, including on new connections, then delivers it in order', async () => {
    const old = await open()
    proxy.stall(2_000)
    const recent = await open()
    await send(old.server, 'a')
    await send(recent.client, 'b')
    await advance(1_999)
    await send(old.server, 'c')
    old.server.socket.end()
    await advance(0)
    expect([old.client.received, recent.server.received]).to.deep.equal(['', ''])
    await advance(1)
    await old.client.receives('ac<end>')
    await recent.server.receives('b')
  })

  it('applies backpressure when its buffer is full, and loses no data', async () => {
    const { client, server } = await open()
    const text = 'x'.repeat(24 << 20)
    proxy.stall(1)
    client.socket.write(text)
    await eventually(() => bytesAtProxy > 0)
    for (let before = -1; before !== bytesAtProxy; await advance(0)) before = bytesAtProxy
    expect(bytesAtProxy).to.be.below(text.length)
    await advance(1)
    await eventually(() => server.received.length === text.length)
  })

  it('listens below the ephemeral ports', () => {
    expect(parseAddress(proxy.address)!.port).to.be.below(32_768)
  })

  it('resets both ends and drops the data in transit', async () => {
    const { client, server } = await open()
    await send(client, 'a')
    await server.receives('a')
    proxy.latencyMs = 40
    await send(client, 'b')
    proxy.resetConnections()
    await advance(1_000)
    await client.receives('<ECONNRESET>')
    await server.receives('a<ECONNRESET>')
  })

  it('propagates a reset from one end to the other', async () => {
    const { client, server } = await open()
    await send(client, 'a')
    await server.receives('a')
    server.socket.resetAndDestroy()
    await client.receives('<ECONNRESET>')
  })

  it('closes only idle connections, and only while the idle timeout is enabled', async () => {
    const idle = await open()
    const busy = await open()
    proxy.closeIdleAfter(1_000)
    await advance(999)
    await send(busy.server, 'a')
    expect(proxy.idleCloses).to.equal(0)
    await advance(1)
    await Promise.all([idle.client.receives('<end>'), idle.server.receives('<end>')])
    proxy.closeIdleAfter(0)
    await advance(10_000)
    expect([busy.client.received, proxy.idleCloses]).to.deep.equal(['a', 1])
  })
})

describe('kafkaFilter', () => {
  const request = (correlationId: number) =>
    Buffer.concat(
      writeRequest(
        findCoordinator,
        { version: 3, correlationId, clientId: 'c' },
        { key: `group ${correlationId}`, keyType: 0, coordinatorKeys: [] }
      )
    )
  const response = (correlationId: number) =>
    joinParts(
      writeResponse(findCoordinator, 3, correlationId, {
        throttleTimeMs: 0,
        errorCode: 0,
        errorMessage: null,
        nodeId: 1,
        host: '127.0.0.1',
        port: 9092,
        coordinators: []
      })
    )

  it('parses requests across any chunk boundaries, and drops those that the hook rejects', () => {
    const stream = Buffer.concat([1, 2, 3].map(request))
    for (const size of [1, 7, stream.length]) {
      const filter = kafkaFilter({ onRequest: (_, frame) => decodeRequest(findCoordinator, frame).key !== 'group 2' })
      const forwarded: Buffer[] = []
      for (let at = 0; at < stream.length; at += size) forwarded.push(filter.fromClient(stream.subarray(at, at + size)))
      expect(Buffer.concat(forwarded)).to.deep.equal(Buffer.concat([1, 3].map(request)))
    }
  })

  it('pairs responses in order when the client uses one correlation id for two requests in flight', () => {
    const apiKeys: number[] = []
    const filter = kafkaFilter({ onResponse: ({ apiKey }) => apiKeys.push(apiKey) > 0 })
    const member = { groupId: 'g', generationId: 1, memberId: 'm', groupInstanceId: null }
    filter.fromClient(request(7))
    filter.fromClient(Buffer.concat(writeRequest(heartbeat, { version: 4, correlationId: 7, clientId: 'c' }, member)))
    filter.fromServer(response(7))
    filter.fromServer(joinParts(writeResponse(heartbeat, 4, 7, { throttleTimeMs: 0, errorCode: 0 })))
    expect(apiKeys).to.deep.equal([findCoordinator.key, heartbeat.key])
  })

  it('names the broker if it responds twice, out of order, or to a request that it did not receive', () => {
    const filter = kafkaFilter({ broker: 'Weir', onRequest: ({ correlationId }) => correlationId !== 3 })
    filter.fromClient(Buffer.concat([1, 2, 3, 4].map(request)))
    filter.fromServer(response(2))
    for (const id of [1, 2, 3, 5]) {
      expect(() => filter.fromServer(response(id))).to.throw(
        `Weir sent a response with the unknown correlation id ${id}; the client is waiting for [4 (API key 10)]`
      )
    }
  })

  it('pairs a response with its request, and forwards a replaced address', () => {
    const filter = kafkaFilter({
      onResponse: ({ correlationId }, frame) => {
        replaceAddress(frame, '127.0.0.1:9092', '127.0.0.1:14000')
        return correlationId === 2
      }
    })
    filter.fromClient(Buffer.concat([1, 2].map(request)))
    const frame = filter.fromServer(Buffer.concat([1, 2].map(response))).subarray(4)
    const forwarded = readResponse(findCoordinator, 3, frame)
    expect([forwarded.correlationId, forwarded.response.port]).to.deep.equal([2, 14_000])
  })
})
