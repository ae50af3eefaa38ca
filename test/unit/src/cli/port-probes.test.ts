// Tests the detection of unreachable addresses and of the process that owns a port.

import { expect } from 'chai'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'

import { fixedPorts } from '../../../../src/cli/local/local-ports.ts'
import { describePortOwner, diagnoseUnreachable } from '../../../../src/cli/local/port-probes.ts'
import { failureOf } from '../../../support/failures.ts'
import { FakeDns } from '../../../support/fake-dns.ts'

/** An address that refuses connections, because port 1 is privileged and unused. */
const CLOSED_ADDRESS = '127.0.0.1:1'

describe('addresses and ports', () => {
  const server = createServer((socket) => {
    socket.destroy()
  })
  let port = 0
  // Without a network, a real lookup would fail with another code.
  let dns: FakeDns

  before(async () => {
    dns = new FakeDns()
    server.listen({ host: '127.0.0.1', port: 0 })
    await once(server, 'listening')
    port = (server.address() as AddressInfo).port
  })
  after(() => {
    server.close()
    dns.close()
  })

  it('reports refused connections and unknown hosts', async () => {
    expect(await diagnoseUnreachable([CLOSED_ADDRESS])).to.equal(`connection refused by ${CLOSED_ADDRESS}`)
    expect(await diagnoseUnreachable([CLOSED_ADDRESS, 'weir.invalid:7201'])).to.equal(
      `connection refused by ${CLOSED_ADDRESS}, and cannot resolve weir.invalid:7201`
    )
  })

  it('reports no error if any address accepts connections', async () => {
    expect(await diagnoseUnreachable([CLOSED_ADDRESS, `127.0.0.1:${port}`])).to.equal(undefined)
  })

  it('names the process that owns a port on Linux', async function () {
    if (!existsSync('/proc/net/tcp')) return this.skip()
    expect(describePortOwner(port)).to.match(new RegExp(`^process ${process.pid} \\(.*node`))
    expect(describePortOwner(1)).to.equal(undefined)
    // With this base port, the first controller's port collides with the test server.
    const rejected = await failureOf(fixedPorts(port - 1, { controllers: 1, brokers: 1 }))
    // Other processes may occupy the cluster's other ports, which the message then lists too.
    expect(String(rejected))
      .to.contain(`port ${port} (controller 1, gRPC)`)
      .and.to.contain(`already in use; port ${port} belongs to process ${process.pid}`)
  })
})
