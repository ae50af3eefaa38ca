// Tests the cache of verified Authorization headers.

import { expect } from 'chai'

import { fault } from '../../../../../src/lib/base/error-code.ts'
import {
  AGE_MAX_MS,
  Logins,
  LOGINS_MAX,
  PENDING_PER_ADDRESS_MAX
} from '../../../../../src/web/registry/server/logins.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

function setUp() {
  const clock = new FakeTime()
  const sent = { login: 0, logout: 0, 'internal error': 0 }
  const logins = new Logins({
    clock,
    send: ({ kind }) => {
      sent[kind]++
    }
  })
  /** Returns true if the broker was asked. */
  const use = (header: string, expiresMs = Infinity) => {
    const before = sent.login
    void logins.authenticate(header, 'peer')
    if (sent.login > before) logins.complete(sent.login, { user: 'alice', expiresMs })
    return sent.login > before
  }
  return { clock, logins, sent, use }
}

describe("the schema registry's logins", () => {
  it('last until they are revoked, expire or get old', async () => {
    const { clock, logins, use } = setUp()
    expect([use('a'), use('a'), use('token', clock.wallMs() + 10)]).to.deep.equal([true, false, true])
    logins.revoke(1)
    expect([use('a'), use('token')]).to.deep.equal([true, false])
    await clock.advance(10)
    expect([use('a'), use('token')]).to.deep.equal([false, true])
    await clock.advance(AGE_MAX_MS)
    expect(use('a')).to.equal(true)
  })

  it('share a pending check, but do not cache its failure', async () => {
    const { logins, use } = setUp()
    const attempts = [1, 2].map(() => logins.authenticate('a', 'peer').catch((error: unknown) => error))
    logins.complete(1, { fault: fault('SASL_AUTHENTICATION_FAILED', 'wrong password') })
    for (const error of await Promise.all(attempts)) expect(error).to.have.property('errorCode', 40101)
    expect(use('a')).to.equal(true)
  })

  it('are bounded, in the broker too', () => {
    const { sent, use } = setUp()
    for (let index = 0; index < LOGINS_MAX + 5; index++) use(String(index))
    expect(sent.login - sent.logout).to.equal(LOGINS_MAX)
  })

  it('throttle one address without affecting the others', async () => {
    const { logins, use } = setUp()
    for (let index = 0; index < PENDING_PER_ADDRESS_MAX; index++) void logins.authenticate(String(index), 'busy')
    expect(await logins.authenticate('a', 'busy').catch((error: unknown) => error)).to.have.property('status', 429)
    expect(use('a')).to.equal(true)
  })
})
