// Restores from the brokers' inventories which batches are copies, if a topic was mirrored or promoted after the backup.
// Otherwise the source's producer ids would pass for local ones, and new records could be dropped as duplicates.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { MetadataDelta } from '../../../src/lib/metadata/delta.ts'
import { retainRecord, withDeletedAsLive, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { BrokerInventory } from '../restored-metadata.ts'

/** A copy that the backup lacks belongs to no mirror, so it counts as promoted by `recoveryEpoch` at the latest. */
export function withRestoredCopies(
  image: MetadataImage,
  inventories: readonly BrokerInventory[],
  recoveryEpoch: number
): MetadataImage {
  const { topics } = withDeletedAsLive(image)
  const found = new Map<string, Map<number, number>>()
  for (const { partition, promotedEpoch, topicId } of inventories.flatMap(({ replicas }) => replicas)) {
    if (promotedEpoch === undefined || promotedEpoch === topics.get(topicId)?.restored?.leaderEpoch) continue
    const epochs = getOrCreate(found, topicId, () => new Map<number, number>())
    if (promotedEpoch > (epochs.get(partition) ?? -1)) epochs.set(partition, promotedEpoch)
  }
  const delta = new MetadataDelta(image)
  for (const topicId of image.deletedTopics.keys()) delta.replay({ kind: 'undeleteTopic', topicId })
  for (const { id, mirror, name, partitions } of topics.values()) {
    const epochs = found.get(id)
    if (epochs === undefined || (mirror !== undefined && (mirror.state === 'promoted' || epochs.size === 0))) continue
    delta.replay({
      kind: 'topicMirror',
      topicId: id,
      name: mirror?.name ?? '',
      sourceTopicId: mirror?.sourceTopicId ?? '',
      startOffsets: partitions.map((_, partition) => mirror?.startOffsets[partition] ?? 0),
      generation: 0,
      state: 'promoted',
      promotedEpochs: partitions.map((_, partition) => epochs.get(partition) ?? recoveryEpoch),
      wasForced: true
    })
    if (mirror !== undefined) delta.replay({ kind: 'promotedName', name: mirror.name, topic: name })
  }
  for (const deleted of image.deletedTopics.values()) delta.replay(retainRecord(deleted))
  return delta.apply(image.offset)
}
