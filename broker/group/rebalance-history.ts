// Records the most recent rebalances of a group, to help operators diagnose a group that keeps rebalancing.

import type { Clock, Metrics } from '../../src/lib/ports.ts'
import { stringBytes } from '../coordinator/heap-size.ts'
import type { RebalanceSummary, RebalanceCause } from './requests.ts'

const HISTORY_MAX = 20
const ENTRY_BYTES = 200

export class RebalanceHistory {
  readonly #clock: Clock
  readonly #metrics: Metrics
  readonly #completed: RebalanceSummary[] = []
  #current: (Omit<RebalanceSummary, 'durationMs' | 'epoch' | 'members'> & { readonly startMs: number }) | undefined

  constructor({ clock, metrics }: { readonly clock: Clock; readonly metrics: Metrics }) {
    this.#clock = clock
    this.#metrics = metrics
  }

  /** An estimate of the memory that the history uses. */
  get bytes(): number {
    return this.#completed.reduce((sum, { memberId }) => sum + ENTRY_BYTES + stringBytes(memberId), 0)
  }

  /** Records the start of a rebalance. Does nothing if a rebalance is already in progress. */
  begin(cause: RebalanceCause, memberId: string): void {
    this.#current ??= { startedMs: this.#clock.wallMs(), startMs: this.#clock.monotonicMs(), cause, memberId }
  }

  end(epoch: number, members: number): void {
    if (this.#current === undefined) return
    const { startMs, ...begun } = this.#current
    this.#current = undefined
    const durationMs = this.#clock.monotonicMs() - startMs
    this.#metrics.count('weir_group_rebalances_total')
    this.#metrics.observe('weir_group_rebalance_ms', durationMs)
    this.#completed.push({ ...begun, durationMs: Math.round(durationMs), epoch, members })
    if (this.#completed.length > HISTORY_MAX) this.#completed.shift()
  }

  /** Returns the recorded rebalances, oldest first, including the one in progress. */
  list(epoch: number, members: number): readonly RebalanceSummary[] {
    if (this.#current === undefined) return [...this.#completed]
    const { startMs: _startMs, ...begun } = this.#current
    return [...this.#completed, { ...begun, durationMs: -1, epoch, members }]
  }
}
