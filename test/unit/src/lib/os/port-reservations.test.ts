// Tests port reservations. A new reservation skips ports that are already reserved or in use. A server can still listen
// on a reserved port.

import { expect } from 'chai'
import { once } from 'node:events'
import { createServer } from 'node:net'

import { isPortFree, PortReservations } from '../../../../../src/lib/os/port-reservations.ts'
import { failureOf } from '../../../../support/failures.ts'

describe('PortReservations', () => {
  const owner = new PortReservations()
  let port: number

  beforeEach(async () => {
    port = await owner.reserve()
  })
  afterEach(() => owner.release())

  it('reserves a port below the ephemeral range, on which a server can listen', async () => {
    expect(port).to.be.within(12_000, 32_000)
    expect(await isPortFree(port)).to.equal(true)
  })

  it('skips a reserved port until it is released, even if nothing listens on it', async () => {
    const other = new PortReservations(() => port)
    expect(String(await failureOf(other.reserve())))
      .to.include('found no free port')
      .and.include('EADDRINUSE')
    await owner.release()
    expect(await other.reserve()).to.equal(port)
    await other.release()
  })

  it('skips a port on which another program listens', async () => {
    const server = createServer()
    await once(server.listen(port, '127.0.0.1'), 'listening')
    try {
      await owner.release()
      expect(await isPortFree(port)).to.equal(false)
      expect(String(await failureOf(new PortReservations(() => port).reserve()))).to.include('listen EADDRINUSE')
    } finally {
      server.close()
    }
  })
})
