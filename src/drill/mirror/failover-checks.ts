// Judges what a standby cluster has after a forced promotion. It performs no I/O.

/** One partition. The values are listed by offset, because the topic has no gaps. */
export interface FailedOverPartition {
  /** All values at the source, read after it has restarted. */
  readonly source: readonly string[]
  /** The values at the standby before its first own write. */
  readonly copy: readonly string[]
  /** The source's end offset before the mirror last reported that it had caught up. */
  readonly confirmedEnd: number
  /** The group's committed offset at that time. */
  readonly confirmedCommit: number
  /** The offset after the last record that the group had received when the source was killed. */
  readonly consumed: number
  /** The first offset that the group received from the standby. */
  readonly resumed: number
}

export interface FailoverViolations {
  /** Records that are missing although the mirror had caught up with them. */
  readonly lost: number
  /** Records of the standby that the source does not have at the same offset. */
  readonly different: number
  /** Records that the group received from neither cluster. */
  readonly skipped: number
  /** Records that the group received again although the mirror had caught up with their commit. */
  readonly repeated: number
}

export function checkFailover(partitions: readonly FailedOverPartition[]): FailoverViolations {
  const sum = (count: (one: FailedOverPartition) => number) =>
    partitions.reduce((total, one) => total + Math.max(count(one), 0), 0)
  return {
    lost: sum(({ confirmedEnd, copy }) => confirmedEnd - copy.length),
    // `Array.from` also visits the offsets that are missing.
    different: sum(({ copy, source }) => Array.from(copy).filter((value, offset) => value !== source[offset]).length),
    skipped: sum(({ consumed, copy, resumed }) => resumed - Math.min(consumed, copy.length)),
    repeated: sum(({ confirmedCommit, resumed }) => confirmedCommit - resumed)
  }
}
