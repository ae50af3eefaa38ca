// Pure rules that find a boundary in the partitions of a mirror: end offsets before which every transaction has all of
// its commit markers or none. No batch names its transaction, so two parts with the same producer count as one
// transaction unless one is provably later. docs/internals/backup.md has the argument.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { CopyReport, TransactionPart } from '../../../../src/lib/rpc/messages.ts'

/** A sample is not atomic, so only a whole sample between two batches shows which was written first. */
const APART = 2
/** The time of the batches that were copied before the first sample. */
const EARLIER = -1

/** The time of a batch is the index of the first sample that has it. */
interface TimedPart extends TransactionPart {
  readonly partition: number
  readonly firstTime: number
  /** For an open part, the earliest possible time. */
  readonly markerTime: number
  /** The time of the producer's previous commit in this partition. */
  readonly previousTime: number
  /** The latest time of a batch that belongs to this transaction, or to an earlier one of its producer. */
  readonly activeTime: number
}

/** All lists have one item for each partition, in the same order. */
export class CommitBoundary {
  readonly #first: readonly CopyReport[]
  #latest: readonly CopyReport[] = []
  readonly #commits: TransactionPart[][]
  readonly #samples: (readonly number[])[] = []
  /** The times at which each producer is known to have written records. */
  readonly #activity = new Map<number, Set<number>>()

  /** The boundary will not be before the log ends in `first`. */
  constructor(first: readonly CopyReport[]) {
    this.#first = first
    this.#commits = first.map(() => [])
    this.addReports(first)
  }

  get commitCount(): number {
    return this.#commits.reduce((sum, { length }) => sum + length, 0)
  }

  /** The number of samples that all copies have reached. */
  get copiedSamples(): number {
    return this.#latest.reduce((least, one, at) => Math.min(least, this.#search(at, one.highWatermark)), Infinity)
  }

  /** Adds the source's high watermarks, which must be read after all earlier input. Ignores outdated ones. */
  addSample(sampled: readonly number[]): void {
    // A negative end means that the source lacks the partition, so its copy cannot grow. It still takes part, because
    // the other partitions must include the rest of its transactions.
    const ends = sampled.map((end, at) => (end < 0 ? this.#first[at]!.logEndOffset : end))
    const previous = this.#samples.at(-1)
    if (ends.every((end, at) => end >= Math.max(previous?.[at] ?? 0, this.#latest[at]!.logEndOffset)))
      this.#samples.push(ends)
  }

  addReports(reports: readonly CopyReport[]): void {
    this.#latest = reports
    for (const [partition, { commits, open }] of reports.entries()) {
      this.#commits[partition]!.push(...commits)
      for (const { firstOffset, lastOffset, producerId } of [...commits, ...open]) {
        // A batch beyond all samples is in the next one, which is read after this report.
        const times = getOrCreate(this.#activity, producerId, () => new Set())
        times.add(this.#timeOf(partition, firstOffset)).add(this.#timeOf(partition, lastOffset))
      }
    }
  }

  /** Returns the first provable boundary, or undefined if that needs more samples or reports. */
  find(): readonly number[] | undefined {
    const { copiedSamples } = this
    if (copiedSamples === 0) return undefined
    const ends = this.#first.map(({ logEndOffset }) => logEndOffset)
    // These are stacks of the parts after `ends`, with the earliest on top.
    const byPartition = ends.map((_, partition) => this.#partsOf(partition).toReversed())
    const byProducer = new Map<number, Map<number, TimedPart[]>>()
    const stacksOf = ({ producerId }: TimedPart) =>
      getOrCreate(byProducer, producerId, () => new Map<number, TimedPart[]>())
    const parts = byPartition.flat()
    for (const part of parts) getOrCreate(stacksOf(part), part.partition, () => []).push(part)
    const reused = reusedProducers(byProducer)
    const included: TimedPart[] = []
    const include = ({ markerOffset, markerTime, partition }: TimedPart) => {
      // Only the sample after a marker has all records of its transaction.
      if (markerOffset < 0 || markerTime + 1 >= copiedSamples) return false
      ends[partition] = Math.max(ends[partition]!, markerOffset + 1)
      const stack = byPartition[partition]!
      while (stack.length > 0 && stack.at(-1)!.markerOffset >= 0 && stack.at(-1)!.markerOffset <= markerOffset)
        included.push(stacksOf(stack.pop()!).get(partition)!.pop()!)
      return true
    }
    const lacksCommits = this.#first.some((one) => one.lacksCommits)
    const unknown = { firstTime: EARLIER, markerTime: EARLIER }
    const required = parts.filter(
      (part) => part.markerTime === EARLIER || (lacksCommits && !isSeenLater(part, unknown))
    )
    if (!required.every(include)) return undefined
    for (const commit of included) {
      const hasEpochOrder = !reused.has(commit.producerId)
      for (const stack of stacksOf(commit).values())
        while (stack.length > 0 && !isLater(stack.at(-1)!, commit, hasEpochOrder))
          if (!include(stack.at(-1)!)) return undefined
    }
    return ends
  }

  #partsOf(partition: number): TimedPart[] {
    const { logEndOffset, open } = this.#latest[partition]!
    const previousTimes = new Map<number, number>()
    return [...this.#commits[partition]!, ...open].map((part) => {
      const { firstOffset, lastOffset, markerOffset, producerId } = part
      const markerTime = this.#timeOf(partition, markerOffset < 0 ? logEndOffset : markerOffset)
      const previousTime = previousTimes.get(producerId) ?? EARLIER
      previousTimes.set(producerId, markerTime)
      const lastTime = this.#timeOf(partition, lastOffset)
      let activeTime = Math.max(markerTime - APART, lastTime)
      while (activeTime > lastTime && !this.#activity.get(producerId)!.has(activeTime)) activeTime--
      return {
        ...part,
        partition,
        firstTime: this.#timeOf(partition, firstOffset),
        markerTime,
        previousTime,
        activeTime
      }
    })
  }

  #timeOf(partition: number, offset: number): number {
    return offset < this.#first[partition]!.logEndOffset ? EARLIER : this.#search(partition, offset)
  }

  /** Counts the samples that end at or before `offset`. */
  #search(partition: number, offset: number): number {
    let low = 0
    for (let high = this.#samples.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.#samples[middle]![partition]! <= offset) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Returns the ids whose epoch falls in some partition. A promoted source issues the ids of its copied batches again. */
function reusedProducers(byProducer: ReadonlyMap<number, ReadonlyMap<number, readonly TimedPart[]>>): Set<number> {
  // The earliest part of a stack is its last.
  const falls = (stack: readonly TimedPart[]) =>
    stack.some((part, at) => at > 0 && part.producerEpoch > stack[at - 1]!.producerEpoch)
  return new Set([...byProducer].flatMap(([id, stacks]) => ([...stacks.values()].some(falls) ? id : [])))
}

/** True if `part`, which is after the ends, belongs to a later transaction than `commit`, which is before them. */
function isLater(part: TimedPart, commit: TimedPart, hasEpochOrder: boolean): boolean {
  if (hasEpochOrder && part.producerEpoch !== commit.producerEpoch) return part.producerEpoch > commit.producerEpoch
  return part.partition === commit.partition || isSeenLater(part, commit)
}

/** A producer writes all records of a transaction before any of its markers, and all markers before the next records. */
function isSeenLater(part: TimedPart, commit: Pick<TimedPart, 'firstTime' | 'markerTime'>): boolean {
  return part.activeTime >= commit.markerTime + APART || part.previousTime >= commit.firstTime + APART
}
