// Tests the CA and the certificates that `weir secure` creates. Also tests which files each command may replace.

import { spawnSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { copyFileSync, readdirSync, readFileSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { addSecure } from '../../../../src/cli/commands/secure.ts'
import { customCertificate } from '../../../support/custom-certificate.ts'
import { requireOpenSsl } from '../../../support/host-features.ts'
import { scratch } from '../../../support/scratch.ts'
import { run } from './fake-process.ts'

const CLUSTER = ['--cluster-id', 'prod']
const NODES = [...CLUSTER, '--controllers', 'c:7101', '--brokers', 'a:7201,b:7201']

describe('the certificates of weir secure', () => {
  const newDir = scratch('secure-certificates')
  let dir: string
  beforeEach(() => {
    dir = newDir()
  })

  const secure = (command: string, ...args: readonly string[]) => run([addSecure], ['secure', command, dir, ...args])
  const namesOf = (node: string) => new X509Certificate(readFileSync(join(dir, `${node}.pem`))).subjectAltName
  const files = () =>
    Object.fromEntries(
      readdirSync(dir, { recursive: true, encoding: 'utf8' })
        .filter((name) => statSync(join(dir, name)).isFile())
        .map((name) => [name, readFileSync(join(dir, name), 'utf8')])
    )

  function openssl(test: Mocha.Context, ...args: readonly string[]): string {
    requireOpenSsl(test)
    const { stderr, stdout } = spawnSync('openssl', args, { cwd: dir, encoding: 'utf8' })
    return stdout + stderr
  }

  for (const [moved, what] of [
    ['ca.key', 'key'],
    ['ca.pem', 'certificate']
  ] as const) {
    it(`are not modified if the ${what} of the CA is missing`, async () => {
      await secure('init', ...NODES)
      renameSync(join(dir, moved), join(newDir(), moved))
      const before = files()
      for (const [command, ...args] of [
        ['client', 'alice'],
        ['init', ...NODES],
        ['node', 'broker-3', ...CLUSTER, '--hosts', 'd']
      ]) {
        const { code, err } = await secure(command!, ...args)
        expect(files(), command).to.deep.equal(before)
        expect([code, err.includes(join(dir, moved))], err).to.deep.equal([1, true])
      }
    })
  }

  it('are not issued if the CA key does not match or both CA files are missing', async () => {
    const other = newDir()
    await secure('init', ...NODES)
    await run([addSecure], ['secure', 'init', other, ...NODES])
    copyFileSync(join(other, 'ca.key'), join(dir, 'ca.key'))
    expect((await secure('client', 'alice')).err).to.include('does not match')
    for (const name of ['ca.key', 'ca.pem']) renameSync(join(dir, name), join(other, name))
    const before = files()
    expect((await secure('client', 'alice')).code).to.not.equal(0)
    expect((await secure('node', 'broker-3', ...CLUSTER, '--hosts', 'd')).code).to.not.equal(0)
    expect(files()).to.deep.equal(before)
  })

  it('pass strict verification, and client certificates are not valid for servers', async function () {
    await secure('init', ...NODES)
    const verify = (purpose: string, file: string) =>
      openssl(this, 'verify', '-x509_strict', '-purpose', purpose, '-CAfile', 'ca.pem', file)
    expect(verify('sslserver', 'broker-1.pem')).to.equal('broker-1.pem: OK\n')
    expect(verify('sslclient', 'broker-1.pem')).to.equal('broker-1.pem: OK\n')
    expect(verify('sslclient', 'clients/admin.pem')).to.equal('clients/admin.pem: OK\n')
    expect(verify('sslserver', 'clients/admin.pem')).to.include('certificate purpose')
  })

  it('verify against both the old and the new CA file after a key identifier is added', async function () {
    openssl(
      this,
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-keyout',
      'ca.key',
      '-out',
      'ca.pem',
      '-subj',
      '/CN=Weir authority 01234567',
      '-config',
      '/dev/null',
      ...[
        'basicConstraints=critical,CA:true,pathlen:0',
        'keyUsage=critical,keyCertSign,cRLSign',
        'subjectKeyIdentifier=none',
        'authorityKeyIdentifier=none'
      ].flatMap((extension) => ['-addext', extension])
    )
    copyFileSync(join(dir, 'ca.pem'), join(dir, 'old-ca.pem'))
    const old = await customCertificate(dir, 'CN=old')
    expect((await secure('init', ...NODES)).out).to.include('Added a key identifier')
    expect(openssl(this, 'verify', '-x509_strict', '-CAfile', 'ca.pem', 'broker-1.pem')).to.equal('broker-1.pem: OK\n')
    for (const ca of ['ca.pem', 'old-ca.pem']) {
      expect(openssl(this, 'verify', '-CAfile', ca, old, 'broker-1.pem')).to.equal(`${old}: OK\nbroker-1.pem: OK\n`)
    }
    const upgraded = files()['ca.pem']
    expect((await secure('init', ...NODES)).out).to.not.include('key identifier')
    expect(files()['ca.pem']).to.equal(upgraded)
  })

  it('include the hosts given with --kafka', async () => {
    await secure('init', ...NODES, '--kafka', 'a.example.com:9092,[fd00::2]:9092')
    expect(namesOf('broker-1')).to.equal('DNS:a, DNS:a.example.com, URI:weir://prod/broker/1')
    expect(namesOf('broker-2')).to.equal('DNS:b, IP Address:FD00:0:0:0:0:0:0:2, URI:weir://prod/broker/2')
    await secure('init', ...NODES, '--kafka', 'balancer:9092')
    expect(
      ['broker-1', 'broker-2', 'controller-1'].map((node) => namesOf(node)!.includes('DNS:balancer'))
    ).to.deep.equal([true, true, false])
    await secure('init', ...NODES, '--kafka', 'b:9092')
    expect(namesOf('broker-1')).to.equal('DNS:a, URI:weir://prod/broker/1')
  })

  it('are renewed by init only for the nodes and hosts that it is given', async () => {
    await secure('init', ...NODES)
    for (const node of ['broker-2', 'broker-7']) await secure('node', node, ...CLUSTER, '--hosts', 'b,d')
    const before = files()
    await secure('init', ...NODES)
    expect(files()['broker-7.pem']).to.equal(before['broker-7.pem'])
    expect(namesOf('broker-2')).to.equal('DNS:b, URI:weir://prod/broker/2')
    await secure('node', 'broker-7', ...CLUSTER, '--hosts', 'b,d')
    expect(files()['broker-7.pem']).to.not.equal(before['broker-7.pem'])
  })

  it('are issued for an additional node without modifying any other file', async () => {
    await secure('init', ...NODES)
    const before = files()
    const { out } = await secure('node', 'broker-7', ...CLUSTER, '--hosts', 'd.example.com,10.0.0.7,[::1]')
    expect(out).to.include(`tls.cert.file: ${join(dir, 'broker-7.pem')}\n`)
    const { 'broker-7.pem': added, ...others } = files()
    expect(others).to.deep.equal(before)
    expect(new X509Certificate(added!).verify(new X509Certificate(before['ca.pem']!).publicKey)).to.equal(true)
    expect(namesOf('broker-7')).to.equal(
      'DNS:d.example.com, IP Address:10.0.0.7, IP Address:0:0:0:0:0:0:0:1, URI:weir://prod/broker/7'
    )
    for (const args of [
      ['../broker-7', ...CLUSTER, '--hosts', 'd'],
      ['controller-0', ...CLUSTER, '--hosts', 'd'],
      ['broker-8', ...CLUSTER, '--hosts', 'd:7201'],
      ['broker-8', '--cluster-id', 'a/b', '--hosts', 'd']
    ]) {
      expect((await secure('node', ...args)).code, args.join(' ')).to.equal(2)
    }
  })
})
