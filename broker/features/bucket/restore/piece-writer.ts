// Appends the pieces of a restore point to a log, and substitutes for the damaged ones. A substitute has the epoch of the
// batch before it, so replication cannot tell it from the real batches. Each gap is therefore committed to the metadata
// before it is written, and every later leader writes it too.

import { throwIf, valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import type { RestoreGap } from '../../../../src/lib/metadata/restore.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import { batchBytes, lastOffset } from '../../../../src/lib/records/batch.ts'
import { PADDING_OFFSETS_MAX, paddingBatch } from '../../../../src/lib/records/padding.ts'
import { COPIED_COORDINATOR_EPOCH } from '../../../../src/lib/records/record.ts'
import type { PartitionLog } from '../../../log/partition-log.ts'
import { buildSubstitutes } from '../../../log/repair/substitutes.ts'
import type { PreparationRun } from '../../../replica/leader-preparations.ts'
import type { GapPlan } from './gap-plan.ts'
import type { Piece } from './point-reader.ts'
import { alterRestore, type RestoreDependencies } from './restore-calls.ts'

/** Bounds the metadata of a partition. The next gap extends to its end. */
const GAPS_MAX = 1_000

export class PieceWriter {
  readonly #deps: RestoreDependencies
  readonly #run: PreparationRun
  readonly #log: PartitionLog
  readonly #plan: GapPlan
  readonly #endOffset: number
  /** Rejects unless the records that the error has cost may be given up. */
  readonly #confirmLoss: (error: ObjectStoreError, toOffset: number) => Promise<void>
  /** The end of the damaged pieces that follow the log end, if it is greater. They become one gap. */
  #lostUntil = -1

  constructor(
    deps: RestoreDependencies,
    run: PreparationRun,
    plan: GapPlan,
    endOffset: number,
    confirmLoss: (error: ObjectStoreError, toOffset: number) => Promise<void>
  ) {
    this.#deps = deps
    this.#run = run
    this.#log = run.partition.log
    this.#plan = plan
    this.#endOffset = endOffset
    this.#confirmLoss = confirmLoss
  }

  async write({ content, endOffset }: Piece): Promise<void> {
    await this.#fillRecordedGaps()
    if (endOffset <= this.#log.logEndOffset) return
    if (!(content instanceof ObjectStoreError)) return this.#writeBatches(content)
    await this.#confirmLoss(content, endOffset)
    this.#lostUntil = endOffset
  }

  /** Compaction or a mirror may have left no batch at the end. Those offsets must not be used again. */
  async finish(lastEpoch: number): Promise<void> {
    await this.#giveUp()
    await this.#fillRecordedGaps()
    await this.#padToEnd(Math.max(lastEpoch, 0))
  }

  async #writeBatches(bytes: Uint8Array): Promise<void> {
    const log = this.#log
    if (this.#lostUntil > log.logEndOffset) {
      // Each marker needs an offset.
      const markersEnd = log.logEndOffset + this.#openTransactions().length
      for (let at = 0; at < bytes.length && this.#lostUntil < markersEnd; at += batchBytes(bytes, at))
        this.#lostUntil = Math.max(this.#lostUntil, lastOffset(bytes, at) + 1)
      if (this.#lostUntil < markersEnd) return
      await this.#giveUp()
    }
    while (!this.#run.signal.aborted) {
      const gap = this.#nextGap()
      const end = positionOf(bytes, gap?.fromOffset ?? Infinity)
      await this.#append(bytes.subarray(positionOf(bytes, log.logEndOffset), end))
      if (end === bytes.length) return
      await this.#fill(gap!.toOffset)
    }
  }

  #gaps(): readonly RestoreGap[] {
    const { index, topicId } = this.#run.partition
    const { gaps = [] } = this.#deps.image().topics.get(topicId) ?? {}
    return gaps.filter(({ partition }) => partition === index).sort((a, b) => a.fromOffset - b.fromOffset)
  }

  #nextGap(): RestoreGap | undefined {
    return this.#gaps().find(({ toOffset }) => toOffset > this.#log.logEndOffset)
  }

  async #fillRecordedGaps(): Promise<void> {
    for (const { fromOffset, toOffset } of this.#gaps())
      if (fromOffset <= this.#log.logEndOffset && toOffset > this.#log.logEndOffset) await this.#fill(toOffset)
  }

  #openTransactions() {
    return this.#log.producers.openCopies.toSorted((a, b) => a.currentTxnStartOffset - b.currentTxnStartOffset)
  }

  async #giveUp(): Promise<void> {
    const fromOffset = this.#log.logEndOffset
    if (this.#lostUntil <= fromOffset || this.#run.signal.aborted) return
    const canStoreGap = supports(this.#deps.image(), 'topicRestore')
    const toOffset = canStoreGap && this.#gaps().length < GAPS_MAX ? this.#lostUntil : this.#endOffset
    const openOffsets = this.#openTransactions().map(({ currentTxnStartOffset }) => currentTxnStartOffset)
    const firstLostOffset = this.#plan.firstLostOffset(openOffsets, fromOffset, canStoreGap ? toOffset - fromOffset : 0)
    await recordLoss(this.#deps, this.#run, { firstLostOffset, fromOffset, toOffset })
    // Recording the gap may start a new leader epoch. If the gap were filled before that, a follower could keep the
    // original batches.
    if (canStoreGap && !this.#gaps().some((gap) => gap.fromOffset <= fromOffset && gap.toOffset >= toOffset))
      throw weirError('LEADER_NOT_AVAILABLE', 'waiting for the metadata that records a gap')
    // With the new epoch, a replica that has the real batches notices that its log differs.
    await (canStoreGap ? this.#fill(toOffset) : this.#padToEnd(this.#run.partition.leaderEpoch))
  }

  async #fill(toOffset: number): Promise<void> {
    const fromOffset = this.#log.logEndOffset
    const open = this.#openTransactions().slice(0, toOffset - fromOffset)
    const markers = []
    for (const { currentTxnStartOffset, producerEpoch, producerId } of open) {
      const type = await this.#plan.outcomeOf(producerId, currentTxnStartOffset)
      markers.push({ type, producerId, producerEpoch, coordinatorEpoch: COPIED_COORDINATOR_EPOCH })
    }
    const epoch = Math.max(this.#log.epochs.epochAt(fromOffset - 1), 0)
    await this.#append(buildSubstitutes({ fromOffset, toOffset, markers }, { entries: [], epochAt: () => epoch }))
  }

  async #padToEnd(epoch: number): Promise<void> {
    const log = this.#log
    for (let from = log.logEndOffset; from < this.#endOffset && !this.#run.signal.aborted; from = log.logEndOffset)
      await this.#append(paddingBatch(from, Math.min(this.#endOffset, from + PADDING_OFFSETS_MAX), epoch))
  }

  async #append(bytes: Uint8Array): Promise<void> {
    const log = this.#log
    if (bytes.length === 0) return
    await this.#run.change(async () => {
      throwIf(log.health.admitProduced(bytes.length))
      // Waiting for the previous append bounds the unflushed data.
      await log.flusher.flushTo(log.logEndOffset)
      valueOf(log.appendReplicated(bytes))
    })
  }
}

/** See `RestoreLossChange` for the offsets. By default, they are unknown. */
export async function recordLoss(
  deps: RestoreDependencies,
  run: PreparationRun,
  offsets = { firstLostOffset: -1, fromOffset: -1, toOffset: -1 }
): Promise<void> {
  const { index: partition, leaderEpoch, topic, topicId } = run.partition
  await alterRestore(deps, { loss: { topicId, partition, leaderEpoch, ...offsets } })
  deps.logger.warn('skipping damaged records of a backup', { topic, partition, ...offsets })
}

/** Returns the position of the first batch that has `offset` or a later one. */
function positionOf(bytes: Uint8Array, offset: number): number {
  let at = 0
  while (at < bytes.length && lastOffset(bytes, at) < offset) at += batchBytes(bytes, at)
  return at
}
