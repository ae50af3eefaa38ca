// Checks the transactional batches and markers in each partition against the committed records of the coordinators.

import type { TransactionState } from '../../../../broker/transaction/transaction-records.ts'
import type { ProducerBatch } from './producer-state-model.ts'

const nameOf = (producerId: number, epoch: number) => `producer ${producerId} in epoch ${epoch}`

export class TransactionDecisions {
  readonly #fail: (what: string) => void
  readonly #registered = new Set<string>()
  readonly #decided = new Map<string, string>()
  /**
   * The commit and abort decisions of producers that do not use KIP-890. Such a producer runs several transactions in
   * the same epoch.
   */
  readonly #sharedDecisions = new Set<string>()
  /**
   * The batches that are checked at the end of the run. They cannot be checked earlier, because the checker may see a
   * batch before it sees the matching record in the coordinator's log.
   */
  readonly #batches: { readonly log: string; readonly batch: ProducerBatch }[] = []

  constructor(fail: (what: string) => void) {
    this.#fail = fail
  }

  /** Records a transaction state whose log record is below the high watermark of a coordinator's log. */
  replicated(
    state: Pick<TransactionState, 'producerId' | 'producerEpoch' | 'status' | 'partitions'> &
      Partial<Pick<TransactionState, 'bumpsEpoch' | 'startMs'>>
  ): void {
    const name = nameOf(state.producerId, state.producerEpoch)
    if (state.status === 'Ongoing') {
      for (const [topic, ids] of state.partitions) for (const id of ids) this.#registered.add(`${name} ${topic}-${id}`)
    } else if (state.status === 'PrepareCommit' || state.status === 'PrepareAbort') {
      const decision = state.status === 'PrepareCommit' ? 'COMMIT' : 'ABORT'
      const sharesEpoch = state.bumpsEpoch === false
      const key = sharesEpoch ? `${name} since ${state.startMs}` : name
      if ((this.#decided.get(key) ?? decision) !== decision) this.#fail(`T4: ${key} is both committed and aborted`)
      this.#decided.set(key, decision)
      if (sharesEpoch) this.#sharedDecisions.add(`${name} ${decision}`)
    }
  }

  /** Tracks a batch that a leader has appended to its log, even if the batch has not been replicated. */
  appended(log: string, batch: ProducerBatch): void {
    if (batch.kind !== 'idempotent' && batch.kind !== 'published') this.#batches.push({ log, batch })
  }

  checkAtEnd(): void {
    for (const {
      batch: { base, epoch, kind, producerId },
      log
    } of this.#batches) {
      const name = nameOf(producerId, epoch)
      if (kind === 'transactional') {
        if (this.#registered.has(`${name} ${log}`)) continue
        this.#fail(`T10: the batch at ${log}@${base} is in a partition not added to the transaction of ${name}`)
      } else if (this.#decided.get(name) !== kind && !this.#sharedDecisions.has(`${name} ${kind}`)) {
        this.#fail(
          `T4: ${log} has marker ${kind} for ${name} at ${base}, expected ${this.#decided.get(name) ?? 'none'}`
        )
      }
    }
  }
}
