// Helper functions for Map.

type MapLike<K, V> = { get(key: K): V | undefined; set(key: K, value: V): unknown }

/** Returns the value for `key`. If there is none, stores and returns the result of `create`. */
export function getOrCreate<K, V>(map: MapLike<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key)
  if (value === undefined) map.set(key, (value = create()))
  return value
}

/** Groups the items by key, in order of first appearance. Node 20 lacks `Map.groupBy`. */
export function groupByKey<K, T>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>()
  for (const item of items) getOrCreate(groups, keyOf(item), () => []).push(item)
  return groups
}
