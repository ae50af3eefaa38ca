// Deletes old records on request, behind every listener: Kafka's DeleteRecords. The leader deletes up to the high
// watermark, and answers when no in-sync replica has the records any more, even after a crash.

import { assert } from '../../src/base/assert.ts'
import { ok, refuse, refuseWith, type Refused, type Result } from '../../src/base/error-code.ts'
import { awaitParked } from '../../src/base/timed-wait.ts'
import type { Caller, Timers } from '../../src/ports.ts'
import { internalTopicFault, isInternalTopic } from '../../src/metadata/topic-name.ts'
import { authorizeAndFindLeader, leadershipFault, type LookupDependencies, type Wanted } from './lookup.ts'
import type { Partition } from './partition.ts'

export interface DeleteRecordsDependencies extends LookupDependencies {
  readonly timers: Timers
}

export interface DeleteRecordsRequest extends Wanted {
  /** The first offset to keep; -1 = the high watermark. One before the log's start changes nothing. */
  readonly beforeOffset: number
}

const HIGH_WATERMARK = -1

/**
 * Where the log begins now. OFFSET_OUT_OF_RANGE above the high watermark; REQUEST_TIMED_OUT after `timeoutMs`: the
 * records are deleted here, and a leader elected meanwhile may bring them back.
 */
export async function deleteRecordsBefore(
  deps: DeleteRecordsDependencies,
  wanted: DeleteRecordsRequest,
  { principal, timeoutMs }: Pick<Caller, 'principal' | 'timeoutMs'>
): Promise<Result<{ readonly logStartOffset: number }>> {
  const found = authorizeAndFindLeader(deps, principal, 'deleteRecords', wanted)
  if (!found.ok) return found
  const { index, log, topic } = found.value
  const beforeOffset = wanted.beforeOffset === HIGH_WATERMARK ? log.highWatermark : wanted.beforeOffset
  const hasEffect = beforeOffset > log.logStartOffset
  const deleted = await deleteOnLeader(deps, found.value, { ...wanted, beforeOffset }, timeoutMs)
  if (hasEffect || !deleted.ok) {
    deps.access.audit(principal, {
      method: 'TrimPartition',
      resource: `TOPIC:${topic}`,
      request: { partition: index, beforeOffset },
      fault: deleted.ok ? undefined : deleted.fault
    })
  }
  return deleted
}

function deleteOnLeader(
  deps: DeleteRecordsDependencies,
  partition: Partition,
  wanted: DeleteRecordsRequest,
  timeoutMs: number
): Promise<Result<{ readonly logStartOffset: number }>> {
  if (isInternalTopic(partition.topic)) return Promise.resolve(refuseWith(internalTopicFault(partition.topic)))
  const { leader, log } = partition
  assert(leader !== undefined, 'findLeader has checked that this replica leads')
  const offset = wanted.beforeOffset
  if (offset < 0 || offset > log.highWatermark) return Promise.resolve(outOfRange(partition, offset))
  return awaitParked(deps.timers, timeoutMs, (wake) => leader.deleteRecordsBefore(offset, wake), {
    woken: (code) =>
      code === 0
        ? ok({ logStartOffset: log.logStartOffset })
        : refuseWith(leadershipFault(deps.image(), partition.topicId, wanted, code)),
    timedOut: () =>
      refuse(
        'REQUEST_TIMED_OUT',
        `the in-sync replicas did not confirm within ${timeoutMs} ms that records before ${offset} are deleted`,
        'ask again; `weir partition list --unhealthy` shows replicas that lag'
      ),
    queueFull: () => refuse('THROTTLING_QUOTA_EXCEEDED', 'too many requests wait (max.parked.requests)', 'retry later')
  })
}

function outOfRange({ topic, index, log }: Partition, offset: number): Refused {
  return refuse(
    'OFFSET_OUT_OF_RANGE',
    `offset ${offset} of ${topic}-${index}: records are deleted up to the high watermark, ${log.highWatermark}`,
    'give an offset from 0 to there'
  )
}
