// The broker's gRPC Admin service, which forwards every call to the active controller.

import { isCommandTooLarge } from '../../../src/lib/metadata/item-limit.ts'
import { unary, type Caller, type Handler, type Method, type Random } from '../../../src/lib/ports.ts'
import { withRequestId } from '../../../src/lib/rpc/codec.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'

/** Only requests that change something have the field. */
interface AdminRequest {
  readonly requestId?: string
}

type Forward = (request: AdminRequest, caller: Caller) => Promise<unknown>

/** A change without a request id is given one, so that it can be retried if the active controller fails meanwhile. */
export function adminService(calls: AdminCalls, random: Random): readonly Handler[] {
  return Object.entries(methods.admin).map(([name, declared]) => {
    const method = declared as Method<AdminRequest, unknown>
    const forward = calls[name as keyof AdminCalls] as unknown as Forward
    return unary(method, (request, caller) => {
      if (request.requestId !== '') return forward(request, caller)
      return forward(withRequestId(method, request, random.id()), caller).catch((error: unknown) => {
        // The controller stores the response with the id, so the change alone may still fit.
        if (!isCommandTooLarge(error)) throw error
        return forward(request, caller)
      })
    })
  })
}
