// Tests the receive buffer size on a real socket.

import { expect } from 'chai'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

import { setReceiveBufferSize } from '../../../../../src/lib/os/receive-buffer.ts'
import { listenForSockets } from '../../../../../src/lib/os/sockets.ts'
import { deferred } from '../../../../../src/lib/base/async.ts'

describe('setReceiveBufferSize', () => {
  it('sets the size of an open socket, and reports failure for a closed one', async function () {
    if (process.platform === 'win32') this.skip()
    const accepted = deferred<Socket>()
    const listener = await listenForSockets('127.0.0.1:0', accepted.resolve, { highWaterMark: 1024, tls: undefined })
    const client = connect(Number(listener.address.split(':')[1]), '127.0.0.1')
    try {
      await once(client, 'connect')
      const socket = await accepted.promise
      expect(setReceiveBufferSize(socket, 102_400)).to.equal(true)
      socket.destroy()
      expect(setReceiveBufferSize(socket, 102_400)).to.equal(false)
    } finally {
      client.destroy()
      await listener.close(0)
    }
  })
})
