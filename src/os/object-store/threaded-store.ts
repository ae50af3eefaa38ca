// Implements the ObjectStore port with worker threads, which start on first use. Loading the AWS SDK, hashing and TLS
// would delay heartbeats, and a hung network file system would occupy the thread pool on which fsync runs.

import { ObjectStoreError, type ObjectStore, type ObjectStoreLocation } from '../../ports.ts'
import { WorkerClient } from '../thread.ts'
import type { StoreCalls } from './store-calls.ts'
import type { StoreReply } from './store-thread.ts'

/** The limits of the requests that a thread has not finished, including those that have timed out. */
const PENDING_REQUESTS_MAX = 1_024
const PENDING_BYTES_MAX = 128 * 1024 * 1024

export function openObjectStore(location: ObjectStoreLocation): ObjectStore {
  const writer = new StoreThread(location)
  // A directory's calls block their thread, and reads should not wait for fsync.
  const reader = location.url.startsWith('file:') ? new StoreThread(location) : writer
  return {
    put: (key, parts, signal) => {
      const bytes = joined(parts)
      return writer.call('put', { key, bytes }, signal, bytes.buffer)
    },
    get: async (key, range, signal) => {
      const bytes = await reader.call('get', { key, range }, signal)
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    },
    list: (request, signal) => writer.call('list', request, signal),
    delete: (keys, signal) => writer.call('delete', keys, signal),
    close: () => {
      writer.close()
      reader.close()
    }
  }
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
  #requests = 0
  #bytes = 0
  #isClosed = false

  constructor(location: ObjectStoreLocation) {
    this.#location = location
  }

  async call<Name extends keyof StoreCalls>(
    name: Name,
    request: Parameters<StoreCalls[Name]>[0],
    signal: AbortSignal,
    moved?: ArrayBuffer
  ): Promise<ResultOf<Name>> {
    if (this.#isClosed) throw new ObjectStoreError('unavailable', 'the bucket is closed')
    const bytes = moved?.byteLength ?? 0
    if (this.#requests >= PENDING_REQUESTS_MAX || (bytes > 0 && this.#bytes >= PENDING_BYTES_MAX))
      throw new ObjectStoreError('unavailable', `${this.#requests} earlier requests have not finished`)
    if (this.#worker?.hasExited !== false)
      this.#worker = new WorkerClient(new URL('./store-thread.js', import.meta.url).href)
    this.#requests++
    this.#bytes += bytes
    const reply = (await this.#worker
      .call('call', { location: this.#location, name, request }, signal, moved)
      .catch((error: unknown) => ({ fault: { code: 'unavailable', message: String(error) } }))) as StoreReply
    this.#requests--
    this.#bytes -= bytes
    if (reply.fault !== undefined) throw new ObjectStoreError(reply.fault.code, reply.fault.message)
    return reply.value as ResultOf<Name>
  }

  close(): void {
    this.#isClosed = true
    this.#worker?.terminate()
  }
}
