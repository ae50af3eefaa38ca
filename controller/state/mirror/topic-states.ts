// Stops, resumes and promotes the topics of a mirror.

import { err, errFrom, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../src/lib/base/features.ts'
import { printable } from '../../../src/lib/base/printable.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import type { TopicImage } from '../../../src/lib/metadata/image.ts'
import type { MirrorChanges, TopicStop } from '../../../src/lib/metadata/mirror-changes.ts'
import { mirrorRecord } from '../../../src/lib/metadata/mirror-records.ts'
import { mirroredTopics, type TopicMirror } from '../../../src/lib/metadata/mirror.ts'
import type { MetadataRecord } from '../../../src/lib/metadata/records.ts'
import { accept } from '../command-result.ts'
import { renewLeaderEpoch } from '../leaders/elector.ts'
import { NOT_FOLLOWING, skipAtPromotion, stopFollowing, succeedSource } from './followed-registry.ts'
import type { MirrorContext, MirrorResult } from './mirror-request.ts'

const CODE_CHARS_MAX = 40
const REASON_CHARS_MAX = 1_000

type Copy = TopicImage & { readonly mirror: TopicMirror }

function copyOf({ image, mirror }: MirrorContext, topicId: string): Copy | undefined {
  const topic = image.topics.get(topicId)
  return topic?.mirror?.name === mirror.name ? (topic as Copy) : undefined
}

function unknownCopy({ mirror }: MirrorContext, topicId: string): Fault {
  return fault('UNKNOWN_TOPIC_ID', `mirror ${mirror.name} has no topic with id ${topicId.slice(0, 40)}`, 'retry')
}

/** Returns the record for a new state. It drops the reason for an earlier stop. */
function stateRecord({ id, mirror: { stop: _stop, ...old } }: Copy, change: Partial<TopicMirror>): MetadataRecord {
  return { kind: 'topicMirror', topicId: id, ...old, ...change }
}

/** Truncates text that may come from the source. It must survive encoding, so it cannot end in half a character. */
function stored(text: string, charsMax: number): string {
  return Buffer.from(printable(text.slice(0, charsMax)).slice(0, charsMax)).toString()
}

/** The first reason is kept, and a topic that was promoted in the meantime stays writable. */
export function stopTopics(
  context: MirrorContext,
  { managerEpoch, topics }: MirrorChanges['stopTopics']
): MirrorResult {
  const records = new Map<string, MetadataRecord>()
  const reply = topics.map((request) => {
    const topic = copyOf(context, request.topicId)
    if (topic === undefined) return unknownCopy(context, request.topicId)
    if (topic.mirror.state !== 'copying' || records.has(topic.id)) return null
    if (topic.mirror.generation !== request.generation) {
      return fault('INVALID_UPDATE_VERSION', `topic ${topic.name} was resumed after the problem was found`)
    }
    const stale = managerEpoch === -1 ? checkLeader(topic, context.command.brokerId, request) : undefined
    if (stale !== undefined) return stale
    const stop = { code: stored(request.code, CODE_CHARS_MAX), reason: stored(request.reason, REASON_CHARS_MAX) }
    records.set(topic.id, stateRecord(topic, { state: 'stopped', stop }))
    return null
  })
  return accept(reply, [...records.values()])
}

export function markPartition(context: MirrorContext, change: MirrorChanges['markPartition']): MirrorResult {
  const { mark, partition, topicId } = change
  const topic = copyOf(context, topicId)
  if (topic === undefined) return errFrom(unknownCopy(context, topicId))
  const invalid =
    checkFeatureLevel(context.image, FEATURE_LEVELS.purgeMarks, 'a deferred check for tombstones') ??
    checkLeader(topic, context.command.brokerId, change)
  if (invalid !== undefined) return errFrom(invalid)
  const marks = topic.partitions.map((_, index) => topic.mirror.purgeMarks?.[index] ?? 0)
  if (mark <= marks[partition]!) return accept([], [])
  return accept([], [{ kind: 'topicMirror', topicId, ...topic.mirror, purgeMarks: marks.with(partition, mark) }])
}

function checkLeader(
  topic: Copy,
  brokerId: number,
  { leaderEpoch, partition }: Pick<TopicStop, 'leaderEpoch' | 'partition'>
): Fault | undefined {
  const state = topic.partitions[partition]
  if (state?.leader === brokerId && state.leaderEpoch === leaderEpoch) return undefined
  return fault(
    'FENCED_LEADER_EPOCH',
    `broker ${brokerId} does not lead ${topic.name}-${partition} in epoch ${leaderEpoch}`
  )
}

/** Starts a new leader epoch in the selected partitions. A leaderless partition gets one from its next election. */
function renewEpochs(topic: Copy, isSelected: (partition: number) => boolean): MetadataRecord[] {
  return topic.partitions.flatMap(({ leader }, partition) =>
    leader !== -1 && isSelected(partition) ? [renewLeaderEpoch(topic, partition)] : []
  )
}

export function resumeTopics(context: MirrorContext, { topics }: MirrorChanges['resumeTopics']): MirrorResult {
  const records = new Map<string, readonly MetadataRecord[]>()
  for (const request of topics) {
    const topic = copyOf(context, request.topicId)
    if (topic?.mirror.state !== 'stopped' || records.has(topic.id)) continue
    const { generation, startOffsets: before } = topic.mirror
    const startOffsets = before.map((old, partition) => Math.max(old, request.startOffsets[partition] ?? 0))
    records.set(topic.id, [
      stateRecord(topic, { state: 'copying', generation: generation + 1, startOffsets }),
      // A leader moves its log to the start offset when its epoch begins.
      ...renewEpochs(topic, (partition) => startOffsets[partition] !== before[partition])
    ])
  }
  return accept([], [...records.values()].flat())
}

export function promote(
  context: MirrorContext,
  { ends, finish, force, partitionEnds, topicIds }: MirrorChanges['promote']
): MirrorResult {
  const { image, mirror } = context
  const unknown = topicIds.find((id) => copyOf(context, id) === undefined)
  if (unknown !== undefined) return errFrom(unknownCopy(context, unknown))
  const listed = new Map(topicIds.map((id, index) => [id, index]))
  const records: MetadataRecord[] = []
  for (const topic of mirroredTopics(image, mirror.name)) {
    const index = listed.get(topic.id)
    if (index === undefined) {
      if (!finish) continue
      return err('INVALID_UPDATE_VERSION', `topic ${topic.name} was added during the promotion`, 'promote again')
    }
    if (topic.mirror.stop !== undefined && !force) {
      return err(
        'INVALID_REQUEST',
        `the copy of topic ${topic.name} has stopped: ${topic.mirror.stop.reason}`,
        'resume or delete it, or promote it as it is with --force'
      )
    }
    const promotedEnd = ends[index] ?? -1
    const promotedEnds = partitionEnds[index]?.offsets ?? []
    const hasEnds = promotedEnds.length === topic.partitions.length && promotedEnds.every((end) => end >= 0)
    const promotedEpochs = topic.partitions.map(({ leaderEpoch }) => leaderEpoch + 1)
    records.push(
      stateRecord(topic, {
        state: 'promoted',
        promotedEpochs,
        ...(promotedEnd >= 0 && { promotedEnd }),
        ...(hasEnds && supports(image, 'promotedEnds') && { promotedEnds }),
        ...(force && { wasForced: true })
      }),
      { kind: 'promotedName', name: mirror.name, topic: topic.name },
      ...renewEpochs(topic, () => true)
    )
  }
  const hasPromoted = records.length > 0
  if (hasPromoted) records.push(...skipAtPromotion(context))
  // The producers of a promoted topic need a registry that they can write to, and that the source cannot change.
  if (finish || (hasPromoted && (mirror.awaitsSchemas === true || mirror.followsByDefault === true))) {
    const changed = mirrorRecord({ ...mirror, ...NOT_FOLLOWING, state: finish ? 'promoted' : mirror.state })
    records.push(...stopFollowing(context), ...succeedSource(context, force), changed)
  }
  return accept([], records)
}
