// What the leader of a partition that a mirror created writes on the mirror's behalf: the source's batches, and after the
// promotion, the abort markers of the transactions that they left open. An instance lives for one leader epoch.
// A partition that was restored from a bucket is treated like a promoted one.

import { err, errFrom, type Err, type Result } from '../../src/lib/base/error-code.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { buildControlBatch } from '../../src/lib/records/builder.ts'
import { COPIED_COORDINATOR_EPOCH } from '../../src/lib/records/record.ts'
import { firstHeld } from '../log/cleanup/plan.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { CopiedTransactions } from './copied-transactions.ts'
import { heldWritesFault, type HeldWrites } from './produce/held-writes.ts'

/** Checking a hold takes requests to the coordinators, so not every fetch repeats it. */
const HOLD_RETRY_MS = 5_000
const NOT_COPYING = err('NOT_LEADER_OR_FOLLOWER', 'this broker no longer leads the partition as a copy')

interface CopiedPartition {
  readonly topic: string
  readonly index: number
  readonly log: PartitionLog
  readonly leaderEpoch: number
  readonly heldWrites?: HeldWrites | undefined
}

type OnAppended = (endBefore: number, bytes: number) => void

export class CopyWriter {
  /** True if only the mirror may write in this epoch. A promotion starts a new epoch. */
  readonly isMirrored: boolean
  readonly transactions: CopiedTransactions | undefined
  readonly #partition: CopiedPartition
  readonly #ports: Pick<Ports, 'clock' | 'logger'>
  readonly #onAppended: OnAppended
  #canCopy: boolean
  #mustAbort: boolean
  #followAtMs = -Infinity
  #targetStart = 0

  constructor(partition: CopiedPartition, ports: Pick<Ports, 'clock' | 'logger'>, onAppended: OnAppended) {
    const { leaderEpoch, log } = partition
    this.#partition = partition
    this.#ports = ports
    this.#onAppended = onAppended
    this.isMirrored = leaderEpoch < (log.copy?.firstLocalEpoch ?? 0)
    this.transactions = this.isMirrored ? new CopiedTransactions(log) : undefined
    this.#canCopy = this.isMirrored
    this.#mustAbort = !this.isMirrored && log.producers.openCopies.length > 0
  }

  /** True while a promoted partition has copied transactions without a marker. */
  get mustAbort(): boolean {
    return this.#mustAbort
  }

  resign(): void {
    this.#canCopy = false
    this.#mustAbort = false
  }

  /** See `PartitionLog.appendCopied`. Fails with NOT_LEADER_OR_FOLLOWER after this epoch, or after a promotion. */
  append(bytes: Uint8Array): Result<undefined> {
    if (!this.#canCopy) return NOT_COPYING
    const { heldWrites, leaderEpoch, log } = this.#partition
    if (heldWrites !== undefined) return errFrom(heldWritesFault(this.#partition, heldWrites, false))
    const endBefore = log.logEndOffset
    const result = log.appendCopied(bytes, leaderEpoch)
    if (log.logEndOffset !== endBefore) this.transactions!.add(bytes)
    if (result.ok && log.logEndOffset !== endBefore) this.#onAppended(endBefore, bytes.length)
    return result
  }

  /** Advances the log start offset to that of the mirror's source, but not beyond the high watermark or a hold. */
  async followSourceStart(sourceStart: number): Promise<void> {
    this.#targetStart = Math.min(sourceStart, this.#partition.log.highWatermark)
    if (this.#ports.clock.monotonicMs() >= this.#followAtMs) await this.advanceLogStart()
  }

  /** Repeats `followSourceStart` now, so that a hold that was released since the last attempt no longer counts. */
  async advanceLogStart(): Promise<void> {
    const { log } = this.#partition
    const { clock } = this.#ports
    const start = this.#targetStart
    if (!this.#canCopy || start <= log.logStartOffset) return
    this.#followAtMs = Infinity
    await log.cleanup.followSource(start)
    if (!this.#canCopy || !log.isOpen) return
    // A pause guards against wrong local settings, which play no part here.
    const holds = () => log.cleanup.plan.holds.filter(({ kind }) => kind !== 'paused')
    const end = Math.min(start, firstHeld(holds(), 'logStart'))
    const isPrepared = await log.cleanup.prepareDeletion('retention', end)
    if (!this.#canCopy || !log.isOpen) return
    const released = isPrepared ? Math.min(end, firstHeld(holds(), 'logStart')) : 0
    this.#followAtMs = released < start ? clock.monotonicMs() + HOLD_RETRY_MS : -Infinity
    if (released <= log.logStartOffset) return
    log.retention.deleteRecordsBefore(released)
    void log.checkpoint.saveLogStart()
  }

  /**
   * Aborts the copied transactions that were open at the promotion, for which no coordinator will write a marker. After
   * an error, such as a full disk, it must be called again before any other append.
   */
  abortOpen(): Err | undefined {
    if (!this.#mustAbort) return undefined
    const { index: partition, leaderEpoch, log, topic } = this.#partition
    const { clock, logger } = this.#ports
    for (const { currentTxnStartOffset: firstOffset, producerEpoch, producerId } of log.producers.openCopies) {
      const producer = { producerId, producerEpoch, coordinatorEpoch: COPIED_COORDINATOR_EPOCH }
      const marker = buildControlBatch({ type: 'ABORT', timestamp: clock.wallMs(), ...producer })
      const result = log.append(marker, leaderEpoch, true)
      if (!result.ok) return result
      this.#onAppended(result.value.baseOffset, marker.length)
      logger.warn('aborted a copied transaction that was left open', { topic, partition, producerId, firstOffset })
    }
    this.#mustAbort = false
    return undefined
  }
}
