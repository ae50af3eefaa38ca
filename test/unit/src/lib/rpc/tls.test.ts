// Tests TLS on gRPC and direct connections, including rejected, revoked, expired and renewed certificates.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'

import { expect } from 'chai'

import { deferred } from '../../../../../src/lib/base/async.ts'
import { secureClient, secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { Certificates } from '../../../../../src/lib/os/certificates.ts'
import { readClientFile } from '../../../../../src/lib/os/client-file.ts'
import { stream, unary, type Listener, type MessageStream } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { ServerTls } from '../../../../../src/lib/rpc/node-certificate.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { customCertificate } from '../../../../support/custom-certificate.ts'
import { until } from '../../../../support/ledger.ts'
import { expiredRevocationList, revocationList } from '../../../../support/revocation-list.ts'
import { scratch } from '../../../../support/scratch.ts'

const CALL_MS = 2_000
const NOWHERE = { bootstrap: ['h:1'], kafkaBootstrap: [] }
const { fetchStream, knownEpoch } = methods.replica

describe('TLS connections', () => {
  const newDir = scratch('tls')
  let dir: string
  let node: Certificates
  let client: Certificates
  let listener: Listener
  let rejections: string[]
  /** The node identity of each caller, as seen by the server. */
  let callers: (string | undefined)[]

  const secure = (id: number) => secureNodes(dir, 'c1', [{ kind: 'broker', id, hosts: ['127.0.0.1'] }], 30)
  async function nodeCertificates(id: number): Promise<Certificates> {
    const settings = (await secure(id)).get(`broker-${id}`)!
    const cert = settings['tls.cert.file']!
    const ca = settings['tls.ca.file']!
    return new Certificates({ cert, key: cert, ca, crl: '' })
  }
  async function clientCertificates(from: string): Promise<Certificates> {
    await secureNodes(from, 'c1', [], 30)
    const { ca, cert } = readClientFile(await secureClient(from, 'admin', NOWHERE, 30)).tls!
    return new Certificates({ ca: ca!, cert: cert!, key: cert!, crl: '' })
  }

  async function listen(tls: Partial<ServerTls> = {}): Promise<void> {
    rejections = []
    callers = []
    listener = await grpcNetwork({
      tls: {
        dial: undefined,
        accept: {
          certificates: node,
          clusterId: 'c1',
          allowsPlain: false,
          needsCertificate: true,
          onRejected: (_peer, why) => {
            rejections.push(why)
          },
          ...tls
        }
      }
    }).listen('127.0.0.1:0', [
      unary(knownEpoch, (_request, caller) => {
        callers.push(caller.node)
        return Promise.resolve({ leaderEpoch: 7 })
      }),
      stream(fetchStream, (incoming, caller) => {
        callers.push(caller.node)
        incoming.handle({
          message: () => {
            incoming.send({ partitions: [] })
          },
          close: () => {
            // The client observes the error as well.
          }
        })
      })
    ])
  }

  before(async () => {
    dir = newDir()
    node = await nodeCertificates(1)
    client = await clientCertificates(dir)
  })
  afterEach(() => listener.close(0))

  /** Makes a call over gRPC, and then opens a stream over a direct connection. */
  async function call(certificates: Certificates | undefined): Promise<string> {
    const peer = grpcNetwork({ tls: { dial: certificates } }).dial(listener.address)
    try {
      await peer.call(knownEpoch, { topicId: '', partition: 0 }, CALL_MS)
      const echoed = echo(peer.open(fetchStream))
      await echoed
      return 'ok'
    } catch (error) {
      return (error as Error).message
    } finally {
      peer.close()
    }
  }

  function echo(opened: MessageStream<never, unknown>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      opened.handle({ message: resolve, close: reject })
      opened.send({ open: null, subscribe: [], acks: [], unsubscribe: [] } as never)
    })
  }

  it('accept any certificate from the CA, and distinguish nodes from clients', async () => {
    await listen()
    expect([await call(client), await call(await nodeCertificates(2))]).to.deep.equal(['ok', 'ok'])
    expect([callers, rejections]).to.deep.equal([['', '', 'broker-2', 'broker-2'], []])
  })

  it('are rejected without a certificate, with one from another CA, or without TLS', async () => {
    await listen()
    const { ca } = readClientFile(await secureClient(dir, 'admin', NOWHERE, 30)).tls!
    expect(await call(new Certificates({ ca: ca!, cert: '', key: '', crl: '' }))).to.include('certificate required')
    const otherCa = await clientCertificates(newDir())
    expect(await call(otherCa)).to.include('self-signed certificate')
    expect(await call(undefined)).to.not.equal('ok')
    expect(callers).to.deep.equal([])
    expect(rejections.join()).to.include('peer did not return a certificate').and.include('did not use TLS')
  })

  /** Returns the certificates of broker 1 with the given revocation lists and CAs. */
  function revoking(lists: string, ca = join(dir, 'ca.pem')): Certificates {
    const file = join(dir, 'broker-1.pem')
    const crl = join(newDir(), 'crl.pem')
    writeFileSync(crl, lists)
    return new Certificates({ cert: file, key: file, ca, crl })
  }

  it('are rejected with a certificate that is revoked in any CRL of the file', async () => {
    const revoked = await nodeCertificates(3)
    const otherDir = newDir()
    const other = await clientCertificates(otherDir)
    const both = join(otherDir, 'both.pem')
    writeFileSync(both, Buffer.concat([other.current.pem.ca!, node.current.pem.ca!]))
    await listen({
      certificates: revoking(
        (await revocationList(otherDir)) + (await revocationList(dir, revoked.current.pem.cert!)),
        both
      )
    })
    expect(await call(revoked)).to.not.equal('ok')
    expect(rejections.join()).to.include('REVOKED')
    expect(await call(await clientCertificates(dir)), 'a certificate that is not revoked').to.equal('ok')
  })

  it('stay open with a revoked certificate if none is required, and the reason is reported', async () => {
    const revoked = await nodeCertificates(3)
    const certificates = revoking(await revocationList(dir, revoked.current.pem.cert!))
    await listen({ certificates, needsCertificate: false })
    expect(await call(revoked)).to.equal('ok')
    expect(callers).to.deep.equal(['', ''])
    expect(rejections).to.include(
      'client certificate rejected: CERT_REVOKED; treating the client as having no certificate'
    )
  })

  it('are rejected on both sides, with any certificate, once the CRL has expired', async () => {
    const expired = revoking(await expiredRevocationList(dir))
    await listen({ certificates: expired })
    expect(await call(client)).to.not.equal('ok')
    expect(rejections.join()).to.include('CRL_HAS_EXPIRED')
    await listener.close(0)
    await listen()
    expect(await call(expired)).to.include('CRL has expired')
  })

  it('are rejected by a node that connects to a server with a revoked certificate', async () => {
    const revoked = await nodeCertificates(4)
    await listen({ certificates: revoked })
    const dial = revoking(await revocationList(dir, revoked.current.pem.cert!))
    expect(await call(dial)).to.include('revoked')
    const peer = grpcNetwork({ tls: { dial } }).dial(listener.address)
    expect(await echo(peer.open(fetchStream)).catch(String)).to.include('revoked')
    peer.close()
    expect(callers).to.deep.equal([])
    expect(await call(revoking(await revocationList(dir))), 'with an empty list').to.equal('ok')
  })

  it('are rejected on both sides with a certificate that expired after startup', async () => {
    const expired = await nodeCertificates(5)
    await secureNodes(dir, 'c1', [{ kind: 'broker', id: 5, hosts: ['127.0.0.1'] }], -0.01)
    const file = join(dir, 'broker-5.pem')
    expect(() => new Certificates({ cert: file, key: file, ca: '', crl: '' })).to.throw('has expired')
    await until(() => Promise.resolve(expired.daysLeft < 0 ? undefined : 'the certificate file has not been reloaded'))
    await listen()
    expect(await call(expired)).to.not.equal('ok')
    expect(rejections.join()).to.include('CERT_HAS_EXPIRED')
    await listener.close(0)
    await listen({ needsCertificate: false })
    await call(expired)
    expect(callers, 'if certificates are optional, the caller is accepted but not as a node').to.deep.equal(['', ''])
    expect(rejections.join()).to.include('CERT_HAS_EXPIRED')
    await listener.close(0)
    await listen({ certificates: expired })
    expect(await call(client)).to.include('certificate has expired')
  })

  it('fail on a port without TLS', async () => {
    listener = await grpcNetwork().listen('127.0.0.1:0', [])
    expect(await call(client)).to.include('TLS')
  })

  it('are rejected by clients when the server certificate does not match the host name', async () => {
    await listen()
    listener = { ...listener, address: listener.address.replace('127.0.0.1', 'localhost') }
    expect(await call(client)).to.include('altnames')
  })

  it('are rejected by clients when the server presents a client certificate named after its host', async () => {
    const serveAs = async (cert: string) => {
      await listen({ certificates: new Certificates({ cert, key: cert, ca: join(dir, 'ca.pem'), crl: '' }) })
      listener = { ...listener, address: listener.address.replace('127.0.0.1', 'localhost') }
      const outcome = await call(client)
      await listener.close(0)
      return outcome
    }
    expect(await serveAs(await customCertificate(dir, 'CN=localhost'))).to.include('subject alternative name')
    await secureClient(dir, 'localhost', NOWHERE, 30)
    expect(await serveAs(join(dir, 'clients', 'localhost.pem'))).to.match(/certificate purpose/)
    const ofNode = await customCertificate(dir, 'CN=localhost', { type: 'url', value: 'weir://c1/broker/1' })
    expect(await serveAs(ofNode)).to.equal('ok')
  })

  it('accept a node without a common name, and log a client without one', async () => {
    await listen()
    const callAs = (cert: string) => call(new Certificates({ cert, key: cert, ca: join(dir, 'ca.pem'), crl: '' }))
    await callAs(await customCertificate(dir, 'O=Example', { type: 'url', value: 'weir://c1/broker/2' }))
    expect([callers, rejections]).to.deep.equal([['broker-2', 'broker-2'], []])
    await callAs(await customCertificate(dir, 'O=Example'))
    expect(rejections[0]).to.include('"O=Example"').and.include('ssl.principal.mapping.rules')
  })

  it('share the port with plaintext connections while a cluster migrates to TLS', async () => {
    await listen({ allowsPlain: true, needsCertificate: false })
    expect([await call(undefined), await call(client)]).to.deep.equal(['ok', 'ok'])
    expect(callers, 'nodes cannot be identified while plaintext is allowed').to.deep.equal([
      undefined,
      undefined,
      undefined,
      undefined
    ])
  })

  it('use a renewed certificate for new connections, and keep existing connections open', async () => {
    await listen()
    const peer = grpcNetwork({ tls: { dial: client } }).dial(listener.address)
    const old = peer.open(fetchStream)
    const response = deferred<unknown>()
    const closed = new Promise((resolve) => {
      old.handle({
        message: (message) => {
          response.resolve(message)
        },
        close: resolve
      })
    })
    const before = await serialNumber()
    await secure(1)
    while ((await serialNumber()) === before) {
      // The certificate files are checked for changes once per second.
    }
    const request = { open: null, subscribe: [], acks: [], unsubscribe: [] }
    old.send(request)
    await response.promise
    expect(await call(client)).to.equal('ok')
    peer.close()
    await closed
  })

  function serialNumber(): Promise<string> {
    const [host, port] = listener.address.split(':')
    const { ca, cert, key } = client.current.pem
    return new Promise((resolve, reject) => {
      const socket = connect({ host: host!, port: Number(port), ca: ca!, cert: cert!, key: key! }, () => {
        resolve(socket.getPeerCertificate().serialNumber)
        socket.destroy()
      })
      socket.on('error', reject)
    })
  }

  it('keep the previous certificates when the changed files are invalid, and report it once', async () => {
    await listen()
    const settings = (await secure(9)).get('broker-9')!
    const faults: string[] = []
    const file = settings['tls.cert.file']!
    const certificates = new Certificates({ cert: file, key: file, ca: settings['tls.ca.file']!, crl: '' }, (why) => {
      faults.push(why)
    })
    const { context } = certificates.current
    writeFileSync(file, readFileSync(file).subarray(0, 300))
    while (faults.length === 0) {
      expect(certificates.current.context).to.equal(context)
      await new Promise((resolve) => {
        setTimeout(resolve, 20)
      })
    }
    expect([faults.length, await call(certificates)]).to.deep.equal([1, 'ok'])
  })
})
