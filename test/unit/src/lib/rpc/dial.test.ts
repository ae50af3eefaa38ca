// Tests that reading in place is safe in an application that survives uncaught exceptions.

import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { dialSocket } from '../../../../../src/lib/rpc/dial.ts'
import { DirectFrameReader, frameHead, frameKind } from '../../../../../src/lib/rpc/direct-frames.ts'

const PAYLOAD = Buffer.alloc(20_000, 'first')

describe('dialSocket', () => {
  afterEach(() => {
    process.setUncaughtExceptionCaptureCallback(null)
  })

  it('does not overwrite a delivered payload after the application has thrown an uncaught exception', async () => {
    const server = createServer()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const payloads: Buffer[] = []
    const frames = new DirectFrameReader(PAYLOAD.length, (_kind, payload) => {
      payloads.push(payload)
      process.nextTick(() => {
        throw new Error('a bug in the application')
      })
    })
    const received = deferred<void>()
    const thrown = deferred<void>()
    process.setUncaughtExceptionCaptureCallback(() => {
      thrown.resolve()
    })
    const reader = {
      nextBuffer: (reusable: Uint8Array) => frames.nextBuffer(reusable),
      receive: (bytes: Uint8Array) => {
        received.resolve()
        if (payloads.length === 0) frames.push(bytes)
      }
    }
    const socket = dialSocket(`127.0.0.1:${(server.address() as AddressInfo).port}`, {}, reader, noop)
    const closed = new Promise((resolve) => socket.on('error', noop).once('close', resolve))
    const [peer] = (await once(server, 'connection')) as [Socket]
    peer.on('error', noop).write(frameHead(frameKind.message, PAYLOAD.length))
    await received.promise
    peer.write(PAYLOAD)
    await thrown.promise
    peer.end('later bytes')
    await closed
    server.close()
    expect(payloads.map((payload) => payload.equals(PAYLOAD))).to.deep.equal([true])
  })
})
