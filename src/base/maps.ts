// Helper functions for Map.

/** Returns the value for `key`. If there is none, stores and returns the result of `create`. */
export function getOrCreate<K, V>(map: Map<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key)
  if (value === undefined) map.set(key, (value = create()))
  return value
}
