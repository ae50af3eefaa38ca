// Checks the progress of one partition while faults last: writes resume when enough nodes can reach each other, and the
// cluster does not call itself healthy while the partition takes no writes.

/** After this long without a write the cluster must report a problem, ms. */
export const HEALTH_WITHIN_MS = 5_000

export interface Topology {
  /** Names of all controllers. */
  readonly controllers: readonly string[]
  /** Whether both nodes work and messages pass in both directions. For a node and itself: whether it works. */
  canTalk(one: string, other: string): boolean
}

export interface PartitionState {
  /** Names of brokers. */
  readonly replicas: readonly string[]
  readonly isr: readonly string[]
  readonly minIsr: number
}

export class WriteProgress {
  readonly #name: string
  readonly #fail: (what: string) => void
  /**
   * The ISR at the last write. One of these brokers has to lead. The current ISR would excuse a cluster that shrinks it
   * to the wrong side of a network partition.
   */
  #eligible: readonly string[] | undefined
  /** The eligible brokers whose replica a reassignment has deleted, until they rejoin the ISR. */
  readonly #deleted = new Set<string>()
  /** When the first of the current series of failed writes began, ms. */
  #failingSinceMs: number | undefined
  /** Since when writes have been failing although they are possible, ms. */
  #overdueSinceMs: number | undefined
  /** When a report that began late in the current outage returned "healthy", ms. */
  #healthyAtMs: number | undefined
  #hasFailedSinceHealthy = false

  constructor(name: string, fail: (what: string) => void) {
    this.#name = name
    this.#fail = fail
  }

  /** True while writes fail although they are possible. */
  get isOverdue(): boolean {
    return this.#overdueSinceMs !== undefined
  }

  needsHealthReport(nowMs: number): boolean {
    return nowMs - (this.#failingSinceMs ?? nowMs) >= HEALTH_WITHIN_MS
  }

  /** Call it for every change of the replicas, since a later move may bring a broker back with an empty log. */
  replicasChanged({ isr, replicas }: PartitionState): void {
    for (const broker of isr) this.#deleted.delete(broker)
    for (const broker of this.#eligible ?? []) if (!replicas.includes(broker)) this.#deleted.add(broker)
  }

  succeeded({ isr }: PartitionState): void {
    this.#eligible = isr
    this.#deleted.clear()
    this.#failingSinceMs = undefined
    this.#overdueSinceMs = undefined
    this.#healthyAtMs = undefined
  }

  /** `promise` is undefined while faults keep changing, so that no bound applies. */
  failed(
    write: { readonly beganMs: number; readonly endedMs: number },
    state: PartitionState,
    promise: { readonly topology: Topology; readonly withinMs: number } | undefined
  ): void {
    this.#failingSinceMs ??= write.beganMs
    this.#hasFailedSinceHealthy = write.beganMs >= (this.#healthyAtMs ?? Infinity)
    this.#eligible ??= state.isr
    this.replicasChanged(state)
    const isr = this.#eligible.filter((broker) => !this.#deleted.has(broker))
    const able = promise && findWritableSet({ ...state, isr }, promise.topology)
    this.#overdueSinceMs = able && (this.#overdueSinceMs ?? write.beganMs)
    if (promise === undefined || able === undefined || write.endedMs - this.#overdueSinceMs! <= promise.withinMs) return
    this.#fail(
      `L6: writes do not resume during a fault: ${this.#name} took none for ${promise.withinMs} ms, although ` +
        `${able.join(', ')} reach each other (ISR ${state.isr.join()}, min.insync.replicas ${state.minIsr})`
    )
  }

  /** One healthy report may mean that the outage has just ended, so it takes two with a failed write between them. */
  reported(report: { readonly beganMs: number; readonly endedMs: number; readonly isHealthy: boolean }): void {
    if (!report.isHealthy || !this.needsHealthReport(report.beganMs)) {
      this.#healthyAtMs = undefined
    } else if (this.#healthyAtMs === undefined) {
      this.#healthyAtMs = report.endedMs
      this.#hasFailedSinceHealthy = false
    } else if (this.#hasFailedSinceHealthy) {
      this.#fail(
        `L8: the cluster reports no problem during an outage: ${this.#name} has taken no write for ` +
          `${Math.round(report.beganMs - this.#failingSinceMs!)} ms`
      )
    }
  }
}

/** A majority of the controllers and `minIsr` replicas, one of them in the ISR, that all reach each other. */
function findWritableSet({ isr, minIsr, replicas }: PartitionState, topology: Topology): readonly string[] | undefined {
  const majorities = subsets(topology.controllers, Math.floor(topology.controllers.length / 2) + 1)
  return subsets(replicas, minIsr)
    .filter((brokers) => brokers.some((broker) => isr.includes(broker)))
    .flatMap((brokers) => majorities.map((controllers) => [...controllers, ...brokers]))
    .find((nodes) => nodes.every((one) => nodes.every((other) => topology.canTalk(one, other))))
}

function subsets(of: readonly string[], size: number): readonly (readonly string[])[] {
  if (size === 0) return [[]]
  return of.flatMap((first, index) => subsets(of.slice(index + 1), size - 1).map((rest) => [first, ...rest]))
}
