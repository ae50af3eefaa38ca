// Tests security settings on running nodes: CRLs, resources without ACLs, and restarting a secure local cluster.

import { X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { secureClient, secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect, readClientFile, type ConnectOptions } from '../../../src/client/index.ts'
import { apiVersions } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { revocationList } from '../../support/revocation-list.ts'
import { scratch } from '../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../support/secure-cluster.ts'

const SASL_SETTINGS = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'PLAIN' }

/** Returns the names of the topics that a client can list, or the name of the error that it gets. */
function topicsOf(options: ConnectOptions): Promise<string> {
  return connect(options)
    .then(async (client) => {
      await using weir = client
      return (await weir.admin.listTopics()).map(({ name }) => name).join()
    })
    .catch((error: Error) => error.name)
}

describe('security settings', () => {
  const newDir = scratch('security-settings')
  let dir: string
  let secure: SecureCluster
  let alice: ConnectOptions

  before(async () => {
    dir = newDir()
    secure = await secureCluster(dir)
    await secure.restart()
    alice = readClientFile(await secureClient(dir, 'alice', secure.cluster, 1))
    await using weir = await secure.asAdmin()
    for (const name of ['alice', 'bob', 'free']) await weir.admin.createTopic({ name })
    await weir.admin.addAcls(
      ['alice', 'bob'].map((name) => ({
        principal: `User:${name}`,
        operation: 'READ',
        resourceType: 'TOPIC',
        resourceName: name
      }))
    )
  })
  after(() => secure.cluster.close())

  it('allow.everyone.if.no.acl.found opens only the resources without an ACL', async () => {
    await secure.restart()
    expect(await topicsOf(alice)).to.equal('alice')
    await secure.restart({ 'allow.everyone.if.no.acl.found': 'true' })
    expect(await topicsOf(alice)).to.equal('alice,free')
  })

  it('tls.mode decides whether Kafka clients may connect with and without TLS', async () => {
    const ca = readFileSync(secure.ca)
    const cert = readFileSync(secure.adminCert)
    for (const mode of ['accepted', 'used', 'required']) {
      await secure.restart({ 'tls.mode': mode, 'super.users': '' })
      const served = await Promise.all(
        [undefined, { ca, cert, key: cert }].map(async (tls) => {
          const client = await KafkaClient.connect(secure.cluster.kafkaBootstrap[0]!, tls)
          const response = client.send(apiVersions, 0, {}).then(
            () => true,
            () => false
          )
          return Promise.race([response, client.closed.then(() => false)]).finally(() => {
            client.close()
          })
        })
      )
      expect(served, mode).to.deep.equal([mode !== 'required', true])
    }
  })

  it('ignores a revoked certificate when client certificates are optional, but accepts others', async () => {
    const crl = join(dir, 'crl.pem')
    writeFileSync(crl, await revocationList(dir, readFileSync(alice.tls!.cert!)))
    await secure.restart({ ...SASL_SETTINGS, 'tls.crl.file': crl })
    expect(await topicsOf(alice)).to.equal('SASL_AUTHENTICATION_FAILED')
    expect(await topicsOf({ ...alice, tls: { ca: secure.ca, cert: secure.adminCert } })).to.equal('alice,bob,free')
  })

  it('accepts clients of a second CA only if the CA is in tls.ca.file and its CRL is in tls.crl.file', async () => {
    const other = newDir()
    await secureNodes(other, 'other', [], 1)
    const { cert } = readClientFile(await secureClient(other, 'bob', secure.cluster, 1)).tls!
    const bob = { ...alice, tls: { ca: secure.ca, cert: cert! } }
    const cas = join(other, 'both.pem')
    const crl = join(other, 'crl.pem')
    writeFileSync(cas, [dir, other].map((of) => readFileSync(join(of, 'ca.pem'), 'utf8')).join('\n'))
    await secure.restart(SASL_SETTINGS)
    expect(await topicsOf(bob), 'unknown CA').to.equal('SASL_AUTHENTICATION_FAILED')
    for (const [listed, seen] of [
      [[dir], 'SASL_AUTHENTICATION_FAILED'],
      [[dir, other], 'bob']
    ] as const) {
      writeFileSync(crl, (await Promise.all(listed.map((of) => revocationList(of)))).join(''))
      await secure.restart({ ...SASL_SETTINGS, 'tls.ca.file': cas, 'tls.crl.file': crl })
      expect(await topicsOf(bob), `${listed.length} CRLs`).to.equal(seen)
    }
  })
})

describe('a local cluster that was created as secure', () => {
  const newDir = scratch('secure-again')

  it('stays secure, and gets new certificates on each start', async () => {
    const data = newDir()
    const serialNumbers = new Set<string>()
    for (const secure of [true, false]) {
      const cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', data, secure })
      try {
        const admin = readClientFile(cluster.clientFile!)
        expect(await topicsOf(admin)).to.equal('')
        expect(await topicsOf({ ...admin, tls: { ca: admin.tls!.ca! } })).to.equal('SASL_AUTHENTICATION_FAILED')
        serialNumbers.add(new X509Certificate(readFileSync(join(data, 'secure', 'broker-1.pem'))).serialNumber)
      } finally {
        await cluster.close()
      }
    }
    expect(serialNumbers.size).to.equal(2)
  })
})
