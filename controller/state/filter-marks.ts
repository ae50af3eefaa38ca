// Preserves what the backup needs to filter dead letters, which outlast the settings and the topics that caused them.

import { supports } from '../../src/lib/base/features.ts'
import { DEAD_LETTER_TOPIC_KEY } from '../../src/lib/config/keys.ts'
import { isBackupDisabled, isLetterTopic } from '../../src/lib/metadata/filtered-topics.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'

/** The marks precede `records`, because a deleted topic cannot be changed. */
export function withFilterMarks(image: MetadataImage, records: readonly MetadataRecord[]): readonly MetadataRecord[] {
  if (!supports(image, 'filterMarks')) return records
  const marks = records.flatMap((record): MetadataRecord[] => {
    if (record.kind === 'removeTopic' || record.kind === 'purgeTopic')
      return isBackupDisabled(image, record.topicId) === true
        ? [{ kind: 'purgedExcluded', topicId: record.topicId }]
        : []
    const topic = formerLetterTopic(image, record)
    return topic === undefined || topic.hadLetters ? [] : [{ kind: 'letterTopic', topicId: topic.id }]
  })
  return marks.length === 0 ? records : [...marks, ...records]
}

/** Returns the dead-letter topic that its group may no longer name after `record`. */
function formerLetterTopic(image: MetadataImage, record: MetadataRecord): TopicImage | undefined {
  if (record.kind === 'groupConfig' && record.key === DEAD_LETTER_TOPIC_KEY)
    return topicByName(image, image.configs.groups.get(record.group)?.get(record.key) ?? '')
  const topic = record.kind === 'retainTopic' ? image.topics.get(record.topicId) : undefined
  return topic && isLetterTopic(image, topic.name) ? topic : undefined
}
