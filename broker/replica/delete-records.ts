// Implements Kafka's DeleteRecords for the Kafka and gRPC listeners. Only records below the high watermark can be
// deleted. The leader responds once the deletion is durable on all in-sync replicas.

import { auditChange } from '../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../src/lib/access/operations.ts'
import { assert } from '../../src/lib/base/assert.ts'
import { err, errFrom, ErrorCode, ok, type Err, type Result } from '../../src/lib/base/error-code.ts'
import { awaitParked } from '../../src/lib/base/timed-wait.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import type { Caller, Timers } from '../../src/lib/ports.ts'
import { internalTopicFault } from '../../src/lib/metadata/topic-name.ts'
import {
  authorizeAndFindLeader,
  checkWritable,
  leadershipFault,
  type LookupDependencies,
  type RequestedPartition
} from './lookup.ts'
import type { Partition } from './partition.ts'

export interface DeleteRecordsDependencies extends LookupDependencies {
  readonly timers: Timers
}

export interface DeleteRecordsRequest extends RequestedPartition {
  /** The first offset to keep, or -1 for the high watermark. An offset before the log start offset has no effect. */
  readonly beforeOffset: number
}

const HIGH_WATERMARK = -1
/** With a retriable code, clients would report their own timeout instead of this reason. */
const UNRECORDED = err(
  'POLICY_VIOLATION',
  'the records may include unfinished jobs or the latest job of a schedule, and no controller has recorded that; ' +
    'nothing was deleted',
  'retry once a controller is available'
)

/**
 * Resolves with the new log start offset. Fails with OFFSET_OUT_OF_RANGE if the offset is above the high watermark.
 * After REQUEST_TIMED_OUT, the records are deleted on this broker, but a newly elected leader may still have them.
 */
export async function deleteRecordsBefore(
  deps: DeleteRecordsDependencies,
  request: DeleteRecordsRequest,
  { principal, timeoutMs }: Pick<Caller, 'principal' | 'timeoutMs'>
): Promise<Result<{ readonly logStartOffset: number }>> {
  const found = authorizeAndFindLeader(deps, principal, actionOf('Data/TrimPartition'), request)
  if (!found.ok) return found
  const { index, log, topic } = found.value
  const beforeOffset = request.beforeOffset === HIGH_WATERMARK ? log.highWatermark : request.beforeOffset
  const hasEffect = beforeOffset > log.logStartOffset
  const deleted = await deleteOnLeader(deps, found.value, { ...request, beforeOffset }, timeoutMs)
  if (hasEffect || !deleted.ok) {
    auditChange(deps.access, principal, 'Data/TrimPartition', {
      name: topic,
      request: { partition: index, beforeOffset },
      fault: deleted.ok ? undefined : deleted.fault
    })
  }
  return deleted
}

async function deleteOnLeader(
  deps: DeleteRecordsDependencies,
  partition: Partition,
  request: DeleteRecordsRequest,
  timeoutMs: number
): Promise<Result<{ readonly logStartOffset: number }>> {
  if (isInternalTopic(deps.image(), partition.topic)) return errFrom(internalTopicFault(partition.topic))
  const { leader, log } = partition
  assert(leader !== undefined, 'the lookup must return a leader replica')
  const readOnly = checkWritable(deps, partition)
  if (readOnly !== undefined) return errFrom(readOnly)
  const offset = request.beforeOffset
  if (offset < 0 || offset > log.highWatermark) return outOfRange(partition, offset)
  const isPrepared = await log.cleanup.prepareDeletion('trim', offset, timeoutMs / 3)
  if (partition.leader !== leader || !log.isOpen)
    return errFrom(leadershipFault(deps.image(), partition.topicId, request, ErrorCode.NOT_LEADER_OR_FOLLOWER))
  if (!isPrepared) return UNRECORDED
  log.ids.noteTrim(offset)
  return awaitParked(deps.timers, timeoutMs, (wake) => leader.deleteRecordsBefore(offset, wake), {
    woken: (code) =>
      code === 0
        ? ok({ logStartOffset: log.logStartOffset })
        : errFrom(leadershipFault(deps.image(), partition.topicId, request, code)),
    timedOut: () =>
      err(
        'REQUEST_TIMED_OUT',
        `timed out after ${timeoutMs} ms waiting for in-sync replicas to delete records before offset ${offset}`,
        'retry; `weir partition list --unhealthy` lists partitions with lagging replicas'
      ),
    queueFull: () => err('THROTTLING_QUOTA_EXCEEDED', leader.describeParkedLimit(), 'retry later')
  })
}

function outOfRange({ topic, index, log }: Partition, offset: number): Err {
  return err(
    'OFFSET_OUT_OF_RANGE',
    `cannot delete records of ${topic}-${index} before offset ${offset}: the high watermark is ${log.highWatermark}`,
    'specify an offset between 0 and the high watermark'
  )
}
