// Tests two cases of Kafka client authentication: a certificate with two common names, and a token whose signing keys
// are temporarily unavailable.

import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile } from '../../../src/client/index.ts'
import { AUDIENCE, identityProvider, ISSUER } from '../../unit/src/lib/authentication/identity-provider.ts'
import { customCertificate } from '../../support/custom-certificate.ts'
import { scratch } from '../../support/scratch.ts'
import { isSelected } from './clients.ts'
import { run, skip, tailOf, versionOf } from './external-program.ts'
import { findKafka, toolCommand } from './kafka-tools.ts'
import { within } from './within.ts'

const COMMAND_MS = 90_000

describe('interop: certificates and tokens', function () {
  if (!isSelected('identity')) return
  this.timeout(600_000)
  const newDir = scratch('interop-identity')
  let cluster: LocalCluster
  let keys: string
  let ca: string

  before(async () => {
    keys = join(newDir(), 'keys.json')
    const settings = {
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(keys).href,
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE
    }
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      secure: true,
      brokerConfig: settings,
      controllerConfig: settings
    })
    const file = readClientFile(cluster.clientFile!)
    ca = file.tls!.ca!
    await using weir = await connect(file)
    await weir.admin.addAcls([
      { principal: 'User:alice', operation: 'READ', resourceType: 'TOPIC', resourceName: 'own' }
    ])
    for (const name of ['own', 'other']) await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 1 })
  })
  after(() => cluster?.close())

  it('authenticates kcat as the most specific common name of its certificate', async function () {
    if (versionOf('kcat', '-V') === undefined) return skip(this, 'kcat not found on the PATH')
    const cert = await customCertificate(dirname(ca), 'DC=com,CN=Users,CN=alice')
    const result = await run(
      'kcat',
      [
        '-L',
        '-m',
        '30',
        '-b',
        cluster.kafkaBootstrap.join(','),
        ...[
          'security.protocol=ssl',
          `ssl.ca.location=${ca}`,
          `ssl.certificate.location=${cert}`,
          `ssl.key.location=${cert}`
        ].flatMap((setting) => ['-X', setting])
      ],
      { timeoutMs: COMMAND_MS }
    )
    expect(result.out, tailOf(result)).to.include('topic "own"').and.not.include('other')
  })

  it('the Java client retries until the signing keys are available', async function () {
    const kafka = await findKafka()
    if ('missing' in kafka) return skip(this, kafka.missing)
    const provider = await identityProvider()
    const token = join(dirname(keys), 'token')
    const properties = join(dirname(keys), 'client.properties')
    writeFileSync(token, await provider.token({ sub: 'alice' }))
    const oauth = 'org.apache.kafka.common.security.oauthbearer'
    writeFileSync(
      properties,
      [
        'security.protocol=SASL_SSL',
        'ssl.truststore.type=PEM',
        `ssl.truststore.location=${ca}`,
        'sasl.mechanism=OAUTHBEARER',
        `sasl.jaas.config=${oauth}.OAuthBearerLoginModule required;`,
        `sasl.login.callback.handler.class=${oauth}.OAuthBearerLoginCallbackHandler`,
        `sasl.oauthbearer.token.endpoint.url=file:${token}`
      ].join('\n')
    )
    const listing = run(
      'java',
      [
        `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:${token}`,
        ...toolCommand(kafka.classpath, 'TopicCommand', [
          '--bootstrap-server',
          cluster.kafkaBootstrap.join(','),
          '--command-config',
          properties,
          '--list'
        ])
      ],
      { timeoutMs: COMMAND_MS }
    )
    await within(COMMAND_MS, () =>
      Promise.resolve(
        readFileSync(cluster.brokers[0]!.logFile, 'utf8').includes('failed to load token signing keys')
          ? undefined
          : 'the client has not tried to authenticate'
      )
    )
    provider.publish(keys)
    const result = await listing
    expect([result.code, result.out.trim()], tailOf(result)).to.deep.equal([0, 'own'])
  })
})
