// Adapts a partition of an internal topic for use by its coordinator. Coordinator records use the same log, replication
// and high watermark as client records.

import { err, errFrom, ErrorCode, fault, ok, WeirError, type Fault } from '../../src/lib/base/error-code.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { AdminCalls } from '../cluster/admin-calls.ts'
import type { BrokerCalls } from '../cluster/broker-calls.ts'
import type { CoordinatorLog } from '../coordinator/shard.ts'
import { CorruptRangeError } from '../log/segment/corruption.ts'
import {
  CONTROLLER,
  LeadershipCheck,
  type LeadershipCheckDependencies
} from '../replica/replication/leadership-check.ts'
import { isReportingLoss } from '../replica/recovery/own-loss.ts'
import type { Partition } from '../replica/partition.ts'

/** The timeout for asking another broker for its leader epoch. */
const EPOCH_TIMEOUT_MS = 500
const NOT_LEADER = fault('NOT_LEADER_OR_FOLLOWER', 'this broker is no longer the leader of the partition')

/** This broker must be the leader of `partition`. The result is valid only for the current leader epoch. */
export function createCoordinatorLog(partition: Partition, deps: LeadershipCheckDependencies): CoordinatorLog {
  const { index, leader, leaderEpoch, log } = partition
  const leadership = new LeadershipCheck(deps, partition)
  // A coordinator appends synchronously, also from its timers.
  if (leader !== undefined) partition.watchers.add({ lost: log.appends.keepReady() })
  const checkCanAppend = (): Fault | undefined => {
    if (leader === undefined || partition.leader !== leader) return NOT_LEADER
    // Until the metadata shows the loss, the coordinator could reuse the ids and epochs of the lost records.
    if (isReportingLoss(partition)) {
      return fault(
        'NOT_ENOUGH_REPLICAS',
        `the active controller has not recorded the data loss of ${partition.topic}-${index} yet; nothing was written`
      )
    }
    if (leader.hasMinIsr && leader.canPark) return undefined
    return fault(
      'NOT_ENOUGH_REPLICAS',
      leader.hasMinIsr
        ? 'too many requests are waiting for replication (max.parked.requests); ' +
            `nothing was written to ${partition.topic}-${index}`
        : `${partition.topic}-${index} has too few in-sync replicas (min.insync.replicas); nothing was written`
    )
  }
  return {
    index,
    leaderEpoch,
    get batchBytesMax() {
      return partition.config['max.message.bytes']
    },
    get logStartOffset() {
      return log.logStartOffset
    },
    get logEndOffset() {
      return log.logEndOffset
    },
    read: async (offset, maxBytes) => {
      try {
        return await log.read({ offset, endOffset: log.logEndOffset, maxBytes, atLeastOneBatch: true })
      } catch (error) {
        // Return no records for a corrupt range. The coordinator retries the read until the range has been repaired.
        if (error instanceof CorruptRangeError) return { bytes: new Uint8Array(0), nextOffset: offset }
        throw error
      }
    },
    append: (batch) => {
      const error = checkCanAppend()
      if (error !== undefined) return errFrom(error)
      const bytesMax = partition.config['max.message.bytes']
      if (batch.length > bytesMax) {
        return err(
          'RECORD_LIST_TOO_LARGE',
          `a batch of ${batch.length} bytes for ${partition.topic}-${index} exceeds max.message.bytes=${bytesMax}`
        )
      }
      const appended = leader!.append(batch, true, 'coordinator')
      return appended.ok ? ok(appended.value.lastOffset + 1) : appended
    },
    awaitReplicas: (endOffset, wake) => {
      if (partition.leader === leader) return leader!.awaitHighWatermark(endOffset, wake)
      wake(NOT_LEADER.code)
      return () => {
        /* The request was completed synchronously. */
      }
    },
    // A commit in the lost records would pass for a retry of the last one that the log still has.
    confirmLeadership: () =>
      partition.topic === TRANSACTIONS_TOPIC && isReportingLoss(partition)
        ? Promise.resolve(false)
        : leadership.confirm(),
    onLost: (lost) => {
      partition.watchers.add({ lost })
    }
  }
}

/** Returns a function that asks another node for the latest leader epoch that it knows for a partition. */
export function createEpochFetcher(
  calls: BrokerCalls,
  admin: AdminCalls
): LeadershipCheckDependencies['fetchLeaderEpoch'] {
  const caller = { principal: NODE, timeoutMs: EPOCH_TIMEOUT_MS }
  return async (brokerId, { index: partition, topic, topicId }) => {
    try {
      if (brokerId === CONTROLLER) {
        const { topics } = await admin.describeTopics({ names: [topic] }, caller)
        return topics[0]?.topic?.partitions[partition]?.leaderEpoch
      }
      const { leaderEpoch } = await calls.call(brokerId, methods.replica.knownEpoch, { topicId, partition }, caller)
      return leaderEpoch < 0 ? undefined : leaderEpoch
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      // A broker that runs an older release does not support this method. Assume that it has not seen a newer epoch.
      return error.code === ErrorCode.UNSUPPORTED_VERSION ? -1 : undefined
    }
  }
}
