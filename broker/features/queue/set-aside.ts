// The offsets of a share partition that delivery passes over, because their records cannot be read at the moment.

import type { OffsetRange } from './share-types.ts'

export class SetAside {
  static readonly NONE = new SetAside([])
  /** In offset order, without overlaps. */
  readonly ranges: readonly OffsetRange[]

  constructor(ranges: readonly OffsetRange[]) {
    this.ranges = ranges
  }

  has(offset: number): boolean {
    return this.skip(offset) > offset
  }

  /** Returns the first offset from `offset` on that is not set aside. */
  skip(offset: number): number {
    if (this.ranges.length === 0) return offset
    return this.ranges.reduce((next, { first, last }) => (first <= next && next <= last ? last + 1 : next), offset)
  }

  /** Returns the last offset before the next range, or Infinity. */
  lastReadable(offset: number): number {
    if (this.ranges.length === 0) return Infinity
    return (this.ranges.find(({ first }) => first > offset)?.first ?? Infinity) - 1
  }
}
