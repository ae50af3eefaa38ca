// Tries each kind of request that a cluster needs from its bucket, on a small object of its own.

import { ObjectStoreError, type ObjectFaultCode, type Ports } from '../ports.ts'
import type { Bucket } from './bucket.ts'

const CONTENT = Uint8Array.from({ length: 256 }, (_, index) => index)
const RANGE = { position: 100, length: 50 }

export interface ProbeStep {
  readonly step: 'put' | 'range' | 'list' | 'delete'
  readonly durationMs: number
  readonly fault?: { readonly code: ObjectFaultCode; readonly message: string }
}

/** `prefix` is reserved for probes, and ends with a slash. A failed put or a timeout ends the probe. */
export async function probeBucket(
  { clock, random }: Pick<Ports, 'clock' | 'random'>,
  bucket: Bucket,
  prefix: string
): Promise<ProbeStep[]> {
  const key = `${prefix}${random.id()}`
  const steps = [
    ['put', () => bucket.put(key, CONTENT)],
    ['range', () => bucket.get(key, checkRange, RANGE)],
    ['list', () => checkListed(bucket, prefix, key)],
    ['delete', () => bucket.delete([key])]
  ] as const
  const results: ProbeStep[] = []
  for (const [step, run] of steps) {
    const startMs = clock.monotonicMs()
    const fault = await run().then(() => undefined, faultOf)
    results.push({ step, durationMs: Math.round(clock.monotonicMs() - startMs), ...(fault && { fault }) })
    if (fault !== undefined && (step === 'put' || fault.code === 'timeout')) break
  }
  return results
}

function faultOf(error: unknown): ProbeStep['fault'] {
  if (!(error instanceof ObjectStoreError)) throw error
  return { code: error.code, message: error.message }
}

function checkRange(bytes: Uint8Array): void {
  if (bytes.some((byte, index) => byte !== CONTENT[RANGE.position + index]))
    throw new ObjectStoreError('corrupt', 'the range has the wrong content')
}

async function checkListed(bucket: Bucket, prefix: string, key: string): Promise<void> {
  for await (const keys of bucket.list(prefix)) if (keys.includes(key)) return
  throw new ObjectStoreError('missing', `the listing of ${bucket.url}/${prefix} lacks an object that was just stored`)
}
