// Tracks the committed head of a log's remote tier, and decides which local segments it can replace.
//
// The records in [logStartOffset, localStartOffset) exist only in the bucket. A head that does not account for them is
// ignored, so outdated or rolled-back metadata never moves the log start offset.

import { DiskError, ObjectStoreError } from '../../../src/lib/ports.ts'
import type { StoredHead, TierState } from '../../../src/lib/storage/tier-state.ts'
import type { Hold } from '../cleanup/hold.ts'
import type { LogCore } from '../log-core.ts'
import { readUploaded } from './tiered-reads.ts'

/** Other repairs wait for a copy. A slower download still finishes into the cache, for the next attempt. */
const REPAIR_READ_TIMEOUT_MS = 3_000
const REPAIR_READ_BYTES = 1024 * 1024
/** A backlog is confirmed and deleted in steps, so that a failed request repeats little. */
const CONFIRM_SEGMENTS = 32
const CONFIRM_BYTES = 128 * 1024 * 1024

export class LogTier {
  readonly #core: LogCore
  /** The first offset that the last check could not confirm, or Infinity if it succeeded. */
  #unreadableFrom = Infinity

  constructor(core: LogCore) {
    this.#core = core
  }

  /** The newest committed head that this replica knows. It is newer than the metadata's after a rollback. */
  get head(): StoredHead | undefined {
    return this.#core.tierHead
  }

  /** The end of the records in the bucket, or -1 if it has none. */
  get endOffset(): number {
    const { head } = this
    return head?.root === undefined ? -1 : head.endOffset
  }

  /** True if the log has records, but no local batches. */
  get isOnlyRemote(): boolean {
    const { localStartOffset, logStartOffset, segments } = this.#core
    return logStartOffset < localStartOffset && segments.isEmpty
  }

  /** What a follower needs in order to start its log at this log's local start. */
  get state(): TierState | undefined {
    return this.#core.tierState
  }

  /** True if the log must restart at `head` before it leads. That includes a restart that a crash has interrupted. */
  get needsRestart(): boolean {
    const { logEndOffset, producers, segments } = this.#core
    if (this.endOffset < 0) return false
    return (
      !this.contains(this.head!) ||
      (producers.lacksDeletedBatches && segments.isEmpty && logEndOffset === this.endOffset)
    )
  }

  /** True if the log reaches `endOffset` without diverging from the records that end there. */
  contains({ endOffset, lastEpoch }: Pick<StoredHead, 'endOffset' | 'lastEpoch'>): boolean {
    const { epochs, localStartOffset, logEndOffset } = this.#core
    return endOffset <= localStartOffset || (endOffset <= logEndOffset && epochs.epochAt(endOffset - 1) === lastEpoch)
  }

  /** Accepts a committed head, unless the known one is newer. */
  setHead(head: StoredHead | undefined): void {
    const core = this.#core
    if (head === undefined || head === this.head || head.sequence < (this.head?.sequence ?? 1)) return
    // After a rollback, a log with any head needs the bucket in order to lead.
    if (head.isBackupOnly && this.head === undefined) return
    if (core.logStartOffset < core.localStartOffset && this.#startOf(head) === undefined) return
    // Batches are cached by offset, and the offsets of a discarded tier are no longer final.
    if (head.discardedOffset !== this.head?.discardedOffset) core.remote = undefined
    core.tierHead = head
    this.#followHeadStart()
    core.deps.onChange()
  }

  /** Called when the log has been emptied and continues `state`. */
  restarted({ epochs, head }: TierState): void {
    const core = this.#core
    const known = this.head
    core.epochs.prepend(epochs)
    core.epochs.truncateFromStart(core.logStartOffset)
    core.epochFile.changed()
    core.remote = undefined
    core.tierHead = head
    this.setHead(known)
    this.#followHeadStart()
  }

  /** Returns the first offset that is readable with `head`, or undefined if records are missing for no reason. */
  #startOf({ discardedOffset, endOffset, root, startOffset }: StoredHead): number | undefined {
    const { localStartOffset } = this.#core
    if (root !== undefined && endOffset >= localStartOffset) return Math.min(startOffset, localStartOffset)
    return localStartOffset <= discardedOffset ? localStartOffset : undefined
  }

  #followHeadStart(): void {
    this.#core.advanceLogStart(this.#startOf(this.head!) ?? 0)
  }

  /** The local records before this offset are in the tier too. */
  get uploadedEnd(): number {
    return this.endOffset >= 0 && this.contains(this.head!) ? this.endOffset : 0
  }

  /** The local records before this offset can be read from the bucket instead, even after a crash and a rollback. */
  get replaceableEnd(): number {
    const stored = this.#core.deps.storedHead()
    if (stored?.root === undefined || stored.discardedOffset !== this.head?.discardedOffset) return 0
    return this.contains(stored) ? Math.min(stored.endOffset, this.uploadedEnd) : 0
  }

  /** Keeps the local segments that the bucket cannot replace. */
  get holds(): readonly Hold[] {
    if (this.#core.config.localRetention === undefined) return []
    return [
      { kind: 'tier', name: '', offset: Math.min(this.#unreadableFrom, this.replaceableEnd), blocks: ['localStart'] }
    ]
  }

  /** Checks the bucket's copy of the first local segments before `end`. Resolves with the offset up to which it is intact. */
  async confirm(end: number): Promise<number> {
    const { deps, localStartOffset: from } = this.#core
    const { bytes, to } = this.#nextStep(Math.min(end, this.uploadedEnd))
    if (to <= from) return 0
    let intactEnd = 0
    let reason = 'an object is missing or corrupt'
    try {
      intactEnd = (await deps.remote?.checkRemote?.({ root: this.head!.root!, from, to, bytes })) ?? to
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      reason = error.message
    }
    if (intactEnd < to && this.#unreadableFrom === Infinity) {
      const fields = { topic: deps.topic, partition: deps.partition, offset: Math.max(from, intactEnd), reason }
      deps.logger.warn('keeping local segments, because their tier is unreadable', fields)
    }
    this.#unreadableFrom = intactEnd < to ? intactEnd : Infinity
    return intactEnd
  }

  #nextStep(end: number): { readonly to: number; readonly bytes: number } {
    const { localStartOffset, segments } = this.#core
    const step = { to: 0, bytes: 0 }
    let count = 0
    for (const [index, { nextOffset, sizeBytes }] of segments.all.entries()) {
      const to = segments.all[index + 1]?.baseOffset ?? nextOffset
      if (to <= localStartOffset) continue
      if (to > end || count++ === CONFIRM_SEGMENTS || step.bytes >= CONFIRM_BYTES) break
      step.to = to
      step.bytes += sizeBytes
    }
    return step
  }

  /** Reads the bucket's copy of the first batches of a range, if it has one. Rejects with RemoteReadError. */
  async readForRepair(offset: number, endOffset: number): Promise<Uint8Array | undefined> {
    if (offset >= this.endOffset || offset < this.head!.startOffset || !this.contains(this.head!)) return undefined
    const request = { offset, endOffset, maxBytes: REPAIR_READ_BYTES, atLeastOneBatch: true }
    const { bytes } = await readUploaded(this.#core, request, REPAIR_READ_TIMEOUT_MS)
    return bytes.length > 0 ? bytes : undefined
  }

  /** Stores the head. A disk error postpones that, and with it the deletion of local segments. */
  async store(): Promise<void> {
    const { deps } = this.#core
    if (this.replaceableEnd === this.uploadedEnd) return
    deps.onChange()
    try {
      await deps.saveReplicaState()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
    }
  }

  /** Sends the reads before `offset` to the bucket. It must not exceed `replaceableEnd`. */
  advanceLocalStart(offset: number): void {
    const core = this.#core
    if (offset <= core.localStartOffset) return
    core.advanceLocalStart(offset)
    this.#followHeadStart()
    core.deps.onChange()
  }
}
