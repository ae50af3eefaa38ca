// Keeps a coordinator that has not seen an undelete yet from reporting no offset, which would reset a consumer.

import { fault, WeirError, type Fault } from '../../../src/lib/base/error-code.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import { deletedTopicsNamed } from '../../../src/lib/metadata/deleted-topics.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'

/** Returns undefined, without waiting, unless a partition has the name of a deleted topic. */
export type UndeleteBarrier = (partitions: readonly TopicPartition[]) => Promise<Fault | undefined> | undefined

/** See `MetadataBarrier.catchUp`. */
export function createUndeleteBarrier(catchUp: () => Promise<unknown>, image: () => MetadataImage): UndeleteBarrier {
  return (partitions) => {
    if (!partitions.some(({ topic }) => deletedTopicsNamed(image(), topic).length > 0)) return undefined
    return catchUp().then(
      () => undefined,
      (error: unknown) => {
        if (!(error instanceof WeirError)) throw error
        return fault('COORDINATOR_LOAD_IN_PROGRESS', error.message, 'retry')
      }
    )
  }
}
