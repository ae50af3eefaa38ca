// Finds a replica in the same rack as a consumer that sets client.rack (KIP-392).

import { readListeners } from '../../../src/lib/base/listeners.ts'
import { isActive, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Partition } from '../partition.ts'

/**
 * Returns the broker that the consumer should read from instead of this leader. That broker is an in-sync replica in
 * the consumer's rack, has its `listener`, and has acknowledged all records before `offset`. Returns undefined if the
 * consumer should read from the leader.
 */
export function findPreferredReadReplica(
  image: MetadataImage,
  partition: Partition,
  brokerId: number,
  rack: string,
  offset: number,
  listener: string
): number | undefined {
  if (rack === '' || partition.leader === undefined || image.brokers.get(brokerId)?.rack === rack) return undefined
  return partition.image.isr.find((id) => {
    const broker = image.brokers.get(id)
    const follower = partition.leader?.followers.get(id)
    return (
      isActive(broker) &&
      broker.rack === rack &&
      readListeners(broker.kafkaAddress)?.has(listener) === true &&
      follower !== undefined &&
      follower.ackOffset >= offset &&
      follower.logStartOffset <= offset
    )
  })
}
