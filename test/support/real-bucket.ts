// Opens real object stores in tests.

import { Bucket, type BucketConfig } from '../../src/lib/archive/bucket.ts'
import { openObjectStore } from '../../src/lib/os/object-store/threaded-store.ts'
import { systemClock, systemRandom, systemTimers } from '../../src/lib/os/system.ts'
import { ObjectStoreError } from '../../src/lib/ports.ts'
import { noMetrics } from './fake-ports.ts'
import { DUMMY_AWS_ENV } from './object-servers.ts'

export const BUCKET_PORTS = {
  clock: systemClock(),
  timers: systemTimers(),
  random: systemRandom(),
  metrics: noMetrics,
  openObjectStore
}

/** Sets dummy credentials for each test of the suite. Returns a function that opens a bucket until the test ends. */
export function useBuckets(): (
  location: { readonly url: string; readonly endpoint: string },
  settings?: Partial<BucketConfig>
) => Bucket {
  const buckets: Bucket[] = []
  let saved: NodeJS.ProcessEnv
  beforeEach(() => {
    saved = { ...process.env }
    Object.assign(process.env, DUMMY_AWS_ENV)
  })
  afterEach(() => {
    for (const bucket of buckets.splice(0)) bucket.close()
    for (const name of Object.keys(process.env)) if (!(name in saved)) Reflect.deleteProperty(process.env, name)
    Object.assign(process.env, saved)
  })
  return ({ endpoint, url }, settings = {}) => {
    const config = {
      'remote.storage.endpoint': endpoint,
      'remote.storage.region': '',
      'remote.storage.timeout.ms': 120_000,
      ...settings
    }
    buckets.push(new Bucket(BUCKET_PORTS, config, url))
    return buckets.at(-1)!
  }
}

export async function keysOf(bucket: Bucket, prefix = '', isShallow = false): Promise<string[]> {
  const all: string[] = []
  for await (const keys of bucket.list(prefix, { isShallow })) all.push(...keys)
  return all.sort()
}

/** Resolves with the code and the message of the error. */
export async function storeFailure(request: Promise<unknown>): Promise<string> {
  try {
    await request
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    return `${error.code}: ${error.message}`
  }
  throw new Error('the request succeeded')
}
