// Tests the TCP listener that all protocols share.

import { once } from 'node:events'
import { connect } from 'node:net'

import { expect } from 'chai'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { listenForSockets, type Socket, type SocketListener } from '../../../../../src/lib/os/sockets.ts'
import { failureOf } from '../../../../support/failures.ts'

describe('listenForSockets', () => {
  let accepted: Socket[]
  let listener: SocketListener

  beforeEach(async () => {
    accepted = []
    listener = await listenForSockets('127.0.0.1:0', (socket) => {
      socket.on('error', () => {
        socket.destroy()
      })
      accepted.push(socket)
    })
  })
  afterEach(() => listener.close(0))

  const dial = async (): Promise<Socket> => {
    const socket = connect(parseAddress(listener.address)!)
    socket.on('error', () => {
      socket.destroy()
    })
    await once(socket, 'connect')
    while (accepted.length === 0) await new Promise(setImmediate)
    return socket
  }

  it('stops accepting connections on close, and waits for the open ones', async () => {
    const client = await dial()
    const closed = listener.close(60_000)
    expect(listener.listening).to.equal(false)
    expect(accepted[0]!.destroyed).to.equal(false)
    client.end()
    accepted[0]!.end()
    client.resume()
    accepted[0]!.resume()
    await closed
    expect(accepted[0]!.destroyed).to.equal(true)
  })

  for (const graceMs of [0, 10]) {
    it(`destroys open connections after a grace period of ${graceMs} ms`, async () => {
      const client = await dial()
      const lost = once(client, 'close')
      client.resume()
      await listener.close(graceMs)
      await lost
    })
  }

  it('reports the address that it cannot bind, with advice', async () => {
    const taken = await failureOf(listenForSockets(listener.address, () => {}))
    expect(taken).to.include({ code: 'EADDRINUSE' })
    expect(String(taken)).to.contain(`cannot listen on ${listener.address}`).and.to.contain('choose another address')
    const wrong = await failureOf(listenForSockets('127.0.0.1:65536', () => {}))
    expect(wrong).to.include({ code: 'INVALID_ADDRESS' })
    expect(String(wrong)).to.contain("cannot listen on '127.0.0.1:65536': expected host:port")
  })
})
