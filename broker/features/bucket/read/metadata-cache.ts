// Caches decoded manifest nodes and segment indexes. Objects never change, so an entry is never stale.

import { readNode, type LoadNode } from '../../../../src/lib/archive/manifest-node.ts'
import type { ObjectRef, ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import { readSegmentIndex, type SegmentIndex } from '../../../../src/lib/archive/segment-index.ts'
import { Semaphore } from '../../../../src/lib/base/async.ts'

const DOWNLOADS_MAX = 32
/** Estimates of heap sizes. */
const OBJECT_BYTES = 512
const NODE_ENTRY_BYTES = 400
export const INDEX_ENTRY_BYTES = 112

/** The parts of an index that reads need. */
export type ReadIndex = Pick<SegmentIndex, 'startOffset' | 'blocks' | 'aborted'>

export class MetadataCache {
  readonly #source: ObjectSource
  readonly #bytesMax: number
  /** The least recently used entry comes first. */
  readonly #entries = new Map<string, { readonly value: unknown; readonly bytes: number }>()
  readonly #loading = new Map<string, Promise<unknown>>()
  readonly #downloads = new Semaphore(DOWNLOADS_MAX)
  #bytes = 0

  constructor(source: ObjectSource, bytesMax: number) {
    this.#source = source
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  readonly loadNode: LoadNode = (ref) =>
    this.#get(ref.key, async () => {
      const value = await readNode(this.#source, ref)
      return { value, bytes: OBJECT_BYTES + value.length * NODE_ENTRY_BYTES }
    })

  loadIndex(ref: ObjectRef): ReadIndex | Promise<ReadIndex> {
    return this.#get(ref.key, async () => {
      const { aborted, blocks, startOffset } = await readSegmentIndex(this.#source, ref)
      const bytes = OBJECT_BYTES + (blocks.length + aborted.length) * INDEX_ENTRY_BYTES
      return { value: { aborted, blocks, startOffset }, bytes }
    })
  }

  #get<T>(key: string, load: () => Promise<{ value: T; bytes: number }>): T | Promise<T> {
    const cached = this.#entries.get(key)
    if (cached !== undefined) {
      this.#entries.delete(key)
      this.#entries.set(key, cached)
      return cached.value as T
    }
    const loading =
      this.#loading.get(key) ??
      this.#downloads
        .run(load)
        .then((entry) => {
          this.#evictFor(entry.bytes)
          this.#entries.set(key, entry)
          this.#bytes += entry.bytes
          return entry.value
        })
        .finally(() => this.#loading.delete(key))
    this.#loading.set(key, loading)
    return loading as Promise<T>
  }

  #evictFor(bytes: number): void {
    for (const [key, entry] of this.#entries) {
      if (this.#bytes + bytes <= this.#bytesMax) return
      this.#entries.delete(key)
      this.#bytes -= entry.bytes
    }
  }
}
