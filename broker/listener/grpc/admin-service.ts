// The broker's gRPC Admin service, which forwards every call to the active controller.

import { unary, type Caller, type Handler, type Method } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'

type Forward = (request: unknown, caller: Caller) => Promise<unknown>

export function adminService(calls: AdminCalls): readonly Handler[] {
  return Object.entries(methods.admin).map(([name, method]) => {
    return unary(method as Method<unknown, unknown>, calls[name as keyof AdminCalls] as unknown as Forward)
  })
}
