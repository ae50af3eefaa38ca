// Reads the input of the stop check from the metadata.

import type { StopPartition } from '../../src/lib/base/stop-check.ts'
import { topicSetting } from '../../src/lib/config/resolver.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'

/** Yields the partitions that have a replica on any of the brokers. */
export function* partitionsOn(image: MetadataImage, brokerIds: readonly number[]): Generator<StopPartition> {
  for (const { id, name: topic, partitions } of image.topics.values()) {
    const minIsr = topicSetting(image, id, 'min.insync.replicas')
    for (const [partition, { adding, eligible, isr, leader, removing, replicas }] of partitions.entries()) {
      if (replicas.some((one) => brokerIds.includes(one)))
        yield { topic, partition, minIsr, adding, eligible, isr, leader, removing, replicas }
    }
  }
}
