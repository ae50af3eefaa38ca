// The consumer group drills, which kill a member or the group coordinator while the group consumes and commits.

import { sleep } from '../lib/base/async.ts'
import { weirError } from '../lib/base/error-code.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import { GroupReaders, type GroupVerdict, type StartMember } from './group-readers.ts'
import type { DrillScript } from './scripts.ts'
import { untilSteady } from './polling.ts'

export const DRILL_GROUP = 'drill'
const MEMBERS = 3
const WAIT_MS_MAX = 30_000
const POLL_MS = 20

export interface GroupDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly topic: string
  /** All partitions of the topic. */
  readonly partitions: readonly number[]
  readonly startMember: StartMember
  /** Kills the broker, waits for `whileDown` to resolve, and restarts the broker. */
  killBroker(id: number, whileDown: () => Promise<void>): Promise<void>
}

export class GroupDrill {
  readonly #deps: GroupDrillDependencies
  readonly #readers: GroupReaders

  constructor(deps: GroupDrillDependencies) {
    this.#deps = deps
    this.#readers = new GroupReaders(deps.startMember, () => deps.clock.monotonicMs())
  }

  /** Starts the members, and resolves when an offset has been committed for every partition. */
  async start(): Promise<void> {
    for (let left = MEMBERS; left > 0; left--) this.#readers.add()
    await this.#waitFor('commit offsets for all partitions', () =>
      this.#deps.partitions.every((partition) => this.#readers.commits.lastMs(partition) > 0)
    )
  }

  /**
   * Runs one trial, and resolves with the longest period, in milliseconds, during which a partition made no progress.
   */
  async runTrial(target: NonNullable<DrillScript['groupTarget']>, random: Random): Promise<number> {
    const { clock, partitions, weir } = this.#deps
    const gaps = target === 'member' ? this.#readers.reads : this.#readers.commits
    const steady = async (faultMs: number) => {
      await untilSteady(this.#deps, partitions, (partition) => gaps.lastMs(partition), faultMs)
      return gaps.longestMs(clock.monotonicMs())
    }
    // Gaps from the initial backlog or from the previous rebalance must not be attributed to this fault.
    await steady(clock.monotonicMs())
    if (target === 'member') {
      const faultMs = clock.monotonicMs()
      gaps.watch(partitions, faultMs)
      this.#readers.killOne(random)
      const silentMs = await steady(faultMs)
      this.#readers.add()
      await this.#waitFor(
        'replace the killed member',
        async () => (await weir.admin.describeGroup(DRILL_GROUP)).members.length === MEMBERS
      )
      return silentMs
    }
    const { coordinator } = await weir.admin.describeGroup(DRILL_GROUP)
    const faultMs = clock.monotonicMs()
    gaps.watch(partitions, faultMs)
    let silentMs = 0
    await this.#deps.killBroker(coordinator, async () => {
      silentMs = await steady(faultMs)
    })
    return silentMs
  }

  /** Kills the remaining members. */
  end(): void {
    this.#readers.killAll()
  }

  /** Stops the members and returns the verdict. Call this after the workload has stopped. */
  async evaluate(): Promise<GroupVerdict> {
    const { topic, weir } = this.#deps
    const found = await weir.admin.offsets(topic, 'end')
    const ends = new Map(found.map(({ offset, partition }) => [partition, offset]))
    // A timeout here is not an error, because the result reports the number of unread records.
    await this.#pollUntil(() => this.#readers.evaluate(ends).unread === 0)
    await this.#readers.stop()
    return this.#readers.evaluate(ends)
  }

  async #waitFor(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    if (await this.#pollUntil(condition)) return
    throw weirError(
      'REQUEST_TIMED_OUT',
      `the consumer group did not ${what} within ${WAIT_MS_MAX} ms`,
      'check the node logs'
    )
  }

  /** Polls the condition, and resolves with false if it does not become true within WAIT_MS_MAX. */
  async #pollUntil(condition: () => boolean | Promise<boolean>): Promise<boolean> {
    const { clock, timers } = this.#deps
    const deadlineMs = clock.monotonicMs() + WAIT_MS_MAX
    while (!(await condition())) {
      if (clock.monotonicMs() > deadlineMs) return false
      await sleep(timers, POLL_MS)
    }
    return true
  }
}
