// Uses heartbeats to detect pairs of brokers that cannot reach each other, and changes leaders and ISRs to work around
// them. Runs only on the active controller.

import { getOrCreate } from '../../src/base/maps.ts'
import type { ErrorBoundary } from '../../src/error-boundary.ts'
import { partitionOf, type MetadataImage } from '../../src/metadata/image.ts'
import type { Logger, Timer } from '../../src/ports.ts'
import { isolatedPartitions, type Disconnections, type IsolatedPartition } from '../state/disconnected-brokers.ts'

const CHECK_MS = 200
/**
 * The number of consecutive checks that must find the same brokers disconnected before the controller acts. One broker
 * may notice a failure up to one ping interval later than another. Acting on the first report could therefore leave the
 * isolated broker as the leader.
 */
const CHECKS_MIN = 3

export interface DisconnectionMonitorDependencies {
  readonly boundary: ErrorBoundary
  readonly logger: Logger
  image(): MetadataImage
  /** Returns the brokers that `brokerId` reported as unreachable in its last heartbeat. */
  reportedBy(brokerId: number): readonly number[]
  /** See `BrokerSessions.isSuspecting`. */
  isSuspecting(brokerId: number, peerId: number): boolean
  /** Returns the brokers that receive this controller's responses. */
  responsive(): readonly number[]
  /** Submits the `avoidDisconnections` command. Resolves with false if the command was not committed. */
  avoid(disconnections: Disconnections, unresponsive: readonly number[], isolated: readonly string[]): Promise<boolean>
}

export class DisconnectionMonitor {
  readonly #deps: DisconnectionMonitorDependencies
  #timer: Timer | undefined
  #checks = 0
  /**
   * The input of the last submitted command. The command scans every partition, so the monitor submits it again only
   * when the input has changed.
   */
  #handled: { readonly pairs: string; readonly offset: number; readonly unresponsive: string } | undefined
  /** The partitions whose leader has resigned. It may win the comparison of logs, and must not resign again then. */
  readonly #resigned = new Map<string, IsolatedPartition>()

  constructor(deps: DisconnectionMonitorDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  start(): void {
    this.#timer = this.#deps.boundary.after(CHECK_MS, () => {
      this.start()
      this.#check()
    })
  }

  /** Called when this controller stops being active. */
  stop(): void {
    if (this.#timer !== undefined) this.#deps.boundary.cancel(this.#timer)
    this.#checks = 0
    this.#handled = undefined
  }

  /**
   * Returns the pairs of unfenced brokers that both report each other as unreachable. One-sided reports are ignored:
   * they suggest a paused or overloaded broker, which the session timeout handles. A suspicion is enough as the second
   * report, because in a large cluster the second broker starts to ping only once it has been told of the first.
   */
  current(): Disconnections {
    const { brokers } = this.#deps.image()
    const unfenced = [...brokers.values()].filter(({ fenced }) => !fenced)
    const reports = new Map(unfenced.map(({ id }) => [id, new Set(this.#deps.reportedBy(id))]))
    const disconnections = new Map<number, number[]>()
    const add = (id: number, other: number) => getOrCreate(disconnections, id, () => []).push(other)
    for (const [id, others] of reports) {
      for (const other of others) {
        if (other === id || !reports.has(other)) continue
        if (reports.get(other)!.has(id)) add(id, other)
        else if (this.#deps.isSuspecting(other, id)) {
          add(id, other)
          add(other, id)
        }
      }
    }
    return disconnections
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
    const { brokers, offset } = this.#deps.image()
    const responsive = this.#deps.responsive()
    const unresponsive = [...brokers.keys()].filter((id) => !responsive.includes(id))
    if (this.#handled?.pairs !== pairs) this.#deps.logger.warn('brokers cannot reach each other', { pairs })
    else if (this.#handled.offset === offset && this.#handled.unresponsive === unresponsive.join()) return
    if (this.#handled === undefined) this.#resigned.clear()
    const isolated = this.#selectResignations(disconnections, unresponsive)
    this.#handled = { pairs, offset, unresponsive: unresponsive.join() }
    this.#deps.boundary.spawn(
      this.#deps.avoid(disconnections, unresponsive, isolated).then((isCommitted) => {
        if (!isCommitted) this.#handled = undefined
      })
    )
  }

  /** A resignation interrupts reads, so it is repeated only if the partition's possible successors have changed. */
  #selectResignations(disconnections: Disconnections, unresponsive: readonly number[]): readonly string[] {
    const image = this.#deps.image()
    const isolated = isolatedPartitions(image, { disconnections, unresponsive })
    for (const [key, { index, successors, topicId }] of this.#resigned) {
      const isElecting = partitionOf(image, topicId, index)?.leader === -1
      if (!isElecting && isolated.get(key)?.successors.join() !== successors.join()) this.#resigned.delete(key)
    }
    const selected = [...isolated.keys()].filter((key) => !this.#resigned.has(key))
    for (const key of selected) this.#resigned.set(key, isolated.get(key)!)
    return selected
  }
}
