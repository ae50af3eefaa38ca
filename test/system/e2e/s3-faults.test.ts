// Runs the S3 store against a server that misbehaves.

import { expect } from 'chai'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { join } from 'node:path'

import type { Bucket } from '../../../src/archive/bucket.ts'
import { deferred } from '../../../src/base/async.ts'
import { openObjectStore } from '../../../src/os/object-store/threaded-store.ts'
import { PortReservations } from '../../../src/os/port-reservations.ts'
import { DUMMY_AWS_ENV } from '../../support/object-servers.ts'
import { keysOf, storeFailure, useBuckets } from '../../support/real-bucket.ts'
import { scratch } from '../../support/scratch.ts'

type Reply = (response: ServerResponse) => unknown

const reply =
  (status: number, body = '', headers = {}): Reply =>
  (response) =>
    response.writeHead(status, { 'content-length': body.length, ...headers }).end(body)
const error = (status: number, code: string) =>
  reply(status, `<Error><Code>${code}</Code><Message>${DUMMY_AWS_ENV.AWS_SECRET_ACCESS_KEY}</Message></Error>`)
const listing = (content: string) => reply(200, `<ListBucketResult>${content}</ListBucketResult>`)
const page = (keys: string[], token = '') =>
  listing(
    `<IsTruncated>${token !== ''}</IsTruncated><NextContinuationToken>${token}</NextContinuationToken>` +
      keys.map((key) => `<Contents><Key>p/${key}</Key></Contents>`).join('')
  )
const cutShort: Reply = (response) =>
  response.writeHead(200, { 'content-length': 5 }).write('wh', () => response.destroy())

describe('the S3 store with a faulty server', () => {
  const open = useBuckets()
  const newDir = scratch('s3')
  const ports = new PortReservations()
  /** The last reply repeats. */
  let replies: Reply[]
  let server: Server
  let location: { url: string; endpoint: string; region: string }
  let bucket: Bucket

  beforeEach(async () => {
    const port = await ports.reserve()
    server = createServer((request, response) => {
      request.resume().once('end', () => (replies.length > 1 ? replies.shift() : replies[0])!(response))
    })
    await once(server.listen(port, '127.0.0.1'), 'listening')
    location = { url: 's3://bucket/p', endpoint: `http://127.0.0.1:${port}`, region: '' }
    bucket = open(location)
  })
  afterEach(async () => {
    server.close().closeAllConnections()
    await ports.release()
  })

  it('retries an upload after 503, with a signed Content-MD5', async () => {
    const last = deferred<ServerResponse>()
    replies = [error(503, 'SlowDown'), (response) => last.resolve(response.end())]
    await bucket.put('k', Buffer.from('content'))
    const { headers, url } = (await last.promise).req
    expect(url).to.match(/^\/bucket\/p\/k\b/)
    expect(headers['content-md5']).to.equal(createHash('md5').update('content').digest('base64'))
    expect(headers.authorization).to.include('content-md5')
  })

  it('never returns a short body or another range', async () => {
    replies = [cutShort, reply(200, 'whole')]
    expect(await bucket.get('k', String)).to.equal('whole')
    const ranged = (body: string, span: string) => reply(206, body, { 'content-range': `bytes ${span}/5` })
    replies = [reply(200, 'whole'), ranged('wh', '0-1'), ranged('h', '1-2'), ranged('ho', '1-2')]
    expect(await bucket.get('k', String, { position: 1, length: 2 })).to.equal('ho')
    replies = [(response) => response.writeHead(200, { 'content-length': 2 ** 40 }).write('x')]
    expect(await storeFailure(bucket.get('k', String))).to.match(/^corrupt: .*the limit is/)
  })

  it('continues after an empty page, and rejects an incomplete or endless listing', async () => {
    replies = [page(['c'], 't1'), page([], 't2'), page(['b', 'a', 'dir/'])]
    expect(await keysOf(bucket)).to.deep.equal(['a', 'b', 'c'])
    for (const wrong of [reply(200), listing('<IsTruncated>true</IsTruncated>'), page(['a'], 'same')]) {
      replies = [wrong]
      expect(await storeFailure(keysOf(bucket))).to.match(/^corrupt/)
    }
  })

  it('names the cause of an error without repeating its message', async () => {
    for (const [given, expected] of [
      [error(400, 'ExpiredToken'), /^denied: .*have expired/],
      [error(404, 'NoSuchBucket'), /^no-bucket/],
      [error(404, 'NoSuchKey'), /^missing/],
      [reply(404, 'not found by the proxy'), /^unavailable/]
    ] as const) {
      replies = [given]
      expect(await storeFailure(bucket.get('k', String)))
        .to.match(expected)
        .and.not.include('dummy')
    }
    replies = [reply(200, '<DeleteResult><Error><Key>p/k</Key><Code>AccessDenied</Code></Error></DeleteResult>')]
    expect(await storeFailure(bucket.delete(['k']))).to.match(/^denied/)
  })

  it('gives up on a hung credential provider, and asks it again', async () => {
    Object.assign(process.env, {
      AWS_ACCESS_KEY_ID: '',
      AWS_CONFIG_FILE: join(newDir(), 'config'),
      AWS_SHARED_CREDENTIALS_FILE: join(newDir(), 'absent')
    })
    const script = `fetch("${location.endpoint}").then((response) => response.text()).then(console.log)`
    await writeFile(
      process.env['AWS_CONFIG_FILE']!,
      `[default]\ncredential_process='${process.execPath}' -e '${script}'`
    )
    const [store, aborter] = [openObjectStore(location), new AbortController()]
    const credentials = JSON.stringify({ Version: 1, AccessKeyId: 'dummy', SecretAccessKey: 'dummy' })
    replies = [() => aborter.abort(), reply(200, credentials), reply(200, 'whole')]
    expect(await storeFailure(store.get('k', undefined, aborter.signal))).to.match(/^unavailable/)
    expect(String(await store.get('k', undefined, new AbortController().signal))).to.equal('whole')
    store.close()
  })

  it('closes the connection of a hung download when it is aborted', async () => {
    const [store, aborter, closed] = [openObjectStore(location), new AbortController(), deferred<void>()]
    replies = [
      (response) =>
        response
          .once('close', closed.resolve)
          .writeHead(200, { 'content-length': 5 })
          .write('wh', () => aborter.abort())
    ]
    expect(await storeFailure(store.get('k', undefined, aborter.signal))).to.match(/^unavailable/)
    await closed.promise
    store.close()
  })
})
