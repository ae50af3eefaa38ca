// The `isolate-leader` drill, which disconnects a partition leader from the other brokers while controllers and clients
// can still reach it.

import { sleep } from '../lib/base/async.ts'
import type { PartitionListing, Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import type { GapTracker } from './gap-tracker.ts'
import { untilSteady } from './polling.ts'

/** The directions in which the isolated broker's traffic is dropped. Successive trials cycle through them. */
const DIRECTIONS = ['both', 'inbound', 'outbound'] as const
export type CutDirection = (typeof DIRECTIONS)[number]

/**
 * How long the broker stays isolated after writes resume. This is longer than the interval at which leaders check the
 * ISR.
 */
const HOLD_MS = 3_000

/** The network between the brokers. */
export interface BrokerNetwork {
  isolate(brokerId: number, direction: CutDirection): void
  heal(): void
}

export interface IsolationVerdict {
  /**
   * The number of unstable partitions, summed over all trials. Each partition is checked HOLD_MS after recovery. It is
   * unstable if its leader or ISR has changed again, or if its ISR still contains the isolated broker.
   */
  readonly unstable: number
}

export interface IsolationDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly topic: string
  readonly network: BrokerNetwork
  /** Tracks the gaps between acknowledgments of the workload. */
  readonly ackGaps: GapTracker
}

export class IsolationDrill {
  readonly #deps: IsolationDrillDependencies
  #trials = 0
  #unstable = 0

  constructor(deps: IsolationDrillDependencies) {
    this.#deps = deps
  }

  get verdict(): IsolationVerdict {
    return { unstable: this.#unstable }
  }

  /** Runs one trial, and resolves with the longest gap between acknowledgments in any partition, in milliseconds. */
  async runTrial(random: Random): Promise<number> {
    const { clock, network, ackGaps, timers } = this.#deps
    const before = await this.#partitions()
    const isolated = before[random.below(before.length)]!.leader
    const watched = before.map(({ partition }) => partition)
    const faultMs = clock.monotonicMs()
    ackGaps.watch(watched, faultMs)
    network.isolate(isolated, DIRECTIONS[this.#trials++ % DIRECTIONS.length]!)
    try {
      await untilSteady(this.#deps, watched, (partition) => ackGaps.lastMs(partition), faultMs)
      const recovered = await this.#partitions()
      await sleep(timers, HOLD_MS)
      this.#unstable += (await this.#partitions()).filter(
        ({ isr, partitionEpoch }, index) =>
          isr.includes(isolated) || partitionEpoch !== recovered[index]?.partitionEpoch
      ).length
      return ackGaps.longestMs(clock.monotonicMs())
    } finally {
      network.heal()
    }
  }

  #partitions(): Promise<readonly PartitionListing[]> {
    return this.#deps.weir.admin.listPartitions([this.#deps.topic])
  }
}
