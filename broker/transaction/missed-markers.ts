// Stores the outcome of a transaction with those of its topics that are deleted, so that an undelete can complete it.

import { WeirError } from '../../src/lib/base/error-code.ts'
import {
  deletedTopicsNamed,
  lastLeaderEpoch,
  needsMarker,
  NEVER_EXPIRES_MS
} from '../../src/lib/metadata/deleted-topics.ts'
import type { DeletedTopic, MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MissedMarker } from '../../src/lib/metadata/records.ts'
import { NetworkError } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from '../cluster/controller-link.ts'
import { listJoinedEpochs } from './joined-epochs.ts'
import type { JoinedEpochs, TransactionPartitions } from './transaction-records.ts'

const TIMEOUT_MS = 2_000

export interface MissedMarkerDependencies {
  readonly brokerId: number
  readonly link: Pick<ControllerLink, 'call'>
}

type Outcome = Omit<MissedMarker, 'partitions' | 'leaderEpoch' | 'joinedEpochs'> & {
  readonly joinedEpochs?: JoinedEpochs | undefined
}

/** Returns the topics that were deleted after the metadata offset `beganAt`, and do not have the outcome yet. */
export function topicsMissing(
  image: MetadataImage,
  marker: Outcome,
  partitions: TransactionPartitions,
  beganAt: number
): readonly DeletedTopic[] {
  if (image.deletedTopics.size === 0) return []
  // A quorum recovery can bring back an old deletion.
  const isRecent = ({ deletedOffset, expiresMs }: DeletedTopic) =>
    deletedOffset > beganAt || expiresMs === NEVER_EXPIRES_MS
  return [...partitions.keys()].flatMap((name) =>
    deletedTopicsNamed(image, name).filter((deleted) => isRecent(deleted) && needsMarker(deleted, marker))
  )
}

/** It may fail, so repeat it until `topicsMissing` finds none in the latest image. */
export async function storeMissedMarkers(
  { brokerId, link }: MissedMarkerDependencies,
  topics: readonly DeletedTopic[],
  { coordinatorEpoch, isCommitted, joinedEpochs, producerEpoch, producerId }: Outcome,
  partitions: TransactionPartitions
): Promise<void> {
  const marker = { brokerId, producerId, producerEpoch, coordinatorEpoch, isCommitted }
  try {
    for (const { topic } of topics) {
      const request = {
        ...marker,
        topicId: topic.id,
        partitions: [...partitions.get(topic.name)!],
        joinedEpochs: listJoinedEpochs(joinedEpochs, topic.name, partitions.get(topic.name)!) ?? [],
        leaderEpoch: lastLeaderEpoch(topic)
      }
      await link.call(methods.brokerLink.storeMissedMarker, request, TIMEOUT_MS, { isIdempotent: true })
    }
  } catch (error) {
    if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
  }
}
