// Tests the console's login on a secure cluster, and the delegated calls with which it acts as its users.

import { expect } from 'chai'
import { join } from 'node:path'

import { noop } from '../../../src/lib/base/async.ts'
import { delegatedPath, delegationHeader, type DelegatedUser } from '../../../src/lib/base/delegation.ts'
import { secureClient, secureNodes } from '../../../src/cli/secure/secure-files.ts'
import type { Weir } from '../../../src/client/types.ts'
import type { Session } from '../../../src/web/console/api/session.ts'
import { userConnector } from '../../../src/web/http/server/user-connector.ts'
import { Certificates } from '../../../src/lib/os/certificates.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { systemClock, systemRandom, systemTimers } from '../../../src/lib/os/system.ts'
import { unary, type Method } from '../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import {
  AUDIENCE,
  identityProvider,
  ISSUER,
  type IdentityProvider
} from '../../unit/src/lib/authentication/identity-provider.ts'
import type { ConsoleClient } from './console-client.ts'
import { passwordOf, secureConsoleCluster, type SecureConsoleCluster } from './console-cluster.ts'

const OFFICE = '192.0.2.1'
const HOME = '2001:db8::1'

async function userOf(client: ConsoleClient): Promise<string | null> {
  return (await client.get<Session>('session')).user
}

function untilLoggedOut(client: ConsoleClient): Promise<void> {
  return until(async () => ((await userOf(client)) === null ? undefined : 'the session is still valid'))
}

describe('console of a secure cluster', () => {
  const tempDir = scratch('console-login')
  let secure: SecureConsoleCluster
  let provider: IdentityProvider
  before(async () => {
    provider = await identityProvider()
    secure = await secureConsoleCluster({
      brokers: 2,
      topics: [{ name: 'orders', assignment: [[2]] }],
      brokerConfig: {
        'sasl.enabled.mechanisms': 'SCRAM-SHA-256,OAUTHBEARER',
        'sasl.oauthbearer.jwks.endpoint.url': provider.publish(join(tempDir(), 'jwks.json')),
        'sasl.oauthbearer.expected.issuer': ISSUER,
        'sasl.oauthbearer.expected.audience': AUDIENCE
      }
    })
  })
  after(() => secure.close())

  describe('login', () => {
    it('is required, and is not bypassed by a guessed cookie', async () => {
      const client = secure.client()
      const expected = { user: null, loginRequired: true, methods: ['password', 'token'], readOnly: false }
      expect(await client.get('session')).to.deep.include(expected)
      for (const value of ['', '0'.repeat(32), '%']) {
        client.cookie = `__Host-weir-console-1-${new URL(secure.url).port}=${value}`
        expect((await client.request('GET', 'anything')).error?.code).to.equal('LOGIN_REQUIRED')
      }
    })

    it('sets a strict cookie for the right password, and does not reveal which users exist', async () => {
      await secure.addUser('alice', passwordOf('alice'))
      const attempt = (user: string, password: string) =>
        secure.client().request('POST', 'session', { body: { user, password } })
      const wrong = await attempt('alice', 'wrong')
      const unknown = await attempt('nobody', 'wrong')
      expect([wrong.status, wrong.headers['set-cookie']]).to.deep.equal([401, undefined])
      expect(unknown.body).to.deep.equal(wrong.body)
      const { body, headers } = await attempt('alice', passwordOf('alice'))
      expect(body).to.include({ user: 'alice', authenticatedBy: 'password' })
      const [cookie, ...attributes] = headers['set-cookie']![0]!.split('; ')
      expect(cookie).to.match(new RegExp(`^__Host-weir-console-1-${new URL(secure.url).port}=[0-9a-f]{32}$`))
      expect(attributes).to.have.members(['Path=/', 'HttpOnly', 'Secure', 'SameSite=Strict'])
    })

    it('treats a colon as part of the user name', async () => {
      await secure.addUser('team', 'carol:secret')
      const body = { user: 'team:carol', password: 'secret' }
      expect((await secure.client().request('POST', 'session', { body })).status).to.equal(401)
      expect(await userOf(await secure.logIn('team:bob'))).to.equal('team:bob')
    })

    it('invalidates the cookie at logout and at the next login', async () => {
      const client = await secure.logIn('alice')
      const thief = secure.client()
      for (const end of [
        () => client.logIn({ user: 'alice', password: passwordOf('alice') }),
        () => client.delete('session')
      ]) {
        thief.cookie = client.cookie
        expect(await userOf(thief)).to.equal('alice')
        await end()
        expect(await userOf(thief)).to.equal(null)
      }
    })

    it('ends the sessions of a user who is removed or gets a new password', async () => {
      const alice = await secure.logIn('alice')
      const bob = await secure.logIn('bob')
      const carol = await secure.logIn('carol')
      await secure.weir.admin.removeUser('bob')
      await secure.weir.admin.setUser('carol', 'a new password')
      await untilLoggedOut(bob)
      await untilLoggedOut(carol)
      expect(await userOf(alice)).to.equal('alice')
    })

    it('accepts only a valid token', async () => {
      const client = secure.client()
      const forged = await (await identityProvider()).token({ sub: 'admin' })
      for (const token of [forged, await provider.token({ sub: 'dave' }, 1)]) {
        expect((await client.request('POST', 'session', { body: { token } })).status).to.equal(401)
      }
      const session = await client.logIn({ token: `${await provider.token({ sub: 'dave' })}\n` })
      expect(session).to.include({ user: 'dave', authenticatedBy: 'token' })
    })

    it('accepts only a client certificate from its own CA', async () => {
      const cert = join(secure.dir, 'clients', 'admin.pem')
      expect(await secure.client({ cert }).get('session')).to.include({ user: 'admin', authenticatedBy: 'certificate' })
      const foreign = tempDir()
      await secureNodes(foreign, 'other', [], 1)
      await secureClient(foreign, 'admin', secure.cluster, 1)
      expect(await userOf(secure.client({ cert: join(foreign, 'clients', 'admin.pem') }))).to.equal(null)
    })
  })

  describe('delegated calls', () => {
    const connections: Weir[] = []
    const filesOf = (name: string) => {
      const cert = join(secure.dir, `${name}.pem`)
      return { ca: secure.ca, crl: '', cert, key: cert }
    }
    async function connectAs(user: DelegatedUser | undefined, overrides = {}): Promise<Weir> {
      const settings = {
        clusterId: 'console',
        brokerId: 1,
        bootstrap: secure.cluster.broker(1).address,
        tls: filesOf('broker-1'),
        isSecure: true,
        loginMethods: [],
        readOnlyReason: undefined,
        allowedHosts: [],
        schemaRegistry: { isEnabled: false, url: '', credentialsFile: '', caFile: '' },
        sessionIdleMs: 1,
        ...overrides
      }
      const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom() }
      connections.push(await userConnector(settings, ports)(user))
      return connections.at(-1)!
    }
    const nameOf = async (call: Promise<unknown>) => ((await failureOf(call)) as Error).name
    const readFirst = async (weir: Weir) => {
      await using consumer = weir.consumer({ topics: ['orders'], from: 'start' })
      return Buffer.from((await consumer.poll(30_000))[0]?.value ?? []).toString()
    }
    const write = async (weir: Weir) => {
      await using producer = weir.producer({ idempotent: false })
      return await producer.send({ topic: 'orders', value: 'first' })
    }
    before(async () => {
      const principal = 'User:erin'
      await secure.weir.admin.addAcls([
        { principal, resourceType: 'TOPIC', resourceName: '*', operation: 'DESCRIBE' },
        { principal, resourceType: 'TOPIC', resourceName: '*', operation: 'ALL', host: OFFICE },
        { principal, resourceType: 'GROUP', resourceName: '*', operation: 'ALL', host: HOME }
      ])
      const office = await connectAs({ name: 'erin', host: OFFICE })
      await until(() => write(office).then(noop as () => undefined, String))
    })
    after(() => Promise.all(connections.map((weir) => weir.close())))

    it("are authorized for the user and the browser's address, on streams too", async () => {
      const office = await connectAs({ name: 'erin', host: OFFICE })
      const home = await connectAs({ name: 'erin', host: HOME })
      expect(await readFirst(office)).to.equal('first')
      expect(await nameOf(readFirst(home))).to.equal('TOPIC_AUTHORIZATION_FAILED')
      expect(await nameOf(write(home))).to.equal('TOPIC_AUTHORIZATION_FAILED')
    })

    it('keep the user when they are forwarded to a controller or a coordinator', async () => {
      const office = await connectAs({ name: 'erin', host: OFFICE })
      const home = await connectAs({ name: 'erin', host: HOME })
      expect(await nameOf(home.admin.createTopic({ name: 'new' }))).to.equal('TOPIC_AUTHORIZATION_FAILED')
      await office.admin.createTopic({ name: 'new', replicationFactor: 1 })
      // The coordinators of these groups are spread over both brokers.
      for (const group of ['a', 'b', 'c', 'd']) {
        const reset = (weir: Weir) => weir.admin.resetGroup(group, 'start', { partitions: [{ topic: 'orders' }] })
        expect(await nameOf(reset(office))).to.equal('GROUP_AUTHORIZATION_FAILED')
        await reset(await connectAs({ name: 'admin', host: HOME }))
      }
    })

    it("give no user the node's permissions", async () => {
      for (const name of ['nobody', 'weir', 'broker-1', 'Node:weir', 'admin ']) {
        const weir = await connectAs({ name, host: OFFICE })
        expect(await weir.admin.listTopics(), name).to.deep.equal([])
        expect(await nameOf(weir.admin.listUsers()), name).to.equal('CLUSTER_AUTHORIZATION_FAILED')
      }
    })

    it('are rejected without a user, and from anyone but a broker, for every method and transport', async () => {
      const header = delegationHeader({ name: 'admin', host: OFFICE })
      const broker = secure.cluster.broker(1).address
      const controller = secure.cluster.controller(1).address
      for (const [file, authorization] of [
        ['broker-1', undefined],
        ['broker-1', 'Delegated x'],
        ['clients/admin', header],
        ['controller-1', header]
      ] as const) {
        const tls = {
          dial: new Certificates(filesOf(file)),
          authorization: authorization === undefined ? undefined : () => authorization
        }
        for (const address of [broker, controller]) {
          const peer = grpcNetwork({ tls }).dial(address)
          const outcomes = new Set<string>()
          for (const method of Object.values(methods).flatMap(
            (service) => Object.values(service) as Method<object, object>[]
          )) {
            const delegated = { ...method, path: delegatedPath(method.path), encodeRequest: () => new Uint8Array() }
            const error = await (method.kind === 'unary'
              ? failureOf(peer.call(delegated, {}, 30_000))
              : new Promise((resolve) => peer.open(delegated).handle({ message: resolve, close: resolve })))
            outcomes.add(
              /requires the certificate of a broker|does not implement|not available/.exec(String(error))?.[0] ??
                String(error)
            )
          }
          peer.close()
          outcomes.delete('does not implement')
          outcomes.delete('not available')
          expect([...outcomes], `${file} at ${address}`).to.deep.equal(['requires the certificate of a broker'])
        }
      }
    })

    it('never reach a handler of a node that does not know them', async () => {
      const reservations = new PortReservations()
      let calls = 0
      const older = await grpcNetwork().listen(`127.0.0.1:${await reservations.reserve()}`, [
        unary(methods.admin.listUsers, () => Promise.resolve({ users: [], calls: calls++ }))
      ])
      try {
        const weir = await connectAs({ name: 'nobody', host: OFFICE }, { bootstrap: older.address, tls: undefined })
        expect([await nameOf(weir.admin.listUsers()), calls]).to.deep.equal(['UNSUPPORTED_VERSION', 0])
      } finally {
        await older.close(0)
        await reservations.release()
      }
    })
  })
})
