// The `wrong-clock` drill. Each trial sets the clock of a broker or of the active controller wrong, lets retention run,
// restarts the node with that clock, and then corrects it.

import { sleep } from '../lib/base/async.ts'
import { ErrorCode, WeirError } from '../lib/base/error-code.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import type { GapTracker } from './gap-tracker.ts'
import { untilOrTimeout, untilSteady } from './polling.ts'

const DAY_MS = 86_400_000
/** Successive trials cycle through these. Every broker both leads and follows partitions. */
const FAULTS = [
  { kind: 'broker', errorMs: 365 * DAY_MS },
  { kind: 'controller', errorMs: 365 * DAY_MS },
  { kind: 'broker', errorMs: -DAY_MS },
  { kind: 'controller', errorMs: -365 * DAY_MS }
] as const
const CHECK_MS = 500
const GROUP = 'drill-idle'

/** Makes the brokers look for expired records and offsets several times in each trial. */
export const WRONG_CLOCK_BROKER_CONFIG = {
  'log.retention.check.interval.ms': String(CHECK_MS),
  'offsets.retention.check.interval.ms': String(CHECK_MS)
}

export interface ClockedNode {
  readonly kind: 'broker' | 'controller'
  readonly id: number
  setClockError(errorMs: number): void
  /** Kills the node, starts it, and resolves when it is ready. */
  restart(): Promise<void>
}

export interface ClockVerdict {
  /** The number of times that health did not name a wrong clock, or still named a corrected one. */
  readonly misreported: number
  /** The number of committed offsets of a group without members that have expired. */
  readonly offsetsLost: number
}

export interface ClockDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly topic: string
  readonly partitions: readonly number[]
  readonly nodes: readonly ClockedNode[]
  readonly ackGaps: GapTracker
}

export class ClockDrill {
  readonly #deps: ClockDrillDependencies
  #trials = 0
  #misreported = 0

  constructor(deps: ClockDrillDependencies) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { topic, weir } = this.#deps
    await weir.admin.resetGroup(GROUP, 'start', { partitions: [{ topic }], execute: true })
  }

  /** Resolves with the longest gap between acknowledgments in any partition, in milliseconds. */
  async runTrial(random: Random): Promise<number> {
    const { ackGaps, clock, nodes, partitions, timers, weir } = this.#deps
    const { errorMs, kind } = FAULTS[this.#trials++ % FAULTS.length]!
    const ofKind = nodes.filter((one) => one.kind === kind)
    const { leaderId } = await weir.admin.describeQuorum()
    const node = kind === 'broker' ? ofKind[random.below(ofKind.length)]! : ofKind.find(({ id }) => id === leaderId)!
    const faultMs = clock.monotonicMs()
    ackGaps.watch(partitions, faultMs)
    node.setClockError(errorMs)
    await this.#expectReported(`${kind} ${node.id}`)
    await sleep(timers, 3 * CHECK_MS)
    await node.restart()
    await sleep(timers, 3 * CHECK_MS)
    node.setClockError(0)
    await this.#expectReported('')
    await untilSteady(this.#deps, partitions, (partition) => ackGaps.lastMs(partition), faultMs)
    return ackGaps.longestMs(clock.monotonicMs())
  }

  async evaluate(): Promise<ClockVerdict> {
    const { partitions, weir } = this.#deps
    const kept = await weir.admin.describeGroup(GROUP).then(
      (group) => group.partitions.length,
      (error: unknown) => {
        if (error instanceof WeirError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return 0
        throw error
      }
    )
    return { misreported: this.#misreported, offsetsLost: partitions.length - kept }
  }

  async #expectReported(expected: string): Promise<void> {
    const isReported = await untilOrTimeout(this.#deps, async () => {
      const { clocks } = (await this.#deps.weir.admin.describeCluster()).health
      return (clocks?.skewed ?? []).map(({ id, kind }) => `${kind} ${id}`).join() === expected
    })
    if (!isReported) this.#misreported++
  }
}

export function clockFailures({ misreported, offsetsLost }: ClockVerdict): readonly string[] {
  return [
    ...(misreported === 0 ? [] : ['health did not name the wrong clock, or named a right one']),
    ...(offsetsLost === 0 ? [] : ['committed offsets expired early'])
  ]
}
