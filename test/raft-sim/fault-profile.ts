// Defines the fault rates of one run of the Raft simulator.

import type { SeededRandom } from '../../src/base/seeded-random.ts'

/**
 * The fault rates of a run. They are chosen randomly for each seed, so that each kind of fault is frequent in some runs
 * and absent from others.
 */
export interface FaultProfile {
  readonly voters: number
  /** The maximum number of messages in flight. At the limit, each new message evicts a random one. */
  readonly wireMax: number
  /** `loss`, `duplicates` and `reorders` are percentages of message deliveries. */
  readonly loss: number
  readonly duplicates: number
  readonly reorders: number
  /** The percentage of sent messages that are delayed. */
  readonly delays: number
  /** The chance, in percent, that a node's store is wiped right after the node sends a vote or an acknowledgment. */
  readonly wipesAfterPromise: number
  /** This field and the next six fields are rates, given as occurrences per 1,000 steps. */
  readonly crashes: number
  readonly partitions: number
  readonly wipes: number
  readonly diskFaults: number
  readonly transfers: number
  readonly linkReports: number
  readonly leaderIsolations: number
  /** The percentage of steps in which a node completes an I/O operation. A low value simulates slow disks. */
  readonly io: number
  /** The percentage of steps in which a node's timer ticks. */
  readonly ticks: number
  /** The percentage of steps in which a leader receives proposals. */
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
