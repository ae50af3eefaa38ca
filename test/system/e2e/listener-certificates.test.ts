// Tests a Kafka listener that has its own certificate and CA.

import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect } from '../../../src/client/index.ts'
import { kafkaListeners } from '../../../src/lib/config/kafka-listeners.ts'
import { metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { causesOf } from '../diagnosis/verdicts.ts'
import { customCertificate } from '../../support/custom-certificate.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../support/secure-cluster.ts'

const HOST = { type: 'ip', value: '127.0.0.1' } as const

describe('a listener with its own certificate and CA', () => {
  const newDir = scratch('listener-certificates')
  let secure: SecureCluster
  let inside = ''
  let outside = ''
  let serverCert = ''
  let adminCert = ''
  let settings: Record<string, string>

  before(async () => {
    inside = newDir()
    outside = newDir()
    secure = await secureCluster(inside)
    await secureNodes(outside, 'secure', [{ kind: 'broker', id: 1, hosts: [HOST.value] }], 30)
    serverCert = await customCertificate(outside, 'CN=public', HOST)
    adminCert = await customCertificate(outside, 'CN=admin')
    settings = {
      'kafka.listen': `OUTSIDE://${secure.cluster.broker(1).kafkaAddress}`,
      'kafka.tls.cert.file': `OUTSIDE:${serverCert}`,
      'kafka.tls.ca.file': `OUTSIDE:${join(outside, 'ca.pem')}`
    }
    await secure.restart({}, settings)
    await using weir = await secure.asAdmin()
    await weir.admin.createTopic({ name: 't', replicationFactor: 1 })
  })
  after(() => secure.cluster.close())

  function topicsFor(certFile: string, trusted = outside): Promise<string> {
    const ca = readFileSync(join(trusted, 'ca.pem'))
    const cert = readFileSync(certFile)
    return KafkaClient.connect(secure.cluster.broker(1).kafkaAddress, { ca, cert, key: cert })
      .then((client) => client.send(metadata, 9, { topics: null }).finally(() => client.close()))
      .then(
        ({ topics }) => topics.map(({ name }) => name).join(),
        () => 'closed'
      )
  }

  it("uses them in place of the node's", async () => {
    expect([
      await topicsFor(adminCert),
      await topicsFor(secure.adminCert),
      await topicsFor(adminCert, inside)
    ]).to.deep.equal(['t', 'closed', 'closed'])
  })

  it('does not let its CA vouch for a node', async () => {
    const cert = join(outside, 'broker-1.pem')
    expect(await topicsFor(cert)).to.equal('')
    await using weir = await connect({ bootstrap: secure.cluster.bootstrap, lazy: true, tls: { ca: secure.ca, cert } })
    expect(causesOf(await weir.admin.doctor())).to.deep.equal(['client-certificate-rejected'])
  })

  it('is not reported by doctor', async () => {
    await using weir = await secure.asAdmin()
    const report = await weir.admin.doctor()
    expect(causesOf(report)).to.deep.equal([])
    expect(report.passed.find(({ check }) => check === 'tls')?.message).to.contain('own certificate is not checked')
  })

  it('reloads both', async () => {
    copyFileSync(await customCertificate(inside, 'CN=renewed', HOST), serverCert)
    copyFileSync(secure.ca, join(outside, 'ca.pem'))
    await until(async () => ((await topicsFor(secure.adminCert, inside)) === 't' ? undefined : 'not reloaded'))
    expect(await topicsFor(adminCert, inside)).to.equal('closed')
  })

  it('prevents startup if a file would be ignored', () => {
    const base = {
      'kafka.listen': 'OUTSIDE://h:1',
      'kafka.advertised': 'auto',
      'kafka.security': '',
      'tls.mode': 'required',
      'tls.client.auth': 'required',
      'sasl.enabled.mechanisms': ''
    }
    for (const [change, message] of [
      [{ 'kafka.tls.ca.file': 'OUTSIDE:' }, 'exactly one path'],
      [{ 'kafka.tls.ca.file': 'OUTSIDE:/a,OUTSIDE:/b' }, 'exactly one path'],
      [{ 'kafka.tls.crl.file': 'OTHER:/a' }, 'is not defined'],
      [{ 'tls.mode': 'off' }, 'uses PLAINTEXT']
    ] as const) {
      expect(() => kafkaListeners({ ...base, ...settings, ...change })).to.throw(message)
    }
  })
})
