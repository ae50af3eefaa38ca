// Stages faults of certificates, logins and permissions on a real secure cluster. `doctor` and `explain` must name the
// cause of each, and no other.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'
import { after, afterEach, before, describe, it } from 'mocha'

import { addDoctor } from '../../../src/cli/commands/doctor.ts'
import { addExplain } from '../../../src/cli/commands/explain.ts'
import { secureClient, secureNode, secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect, type ConnectOptions, type FindingCode, type Weir } from '../../../src/client/index.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { scratch } from '../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../support/secure-cluster.ts'
import { causesOf, diagnosed, finding, write } from './verdicts.ts'

const PASSWORDS = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' }

describe('doctor and explain name the cause of a fault in TLS, logins or permissions', () => {
  const newDirectory = scratch('diagnosis')
  const connections: Weir[] = []
  let dir = ''
  let foreignDir = ''
  let secure: SecureCluster
  const asAdmin = () => ({ tls: { ca: secure.ca, cert: secure.adminCert } })
  const reissue = (hosts: readonly string[], days: number) =>
    secureNode(dir, 'secure', { kind: 'broker', id: 1, hosts }, days)
  const weirCommand = (...args: string[]) => run([addDoctor, addExplain], args, { io: { connect } })

  async function connected(options: Partial<ConnectOptions>): Promise<Weir> {
    connections.push(await connect({ bootstrap: secure.cluster.bootstrap, lazy: true, ...options }))
    return connections.at(-1)!
  }

  /** Uses a new connection for each attempt, because an open connection outlives the certificate that it began with. */
  const examined = (causes: readonly FindingCode[], options: Partial<ConnectOptions>) =>
    diagnosed(async () => (await connected(options)).admin.doctor(), causes)

  before(async () => {
    dir = newDirectory()
    foreignDir = newDirectory()
    secure = await secureCluster(dir)
    await secure.restart()
    await secureNodes(foreignDir, 'foreign', [], 30)
    await secureClient(foreignDir, 'admin', secure.cluster, 30)
  })
  afterEach(() => Promise.all(connections.splice(0).map((weir) => weir.close())))
  after(() => secure.cluster.close())

  it('no fault: nothing is reported', async () => {
    const { passed, skipped } = await examined([], asAdmin())
    expect(passed).to.deep.include({ check: 'login', message: 'Logged in as User:admin.' })
    expect(passed.find(({ check }) => check === 'tls')?.message).to.contain('at 3 addresses are trusted')
    expect(skipped).to.deep.equal([])
  })

  it('the cluster requires TLS, but the client does not use it', async () => {
    await examined(['tls-required'], {})
  })

  it('the client trusts another CA', async () => {
    const ca = join(foreignDir, 'ca.pem')
    const report = await examined(['certificate-untrusted'], { tls: { ca, cert: secure.adminCert } })
    expect(finding(report, 'certificate-untrusted').message).to.contain(ca)
  })

  it('the client has no certificate', async () => {
    await examined(['client-certificate-required'], { tls: { ca: secure.ca } })
  })

  it("the client's certificate is from another CA", async () => {
    await examined(['client-certificate-rejected'], {
      tls: { ca: secure.ca, cert: join(foreignDir, 'clients', 'admin.pem') }
    })
  })

  it("the client's certificate has expired", async () => {
    const file = await secureClient(dir, 'expired', secure.cluster, -0.01)
    const { code, out } = await weirCommand('doctor', '--client', file)
    expect(code).to.equal(4)
    expect(out.replaceAll(/\s+/g, ' ')).to.contain('expired.pem has expired. [client-config-invalid]')
  })

  describe("when the broker's certificate is replaced", () => {
    after(async () => {
      await reissue(['127.0.0.1'], 30)
      await examined([], asAdmin())
    })

    it('it lacks the host by which the client connects', async () => {
      await reissue(['::1'], 30)
      const { message } = finding(await examined(['certificate-name-mismatch'], asAdmin()), 'certificate-name-mismatch')
      expect(message).to.contain('but not for 127.0.0.1')
    })

    it('it expires in three days', async () => {
      await reissue(['127.0.0.1'], 3)
      const { broker, message } = finding(await examined(['certificate-expiring'], asAdmin()), 'certificate-expiring')
      expect(broker).to.equal(1)
      expect(message).to.contain('expires in 3 d')
    })

    it('it has expired', async () => {
      await reissue(['127.0.0.1'], -0.01)
      await examined(['certificate-expired'], asAdmin())
    })
  })

  describe('with passwords', () => {
    const asAlice = (password = 'correct horse') => ({ tls: { ca: secure.ca }, user: 'alice', password })

    before(async () => {
      await secure.restart(PASSWORDS)
      const weir = await connected(asAdmin())
      await weir.admin.setUser('alice', 'correct horse')
      await weir.admin.createTopics([{ name: 'visible', configs: { 'retention.ms': '987654321' } }, { name: 'hidden' }])
      await weir.admin.addAcls([
        { principal: 'User:alice', operation: 'READ', resourceType: 'TOPIC', resourceName: 'visible' }
      ])
      await write(weir, 'visible', 2)
    })

    it('the password is wrong', async () => {
      const report = await examined(['login-failed'], asAlice('wrong horse'))
      expect(finding(report, 'login-failed').message).to.contain('user "alice"')
      expect(JSON.stringify(report)).to.not.contain('wrong horse')
    })

    it('no fault, for a user who may not describe the cluster', async () => {
      const { passed, skipped } = await examined([], asAlice())
      expect(passed.map(({ check }) => check)).to.deep.equal(['address', 'tls', 'login', 'clock'])
      expect(skipped.map(({ check }) => check)).to.include('the Kafka and HTTP addresses, versions and settings')
      const { admin } = await connected(asAlice())
      expect(causesOf(await admin.explain({ broker: 1 }))).to.deep.equal([])
    })

    it('the user may read the topic, but not write to it', async () => {
      const { admin } = await connected(asAlice())
      const diagnosis = await diagnosed(() => admin.explain({ topic: 'visible', partition: 0 }), [], ['not-authorized'])
      expect(diagnosis.summary).to.contain('the high watermark is 2')
      expect(finding(diagnosis, 'not-authorized').nextStep).to.contain('`weir acl add USER write topic:visible`')
      expect(diagnosis.findings.map(({ code }) => code).join()).to.not.contain('retention')
      expect(diagnosis.skipped.map(({ check }) => check)).to.include('retention and compaction of partition 0')
    })

    it('the user may not describe the topic or group, whether or not it exists', async () => {
      const { admin } = await connected(asAlice())
      for (const subject of [{ topic: 'hidden' }, { topic: 'absent' }, { group: 'absent' }]) {
        expect(causesOf(await admin.explain(subject))).to.deep.equal(['not-authorized'])
      }
    })

    it('the commands print the same as text and as JSON', async () => {
      const file = join(dir, 'alice.json')
      writeFileSync(file, JSON.stringify({ bootstrap: secure.cluster.bootstrap, ...asAlice() }))
      const global = ['--client', file, '--timeout', '30s']
      const text = await weirCommand('explain', 'visible:0', '--check', ...global)
      expect(text).to.include({ code: 0, err: '' })
      expect(text.out).to.contain('Broker 1 leads visible:0').and.contain('[not-authorized]')
      const denied = await weirCommand('explain', 'group', 'a\u001B[31m', '--format', 'json', ...global)
      expect(denied.code).to.equal(1)
      expect(denied.json()).to.include({ subject: 'group a\u001B[31m', healthy: false })
      expect((await weirCommand('doctor', ...global)).out).to.contain('ok       Logged in as User:alice.')
      expect(await weirCommand('explain', 'broker', ...global)).to.include({ code: 2 })
    })
  })
})
