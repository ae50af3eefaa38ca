// Tests the limits of the console's sessions and of its pool of connections, on virtual time.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import type { ServerMessage } from '../../../src/web/console/messages.ts'
import {
  LIFETIME_MS,
  Sessions,
  SESSIONS_MAX,
  SESSIONS_PER_USER_MAX,
  type UserSession
} from '../../../src/web/console/server/sessions.ts'
import { AGE_MAX_MS, ClusterConnections, CONNECTIONS_MAX } from '../../../src/web/http/server/cluster-connections.ts'
import { systemRandom } from '../../../src/lib/os/system.ts'
import { FakeTime } from '../../support/fake-time.ts'

const IDLE_MS = 3_600_000

describe('console sessions', () => {
  let time: FakeTime
  let sessions: Sessions
  /** The logins that the broker would be watching. */
  let watched: Set<number>
  let lastLoginId = 0
  beforeEach(() => {
    time = new FakeTime()
    watched = new Set()
    const send = (message: ServerMessage) => {
      if (message.kind === 'login') watched.add((lastLoginId = message.loginId))
      if (message.kind === 'logout') watched.delete(message.loginId)
    }
    sessions = new Sessions({ clock: time, timers: time, random: systemRandom(), idleMs: IDLE_MS, send })
  })

  function logIn(user: string, expiresMs = Infinity): Promise<UserSession> {
    const session = sessions.logIn({ user, password: '' }, '127.0.0.1')
    sessions.completeLogin(lastLoginId, { user, expiresMs })
    return session
  }
  function request({ secret }: UserSession): boolean {
    const finished = new AbortController()
    const found = sessions.use(secret, finished.signal)
    finished.abort()
    return found !== undefined
  }

  it('ends a session when it is idle, and releases everything', async () => {
    const session = await logIn('alice')
    await time.advance(IDLE_MS - 1)
    expect(request(session)).to.equal(true)
    await time.advance(IDLE_MS - 1)
    expect(session.ended.aborted).to.equal(false)
    await time.advance(1)
    expect([session.ended.aborted, request(session), watched.size, time.pending]).to.deep.equal([true, false, 0, 0])
  })

  it('keeps a session with an open stream until its maximum lifetime', async () => {
    const session = await logIn('alice')
    sessions.use(session.secret, new AbortController().signal)
    await time.advance(LIFETIME_MS - 1)
    expect(session.ended.aborted).to.equal(false)
    await time.advance(1)
    expect(session.ended.aborted).to.equal(true)
  })

  it('ends a session when its token expires, even if the timer is late', async () => {
    const timely = await logIn('alice', time.wallMs() + 500)
    const late = await logIn('bob', time.wallMs() + 900)
    await time.advance(500)
    expect([timely.ended.aborted, request(late)]).to.deep.equal([true, true])
    time.advanceWithoutTimers(400)
    expect(request(late)).to.equal(false)
  })

  it('applies a revocation that immediately follows the login', async () => {
    const session = logIn('alice')
    sessions.revoke(lastLoginId)
    expect(request(await session)).to.equal(false)
  })

  it("makes room by ending the user's own least recently used session", async () => {
    const bob = await logIn('bob')
    const used = await logIn('alice')
    const unused = await logIn('alice')
    request(used)
    for (let count = 2; count <= SESSIONS_PER_USER_MAX; count++) await logIn('alice')
    expect([bob, used, unused].map(request)).to.deep.equal([true, true, false])
  })

  it('limits the number of all sessions', async () => {
    const first = await logIn('first')
    for (let index = 0; index < SESSIONS_MAX; index++) await logIn(`user ${index}`)
    expect([request(first), watched.size]).to.deep.equal([false, SESSIONS_MAX])
  })
})

describe('console connections', () => {
  function pool() {
    const time = new FakeTime()
    const open = new Set<Weir>()
    const connections = new ClusterConnections({ timers: time }, () => {
      const weir = { close: () => Promise.resolve(void open.delete(weir)) } as Weir
      open.add(weir)
      return Promise.resolve(weir)
    })
    const use = async (name: string, host = '::1') => {
      const finished = new AbortController()
      const weir = await connections.use({ name, host }, finished.signal)
      finished.abort()
      return weir
    }
    return { time, open, connections, use }
  }

  it('shares a connection only between requests of the same user and address', async () => {
    const { use } = pool()
    expect(new Set([await use('a'), await use('a'), await use('b'), await use('a', '::2')]).size).to.equal(3)
  })

  it('closes old and surplus connections, but not during a request', async () => {
    const { connections, open, time, use } = pool()
    const stream = new AbortController()
    const streaming = await connections.use({ name: 'streaming', host: '::1' }, stream.signal)
    for (let index = 0; index < 2 * CONNECTIONS_MAX; index++) await use(`user ${index}`)
    await time.settle()
    expect(open.size).to.equal(CONNECTIONS_MAX + 1)
    await time.advance(AGE_MAX_MS)
    expect([...open]).to.deep.equal([streaming])
    stream.abort()
    await time.settle()
    expect(open.size).to.equal(0)
  })
})
