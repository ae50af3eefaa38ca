// The Data service methods that inspect or trim this broker's logs and report its configuration: TrimPartition,
// AcceptLoss, DescribeProducers, DescribeLag, DescribeReplicas, DescribeLogDir, DescribeStaticConfig and PreviewRetention.

import { authorizedUnary } from '../../../src/lib/access/cluster-methods.ts'
import { actionOf } from '../../../src/lib/access/operations.ts'
import { forEachYielding } from '../../../src/lib/base/async.ts'
import { weirError } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { unary, type Handler, type Timers } from '../../../src/lib/ports.ts'
import type { LagPartition, PartitionLag } from '../../../src/lib/rpc/messages.ts'
import { okStatus, statusOf } from '../../../src/lib/rpc/status-codec.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { describeLogDir, type LogDirDependencies } from '../../replica/status/log-dir.ts'
import { authorizeAndFindLeader, authorizeAndFindReplica } from '../../replica/lookup.ts'
import { acceptLoss, NO_LOSS, type LossDependencies } from '../../replica/recovery/accept-loss.ts'
import { computeLag } from '../../replica/status/lag.ts'
import { deleteRecordsBefore } from '../../replica/delete-records.ts'
import { checkNotAborted, CONCURRENT_LOOKUPS_MAX, readPacer, type ReadPacer } from '../../replica/fetch/read-pacer.ts'
import { startBucketWait } from '../../replica/status/optional-read.ts'
import { describeReplicas, type ReplicaStatusDependencies } from '../../replica/status/replica-status.ts'
import { previewRetention, type RetentionPreviewDependencies } from '../../replica/status/retention-preview.ts'

/** The margin subtracted from the caller's timeout, so that the response arrives before the caller's deadline. */
const MARGIN_MS = 50
const PARTITIONS_MAX = 10_000

export interface LogServiceDependencies
  extends LogDirDependencies,
    RetentionPreviewDependencies,
    ReplicaStatusDependencies {
  readonly timers: Timers
  readonly losses: LossDependencies
}

export function logService(deps: LogServiceDependencies): readonly Handler[] {
  // All DescribeLag calls share one pacer, because a single DescribeGroups request makes one call per group.
  const paced = readPacer(deps)
  return [
    unary(methods.data.trimPartition, async (request, caller) => {
      const timeoutMs = Math.max(caller.timeoutMs - MARGIN_MS, MARGIN_MS)
      const requested = { ...request, leaderEpoch: request.leaderEpoch ?? -1 }
      const deleted = await deleteRecordsBefore(deps, requested, { principal: caller.principal, timeoutMs })
      return deleted.ok
        ? { status: okStatus, logStartOffset: deleted.value.logStartOffset }
        : { status: statusOf(deleted.fault), logStartOffset: -1 }
    }),
    unary(methods.data.acceptLoss, async (request, { principal }) => {
      const accepted = await acceptLoss(deps, { ...request, leaderEpoch: request.leaderEpoch ?? -1 }, principal)
      return accepted.ok ? { status: okStatus, ...accepted.value } : { status: statusOf(accepted.fault), ...NO_LOSS }
    }),
    unary(methods.data.describeProducers, (requested, { principal }) => {
      const found = authorizeAndFindReplica(deps, principal, actionOf('Data/DescribeProducers'), requested)
      return Promise.resolve(
        found.ok
          ? {
              status: okStatus,
              producers: found.value.log.producers.active.map(
                ({ currentTxnStartOffset: transactionOffset, ...producer }) =>
                  transactionOffset < 0 ? producer : { ...producer, transactionOffset }
              )
            }
          : { status: statusOf(found.fault), producers: [] }
      )
    }),
    unary(methods.data.describeLag, async ({ partitions }, { principal, signal }) => {
      if (partitions.length > PARTITIONS_MAX) {
        throw weirError(
          'INVALID_REQUEST',
          `too many partitions in one request: ${partitions.length} (limit ${PARTITIONS_MAX})`
        )
      }
      const lags = new Array<PartitionLag>(partitions.length)
      const request = { principal, signal, bucketWaitMs: startBucketWait(deps.clock) }
      // A request queues only a few lookups at a time, so that a long one does not delay the others.
      await forEachYielding(deps.timers, [...partitions.keys()], CONCURRENT_LOOKUPS_MAX, async (index) => {
        lags[index] = await describeLag(deps, request, partitions[index]!, (lookUp) =>
          paced(() => {
            checkNotAborted(signal)
            return lookUp()
          })
        )
      })
      return { partitions: lags }
    }),
    unary(methods.data.describeReplicas, (request, { principal }) => describeReplicas(deps, principal, request)),
    unary(methods.data.describeLogDir, (_request, { principal }) => describeLogDir(deps, principal)),
    unary(methods.data.previewRetention, (request, { principal }) =>
      previewRetention(deps, principal, request).then((replicas) => ({ replicas }))
    ),
    authorizedUnary(deps.access, methods.data.describeStaticConfig, () => ({
      configs: [...deps.staticConfig].map(([key, value]) => ({ key, value }))
    }))
  ]
}

async function describeLag(
  deps: LogServiceDependencies,
  {
    bucketWaitMs,
    principal,
    signal
  }: { readonly principal: Principal; readonly signal: AbortSignal; readonly bucketWaitMs: () => number },
  { offset, partition, topic }: LagPartition,
  paced: ReadPacer
): Promise<PartitionLag> {
  const found = authorizeAndFindLeader(deps, principal, actionOf('Data/DescribeLag'), {
    topic,
    partition,
    leaderEpoch: -1
  })
  const lookUp = async () => (found.ok ? computeLag(deps.timers, found.value, offset, signal, bucketWaitMs()) : found)
  // The lag of a consumer that has caught up needs no read, so it does not wait for other lookups.
  const lag = await (found.ok && offset < found.value.log.highWatermark ? paced(lookUp) : lookUp())
  return lag.ok
    ? { topic, partition, status: okStatus, ...lag.value }
    : {
        topic,
        partition,
        status: statusOf(lag.fault),
        logStartOffset: -1,
        highWatermark: -1,
        records: -1,
        timestamp: -1
      }
}
