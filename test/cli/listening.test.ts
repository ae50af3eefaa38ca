// Tests the detection of unreachable addresses and of the process that owns a port.

import { expect } from 'chai'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'

import { fixedPorts } from '../../src/cli/local/local-ports.ts'
import { listenerOn, whyUnreachable } from '../../src/cli/local/listening.ts'
import { failureOf } from '../support/failures.ts'

/** An address that refuses connections, because port 1 is privileged and unused. */
const NOBODY = '127.0.0.1:1'

describe('addresses and ports', () => {
  const server = createServer((socket) => {
    socket.destroy()
  })
  let port = 0

  before(async () => {
    server.listen({ host: '127.0.0.1', port: 0 })
    await once(server, 'listening')
    port = (server.address() as AddressInfo).port
  })
  after(() => {
    server.close()
  })

  it('reports refused connections and unknown hosts', async () => {
    expect(await whyUnreachable([NOBODY])).to.equal(`connection refused by ${NOBODY}`)
    expect(await whyUnreachable([NOBODY, 'weir.invalid:7201'])).to.equal(
      `connection refused by ${NOBODY}, and host not found for weir.invalid:7201`
    )
  })

  it('reports no error if any address accepts connections', async () => {
    expect(await whyUnreachable([NOBODY, `127.0.0.1:${port}`])).to.equal(undefined)
  })

  it('names the process that owns a port on Linux', async function () {
    if (!existsSync('/proc/net/tcp')) return this.skip()
    expect(listenerOn(port)).to.match(new RegExp(`^process ${process.pid} \\(.*node`))
    expect(listenerOn(1)).to.equal(undefined)
    // With this base port, the first controller's port collides with the test server.
    const refused = await failureOf(fixedPorts(port - 1, { controllers: 1, brokers: 1 }))
    expect(String(refused)).to.contain(
      `port ${port} (controller 1, gRPC) already in use; port ${port} belongs to process ${process.pid}`
    )
  })
})
