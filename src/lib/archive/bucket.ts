// All access to an object store. It adds deadlines, retries and paging, and remembers what currently fails.
// Every method rejects with ObjectStoreError once a request has made no progress for remote.storage.timeout.ms.

import { sleep } from '../base/async.ts'
import { backoffMs, retry } from '../base/retry.ts'
import {
  ObjectStoreError,
  type ObjectFaultCode,
  type ObjectPage,
  type ObjectRange,
  type ObjectStore,
  type Ports
} from '../ports.ts'

const ATTEMPTS_MAX = 4
const RETRY_BACKOFF = { firstMs: 50, maxMs: 1_000 }
const DELETED_KEYS_MAX = 1_000
/** A listing fails after this many empty pages in a row, because a faulty store could return them forever. */
const EMPTY_PAGES_MAX = 10_000
const MIB = 1024 * 1024
/** Linux's default limit for the send buffer of a socket. */
const SEND_BUFFER_MIB = 4

export type BucketOperation = 'put' | 'get' | 'list' | 'delete'
export type BucketPorts = Pick<Ports, 'clock' | 'timers' | 'random' | 'metrics' | 'openObjectStore'>

export interface BucketConfig {
  readonly 'remote.storage.endpoint': string
  readonly 'remote.storage.region': string
  readonly 'remote.storage.timeout.ms': number
  readonly 'remote.storage.encryption'?: string
  readonly 'remote.storage.kms.key.id'?: string
}

export interface BucketFault {
  readonly operation: BucketOperation
  readonly code: ObjectFaultCode
  readonly message: string
  /** The wall clock times of the first and the last failure since this operation last succeeded. */
  readonly sinceMs: number
  readonly lastMs: number
}

export class Bucket {
  readonly url: string
  readonly #ports: BucketPorts
  readonly #config: BucketConfig
  readonly #faults = new Map<BucketOperation, BucketFault>()
  readonly #onDamage: ((key: string) => void) | undefined
  #store: ObjectStore | undefined
  #isVersioned = false

  /** Performs no I/O. `url` must have passed `bucketUrlFault`. `onDamage` gets each missing or corrupt key. */
  constructor(ports: BucketPorts, config: BucketConfig, url: string, onDamage?: (key: string) => void) {
    this.#onDamage = onDamage
    this.url = url.replace(/\/$/, '')
    this.#ports = ports
    this.#config = config
    this.#store = ports.openObjectStore?.({
      url: this.url,
      endpoint: config['remote.storage.endpoint'],
      region: config['remote.storage.region'],
      encryption: config['remote.storage.encryption'],
      kmsKeyId: config['remote.storage.kms.key.id']
    })
  }

  /** The oldest failure of an operation that has not succeeded since. Only the caller can judge a missing object. */
  get fault(): BucketFault | undefined {
    return this.#faults.values().next().value
  }

  /** True if the latest upload showed that deleted objects remain as noncurrent versions. */
  get isVersioned(): boolean {
    return this.#isVersioned
  }

  /** `key` must never get other content. The caller must not modify `content` until the promise settles. */
  async put(key: string, content: Uint8Array | readonly Uint8Array[]): Promise<void> {
    const parts = content instanceof Uint8Array ? [content] : content
    const bytes = parts.reduce((sum, part) => sum + part.length, 0)
    // Bytes leave the send buffer without visible progress, so each MiB that may be there adds half a timeout.
    const timeouts = 1 + Math.min(Math.floor(bytes / MIB), SEND_BUFFER_MIB) / 2
    const stored = await this.#request('put', key, (store, ...call) => store.put(key, parts, ...call), timeouts)
    this.#isVersioned = stored?.isVersioned === true
    this.#ports.metrics.count('weir_remote_written_bytes_total', bytes)
  }

  /**
   * Downloads an object or exactly `range` of it, and resolves with the result of `decode`, which owns the bytes. It must
   * verify them, and throw an ObjectStoreError with the code `corrupt` to repeat the download.
   */
  get<T>(key: string, decode: (bytes: Uint8Array) => T, range?: ObjectRange): Promise<T> {
    return this.#request('get', key, async (store, ...call) => {
      const bytes = await store.get(key, range, ...call)
      this.#ports.metrics.count('weir_remote_read_bytes_total', bytes.length)
      if (range !== undefined && bytes.length !== range.length)
        throw new ObjectStoreError('corrupt', `got ${bytes.length} instead of ${range.length} bytes`)
      return decode(bytes)
    })
  }

  /** Yields the keys under `prefix` in pages, in no order. See `ObjectListRequest`. */
  async *list(prefix: string, { isShallow = false } = {}): AsyncGenerator<readonly string[]> {
    for await (const { keys } of this.#pages(prefix, isShallow)) yield keys.filter((key) => key.startsWith(prefix))
  }

  /** Like `list`, with the bytes of each object, or -1 if the store does not report them. */
  async *listSizes(prefix: string): AsyncGenerator<ReadonlyMap<string, number>> {
    for await (const { keys, sizes } of this.#pages(prefix, false))
      yield new Map(keys.map((key, at) => [key, sizes?.[at] ?? -1] as const).filter(([key]) => key.startsWith(prefix)))
  }

  async delete(keys: readonly string[]): Promise<void> {
    for (let at = 0; at < keys.length; at += DELETED_KEYS_MAX) {
      const some = keys.slice(at, at + DELETED_KEYS_MAX)
      await this.#request('delete', some[0]!, (store, ...call) => store.delete(some, ...call))
    }
  }

  /** Later requests fail at once. */
  close(): void {
    this.#store?.close()
    this.#store = undefined
  }

  async *#pages(prefix: string, isShallow: boolean): AsyncGenerator<ObjectPage> {
    let token: string | undefined
    let emptyPages = 0
    do {
      const request = { prefix, isShallow, token }
      const isLastChance = emptyPages >= EMPTY_PAGES_MAX
      const listed = await this.#request('list', prefix, async (store, ...call) => {
        const page = await store.list(request, ...call)
        if (page.nextToken !== undefined && (page.nextToken === request.token || isLastChance))
          throw new ObjectStoreError('corrupt', 'the listing does not advance')
        return page
      })
      token = listed.nextToken
      emptyPages = listed.keys.length === 0 ? emptyPages + 1 : 0
      yield listed
    } while (token !== undefined)
  }

  async #request<T>(operation: BucketOperation, key: string, send: Send<T>, timeouts = 1): Promise<T> {
    const { clock } = this.#ports
    try {
      const result = await this.#untilStalled(send, timeouts)
      this.#faults.delete(operation)
      return result
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      const { code } = error
      const message = `cannot ${operation} ${this.url}/${key}: ${error.message}`
      if (operation === 'get' && (code === 'missing' || code === 'corrupt')) this.#onDamage?.(key)
      if (code === 'missing') this.#faults.delete(operation)
      else {
        const lastMs = clock.wallMs()
        const sinceMs = this.#faults.get(operation)?.sinceMs ?? lastMs
        this.#faults.set(operation, { operation, code, message, sinceMs, lastMs })
        this.#ports.metrics.count('weir_remote_request_errors_total')
      }
      throw new ObjectStoreError(code, message, error.subcode)
    }
  }

  /** After its first progress, a request may stall for `timeouts` times the configured timeout. */
  #untilStalled<T>(send: Send<T>, timeouts: number): Promise<T> {
    const { timers } = this.#ports
    const timeoutMs = this.#config['remote.storage.timeout.ms']
    const aborter = new AbortController()
    const failures: string[] = []
    return new Promise((resolve, reject) => {
      const expire = () => {
        aborter.abort()
        const cause = failures.length === 0 ? '' : `; before that: ${failures.at(-1)}`
        const message = `timed out after remote.storage.timeout.ms=${timeoutMs} without progress${cause}`
        reject(new ObjectStoreError('timeout', message))
      }
      let timer = timers.after(timeoutMs, expire)
      const onProgress = () => {
        if (aborter.signal.aborted) return
        timers.cancel(timer)
        timer = timers.after(timeouts * timeoutMs, expire)
      }
      void this.#retry(send, aborter.signal, onProgress, failures)
        .then(resolve, reject)
        .finally(() => timers.cancel(timer))
    })
  }

  #retry<T>(send: Send<T>, signal: AbortSignal, onProgress: () => void, failures: string[]): Promise<T> {
    const { metrics, random, timers } = this.#ports
    let isClosed = false
    return retry({
      run: () => {
        const store = signal.aborted ? undefined : this.#store
        isClosed = store === undefined
        if (store === undefined) throw new ObjectStoreError('unavailable', 'the bucket is closed')
        metrics.count('weir_remote_requests_total')
        return send(store, signal, onProgress)
      },
      isRetriable: (error) => !isClosed && isTemporary(error),
      attemptsMax: ATTEMPTS_MAX,
      pause: (attempt, error) => {
        failures.push((error as Error).message)
        return sleep(timers, backoffMs(RETRY_BACKOFF, attempt, random))
      }
    })
  }
}

type Send<T> = (store: ObjectStore, signal: AbortSignal, onProgress: () => void) => Promise<T>

function isTemporary(error: unknown): error is ObjectStoreError {
  return error instanceof ObjectStoreError && (error.code === 'unavailable' || error.code === 'corrupt')
}
