// Has the partitions decided again while a running broker is disconnected, has a faulty disk or is a standby. It chooses
// no leaders itself. Runs only on the active controller.

import { noop } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { isActive, partitionOf, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Logger } from '../../src/lib/ports.ts'
import type { Handicap, Observations } from '../state/leaders/facts.ts'
import {
  handicappedBrokers,
  isolatedPartitions,
  type IsolatedPartition,
  type ReconcileLeaders
} from '../state/leadership.ts'

const CHECK_MS = 200
/**
 * The number of consecutive checks that must find brokers disconnected before the controller acts. One broker
 * may notice a failure up to one ping interval later than another. Acting on the first report could therefore leave the
 * isolated broker as the leader.
 */
const CHECKS_MIN = 3

export interface LeaderReconcilerDependencies {
  readonly boundary: ErrorBoundary
  readonly logger: Logger
  image(): MetadataImage
  observe(): Observations
  /** Resolves with false if the command was not committed. */
  submit(command: ReconcileLeaders): Promise<boolean>
}

export class LeaderReconciler {
  readonly #deps: LeaderReconcilerDependencies
  #stopChecks = noop
  #checks = 0
  #pairs = ''
  /** The input of the last commands. They scan every partition, so they are repeated only when it has changed. */
  #handled = ''
  /** The partitions whose leader has resigned. It may win the comparison of logs, and must not resign again then. */
  readonly #resigned = new Map<string, IsolatedPartition>()

  constructor(deps: LeaderReconcilerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  start(): void {
    this.#stopChecks = every(this.#deps.boundary, CHECK_MS, () => this.#check())
  }

  /** Called when this controller stops being active. */
  stop(): void {
    this.#stopChecks()
    this.#checks = 0
    this.#handled = ''
  }

  #check(): void {
    const image = this.#deps.image()
    const observed = this.#deps.observe()
    this.#checks = observed.disconnections.size === 0 ? 0 : this.#checks + 1
    const pairs = [...(this.#checks < CHECKS_MIN ? [] : observed.disconnections)]
      .flatMap(([id, others]) => others.filter((other) => id < other).map((other) => `${id}-${other}`))
      .sort()
      .join()
    if (pairs === '') this.#resigned.clear()
    else if (pairs !== this.#pairs) this.#deps.logger.warn('brokers cannot reach each other', { pairs })
    this.#pairs = pairs
    const input = JSON.stringify([image.offset, pairs, observed, [...observed.disconnections]])
    if (input === this.#handled) return
    this.#handled = input
    const affected = handicappedBrokers(image, observed)
    for (const cause of ['disk-hung', 'disk-full', 'corrupt-replica'] as const) {
      if (affected[cause].length > 0) this.#submit(cause)
    }
    if (pairs !== '') this.#submit('disconnection', this.#selectResignations(image, observed))
    const hasOrdinary = [...image.brokers.values()].some((one) => isActive(one) && one.intent !== 'standby')
    if (affected.standby.length > 0 && hasOrdinary) this.#submit('standby')
  }

  #submit(cause: Handicap, isolated: readonly string[] = []): void {
    this.#deps.boundary.spawn(
      this.#deps.submit({ kind: 'reconcileLeaders', cause, isolated }).then((isCommitted) => {
        if (isCommitted) return
        this.#handled = ''
        for (const key of isolated) this.#resigned.delete(key)
      })
    )
  }

  /** A resignation interrupts reads, so it is repeated only if the partition's possible successors have changed. */
  #selectResignations(image: MetadataImage, observed: Observations): readonly string[] {
    const isolated = isolatedPartitions(image, observed)
    for (const [key, { index, successors, topicId }] of this.#resigned) {
      const isElecting = partitionOf(image, topicId, index)?.leader === -1
      if (!isElecting && isolated.get(key)?.successors.join() !== successors.join()) this.#resigned.delete(key)
    }
    const selected = [...isolated.keys()].filter((key) => !this.#resigned.has(key))
    for (const key of selected) this.#resigned.set(key, isolated.get(key)!)
    return selected
  }
}
