// Tests which HTTP/2 connections the gRPC listener's keepalive closes.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { stream } from '../../../../../src/lib/ports.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { eventually, listenerFixture } from './listener-fixture.ts'

const { produceStream } = methods.data
const MIB = 1024 * 1024
const EMPTY = new Uint8Array(0)

describe('the keepalive of the gRPC listener', () => {
  const { afterTest, listen } = listenerFixture('keepalive')

  /** Opens a stream on its own listener, which sends `responseBytes` at once. */
  async function open(responseBytes: number, isSecure = false) {
    const server = { isOpened: false, isClosed: false, received: 0 }
    const handler = stream(produceStream, (incoming) => {
      server.isOpened = true
      incoming.handle({
        message: () => {
          server.received++
        },
        close: () => void (server.isClosed = true)
      })
      incoming.send({ partitions: [{ topic: 'x'.repeat(responseBytes) }] } as never)
    })
    const client = (await listen([{ ...handler, authenticate: () => Promise.resolve() }], { isSecure })).connect()
    await client.roundTrip()
    const id = client.open(produceStream.path)
    if (responseBytes > 0) client.socket.pause()
    await eventually(() => server.isOpened)
    const repeat = (action: () => void) => {
      const timer = setInterval(action, 500)
      afterTest(() => clearInterval(timer))
    }
    const sendHeartbeats = () =>
      repeat(() => {
        client.queue(id, EMPTY)
        client.flush()
      })
    return { client, server, repeat, sendHeartbeats }
  }

  it('closes frozen clients, and keeps those that show any sign of life @slow', async () => {
    const idle = await open(0)
    const withoutPings = await open(0)
    withoutPings.client.ignoresPings = true
    withoutPings.sendHeartbeats()
    const fullProxy = await open(48 * MIB)
    fullProxy.sendHeartbeats()
    const fullTlsProxy = await open(48 * MIB, true)
    fullTlsProxy.sendHeartbeats()
    const slowLink = await open(64 * MIB)
    let allowedBytes = 0
    slowLink.client.socket.on('data', () => {
      if (slowLink.client.socket.bytesRead >= allowedBytes) slowLink.client.socket.pause()
    })
    slowLink.repeat(() => {
      allowedBytes += MIB / 2
      slowLink.client.socket.resume()
    })
    // These are opened last, so the others have been silent for longer if their signs of life do not count.
    const frozenInBacklog = await open(48 * MIB)
    const frozen = await open(0)
    frozen.client.socket.pause()
    await eventually(() => frozen.server.isClosed && frozenInBacklog.server.isClosed, noop, 120_000)
    const alive = { idle, withoutPings, fullProxy, fullTlsProxy, slowLink }
    expect(Object.entries(alive).flatMap(([name, { server }]) => (server.isClosed ? [name] : []))).to.deep.equal([])
    for (const { server } of [fullProxy, fullTlsProxy]) {
      const { received } = server
      await eventually(() => server.received > received)
    }
  })
})
