// Tests how the console's settings follow from a broker's configuration.

import { expect } from 'chai'

import { OPEN_ACCESS } from '../../../src/lib/access/authorizer.ts'
import { consoleAccess } from '../../../src/lib/base/console-access.ts'
import { loadConfig } from '../../../src/lib/config/config.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../../src/lib/config/keys.ts'
import { ConsoleGateway } from '../../../src/web/console/gateway/gateway.ts'
import { consoleSettings } from '../../../src/web/console/gateway/settings.ts'
import { failOnInternalError, FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

type Flags = Readonly<Record<string, string>>

const REQUIRED = { 'node.id': '1', 'cluster.id': 'c', listen: 'b1:7201', 'data.dir': '/d', controllers: '1@c1:7101' }
const LOCAL = { http: '127.0.0.1:7301' }
const PUBLIC = { http: '0.0.0.0:7301' }

function configOf(flags: Flags): BrokerConfig {
  return loadConfig(BROKER_KEYS, 'broker', { flags: { ...REQUIRED, ...flags } })
}

describe('console settings', () => {
  const MODES: readonly (readonly [Flags, string])[] = [
    [LOCAL, 'read-write'],
    [{ http: '[::1]:7301' }, 'read-write'],
    [PUBLIC, 'read-only'],
    [{ http: '127.example.com:7301' }, 'read-only'],
    [{ http: '10.0.0.1:7301' }, 'read-only'],
    [{ ...LOCAL, 'console.allowed.hosts': 'proxy.example' }, 'read-only'],
    [{ ...PUBLIC, 'tls.mode': 'accepted' }, 'read-only'],
    [{ ...PUBLIC, 'tls.mode': 'used' }, 'read-only'],
    [{ ...PUBLIC, 'tls.mode': 'required' }, 'read-write'],
    [{ ...PUBLIC, 'kafka.security': 'IN:PLAINTEXT,OUT:SASL_PLAINTEXT', 'sasl.enabled.mechanisms': 'PLAIN' }, 'off'],
    [{ ...PUBLIC, 'kafka.security': 'OUT:SSL' }, 'off'],
    [{ ...PUBLIC, 'kafka.security': 'NO_SSL:PLAINTEXT' }, 'read-only'],
    [{ ...PUBLIC, 'console.mode': 'read-write' }, 'read-write'],
    [{ ...LOCAL, 'console.mode': 'read-only' }, 'read-only'],
    [{ ...PUBLIC, 'tls.mode': 'required', 'console.mode': 'off' }, 'off']
  ]
  for (const [flags, mode] of MODES) {
    it(`is ${mode} with ${JSON.stringify(flags)}`, () => {
      expect(consoleAccess(configOf(flags)).mode).to.equal(mode)
      expect(consoleSettings(configOf(flags), 'b1:7201').readOnlyReason === undefined).to.equal(mode === 'read-write')
    })
  }

  it("gives the console the node's key and a login only with tls.mode=required", () => {
    const files = { 'tls.cert.file': '/node.pem', 'tls.ca.file': '/ca.pem', 'sasl.enabled.mechanisms': 'PLAIN' }
    const of = (mode: string, clientAuth = 'none') =>
      consoleSettings(configOf({ ...LOCAL, ...files, 'tls.mode': mode, 'tls.client.auth': clientAuth }), 'b1:7201')
    expect(of('accepted')).to.deep.include({ tls: undefined, isSecure: false, loginMethods: [] })
    expect(of('used')).to.deep.include({ tls: { ca: '/ca.pem', crl: '', cert: '', key: '' }, loginMethods: [] })
    expect(of('required')).to.deep.include({
      tls: { ca: '/ca.pem', crl: '', cert: '/node.pem', key: '/node.pem' },
      loginMethods: ['password']
    })
    expect(of('required', 'required')).to.deep.include({ isSecure: true, loginMethods: [] })
  })

  it('allows the hosts of the listener and of the advertised address', () => {
    const config = configOf({ http: 'Admin.example:7301', 'console.allowed.hosts': 'a.example, B.example' })
    const hosts = ['localhost', 'admin.example', 'b1', 'a.example', 'b.example']
    expect(consoleSettings(config, 'b1:7201').allowedHosts).to.deep.equal(hosts)
  })

  it('warns if any mode exposes records to the network', () => {
    const warnings = (flags: Flags) => {
      const time = new FakeTime()
      const logger = new FakeLogger()
      const ports = { clock: time, timers: time, logger, onInternalError: failOnInternalError }
      new ConsoleGateway({
        ...ports,
        config: configOf(flags),
        advertised: '',
        access: OPEN_ACCESS,
        authenticator: undefined
      }).close()
      return logger.texts('warn').length
    }
    const quiet = [{}, LOCAL, { ...PUBLIC, 'tls.mode': 'required' }, { ...PUBLIC, 'console.mode': 'off' }]
    expect([PUBLIC, { ...PUBLIC, 'console.mode': 'read-only' }, ...quiet].map(warnings)).to.deep.equal([
      1, 1, 0, 0, 0, 0
    ])
  })
})
