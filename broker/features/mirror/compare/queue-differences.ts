// Decides how a queue differs between the two clusters in one topic. It performs no I/O.

import { finishedCountOf, startOffsetOf } from '../../../group/share/delivery-state.ts'
import type { SourceOffset } from '../groups/source-offsets.ts'
import { compareJobs, countUnfinishedBefore, countUnlistedDead } from '../queues/job-sets.ts'
import type { Snapshot } from '../queues/snapshots.ts'
import { difference, type Difference, type Effect } from './difference.ts'

export interface ComparedQueue {
  readonly group: string
  readonly topic: string
  readonly isPlanned: boolean
  /** True if the queue has members at the source. */
  readonly isActive: boolean
}

export interface PartitionPair {
  /** The end of the records that are compared. */
  readonly end: number
  readonly local: Snapshot
  /** Undefined if the source does not export its job states. */
  readonly source: Snapshot | undefined
  /** Undefined if the source reports nothing for the partition. */
  readonly position: SourceOffset | undefined
}

/** The first four count what differs from the state here. See `JobDifferences`. */
interface Counts {
  readonly repeated: number
  readonly skipped: number
  readonly missingDead: number
  readonly extraDead: number
  /** The finished jobs that no copy would record. */
  readonly uncopiedFinished: number
  readonly uncopiedDead: number
  /** The number of offsets that are finished at the source, or a lower bound. */
  readonly finishedAtSource: number
}

export function compareQueueTopic(queue: ComparedQueue, pairs: readonly PartitionPair[]): readonly Difference[] {
  const { group, isActive, isPlanned, topic } = queue
  const differences: Difference[] = []
  const add = (effect: Effect, text: string, isAdvisory = false) =>
    differences.push(difference(effect, `queue:${group}`, `queue ${group}: ${text}`, { topic, group, isAdvisory }))
  const hasMoved = isMoved(pairs)
  if (pairs.every(({ position }) => position === undefined)) {
    const jobs = pairs.reduce(
      (sum, { end, local }) => sum + (local.state ? countUnfinishedBefore(local, end) + local.state.deadLetters : 0),
      0
    )
    // A worker would repeat even more at the source, where it would start a new queue.
    const text = `it was deleted at the source, but keeps up to ${jobs} jobs here; delete it here too`
    if (!hasMoved && jobs > 0) add('repeat', text, true)
    return differences
  }
  const counts = pairs.map(countPair)
  const total = (name: keyof Counts) => counts.reduce((sum, one) => sum + one[name], 0)
  if (total('uncopiedDead') > 0)
    add('lose', `${total('uncopiedDead')} dead jobs cannot be copied; redrive or save them at the source`, true)
  // A copy follows a running queue with a delay, and a promotion waits for the workers to stop.
  if (!hasMoved && isActive) return differences
  if (total('uncopiedFinished') > 0) {
    const text = `up to ${total('uncopiedFinished')} finished jobs would run again, because the source shows only the`
    add('repeat', `${text} first unfinished one; drain the queue there`, true)
  }
  if (
    pairs.some(({ position, source }) => source === undefined && position && position.offset >= 0 && position.lag < 0)
  )
    add('unknown', 'the source does not show whether jobs after the first unfinished one have finished')
  if (isPlanned) return differences
  const why = hasMoved
    ? "it has been used here; to continue from the source's state, delete it here"
    : 'its copy is outdated'
  const repeated = total('repeated') + total('extraDead')
  if (repeated > 0) add('repeat', `up to ${repeated} jobs that the source has finished could run again: ${why}`)
  else if (isActive) add('repeat', `its workers still run at the source: ${why}`)
  if (total('missingDead') > 0 && (!hasMoved || hasRunOn(pairs, counts)))
    add('lose', `${total('missingDead')} dead jobs of the source are missing: ${why}`)
  // A queue that has only moved early is ahead too.
  if (total('skipped') > 0 && (!hasMoved || hasRunOn(pairs, counts)))
    add('lose', `up to ${total('skipped')} jobs that the source has not finished would not run: ${why}`)
  return differences
}

export function isMoved(pairs: readonly PartitionPair[]): boolean {
  return pairs.some(({ local }) => local.topicId !== '' && !local.isCopy)
}

/** True if the source has finished jobs since the last copy. */
function hasRunOn(pairs: readonly PartitionPair[], counts: readonly Counts[]): boolean {
  return pairs.some(({ local }, at) => counts[at]!.finishedAtSource > (local.finishedAtMove ?? Infinity))
}

function countPair({ end, local, position, source }: PartitionPair): Counts {
  if (source !== undefined) {
    const finishedAtSource = source.state === undefined ? 0 : finishedCountOf(source.state)
    const uncopiedDead = countUnlistedDead(source)
    return { ...compareJobs(source, local, end), uncopiedFinished: 0, uncopiedDead, finishedAtSource }
  }
  const { deadJobs = 0, lag = -1, offset = -1 } = position ?? {}
  // See drained-queues.ts.
  const start = lag === 0 && offset >= 0 ? end : Math.min(Math.max(offset, 0), end)
  const localStart = local.state === undefined ? 0 : startOffsetOf(local.state)
  return {
    repeated: countUnfinishedBefore(local, start),
    skipped: Math.max(Math.min(localStart, end) - (lag > 0 ? Math.max(start, end - lag) : start), 0),
    missingDead: 0,
    extraDead: 0,
    uncopiedFinished: lag < 0 || offset < 0 ? 0 : Math.max(end - Math.max(start, localStart) - lag, 0),
    uncopiedDead: deadJobs,
    finishedAtSource: start
  }
}
