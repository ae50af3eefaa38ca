// Tests the HTTP endpoint for metrics and health.

import { expect } from 'chai'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

import { MAX_CONSOLE_CONNECTIONS } from '../../../../../src/lib/observe/console-connections.ts'
import { startEndpoint, type Endpoint, type Health } from '../../../../../src/lib/observe/endpoint.ts'
import { createMetrics } from '../../../../../src/lib/observe/metrics.ts'
import { systemTimers } from '../../../../../src/lib/os/system.ts'
import { NetworkError } from '../../../../../src/lib/ports.ts'
import { failureOf } from '../../../../support/failures.ts'

describe('startEndpoint', () => {
  let health: () => Health
  let endpoint: Endpoint
  const metrics = createMetrics()
  const internalErrors: unknown[] = []
  const onInternalError = (error: unknown) => {
    internalErrors.push(error)
  }

  beforeEach(async () => {
    health = () => ({ ok: true, detail: 'active' })
    endpoint = await startEndpoint({
      address: '127.0.0.1:0',
      timers: systemTimers(),
      metrics,
      health: () => health(),
      onInternalError
    })
  })
  afterEach(() => endpoint.close())

  const request = (path: string, init?: RequestInit) => fetch(`http://${endpoint.address}${path}`, init)

  it('reports the bound port', () => {
    expect(endpoint.address).to.match(/^127[.]0[.]0[.]1:[1-9]\d*$/)
  })

  it('serves metrics', async () => {
    const response = await request('/metrics?x=1')
    expect(response.status).to.equal(200)
    expect(response.headers.get('content-type')).to.equal(metrics.contentType)
    expect(await response.text()).to.include('weir_controller_commands_total 0')
  })

  it('renders the metrics once for pipelined requests, and again for a later one', async () => {
    let renders = 0
    const counting = { contentType: 'text/plain', render: () => Promise.resolve(`render ${++renders}\n`) }
    await endpoint.close()
    endpoint = await startEndpoint({
      address: '127.0.0.1:0',
      timers: systemTimers(),
      metrics: counting,
      health,
      onInternalError
    })
    const get = 'GET /metrics HTTP/1.1\r\nhost: weir\r\n'
    const socket = connect(Number(endpoint.address.split(':')[1]), '127.0.0.1')
    socket.write(`${`${get}\r\n`.repeat(9)}${get}connection: close\r\n\r\n`)
    const responses = Buffer.concat(await socket.toArray()).toString()
    expect(responses.match(/render \d+/g)).to.deep.equal(new Array(10).fill('render 1'))
    expect(await (await request('/metrics')).text()).to.equal('render 2\n')
  })

  it('serves health as 200 or 503', async () => {
    const good = await request('/health')
    expect(good.status).to.equal(200)
    expect(await good.json()).to.deep.equal({ ok: true, detail: 'active' })
    health = () => ({ ok: false, detail: { fenced: true } })
    const bad = await request('/health')
    expect(bad.status).to.equal(503)
    expect(await bad.json()).to.deep.equal({ ok: false, detail: { fenced: true } })
  })

  it('serves status with 200 regardless of health', async () => {
    health = () => ({ ok: false, detail: 'starting' })
    const response = await request('/status')
    expect(response.status).to.equal(200)
    expect(await response.json()).to.deep.equal({ ok: false, detail: 'starting' })
  })

  it('responds with 404 to unknown paths, 405 to writes and 500 on errors, and keeps serving', async () => {
    expect((await request('/')).status).to.equal(404)
    expect((await request('/metrics/x')).status).to.equal(404)
    const post = await request('/health', { method: 'POST', body: 'x'.repeat(100_000) })
    expect(post.status).to.equal(405)
    expect(post.headers.get('allow')).to.equal('GET, HEAD')
    health = () => {
      throw new Error('no health')
    }
    const failed = await request('/health')
    expect(failed.status).to.equal(500)
    expect(await failed.json()).to.deep.equal({ error: 'an internal error occurred' })
    expect(internalErrors.map(String)).to.deep.equal(['Error: no health'])
    const head = await request('/metrics', { method: 'HEAD' })
    expect([head.status, await head.text()]).to.deep.equal([200, ''])
  })

  it('rejects headers larger than 64 KiB', async () => {
    expect((await request('/health', { headers: { cookie: 'x'.repeat(60_000) } })).status).to.equal(200)
    expect((await request('/health', { headers: { 'x-long': 'x'.repeat(66_000) } })).status).to.equal(431)
  })

  it('keeps idle console connections longer than a load balancer does, unless it needs the room', async () => {
    await endpoint.close()
    const accepted: Socket[] = []
    endpoint = await startEndpoint({
      address: endpoint.address,
      timers: systemTimers(),
      metrics,
      health,
      onInternalError,
      console: () => ({ serve: ({ socket }, response) => void response.end(String(accepted.push(socket))) })
    })
    const [host, port] = endpoint.address.split(':')
    for (let count = 0; count <= MAX_CONSOLE_CONNECTIONS; count++) {
      const socket = connect(Number(port), host).on('error', () => socket.destroy())
      socket.write('GET /console/ HTTP/1.1\r\nhost: localhost\r\n\r\n')
      expect(String(await once(socket, 'data')))
        .to.include('200 OK')
        .and.include('timeout=620')
        .and.not.include('timeout=5')
    }
    expect(accepted.flatMap(({ destroyed }, index) => (destroyed ? [index] : []))).to.deep.equal([0])
    expect(accepted[1]!.timeout).to.equal(620_000)
  })

  it('closes despite open connections, and releases the port', async () => {
    const [host, port] = endpoint.address.split(':')
    const socket = connect(Number(port), host)
    socket.on('error', () => {
      socket.destroy()
    })
    await once(socket, 'connect')
    const closed = once(socket, 'close')
    await endpoint.close()
    await closed
    const again = await startEndpoint({
      address: endpoint.address,
      timers: systemTimers(),
      metrics,
      health,
      onInternalError
    })
    await again.close()
  })

  it('reports why it cannot listen', async () => {
    const taken = await failureOf(
      startEndpoint({ address: endpoint.address, timers: systemTimers(), metrics, health, onInternalError })
    )
    expect(taken).to.be.instanceOf(NetworkError)
    expect(taken).to.include({ code: 'EADDRINUSE' })
    expect((taken as Error).message).to.include(endpoint.address)
    for (const address of ['', 'localhost', '127.0.0.1:', '127.0.0.1:65536', ':9', '::1:9', 'a b:9']) {
      expect(
        await failureOf(startEndpoint({ address, timers: systemTimers(), metrics, health, onInternalError })),
        address
      ).to.include({
        code: 'INVALID_ADDRESS'
      })
    }
  })
})
