// An object that has no records but leads to them is stored twice, so that its loss costs no records. Objects that
// release 0.4 wrote may have no duplicate. That release neither reads nor sweeps duplicates.

import { ObjectStoreError, type ObjectRange } from '../ports.ts'
import type { Bucket } from './bucket.ts'

const SUFFIX = '.copy'
const DUPLICATED = /\.(point|metadata|index|node|pages\.pack)$/

export function originalKey(key: string): string {
  return key.endsWith(SUFFIX) ? key.slice(0, -SUFFIX.length) : key
}

/** Maps an original to its duplicate and back. Returns undefined for the kinds that are stored once. */
export function otherKey(key: string): string | undefined {
  if (key.endsWith(SUFFIX)) return originalKey(key)
  return DUPLICATED.test(key) ? key + SUFFIX : undefined
}

export async function putWithDuplicate(
  sink: Pick<Bucket, 'put'>,
  key: string,
  content: Uint8Array | readonly Uint8Array[]
): Promise<void> {
  const duplicate = otherKey(key)
  await sink.put(key, content)
  if (duplicate !== undefined) await sink.put(duplicate, content)
}

/** Like `Bucket.get`. If the duplicate is damaged too, it rejects with the error of the original. */
export async function getOrDuplicate<T>(
  source: Pick<Bucket, 'get'>,
  key: string,
  decode: (bytes: Uint8Array) => T,
  range?: ObjectRange
): Promise<T> {
  try {
    return await source.get(key, decode, range)
  } catch (error) {
    const duplicate = otherKey(key)
    if (duplicate === undefined || !isUnusable(error)) throw error
    return await source.get(duplicate, decode, range).catch((second: unknown) => {
      throw isUnusable(second) ? error : second
    })
  }
}

function isUnusable(error: unknown): boolean {
  return error instanceof ObjectStoreError && (error.code === 'missing' || error.code === 'corrupt')
}
