// Removes repetitions from a request. Otherwise a few bytes that name a large topic or group many times could ask for a
// response of gigabytes. Clients look up the entries of these responses by name, not by position.

/** The partitions that a request names, by topic, however many entries a topic has. */
export function partitionsByTopic<T>(
  entries: readonly T[], split: (entry: T) => readonly [topic: string, partitions: readonly number[]]
): ReadonlyMap<string, Set<number>> {
  const topics = new Map<string, Set<number>>()
  for (const [topic, partitions] of entries.map(split)) {
    const known = topics.get(topic) ?? new Set()
    for (const partition of partitions) known.add(partition)
    topics.set(topic, known)
  }
  return topics
}

/** The values that occur more than once. */
export function repeatedIn<T>(values: readonly T[]): ReadonlySet<T> {
  const seen = new Set<T>()
  return new Set(values.filter((value) => seen.size === seen.add(value).size))
}
