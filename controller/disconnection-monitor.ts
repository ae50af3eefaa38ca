// Finds the pairs of brokers that cannot reach each other, from their heartbeats, and moves leaderships and ISRs away
// from them. Its state exists only on the active controller.

import type { ErrorBoundary } from '../src/error-boundary.ts'
import type { MetadataImage } from '../src/metadata/image.ts'
import type { Logger, Timer } from '../src/ports.ts'
import type { Disconnections } from './state/disconnected-brokers.ts'

const CHECK_MS = 200
/**
 * Number of consecutive checks that must find a disconnection. Brokers notice one fault up to a round of pings apart,
 * and a decision on the first report alone could leave the isolated broker in charge.
 */
const CHECKS_MIN = 3

export interface DisconnectionMonitorDependencies {
  readonly boundary: ErrorBoundary
  readonly logger: Logger
  image(): MetadataImage
  /** The brokers that `brokerId` named as disconnected in its last heartbeat. */
  reportedBy(brokerId: number): readonly number[]
  /** Submits the command. Resolves with false when it was not committed. */
  avoid(disconnections: Disconnections): Promise<boolean>
}

export class DisconnectionMonitor {
  readonly #deps: DisconnectionMonitorDependencies
  #timer: Timer | undefined
  #checks = 0
  /** The input of the last command. It visits every partition, so it is repeated only after a change. */
  #handled: { readonly pairs: string; readonly offset: number } | undefined

  constructor(deps: DisconnectionMonitorDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  begin(): void {
    this.#timer = this.#deps.boundary.after(CHECK_MS, () => {
      this.begin()
      this.#check()
    })
  }

  /** Called when it stops being active. */
  end(): void {
    if (this.#timer !== undefined) this.#deps.boundary.cancel(this.#timer)
    this.#checks = 0
    this.#handled = undefined
  }

  /**
   * Only pairs of unfenced brokers that name each other. A broker that is paused or overloaded is named by others but
   * names nobody; its session decides about it.
   */
  current(): Disconnections {
    const { brokers } = this.#deps.image()
    const reportedBy = (id: number) => (brokers.get(id)?.fenced === false ? this.#deps.reportedBy(id) : [])
    return new Map(
      [...brokers.keys()]
        .map((id) => [id, reportedBy(id).filter((other) => other !== id && reportedBy(other).includes(id))] as const)
        .filter(([, others]) => others.length > 0)
    )
  }

  #check(): void {
    const disconnections = this.current()
    if (disconnections.size === 0) {
      this.#checks = 0
      this.#handled = undefined
      return
    }
    if (++this.#checks < CHECKS_MIN) return
    const pairs = [...disconnections]
      .flatMap(([id, others]) => others.filter((other) => id < other).map((other) => `${id}-${other}`))
      .sort()
      .join()
    const { offset } = this.#deps.image()
    if (this.#handled?.pairs !== pairs) this.#deps.logger.warn('brokers cannot reach each other', { pairs })
    else if (this.#handled.offset === offset) return
    this.#handled = { pairs, offset }
    this.#deps.boundary.spawn(
      this.#deps.avoid(disconnections).then((isCommitted) => {
        if (!isCommitted) this.#handled = undefined
      })
    )
  }
}
