// The members of a consumer group in a drill: processes that read the drill's topic and commit all the time. Keeps what
// they report, and finds records that no member has read, and committed offsets that went back.

import type { Random } from '../ports.ts'
import { Silences } from './silences.ts'

export type MemberReport =
  /** Begins at `offset` in a partition that it got. */
  | { readonly kind: 'began'; readonly partition: number; readonly offset: number }
  | { readonly kind: 'committed'; readonly partition: number; readonly offset: number }
  /** Has read the records from `offset` to `end`, exclusive. */
  | { readonly kind: 'read'; readonly partition: number; readonly offset: number; readonly end: number }
  /** Its process ended, and nobody had asked for that. */
  | { readonly kind: 'crashed' }

export interface DrillMember {
  /** SIGKILL. */
  kill(): void
  /** Resolves when it has left the group and ended. */
  stop(): Promise<void>
}

export type StartMember = (report: (what: MemberReport) => void) => DrillMember

export interface GroupVerdict {
  /** Records that no member has read. */
  readonly unread: number
  /** Records that were read again after a member or a coordinator was killed. */
  readonly readAgain: number
  /** How often a member was sent to an offset before one whose commit was acknowledged. */
  readonly wentBack: number
  /** Members whose process ended by itself. */
  readonly crashed: number
}

export class GroupReaders {
  readonly reads = new Silences()
  readonly commits = new Silences()
  readonly #start: StartMember
  readonly #nowMs: () => number
  readonly #members: DrillMember[] = []
  /** By partition, how often each offset was read. */
  readonly #times = new Map<number, number[]>()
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
        this.#take(report)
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

  #take(report: MemberReport): void {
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
      this.commits.heard(partition, this.#nowMs())
    } else {
      const times = this.#times.get(partition) ?? []
      this.#times.set(partition, times)
      for (let at = offset; at < report.end; at++) times[at] = (times[at] ?? 0) + 1
      this.reads.heard(partition, this.#nowMs())
    }
  }

  /** `ends`: by partition, the offset after its last record. */
  judge(ends: ReadonlyMap<number, number>): GroupVerdict {
    let unread = 0
    let readAgain = 0
    for (const [partition, end] of ends) {
      const times = this.#times.get(partition) ?? []
      for (let offset = 0; offset < end; offset++) {
        const count = times[offset] ?? 0
        if (count === 0) unread++
        else readAgain += count - 1
      }
    }
    return { unread, readAgain, wentBack: this.#wentBack, crashed: this.#crashed }
  }
}
