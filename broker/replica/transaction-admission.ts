// Lets the first batch of a transaction into a partition once the coordinator has the partition on its list: only then
// will there be a marker that ends it. Later batches of the producer wait behind the first.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import { INTERNAL_ERROR } from '../../src/error-boundary.ts'
import type { PartitionLog } from '../log/partition-log.ts'

/** A transaction as a produce request names it. */
export interface TransactionName {
  readonly transactionalId: string
  /** True if the client has already added the partition to the transaction. With KIP-890 the leader adds it. */
  readonly verifyOnly: boolean
  /** Even a producer that the partition does not know must begin with sequence 0. */
  readonly startsAtZero?: boolean
}

/** Asks the coordinator of a transaction. Resolves with why the producer may not write; never rejects. */
export type AddOrVerifyPartition = (
  name: TransactionName,
  producer: ProducerIdAndEpoch,
  place: { readonly topic: string; readonly partition: number }
) => Promise<Fault | undefined>

type Admit = (refused: Fault | undefined) => void

/** Watches for the end of a transaction while one of its batches waits. */
export interface TransactionGuard {
  /** Call it once, in the turn of the append. Returns an error if the transaction has ended meanwhile. */
  release(): Fault | undefined
}

interface Asking {
  readonly producerEpoch: number
  readonly waiting: Admit[]
}

interface Guarded extends ProducerIdAndEpoch {
  hasEnded: boolean
}

const LATE = fault('INVALID_TXN_STATE', 'the transaction ended before this batch was written', 'begin another one')

export class TransactionAdmission {
  readonly #log: Pick<PartitionLog, 'transactions' | 'producer'>
  /** By producer id. */
  readonly #asking = new Map<number, Asking>()
  readonly #guarded = new Set<Guarded>()

  constructor(log: Pick<PartitionLog, 'transactions' | 'producer'>) {
    this.#log = log
  }

  mustWait({ producerEpoch, producerId }: ProducerIdAndEpoch): boolean {
    return (
      this.#asking.has(producerId) ||
      !this.#log.transactions.has(producerId) ||
      this.#log.producer(producerId)?.epoch !== producerEpoch
    )
  }

  /** Calls `admit` later, in the order of the calls; it must not throw. Rejects when `ask` does. */
  async run(producer: ProducerIdAndEpoch, ask: () => Promise<Fault | undefined>, admit: Admit): Promise<void> {
    const { producerEpoch, producerId } = producer
    const known = this.#asking.get(producerId)
    if (known?.producerEpoch === producerEpoch) {
      known.waiting.push(admit)
      return
    }
    const asking: Asking = { producerEpoch, waiting: [admit] }
    this.#asking.set(producerId, asking)
    const guard = this.guard(producer)
    let refused: Fault | undefined = INTERNAL_ERROR
    try {
      refused = await ask()
    } finally {
      const late = guard.release()
      if (this.#asking.get(producerId) === asking) this.#asking.delete(producerId)
      for (const waiting of asking.waiting) waiting(refused ?? late)
    }
  }

  /** Every wait between the arrival of a transactional batch and its append needs a guard. */
  guard({ producerEpoch, producerId }: ProducerIdAndEpoch): TransactionGuard {
    const guarded: Guarded = { producerId, producerEpoch, hasEnded: false }
    this.#guarded.add(guarded)
    return {
      release: () => {
        this.#guarded.delete(guarded)
        return guarded.hasEnded ? LATE : undefined
      }
    }
  }

  /** A marker was appended. With the epoch of the producer itself it may overtake a batch that waits here. */
  ended({ producerEpoch, producerId }: ProducerIdAndEpoch, raisesEpoch: boolean): void {
    // The log rejects batches of earlier epochs, and those of the raised epoch belong to the next transaction.
    if (raisesEpoch) return
    for (const guarded of this.#guarded) {
      if (guarded.producerId === producerId && guarded.producerEpoch === producerEpoch) guarded.hasEnded = true
    }
    // A batch that arrives from now on needs its own verification.
    if (this.#asking.get(producerId)?.producerEpoch === producerEpoch) this.#asking.delete(producerId)
  }
}
