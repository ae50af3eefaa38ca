// Follows the data directories that hold the replicas of deleted topics, so that an undelete trusts only the right ones.

import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import { eligibleOf, type DeletedTopic, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { awaitsLogEnds } from '../../src/lib/metadata/recovered-partition.ts'
import { discardRecords } from './deleted-topic-commands.ts'
import { completeReplicas } from './eligibility.ts'
import { decidePartition, type RemovalOptions } from './leaders/decide-partition.ts'
import type { Elector } from './leaders/elector.ts'

/** Applies a registration to the partitions of deleted topics, which count as leaderless. */
export function displaceDeleted(elector: Elector, brokerId: number, removal: RemovalOptions): MetadataRecord[] {
  const { deletedTopics, featureLevel } = elector.image
  if (featureLevel < FEATURE_LEVELS.lineage) return []
  const intent = { kind: 'remove', brokerId, ...removal } as const
  return [...deletedTopics].flatMap(([topicId, { topic }]) =>
    topic.partitions.flatMap((state, partition): MetadataRecord[] => {
      elector.keepAlive()
      if (!removal.diskLost && state.displaced === undefined) return []
      const old = { ...state, leader: -1, isr: [], eligible: completeReplicas(state) }
      const { change } = decidePartition(old, elector.factsOf(topicId, partition), intent)
      if (change === undefined) return []
      const { displaced = old.displaced ?? [], eligible = eligibleOf(old) } = change
      return [{ kind: 'deletedPartition', topicId, partition, eligible, displaced }]
    })
  )
}

/** Gives up a replaced directory's replicas of the deleted topics that cannot wait for it to return. */
export function discardReplaced({ deletedTopics, featureLevel }: MetadataImage, brokerId: number): MetadataRecord[] {
  const cannotWait = ({ topic }: DeletedTopic) =>
    featureLevel < FEATURE_LEVELS.lineage || topic.partitions.some(awaitsLogEnds)
  return discardRecords([...deletedTopics.values()].filter(cannotWait), [brokerId])
}
