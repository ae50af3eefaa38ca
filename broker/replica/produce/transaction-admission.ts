// Holds back the first batch of a transaction until the coordinator confirms that the partition is part of the
// transaction. The coordinator writes markers only to the partitions that it knows about. Without this check, a
// transaction could stay open in this partition forever. The producer's later batches are queued after the first.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../../src/lib/base/producer-id-and-epoch.ts'
import { INTERNAL_ERROR } from '../../../src/lib/error-boundary.ts'
import type { LogProducers } from '../../log/log-producers.ts'

/** The transaction-related fields of a produce request. */
export interface TransactionName {
  readonly transactionalId: string
  /**
   * True if the client has already added the partition to the transaction. False if the partition leader must add it,
   * as in KIP-890.
   */
  readonly verifyOnly: boolean
  /** True if a producer that is unknown to the partition must start at sequence 0. */
  readonly startsAtZero?: boolean
}

export interface VerifyingLeader {
  readonly epoch: number
  /** Called once the coordinator has accepted the partition. See broker/transaction/joined-epochs.ts. */
  check(joinedEpoch: number): Fault | undefined
}

/**
 * Asks the transaction coordinator to add or verify the partition. Resolves with an error if the producer may not
 * write. Never rejects.
 */
export type AddOrVerifyPartition = (
  name: TransactionName,
  producer: ProducerIdAndEpoch,
  topicPartition: { readonly topic: string; readonly topicId?: string; readonly partition: number },
  leader?: VerifyingLeader
) => Promise<Fault | undefined>

type Admit = (error: Fault | undefined) => void

/** Detects whether a transaction completes while one of its batches is waiting. */
export interface TransactionGuard {
  /**
   * Call this once, in the same tick as the append. Returns an error if the transaction has completed since this guard
   * was created.
   */
  release(): Fault | undefined
}

interface PendingVerification {
  readonly producerEpoch: number
  readonly waiting: Admit[]
}

interface GuardedBatch extends ProducerIdAndEpoch {
  hasEnded: boolean
}

const TRANSACTION_ENDED = fault(
  'INVALID_TXN_STATE',
  'the transaction ended before this batch was written',
  'begin a new transaction'
)

export class TransactionAdmission {
  readonly #producers: LogProducers
  /** The verifications in progress, keyed by producer ID. */
  readonly #verifications = new Map<number, PendingVerification>()
  readonly #guarded = new Set<GuardedBatch>()

  constructor(producers: LogProducers) {
    this.#producers = producers
  }

  mustWait({ producerEpoch, producerId }: ProducerIdAndEpoch): boolean {
    return (
      this.#verifications.has(producerId) ||
      !this.#producers.transactions.has(producerId) ||
      this.#producers.find(producerId)?.epoch !== producerEpoch
    )
  }

  /**
   * Calls `verify`, or joins a verification in progress, and then calls `admit` in FIFO order. `admit` must not throw.
   * Rejects if `verify` rejects.
   */
  async run(producer: ProducerIdAndEpoch, verify: () => Promise<Fault | undefined>, admit: Admit): Promise<void> {
    const { producerEpoch, producerId } = producer
    const known = this.#verifications.get(producerId)
    if (known?.producerEpoch === producerEpoch) {
      known.waiting.push(admit)
      return
    }
    const verification: PendingVerification = { producerEpoch, waiting: [admit] }
    this.#verifications.set(producerId, verification)
    const guard = this.guard(producer)
    let error: Fault | undefined = INTERNAL_ERROR
    try {
      error = await verify()
    } finally {
      const endedError = guard.release()
      if (this.#verifications.get(producerId) === verification) this.#verifications.delete(producerId)
      for (const waiting of verification.waiting) waiting(error ?? endedError)
    }
  }

  /**
   * Returns a guard for a transactional batch that cannot be appended immediately. Every such batch needs one, because
   * its transaction may complete during the wait. The guard detects that case.
   */
  guard({ producerEpoch, producerId }: ProducerIdAndEpoch): TransactionGuard {
    const guarded: GuardedBatch = { producerId, producerEpoch, hasEnded: false }
    this.#guarded.add(guarded)
    return {
      release: () => {
        this.#guarded.delete(guarded)
        return guarded.hasEnded ? TRANSACTION_ENDED : undefined
      }
    }
  }

  /**
   * Called after a marker is appended. A batch of the completed transaction may still be waiting to be appended, for
   * example during verification. Such a batch must be rejected. If the marker bumped the producer epoch, the log
   * rejects the batch. Otherwise this method marks the batch for rejection.
   */
  onMarkerAppended({ producerEpoch, producerId }: ProducerIdAndEpoch, raisesEpoch: boolean): void {
    // If the marker bumped the epoch, the waiting batches can be left alone. The log rejects batches of earlier epochs,
    // and batches of the new epoch belong to the next transaction.
    if (raisesEpoch) return
    for (const guarded of this.#guarded) {
      if (guarded.producerId === producerId && guarded.producerEpoch === producerEpoch) guarded.hasEnded = true
    }
    // A batch that arrives from now on needs its own verification.
    if (this.#verifications.get(producerId)?.producerEpoch === producerEpoch) this.#verifications.delete(producerId)
  }
}
