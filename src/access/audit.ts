// The audit log: refused requests and administrative changes, with the user, their address and the outcome.

import { ErrorCode, errorName, type Fault } from '../base/error-code.ts'
import { principalText, type Principal } from '../base/principal.ts'
import type { Clock, LogFields, Logger } from '../ports.ts'

/** Refusals in `PERIOD_MS`, and as many failures. The rest is only counted, so that retries cannot fill the disk. */
const LINES_MAX = 100
const PERIOD_MS = 10_000
const TEXT_CHARS_MAX = 500
/** More than fit in a text. */
const LIST_ITEMS_MAX = TEXT_CHARS_MAX / 2
const USER_CHARS_MAX = 250

/** The authorizer has logged these as refusals. */
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
])
/** After these errors a change that was started may still take effect. */
const UNCERTAIN: ReadonlySet<number> = new Set([
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.KAFKA_STORAGE_ERROR
])

/** An attempt to change one resource, on the node that is responsible for it. */
export interface Change {
  /** The same for both protocols: the name of the gRPC method, where there is one. */
  readonly method: string
  /** `TYPE:name`. */
  readonly resource: string
  /** What was requested for the resource. Byte fields are never logged, because they may be secrets. */
  readonly request?: unknown
  /** Undefined when the change was made. */
  readonly fault: Pick<Fault, 'code' | 'message'> | undefined
  /** The request was a retry of one that another controller, or an earlier run of this one, carried out. */
  readonly isRepeat?: boolean
}

export class Audit {
  readonly #logger: Logger
  readonly #refusals: LineBudget
  readonly #failures: LineBudget

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#logger = logger
    this.#refusals = new LineBudget(clock)
    this.#failures = new LineBudget(clock)
  }

  refused(who: Principal, operation: string, resource: string): void {
    this.#logRefusal(who, { operation, resource: truncated(resource) })
  }

  loginRefused(who: Principal, why: string): void {
    this.#logRefusal(who, { operation: 'LOGIN', why: truncated(why) })
  }

  /** A change that was or may have been made is always logged. What nodes do on their own behalf is left out. */
  record(who: Principal, { fault, isRepeat = false, method, request = {}, resource }: Change): void {
    if (who.type === 'Node' || (fault !== undefined && REFUSALS.has(fault.code))) return
    const outcome = fault === undefined ? 'changed' : UNCERTAIN.has(fault.code) ? 'unknown' : 'failed'
    const counted = outcome === 'failed' ? this.#failures.take() : {}
    if (counted === undefined) return
    this.#log(outcome === 'changed' ? 'info' : 'warn', outcome, who, {
      method,
      resource: truncated(resource),
      request: truncated(JSON.stringify(loggable(request) ?? {})),
      ...(fault === undefined ? {} : { error: errorName(fault.code), why: truncated(fault.message) }),
      ...(isRepeat ? { repeated: true } : {}),
      ...counted
    })
  }

  #logRefusal(who: Principal, fields: LogFields): void {
    const counted = this.#refusals.take()
    if (counted !== undefined) this.#log('warn', 'refused', who, { ...fields, ...counted })
  }

  #log(level: 'info' | 'warn', audit: string, who: Principal, fields: LogFields): void {
    this.#logger[level]('audit', {
      audit,
      user: principalText(who).slice(0, USER_CHARS_MAX),
      from: who.host ?? '',
      ...fields
    })
  }
}

class LineBudget {
  readonly #clock: Clock
  #periodStartMs = -Infinity
  #lines = 0
  #unlogged = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Undefined when the line must be dropped. Otherwise a field with the number of dropped lines, if there were any. */
  take(): LogFields | undefined {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#periodStartMs >= PERIOD_MS) {
      this.#periodStartMs = nowMs
      this.#lines = 0
    }
    if (this.#lines >= LINES_MAX) {
      this.#unlogged++
      return undefined
    }
    this.#lines++
    const unlogged = this.#unlogged
    this.#unlogged = 0
    return unlogged === 0 ? {} : { unlogged }
  }
}

function truncated(text: string): string {
  return text.length > TEXT_CHARS_MAX ? `${text.slice(0, TEXT_CHARS_MAX)}…` : text
}

/** The same value without bytes, which may be secrets, and without empty fields. */
function loggable(value: unknown): unknown {
  if (value instanceof Uint8Array || value === '' || value === null || value === false) return undefined
  if (typeof value !== 'object') return value
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.slice(0, LIST_ITEMS_MAX).map(loggable)
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, loggable(field)]))
}
