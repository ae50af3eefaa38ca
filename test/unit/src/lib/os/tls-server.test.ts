// Tests how a TLS server identifies and limits its clients.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as connectPlainly, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import { connect, type TLSSocket } from 'node:tls'

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { secureClient, secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { Certificates } from '../../../../../src/lib/os/certificates.ts'
import { acceptTls, verifiedName } from '../../../../../src/lib/os/tls-server.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('a TLS server', () => {
  const newDir = scratch('tls-server')
  let ca = ''
  let own = ''
  let dir: string
  const rejections: string[] = []
  let server: Server
  let accepted: (socket: Socket) => void

  before(async () => {
    dir = newDir()
    await secureNodes(dir, 'c1', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 1)
    ;[ca, own] = [join(dir, 'ca.pem'), join(dir, 'broker-1.pem')]
    server = createServer(
      acceptTls(
        {
          certificates: new Certificates({ ca, cert: own, key: own, crl: '' }),
          allowsPlain: false,
          needsCertificate: false,
          onRejected: (_, why) => {
            rejections.push(why)
          }
        },
        (socket) => {
          accepted(socket)
        }
      )
    )
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve)
    })
  })
  after(() => {
    server.close()
  })
  const target = () => ({ host: '127.0.0.1', port: (server.address() as AddressInfo).port })

  it('reports no user for a client without a certificate, even when it resumes a session', async () => {
    await secureClient(dir, 'alice', { bootstrap: ['a:1'], kafkaBootstrap: [] }, 1)
    const names: (string | undefined)[] = []
    accepted = (socket) => {
      names.push(verifiedName(socket, undefined))
      socket.end('x')
    }

    /** Connects to the server. Returns whether the TLS session was resumed, and the session for the next connection. */
    const visit = (more: object) =>
      new Promise<{ readonly reused: boolean; readonly session: Buffer }>((resolve) => {
        let session: Buffer
        let reused = false
        const socket: TLSSocket = connect({ ...target(), ca: readFileSync(ca), ...more })
        socket.on('session', (given: Buffer) => {
          session = given
        })
        socket.once('secureConnect', () => {
          reused = socket.isSessionReused()
        })
        socket.resume().once('close', () => {
          resolve({ reused, session })
        })
      })
    const { session } = await visit({})
    expect((await visit({ session })).reused).to.equal(true)
    const alice = readFileSync(join(dir, 'clients', 'alice.pem'))
    const named = await visit({ cert: alice, key: alice })
    expect((await visit({ session: named.session })).reused).to.equal(true)
    expect(names).to.deep.equal([undefined, undefined, 'alice', 'alice'])
  })

  it('allows at most 250 concurrent handshakes from one address', async () => {
    const served: Socket[] = []
    accepted = (socket) => {
      served.push(socket)
      socket.destroy()
    }
    const silent = Array.from({ length: 250 }, () => connectPlainly(target()))
    await Promise.all(silent.map((socket) => once(socket, 'connect')))
    const visit = () =>
      new Promise((resolve) => {
        connect({ ...target(), ca: readFileSync(ca) })
          .on('error', noop)
          .once('close', resolve)
      })
    await visit()
    expect([served.length, rejections]).to.deep.equal([
      0,
      ['too many concurrent TLS handshakes from this address (limit 250)']
    ])
    await Promise.all(silent.map((socket) => once(socket.destroy(), 'close')))
    // The server detects the closed connection asynchronously.
    for (let tries = 0; tries < 100 && served.length === 0; tries++) await visit()
    expect(served).to.have.length(1)
  })
})
