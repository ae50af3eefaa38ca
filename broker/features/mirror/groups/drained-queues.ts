// Corrects the positions of queues that have finished every record. Kafka stores a start offset before it advances it, so
// the reported one precedes the records that were acknowledged last. Only a lag of 0 proves that those are finished.

import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { CopiedEnds } from './copied-ends.ts'
import type { SourceGroup } from './source-groups.ts'
import { readSourceOffsets, type SourceOffset } from './source-offsets.ts'

export interface ReadGroup extends SourceGroup {
  readonly read: readonly SourceOffset[]
}

/** Reads the lag again, because `ends` may include records that were written after the first read. */
export async function advanceDrained(
  source: KafkaSource,
  groups: readonly ReadGroup[],
  ends: CopiedEnds
): Promise<readonly ReadGroup[]> {
  const isDrained = (one: SourceOffset) => one.errorCode === 0 && one.lag === 0 && one.offset < (ends(one)?.offset ?? 0)
  if (!groups.some(({ read }) => read.some(isDrained))) return groups
  const keyOf = ({ offset, partition, topic }: SourceOffset) => `${topic} ${partition} ${offset}`
  return (await readSourceOffsets(source, groups)).map((again, at) => {
    const confirmed = new Set(again.ok ? again.value.filter(isDrained).map(keyOf) : [])
    const read = groups[at]!.read.map((one) =>
      confirmed.has(keyOf(one)) ? { ...one, offset: ends(one)!.offset } : one
    )
    return { ...groups[at]!, read }
  })
}
