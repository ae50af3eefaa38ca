// Implements Admin.ElectLeaders and Admin.ElectUncleanLeader. For a long list of partitions, the handler yields to the
// event loop while it removes duplicates and while it builds the response. The elections run as a single command.

import { weirError } from '../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import type {
  ElectLeadersRequest,
  ElectLeadersResponse,
  ElectUncleanLeaderRequest,
  ElectUncleanLeaderResponse
} from '../../src/lib/rpc/messages.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import type { ActiveController } from '../active-controller.ts'
import type { Origin } from '../history/events.ts'
import type { LeaderRecovery } from '../failover/leader-recovery.ts'
import type { CancellableDelays } from './cancellable-delays.ts'

const PARTITIONS_MAX = 100_000
const PARTITIONS_PER_TICK = 10_000
/** An unclean election waits up to `REPORT_POLLS_MAX` intervals for running replicas to report their logs. */
const REPORT_POLL_MS = 50
const REPORT_POLLS_MAX = 30

interface ElectionDependencies {
  readonly controller: ActiveController
  readonly delays: CancellableDelays
  readonly leaderRecovery: LeaderRecovery
}

export async function electUncleanLeader(
  deps: ElectionDependencies,
  { broker, partition, requestId, topic, validateOnly }: ElectUncleanLeaderRequest,
  origin: Partial<Origin>
): Promise<ElectUncleanLeaderResponse> {
  await awaitReports(deps, [{ topic, partition }])
  const command = { kind: 'electUncleanLeader', topic, partition, broker, validateOnly } as const
  const elected = await deps.controller.submit({ ...command, evidence: deps.leaderRecovery }, requestId, origin)
  return { ...elected, loss: elected.loss ?? null }
}

/** An empty list selects all partitions. */
async function awaitReports(
  { controller, delays, leaderRecovery }: ElectionDependencies,
  partitions: ElectLeadersRequest['partitions']
): Promise<void> {
  const { topicIdByName, topics } = controller.image
  const isWaiting = () =>
    partitions.length > 0
      ? partitions.some(({ partition, topic }) =>
          leaderRecovery.awaitsReport(topicIdByName.get(topic) ?? '', partition)
        )
      : [...topics.values()].some((topic) =>
          topic.partitions.some((_, at) => leaderRecovery.awaitsReport(topic.id, at))
        )
  for (let polls = 0; polls < REPORT_POLLS_MAX && isWaiting(); polls++) await delays.for(REPORT_POLL_MS)
}

export async function electLeaders(
  deps: ElectionDependencies,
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
  const { controller, delays, leaderRecovery: evidence } = deps
  const seen = new StringMap<Set<number>>()
  const distinct: (typeof partitions)[number][] = []
  for (const [index, one] of partitions.entries()) {
    if (shouldYield(index, partitions)) await delays.for(1)
    const ofTopic = getOrCreate(seen, one.topic, () => new Set<number>())
    if (!ofTopic.has(one.partition)) distinct.push(one)
    ofTopic.add(one.partition)
  }
  if (unclean) await awaitReports(deps, distinct)
  const results = await controller.submit(
    { kind: 'electLeaders', partitions: distinct, unclean, evidence },
    requestId,
    origin
  )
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
