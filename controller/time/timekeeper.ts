// Collects the clock readings of the other nodes. The active controller sets the cluster's time from them, and a standby
// follows the active controller, so that the time survives a failover.

import { isLoopback, parseAddress } from '../../src/lib/base/address.ts'
import { LogThrottle } from '../../src/lib/base/log-throttle.ts'
import type { NodeAddress } from '../../src/lib/config/keys.ts'
import type { Logger } from '../../src/lib/ports.ts'
import type { ClockHealth } from '../../src/lib/rpc/messages.ts'
import type { ClockReading, ClusterClock, ClusterTime } from '../../src/lib/time/cluster-clock.ts'
import { RemoteTime } from '../../src/lib/time/remote-time.ts'
import { decideTime } from './decide-time.ts'

/** A reading is valid for longer than any heartbeat interval. */
const READING_VALID_MS = 15_000
/** Once the time is agreed, it is decided again at most this often. */
const DECISION_INTERVAL_MS = 50
/** How long a controller waits for a quorum before it lets queues start by the clocks that it has. */
const QUORUM_WAIT_MS = 60_000
/**
 * How far apart two clocks may be for a first agreement. The limit grows while no third clock decides between them,
 * because two machines without time synchronization must also agree in the end.
 */
const SPREAD = { initialMs: 10_000, growthPerMs: 10, maxMs: 3_600_000 }
const SKEW_LOG_MS = 10 * 60_000
/** Skews and steps beyond this are reported. */
const REPORTED_MS_MIN = 2_000

interface TimedNode extends NodeAddress {
  readonly kind: 'broker' | 'controller'
}

export interface TimekeeperDependencies {
  readonly nodeId: number
  readonly clock: ClusterClock
  readonly logger: Logger
  readonly controller: {
    readonly isActive: boolean
    readonly leadership: { readonly leaderId: number }
    readonly image: { readonly brokers: ReadonlyMap<number, NodeAddress> }
  }
  readonly controllers: () => readonly NodeAddress[]
}

interface Report {
  /** Undefined for a node of release 0.5, which has no vote. */
  readonly machineId: number | undefined
  readonly time: RemoteTime
  receivedMs: number
}

export class Timekeeper {
  readonly #deps: TimekeeperDependencies
  /** The last report of each node. It outlives its validity, because it names the node's machine. */
  readonly #reports = new Map<string, Report>()
  #firstDecisionMs: number | undefined
  #decidedMs = -Infinity
  readonly #skewLog = new LogThrottle<string>(SKEW_LOG_MS)

  constructor(deps: TimekeeperDependencies) {
    this.#deps = deps
  }

  /** The fields of each message to another controller. */
  get stamp(): { readonly clock: ClockReading; readonly time: ClusterTime } {
    const { clock } = this.#deps
    return { clock: clock.reading, time: clock.time }
  }

  receiveFromController(id: number, reading: ClockReading | undefined, time: ClusterTime | undefined): void {
    if (id === this.#deps.controller.leadership.leaderId && time !== undefined) this.#deps.clock.follow(time)
    this.#receive({ kind: 'controller', id }, reading)
  }

  receiveFromBroker(id: number, reading: ClockReading | undefined): void {
    this.#receive({ kind: 'broker', id }, reading)
  }

  /** Returns undefined if the time is agreed, and every clock is close to it. */
  describe(): ClockHealth | undefined {
    const { agreed, timeMs } = this.#deps.clock.time
    const nodes = this.#nodes
    const skewed = nodes.flatMap((node) => {
      const skewMs = Math.round((this.#readingOf(node)?.timeMs ?? timeMs) - timeMs)
      return Math.abs(skewMs) > REPORTED_MS_MIN ? [{ kind: node.kind, id: node.id, skewMs }] : []
    })
    const isNeeded = nodes.some((node) => node.kind === 'broker' && this.#readingOf(node) !== undefined)
    return skewed.length > 0 || (!agreed && isNeeded) ? { agreed, skewed } : undefined
  }

  get #nodes(): readonly TimedNode[] {
    const { controller, controllers } = this.#deps
    return [
      ...controllers().map(({ address, id }) => ({ kind: 'controller', id, address }) as const),
      ...Array.from(controller.image.brokers.values(), ({ address, id }) => ({ kind: 'broker', id, address }) as const)
    ]
  }

  #receive(node: Pick<TimedNode, 'kind' | 'id'>, reading: ClockReading | undefined): void {
    const { clock } = this.#deps
    const nowMs = clock.monotonicMs()
    // Until a new leader is active, its metadata may lack brokers.
    if (!this.#deps.controller.isActive) return
    const last = this.#reports.get(keyOf(node))
    if (last?.machineId !== undefined && last.machineId !== reading?.machineId) this.#invalidate(last.machineId)
    const isKnown =
      last?.machineId === reading?.machineId && nowMs - (last?.receivedMs ?? -Infinity) <= READING_VALID_MS
    const report = isKnown ? last! : { machineId: reading?.machineId, time: new RemoteTime(), receivedMs: nowMs }
    report.receivedMs = nowMs
    if (reading !== undefined) report.time.report(reading.timeMs, nowMs)
    this.#reports.set(keyOf(node), report)
    if (!isKnown || !clock.time.agreed || nowMs - this.#decidedMs >= DECISION_INTERVAL_MS) this.#decide(nowMs)
  }

  #logSkews(nowMs: number): void {
    const { agreed, skewed = [] } = this.describe() ?? {}
    for (const { id, kind, skewMs } of skewed) {
      if (this.#skewLog.allows(`${kind}-${id}`, nowMs))
        this.#deps.logger.warn('clock skew detected', { kind, id, skewMs, isTimeAgreed: agreed })
    }
  }

  /** A machine that has restarted has a new id, and would vote again through the last readings of its other nodes. */
  #invalidate(machineId: number): void {
    for (const report of this.#reports.values()) if (report.machineId === machineId) report.receivedMs = -Infinity
  }

  #decide(nowMs: number): void {
    const { clock, logger } = this.#deps
    this.#decidedMs = nowMs
    this.#firstDecisionMs ??= nowMs
    const waitedMs = nowMs - this.#firstDecisionMs
    const nodes = this.#nodes
    const keys = new Set(nodes.map(keyOf))
    for (const key of this.#reports.keys()) if (!keys.has(key)) this.#reports.delete(key)
    const readings = nodes.flatMap((node) => this.#readingOf(node) ?? [])
    if (readings.length === 0) return
    const current = clock.time
    const next = decideTime({
      current,
      readings,
      silentMachines: this.#countSilentMachines(nodes, waitedMs >= READING_VALID_MS),
      hasWaited: waitedMs >= QUORUM_WAIT_MS,
      spreadMaxMs: Math.min(SPREAD.initialMs + SPREAD.growthPerMs * waitedMs, SPREAD.maxMs)
    })
    // Setting the same time again would lose its fraction of a millisecond each time.
    if (!current.agreed || next.timeMs !== current.timeMs) clock.set(next)
    this.#logSkews(nowMs)
    const stepMs = Math.round(next.timeMs - current.timeMs)
    if (current.agreed && Math.abs(stepMs) > REPORTED_MS_MIN) logger.warn('cluster time stepped', { stepMs })
  }

  /**
   * A node that has never reported is assumed to share a machine only with the nodes that have its host. A host may be a
   * gateway to several machines, so that is not assumed until every running node has had time to report.
   */
  #countSilentMachines(nodes: readonly TimedNode[], haveAllReported: boolean): number {
    const machinesByHost = new Map<string, number>()
    const silent = new Set<number | string>()
    const reporting = new Set<number>()
    for (const node of nodes) {
      const reading = this.#readingOf(node)
      const machineId = reading?.machineId ?? this.#reports.get(keyOf(node))?.machineId
      if (machineId === undefined) continue
      machinesByHost.set(hostOf(node), machineId)
      silent.add(machineId)
      if (reading !== undefined) reporting.add(machineId)
    }
    for (const node of nodes) {
      const host = hostOf(node)
      const isShared = machinesByHost.has(host) && (haveAllReported || isLoopback(node.address))
      const hasReported = this.#reports.has(keyOf(node)) || this.#readingOf(node) !== undefined
      if (!hasReported && !isShared) silent.add(host)
    }
    return silent.size - reporting.size
  }

  #readingOf(node: TimedNode): ClockReading | undefined {
    const { clock, nodeId } = this.#deps
    if (node.kind === 'controller' && node.id === nodeId) return clock.reading
    const report = this.#reports.get(keyOf(node))
    const nowMs = clock.monotonicMs()
    if (report?.machineId === undefined || nowMs - report.receivedMs > READING_VALID_MS) return undefined
    return { machineId: report.machineId, timeMs: report.time.at(nowMs) }
  }
}

function keyOf({ id, kind }: Pick<TimedNode, 'kind' | 'id'>): string {
  return `${kind}-${id}`
}

function hostOf({ address }: TimedNode): string {
  return parseAddress(address)?.host ?? address
}
