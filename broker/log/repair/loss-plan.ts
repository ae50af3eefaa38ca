// Decides which transaction markers take the place of lost offsets.
//
// A transaction that is open where a lost range begins may have ended inside it. Without a marker there, the producer's
// next marker would decide it. Complete producer state still knows the outcome. Otherwise the transaction is aborted,
// because losing its records is safer than exposing aborted ones.

import { weirError } from '../../../src/lib/base/error-code.ts'
import {
  baseOffset,
  isControl,
  isTransactional,
  lastOffset,
  partitionLeaderEpoch,
  producerEpoch,
  producerId
} from '../../../src/lib/records/batch.ts'
import { COPIED_COORDINATOR_EPOCH, markerAt } from '../../../src/lib/records/record.ts'
import type { ProducerEntry } from '../../../src/lib/storage/producer-snapshot.ts'
import type { ProducerState } from '../producer/producer-state.ts'
import type { LostRange, SubstituteMarker, Substitution } from './substitutes.ts'

export interface LossPlan {
  /** One for each lost range. */
  readonly substitutions: readonly Substitution[]
  /** If the lost ranges have too few offsets for all markers, a transaction's last intact batch makes room for its own. */
  readonly overwrites: readonly Substitution[]
  /** The transactions that are aborted although they may have committed. */
  readonly abortedTransactions: readonly { readonly producerId: number; readonly firstOffset: number }[]
}

interface Transaction {
  readonly producer: Omit<SubstituteMarker, 'type'>
  readonly firstOffset: number
  /** Undefined if all of its batches precede the local log. */
  readonly lastBatch?: LostRange
}

/** A transaction that is open at the start of a lost range. */
interface Interruption extends Transaction {
  readonly outcome: SubstituteMarker['type']
  /** The lost ranges before the producer's next batch. */
  readonly places: Substitution[]
}

/** Receives the batches and lost ranges of a log in offset order. */
export class LossPlanner {
  readonly #producers: ProducerState
  readonly #open = new Map<number, Transaction>()
  /** The interruptions whose producer's next batch has not been seen. */
  readonly #undecided = new Map<number, Interruption>()
  /** The other interruptions that need a marker. */
  readonly #unmarked: Interruption[] = []
  readonly #substitutions: Substitution[] = []
  readonly #overwrites: Substitution[] = []
  readonly #aborted = new Map<number, LossPlan['abortedTransactions'][number]>()

  /** `inherited` lists the open transactions that began before the local log. */
  constructor(producers: ProducerState, inherited: readonly ProducerEntry[]) {
    this.#producers = producers
    for (const entry of inherited) {
      const producer = markerFields(
        entry.producerId,
        entry.producerEpoch,
        entry.coordinatorEpoch === COPIED_COORDINATOR_EPOCH
      )
      this.#open.set(entry.producerId, { producer, firstOffset: entry.currentTxnFirstOffset })
    }
  }

  /** True if the plan depends on later batches. */
  get isUndecided(): boolean {
    return this.#undecided.size > 0
  }

  addBatch(bytes: Uint8Array, at: number): void {
    if (!isTransactional(bytes, at)) return
    const id = producerId(bytes, at)
    const fromOffset = baseOffset(bytes, at)
    const isCopied = partitionLeaderEpoch(bytes, at) < this.#producers.firstLocalEpoch
    const producer = markerFields(id, producerEpoch(bytes, at), isCopied)
    const interruption = this.#undecided.get(id)
    if (interruption !== undefined) {
      this.#undecided.delete(id)
      const next = isControl(bytes, at) ? markerAt(bytes, at)?.type : this.#outcomeAt(id, fromOffset)
      // After a promotion, the id of a copied producer can pass to a local one, whose markers do not apply to it.
      const isSameProducer = producer.coordinatorEpoch === interruption.producer.coordinatorEpoch
      if (next !== interruption.outcome || !isSameProducer) {
        this.#open.delete(id)
        this.#unmarked.push(interruption)
      }
    }
    if (isControl(bytes, at)) return void this.#open.delete(id)
    const firstOffset = this.#open.get(id)?.firstOffset ?? fromOffset
    this.#open.set(id, { producer, firstOffset, lastBatch: { fromOffset, toOffset: lastOffset(bytes, at) + 1 } })
  }

  addLostRange(range: LostRange): void {
    const substitution = { ...range, markers: [] }
    this.#substitutions.push(substitution)
    for (const [id, transaction] of this.#open) {
      const outcome = this.#outcomeAt(id, transaction.lastBatch?.fromOffset ?? transaction.firstOffset)
      if (outcome === 'open' || this.#undecided.has(id)) continue
      if (outcome === 'unknown') this.#giveUp(transaction)
      this.#undecided.set(id, { ...transaction, outcome: outcome === 'COMMIT' ? outcome : 'ABORT', places: [] })
    }
    for (const { places } of this.#undecided.values()) places.push(substitution)
  }

  finish(): LossPlan {
    // A transaction without a local batch comes first, because it cannot make room for its marker.
    const hasBatch = ({ lastBatch }: Interruption) => Number(lastBatch !== undefined)
    const all = [...this.#unmarked, ...this.#undecided.values()].sort((a, b) => hasBatch(a) - hasBatch(b))
    for (const interruption of all) this.#placeMarker(interruption)
    return {
      substitutions: this.#substitutions,
      overwrites: this.#overwrites,
      abortedTransactions: [...this.#aborted.values()]
    }
  }

  #outcomeAt(id: number, offset: number): SubstituteMarker['type'] | 'open' | 'unknown' {
    const { aborted, isComplete, transactions } = this.#producers
    if (!isComplete) return 'unknown'
    if ((transactions.firstOffsetOf(id) ?? Infinity) <= offset) return 'open'
    return aborted.has(id, offset) ? 'ABORT' : 'COMMIT'
  }

  #placeMarker(interruption: Interruption): void {
    const { firstOffset, lastBatch, outcome, places, producer } = interruption
    const place = places.find(({ fromOffset, markers, toOffset }) => markers.length < toOffset - fromOffset)
    if (place !== undefined) place.markers.push({ ...producer, type: outcome })
    else if (lastBatch !== undefined) {
      this.#giveUp(interruption)
      const markers = firstOffset < lastBatch.fromOffset ? [{ ...producer, type: 'ABORT' as const }] : []
      this.#overwrites.push({ ...lastBatch, markers })
    } else {
      const { toOffset } = places.at(-1)!
      throw weirError(
        'INVALID_REQUEST',
        `the lost offsets have no room for the marker of producer ${producer.producerId}, whose transaction began before the local log`,
        `give up all records before offset ${toOffset} with \`weir topic trim\``
      )
    }
  }

  #giveUp({ firstOffset, producer }: Transaction): void {
    this.#aborted.set(firstOffset, { producerId: producer.producerId, firstOffset })
  }
}

/** The marker must fence neither the producer nor its coordinator. */
function markerFields(id: number, epoch: number, isCopied: boolean): Transaction['producer'] {
  return { producerId: id, producerEpoch: epoch, coordinatorEpoch: isCopied ? COPIED_COORDINATOR_EPOCH : 0 }
}
