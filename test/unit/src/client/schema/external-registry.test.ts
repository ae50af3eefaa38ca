// Tests the REST client against scripted servers on loopback.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { join } from 'node:path'
import { inspect } from 'node:util'

import { secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { externalRegistry, SchemaRegistryError } from '../../../../../src/client/schema/index.ts'
import { bind } from '../../../../../src/lib/os/sockets.ts'
import { customCertificate } from '../../../../support/custom-certificate.ts'
import { failureOf, throwing } from '../../../../support/failures.ts'
import { scratch } from '../../../../support/scratch.ts'

/** Returns the JSON to respond with, or undefined to leave the response to the script. */
type Script = (request: http.IncomingMessage, response: http.ServerResponse) => unknown

const SCHEMA = { schema: '"int"' }
const versionOf = (version: number) => ({ subject: 's', version, id: version, ...SCHEMA })
const rejecting =
  (status: number, body: unknown): Script =>
  (_request, response) => {
    response.statusCode = status
    return body
  }

describe('the client of an external schema registry', () => {
  const newDirectory = scratch('registry-tls')
  const servers: http.Server[] = []

  async function serve(script: Script, tls?: https.ServerOptions) {
    const requests: string[] = []
    const server = tls ? https.createServer(tls) : http.createServer()
    server.on('request', (request: http.IncomingMessage, response: http.ServerResponse) => {
      requests.push(`${request.method} ${request.url}`)
      const json = script(request, response)
      if (json !== undefined) response.end(JSON.stringify(json))
    })
    servers.push(server)
    return { requests, url: `${tls ? 'https' : 'http'}://${await bind(server, '127.0.0.1:0')}` }
  }

  afterEach(() => {
    for (const server of servers.splice(0)) server.close().closeAllConnections()
  })

  it('keeps the path prefix, escapes the subject, and looks up a version that the server omits', async () => {
    const { requests, url } = await serve((request) => (request.url!.includes('/versions') ? { id: 4 } : versionOf(4)))
    const registered = await externalRegistry({ url: `${url}/apis/v7/` }).register('a/b ?', SCHEMA, { normalize: true })
    expect(registered).to.include({ id: 4, version: 4, type: 'AVRO' })
    expect(requests).to.deep.equal([
      'POST /apis/v7/subjects/a%2Fb%20%3F/versions?normalize=true',
      'POST /apis/v7/subjects/a%2Fb%20%3F?normalize=true'
    ])
  })

  it('sends Basic credentials from the options or the URL, and a fresh token each time', async () => {
    const { url } = await serve(({ headers }) => [headers.authorization])
    for (const options of [{ url, user: 'u', password: 'p,@' }, { url: url.replace('//', '//u:p,%40@') }]) {
      const registry = externalRegistry(options)
      expect([registry.url, ...(await registry.listSubjects())]).to.deep.equal([url, `Basic ${btoa('u:p,@')}`])
    }
    let issued = 0
    const registry = externalRegistry({ url, token: () => Promise.resolve(`t${++issued}`) })
    expect([await registry.listSubjects(), await registry.listSubjects()]).to.deep.equal([['Bearer t1'], ['Bearer t2']])
  })

  it('keeps secrets out of errors', async () => {
    const message = `rejected s3cret ${btoa('u:s3cret')}`
    const { url } = await serve(rejecting(401, { error_code: 40101, message }))
    const errors = [
      await failureOf(externalRegistry({ url: url.replace('//', '//u:s3cret@') }).listSubjects()),
      await failureOf(externalRegistry({ url, token: 's3cret\n' }).listSubjects()),
      throwing(() => externalRegistry({ url: url.replace('http', 'https'), tls: { key: 's3cret' } })),
      ...['u:1/s3cret', 'u:1#s3cret', 'u:s3cret%', 'u:s3cret/'].map((user) =>
        throwing(() => externalRegistry({ url: url.replace('//', `//${user}@`) }))
      )
    ]
    expect(errors[0]).to.include({ name: 'SASL_AUTHENTICATION_FAILED', errorCode: 40101, status: 401 })
    for (const error of errors) expect(inspect(error)).to.not.include('s3cret').and.not.include(btoa('u:s3cret'))
  })

  it('does not follow a redirect', async () => {
    const other = await serve(() => [])
    const { url } = await serve((_request, response) => void response.writeHead(307, { location: other.url }).end())
    expect(await failureOf(externalRegistry({ url, token: 't' }).listSubjects())).to.include({ status: 307 })
    expect(other.requests).to.deep.equal([])
  })

  it('fails over, stays with the server that works, and never repeats a deletion', async () => {
    const broken = await serve(({ socket }) => void socket.destroy())
    const busy = await serve(rejecting(503, 'busy'))
    const working = await serve(() => ['s'])
    const url = `${broken.url}, ${busy.url},${working.url}`
    const registry = externalRegistry({ url })
    expect([await registry.listSubjects(), await registry.listSubjects()]).to.deep.equal([['s'], ['s']])
    expect(await failureOf(externalRegistry({ url }).deleteVersion('s', 'latest'))).to.include({ errorCode: 50003 })
    expect([broken, busy, working].map(({ requests }) => requests.length)).to.deep.equal([2, 1, 2])
  })

  it('ends a response that never finishes at the timeout, the size limit or an abort', async () => {
    const aborter = new AbortController()
    const { url } = await serve((request, response) => {
      if (request.url === '/mode') aborter.abort()
      response.write(' '.repeat(2_000))
    })
    expect(await failureOf(externalRegistry({ url, timeoutMs: 30 }).listSubjects())).to.include({ errorCode: 50002 })
    expect(String(await failureOf(externalRegistry({ url, maxResponseBytes: 999 }).listSubjects()))).to.include(
      '999 bytes'
    )
    expect(String(await failureOf(externalRegistry({ url, signal: aborter.signal }).getMode()))).to.include('aborted')
  })

  it('rejects malformed responses', async () => {
    const crowded = `{"schema":"","x":[${'{},'.repeat(500_000)}0]}`
    for (const body of ['<html>', 'null', '{"schema":1}', '{"schema":"","references":[null]}', crowded]) {
      const { url } = await serve((_request, response) => void response.end(body))
      expect(await failureOf(externalRegistry({ url }).getSchema(1)))
        .to.be.instanceOf(SchemaRegistryError)
        .and.include({ status: 502 })
    }
  })

  it('lists every schema if the server caps pages, ignores paging or sends too much', async () => {
    const all = Array.from({ length: 25 }, (_, n) => versionOf(n + 1))
    const paged =
      (cap: number): Script =>
      (request) => {
        const query = new URLSearchParams(request.url!.split('?')[1])
        return all.slice(Number(query.get('offset'))).slice(0, Math.min(cap, Number(query.get('limit'))))
      }
    for (const [script, maxResponseBytes] of [[paged(4)], [() => all], [paged(100), 800]] as const) {
      const registry = externalRegistry({ url: (await serve(script)).url, maxResponseBytes })
      expect((await registry.listSchemas()).map(({ id }) => id)).to.deep.equal(all.map(({ id }) => id))
      expect((await registry.listSchemas({ offset: 7, limit: 2 })).map(({ id }) => id)).to.deep.equal([8, 9])
    }
  })

  it('sends nothing if an argument would select another resource', async () => {
    const { requests, url } = await serve(() => ({}))
    const registry = externalRegistry({ url })
    for (const scope of ['orders', { subject: '' }, { subject: '.' }, { topic: 'orders' }]) {
      expect(await failureOf(registry.deleteConfig(scope as never))).to.include({ name: 'INVALID_REQUEST' })
    }
    await failureOf(registry.deleteVersion('s', 0))
    await failureOf(registry.getSchema(2 ** 32 + 1))
    expect(requests).to.deep.equal([])
  })

  it('verifies the server with a private CA, and presents a client certificate @slow', async () => {
    const dir = newDirectory()
    await secureNodes(dir, 'tls', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 30)
    const ca = readFileSync(join(dir, 'ca.pem'), 'utf8')
    const cert = await customCertificate(dir, 'CN=registry', { type: 'ip', value: '127.0.0.1' })
    const pem = readFileSync(cert)
    const { requests, url } = await serve(() => [], { ca, cert: pem, key: pem, requestCert: true })
    expect(await externalRegistry({ url, tls: { ca, cert } }).listSubjects()).to.deep.equal([])
    await Promise.all([{ ca }, { cert }].map((tls) => failureOf(externalRegistry({ url, tls }).listSubjects())))
    expect(requests).to.have.length(1)
  })
})
