// Describes lost and conflicting records, in the same words for health, the history, explanations and commands.

import type { TopicPartition } from './topic-partition.ts'

/** The detail of a loss whose records a restore has skipped. */
export const BACKUP_DAMAGE = 'backup-damage'

/** Applies to every loss in `__consumer_offsets`. */
export const STATE_LOSS_WARNING =
  'A loss in __consumer_offsets can make the cluster forget queues. Until it is acknowledged, topics that hold jobs ' +
  'keep all records, and a queue without a position starts at the oldest one. Once it is acknowledged, the jobs of a ' +
  'forgotten queue whose workers have not returned can be deleted or skipped without a report.'

/** `toOffset` is exclusive. An offset is -1 if it is unknown. */
interface LostRange {
  readonly fromOffset: number
  readonly toOffset: number
}

/** Returns, for example, `offsets 10 to 19`. Both ends of the result are inclusive. */
export function offsetsText({ fromOffset, toOffset }: LostRange): string {
  if (toOffset < 0) return fromOffset < 0 ? 'unknown offsets' : `offset ${fromOffset} and later`
  if (fromOffset < 0) return `offsets up to ${toOffset - 1}`
  return toOffset - fromOffset === 1 ? `offset ${fromOffset}` : `offsets ${fromOffset} to ${toOffset - 1}`
}

export function lossText(
  loss: TopicPartition &
    LostRange & { readonly cause: string; readonly detail?: string | undefined; readonly leaderEpoch: number }
): string {
  const { topic, partition, toOffset, cause, leaderEpoch } = loss
  if (partition < 0) return 'committed records of further deleted topics were lost'
  const lost = `committed records at ${offsetsText(loss)} of ${topic}:${partition} ${toOffset < 0 ? 'may have been' : 'were'} lost`
  if (loss.detail === BACKUP_DAMAGE) return `${lost} in a restore from a damaged backup`
  return `${lost} ${cause === 'disk-fault' ? 'to a disk fault' : 'in an unclean election'} (leader epoch ${leaderEpoch})`
}

const JOB_LOSS_REASONS: Readonly<Record<string, string>> = {
  abandoned: 'they were abandoned',
  deleted: 'their records were deleted',
  compacted: 'their records were compacted',
  'letter-deleted': 'their dead letters were deleted',
  truncated: 'their log was truncated',
  unchecked: 'the records were removed while their queues or contents were unknown'
}

export function jobLossText(
  loss: TopicPartition & LostRange & { readonly cause: string; readonly group: string }
): string {
  const { topic, partition, cause, group } = loss
  const outcome = `were lost because ${JOB_LOSS_REASONS[cause] ?? cause}`
  if (partition < 0) return `jobs of further partitions ${outcome}`
  const unowned = cause === 'unchecked' ? 'any unfinished jobs' : 'delayed jobs'
  const jobs = group === '' ? unowned : `unfinished jobs of queue ${group}`
  return `${jobs} at ${offsetsText(loss)} of ${topic}:${partition} ${outcome}`
}

export function conflictText(
  conflict: TopicPartition & LostRange & { readonly brokerId: number; readonly leader: number }
): string {
  const { topic, partition, brokerId, leader } = conflict
  return (
    `broker ${brokerId} has committed records at ${offsetsText(conflict)} of ${topic}:${partition} that the leader, ` +
    `broker ${leader}, lacks`
  )
}
