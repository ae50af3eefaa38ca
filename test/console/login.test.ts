// Tests the console's login and sessions on a secure cluster.

import { expect } from 'chai'

import type { Session } from '../../src/console/api/session.ts'
import { secureConsoleCluster, type SecureConsoleCluster } from './console-cluster.ts'

describe('console login', () => {
  let secure: SecureConsoleCluster
  before(async () => {
    secure = await secureConsoleCluster()
  })
  after(() => secure.close())

  it('logs in with a password', async () => {
    expect(await secure.client().get<Session>('session')).to.deep.include({ user: null, loginRequired: true })
    expect((await secure.client().request('GET', 'anything')).status).to.equal(401)
    const alice = await secure.logIn('alice')
    expect(await alice.get<Session>('session')).to.deep.include({ user: 'alice', methods: ['password'] })
    expect((await alice.request('GET', 'anything')).status).to.equal(404)
  })
})
