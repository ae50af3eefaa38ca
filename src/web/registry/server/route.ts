// The types of a REST route.

import type { Weir } from '../../../client/types.ts'

export interface RouteRequest {
  /** Every call is authorized and audited as the request's user. */
  readonly registry: Weir['schemas']
  readonly clusterId: string
  /** The decoded values of the path's placeholders. */
  readonly path: { readonly [Name in 'subject' | 'version' | 'id' | 'guid']?: string }
  readonly query: URLSearchParams
  readonly body: () => unknown
}

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** A segment that starts with a colon is a placeholder. */
  readonly path: string
  /** True if the response grows with the whole registry. */
  readonly isListing?: boolean
  /** Returns a value for `Exchange.send`, or a promise of one. */
  readonly handle: (request: RouteRequest) => unknown
}

export function route(method: Route['method'], path: string, handle: Route['handle']): Route {
  return { method, path, handle }
}

export function listing(path: string, handle: Route['handle']): Route {
  return { method: 'GET', path, handle, isListing: true }
}
