// Pieces a corrupt log together from its own intact batches, the other replicas and the bucket, and finds the offsets
// that none of them has. Unlike a repair, it also uses copies that cover only a part of a corrupt range.

import { sleep, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { ErrorCode, WeirError, weirError } from '../../../src/lib/base/error-code.ts'
import { lastOffset } from '../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../src/lib/records/record.ts'
import type { LossPlan } from '../../log/repair/loss-plan.ts'
import type { ReplicaReadRequest, FetchFromReplica } from '../../log/repair/segment-repair.ts'
import { buildSubstitutes, type LostRange } from '../../log/repair/substitutes.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import type { Partition } from '../partition.ts'
import type { RepairsDependencies } from './repairs.ts'

const READ_BYTES = 1024 * 1024
const FOLLOWER_WAIT_MS = 5_000
const POLL_MS = 100

/** The batches up to `nextOffset`. `bytes` is empty if compaction has removed them, and undefined if they are lost. */
interface Piece {
  readonly bytes: Uint8Array | undefined
  readonly nextOffset: number
}

export type SalvageDependencies = Pick<RepairsDependencies, 'clock' | 'peersOf' | 'readReplica' | 'timers'>

/** Methods reject with WeirError if a replica does not respond, and with RemoteReadError if the bucket does not. */
export class Salvage {
  readonly #deps: SalvageDependencies
  readonly #partition: Partition
  /** The brokers that have lost records in a copy that could bring back deleted keys or aborted records. */
  readonly unusableCopies = new Set<number>()

  constructor(deps: SalvageDependencies, partition: Partition) {
    this.#deps = deps
    this.#partition = partition
  }

  /** Reads at least every segment with a corrupt range, because its rewrite must not run into another one. */
  async plan(): Promise<LossPlan> {
    const { log } = this.#partition
    const { planner, startOffset } = await log.repairer.startPlanning()
    const corruptEnd = () => log.segments.all.findLast(({ corruptRanges }) => corruptRanges.length > 0)?.nextOffset ?? 0
    for (let offset = startOffset; offset < (planner.isUndecided ? log.logEndOffset : corruptEnd());) {
      const { bytes, nextOffset } = await this.#read(offset)
      if (nextOffset <= offset) throw weirError('KAFKA_STORAGE_ERROR', 'the log changed while it was read', 'retry')
      if (bytes !== undefined) for (const at of batchesIn(bytes)) planner.addBatch(bytes, at)
      else planner.addLostRange({ fromOffset: offset, toOffset: nextOffset })
      offset = nextOffset
      await yieldToEventLoop(this.#deps.timers)
    }
    return planner.finish()
  }

  /** Returns a source for repairs that supplies the plan's substitutes, and copies everything else. */
  sourceFor({ overwrites, substitutions }: LossPlan): FetchFromReplica {
    const all = [...overwrites, ...substitutions].sort((a, b) => a.fromOffset - b.fromOffset)
    return async ({ endOffset, offset }) => {
      while (offset < endOffset) {
        const next = all.find(({ toOffset }) => toOffset > offset)
        // An overwritten batch may follow a gap that compaction has left.
        if (
          next !== undefined &&
          (next.fromOffset <= offset || (overwrites.includes(next) && next.toOffset === endOffset))
        ) {
          return buildSubstitutes(next, this.#partition.log.epochs)
        }
        const { bytes, nextOffset } = await this.#readIntact(offset, Math.min(endOffset, next?.fromOffset ?? Infinity))
        if (bytes?.length !== 0) return bytes
        offset = nextOffset
      }
      return new Uint8Array(0)
    }
  }

  /** Waits briefly for the followers to copy the substitutes, because one of them leads while this log is reopened. */
  async awaitFollowers({ substitutions }: LossPlan): Promise<void> {
    const { clock, timers } = this.#deps
    const { index, topicId } = this.#partition
    const deadlineMs = clock.monotonicMs() + FOLLOWER_WAIT_MS
    for (const peer of this.#deps.peersOf(topicId, index)) {
      for (const range of substitutions) {
        while (clock.monotonicMs() < deadlineMs && (await this.#isCorruptOn(peer, range))) await sleep(timers, POLL_MS)
      }
    }
  }

  async #isCorruptOn(peer: number, { fromOffset: offset, toOffset: endOffset }: LostRange): Promise<boolean> {
    try {
      return (await this.#call(peer, { offset, endOffset, minCleanedOffset: 0 })).corruptEndOffset !== undefined
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return false
    }
  }

  async #read(offset: number): Promise<Piece> {
    const { log } = this.#partition
    try {
      return await log.repairer.readSegment({
        offset,
        endOffset: log.logEndOffset,
        maxBytes: READ_BYTES,
        atLeastOneBatch: true
      })
    } catch (error) {
      if (!(error instanceof CorruptRangeError)) throw error
      const endOffset = error.range.to.offset
      if (offset >= log.localLogStartOffset) return this.#readIntact(offset, endOffset)
      return { bytes: new Uint8Array(0), nextOffset: Math.min(endOffset, log.localLogStartOffset) }
    }
  }

  /** A lost piece ends wherever a replica's corrupt range or log does, so that the replica can copy whole substitutes. */
  async #readIntact(offset: number, endOffset: number): Promise<Piece> {
    const { index, log, topicId } = this.#partition
    const { purgedOffset } = log.compaction
    const limits = { minCleanedOffset: offset < purgedOffset ? purgedOffset : 0, maxPurgedOffset: offset }
    const peers = this.#deps.peersOf(topicId, index)
    let nextOffset = endOffset
    for (const peer of peers) {
      const piece = await this.#readFrom(peer, { offset, endOffset, ...limits })
      if (piece.bytes !== undefined) return piece
      nextOffset = Math.min(nextOffset, piece.nextOffset)
    }
    const uploaded = await log.tier.readForRepair(offset, endOffset)
    if (uploaded !== undefined) return pieceOf(uploaded, endOffset)
    for (const peer of purgedOffset < 0 ? [] : peers) {
      const { bytes } = await this.#readFrom(peer, { offset, endOffset, minCleanedOffset: 0 })
      if (bytes !== undefined) this.unusableCopies.add(peer)
    }
    return { bytes: undefined, nextOffset }
  }

  async #readFrom(peer: number, request: Omit<ReplicaReadRequest, 'leaderEpoch'>): Promise<Piece> {
    const { endOffset, offset } = request
    const { batches, corruptEndOffset = endOffset, found, logEndOffset = endOffset } = await this.#call(peer, request)
    if (found) return pieceOf(batches, endOffset)
    if (offset < logEndOffset && logEndOffset < endOffset)
      return this.#readFrom(peer, { ...request, endOffset: logEndOffset })
    return { bytes: undefined, nextOffset: Math.min(corruptEndOffset, endOffset) }
  }

  async #call(peer: number, request: Omit<ReplicaReadRequest, 'leaderEpoch'>) {
    const { image, index: partition, log, topic, topicId } = this.#partition
    try {
      const leaderEpoch = log.epochs.epochAt(request.endOffset - 1)
      return await this.#deps.readReplica(peer, { topicId, partition, leaderEpoch, ...request })
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      const others = image.replicas.filter((id) => id !== peer).join()
      throw weirError(
        // A log that is being reopened is soon available again.
        error.fault().code === ErrorCode.REPLICA_NOT_AVAILABLE ? 'KAFKA_STORAGE_ERROR' : 'INVALID_REQUEST',
        `the replica of ${topic}:${partition} on broker ${peer} may have a copy, but is unavailable: ${error.message}`,
        `start that broker, or give up its replica with \`weir partition move ${topic}:${partition} --to ${others}\``
      )
    }
  }
}

function pieceOf(bytes: Uint8Array, endOffset: number): Piece {
  let nextOffset = endOffset
  for (const at of batchesIn(bytes)) nextOffset = lastOffset(bytes, at) + 1
  return { bytes, nextOffset }
}
