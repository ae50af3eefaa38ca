// Compares a source's topics with those of this cluster, and decides what a mirror can do with each.

import { ErrorCode, errorName } from '../../../../src/lib/base/error-code.ts'
import type { SourceMetadata, SourceTopic } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { OPERATIONS } from '../../../../src/lib/metadata/acl.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../../../src/lib/metadata/image.ts'
import { matchesFilter, selectsTopic } from '../../../../src/lib/metadata/mirror-filter.ts'
import {
  mirroredTopics,
  type MirrorImage,
  type MirrorStop,
  type TopicMirror
} from '../../../../src/lib/metadata/mirror.ts'
import { topicNameFault } from '../../../../src/lib/metadata/topic-name.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { problem } from './problems.ts'

/** The source's own state, which not every source marks as internal. */
const SOURCE_STATE_TOPICS: ReadonlySet<string> = new Set(['__share_group_state', '__remote_log_metadata'])

export type Copy = TopicImage & { readonly mirror: TopicMirror }
export type Selector = Pick<MirrorImage, 'name' | 'state' | 'settings' | 'promotedNames'>

export interface SelectedTopic {
  readonly name: string
  readonly copy: Copy | undefined
  /** Undefined if the source did not describe the topic, or has another topic under its name. */
  readonly original: SourceTopic | undefined
  /** Why the topic cannot be copied now. */
  readonly obstacle?: MirrorProblem | undefined
  /** Set if the original no longer exists. */
  readonly loss?: MirrorStop | undefined
}

export function isWanted(mirror: Selector, name: string): boolean {
  return !SOURCE_STATE_TOPICS.has(name) && selectsTopic(mirror, name)
}

/**
 * True for a topic such as `__amazon_msk_canary` that only a wildcard selects. Providers write to these continuously, and
 * their customers cannot stop that. They are still copied, because an application may use such a name too.
 */
export function isProviderTopic({ settings }: Pick<Selector, 'settings'>, name: string): boolean {
  const include = settings.topics.include.filter((pattern) => pattern.startsWith('__'))
  return name.startsWith('__') && (include.length === 0 || !matchesFilter({ include, exclude: [] }, name))
}

/** Returns the names that the source should have: those of the copies, and those that the filter spells out. */
export function expectedNames(image: MetadataImage, mirror: Selector): readonly string[] {
  const named = mirror.settings.topics.include.filter((name) => !topicNameFault(name) && selectsTopic(mirror, name))
  return [...new Set([...named, ...mirroredTopics(image, mirror.name).map(({ name }) => name)])]
}

/** Returns the unpromoted copies and the selected topics that have none, ordered by name. */
export function selectTopics(
  image: MetadataImage,
  mirror: Selector,
  catalog: Pick<SourceMetadata, 'topics'> | undefined
): readonly SelectedTopic[] {
  const copies = new Map(mirroredTopics(image, mirror.name).map((copy) => [copy.name, copy]))
  const selected = [...copies.values()].map((copy) => checkCopy(copy, catalog?.topics.get(copy.name)))
  for (const topic of catalog?.topics.values() ?? []) {
    const { errorCode, isInternal, name } = topic
    if (copies.has(name) || isInternal || !isWanted(mirror, name)) continue
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue
    const obstacle = topicByName(image, name) === undefined ? checkReadable(topic) : clash(name)
    selected.push({ name, copy: undefined, original: errorCode === 0 ? topic : undefined, obstacle })
  }
  return selected.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Warns of patterns that select nothing, which suggests a typing error or missing permissions. */
export function unusedPatterns(mirror: Selector, selected: readonly SelectedTopic[]): readonly MirrorProblem[] {
  const { include } = mirror.settings.topics
  const names = new Set([...selected.map(({ name }) => name), ...mirror.promotedNames])
  const isUsed = (pattern: string) =>
    names.has(pattern) || [...names].some((name) => matchesFilter({ include: [pattern], exclude: [] }, name))
  return (include.length === 0 ? ['*'] : include)
    .filter((pattern) => !isUsed(pattern))
    .map((pattern) => problem('filter', `"${pattern}" selects no topic that the mirror may describe at the source`))
}

function checkCopy(copy: Copy, topic: SourceTopic | undefined): SelectedTopic {
  const { mirror, name } = copy
  const loss = topic && lossOf(copy, topic)
  const found = { name, copy, original: topic?.errorCode === 0 && loss === undefined ? topic : undefined }
  if (mirror.stop !== undefined) {
    return { ...found, obstacle: problem(mirror.stop.code, mirror.stop.reason, { topic: name, needsAction: true }) }
  }
  if (loss !== undefined) return { ...found, loss, obstacle: problem(loss.code, loss.reason, { topic: name }) }
  return { ...found, obstacle: topic && checkReadable(topic) }
}

function lossOf({ mirror, partitions }: Copy, topic: SourceTopic): MirrorStop | undefined {
  const remedy = 'delete the copy, or keep it by promoting it with --force'
  if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    return { code: 'deleted', reason: `the topic was deleted at the source; ${remedy}` }
  }
  if (topic.errorCode !== 0) return undefined
  const hasIds = mirror.sourceTopicId !== '' && topic.topicId !== ''
  const isOther = hasIds ? mirror.sourceTopicId !== topic.topicId : topic.partitions.length < partitions.length
  return isOther ? { code: 'recreated', reason: `the topic was re-created at the source; ${remedy}` } : undefined
}

function checkReadable({ errorCode, name, topicAuthorizedOperations }: SourceTopic): MirrorProblem | undefined {
  // A source that does not report the operations sends a negative value or 0.
  const lacksRead = topicAuthorizedOperations > 0 && (topicAuthorizedOperations & (1 << OPERATIONS.READ)) === 0
  if (lacksRead || errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
    const text = 'the mirror may not read it at the source; grant READ and DESCRIBE_CONFIGS, or exclude it'
    return problem('denied', text, { topic: name, needsAction: true })
  }
  return errorCode === 0 ? undefined : problem('source', `the source reports ${errorName(errorCode)}`, { topic: name })
}

function clash(topic: string): MirrorProblem {
  const text = 'a topic with this name already exists here; delete it, or exclude it with --exclude-topic'
  return problem('clash', text, { topic, needsAction: true })
}
