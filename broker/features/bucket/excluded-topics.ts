// Decides which topics the backup leaves out.

import type { MetadataImage, TopicImage } from '../../../src/lib/metadata/image.ts'
import { INTERNAL_TOPICS } from '../../../src/lib/metadata/topic-name.ts'

export function isExcluded({ configs }: MetadataImage, { id, name, source }: TopicImage): boolean {
  if (INTERNAL_TOPICS.get(name)?.ignoresBackupSetting === true) return false
  // A topic has no leader that serves it until its restore is done.
  return source?.isDone === false || configs.topics.get(id)?.get('remote.backup.enable') === 'false'
}
