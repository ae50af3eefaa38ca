// Runs the S3 store against a server that misbehaves.

import { expect } from 'chai'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
  type ServerResponse
} from 'node:http'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import { deferred, noop } from '../../../../src/lib/base/async.ts'
import { openObjectStore } from '../../../../src/lib/os/object-store/threaded-store.ts'
import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { DUMMY_AWS_ENV } from '../../../support/object-servers.ts'
import { keysOf, storeFailure, useBuckets } from '../../../support/real-bucket.ts'
import { scratch } from '../../../support/scratch.ts'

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

  it('signs the encryption headers of uploads, and sends none with downloads', async () => {
    const seen: IncomingHttpHeaders[] = []
    replies = [(response) => seen.push(response.end().req.headers)]
    const header = 'x-amz-server-side-encryption'
    for (const [encryption, keyId, expected] of [
      ['', '', [undefined, undefined]],
      ['AES256', '', ['AES256', undefined]],
      ['', 'alias/weir', ['aws:kms', 'alias/weir']]
    ] as const) {
      const own = open(location, { 'remote.storage.encryption': encryption, 'remote.storage.kms.key.id': keyId })
      await own.put('k', Buffer.from('content'))
      await own.get('k', String)
      const [put, get] = seen.splice(0)
      expect([put![header], put![`${header}-aws-kms-key-id`]]).to.deep.equal(expected)
      expect(put!.authorization!.includes(header)).to.equal(expected[0] !== undefined)
      expect(get).not.to.have.property(header)
    }
  })

  it('stores nothing with other encryption than was asked for', async () => {
    const directory = open(
      { url: pathToFileURL(newDir()).href, endpoint: '' },
      { 'remote.storage.encryption': 'AES256' }
    )
    expect(await storeFailure(directory.put('k', []))).to.match(/^denied: .*needs an s3:/)
    replies = [reply(200)]
    const mixed = open(location, { 'remote.storage.encryption': 'AES256', 'remote.storage.kms.key.id': 'key' })
    expect(await storeFailure(mixed.put('k', []))).to.match(/^denied: .*needs remote.storage.encryption=aws:kms/)
  })

  it('tells a denial by KMS from one by S3', async () => {
    for (const [status, code, text, expected] of [
      [
        403,
        'AccessDenied',
        'is not authorized to perform: kms:GenerateDataKey',
        /^denied: .*KMS key is denied; allow kms:/
      ],
      [403, 'AccessDenied', 'The ciphertext refers to a customer master key', /^denied: .*KMS key is denied/],
      [403, 'AccessDenied', 'role/kms is not authorized to perform: s3:PutObject', /s3:GetObject.*storage.encryption/],
      [400, 'KMS.DisabledException', '', /^denied: .*kms.key.id.*\(KMS.DisabledException/],
      [400, 'KMS.ThrottlingException', '', /^unavailable: .*Bucket Key/],
      [501, 'NotImplemented', 'KMS is not configured', /^denied: .*remote.storage.encryption/]
    ] as const) {
      replies = [reply(status, `<Error><Code>${code}</Code><Message>dummy ${text}</Message></Error>`)]
      expect(await storeFailure(bucket.put('k', Buffer.from('x'))))
        .to.match(expected)
        .and.not.include('dummy')
    }
  })

  it('learns from each upload whether the bucket keeps versions', async () => {
    const found: boolean[] = []
    for (const headers of [{}, { 'x-amz-version-id': 'v1' }, { 'x-amz-version-id': 'null' }]) {
      replies = [reply(200, '', headers)]
      await bucket.put('k', Buffer.from('x'))
      found.push(bucket.isVersioned)
    }
    expect(found).to.deep.equal([false, true, false])
  })

  // The unit tests of Bucket show on virtual time that each report postpones the timeout.
  it('reports progress again whenever a stalled upload or download continues', async () => {
    const content = randomBytes(24 * 2 ** 20)
    const store = openObjectStore(location)
    const { signal } = new AbortController()
    let reports = 0
    let reportsMidway = 0
    /** Delays the transfer until it has been reported three times, and by more than the interval between reports. */
    async function* paced(chunks: AsyncIterable<Buffer> | Iterable<Buffer>): AsyncGenerator<Buffer> {
      for await (const chunk of chunks) {
        if (reports < 3) await sleep(25)
        reportsMidway = reports
        yield chunk
      }
    }
    const stored: Buffer[] = []
    const serve = async (request: IncomingMessage, response: ServerResponse) => {
      for await (const chunk of paced(request)) stored.push(chunk)
      if (request.method === 'PUT') response.end()
      else await pipeline(paced(stored), response.writeHead(200, { 'content-length': content.length }))
    }
    server.removeAllListeners('request').on('request', (request, response) => void serve(request, response).catch(noop))
    try {
      await store.put('k', [content], signal, () => reports++)
      expect(reportsMidway).to.be.at.least(3)
      reports = 0
      expect(content.equals(await store.get('k', undefined, signal, () => reports++))).to.equal(true)
      expect(reportsMidway).to.be.at.least(3)
    } finally {
      store.close()
    }
  })

  it('leaves no upload unfinished that the server rejects before its end', async () => {
    const ended = deferred<void>()
    server.keepAliveTimeout = 0
    server.removeAllListeners('request').on('request', (request: IncomingMessage, response: ServerResponse) => {
      request.once('end', ended.resolve).socket.once('close', () => ended.resolve())
      error(403, 'AccessDenied')(response)
    })
    expect(await storeFailure(bucket.put('k', Buffer.alloc(24 * 2 ** 20)))).to.match(/^denied/)
    await ended.promise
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
    const store = openObjectStore(location)
    const aborter = new AbortController()
    const credentials = JSON.stringify({ Version: 1, AccessKeyId: 'dummy', SecretAccessKey: 'dummy' })
    replies = [() => aborter.abort(), reply(200, credentials), reply(200, 'whole')]
    expect(await storeFailure(store.get('k', undefined, aborter.signal))).to.match(/^unavailable/)
    expect(String(await store.get('k', undefined, new AbortController().signal))).to.equal('whole')
    store.close()
  })

  it('closes the connection of a hung download when it is aborted', async () => {
    const store = openObjectStore(location)
    const aborter = new AbortController()
    const closed = deferred<void>()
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
