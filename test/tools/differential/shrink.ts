// Shrinks a failing test case to the few requests that are needed to reproduce a difference between Weir and Kafka.

import type { Divergence } from './compare.ts'
import { DEFAULT_TIMEOUTS } from './player.ts'
import { replay, rerecord, signatureOf } from './replay.ts'
import { isStruct, type Exchange } from './script.ts'

export interface BrokerAddresses {
  readonly kafka: string
  readonly weir: string
}

/** Short timeouts, because removing a step can leave later steps waiting for an event that never happens. */
const SHORT_TIMEOUTS = { ...DEFAULT_TIMEOUTS, responseMs: 3_000, pollMs: 500 }

/** Removes steps, and then list elements within requests. After `limitMs`, returns the smallest result so far. */
export async function shrink(addresses: BrokerAddresses, found: Divergence, limitMs: number): Promise<Divergence> {
  const endMs = performance.now() + limitMs
  let best = found
  const isKept = async (candidate: readonly Exchange[]) => {
    if (performance.now() > endMs) return false
    const { divergence } = await replay(
      addresses.weir,
      await rerecord(addresses.kafka, candidate, SHORT_TIMEOUTS),
      SHORT_TIMEOUTS
    )
    if (divergence === undefined || signatureOf(divergence) !== signatureOf(found)) return false
    best = divergence
    return true
  }
  for (let size = best.exchanges.length - 1; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // Work backward, because later steps depend on earlier ones. The last step has the difference and is kept.
    for (let end = best.exchanges.length - 1; end > 0; end = Math.min(end - size, best.exchanges.length - 1)) {
      const start = Math.max(0, end - size)
      await isKept(best.exchanges.toSpliced(start, end - start))
    }
  }
  for (let index = best.exchanges.length - 1; index >= 0; index--) {
    for (let skipped = 0; ;) {
      const exchange = best.exchanges[index]
      if (exchange === undefined || !('request' in exchange.step)) break
      const request = withoutOneElement(exchange.step.request)[skipped]
      if (!isStruct(request)) break
      if (!(await isKept(best.exchanges.with(index, { ...exchange, step: { ...exchange.step, request } })))) skipped++
    }
  }
  return best
}

/**
 * Returns smaller copies of `value`. Each copy lacks one element of one list. Lists with a single element are never
 * emptied.
 */
function withoutOneElement(value: unknown): unknown[] {
  if (isStruct(value)) {
    return Object.entries(value).flatMap(([name, one]) =>
      withoutOneElement(one).map((smaller) => ({ ...value, [name]: smaller }))
    )
  }
  if (!Array.isArray(value)) return []
  const list = value as unknown[]
  return [
    ...(list.length > 1 ? list.map((_, index) => list.toSpliced(index, 1)) : []),
    ...list.flatMap((one, index) => withoutOneElement(one).map((smaller) => list.with(index, smaller)))
  ]
}
