// Derives the expected producer and transaction state from the batches of one log, and checks that producer epochs and
// sequence numbers are in order.

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'

export interface ProducerBatch {
  readonly producerId: number
  readonly epoch: number
  readonly base: number
  readonly next: number
  /** The sequence number of the first record, or -1 for markers and for batches written by a coordinator. */
  readonly sequence: number
  /** A `published` batch comes from `Records.Publish`, which starts each epoch at a checksum of the request. */
  readonly kind: 'idempotent' | 'published' | 'transactional' | 'COMMIT' | 'ABORT'
}

export type BrokerProducerState = Pick<PartitionLog, 'highWatermark' | 'lastStableOffset'> & {
  readonly aborted: Pick<PartitionLog['producers']['aborted'], 'within'>
  /** Returns true if the broker knows that it may have evicted the producer. */
  readonly mayHaveEvicted?: (id: number, epoch: number) => boolean
  readonly activeProducers: readonly Pick<
    PartitionLog['producers']['active'][number],
    'producerId' | 'producerEpoch' | 'lastSequence' | 'currentTxnStartOffset'
  >[]
}

/** The offset range of one transaction. `marker` is Infinity while the transaction is open. */
interface TransactionSpan {
  readonly producerId: number
  readonly first: number
  marker: number
  isAborted: boolean
}
interface ExpectedProducerState {
  epoch: number
  lastSequence: number
  open: TransactionSpan | undefined
}

export class ProducerStateModel {
  readonly #fail: (what: string) => void
  readonly #producers = new Map<number, ExpectedProducerState>()
  /** All transactions, ordered by first offset. */
  readonly #spans: TransactionSpan[] = []

  constructor(fail: (what: string) => void) {
    this.#fail = fail
  }

  add({ base, epoch, kind, next, producerId, sequence }: ProducerBatch): void {
    const fail = (rule: string, what: string) => {
      this.#fail(`${rule}: producer ${producerId} at offset ${base} ${what}`)
    }
    // The first batch of a producer may have any sequence number.
    const known = this.#producers.get(producerId) ?? {
      epoch,
      lastSequence: Math.max(sequence - 1, -1),
      open: undefined
    }
    this.#producers.set(producerId, known)
    if (epoch < known.epoch) fail('I5', `has epoch ${epoch} after ${known.epoch}`)
    if (kind === 'COMMIT' || kind === 'ABORT') {
      if (known.open !== undefined) Object.assign(known.open, { marker: base, isAborted: kind === 'ABORT' })
      known.open = undefined
    } else if (known.open !== undefined && epoch > known.epoch) {
      fail('T6', `writes with epoch ${epoch} into the transaction of epoch ${known.epoch}`)
    } else if (known.open === undefined && kind === 'transactional') {
      known.open = { producerId, first: base, marker: Infinity, isAborted: false }
      this.#spans.push(known.open)
    }
    if (epoch !== known.epoch) Object.assign(known, { epoch, lastSequence: kind === 'published' ? sequence - 1 : -1 })
    if (sequence < 0) return
    if (sequence !== known.lastSequence + 1) {
      fail(sequence <= known.lastSequence ? 'I1' : 'I2', `has sequence ${sequence} after ${known.lastSequence}`)
    }
    known.lastSequence = sequence + next - base - 1
  }

  /** Compares the derived state with the broker's state. Call it only after all batches of the log have been added. */
  compare(log: BrokerProducerState): void {
    const active = new Map(log.activeProducers.map((one) => [one.producerId, one]))
    if (active.size > this.#producers.size) this.#fail('I4: the broker has state for producers that are not in the log')
    for (const [id, { epoch, lastSequence, open }] of this.#producers) {
      const known = active.get(id)
      const first = open?.first ?? -1
      // A marker brings an evicted producer back without its sequence.
      const isForgotten = known === undefined || (known.producerEpoch === epoch && known.lastSequence < 0)
      if (isForgotten && open === undefined && log.mayHaveEvicted?.(id, epoch) === true) continue
      if (
        known?.producerEpoch !== epoch ||
        known.lastSequence !== lastSequence ||
        known.currentTxnStartOffset !== first
      ) {
        this.#fail(
          `I4: the log gives producer ${id} epoch ${epoch}, sequence ${lastSequence} and transaction start ${first}, ` +
            `but the broker has ${JSON.stringify(known)}`
        )
      }
    }
    const { aborted, highWatermark, lastStableOffset } = log
    const stable = Math.min(highWatermark, this.#spans.find(({ marker }) => marker >= highWatermark)?.first ?? Infinity)
    if (lastStableOffset !== stable) this.#fail(`T3: the last stable offset is ${lastStableOffset}, expected ${stable}`)
    for (const { first, isAborted, producerId } of this.#spans) {
      if (aborted.within(first, first + 1).some((one) => one.producerId === producerId) === isAborted) continue
      this.#fail(`T9: the transaction at offset ${first} is wrongly reported as ${isAborted ? 'not ' : ''}aborted`)
    }
  }
}
