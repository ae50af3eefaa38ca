// Hides batches without records from Kafka consumers. Replicas need them for leader epochs, producer state and losses,
// but kafka-go panics on two in a row.

import { partitionLosses } from '../../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { firstLocalEpoch } from '../../../src/lib/metadata/mirror.ts'
import { batchBytes, recordCount } from '../../../src/lib/records/batch.ts'
import type { Partition } from '../partition.ts'

/** Returns views of `parts` without their empty batches. The last batch stays, so that consumers advance past it. */
export function withoutEmptyBatches(parts: readonly Uint8Array[]): readonly Uint8Array[] {
  const kept: Uint8Array[] = []
  for (const [index, part] of parts.entries()) {
    let from = 0
    for (let at = 0, end = 0; at < part.length; at = end) {
      end = at + batchBytes(part, at)
      if (recordCount(part, at) > 0 || (end === part.length && index === parts.length - 1)) continue
      if (at > from) kept.push(part.subarray(from, at))
      from = end
    }
    if (from < part.length) kept.push(from === 0 ? part : part.subarray(from))
  }
  return kept
}

/** Returns true if no batch in `bytes` has a record. */
export function hasOnlyEmptyBatches(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) if (recordCount(bytes, at) > 0) return false
  return true
}

/** False if the log has no empty batch from `offset` on. Compaction, mirrors, restores and accepted losses write them. */
export function mayHaveEmptyBatches(image: MetadataImage, { index, log, topicId }: Partition, offset: number): boolean {
  const topic = image.topics.get(topicId)
  const firstOwnEpoch = Math.max(firstLocalEpoch(topic, index), topic?.restored?.leaderEpoch ?? 0)
  return (
    log.compaction.cleanedOffset >= 0 ||
    (firstOwnEpoch > 0 && log.epochs.epochAt(offset) < firstOwnEpoch) ||
    partitionLosses(image, topicId, index).some(({ toOffset }) => toOffset < 0 || toOffset > offset)
  )
}
