// Serves Replica.CopyGroups, with which a mirror's manager stores the source's offsets on a group coordinator.

import { weirError } from '../../../src/base/error-code.ts'
import type { CopyGroupsRequest, CopyGroupsResponse } from '../../../src/rpc/messages.ts'
import { statusOf } from '../../../src/rpc/status-codec.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'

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
