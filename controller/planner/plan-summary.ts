// Summarizes a plan: each broker before and after it, the bytes to copy, its duration, and the imbalance that it fixes.

import { getOrCreate } from '../../src/lib/base/maps.ts'
import { countText } from '../../src/lib/base/quantities.ts'
import type { BrokerLoad, ModelPartition } from './cluster-model.ts'
import { allowance, type Tolerance } from './even-weights.ts'
import { shouldYieldAt } from './layout.ts'
import type { PlannedMove, PlannerBroker, PlannerInput, Work } from './types.ts'

const MIB = 1024 * 1024

export interface BrokerShare {
  replicas: number
  /** The number of partitions that prefer this broker as their leader. */
  leaders: number
  sizeBytes: number
  /** The client traffic of those partitions. */
  leaderBytesPerSecond: number
}

export interface BrokerSummary {
  readonly id: number
  readonly rack: string
  readonly host: string
  /** The broker's share once the moves that are already running or queued have finished. */
  readonly before: BrokerShare
  readonly after: BrokerShare
}

export interface PlanSummary {
  readonly brokers: readonly BrokerSummary[]
  readonly copyBytes: number
  /** The time that the copying takes at the brokers' throttles, or -1 if producers write faster than that. */
  readonly durationMs: number
  /** The number of partitions that were already being moved. */
  readonly pendingMoves: number
  /** The number of other partitions that cannot be balanced now, because they are unhealthy or of unknown size. */
  readonly skippedPartitions: number
  /** Describes the most important imbalance that the plan fixes. Empty if the plan makes only small improvements. */
  readonly imbalance: string
  readonly warnings: readonly string[]
}

/**
 * An imbalance is significant if a plan brings the worst broker at least this much closer to the mean. The planner's own
 * tolerances are much lower, so a cluster that has just been balanced is far from these thresholds.
 */
const SIGNIFICANT: readonly (Tolerance & { readonly of: keyof BrokerShare; text(amount: number): string })[] = [
  { of: 'replicas', relative: 0.1, absolute: 1, text: (count) => `${Math.round(count)} replicas` },
  { of: 'sizeBytes', relative: 0.15, absolute: 256 * MIB, text: (bytes) => `${Math.round(bytes / MIB)} MiB` },
  { of: 'leaders', relative: 0.2, absolute: 2, text: (count) => `${Math.round(count)} preferred leaders` },
  {
    of: 'leaderBytesPerSecond',
    relative: 0.3,
    absolute: 4 * MIB,
    text: (rate) => `${Math.round(rate / MIB)} MiB/s of client traffic`
  }
]

export function* summarize(
  model: PlannerInput<ModelPartition>,
  moves: readonly PlannedMove<ModelPartition>[],
  loads: ReadonlyMap<number, BrokerLoad>,
  concurrentMovesMax: number
): Work<PlanSummary> {
  const byId = new Map(model.brokers.map((broker) => [broker.id, broker]))
  const before = new Map(
    model.brokers.map(({ id }) => [id, { replicas: 0, leaders: 0, sizeBytes: 0, leaderBytesPerSecond: 0 }])
  )
  let count = 0
  let pendingMoves = 0
  let skippedPartitions = 0
  for (const partitions of model.topics) {
    for (const partition of partitions) {
      if (shouldYieldAt(++count)) yield
      addShares(before, partition, partition.replicas, 1)
      if (partition.pending !== undefined) pendingMoves++
      else if (partition.isPinned) skippedPartitions++
    }
  }
  const after = new Map([...before].map(([id, share]) => [id, { ...share }]))
  const transfers = new Transfers()
  let spread = 0
  for (const { partition, replicas } of moves) {
    if (shouldYieldAt(++count)) yield
    addShares(after, partition, partition.replicas, -1)
    addShares(after, partition, replicas, 1)
    for (const id of replicas) if (!partition.state.replicas.includes(id)) transfers.add(partition, id)
    const spreadBefore = spreadOf(byId, partition.replicas)
    if (spreadBefore < 2 * replicas.length && spreadOf(byId, replicas) > spreadBefore) spread++
  }
  const brokers = model.brokers.map(({ id, rack, host }) => ({
    id,
    rack,
    host,
    before: before.get(id)!,
    after: after.get(id)!
  }))
  const emptied = brokers.find(
    (one) => byId.get(one.id)!.status === 'leaving' && one.after.replicas < one.before.replicas
  )
  const imbalance =
    emptied !== undefined
      ? `broker ${emptied.id} has been removed, but still has ${emptied.before.replicas} replicas`
      : spread > 0
        ? `${countText(spread, 'partition has', 'partitions have')} several replicas in one rack or on one host`
        : unevenShare(brokers.filter(({ id }) => byId.get(id)!.status === 'available'))
  const estimate = yield* transfers.estimate(loads, concurrentMovesMax)
  return { brokers, copyBytes: transfers.bytes, pendingMoves, skippedPartitions, imbalance, ...estimate }
}

function addShares(
  shares: ReadonlyMap<number, BrokerShare>,
  { sizeBytes, bytesPerSecond }: ModelPartition,
  replicas: readonly number[],
  sign: 1 | -1
): void {
  for (const id of replicas) {
    const share = shares.get(id)!
    share.replicas += sign
    share.sizeBytes += sign * sizeBytes
    if (id !== replicas[0]) continue
    share.leaders += sign
    share.leaderBytesPerSecond += sign * bytesPerSecond
  }
}

/** Returns the number of different racks plus the number of different hosts. */
function spreadOf(brokers: ReadonlyMap<number, PlannerBroker>, replicas: readonly number[]): number {
  let count = 0
  for (let at = 0; at < replicas.length; at++) {
    const { rack, host } = brokers.get(replicas[at]!)!
    let isNewRack = true
    let isNewHost = true
    for (let earlier = 0; earlier < at; earlier++) {
      const other = brokers.get(replicas[earlier]!)!
      isNewRack &&= (other.rack || other.host) !== (rack || host)
      isNewHost &&= other.host !== host
    }
    count += Number(isNewRack) + Number(isNewHost)
  }
  return count
}

function unevenShare(brokers: readonly BrokerSummary[]): string {
  if (brokers.length === 0) return ''
  for (const measure of SIGNIFICANT) {
    const { of } = measure
    const mean = brokers.reduce((sum, { before }) => sum + before[of], 0) / brokers.length
    const gain = ({ before: { [of]: before }, after: { [of]: after } }: BrokerSummary) => {
      // The whole numbers on both sides of the mean are equally good, and sizes decide which one a broker gets.
      const nearest = before > mean ? Math.ceil(mean) : Math.floor(mean)
      return Math.min(Math.abs(before - mean) - Math.abs(after - mean), Math.abs(before - nearest))
    }
    const worst = brokers.reduce((a, b) => (gain(b) > gain(a) ? b : a))
    if (gain(worst) > allowance(measure, mean)) {
      return `broker ${worst.id} has ${measure.text(worst.before[of])}, and the average is ${measure.text(mean)}`
    }
  }
  return ''
}

/** The copies that one broker sends or receives. */
interface Flow {
  bytes: number
  /** The rates at which producers write to the copied partitions. */
  readonly inflows: number[]
}

/** The copies of a plan, grouped by the broker that sends them and by the broker that receives them. */
class Transfers {
  bytes = 0
  readonly #byDirection = { send: new Map<number, Flow>(), receive: new Map<number, Flow>() }

  add(partition: ModelPartition, target: number): void {
    this.bytes += partition.sizeBytes
    addToFlow(this.#byDirection.send, partition.state.leader, partition)
    addToFlow(this.#byDirection.receive, target, partition)
  }

  /** The slowest broker determines the duration. The partitions that it is copying keep growing in the meantime. */
  *estimate(
    loads: ReadonlyMap<number, BrokerLoad>,
    concurrentMovesMax: number
  ): Work<Pick<PlanSummary, 'durationMs' | 'warnings'>> {
    if (concurrentMovesMax === 0 && this.#byDirection.receive.size > 0) {
      return { durationMs: -1, warnings: ['the moves will not start while move.max.concurrent=0'] }
    }
    let seconds = 0
    const warnings: string[] = []
    for (const direction of ['send', 'receive'] as const) {
      for (const [id, { bytes, inflows }] of this.#byDirection[direction]) {
        yield
        const rate = loads.get(id)?.[`${direction}BytesPerSecond`]
        if (rate === undefined) continue
        const inflow = Float64Array.from(inflows)
          .sort()
          .slice(-concurrentMovesMax)
          .reduce((sum, one) => sum + one, 0)
        if (inflow < rate) {
          seconds = Math.max(seconds, bytes / (rate - inflow))
        } else {
          warnings.push(
            `broker ${id} may ${direction} ${rate} bytes/s, but producers write ${inflow} bytes/s to the partitions ` +
              'that it copies, so the moves may never finish: raise move.max.bytes.per.second'
          )
        }
      }
    }
    return { durationMs: warnings.length > 0 ? -1 : Math.ceil(seconds * 1000), warnings }
  }
}

function addToFlow(flows: Map<number, Flow>, brokerId: number, partition: ModelPartition): void {
  const flow = getOrCreate(flows, brokerId, (): Flow => ({ bytes: 0, inflows: [] }))
  flow.bytes += partition.sizeBytes
  flow.inflows.push(partition.producedBytesPerSecond)
}
