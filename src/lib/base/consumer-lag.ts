// Decides whether the records of a partition count as the lag of a consumer group.

/**
 * True if the partition has records, but the group has no committed offset in it. Its consumer may be anywhere, and by
 * Kafka's default waits at the end, so the lag is unknown.
 */
export function lacksCommit({ offset, records }: { readonly offset: number; readonly records: number }): boolean {
  return offset < 0 && records > 0
}
