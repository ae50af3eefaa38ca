// The audit log. It records denied requests and administrative changes with the user, client address and outcome.

import { ErrorCode, errorName, type Fault } from '../base/error-code.ts'
import { principalText, type Principal } from '../base/principal.ts'
import { redactFields } from '../base/secrets.ts'
import { isKnownSetting } from '../config/admin-keys.ts'
import type { Clock, LogFields, Logger } from '../ports.ts'

/**
 * The maximum number of denied requests that are logged per `PERIOD_MS`. Failed administrative changes, and the
 * resources with routine changes, have separate limits of the same size. Events over the limit are only counted, so
 * that a retrying client cannot fill the disk.
 */
const LINES_MAX = 100
const PERIOD_MS = 10_000
const TEXT_CHARS_MAX = 500
/** An Admin request appears in two forms, one of which includes the name of the resource. */
const REQUEST_CHARS_MAX = 3 * TEXT_CHARS_MAX
/** Lists and objects are cut to this many items before serialization. More would not fit in `REQUEST_CHARS_MAX`. */
export const LIST_ITEMS_MAX = REQUEST_CHARS_MAX / 2
const USER_CHARS_MAX = 250

/** Authorization errors, which the authorizer has already written to the audit log as denials. */
const AUTHORIZATION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ErrorCode.SUBJECT_AUTHORIZATION_FAILED
])
/** Errors with an unknown outcome: the change may still take effect. */
const UNKNOWN_OUTCOME_ERRORS: ReadonlySet<number> = new Set([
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

/** An attempt to change one resource, as recorded by the node that is responsible for the resource. */
export interface AuditedChange {
  /** The name of the operation. A Kafka request is logged under the name of the equivalent gRPC method, if any. */
  readonly method: string
  /** The resource, formatted as `TYPE:name`. */
  readonly resource: string
  /** The part of the request that concerns the resource. It is logged without byte fields and secrets. */
  readonly request?: unknown
  /** The error, or undefined if the change succeeded. */
  readonly fault: Pick<Fault, 'code' | 'message'> | undefined
  /**
   * True if this is a retry of a request that another controller already executed, or that this controller executed
   * before it restarted.
   */
  readonly isRepeat?: boolean
  /** True if the change replaces nothing, and ordinary clients make it too, such as the first commit of a group. */
  readonly isRoutine?: boolean
}

export class AuditLog {
  readonly #logger: Logger
  readonly #denials: LogRateLimiter
  readonly #failures: LogRateLimiter
  readonly #routine: LogRateLimiter

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    // A user who may change log.level must not be able to hide that change, or later ones.
    this.#logger = logger.neverQuieter?.() ?? logger
    this.#denials = new LogRateLimiter(clock)
    this.#failures = new LogRateLimiter(clock)
    this.#routine = new LogRateLimiter(clock)
  }

  recordDenial(principal: Principal, operation: string, resource: string): void {
    this.#logDenial(principal, { operation, resource: truncate(resource) })
  }

  recordAuthenticationFailure(principal: Principal, reason: string): void {
    this.#logDenial(principal, { operation: 'LOGIN', why: truncate(reason) })
  }

  /**
   * Logs an administrative change. Changes that succeeded or may have succeeded are never rate-limited, unless they
   * are routine. Changes that nodes initiate themselves are not logged.
   */
  record(principal: Principal, change: AuditedChange): void {
    const { fault, isRepeat = false, isRoutine = false, method, request = {}, resource } = change
    if (principal.type === 'Node' || (fault !== undefined && AUTHORIZATION_ERRORS.has(fault.code))) return
    const outcome = fault === undefined ? 'changed' : UNKNOWN_OUTCOME_ERRORS.has(fault.code) ? 'unknown' : 'failed'
    const extraFields = outcome === 'failed' ? this.#failures.take() : isRoutine ? this.#routine.take(resource) : {}
    if (extraFields === undefined) return
    this.#log(outcome === 'changed' ? 'info' : 'warn', outcome, principal, {
      method,
      resource: truncate(resource),
      request: truncate(JSON.stringify(redactFields(loggable(request) ?? {}, isKnownSetting)), REQUEST_CHARS_MAX),
      ...(fault === undefined ? {} : { error: errorName(fault.code), why: truncate(fault.message) }),
      ...(isRepeat ? { repeated: true } : {}),
      ...extraFields
    })
  }

  #logDenial(principal: Principal, fields: LogFields): void {
    const extraFields = this.#denials.take()
    if (extraFields !== undefined) this.#log('warn', 'refused', principal, { ...fields, ...extraFields })
  }

  #log(level: 'info' | 'warn', audit: string, principal: Principal, fields: LogFields): void {
    this.#logger[level]('audit', {
      audit,
      user: principalText(principal).slice(0, USER_CHARS_MAX),
      from: principal.host ?? '',
      ...fields
    })
  }
}

class LogRateLimiter {
  readonly #clock: Clock
  #periodStartMs = -Infinity
  #lines = 0
  #unlogged = 0
  /** The keys that have been logged in this period. */
  readonly #keys = new Set<string>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Returns undefined if the line exceeds the rate limit and must be dropped. Otherwise returns extra log fields, which
   * contain the number of previously dropped lines, if any. The lines with the same `key` count as one.
   */
  take(key?: string): LogFields | undefined {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#periodStartMs >= PERIOD_MS) {
      this.#periodStartMs = nowMs
      this.#lines = 0
      this.#keys.clear()
    }
    if (key !== undefined && this.#keys.has(key)) return {}
    if (this.#lines >= LINES_MAX) {
      this.#unlogged++
      return undefined
    }
    this.#lines++
    if (key !== undefined) this.#keys.add(key)
    const unlogged = this.#unlogged
    this.#unlogged = 0
    return unlogged === 0 ? {} : { unlogged }
  }
}

function truncate(text: string, charsMax = TEXT_CHARS_MAX): string {
  return text.length > charsMax ? `${text.slice(0, charsMax)}…` : text
}

/** Returns a copy of `value` without empty fields and without byte fields, which may contain secrets. */
function loggable(value: unknown): unknown {
  if (value instanceof Uint8Array || value === '' || value === null || value === false) return undefined
  // Escaping a huge string for JSON would block the event loop.
  if (typeof value === 'string') return truncate(value)
  if (typeof value !== 'object') return value
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.slice(0, LIST_ITEMS_MAX).map(loggable)
  const fields = Object.entries(value).map(([name, field]) => [truncate(name), loggable(field)] as const)
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined).slice(0, LIST_ITEMS_MAX))
}
