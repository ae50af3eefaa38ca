// Spreads the items of a large request over several event loop iterations. Starting 200,000 items at once would block
// the event loop for seconds, and the broker would miss its heartbeats.

import { yieldToEventLoop, noop } from './async.ts'
import type { EventLoop } from './scheduler.ts'

const ITEMS_PER_TICK = 1_000
/**
 * The maximum number of items that may be processed concurrently for one list. Each pending item uses memory, and the
 * asynchronous work for all of them may complete in the same event loop iteration.
 */
const WAITING_MAX = 2_000
/** For pacing, a long string counts as several items. This is the number of characters per item. */
const ITEM_CHARACTERS = 256
const SORTED_AT_ONCE = 2_000

/** The cost of an item, as a multiple of the cost of an ordinary item. */
type Weight<T> = number | ((item: T) => number)

export function weightOf(item: unknown): number {
  return typeof item === 'string' ? Math.ceil((item.length + 1) / ITEM_CHARACTERS) : 1
}

/** Like `Promise.all(items.map(work))`, but starts a limited number of items per event loop iteration, in order. */
export type MapPaced = <T, Out>(
  items: Iterable<T>,
  work: (item: T) => Out | Promise<Out>,
  weight?: Weight<T>
) => Promise<Out[]>

/**
 * Creates the `MapPaced` function for one request. That function processes a limited number of items per event loop
 * iteration. Nested and concurrent calls share the same limit.
 */
export function pacer(timers: EventLoop): MapPaced {
  let startedInTick = 0
  let pendingYield: Promise<void> | undefined
  const waitForNextTick = () =>
    (pendingYield ??= yieldToEventLoop(timers).then(() => {
      startedInTick = 0
      pendingYield = undefined
    }))
  const isBudgetUsed = () => startedInTick >= ITEMS_PER_TICK
  return async <T, Out>(items: Iterable<T>, work: (item: T) => Out | Promise<Out>, weight: Weight<T> = weightOf) => {
    const results: (Out | Promise<Out>)[] = []
    for (const item of items) {
      const oldest = results.length - WAITING_MAX
      if (oldest >= 0 && results[oldest] instanceof Promise) results[oldest] = await results[oldest]
      while (isBudgetUsed()) await waitForNextTick()
      startedInTick += typeof weight === 'number' ? weight : weight(item)
      const result = work(item)
      // Avoid an unhandled rejection. The error is rethrown when the result is awaited, which may be much later.
      if (result instanceof Promise) result.catch(noop)
      results.push(result)
    }
    for (let index = Math.max(results.length - WAITING_MAX, 0); index < results.length; index++) {
      if (results[index] instanceof Promise) results[index] = await results[index]!
    }
    return results as Out[]
  }
}

/** Returns the distinct names in ascending order, yielding to the event loop while sorting a long list. */
export async function sortedNames(names: readonly string[], mapPaced: MapPaced): Promise<string[]> {
  if (names.length <= SORTED_AT_ONCE) {
    await mapPaced(names, noop)
    return names.toSorted().filter((name, index, sorted) => name !== sorted[index - 1])
  }
  const middle = names.length >>> 1
  const left = await sortedNames(names.slice(0, middle), mapPaced)
  return mapPaced(merged(left, await sortedNames(names.slice(middle), mapPaced)), (name) => name)
}

function* merged(left: readonly string[], right: readonly string[]): Iterable<string> {
  for (let inLeft = 0, inRight = 0; inLeft < left.length || inRight < right.length;) {
    const one = left[inLeft]
    const other = right[inRight]
    const next = other === undefined || (one !== undefined && one < other) ? one! : other
    if (next === one) inLeft++
    if (next === other) inRight++
    yield next
  }
}
