// Tests `weir user`: generated and supplied passwords, the user list, and client files.

import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addUser } from '../../../../src/cli/commands/user.ts'
import { readClientFile, type ClusterDescription, type ConfigValue } from '../../../../src/client/index.ts'
import { scratch } from '../../../support/scratch.ts'
import { FakeWeir, run } from './fake-process.ts'

describe('weir user', () => {
  const newDir = scratch('user-command')
  const passwords = new Map<string, string>()
  const weir = () =>
    new FakeWeir({
      listUsers: () => Promise.resolve([...passwords.keys()].map((name) => ({ name, mechanisms: ['SCRAM-SHA-256'] }))),
      setUser: (name, password) => {
        passwords.set(name, password)
        return Promise.resolve()
      },
      removeUser: (name) => {
        passwords.delete(name)
        return Promise.resolve()
      },
      describeConfigs: () => Promise.resolve([]),
      describeCluster: () => Promise.resolve({ brokers: [{ kafkaAddress: 'a:9092' }] } as unknown as ClusterDescription)
    })
  const user = (...args: readonly string[]) => run([addUser], ['user', ...args], { weir: weir() })

  it('prints a generated password, but not a password read from a file', async () => {
    const { out } = await user('set', 'alice')
    expect(passwords.get('alice')).to.match(/^[\w-]{24}$/)
    expect(out).to.include(passwords.get('alice')!)
    const file = join(newDir(), 'password')
    writeFileSync(file, 'from a file\r\n')
    const taken = await user('set', 'bob', '--password-file', file)
    expect([passwords.get('bob'), taken.out]).to.deep.equal(['from a file', 'user  bob\n'])
    expect((await user('set', 'bob', '--password-file', join(newDir(), 'none'))).code).to.equal(2)
  })

  it('lists and removes users', async () => {
    await user('remove', 'alice')
    const { json } = await user('list', '--format', 'json')
    expect(json()).to.deep.equal({ users: [{ name: 'bob', mechanisms: ['SCRAM-SHA-256'] }] })
  })

  it('escapes special characters in the user name and password in client files', async () => {
    const dir = newDir()
    const admin = join(dir, 'admin.json')
    writeFileSync(admin, JSON.stringify({ bootstrap: ['a:7201'], tls: { ca: 'ca.pem', cert: 'admin.pem' } }))
    const password = '"p\\\'=# $é'
    writeFileSync(join(dir, 'password'), password)
    const files = join(dir, 'files')
    const withFiles = (name: string) =>
      user('set', name, '--password-file', join(dir, 'password'), '--files', files, '--client', admin)
    expect((await withFiles('jo/sé')).out).to.include(join(files, 'jo%2Fs%C3%A9.json'))
    const written = (extension: string) => readFileSync(join(files, `jo%2Fs%C3%A9.${extension}`), 'utf8')
    expect(readClientFile(join(files, 'jo%2Fs%C3%A9.json'))).to.deep.equal({
      bootstrap: ['a:7201'],
      tls: { ca: join(dir, 'ca.pem') },
      user: 'jo/sé',
      password
    })
    expect(written('properties'))
      .to.include('username="jo/s\\u00e9" password="\\\\"p\\\\\\\\\'=# $\\u00e9";\n')
      .and.include('bootstrap.servers=a:9092\n')
    expect(written('conf')).to.include(`sasl.password=${password}\n`)
    const output = spawnSync('sh', ['-c', '. "$1"; printf %s "$KAFKA_PASSWORD"', 'sh', join(files, 'jo%2Fs%C3%A9.env')])
    expect(output.stdout.toString()).to.equal(password)
    writeFileSync(join(dir, 'password'), 'p ')
    const rejected = await withFiles('eve')
    expect([rejected.code, rejected.err, passwords.has('eve')]).to.deep.equal([2, rejected.err, false])
    expect(rejected.err).to.include('space')
    expect((await user('set', 'eve', '--files', files)).err).to.include('TLS')
  })

  describe('with named Kafka listeners', () => {
    /** Without `settings`, the caller may not describe the broker. */
    async function filesFor(settings?: Record<string, string>) {
      const dir = newDir()
      const admin = join(dir, 'admin.json')
      writeFileSync(admin, JSON.stringify({ bootstrap: ['a:7201'], tls: { ca: 'ca.pem' } }))
      const brokers = ['a', 'b'].map((host, id) => ({ id, kafkaAddress: `IN://${host}:1,OUT://${host}:2` }))
      const values = Object.entries({ 'tls.mode': 'required', 'tls.client.auth': 'none', ...settings })
      const cluster = new FakeWeir({
        setUser: () => Promise.resolve(),
        describeCluster: () => Promise.resolve({ brokers } as unknown as ClusterDescription),
        describeConfigs: () =>
          settings === undefined
            ? Promise.reject(weirError('CLUSTER_AUTHORIZATION_FAILED', 'denied'))
            : Promise.resolve(values.map(([key, value]) => ({ key, value }) as ConfigValue))
      })
      const { err } = await run([addUser], ['user', 'set', 'al', '--files', dir, '--client', admin], { weir: cluster })
      return { err, servers: /bootstrap.servers=(.*)/.exec(readFileSync(join(dir, 'al.conf'), 'utf8'))![1] }
    }

    it("writes the addresses of a listener that accepts passwords, preferably with the node's certificate", async () => {
      expect(await filesFor({})).to.deep.equal({ err: '', servers: 'a:1,b:1' })
      expect(await filesFor({ 'kafka.security': 'IN:SSL' })).to.deep.equal({ err: '', servers: 'a:2,b:2' })
      expect(await filesFor({ 'kafka.tls.cert.file': 'IN:/p.pem' })).to.deep.equal({ err: '', servers: 'a:2,b:2' })
    })

    it('warns if the files may need an edit', async () => {
      for (const [settings, servers, warning] of [
        [{ 'kafka.security': 'IN:SSL', 'kafka.tls.cert.file': 'OUT:/p.pem' }, 'a:2,b:2', 'OUT has its own certificate'],
        [{ 'tls.client.auth': 'required' }, 'a:1,b:1', 'no Kafka listener uses SASL_SSL'],
        [undefined, 'a:1,b:1', 'denied']
      ] as const) {
        expect(await filesFor(settings))
          .to.include({ servers })
          .with.property('err')
          .that.contains(warning)
      }
    })
  })
})
