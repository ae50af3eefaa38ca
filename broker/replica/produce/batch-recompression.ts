// Recompresses the batches of one partition when compression.type requires it. Batches stay in arrival order, so a
// batch that needs no recompression still waits for the batches before it.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { TopicConfig } from '../../../src/lib/config/keys.ts'
import { codecOf } from '../../../src/lib/records/batch.ts'
import { codecByName, type CompressionCodec } from '../../../src/lib/records/compression.ts'

/** The maximum number of batches per partition that may wait for recompression. */
export const RECOMPRESSION_QUEUE_MAX = 100

/** Resolves with a batch that has the same records, compressed with `codec`. */
export type RecompressBatch = (
  batch: Uint8Array,
  codec: CompressionCodec['name'],
  level?: number
) => Promise<Uint8Array>

export class BatchRecompression {
  readonly #recompress: RecompressBatch
  readonly #order = new SerialQueue()
  #waiting = 0

  constructor(recompress: RecompressBatch) {
    this.#recompress = recompress
  }

  get isFull(): boolean {
    return this.#waiting >= RECOMPRESSION_QUEUE_MAX
  }

  /** Returns false if the batch can be appended immediately, without recompression. */
  mustWait(batch: Uint8Array, type: TopicConfig['compression.type']): boolean {
    return this.#waiting > 0 || codecFor(batch, type) !== undefined
  }

  /** Queues `batch`, and calls `done` with the batch to append, or with an error if compression failed. */
  async run(
    batch: Uint8Array,
    type: TopicConfig['compression.type'],
    done: (stored: Uint8Array | Fault) => void,
    level?: number
  ): Promise<void> {
    this.#waiting++
    await this.#order.run(async () => {
      const stored = await this.#recompressIfNeeded(batch, type, level)
      this.#waiting--
      done(stored)
    })
  }

  async #recompressIfNeeded(
    batch: Uint8Array,
    type: TopicConfig['compression.type'],
    level?: number
  ): Promise<Uint8Array | Fault> {
    const codec = codecFor(batch, type)
    if (codec === undefined) return batch
    try {
      return await this.#recompress(batch, codec, level)
    } catch (error) {
      return compressionFault(error)
    }
  }
}

/**
 * Returns a retriable error for a valid batch that could not be compressed because the compression thread exited. The
 * thread may have run out of memory, for example. A new thread is started for the next batch.
 */
export function compressionFault(error: unknown): Fault {
  return fault('KAFKA_STORAGE_ERROR', `failed to compress the batch: ${String(error)}`, 'retry')
}

/** Returns the compression level for the topic's compression.type, or undefined if that codec has no levels. */
export function compressionLevel(config: TopicConfig): number | undefined {
  const type = config['compression.type']
  return type === 'gzip' || type === 'zstd' ? config[`compression.${type}.level`] : undefined
}

/** Returns the codec to recompress with, or undefined if the batch can be stored unchanged. */
function codecFor(batch: Uint8Array, type: TopicConfig['compression.type']): CompressionCodec['name'] | undefined {
  if (type === 'producer') return undefined
  const name = type === 'uncompressed' ? 'none' : type
  return codecByName(name)?.id === codecOf(batch) ? undefined : name
}
