// Commits the offsets of a group member automatically, both periodically and before partitions are revoked. A failed
// commit is reported but does not stop the member, because the next commit covers the same records.

import { BackgroundTask } from '../../lib/base/background-task.ts'
import { WeirError } from '../../lib/base/error-code.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import type { GroupConsumerSettings } from '../consumer/consumer-settings.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { GroupOffsets } from './group-offsets.ts'
import type { Lifetime } from '../lifetime.ts'

/** The timeout of an automatic commit. It also bounds how long the commit can delay a rebalance. */
const TIMEOUT_MS = 5_000

export class AutoCommit {
  readonly #lifetime: Lifetime
  readonly #settings: GroupConsumerSettings
  readonly #offsets: GroupOffsets
  readonly #fail: (error: unknown) => void
  #isFailing = false

  /** `fail` is called with any error that `onCommitError` throws. */
  constructor(
    lifetime: Lifetime,
    settings: GroupConsumerSettings,
    offsets: GroupOffsets,
    fail: (error: unknown) => void
  ) {
    this.#lifetime = lifetime
    this.#settings = settings
    this.#offsets = offsets
    this.#fail = fail
    new BackgroundTask(
      this.#lifetime,
      () => this.#settings.commitIntervalMs,
      () => this.commit()
    ).start()
  }

  /**
   * Commits the offsets of the processed records, unless commits are manual. `only` restricts the commit to the given
   * partitions. Never rejects.
   */
  async commit(only?: readonly FetchedPartition[]): Promise<void> {
    if (!this.#settings.autoCommit && !this.#settings.atMostOnce) return
    try {
      await this.#offsets.commit(only, TIMEOUT_MS)
      this.#isFailing = false
    } catch (error) {
      // Do not await the callback. It may close the consumer, and `close` waits for this commit.
      if (this.#lifetime.endError === undefined) this.#report(error).catch(this.#fail)
    }
  }

  async #report(error: unknown): Promise<void> {
    if (!(error instanceof WeirError)) throw error
    const {
      join: { group },
      onCommitError
    } = this.#settings
    if (onCommitError !== undefined) return onCommitError(error)
    if (!this.#isFailing) {
      emitWarning(
        'WEIR_COMMIT_FAILED',
        `failed to commit the offsets of group ${group}: ${error.name}: ${error.message}`
      )
    }
    this.#isFailing = true
  }
}
