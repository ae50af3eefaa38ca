// Compresses the batches of one partition anew where compression.type asks for it. Batches are appended in the order in
// which they came: those that need no compression wait for the ones before them.

import { SerialQueue } from '../../src/base/async.ts'
import { fault, type Fault } from '../../src/base/error-code.ts'
import type { TopicConfig } from '../../src/config/keys.ts'
import { codecOf } from '../../src/records/batch.ts'
import { codecByName, type Codec } from '../../src/records/compression.ts'

/** Most batches of a partition that wait for their compression. */
const WAITING_MAX = 100

/** Resolves with the same batch, compressed by `codec`. */
export type RecompressBatch = (batch: Uint8Array, codec: Codec['name'], level?: number) => Promise<Uint8Array>

export class BatchRecompression {
  readonly #recompress: RecompressBatch
  readonly #order = new SerialQueue()
  #waiting = 0

  constructor(recompress: RecompressBatch) {
    this.#recompress = recompress
  }

  get isFull(): boolean {
    return this.#waiting >= WAITING_MAX
  }

  /** False when the batch can be appended at once, as it is. */
  mustWait(batch: Uint8Array, type: TopicConfig['compression.type']): boolean {
    return this.#waiting > 0 || codecFor(batch, type) !== undefined
  }

  /** Calls `done` with what is to be stored in place of `batch`. */
  async run(
    batch: Uint8Array,
    type: TopicConfig['compression.type'],
    done: (stored: Uint8Array | Fault) => void,
    level?: number
  ): Promise<void> {
    this.#waiting++
    await this.#order.run(async () => {
      const stored = await this.#stored(batch, type, level)
      this.#waiting--
      done(stored)
    })
  }

  async #stored(batch: Uint8Array, type: TopicConfig['compression.type'], level?: number): Promise<Uint8Array | Fault> {
    const codec = codecFor(batch, type)
    if (codec === undefined) return batch
    try {
      return await this.#recompress(batch, codec, level)
    } catch (error) {
      return compressionFault(error)
    }
  }
}

/** The batch is valid: its thread has ended, for want of memory for instance. The next batch gets another one. */
export function compressionFault(error: unknown): Fault {
  return fault('KAFKA_STORAGE_ERROR', `the batch could not be compressed: ${String(error)}`, 'send it again')
}

/** The level for the topic's compression.type; undefined when that codec has none. */
export function compressionLevel(config: TopicConfig): number | undefined {
  const type = config['compression.type']
  return type === 'gzip' || type === 'zstd' ? config[`compression.${type}.level`] : undefined
}

/** Undefined when the batch stays as it is. */
function codecFor(batch: Uint8Array, type: TopicConfig['compression.type']): Codec['name'] | undefined {
  if (type === 'producer') return undefined
  const name = type === 'uncompressed' ? 'none' : type
  return codecByName(name)?.id === codecOf(batch) ? undefined : name
}
