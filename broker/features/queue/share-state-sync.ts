// Serves Replica.SyncShareStates, with which a partition leader stores delivery states on a share group's coordinator.

import { ok, type Result } from '../../../src/lib/base/error-code.ts'
import type {
  ShareStateResult,
  SyncShareStatesRequest,
  SyncShareStatesResponse
} from '../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import { NOT_OPENED, type OpenedState } from '../../group/share/share-requests.ts'

export async function syncShareStates(
  groups: GroupCoordinator,
  { group, partitions }: SyncShareStatesRequest,
  hasOpenLoss: (groupId: string) => boolean
): Promise<Result<SyncShareStatesResponse>> {
  const synced = await groups.syncShareStates(group, partitions)
  if (!synced.ok) return synced
  return ok({
    hasOpenLoss: partitions.some(({ sequence }) => sequence === 0) && hasOpenLoss(group),
    partitions: synced.value.map(wireStateResult)
  })
}

export function wireStateResult(one: Result<OpenedState>): ShareStateResult {
  return one.ok ? { status: null, ...one.value } : { status: statusOf(one.fault), ...NOT_OPENED }
}
