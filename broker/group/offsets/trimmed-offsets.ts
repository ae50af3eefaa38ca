// Raises copied offsets to the log start after a forced promotion. The source may have deleted records after a commit
// that was never copied. The earlier commit is then out of range, and `auto.offset.reset=latest` would skip the log.

import { err, ok, type Result } from '../../../src/lib/base/error-code.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import type { FetchedOffset } from '../requests.ts'

/** Omits the partitions whose leader is unavailable. */
export type FetchLogStarts = <P extends TopicPartition & { readonly topicId: string }>(
  partitions: readonly P[]
) => Promise<ReadonlyMap<P, number>>

export interface UncheckedOffset extends FetchedOffset {
  /** Set if the offset is a copy in a topic whose promotion was forced. */
  readonly forcedTopicId?: string
}

export function mayBeTrimmed({ forcedTopicId }: UncheckedOffset): boolean {
  return forcedTopicId !== undefined
}

/** If a log start is unknown, a consumer must retry, whereas a listing of all offsets shows the stored one. */
export async function raiseTrimmed(
  offsets: readonly UncheckedOffset[],
  fetchLogStarts: FetchLogStarts,
  isListing: boolean
): Promise<Result<readonly FetchedOffset[]>> {
  const copies = offsets.flatMap(({ forcedTopicId: topicId, ...one }, at) =>
    topicId === undefined ? [] : [{ topic: one.topic, partition: one.partition, topicId, one, at }]
  )
  const starts = await fetchLogStarts(copies)
  const raised = [...offsets]
  for (const copy of copies) {
    const { at, one, partition, topic } = copy
    if (!starts.has(copy) && !isListing) {
      return err(
        'COORDINATOR_LOAD_IN_PROGRESS',
        `the copied offset of ${topic}-${partition} cannot be checked without its leader`,
        'retry'
      )
    }
    const start = starts.get(copy) ?? 0
    raised[at] = one.offset < start ? { ...one, offset: start, metadata: '' } : one
  }
  return ok(raised)
}
