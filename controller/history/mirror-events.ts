// Derives the history's changes from the records of mirrors. Only the addresses of a source are recorded.

import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MirrorDefinition } from '../../src/lib/metadata/mirror.ts'
import type { MirrorRecord, TopicMirrorRecord } from '../../src/lib/metadata/records.ts'
import type { Change } from './events.ts'

const URL_CHARS_MAX = 300

export function mirrorChange(before: MetadataImage, record: MirrorRecord): Change {
  return { type: 'mirror-changed', mirror: record.name, outcome: outcomeOf(before.mirrors.get(record.name), record) }
}

function outcomeOf(
  old: MirrorDefinition | undefined,
  { registry, source, sourceVersion, state }: MirrorDefinition
): string {
  const followed = registry && `the schema registry ${registry.url.slice(0, URL_CHARS_MAX)}`
  if (old === undefined) return `created with the source ${source.addresses[0]}${followed ? ` and ${followed}` : ''}`
  if (old.state !== state) return state === 'active' ? 'resumed' : state
  if (old.registry?.url !== registry?.url) return `set to follow ${followed ?? 'no schema registry'}`
  return old.sourceVersion === sourceVersion
    ? 'reconfigured'
    : `given new settings for the source ${source.addresses[0]}`
}

/** New topics and partitions have events of their own. */
export function copyChanges(before: MetadataImage, record: TopicMirrorRecord): readonly Change[] {
  const { name: mirror, startOffsets, state, stop, topicId } = record
  const topic = before.topics.get(topicId)
  if (topic?.mirror === undefined || topic.mirror.state === state) return []
  const skips = topic.mirror.startOffsets.some((offset, partition) => offset !== startOffsets[partition])
  const outcomes = {
    copying: skips ? 'resumed after a gap' : 'resumed',
    stopped: `stopped (${stop?.code})`,
    promoted: state
  }
  return [{ type: 'mirror-topic-changed', mirror, topic: topic.name, topicId, outcome: outcomes[state] }]
}
