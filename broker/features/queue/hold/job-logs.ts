// Decides which logs may have jobs. The cleanup of all other logs does not depend on a coordinator.

import { supports } from '../../../../src/lib/base/features.ts'
import { topicSetting } from '../../../../src/lib/config/resolver.ts'
import { coordinatorTopic, isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { isLetterTopic } from '../../../../src/lib/metadata/filtered-topics.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { firstLocalEpoch } from '../../../../src/lib/metadata/mirror.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { HostedLog } from '../../../log/hosted-log.ts'
import type { JobTopicMarker } from './job-topic-marker.ts'

export interface JobLogDependencies {
  readonly jobTopics: JobTopicMarker
  image(): MetadataImage
  /** False while a mark may have been committed without reaching this broker. */
  isMetadataCurrent(): boolean
}

/** The end of each log when it was last checked while `awaitsMarks`. Idle queues get theirs only a little later. */
const unmarkedEnds = new WeakMap<HostedLog['log'], number>()

export function mayHaveJobs(deps: JobLogDependencies, hosted: HostedLog): boolean {
  const image = deps.image()
  if (isLetterTopic(image, hosted.topic)) return topicSetting(image, hosted.topicId, 'queue.hold.enable')
  return jobsEnd(deps, hosted) > firstRemovable(hosted)
}

/** Returns the offset from which the log is known to have no jobs that need a hold. */
export function jobsEnd(deps: JobLogDependencies, hosted: HostedLog): number {
  const { log, topicId } = hosted
  const image = deps.image()
  const topic = image.topics.get(topicId)
  if (topic === undefined) return Infinity
  if (isInternalTopic(image, topic.name) || !topicSetting(image, topicId, 'queue.hold.enable')) return 0
  if (!awaitsMarks(image)) return deps.isMetadataCurrent() ? markedEnd(deps, hosted) : Infinity
  unmarkedEnds.set(log, log.logEndOffset)
  return Infinity
}

/** True below the level of marks, and after a recovery of the metadata until every coordinator has confirmed its marks. */
function awaitsMarks(image: MetadataImage): boolean {
  if (!supports(image, 'jobTopics')) return true
  const { firstCheckedEpochs = [], partitions = [] } = coordinatorTopic(image, OFFSETS_TOPIC) ?? {}
  if (supports(image, 'queueHolds')) return firstCheckedEpochs.some((epoch) => epoch > 0)
  // A coordinator of release 0.4 never confirms its marks, so wait only until each partition has elected a leader.
  return partitions.some(({ leader, leaderEpoch }, at) => leader < 0 && leaderEpoch <= (firstCheckedEpochs[at] ?? -1))
}

/** Like `jobsEnd`, but with or without holds, and from the marks that this broker has. Infinity means marked. */
export function markedEnd(deps: JobLogDependencies, { log, partition, topicId }: HostedLog): number {
  const image = deps.image()
  const topic = image.topics.get(topicId)
  if (topic === undefined || isInternalTopic(image, topic.name)) return 0
  if (deps.jobTopics.hasJobs(topicId)) return Infinity
  // Records from a mirror or a backup, or from before an upgrade or a recovery, may not have marked their topic. The
  // current leader has checked what was produced to it, even before the upgrade was finalized.
  const produced = Math.min(topic.firstCheckedEpochs?.[partition] ?? 0, topic.partitions[partition]?.leaderEpoch ?? 0)
  const first = Math.max(produced, firstLocalEpoch(topic, partition), topic.restored?.leaderEpoch ?? 0)
  const uncheckedEnd =
    first === 0 ? 0 : (log.epochs.entries.find(({ epoch }) => epoch >= first)?.startOffset ?? log.logEndOffset)
  return Math.max(uncheckedEnd, unmarkedEnds.get(log) ?? 0)
}

/** Returns the first offset that no cleanup has passed, and so checked for jobs. */
export function firstRemovable({ log }: HostedLog): number {
  return log.cleanup.startOf('compaction')
}
