// Tests the broker's side of the console with a real HTTP endpoint and console process, but without a cluster.

import { expect } from 'chai'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { getPriority } from 'node:os'
import { gunzipSync } from 'node:zlib'

import { OPEN_ACCESS } from '../../../src/lib/access/authorizer.ts'
import { parseAddress } from '../../../src/lib/base/address.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { loadConfig } from '../../../src/lib/config/config.ts'
import { BROKER_KEYS } from '../../../src/lib/config/keys.ts'
import { CANCEL_MS } from '../../../src/web/console/gateway/console-process.ts'
import { BODY_BYTES_MAX, ConsoleGateway, REQUESTS_MAX } from '../../../src/web/console/gateway/gateway.ts'
import { MAX_CONSOLE_CONNECTIONS } from '../../../src/lib/observe/console-connections.ts'
import { startEndpoint } from '../../../src/lib/observe/endpoint.ts'
import { createMetrics } from '../../../src/lib/observe/metrics.ts'
import { systemTimers } from '../../../src/lib/os/system.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { failOnInternalError, FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { until } from '../../support/ledger.ts'
import { ConsoleClient } from './console-client.ts'

const IDLE_MS = 1_800_000
const GET = 'GET /console/api/session HTTP/1.1\r\nhost: localhost\r\n\r\n'

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    return false
  }
}

async function start(flags: Readonly<Record<string, string>> = {}) {
  const reservations = new PortReservations()
  const http = `127.0.0.1:${await reservations.reserve()}`
  const listen = `127.0.0.1:${await reservations.reserve()}`
  const required = { 'node.id': '7', 'cluster.id': 'c', listen, 'data.dir': '/d', controllers: `1@${listen}` }
  const config = loadConfig(BROKER_KEYS, 'broker', { flags: { ...required, http, ...flags } })
  const time = new FakeTime()
  const logger = new FakeLogger()
  const ports = { clock: time, timers: time, logger, onInternalError: failOnInternalError }
  const gateway = new ConsoleGateway({
    ...ports,
    config,
    advertised: listen,
    access: OPEN_ACCESS,
    authenticator: undefined
  })
  let served = 0
  const endpoint = await startEndpoint({
    address: http,
    timers: systemTimers(),
    metrics: createMetrics(),
    health: () => ({ ok: true, detail: '' }),
    onInternalError: failOnInternalError,
    console: () => {
      served++
      return gateway
    }
  })
  const sockets: Socket[] = []
  return {
    time,
    logger,
    client: new ConsoleClient(`http://${http}/console/`),
    pids: () =>
      logger.lines.flatMap(({ fields }) => (fields.consolePid === undefined ? [] : [Number(fields.consolePid)])),
    /** Sends `count` requests on a new connection, and waits until the gateway has them. */
    send: async (text: string, count = 1) => {
      const expected = served + count
      const socket = connect(parseAddress(http)!.port, '127.0.0.1').on('error', noop)
      sockets.push(socket)
      socket.write(text.repeat(count))
      await until(() => Promise.resolve(served >= expected ? undefined : 'the requests have not arrived'))
      return socket
    },
    disconnect: () => {
      for (const socket of sockets.splice(0)) socket.destroy()
    },
    close: async () => {
      gateway.close()
      await endpoint.close()
      await reservations.release()
    }
  }
}

describe('console gateway', () => {
  let broker: Awaited<ReturnType<typeof start>>
  const status = async (path: string) => (await broker.client.request('GET', path)).status
  const untilStatus = (expected: number) =>
    until(async () => ((await status('session')) === expected ? undefined : `the status is not ${expected}`), 60_000)
  const untilExited = (pid: number) => until(() => Promise.resolve(isRunning(pid) ? `${pid} is running` : undefined))
  before(async () => {
    broker = await start()
  })
  afterEach(() => {
    broker.disconnect()
  })
  after(() => broker.close())

  it('starts a process with a low priority at the first console request', async () => {
    expect([await status('/metrics'), await status('/consoles'), broker.pids()]).to.deep.equal([200, 404, []])
    expect(await broker.client.get('session')).to.deep.include({ user: null, loginRequired: false, brokerId: 7 })
    expect(broker.pids()).to.have.length(1)
    expect(getPriority(broker.pids()[0])).to.be.at.least(10)
  })

  it('checks the host name only on console routes', async () => {
    const headers = { host: 'service.example' }
    const statusOf = async (path: string) => (await broker.client.request('GET', path, { headers })).status
    expect(await Promise.all(['/live', '/health', '/metrics', '/console/'].map(statusOf))).to.deep.equal([
      200, 200, 200, 403
    ])
  })

  it('serves the page for every view, and no file outside the assets', async () => {
    const { client } = broker
    expect((await client.request('GET', '/console')).headers.location).to.equal('console/')
    const index = await client.request('GET', '/console/')
    expect(index.headers).to.include({ 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-cache' })
    expect(index.headers['content-security-policy']).to.include("script-src 'self'")
    expect((await client.request('GET', '/console/topics/a%2Fb%/records?x')).bytes.toString()).to.equal(
      index.bytes.toString().replaceAll('"assets/', '"../../assets/')
    )
    const script = `/console/${/assets\/[\w-]+\.js/.exec(index.bytes.toString())![0]}`
    const plain = await client.request('GET', script)
    const gzipped = await client.request('GET', script, { headers: { 'accept-encoding': 'gzip, br;q=0' } })
    expect(plain.headers['content-type']).to.match(/^text\/javascript/)
    expect(gunzipSync(gzipped.bytes).equals(plain.bytes)).to.equal(true)
    for (const path of [
      'assets/none.js',
      'assets/..%2F..%2Fbundle%2Fbroker.js',
      'assets/../../../package.json',
      'api'
    ]) {
      expect(await status(`/console/${path}`), path).to.equal(404)
    }
  })

  it('limits the size of a body, whether or not it is declared', async () => {
    const size = BODY_BYTES_MAX + 1
    for (const framing of [
      `content-length: ${size}\r\n\r\n`,
      `transfer-encoding: chunked\r\n\r\n${size.toString(16)}\r\n`
    ]) {
      const socket = await broker.send(
        `POST /console/api/x HTTP/1.1\r\nhost: localhost\r\n${framing}${'x'.repeat(size)}`
      )
      expect(String(await once(socket, 'data'))).to.match(/^HTTP\/1.1 413 /)
    }
    expect((await broker.client.request('POST', 'x', { body: 'x'.repeat(BODY_BYTES_MAX) })).status).to.equal(404)
  })

  it('serves probes and metrics while the console has all its connections', async () => {
    const unfinished = 'POST /console/api/x HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1\r\n\r\n'
    for (let count = 0; count < MAX_CONSOLE_CONNECTIONS; count += 16) {
      await Promise.all(Array.from({ length: 16 }, () => broker.send(unfinished)))
    }
    await untilStatus(503)
    expect((await broker.client.request('GET', 'session')).error?.message).to.include('console connections')
    const probes = Array.from({ length: 30 }, (_, index) => status(['/live', '/health', '/metrics'][index % 3]!))
    expect(new Set(await Promise.all(probes))).to.deep.equal(new Set([200]))
    broker.disconnect()
    await untilStatus(200)
  })

  it('queues a bounded number of requests for a stuck process, and replaces that process', async () => {
    const pid = broker.pids().at(-1)!
    process.kill(pid, 'SIGSTOP')
    for (let count = 0; count < REQUESTS_MAX; count += 16) await broker.send(GET, 16)
    broker.disconnect()
    await until(() => Promise.resolve(broker.time.pending >= REQUESTS_MAX ? undefined : 'not all are canceled'))
    expect((await broker.client.request('GET', 'session')).error?.code).to.equal('CONSOLE_BUSY')
    await broker.time.advance(CANCEL_MS)
    await untilExited(pid)
    await broker.time.advance(2_000)
    expect(await status('session')).to.equal(200)
  })

  it('fails only the requests in progress if the process dies, and restarts it after a delay', async () => {
    const pid = broker.pids().at(-1)!
    process.kill(pid, 'SIGSTOP')
    const socket = await broker.send(GET)
    process.kill(pid, 'SIGKILL')
    expect(String(await once(socket, 'data'))).to.match(/^HTTP\/1.1 503 /)
    expect(broker.logger.lines.at(-1)).to.deep.include({ fields: { reason: 'SIGKILL', output: '' } })
    expect([await status('session'), await status('/health')]).to.deep.equal([503, 200])
    await broker.time.advance(2_000)
    expect(await status('session')).to.equal(200)
  })

  it('stops an idle process', async () => {
    const pid = broker.pids().at(-1)!
    await broker.time.advance(IDLE_MS - 1)
    expect([await status('session'), broker.pids().at(-1)]).to.deep.equal([200, pid])
    await broker.time.advance(IDLE_MS - 1)
    expect(broker.logger.texts('info')).not.to.include('stopping the idle console process')
    await broker.time.advance(1)
    await untilExited(pid)
    expect(broker.time.pending).to.equal(0)
  })

  it('starts no process if the console is off', async () => {
    const off = await start({ 'console.mode': 'off' })
    try {
      const { error, status: offStatus } = await off.client.request('GET', '/console/')
      expect([offStatus, error?.code, off.pids()]).to.deep.equal([404, 'CONSOLE_OFF', []])
    } finally {
      await off.close()
    }
  })
})
