// Removes repetitions from a request. Otherwise a few bytes that name a large topic or group many times could ask for a
// response of gigabytes. Clients look up the entries of these responses by name, not by position.

/** The first `countMax` items with each key, in order. */
export function limitRepeats<T>(items: readonly T[], keyOf: (item: T, index: number) => string, countMax = 1): T[] {
  const counts = new Map<string, number>()
  return items.filter((item, index) => {
    const key = keyOf(item, index)
    const count = (counts.get(key) ?? 0) + 1
    counts.set(key, count)
    return count <= countMax
  })
}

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
