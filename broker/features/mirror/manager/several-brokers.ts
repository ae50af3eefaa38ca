// Sends the same read to several brokers of a source. A broker that is cut off from its controller keeps serving old
// topics, leaders and ACLs, so one response proves nothing.

import { deferred } from '../../../../src/lib/base/async.ts'
import type { SourceMetadata } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { Ports } from '../../../../src/lib/ports.ts'

const BROKERS_ASKED = 3
const RESPONSES_MIN = 2
/** How long the last broker may take once enough others have responded. */
const STRAGGLER_MS = 200

export type SamplingPorts = Pick<Ports, 'random' | 'timers'>

/** Resolves with at least two responses, unless the source has only one broker. `read` must have a timeout. */
export async function askSeveral<T>(
  { random, timers }: SamplingPorts,
  brokers: SourceMetadata['brokers'],
  read: (brokerId: number) => Promise<T>
): Promise<readonly T[]> {
  const ids = [...brokers.keys()]
  const start = random.below(ids.length)
  const required = Math.min(RESPONSES_MIN, ids.length)
  const responses: T[] = []
  const enough = deferred<void>()
  const late = deferred<void>()
  const reads = [...ids.slice(start), ...ids.slice(0, start)].slice(0, BROKERS_ASKED).map(async (id) => {
    if (responses.push(await read(id)) === required) enough.resolve()
  })
  const settled = Promise.allSettled(reads)
  await Promise.race([enough.promise, settled])
  // This throws the error of a broker that failed.
  if (responses.length < required) await Promise.all(reads)
  const timer = timers.after(STRAGGLER_MS, late.resolve)
  await Promise.race([late.promise, settled])
  timers.cancel(timer)
  return [...responses]
}
