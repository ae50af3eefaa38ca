// Spreads the items of a large request over several turns of the event loop. Started at once, 200,000 of them would
// hold it for seconds, and the broker would miss its heartbeats.

import { nextTurn, noop } from '../../../src/base/async.ts'
import { StringMap } from '../../../src/base/string-map.ts'
import type { Api } from '../../../src/kafka/api.ts'
import type { Received, Sent, Shape } from '../../../src/kafka/schema.ts'
import type { Timers } from '../../../src/ports.ts'
import { handler, type Call, type Handler } from './dispatch.ts'

const ITEMS_PER_TURN = 1_000
const RESULTS_PER_TURN = 10_000
/** A long name counts as one item for each so many characters. */
const ITEM_CHARACTERS = 256

/** Like `Promise.all(items.map(work))`, but only the first items of a request start at once. They start in order. */
export type MapPaced = <T, Out>(items: Iterable<T>, work: (item: T) => Out | Promise<Out>) => Promise<Out[]>

/** One for each request. Calls that are nested or concurrent share its turns. */
export function pacer(timers: Timers): MapPaced {
  let startedInTurn = 0
  let turn: Promise<void> | undefined
  const waitForTurn = () => turn ??= nextTurn(timers).then(() => {
    startedInTurn = 0
    turn = undefined
  })
  const isTurnFull = () => startedInTurn >= ITEMS_PER_TURN
  return async <T, Out>(items: Iterable<T>, work: (item: T) => Out | Promise<Out>) => {
    const results: (Out | Promise<Out>)[] = []
    for (const item of items) {
      while (isTurnFull()) await waitForTurn()
      startedInTurn += typeof item === 'string' ? Math.ceil((item.length + 1) / ITEM_CHARACTERS) : 1
      const result = work(item)
      // A rejection is rethrown below, possibly many turns later.
      if (result instanceof Promise) result.catch(noop)
      results.push(result)
    }
    for (const [index, result] of results.entries()) {
      if (!(result instanceof Promise)) continue
      if (index > 0 && index % RESULTS_PER_TURN === 0) await nextTurn(timers)
      results[index] = await result
    }
    return results as Out[]
  }
}

export async function distinctNames(names: readonly string[], mapPaced: MapPaced): Promise<Iterable<string>> {
  const distinct = new StringMap<true>()
  await mapPaced(names, (name) => distinct.set(name, true))
  return distinct.keys()
}

export function pacedHandler<Req extends Shape, Res extends Shape>(
  api: Api<Req, Res>, run: (request: Received<Req>, call: Call, mapPaced: MapPaced) => Promise<Sent<Res>>
): Handler {
  return handler(api, (request, call) => run(request, call, pacer(call.timers)))
}
