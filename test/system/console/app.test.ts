// Tests the console's middleware and the functions that routes are built from, with sample routes and no cluster.

import { expect } from 'chai'

import { noop } from '../../../src/lib/base/async.ts'
import { weirError, type ErrorName } from '../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../src/client/types.ts'
import type { ErrorBody, Page } from '../../../src/web/console/api/responses.ts'
import { CANCEL_MS } from '../../../src/web/console/gateway/console-process.ts'
import type { ConsoleSettings } from '../../../src/web/console/messages.ts'
import { API, createApp } from '../../../src/web/console/server/app.ts'
import type { ConsoleEnv } from '../../../src/web/console/server/context.ts'
import { pageOf } from '../../../src/web/console/server/paging.ts'
import { bodyOf, queryOf } from '../../../src/web/console/server/parameters.ts'
import { changesNothing } from '../../../src/web/console/server/read-only.ts'
import { AREAS } from '../../../src/web/console/server/routes/all.ts'
import { Sessions } from '../../../src/web/console/server/sessions.ts'
import { STREAM_MS_MAX, streamDownload } from '../../../src/web/console/server/streaming.ts'
import { ClusterConnections } from '../../../src/web/http/server/cluster-connections.ts'
import { boolean, integer, listOf, object, optional, text } from '../../../src/web/http/server/fields.ts'
import { systemRandom } from '../../../src/lib/os/system.ts'
import { Hono } from '../../../src/web/http/server/hono-package.ts'
import { failureOf } from '../../support/failures.ts'
import { FakeTime } from '../../support/fake-time.ts'

const HOST = 'localhost:7301'
const SETTINGS: ConsoleSettings = {
  clusterId: 'test',
  brokerId: 1,
  bootstrap: '',
  tls: undefined,
  isSecure: false,
  loginMethods: [],
  readOnlyReason: undefined,
  allowedHosts: ['localhost', 'broker.example'],
  schemaRegistry: { isEnabled: false, url: '', credentialsFile: '', caFile: '' },
  sessionIdleMs: 3_600_000
}
const ITEMS = [
  { name: 't-10', size: 1 },
  { name: 'T-9', size: null },
  { name: 't-2', size: 1 },
  { name: 'u', size: 5 }
]
const FOREVER = new Promise<never>(noop)

let produced = 0
let isProducing = false
const samples = new Hono<ConsoleEnv>()
  .get('/user', (c) => c.json(c.var.user))
  .post('/change', (c) => c.json('changed'))
  .post('/preview', changesNothing, (c) => c.json('previewed'))
  .delete('/preview', (c) => c.json('changed'))
  .post('/overlap/:name', (c) => c.json('changed'))
  .post('/overlap/preview', changesNothing, (c) => c.json('previewed'))
  .get('/query', (c) => c.json(queryOf(c, { name: text(5), ids: optional(listOf(integer(0, 9), 2), []) })))
  .post('/body', async (c) => c.json(await bodyOf(c, { items: listOf(object({ id: integer(), on: boolean })) })))
  .get('/page', (c) =>
    c.json(
      pageOf(c, ITEMS, { text: ({ name }) => name, sorts: { name: ({ name }) => name, size: ({ size }) => size } })
    )
  )
  .get('/error/:name', (c) => Promise.reject(weirError(c.req.param('name') as ErrorName, 'message', 'hint')))
  .get('/bug', () => Promise.reject(new TypeError('secret')))
  .get('/hang', () => FOREVER)
  .get('/silent', (c) => streamDownload(c, 'file', () => FOREVER))
  .get('/endless', (c) =>
    streamDownload(c, 'file', async (send) => {
      isProducing = true
      try {
        for (produced = 0; ; produced++) await send('x'.repeat(1_000))
      } finally {
        isProducing = false
      }
    })
  )
  .get('/download', (c) =>
    streamDownload(c, 'a"\r\n/ü.jsonl', async (write) => {
      await write('start')
      if (c.req.query('fail') !== undefined) throw weirError('REQUEST_TIMED_OUT', 'slow')
    })
  )

interface CallOptions {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  readonly finished?: AbortSignal
}

function fixture(overrides: Partial<ConsoleSettings> = {}, app = createApp([samples])) {
  const time = new FakeTime()
  const settings = { ...SETTINGS, ...overrides }
  const internalErrors: unknown[] = []
  const sessions: Sessions = new Sessions({
    clock: time,
    timers: time,
    random: systemRandom(),
    idleMs: settings.sessionIdleMs,
    send: (message) => {
      if (message.kind === 'login') sessions.completeLogin(message.loginId, { user: 'alice', expiresMs: Infinity })
    }
  })
  const services = {
    clock: time,
    timers: time,
    settings,
    sessions,
    connections: new ClusterConnections({ timers: time }, () => Promise.resolve({ close: noop } as unknown as Weir)),
    reportInternalError: (error: unknown) => void internalErrors.push(error)
  }
  const call = async (path: string, options: CallOptions = {}) => {
    const {
      body,
      finished = new AbortController().signal,
      headers,
      method = body === undefined ? 'GET' : 'POST'
    } = options
    const request = new Request(`http://console.invalid${path.startsWith('/') ? path : `${API}/${path}`}`, {
      method,
      headers: { host: HOST, 'content-type': 'application/json', ...headers },
      ...(body !== undefined && { body })
    })
    return app.fetch(request, { ...services, peer: '127.0.0.1', certificate: undefined, finished })
  }
  const json = async <T>(path: string, options?: CallOptions) => (await (await call(path, options)).json()) as T
  /** Resolves with the status, followed by the error's `part` if there is an error. */
  const outcome = async (path: string, options?: CallOptions, part: 'code' | 'message' = 'code') => {
    const response = await call(path, options)
    return response.ok
      ? `${response.status}`
      : `${response.status} ${((await response.json()) as ErrorBody).error[part]}`
  }
  return { time, sessions, internalErrors, call, json, outcome }
}

describe('console app', () => {
  describe('browser guards', () => {
    it('serves only IP addresses and allowed host names, on every path', async () => {
      const { outcome } = fixture()
      for (const host of [HOST, 'LOCALHOST', '10.1.2.3:80', '[::1]:7301', 'broker.example:1']) {
        expect(await outcome('session', { headers: { host } }), host).to.equal('200')
      }
      const foreign = ['evil.example:7301', 'localhost.evil.example', '127.0.0.1.evil.example', 'a@localhost', '']
      for (const host of foreign) {
        for (const path of ['session', 'user', '/console', '/console/', '/console/assets/a.js']) {
          expect(await outcome(path, { headers: { host } }), `${host} ${path}`).to.equal('403 HOST_NOT_ALLOWED')
        }
      }
    })

    it('rejects API requests from other origins', async () => {
      const { outcome } = fixture()
      const own = [{}, { origin: `http://${HOST}`, 'sec-fetch-site': 'same-origin' }, { origin: `https://${HOST}` }]
      for (const headers of own) expect(await outcome('change', { method: 'POST', headers })).to.equal('200')
      const foreign = [
        ...['http://evil.example', 'http://localhost:7302', 'null', ''].map((origin) => ({ origin })),
        ...['cross-site', 'same-site'].map((site) => ({ 'sec-fetch-site': site }))
      ]
      for (const headers of foreign) {
        for (const [method, path] of [
          ['POST', 'change'],
          ['GET', 'user'],
          ['DELETE', 'session']
        ] as const) {
          expect(await outcome(path, { method, headers }), JSON.stringify(headers)).to.equal('403 ORIGIN_NOT_ALLOWED')
        }
      }
      const downgraded = { headers: { origin: `http://${HOST}` } }
      expect(await fixture({ isSecure: true }).outcome('session', downgraded)).to.equal('403 ORIGIN_NOT_ALLOWED')
    })

    it('sets the security headers on results, streams and errors', async () => {
      for (const path of ['session', 'user', 'download', 'none', 'error/INVALID_CONFIG']) {
        const { headers } = await fixture().call(path)
        expect(headers.get('content-security-policy'), path).to.match(/^default-src 'none'; /)
        expect(headers.get('content-security-policy')).to.include("frame-ancestors 'none'").and.not.include('unsafe')
        expect([headers.get('x-content-type-options'), headers.get('cache-control')]).to.deep.equal([
          'nosniff',
          'no-store'
        ])
      }
    })
  })

  describe('read-only mode', () => {
    it('allows only reads and marked routes', async () => {
      const { outcome } = fixture({ readOnlyReason: 'of a test' })
      expect(await outcome('user')).to.equal('200')
      expect(await outcome('preview', { method: 'POST' })).to.equal('200')
      expect(await outcome('session', { method: 'DELETE' })).to.equal('200')
      expect(await outcome('preview', { method: 'DELETE' })).to.equal('403 READ_ONLY')
      for (const path of ['change', 'overlap/preview', 'preview/../change']) {
        expect(await outcome(path, { method: 'POST' }), path).to.equal('403 READ_ONLY')
      }
    })
  })

  describe('real routes', () => {
    const routes = AREAS.flatMap((area) => area.routes)
    const pathOf = (path: string) => API + path.replaceAll(/:\w+(\{[^}]*\})?/g, '1')

    it('all require a login', async () => {
      const { outcome } = fixture({ isSecure: true }, createApp())
      for (const { method, path } of routes) {
        expect(await outcome(pathOf(path), { method }), `${method} ${path}`).to.equal('401 LOGIN_REQUIRED')
      }
    })

    it('refuse changes in read-only mode, and only previews, plans and reads of records are exempt', async () => {
      const { outcome } = fixture({ readOnlyReason: 'of a test' }, createApp())
      const exempt = routes.filter(({ handler }) => handler === changesNothing)
      for (const { method, path } of routes.filter((route) => route.method !== 'GET')) {
        if (exempt.some((route) => route.method === method && route.path === path)) {
          expect(path).to.match(/preview|plan|explain|search|read|tail|download/)
        } else expect(await outcome(pathOf(path), { method }), `${method} ${path}`).to.equal('403 READ_ONLY')
      }
    })
  })

  describe('input', () => {
    it('validates query parameters', async () => {
      const { json, outcome } = fixture()
      expect(await json('query?name=..%2F%25&ids=1,2')).to.deep.equal({ name: '../%', ids: [1, 2] })
      for (const [query, message] of [
        ['', 'name is missing: expected a string'],
        ['name=123456', 'name has 6 characters, but must have 0 to 5'],
        ['name=&ids=1,2,3', 'ids has 3 items, but the limit is 2'],
        ['name=&ids=1,0x2', 'ids[1]: expected an integer from 0 to 9, got "0x2"']
      ]) {
        expect(await outcome(`query?${query}`, {}, 'message')).to.equal(`400 ${message}`)
      }
    })

    it('validates bodies', async () => {
      const { json, outcome } = fixture()
      const body = '{"items":[{"id":1,"on":false}]}'
      expect(await json('body', { body })).to.deep.equal(JSON.parse(body))
      expect(await outcome('body', { body, headers: { 'content-type': 'text/plain' } })).to.match(/^415 /)
      for (const [invalid, message] of [
        ['{"password": "secret', 'the request body is not valid JSON'],
        ['null', 'the request body: expected an object, got null'],
        ['{"items":[],"__proto__":{}}', 'unknown field "__proto__"'],
        ['{"items":[{"id":1,"on":"false"}]}', 'items[0].on: expected true or false, got "false"']
      ] as const) {
        expect(await outcome('body', { body: invalid }, 'message')).to.equal(`400 ${message}`)
      }
    })

    it('filters, sorts and pages', async () => {
      const { json, outcome } = fixture()
      const page = async (query: string) => {
        const { items, total } = await json<Page<{ name: string }>>(`page?${query}`)
        return `${items.map(({ name }) => name).join()} of ${total}`
      }
      expect(await page('')).to.equal('t-2,T-9,t-10,u of 4')
      expect(await page('q=t-&offset=1&limit=1')).to.equal('T-9 of 3')
      expect(await page('sort=size')).to.equal('t-2,t-10,u,T-9 of 4')
      expect(await page('sort=-size')).to.equal('u,t-2,t-10,T-9 of 4')
      for (const query of ['sort=constructor', 'limit=1001', 'offset=-1']) {
        expect(await outcome(`page?${query}`)).to.equal('400 INVALID_REQUEST')
      }
    })

    it('accepts no password without TLS', async () => {
      const body = '{"user":"alice","password":"secret"}'
      expect(await fixture().outcome('session', { body })).to.equal('400 SECURITY_DISABLED')
      expect(await fixture({ isSecure: true }).outcome('session', { body })).to.equal('401 LOGIN_REQUIRED')
    })
  })

  describe('errors', () => {
    it("maps the SDK's errors to statuses", async () => {
      for (const expected of [
        '400 INVALID_CONFIG',
        '403 GROUP_AUTHORIZATION_FAILED',
        '404 UNKNOWN_TOPIC_OR_PARTITION',
        '409 TOPIC_ALREADY_EXISTS',
        '501 UNSUPPORTED_VERSION',
        '503 COORDINATOR_LOAD_IN_PROGRESS',
        '504 REQUEST_TIMED_OUT'
      ]) {
        expect(await fixture().outcome(`error/${expected.slice(4)}`)).to.equal(expected)
      }
    })

    it('reports a bug to the log, and not to the client', async () => {
      const { internalErrors, outcome } = fixture()
      expect(await outcome('bug', {}, 'message')).to.equal('500 an internal error occurred')
      expect(internalErrors.map(String)).to.deep.equal(['TypeError: secret'])
    })

    it('responds if a handler hangs', async () => {
      const { outcome, time } = fixture()
      expect(await time.result(outcome('hang'))).to.equal('504 REQUEST_TIMED_OUT')
    })

    it('does not end a canceled request while its handler is still working, but ends it in time', async () => {
      const { outcome, time } = fixture()
      const finished = new AbortController()
      const outcomes: string[] = []
      void outcome('hang', { finished: finished.signal }).then((result) => outcomes.push(result))
      await time.settle()
      finished.abort()
      await time.advance(1_000)
      expect(outcomes).to.deep.equal([])
      await time.advance(CANCEL_MS - 2_000)
      await time.settle()
      expect(outcomes).to.deep.equal(['400 CANCELED'])
    })
  })

  describe('streams', () => {
    it('holds the producer back while the client does not read, and stops it when the client disconnects', async () => {
      const { call, internalErrors, time } = fixture()
      const finished = new AbortController()
      const reader = (await call('endless', { finished: finished.signal })).body!.getReader()
      await time.settle()
      expect(produced).to.be.within(100, 300)
      for (let count = 0; count < 1_000; count++) await reader.read()
      await time.settle()
      expect([produced > 1_000, isProducing]).to.deep.equal([true, true])
      finished.abort()
      await time.settle()
      expect([isProducing, internalErrors]).to.deep.equal([false, []])
    })

    it('ends after an hour', async () => {
      const { call, time } = fixture()
      const failure = failureOf((await call('silent')).text())
      await time.advance(STREAM_MS_MAX)
      expect(await failure).to.have.property('code', 'REQUEST_TIMED_OUT')
    })

    it('ends when the session ends', async () => {
      const { call, outcome, sessions } = fixture({ isSecure: true, loginMethods: ['password'] })
      const login = await call('session', { body: '{"user":"alice","password":""}' })
      const headers = { cookie: login.headers.get('set-cookie')!.split(';')[0]! }
      const failure = failureOf((await call('silent', { headers })).text())
      sessions.revoke(1)
      expect(await failure).to.have.property('code', 'LOGIN_REQUIRED')
      expect(await outcome('user', { headers })).to.equal('401 LOGIN_REQUIRED')
    })

    it('gives a download a safe name, and breaks it off after a failure', async () => {
      const { call } = fixture()
      const response = await call('download')
      expect(response.headers.get('content-disposition')).to.equal('attachment; filename="a_____.jsonl"')
      expect(await response.text()).to.equal('start')
      expect(await failureOf((await call('download?fail')).text())).to.have.property('message', 'slow')
    })
  })

  it('keeps the sessions of two clusters under one host name apart', async () => {
    const consoles = ['a', 'b'].map((clusterId) => fixture({ clusterId, isSecure: true, loginMethods: ['password'] }))
    const jar = new Map<string, string>()
    for (const { call } of consoles) {
      const login = await call('session', { body: '{"user":"alice","password":""}' })
      const cookie = login.headers.get('set-cookie')!.split(';')[0]!
      jar.set(cookie.split('=')[0]!, cookie)
    }
    const headers = { cookie: [...jar.values()].join('; ') }
    for (const { call } of consoles) expect((await call('user', { headers })).status).to.equal(200)
  })
})
