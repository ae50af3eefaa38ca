// List operations for large requests. They yield to the event loop periodically.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../src/lib/base/string-map.ts'
import type { MapPaced } from './paced-handler.ts'

/** Maps every partition of every topic to a result, and returns the results as one list in request order. */
export function mapPartitions<T, P, Out>(
  topics: readonly T[],
  partitionsOf: (topic: T) => readonly P[],
  toResult: (partition: P, topic: T) => Out,
  mapPaced: MapPaced
): Promise<Out[]> {
  function* all() {
    for (const topic of topics) for (const one of partitionsOf(topic)) yield toResult(one, topic)
  }
  return mapPaced(all(), (result) => result)
}

/** Maps each item to a result and groups the results by topic, as Kafka responses require. */
export async function groupByTopic<T extends { readonly topic: string }, Out>(
  items: readonly T[],
  toResult: (item: T, index: number) => Out,
  mapPaced: MapPaced
): Promise<Map<string, Out[]>> {
  const topics = new Map<string, Out[]>()
  let index = 0
  await mapPaced(items, (item) => getOrCreate(topics, item.topic, () => []).push(toResult(item, index++)))
  return topics
}

export async function distinctNames(names: readonly string[], mapPaced: MapPaced): Promise<Iterable<string>> {
  const distinct = new StringMap<true>()
  await mapPaced(names, (name) => distinct.set(name, true))
  return distinct.keys()
}

/** Returns the names that more than one item has. */
export async function repeatedNames<T>(
  items: readonly T[],
  nameOf: (item: T) => string,
  mapPaced: MapPaced
): Promise<StringSet> {
  const seen = new StringSet()
  const repeated = new StringSet()
  await mapPaced(items, (item) => {
    const name = nameOf(item)
    if (seen.has(name)) repeated.add(name)
    else seen.add(name)
  })
  return repeated
}
