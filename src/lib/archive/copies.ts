// An object that has no records but leads to them is stored twice, so that its loss costs no records. Objects that
// release 0.4 wrote may have no copy. That release neither reads nor sweeps copies.

import { ObjectStoreError, type ObjectRange } from '../ports.ts'
import type { Bucket } from './bucket.ts'

const COPY = '.copy'
const COPIED = /\.(point|metadata|index|node|pages\.pack)$/

export function originalKey(key: string): string {
  return key.endsWith(COPY) ? key.slice(0, -COPY.length) : key
}

/** Maps an original to its copy and back. Returns undefined for the kinds that are stored once. */
export function otherKey(key: string): string | undefined {
  if (key.endsWith(COPY)) return originalKey(key)
  return COPIED.test(key) ? key + COPY : undefined
}

export async function putWithCopy(
  sink: Pick<Bucket, 'put'>,
  key: string,
  content: Uint8Array | readonly Uint8Array[]
): Promise<void> {
  const copy = otherKey(key)
  await sink.put(key, content)
  if (copy !== undefined) await sink.put(copy, content)
}

/** Like `Bucket.get`. If the copy is damaged too, it rejects with the error of the original. */
export async function getOrCopy<T>(
  source: Pick<Bucket, 'get'>,
  key: string,
  decode: (bytes: Uint8Array) => T,
  range?: ObjectRange
): Promise<T> {
  try {
    return await source.get(key, decode, range)
  } catch (error) {
    const copy = otherKey(key)
    if (copy === undefined || !isUnusable(error)) throw error
    return await source.get(copy, decode, range).catch((second: unknown) => {
      throw isUnusable(second) ? error : second
    })
  }
}

function isUnusable(error: unknown): boolean {
  return error instanceof ObjectStoreError && (error.code === 'missing' || error.code === 'corrupt')
}
