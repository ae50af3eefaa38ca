// Lists the topics stored in a data directory, so that the controller can verify that they belong to its cluster.

import { REGISTRATION_TOPIC_IDS_MAX } from '../../../src/lib/base/size-limits.ts'
import { DiskError, type Disk } from '../../../src/lib/ports.ts'
import { parsePartitionDir } from '../../../src/lib/storage/file-names.ts'
import type { LogSummary } from '../../../src/lib/storage/log-summaries.ts'
import { decodePartitionMetadata, PARTITION_METADATA_FILE } from '../../../src/lib/storage/properties.ts'
import { readSmallFile } from '../../../src/lib/storage/small-file.ts'
import type { DirPaths } from './dir-paths.ts'

export interface StoredTopics {
  /** True if the data directory contains any partition directory, even if no topic id could be read. */
  readonly hasReplicas: boolean
  /** A sample of the stored topic ids. Reading the id of every replica would slow down startup. */
  readonly topicIds: readonly string[]
}

/**
 * Reads the stored topic ids without modifying the data directory. The `names` parameter is its listing, and `summaries`
 * is keyed by the same names.
 */
export async function readStoredTopics(
  disk: Disk,
  paths: DirPaths,
  names: Iterable<string>,
  summaries: ReadonlyMap<string, LogSummary>
): Promise<StoredTopics> {
  const dirByTopic = new Map<string, string>()
  for (const name of names) {
    const found = parsePartitionDir(name)
    if (found !== undefined && found.suffix === undefined) dirByTopic.set(found.topic, name)
  }
  // Only a sample of the topic ids is returned. Prefer internal topics, whose names start with `__`. Clients cannot
  // delete those topics, so the controller is the most likely to recognize their ids.
  const sample = [...dirByTopic]
    .sort(([a], [b]) => Number(b.startsWith('__')) - Number(a.startsWith('__')))
    .slice(0, REGISTRATION_TOPIC_IDS_MAX)
  const topicIds: string[] = []
  for (const [, name] of sample) {
    const topicId = summaries.get(name)?.topicId ?? (await readTopicId(disk, paths.pathOf(name)))
    if (topicId !== undefined) topicIds.push(topicId)
  }
  return { hasReplicas: dirByTopic.size > 0, topicIds }
}

async function readTopicId(disk: Disk, partitionDir: string): Promise<string | undefined> {
  try {
    return decodePartitionMetadata((await readSmallFile(disk, `${partitionDir}/${PARTITION_METADATA_FILE}`)) ?? '')
  } catch (error) {
    // The error is reported when the log is opened.
    if (error instanceof DiskError) return undefined
    throw error
  }
}
