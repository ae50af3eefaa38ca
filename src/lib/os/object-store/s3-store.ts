// Stores objects in S3 or a compatible server. It uses no conditional or multipart requests, which some servers ignore.

import { addAbortSignal, Readable } from 'node:stream'
import { finished } from 'node:stream/promises'

import { deferred } from '../../base/async.ts'
import {
  ObjectStoreError,
  type ObjectListRequest,
  type ObjectPage,
  type ObjectStoreLocation,
  type StoredObject
} from '../../ports.ts'
import { hostLookup } from '../host-lookup.ts'
import { asStoreError } from './s3-errors.ts'
import { editing, Fallbacks, removeTelemetry, useContentMd5 } from './s3-options.ts'
import {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  type S3ClientConfig,
  type ServerSideEncryption
} from './s3-package.ts'
import { checkedKey, checkedSize, chunksOf, type GetRequest, type PutRequest, type StoreCalls } from './store-calls.ts'

const DEFAULT_REGION = 'us-east-1'
/** An idle connection closes after `timeout`, also that of a replaced client. */
const AGENT = { keepAlive: true, maxSockets: 128, timeout: 5_000, lookup: hostLookup }
/** Less does not count as progress, so that a server cannot hold a request forever by sending single bytes. */
const CHUNK_BYTES = 64 * 1024
const PARALLEL_DELETES = 8

type BodyHash = 'md5' | 'sha256'

export class S3Store implements StoreCalls {
  readonly #location: ObjectStoreLocation
  readonly #bucket: string
  readonly #prefix: string
  readonly #puts = new Fallbacks()
  readonly #deletes = new Fallbacks()
  #client: Promise<S3Client> | undefined

  constructor(location: ObjectStoreLocation) {
    const [bucket, ...path] = location.url.slice('s3://'.length).split('/')
    this.#location = location
    this.#bucket = bucket!
    this.#prefix = path.map((part) => `${part}/`).join('')
  }

  put(request: PutRequest, abortSignal: AbortSignal, onProgress: () => void): Promise<StoredObject> {
    return this.#puts.send([
      () => this.#put(request, 'md5', abortSignal, onProgress),
      () => this.#put(request, 'sha256', abortSignal, onProgress)
    ])
  }

  async #put({ key, bytes }: PutRequest, hash: BodyHash, abortSignal: AbortSignal, onProgress: () => void) {
    const { encryption, kmsKeyId } = this.#location
    const command = new PutObjectCommand({
      Bucket: this.#bucket,
      Key: this.#nameOf(key),
      Body: bytes,
      ContentLength: checkedSize(bytes.length),
      ServerSideEncryption: (encryption || (kmsKeyId ? 'aws:kms' : undefined)) as ServerSideEncryption | undefined,
      SSEKMSKeyId: kmsKeyId || undefined
    })
    if (hash === 'md5') command.middlewareStack.add(...editing(useContentMd5))
    const bodies: Readable[] = []
    // Only a stream shows progress. It replaces the bytes last, because hashing and a region redirect read them too.
    command.middlewareStack.add(
      (next) => (call) => {
        const body = Readable.from(chunksOf(bytes, CHUNK_BYTES, onProgress), { objectMode: false })
        bodies.push(body)
        return next({ ...call, request: { ...(call.request as object), body } })
      },
      { step: 'deserialize', priority: 'low' }
    )
    const closer = new AbortController()
    const { VersionId: version } = await this.#withClient(abortSignal, (client) =>
      client.send(command, { abortSignal: closer.signal })
    ).finally(() => {
      // After an early response, Node.js stops reading the stream, and would keep its bytes and the connection.
      if (abortSignal.aborted || bodies.some((body) => !body.readableEnded)) closer.abort()
    })
    // While versioning is suspended, an object gets the version "null", which a deletion removes.
    return { isVersioned: Boolean(version) && version !== 'null' }
  }

  get({ key, range }: GetRequest, abortSignal: AbortSignal, onProgress: () => void): Promise<Uint8Array> {
    const span = range && `${range.position}-${range.position + range.length - 1}`
    const input = { Bucket: this.#bucket, Key: this.#nameOf(key), Range: span && `bytes=${span}` }
    return this.#withClient(abortSignal, async (client) => {
      const response = await client.send(new GetObjectCommand(input), { abortSignal })
      const body = addAbortSignal(abortSignal, response.Body as Readable)
      try {
        const isWhole = range?.position === 0 && range.length === response.ContentLength && !response.ContentRange
        if (span !== undefined && !isWhole && response.ContentRange?.startsWith(`bytes ${span}/`) !== true)
          throw new ObjectStoreError('corrupt', `the response does not contain the requested range ${span}`)
        return await readBody(body, response.ContentLength ?? range?.length, onProgress)
      } finally {
        body.destroy()
      }
    })
  }

  async list({ isShallow, prefix, token }: ObjectListRequest, abortSignal: AbortSignal): Promise<ObjectPage> {
    const command = new ListObjectsV2Command({
      Bucket: this.#bucket,
      Prefix: this.#nameOf(prefix),
      Delimiter: isShallow ? '/' : undefined,
      ContinuationToken: token
    })
    const page = await this.#withClient(abortSignal, (client) => client.send(command, { abortSignal }))
    // An empty body would otherwise pass for an empty bucket.
    if (page.IsTruncated === undefined || (page.IsTruncated && !page.NextContinuationToken))
      throw new ObjectStoreError('corrupt', 'the listing is incomplete')
    // Some servers list their directories as objects.
    const objects = (page.Contents ?? []).filter(({ Key = '' }) => !Key.endsWith('/'))
    const entries = [
      ...objects.map(({ Key = '', Size = -1 }) => ({ name: Key, size: Size })),
      ...(page.CommonPrefixes ?? []).map(({ Prefix = '' }) => ({ name: Prefix, size: 0 }))
    ].filter(({ name }) => name.startsWith(this.#prefix))
    return {
      keys: entries.map(({ name }) => name.slice(this.#prefix.length)),
      sizes: entries.map(({ size }) => size),
      nextToken: page.IsTruncated ? page.NextContinuationToken : undefined
    }
  }

  delete(keys: readonly string[], abortSignal: AbortSignal, onProgress: () => void): Promise<void> {
    return this.#deletes.send([
      () => this.#deleteBatch(keys, 'md5', abortSignal),
      () => this.#deleteBatch(keys, 'sha256', abortSignal),
      () => this.#deleteEach(keys, abortSignal, onProgress)
    ])
  }

  #deleteBatch(keys: readonly string[], hash: BodyHash, abortSignal: AbortSignal): Promise<void> {
    const objects = keys.map((key) => ({ Key: this.#nameOf(key) }))
    const command = new DeleteObjectsCommand({ Bucket: this.#bucket, Delete: { Objects: objects, Quiet: true } })
    if (hash === 'md5') command.middlewareStack.add(...editing(useContentMd5))
    return this.#withClient(abortSignal, async (client) => {
      const { Errors: errors } = await client.send(command, { abortSignal })
      const failed = errors?.find(({ Code }) => Code !== 'NoSuchKey')
      if (failed !== undefined) throw asStoreError({ name: failed.Code })
    })
  }

  #deleteEach(keys: readonly string[], abortSignal: AbortSignal, onProgress: () => void): Promise<void> {
    const names = keys.map((key) => this.#nameOf(key))
    return this.#withClient(abortSignal, async (client) => {
      const deleteOne = async (Key: string) => {
        const command = new DeleteObjectCommand({ Bucket: this.#bucket, Key })
        await client.send(command, { abortSignal }).catch((error: unknown) => {
          if (asStoreError(error).code !== 'missing') throw error
        })
        onProgress()
      }
      for (let at = 0; at < names.length; at += PARALLEL_DELETES)
        await Promise.all(names.slice(at, at + PARALLEL_DELETES).map(deleteOne))
    })
  }

  #nameOf(key: string): string {
    return this.#prefix + checkedKey(key)
  }

  async #withClient<T>(signal: AbortSignal, use: (client: S3Client) => Promise<T>): Promise<T> {
    const client = (this.#client ??= createClient(this.#location))
    // The SDK ignores the signal while it waits for credentials, and all requests of a client share that wait.
    const aborted = deferred<never>()
    const abort = () => aborted.reject(signal.reason)
    signal.addEventListener('abort', abort)
    try {
      signal.throwIfAborted()
      return await Promise.race([client.then(use), aborted.promise])
    } catch (cause) {
      const error = asStoreError(cause)
      // A client renews only credentials with a known expiry. A new one also finds a rotated credentials file.
      if ((error.code === 'denied' || signal.aborted) && this.#client === client) this.#client = undefined
      throw error
    } finally {
      signal.removeEventListener('abort', abort)
    }
  }
}

async function createClient({ endpoint, region }: ObjectStoreLocation): Promise<S3Client> {
  // The warning concerns later releases than the pinned one. A thread has its own copy of the environment.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
  const config: S3ClientConfig & { readonly ignoreCache: true } = {
    region: region || (await new S3Client().config.region().catch(() => DEFAULT_REGION)),
    ...(endpoint === '' ? { followRegionRedirects: true } : { endpoint, forcePathStyle: true }),
    ignoreCache: true,
    maxAttempts: 1,
    // Many compatible servers reject the newer checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
    requestHandler: { httpAgent: AGENT, httpsAgent: AGENT }
  }
  const client = new S3Client(config)
  client.middlewareStack.add(...editing(removeTelemetry))
  return client
}

async function readBody(
  body: Readable,
  expectedBytes: number | undefined,
  onProgress: () => void
): Promise<Uint8Array> {
  if (expectedBytes === undefined) throw new ObjectStoreError('corrupt', 'the response has no Content-Length')
  const bytes = Buffer.allocUnsafeSlow(checkedSize(expectedBytes))
  let length = 0
  let reported = 0
  body.on('data', (chunk: Buffer) => {
    length += chunk.copy(bytes, length)
    if (length - reported < CHUNK_BYTES) return
    reported = length
    onProgress()
  })
  await finished(body)
  return bytes.subarray(0, length)
}
