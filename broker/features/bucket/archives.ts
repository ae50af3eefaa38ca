// Finds the bucket of each archive, and decides whether this broker may write. A bucket is opened on first use.

import { Bucket, type BucketConfig, type BucketFault, type BucketPorts } from '../../../src/lib/archive/bucket.ts'
import { readIdentity } from '../../../src/lib/archive/identity.ts'
import { archiveIdOf } from '../../../src/lib/archive/keys.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { currentArchive, type Archive } from '../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../src/lib/ports.ts'

/** The cluster's current archive. Every key that is written or deleted must start with `id` and a slash. */
export interface WritableArchive {
  readonly id: string
  readonly bucket: Bucket
}

export class Archives {
  /** The value of remote.storage.url, which may be empty. */
  readonly url: string
  /** Called whenever a read through any bucket of this broker finds an object missing or corrupt. */
  onDamage: (key: string) => void = noop
  readonly #ports: BucketPorts
  readonly #config: BucketConfig
  readonly #image: () => MetadataImage
  readonly #buckets = new Map<string, Bucket>()
  /** The archives whose identity was found at `url`. */
  readonly #verified = new Set<string>()
  /** Whether the latest attempt to read each archive's identity succeeded. */
  readonly #readable = new Map<string, boolean>()
  #isClosed = false

  constructor(
    ports: BucketPorts,
    config: BucketConfig & { readonly 'remote.storage.url': string },
    image: () => MetadataImage
  ) {
    this.url = config['remote.storage.url'].replace(/\/$/, '')
    this.#ports = ports
    this.#config = config
    this.#image = image
  }

  /** The bucket at remote.storage.url. */
  get own(): Bucket | undefined {
    return this.url === '' ? undefined : this.#bucketAt(this.url)
  }

  /** Undefined until `verify` has found the current archive in this broker's bucket. */
  get writable(): WritableArchive | undefined {
    const id = currentArchive(this.#image())?.id
    return id !== undefined && this.#verified.has(id) ? { id, bucket: this.own! } : undefined
  }

  get faults(): BucketFault[] {
    return [...this.#buckets.values()].flatMap(({ fault }) => fault ?? [])
  }

  /** Rejects unless this broker's bucket holds the archive. Call it between uploads and their commit. */
  async verify(archiveId: string): Promise<void> {
    try {
      await readIdentity(this.#bucketAt(this.url), archiveId)
      this.#verified.add(archiveId)
      this.#readable.set(archiveId, true)
    } catch (error) {
      if (archiveId === currentArchive(this.#image())?.id) this.#readable.set(archiveId, false)
      if (!(error instanceof ObjectStoreError) || error.code !== 'missing') throw error
      this.#verified.delete(archiveId)
      const expected = this.#image().remote.archives.get(archiveId)?.url
      throw new ObjectStoreError(
        'missing',
        `remote.storage.url=${this.url} lacks archive ${archiveId}, which this cluster started at ${expected}; ` +
          'correct the URL or the mount, or raise remote.storage.generation if the archive is lost'
      )
    }
  }

  /** Looks for an earlier archive. Its absence is no fault, because nothing may need it. */
  async probe(archiveId: string): Promise<void> {
    try {
      await this.withBucket(this.bucketOf(archiveId).url, (bucket) => readIdentity(bucket, archiveId))
      this.#readable.set(archiveId, true)
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      this.#readable.set(archiveId, false)
    }
  }

  /** Undefined until this broker has checked. An archive that is not listed shares the bucket of the current one. */
  isReadable(archiveId: string): boolean | undefined {
    const image = this.#image()
    return this.#readable.get(image.remote.archives.has(archiveId) ? archiveId : (currentArchive(image)?.id ?? ''))
  }

  /** Reads an object from the archive that its key names. */
  readonly get: Bucket['get'] = async (key, decode, range) => this.bucketOf(archiveIdOf(key)).get(key, decode, range)

  /** Throws ObjectStoreError if the URL is unknown. */
  bucketOf(archiveId: string): Bucket {
    // After a rollback of the metadata, a recovered head may name an archive that is not listed.
    const url = this.#image().remote.archives.get(archiveId)?.url ?? this.url
    if (url === '') throw new ObjectStoreError('unavailable', `set remote.storage.url to read archive ${archiveId}`)
    // The bucket may have been copied, or be mounted elsewhere on this broker.
    return this.#bucketAt(this.#verified.has(archiveId) ? this.url : url)
  }

  /** Opens a bucket for the duration of `use`. Its faults do not affect the broker's health. */
  withBucket<T>(url: string, use: (bucket: Bucket) => Promise<T>): Promise<T> {
    return this.withBuckets((open) => use(open(url)))
  }

  /** Like `withBucket`, for URLs that are not known in advance. */
  async withBuckets<T>(use: (open: (url: string) => Bucket) => Promise<T>): Promise<T> {
    const opened = new Map<string, Bucket>()
    try {
      return await use((url) => getOrCreate(opened, url, () => this.#open(url)))
    } finally {
      for (const bucket of opened.values()) bucket.close()
    }
  }

  close(): void {
    this.#isClosed = true
    for (const bucket of this.#buckets.values()) bucket.close()
  }

  #open(url: string): Bucket {
    return new Bucket(this.#ports, this.#config, url, (key) => this.onDamage(key))
  }

  #bucketAt(url: string): Bucket {
    const bucket = getOrCreate(this.#buckets, url, () => this.#open(url))
    if (this.#isClosed) bucket.close()
    return bucket
  }
}

/**
 * Resolves with the rolled-back archives that `find` finds. They share a bucket, so one is proof that it is mounted, and
 * the others have been deleted. Rejects with ObjectStoreError if all are missing.
 */
export async function findRolledBack(
  archives: readonly Archive[],
  find: (id: string) => Promise<unknown>
): Promise<string[]> {
  const found: string[] = []
  let missing: ObjectStoreError | undefined
  for (const { id } of archives.filter(({ state }) => state === 'rolled-back')) {
    try {
      await find(id)
      found.push(id)
    } catch (error) {
      if (!(error instanceof ObjectStoreError) || error.code !== 'missing') throw error
      missing = error
    }
  }
  if (missing !== undefined && found.length === 0) throw missing
  return found
}
