// Finds a replica in the rack of a consumer that sets client.rack (KIP-392).

import { isActive, type MetadataImage } from '../../src/metadata/image.ts'
import type { Partition } from './partition.ts'

/**
 * The broker to read from instead of this leader: an in-sync replica that has acknowledged all records before `offset`.
 * Undefined when the consumer should read here.
 */
export function findPreferredReadReplica(
  image: MetadataImage,
  partition: Partition,
  brokerId: number,
  rack: string,
  offset: number
): number | undefined {
  if (rack === '' || partition.leader === undefined || image.brokers.get(brokerId)?.rack === rack) return undefined
  return partition.image.isr.find((id) => {
    const broker = image.brokers.get(id)
    const follower = partition.leader?.followers.get(id)
    return (
      isActive(broker) &&
      broker.rack === rack &&
      broker.kafkaAddress !== '' &&
      follower !== undefined &&
      follower.ackOffset >= offset &&
      follower.logStartOffset <= offset
    )
  })
}
