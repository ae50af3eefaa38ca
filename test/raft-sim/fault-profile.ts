// How many faults of each kind one history of the Raft simulator has.

import type { SeededRandom } from '../../src/base/seeded-random.ts'

/** Drawn for each seed, so that each kind of fault is frequent in some histories and missing in others. */
export interface FaultProfile {
  readonly voters: number
  /** Messages in flight; more push others out. */
  readonly wireMax: number
  /** Percent of deliveries. */
  readonly loss: number
  readonly duplicates: number
  readonly reorders: number
  /** Percent of the messages sent that take long. */
  readonly delays: number
  /** Percent of votes and acknowledgements after which the store that gave them is emptied at once. */
  readonly wipesAfterPromise: number
  /** In 1 000 steps, this one and those below. */
  readonly crashes: number
  readonly partitions: number
  readonly wipes: number
  readonly diskFaults: number
  readonly transfers: number
  readonly linkReports: number
  readonly leaderIsolations: number
  /** Percent of steps in which an I/O operation of a node completes; low = slow disks. */
  readonly io: number
  /** Percent of steps in which a node's timer ticks. */
  readonly ticks: number
  /** Percent of steps with proposals. */
  readonly proposals: number
}

export function drawFaultProfile(random: SeededRandom): FaultProfile {
  const one = (...values: readonly number[]) => values[random.below(values.length)]!
  return {
    voters: one(3, 3, 3, 3, 5, 5, 1),
    wireMax: one(15, 40, 80),
    loss: one(0, 2, 10, 30),
    duplicates: one(0, 5, 20),
    reorders: one(0, 10, 50),
    delays: one(0, 0, 10, 30),
    wipesAfterPromise: one(0, 0, 0, 0, 4),
    crashes: one(0, 5, 15, 40),
    partitions: one(0, 10, 25),
    wipes: one(0, 0, 4, 12),
    diskFaults: one(0, 0, 3),
    transfers: one(0, 3, 20),
    linkReports: one(5, 20),
    leaderIsolations: one(0, 60, 150),
    io: one(30, 70, 100),
    ticks: one(15, 25, 40),
    proposals: one(5, 15, 40)
  }
}
