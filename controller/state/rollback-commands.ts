// The commands that replace a topic with its state at a restore point. Both can be repeated.

import { errFrom, fault, valueOf, type Fault } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import { MetadataDelta } from '../../src/lib/metadata/delta.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import { isLetterTopic } from '../../src/lib/metadata/filtered-topics.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { isMirrored } from '../../src/lib/metadata/mirror.ts'
import type { TopicRollback } from '../../src/lib/metadata/restore.ts'
import { canCopySchedules, pausedScheduleRecords, scheduleDifference } from '../../src/lib/metadata/schedule.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'
import { deleteTopics, type GracePeriod } from './deleted-topic-commands.ts'
import type { RestoreCommand } from './restore-commands.ts'
import { checkScheduleCount } from './schedule-commands.ts'
import { restoreTopic, type RestoreTopic } from './topic-restore-commands.ts'

const COPY_HINT = 'restore a copy with `weir topic restore --as` instead'

export interface RollbackTopic
  extends Omit<RestoreTopic, 'kind' | 'preferredReplicas'>,
    Omit<TopicRollback, 'isPending' | 'startedAtMs'> {
  readonly kind: 'rollbackTopic'
  readonly grace: GracePeriod
}

/** Deletes the topic and creates its replacement in one entry, so that no client can create the name in between. */
export function rollbackTopic(image: MetadataImage, command: RollbackTopic): CommandResult<undefined> {
  const { formerIds, grace, replacedTopicId, topic, validateOnly } = command
  const restore = { ...command, kind: 'restoreTopic' } as const
  if (image.topics.has(topic.topicId)) return restoreTopic(image, restore)
  // Without a live topic, `records` has the schedules of the restore point.
  const replaced = image.topics.get(replacedTopicId)
  const schedules = pausedScheduleRecords(replaced ?? {}, topic.topicId)
  const removals = replaced === undefined || canCopySchedules(image, replaced) ? [] : scheduleDifference(replaced, [])
  const added = schedules.length - removals.length + command.records.filter(({ kind }) => kind === 'schedule').length
  const error =
    checkFeatureLevel(image, FEATURE_LEVELS.rollback, 'a rollback') ??
    checkReplaced(image, command) ??
    checkScheduleCount(image, added)
  if (error !== undefined) return errFrom(error)
  const deletion = valueOf(deleteTopics(image, { kind: 'deleteTopics', names: [topic.name], grace })).records
  if (deletion.some(({ kind }) => kind === 'removeTopic')) return errFrom(irreversible(command))
  const delta = new MetadataDelta(image)
  for (const record of deletion) delta.replay(record)
  // If the leaders stay, running Kafka consumers get no leadership error. A moving partition goes to its target.
  const preferredReplicas = replaced?.partitions.map(({ removing, replicas }) =>
    replicas.filter((id) => !removing.includes(id))
  )
  const restored = restoreTopic(delta.apply(image.offset), { ...restore, preferredReplicas })
  if (!restored.ok || validateOnly) return restored
  const startedAtMs = Math.floor(grace.nowMs)
  return accept(undefined, [
    ...removals,
    ...deletion,
    ...restored.value.records,
    ...schedules,
    { kind: 'topicRollback', topicId: topic.topicId, replacedTopicId, formerIds, startedAtMs, isPending: true }
  ])
}

function checkReplaced(image: MetadataImage, { replacedTopicId, topic: { name } }: RollbackTopic): Fault | undefined {
  const live = topicByName(image, name)
  if (live?.source?.isDone === false) {
    const hint = 'wait until that is done, or delete the topic'
    return fault('INVALID_REQUEST', `topic ${name} is still being restored or rolled back`, hint)
  }
  if ((live?.id ?? '') !== replacedTopicId) {
    const message = `topic ${name} has been deleted, created or rolled back since the dry run`
    return fault('INVALID_REQUEST', message, 'repeat the dry run')
  }
  if (isMirrored(live)) return fault('INVALID_REQUEST', `topic ${name} is written by a mirror`, COPY_HINT)
  // Queues refer to their dead letters by topic id.
  if (isLetterTopic(image, name)) return fault('INVALID_REQUEST', `topic ${name} is a dead-letter topic`, COPY_HINT)
  return undefined
}

function irreversible({ grace, topic }: RollbackTopic): Fault {
  const [reason, hint] =
    grace.graceMs === 0
      ? ['delete.topic.grace.ms is 0', 'raise that setting, or delete the topic first']
      : ['it has too many partitions', 'delete the topic first']
  return fault('POLICY_VIOLATION', `the replaced topic ${topic.name} could not be undeleted, because ${reason}`, hint)
}

/** Records that every coordinator has installed the topic's groups. */
export function finishGroupInstall(
  image: MetadataImage,
  { brokerEpoch, brokerId, topicId }: RestoreCommand & { readonly kind: 'finishGroupInstall'; readonly topicId: string }
): CommandResult<undefined> {
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const rollback = image.topics.get(topicId)?.rollback
  return accept(
    undefined,
    rollback?.isPending ? [{ kind: 'topicRollback', topicId, ...rollback, isPending: false }] : []
  )
}
