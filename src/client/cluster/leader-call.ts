// Makes a unary call to a partition's leader: finds the leader, and follows it when it moves.

import { weirError } from '../../base/error-code.ts'
import type { Method } from '../../ports.ts'
import type { Status } from '../../rpc/messages.ts'
import { errorOf } from '../../rpc/status-codec.ts'
import { asWeirError, worthRetrying } from '../errors.ts'
import type { ClusterClient } from './cluster-client.ts'
import type { TopicPartition } from '../types.ts'

/** Limit of one attempt, so that a silent leader does not use up the whole deadline. */
const ATTEMPT_TIMEOUT_MS = 5_000

/**
 * Retries until `deadlineMs` after retriable failures, so the call must be idempotent. Rejects with WeirError, also
 * when the response carries an error status.
 */
export async function callLeader<Req, Res extends { readonly status: Status | null }>(
  cluster: ClusterClient,
  { topic, partition }: TopicPartition,
  method: Method<Req, Res>,
  requestIn: (leaderEpoch: number) => Req,
  deadlineMs: number
): Promise<Res> {
  for (let attempt = 0; ; attempt++) {
    const { partitions } = await cluster.follow(topic, deadlineMs)
    const view = partitions[partition]
    if (view === undefined) {
      throw weirError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `topic ${topic} has partitions 0 to ${partitions.length - 1}, not ${partition}`
      )
    }
    let failure: unknown = weirError(
      'LEADER_NOT_AVAILABLE',
      `${topic}-${partition} has no leader`,
      '`weir partition list --unhealthy` shows which replicas are missing'
    )
    if (view.address !== '') {
      try {
        const response = await cluster.callAt(
          view.address,
          method,
          requestIn(view.leaderEpoch),
          Math.min(deadlineMs - cluster.nowMs, ATTEMPT_TIMEOUT_MS)
        )
        const error = errorOf(response.status)
        if (error === undefined) return response
        if (error.leader !== undefined) cluster.hint(topic, partition, error.leader)
        failure = error
      } catch (error) {
        failure = error
      }
      if (!worthRetrying(failure)) throw asWeirError(failure)
    }
    await cluster.pause(attempt, deadlineMs, failure)
    await cluster.refresh().catch((error: unknown) => {
      failure ??= error
    })
  }
}
