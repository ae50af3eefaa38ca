// Tests the lifecycle and the limits of the schema registry's port, with a real process but without a cluster.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { loadConfig } from '../../../../../src/lib/config/config.ts'
import { BROKER_KEYS } from '../../../../../src/lib/config/keys.ts'
import { PortReservations } from '../../../../../src/lib/os/port-reservations.ts'
import {
  CONNECTIONS_PER_ADDRESS_MAX,
  IDLE_MS,
  RegistryGateway
} from '../../../../../src/web/registry/gateway/gateway.ts'
import { HANDOVER_MS } from '../../../../../src/web/registry/gateway/registry-process.ts'
import { BODY_BYTES_MAX, BUFFERED_BYTES_MAX } from '../../../../../src/web/registry/server/exchange.ts'
import { failOnInternalError, FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { until } from '../../../../support/ledger.ts'
import { rest } from './rest-client.ts'

const GET = 'GET / HTTP/1.1\r\nhost: localhost\r\n\r\n'
const putHead = (bytes: number, more = '') =>
  `PUT /mode HTTP/1.1\r\nhost: localhost\r\n${more}content-length: ${bytes}\r\n\r\n`
const closed = (socket: Socket) =>
  until(() => Promise.resolve(socket.closed ? undefined : 'the socket is open'), 25_000)
const reply = async (socket: Socket) => String(await once(socket, 'data'))

describe("the schema registry's port", () => {
  const reservations = new PortReservations()
  const sockets: Socket[] = []
  let time: FakeTime
  let logger: FakeLogger
  let gateway: RegistryGateway
  let url: string

  beforeEach(async () => {
    const own = `127.0.0.1:${await reservations.reserve()}`
    const listen = `127.0.0.1:${await reservations.reserve()}`
    const required = { 'node.id': '1', 'cluster.id': 'c', listen, 'data.dir': '/d', controllers: `1@${listen}` }
    const config = loadConfig(BROKER_KEYS, 'broker', { flags: { ...required, 'schema.registry.listen': own } })
    time = new FakeTime()
    logger = new FakeLogger()
    const ports = { clock: time, timers: time, logger, onInternalError: failOnInternalError }
    gateway = new RegistryGateway({ ...ports, config, advertised: listen, authenticator: undefined })
    url = await gateway.listen()
  })
  afterEach(async () => {
    disconnect()
    await gateway.close()
    await reservations.release()
  })

  function open(text: string): Socket {
    const socket = connect(Number(new URL(url).port), '127.0.0.1')
      .on('error', noop)
      .resume()
    sockets.push(socket)
    socket.write(text)
    return socket
  }
  function disconnect(): void {
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  const pids = () =>
    logger.lines.flatMap(({ fields }) => (fields.registryPid === undefined ? [] : [Number(fields.registryPid)]))
  const logged = (text: string, stepMs = 0) =>
    until(async () => {
      await time.advance(stepMs)
      return JSON.stringify(logger.lines).includes(text) ? undefined : `${text} is not in the log`
    })

  it('starts its process at the first connection, keeps connections alive, and stops when idle', async () => {
    expect(pids()).to.deep.equal([])
    const socket = open('')
    for (let count = 0; count < 100; count++) {
      socket.write(GET)
      expect(await reply(socket)).to.include('200 OK')
    }
    expect(pids()).to.have.length(1)
    disconnect()
    await logged('stopping the idle', IDLE_MS)
  })

  it('replaces a stuck process, and closes the connections that were waiting for it', async () => {
    await reply(open(GET))
    process.kill(pids()[0]!, 'SIGSTOP')
    for (let count = 0; count < CONNECTIONS_PER_ADDRESS_MAX; count++) await once(open(''), 'connect')
    await logged('too many schema registry connections from this address')
    await logged('without accepting a connection', HANDOVER_MS)
    for (const socket of sockets) await closed(socket)
    await time.advance(HANDOVER_MS)
    expect(await reply(open(GET))).to.include('200 OK')
  })

  it('completes a request in progress when the broker shuts down', async () => {
    const idle = open(GET)
    const busy = open(putHead(2, 'expect: 100-continue\r\n'))
    await Promise.all([reply(idle), reply(busy)])
    const drained = gateway.drain()
    await closed(idle)
    busy.write('{}')
    expect(await reply(busy)).to.include('42204')
    await drained
  })

  it('limits the memory of unfinished bodies, still serves small requests, and releases the memory', async () => {
    const body = '{}'.padEnd(BODY_BYTES_MAX)
    const stalled = Array.from({ length: BUFFERED_BYTES_MAX / BODY_BYTES_MAX + 1 }, () =>
      open(putHead(body.length) + body.slice(1))
    )
    expect(await Promise.any(stalled.map(reply))).to.include('memory limit')
    expect((await rest(url, 'PUT /mode', {})).code).to.equal(42204)
    disconnect()
    await until(async () => ((await rest(url, 'PUT /mode', body)).code === 42204 ? undefined : 'memory is reserved'))
  })

  it('closes connections that pipeline too much, stay silent or never finish their headers', async () => {
    await Promise.all([GET.repeat(1_000), '', 'GET / HTTP/1.1\r\n'].map((text) => closed(open(text))))
    expect(await reply(open(GET))).to.include('200 OK')
  })
})
