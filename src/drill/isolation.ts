// The trials of the drill that cuts a partition leader off from the other brokers, while controllers and clients still
// reach it.

import { sleep } from '../base/async.ts'
import type { PartitionListing, Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../ports.ts'
import type { Silences } from './silences.ts'
import { untilSteady } from './steady.ts'

/** Which packets of the isolated broker are dropped. The trials take turns. */
const DIRECTIONS = ['both', 'inbound', 'outbound'] as const
export type CutDirection = (typeof DIRECTIONS)[number]

/** How long the cut lasts after writes have resumed, ms: longer than the interval at which leaders check their ISRs. */
const HOLD_MS = 3_000

/** The network between the brokers. */
export interface BrokerNetwork {
  isolate(brokerId: number, direction: CutDirection): void
  heal(): void
}

export interface IsolationVerdict {
  /** Partitions, summed over the trials, whose leader or ISR changed again during the cut, or kept the broker. */
  readonly unstable: number
}

export interface IsolationDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly topic: string
  readonly network: BrokerNetwork
  /** Of the acknowledgements of the workload. */
  readonly silences: Silences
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

  /** Resolves with the longest time without an acknowledgement in any partition, ms. */
  async runTrial(random: Random): Promise<number> {
    const { clock, network, silences, timers } = this.#deps
    const before = await this.#partitions()
    const isolated = before[random.below(before.length)]!.leader
    const watched = before.map(({ partition }) => partition)
    const faultMs = clock.monotonicMs()
    silences.watch(watched, faultMs)
    network.isolate(isolated, DIRECTIONS[this.#trials++ % DIRECTIONS.length]!)
    try {
      await untilSteady(this.#deps, watched, (partition) => silences.lastMs(partition), faultMs)
      const recovered = await this.#partitions()
      await sleep(timers, HOLD_MS)
      this.#unstable += (await this.#partitions()).filter(
        ({ isr, partitionEpoch }, index) =>
          isr.includes(isolated) || partitionEpoch !== recovered[index]?.partitionEpoch
      ).length
      return silences.longestMs(clock.monotonicMs())
    } finally {
      network.heal()
    }
  }

  #partitions(): Promise<readonly PartitionListing[]> {
    return this.#deps.weir.admin.listPartitions([this.#deps.topic])
  }
}
