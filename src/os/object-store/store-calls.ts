// The interface between the thread of an object store and its two implementations.

import { ObjectStoreError, type ObjectListRequest, type ObjectPage, type ObjectRange } from '../../ports.ts'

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
  put(request: PutRequest, signal: AbortSignal): Promise<void> | void
  get(request: GetRequest, signal: AbortSignal): Promise<Uint8Array> | Uint8Array
  list(request: ObjectListRequest, signal: AbortSignal): Promise<ObjectPage> | ObjectPage
  delete(keys: readonly string[], signal: AbortSignal): Promise<void> | void
}

/** Applies to uploads too, so that every stored object can be read. */
export function checkedSize(bytes: number): number {
  if (bytes <= OBJECT_BYTES_MAX) return bytes
  throw new ObjectStoreError('corrupt', `the object has ${bytes} bytes; the limit is ${OBJECT_BYTES_MAX}`)
}

/** Keys also come from objects in the bucket, and must not lead out of it. */
export function checkedKey(key: string): string {
  if (!/(^|\/)\.|^\/|[\\\0]/.test(key)) return key
  throw new ObjectStoreError('corrupt', `invalid key ${JSON.stringify(key.slice(0, 200))}`)
}
