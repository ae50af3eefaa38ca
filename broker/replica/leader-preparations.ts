// Holds back an elected leader until its log is ready, for example while it is restored from the bucket. Meanwhile the
// replica serves neither clients nor followers, and other partitions are not delayed.

import { sleep } from '../../src/lib/base/async.ts'
import { backoffMs, retry } from '../../src/lib/base/retry.ts'
import type { Ports } from '../../src/lib/ports.ts'
import type { Partition } from './partition.ts'

const RETRY_BACKOFF = { firstMs: 50, maxMs: 2_000 }

/** One attempt to prepare a log, in one leader epoch. */
export interface PreparationRun {
  readonly partition: Partition
  /** Aborted when the replica gets another role or epoch, goes offline or is removed. */
  readonly signal: AbortSignal
  /**
   * Runs `act` unless `signal` is aborted, and resolves with false if it is aborted by then. Every change to the log
   * must go through here. The next role waits for `act`, so it must not wait for the network.
   */
  change(act: () => unknown): Promise<boolean>
}

export interface LeaderPreparation {
  /** Called at every election, and again before each attempt. It must be cheap. */
  isNeeded(partition: Partition): boolean
  /** A rejection is retried with a backoff. The log has not begun the new leader epoch yet. */
  prepare(run: PreparationRun): Promise<void>
}

export class LeaderPreparations {
  /** The preparations, in the order in which they run. Add them before the first metadata is applied. */
  readonly all: LeaderPreparation[] = []
  /** The latest error of each partition whose preparation is being retried. */
  readonly failures = new Map<Partition, string>()
  /** The errors behind `failures`, until an attempt changes the log. */
  readonly obstacles = new WeakMap<Partition, unknown>()
  readonly #ports: Pick<Ports, 'logger' | 'timers'>

  constructor(ports: Pick<Ports, 'logger' | 'timers'>) {
    this.#ports = ports
  }

  isNeeded(partition: Partition): boolean {
    return lacksTier(partition) || this.all.some((preparation) => preparation.isNeeded(partition))
  }

  /** Resolves once the log is prepared or `signal` is aborted. */
  async run(partition: Partition, signal: AbortSignal): Promise<void> {
    const change = async (act: () => unknown) => {
      this.obstacles.delete(partition)
      await partition.transitions.run(async () => {
        if (!signal.aborted) await act()
      })
      return !signal.aborted
    }
    const run = { partition, signal, change }
    signal.addEventListener('abort', () => this.failures.delete(partition))
    for (const preparation of this.all) await this.#retry(preparation, run)
    if (!signal.aborted && lacksTier(partition)) await this.#retry(TIER_CHECK, run)
  }

  async #retry(preparation: LeaderPreparation, run: PreparationRun): Promise<void> {
    const { partition, signal } = run
    // A truncation of the previous role may still be running.
    await partition.transitions.idle()
    await retry({
      run: async () => {
        if (signal.aborted) return
        if (preparation.isNeeded(partition)) await preparation.prepare(run)
        this.failures.delete(partition)
      },
      pause: (attempt, error) => {
        if (!signal.aborted) this.obstacles.set(partition, error)
        this.#failed(run, (error as Error).message)
        return sleep(this.#ports.timers, backoffMs(RETRY_BACKOFF, attempt))
      }
    })
  }

  #failed({ partition, signal }: PreparationRun, reason: string): void {
    if (signal.aborted || this.failures.get(partition) === reason) return
    this.failures.set(partition, reason)
    const fields = { topic: partition.topic, partition: partition.index, reason }
    this.#ports.logger.warn('failed to prepare the log for leadership, retrying', fields)
  }
}

function lacksTier({ log: { tier } }: Partition): boolean {
  return tier.endOffset >= 0 && !tier.contains(tier.head!)
}

/** A leader without the committed tier would reuse its offsets, so it must not serve even if nothing can prepare it. */
const TIER_CHECK: LeaderPreparation = {
  isNeeded: lacksTier,
  prepare: () => Promise.reject(new Error('the log lacks records that are in the bucket; check remote.storage.url'))
}
