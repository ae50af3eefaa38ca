// Builds inputs for the planner, applies its plans, and measures the results. The balancing benchmark uses it too.

import { plan } from '../../../../controller/planner/planner.ts'
import type {
  PlannedMove,
  PlannerBroker,
  PlannerInput,
  PlannerPartition,
  Work
} from '../../../../controller/planner/types.ts'
import type { SeededRandom } from '../../../../src/lib/base/seeded-random.ts'

export const MIB = 1024 * 1024

export function finish<T>(work: Work<T>): T {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

export function broker(id: number, more: Partial<PlannerBroker> = {}): PlannerBroker {
  return { id, rack: '', host: `host-${id}`, status: 'available', roomBytes: Infinity, replicasMax: Infinity, ...more }
}

export function brokers(count: number, more: (id: number) => Partial<PlannerBroker> = () => ({})): PlannerBroker[] {
  return Array.from({ length: count }, (_, index) => broker(index + 1, more(index + 1)))
}

export function partition(replicas: readonly number[], more: Partial<PlannerPartition> = {}): PlannerPartition {
  const replicationFactor = replicas.length
  return { replicas, isr: replicas, replicationFactor, sizeBytes: 0, bytesPerSecond: 0, isPinned: false, ...more }
}

/** Returns `count` different broker ids from 1 to `highest`. */
export function randomReplicas(random: SeededRandom, highest: number, count: number): number[] {
  const ids = new Set<number>()
  while (ids.size < count) ids.add(1 + random.below(highest))
  return [...ids]
}

export function applied(input: PlannerInput, moves: readonly PlannedMove[] = finish(plan(input))): PlannerInput {
  const targets = new Map(moves.map((move) => [move.partition, move.replicas]))
  const moved = (one: PlannerPartition) => {
    const replicas = targets.get(one)
    return replicas === undefined ? one : { ...one, replicas, isr: replicas }
  }
  return { ...input, topics: input.topics.map((partitions) => partitions.map(moved)) }
}

/** Returns the sum of `amount` over the replicas of each available broker. */
export function totals(
  input: PlannerInput,
  amount: (partition: PlannerPartition, position: number) => number = () => 1,
  partitions: readonly PlannerPartition[] = input.topics.flat()
): number[] {
  const sums = new Map<number, number>()
  for (const one of partitions) {
    for (const [position, id] of one.replicas.entries()) sums.set(id, (sums.get(id) ?? 0) + amount(one, position))
  }
  return input.brokers.filter(({ status }) => status === 'available').map(({ id }) => sums.get(id) ?? 0)
}

export function range(values: readonly number[]): number {
  return Math.max(...values) - Math.min(...values)
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** Returns the largest difference from the mean, as a fraction of the mean. */
export function deviation(values: readonly number[]): number {
  const mean = sum(values) / values.length
  return Math.max(...values.map((value) => Math.abs(value - mean))) / mean
}

/** Returns the least amount that must move to make all `values` equal. */
export function shortfall(values: readonly number[]): number {
  const mean = sum(values) / values.length
  return sum(values.map((value) => Math.max(mean - value, 0)))
}

export function copiedBytes(moves: readonly PlannedMove[]): number {
  return sum(
    moves.map(
      ({ partition: one, replicas }) => replicas.filter((id) => !one.replicas.includes(id)).length * one.sizeBytes
    )
  )
}
