// Tests listener certificates, ambiguous subjects, audience lists and password changes with kcat and kafkajs.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'

import { secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { identityProvider, ISSUER } from '../../unit/src/lib/authentication/identity-provider.ts'
import { customCertificate } from '../../support/custom-certificate.ts'
import { setKafkaPassword } from '../../support/kafka-password.ts'
import { scratch } from '../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../support/secure-cluster.ts'
import { isSelected } from './clients.ts'
import { run, skip, versionOf } from './external-program.ts'

const LOGIN = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' }

describe('interop: listener security', function () {
  if (!isSelected('identity')) return
  this.timeout(120_000)
  const newDir = scratch('interop-listener-security')
  let secure: SecureCluster
  let dir = ''
  let address = ''

  before(async () => {
    dir = newDir()
    secure = await secureCluster(dir)
    address = secure.cluster.broker(1).kafkaAddress
  })
  after(() => secure.cluster.close())

  async function kcatConnects(ca: string, cert: string): Promise<boolean> {
    const settings = [
      'security.protocol=ssl',
      `ssl.ca.location=${ca}`,
      `ssl.certificate.location=${cert}`,
      `ssl.key.location=${cert}`
    ]
    const args = ['-L', '-m', '5', '-b', address, ...settings.flatMap((one) => ['-X', one])]
    return (await run('kcat', args, { timeoutMs: 30_000 })).code === 0
  }

  /** Returns whether a kafkajs client is served after `change` without having to reconnect. */
  async function staysConnected(sasl: SASLOptions, change?: () => Promise<void>): Promise<boolean> {
    const ssl = { ca: readFileSync(secure.ca) }
    const admin = new Kafka({
      brokers: [address],
      logLevel: logLevel.NOTHING,
      ssl,
      sasl,
      retry: { retries: 0 }
    }).admin()
    let handshakes = 0
    try {
      await admin.connect()
      await admin.describeCluster()
      await admin.describeCluster()
      admin.on(admin.events.REQUEST, ({ payload }) => {
        if (payload.apiName === 'SaslHandshake') handshakes++
      })
      await change?.()
      return await admin.describeCluster().then(
        () => handshakes === 0,
        () => false
      )
    } finally {
      await admin.disconnect()
    }
  }

  const scram = (password: string): SASLOptions => ({ mechanism: 'scram-sha-256', username: 'alice', password })
  const setWithKafka = (password: string) =>
    setKafkaPassword(address, { ca: secure.ca, cert: secure.adminCert }, 'alice', password)

  it('rejects kcat with an ambiguous subject', async function () {
    if (versionOf('kcat', '-V') === undefined) return skip(this, 'kcat not found on the PATH')
    await secure.restart()
    expect(await kcatConnects(secure.ca, await customCertificate(dir, 'DC=test,DC=corp,CN=Users,CN=alice'))).to.equal(
      true
    )
    expect(await kcatConnects(secure.ca, await customCertificate(dir, 'O=Acme,CN=alice,CN=admin'))).to.equal(false)
  })

  it('accepts a token of kafkajs for each audience in a list', async () => {
    const provider = await identityProvider()
    await secure.restart({
      ...LOGIN,
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': provider.publish(join(dir, 'keys.json')),
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': 'log,api://log'
    })
    for (const aud of ['log', 'api://log']) {
      const oauthBearerProvider = async () => ({ value: await provider.token({ sub: 'alice', aud }) })
      expect(await staysConnected({ mechanism: 'oauthbearer', oauthBearerProvider })).to.equal(true)
    }
  })

  it('keeps kafkajs connected only if the SDK sets the same password', async () => {
    await secure.restart(LOGIN)
    await using weir = await secure.asAdmin()
    await setWithKafka('old')
    expect(await staysConnected(scram('old'), () => weir.admin.setUser('alice', 'old'))).to.equal(true)
    expect(await staysConnected(scram('old'), () => weir.admin.setUser('alice', 'new'))).to.equal(false)
  })

  it('keeps kafkajs connected with sasl.revoke.connections.enable=false, but rejects new logins', async () => {
    await secure.restart(LOGIN, {
      'sasl.revoke.connections.enable': 'false',
      'sasl.enabled.mechanisms': 'PLAIN, SCRAM-SHA-256'
    })
    await setWithKafka('old')
    expect(await staysConnected(scram('old'), () => setWithKafka('new'))).to.equal(true)
    expect(await staysConnected(scram('old')).catch(String)).to.include('invalid user name or password')
  })

  it("serves kcat, which trusts only the CA of the listener's certificate", async function () {
    if (versionOf('kcat', '-V') === undefined) return skip(this, 'kcat not found on the PATH')
    const other = newDir()
    await secureNodes(other, 'public', [], 30)
    await secure.restart(
      {},
      { 'kafka.tls.cert.file': await customCertificate(other, 'CN=public', { type: 'ip', value: '127.0.0.1' }) }
    )
    expect(await kcatConnects(join(other, 'ca.pem'), secure.adminCert)).to.equal(true)
  })
})
