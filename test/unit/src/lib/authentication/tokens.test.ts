// Tests the verification of bearer tokens from an identity provider.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'
import { SignJWT, UnsecuredJWT } from 'jose'

import { noop } from '../../../../../src/lib/base/async.ts'
import { Authenticator } from '../../../../../src/lib/authentication/authenticator.ts'
import { createSaslExchange } from '../../../../../src/lib/authentication/sasl.ts'
import { loadConfig } from '../../../../../src/lib/config/config.ts'
import { OAUTH_KEYS } from '../../../../../src/lib/config/oauth-keys.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import { tokenCheck } from '../../../../../src/lib/os/token-keys.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../../src/lib/os/system.ts'
import { scratch } from '../../../../support/scratch.ts'
import { AUDIENCE, identityProvider, ISSUER, rulesFor, type IdentityProvider } from './identity-provider.ts'

const PORTS = { clock: systemClock(), logger: { warn: noop } }

describe('a token', () => {
  const newDir = scratch('tokens')
  let provider: IdentityProvider
  let check: ReturnType<typeof tokenCheck>
  before(async () => {
    provider = await identityProvider()
    check = tokenCheck(rulesFor(provider.publish(join(newDir(), 'keys.json'))), PORTS)
  })

  it('provides the user name and the expiry time', async () => {
    const checked = await check(await provider.token({ sub: 'alice' }))
    expect(checked).to.include({ user: 'alice' })
    expect((checked as { expiresMs: number }).expiresMs).to.be.within(Date.now() + 3.5e6, Date.now() + 3.7e6)
  })

  it("is checked against settings in Kafka's forms", async () => {
    const url = provider.publish(join(newDir(), 'keys.json')).replace('file://', 'file:')
    const list = { 'expected.audience': 'log, api://log' }
    for (const [settings, claims, expires, outcome] of [
      [list, { aud: 'log' }, '1h', 'user'],
      [list, { aud: 'api://log' }, '1h', 'user'],
      [list, { aud: 'log, api://log' }, '1h', 'user'],
      [list, { aud: 'api' }, '1h', 'rejected'],
      [{ 'expected.audience': ',' }, { aud: '' }, '1h', 'rejected'],
      [{ 'expected.audience': '', 'expected.issuer': '' }, { aud: 'a', iss: 'b' }, '1h', 'user'],
      [{ 'clock.skew.seconds': '0' }, {}, '-2s', 'rejected']
    ] as const) {
      const token = await provider.token({ sub: 'alice', ...claims }, expires)
      expect(await tokenCheck(rulesFor(url, settings), PORTS)(token), JSON.stringify(claims)).to.have.property(outcome)
    }
  })

  it('can have its audiences configured as a YAML list', () => {
    const file = join(newDir(), 'broker.yaml')
    const name = 'sasl.oauthbearer.expected.audience'
    writeFileSync(file, `${name}: [log, api://log]`)
    expect(loadConfig(OAUTH_KEYS, 'broker', { file })[name]).to.equal('log,api://log')
  })

  it('is usable for 30 seconds after its expiry time', async () => {
    const seconds = Math.floor(Date.now() / 1000) - 11
    expect(await check(await provider.token({ sub: 'a' }, seconds))).to.include({ expiresMs: (seconds + 30) * 1000 })
  })

  it('has an expiry time that is a safe integer for any numeric exp claim', async () => {
    for (const [seconds, expiresMs] of [
      [4_102_444_800.0005, 4_102_444_800_000],
      [1e300, Number.MAX_SAFE_INTEGER]
    ]) {
      expect(await check(await provider.token({ sub: 'alice' }, seconds))).to.deep.equal({ user: 'alice', expiresMs })
    }
  })

  it('is rejected if it is forged, expired or has invalid claims, without being quoted in the error', async () => {
    const other = await identityProvider()
    const claims = { sub: 'alice', iss: ISSUER, aud: AUDIENCE }
    const publicKey = new TextEncoder().encode(JSON.stringify(provider.jwks.keys[0]))
    const wrong: readonly (readonly [string, string])[] = [
      ['alg', new UnsecuredJWT(claims).setExpirationTime('1h').encode()],
      ['alg', await new SignJWT(claims).setProtectedHeader({ alg: 'HS256' }).setExpirationTime('1h').sign(publicKey)],
      ['signature', await other.token({ sub: 'alice' })],
      ['iss', await provider.token({ sub: 'alice', iss: 'https://evil.example' })],
      ['aud', await provider.token({ sub: 'alice', aud: 'another' })],
      ['exp', await provider.token({ sub: 'alice' }, '-1m')],
      ['sub', await provider.token({})],
      ['must be a non-empty string', await provider.token({ sub: '' })],
      ['JW', 'x.y'],
      ['JW', ''],
      ['', 'a.b.c']
    ]
    for (const [reason, token] of wrong) {
      const checked = (await check(token)) as { readonly rejected: string }
      expect(checked.rejected, token).to.include(reason)
      if (token.length > 10) expect(checked.rejected).to.not.include(token.slice(-10))
    }
  })

  it('authenticates an OAUTHBEARER session that lasts until the token expires', async () => {
    const clock = systemClock()
    const authenticator = new Authenticator({
      image: () => EMPTY_IMAGE,
      random: systemRandom(),
      clock,
      timers: systemTimers(),
      lifetimeMs: 0,
      checkToken: check,
      onFailure: noop,
      acceptsPasswords: false
    })
    const authenticate = async (message: string) =>
      createSaslExchange('OAUTHBEARER', authenticator, systemRandom()).next(message)
    const token = await provider.token({ sub: 'alice' })
    const step = await authenticate(`n,,\u0001auth=Bearer ${token}\u0001\u0001`)
    if ('failure' in step) throw new Error(step.failure)
    expect([step.session!.user, authenticator.isValid(step.session!)]).to.deep.equal(['alice', true])
    expect(authenticator.remainingMs(step.session!)).to.be.within(3.5e6, 3.7e6)
    for (const wrong of ['', 'n,,', `n,,\u0001auth=Basic ${token}\u0001\u0001`, `n,,\u0001auth=Bearer x\u0001\u0001`]) {
      expect(await authenticate(wrong), wrong).to.have.property('failure')
    }
  })

  it('is rejected with an authorization id other than its user', async () => {
    const authenticator = new Authenticator({
      image: () => EMPTY_IMAGE,
      random: systemRandom(),
      clock: systemClock(),
      timers: systemTimers(),
      lifetimeMs: 0,
      checkToken: check,
      onFailure: noop,
      acceptsPasswords: false
    })
    const token = await provider.token({ sub: 'a,b' })
    const authenticate = (header: string) =>
      createSaslExchange('OAUTHBEARER', authenticator, systemRandom()).next(
        `${header}\u0001auth=Bearer ${token}\u0001\u0001`
      )
    for (const header of ['n,a=admin,', 'n,a=admin', 'n,admin,']) {
      expect(await authenticate(header), header).to.have.property('failure')
    }
    for (const header of ['n,,', 'n,a=,', 'n,a=a=2Cb,']) {
      expect(await authenticate(header), header).to.have.property('session')
    }
  })
})
