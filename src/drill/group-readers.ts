// Manages the consumer group members of a drill. Each member is a process that continuously consumes records and
// commits offsets. The members' reports reveal whether a record was never consumed or a committed offset moved
// backwards.

import { getOrCreate } from '../lib/base/maps.ts'
import type { Random } from '../lib/ports.ts'
import { GapTracker } from './gap-tracker.ts'

export type MemberReport =
  /** The member was assigned a partition and starts reading at `offset`. */
  | { readonly kind: 'began'; readonly partition: number; readonly offset: number }
  | { readonly kind: 'committed'; readonly partition: number; readonly offset: number }
  /** The member consumed the records from `offset` to `end`, exclusive. */
  | { readonly kind: 'read'; readonly partition: number; readonly offset: number; readonly end: number }
  /** The member's process exited unexpectedly. */
  | { readonly kind: 'crashed' }

export interface DrillMember {
  /** Kills the member with SIGKILL. */
  kill(): void
  /** Stops the member, and resolves when it has left the group and exited. */
  stop(): Promise<void>
}

export type StartMember = (report: (what: MemberReport) => void) => DrillMember

export interface GroupVerdict {
  /** The number of records that no member consumed. */
  readonly unread: number
  /** The number of redeliveries, which are expected after a member or the coordinator is killed. */
  readonly readAgain: number
  /** The number of times a member started reading a partition below an offset that had already been committed. */
  readonly wentBack: number
  /** The number of members that exited unexpectedly. */
  readonly crashed: number
}

export class GroupReaders {
  readonly reads = new GapTracker()
  readonly commits = new GapTracker()
  readonly #start: StartMember
  readonly #nowMs: () => number
  readonly #members: DrillMember[] = []
  /** For each partition, the number of times each offset was consumed. */
  readonly #readCounts = new Map<number, number[]>()
  readonly #committed = new Map<number, number>()
  #wentBack = 0
  #crashed = 0

  constructor(start: StartMember, nowMs: () => number) {
    this.#start = start
    this.#nowMs = nowMs
  }

  add(): void {
    this.#members.push(
      this.#start((report) => {
        this.#handleReport(report)
      })
    )
  }

  killOne(random: Random): void {
    this.#members.splice(random.below(this.#members.length), 1)[0]?.kill()
  }

  killAll(): void {
    for (const member of this.#members.splice(0)) member.kill()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.stop()))
  }

  #handleReport(report: MemberReport): void {
    if (report.kind === 'crashed') {
      this.#crashed++
      return
    }
    const { offset, partition } = report
    const committed = this.#committed.get(partition) ?? 0
    if (report.kind === 'began') {
      if (offset < committed) this.#wentBack++
    } else if (report.kind === 'committed') {
      this.#committed.set(partition, Math.max(committed, offset))
      this.commits.record(partition, this.#nowMs())
    } else {
      const times = getOrCreate(this.#readCounts, partition, () => [])
      for (let at = offset; at < report.end; at++) times[at] = (times[at] ?? 0) + 1
      this.reads.record(partition, this.#nowMs())
    }
  }

  /** Evaluates the reports. `ends` maps each partition to the offset after its last record. */
  evaluate(ends: ReadonlyMap<number, number>): GroupVerdict {
    let unread = 0
    let readAgain = 0
    for (const [partition, end] of ends) {
      const times = this.#readCounts.get(partition) ?? []
      for (let offset = 0; offset < end; offset++) {
        const count = times[offset] ?? 0
        if (count === 0) unread++
        else readAgain += count - 1
      }
    }
    return { unread, readAgain, wentBack: this.#wentBack, crashed: this.#crashed }
  }
}
