// Holds the log of a deleted topic until it closes. Its settings and its queues are gone, but it can be undeleted.

import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { RECORD_REMOVAL, type Hold } from '../log/cleanup/hold.ts'
import type { HoldSource } from '../log/hosted-log.ts'

const DELETED: Hold = { kind: 'deleted-topic', name: '', offset: 0, blocks: RECORD_REMOVAL }

export function deletedTopicHolds(image: () => MetadataImage): HoldSource {
  return { holds: ({ topicId }) => (image().deletedTopics.has(topicId) ? [DELETED] : []) }
}
