// The producer and transaction state of a partition log, as the replica layer sees it. Only appends update that state.

import { encodeProducers } from '../../src/lib/storage/producer-snapshot.ts'
import type { LogCore } from './log-core.ts'
import type { AbortedTransactions } from './producer/aborted-transactions.ts'
import { markProducersRepaired } from './producer/lost-producers.ts'
import type { OpenTransactions } from './producer/open-transactions.ts'
import { removeSnapshots } from './producer/producer-snapshots.ts'
import type { ActiveProducer, ProducerView } from './producer/producer-state.ts'
import { adoptStartSnapshot, saveStartSnapshot } from './producer/start-snapshot.ts'

export class LogProducers {
  readonly #core: LogCore

  constructor(core: LogCore) {
    this.#core = core
  }

  /** False if the producer state was rebuilt without some batches because they are corrupt. */
  get isComplete(): boolean {
    return this.#core.producers.isComplete
  }

  /** False only if no producer has a marker or a copied transaction here, apart from those that have expired. */
  get mayHaveMarkers(): boolean {
    const { hasMarkers, isComplete } = this.#core.producers
    return hasMarkers || !isComplete
  }

  get active(): readonly ActiveProducer[] {
    return this.#core.producers.active
  }

  /** The open transactions, which hold back the last stable offset. */
  get transactions(): Pick<OpenTransactions, 'has' | 'firstOffset' | 'firstOffsetOf'> {
    return this.#core.producers.transactions
  }

  /** See `ProducerState.openCopies`. */
  get openCopies(): readonly ActiveProducer[] {
    return this.#core.producers.openCopies
  }

  get aborted(): Pick<AbortedTransactions, 'within' | 'generation'> {
    return this.#core.producers.aborted
  }

  /** See `ProducerState.evictedUntilMs`. */
  evictedUntilMs(id: number, epoch: number): number {
    const { deps, producers } = this.#core
    producers.stampMs(deps.clock)
    return producers.evictedUntilMs(id, epoch)
  }

  /** Returns the state of a producer, or undefined if it has never written to this log or has expired or been evicted. */
  find(id: number): ProducerView | undefined {
    return this.#core.producers.find(id)
  }

  /** See `ProducerState.latestGenerationOf`. */
  latestGenerationOf(id: number): number {
    return this.#core.producers.latestGenerationOf(id)
  }

  /**
   * Notes that `batch` was rejected with a retriable error, so that later batches of the same producer are not
   * accepted before its retry.
   */
  expectRetry(batch: Uint8Array): void {
    this.#core.producers.expectRetry(batch, 0, this.#core.deps.clock.wallMs())
  }

  /** True if the log is empty and knows no producer of the batches before its start, as is the case after a reset. */
  get needsSnapshot(): boolean {
    const core = this.#core
    return core.logEndOffset > 0 && core.segments.isEmpty && core.producers.isEmpty
  }

  /** See `ProducerState.snapshotBefore`. */
  snapshotBefore(offset: number): Uint8Array | undefined {
    return this.#core.producers.snapshotBefore(offset)
  }

  /**
   * Loads and saves the leader's `snapshotBefore` the log end offset, so that this replica can detect retries of
   * batches that were deleted before it could copy them. `needsSnapshot` must be true. The default has no producers.
   */
  adopt(snapshot: Uint8Array = encodeProducers([])): Promise<void> {
    return this.#core.runExclusive(() => adoptStartSnapshot(this.#core, snapshot))
  }

  /** True while a truncation rebuilds the state. */
  get isReloading(): boolean {
    return this.#core.isTruncating
  }

  /** The base offset of the first segment if the producers of earlier batches are unknown, otherwise undefined. */
  get lostBefore(): number | undefined {
    const { producers, segments } = this.#core
    return producers.lacksDeletedBatches ? segments.all[0]!.baseOffset : undefined
  }

  /** See `ProducerState.isAwaitingRepair`. */
  setAwaitingRepair(isAwaiting: boolean): void {
    this.#core.producers.isAwaitingRepair = isAwaiting
  }

  /** Merges and saves another replica's `snapshotBefore(start)`. Does nothing unless `start` is still `lostBefore`. */
  repair(start: number, snapshot: Uint8Array | undefined): Promise<void> {
    const core = this.#core
    const { deps, producers } = core
    return core.runExclusive(async () => {
      if (start !== this.lostBefore) return
      if (snapshot !== undefined && this.needsSnapshot) await adoptStartSnapshot(core, snapshot)
      else if (snapshot !== undefined && producers.merge(snapshot, producers.stampMs(deps.clock))) {
        // Every snapshot that was taken since the loss lacks these producers.
        await core.durability.flushSealed(core.logEndOffset)
        await removeSnapshots(deps, () => true)
        producers.snapshotOffset = 0
        producers.snapshotChecksum = -1
        await saveStartSnapshot(core, start, snapshot)
        deps.onChange()
      }
      await markProducersRepaired(deps, producers)
    })
  }
}
