// Defines the fault rates of one run of the Raft simulator.

import type { SeededRandom } from '../../../src/lib/base/seeded-random.ts'

/**
 * The fault rates of a run. They are chosen randomly for each seed, so that each kind of fault is frequent in some runs
 * and absent from others.
 */
export interface FaultProfile {
  /** The number of initial voters. */
  readonly voters: number
  /** The number of additional nodes, which wait to be added to the cluster. */
  readonly spares: number
  /** The percentage of steps in which each leader is asked for a membership change. */
  readonly changes: number
  /** The percentage of elections after which the network splits before the new leader has sent anything. */
  readonly splitsAfterElection: number
  /** The timeout of the survey after a restart. With 0, nodes skip it, as they do if a peer runs an older release. */
  readonly recoveryMs: number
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
  /** The chance, in percent, that a node's whole disk is rolled back right after a vote or an acknowledgment. */
  readonly rollbacksAfterPromise: number
  /** This field and the next seven fields are rates, given as occurrences per 1,000 steps. */
  readonly crashes: number
  readonly partitions: number
  readonly wipes: number
  readonly rollbacks: number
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
  const changes = one(0, 0, 0, 1, 10, 60)
  return {
    // Four voters are the fewest for which two competing changes can have disjoint majorities.
    voters: changes === 0 ? one(3, 3, 3, 3, 5, 5, 1) : one(1, 2, 3, 3, 4, 4, 4, 5),
    spares: changes === 0 ? 0 : one(0, 1, 1, 2),
    changes,
    splitsAfterElection: changes === 0 ? 0 : one(0, 50, 80),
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
    proposals: one(5, 15, 40),
    ...drawRestarts(random.fork('restarts'))
  }
}

/** Surveys make elections after a crash rarer, so half of the runs have none, and therefore no rollbacks either. */
function drawRestarts(random: SeededRandom) {
  if (random.below(2) === 0) return { recoveryMs: 0, rollbacks: 0, rollbacksAfterPromise: 0 }
  return {
    recoveryMs: [3, 12, 200][random.below(3)]!,
    rollbacks: 30 * random.below(2),
    rollbacksAfterPromise: 15 * random.below(2)
  }
}
