// The Admin RPCs that add and remove controllers.

import type { Handler } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { MembershipChanges } from '../quorum/membership-changes.ts'
import type { Forwarder } from './forwarder.ts'

export function membershipService(forwarder: Forwarder, changes: MembershipChanges): readonly Handler[] {
  return [
    forwarder.active(methods.admin.addController, (request, caller, origin) =>
      changes.add(request, caller.timeoutMs, origin)
    ),
    forwarder.active(methods.admin.removeController, (request, caller, origin) =>
      changes.remove(request, caller.timeoutMs, origin)
    )
  ]
}
