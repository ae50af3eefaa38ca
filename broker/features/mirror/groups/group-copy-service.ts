// Serves the calls with which a mirror's manager stores the source's offsets and job states on a group coordinator.

import { valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import type {
  CopyGroupsRequest,
  CopyGroupsResponse,
  CopyShareStatesRequest,
  SyncShareStatesResponse
} from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { wireStateResult } from '../../queue/exports.ts'

const GROUPS_MAX = 1_000

export async function copyGroups(
  coordinator: GroupCoordinator,
  { groups, isComplete, ...round }: CopyGroupsRequest
): Promise<CopyGroupsResponse> {
  if (groups.length > GROUPS_MAX) {
    throw weirError('INVALID_REQUEST', `the request has ${groups.length} groups, the limit is ${GROUPS_MAX}`)
  }
  const results = await Promise.all(groups.map((group) => coordinator.copyGroup(round, group)))
  if (isComplete) coordinator.completeCopyRound(round)
  return {
    groups: results.map((one) =>
      one.ok ? { status: null, ...one.value } : { status: statusOf(one.fault), movedTopicIds: [], isInUse: false }
    )
  }
}

export async function copyShareStates(
  coordinator: GroupCoordinator,
  { coordinatorEpoch, group, partitions, ...round }: CopyShareStatesRequest
): Promise<SyncShareStatesResponse> {
  const results = valueOf(await coordinator.copyShareStates(round, { group, coordinatorEpoch, partitions }))
  return { partitions: results.map(wireStateResult) }
}
