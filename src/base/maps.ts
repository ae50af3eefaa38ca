// Operations that Map lacks.

/** Returns the value of `key`, after adding the result of `create` if there is none. */
export function getOrCreate<K, V>(map: Map<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key)
  if (value === undefined) map.set(key, (value = create()))
  return value
}
