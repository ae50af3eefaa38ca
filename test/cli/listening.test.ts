// Whether anybody listens at an address, and who has a port.

import { expect } from 'chai'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'

import { fixedPorts } from '../../src/cli/local/local-ports.ts'
import { listenerOn, whyUnreachable } from '../../src/cli/local/listening.ts'
import { failureOf } from '../support/failures.ts'

/** No node listens there: port 1 is not for us. */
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

  it('nobody can be reached where nothing listens and where there is no such host', async () => {
    expect(await whyUnreachable([NOBODY])).to.equal(`nothing listens at ${NOBODY}`)
    expect(await whyUnreachable([NOBODY, 'weir.invalid:7201'])).to.equal(
      `nothing listens at ${NOBODY}, and there is no host of the name in weir.invalid:7201`
    )
  })

  it('one that listens is enough', async () => {
    expect(await whyUnreachable([NOBODY, `127.0.0.1:${port}`])).to.equal(undefined)
  })

  it('names the process that has a port, where the system tells', async function () {
    if (!existsSync('/proc/net/tcp')) return this.skip()
    expect(listenerOn(port)).to.match(new RegExp(`^process ${process.pid} \\(.*node`))
    expect(listenerOn(1)).to.equal(undefined)
    // Its first controller would listen where the server does.
    const refused = await failureOf(fixedPorts(port - 1, { controllers: 1, brokers: 1 }))
    expect(String(refused)).to.contain(`port ${port} (controller 1, gRPC) in use, the first by process ${process.pid}`)
  })
})
