// Reports when a group member has been without a coordinator for longer than the `timeoutMs` connection option. The
// member keeps retrying, so it survives the outage.

import { weirError } from '../../lib/base/error-code.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import type { GroupConsumerSettings } from '../consumer/consumer-settings.ts'
import type { Lifetime } from '../lifetime.ts'

export class CoordinatorTimeout {
  readonly #lifetime: Lifetime
  readonly #settings: GroupConsumerSettings
  readonly #timeoutMs: number
  readonly #fail: (error: unknown) => void
  /** The function that cancels the timeout, or undefined while the member has a coordinator. */
  #cancel: (() => void) | undefined
  #reason = ''
  #hasJoined = false

  /** Starts the timeout immediately. `fail` is called with any error that `onCoordinatorTimeout` throws. */
  constructor(lifetime: Lifetime, settings: GroupConsumerSettings, timeoutMs: number, fail: (error: unknown) => void) {
    this.#lifetime = lifetime
    this.#settings = settings
    this.#timeoutMs = timeoutMs
    this.#fail = fail
    this.lost('no response')
  }

  /** Notes that the coordinator was lost or that another attempt to reach it failed. */
  lost(reason: string): void {
    this.#reason = reason
    this.#cancel ??= this.#lifetime.after(this.#timeoutMs, () => {
      this.#report().catch(this.#fail)
    })
  }

  found(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#hasJoined = true
  }

  async #report(): Promise<void> {
    const {
      join: { group },
      onCoordinatorTimeout
    } = this.#settings
    const error = weirError(
      'REQUEST_TIMED_OUT',
      `the coordinator for group ${group} did not become available within ${this.#timeoutMs} ms: ${this.#reason}`,
      'run `weir cluster health` to see which nodes are down'
    )
    if (onCoordinatorTimeout === undefined) emitWarning('WEIR_COORDINATOR_TIMEOUT', error.message)
    else await onCoordinatorTimeout(error, { hasJoined: this.#hasJoined })
  }
}
