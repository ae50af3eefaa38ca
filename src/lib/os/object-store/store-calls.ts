// The interface between the thread of an object store and its two implementations.

import {
  ObjectStoreError,
  type ObjectListRequest,
  type ObjectPage,
  type ObjectRange,
  type StoredObject
} from '../../ports.ts'

const OBJECT_BYTES_MAX = 256 * 1024 * 1024

export interface PutRequest {
  readonly key: string
  readonly bytes: Uint8Array
}

export interface GetRequest {
  readonly key: string
  readonly range: ObjectRange | undefined
}

/** See `ObjectStore`. */
export interface StoreCalls {
  put(request: PutRequest, signal: AbortSignal, onProgress: () => void): Promise<StoredObject> | void
  get(request: GetRequest, signal: AbortSignal, onProgress: () => void): Promise<Uint8Array> | Uint8Array
  list(request: ObjectListRequest, signal: AbortSignal, onProgress: () => void): Promise<ObjectPage> | ObjectPage
  delete(keys: readonly string[], signal: AbortSignal, onProgress: () => void): Promise<void> | void
}

/** Yields `bytes` in views of `size` bytes, and reports progress whenever the caller has used one. */
export function* chunksOf(bytes: Uint8Array, size: number, onProgress: () => void): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) {
    yield bytes.subarray(at, at + size)
    onProgress()
  }
}

/** Applies to uploads too, so that every stored object can be read. */
export function checkedSize(bytes: number): number {
  if (bytes <= OBJECT_BYTES_MAX) return bytes
  throw new ObjectStoreError('corrupt', `the object has ${bytes} bytes; the limit is ${OBJECT_BYTES_MAX}`)
}

/** Keys also come from objects in the bucket, and must not lead out of it. On Windows, a colon names a stream. */
export function checkedKey(key: string): string {
  if (!/(^|\/)\.|^\/|[\\:\0]/.test(key)) return key
  throw new ObjectStoreError('corrupt', `invalid key ${JSON.stringify(key.slice(0, 200))}`)
}
