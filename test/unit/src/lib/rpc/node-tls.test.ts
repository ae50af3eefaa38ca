// Tests the effect and the validation of a node's security settings.

import { expect } from 'chai'

import { secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { nodeTls, type TlsConfig } from '../../../../../src/lib/rpc/node-tls.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { scratch } from '../../../../support/scratch.ts'

const OFF: TlsConfig = {
  'cluster.id': 'c1',
  'tls.mode': 'off',
  'tls.cert.file': '',
  'tls.key.file': '',
  'tls.ca.file': '',
  'tls.crl.file': '',
  'tls.client.auth': 'required',
  'ssl.principal.mapping.rules': '',
  'sasl.enabled.mechanisms': '',
  'sasl.oauthbearer.jwks.endpoint.url': '',
  'sasl.oauthbearer.expected.issuer': '',
  'sasl.oauthbearer.expected.audience': '',
  'super.users': '',
  'allow.everyone.if.no.acl.found': false
}
const LOGIN = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'PLAIN' } as const

describe('the security settings of a node', () => {
  const newDir = scratch('node-tls')
  let required: TlsConfig
  before(async () => {
    const nodes = await secureNodes(newDir(), 'c1', [{ kind: 'broker', id: 1, hosts: ['localhost'] }], 1)
    const node = nodes.get('broker-1')!
    required = {
      ...OFF,
      'tls.mode': 'required',
      'tls.cert.file': node['tls.cert.file']!,
      'tls.ca.file': node['tls.ca.file']!
    }
  })

  const tlsWith = (changes: Partial<TlsConfig>) =>
    nodeTls({ ...required, ...changes }, { clock: new FakeTime(), logger: new FakeLogger() })

  it('determine which connections are plaintext and which clients need a certificate', () => {
    const meaning = (changes: Partial<TlsConfig>) => {
      const { accept, dial } = tlsWith(changes)!
      return { acceptsPlain: accept.allowsPlain, dialsTls: dial !== undefined, certificate: accept.needsCertificate }
    }
    expect(tlsWith(OFF)).to.equal(undefined)
    expect(([{ 'tls.mode': 'accepted' }, { 'tls.mode': 'used' }, {}, LOGIN] as const).map(meaning)).to.deep.equal([
      { acceptsPlain: true, dialsTls: false, certificate: false },
      { acceptsPlain: true, dialsTls: true, certificate: false },
      { acceptsPlain: false, dialsTls: true, certificate: true },
      { acceptsPlain: false, dialsTls: true, certificate: false }
    ])
  })

  it('log why a certificate is rejected', () => {
    const logger = new FakeLogger()
    const { accept } = nodeTls({ ...required, ...LOGIN }, { clock: new FakeTime(), logger })!
    accept.onRejected('127.0.0.1', 'client certificate rejected: CERT_REVOKED')
    expect(JSON.stringify(logger.lines)).to.include('CERT_REVOKED').and.include('127.0.0.1')
  })

  it('waive the checks of issuer and audience separately', () => {
    const anyIssuer = {
      ...LOGIN,
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': 'file:/keys.json',
      'sasl.oauthbearer.allow.unverified.issuer': true
    }
    expect(() => tlsWith(anyIssuer)).to.throw('requires sasl.oauthbearer.expected.audience')
    expect(() => tlsWith({ ...anyIssuer, 'sasl.oauthbearer.allow.unverified.audience': true })).to.not.throw()
  })

  const REJECTED: readonly (readonly [Partial<TlsConfig>, string])[] = [
    [{ 'tls.mode': 'off' }, 'cannot be used with tls.mode=off'],
    [{ 'tls.ca.file': '' }, 'requires tls.ca.file'],
    [{ 'tls.cert.file': '' }, 'requires tls.cert.file'],
    [{ 'sasl.enabled.mechanisms': 'PLAIN' }, 'sasl.enabled.mechanisms requires'],
    [{ ...LOGIN, 'tls.mode': 'used' }, 'sasl.enabled.mechanisms requires'],
    [{ 'tls.client.auth': 'none' }, 'tls.client.auth=none requires'],
    [
      {
        ...LOGIN,
        'sasl.enabled.mechanisms': 'OAUTHBEARER',
        'sasl.oauthbearer.jwks.endpoint.url': 'file:///keys.json',
        'sasl.oauthbearer.expected.issuer': 'issuer'
      },
      'OAUTHBEARER in sasl.enabled.mechanisms requires'
    ],
    [{ ...LOGIN, 'sasl.oauthbearer.expected.issuer': 'issuer' }, 'issuer cannot be used without OAUTHBEARER'],
    [{ 'tls.mode': 'used', 'super.users': 'User:admin' }, 'super.users requires tls.mode=required'],
    [{ 'allow.everyone.if.no.acl.found': true }, 'requires super.users'],
    [{ 'ssl.principal.mapping.rules': 'RULE:(' }, 'RULE:(']
  ]
  for (const [changes, message] of REJECTED) {
    it(`prevent startup with ${JSON.stringify(changes)}`, () => {
      expect(() => tlsWith(changes))
        .to.throw(message)
        .with.property('name', 'INVALID_CONFIG')
    })
  }
})
