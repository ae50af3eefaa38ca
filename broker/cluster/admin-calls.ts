// Forwards admin requests from both listeners to the active controller, on behalf of the client's principal.

import { errFrom, ok, WeirError, weirError, type Result } from '../../src/lib/base/error-code.ts'
import { NetworkError, type Caller, type ForwardedCaller, type Method } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

/** The margin subtracted from the client's timeout, so that the response arrives before the client's deadline. */
const MARGIN_MS = 50

type AdminMethods = typeof methods.admin

/** The principal and timeout of the client whose request is forwarded. */
export type AdminCaller = Pick<Caller, 'principal' | 'timeoutMs'> & Pick<ForwardedCaller, 'via'>

/**
 * The admin methods of the controller. Each rejects with a WeirError. After NETWORK_EXCEPTION, the outcome is unknown.
 */
export type AdminCalls = {
  readonly [Name in keyof AdminMethods]: AdminMethods[Name] extends Method<infer Req, infer Res>
    ? (request: Req, caller: AdminCaller) => Promise<Res>
    : never
}

/** Identifies this broker's registration. The epoch is -1 if the broker is not registered. */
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

/** Awaits a call and converts a WeirError into a failed Result. Any other error is rethrown. */
export async function resultOf<T>(call: Promise<T>): Promise<Result<T>> {
  try {
    return ok(await call)
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return errFrom(error.fault())
  }
}

/**
 * Returns true if the request is safe to retry. A write is safe if it has a request ID, because controllers deduplicate
 * writes by that ID. A read-only request has no `requestId` field and is always safe.
 */
function isIdempotent(request: unknown): boolean {
  return (request as { readonly requestId?: string }).requestId !== ''
}

async function forward(
  link: ControllerLink,
  { brokerId, brokerEpoch }: BrokerIdentity,
  method: Method<unknown, unknown>,
  request: unknown,
  { principal, timeoutMs, via }: AdminCaller
): Promise<unknown> {
  try {
    return await link.call(method, request, Math.max(timeoutMs - MARGIN_MS, MARGIN_MS), {
      isIdempotent: isIdempotent(request),
      forwarded: { principal, brokerId, brokerEpoch: brokerEpoch(), ...(via && { via }) }
    })
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    // The controller may have applied the request before the connection was lost.
    throw weirError(
      'NETWORK_EXCEPTION',
      `lost the connection to the active controller during the request: ${error.message}`,
      'check whether the change was applied before retrying'
    )
  }
}
