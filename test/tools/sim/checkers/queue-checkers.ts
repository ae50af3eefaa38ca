// Combines the checkers of one queue.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { CommittedLog } from './committed-log.ts'
import { DeliveryLimits } from './delivery-limits.ts'
import { DueTimes } from './due-times.ts'
import { JobCensus } from './job-census.ts'
import type { JobHistories, RecordLock } from './job-histories.ts'
import { JobLedger } from './job-ledger.ts'
import { JobLosses } from './job-losses.ts'
import { KeyHolders } from './key-holders.ts'
import { KeyOrder } from './key-order.ts'
import { Overtaking } from './overtaking.ts'
import { QueueHistory } from './queue-history.ts'

export class QueueCheckers {
  readonly jobs: JobHistories
  readonly history: QueueHistory
  readonly dueTimes: DueTimes
  readonly census: JobCensus
  readonly losses: JobLosses
  readonly ledger: JobLedger
  readonly limits = new DeliveryLimits()
  /** Undefined unless the queue is ordered. */
  readonly keyHolders: KeyHolders | undefined
  readonly #keyOrder: KeyOrder | undefined
  readonly #overtaking = new WeakMap<object, Overtaking>()

  constructor(jobs: JobHistories, isOrdered: boolean, blocksOnDead = false) {
    this.jobs = jobs
    this.ledger = new JobLedger(jobs)
    this.history = new QueueHistory(jobs, this.ledger)
    this.dueTimes = new DueTimes(jobs)
    this.census = new JobCensus(jobs, this.dueTimes)
    this.losses = new JobLosses(jobs)
    this.keyHolders = isOrdered ? new KeyHolders(jobs) : undefined
    this.#keyOrder = isOrdered ? new KeyOrder(jobs, blocksOnDead) : undefined
  }

  /** `leader` identifies one leadership of the partition. */
  overtakingOn(log: CommittedLog, leader: object): Overtaking {
    const isOrdered = this.#keyOrder !== undefined
    return getOrCreate(this.#overtaking, leader, () => new Overtaking(this.jobs, this.dueTimes, log, isOrdered))
  }

  /** Reports an operator's retry, which can take effect until the returned function is called. */
  retrying(log: CommittedLog, offset: number): () => void {
    const job = this.jobs.of(log, offset)
    job.retriesInProgress++
    this.history.retried(log, offset)
    return () => {
      job.retriesInProgress--
      this.history.retried(log, offset)
    }
  }

  /** See `QueueHistory.acquired`. */
  acquired(log: CommittedLog, offset: number, lock: RecordLock): () => void {
    if (this.jobs.of(log, offset).retriesInProgress > 0) this.history.retried(log, offset)
    const checkers = [this.keyHolders, this.history, this.#keyOrder, this.dueTimes]
    const confirms = checkers.map((checker) => checker?.acquired(log, offset, lock))
    return () => {
      for (const confirm of confirms) confirm?.()
    }
  }
}
