// Runs admin calls on the active controller. Every controller accepts them: a standby forwards them, and if there is no
// active controller it waits for an election within the caller's deadline. A call that may have been carried out is
// repeated only under its request id.

import { ACTIONS, actionsOf, type ActionName } from '../../src/access/actions.ts'
import type { Access } from '../../src/access/authorizer.ts'
import { assert } from '../../src/base/assert.ts'
import { ErrorCode, WeirError, weirError } from '../../src/base/error-code.ts'
import { ANONYMOUS, principalText, type Principal } from '../../src/base/principal.ts'
import {
  NetworkError,
  unary,
  type Caller,
  type Clock,
  type Handler,
  type Method,
  type Network,
  type Peer,
  type Timers
} from '../../src/ports.ts'
import { OutcomeUnknown, type ActiveController } from '../active-controller.ts'
import { AdminAudit, type Handle } from './admin-audit.ts'
import type { CancellableDelays } from './cancellable-delays.ts'
import { checkNestedItems } from './nested-items.ts'

const RETRY_MS = 20
const REQUEST_ID = /^[A-Za-z0-9_-]{1,64}$/
const PRINCIPAL_CHARS_MAX = 250
/** Subtracted from the caller's deadline, so that our reply arrives before it. */
const MARGIN_MS = 30

/** Sent by a standby with the calls of its own clients. Only the certificate of a controller makes them believed. */
const NO_BROKER = { brokerId: -1, brokerEpoch: -1 }

export interface ForwardDependencies {
  readonly controller: ActiveController
  readonly network: Network
  readonly clock: Clock
  readonly timers: Timers
  readonly access: Access
  /** Closed before the listener, so that no call waits for an election while the node stops. */
  readonly delays: CancellableDelays
}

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
   * A handler that runs on the active controller, whichever controller gets the call. It runs again if that one is lost
   * meanwhile, which must do no harm.
   */
  active<Req, Res>(method: Method<Req, Res>, handle: Handle<Req, Res>): Handler {
    return this.#handler(method, handle, () => true)
  }

  /**
   * As `active`, for requests that change something. They are repeated only with a request id, for which `handle` must
   * carry them out once.
   */
  idempotent<Req extends WithRequestId, Res>(method: Method<Req, Res>, handle: Handle<Req, Res>): Handler {
    const checked: Handle<Req, Res> = async (request, caller) => {
      checkNestedItems(request)
      return handle(request, caller)
    }
    return this.#handler(method, checked, ({ requestId }) => isRequestId(requestId))
  }

  #handler<Req, Res>(
    method: Method<Req, Res>,
    handle: Handle<Req, Res>,
    repeatable: (request: Req) => boolean
  ): Handler {
    const run = this.#guarded(method.path, handle)
    return unary(method, async (request, caller) => {
      const mayRepeat = repeatable(request)
      const { clock, delays } = this.#deps
      const deadlineMs = clock.monotonicMs() + Math.max(caller.timeoutMs - MARGIN_MS, MARGIN_MS)
      for (;;) {
        const answer = await this.#attempt(method, request, caller, run, deadlineMs).catch((error: unknown) => {
          if (!isResultUnknown(error)) throw error
          if (!mayRepeat) throw resultUnknownError(error)
          return undefined
        })
        if (answer !== undefined) return answer.response
        const leftMs = deadlineMs - clock.monotonicMs()
        if (leftMs <= RETRY_MS || caller.signal.aborted || delays.closed) {
          throw weirError(
            'REQUEST_TIMED_OUT',
            'no active controller was found before the deadline',
            '`weir cluster health` shows which controllers are down'
          )
        }
        await delays.for(RETRY_MS)
      }
    })
  }

  /**
   * Refuses who may not do what the method does to the cluster. Methods that are about topics check each of them. Logs
   * what was changed.
   */
  #guarded<Req, Res>(path: string, handle: Handle<Req, Res>): Handle<Req, Res> {
    const { access } = this.#deps
    const actions = actionsOf(path)
    assert(actions.length > 0, () => `${path} is in the table of src/access/actions.ts`)
    const [whole] = actions.length === 1 && ACTIONS[actions[0]!].resource === 'CLUSTER' ? actions : []
    const isChange = actions.some((action) => !isDescription(action))
    const run = isChange ? this.#audit.audited(path, handle) : handle
    return async (request, caller) => {
      const refused = whole === undefined ? undefined : access.authorize(caller.principal, whole)
      if (refused !== undefined) throw new WeirError(refused)
      return run(this.#withScopedId(request, caller.principal), caller)
    }
  }

  /** Gives each user their own request ids: a repeated request gets the first response, which names resources. */
  #withScopedId<Req>(request: Req, who: Principal): Req {
    const { access, controller } = this.#deps
    const { requestId = '' } = request as Partial<WithRequestId>
    // An id that is known as it is was stored before ACLs were enforced, or by an earlier release.
    if (!access.isEnforced || requestId === '' || controller.latestImage.requests.has(requestId)) return request
    return { ...request, requestId: `${requestId} ${principalText(who).slice(0, PRINCIPAL_CHARS_MAX)}` }
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.close()
    this.#peers.clear()
  }

  /** Undefined when the call was certainly not carried out and may be sent again. */
  async #attempt<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    caller: Caller,
    handle: Handle<Req, Res>,
    deadlineMs: number
  ): Promise<{ readonly response: Res } | undefined> {
    const { controller, clock } = this.#deps
    try {
      if (controller.isActive) return { response: await handle(request, this.#originalCaller(caller)) }
      const address = controller.notController().leader?.address ?? ''
      const leftMs = deadlineMs - clock.monotonicMs()
      if (address === '' || leftMs <= 0) return undefined
      // A call that came from a broker goes on as it came, unless this node has verified for whom it is.
      const forwarded =
        caller.node === undefined && caller.forwarded !== undefined
          ? caller.forwarded
          : { principal: caller.principal, ...NO_BROKER }
      return { response: await this.#peer(address).call(method, request, leftMs, forwarded) }
    } catch (error) {
      if (isResultUnknown(error)) throw error
      if (error instanceof WeirError && error.code === ErrorCode.NOT_CONTROLLER) return undefined
      throw error
    }
  }

  /**
   * The client for whom a broker forwards the call, if a broker does. Only a registered broker is believed. After any
   * other statement the client counts as anonymous, and never as the node that forwards: that may have more rights.
   * Where certificates say who calls, this was decided before.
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
    let peer = this.#peers.get(address)
    if (peer === undefined) this.#peers.set(address, (peer = this.#deps.network.dial(address)))
    return peer
  }
}

function isDescription(action: ActionName): boolean {
  return ACTIONS[action].operation.startsWith('DESCRIBE')
}

/** False when there is no id. Throws INVALID_REQUEST for a malformed one. */
function isRequestId(requestId: string): boolean {
  if (requestId === '' || REQUEST_ID.test(requestId)) return requestId !== ''
  throw weirError(
    'INVALID_REQUEST',
    `request id ${JSON.stringify(requestId.slice(0, 100))} is not ${REQUEST_ID.source}`,
    'send a shorter one, of letters, digits, - and _, or none'
  )
}

function isResultUnknown(error: unknown): error is Error {
  return error instanceof OutcomeUnknown || error instanceof NetworkError
}

/** The call may have been carried out before the active controller or the connection to it was lost. */
function resultUnknownError(error: Error): WeirError {
  return weirError(
    'NETWORK_EXCEPTION',
    `the active controller was lost during the call: ${error.message}`,
    'look whether it was carried out, then retry'
  )
}
