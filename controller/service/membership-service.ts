// The Admin RPCs that add and remove controllers.

import type { Handler } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { MembershipChanges } from '../membership-changes.ts'
import type { Forwarder } from './forwarder.ts'

export function membershipService(forwarder: Forwarder, changes: MembershipChanges): readonly Handler[] {
  return [
    forwarder.active(methods.admin.addController, (request, { timeoutMs }) => changes.add(request, timeoutMs)),
    forwarder.active(methods.admin.removeController, (request, { timeoutMs }) => changes.remove(request, timeoutMs))
  ]
}
