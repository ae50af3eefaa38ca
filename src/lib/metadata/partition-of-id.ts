// Maps a group id or transactional id to a partition of an internal topic. The hash is the same as Kafka's, so that
// Kafka's tools look in the right partition.

/** Returns the absolute value of Java's `String.hashCode` of `id`, modulo the partition count. */
export function partitionOfId(id: string, partitions: number): number {
  let hash = 0
  for (let index = 0; index < id.length; index++) hash = (Math.imul(hash, 31) + id.charCodeAt(index)) | 0
  return (hash === -(2 ** 31) ? 0 : Math.abs(hash)) % partitions
}
