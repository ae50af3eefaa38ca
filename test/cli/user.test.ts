// Tests `weir user`: generated and supplied passwords, the user list, and client files.

import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { addUser } from '../../src/cli/commands/user.ts'
import { readClientFile, type ClusterDescription } from '../../src/client/index.ts'
import { scratch } from '../support/scratch.ts'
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
})
