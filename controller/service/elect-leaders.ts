// Implements Admin.ElectLeaders. For a long list of partitions, the handler yields to the event loop while it removes
// duplicates and while it builds the response. The elections themselves run as a single command.

import { weirError } from '../../src/base/error-code.ts'
import { getOrCreate } from '../../src/base/maps.ts'
import { StringMap } from '../../src/base/string-map.ts'
import type { ElectLeadersRequest, ElectLeadersResponse } from '../../src/rpc/messages.ts'
import { statusOf } from '../../src/rpc/status-codec.ts'
import type { ActiveController } from '../active-controller.ts'
import type { Origin } from '../history/events.ts'
import type { CancellableDelays } from './cancellable-delays.ts'

const PARTITIONS_MAX = 100_000
const PARTITIONS_PER_TICK = 10_000

export async function electLeaders(
  { controller, delays }: { readonly controller: ActiveController; readonly delays: CancellableDelays },
  { partitions, requestId, unclean }: ElectLeadersRequest,
  origin: Partial<Origin> = {}
): Promise<ElectLeadersResponse> {
  if (partitions.length > PARTITIONS_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      `the request has ${partitions.length} partitions, the limit is ${PARTITIONS_MAX}`,
      'split it into smaller requests'
    )
  }
  const seen = new StringMap<Set<number>>()
  const distinct: (typeof partitions)[number][] = []
  for (const [index, one] of partitions.entries()) {
    if (shouldYield(index, partitions)) await delays.for(1)
    const ofTopic = getOrCreate(seen, one.topic, () => new Set<number>())
    if (!ofTopic.has(one.partition)) distinct.push(one)
    ofTopic.add(one.partition)
  }
  const results = await controller.submit({ kind: 'electLeaders', partitions: distinct, unclean }, requestId, origin)
  const elected: ElectLeadersResponse['partitions'][number][] = []
  for (const [index, { fault, partition, topic }] of results.entries()) {
    if (shouldYield(index, results)) await delays.for(1)
    elected.push({ topic, partition, status: statusOf(fault) })
  }
  return { partitions: elected }
}

/**
 * True if the caller should yield to the event loop at item `index` of a list. Writing the audit log and running the
 * command each process the entire list without yielding. For a long list, the caller therefore also yields at the first
 * and last items, which separates its loop from that work.
 */
function shouldYield(index: number, { length }: readonly unknown[]): boolean {
  return length > PARTITIONS_PER_TICK && (index % PARTITIONS_PER_TICK === 0 || index === length - 1)
}
