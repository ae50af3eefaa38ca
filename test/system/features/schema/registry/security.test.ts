// Tests authentication on the schema registry's port, and each row of the permission table in its reference page.

import { once } from 'node:events'
import { join } from 'node:path'
import { connect } from 'node:tls'

import { expect } from 'chai'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { secureClient, secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { ROUTES } from '../../../../../src/web/registry/server/router.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { until } from '../../../../support/ledger.ts'
import { scratch } from '../../../../support/scratch.ts'
import {
  AUDIENCE,
  identityProvider,
  ISSUER,
  type IdentityProvider
} from '../../../../unit/src/lib/authentication/identity-provider.ts'
import { secureConsoleCluster, type SecureConsoleCluster } from '../../../console/console-cluster.ts'
import { read } from '../../../docs/pages.ts'
import { basic, rest, type RestOptions, type RestResponse } from './rest-client.ts'

const PASSWORD = 'pass:wörd'
const ROW = /^\| `([A-Z]+ \/\S*)` \|.*\| (?:None|([A-Z_]+) on (\w+) (subject|cluster).*) \|$/gm
const ROWS = [...read('docs/reference/schema-registry.md').matchAll(ROW)]

function untilCode(expected: number, send: () => Promise<RestResponse>): Promise<void> {
  return until(async () => {
    const { code, text } = await send()
    return code === expected ? undefined : text
  })
}

describe("the schema registry's REST API with security", () => {
  const tempDir = scratch('registry')
  let provider: IdentityProvider
  let secure: SecureConsoleCluster
  before(async () => {
    provider = await identityProvider()
    secure = await secureConsoleCluster({
      brokerConfig: {
        'sasl.enabled.mechanisms': 'SCRAM-SHA-256,OAUTHBEARER',
        'sasl.oauthbearer.jwks.endpoint.url': provider.publish(join(tempDir(), 'jwks.json')),
        'sasl.oauthbearer.expected.issuer': ISSUER,
        'sasl.oauthbearer.expected.audience': AUDIENCE
      }
    })
  })
  after(() => secure.close())

  const send = (line: string, options: RestOptions, body?: object) =>
    rest(secure.cluster.schemaRegistry, line, body, { ca: secure.ca, ...options })
  const codeOf = async (options: RestOptions) => (await send('GET /subjects', options)).code

  /** Once the user can log in, the broker also knows all earlier ACLs. */
  async function addUser(user: string): Promise<RestOptions> {
    const options = { headers: basic(user, PASSWORD) }
    await secure.weir.admin.setUser(user, PASSWORD)
    await untilCode(200, () => send('GET /', options))
    return options
  }

  it('accepts only the current password of an existing user', async () => {
    const alice = await addUser('alice')
    expect(await codeOf({ headers: basic('alice', 'wrong') })).to.equal(40101)
    expect(await codeOf({ headers: { authorization: 'Delegated YWRtaW4 MTI3LjAuMC4x' } })).to.equal(40101)
    expect((await send('GET /', {})).headers['www-authenticate']).to.match(/^Basic /)
    await secure.weir.admin.setUser('alice', 'new password')
    await untilCode(200, () => send('GET /', { headers: basic('alice', 'new password') }))
    expect(await codeOf(alice)).to.equal(40101)
  })

  it('accepts only a valid token', async () => {
    const bearer = async (token: Promise<string>) => codeOf({ headers: { authorization: `Bearer ${await token}` } })
    expect(await bearer(provider.token({ sub: 'admin' }))).to.equal(200)
    expect(await bearer(provider.token({ sub: 'admin' }, 1))).to.equal(40101)
    expect(await bearer((await identityProvider()).token({ sub: 'admin' }))).to.equal(40101)
  })

  it('accepts only a certificate from its own CA, and no plaintext', async () => {
    const foreign = tempDir()
    await secureNodes(foreign, 'other', [], 1)
    await secureClient(foreign, 'admin', secure.cluster, 1)
    expect(await codeOf({ cert: join(secure.dir, 'clients', 'admin.pem') })).to.equal(200)
    expect(await codeOf({ cert: join(foreign, 'clients', 'admin.pem') })).to.equal(40101)
    const plain = secure.cluster.schemaRegistry.replace('https', 'http')
    expect(await rest(plain, 'GET /').catch((error: unknown) => error)).to.have.property('code', 'ECONNRESET')
  })

  it('negotiates HTTP/1.1, and presents a renewed certificate', async () => {
    const serialNumber = async () => {
      const address = parseAddress(secure.cluster.broker(1).registryAddress)!
      const socket = connect({ ...address, rejectUnauthorized: false, ALPNProtocols: ['h2', 'http/1.1'] })
      await once(socket, 'secureConnect')
      const certificate = socket.getPeerCertificate()
      expect(socket.destroy().alpnProtocol).to.equal('http/1.1')
      return certificate.serialNumber
    }
    const first = await serialNumber()
    await secureNodes(secure.dir, 'console', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 30)
    await until(async () => ((await serialNumber()) === first ? 'the old certificate is in use' : undefined))
  })

  it('requires a password if only a Kafka listener does', async () => {
    const brokerConfig = {
      'kafka.listen': 'APPS://127.0.0.1:0',
      'kafka.security': 'APPS:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN'
    }
    const cluster = await startCluster({ controllers: 1, brokers: 1, brokerConfig })
    try {
      await (await cluster.connect()).admin.setUser('bob', PASSWORD)
      expect((await rest(cluster.schemaRegistry, 'GET /subjects')).code).to.equal(40101)
      await untilCode(200, () =>
        rest(cluster.schemaRegistry, 'GET /subjects', undefined, { headers: basic('bob', PASSWORD) })
      )
    } finally {
      await cluster.close()
    }
  })

  it('has a permission for every route', () => {
    expect(ROWS.map(([, line]) => line)).to.have.members(ROUTES.map(({ method, path }) => `${method} ${path}`))
  })

  for (const [index, [, route = '', operation, scope, resource]] of ROWS.entries()) {
    it(`${route}: ${operation === undefined ? 'any user' : `${operation} ${resource}`}`, async () => {
      const { admin, schemas } = secure.weir
      const subject = `secret-${index}`
      const body = { schema: `{"type":"fixed","name":"F${index}","size":1}`, compatibility: 'NONE', mode: 'READWRITE' }
      const { guid, id } = await schemas.register(subject, { schema: body.schema, metadata: {} })
      // Registering a schema that the subject already has needs only READ.
      if (operation === 'WRITE') body.schema = '"int"'
      await schemas.setConfig({ compatibility: 'NONE' }, { subject })
      await schemas.setMode('READWRITE', { subject })
      const line = route
        .replace(':subject', subject)
        .replace(':version', '1')
        .replace(':id', String(id))
        .replace(':guid', guid!)
      const outcome = async (options: RestOptions) => {
        const { code, text } = await send(line, options, route.startsWith('P') ? body : undefined)
        return scope === 'each' && text === '[]' ? 40301 : code
      }
      expect(await outcome({})).to.equal(40101)
      if (operation !== undefined) {
        const onSubject = { resourceType: 'SUBJECT', resourceName: subject } as const
        const onCluster = { resourceType: 'CLUSTER', resourceName: 'kafka-cluster' } as const
        const needed = {
          ...(resource === 'cluster' ? onCluster : onSubject),
          operation
        }
        // This user has every permission but the listed one.
        const principal = `User:denied-${index}`
        await admin.addAcls([
          { ...needed, principal: `User:allowed-${index}` },
          { ...needed, principal, permission: 'DENY' },
          { ...onSubject, principal, operation: 'ALL' },
          { ...onCluster, principal, operation: 'ALL' }
        ])
        expect(await outcome(await addUser(`denied-${index}`))).to.equal(40301)
      }
      expect(await outcome(await addUser(`allowed-${index}`))).to.equal(200)
    })
  }
})
