// Recompresses batches in a worker thread, which is started on first use.

import { WorkerClient, serveThread } from '../../src/os/thread.ts'
import { codecByName, type CompressionCodec } from '../../src/records/compression.ts'
import { recompressBatch } from '../../src/records/recompress.ts'
import type { RecompressBatch } from '../replica/batch-recompression.ts'

interface RecompressRequest {
  readonly batch: Uint8Array
  readonly codec: CompressionCodec['name']
  readonly level: number | undefined
}

export function compressionThread(): RecompressBatch {
  let thread: WorkerClient | undefined
  return async (batch, codec, level) => {
    if (thread === undefined || thread.hasExited) thread = new WorkerClient(import.meta.url)
    // Copy the batch, because sending a view to the thread would clone the whole request buffer.
    const copy = new Uint8Array(batch)
    return (await thread.call('recompress', { batch: copy, codec, level } satisfies RecompressRequest)) as Uint8Array
  }
}

/** Recompresses a batch on the caller's event loop instead of in a worker thread. */
export const recompressInline: RecompressBatch = (batch, codec, level) =>
  Promise.resolve(recompressBatch(batch, codecByName(codec)!, level))

serveThread(import.meta.url, () => ({
  recompress: ({ batch, codec, level }: RecompressRequest) => recompressInline(batch, codec, level)
}))
