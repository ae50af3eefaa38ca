// Forwards the admin requests of every listener to the active controller, with the principal of the client.

import { weirError } from '../../src/base/error-code.ts'
import { NetworkError, type Caller, type Method } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

/** Subtracted from the caller's deadline, so that our response arrives before it, ms. */
const MARGIN_MS = 50

type AdminMethods = typeof methods.admin

/** The client for whom a call is forwarded, and how long it waits. */
export type AdminCaller = Pick<Caller, 'principal' | 'timeoutMs'>

/** Rejects with WeirError. After NETWORK_EXCEPTION the outcome is unknown. */
export type AdminCalls = {
  readonly [Name in keyof AdminMethods]: AdminMethods[Name] extends Method<infer Req, infer Res>
    ? (request: Req, caller: AdminCaller) => Promise<Res>
    : never
}

/** The registration of this broker. The epoch is -1 before the first one. */
export interface BrokerIdentity {
  readonly brokerId: number
  readonly brokerEpoch: () => number
}

export function adminCalls(link: ControllerLink, broker: BrokerIdentity): AdminCalls {
  return Object.fromEntries(
    Object.entries(methods.admin).map(([name, method]) => [
      name,
      (request: unknown, caller: AdminCaller) => forward(link, broker, method, request, caller)
    ])
  ) as unknown as AdminCalls
}

/** Controllers carry out a request with an id only once. Requests that change nothing have no such field. */
function mayRepeat(request: unknown): boolean {
  return (request as { readonly requestId?: string }).requestId !== ''
}

async function forward(
  link: ControllerLink,
  { brokerId, brokerEpoch }: BrokerIdentity,
  method: Method<unknown, unknown>,
  request: unknown,
  { principal, timeoutMs }: AdminCaller
): Promise<unknown> {
  try {
    return await link.call(method, request, Math.max(timeoutMs - MARGIN_MS, MARGIN_MS), {
      mayRepeat: mayRepeat(request),
      forwarded: { principal, brokerId, brokerEpoch: brokerEpoch() }
    })
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    // The controller may have carried it out before its connection broke.
    throw weirError(
      'NETWORK_EXCEPTION',
      `the active controller was lost during the call: ${error.message}`,
      'look whether it was carried out, then retry'
    )
  }
}
