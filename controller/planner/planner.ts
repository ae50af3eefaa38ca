// Plans the moves that balance a cluster. It pursues these goals in order, and never gives up one for a later one:
//
// 1. No replica is on a leaving broker, and each partition has its replication factor.
// 2. The replicas of a partition are spread over as many host ids as possible, then racks, and then advertised names.
// 3. The replicas of each topic are spread evenly, and then the replicas of all topics together.
// 4. The brokers store similar numbers of bytes.
// 5. The preferred leaders are spread evenly in the same way, and then serve similar amounts of traffic.
//
// Where it has a choice, it takes the step that copies the fewest bytes. The steps are repeated until none applies, so
// planning again after a plan has been carried out gives an empty plan. The same input always gives the same plan.

import { evenOutCounts } from './even-counts.ts'
import { evenOutWeights, type Tolerance } from './even-weights.ts'
import { Layout, shouldYieldAt } from './layout.ts'
import type { PlannedMove, PlannerInput, PlannerPartition, Work } from './types.ts'
import { LeaderUnits, ReplicaUnits } from './units.ts'

const MIB = 1024 * 1024
const SIZE_TOLERANCE: Tolerance = { relative: 0.05, absolute: MIB }
const TRAFFIC_TOLERANCE: Tolerance = { relative: 0.1, absolute: MIB }

export function* plan<P extends PlannerPartition>(input: PlannerInput<P>): Work<PlannedMove<P>[]> {
  const layout = yield* Layout.of(input)
  const replicas = new ReplicaUnits(layout)
  yield* replicas.load()
  yield* makeRequiredChanges(replicas)
  for (let before = -1; before !== replicas.changes;) {
    before = replicas.changes
    yield* spreadReplicas(replicas)
    yield* evenOutCounts(replicas)
    yield* evenOutWeights(replicas, SIZE_TOLERANCE)
  }
  const leaders = new LeaderUnits(replicas)
  yield* leaders.load()
  for (let before = -1; before !== leaders.changes;) {
    before = leaders.changes
    yield* evenOutCounts(leaders)
    yield* evenOutWeights(leaders, TRAFFIC_TOLERANCE)
  }
  return yield* layout.moves()
}

function* makeRequiredChanges(units: ReplicaUnits): Work {
  const { layout } = units
  const isLeaving = (broker: number) => layout.brokers[broker]!.status === 'leaving'
  const required: number[] = []
  for (let partition = 0; partition < layout.partitions.length; partition++) {
    if (shouldYieldAt(partition)) yield
    if (layout.mustChange(partition)) required.push(partition)
  }
  // Large partitions go first, while the most disk space is left.
  for (const partition of required.sort((a, b) => units.weightOf(b) - units.weightOf(a))) {
    const replicas = layout.replicas[partition]!
    const { replicationFactor } = layout.partitions[partition]!
    const isLeaderLeaving = isLeaving(replicas[0]!)
    for (const broker of replicas.filter(isLeaving)) units.remove(partition, broker)
    while (replicas.length > replicationFactor) units.remove(partition, leastUseful(units, partition)[0]!)
    const kept = replicas.length
    while (replicas.length < replicationFactor) {
      const broker = bestAddition(units, partition, -1)
      if (broker === undefined) break
      units.add(partition, broker)
    }
    // The replacement inherits the leadership, which leaves the leaders of the other brokers unchanged.
    if (isLeaderLeaving && replicas.length > kept) replicas.unshift(replicas.pop()!)
    yield
  }
}

function* spreadReplicas(units: ReplicaUnits): Work {
  const { layout } = units
  for (let partition = 0; partition < layout.partitions.length; partition++) {
    if (shouldYieldAt(partition)) yield
    while (layout.mayChange(partition) && !layout.isFullySpread(layout.replicas[partition]!)) {
      yield
      if (!spreadOneReplica(units, partition)) break
    }
  }
}

function spreadOneReplica(units: ReplicaUnits, partition: number): boolean {
  const { layout } = units
  const replicas = layout.replicas[partition]!
  for (const from of leastUseful(units, partition).filter((broker) => layout.isAvailable(broker))) {
    const to = bestAddition(units, partition, from)
    if (to === undefined || layout.penalty(replicas, to, from) >= layout.penalty(replicas, from)) continue
    if (!units.canMove(partition, from, to)) continue
    units.move(partition, from, to)
    return true
  }
  return false
}

/** Returns the replicas of a partition in the order in which they should be given up. */
function leastUseful(units: ReplicaUnits, partition: number): number[] {
  const { layout } = units
  const replicas = layout.replicas[partition]!
  const { isr } = layout.partitions[partition]!
  const isLagging = (broker: number) => units.isOriginal(partition, broker) && !isr.includes(layout.brokers[broker]!.id)
  return replicas.toSorted(
    (a, b) =>
      Number(isLagging(b)) - Number(isLagging(a)) ||
      layout.penalty(replicas, b) - layout.penalty(replicas, a) ||
      Number(layout.isAvailable(a)) - Number(layout.isAvailable(b)) ||
      units.topicCount(partition, b) - units.topicCount(partition, a) ||
      units.compareLoad(b, a)
  )
}

/** Returns the best broker for a new replica that replaces the one on `replaced`, or -1 for an additional replica. */
function bestAddition(units: ReplicaUnits, partition: number, replaced: number): number | undefined {
  const { layout } = units
  const replicas = layout.replicas[partition]!
  let best: { broker: number; penalty: number; topicCount: number } | undefined
  for (const broker of layout.available) {
    const topicCount = units.topicCount(partition, broker)
    if (best?.penalty === 0 && topicCount > best.topicCount) continue
    const penalty = layout.penalty(replicas, broker, replaced)
    const isBetter =
      best === undefined ||
      (penalty - best.penalty || topicCount - best.topicCount || units.compareLoad(broker, best.broker)) < 0
    if (isBetter && units.canAdd(partition, broker)) best = { broker, penalty, topicCount }
  }
  return best?.broker
}
