// The worker thread of one object store; see threaded-store.ts.

import { ObjectStoreError, type ObjectFaultCode, type ObjectStoreLocation } from '../../ports.ts'
import { Moved, serveThread } from '../thread.ts'
import { DirectoryStore } from './directory-store.ts'
import type { StoreCalls } from './store-calls.ts'

export interface StoreReply {
  readonly value?: unknown
  readonly fault?: { readonly code: ObjectFaultCode; readonly message: string }
}

interface StoreCall {
  readonly location: ObjectStoreLocation
  readonly name: keyof StoreCalls
  readonly request: never
}

/** Limits the messages to the main thread. It is well below the lowest remote.storage.timeout.ms. */
const PROGRESS_INTERVAL_MS = 20

let store: Promise<StoreCalls> | undefined

async function open(location: ObjectStoreLocation): Promise<StoreCalls> {
  if (location.url.startsWith('file:')) return new DirectoryStore(location.url)
  const { S3Store } = await import('./s3-store.ts')
  return new S3Store(location)
}

async function call(
  { location, name, request }: StoreCall,
  signal: AbortSignal,
  report: () => void
): Promise<StoreReply | Moved> {
  let reportedMs = -Infinity
  const onProgress = () => {
    if (performance.now() - reportedMs < PROGRESS_INTERVAL_MS) return
    reportedMs = performance.now()
    report()
  }
  try {
    const value = await (await (store ??= open(location)))[name](request, signal, onProgress)
    return value instanceof Uint8Array ? new Moved({ value }, value.buffer as ArrayBuffer) : { value }
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    return { fault: { code: error.code, message: error.message } }
  }
}

serveThread(import.meta.url, () => ({ call }))
