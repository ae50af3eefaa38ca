// Runs several asynchronous generators at once.

import { deferred } from './async.ts'

/** Yields the values of `open(item)` for all items as they arrive, with at most `limit` generators open at a time. */
export async function* interleave<Item, T>(
  items: readonly Item[],
  limit: number,
  open: (item: Item) => AsyncIterator<T>
): AsyncGenerator<T> {
  const ready: { readonly source: AsyncIterator<T>; readonly step: Promise<IteratorResult<T>> }[] = []
  let signal = deferred<void>()
  const advance = (source: AsyncIterator<T>) => {
    const step = source.next()
    const settle = () => {
      ready.push({ source, step })
      signal.resolve()
    }
    step.then(settle, settle)
  }
  let opened = 0
  for (let finished = 0; finished < items.length;) {
    while (opened < Math.min(finished + limit, items.length)) advance(open(items[opened++]!))
    if (ready.length === 0) await (signal = deferred()).promise
    const { source, step } = ready.shift()!
    const result = await step
    if (result.done === true) finished++
    else {
      yield result.value
      advance(source)
    }
  }
}
