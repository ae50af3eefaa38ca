// Creates the copies of a source's topics, and follows their partition counts and settings.

import { err, fault, valueOf, type Fault } from '../../../src/lib/base/error-code.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import { checkSettingCount } from '../../../src/lib/metadata/item-limit.ts'
import type { MirrorChanges, SourceTopic } from '../../../src/lib/metadata/mirror-changes.ts'
import { selectsTopic } from '../../../src/lib/metadata/mirror-filter.ts'
import { isMirrored } from '../../../src/lib/metadata/mirror.ts'
import type { MetadataRecord } from '../../../src/lib/metadata/records.ts'
import { checkTopicLengths, topicNameFault } from '../../../src/lib/metadata/topic-name.ts'
import { accept, type Decision } from '../command-result.ts'
import { alterConfigs, imageAfter } from '../config-commands.ts'
import { addPartitions, createTopics, type TopicResult } from '../topic-commands.ts'
import type { MirrorContext, MirrorResult } from './mirror-request.ts'

type TopicDecision = Decision<readonly TopicResult[]>

export function syncTopics(context: MirrorContext, { topics }: MirrorChanges['syncTopics']): MirrorResult {
  const { image } = context
  const checked = topics.map((topic) => checkTopic(context, topic))
  const valid = topics.filter((_, index) => checked[index] === undefined)
  if (new Set(valid.map(({ name }) => name)).size < valid.length) {
    return err('INVALID_REQUEST', 'a topic appears more than once in the request')
  }
  const existing = valid.filter(({ name }) => image.topicIdByName.has(name))
  const missing = valid.filter(({ name }) => !image.topicIdByName.has(name))
  const extended = extend(context, existing)
  // The added partitions count toward the cluster's limits.
  const created = create(
    { ...context, image: { ...imageAfter(image, extended.records), offset: image.offset } },
    missing
  )
  const decisions = [configure(image, existing), extended, created]
  const failed = decisions.flatMap(({ reply }) => reply).filter((result) => result.fault !== undefined)
  const faults = new Map(failed.map((result) => [result.name, result.fault]))
  return accept(
    topics.map(({ name }, index) => checked[index] ?? faults.get(name) ?? null),
    decisions.flatMap(({ records }) => records)
  )
}

function checkTopic({ image, mirror }: MirrorContext, topic: SourceTopic): Fault | undefined {
  const { configs, name, sourceTopicId, startOffsets } = topic
  const invalid =
    topicNameFault(name) ?? checkTopicLengths([{ topicId: sourceTopicId }]) ?? checkSettingCount(configs.length)
  if (invalid !== undefined) return invalid
  const local = topicByName(image, name)
  if (startOffsets.length === 0 || startOffsets.slice(local?.partitions.length).some((offset) => offset < 0)) {
    return fault('INVALID_PARTITIONS', `topic ${name} needs a start offset of at least 0 for each partition`)
  }
  if (local === undefined) {
    if (selectsTopic(mirror, name) && !isInternalTopic(image, name)) return undefined
    return fault('INVALID_REQUEST', `mirror ${mirror.name} does not select topic ${name}`)
  }
  if (local.mirror?.name !== mirror.name || !isMirrored(local)) {
    return fault(
      'TOPIC_ALREADY_EXISTS',
      `topic ${name} already exists in this cluster`,
      'delete it here, or exclude it from the mirror with --exclude-topic'
    )
  }
  // A source that is upgraded starts to report topic ids.
  if (local.mirror.sourceTopicId === '' || local.mirror.sourceTopicId === sourceTopicId) return undefined
  return fault('INCONSISTENT_TOPIC_ID', `topic ${name} was re-created at the source`, 'delete the copy to start again')
}

function create({ command, image, mirror }: MirrorContext, topics: readonly SourceTopic[]): TopicDecision {
  const { records, reply } = valueOf(
    createTopics(image, {
      kind: 'createTopics',
      ...command.placement,
      validateOnly: false,
      topics: topics.map(({ configs, name, startOffsets }, index) => ({
        name,
        topicId: command.newTopicIds[index]!,
        partitions: startOffsets.length,
        replicationFactor: mirror.settings.replicationFactor,
        configs,
        assignment: []
      }))
    })
  )
  const initial = { name: mirror.name, state: 'copying', generation: 0, promotedEpochs: [] } as const
  const marks = topics.flatMap(({ sourceTopicId, startOffsets }, index): MetadataRecord[] => {
    const { fault: error, topicId } = reply[index]!
    return error === undefined ? [{ kind: 'topicMirror', topicId, ...initial, sourceTopicId, startOffsets }] : []
  })
  return { reply, records: [...records, ...marks] }
}

function extend({ command, image }: MirrorContext, topics: readonly SourceTopic[]): TopicDecision {
  const grown = topics.filter(
    ({ name, startOffsets }) => startOffsets.length > topicByName(image, name)!.partitions.length
  )
  const { records, reply } = valueOf(
    addPartitions(image, {
      kind: 'addPartitions',
      ...command.placement,
      isForMirror: true,
      topics: grown.map(({ name, startOffsets }) => ({ name, total: startOffsets.length }))
    })
  )
  const marks = grown.flatMap((topic, index): MetadataRecord[] => {
    if (reply[index]!.fault !== undefined) return []
    const { id: topicId, mirror } = topicByName(image, topic.name)!
    const startOffsets = topic.startOffsets.map((offset, partition) => mirror!.startOffsets[partition] ?? offset)
    return [{ kind: 'topicMirror', topicId, ...mirror!, startOffsets }]
  })
  return { reply, records: [...records, ...marks] }
}

function configure(image: MetadataImage, topics: readonly SourceTopic[]): TopicDecision {
  const resources = topics.map(({ configs, name }) => ({ scope: 'topic' as const, name, set: configs, unset: [] }))
  return valueOf(alterConfigs(image, { kind: 'alterConfigs', resources, validateOnly: false, isForMirror: true }))
}
