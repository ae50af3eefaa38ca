// The losses of unfinished jobs that the metadata remembers, and their encoding. Like losses of committed records (see
// data-loss.ts), they are settings of a reserved broker id. The id differs, because those losses permit log truncation.

import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from './image.ts'
import type { ConfigRecord } from './records.ts'

const JOB_LOSS_OWNER = -4

/**
 * - abandoned: low disk space ended the hold of an abandoned queue.
 * - deleted: the log start offset passed the jobs, for example after a trim.
 * - compacted: the records are missing from the middle of the log.
 * - letter-deleted: the only copy of a redriven job was its dead letter, which is gone.
 * - truncated: the log has lost its end, to a disk fault or an unclean election.
 * - unchecked: records were removed while it was unknown whether they had unfinished jobs.
 */
export const JOB_LOSS_CAUSES = [
  'abandoned',
  'deleted',
  'compacted',
  'letter-deleted',
  'truncated',
  'unchecked'
] as const
export type JobLossCause = (typeof JOB_LOSS_CAUSES)[number]

/** Unfinished jobs in [fromOffset, toOffset) were lost. The range can also include jobs that were not. */
export interface JobLossReport {
  readonly topicId: string
  readonly partition: number
  /** Empty for delayed jobs that no queue has read, and if the cause is `unchecked`. */
  readonly group: string
  readonly fromOffset: number
  readonly toOffset: number
  readonly cause: JobLossCause
}

/** There is at most one for each partition, group and cause. */
export interface JobLoss extends JobLossReport {
  /** The name is stored too, because a loss outlives its topic. */
  readonly topic: string
  readonly acknowledged: boolean
}

/** Selects the losses that match every field that is set. */
export interface JobLossFilter {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly group?: string | undefined
}

const decoded = new WeakMap<ConfigEntries, readonly JobLoss[]>()

export function isJobLossSelected(loss: JobLoss, filter: JobLossFilter): boolean {
  const { topic = loss.topic, partition = loss.partition, group = loss.group } = filter
  return topic === loss.topic && partition === loss.partition && group === loss.group
}

/** Returns all losses, including acknowledged ones, ordered by topic and partition. */
export function jobLosses(image: MetadataImage): readonly JobLoss[] {
  const entries = image.configs.brokers.get(JOB_LOSS_OWNER) ?? NO_CONFIGS
  const losses = decoded.get(entries) ?? [...entries].map(([key, value]) => decode(key, value)).sort(compare)
  decoded.set(entries, losses)
  return losses
}

/** Returns the stored loss with the partition, group and cause of `loss`. */
export function findJobLoss(image: MetadataImage, loss: JobLoss): JobLoss | undefined {
  const key = keyOf(loss)
  const value = image.configs.brokers.get(JOB_LOSS_OWNER)?.get(key)
  return value === undefined ? undefined : decode(key, value)
}

function compare(a: JobLoss, b: JobLoss): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1
  return a.partition - b.partition || (keyOf(a) < keyOf(b) ? -1 : 1)
}

// ---- encoding -------------------------------------------------------------------------------------------

export function storeJobLossRecord(loss: JobLoss): ConfigRecord {
  const value = `${loss.fromOffset} ${loss.toOffset} ${loss.acknowledged ? 'acknowledged' : 'open'}`
  return { ...removeJobLossRecord(loss), value }
}

export function removeJobLossRecord(loss: JobLoss): ConfigRecord {
  return { kind: 'config', scope: 'broker', name: String(JOB_LOSS_OWNER), key: keyOf(loss), value: null }
}

export function isJobLossRecord({ scope, name }: ConfigRecord): boolean {
  return scope === 'broker' && name === String(JOB_LOSS_OWNER)
}

/** The group comes last, because it can contain the separator. */
function keyOf({ topic, partition, topicId, cause, group }: JobLoss): string {
  return `job-loss:${topic}:${partition}:${topicId}:${cause}:${group}`
}

function decode(key: string, value: string): JobLoss {
  const [, topic = '', partition, topicId = '', cause, ...group] = key.split(':')
  const [fromOffset, toOffset, state] = value.split(' ')
  return {
    topic,
    topicId,
    partition: Number(partition),
    group: group.join(':'),
    fromOffset: Number(fromOffset),
    toOffset: Number(toOffset),
    cause: cause as JobLossCause,
    acknowledged: state === 'acknowledged'
  }
}
