// Tests token verification while the identity provider's JWKS endpoint rotates keys, fails and recovers.

import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

import { expect } from 'chai'

import { deferred } from '../../../../../src/lib/base/async.ts'
import { tokenCheck } from '../../../../../src/lib/os/token-keys.ts'
import { identityProvider, rulesFor, type IdentityProvider } from './identity-provider.ts'

const TEN_MINUTES_MS = 600_000

describe('token signing keys', () => {
  let server: Server
  let old: IdentityProvider
  let rotated: IdentityProvider
  let respond: (response: ServerResponse) => void
  let requests: number
  let nowMs: number
  let warnings: string[]
  let check: ReturnType<typeof tokenCheck>

  const publish = ({ jwks }: IdentityProvider) => {
    respond = (response) => response.end(JSON.stringify(jwks))
  }
  const fail = () => {
    respond = (response) => response.writeHead(503).end()
  }
  const outcome = async (provider: IdentityProvider) => Object.keys(await check(await provider.token({ sub: 'a' })))[0]

  beforeEach(async () => {
    ;[old, rotated] = await Promise.all([identityProvider('1'), identityProvider('2')])
    requests = 0
    nowMs = 0
    warnings = []
    server = createServer((_request, response) => {
      requests++
      respond(response)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const keys = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`
    check = tokenCheck(rulesFor(keys, { 'jwks.endpoint.refresh.ms': String(TEN_MINUTES_MS) }), {
      clock: { monotonicMs: () => nowMs, wallMs: Date.now },
      logger: {
        warn: (message) => {
          warnings.push(message)
        }
      }
    })
    publish(old)
  })
  afterEach(() => {
    server.close().closeAllConnections()
  })

  for (const [failure, response] of Object.entries<typeof respond>({
    'an error status': (to) => to.writeHead(503).end(),
    'a broken connection': (to) => to.destroy(),
    'a page that is not JSON': (to) => to.end('<html>'),
    'JSON without keys': (to) => to.end('{}'),
    'more than 1 MiB': (to) => to.end(`{"keys":[]}${' '.repeat(1024 * 1024)}`)
  })) {
    it(`stay in use when the endpoint responds with ${failure}`, async () => {
      expect(await outcome(old)).to.equal('user')
      respond = response
      nowMs += TEN_MINUTES_MS
      expect([await outcome(old), await outcome(rotated)]).to.deep.equal(['user', 'unavailable'])
      expect(warnings).to.deep.equal(['failed to load token signing keys'])
    })
  }

  it('are requested with a backoff that doubles from 100 ms to 10 s', async () => {
    fail()
    await outcome(old)
    for (const delayMs of [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000]) {
      requests = 0
      nowMs += delayMs - 1
      expect([await outcome(old), requests]).to.deep.equal(['unavailable', 0])
      nowMs++
      expect([await outcome(old), requests]).to.deep.equal(['unavailable', 1])
    }
  })

  it('are requested until they have been loaded', async () => {
    fail()
    expect([await outcome(old), await outcome(old), requests]).to.deep.equal(['unavailable', 'unavailable', 1])
    publish(old)
    nowMs += 1_000
    expect([await outcome(old), await outcome(rotated), requests]).to.deep.equal(['user', 'rejected', 2])
  })

  it('are reloaded for an unknown key id at most every 30 seconds, with one shared request', async () => {
    await outcome(old)
    publish(rotated)
    expect([await outcome(rotated), requests]).to.deep.equal(['rejected', 1])
    nowMs += 30_000
    expect([...(await Promise.all([outcome(rotated), outcome(rotated)])), requests]).to.deep.equal(['user', 'user', 2])
  })

  it('no longer include a withdrawn key after ten minutes', async () => {
    await outcome(old)
    publish(rotated)
    nowMs += TEN_MINUTES_MS
    expect(await outcome(old)).to.equal('rejected')
  })

  it('do not delay authentication with a known key while the endpoint hangs', async () => {
    await outcome(old)
    fail()
    nowMs += TEN_MINUTES_MS
    await outcome(old)
    const pending = deferred<ServerResponse>()
    respond = (response) => {
      pending.resolve(response)
    }
    nowMs += 1_000
    expect(await outcome(old)).to.equal('user')
    const response = await pending.promise
    response.end(JSON.stringify(rotated.jwks))
    expect([await outcome(rotated), await outcome(old)]).to.deep.equal(['user', 'rejected'])
    expect(warnings).to.have.length(1)
  })
})
