// Tests the S3 store against servers that reject an optional header or operation.

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { buffer } from 'node:stream/consumers'

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { SKIPPED_CALLS_MAX } from '../../../../../src/lib/os/object-store/s3-options.ts'
import { S3Store } from '../../../../../src/lib/os/object-store/s3-store.ts'
import { PortReservations } from '../../../../../src/lib/os/port-reservations.ts'
import { storeFailure, useBuckets } from '../../../../support/real-bucket.ts'

type Rule = (request: IncomingMessage) => boolean

const hasHeader =
  (name: RegExp): Rule =>
  ({ headers }) =>
    Object.keys(headers).some((one) => name.test(one))
const isBatchDelete: Rule = ({ method }) => method === 'POST'

/** For each option, the requests that use it, and the number of requests that then delete three objects. */
const OPTIONS: Readonly<Record<string, readonly [Rule, number]>> = {
  'checksum headers, like S3Proxy 3.0': [hasHeader(/^x-amz-(sdk-)?checksum/), 1],
  'every x-amz header that a signature does not need': [hasHeader(/^x-amz-(?!date|content-sha256|security)/), 1],
  'the x-id parameter': [({ url }) => url!.includes('x-id='), 1],
  'Expect and chunked uploads': [hasHeader(/^(expect|transfer-encoding|content-encoding)$/), 1],
  'Content-MD5': [hasHeader(/^content-md5$/), 1],
  'an unsigned payload': [({ headers }) => headers['x-amz-content-sha256'] === 'UNSIGNED-PAYLOAD', 1],
  DeleteObjects: [isBatchDelete, 3]
}

describe('the S3 store', () => {
  useBuckets()
  const ports = new PortReservations()
  const { signal } = new AbortController()
  const objects = new Map<string, Buffer>()
  let refusal: { readonly rule: Rule; readonly status: number; readonly code: string }
  let requests: number
  let server: Server
  let store: S3Store

  function respond(request: IncomingMessage, body: Buffer): readonly [number, string | Buffer] {
    const { headers, method, url } = request
    const key = url!.split('?')[0]!.slice('/bucket/'.length)
    if (refusal.rule(request)) return [refusal.status, `<Error><Code>${refusal.code}</Code></Error>`]
    const isVerified =
      headers['content-md5'] === createHash('md5').update(body).digest('base64') ||
      headers['x-amz-content-sha256'] === createHash('sha256').update(body).digest('hex')
    if (!isVerified) return [500, '<Error><Code>NoChecksum</Code></Error>']
    if (method === 'PUT') objects.set(key, body)
    if (method === 'DELETE') return objects.delete(key) ? [204, ''] : [404, '<Error><Code>NoSuchKey</Code></Error>']
    for (const [, listed] of body.toString().matchAll(/<Key>(.*?)</g)) objects.delete(listed!)
    if (method !== 'GET') return [200, method === 'POST' ? '<DeleteResult/>' : '']
    return [200, objects.get(key) ?? '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>']
  }

  beforeEach(async () => {
    objects.clear()
    const port = await ports.reserve()
    server = createServer((request, response) => {
      requests++
      void buffer(request).then((body) => {
        const [status, content] = respond(request, body)
        return response.writeHead(status, { 'content-length': content.length }).end(content)
      })
    })
    await once(server.listen(port, '127.0.0.1'), 'listening')
    store = new S3Store({ url: 's3://bucket', endpoint: `http://127.0.0.1:${port}`, region: 'us-east-1' })
  })
  afterEach(async () => {
    server.close().closeAllConnections()
    await ports.release()
  })

  const put = (key: string) => store.put({ key, bytes: Buffer.from(key) }, signal, noop)

  /** Returns the number of requests of the deletion. */
  async function useEveryCall(): Promise<number> {
    for (const key of ['a', 'b']) await put(key)
    expect(Buffer.from(await store.get({ key: 'a', range: undefined }, signal, noop)).toString()).to.equal('a')
    await store.list({ prefix: '', isShallow: false, token: undefined }, signal)
    requests = 0
    await store.delete(['a', 'b', 'missing'], signal, noop)
    expect(objects.size).to.equal(0)
    return requests
  }

  for (const [name, [rule, deletions]] of Object.entries(OPTIONS)) {
    it(`works with a server that rejects ${name}, and stops asking`, async () => {
      for (const [status, code] of [
        [400, 'InvalidArgument'],
        [501, 'NotImplemented']
      ] as const) {
        refusal = { rule, status, code }
        await useEveryCall()
        expect(await useEveryCall()).to.equal(deletions)
      }
    })
  }

  it('returns to the best form after a passing rejection', async () => {
    let rejections = 2
    refusal = { rule: (request) => isBatchDelete(request) && rejections-- > 0, status: 400, code: 'BadRequest' }
    expect(await useEveryCall()).to.equal(5)
    for (let count = 0; count < SKIPPED_CALLS_MAX; count++) await store.delete(['a'], signal, noop)
    expect(await useEveryCall()).to.equal(1)
  })

  it('returns to a form that it has skipped if the server starts to require it', async () => {
    const hasMd5 = hasHeader(/^content-md5$/)
    refusal = { rule: hasMd5, status: 400, code: 'InvalidArgument' }
    await put('a')
    refusal = { rule: (request) => !hasMd5(request), status: 400, code: 'InvalidRequest' }
    await put('b')
  })

  it('keeps deleting in batches after an outage, a denial, or an error that the fallback has too', async () => {
    for (const [status, code] of [
      [503, 'SlowDown'],
      [403, 'AccessDenied'],
      [501, 'NotImplemented']
    ] as const) {
      refusal = { rule: () => true, status, code }
      expect(await storeFailure(store.delete(['a'], signal, noop))).to.include(code)
      refusal = { ...refusal, rule: () => false }
      expect(await useEveryCall()).to.equal(1)
    }
  })
})
