// Implements the ObjectStore port with worker threads, which start on first use. Loading the AWS SDK, hashing and TLS
// would delay heartbeats, and a hung network file system would occupy the thread pool on which fsync runs.

import { noop } from '../../base/async.ts'
import { ObjectStoreError, type ObjectStore, type ObjectStoreLocation } from '../../ports.ts'
import { serveLookups } from '../host-lookup.ts'
import { WorkerClient } from '../thread.ts'
import type { StoreCalls } from './store-calls.ts'
import type { StoreReply } from './store-thread.ts'

/** The limits of the requests that a thread has not finished, including those that have timed out. */
const PENDING_REQUESTS_MAX = 1_024
const PENDING_BYTES_MAX = 128 * 1024 * 1024

export function openObjectStore(location: ObjectStoreLocation): ObjectStore {
  const writer = new StoreThread(location)
  // A directory's calls block their thread, and reads should not wait for fsync.
  const reader = isDirectory(location) ? new StoreThread(location) : writer
  return {
    put: async (key, parts, signal, onProgress) => {
      checkEncryption(location)
      const bytes = joined(parts)
      return writer.call('put', { key, bytes }, signal, onProgress, bytes.buffer)
    },
    get: async (key, range, signal, onProgress) => {
      const bytes = await reader.call('get', { key, range }, signal, onProgress)
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    },
    list: (request, signal, onProgress) => writer.call('list', request, signal, onProgress),
    delete: (keys, signal, onProgress) => writer.call('delete', keys, signal, onProgress),
    close: () => {
      writer.close()
      reader.close()
    }
  }
}

function isDirectory({ url }: ObjectStoreLocation): boolean {
  return url.startsWith('file:')
}

/** Ignoring a setting would store records with less protection than the operator expects. */
function checkEncryption(location: ObjectStoreLocation): void {
  const { encryption, kmsKeyId } = location
  if (isDirectory(location) && (encryption || kmsKeyId))
    throw new ObjectStoreError('denied', 'remote.storage.encryption or remote.storage.kms.key.id needs an s3:// URL')
  if (kmsKeyId && encryption === 'AES256')
    throw new ObjectStoreError(
      'denied',
      'remote.storage.kms.key.id needs remote.storage.encryption=aws:kms, not AES256'
    )
}

/** Unlike `Buffer.concat`, this never uses Node's pool, which cannot move to another thread. */
function joined(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = Buffer.allocUnsafeSlow(parts.reduce((sum, part) => sum + part.length, 0))
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}

type ResultOf<Name extends keyof StoreCalls> = Awaited<ReturnType<StoreCalls[Name]>>

class StoreThread {
  readonly #location: ObjectStoreLocation
  #worker: WorkerClient | undefined
  readonly #requests = new Set<{ readonly onProgress: () => void }>()
  #bytes = 0
  #isClosed = false

  constructor(location: ObjectStoreLocation) {
    this.#location = location
  }

  async call<Name extends keyof StoreCalls>(
    name: Name,
    request: Parameters<StoreCalls[Name]>[0],
    signal: AbortSignal,
    onProgress = noop,
    moved?: ArrayBuffer
  ): Promise<ResultOf<Name>> {
    if (this.#isClosed) throw new ObjectStoreError('unavailable', 'the bucket is closed')
    const bytes = moved?.byteLength ?? 0
    if (this.#requests.size >= PENDING_REQUESTS_MAX || (bytes > 0 && this.#bytes >= PENDING_BYTES_MAX))
      throw new ObjectStoreError('unavailable', `${this.#requests.size} earlier requests have not finished`)
    if (this.#worker?.hasExited !== false)
      this.#worker = new WorkerClient(new URL('./store-thread.js', import.meta.url).href, serveLookups())
    const pending = { onProgress }
    // A directory serves one call at a time, so the progress of one also brings the others closer.
    const report = isDirectory(this.#location) ? () => this.#requests.forEach((one) => one.onProgress()) : onProgress
    this.#requests.add(pending)
    this.#bytes += bytes
    const reply = (await this.#worker
      .call('call', { location: this.#location, name, request }, signal, moved, report)
      .catch((error: unknown) => ({ fault: { code: 'unavailable', message: String(error) } }))) as StoreReply
    this.#requests.delete(pending)
    this.#bytes -= bytes
    if (reply.fault !== undefined) throw new ObjectStoreError(reply.fault.code, reply.fault.message)
    return reply.value as ResultOf<Name>
  }

  close(): void {
    this.#isClosed = true
    this.#worker?.terminate()
  }
}
