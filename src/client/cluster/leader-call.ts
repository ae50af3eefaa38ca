// Sends a unary call to the leader of a partition, and retries on the new leader if leadership changes.

import { noop } from '../../lib/base/async.ts'
import { weirError } from '../../lib/base/error-code.ts'
import type { Method } from '../../lib/ports.ts'
import type { Status } from '../../lib/rpc/messages.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import { ATTEMPT_TIMEOUT_MS, type ClusterClient } from './cluster-client.ts'
import type { TopicPartition } from '../types.ts'

/**
 * Calls the partition leader. Retries after retriable errors until `deadlineMs`, so the call must be idempotent.
 * Rejects with WeirError if the call fails or the response has an error status.
 */
export async function callLeader<Req, Res extends { readonly status: Status | null }>(
  cluster: ClusterClient,
  { topic, partition }: TopicPartition,
  method: Method<Req, Res>,
  buildRequest: (leaderEpoch: number) => Req,
  deadlineMs: number,
  attemptTimeoutMs = ATTEMPT_TIMEOUT_MS
): Promise<Res> {
  for (let attempt = 0; ; attempt++) {
    const { partitions } = await cluster.trackTopic(topic, deadlineMs)
    const view = partitions[partition]
    if (view === undefined) {
      throw weirError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `partition ${partition} does not exist: topic ${topic} has partitions 0 to ${partitions.length - 1}`
      )
    }
    let failure: unknown = weirError(
      'LEADER_NOT_AVAILABLE',
      `${topic}-${partition} has no leader`,
      'run `weir partition list --unhealthy` to see which replicas are missing'
    )
    if (view.address !== '') {
      try {
        const response = await cluster.callAt(
          cluster.brokerAt(view.address),
          method,
          buildRequest(view.leaderEpoch),
          Math.min(deadlineMs - cluster.nowMs, attemptTimeoutMs)
        )
        const error = errorOf(response.status)
        if (error === undefined) return response
        if (error.leader !== undefined) cluster.applyLeaderHint(topic, partition, error.leader)
        failure = error
      } catch (error) {
        failure = error
      }
      if (!isRetriableError(failure)) throw asWeirError(failure)
    }
    await cluster.backOff(attempt, deadlineMs, failure)
    await cluster.refresh().catch(noop)
  }
}
