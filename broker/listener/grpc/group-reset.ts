// Serves `Groups.ResetOffsets`: translates between gRPC messages and the offset reset of the group coordinator.

import { pacer } from '../../../src/lib/base/pacer.ts'
import { wireMember } from '../../../src/lib/rpc/member-codec.ts'
import type { ResetOffsetsRequest, ResetOffsetsResponse } from '../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls, BrokerCaller } from '../../cluster/broker-calls.ts'
import { offsetLister } from '../../cluster/offset-lister.ts'
import { resetOffsets, type OffsetResetDependencies } from '../../group/offsets/offset-reset.ts'

export interface GroupResetDependencies extends OffsetResetDependencies {
  readonly brokerCalls: BrokerCalls
}

/** Must run on the group's coordinator. Throws a WeirError if the request fails as a whole. */
export async function serveResetOffsets(
  deps: GroupResetDependencies,
  request: ResetOffsetsRequest,
  callFor: BrokerCaller
): Promise<ResetOffsetsResponse> {
  const listOffsets = offsetLister(deps.brokerCalls, callFor)
  const { members, partitions } = await resetOffsets(deps, request, callFor.principal, listOffsets)
  return {
    partitions: await pacer(deps.timers)(partitions, ({ fault, ...reset }) => ({ ...reset, status: statusOf(fault) })),
    members: members.map(wireMember)
  }
}
