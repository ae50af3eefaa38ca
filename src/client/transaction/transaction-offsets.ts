// Lets transactions commit the offsets of a group member.
//
// A transaction may contain the results of any record that was delivered and is not committed. It must therefore fail
// when the partition of such a record was revoked: the next owner reads that record again.

import { weirError } from '../../base/error-code.ts'
import { emitWarning } from '../../os/warning.ts'
import type { Transaction } from '../../rpc/messages.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { GroupOffsets } from '../group/group-offsets.ts'

/** The offsets of one consumer in one transaction. */
export interface TransactionOffsets {
  /** True when they also cover uncommitted records from before the latest poll. */
  readonly includesEarlierPolls: boolean
  /** Resolves with false when there was nothing to commit. Rejects when they cannot be a part of the transaction. */
  commit(transaction: Transaction, deadlineMs: number): Promise<boolean>
  /** Call it once when the transaction has ended. After an abort the records are redelivered. */
  settle(isCommitted: boolean): Promise<void>
}

export interface MemberTransactionsEvents {
  /** A transaction has ended. */
  ended(): void
  /** The committed offsets could not be fetched after an abort, so the positions of the member are unknown. */
  failed(error: unknown): void
}

export class MemberTransactions {
  readonly #offsets: GroupOffsets
  readonly #events: MemberTransactionsEvents
  #open = 0
  #hasEarlierPolls = false
  #wasLoopLeft = false
  #hasWarned = false
  #isLeaving = false
  /** A partition that was revoked with uncommitted records since the last abort. */
  #revoked: FetchedPartition | undefined

  constructor(offsets: GroupOffsets, events: MemberTransactionsEvents) {
    this.#offsets = offsets
    this.#events = events
  }

  /** True while a transaction includes offsets of this member. */
  get isOpen(): boolean {
    return this.#open > 0
  }

  /** Call it at the start of each poll. */
  notePoll(): void {
    this.#hasEarlierPolls ||= this.#offsets.isProcessing
  }

  /**
   * A `for await` loop was left at a record, which is redelivered. Whether the program processed it cannot be known:
   * a send in that iteration may be the record's result, or the result of the records before it.
   */
  noteLoopLeft(): void {
    this.#wasLoopLeft = true
  }

  noteRevoked(partition: FetchedPartition): void {
    if (this.#offsets.hasUncommittedRecords(partition)) this.#revoked = partition
  }

  /**
   * A transaction may contain the results of some, all or none of the records that are being processed. Committing
   * their offsets could lose records and omitting them could duplicate records, so it has to fail.
   */
  noteLeaving(): void {
    this.#isLeaving = true
    for (const partition of this.#offsets.processing) this.noteRevoked(partition)
  }

  /** Takes the current positions for a transaction. The result replaces `earlier`, from the same transaction. */
  take(earlier: TransactionOffsets | undefined): TransactionOffsets {
    if (this.#wasLoopLeft && !this.#hasWarned) {
      this.#hasWarned = true
      emitWarning(
        'WEIR_UNCOMMITTED_RECORD',
        'commitOffsets: the record at which a `for await` loop was left is ' +
          'redelivered, so its results are duplicated if it was processed; call `commitOffsets` inside the loop, after ' +
          'processing the record and before `break`, or use `poll`'
      )
    }
    const { positions } = this.#offsets
    // From here on the outcome of the transaction decides whether these records are redelivered.
    this.#offsets.markProcessed()
    if (earlier === undefined) this.#open++
    const includesEarlierPolls = this.#hasEarlierPolls
    this.#hasEarlierPolls = false
    return {
      includesEarlierPolls,
      commit: async (transaction, deadlineMs) => {
        if (this.#revoked === undefined) return this.#offsets.commitIn(transaction, positions, deadlineMs)
        throw weirError(
          'STALE_MEMBER_EPOCH',
          `${this.#revoked.topic}-${this.#revoked.partition} was revoked before its delivered records were committed`,
          this.#isLeaving
            ? 'its next owner gets them; to avoid this, commit the last poll before `close`'
            : 'poll again to get all uncommitted records; call `commitOffsets` after each poll to avoid this'
        )
      },
      settle: async (isCommitted) => {
        if (isCommitted) this.#offsets.markCommitted(positions)
        else {
          await this.#offsets.rewindToCommitted().catch((error: unknown) => {
            this.#events.failed(error)
          })
          this.#revoked = undefined
        }
        this.#open--
        this.#events.ended()
      }
    }
  }
}
