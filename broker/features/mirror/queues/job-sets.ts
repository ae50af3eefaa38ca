// Counts the jobs that differ between two states of a queue's partition. It performs no I/O.

import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { PageKind, stateStartingAt } from '../../../group/share/delivery-state.ts'
import { decodeLetterPage, isLetterPage, ParkedPage, totalSize, type OffsetRange } from '../../queue/exports.ts'
import { ANY_INSTANT } from './copied-state.ts'
import { NO_SNAPSHOT, type Snapshot } from './snapshots.ts'

export interface JobDifferences {
  /** Jobs that have finished or died at the source, and are unfinished here. */
  readonly repeated: number
  /** Jobs that are unfinished at the source, and have finished or died here. */
  readonly skipped: number
  /** Jobs that are dead at the source, and neither dead nor unfinished here. */
  readonly missingDead: number
  /** Jobs that are dead here, and have finished at the source. */
  readonly extraDead: number
}

/** Sorted and disjoint. */
type Ranges = readonly OffsetRange[]

/** Compares the jobs before `end`. Throws a WeirError if a page is invalid. */
export function compareJobs(source: Snapshot, local: Snapshot, end: number): JobDifferences {
  const there = jobsOf(source, end, local)
  const here = jobsOf(local, end, source)
  return {
    repeated: totalSize(without(here.unfinished, there.unfinished)),
    skipped: totalSize(without(there.unfinished, here.unfinished)),
    missingDead: totalSize(without(without(there.dead, here.dead), here.unfinished)),
    extraDead: totalSize(without(without(here.dead, there.dead), there.unfinished))
  }
}

export function countUnfinishedBefore(snapshot: Snapshot, end: number): number {
  return totalSize(jobsOf(snapshot, end, NO_SNAPSHOT).unfinished)
}

/** Counts the dead jobs that no page lists: they predate the index, or exceed its memory. A mirror cannot copy them. */
export function countUnlistedDead(snapshot: Snapshot): number {
  return Math.max((snapshot.state?.deadLetters ?? 0) - listedDead(snapshot).length, 0)
}

/** Omits the parked jobs in the pages that `other` has too. A queue without a position has all jobs before it. */
function jobsOf(snapshot: Snapshot, end: number, other: Snapshot): Readonly<Record<'unfinished' | 'dead', Ranges>> {
  const { endOffset, unfinished } = snapshot.state ?? stateStartingAt(0)
  const parked = [...snapshot.pages].flatMap(([digest, { content, kind, number }]) => {
    if (kind !== PageKind.parked || other.pages.has(digest)) return []
    const page = valueOf(ParkedPage.decode(number, content, ANY_INSTANT))
    return Array.from({ length: page.size }, (_, index) => page.offsetAt(index))
  })
  const active = unfinished.filter(({ isDead }) => !isDead)
  const pendingDead = unfinished.filter(({ isDead }) => isDead)
  const later = [{ first: end, last: Infinity }]
  return {
    unfinished: without(merged([...active, ...rangesOf(parked), { first: endOffset, last: Infinity }]), later),
    dead: without(merged([...pendingDead, ...rangesOf(listedDead(snapshot))]), later)
  }
}

function listedDead({ pages }: Snapshot): readonly number[] {
  return [...pages.values()]
    .filter((page) => page.kind === PageKind.dead && isLetterPage(page))
    .flatMap(({ content }) => decodeLetterPage(content).map(({ offset }) => offset))
}

function rangesOf(offsets: readonly number[]): Ranges {
  const ranges: { first: number; last: number }[] = []
  for (const offset of Float64Array.from(offsets).sort()) {
    const previous = ranges.at(-1)
    if (previous !== undefined && offset <= previous.last + 1) previous.last = offset
    else ranges.push({ first: offset, last: offset })
  }
  return ranges
}

function merged(ranges: OffsetRange[]): Ranges {
  const result: { first: number; last: number }[] = []
  for (const { first, last } of ranges.sort((a, b) => a.first - b.first)) {
    const previous = result.at(-1)
    if (previous !== undefined && first <= previous.last + 1) previous.last = Math.max(previous.last, last)
    else result.push({ first, last })
  }
  return result
}

function without(ranges: Ranges, removed: Ranges): Ranges {
  const result: OffsetRange[] = []
  let index = 0
  for (const { first, last } of ranges) {
    while ((removed[index]?.last ?? Infinity) < first) index++
    let from = first
    for (let at = index; at < removed.length && removed[at]!.first <= last; at++) {
      if (from < removed[at]!.first) result.push({ first: from, last: removed[at]!.first - 1 })
      from = removed[at]!.last + 1
    }
    if (from <= last && from < Infinity) result.push({ first: from, last })
  }
  return result
}
