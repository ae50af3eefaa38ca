// Logins by SASL, against the examples of the RFCs and messages that break off or lie.

import { expect } from 'chai'

import { noop } from '../../src/base/async.ts'
import { Logins } from '../../src/authentication/authenticator.ts'
import { mechanismsOf, saslExchange, type Mechanism } from '../../src/authentication/sasl.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/metadata/image.ts'
import { keysOf, saltedPassword } from '../../src/os/scram.ts'
import type { Random } from '../../src/ports.ts'
import { FakeTime } from '../support/fake-time.ts'

/** RFC 7677, section 3. */
const SALT = 'W22ZaJ0SNY7soEsUEjb6gQ=='
const NONCE = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'
const FIRST = 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO'
const FINAL = `c=biws,r=rOprNGfwEbeRWgbNEkqO${NONCE},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`
const SIGNATURE = 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4='

const random = { id: () => NONCE } as unknown as Random

describe('a login by SASL', () => {
  let image: MetadataImage
  let logins: Logins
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
    logins = new Logins({
      image: () => image,
      random,
      clock: time,
      timers: time,
      lifetimeMs: 0,
      checkToken: undefined,
      onRefused: noop,
      acceptsPasswords: true
    })
  })

  /** The answers to `messages`, then who has logged in. `refused` ends the exchange. */
  async function exchange(mechanism: Mechanism, ...messages: readonly string[]): Promise<string[]> {
    const sasl = saslExchange(mechanism, logins, random)
    const answers: string[] = []
    for (const message of messages) {
      const step = await sasl.next(message)
      if ('refused' in step) return [...answers, 'refused']
      answers.push(step.answer, ...(step.login === undefined ? [] : [`logged in as ${step.login.user}`]))
    }
    return answers
  }

  it('by SCRAM takes the steps of the RFC', async () => {
    expect(await exchange('SCRAM-SHA-256', FIRST, FINAL)).to.deep.equal([
      `r=rOprNGfwEbeRWgbNEkqO${NONCE},s=${SALT},i=4096`,
      SIGNATURE,
      'logged in as user'
    ])
  })

  it('by SCRAM is refused with another proof, nonce or binding, and with half a message', async () => {
    for (const final of [
      FINAL.replace('p=d', 'p=e'),
      FINAL.replace('%hv', '%hw'),
      FINAL.replace('biws', 'eSws'),
      FINAL.slice(0, -30),
      FINAL.slice(0, 20),
      '',
      FIRST
    ]) {
      expect((await exchange('SCRAM-SHA-256', FIRST, final)).at(-1), final).to.equal('refused')
    }
    for (const first of ['', 'n,,n=user', 'p=tls-unique,,n=user,r=x', 'n,a=other,n=user,r=x', FINAL]) {
      expect(await exchange('SCRAM-SHA-256', first), first).to.deep.equal(['refused'])
    }
  })

  it('fails with a retriable error, not as a wrong password, while too many passwords wait', async () => {
    const waiting = Array.from({ length: 1_000 }, () => logins.withPassword('user', 'wrong'))
    const outcome = await exchange('PLAIN', '\0user\0pencil').catch((error: unknown) => error)
    await Promise.all(waiting)
    expect(outcome).to.have.property('retriable', true)
    expect(await exchange('PLAIN', '\0user\0pencil')).to.deep.equal(['', 'logged in as user'])
  })

  it('tells nobody whether there is such a user', async () => {
    const [known] = await exchange('SCRAM-SHA-256', FIRST)
    const unknown = async () => (await exchange('SCRAM-SHA-256', FIRST.replace('user', 'nobody')))[0]!
    expect((await unknown()).replace(/s=[^,]+/, '')).to.equal(known!.replace(/s=[^,]+/, ''))
    expect(await unknown(), 'the same salt each time').to.equal(await unknown())
    expect((await exchange('SCRAM-SHA-256', FIRST.replace('user', 'nobody'), FINAL)).at(-1)).to.equal('refused')
  })

  it('rejects an unknown user of SCRAM-SHA-512 like a wrong password, after a salt of the usual length', async () => {
    const final = FINAL.replace(/p=.*/, `p=${Buffer.alloc(64).toString('base64')}`)
    const [first, last] = await exchange('SCRAM-SHA-512', FIRST.replace('user', 'nobody'), final)
    expect([Buffer.from(/s=([^,]+)/.exec(first!)![1]!, 'base64').length, last]).to.deep.equal([16, 'refused'])
  })

  it('by PLAIN needs the right password, and ends when that is changed', async () => {
    const plain = (...parts: readonly string[]) => exchange('PLAIN', parts.join('\0'))
    for (const times of [1, 2]) {
      expect(await plain('', 'user', 'pencil'), `${times}`).to.deep.equal(['', 'logged in as user'])
    }
    expect(await plain('user', 'user', 'pencil')).to.have.length(2)
    for (const wrong of [
      ['', 'user', 'pen'],
      ['', 'nobody', 'pencil'],
      ['other', 'user', 'pencil'],
      ['user'],
      ['', 'user']
    ]) {
      expect(await plain(...wrong), wrong.join()).to.deep.equal(['refused'])
    }
    const login = (await logins.withPassword('user', 'pencil'))!
    expect(logins.isValid(login)).to.equal(true)
    const before = image
    image = await withUser('user', 'crayon')
    expect([logins.isValid(login), await logins.withPassword('user', 'pencil')]).to.deep.equal([false, undefined])
    image = before
  })

  it('takes names with commas, and only the mechanisms that are enabled', async () => {
    const before = image
    image = await withUser('a,b=c', 'pencil')
    expect(await exchange('SCRAM-SHA-256', 'n,,n=a=2Cb=3Dc,r=x')).to.not.deep.equal(['refused'])
    expect(logins.find('a,b=c', 'SCRAM-SHA-256').isKnown).to.equal(true)
    image = before
    expect(mechanismsOf('SCRAM-SHA-512,PLAIN')).to.deep.equal(['PLAIN', 'SCRAM-SHA-512'])
    expect(mechanismsOf('')).to.deep.equal([])
  })
})
