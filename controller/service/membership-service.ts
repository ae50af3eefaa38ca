// The Admin RPCs that add and remove controllers.

import type { Handler } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { MembershipChanges } from '../quorum/membership-changes.ts'
import { withAudit } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'

const ADD_CONTROLLER = withAudit(methods.admin.addController, ({ id, address }, response) =>
  response?.changed === false ? [] : [{ resource: `CONTROLLER:${id}`, request: { address, voter: response?.voter } }]
)

const REMOVE_CONTROLLER = withAudit(methods.admin.removeController, ({ id }, response) =>
  response?.changed === false ? [] : [{ resource: `CONTROLLER:${id}` }]
)

export function membershipService(forwarder: Forwarder, changes: MembershipChanges): readonly Handler[] {
  return [
    forwarder.active(ADD_CONTROLLER, (request, caller, origin) => changes.add(request, caller.timeoutMs, origin)),
    forwarder.active(REMOVE_CONTROLLER, (request, caller, origin) => changes.remove(request, caller.timeoutMs, origin))
  ]
}
