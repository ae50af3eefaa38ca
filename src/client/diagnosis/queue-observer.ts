// Collects the input of `assessQueue`.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { failureReason } from '../errors.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import type { Admin, HealthReport, JobLoss, QueueDescription, SkippedCheck } from '../types.ts'
import { findStableOffsets, type StableOffset } from './group-observer.ts'
import { OptionalChecks } from './optional-checks.ts'
import { findJobLosses } from './topic-observer.ts'

const DEAD_LETTER_CHECK = 'the dead-letter topic'

export interface QueueObservation {
  readonly group: string
  readonly description: QueueDescription | WeirError
  /** True if the queue names a dead-letter topic that does not exist. */
  readonly isDeadLetterTopicMissing: boolean
  /** The open transactions that hold back jobs, by `partitionName`. */
  readonly stableOffsets: ReadonlyMap<string, StableOffset>
  readonly nowMs: number
  /** The unacknowledged losses, which outlive their queue. */
  readonly jobLosses?: readonly JobLoss[]
  /** Collected only if the queue holds records, has idle workers despite ready jobs, or could not be described. */
  readonly health: HealthReport | undefined
  readonly skipped: readonly SkippedCheck[]
}

export async function observeQueue(client: ClusterClient, admin: Admin, group: string): Promise<QueueObservation> {
  await client.start(client.nowMs + client.timeoutMs)
  const checks = new OptionalChecks(client)
  const description = await checks.settle(admin.describeQueue(group))
  const isDescribed = !(description instanceof WeirError)
  const held = isDescribed ? description.partitions.filter(({ behindTransaction = 0 }) => behindTransaction > 0) : []
  const needsHealth = isDescribed
    ? hasIdleWorkers(description) || description.partitions.some(({ heldBytes = 0 }) => heldBytes > 0)
    : description.retriable
  const health = needsHealth ? await checks.health() : undefined
  return {
    group,
    description,
    isDeadLetterTopicMissing: isDescribed && (await isMissing(client, checks, description.deadLetterTopic)),
    stableOffsets: await findStableOffsets(client, admin, checks, held),
    nowMs: client.ports.clock.wallMs(),
    jobLosses: await findJobLosses(checks, admin, health, { group }),
    health,
    skipped: checks.skipped
  }
}

/** True if jobs are ready, but no worker runs one. */
export function hasIdleWorkers({ inFlight, paused, ready, workerCount }: QueueDescription): boolean {
  return workerCount > 0 && ready > 0 && inFlight === 0 && !paused
}

/** Asks a broker instead of the controller, so that the check works without a quorum. */
async function isMissing(client: ClusterClient, checks: OptionalChecks, topic: string | undefined): Promise<boolean> {
  if (topic === undefined) checks.skip(DEAD_LETTER_CHECK, 'not authorized to describe the settings of the group')
  if (topic === undefined || topic === '') return false
  const metadata = await checks.run(DEAD_LETTER_CHECK, () =>
    client.callBroker(methods.data.getMetadata, { topics: [topic] }, client.nowMs + client.timeoutMs)
  )
  const error = errorOf(metadata?.topics[0]?.status)
  if (error?.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return true
  if (error !== undefined) checks.skip(DEAD_LETTER_CHECK, failureReason(error))
  return false
}
