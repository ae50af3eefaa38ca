// Spreads the items of a large request over several turns of the event loop. Started at once, 200,000 of them would
// hold it for seconds, and the broker would miss its heartbeats.

import { nextTurn, noop } from './async.ts'

const ITEMS_PER_TURN = 1_000
/** Most items of one list that wait at the same time. They may all resume in one turn, and each holds memory. */
const WAITING_MAX = 2_000
/** A long name counts as one item for each so many characters. */
const ITEM_CHARACTERS = 256
const SORTED_AT_ONCE = 2_000

/** How many ordinary items one item counts as. */
type Weight<T> = number | ((item: T) => number)

export function weightOf(item: unknown): number {
  return typeof item === 'string' ? Math.ceil((item.length + 1) / ITEM_CHARACTERS) : 1
}

/** Like `Promise.all(items.map(work))`, but only the first items of a request start at once. They start in order. */
export type MapPaced = <T, Out>(
  items: Iterable<T>,
  work: (item: T) => Out | Promise<Out>,
  weight?: Weight<T>
) => Promise<Out[]>

/** One for each request. Calls that are nested or concurrent share its turns. */
export function pacer(timers: { soon(run: () => void): void }): MapPaced {
  let startedInTurn = 0
  let turn: Promise<void> | undefined
  const waitForTurn = () =>
    (turn ??= nextTurn(timers).then(() => {
      startedInTurn = 0
      turn = undefined
    }))
  const isTurnFull = () => startedInTurn >= ITEMS_PER_TURN
  return async <T, Out>(items: Iterable<T>, work: (item: T) => Out | Promise<Out>, weight: Weight<T> = weightOf) => {
    const results: (Out | Promise<Out>)[] = []
    for (const item of items) {
      const oldest = results.length - WAITING_MAX
      if (oldest >= 0 && results[oldest] instanceof Promise) results[oldest] = await results[oldest]
      while (isTurnFull()) await waitForTurn()
      startedInTurn += typeof weight === 'number' ? weight : weight(item)
      const result = work(item)
      // A rejection is rethrown later, possibly after many turns.
      if (result instanceof Promise) result.catch(noop)
      results.push(result)
    }
    for (let index = Math.max(results.length - WAITING_MAX, 0); index < results.length; index++) {
      if (results[index] instanceof Promise) results[index] = await results[index]!
    }
    return results as Out[]
  }
}

/** In ascending order, without repetitions. */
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
  for (let inLeft = 0, inRight = 0; inLeft < left.length || inRight < right.length; ) {
    const [one, other] = [left[inLeft], right[inRight]]
    const next = other === undefined || (one !== undefined && one < other) ? one! : other
    if (next === one) inLeft++
    if (next === other) inRight++
    yield next
  }
}
