// One broker's part in the cut of a round: the offsets of the partitions that it leads, and its hold on commits.

import { withTimeout } from '../../../../src/lib/base/async.ts'
import { weirError, type WeirError } from '../../../../src/lib/base/error-code.ts'
import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC, TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Timer, Timers } from '../../../../src/lib/ports.ts'
import type { LogPin } from '../../../log/log-pin.ts'
import type { CopiedTransactions } from '../../../replica/copied-transactions.ts'
import type { PartitionLeader } from '../../../replica/partition-leader.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { CommitHold } from '../../../transaction/commit-gate.ts'

/** The longest delay of a commit's markers, which only occurs if a broker fails during the cut. */
export const HOLD_MS = 3_000
const DRAIN_MS = 2_000

export function stuckCommit(): WeirError {
  return weirError('REQUEST_TIMED_OUT', `a committed transaction did not get its markers within ${DRAIN_MS} ms`)
}

type CutPhase = 'transactions' | 'groups' | 'topics' | 'schemas'

function phaseOf(topic: string): CutPhase {
  if (topic === TRANSACTIONS_TOPIC) return 'transactions'
  if (topic === OFFSETS_TOPIC) return 'groups'
  return topic === SCHEMAS_TOPIC ? 'schemas' : 'topics'
}

export interface PartitionCut {
  readonly partition: Partition
  readonly leader: PartitionLeader
  readonly leaderEpoch: number
  readonly pin: LogPin
  readonly logStartOffset: number
  /** The high watermark, or -1 if the leader did not know it. */
  endOffset: number
  lastEpoch: number
  /** The last stable offset when the end was noted. */
  stableOffset: number
}

/** Moves the cut of a mirrored partition forward to an offset that its leader has reported as committed. */
export function extendCut(cut: PartitionCut, endOffset: number): void {
  if (endOffset <= cut.endOffset) return
  cut.endOffset = endOffset
  cut.lastEpoch = cut.partition.log.epochs.epochAt(endOffset - 1)
}

export class LocalCut {
  readonly attempt: string
  /** Keyed by `partitionKey`. */
  readonly partitions = new Map<string, PartitionCut>()
  isClosed = false
  readonly #timers: Timers
  #expiry: Timer
  #holds: readonly CommitHold[] = []
  #holdExpiry: Timer | undefined

  constructor(timers: Timers, attempt: string, timeoutMs: number) {
    this.attempt = attempt
    this.#timers = timers
    this.#expiry = timers.after(timeoutMs, () => this.close())
  }

  renew(timeoutMs: number): void {
    if (this.isClosed) return
    this.#timers.cancel(this.#expiry)
    this.#expiry = this.#timers.after(timeoutMs, () => this.close())
  }

  /** Notes the log start of a partition, and pins its log. */
  add(partition: Partition, keepsSegments: boolean): void {
    const { index, leader, leaderEpoch, log, topicId } = partition
    if (leader === undefined || this.isClosed) return
    const pin = log.pin()
    if (!keepsSegments) pin.keptOffset = Infinity
    const cut = {
      partition,
      leader,
      leaderEpoch,
      pin,
      logStartOffset: log.logStartOffset,
      endOffset: -1,
      lastEpoch: -1,
      stableOffset: -1
    }
    this.partitions.set(partitionKey({ topicId, partition: index }), cut)
  }

  /** Resolves when no commit is partly written. */
  async hold(holds: readonly CommitHold[]): Promise<void> {
    this.release()
    this.#holds = holds
    this.#holdExpiry = this.#timers.after(HOLD_MS, () => this.release())
    await this.awaitCommits(holds.map(({ drained }) => drained))
  }

  async awaitCommits(commits: readonly Promise<unknown>[]): Promise<void> {
    await withTimeout(this.#timers, Promise.all(commits), DRAIN_MS, stuckCommit)
  }

  noteEnds(phase: CutPhase): void {
    for (const cut of this.partitions.values()) {
      const { leader, log, topic } = cut.partition
      if (phaseOf(topic) !== phase || leader !== cut.leader || !leader.knowsCommittedEnd) continue
      // No transaction coordinator waits for these markers.
      if (log.highWatermark < leader.missedMarkersEnd) continue
      cut.endOffset = log.highWatermark
      cut.stableOffset = log.lastStableOffset
      cut.lastEpoch = log.epochs.epochAt(cut.endOffset - 1)
    }
  }

  /** Throws WeirError unless this broker has led the mirrored partition since the cut. */
  transactionsOf(key: string): CopiedTransactions {
    const cut = this.partitions.get(key)
    const transactions = cut?.leader.copies?.transactions
    if (transactions && cut.partition.leader === cut.leader && cut.endOffset >= 0) return transactions
    throw weirError('NOT_LEADER_OR_FOLLOWER', 'the leader of one of its partitions has changed or is not ready')
  }

  unwatch(): void {
    for (const { leader } of this.partitions.values()) leader.copies?.transactions?.unwatch()
  }

  /** Returns the holds that have lasted until now. */
  release(): readonly CommitHold[] {
    if (this.#holdExpiry !== undefined) this.#timers.cancel(this.#holdExpiry)
    return this.#holds.filter((hold) => hold.release())
  }

  close(): void {
    this.isClosed = true
    this.#timers.cancel(this.#expiry)
    this.release()
    this.unwatch()
    for (const { pin } of this.partitions.values()) pin.release()
    this.partitions.clear()
  }
}
