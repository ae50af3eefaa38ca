// Tests `weir secure` and the client files that it writes.

import { X509Certificate } from 'node:crypto'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { addSecure } from '../../../../src/cli/commands/secure.ts'
import { addTopic } from '../../../../src/cli/commands/topic.ts'
import { BROKER_KEYS, parseValue, lookup } from '../../../../src/lib/config/keys.ts'
import { scratch } from '../../../support/scratch.ts'
import { FakeWeir, run } from './fake-process.ts'

const INIT = ['--cluster-id', 'prod', '--controllers', 'c:7101', '--brokers', 'a:7201,[::1]:7201', '--kafka', 'a:9092']

describe('weir secure', () => {
  const newDir = scratch('secure-command')

  it('creates node and client certificates, and prints the node settings', async () => {
    const dir = newDir()
    const ran = await run([addSecure], ['secure', 'init', dir, ...INIT, '--format', 'json'])
    const { client, nodes } = ran.json() as {
      readonly client: string
      readonly nodes: Readonly<Record<string, Readonly<Record<string, string>>>>
    }
    expect(Object.keys(nodes)).to.deep.equal(['controller-1', 'broker-1', 'broker-2'])
    for (const [key, value] of Object.entries(nodes['broker-2']!)) {
      expect(parseValue(key, lookup(BROKER_KEYS, key)!, value).ok, `${key}=${value}`).to.equal(true)
    }
    for (const secret of [
      'ca.key',
      'broker-1.pem',
      'clients/admin.pem',
      'clients/admin.json',
      'clients/admin.properties',
      'clients/admin.conf',
      'clients/admin.env'
    ]) {
      expect(statSync(join(dir, secret)).mode & 0o777, secret).to.equal(0o600)
    }
    const { validTo } = new X509Certificate(readFileSync(join(dir, 'broker-1.pem')))
    expect(Math.round((Date.parse(validTo) - Date.now()) / 86_400_000), 'days').to.equal(365)
    expect(readFileSync(join(dir, 'clients/admin.properties'), 'utf8')).to.include('bootstrap.servers=a:9092\n')
    const weir = new FakeWeir()
    expect((await run([addTopic], ['topic', 'list', '--client', client], { weir })).code).to.equal(0)
    expect(weir.connectedWith).to.deep.include({
      bootstrap: ['a:7201', '[::1]:7201'],
      tls: { ca: join(dir, 'ca.pem'), cert: join(dir, 'clients/admin.pem') }
    })
    expect((await run([addSecure], ['secure', 'client', dir, 'alice'])).out).to.include(join(dir, 'clients/alice.json'))
    expect((await run([addSecure], ['secure', 'client', dir, '../alice'])).code).to.equal(2)
    expect((await run([addSecure], ['secure', 'client', newDir(), 'alice'])).err).to.include('weir secure init')
  })

  it('accepts a client file with a user and password instead of a certificate', async () => {
    const file = join(newDir(), 'client.json')
    const access = { bootstrap: ['a:1'], user: 'alice', password: 'p' }
    writeFileSync(file, JSON.stringify({ ...access, tls: { ca: 'ca.pem' } }))
    const weir = new FakeWeir()
    await run([addTopic], ['topic', 'list', '--client', file], { weir })
    expect(weir.connectedWith).to.deep.include({ ...access, tls: { ca: join(file, '../ca.pem') } })
  })

  it('reads the client file that WEIR_CLIENT names', async () => {
    const file = join(newDir(), 'client.json')
    writeFileSync(file, JSON.stringify({ bootstrap: ['a:1'] }))
    const weir = new FakeWeir()
    process.env['WEIR_CLIENT'] = file
    await run([addTopic], ['topic', 'list'], { weir }).finally(() => {
      delete process.env['WEIR_CLIENT']
    })
    expect(weir.connectedWith).to.deep.include({ bootstrap: ['a:1'] })
  })

  it('rejects an invalid client file and names the file', async () => {
    const file = join(newDir(), 'client.json')
    for (const [text, wrong] of [
      ['{', 'JSON'],
      ['[]', 'bootstrap'],
      ['{"bootstrap":["a:1"],"tsl":{}}', 'tsl'],
      ['{"bootstrap":["a:1"],"user":5}', 'user'],
      ['{"bootstrap":["a:1"],"tls":{"certificate":"x"}}', 'tls.certificate']
    ] as const) {
      writeFileSync(file, text)
      const { code, err } = await run([addTopic], ['topic', 'list', '--client', file], { weir: new FakeWeir() })
      expect([code, err.includes(file), err.includes(wrong)], text).to.deep.equal([1, true, true])
    }
  })
})
