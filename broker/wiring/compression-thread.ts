// Recompresses, validates and searches batches in worker threads, which are started on first use.

import { WorkerClient, serveThread } from '../../src/lib/os/thread.ts'
import { BATCH_HEADER_BYTES } from '../../src/lib/records/batch.ts'
import { codecByName, type CompressionCodec } from '../../src/lib/records/compression.ts'
import { recompressBatch } from '../../src/lib/records/recompress.ts'
import { OVER_ALLOWANCE, validateProduceBatch } from '../../src/lib/records/validate.ts'
import type { ValidateBatch } from '../replica/produce/validation-queue.ts'
import type { RecompressBatch } from '../replica/produce/batch-recompression.ts'
import { firstRecordSince, type SearchBatches, type TimestampSearch } from '../log/segment/timestamp-search.ts'

interface RecompressRequest {
  readonly batch: Uint8Array
  readonly codec: CompressionCodec['name']
  readonly level: number | undefined
}

function lazyThread(): () => WorkerClient {
  let thread: WorkerClient | undefined
  return () => (thread === undefined || thread.hasExited ? (thread = new WorkerClient(import.meta.url)) : thread)
}

export function searchThread(): SearchBatches {
  const thread = lazyThread()
  return async (search) => (await thread().call('search', search)) as ReturnType<typeof firstRecordSince>
}

export function compressionThread(): RecompressBatch {
  const thread = lazyThread()
  return async (batch, codec, level) => {
    // Copy the batch, because sending a view to the thread would clone the whole request buffer.
    const copy = new Uint8Array(batch)
    return (await thread().call('recompress', { batch: copy, codec, level } satisfies RecompressRequest)) as Uint8Array
  }
}

/** Uses separate threads, so that validation does not wait for slow compression. */
export function validationThread(): ValidateBatch {
  const bounded = lazyThread()
  const unbounded = lazyThread()
  return async (batch, limits, allowance) => {
    const thread = allowance === undefined ? unbounded() : bounded()
    const result = await thread.call('validate', [new Uint8Array(batch), limits, allowance])
    const { error, foundDueTime, header } = result as Awaited<ReturnType<typeof validate>>
    // Validation may have corrected the header.
    batch.set(header)
    limits.foundDueTime = foundDueTime
    // Callers compare with OVER_ALLOWANCE by identity, which a message does not preserve.
    return error?.code === OVER_ALLOWANCE.code ? OVER_ALLOWANCE : error
  }
}

function validate([batch, limits, allowance]: Parameters<ValidateBatch>) {
  const error = validateProduceBatch(batch, limits, allowance)
  return Promise.resolve({ error, foundDueTime: limits.foundDueTime, header: batch.slice(0, BATCH_HEADER_BYTES) })
}

/** Recompresses a batch on the caller's event loop instead of in a worker thread. */
export const recompressInline: RecompressBatch = (batch, codec, level) =>
  // Callers expect a rejection for a corrupt batch, not an exception.
  new Promise((resolve) => {
    resolve(recompressBatch(batch, codecByName(codec)!, level))
  })

serveThread(import.meta.url, () => ({
  validate,
  search: (search: TimestampSearch) => Promise.resolve(firstRecordSince(search)),
  recompress: ({ batch, codec, level }: RecompressRequest) => recompressInline(batch, codec, level)
}))
