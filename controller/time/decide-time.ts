// Decides the cluster's time from the clocks of its machines. See docs/internals/time.md.

import type { ClockReading, ClusterTime } from '../../src/lib/time/cluster-clock.ts'

/** One wrong clock cannot move the median of this many. */
const OUTVOTING_MACHINES = 3
/** Absorbs the rounding of fractional votes. */
const EPSILON = 1e-9

export interface TimeFacts {
  readonly current: ClusterTime
  /** The present time on the clock of each node that has reported recently, including the active controller. */
  readonly readings: readonly ClockReading[]
  /** The number of machines that have nodes, but no reading. */
  readonly silentMachines: number
  /** The largest difference between two clocks that still allows a first agreement. */
  readonly spreadMaxMs: number
  /** True once the silent machines are no longer expected soon. */
  readonly hasWaited: boolean
}

/** An agreed time changes only as far as needed so that no majority is ahead of it or behind it. */
export function decideTime({ current, hasWaited, readings, silentMachines, spreadMaxMs }: TimeFacts): ClusterTime {
  const nodesByMachine = new Map<number, number>()
  for (const { machineId } of readings) nodesByMachine.set(machineId, (nodesByMachine.get(machineId) ?? 0) + 1)
  const machines = nodesByMachine.size
  const ascending = readings.toSorted((a, b) => a.timeMs - b.timeMs)
  const majorityEnd = (sorted: readonly ClockReading[]) => {
    let votes = 0
    // The nodes of a machine share one vote.
    return sorted.find(({ machineId }) => (votes += 1 / nodesByMachine.get(machineId)!) > machines / 2 + EPSILON)!
      .timeMs
  }
  const earliestMs = majorityEnd(ascending.toReversed())
  const latestMs = majorityEnd(ascending)
  const hasQuorum = readings.length > 1 && (machines >= OUTVOTING_MACHINES || machines > silentMachines)
  if (current.agreed) {
    return hasQuorum ? { agreed: true, timeMs: Math.min(Math.max(current.timeMs, earliestMs), latestMs) } : current
  }
  const isClose = latestMs - earliestMs <= spreadMaxMs
  if (isClose && hasQuorum) return { agreed: true, timeMs: earliestMs }
  return { agreed: false, timeMs: latestMs, ...(isClose && hasWaited && { unopposed: true }) }
}
