// Calls the console's JSON API on the broker that served the page, and tracks whether that broker is reachable.

import type { ErrorBody } from '../../api/responses.ts'
import { BASE, withQuery, type Query } from '../paths.ts'
import { Store } from './store.ts'

/** Longer than the broker's own limit, so that its more specific error arrives first. */
const TIMEOUT_MS = 50_000
/** After this time without a response, a probe tells a slow request from a broker that hangs. */
const PROBE_MS = 5000

/** An error response. `status` is 0 if the broker did not respond. */
export class ApiError extends Error {
  readonly status: number
  readonly code: string
  readonly hint: string | undefined

  constructor(status: number, code: string, message: string, hint?: string) {
    super(message)
    this.status = status
    this.code = code
    this.hint = hint
  }
}

/** The time of the first failed request since the broker last responded. Undefined while the broker is reachable. */
export const unreachableSince = new Store<number | undefined>(undefined)
/** Counts the responses with status 401, after which the session must be checked. */
export const rejectedRequests = new Store(0)

export interface RequestOptions {
  readonly query?: Query | undefined
  readonly body?: unknown
  readonly signal?: AbortSignal | undefined
  /** Covers the response body too. Default: 50 s. */
  readonly timeoutMs?: number | undefined
}

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

export function apiUrl(path: string, query?: Query): string {
  return withQuery(`${BASE}/api${path}`, query)
}

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error
  return new ApiError(400, 'INVALID_INPUT', error instanceof Error ? error.message : String(error))
}

const UNKNOWN_OUTCOME = 'the change may have been applied, so check before you retry'

function unreachable(method: Method): ApiError {
  unreachableSince.set(unreachableSince.value ?? Date.now())
  const hint = method === 'GET' ? undefined : UNKNOWN_OUTCOME
  return new ApiError(0, 'UNREACHABLE', 'the broker that serves this console did not respond', hint)
}

let probing: Promise<unknown> | undefined

function probe(): void {
  probing ??= fetch(apiUrl('/session'), { redirect: 'manual', signal: AbortSignal.timeout(PROBE_MS) })
    .catch(() => unreachableSince.set(unreachableSince.value ?? Date.now() - 2 * PROBE_MS))
    .finally(() => (probing = undefined))
}

/** Sends a request, and resolves with a successful response whose body is unread. Rejects with an `ApiError`. */
export async function send(method: Method, path: string, options: RequestOptions = {}): Promise<Response> {
  const { query, body = {}, signal, timeoutMs = TIMEOUT_MS } = options
  const probeTimer = window.setTimeout(probe, PROBE_MS)
  const response = await fetch(apiUrl(path, query), {
    method,
    redirect: 'manual',
    signal: AbortSignal.any([AbortSignal.timeout(timeoutMs), ...(signal === undefined ? [] : [signal])]),
    ...(method === 'GET' ? {} : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  })
    .catch((error: unknown) => {
      throw signal?.aborted === true ? error : unreachable(method)
    })
    .finally(() => window.clearTimeout(probeTimer))
  if (response.ok) {
    unreachableSince.set(undefined)
    return response
  }
  const { status } = response
  const { error } = (await response.json().catch(() => ({}))) as Partial<ErrorBody>
  // A gateway error without our JSON body comes from a proxy in front of the broker.
  if (error === undefined && status >= 502 && status <= 504) throw unreachable(method)
  unreachableSince.set(undefined)
  if (response.type === 'opaqueredirect' || (status === 401 && error === undefined)) {
    throw new ApiError(
      401,
      'PROXY_LOGIN_REQUIRED',
      'the session at the proxy has expired',
      'reload the page to log in again'
    )
  }
  if (status === 401 && path !== '/session') rejectedRequests.set(rejectedRequests.value + 1)
  if (error?.code === 'REQUEST_TIMED_OUT') {
    // The SDK's message names an RPC, and its hint an option that the console does not have.
    const hint = method === 'GET' ? 'the Overview page shows whether a node or the quorum is down' : UNKNOWN_OUTCOME
    throw new ApiError(status, error.code, 'the cluster did not respond in time', hint)
  }
  throw new ApiError(status, error?.code ?? 'UNKNOWN', error?.message ?? `HTTP status ${status}`, error?.hint)
}

async function request<T>(method: Method, path: string, options: RequestOptions): Promise<T> {
  const response = await send(method, path, options)
  const text = await response.text().catch((error: unknown) => {
    throw options.signal?.aborted === true ? error : unreachable(method)
  })
  return (text === '' ? undefined : JSON.parse(text)) as T
}

/** Paths are relative to /console/api. Pass names that may contain any character in `query` or `body`. */
export const api = {
  get: <T>(path: string, query?: Query, options?: RequestOptions) => request<T>('GET', path, { ...options, query }),
  post: <T>(path: string, body?: unknown, options?: RequestOptions) => request<T>('POST', path, { ...options, body }),
  put: <T>(path: string, body?: unknown, options?: RequestOptions) => request<T>('PUT', path, { ...options, body }),
  delete: <T>(path: string, body?: unknown, options?: RequestOptions) =>
    request<T>('DELETE', path, { ...options, body })
}
