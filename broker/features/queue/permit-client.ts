// Sends a partition leader's requests for permits to the coordinator of their group.

import { err } from '../../../src/lib/base/error-code.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import { coordinatorPartition } from '../../coordinator/coordinator-location.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { DeliveryGateDependencies } from './delivery-gate.ts'
import type { StateClientDependencies } from './state-client.ts'

const CALLER = { principal: NODE, timeoutMs: 2_000 }

export function createPermitClient(
  deps: Pick<StateClientDependencies, 'brokerId' | 'brokerCalls' | 'image'> & { readonly groups: GroupCoordinator }
): DeliveryGateDependencies['requestPermits'] {
  return async (group, request) => {
    const leader = coordinatorPartition(deps.image(), OFFSETS_TOPIC, group)?.leader ?? -1
    if (leader < 0) return err('COORDINATOR_NOT_AVAILABLE', 'the group has no coordinator', 'retry')
    if (leader === deps.brokerId) return deps.groups.requestPermits(group, request)
    return resultOf(deps.brokerCalls.call(leader, methods.replica.requestPermits, { ...request, group }, CALLER))
  }
}
