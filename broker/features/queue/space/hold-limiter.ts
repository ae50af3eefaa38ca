// Stops the holds of queues from filling a disk. While a replica is low on space, its leader asks abandoned queues to
// yield, and rejects writes to the partitions that hold the most. Other partitions are not affected.

import { forEachYielding } from '../../../../src/lib/base/async.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../../src/lib/error-boundary.ts'
import type { Logger } from '../../../../src/lib/ports.ts'
import type { HoldKind } from '../../../log/cleanup/hold.ts'
import type { PlannedHold } from '../../../log/cleanup/plan.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { HeldWrites } from '../../../replica/produce/held-writes.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'

export interface HoldLimiterDependencies extends BoundaryDependencies {
  readonly logger: Logger
  readonly replicas: Pick<ReplicaManager, 'partitions'>
  /** Returns `FreeSpace.heldBytesMax` of each connected broker that is low on space, including this one. */
  lowBrokers(): ReadonlyMap<number, number>
  releaseAbandoned(partition: Partition): Promise<void>
  applyRetention(): Promise<void>
}

interface HeldPartition {
  readonly partition: Partition
  readonly hold: PlannedHold
}

const JOB_HOLDS: ReadonlySet<HoldKind> = new Set(['queue', 'unknown-queues', 'delayed-job'])
/** Concurrent refreshes share their requests to the coordinators. */
const REFRESH_CONCURRENCY = 256
const RELEASE_CONCURRENCY = 8

export class HoldLimiter {
  readonly #deps: HoldLimiterDependencies
  readonly #boundary: ErrorBoundary
  #rejecting: readonly Partition[] = []
  #limiting: Promise<void> | undefined
  #releasing: Promise<void> | undefined

  constructor(deps: HoldLimiterDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'limiting the holds of queues' })
  }

  /** Call this about once per second. */
  check(): void {
    const low = this.#deps.lowBrokers()
    if (this.#limiting !== undefined || low.size + this.#rejecting.length === 0) return
    this.#limiting = this.#limit(low).finally(() => (this.#limiting = undefined))
    this.#boundary.spawn(this.#limiting)
  }

  async #limit(low: ReadonlyMap<number, number>): Promise<void> {
    const affected = this.#deps.replicas
      .partitions()
      .filter((partition) => partition.leader !== undefined && settledReplicas(partition).some((id) => low.has(id)))
    const held: HeldPartition[] = []
    await forEachYielding(this.#boundary, affected, REFRESH_CONCURRENCY, async (partition) => {
      const hold = await findLargestHold(partition)
      if (hold !== undefined) held.push({ partition, hold })
    })
    this.#reject(selectRejected(held, low))
    if (this.#releasing !== undefined || affected.length === 0) return
    // This can wait for a controller, which must not delay the next decision about writes.
    this.#releasing = this.#release().finally(() => (this.#releasing = undefined))
    this.#boundary.spawn(this.#releasing)
  }

  async #release(): Promise<void> {
    // A follower frees space only after its leader has, so the leader must not wait for its retention interval.
    await this.#deps.applyRetention()
    await forEachYielding(this.#boundary, this.#rejecting, RELEASE_CONCURRENCY, (partition) =>
      this.#deps.releaseAbandoned(partition)
    )
  }

  #reject(rejected: ReadonlyMap<Partition, HeldWrites>): void {
    const { logger } = this.#deps
    for (const partition of new Set([...this.#rejecting, ...rejected.keys()])) {
      const next = rejected.get(partition)
      const fields = { topic: partition.topic, partition: partition.index }
      if (next === undefined) {
        logger.info('no longer rejecting writes to a held partition', fields)
        partition.log.health.markWritableAgain()
      } else if (partition.heldWrites === undefined) {
        const { kind: hold, localBytes: bytes, name } = next.hold
        const cause = { hold, name, bytes, broker: next.brokerId }
        logger.warn('low disk space, rejecting writes to a held partition', { ...fields, ...cause })
      }
      partition.holdWrites(next)
    }
    this.#rejecting = [...rejected.keys()]
  }
}

/** The target of a move pauses its copy when it is low on space, so it needs no help from the leader. */
function settledReplicas({ image: { adding, isr, replicas } }: Partition): readonly number[] {
  return replicas.filter((id) => !adding.includes(id) || isr.includes(id))
}

async function findLargestHold({ log }: Partition): Promise<PlannedHold | undefined> {
  const largest = () =>
    (log.isOpen ? log.cleanup.plan.holds : [])
      .filter(({ kind, localBytes }) => JOB_HOLDS.has(kind) && localBytes > 0)
      .sort((a, b) => b.localBytes - a.localBytes)[0]
  if (largest() === undefined) return undefined
  const { holds, unheld } = log.cleanup.plan
  // While cleanup is paused, the holds are not refreshed, and finishing the jobs would free nothing.
  if (holds.some(({ kind }) => kind === 'paused')) return undefined
  const { compactionEnd, logStartOffset } = unheld
  if (compactionEnd > logStartOffset) await log.cleanup.refresh('compaction', compactionEnd)
  await log.cleanup.refresh('retention', logStartOffset)
  return largest()
}

/** Spares the smallest holds on each broker, as long as their sum is within its limit. */
function selectRejected(
  held: readonly HeldPartition[],
  low: ReadonlyMap<number, number>
): ReadonlyMap<Partition, HeldWrites> {
  const room = new Map(low)
  const rejected = new Map<Partition, HeldWrites>()
  for (const { hold, partition } of held.toSorted((a, b) => a.hold.localBytes - b.hold.localBytes)) {
    for (const brokerId of settledReplicas(partition)) {
      const left = (room.get(brokerId) ?? Infinity) - hold.localBytes
      room.set(brokerId, left)
      if (left < 0) rejected.set(partition, { hold, brokerId })
    }
  }
  return rejected
}
