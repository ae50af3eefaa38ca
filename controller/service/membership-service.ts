// The Admin RPCs that add and remove controllers.

import type { Handler } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { MembershipChanges } from '../membership-changes.ts'
import type { Forwarder } from './forwarder.ts'
import { requestedBy } from './request-origin.ts'

export function membershipService(forwarder: Forwarder, changes: MembershipChanges): readonly Handler[] {
  return [
    forwarder.active(methods.admin.addController, (request, caller) =>
      changes.add(request, caller.timeoutMs, requestedBy(caller))
    ),
    forwarder.active(methods.admin.removeController, (request, caller) =>
      changes.remove(request, caller.timeoutMs, requestedBy(caller))
    )
  ]
}
