// Operations on the lists of a request that may take several turns of the event loop.

import { getOrCreate } from '../../../src/base/maps.ts'
import { StringMap } from '../../../src/base/string-map.ts'
import type { MapPaced } from './paced-handler.ts'

/** One result for each partition of each topic, in order. */
export function mapPartitions<T, P, Out>(
  topics: readonly T[],
  partitionsOf: (topic: T) => readonly P[],
  show: (partition: P, topic: T) => Out,
  mapPaced: MapPaced
): Promise<Out[]> {
  function* all() {
    for (const topic of topics) for (const one of partitionsOf(topic)) yield show(one, topic)
  }
  return mapPaced(all(), (shown) => shown)
}

/** Groups the results by topic, as Kafka's messages do. */
export async function groupByTopic<T extends { readonly topic: string }, Out>(
  items: readonly T[],
  show: (item: T, index: number) => Out,
  mapPaced: MapPaced
): Promise<Map<string, Out[]>> {
  const topics = new Map<string, Out[]>()
  let index = 0
  await mapPaced(items, (item) => getOrCreate(topics, item.topic, () => []).push(show(item, index++)))
  return topics
}

export async function distinctNames(names: readonly string[], mapPaced: MapPaced): Promise<Iterable<string>> {
  const distinct = new StringMap<true>()
  await mapPaced(names, (name) => distinct.set(name, true))
  return distinct.keys()
}
