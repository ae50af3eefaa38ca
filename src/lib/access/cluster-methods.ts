// Authorizes the gRPC methods whose only permission is on the cluster, before their handlers run.

import { assert } from '../base/assert.ts'
import { throwIf } from '../base/error-code.ts'
import { unary, type Caller, type Handler, type Method } from '../ports.ts'
import { ACTIONS, type ActionName } from './actions.ts'
import type { Access } from './authorizer.ts'
import { operationNameOf, operationOf } from './operations.ts'

/** Returns undefined if the method's handler must authorize each resource in the request. */
export function clusterActionOf(path: string): ActionName | undefined {
  const { actions } = operationOf(operationNameOf(path))
  return actions.length === 1 && ACTIONS[actions[0]].resource === 'CLUSTER' ? actions[0] : undefined
}

/** Like `unary`, but rejects a caller who lacks the method's permission on the cluster. */
export function authorizedUnary<Req, Res>(
  access: Access,
  method: Method<Req, Res>,
  handle: (request: Req, caller: Caller) => Res | Promise<Res>
): Handler {
  const action = clusterActionOf(method.path)
  assert(action !== undefined, () => `${method.path} must authorize each resource in its request`)
  return unary(method, async (request, caller) => {
    throwIf(access.authorize(caller.principal, action))
    return await handle(request, caller)
  })
}
