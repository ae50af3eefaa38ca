// Spreads the items of a large request over several turns of the event loop. Started at once, 200,000 of them would
// hold it for seconds, and the broker would miss its heartbeats.

import type { Api } from '../../../src/kafka/api.ts'
import type { Received, Sent, Shape } from '../../../src/kafka/schema.ts'
import type { Timers } from '../../../src/ports.ts'
import { handler, type Call, type Handler } from './dispatch.ts'

const ITEMS_PER_TURN = 1_000

/** Like `Promise.all(items.map(work))`, but only the first items of a request start at once. They start in order. */
export type MapPaced = <T, Out>(items: Iterable<T>, work: (item: T) => Out | Promise<Out>) => Promise<Out[]>

/** One for each request. */
export function pacer(timers: Timers): MapPaced {
  let count = 0
  let turn: Promise<void> | undefined
  const nextTurn = () => new Promise<void>((resolve) => { timers.soon(resolve) })
  return (items, work) => Promise.all(Array.from(items, async (item) => {
    if (count > 0 && count % ITEMS_PER_TURN === 0) turn = turn?.then(nextTurn) ?? nextTurn()
    count++
    if (turn !== undefined) await turn
    return work(item)
  }))
}

export function pacedHandler<Req extends Shape, Res extends Shape>(
  timers: Timers, api: Api<Req, Res>,
  run: (request: Received<Req>, call: Call, mapPaced: MapPaced) => Promise<Sent<Res>>): Handler {
  return handler(api, (request, call) => run(request, call, pacer(timers)))
}
