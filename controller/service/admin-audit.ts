// Writes the audit log for Admin requests on the active controller: one line per resource, even if a request is
// retried.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { hasAuditedResource, loggedMethodOf, loggedResourceOf } from '../../src/lib/access/operation-audit.ts'
import { operationNameOf } from '../../src/lib/access/operations.ts'
import { assert } from '../../src/lib/base/assert.ts'
import { yieldToEventLoop } from '../../src/lib/base/async.ts'
import { ErrorCode, WeirError, type Fault } from '../../src/lib/base/error-code.ts'
import { StringSet } from '../../src/lib/base/string-map.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Caller, Method, Timers } from '../../src/lib/ports.ts'
import type { Status } from '../../src/lib/rpc/messages.ts'
import { faultOf } from '../../src/lib/rpc/status-codec.ts'
import { OutcomeUnknown, type ActiveController } from '../active-controller.ts'

const REQUEST_IDS_MAX = 10_000
const CHANGES_PER_TICK = 200

export type AdminHandler<Req, Res> = (request: Req, caller: Caller) => Promise<Res>

interface ChangeOptions {
  readonly requestId?: string
  readonly validateOnly?: boolean
}

export interface ResourceChange {
  readonly resource: string
  readonly request?: object | undefined
  /** The request in its own structure, reduced to this resource. Release 0.2 logged only these fields. */
  readonly original?: object
  /** Absent if the response has no per-resource status. */
  readonly status?: Status | null | undefined
}

interface ChangeContext {
  /** The metadata at the time the request arrived. */
  readonly image: MetadataImage
  readonly activeControllerId: number
}

/** Returns the changes that a request makes. `response` is undefined if the entire request failed. */
type SplitChanges<Req, Res> = (
  request: Req,
  response: Res | undefined,
  before: ChangeContext
) => readonly ResourceChange[]

export type AdminMethod<Req, Res> = Method<Req, Res> & { readonly split?: SplitChanges<Req, Res> }

/** Declares what the audit log records for a method whose row has `audit: 'split'`. Pass the result to the forwarder. */
export function withAudit<Req, Res>(
  method: Method<Req, Res>,
  split: NoInfer<SplitChanges<Req, Res>>
): AdminMethod<Req, Res> {
  return { ...method, split }
}

export function brokerChanges({
  host,
  id
}: {
  readonly host?: string | undefined
  readonly id: number
}): ResourceChange[] {
  return [host === undefined ? { resource: `BROKER:${id}`, original: { id } } : { resource: `HOST:${host}` }]
}

export class AdminAudit {
  readonly #controller: ActiveController
  readonly #access: Access
  readonly #timers: Timers
  /** The ids of the most recent requests that this node has logged, oldest first. */
  readonly #loggedIds = new Set<string>()

  constructor(controller: ActiveController, access: Access, timers: Timers) {
    this.#controller = controller
    this.#access = access
    this.#timers = timers
  }

  audited<Req, Res>(declared: AdminMethod<Req, Res>, handle: AdminHandler<Req, Res>): AdminHandler<Req, Res> {
    const split = declared.split ?? singleChangeOf(declared.path)
    const method = loggedMethodOf(operationNameOf(declared.path))
    const controller = this.#controller
    return async (request, caller) => {
      const { requestId = '', validateOnly = false } = request as ChangeOptions
      if (validateOnly) return handle(request, caller)
      const { commandsWithoutEffect, latestImage, leadership } = controller
      const isRepeat = latestImage.requests.has(requestId)
      // The image already includes the changes of a retried request, so it does not show the state before the request.
      const before = { image: isRepeat ? EMPTY_IMAGE : latestImage, activeControllerId: leadership.leaderId }
      const log = async (changes: Iterable<ResourceChange>, failure: Fault | undefined, onlyFailures = false) => {
        const seen = new StringSet()
        let count = 0
        for (const { original, status, ...change } of changes) {
          if (++count % CHANGES_PER_TICK === 0) await yieldToEventLoop(this.#timers)
          const fault = failure ?? faultOf(status)
          if (fault === undefined) {
            // A request may list the same change twice.
            const key = JSON.stringify(change)
            if (onlyFailures || seen.has(key)) continue
            seen.add(key)
          }
          this.#access.audit(caller.principal, {
            ...change,
            request: { ...change.request, ...original },
            method,
            fault,
            isRepeat
          })
        }
      }
      // A handler submits its command before its first await, so any increase of `commandsWithoutEffect` during this
      // call is caused by this request.
      const handled = handle(request, caller)
      const hasNoEffect = !isRepeat && controller.commandsWithoutEffect > commandsWithoutEffect
      const response = await handled.catch(async (error: unknown) => {
        if (error instanceof WeirError && !isRedirect(error, hasNoEffect)) {
          await log(
            splitLazily(request as object, (part) => split(part as Req, undefined, before)),
            error.fault()
          )
        }
        throw error
      })
      if (isRepeat && this.#loggedIds.has(requestId)) return response
      if (!hasNoEffect) this.#remember(requestId)
      await log(split(request, response, before), undefined, hasNoEffect)
      return response
    }
  }

  #remember(requestId: string): void {
    if (requestId === '') return
    this.#loggedIds.add(requestId)
    if (this.#loggedIds.size > REQUEST_IDS_MAX) this.#loggedIds.delete(this.#loggedIds.values().next().value!)
  }
}

/** A method that declares a resource type makes one change: to the resource `name`, with the request's other fields. */
function singleChangeOf(path: string): SplitChanges<unknown, unknown> {
  const operation = operationNameOf(path)
  assert(hasAuditedResource(operation), () => `${operation} needs withAudit, or a resource type as its audit`)
  return (whole) => {
    const { name, requestId: _requestId, ...request } = whole as { name?: string; requestId?: string }
    return [{ resource: loggedResourceOf(operation, name), request }]
  }
}

/**
 * Yields the changes of a request one slice at a time, because a rejected request may far exceed the item limits.
 * Relies on the fact that an Admin request has at most one top-level list.
 */
function* splitLazily(request: object, split: (part: object) => readonly ResourceChange[]): Iterable<ResourceChange> {
  const list = Object.entries(request).find((entry): entry is [string, unknown[]] => Array.isArray(entry[1]))
  if (list === undefined) return yield* split(request)
  const [name, items] = list
  for (let at = 0; at < items.length; at += CHANGES_PER_TICK) {
    yield* split({ ...request, [name]: items.slice(at, at + CHANGES_PER_TICK) })
  }
}

/** True if the request had no effect on this controller and will be handled by the next active controller. */
function isRedirect(error: WeirError, hasNoEffect: boolean): boolean {
  return error.code === ErrorCode.NOT_CONTROLLER && (hasNoEffect || !(error instanceof OutcomeUnknown))
}
