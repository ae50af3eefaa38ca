// Stores the outcome of a transaction with those of its topics that are deleted, so that an undelete can complete it.

import { WeirError } from '../../src/base/error-code.ts'
import { deletedTopicsNamed, lastLeaderEpoch, needsMarker } from '../../src/metadata/deleted-topics.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { MissedMarker } from '../../src/metadata/records.ts'
import { NetworkError } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from '../cluster/controller-link.ts'
import type { TransactionPartitions } from './transaction-records.ts'

const TIMEOUT_MS = 2_000

export interface MissedMarkerDependencies {
  readonly brokerId: number
  readonly link: Pick<ControllerLink, 'call'>
}

type Outcome = Omit<MissedMarker, 'partitions' | 'leaderEpoch'>

export function hasMissedMarkers(image: MetadataImage, marker: Outcome, partitions: TransactionPartitions): boolean {
  return (
    image.deletedTopics.size > 0 &&
    [...partitions.keys()].some((name) =>
      deletedTopicsNamed(image, name).some((deleted) => needsMarker(deleted, marker))
    )
  )
}

/** It may fail, so repeat it for as long as `hasMissedMarkers` is true for the latest image. */
export async function storeMissedMarkers(
  { brokerId, link }: MissedMarkerDependencies,
  image: MetadataImage,
  { coordinatorEpoch, isCommitted, producerEpoch, producerId }: Outcome,
  partitions: TransactionPartitions
): Promise<void> {
  const marker = { brokerId, producerId, producerEpoch, coordinatorEpoch, isCommitted }
  try {
    for (const [name, indexes] of partitions) {
      for (const { topic } of deletedTopicsNamed(image, name).filter((deleted) => needsMarker(deleted, marker))) {
        const request = { ...marker, topicId: topic.id, partitions: [...indexes], leaderEpoch: lastLeaderEpoch(topic) }
        await link.call(methods.brokerLink.storeMissedMarker, request, TIMEOUT_MS, { isIdempotent: true })
      }
    }
  } catch (error) {
    if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
  }
}
