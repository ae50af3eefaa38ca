// Tests SASL authentication with the examples from the RFCs and with truncated or forged messages.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { Authenticator } from '../../../../../src/lib/authentication/authenticator.ts'
import { mechanismsOf, createSaslExchange, type SaslMechanism } from '../../../../../src/lib/authentication/sasl.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../../src/lib/metadata/image.ts'
import { keysOf, saltedPassword } from '../../../../../src/lib/os/scram.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

/** The example exchange from RFC 7677, section 3. */
const SALT = 'W22ZaJ0SNY7soEsUEjb6gQ=='
const NONCE = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'
const FIRST = 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO'
const FINAL = `c=biws,r=rOprNGfwEbeRWgbNEkqO${NONCE},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`
const SIGNATURE = 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4='

const random = { id: () => NONCE } as unknown as Random

describe('SASL authentication', () => {
  let image: MetadataImage
  let authenticator: Authenticator
  const time = new FakeTime()

  async function withUser(user: string, password: string): Promise<MetadataImage> {
    const salted = await saltedPassword('SCRAM-SHA-256', password, Buffer.from(SALT, 'base64'), 4_096)
    const { serverKey, storedKey } = keysOf('SCRAM-SHA-256', salted)
    return {
      ...EMPTY_IMAGE,
      users: new Map([
        [
          user,
          new Map([
            [
              'SCRAM-SHA-256',
              {
                iterations: 4_096,
                salt: SALT,
                storedKey: storedKey.toString('base64'),
                serverKey: serverKey.toString('base64')
              }
            ]
          ])
        ]
      ])
    }
  }

  before(async () => {
    image = await withUser('user', 'pencil')
    authenticator = new Authenticator({
      image: () => image,
      random,
      clock: time,
      timers: time,
      lifetimeMs: 0,
      checkToken: undefined,
      onFailure: noop,
      acceptsPasswords: true
    })
  })

  /** Runs an exchange. Returns the server's responses, followed by the authenticated user or by `rejected`. */
  async function exchange(mechanism: SaslMechanism, ...messages: readonly string[]): Promise<string[]> {
    const sasl = createSaslExchange(mechanism, authenticator, random)
    const responses: string[] = []
    for (const message of messages) {
      const step = await sasl.next(message)
      if ('failure' in step) return [...responses, 'rejected']
      responses.push(step.response, ...(step.session === undefined ? [] : [`authenticated as ${step.session.user}`]))
    }
    return responses
  }

  it('completes the example SCRAM exchange from the RFC', async () => {
    expect(await exchange('SCRAM-SHA-256', FIRST, FINAL)).to.deep.equal([
      `r=rOprNGfwEbeRWgbNEkqO${NONCE},s=${SALT},i=4096`,
      SIGNATURE,
      'authenticated as user'
    ])
  })

  it('rejects SCRAM messages that are truncated or have a wrong proof, nonce or channel binding', async () => {
    for (const final of [
      FINAL.replace('p=d', 'p=e'),
      FINAL.replace('%hv', '%hw'),
      FINAL.replace('biws', 'eSws'),
      FINAL.slice(0, -30),
      FINAL.slice(0, 20),
      '',
      FIRST
    ]) {
      expect((await exchange('SCRAM-SHA-256', FIRST, final)).at(-1), final).to.equal('rejected')
    }
    for (const first of ['', 'n,,n=user', 'p=tls-unique,,n=user,r=x', 'n,a=other,n=user,r=x', FINAL]) {
      expect(await exchange('SCRAM-SHA-256', first), first).to.deep.equal(['rejected'])
    }
  })

  it('reports a generic failure with the claimed user name, or an empty name if there is none', async () => {
    for (const [mechanism, message, user] of [
      ['PLAIN', '\0user\0wrong', 'user'],
      ['PLAIN', '', ''],
      ['SCRAM-SHA-256', '', '']
    ] as const) {
      const step = await createSaslExchange(mechanism, authenticator, random).next(message)
      expect(step, mechanism).to.deep.equal({ failure: 'invalid user name or password', user })
    }
  })

  it('fails with a retriable error when too many password checks are queued @slow', async () => {
    const waiting = Array.from({ length: 1_000 }, () => authenticator.authenticatePassword('user', 'wrong'))
    const outcome = await exchange('PLAIN', '\0user\0pencil').catch((error: unknown) => error)
    await Promise.all(waiting)
    expect(outcome).to.have.property('retriable', true)
    expect(await exchange('PLAIN', '\0user\0pencil')).to.deep.equal(['', 'authenticated as user'])
  })

  it('does not reveal whether a user exists', async () => {
    const [known] = await exchange('SCRAM-SHA-256', FIRST)
    const unknown = async () => (await exchange('SCRAM-SHA-256', FIRST.replace('user', 'nobody')))[0]!
    expect((await unknown()).replace(/s=[^,]+/, '')).to.equal(known!.replace(/s=[^,]+/, ''))
    expect(await unknown(), 'the same salt each time').to.equal(await unknown())
    expect((await exchange('SCRAM-SHA-256', FIRST.replace('user', 'nobody'), FINAL)).at(-1)).to.equal('rejected')
  })

  it('treats an unknown SCRAM-SHA-512 user like a wrong password, including a salt of normal length', async () => {
    const final = FINAL.replace(/p=.*/, `p=${Buffer.alloc(64).toString('base64')}`)
    const [first, last] = await exchange('SCRAM-SHA-512', FIRST.replace('user', 'nobody'), final)
    expect([Buffer.from(/s=([^,]+)/.exec(first!)![1]!, 'base64').length, last]).to.deep.equal([16, 'rejected'])
  })

  it('requires the correct password for PLAIN, and revokes the session when the password changes', async () => {
    const plain = (...parts: readonly string[]) => exchange('PLAIN', parts.join('\0'))
    for (const times of [1, 2]) {
      expect(await plain('', 'user', 'pencil'), `${times}`).to.deep.equal(['', 'authenticated as user'])
    }
    expect(await plain('user', 'user', 'pencil')).to.have.length(2)
    for (const wrong of [
      ['', 'user', 'pen'],
      ['', 'nobody', 'pencil'],
      ['other', 'user', 'pencil'],
      ['user'],
      ['', 'user']
    ]) {
      expect(await plain(...wrong), wrong.join()).to.deep.equal(['rejected'])
    }
    const session = (await authenticator.authenticatePassword('user', 'pencil'))!
    expect(authenticator.isValid(session)).to.equal(true)
    const before = image
    image = await withUser('user', 'crayon')
    expect([authenticator.isValid(session), await authenticator.authenticatePassword('user', 'pencil')]).to.deep.equal([
      false,
      undefined
    ])
    image = before
  })

  it('unescapes SCRAM user names and parses the list of enabled mechanisms', async () => {
    const before = image
    image = await withUser('a,b=c', 'pencil')
    expect(await exchange('SCRAM-SHA-256', 'n,,n=a=2Cb=3Dc,r=x')).to.not.deep.equal(['rejected'])
    expect(authenticator.findCredential('a,b=c', 'SCRAM-SHA-256').isKnown).to.equal(true)
    image = before
    expect(mechanismsOf('SCRAM-SHA-512,PLAIN')).to.deep.equal(['PLAIN', 'SCRAM-SHA-512'])
    expect(mechanismsOf('')).to.deep.equal([])
  })
})
