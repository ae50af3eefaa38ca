// Routes Admin requests to the active controller. Any controller accepts them: a standby forwards them, and if there is
// no active controller, it waits for an election until the caller's deadline. A request that may already have been
// executed is retried only if it has a request id.

import { ACTIONS, type ActionName } from '../../src/lib/access/actions.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { clusterActionOf } from '../../src/lib/access/cluster-methods.ts'
import { operationNameOf, operationOf } from '../../src/lib/access/operations.ts'
import { ErrorCode, throwIf, WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import { ANONYMOUS, NODE, principalText, type Principal } from '../../src/lib/base/principal.ts'
import {
  NetworkError,
  unary,
  type Caller,
  type Clock,
  type Handler,
  type Network,
  type Peer,
  type Timers
} from '../../src/lib/ports.ts'
import { OutcomeUnknown, type ActiveController } from '../active-controller.ts'
import type { Origin } from '../history/events.ts'
import { AdminAudit, type AdminHandler, type AdminMethod } from './admin-audit.ts'
import type { CancellableDelays } from './cancellable-delays.ts'
import { checkNestedItems } from './nested-items.ts'
import { requestedBy, viaOf } from './request-origin.ts'
import { addressedTo, mismatchOf, nodeName } from '../../src/lib/rpc/recipient.ts'

const RETRY_MS = 20
const REQUEST_ID = /^[A-Za-z0-9_-]{1,64}$/
const PRINCIPAL_CHARS_MAX = 250
/** Subtracted from the caller's timeout, so that the response arrives before the caller's deadline. */
const MARGIN_MS = 30

/**
 * The placeholder broker id and epoch that a standby controller sends when it forwards a request that came directly
 * from a client. The active controller then trusts the forwarded principal only if the standby presents a controller
 * certificate.
 */
const NO_BROKER = { brokerId: -1, brokerEpoch: -1 }

export interface ForwardDependencies {
  readonly clusterId?: string
  readonly controller: ActiveController
  readonly network: Network
  readonly clock: Clock
  readonly timers: Timers
  readonly access: Access
  /** Shutdown cancels these delays before it closes the listener, so that no request keeps waiting for an election. */
  readonly delays: CancellableDelays
  /** False if this controller has been removed from the quorum, or has not joined it yet. */
  isMember(): boolean
}

/** Pass `origin` to `submit`, so that the history records the requester and the declared cause. */
type OperationHandler<Req, Res> = (request: Req, caller: Caller, origin: Partial<Origin>) => Promise<Res>

interface WithRequestId {
  readonly requestId: string
}

export class Forwarder {
  readonly #deps: ForwardDependencies
  readonly #audit: AdminAudit
  readonly #peers = new Map<string, Peer>()

  constructor(deps: ForwardDependencies) {
    this.#deps = deps
    this.#audit = new AdminAudit(deps.controller, deps.access, deps.timers)
  }

  /**
   * Returns a handler that runs `handle` on the active controller, regardless of which controller receives the request.
   * The request is retried after a failover, so `handle` must be safe to repeat.
   */
  active<Req, Res>(method: AdminMethod<Req, Res>, handle: OperationHandler<Req, Res>): Handler {
    return unary(
      method,
      this.#routed(method, handle, () => true)
    )
  }

  /** Like `active`, but makes one call on this node's own behalf. */
  callAsNode<Req, Res>(
    method: AdminMethod<Req, Res>,
    handle: OperationHandler<Req, Res>,
    request: Req,
    timeoutMs: number
  ): Promise<Res> {
    const caller = { principal: NODE, peer: '', dialled: '', timeoutMs, signal: new AbortController().signal }
    return this.#routed(method, handle, () => true)(request, caller)
  }

  /**
   * Like `active`, but for mutating requests. A request is retried only if it has a request id, and `handle` must
   * execute each id only once.
   */
  idempotent<Req extends WithRequestId, Res>(
    method: AdminMethod<Req, Res>,
    handle: OperationHandler<Req, Res>
  ): Handler {
    const checked: OperationHandler<Req, Res> = async (request, caller, origin) => {
      checkNestedItems(request)
      return handle(request, caller, origin)
    }
    return unary(
      method,
      this.#routed(method, checked, ({ requestId }) => isRequestId(requestId))
    )
  }

  #routed<Req, Res>(
    method: AdminMethod<Req, Res>,
    handle: OperationHandler<Req, Res>,
    repeatable: (request: Req) => boolean
  ): AdminHandler<Req, Res> {
    const run = this.#guarded(method, handle)
    return async (request, caller) => {
      const mayRepeat = repeatable(request)
      const { clock, delays } = this.#deps
      const deadlineMs = clock.monotonicMs() + Math.max(caller.timeoutMs - MARGIN_MS, MARGIN_MS)
      for (;;) {
        // A controller outside the quorum would never learn of the next election, so the caller must ask another node.
        if (!this.#deps.controller.isActive && !this.#deps.isMember()) {
          throw weirError(
            'NOT_CONTROLLER',
            'this controller is not a member of the quorum',
            'send the request to a broker or to another controller'
          )
        }
        const result = await this.#attempt(method, request, caller, run, deadlineMs).catch((error: unknown) => {
          if (!isResultUnknown(error)) throw error
          if (!mayRepeat) throw resultUnknownError(error)
          return undefined
        })
        if (result !== undefined) return result.response
        const leftMs = deadlineMs - clock.monotonicMs()
        if (leftMs <= RETRY_MS || caller.signal.aborted || delays.closed) {
          throw weirError(
            'REQUEST_TIMED_OUT',
            'no active controller was found before the deadline',
            'run `weir cluster health` to see which controllers are down'
          )
        }
        await delays.for(RETRY_MS)
      }
    }
  }

  /**
   * Wraps `handle` with authorization of cluster-level actions and with audit logging of changes. Methods that act on
   * topics authorize each topic themselves.
   */
  #guarded<Req, Res>(method: AdminMethod<Req, Res>, handle: OperationHandler<Req, Res>): AdminHandler<Req, Res> {
    const { access } = this.#deps
    const { actions, audit, cause } = operationOf(operationNameOf(method.path))
    const withOrigin: AdminHandler<Req, Res> = (request, caller) =>
      handle(request, caller, { ...(cause !== undefined && { cause }), ...requestedBy(caller) })
    const whole = clusterActionOf(method.path)
    // `audited` fails at startup for a change that declares no audit.
    const isAudited = audit !== undefined || actions.some((action) => !isDescription(action))
    const run = isAudited ? this.#audit.audited(method, withOrigin) : withOrigin
    return async (request, caller) => {
      if (whole !== undefined) throwIf(access.authorize(caller.principal, whole))
      return run(this.#withScopedId(request, caller.principal), caller)
    }
  }

  /** Scopes the request id to the principal, so that reusing another user's id cannot reveal that user's response. */
  #withScopedId<Req>(request: Req, principal: Principal): Req {
    const { access, controller } = this.#deps
    const { requestId = '' } = request as Partial<WithRequestId>
    // Do not append the principal if the request id is already stored without one. Such ids were stored by an earlier
    // release, or before ACLs were enforced.
    if (!access.isEnforced || requestId === '' || controller.latestImage.requests.has(requestId)) return request
    return { ...request, requestId: `${requestId} ${principalText(principal).slice(0, PRINCIPAL_CHARS_MAX)}` }
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.close()
    this.#peers.clear()
  }

  /** Makes one attempt. Returns undefined if the request was definitely not executed and can be retried. */
  async #attempt<Req, Res>(
    method: AdminMethod<Req, Res>,
    request: Req,
    caller: Caller,
    handle: AdminHandler<Req, Res>,
    deadlineMs: number
  ): Promise<{ readonly response: Res } | undefined> {
    const { controller, clock } = this.#deps
    try {
      if (controller.isActive) return { response: await handle(request, this.#originalCaller(caller)) }
      const { address = '', id = -1 } = controller.notController().leader ?? {}
      const leftMs = deadlineMs - clock.monotonicMs()
      if (address === '' || leftMs <= 0) return undefined
      // A broker that forwards a request includes the client's principal. If the broker did not authenticate as a node,
      // pass that claim on unchanged, so that the active controller can verify it.
      const forwarded =
        caller.node === undefined && caller.forwarded !== undefined
          ? caller.forwarded
          : { principal: caller.principal, ...NO_BROKER, via: viaOf(caller) }
      const recipient = { clusterId: this.#deps.clusterId, node: nodeName('controller', id) }
      return { response: await this.#peer(address).call(addressedTo(recipient, method), request, leftMs, forwarded) }
    } catch (error) {
      if (error instanceof NetworkError && mismatchOf(error) !== undefined) return undefined
      if (isResultUnknown(error)) throw error
      if (error instanceof WeirError && error.code === ErrorCode.NOT_CONTROLLER) return undefined
      throw error
    }
  }

  /**
   * Returns the client on whose behalf a request was forwarded. Only a registered broker is trusted to name the
   * client's principal. If the sender is not a registered broker, the client is treated as anonymous. The sender's own
   * principal is never used, because it may have more permissions than the client. If nodes authenticate with
   * certificates, the client's principal has already been resolved.
   */
  #originalCaller(caller: Caller): Caller {
    const { forwarded } = caller
    if (forwarded === undefined || caller.node !== undefined) return caller
    const { brokerId, brokerEpoch } = forwarded
    const isBroker = this.#deps.controller.image.brokers.get(brokerId)?.epoch === brokerEpoch
    return {
      principal: isBroker ? forwarded.principal : ANONYMOUS,
      forwarded,
      peer: caller.peer,
      dialled: caller.dialled,
      timeoutMs: caller.timeoutMs,
      signal: caller.signal
    }
  }

  #peer(address: string): Peer {
    return getOrCreate(this.#peers, address, () => this.#deps.network.dial(address))
  }
}

function isDescription(action: ActionName): boolean {
  return ACTIONS[action].operation.startsWith('DESCRIBE')
}

/** Returns false if the request id is empty. Throws INVALID_REQUEST if it is malformed. */
function isRequestId(requestId: string): boolean {
  if (requestId === '' || REQUEST_ID.test(requestId)) return requestId !== ''
  throw weirError(
    'INVALID_REQUEST',
    `invalid request id ${JSON.stringify(requestId.slice(0, 100))}: it must match ${REQUEST_ID.source}`,
    'use at most 64 letters, digits, hyphens and underscores, or omit the id'
  )
}

function isResultUnknown(error: unknown): error is Error {
  return error instanceof OutcomeUnknown || error instanceof NetworkError
}

/** Returns the error for a request that may have been executed before the active controller became unreachable. */
function resultUnknownError(error: Error): WeirError {
  return weirError(
    'NETWORK_EXCEPTION',
    `the active controller became unreachable or stepped down during the request: ${error.message}`,
    'check whether the request took effect before retrying it'
  )
}
