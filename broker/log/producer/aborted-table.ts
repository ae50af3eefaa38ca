// Bounds the aborted transactions of all partitions of a broker together. An entry cannot be evicted, because every
// read_committed fetch of its records needs it. A full table therefore stops new transactions in the partitions that
// have the most entries. Followers and recovery only count, because they must accept whatever is in the log.

import type { ClientTable, MaySee, TableBudget } from '../../../src/lib/base/memory/table-budget.ts'
import { ENTRY_BYTES_MAX } from './aborted-list.ts'
import { describeLargestTopic } from './largest-topic.ts'

type AbortedBudget = Pick<TableBudget, 'limitBytes' | 'hasRoom' | 'countRejection' | 'memoryLimitText'>

/** The aborted transactions of one partition. */
interface AbortedMember {
  readonly topic: string
}

export class AbortedTable implements ClientTable {
  entries = 0
  readonly #budget: AbortedBudget
  /** The number of entries of each partition that has any. */
  readonly #counts = new Map<AbortedMember, number>()

  constructor(budget: AbortedBudget) {
    this.#budget = budget
  }

  get bytes(): number {
    return this.entries * ENTRY_BYTES_MAX
  }

  describeCause(maySee: MaySee): string | undefined {
    const partitions = Array.from(this.#counts, ([{ topic }, count]) => ({ topic, count }))
    return describeLargestTopic(partitions, maySee)
  }

  /** Sets the number of a member's entries. */
  record(member: AbortedMember, count: number): void {
    this.entries += count - (this.#counts.get(member) ?? 0)
    if (count === 0) this.#counts.delete(member)
    else this.#counts.set(member, count)
  }

  /** Returns true if the table is full, and the member has at least its fair share of it. */
  isAtLimit(member: AbortedMember): boolean {
    return !this.#budget.hasRoom('abortedTransactions') && !this.#isBelowFairShare(this.#counts.get(member) ?? 0)
  }

  /** Returns the reason why no transaction may begin in the member's partition, or undefined if one may. */
  findRejection(member: AbortedMember): string | undefined {
    if (!this.isAtLimit(member)) return undefined
    const count = this.#counts.get(member) ?? 0
    this.#budget.countRejection('abortedTransactions')
    return (
      `this partition has ${count} aborted transactions, and the broker's table of them is full at ` +
      `${this.#budget.limitBytes('abortedTransactions')} bytes, ${this.#budget.memoryLimitText}`
    )
  }

  /**
   * Returns true if the table would have room if no partition had more than `count` entries. However far the larger
   * partitions exceed the limit, for example after an upgrade or on a follower, they do not stop the small ones.
   */
  #isBelowFairShare(count: number): boolean {
    const capacity = this.#budget.limitBytes('abortedTransactions') / ENTRY_BYTES_MAX
    if (count * this.#counts.size < capacity) return true
    let capped = 0
    for (const other of this.#counts.values()) capped += Math.min(other, count)
    return capped < capacity
  }
}
