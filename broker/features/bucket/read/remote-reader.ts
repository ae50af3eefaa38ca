// Owns the caches that all remote reads of a broker share, and reports the objects that cannot be read.

import type { LoadNode } from '../../../../src/lib/archive/manifest-node.ts'
import type { ObjectRef, ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import { ObjectStoreError, type Ports } from '../../../../src/lib/ports.ts'
import type { SearchBatches } from '../../../log/segment/timestamp-search.ts'
import { ChunkCache } from './chunk-cache.ts'
import { MetadataCache } from './metadata-cache.ts'
import { RemoteLog, type RemoteLogDependencies } from './remote-log.ts'

const METADATA_SHARE = 1 / 8
/** How long a missing or corrupt object is reported after the last attempt to read it. */
const PROBLEM_MS = 60_000

export interface RemoteReaderDependencies
  extends Pick<Ports, 'clock' | 'timers' | 'metrics' | 'logger' | 'onInternalError'> {
  readonly source: ObjectSource
  readonly search?: SearchBatches | undefined
}

export class RemoteReader {
  /** Reads a manifest node through the cache. */
  readonly loadNode: LoadNode
  readonly #deps: RemoteReaderDependencies
  readonly #shared: RemoteLogDependencies
  #problem: { readonly message: string; readonly untilMs: number } | undefined
  #isClosed = false

  constructor(deps: RemoteReaderDependencies, cacheBytes: number) {
    const metadata = new MetadataCache(deps.source, cacheBytes * METADATA_SHARE)
    const chunks = new ChunkCache(deps, cacheBytes * (1 - METADATA_SHARE))
    this.loadNode = metadata.loadNode
    this.#deps = deps
    this.#shared = {
      ...deps,
      chunks,
      metadata,
      isClosed: () => this.#isClosed,
      onFailure: (error) => this.#onFailure(error)
    }
    deps.metrics.onScrape((samples) => samples.add('weir_remote_cache_bytes', this.cachedBytes))
  }

  get cachedBytes(): number {
    return this.#shared.chunks.bytes + this.#shared.metadata.bytes
  }

  /**
   * `root` returns the partition's current manifest. The result caches batches by offset, so it must be replaced when
   * the tier is discarded. It needs no closing.
   */
  open(root: () => ObjectRef | undefined): RemoteLog {
    return new RemoteLog(this.#shared, root)
  }

  /** Names an object that is missing or corrupt. The bucket itself reports all other faults. */
  problems(): string[] {
    const problem = this.#problem
    return problem !== undefined && this.#deps.clock.monotonicMs() < problem.untilMs ? [problem.message] : []
  }

  close(): void {
    this.#isClosed = true
    this.#shared.chunks.wake()
  }

  #onFailure(error: unknown): void {
    const { clock, logger, onInternalError } = this.#deps
    if (!(error instanceof ObjectStoreError)) return onInternalError(error, { task: 'remote read' })
    if (error.code !== 'missing' && error.code !== 'corrupt') return
    if (this.problems().length === 0) logger.warn('failed to read tiered records', { reason: error.message })
    this.#problem = {
      message: `tiered records are unreadable: ${error.message}`,
      untilMs: clock.monotonicMs() + PROBLEM_MS
    }
  }
}
