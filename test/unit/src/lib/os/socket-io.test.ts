// Tests that reads and writes which bypass a socket's stream keep its order, backpressure and events.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { setImmediate as nextIteration } from 'node:timers/promises'

import { deferred } from '../../../../../src/lib/base/async.ts'
import { onBorrowedData } from '../../../../../src/lib/os/socket-reads.ts'
import { writeSmall } from '../../../../../src/lib/os/socket-writes.ts'
import { listenForSockets, type Socket, type SocketListener } from '../../../../../src/lib/os/sockets.ts'

describe('direct socket I/O', () => {
  let listener: SocketListener
  let client: Socket
  let server: Socket
  let received: Buffer[]
  let onData: ((bytes: Uint8Array) => void) | undefined

  beforeEach(async () => {
    const accepted = deferred<Socket>()
    listener = await listenForSockets('127.0.0.1:0', accepted.resolve, { highWaterMark: 1024 })
    client = connect(Number(listener.address.split(':')[1]), '127.0.0.1')
    await once(client, 'connect')
    server = await accepted.promise
    received = []
    onData = undefined
    onBorrowedData(server, (bytes) => {
      received.push(Buffer.from(bytes))
      onData?.(bytes)
    })
    await nextIteration()
  })

  afterEach(async () => {
    client.destroy()
    await listener.close(0)
  })

  async function expectReceived(sent: Buffer): Promise<void> {
    client.end()
    await once(server, 'end')
    expect(Buffer.concat(received).equals(sent)).to.equal(true)
  }

  it('reads into one buffer', async () => {
    const buffers = new Set<ArrayBufferLike>()
    onData = ({ buffer }) => buffers.add(buffer)
    const sent = randomBytes(500_000)
    client.write(sent)
    await expectReceived(sent)
    expect(buffers.size).to.equal(1)
  })

  it('buffers at most one read while paused, and keeps the order', async () => {
    server.pause()
    const sent = randomBytes(2_000_000)
    client.write(sent)
    while (server.readableLength === 0) await nextIteration()
    for (let round = 0; round < 10; round++) {
      server.resume().pause()
      await nextIteration()
    }
    expect(received).to.have.length(0)
    expect(server.readableLength).to.be.at.most(65 * 1024)
    onData = () => {
      if (received.length % 3 !== 0) return
      server.pause()
      setImmediate(() => server.resume())
    }
    server.resume()
    await expectReceived(sent)
  })

  it('notices a disconnect while paused', async () => {
    server.pause()
    client.destroy()
    await once(server, 'close')
  })

  it('keeps the order of writes when the send buffer fills up', async () => {
    const sent: Buffer[] = []
    const confirmed: number[] = []
    while (client.writableLength < 100_000) {
      const index = sent.push(randomBytes(3_999)) - 1
      writeSmall(client, sent[index]!, () => confirmed.push(index))
    }
    expect(confirmed).to.have.length(0)
    await expectReceived(Buffer.concat(sent))
    expect(confirmed).to.deep.equal([...sent.keys()])
  })

  it('does not overtake a corked write', async () => {
    client.cork()
    client.write('a')
    writeSmall(client, Buffer.from('b'))
    await expectReceived(Buffer.from('ab'))
  })

  it('does not confirm a write to a destroyed socket', async () => {
    let isConfirmed = false
    writeSmall(client.destroy(), Buffer.from('a'), () => (isConfirmed = true))
    await once(server, 'close')
    expect([isConfirmed, received]).to.deep.equal([false, []])
  })
})
