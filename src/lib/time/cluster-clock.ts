// A node's view of the time that the cluster has agreed on. See docs/internals/time.md.

import type { NodeClock, Ports } from '../ports.ts'
import { RemoteTime } from './remote-time.ts'

/** A node uses its machine's clock while that is this close to the cluster's time. */
const TOLERANCE_MS = 500

/** A machine's clock, as a node reports it to the active controller. */
export interface ClockReading {
  /** See `Clock.machineId`. */
  readonly machineId: number
  readonly timeMs: number
}

/** The cluster's time, as the active controller reports it to a node. */
export interface ClusterTime {
  readonly timeMs: number
  /** If false, the time is the latest plausible one, which suits timestamps but not deletions. */
  readonly agreed: boolean
  /** True if too few machines have reported for a long time, and their clocks match. */
  readonly unopposed?: boolean | undefined
}

/** Replaces a node's `Clock` port, so that all of its components read the cluster's time. */
export class ClusterClock implements NodeClock {
  readonly #machine: NodeClock
  /** Undefined while this node has only its machine's clock. */
  #cluster: RemoteTime | undefined
  #isAgreed = false
  #isUnopposed = false

  constructor(machine: NodeClock) {
    this.#machine = machine
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs()
  }

  wallMs(): number {
    const machineMs = this.#machine.wallMs()
    const clusterMs = this.#clusterMs ?? machineMs
    return Math.min(Math.max(machineMs, clusterMs - TOLERANCE_MS), clusterMs + TOLERANCE_MS)
  }

  agreedMs(): number | undefined {
    return this.#isAgreed ? this.wallMs() : undefined
  }

  isUnopposed(): boolean {
    return this.#isUnopposed
  }

  machineMs(): number {
    return this.#machine.wallMs()
  }

  get reading(): ClockReading {
    return { machineId: this.#machine.machineId ?? 0, timeMs: this.machineMs() }
  }

  get time(): ClusterTime {
    const timeMs = this.#clusterMs ?? this.machineMs()
    return this.#isUnopposed ? { timeMs, agreed: this.#isAgreed, unopposed: true } : { timeMs, agreed: this.#isAgreed }
  }

  /** Follows the active controller. `time` is undefined if that runs release 0.5, where each node trusts its machine. */
  follow(time: ClusterTime | undefined): void {
    if (time === undefined) {
      if (!this.#isAgreed) this.#cluster = undefined
      this.#isAgreed = true
    } else if (this.#cluster === undefined || !this.#isAgreed) this.set(time)
    else if (time.agreed) this.#cluster.report(time.timeMs, this.monotonicMs())
  }

  /** An agreed time is never given up for one that is not. */
  set({ agreed, timeMs, unopposed = false }: ClusterTime): void {
    if (this.#isAgreed && !agreed) return
    this.#isAgreed = agreed
    this.#isUnopposed = unopposed
    this.#cluster = new RemoteTime()
    this.#cluster.report(timeMs, this.monotonicMs())
  }

  get #clusterMs(): number | undefined {
    return this.#cluster && Math.floor(this.#cluster.at(this.monotonicMs()))
  }
}

export type NodePorts = Ports & { readonly clock: ClusterClock }

export function withClusterClock(ports: Ports): NodePorts {
  const clock = new ClusterClock(ports.clock)
  ports.metrics.onScrape((samples) => {
    const { agreed, timeMs } = clock.time
    samples.add('weir_clock_agreed', Number(agreed))
    if (agreed) samples.add('weir_clock_skew_ms', clock.machineMs() - timeMs)
  })
  return { ...ports, clock }
}
