// Lets transactions commit the offsets of a group member.
//
// A transaction may contain the results of any record that has been delivered but not committed. The transaction must
// therefore fail if the partition of such a record was revoked, because the next owner will process the record again.

import { weirError } from '../../lib/base/error-code.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import type { Transaction } from '../../lib/rpc/messages.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { GroupOffsets } from '../group/group-offsets.ts'

/** The offsets of one consumer in one transaction. */
export interface TransactionOffsets {
  /** True if committing these offsets would also mark records from earlier polls as consumed. */
  readonly includesEarlierPolls: boolean
  /**
   * Adds the offsets to the transaction. Rejects if the offsets are stale. Resolves with false if there are no offsets
   * to add.
   */
  commit(transaction: Transaction, deadlineMs: number): Promise<boolean>
  /** Must be called once when the transaction has completed. After an abort, the records are redelivered. */
  settle(isCommitted: boolean): Promise<void>
}

export interface MemberTransactionsEvents {
  /** Called when a transaction has been committed or aborted. */
  ended(): void
  /** Called if the committed offsets could not be fetched after an abort, leaving the member's positions unknown. */
  failed(error: unknown): void
}

export class MemberTransactions {
  readonly #offsets: GroupOffsets
  readonly #events: MemberTransactionsEvents
  #open = 0
  #hasEarlierPolls = false
  #hasExitedLoop = false
  #hasWarned = false
  #isLeaving = false
  /**
   * A partition that was revoked while it had uncommitted records, if any. Aborting a transaction clears this field.
   */
  #revoked: FetchedPartition | undefined

  constructor(offsets: GroupOffsets, events: MemberTransactionsEvents) {
    this.#offsets = offsets
    this.#events = events
  }

  /** True while a transaction includes offsets of this member. */
  get isOpen(): boolean {
    return this.#open > 0
  }

  /** Must be called at the start of each poll. */
  notePoll(): void {
    this.#hasEarlierPolls ||= this.#offsets.isProcessing
  }

  /**
   * Called when a `for await` loop exits early. The loop's current record will be redelivered. It is unknown whether
   * the application processed that record. A call to `send` in the last iteration is no proof, because that call may
   * have sent output for an earlier record.
   */
  noteLoopExit(): void {
    this.#hasExitedLoop = true
  }

  noteRevoked(partition: FetchedPartition): void {
    if (this.#offsets.hasUncommittedRecords(partition)) this.#revoked = partition
  }

  /**
   * Called when the member starts to leave the group. If records are still being processed, an open transaction must
   * fail, because it may contain only part of the output for those records. Committing the offsets of those records
   * could lose output, and omitting the offsets could duplicate output.
   */
  noteLeaving(): void {
    this.#isLeaving = true
    for (const partition of this.#offsets.processing) this.noteRevoked(partition)
  }

  /**
   * Captures the consumer's current positions for a transaction to commit. If the same transaction has already captured
   * positions, pass them as `earlier`. The result replaces them.
   */
  take(earlier: TransactionOffsets | undefined): TransactionOffsets {
    if (this.#hasExitedLoop && !this.#hasWarned) {
      this.#hasWarned = true
      emitWarning(
        'WEIR_UNCOMMITTED_RECORD',
        'commitOffsets: a `for await` loop exited early, so its last record will be redelivered. If that record was ' +
          'already processed, its results will be duplicated. To avoid this, call `commitOffsets` inside the loop, ' +
          'between processing the record and `break`. Alternatively, use `poll`'
      )
    }
    const { positions } = this.#offsets
    // From here on, the outcome of the transaction determines whether these records are redelivered.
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
          `${this.#revoked.topic}-${this.#revoked.partition} was revoked before the offsets of its consumed records were committed`,
          this.#isLeaving
            ? 'the records will be redelivered to the next owner of the partition; ' +
                'to avoid this, commit the offsets of all consumed records before `close`'
            : 'poll again to get all uncommitted records; to avoid this error, call `commitOffsets` after each poll'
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
