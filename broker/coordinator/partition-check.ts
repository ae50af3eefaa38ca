// Checks that a partition exists before a coordinator stores an offset for it or adds it to a transaction.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'

export function checkPartitionExists(
  image: MetadataImage,
  { partition, topic }: { readonly topic: string; readonly partition: number }
): Fault | undefined {
  return topicByName(image, topic)?.partitions[partition] !== undefined
    ? undefined
    : fault('UNKNOWN_TOPIC_OR_PARTITION', `partition ${topic.slice(0, 249)}-${partition} does not exist`)
}
