// The simulated object store, which all clusters of a world share. Like S3, it applies each request atomically at some
// moment after it was sent, even if the sender has given up or exited by then.

import {
  ObjectStoreError,
  type ObjectListRequest,
  type ObjectPage,
  type ObjectRange,
  type ObjectStore,
  type Random
} from '../../../src/lib/ports.ts'
import { unit } from './links.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { World } from './world.ts'

/** A `late` request fails at once and takes effect afterwards. `short` and `corrupt` affect only downloads. */
export const STORE_FAULTS = [
  'unavailable',
  'denied',
  'hang',
  'slow',
  'late',
  'lostResponse',
  'short',
  'corrupt'
] as const
export const STORE_OPERATIONS = ['put', 'get', 'list', 'delete'] as const
const CHUNK_BYTES = 64 * 1024

export interface StoreRequest {
  readonly host: string
  readonly operation: (typeof STORE_OPERATIONS)[number]
  /** The URL of the object, of the listed prefix, or of the first deleted object. */
  readonly url: string
}

export interface StoreFault {
  /** `trickle` is like `slow`, but an upload reports progress, so that it does not time out. */
  readonly kind: (typeof STORE_FAULTS)[number] | 'trickle'
  /** Default: every request. */
  readonly affects?: (request: StoreRequest) => boolean
  /** The delay of a `slow` or `late` request. Default: 3000. */
  readonly delayMs?: number
}

export class SimObjectStore {
  /** The objects, keyed by URL. A test may remove or damage them. */
  readonly objects = new Map<string, Uint8Array>()
  /** The objects that a test has changed, as a read has found them. A removed one is empty. */
  readonly servedDamage = new Map<string, Uint8Array>()
  readonly #deleted = new Set<string>()
  /** The original content of the objects that `damage` has changed, until they are stored or deleted. */
  readonly damaged = new Map<string, Uint8Array>()
  readonly counts = { put: 0, get: 0, list: 0, delete: 0 }
  /** Called just before an object is stored or deleted. */
  readonly onChange = new Set<(change: StoreRequest) => void>()
  downloadedBytes = 0
  latencyMs = 10
  pageSize = 50
  /** The speed of the link, which all uploads and downloads share. */
  bytesPerSecond = Infinity
  #linkFreeMs = 0
  readonly #world: World
  readonly #random: Random
  readonly #faults = new Set<StoreFault>()
  /** Every object that was ever stored. */
  readonly written = new Map<string, Uint8Array>()

  constructor(world: World) {
    this.#world = world
    this.#random = world.random.fork('object store')
  }

  /** Applies a fault to the requests that are sent from now on. Returns a function that heals it. */
  inject(fault: StoreFault): () => void {
    this.#faults.add(fault)
    return () => void this.#faults.delete(fault)
  }

  /** Replaces an intact object, or removes it without `bytes`. Returns a function that undoes the damage. */
  damage(url: string, bytes?: Uint8Array): () => void {
    const original = this.objects.get(url)!
    this.damaged.set(url, original)
    if (bytes === undefined) this.objects.delete(url)
    else this.objects.set(url, bytes)
    return () => {
      if (this.damaged.delete(url)) this.objects.set(url, original)
    }
  }

  /** Deletes an object together with its copy. */
  lose(url: string): void {
    this.objects.delete(url)
    this.objects.delete(`${url}.copy`)
  }

  /** Returns the sorted URLs that begin with `prefix`. */
  urls(prefix = ''): string[] {
    return [...this.objects.keys()].filter((url) => url.startsWith(prefix)).sort()
  }

  port(lifetime: ProcessLifetime, baseUrl: string): ObjectStore {
    const base = `${baseUrl}/`
    const request = (operation: StoreRequest['operation'], key = '') => ({
      host: lifetime.node,
      operation,
      url: base + key
    })
    return {
      put: (key, parts, signal, onProgress) => {
        const put = request('put', key)
        const bytes = new Uint8Array(Buffer.concat(parts))
        const send = () => this.#send(lifetime, put, () => this.#put(put, bytes), onProgress)
        return this.bytesPerSecond === Infinity
          ? send()
          : this.#transfer(lifetime, bytes, signal, onProgress).then(send)
      },
      get: (key, range, signal, onProgress) => {
        const got = this.#send(lifetime, request('get', key), (fault) => this.#get(base + key, range, fault))
        return this.bytesPerSecond === Infinity
          ? got
          : got.then((bytes) => this.#transfer(lifetime, bytes, signal, onProgress))
      },
      list: (list) => this.#send(lifetime, request('list', list.prefix), () => this.#list(base, list)),
      delete: (keys) => {
        const deletes = keys.map((key) => request('delete', key))
        return this.#send(lifetime, request('delete', keys[0]), (fault) => {
          // S3 deletes each key separately.
          for (const one of deletes) if (fault !== 'lostResponse' || this.#random.below(2) === 0) this.#delete(one)
        })
      },
      close: () => {}
    }
  }

  async #transfer(
    lifetime: ProcessLifetime,
    bytes: Uint8Array,
    signal: AbortSignal,
    onProgress?: () => void
  ): Promise<Uint8Array> {
    const world = this.#world
    for (let left = bytes.length; left > 0; left -= CHUNK_BYTES) {
      if (signal.aborted) throw new ObjectStoreError('unavailable', 'the request was aborted')
      const durationMs = (1_000 * Math.min(left, CHUNK_BYTES)) / this.bytesPerSecond
      this.#linkFreeMs = Math.max(this.#linkFreeMs, world.nowMs) + durationMs
      await new Promise<void>(
        (resolve) => void world.after(this.#linkFreeMs - world.nowMs, lifetime, 'object chunk', resolve)
      )
      onProgress?.()
    }
    return bytes
  }

  #send<T>(
    lifetime: ProcessLifetime,
    request: StoreRequest,
    apply: (fault?: StoreFault['kind']) => T,
    onProgress?: () => void
  ): Promise<T> {
    const world = this.#world
    const oneWayMs = () => this.latencyMs * (0.25 + unit(this.#random) / 2)
    return new Promise((resolve, reject) => {
      if (!lifetime.alive) return
      this.counts[request.operation]++
      const { kind, delayMs = 3_000 } = [...this.#faults].find(({ affects }) => affects?.(request) !== false) ?? {}
      const respond = (settle: () => void) => void world.after(oneWayMs(), lifetime, 'object response', settle)
      const fail = (error: unknown = new ObjectStoreError('unavailable', '503 SlowDown')) =>
        respond(() => reject(error))
      if (kind === 'hang') return
      if (kind === 'denied') return fail(new ObjectStoreError('denied', '403 ExpiredToken'))
      if (kind === 'unavailable') return fail()
      if (kind === 'late') fail()
      const arrive = () => {
        try {
          const result = apply(kind)
          if (kind === 'lostResponse') fail()
          else respond(() => resolve(result))
        } catch (error) {
          if (!(error instanceof ObjectStoreError)) throw error
          fail(error)
        }
      }
      if (kind === 'trickle' && onProgress !== undefined)
        for (let ms = 0; ms < delayMs; ms += 100) world.after(ms, lifetime, 'object chunk', onProgress)
      const extraMs = kind === 'slow' || kind === 'trickle' || kind === 'late' ? delayMs : 0
      world.after(oneWayMs() + extraMs, undefined, request.operation, arrive, request.url)
    })
  }

  #put(request: StoreRequest, bytes: Uint8Array): void {
    const { host, url } = request
    if (Buffer.compare(this.written.get(url) ?? bytes, bytes) !== 0) {
      this.#world.fail('bucket', `O1: ${host} reuses a key for other content: ${url}`)
    }
    for (const listener of this.onChange) listener(request)
    this.damaged.delete(url)
    this.written.set(url, bytes.slice())
    this.objects.set(url, bytes)
  }

  #delete(request: StoreRequest): void {
    if (!this.objects.has(request.url)) return
    for (const listener of this.onChange) listener(request)
    this.damaged.delete(request.url)
    this.objects.delete(request.url)
    this.#deleted.add(request.url)
  }

  #get(url: string, range: ObjectRange | undefined, fault: StoreFault['kind'] | undefined): Uint8Array {
    const object = this.objects.get(url)
    const written = this.#deleted.has(url) ? undefined : this.written.get(url)
    if (written && (object === undefined || Buffer.compare(written, object) !== 0))
      this.servedDamage.set(url, new Uint8Array(object ?? []))
    if (object === undefined) throw new ObjectStoreError('missing', '404 NoSuchKey')
    const bytes = new Uint8Array(object.subarray(range?.position, range && range.position + range.length))
    this.downloadedBytes += bytes.length
    if (fault === 'corrupt') bytes[this.#random.below(bytes.length)]! ^= 1 << this.#random.below(8)
    return fault === 'short' ? bytes.slice(0, this.#random.below(bytes.length)) : bytes
  }

  /** Pages are short and descend, while the keys within a page ascend. */
  #list(base: string, { isShallow, prefix, token }: ObjectListRequest): ObjectPage {
    const names = this.urls(base + prefix).map((url) => {
      const slash = isShallow ? url.indexOf('/', base.length + prefix.length) : -1
      return url.slice(base.length, slash < 0 ? undefined : slash + 1)
    })
    const rest = [...new Set(names)].filter((key) => token === undefined || key < token)
    const keys = rest.slice(-1 - this.#random.below(this.pageSize))
    const sizes = keys.map((key) => this.objects.get(base + key)?.length ?? 0)
    return { keys, sizes, nextToken: keys.length < rest.length ? keys[0] : undefined }
  }
}
